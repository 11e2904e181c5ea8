/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/tree.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "explain/why.h"
#include "model/config_bundle.h"
#include "model/names.h"
#include "model/params.h"

struct build {
    struct mu_tree *tree;
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_config *config;
    const struct mu_plan *plan;
    bool omits_surplus; /* See mu_tree_make_without_surplus(). */
};

/* The steps of a plan by primitive; no arrays: there are none. */
struct steps {
    uint32_t *first; /* By primitive, the last one of those that are removed. */
    uint32_t *next;  /* By action: the next step of the same primitive. */
};

/* Whether an action brings an instance where it is wanted. */
static bool
is_placement_action(const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->op.interval_ms == 0 &&
           action->task != MU_TASK_NOTIFY;
}

static uint32_t *
primitive_action_chain(const struct build *build, const struct steps *steps, uint32_t primitive)
{
    uint32_t count = build->config->resources_count;

    return &steps->first[primitive < count ? primitive : count];
}

/* Chains the steps of the plan by primitive, in their order. What waits for a
 * fencing may wait long, which is no passing state: then there are none. The
 * fencing of a remote node holds up only what might be on that node. */
static struct steps
action_chains_make(const struct build *build)
{
    const struct mu_plan *plan = build->plan;
    uint32_t primitives_count = build->config->resources_count;
    struct steps steps = {mu_arena_new(build->arena, uint32_t, (size_t)primitives_count + 1),
                          mu_arena_new(build->arena, uint32_t, (size_t)plan->actions_count + 1)};

    for (uint32_t i = 0; i <= primitives_count; i++) {
        steps.first[i] = MU_PLAN_NONE;
    }
    for (uint32_t i = plan->actions_count; i > 0; i--) {
        const struct mu_action *one = &plan->actions[i - 1];

        if (one->kind == MU_ACTION_FENCE && !build->snapshot->status->nodes[one->node].is_remote) {
            return (struct steps){NULL, NULL};
        }
        if (is_placement_action(one)) {
            uint32_t *first = primitive_action_chain(build, &steps, one->primitive);

            steps.next[i - 1] = *first;
            *first = i - 1;
        }
    }
    return steps;
}

/* Returns the plan's next action towards the target state of 'item', or null. */
static const char *
next_planned_action_name(const struct build *build, const struct steps *steps,
                         const struct mu_tree_item *item)
{
    const struct mu_action *actions = build->plan->actions;
    uint32_t i = steps->first ? *primitive_action_chain(build, steps, item->index) : MU_PLAN_NONE;

    while (i != MU_PLAN_NONE &&
           strcmp(actions[i].instance ? actions[i].instance : actions[i].op.resource, item->name) !=
               0) {
        i = steps->next[i];
    }
    if (i == MU_PLAN_NONE || MU_ANY(id, actions[i].after, actions[i].after_count,
                                    actions[*id].kind == MU_ACTION_FENCE)) {
        return NULL;
    }
    /* The history of a configured resource is deleted only so that it is probed again. */
    return actions[i].task == MU_TASK_DELETE && item->index != MU_CONFIG_NONE ? "monitor"
                                                                              : actions[i].op.name;
}

/* A fence device starts elsewhere without waiting for the fencing of its node, by design. */
static bool
is_active_twice(const struct build *build, const struct mu_tree_item *item)
{
    bool is_device = item->index != MU_CONFIG_NONE &&
                     build->snapshot->config->resources[item->index].agent_class == MU_AGENT_FENCE;
    uint32_t count = 0;

    for (uint32_t i = 0; i < item->nodes_count; i++) {
        count += !is_device || !build->plan->nodes_before[item->nodes[i]].is_unclean;
    }
    return count > 1;
}

/* Why an instance is not as the plan leaves it, or null. */
static const char *
instance_state_reason(const struct build *build, const struct mu_tree_item *item)
{
    const struct mu_plan_placement *after = item->after;
    bool is_there = MU_ANY(other, item->nodes, item->nodes_count, *other == after->node);

    if (item->is_unseen) {
        return mu_why_unseen(build->snapshot);
    }
    if (after->reason && (!item->is_duplicated || item->is_blocked)) {
        return after->reason;
    }
    if (item->is_duplicated || (is_active_twice(build, item) && !item->pending)) {
        return mu_text_make(build->arena, "active on %u nodes", item->nodes_count);
    }
    if (after->node != MU_PLAN_NONE && after->role > MU_ROLE_STOPPED && !is_there) {
        return mu_text_make(build->arena, "scheduled to run on %s",
                            build->snapshot->status->nodes[after->node].name);
    }
    if (after->role != item->role && item->nodes_count > 0) {
        return after->role <= MU_ROLE_STOPPED ? "scheduled to stop"
                                              : mu_text_make(build->arena, "scheduled to become %s",
                                                             mu_names_role(after->role));
    }
    if (item->is_disabled && item->nodes_count == 0) {
        return "disabled: target-role is Stopped";
    }
    return item->index == MU_CONFIG_NONE ? "orphaned: no longer configured" : NULL;
}

static const char *
agent_text(const struct build *build, const char *class_name, const char *provider,
           const char *type)
{
    return mu_text_make(build->arena, "%s:%s%s%s", class_name ? class_name : "",
                        provider ? provider : "", provider ? ":" : "", type);
}

/* For a removed resource, the agent comes from the history. */
static const char *
instance_agent_name(const struct build *build, const struct mu_plan_placement *place)
{
    const struct mu_status *status = build->snapshot->status;

    if (place->primitive != MU_PLAN_NONE) {
        const struct mu_config_resource *one = &build->config->resources[place->primitive];

        return agent_text(build, one->class_name, one->provider, one->type);
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        for (uint32_t j = 0; j < status->nodes[i].resources_count; j++) {
            const struct mu_status_resource *one = &status->nodes[i].resources[j];

            if (strcmp(one->id, place->resource) == 0 && one->type) {
                return agent_text(build, one->class_name, one->provider, one->type);
            }
        }
    }
    return "";
}

/* Makes an instance of its 'count' placements, one for each node. */
static struct mu_tree_item *
instance_make(const struct build *build, const struct mu_plan_placement *places, uint32_t count)
{
    struct mu_tree_item *item = mu_arena_new(build->arena, struct mu_tree_item, 1);
    uint32_t *nodes = mu_arena_new(build->arena, uint32_t, count);
    const char *colon;
    int64_t number;

    *item = (struct mu_tree_item){
        .kind = MU_RESOURCE_PRIMITIVE,
        .id = places->resource,
        .name = places->instance ? places->instance : places->resource,
        .resource = places->resource,
        .agent = instance_agent_name(build, places),
        .index = places->primitive,
        .number = MU_CONFIG_NONE,
        .role = places->role == MU_ROLE_UNKNOWN ? MU_ROLE_STOPPED : places->role,
        .nodes = nodes,
        .locked_to = places->locked_to,
        .pending = places->pending_task,
        .pending_node = places->pending_node,
        .is_failure_ignored = places->is_failure_ignored,
        .is_duplicated = places->is_duplicated,
        .is_failed = places->is_failed,
        .is_blocked = places->is_blocked,
        .is_managed = places->is_managed,
        .is_removed = places->is_removed,
        .is_disabled = places->is_disabled,
        .is_connection = places->primitive != MU_PLAN_NONE &&
                         build->config->resources[places->primitive].remote_node != MU_CONFIG_NONE,
    };
    colon = strrchr(item->name, ':');
    if (colon && mu_text_parse_int64(colon + 1, &number) == 0) {
        item->number = (uint32_t)number;
    }
    item->is_stranded = places->is_managed && places->node != MU_PLAN_NONE;
    item->is_held = places->node != MU_PLAN_NONE;
    for (uint32_t i = 0; i < count; i++) {
        if (places[i].node != MU_PLAN_NONE) {
            item->is_stranded &= !build->plan->nodes_before[places[i].node].is_online &&
                                 !build->plan->nodes_before[places[i].node].is_unclean;
            item->is_held &=
                build->snapshot->status->nodes[places[i].node].remote_state == MU_REMOTE_STATE_HELD;
            nodes[item->nodes_count++] = places[i].node;
            build->tree->running_counts[places[i].node]++;
            item->is_unknown |= build->plan->nodes_before[places[i].node].is_unclean ||
                                build->snapshot->status->nodes[places[i].node].remote_state ==
                                    MU_REMOTE_STATE_UNCLEAN;
        }
    }
    return item;
}

/* By primitive, then by the name of the instance. */
static int
instance_cmp(const void *a, const void *b)
{
    const struct mu_tree_item *x = *(const struct mu_tree_item *const *)a;
    const struct mu_tree_item *y = *(const struct mu_tree_item *const *)b;

    if (x->index != y->index) {
        return x->index < y->index ? -1 : 1;
    }
    return mu_text_natural_cmp(x->name, y->name);
}

/* The placements of an instance have one index, before the plan and after it. */
static void
instances_make(struct build *build)
{
    const struct mu_plan *plan = build->plan;
    struct mu_tree *tree = build->tree;
    uint32_t before_count = plan->before_count;
    uint32_t end = before_count > 0 ? plan->before[before_count - 1].index + 1 : 0;
    struct mu_tree_item **known =
        mu_arena_new(build->arena, struct mu_tree_item *, (size_t)end + 1);
    const struct steps steps = action_chains_make(build);
    bool has_unseen = mu_why_unseen(build->snapshot) != NULL;

    tree->instances = mu_arena_new(build->arena, struct mu_tree_item *, (size_t)before_count + 1);
    for (uint32_t i = 0, next; i < before_count; i = next) {
        const struct mu_plan_placement *places = &plan->before[i];

        for (next = i + 1; next < before_count && plan->before[next].index == places->index;) {
            next++;
        }
        known[places->index] = instance_make(build, places, next - i);
        known[places->index]->is_unseen =
            has_unseen && mu_why_might_run_unseen(build->config, places);
        tree->instances[tree->instances_count++] = known[places->index];
    }
    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *one = &plan->after[i];
        struct mu_tree_item *item = one->index < end ? known[one->index] : NULL;

        if (item && (!item->after || one->role > item->after->role)) {
            item->after = one;
        }
    }
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        struct mu_tree_item *item = tree->instances[i];

        item->reason = item->after ? instance_state_reason(build, item) : NULL;
        item->next = item->pending ? item->pending
                     : item->reason && !item->is_unknown
                         ? next_planned_action_name(build, &steps, item)
                         : NULL;
    }
}

static bool
is_stopped_surplus(const struct mu_tree_item *item)
{
    return item->is_removed && item->index != MU_CONFIG_NONE && item->nodes_count == 0 &&
           !item->pending && !item->is_failed && !item->is_blocked;
}

/* Returns whether one of 'items' is in the same copy of a clone as 'item'. */
static bool
has_same_copy(const struct build *build, const struct mu_tree_item *items, size_t count,
              const struct mu_tree_item *item)
{
    const struct mu_config_resource *resources = build->config->resources;

    return MU_ANY(other, items, count,
                  other->number == item->number &&
                      resources[other->index].parent == resources[item->index].parent);
}

/* The copy of a group is kept whole as long as one of its members is. */
static void
surplus_omit(const struct build *build)
{
    struct mu_tree *tree = build->tree;
    MU_VEC(struct mu_tree_item) kept = {0};
    uint32_t count = 0;

    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *item = tree->instances[i];

        if (item->is_removed && item->index != MU_CONFIG_NONE && !is_stopped_surplus(item)) {
            *mu_vec_add(build->arena, &kept) = *item;
        }
    }
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        struct mu_tree_item *item = tree->instances[i];

        if (!is_stopped_surplus(item) || has_same_copy(build, kept.items, kept.count, item)) {
            tree->instances[count++] = item;
        }
    }
    tree->instances_count = count;
}

static bool
meta_get_bool(const struct mu_params_context *context, const char *name, bool otherwise)
{
    return mu_value_bool(mu_params_meta(context, name, NULL), otherwise);
}

/* Reads the item's own meta attributes. */
static void
meta_read(const struct build *build, struct mu_tree_item *item)
{
    const struct mu_params_context context = {
        .config = build->config, .resource = item->index, .now_ms = build->snapshot->now_ms};
    const char *copies = mu_params_meta(&context, "clone-max", NULL);

    item->wanted = mu_params_meta(&context, "target-role", NULL);
    if (!item->wanted || !mu_names_parse_role(item->wanted, &item->target)) {
        item->target = MU_ROLE_UNKNOWN;
    }
    item->is_in_maintenance = meta_get_bool(&context, "maintenance", false);
    item->is_promotable = meta_get_bool(&context, "promotable", false) ||
                          build->config->resources[item->index].is_legacy_master;
    item->is_unique = mu_params_is_unique(&context);
    if (!copies || mu_text_parse_int64(copies, &item->copies_max)) {
        item->copies_max = build->snapshot->status->nodes_count;
    }
    /* The scheduler treats what waits for a connection or a paused fencing as unmanaged. */
    if (item->kind != MU_RESOURCE_PRIMITIVE ||
        (item->is_held && !item->is_managed && !item->is_blocked && !item->is_in_maintenance &&
         !build->plan->nodes_before[item->nodes[0]].is_in_maintenance) ||
        (item->is_unknown && !item->is_managed &&
         build->snapshot->status->is_remote_fencing_paused)) {
        item->is_managed =
            meta_get_bool(&context, "is-managed", true) && !build->config->options.maintenance_mode;
    }
}

/* NOLINTBEGIN(bugprone-sizeof-expression): pointers are what is listed. */

/* Puts an item where it belongs. */
static void
item_attach(const struct build *build, struct mu_tree_item *item, struct mu_tree_item *parent)
{
    item->parent = parent;
    if (parent) {
        *mu_vec_add(build->arena, &parent->children) = item;
    } else {
        *mu_vec_add(build->arena, &build->tree->items) = item;
    }
    *mu_vec_add(build->arena, &build->tree->rows) = item;
    if (item->index != MU_CONFIG_NONE) {
        meta_read(build, item);
    }
}

/* NOLINTEND(bugprone-sizeof-expression) */

/* The instances of a primitive; in a group that is cloned those of one copy. */
static void
primitive_add(const struct build *build, uint32_t index, struct mu_tree_item *parent)
{
    const struct mu_tree *tree = build->tree;
    bool is_copy = parent && parent->number != MU_CONFIG_NONE;
    uint32_t begin = tree->first[index];

    /* Copies are usually numbered without gaps, which spares the search. */
    if (is_copy && parent->number < tree->instances_count - begin &&
        tree->instances[begin + parent->number]->index == index &&
        tree->instances[begin + parent->number]->number == parent->number) {
        begin += parent->number;
    }
    for (uint32_t i = begin; i < tree->instances_count && tree->instances[i]->index == index; i++) {
        struct mu_tree_item *item = tree->instances[i];
        const char *colon = strrchr(item->id, ':');

        if (is_copy && item->number != MU_CONFIG_NONE && item->number > parent->number) {
            break;
        }
        if (is_copy && parent->number != item->number) {
            continue;
        }
        /* The instance numbers of anonymous clones are not shown. */
        if (parent && !parent->is_unique && colon) {
            item->id = mu_arena_strndup(build->arena, item->id, (size_t)(colon - item->id));
        }
        item_attach(build, item, parent);
    }
}

static struct mu_tree_item *
first_instance(const struct mu_tree *tree, uint32_t index)
{
    uint32_t at = index == MU_CONFIG_NONE ? tree->instances_count : tree->first[index];

    return at < tree->instances_count && tree->instances[at]->index == index ? tree->instances[at]
                                                                             : NULL;
}

/* Returns the replica of 'bundle' on whose node 'item' is active, or MU_CONFIG_NONE. */
static uint32_t
replica_number_find(const struct build *build, uint32_t bundle, const struct mu_tree_item *item)
{
    uint32_t node = item->nodes_count > 0
                        ? build->snapshot->status->nodes[item->nodes[0]].config_node
                        : MU_CONFIG_NONE;
    uint32_t connection = node == MU_CONFIG_NONE ? node : build->config->nodes[node].connection;

    return connection != MU_CONFIG_NONE && build->config->resources[connection].parent == bundle
               ? mu_config_bundle_number(build->config, connection)
               : MU_CONFIG_NONE;
}

/* Returns 'count' if there is none. */
static uint32_t
first_free_slot(struct mu_tree_item *const *contents, uint32_t count)
{
    uint32_t at = 0;

    while (at < count && contents[at]) {
        at++;
    }
    return at;
}

/* Returns, by replica, the instance of the bundle's primitive: the one that is active there, else
 * the one of its number. Instances that fit no replica follow, up to a null. */
static struct mu_tree_item **
bundle_instances_by_replica(const struct build *build, uint32_t bundle, uint32_t replicas)
{
    const struct mu_tree *tree = build->tree;
    uint32_t index = mu_config_bundle_primitive(build->config, bundle);
    uint32_t begin = first_instance(tree, index) ? tree->first[index] : 0;
    uint32_t end = begin;
    uint32_t extra = replicas;
    struct mu_tree_item **contents;

    while (index != MU_CONFIG_NONE && end < tree->instances_count &&
           tree->instances[end]->index == index) {
        end++;
    }
    contents =
        mu_arena_new(build->arena, struct mu_tree_item *, (size_t)replicas + end - begin + 1);
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = begin; i < end; i++) {
            struct mu_tree_item *item = tree->instances[i];
            uint32_t at = pass == 0 ? replica_number_find(build, bundle, item) : item->number;

            if ((item->nodes_count > 0) != (pass == 0)) {
                continue;
            }
            if (pass == 1 && at < replicas && contents[at]) {
                at = first_free_slot(contents, replicas);
            }
            contents[at < replicas && !contents[at] ? at : extra++] = item;
        }
    }
    return contents;
}

static void
replica_part_attach(const struct build *build, struct mu_tree_item *item,
                    struct mu_tree_item *bundle, enum mu_tree_part part, uint32_t replica)
{
    if (!item) {
        return;
    }
    if (part == MU_TREE_PART_PRIMITIVE && !bundle->is_unique) {
        item->id = build->config->resources[item->index].id;
    }
    item->part = part;
    item->replica = replica;
    item_attach(build, item, bundle);
}

/* The implied clone is left out. */
static void
replicas_add(const struct build *build, struct mu_tree_item *bundle)
{
    const struct mu_config_bundle *settings = build->config->resources[bundle->index].bundle;
    uint32_t count = (uint32_t)settings->replicas;
    struct mu_tree_item **contents = bundle_instances_by_replica(build, bundle->index, count);
    enum mu_role best[MU_TREE_PART_CONNECTION + 1] = {MU_ROLE_UNKNOWN};

    bundle->is_promotable = settings->promoted_max > 0;
    bundle->is_unique = settings->replicas_per_host > 1;
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_config_replica replica =
            mu_config_bundle_replica(build->config, bundle->index, i);
        struct mu_tree_item *parts[] = {
            [MU_TREE_PART_ADDRESS] = first_instance(build->tree, replica.address),
            [MU_TREE_PART_PRIMITIVE] = contents[i],
            [MU_TREE_PART_CONTAINER] = first_instance(build->tree, replica.container),
            [MU_TREE_PART_CONNECTION] = first_instance(build->tree, replica.connection)};

        for (unsigned k = MU_TREE_PART_ADDRESS; k <= MU_TREE_PART_CONNECTION; k++) {
            replica_part_attach(build, parts[k], bundle, (enum mu_tree_part)k, i);
            best[k] = parts[k] && parts[k]->role > best[k] ? parts[k]->role : best[k];
        }
    }
    for (size_t i = 0; i < bundle->children.count; i++) {
        bundle->children.items[i]->best_role = best[bundle->children.items[i]->part];
    }
    for (uint32_t i = count; contents[i]; i++) {
        item_attach(build, contents[i], bundle);
    }
}

/* Aggregates a member's state into its group or clone. */
static void
children_state_aggregate(struct mu_tree_item *item)
{
    for (size_t i = 0; i < item->children.count; i++) {
        const struct mu_tree_item *child = item->children.items[i];

        item->is_failed = item->is_failed || child->is_failed;
        item->is_removed = item->is_removed || child->is_removed;
        item->is_blocked = item->is_blocked || child->is_blocked;
        item->role = child->role > item->role ? child->role : item->role;
    }
}

static bool
stays_stopped(const struct mu_tree_item *item)
{
    return item->nodes_count == 0 && item->after && item->after->role <= MU_ROLE_STOPPED;
}

/* Returns whether the scheduler leaves 'member' stopped because of the one before it. A member
 * that has no node for a reason of its own is a fault of its own. */
static bool
is_stopped_by(const struct build *build, const struct mu_tree_item *member,
              const struct mu_tree_item *previous)
{
    const struct mu_plan *plan = build->plan;
    const struct mu_params_context group = {.config = build->config,
                                            .resource = member->parent->index,
                                            .now_ms = build->snapshot->now_ms};
    const struct mu_plan_instance *about;

    if (!stays_stopped(member) || !stays_stopped(previous) ||
        member->after->index >= plan->instances_count) {
        return false;
    }
    about = &plan->instances[member->after->index];
    for (uint32_t at = about->reason_first; at < plan->reasons_count; at = plan->reasons[at].next) {
        if (plan->reasons[at].kind == MU_REASON_COLOCATION &&
            plan->reasons[at].other == previous->after->index &&
            plan->reasons[at].score <= -MU_SCORE_INFINITY) {
            return true;
        }
    }
    return about->node != MU_PLAN_NONE && meta_get_bool(&group, "ordered", true);
}

/* Adds a resource with all in it; 'number' is that of the copy, or MU_CONFIG_NONE.
 * Depth: a clone of a group of primitives. */
static void
/* NOLINTNEXTLINE(misc-no-recursion) */
resource_add(const struct build *build, uint32_t index, struct mu_tree_item *parent,
             uint32_t number)
{
    const struct mu_config_resource *resources = build->config->resources;
    const struct mu_config_resource *resource = &resources[index];
    struct mu_tree *tree = build->tree;
    struct mu_tree_item *item;
    size_t row = tree->rows.count;

    if (resource->kind == MU_RESOURCE_PRIMITIVE) {
        primitive_add(build, index, parent);
        return;
    }
    item = mu_arena_new(build->arena, struct mu_tree_item, 1);
    *item = (struct mu_tree_item){.kind = resource->kind,
                                  .id = resource->id,
                                  .index = index,
                                  .number = number,
                                  .locked_to = MU_CONFIG_NONE};
    if (number != MU_CONFIG_NONE) {
        item->id = mu_text_make(build->arena, "%s:%u", resource->id, (unsigned)number);
    }
    item->name = item->id;
    item_attach(build, item, parent);
    if (resource->bundle) {
        replicas_add(build, item);
    }
    for (uint32_t i = 0; i < resource->children_count && !resource->bundle; i++) {
        uint32_t child = resource->first_child + i;
        uint32_t leaf = resources[child].first_child;

        if (resource->kind != MU_RESOURCE_CLONE || resources[child].kind != MU_RESOURCE_GROUP) {
            resource_add(build, child, item, MU_CONFIG_NONE);
            continue;
        }
        /* One group for each copy of its first member. */
        for (uint32_t j = tree->first[leaf];
             j < tree->instances_count && tree->instances[j]->index == leaf; j++) {
            resource_add(build, child, item, tree->instances[j]->number);
        }
    }
    item->rows_count = (uint32_t)(tree->rows.count - row - 1);
    children_state_aggregate(item);
    for (size_t i = 1; resource->kind == MU_RESOURCE_GROUP && i < item->children.count; i++) {
        item->children.items[i]->needs_member =
            is_stopped_by(build, item->children.items[i], item->children.items[i - 1]);
    }
}

static void
highest_roles_set(const struct mu_tree *tree)
{
    for (uint32_t i = 0, end; i < tree->instances_count; i = end) {
        enum mu_role best = MU_ROLE_UNKNOWN;

        for (end = i; end < tree->instances_count &&
                      tree->instances[end]->index == tree->instances[i]->index;
             end++) {
            best = tree->instances[end]->role > best ? tree->instances[end]->role : best;
        }
        for (uint32_t k = i; k < end; k++) {
            tree->instances[k]->best_role = best;
        }
    }
}

static void
tree_build(struct build *build)
{
    const struct mu_snapshot *snapshot = build->snapshot;
    const struct mu_config *config = build->config;
    struct mu_arena *arena = build->arena;
    struct mu_tree *tree = build->tree;
    struct mu_tree_item **removed;
    uint32_t removed_count = 0;

    *tree = (struct mu_tree){
        .running_counts = mu_arena_new(arena, uint32_t, (size_t)snapshot->status->nodes_count + 1)};
    instances_make(build);
    if (build->omits_surplus) {
        surplus_omit(build);
    }
    removed = mu_arena_new(arena, struct mu_tree_item *, (size_t)tree->instances_count + 1);
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        if (tree->instances[i]->index == MU_CONFIG_NONE) {
            removed[removed_count++] = tree->instances[i];
        }
    }
    MU_SORT(tree->instances, tree->instances_count, instance_cmp);
    highest_roles_set(tree);
    tree->first = mu_arena_new(arena, uint32_t, (size_t)config->resources_count + 1);
    for (uint32_t i = tree->instances_count; i > removed_count; i--) {
        tree->first[tree->instances[i - 1 - removed_count]->index] = i - 1 - removed_count;
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (config->resources[i].parent == MU_CONFIG_NONE) {
            resource_add(build, i, NULL, MU_CONFIG_NONE);
        }
    }
    for (uint32_t i = 0; i < removed_count; i++) {
        item_attach(build, removed[i], NULL);
    }
}

void
mu_tree_make(struct mu_tree *tree, struct mu_arena *arena, const struct mu_snapshot *snapshot,
             const struct mu_plan *plan)
{
    tree_build(&(struct build){tree, arena, snapshot, snapshot->config, plan, false});
}

void
mu_tree_make_without_surplus(struct mu_tree *tree, struct mu_arena *arena,
                             const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    tree_build(&(struct build){tree, arena, snapshot, snapshot->config, plan, true});
}

const char *
mu_tree_get_address(const struct mu_config *config, const struct mu_tree_item *item)
{
    return item->part == MU_TREE_PART_ADDRESS
               ? mu_config_lookup(&config->resources[item->index].params, "ip",
                                  &(struct mu_rule_input){0}, NULL)
               : NULL;
}
