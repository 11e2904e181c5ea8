/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/cib_entry.h"

#include <string.h>

#include "base/scan.h"
#include "base/text.h"
#include "cib/hook.h"
#include "doc/doc_query.h"
#include "model/names.h"
#include "model/option.h"
#include "model/override.h"

enum { KEY_SHIFT = 12 };

static const char *
attribute_get(const struct mu_doc_element *element, const char *name)
{
    return mu_doc_get_or(element, name, "");
}

static bool
is_attribute_set(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "instance_attributes") || mu_doc_is(element, "meta_attributes") ||
           mu_doc_is(element, "utilization") || mu_doc_is(element, "cluster_property_set");
}

bool
mu_cib_entry_is_resource(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "primitive") || mu_doc_is(element, "group") ||
           mu_doc_is(element, "clone") || mu_doc_is(element, "master") ||
           mu_doc_is(element, "bundle");
}

/* Only the name of a resource has no space, which no id can contain. */
static const char *
holder_name(struct mu_arena *arena, const struct mu_doc_element *holder)
{
    return mu_cib_entry_is_resource(holder)
               ? attribute_get(holder, "id")
               : mu_text_make(arena, "%s %s", mu_doc_name(holder), attribute_get(holder, "uname"));
}

static struct mu_digest
text_digest(const char *text)
{
    return mu_digest_of(text, strlen(text));
}

uint64_t
mu_cib_entry_key_in_holder(struct mu_arena *arena, const struct mu_cib_entry *entry,
                           const struct mu_doc_element *holder)
{
    const char *set =
        mu_doc_is(entry->element, "nvpair") ? mu_doc_name(mu_doc_parent(entry->element)) : "";
    struct mu_digest digest = text_digest(holder_name(arena, holder));

    digest = mu_digest_keyed(digest, set, strlen(set));
    return mu_digest_keyed(digest, entry->name, strlen(entry->name)).low >> KEY_SHIFT;
}

static void
entry_add(struct mu_cib_entries *entries, struct mu_cib_entry entry)
{
    struct mu_cib_entry *added = mu_arena_new(entries->arena, struct mu_cib_entry, 1);
    uint32_t *position;

    *added = entry;
    added->key = mu_cib_entry_key_in_holder(entries->arena, added, added->holder);
    position = mu_map_at(&entries->by_key, added->key);
    if (*position == 0) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers. */
        *mu_vec_add(entries->arena, &entries->list) = added;
        *position = (uint32_t)entries->list.count;
    } else {
        struct mu_cib_entry *first = entries->list.items[*position - 1];

        added->next = first->next;
        first->next = added;
        first->is_active |= added->is_active;
    }
}

static struct mu_cib_entry
pair_read(const struct mu_doc_element *pair)
{
    const struct mu_doc_element *set = mu_doc_parent(pair);
    struct mu_cib_entry entry = {
        .name = attribute_get(pair, "name"), .element = pair, .holder = mu_doc_parent(set)};
    enum mu_option_scope scope = MU_SCOPE_RESOURCE;

    if (mu_doc_is(set, "cluster_property_set")) {
        scope = MU_SCOPE_CLUSTER;
    } else if (mu_doc_is(entry.holder, "node") && mu_doc_is(set, "instance_attributes")) {
        scope = MU_SCOPE_NODE;
    } else if (!mu_doc_is(set, "meta_attributes")) {
        return entry;
    }
    if (mu_override_read_pair(scope, entry.name, attribute_get(pair, "value"), &entry.is_active)) {
        entry.kind = strcmp(entry.name, "target-role") == 0 ? MU_CIB_ENTRY_TARGET_ROLE
                                                            : MU_CIB_ENTRY_OVERRIDE;
    } else if (strcmp(entry.name, MU_OVERRIDE_STOP_FIRST) == 0 && mu_doc_first_named(set, "rule")) {
        entry.kind = MU_CIB_ENTRY_OVERRIDE; /* That of a live drill. */
        entry.is_active = true;
    } else if (scope != MU_SCOPE_RESOURCE && !mu_option_find(scope, entry.name) &&
               !mu_scan_has_prefix(entry.name, "job-queue-")) {
        entry.kind = MU_CIB_ENTRY_RECORD;
    }
    return entry;
}

/* A time-limited override is recognized by its form, because a saved file lacks its id. */
static void
timed_set_read(struct mu_cib_entries *entries, const struct mu_doc_element *set)
{
    const struct mu_doc_element *date = mu_doc_first(mu_doc_first_named(set, "rule"));
    const struct mu_doc_element *pair = mu_doc_first_named(set, "nvpair");
    struct mu_cib_entry entry;

    if (!pair || mu_doc_next_named(pair, "nvpair") || !mu_doc_is(date, "date_expression") ||
        mu_doc_next(date) || strcmp(attribute_get(date, "operation"), "lt") != 0) {
        return;
    }
    entry = pair_read(pair);
    if (entry.is_active) {
        entry.kind = MU_CIB_ENTRY_OVERRIDE;
        entry.element = set;
        entry_add(entries, entry);
    }
}

static void
attribute_set_read(struct mu_cib_entries *entries, const struct mu_doc_element *set)
{
    if (mu_doc_first_named(set, "rule")) {
        timed_set_read(entries, set);
        return;
    }
    MU_DOC_FOREACH_NAMED(pair, set, "nvpair")
    {
        if (mu_doc_get(pair, "name")) {
            entry_add(entries, pair_read(pair));
        }
    }
}

static bool
bans_promotion(const struct mu_doc_element *location)
{
    bool is_promoted = false;
    bool is_ban = false;

    MU_DOC_FOREACH_IN_TREE(one, location)
    {
        enum mu_role role;

        is_promoted |=
            mu_names_parse_role(attribute_get(one, "role"), &role) && role == MU_ROLE_PROMOTED;
        is_ban |= strcmp(attribute_get(one, "score"), "-INFINITY") == 0;
    }
    return is_promoted && is_ban;
}

static void
constraint_read(struct mu_cib_entries *entries, const struct mu_doc_element *constraint)
{
    struct mu_cib_entry entry = {.name = attribute_get(constraint, "id"),
                                 .element = constraint,
                                 .holder = mu_doc_parent(constraint)};

    if (!mu_doc_is(constraint, "rsc_location")) {
        entry.kind = MU_CIB_ENTRY_SETTING;
    } else if (mu_scan_has_prefix(entry.name, "cli-")) {
        entry.kind = MU_CIB_ENTRY_OVERRIDE;
        entry.is_active = true;
    } else if (mu_scan_has_prefix(entry.name, MU_HOOK_DRBD_FENCE_PREFIX) ||
               bans_promotion(constraint)) {
        entry.kind = MU_CIB_ENTRY_RECORD;
    } else {
        entry.kind = MU_CIB_ENTRY_LOCATION;
    }
    entry_add(entries, entry);
}

static bool
can_hold_entries(const struct mu_doc_element *element)
{
    return mu_cib_entry_is_resource(element) || mu_doc_is(element, "node") ||
           mu_doc_is(element, "crm_config") || mu_doc_is(element, "constraints") ||
           mu_doc_is(element, "rsc_defaults");
}

struct mu_cib_entries *
mu_cib_entry_list(struct mu_arena *arena, const struct mu_doc *doc)
{
    struct mu_cib_entries *entries = mu_arena_new(arena, struct mu_cib_entries, 1);
    const struct mu_doc_element *top = doc ? mu_doc_root(doc) : NULL;

    if (mu_doc_is(top, "cib")) {
        top = mu_doc_first_named(top, "configuration");
    }
    entries->arena = arena;
    entries->configuration = top;
    mu_map_init(&entries->by_key, arena);
    mu_index_init(&entries->by_holder, arena);
    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if (can_hold_entries(one)) {
            (void)mu_index_add(&entries->by_holder, holder_name(arena, one),
                               (uint32_t)entries->holders.count);
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers. */
            *mu_vec_add(arena, &entries->holders) = one;
        } else if (mu_doc_is(mu_doc_parent(one), "constraints")) {
            constraint_read(entries, one);
        } else if (is_attribute_set(one) && can_hold_entries(mu_doc_parent(one))) {
            attribute_set_read(entries, one);
        }
    }
    return entries;
}

const struct mu_cib_entry *
mu_cib_entry_find(const struct mu_cib_entries *entries, uint64_t key)
{
    const uint32_t position = mu_map_find(&entries->by_key, key);

    return position > 0 ? entries->list.items[position - 1] : NULL;
}

const struct mu_doc_element *
mu_cib_entry_find_resource(const struct mu_cib_entries *entries, const char *id)
{
    const uint32_t position = mu_index_find(&entries->by_holder, id);

    return position == MU_INDEX_NONE ? NULL : entries->holders.items[position];
}

const struct mu_doc_element *
mu_cib_entry_find_holder(const struct mu_cib_entries *entries, const struct mu_doc_element *holder)
{
    return mu_cib_entry_find_resource(entries, holder_name(entries->arena, holder));
}

/* Returns the value as it is after a round trip through the crm syntax; null if that drops it. */
static const char *
value_normalize(const char *name, const char *value)
{
    enum mu_role role;

    if (strcmp(name, "id") == 0 || (strcmp(name, "boolean-op") == 0 && strcmp(value, "and") == 0)) {
        return NULL;
    }
    if (strcmp(name, "role") == 0 && mu_names_parse_role(value, &role)) {
        return mu_names_role(role);
    }
    return strcmp(name, "score") == 0 && *value == '+' ? value + 1 : value;
}

/* The order of the attributes does not count. */
static struct mu_digest
tag_digest(const struct mu_doc_element *element, bool is_normalized)
{
    struct mu_digest sum = text_digest(mu_doc_name(element));

    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        const char *name = mu_doc_attribute_name(element, i);
        const char *value = mu_doc_attribute_value(element, i);

        value = is_normalized ? value_normalize(name, value) : value;
        if (value) {
            const struct mu_digest one = mu_digest_keyed(text_digest(name), value, strlen(value));

            sum.high ^= one.high;
            sum.low ^= one.low;
        }
    }
    return sum;
}

static struct mu_digest
entry_digest(const struct mu_cib_entry *entry)
{
    struct mu_digest digest = {0};

    for (; entry; entry = entry->next) {
        MU_DOC_FOREACH_IN_TREE(one, entry->element)
        {
            digest = mu_digest_join(digest, tag_digest(one, true));
            digest.low ^= one != entry->element && mu_doc_next(one); /* The shape of the tree. */
        }
    }
    return digest;
}

bool
mu_cib_entry_is_equal(const struct mu_cib_entry *a, const struct mu_cib_entry *b)
{
    return a && b ? mu_digest_is_equal(entry_digest(a), entry_digest(b)) : a == b;
}

/* Adds 'element' to 'digest', unless nothing of it remains. The parser limits the depth. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
element_digest_add_except(const struct mu_doc_element *element, const struct mu_map *skipped,
                          bool counts_nodes, struct mu_digest *digest)
{
    const struct mu_digest none = {0};
    struct mu_digest inner = mu_doc_text(element) ? text_digest(mu_doc_text(element)) : none;

    if (mu_map_find(skipped, (uintptr_t)element)) {
        return;
    }
    for (const struct mu_doc_element *one = mu_doc_first(element); one; one = mu_doc_next(one)) {
        element_digest_add_except(one, skipped, counts_nodes, &inner);
    }
    if (mu_digest_is_equal(inner, none) &&
        ((is_attribute_set(element) && !mu_doc_get(element, "id-ref")) ||
         mu_doc_is(element, "configuration") ||
         mu_doc_is(mu_doc_parent(element), "configuration") ||
         (!counts_nodes && mu_doc_is(element, "node")))) {
        return;
    }
    *digest = mu_digest_join(*digest, mu_digest_join(tag_digest(element, false), inner));
}

static struct mu_digest
config_digest_except(const struct mu_cib_entries *entries, const struct mu_map *ignored,
                     bool counts_nodes)
{
    struct mu_digest digest = {0};
    struct mu_map skipped;

    mu_map_init(&skipped, entries->arena);
    for (size_t i = 0; i < entries->list.count; i++) {
        for (const struct mu_cib_entry *one = entries->list.items[i];
             one && mu_map_find(ignored, one->key); one = one->next) {
            *mu_map_at(&skipped, (uintptr_t)one->element) = 1;
        }
    }
    if (entries->configuration) {
        element_digest_add_except(entries->configuration, &skipped, counts_nodes, &digest);
    }
    return digest;
}

bool
mu_cib_entry_is_equal_except(const struct mu_cib_entries *a, const struct mu_cib_entries *b,
                             const struct mu_map *ignored, bool counts_nodes)
{
    return mu_digest_is_equal(config_digest_except(a, ignored, counts_nodes),
                              config_digest_except(b, ignored, counts_nodes));
}

bool
mu_cib_entry_is_override(const struct mu_cib_entry *entry)
{
    return entry->kind == MU_CIB_ENTRY_OVERRIDE || entry->kind == MU_CIB_ENTRY_TARGET_ROLE;
}

bool
mu_cib_entry_has_agent_name(const struct mu_cib_entry *entry)
{
    const char *name = entry->name;

    return entry->kind == MU_CIB_ENTRY_RECORD &&
           (mu_scan_has_prefix(name, MU_HOOK_DRBD_FENCE_PREFIX) ||
            mu_scan_has_prefix(name, "hana_") || mu_scan_has_prefix(name, "lpa_") ||
            mu_scan_has_prefix(name, "db2hadr_") || strstr(name, "-data-status") ||
            strstr(name, "_REPL_INFO"));
}
