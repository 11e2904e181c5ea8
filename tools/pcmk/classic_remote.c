/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic remote: remote nodes, guest nodes and bundles in the status of a
 * file.
 *
 * The scheduler does not run them. To show them, the resources and nodes that
 * Pacemaker derives from them are written into a copy of the configuration, and
 * the scheduler reads their histories as it reads any other. */

#include <arpa/inet.h>
#include <string.h>

#include "base/limits.h"
#include "model/params.h"
#include "sched/sched.h"
#include "tools/pcmk/classic.h"

struct expansion {
    struct mu_arena *arena;
    struct mu_doc_element *nodes;
    struct mu_doc_element *resources;
    bool has_changed;
};

/* The ids of the parts of one replica. */
static const char *
container_id(struct mu_arena *arena, const char *bundle, const char *runtime,
             unsigned number)
{
    return mu_text_make(arena, "%s-%s-%u", bundle, runtime, number);
}

static const char *
connection_id(struct mu_arena *arena, const char *bundle, unsigned number)
{
    return mu_text_make(arena, "%s-%u", bundle, number);
}

static const char *
address_id(struct mu_arena *arena, const char *bundle, const char *address)
{
    return mu_text_make(arena, "%s-ip-%s", bundle, address);
}

/* Returns the address of a replica, or null. Host parts end at 254. */
static const char *
address_of(struct mu_arena *arena, const char *first, unsigned number)
{
    unsigned char bytes[4];

    if (!first || inet_pton(AF_INET, first, bytes) != 1) {
        return NULL;
    }
    for (; number > 0; number--) {
        bool is_last = bytes[3] > 253;

        bytes[2] = (unsigned char)(bytes[2] + is_last);
        bytes[3] = is_last ? 1 : (unsigned char)(bytes[3] + 1);
    }
    return mu_text_make(arena, "%u.%u.%u.%u", bytes[0], bytes[1], bytes[2],
                        bytes[3]);
}

/* Returns the value of a meta attribute that an element sets itself, or null.
 */
static const char *
meta_get(const struct mu_doc_element *element, const char *name)
{
    for (const struct mu_doc_element *set =
             mu_doc_first_named(element, "meta_attributes");
         set; set = mu_doc_next_named(set, "meta_attributes")) {
        const struct mu_doc_element *pair =
            mu_doc_first_with(set, "nvpair", "name", name);

        if (pair) {
            return mu_doc_get(pair, "value");
        }
    }
    return NULL;
}

static void
meta_add(struct expansion *expansion, struct mu_doc_element *element,
         const char *name, const char *value)
{
    const char *id = mu_text_make(expansion->arena, "%s-implicit-%s",
                                  mu_doc_get(element, "id"), name);
    struct mu_doc_element *set;
    struct mu_doc_element *pair;

    if (!value || meta_get(element, name)) {
        return;
    }
    set = mu_doc_add(element, "meta_attributes");
    pair = mu_doc_add(set, "nvpair");
    mu_doc_set(set, "id", mu_text_make(expansion->arena, "%s-set", id));
    mu_doc_set(pair, "id", id);
    mu_doc_set(pair, "name", name);
    mu_doc_set(pair, "value", value);
}

static void
meta_inherit(struct expansion *expansion, struct mu_doc_element *heir,
             const struct mu_doc_element *bundle)
{
    static const char *const names[] = {"target-role", "is-managed",
                                        "maintenance", "migration-threshold",
                                        "failure-timeout"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        meta_add(expansion, heir, names[i], meta_get(bundle, names[i]));
    }
}

static void
node_add(struct expansion *expansion, const char *name)
{
    struct mu_doc_element *node;

    expansion->has_changed = true;
    if (mu_doc_first_with(expansion->nodes, "node", "uname", name)) {
        return;
    }
    node = mu_doc_add(expansion->nodes, "node");
    mu_doc_set(node, "id", name);
    mu_doc_set(node, "uname", name);
    mu_doc_set(node, "type", "remote");
}

static struct mu_doc_element *
primitive_add(struct expansion *expansion, const char *id, const char *type)
{
    struct mu_doc_element *primitive =
        mu_doc_add(expansion->resources, "primitive");

    mu_doc_set(primitive, "id", id);
    mu_doc_set(primitive, "class", "ocf");
    mu_doc_set(primitive, "provider",
               strcmp(type, "remote") == 0 ? "pacemaker" : "heartbeat");
    mu_doc_set(primitive, "type", type);
    return primitive;
}

static struct mu_doc_element *
guest_add(struct expansion *expansion, const char *name, const char *container)
{
    struct mu_doc_element *connection =
        primitive_add(expansion, name, "remote");

    meta_add(expansion, connection, "container", container);
    node_add(expansion, name);
    return connection;
}

static void
primitive_expand(struct expansion *expansion,
                 const struct mu_doc_element *primitive)
{
    const char *id = mu_doc_get(primitive, "id");
    const char *guest = meta_get(primitive, "remote-node");

    if (id && mu_config_is_connection(mu_doc_get(primitive, "provider"),
                                      mu_doc_get(primitive, "type"))) {
        node_add(expansion, id);
    } else if (id && guest &&
               !mu_doc_first_with(expansion->resources, "primitive", "id",
                                  guest)) {
        meta_add(expansion, guest_add(expansion, guest, id), "is-managed",
                 meta_get(primitive, "is-managed"));
    }
}

/* Moves the primitive of a bundle into a clone with one instance per replica.
 */
static void
child_move(struct expansion *expansion, struct mu_doc_element *element,
           const struct mu_config_bundle *bundle)
{
    struct mu_doc_element *clone = mu_doc_add(expansion->resources, "clone");

    mu_doc_set(
        clone, "id",
        mu_text_make(expansion->arena, "%s-clone", mu_doc_get(element, "id")));
    meta_add(expansion, clone, "clone-max",
             mu_text_make(expansion->arena, "%d", (int)bundle->replicas));
    meta_add(expansion, clone, "promotable",
             bundle->promoted_max > 0 ? "true" : NULL);
    meta_add(expansion, clone, "globally-unique",
             bundle->replicas_per_host > 1 ? "true" : NULL);
    meta_inherit(expansion, clone, element);
    mu_doc_append(clone, mu_doc_first_named(element, "primitive"));
}

static void
bundle_expand(struct expansion *expansion, struct mu_doc_element *element,
              const struct mu_config_bundle *bundle)
{
    struct mu_arena *arena = expansion->arena;
    const char *id = mu_doc_get(element, "id");
    bool has_child = mu_doc_first_named(element, "primitive") != NULL;

    expansion->has_changed = true;
    for (unsigned i = 0;
         i < (unsigned)bundle->replicas && i < MU_INSTANCES_COUNT_MAX; i++) {
        const char *container = container_id(arena, id, bundle->runtime, i);
        const char *address = address_of(arena, bundle->ip_range_start, i);

        meta_inherit(expansion,
                     primitive_add(expansion, container, bundle->runtime),
                     element);
        if (address) {
            meta_inherit(expansion,
                         primitive_add(expansion,
                                       address_id(arena, id, address),
                                       "IPaddr2"),
                         element);
        }
        if (has_child) {
            meta_inherit(
                expansion,
                guest_add(expansion, connection_id(arena, id, i), container),
                element);
        }
    }
    if (has_child) {
        child_move(expansion, element, bundle);
    }
}

/* Counts the nodes that are configured so far. */
static const char *
nodes_count(const struct expansion *expansion)
{
    unsigned count = 0;

    for (const struct mu_doc_element *node =
             mu_doc_first_named(expansion->nodes, "node");
         node; node = mu_doc_next_named(node, "node")) {
        count++;
    }
    return mu_text_make(expansion->arena, "%u", count);
}

bool
mu_classic_remote_expand(struct mu_arena *arena, const struct mu_config *config,
                         struct mu_doc *doc)
{
    struct mu_doc_element *top =
        mu_doc_edit(doc, mu_doc_first_named(mu_doc_root(doc), "configuration"));
    struct expansion expansion = {
        arena, top ? mu_doc_first_named(top, "nodes") : NULL,
        top ? mu_doc_first_named(top, "resources") : NULL, false};
    struct mu_doc_element *resources = expansion.resources;

    if (!expansion.nodes || !resources) {
        return false;
    }
    for (struct mu_doc_element *one = resources; one;
         one = mu_doc_walk(one, resources)) {
        if (mu_doc_is(one, "primitive")) {
            primitive_expand(&expansion, one);
        }
    }
    /* The nodes of a bundle count only for the clones that follow it. */
    for (struct mu_doc_element *one = mu_doc_first(resources); one;
         one = mu_doc_next(one)) {
        const char *id = mu_doc_get(one, "id");
        uint32_t index =
            id ? mu_config_find_resource(config, id) : MU_CONFIG_NONE;
        const struct mu_config_resource *resource =
            index == MU_CONFIG_NONE ? NULL : &config->resources[index];

        if (resource && resource->bundle && resource->bundle->runtime) {
            bundle_expand(&expansion, one, resource->bundle);
        } else if (resource && resource->kind == MU_RESOURCE_CLONE &&
                   !mu_params_meta(
                       &(struct mu_params_context){.config = config,
                                                   .resource = index},
                       "clone-max", NULL)) {
            meta_add(&expansion, one, "clone-max", nodes_count(&expansion));
        }
    }
    return expansion.has_changed;
}

static const struct mu_plan_placement *
placement_find(const struct mu_plan *plan, const char *id)
{
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (strcmp(plan->before[i].resource, id) == 0) {
            return &plan->before[i];
        }
    }
    return NULL;
}

static bool
is_running_well(const struct mu_plan *plan, const char *id)
{
    const struct mu_plan_placement *place = placement_find(plan, id);

    return place && place->node != MU_PLAN_NONE && !place->is_failed &&
           plan->nodes_before[place->node].is_online;
}

/* Sets the transient attribute "maintenance", keeping the attributes sorted. */
static void
maintenance_set(struct mu_arena *arena, struct mu_status_node *node)
{
    struct mu_pair *pairs =
        mu_arena_new(arena, struct mu_pair, (size_t)node->attributes_count + 1);
    uint32_t count = 0;
    uint32_t i = 0;

    while (i < node->attributes_count &&
           strcmp(node->attributes[i].name, "maintenance") < 0) {
        pairs[count++] = node->attributes[i++];
    }
    pairs[count++] = (struct mu_pair){"maintenance", "true"};
    for (; i < node->attributes_count; i++) {
        if (strcmp(node->attributes[i].name, "maintenance") != 0) {
            pairs[count++] = node->attributes[i];
        }
    }
    node->attributes = pairs;
    node->attributes_count = count;
}

/* Returns the id of the resource in which the node of a connection runs. */
static const char *
container_of(const struct mu_snapshot *snapshot, uint32_t resource)
{
    const struct mu_params_context context = {.config = snapshot->config,
                                              .resource = resource,
                                              .now_ms = snapshot->now_ms};

    return resource != MU_CONFIG_NONE &&
                   mu_config_is_connection(
                       snapshot->config->resources[resource].provider,
                       snapshot->config->resources[resource].type)
               ? mu_params_meta(&context, "container", NULL)
               : NULL;
}

/* Makes a remote node an ordinary one, which is online while it is connected.
 */
static void
node_connect(struct mu_arena *arena, const struct mu_snapshot *snapshot,
             const struct mu_plan *plan, struct mu_status_node *node)
{
    const struct mu_plan_placement *connection =
        placement_find(plan, node->name);
    const char *container = container_of(
        snapshot, mu_config_find_resource(snapshot->config, node->name));
    bool is_up = is_running_well(plan, node->name) &&
                 (!container || is_running_well(plan, container));

    if (is_up && connection && !connection->is_managed) {
        maintenance_set(arena, node);
    }
    node->is_remote = false;
    node->is_seen = true;
    node->is_member_unknown = false;
    node->is_member = is_up;
    node->is_process_up = is_up;
    node->join = is_up ? MU_JOIN_MEMBER : MU_JOIN_DOWN;
    node->expected = is_up ? MU_EXPECTED_MEMBER : MU_EXPECTED_DOWN;
    node->resources_count = is_up ? node->resources_count : 0;
}

/* A guest is recovered through its container, so it is never unclean. A remote
 * node shuts down with its connection. */
static const struct mu_plan *
remote_states_fix(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                  const struct mu_plan *plan)
{
    const struct mu_status *status = snapshot->status;
    struct mu_plan *fixed = mu_arena_copy(arena, plan, sizeof(*plan));
    struct mu_plan_node *nodes = mu_arena_copy(
        arena, plan->nodes_before, plan->nodes_count * sizeof(*nodes));

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_plan_placement *connection =
            status->nodes[i].is_remote
                ? placement_find(plan, status->nodes[i].name)
                : NULL;

        if (connection) {
            nodes[i].is_unclean &=
                !container_of(snapshot, connection->primitive);
            nodes[i].is_shutting_down |=
                nodes[i].is_online && connection->is_disabled;
        }
    }
    fixed->nodes_before = nodes;
    return fixed;
}

const struct mu_plan *
mu_classic_remote_plan(struct mu_arena *arena,
                       const struct mu_snapshot *snapshot)
{
    struct mu_snapshot *copy = mu_arena_copy(arena, snapshot, sizeof(*copy));
    struct mu_config *config =
        mu_arena_copy(arena, snapshot->config, sizeof(*config));
    struct mu_status *status =
        mu_arena_copy(arena, snapshot->status, sizeof(*status));
    struct mu_config_resource *resources = mu_arena_copy(
        arena, config->resources, config->resources_count * sizeof(*resources));
    struct mu_config_node *nodes = mu_arena_copy(
        arena, config->nodes, config->nodes_count * sizeof(*nodes));
    const struct mu_plan *plan;
    bool has_remote = false;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        resources[i].is_only_kept = false;
    }
    config->resources = resources;
    copy->config = config;
    plan = mu_sched_plan(arena, copy, MU_SCHED_STATE | MU_SCHED_BANS);
    status->nodes = mu_arena_copy(arena, status->nodes,
                                  status->nodes_count * sizeof(*status->nodes));
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (status->nodes[i].is_remote &&
            status->nodes[i].config_node != MU_CONFIG_NONE) {
            nodes[status->nodes[i].config_node].kind = MU_NODE_MEMBER;
            node_connect(arena, snapshot, plan, &status->nodes[i]);
            has_remote = true;
        }
    }
    config->nodes = nodes;
    copy->status = status;
    return has_remote
               ? remote_states_fix(
                     arena, snapshot,
                     mu_sched_plan(arena, copy, MU_SCHED_STATE | MU_SCHED_BANS))
               : plan;
}

const char *
mu_classic_remote_container(const struct mu_classic *classic,
                            const struct mu_tree_item *item)
{
    return container_of(classic->snapshot, item->index);
}

/* Takes a top-level item out of the tree; null if there is none of that id. */
static struct mu_tree_item *
item_take(struct mu_tree *tree, const char *id)
{
    for (size_t i = 0; i < tree->items.count; i++) {
        struct mu_tree_item *item = tree->items.items[i];

        if (strcmp(item->id, id) == 0) {
            for (tree->items.count--; i < tree->items.count; i++) {
                tree->items.items[i] = tree->items.items[i + 1];
            }
            return item;
        }
    }
    return NULL;
}

/* Returns the instance that runs on the node 'name', else the first inactive
 * one that no replica has yet. */
static struct mu_tree_item *
child_pick(const struct mu_classic *classic, const struct mu_tree_item *clone,
           const char *name)
{
    struct mu_tree_item *inactive = NULL;

    for (size_t i = 0; i < clone->children.count; i++) {
        struct mu_tree_item *child = clone->children.items[i];

        if (child->nodes_count > 0 &&
            strcmp(classic->snapshot->status->nodes[child->nodes[0]].name,
                   name) == 0) {
            return child;
        }
        if (!inactive && child->nodes_count == 0 && child->parent == clone) {
            inactive = child;
        }
    }
    return inactive;
}

static void
bundle_arrange(struct mu_classic *classic, struct mu_tree_item *item)
{
    struct mu_arena *arena = classic->arena;
    struct mu_tree *tree = &classic->tree;
    const struct mu_config_bundle *bundle =
        classic->snapshot->config->resources[item->index].bundle;
    const struct mu_tree_item *clone =
        item_take(tree, mu_text_make(arena, "%s-clone", item->id));

    for (unsigned i = 0; bundle->runtime && i < (unsigned)bundle->replicas;
         i++) {
        const char *address = address_of(arena, bundle->ip_range_start, i);
        const char *node = connection_id(arena, item->id, i);
        struct mu_classic_replica replica = {
            item,
            i,
            address,
            {address ? item_take(tree, address_id(arena, item->id, address))
                     : NULL,
             clone ? child_pick(classic, clone, node) : NULL,
             item_take(tree, container_id(arena, item->id, bundle->runtime, i)),
             clone ? item_take(tree, node) : NULL}};
        struct mu_tree_item *child = replica.parts[MU_CLASSIC_CHILD];

        if (!replica.parts[MU_CLASSIC_CONTAINER]) {
            return;
        }
        if (child && !child->is_unique) {
            child->name = mu_text_make(arena, "%s:%u", child->id, i);
        }
        for (size_t j = 0; j < MU_CLASSIC_PARTS_COUNT; j++) {
            if (replica.parts[j]) {
                replica.parts[j]->parent = item;
                /* NOLINTNEXTLINE(bugprone-sizeof-expression) */
                *mu_vec_add(arena, &item->children) = replica.parts[j];
            }
        }
        *mu_vec_add(arena, &classic->replicas) = replica;
    }
}

void
mu_classic_remote_arrange(struct mu_classic *classic)
{
    const struct mu_status *status = classic->snapshot->status;
    const struct mu_tree *tree = &classic->tree;

    classic->containers =
        mu_arena_new(classic->arena, const struct mu_tree_item *,
                     (size_t)status->nodes_count + 1);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const char *id =
            container_of(classic->snapshot,
                         mu_config_find_resource(classic->snapshot->config,
                                                 status->nodes[i].name));

        classic->containers[i] = id ? mu_classic_find(classic, id) : NULL;
    }
    for (size_t i = 0; i < tree->rows.count; i++) {
        if (tree->rows.items[i]->kind == MU_RESOURCE_BUNDLE) {
            bundle_arrange(classic, tree->rows.items[i]);
        }
    }
}

bool
mu_classic_remote_is_replica(const struct mu_classic *classic, uint32_t node)
{
    const struct mu_tree_item *container = classic->containers[node];

    return container && container->parent &&
           container->parent->kind == MU_RESOURCE_BUNDLE;
}
