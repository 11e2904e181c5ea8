/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What can run: primitives, templates, groups, clones and bundles. */
#include <errno.h>
#include <string.h>

#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "crm/grammar.h"
#include "crm/values.h"
#include "doc/doc_child.h"
#include "model/option.h"

enum { PROVIDERS_COUNT_MAX = 64 };

static const char *const primitive_sections[] = {
    "params", "meta", "utilization", "operations", "op", NULL};
static const char *const op_sections[] = {"params",     "meta", "utilization",
                                          "operations", "op",   "op_params",
                                          "op_meta",    NULL};
static const char *const container_sections[] = {"params", "meta", NULL};
static const char *const bundle_words[] = {
    "docker",       "rkt",     "podman",          "network",
    "port-mapping", "storage", "storage-mapping", "meta",
    "primitive",    NULL};

/* Heartbeat if it has the agent or nobody is known to, else pacemaker, else
 * the first by name. */
static const char *
provider_find(struct mu_grammar *grammar, const char *type)
{
    const char *names[PROVIDERS_COUNT_MAX];
    size_t count = 0;
    const char *found = NULL;

    if (grammar->options->providers) {
        count = grammar->options->providers(grammar->options->context, type,
                                            names, PROVIDERS_COUNT_MAX);
        mu_assert(count <= PROVIDERS_COUNT_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], "heartbeat") == 0) {
            return "heartbeat";
        }
        if (!found || strcmp(names[i], "pacemaker") == 0) {
            found = names[i];
        }
    }
    return found ? mu_arena_strdup(grammar->arena, found) : "heartbeat";
}

/* Takes [CLASS:[PROVIDER:]]TYPE apart, and CLASS::TYPE, as it was once printed.
 * Returns how many parts it has; 0: it is no such name. */
static size_t
type_split(struct mu_grammar *grammar, const char *text, const char *parts[3])
{
    size_t count = 0;

    for (;;) {
        size_t length = strcspn(text, ":");

        if (count == 3 || (length == 0 && (count != 1 || !*text))) {
            return 0;
        }
        parts[count++] = mu_arena_strndup(grammar->arena, text, length);
        if (text[length] == '\0') {
            break;
        }
        text += length + 1;
    }
    if (count == 3 && *parts[1] == '\0') {
        parts[1] = parts[2];
        return mu_text_casecmp(parts[0], "ocf") == 0 ? 0 : 2;
    }
    return count;
}

/* [CLASS:[PROVIDER:]]TYPE or @TEMPLATE. */
static int
type_parse(struct mu_grammar *grammar, struct mu_doc_element *primitive)
{
    const struct mu_word *word = mu_grammar_take(grammar);
    const char *parts[3];
    size_t count;

    if (!word || strchr(word->text, '=') || !*word->text) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(
            grammar, "an agent such as ocf:heartbeat:IPaddr2 or @TEMPLATE",
            NULL);
    }
    if (*word->text == '@' && mu_doc_is(primitive, "primitive")) {
        mu_grammar_say(grammar, primitive, "template", word->text + 1, word);
        return 0;
    }
    count = type_split(grammar, word->text, parts);
    if (count == 0) {
        return mu_grammar_fail(grammar, word,
                               "expected CLASS:PROVIDER:TYPE, CLASS:TYPE or "
                               "TYPE, such as ocf:heartbeat:IPaddr2, found "
                               "\"%.80s\"",
                               word->text);
    }
    mu_grammar_say(grammar, primitive, "class", count == 1 ? "ocf" : parts[0],
                   word);
    if (count == 3) {
        mu_grammar_say(grammar, primitive, "provider", parts[1], word);
    } else if (count == 1 || mu_text_casecmp(parts[0], "ocf") == 0) {
        mu_grammar_say(grammar, primitive, "provider",
                       provider_find(grammar, parts[count - 1]), word);
    }
    mu_grammar_say(grammar, primitive, "type", parts[count - 1], word);
    return 0;
}

static int
operations_parse(struct mu_grammar *grammar, struct mu_doc_element *primitive)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *id = mu_grammar_option(word, "$id");
    const char *reference = mu_grammar_option(word, "$id-ref");
    const char *text = id ? id : reference;

    if (mu_doc_first_named(primitive, "operations")) {
        return mu_grammar_fail(grammar, word,
                               "\"operations\" can appear only once, before "
                               "the first \"op\"");
    }
    if (!text || !mu_text_is_id(text)) {
        return mu_grammar_expected(grammar, "$id=ID or $id-ref=ID", NULL);
    }
    grammar->position++;
    mu_grammar_say(grammar, mu_doc_add(primitive, "operations"), id ? "id" : "id-ref", text, word);
    return 0;
}

/* "$id" stands for the id: a parameter of that name is the agent's. */
static bool
is_op_attribute(const char *name)
{
    const struct mu_option *option = NULL;

    while ((option = mu_option_next(MU_SCOPE_OPERATION, option))) {
        if (strcmp(option->name, "id") != 0 &&
            mu_text_casecmp(option->name, name) == 0) {
            return true;
        }
    }
    return strcmp(name, "$id") == 0;
}

static int
op_attribute_set(struct mu_grammar *grammar, struct mu_doc_element *op,
                 const char *name, const struct mu_word *word)
{
    const char *value = strchr(word->text, '=') + 1;

    if (strcmp(name, "$id") == 0) {
        return mu_grammar_set_id(grammar, op, value, word);
    }
    if (mu_text_casecmp(name, "role") == 0) {
        return mu_grammar_set_role(grammar, op, value, word);
    }
    mu_grammar_say(grammar, op, name, value, word);
    return 0;
}

/* A misspelt attribute would become a parameter, and be without effect. */
static void
near_check(struct mu_grammar *grammar, const struct mu_word *word,
           const char *name)
{
    const char *nearest = mu_values_nearest(MU_SCOPE_OPERATION, name);

    if (nearest) {
        mu_report_warning(grammar->report, word, NULL,
                          "\"%.80s\" is treated as a parameter of the "
                          "operation; did you mean \"%s\"?",
                          name, nearest);
    }
}

/* Attributes of the operation first; what is none begins its parameters. */
static int
op_pairs_parse(struct mu_grammar *grammar, struct mu_doc_element *op)
{
    struct mu_doc_element *parameters =
        mu_doc_make(grammar->doc, "instance_attributes");

    while (!mu_grammar_is_end(grammar)) {
        const struct mu_word *word = mu_grammar_peek(grammar);
        const char *equals = strchr(word->text, '=');
        const char *name;
        struct mu_doc_element *pair;
        int r;

        if (mu_grammar_match(word->text, op_sections)) {
            break;
        }
        if (!equals || equals == word->text) {
            return mu_grammar_expected(grammar, "NAME=VALUE", op_sections);
        }
        grammar->position++;
        name = mu_arena_strndup(grammar->arena, word->text,
                                (size_t)(equals - word->text));
        if (is_op_attribute(name)) {
            if (mu_doc_first(parameters)) {
                return mu_grammar_fail(grammar, word,
                                       "operation attribute \"%.80s\" must "
                                       "come before the operation's parameters",
                                       name);
            }
            r = op_attribute_set(grammar, op, name, word);
            if (r < 0) {
                return r;
            }
            continue;
        }
        near_check(grammar, word, name);
        pair = mu_doc_add(parameters, "nvpair");
        mu_grammar_say(grammar, pair, "name", name, word);
        mu_grammar_say(grammar, pair, "value", equals + 1, word);
    }
    if (mu_doc_first(parameters)) {
        mu_doc_append(op, parameters);
    }
    return 0;
}

static int
op_parse(struct mu_grammar *grammar, struct mu_doc_element *operations)
{
    const struct mu_word *word = mu_grammar_take(grammar);
    struct mu_doc_element *op;
    int r;

    if (!word || mu_grammar_match(word->text, op_sections) ||
        strchr(word->text, '=')) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(
            grammar, "the name of an operation such as monitor", NULL);
    }
    if (mu_doc_get(operations, "id-ref")) {
        return mu_grammar_fail(grammar, word,
                               "cannot add an operation to operations that are "
                               "referenced with $id-ref");
    }
    op = mu_doc_add(operations, "op");
    mu_grammar_say(grammar, op, "name", word->text, word);
    r = op_pairs_parse(grammar, op);
    if (r < 0) {
        return r;
    }
    if (!mu_doc_get(op, "interval")) {
        mu_grammar_say(grammar, op, "interval", "0", word);
    }
    for (;;) {
        if (mu_grammar_accept(grammar, "op_params")) {
            r = mu_grammar_attributes(grammar, op, "instance_attributes",
                                      op_sections);
        } else if (mu_grammar_accept(grammar, "op_meta")) {
            r = mu_grammar_attributes(grammar, op, "meta_attributes",
                                      op_sections);
        } else {
            return 0;
        }
        if (r < 0) {
            return r;
        }
    }
}

static int
sections_parse(struct mu_grammar *grammar, struct mu_doc_element *primitive)
{
    bool is_first = true;

    while (!mu_grammar_is_end(grammar)) {
        int r;

        if (mu_grammar_accept(grammar, "params")) {
            r = mu_grammar_attributes(grammar, primitive, "instance_attributes",
                                      primitive_sections);
        } else if (mu_grammar_accept(grammar, "meta")) {
            r = mu_grammar_attributes(grammar, primitive, "meta_attributes",
                                      primitive_sections);
        } else if (mu_grammar_accept(grammar, "utilization")) {
            r = mu_grammar_attributes(grammar, primitive, "utilization",
                                      primitive_sections);
        } else if (mu_grammar_accept(grammar, "operations")) {
            r = operations_parse(grammar, primitive);
        } else if (mu_grammar_accept(grammar, "op")) {
            r = op_parse(grammar, mu_doc_ensure_child(primitive, "operations", NULL));
        } else if (is_first) {
            r = mu_grammar_attributes(grammar, primitive, "instance_attributes",
                                      primitive_sections);
        } else {
            r = mu_grammar_expected(
                grammar, "params, meta, utilization, operations or op",
                primitive_sections);
        }
        if (r < 0) {
            return r;
        }
        is_first = false;
    }
    return 0;
}

int
mu_grammar_primitive(struct mu_grammar *grammar,
                     struct mu_doc_element *primitive)
{
    int r = type_parse(grammar, primitive);

    if (r < 0) {
        return r;
    }
    mu_grammar_description(grammar, primitive);
    return sections_parse(grammar, primitive);
}

static void
member_add(struct mu_grammar *grammar, struct mu_doc_element *parent,
           const struct mu_word *word)
{
    struct mu_doc_element *member = mu_doc_add(parent, MU_GRAMMAR_MEMBER);

    mu_grammar_say(grammar, member, "id", word->text, word);
}

static int
container_sections_parse(struct mu_grammar *grammar,
                         struct mu_doc_element *container)
{
    bool is_first = true;

    mu_grammar_description(grammar, container);
    while (!mu_grammar_is_end(grammar)) {
        int r;

        if (mu_grammar_accept(grammar, "meta")) {
            r = mu_grammar_attributes(grammar, container, "meta_attributes",
                                      container_sections);
        } else if (mu_grammar_accept(grammar, "params") ||
                   (is_first && strchr(mu_grammar_peek(grammar)->text, '='))) {
            r = mu_grammar_attributes(grammar, container, "instance_attributes",
                                      container_sections);
        } else {
            r = mu_grammar_expected(grammar, "params or meta",
                                    container_sections);
        }
        if (r < 0) {
            return r;
        }
        is_first = false;
    }
    return 0;
}

int
mu_grammar_group(struct mu_grammar *grammar, struct mu_doc_element *group)
{
    struct mu_doc_element *members = mu_doc_make(grammar->doc, "group");
    const struct mu_word *word;
    int r;

    for (;;) {
        word = mu_grammar_peek(grammar);
        if (mu_grammar_is_end(grammar) || strchr(word->text, '=') ||
            mu_grammar_match(word->text, container_sections)) {
            break;
        }
        if (mu_doc_first_with(members, MU_GRAMMAR_MEMBER, "id", word->text)) {
            return mu_grammar_fail(
                grammar, word, "resource \"%.80s\" is already in this group",
                word->text);
        }
        member_add(grammar, members, word);
        grammar->position++;
    }
    if (!mu_doc_first(members)) {
        return mu_grammar_expected(grammar, "a primitive", NULL);
    }
    r = container_sections_parse(grammar, group);
    if (r < 0) {
        return r;
    }
    while (mu_doc_first(members)) {
        mu_doc_append(group, mu_doc_first(members));
    }
    return 0;
}

int
mu_grammar_clone(struct mu_grammar *grammar, struct mu_doc_element *clone)
{
    const struct mu_word *child;
    int r;

    child = mu_grammar_take(grammar);
    if (!child || strchr(child->text, '=')) {
        grammar->position -= child != NULL;
        return mu_grammar_expected(grammar, "a primitive or a group", NULL);
    }
    r = container_sections_parse(grammar, clone);
    if (r < 0) {
        return r;
    }
    member_add(grammar, clone, child);
    return 0;
}

/* Pairs that become attributes of 'element'. */
static int
bundle_pairs_parse(struct mu_grammar *grammar, struct mu_doc_element *element)
{
    while (!mu_grammar_is_end(grammar)) {
        const struct mu_word *word = mu_grammar_peek(grammar);
        const char *equals = strchr(word->text, '=');
        const char *name;

        if (!equals) {
            break;
        }
        name = mu_arena_strndup(grammar->arena, word->text,
                                (size_t)(equals - word->text));
        if (!mu_text_is_id(name)) {
            return mu_grammar_expected(grammar, "NAME=VALUE", NULL);
        }
        if (mu_doc_attributes_count(element) == MU_ATTRIBUTES_COUNT_MAX) {
            return mu_grammar_fail(grammar, word, "too many attributes");
        }
        mu_grammar_say(grammar, element, name, equals + 1, word);
        grammar->position++;
    }
    return 0;
}

static int
bundle_mappings_parse(struct mu_grammar *grammar,
                      struct mu_doc_element *section, const char *keyword)
{
    int r = bundle_pairs_parse(grammar, section);

    while (r == 0 && mu_grammar_accept(grammar, keyword)) {
        struct mu_doc_element *mapping = mu_doc_add(section, keyword);

        r = bundle_pairs_parse(grammar, mapping);
        if (r == 0 && mu_doc_attributes_count(mapping) == 0) {
            r = mu_grammar_expected(grammar, "NAME=VALUE", NULL);
        }
    }
    return r;
}

static int
bundle_section_parse(struct mu_grammar *grammar, struct mu_doc_element *bundle)
{
    static const char *const containers[] = {"docker", "rkt", "podman", NULL};
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *container = mu_grammar_match(word->text, containers);
    struct mu_doc_element *section;

    if (container) {
        grammar->position++;
        section = mu_doc_add(bundle, container);
        return bundle_pairs_parse(grammar, section);
    }
    if (mu_grammar_accept(grammar, "network")) {
        section = mu_doc_add(bundle, "network");
        return bundle_mappings_parse(grammar, section, "port-mapping");
    }
    if (mu_grammar_accept(grammar, "storage")) {
        section = mu_doc_add(bundle, "storage");
        return bundle_mappings_parse(grammar, section, "storage-mapping");
    }
    if (mu_grammar_accept(grammar, "meta")) {
        return mu_grammar_attributes(grammar, bundle, "meta_attributes",
                                     bundle_words);
    }
    if (mu_grammar_accept(grammar, "primitive")) {
        word = mu_grammar_take(grammar);
        if (!word || mu_doc_first_named(bundle, MU_GRAMMAR_MEMBER)) {
            grammar->position -= word != NULL;
            return mu_grammar_expected(grammar, "one primitive", NULL);
        }
        member_add(grammar, bundle, word);
        return 0;
    }
    return mu_grammar_expected(
        grammar, "docker, podman, rkt, network, storage, meta or primitive",
        bundle_words);
}

static int
bundle_check(struct mu_grammar *grammar, const struct mu_doc_element *bundle)
{
    static const char *const containers[] = {"docker", "rkt", "podman"};
    size_t count = 0;

    for (size_t i = 0; i < sizeof(containers) / sizeof(containers[0]); i++) {
        const struct mu_doc_element *container =
            mu_doc_first_named(bundle, containers[i]);

        count += container != NULL;
        if (container && !mu_doc_get(container, "image")) {
            return mu_grammar_expected(grammar, "image=IMAGE for the container",
                                       NULL);
        }
    }
    if (count != 1) {
        return mu_grammar_expected(
            grammar, "one container: docker, podman or rkt", NULL);
    }
    return 0;
}

int
mu_grammar_bundle(struct mu_grammar *grammar, struct mu_doc_element *bundle)
{
    int r;

    mu_grammar_description(grammar, bundle);
    while (!mu_grammar_is_end(grammar)) {
        r = bundle_section_parse(grammar, bundle);
        if (r < 0) {
            return r;
        }
    }
    return bundle_check(grammar, bundle);
}
