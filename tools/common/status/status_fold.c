/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/status_fold.h"

#include <string.h>

#include "base/index.h"
#include "base/name_ranges.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "tools/common/cli/field.h"
#include "tools/common/status/load_text.h"

enum {
    NODES_LISTED_MAX = 2, /* More similar ones are folded. */
    PROBLEMS_LISTED_MAX = 2,
    RESOURCES_LISTED_MAX = 4,
    HOSTS_NAMED_MAX = 6,
    CELL_LENGTH = 22,
    HEALTHY_LENGTH = 40, /* Of the names of entries that need no attention. */
    FAULTY_LENGTH = 240,
};

typedef MU_VEC(const char *) name_vec;
typedef MU_VEC(uint32_t) index_vec;

struct fold {
    struct mu_arena *arena;
    const json_t *nodes;
    const json_t *resources;
    struct mu_index node_index;
    struct mu_index resource_index;
    index_vec *children; /* By resource; the last one lists the top level. */
};

/* Entries of one array, grouped by a key. */
struct classes {
    struct mu_index index;
    MU_VEC(index_vec) members;
};

bool
mu_status_fold_is_remote(const json_t *node)
{
    return mu_field_text(node, "kind") && !mu_field_text_equals(node, "kind", "member");
}

bool
mu_status_fold_is_healthy(const json_t *resource)
{
    return !mu_field_text(resource, "reason") && !mu_field_text(resource, "pending") &&
           !mu_field_text_equals(resource, "state", "unknown") &&
           !mu_field_is_true(resource, "failed") && !mu_field_is_true(resource, "blocked") &&
           !json_is_false(json_object_get(resource, "managed"));
}

static void
set_text(json_t *object, const char *name, const char *text)
{
    (void)json_object_set_new(object, name, text ? json_string(text) : json_null());
}

static void
set_number(json_t *object, const char *name, size_t number)
{
    (void)json_object_set_new(object, name, json_integer((json_int_t)number));
}

/* Returns the class that 'member' has joined. */
static uint32_t
add_to_equivalence_class(struct mu_arena *arena, struct classes *classes, const char *key,
                         uint32_t member)
{
    uint32_t at;

    if (mu_index_add(&classes->index, key, (uint32_t)classes->members.count)) {
        (void)mu_vec_add(arena, &classes->members);
    }
    at = mu_index_find(&classes->index, key);
    *mu_vec_add(arena, &classes->members.items[at]) = member;
    return at;
}

/* Appends 'text' without the names of nodes and resources, and without numbers. */
static void
append_without_names(const struct fold *fold, const char *text, struct mu_text_buffer *key)
{
    static const char separators[] = " ,;:()\"=";

    while (*text) {
        size_t length = strcspn(text, separators);
        const char *word = mu_arena_strndup(fold->arena, text, length);

        if (!strpbrk(word, "0123456789") &&
            mu_index_find(&fold->node_index, word) == MU_INDEX_NONE &&
            mu_index_find(&fold->resource_index, word) == MU_INDEX_NONE) {
            mu_text_buffer_append(key, word, length);
        }
        text += length + strspn(text + length, separators);
    }
    mu_text_buffer_append(key, "|", 1);
}

/* Returns the distinct values of a field of 'members' as ranges. */
static const char *
format_field_ranges(const struct fold *fold, const json_t *array, const index_vec *members,
                    const char *field, size_t length_max)
{
    const char **names = mu_arena_new(fold->arena, const char *, members->count);

    for (size_t i = 0; i < members->count; i++) {
        names[i] = mu_field_text_or(json_array_get(array, members->items[i]), field, "");
    }
    return mu_name_ranges_format(fold->arena, names, members->count, length_max);
}

/* Returns a copy of 'model' that has the newest "since" of 'members'. */
static json_t *
new_summary(const json_t *model, const json_t *array, const index_vec *members)
{
    json_t *summary = json_deep_copy(model);

    for (size_t i = 0; i < members->count; i++) {
        const json_t *member = json_array_get(array, members->items[i]);
        const char *since = mu_field_text_or(member, "since", "");

        if (strcmp(since, mu_field_text_or(summary, "since", "")) > 0) {
            set_text(summary, "since", since);
            (void)json_object_set_new(summary, "since_inexact",
                                      json_boolean(mu_field_is_true(member, "since_inexact")));
        }
    }
    set_number(summary, "folded", members->count);
    return summary;
}

/* Names that do not fit a cell are replaced with 'count'. */
static void
set_summary_name(json_t *summary, const char *field, const char *names, const char *count)
{
    bool fits = strlen(names) <= CELL_LENGTH;

    set_text(summary, field, fits ? names : count);
    set_text(summary, "names", fits ? NULL : names);
}

/* ---- Nodes ---------------------------------------------------------------------------------- */

/* Returns "n1 (334), n2 (333)", or null if no node is connected. */
static const char *
format_connection_hosts(const struct fold *fold, const index_vec *members)
{
    struct classes hosts = {0};
    struct mu_text_buffer text;

    mu_index_init(&hosts.index, fold->arena);
    mu_text_buffer_init(&text, fold->arena);
    for (size_t i = 0; i < members->count; i++) {
        const json_t *node = json_array_get(fold->nodes, members->items[i]);

        if (mu_field_text(node, "connection_host")) {
            (void)add_to_equivalence_class(fold->arena, &hosts,
                                           mu_field_text_or(node, "connection_host", ""), 0);
        }
    }
    if (hosts.members.count > HOSTS_NAMED_MAX) {
        return mu_text_make(fold->arena, "%zu nodes", hosts.members.count);
    }
    for (size_t i = 0; i < json_array_size(fold->nodes); i++) {
        const char *name = mu_field_text_or(json_array_get(fold->nodes, i), "name", "");
        uint32_t at = mu_index_find(&hosts.index, name);

        if (at < hosts.members.count) {
            mu_text_buffer_add(&text, "%s%s (%zu)", text.length > 0 ? ", " : "", name,
                               hosts.members.items[at].count);
        }
    }
    return text.data;
}

static json_t *
summarize_nodes(const struct fold *fold, const index_vec *members)
{
    const json_t *first = json_array_get(fold->nodes, members->items[0]);
    bool is_overloaded = mu_load_text_overload(first, fold->arena) != NULL;
    bool is_well = mu_field_text_equals(first, "state", "online") && !is_overloaded;
    json_t *summary = new_summary(first, fold->nodes, members);
    size_t resources = 0;

    for (size_t i = 0; i < members->count; i++) {
        resources +=
            (size_t)mu_field_number(json_array_get(fold->nodes, members->items[i]), "resources");
    }
    set_summary_name(summary, "name",
                     format_field_ranges(fold, fold->nodes, members, "name",
                                         is_well ? HEALTHY_LENGTH : FAULTY_LENGTH),
                     mu_text_make(fold->arena, "%zu nodes", members->count));
    set_number(summary, "resources", resources);
    set_text(summary, "connection_host", format_connection_hosts(fold, members));
    set_text(summary, "container", NULL);
    (void)json_object_del(summary, "load"); /* Null would mean that it is unknown. */
    if (is_overloaded && !mu_field_text(first, "reason")) {
        set_text(summary, "reason", "overloaded");
    }
    return summary;
}

static json_t *
fold_nodes(const struct fold *fold)
{
    struct classes classes = {0};
    json_t *folded = json_array();
    json_t *node;
    size_t i;

    mu_index_init(&classes.index, fold->arena);
    json_array_foreach(fold->nodes, i, node)
    {
        if (!mu_status_fold_is_remote(node)) {
            (void)json_array_append(folded, node);
            continue;
        }
        (void)add_to_equivalence_class(
            fold->arena, &classes,
            mu_text_make(fold->arena, "%s %s %d %s", mu_field_text_or(node, "kind", ""),
                         mu_field_text_or(node, "state", ""),
                         mu_load_text_overload(node, fold->arena) != NULL,
                         mu_field_text_or(node, "reason", "")),
            (uint32_t)i);
    }
    for (i = 0; i < classes.members.count; i++) {
        const index_vec *members = &classes.members.items[i];

        if (members->count > NODES_LISTED_MAX) {
            (void)json_array_append_new(folded, summarize_nodes(fold, members));
            continue;
        }
        for (size_t k = 0; k < members->count; k++) {
            (void)json_array_append(folded, json_array_get(fold->nodes, members->items[k]));
        }
    }
    return folded;
}

/* ---- Resources ------------------------------------------------------------------------------ */

/* Lists the primitives in a resource. The depth is that of a group in a clone. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
list_primitives(const struct fold *fold, uint32_t resource, index_vec *leaves)
{
    const index_vec *children = &fold->children[resource];

    if (children->count == 0) {
        *mu_vec_add(fold->arena, leaves) = resource;
    }
    for (size_t i = 0; i < children->count; i++) {
        list_primitives(fold, children->items[i], leaves);
    }
}

static const char *
first_node(const json_t *resource)
{
    return json_string_value(json_array_get(json_object_get(resource, "nodes"), 0));
}

/* Healthy services on members are folded per member, as in a small cluster. */
static void
append_primitive_key(const struct fold *fold, const json_t *leaf, struct mu_text_buffer *key)
{
    uint32_t node = mu_index_find(&fold->node_index, first_node(leaf));
    bool is_connection = mu_field_text(leaf, "remote_node") != NULL;
    bool is_on_member = node != MU_INDEX_NONE && !is_connection && !mu_field_text(leaf, "parent") &&
                        mu_status_fold_is_healthy(leaf) &&
                        !mu_status_fold_is_remote(json_array_get(fold->nodes, node));

    /* Whether a connection is being tried at this moment makes no difference. */
    if (is_connection && !first_node(leaf) && !mu_field_is_true(leaf, "blocked")) {
        mu_text_buffer_add(key, "connection %s", mu_field_text_or(leaf, "target_role", ""));
        return;
    }
    mu_text_buffer_add(key, "%s %s %d%d%d%d%d%d %s ", mu_field_text_or(leaf, "state", ""),
                       mu_field_text_or(leaf, "pending", ""), is_connection,
                       json_is_false(json_object_get(leaf, "serving")),
                       mu_field_is_true(leaf, "implied"), mu_field_is_true(leaf, "blocked"),
                       mu_field_is_true(leaf, "managed"), mu_field_is_true(leaf, "explained"),
                       is_on_member ? first_node(leaf) : "");
    append_without_names(fold, mu_field_text_or(leaf, "reason", ""), key);
}

/* A clone or a bundle has a row of its own, and so has a group that is only partly well. */
static const char *
resource_grouping_key(const struct fold *fold, uint32_t index)
{
    const json_t *resource = json_array_get(fold->resources, index);
    bool is_alone = mu_field_text_equals(resource, "kind", "clone") ||
                    mu_field_text_equals(resource, "kind", "bundle");
    index_vec leaves = {0};
    struct mu_text_buffer key;

    mu_text_buffer_init(&key, fold->arena);
    mu_text_buffer_add(&key, "%s ", mu_field_text_or(resource, "kind", ""));
    list_primitives(fold, index, &leaves);
    for (size_t i = 0; i < leaves.count && !is_alone; i++) {
        const json_t *first = json_array_get(fold->resources, leaves.items[0]);
        const json_t *leaf = json_array_get(fold->resources, leaves.items[i]);

        is_alone = mu_status_fold_is_healthy(leaf) != mu_status_fold_is_healthy(first) ||
                   !first_node(leaf) != !first_node(first);
        append_primitive_key(fold, leaf, &key);
    }
    return is_alone ? mu_text_make(fold->arena, "%u", index) : key.data;
}

static void
add_nodes(const struct fold *fold, const json_t *resource, name_vec *names)
{
    mu_field_foreach(node, resource, "nodes")
    {
        if (json_is_string(node)) {
            *mu_vec_add(fold->arena, names) = json_string_value(node);
        }
    }
}

/* Returns "n2 (promoted) w[1-90]" for a list of resources; "-" if none is active. */
static const char *
list_locations(const struct fold *fold, const index_vec *resources)
{
    name_vec promoted = {0};
    name_vec others = {0};
    const char *text;

    for (size_t i = 0; i < resources->count; i++) {
        const json_t *one = json_array_get(fold->resources, resources->items[i]);

        add_nodes(fold, one, mu_field_text_equals(one, "state", "promoted") ? &promoted : &others);
    }
    if (promoted.count == 0 || others.count == 0) {
        others = others.count > 0 ? others : promoted;
        promoted.count = 0;
    }
    text = mu_name_ranges_format(fold->arena, others.items, others.count, CELL_LENGTH);
    if (promoted.count == 0) {
        return others.count > 0 ? text : "-";
    }
    return mu_text_make(
        fold->arena, "%s (promoted), %s",
        mu_name_ranges_format(fold->arena, promoted.items, promoted.count, CELL_LENGTH), text);
}

static json_t *
summarize_resources(const struct fold *fold, const index_vec *members)
{
    const json_t *first = json_array_get(fold->resources, members->items[0]);
    bool is_replica = mu_field_text_equals(first, "kind", "replica");
    const char *noun = mu_field_text(first, "remote_node") ? "connection"
                       : !mu_field_text_equals(first, "kind", "primitive")
                           ? mu_field_text_or(first, "kind", "")
                       : mu_field_text(first, "parent") ? "instance"
                                                        : "resource";
    index_vec leaves = {0};
    const json_t *model;
    json_t *summary;

    for (size_t i = 0; i < members->count; i++) {
        list_primitives(fold, members->items[i], &leaves);
    }
    mu_assert(leaves.items);
    model = json_array_get(fold->resources, leaves.items[0]);
    summary = new_summary(model, fold->resources, members);
    set_summary_name(
        summary, "id",
        format_field_ranges(fold, fold->resources, members, "id",
                            mu_status_fold_is_healthy(model) ? HEALTHY_LENGTH : FAULTY_LENGTH),
        mu_text_make(fold->arena, "%zu %ss", members->count, noun));
    set_text(summary, "parent", mu_field_text(first, "parent"));
    set_text(summary, "role", mu_field_text(first, "role"));
    set_text(summary, "noun", noun);
    set_text(summary, "example", mu_field_text_or(first, "id", ""));
    set_text(summary, "places", list_locations(fold, members));
    set_number(summary, "weight", is_replica ? members->count : leaves.count);
    return summary;
}

static void
/* NOLINTNEXTLINE(misc-no-recursion) */
fold_siblings(const struct fold *fold, const index_vec *siblings, json_t *folded)
{
    uint32_t *class_of = mu_arena_new(fold->arena, uint32_t, siblings->count + 1);
    struct classes classes = {0};

    mu_index_init(&classes.index, fold->arena);
    for (size_t i = 0; i < siblings->count; i++) {
        class_of[i] = add_to_equivalence_class(fold->arena, &classes,
                                               resource_grouping_key(fold, siblings->items[i]),
                                               siblings->items[i]);
    }
    for (size_t i = 0; i < siblings->count; i++) {
        const index_vec *members = &classes.members.items[class_of[i]];
        uint32_t index = siblings->items[i];
        const index_vec self = {.items = &index, .count = 1};
        const index_vec *children = &fold->children[index];
        json_t *one = json_array_get(fold->resources, index);
        bool has_copies = mu_field_text_equals(one, "kind", "clone") ||
                          mu_field_text_equals(one, "kind", "bundle");

        if (members->count <= (mu_field_text(one, "remote_node") ? 1 : RESOURCES_LISTED_MAX)) {
            one = json_copy(one);
            set_text(one, "places", list_locations(fold, has_copies ? children : &self));
            (void)json_array_append_new(folded, one);
            fold_siblings(fold, children, folded);
        } else if (members->items[0] == index) {
            (void)json_array_append_new(folded, summarize_resources(fold, members));
        }
    }
}

/* ---- Problems ------------------------------------------------------------------------------- */

static json_t *
summarize_problems(const struct fold *fold, const json_t *problems, const index_vec *members)
{
    const json_t *first = json_array_get(problems, members->items[0]);
    const char *node = mu_field_text(first, "node");
    json_t *summary = json_deep_copy(first);

    set_number(summary, "folded", members->count);
    set_text(summary, "example",
             mu_text_make(fold->arena, "%s%s%s", mu_field_text_or(first, "what", ""),
                          node ? " on " : "", node ? node : ""));
    set_text(summary, "what", format_field_ranges(fold, problems, members, "what", FAULTY_LENGTH));
    if (node) {
        set_text(summary, "node",
                 format_field_ranges(fold, problems, members, "node", FAULTY_LENGTH));
    }
    return summary;
}

static json_t *
fold_problems(const struct fold *fold, const json_t *problems)
{
    struct classes classes = {0};
    json_t *folded = json_array();
    const json_t *one;
    size_t i;

    mu_index_init(&classes.index, fold->arena);
    json_array_foreach(problems, i, one)
    {
        struct mu_text_buffer key;

        mu_text_buffer_init(&key, fold->arena);
        mu_text_buffer_add(&key, "%s %d", mu_field_text_or(one, "severity", ""),
                           !mu_field_text(one, "node"));
        /* A summary would hide the consequences of all but its first problem. */
        if (json_object_get(one, "details") || json_object_get(one, "affected")) {
            mu_text_buffer_add(&key, " %zu ", i);
        }
        append_without_names(fold, mu_field_text_or(one, "what", ""), &key);
        append_without_names(fold, mu_field_text_or(one, "text", ""), &key);
        append_without_names(fold, mu_field_text_or(one, "next", ""), &key);
        (void)add_to_equivalence_class(fold->arena, &classes, key.data, (uint32_t)i);
    }
    for (i = 0; i < classes.members.count; i++) {
        const index_vec *members = &classes.members.items[i];

        if (members->count > PROBLEMS_LISTED_MAX) {
            (void)json_array_append_new(folded, summarize_problems(fold, problems, members));
            continue;
        }
        for (size_t k = 0; k < members->count; k++) {
            (void)json_array_append(folded, json_array_get(problems, members->items[k]));
        }
    }
    return folded;
}

/* ---- The whole ------------------------------------------------------------------------------ */

/* A parent precedes its children, so there is no cycle. */
static void
index_resources(struct fold *fold)
{
    size_t count = json_array_size(fold->resources);

    fold->children = mu_arena_new(fold->arena, index_vec, count + 1);
    mu_index_init(&fold->resource_index, fold->arena);
    for (size_t i = 0; i < count; i++) {
        const json_t *one = json_array_get(fold->resources, i);
        uint32_t parent = mu_index_find(&fold->resource_index, mu_field_text(one, "parent"));

        *mu_vec_add(fold->arena, &fold->children[parent < count ? parent : count]) = (uint32_t)i;
        (void)mu_index_add(&fold->resource_index, mu_field_text_or(one, "id", ""), (uint32_t)i);
    }
}

/* Before the cluster has started, the status lists the connections but not their nodes. */
static size_t
count_remote_connections(const json_t *resources)
{
    size_t count = 0;

    mu_field_foreach_in(one, resources)
    {
        count += mu_field_text(one, "remote_node") != NULL;
    }
    return count;
}

json_t *
mu_status_fold(const json_t *status, struct mu_arena *arena)
{
    struct fold fold = {.arena = arena,
                        .nodes = json_object_get(status, "nodes"),
                        .resources = json_object_get(status, "resources")};
    size_t remote_count = 0;
    json_t *resources;
    json_t *folded;
    const json_t *node;
    size_t i;

    mu_index_init(&fold.node_index, arena);
    json_array_foreach(fold.nodes, i, node)
    {
        remote_count += mu_status_fold_is_remote(node);
        (void)mu_index_add(&fold.node_index, mu_field_text_or(node, "name", ""), (uint32_t)i);
    }
    if (remote_count <= MU_STATUS_FOLD_REMOTE_MAX &&
        count_remote_connections(fold.resources) <= MU_STATUS_FOLD_REMOTE_MAX) {
        return NULL;
    }
    index_resources(&fold);
    resources = json_array();
    fold_siblings(&fold, &fold.children[json_array_size(fold.resources)], resources);
    /* Jansson only reads it. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    folded = json_copy((json_t *)(uintptr_t)status);
    (void)json_object_set_new(folded, "summarized", json_true());
    (void)json_object_set_new(folded, "nodes", fold_nodes(&fold));
    (void)json_object_set_new(folded, "resources", resources);
    (void)json_object_set_new(folded, "problems",
                              fold_problems(&fold, json_object_get(status, "problems")));
    return folded;
}
