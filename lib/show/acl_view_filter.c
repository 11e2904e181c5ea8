/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How answers are cut: whatever is about a hidden element goes, and its name is taken
 * out of sentences. */

#include <jansson.h>
#include <string.h>

#include "acl/acl_partial.h"
#include "base/field.h"
#include "base/text.h"
#include "base/vec.h"
#include "health/outside_mark.h"
#include "model/address_link.h"
#include "model/drain_mark.h"
#include "model/failure_mark.h"
#include "model/names.h"
#include "model/replication_mark.h"
#include "model/update_mark.h"
#include "show/acl_history.h"
#include "show/acl_view.h"
#include "show/notes.h"

#define ARENA_SIZE_MAX ((size_t)1 << 30)

enum { WORD_SIZE_MAX = 256 };

/* Returns the length of the prefix of a node attribute that is named after a resource. */
static size_t
attribute_prefix_length(const char *text, size_t length)
{
    static const char *const prefixes[] = {"fail-count-",
                                           "last-failure-",
                                           "master-",
                                           MU_DRAIN_MARK,
                                           MU_DRAIN_MARK_DEMOTED,
                                           MU_DRAIN_MARK_REPLACED,
                                           MU_UPDATE_MARK_RETURN,
                                           MU_FAILURE_MARK_SERIES,
                                           MU_FAILURE_MARK_STOPS,
                                           MU_FAILURE_MARK_UNTESTED,
                                           MU_FAILURE_MARK_DRILL,
                                           MU_OUTSIDE_CHECK_LOST,
                                           MU_OUTSIDE_CHECK_UNKNOWN,
                                           MU_OUTSIDE_CHECK_PASSED,
                                           MU_REPLICATION_MARKS,
                                           "readable-",
                                           "force-promote-",
                                           "archived-"};

    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        if (length > strlen(prefixes[i]) && strncmp(text, prefixes[i], strlen(prefixes[i])) == 0) {
            return strlen(prefixes[i]);
        }
    }
    return 0;
}

/* Whether the first 'length' bytes at 'text' name something hidden: as they are, or
 * without what makes them one of several, or a full stop. */
static bool
is_hidden_name(const struct mu_acl_view *view, const char *text, size_t length)
{
    char word[WORD_SIZE_MAX];

    if (length == 0 || length >= sizeof(word)) {
        return false;
    }
    memcpy(word, text, length);
    word[length] = '\0';
    for (;;) {
        char *last = strrchr(word, ':');
        char *dot = strrchr(word, '.');

        if (mu_index_find(&view->hidden, word) != MU_INDEX_NONE) {
            return true;
        }
        last = !last || (dot && dot > last) ? dot : last;
        if (!last || last == word) {
            return false;
        }
        *last = '\0';
    }
}

/* Whether 'name' is a node attribute that is named after a hidden resource. */
static bool
is_hidden_attribute(const struct mu_acl_view *view, const char *name, size_t length)
{
    size_t prefix = attribute_prefix_length(name, length);
    const char *end = memchr(name + prefix, '#', length - prefix);

    return prefix > 0 &&
           is_hidden_name(view, name + prefix, (end ? (size_t)(end - name) : length) - prefix);
}

static bool
is_hidden(const struct mu_acl_view *view, const json_t *value)
{
    const char *text = json_string_value(value);

    return text && is_hidden_name(view, text, strlen(text));
}

bool
mu_acl_view_is_all_visible(const struct mu_acl_view *view, const char *text, size_t size)
{
    static const char xml[] = "\"xml\":"; /* Maybe of old, with other secrets. */

    return view->is_open &&
           (view->is_writer ||
            (view->secrets.count == 0 && !memmem(text, size, xml, sizeof(xml) - 1) &&
             !memmem(text, size, "://", 3) && !memchr(text, '=', size) &&
             !memmem(text, size, " -", 2) && !memmem(text, size, "\"-", 2)));
}

/* Whether 'text' is more than one word: a password may well be the name of
 * something, too. */
static bool
is_free_text(const char *key, const char *text)
{
    return strpbrk(text, " /") ||
           (key &&
            mu_names_is_among(key, "text reason exit_reason exit-reason message problem notice"));
}

/* Where a string comes from, which decides whether the values of secrets are masked in it. */
enum origin {
    ORIGIN_MIXED,      /* It can quote agents, the configuration and attributes. */
    ORIGIN_ATTRIBUTES, /* The same, in an object whose keys are chosen by users and mean nothing. */
    ORIGIN_PRIVILEGED, /* Agents, and users who can read all secrets. */
    ORIGIN_RESTRICTED, /* Other users, for whom a mask would confirm a guess. */
};

static bool
holds_attributes(const char *key)
{
    return strcmp(key, "attributes") == 0 || strcmp(key, "waiting") == 0 ||
           strcmp(key, "attribute_options") == 0;
}

/* Returns the origin of the field 'key' of 'object', whose own origin is 'outer'. */
static enum origin
find_origin(const struct mu_acl_view *view, const json_t *object, const char *key,
            enum origin outer)
{
    const char *owner;

    if (view->secrets.count == 0 || outer == ORIGIN_RESTRICTED || outer == ORIGIN_ATTRIBUTES) {
        return outer;
    }
    if (holds_attributes(key)) {
        return ORIGIN_ATTRIBUTES;
    }
    owner = json_object_get(object, "parts") ? mu_field_text(object, "user") : NULL;
    /* Events and problems quote only the name of a job, never its output. */
    if ((owner && !mu_acl_is_exempt(owner)) || mu_field_text_equals(object, "kind", "job") ||
        mu_field_text_equals(object, "code", "job")) {
        return ORIGIN_RESTRICTED;
    }
    if (strcmp(key, "message") == 0 || strcmp(key, "program") == 0 ||
        mu_field_text_equals(object, "kind", MU_NOTES_KIND_CONFIGURATION)) {
        /* Another author might know the secret, and have written it. */
        return mu_field_text_equals(object, "by", view->user.name) &&
                       mu_acl_restricts_user(view->state->config, view->user.name)
                   ? ORIGIN_RESTRICTED
                   : ORIGIN_PRIVILEGED;
    }
    return json_object_get(object, "chain") ? ORIGIN_PRIVILEGED : outer;
}

/* The text under 'key' (null: in a list) with three dots for each hidden name, and
 * without secrets. */
static json_t *
text_redact(const struct mu_acl_view *view, const char *key, const char *text, enum origin origin)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:";
    struct mu_arena arena;
    struct mu_text_buffer clean;
    json_t *result;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_text_buffer_init(&clean, &arena);
    if (origin != ORIGIN_RESTRICTED && is_free_text(key, text)) {
        text = mu_secret_values_mask(&arena, &view->secrets,
                                     origin == ORIGIN_PRIVILEGED ? NULL : &view->literals, text);
    }
    text = mu_secret_mask(&arena, text, MU_SECRET_URL_TOKENS);
    while (*text) {
        size_t length = strspn(text, letters);
        size_t rest = strcspn(text + length, letters);

        if (is_hidden_name(view, text, length) || is_hidden_attribute(view, text, length)) {
            mu_text_buffer_add(&clean, "...");
        } else {
            mu_text_buffer_append(&clean, text, length);
        }
        mu_text_buffer_append(&clean, text + length, rest);
        text += length + rest;
    }
    result = json_stringn(clean.data ? clean.data : "", clean.length);
    mu_arena_done(&arena);
    return result;
}

const char *
mu_acl_view_mask_names(const struct mu_acl_view *view, struct mu_arena *arena, const char *text)
{
    json_auto_t *visible =
        view && view->cib ? text_redact(view, "text", text, ORIGIN_RESTRICTED) : NULL;

    if (visible) {
        return mu_arena_strdup(arena, json_string_value(visible));
    }
    return !view || view->is_open ? text : "...";
}

/* Whether an event or a timeline is about a resource that is hidden or deleted. For a deleted
 * resource, no role defines any more who could see it. */
static bool
is_hidden_event(const struct mu_acl_view *view, const json_t *part)
{
    const char *name = json_string_value(json_object_get(part, "resource"));
    char word[WORD_SIZE_MAX];

    return !view->is_open && name &&
           (json_object_get(part, "chain") || json_object_get(part, "lost")) &&
           mu_text_format(word, sizeof(word), "%.*s", (int)strcspn(name, ":"), name) &&
           mu_index_find(&view->visible, word) == MU_INDEX_NONE;
}

/* Whether a part of an answer is about something hidden. */
static bool
refers_to_hidden(const struct mu_acl_view *view, const json_t *part)
{
    static const char *const keys[] = {"id",     "name",   "what", "resource",
                                       "target", "device", "node", "alert"};
    const char *attribute = json_object_get(part, "what") ? mu_field_text(part, "attribute") : NULL;

    if (json_is_string(part)) {
        return is_hidden(view, part);
    }
    if (json_object_get(part, "revision") && json_object_get(part, "kept")) {
        return false; /* A revision is not about the node of its author. */
    }
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (is_hidden(view, json_object_get(part, keys[i]))) {
            return true;
        }
    }
    return is_hidden_event(view, part) ||
           (attribute && mu_index_find(&view->attributes, attribute) != MU_INDEX_NONE);
}

bool
mu_acl_view_is_item_hidden(const struct mu_acl_view *view, const json_t *item)
{
    return !view->is_open && (!view->cib || refers_to_hidden(view, item));
}

/* Exit reasons and attributes can quote a parameter; attributes can be named after a resource. */
static void
status_redact(const struct mu_acl_view *view, struct mu_doc *doc, struct mu_arena *arena)
{
    struct mu_doc_element *status =
        mu_doc_edit(doc, mu_doc_first_named(mu_doc_root(doc), "status"));
    struct mu_doc_element *next;

    for (struct mu_doc_element *one = status; one; one = next) {
        const char *name = mu_doc_is(one, "nvpair") ? mu_doc_get(one, "name") : NULL;
        const char *value = name ? mu_doc_get(one, "value") : NULL;
        const char *reason = mu_doc_get(one, "exit-reason");
        json_t *clean =
            reason && *reason ? text_redact(view, "exit-reason", reason, ORIGIN_PRIVILEGED) : NULL;

        next = mu_doc_walk(one, status);
        if (clean) {
            mu_doc_set(one, "exit-reason", json_string_value(clean));
        }
        json_decref(clean);
        if (name && is_hidden_attribute(view, name, strlen(name))) {
            mu_doc_remove(one);
        } else if (value &&
                   (strcmp(name, MU_ADDRESS_LINK_ATTRIBUTE) == 0 ||
                    strncmp(name, MU_REPLICATION_MARK, strlen(MU_REPLICATION_MARK)) == 0 ||
                    strncmp(name, MU_OUTSIDE_CHECK_PREFIX, strlen(MU_OUTSIDE_CHECK_PREFIX)) == 0)) {
            json_auto_t *visible = text_redact(view, name, value, ORIGIN_ATTRIBUTES);

            if (visible) {
                mu_doc_set(one, "value", json_string_value(visible));
            }
        } else if (value && is_free_text(NULL, value)) {
            const char *masked =
                mu_secret_values_mask(arena, &view->secrets, &view->literals, value);

            if (masked != value) {
                mu_doc_set(one, "value", masked);
            }
        }
    }
}

static struct mu_span
xml_filter(const struct mu_acl_view *view, struct mu_arena *arena, struct mu_span xml)
{
    struct mu_text_buffer text;
    struct mu_doc *doc;
    struct mu_doc *seen;

    if (mu_doc_parse(xml, &doc, NULL) < 0) {
        return (struct mu_span){(const unsigned char *)"", 0};
    }
    /* A revision has another root, and is for those who may see all. */
    seen = mu_acl_filter_cib(
        mu_acl_evaluate(arena,
                        view->is_reader || !mu_doc_is(mu_doc_root(doc), "cib") ? NULL : view->cib,
                        doc, &view->user),
        arena);
    mu_acl_partial_adapt_history(arena, doc, seen);
    status_redact(view, seen, arena);
    mu_text_buffer_init(&text, arena);
    mu_doc_write_pretty(mu_doc_root(seen), 0, &text);
    mu_doc_free(seen);
    mu_doc_free(doc);
    return (struct mu_span){(const unsigned char *)text.data, text.length};
}

/* A whole CIB in an answer. */
static json_t *
cib_xml_redact(struct mu_acl_view *view, const json_t *xml)
{
    struct mu_span span = {(const unsigned char *)json_string_value(xml), json_string_length(xml)};
    struct mu_arena arena;
    json_t *result;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    span = xml_filter(view, &arena, span);
    result = json_stringn((const char *)span.data, span.size);
    mu_arena_done(&arena);
    return result;
}

struct part {
    json_t *json;
    enum origin origin;
};
typedef MU_VEC(struct part) part_vec;

/* Node attributes are keyed by their names. */
static void
attributes_redact(const struct mu_acl_view *view, json_t *attributes)
{
    const char *key;
    json_t *value;
    void *next;

    json_object_foreach_safe(attributes, next, key, value)
    {
        if (mu_index_find(&view->attributes, key) != MU_INDEX_NONE ||
            is_hidden_attribute(view, key, strlen(key))) {
            (void)json_object_del(attributes, key);
        } else if (mu_names_is_secret(key, strlen(key))) {
            (void)json_object_set_new(attributes, key, json_string(MU_NAMES_HIDDEN));
        }
    }
}

/* The message of a revision is usually its command line, which can hold anything of the
 * configuration. It is for its author and for users who may see everything. */
static void
revision_message_redact(const struct mu_acl_view *view, json_t *object)
{
    const char *by = json_string_value(json_object_get(object, "by"));
    const char *kind = json_string_value(json_object_get(object, "kind"));
    const char *text = json_string_value(json_object_get(object, "text"));
    const char *message = text ? strstr(text, MU_NOTES_MESSAGE_SEPARATOR) : NULL;

    if (json_is_string(json_object_get(object, "message")) &&
        !mu_text_equal_or_null(by, view->user.name)) {
        (void)json_object_set_new(object, "message", json_string(""));
        (void)json_object_del(object, "balance");
    }
    if (message && mu_text_equal_or_null(kind, MU_NOTES_KIND_CONFIGURATION)) {
        (void)json_object_set_new(object, "text", json_stringn(text, (size_t)(message - text)));
    }
}

json_t *
mu_acl_view_redact_event_text(const struct mu_acl_view *view, const json_t *event)
{
    json_t *text = json_object_get(event, "text");
    json_t *copy;

    if (!view || (view->is_open && view->is_writer)) {
        return json_incref(text);
    }
    copy = json_pack("{s:O?, s:O}", "kind", json_object_get(event, "kind"), "text", text);
    if (copy && !view->is_open) {
        revision_message_redact(view, copy);
    }
    text = copy ? text_redact(view, "text", mu_field_text(copy, "text"),
                              find_origin(view, event, "text", ORIGIN_MIXED))
                : NULL;
    json_decref(copy);
    return text;
}

/* An empty list of nodes would mean that a resource is stopped, or that the cluster has no
 * nodes. A resource gets a placeholder for each hidden node; other objects get a flag. */
static void
hidden_nodes_mark(const struct mu_acl_view *view, json_t *object)
{
    json_t *nodes = json_object_get(object, "nodes");

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);

        if (!refers_to_hidden(view, node)) {
            continue;
        }
        if (json_is_string(node) && json_object_get(object, "role")) {
            (void)json_array_set_new(nodes, i, json_string("(hidden)"));
        } else {
            (void)json_object_set_new(object, "nodes_hidden", json_true());
        }
    }
}

/* The field "replication" of a resource repeats node attributes. */
static void
replication_redact(const struct mu_acl_view *view, json_t *object, struct mu_arena *arena)
{
    static const char *const prefixes[] = {MU_REPLICATION_MARKS};
    const char *id = json_object_get(object, "replication") ? mu_field_text(object, "id") : NULL;

    for (size_t i = 0; id && i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        const char *name = mu_text_make(arena, "%s%.*s", prefixes[i], (int)strcspn(id, ":"), id);

        if (mu_index_find(&view->attributes, name) != MU_INDEX_NONE) {
            (void)json_object_del(object, "replication");
        }
    }
}

static void
object_redact(struct mu_acl_view *view, struct part outer, struct mu_arena *arena, part_vec *left)
{
    json_t *object = outer.json;
    const char *key;
    json_t *value;
    void *next;

    if (!view->is_open) {
        revision_message_redact(view, object);
        hidden_nodes_mark(view, object);
        replication_redact(view, object, arena);
        if (json_is_string(json_object_get(object, "xml"))) {
            (void)json_object_set_new(object, "partial", json_true());
            (void)json_object_set_new(object, "status_hidden",
                                      json_boolean(view->is_status_hidden));
        }
    }
    json_object_foreach_safe(object, next, key, value)
    {
        if (holds_attributes(key)) {
            attributes_redact(view, value);
        }
        if (is_hidden_name(view, key, strlen(key))) {
            (void)json_object_del(object, key);
        } else if (json_is_string(value)) {
            (void)json_object_set_new(
                object, key,
                strcmp(key, "xml") == 0
                    ? cib_xml_redact(view, value)
                    : text_redact(view, key, json_string_value(value),
                                  find_origin(view, object, key, outer.origin)));
        } else if (json_is_object(value) || json_is_array(value)) {
            *mu_vec_add(arena, left) =
                (struct part){value, find_origin(view, object, key, outer.origin)};
        }
    }
}

static void
array_redact(const struct mu_acl_view *view, struct part outer, struct mu_arena *arena,
             part_vec *left)
{
    json_t *array = outer.json;

    for (size_t i = json_array_size(array); i > 0; i--) {
        json_t *part = json_array_get(array, i - 1);

        if (refers_to_hidden(view, part)) {
            (void)json_array_remove(array, i - 1);
        } else if (json_is_string(part)) {
            (void)json_array_set_new(
                array, i - 1, text_redact(view, NULL, json_string_value(part), outer.origin));
        } else if (json_is_object(part) || json_is_array(part)) {
            *mu_vec_add(arena, left) = (struct part){part, outer.origin};
        }
    }
}

static void
json_tree_redact(struct mu_acl_view *view, struct part top, struct mu_arena *arena)
{
    part_vec left = {0};

    *mu_vec_add(arena, &left) = top;
    while (left.count > 0) {
        const struct part one = left.items[--left.count];

        if (json_is_array(one.json)) {
            array_redact(view, one, arena, &left);
        } else {
            object_redact(view, one, arena, &left);
        }
    }
}

struct mu_span
mu_acl_view_filter_cib(struct mu_acl_view *view, struct mu_arena *arena, struct mu_span xml,
                       json_t *rest)
{
    struct mu_acl_history history;

    if (view->is_open && view->is_writer) {
        return xml;
    }
    (void)json_object_set_new(rest, "xml", json_string("")); /* For the flags that describe it. */
    json_tree_redact(view, (struct part){rest, ORIGIN_MIXED}, arena);
    (void)json_object_del(rest, "xml");
    history = mu_acl_history_replace_with_placeholders(arena, view, xml);
    xml = xml_filter(view, arena, history.folded);
    return history.runs.count > 0 ? mu_acl_history_expand_placeholders(arena, &history, xml) : xml;
}

char *
mu_acl_view_filter(struct mu_acl_view *view, const char *text, size_t size, bool is_event)
{
    json_t *answer = view->cib ? json_loadb(text, size, 0, NULL) : NULL;
    struct mu_arena arena;
    char *clean = NULL;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (answer && !(is_event && refers_to_hidden(view, answer)) &&
        !is_hidden_event(view, json_object_get(answer, "result"))) {
        /* An error quotes the request, and no agent. */
        const bool is_error = !is_event && json_object_get(answer, "error");

        json_tree_redact(view, (struct part){answer, is_error ? ORIGIN_RESTRICTED : ORIGIN_MIXED},
                         &arena);
        clean = json_dumps(answer, JSON_COMPACT);
    }
    mu_arena_done(&arena);
    json_decref(answer);
    return clean;
}
