/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/result.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "sched/action.h"
#include "sched/active.h"
#include "sched/history.h"
#include "sched/outline.h"
#include "sched/promote.h"
#include "sched/recurring.h"
#include "sched/deferred_stop.h"

/* Instances that are not told apart have no number, whatever the history calls
 * those that are too many. */
static const char *
name_shown(const struct mu_sched *sched,
           const struct mu_sched_resource *resource)
{
    return resource->is_unique || resource->config == MU_STATE_NONE
               ? resource->name
               : sched->config->resources[resource->config].id;
}

/* What runs in a promotable clone is at least unpromoted. */
static enum mu_role
role_shown(struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *clone = mu_state_clone_of(resource);

    if (resource->running_on.count == 0) {
        return MU_ROLE_STOPPED;
    }
    return resource->role == MU_ROLE_STARTED && clone &&
                   clone->traits->is_promotable
               ? MU_ROLE_UNPROMOTED
               : resource->role;
}

/* Lists every primitive, on every node where it is active. */
static struct mu_plan_placement *
placements_list(struct mu_sched *sched, uint32_t *ret_count)
{
    MU_VEC(struct mu_plan_placement) list = {0};

    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];
        size_t count = resource->running_on.count;
        const char *name;

        if (resource->kind != MU_RESOURCE_PRIMITIVE) {
            continue;
        }
        name = name_shown(sched, resource);
        for (size_t j = 0; j < (count > 0 ? count : 1); j++) {
            *mu_vec_add(sched->arena, &list) = (struct mu_plan_placement){
                .resource = name,
                .instance =
                    strcmp(resource->id, name) == 0 ? NULL : resource->id,
                .primitive = resource->config,
                .node =
                    count > 0 ? resource->running_on.items[j] : MU_PLAN_NONE,
                .locked_to = resource->lock_node,
                .role = role_shown(resource),
                .is_failed = resource->is_failed,
                .is_blocked = resource->is_blocked || resource->traits->is_start_blocked,
                .is_managed = resource->is_managed || resource->is_frozen,
                .is_removed = resource->is_removed,
                .is_disabled = resource->is_target_stopped,
                .is_failure_ignored = resource->is_failure_ignored,
                .is_duplicated = j == 0 && mu_active_is_duplicated(sched, resource),
                .pending_node = resource->pending_node,
                .is_pending = resource->pending_task != NULL,
                .pending_task = resource->pending_task,
                .index = (uint32_t)i,
            };
        }
    }
    *ret_count = (uint32_t)list.count;
    return list.items;
}

void
mu_result_note_before(struct mu_sched *sched)
{
    sched->before = placements_list(sched, &sched->before_count);
}

/* The actions of the plan, on their way into an order. */
struct mu_loop_rest {
    struct mu_sched_action **actions; /* By plan_id; null: it has its place. */
    uint32_t *open;                   /* How many before have no place yet. */
    uint32_t count;
    uint32_t broken_count; /* Orderings given up so far. */
    uint32_t *walk;        /* Made by the first loop; for the walks. */
};

static void
pick(struct mu_sched *sched, struct mu_loop_rest *picked)
{
    picked->actions = mu_arena_new(sched->arena, struct mu_sched_action *,
                                   sched->actions.count + 1);
    picked->open =
        mu_arena_new(sched->arena, uint32_t, sched->actions.count + 1);
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];

        if (mu_action_is_in_plan(sched, action)) {
            action->flags |= MU_FLAG_IN_PLAN;
            picked->actions[picked->count++] = action;
        }
    }
}

/* Orderings that are for certain nodes or moves only. */
static bool
edge_counts_here(const struct mu_edge *edge)
{
    const struct mu_sched_action *first = edge->first;
    const struct mu_sched_action *then = edge->then;

    if (mu_action_has(first, MU_FLAG_MIGRATABLE) &&
        ((edge->flags & MU_ORDER_IF_UNMIGRATABLE) ||
         (edge->flags == MU_ORDER_ORDERED && first->verb == MU_VERB_STOP))) {
        return false;
    }
    if (edge->flags == MU_ORDER_ON_TARGET) {
        uint32_t node = then->resource && then->verb == MU_VERB_MIGRATE_TO
                            ? then->resource->assigned
                            : then->node;

        return mu_state_acts_on(first, node) && !mu_action_has(first, MU_FLAG_OPTIONAL);
    }
    if (edge->flags == MU_ORDER_SAME_NODE_REQUIRED) {
        return (first->node == MU_STATE_NONE || then->node == MU_STATE_NONE ||
                mu_state_acts_on(first, then->node)) &&
               !mu_action_has(first, MU_FLAG_OPTIONAL);
    }
    return true;
}

static bool
edge_counts(const struct mu_sched *sched, const struct mu_edge *edge)
{
    (void)sched;
    return edge->flags != 0 && mu_action_has(edge->first, MU_FLAG_IN_PLAN) &&
           mu_action_has(edge->then, MU_FLAG_IN_PLAN) && edge_counts_here(edge);
}

static void
open_count(struct mu_sched *sched, const struct mu_loop_rest *picked)
{
    for (uint32_t i = 0; i < picked->count; i++) {
        picked->actions[i]->plan_id = i; /* For the time of sorting. */
    }
    for (uint32_t i = 0; i < picked->count; i++) {
        for (struct mu_edge *edge = picked->actions[i]->before; edge;
             edge = edge->next_before) {
            if (edge_counts(sched, edge)) {
                picked->open[i]++;
            } else {
                edge->flags = 0;
            }
        }
    }
}

static bool
is_open(const struct mu_loop_rest *rest, const struct mu_edge *edge)
{
    return edge->flags != 0 && (edge->first->flags & MU_FLAG_IN_PLAN) &&
           rest->actions[edge->first->plan_id] == edge->first;
}

/* Tells whether 'from' waits for 'action', directly or not. */
static bool
waits_for(struct mu_sched *sched, const struct mu_loop_rest *rest,
          struct mu_sched_action *from, const struct mu_sched_action *action)
{
    uint32_t count = 0;

    sched->visit++;
    from->visit = sched->visit;
    rest->walk[count++] = from->plan_id;
    while (count > 0) {
        const struct mu_sched_action *at = rest->actions[rest->walk[--count]];

        if (at == action) {
            return true;
        }
        for (struct mu_edge *edge = at->before; edge;
             edge = edge->next_before) {
            if (is_open(rest, edge) && edge->first->visit != sched->visit) {
                edge->first->visit = sched->visit;
                rest->walk[count++] = edge->first->plan_id;
            }
        }
    }
    return false;
}

/* Two that change places by live migration each wait until the other has made
 * room: one of them has to go first. */
static void
moves_free(struct mu_sched *sched, struct mu_loop_rest *rest)
{
    for (uint32_t i = rest->count; i > 0; i--) {
        struct mu_sched_action *action = rest->actions[i - 1];

        if (!action || action->verb != MU_VERB_MIGRATE_TO) {
            continue;
        }
        for (struct mu_edge *edge = action->before; edge;
             edge = edge->next_before) {
            if (edge->flags == MU_ORDER_ON_TARGET && is_open(rest, edge) &&
                waits_for(sched, rest, edge->first, action)) {
                edge->flags = 0;
                rest->open[i - 1]--;
            }
        }
    }
}

static bool
has_free(const struct mu_loop_rest *rest)
{
    for (uint32_t i = 0; i < rest->count; i++) {
        if (rest->actions[i] && rest->open[i] == 0) {
            return true;
        }
    }
    return false;
}

/* 'first' before 'then', by one or more edges. */
struct link {
    struct mu_sched_action *first;
    struct mu_sched_action *then;
};

static struct mu_sched_action *
previous_of(const struct mu_loop_rest *rest,
            const struct mu_sched_action *action)
{
    struct mu_sched_action *found = NULL;

    for (const struct mu_edge *edge = action->before; edge;
         edge = edge->next_before) {
        if (is_open(rest, edge) &&
            (!found || edge->first->plan_id < found->plan_id)) {
            found = edge->first;
        }
    }
    return found;
}

/* Walks back from the first action that is left until it comes by a place for
 * the second time. Returns the end of the loop in 'rest->walk'. */
static uint32_t
loop_find(struct mu_sched *sched, const struct mu_loop_rest *rest,
          uint32_t *ret_begin)
{
    struct mu_sched_action *action = NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; i < rest->count && !action; i++) {
        action = rest->actions[i];
    }
    sched->visit++;
    while (action->visit != sched->visit) {
        action->visit = sched->visit;
        rest->walk[count++] = action->plan_id;
        action = previous_of(rest, action);
        mu_assert(action);
    }
    *ret_begin = 0;
    while (rest->walk[*ret_begin] != action->plan_id) {
        ++*ret_begin;
    }
    return count;
}

static uint32_t
edge_weight(const struct mu_edge *edge)
{
    if (edge->flags == MU_ORDER_ON_TARGET) {
        return 1;
    }
    if (edge->source) {
        return (edge->flags & ~(uint32_t)MU_ORDER_SERIALIZED) ==
                       MU_ORDER_ORDERED
                   ? 2
                   : 3;
    }
    if (!edge->first->resource || !edge->then->resource ||
        edge->first->resource == edge->then->resource) {
        return 6;
    }
    /* Within a clone, the order keeps two instances from being promoted at once. */
    return mu_state_top(edge->first->resource) == mu_state_top(edge->then->resource) ? 5 : 4;
}

/* Constraints are given up, those that are only a matter of order before what
 * is needed, and never what keeps a single resource sane: a loop has others. */
static uint32_t
weight_of(const struct mu_loop_rest *rest, const struct link *link)
{
    uint32_t weight = 0;

    for (const struct mu_edge *edge = link->then->before; edge;
         edge = edge->next_before) {
        if (edge->first == link->first && is_open(rest, edge)) {
            uint32_t one = edge_weight(edge);

            weight = one > weight ? one : weight;
        }
    }
    return weight;
}

/* Loops named in warnings, and constraints named per loop; the rest of a
 * thousand is told by these as well. */
enum { LOOPS_NAMED_MAX = 20, CONSTRAINTS_NAMED_MAX = 8 };

static const char *
constraint_of(const struct mu_loop_rest *rest, const struct link *link)
{
    for (const struct mu_edge *edge = link->then->before; edge;
         edge = edge->next_before) {
        if (edge->first == link->first && edge->source && is_open(rest, edge)) {
            return edge->source;
        }
    }
    return NULL;
}

static const char *
action_label(struct mu_sched *sched, const struct mu_sched_action *action)
{
    return mu_text_make(
        sched->arena, "%s %s%s%s",
        action->verb == MU_VERB_MONITOR ? mu_recurring_name(sched, action->key)
                                        : mu_action_verb_name(action->verb),
        action->resource ? action->resource->id
        : action->name   ? action->name
                         : "node",
        action->node == MU_STATE_NONE ? "" : " on ",
        action->node == MU_STATE_NONE ? "" : sched->nodes[action->node].name);
}

static void
loop_warn(struct mu_sched *sched, const struct mu_loop_rest *rest,
          uint32_t begin, uint32_t end, const struct link *weakest)
{
    const char *names[CONSTRAINTS_NAMED_MAX];
    uint32_t count = 0;
    const char *through = "";

    if (!sched->is_in_loop) {
        sched->is_in_loop = mu_arena_new(sched->arena, bool, sched->config->orders_count + 1);
    }
    for (uint32_t i = begin; i < end && count < CONSTRAINTS_NAMED_MAX; i++) {
        uint32_t next = i + 1 < end ? i + 1 : begin;
        struct link link = {.first = rest->actions[rest->walk[next]],
                            .then = rest->actions[rest->walk[i]]};
        const char *name = constraint_of(rest, &link);
        bool is_new = name != NULL;

        for (uint32_t j = 0; j < count && is_new; j++) {
            is_new = strcmp(names[j], name) != 0;
        }
        for (uint32_t j = 0; j < sched->config->orders_count && is_new; j++) {
            sched->is_in_loop[j] |= strcmp(sched->config->orders[j].id, name) == 0;
        }
        if (is_new) {
            names[count++] = name;
            through = mu_text_make(sched->arena, "%s%s\"%s\"", through,
                                   count == 1 ? " through " : ", ", name);
        }
    }
    *mu_vec_add(sched->arena, &sched->warnings) = mu_text_make(
        sched->arena,
        "order constraints form a loop%s, so the cluster runs \"%s\" without waiting "
        "for \"%s\"; remove the loop (the order of a group's members counts too)",
        through, action_label(sched, weakest->then),
        action_label(sched, weakest->first));
}

static void
link_drop(struct mu_loop_rest *rest, const struct link *link)
{
    for (struct mu_edge *edge = link->then->before; edge;
         edge = edge->next_before) {
        if (edge->first == link->first && is_open(rest, edge)) {
            edge->flags = 0;
            rest->open[link->then->plan_id]--;
        }
    }
}

/* Loops that are looked for one by one; beyond, an action that is in one is
 * freed of all constraints, so that no input takes forever. */
enum { LOOPS_COUNT_MAX = 2000 };

static void
constraints_drop(struct mu_loop_rest *rest, const struct mu_sched_action *then)
{
    for (struct mu_edge *edge = then->before; edge; edge = edge->next_before) {
        if (edge->source && is_open(rest, edge)) {
            edge->flags = 0;
            rest->open[then->plan_id]--;
        }
    }
}

/* Gives up orderings until something of 'rest', which waits in loops, waits
 * for nothing: at least one of 'rest->open' is 0 then. */
static void
loop_break(struct mu_sched *sched, struct mu_loop_rest *rest)
{
    if (!rest->walk) {
        rest->walk = mu_arena_new(sched->arena, uint32_t, rest->count + 1);
        moves_free(sched, rest);
    }
    while (!has_free(rest)) {
        struct link weakest = {0};
        uint32_t least = UINT32_MAX;
        uint32_t begin;
        uint32_t end = loop_find(sched, rest, &begin);

        for (uint32_t i = begin; i < end; i++) {
            uint32_t next = i + 1 < end ? i + 1 : begin;
            struct link link = {.first = rest->actions[rest->walk[next]],
                                .then = rest->actions[rest->walk[i]]};
            uint32_t weight = weight_of(rest, &link);

            if (weight < least) {
                least = weight;
                weakest = link;
            }
        }
        mu_assert(weakest.first);
        if (rest->broken_count < LOOPS_NAMED_MAX) {
            loop_warn(sched, rest, begin, end, &weakest);
        }
        link_drop(rest, &weakest);
        rest->broken_count++;
        if (rest->broken_count > LOOPS_COUNT_MAX) {
            constraints_drop(rest, weakest.then);
        }
    }
}

/* First come those that nothing comes before, in the order in which they were
 * made. */
static void
sort(struct mu_sched *sched, struct mu_loop_rest *picked,
     struct mu_sched_action **ordered)
{
    uint32_t done = 0;
    uint32_t ready = 0;

    open_count(sched, picked);
    for (uint32_t i = 0; i < picked->count; i++) {
        if (picked->open[i] == 0) {
            ordered[ready++] = picked->actions[i];
        }
    }
    while (done < picked->count) {
        if (done == ready) {
            loop_break(sched, picked);
            for (uint32_t i = 0; i < picked->count; i++) {
                if (picked->actions[i] && picked->open[i] == 0) {
                    ordered[ready++] = picked->actions[i];
                }
            }
        }
        for (struct mu_edge *edge = ordered[done]->after; edge;
             edge = edge->next_after) {
            if (edge->flags != 0 &&
                mu_action_has(edge->then, MU_FLAG_IN_PLAN) &&
                picked->open[edge->then->plan_id] > 0 &&
                --picked->open[edge->then->plan_id] == 0) {
                ordered[ready++] = edge->then;
            }
        }
        picked->actions[ordered[done]->plan_id] = NULL;
        done++;
    }
    for (uint32_t i = 0; i < picked->count; i++) {
        ordered[i]->plan_id = i;
    }
}

static const char *
op_name_of(const struct mu_sched *sched, const struct mu_sched_action *action)
{
    return action->verb == MU_VERB_MONITOR || action->verb == MU_VERB_CANCEL
               ? mu_recurring_name(sched, action->key)
               : mu_plan_task_name(mu_action_task(action));
}

static int
id_cmp(const void *a, const void *b)
{
    uint32_t left = *(const uint32_t *)a;
    uint32_t right = *(const uint32_t *)b;

    return (left > right) - (left < right);
}

/* Lists in order what comes before 'action' and has no mark of this visit. */
static uint32_t
firsts_list(const struct mu_sched *sched, const struct mu_sched_action *action,
            bool is_sparing, uint32_t *list)
{
    uint32_t count = 0;

    for (const struct mu_edge *edge = action->before; edge;
         edge = edge->next_before) {
        if (edge->flags == 0 ||
            (edge->flags == MU_ORDER_SPARING) != is_sparing ||
            edge->first->visit == sched->visit) {
            continue;
        }
        edge->first->visit = sched->visit;
        list[count++] = edge->first->plan_id;
    }
    MU_SORT(list, count, id_cmp);
    return count;
}

/* Of several edges from one action the one that a constraint made tells more.
 */
static void
sources_fill(struct mu_sched *sched, const struct mu_sched_action *action,
             struct mu_action *out)
{
    const char **by =
        mu_arena_new(sched->arena, const char *,
                     (size_t)out->after_count + out->sparing_count);

    for (const struct mu_edge *edge = action->before; edge;
         edge = edge->next_before) {
        uint32_t end;

        if (edge->flags == 0 || !edge->source) {
            continue;
        }
        end = MU_LOWER_BOUND(id, out->after, out->after_count, *id <= edge->first->plan_id);
        by[end > 0 ? end - 1 : 0] = edge->source;
    }
    out->after_by = by;
}

static void
after_fill(struct mu_sched *sched, const struct mu_sched_action *action,
           struct mu_action *out)
{
    uint32_t *after =
        mu_arena_new(sched->arena, uint32_t, (size_t)action->before_count + 1);
    bool has_source = false;

    sched->visit++;
    for (const struct mu_edge *edge = action->before; edge;
         edge = edge->next_before) {
        has_source = has_source || (edge->flags != 0 && edge->source);
    }
    out->after_count = firsts_list(sched, action, false, after);
    out->sparing_count =
        firsts_list(sched, action, true, &after[out->after_count]);
    out->after = after;
    if (has_source && sched->annotator) {
        sources_fill(sched, action, out);
    }
    out->after_count += out->sparing_count;
}

static bool
is_unavoidable(const struct mu_sched *sched, struct mu_sched_resource *resource,
               uint32_t index)
{
    const struct mu_sched_node *node = &sched->nodes[index];

    /* An anonymous instance can return under another number, a failure can outlast the restart
     * of a container, and the placement itself can disconnect a remote node. A bundle is banned
     * from its own replicas. An unmanaged group member can keep the others on a banned node. */
    return (resource->is_failed && !resource->container) || resource->is_outdated ||
           resource->is_target_stopped ||
           (resource->is_unwelcome && !node->replica && resource->assigned != index &&
            (resource->is_unique || mu_state_top(resource)->scores[index] <= -MU_SCORE_INFINITY)) ||
           node->is_unclean || node->is_standby ||
           (node->is_remote ? node->was_shutting_down : node->is_shutting_down);
}

static void
action_fill(struct mu_sched *sched, const struct mu_sched_action *action,
            struct mu_action *out)
{
    const struct mu_sched_resource *resource = action->resource;

    *out = (struct mu_action){
        .kind = action->kind,
        .task = mu_action_task(action),
        .name = action->name,
        .op.name = op_name_of(sched, action),
        .primitive = MU_PLAN_NONE,
        .node = action->node == MU_STATE_NONE ? MU_PLAN_NONE : action->node,
        .nodes = action->nodes,
        .op.interval_ms = mu_key_interval_ms(action->key),
        .expected_rc = action->expected_rc,
        .priority = action->priority,
        .in_flight = action->in_flight,
        .fence_delay_ms = action->fence_delay_ms,
        .because = MU_PLAN_NONE,
        .can_fail = mu_action_has(action, MU_FLAG_CAN_FAIL),
        .meta = action->meta,
        .meta_count = action->meta_count,
    };
    if (mu_action_has(action, MU_FLAG_PSEUDO)) {
        out->kind = MU_ACTION_PSEUDO;
    }
    if (resource) {
        out->op.resource = resource->name;
        out->instance =
            strcmp(resource->id, resource->name) == 0 ? NULL : resource->id;
        out->primitive = resource->config;
        out->is_unavoidable =
            action->node != MU_STATE_NONE && is_unavoidable(sched, action->resource, action->node);
        out->agent.class_name = resource->class_name;
        out->agent.provider = resource->provider;
        out->agent.type = resource->type;
        if (mu_promote_urgency(resource) > out->priority) {
            out->priority = mu_promote_urgency(resource);
        }
        if (out->kind == MU_ACTION_PSEUDO && !out->name) {
            out->name = mu_action_pseudo_name(sched, action);
        }
    }
    mu_action_fill(sched, action, out);
    after_fill(sched, action, out);
}

/* Placing a connection changes its node's flags to those that it will have. */
static void
remote_fill(const struct mu_sched_node *node, bool is_after, struct mu_plan_node *out)
{
    const struct mu_sched_resource *connection = node->connection;

    out->is_standby = node->is_standby && !node->is_held;
    out->is_shutting_down = node->was_shutting_down;
    if (!is_after) {
        out->is_connecting = !node->was_online && node->is_online && !node->is_shutting_down;
        out->is_disconnecting = node->is_shutting_down && !node->was_shutting_down;
        out->is_online = node->was_online;
        out->is_unclean = node->was_unclean || (node->is_live && node->is_unclean);
    } else if (!connection || connection->running_on.count == 0) {
        out->is_online = out->is_online && node->is_held;
    } else if (!out->is_unclean && !connection->is_failed) {
        out->is_online = !node->is_live || node->is_guest || !node->fence || out->is_online;
        out->is_pending = false;
    }
}

static struct mu_plan_node *
nodes_fill(struct mu_sched *sched, bool is_after)
{
    struct mu_plan_node *nodes =
        mu_arena_new(sched->arena, struct mu_plan_node, sched->nodes_count + 1);

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];
        bool is_fenced = is_after && node->fence &&
                         mu_action_has(node->fence, MU_FLAG_IN_PLAN);

        nodes[i] = (struct mu_plan_node){
            .is_online = node->is_online && !is_fenced,
            .is_unclean = node->is_unclean && !is_fenced,
            .is_pending = node->is_pending && !is_fenced,
            .is_standby = node->is_standby,
            .has_no_lease = node->has_no_lease,
            .is_standby_on_fail = node->is_standby_on_fail,
            .standby_cause = node->standby_cause,
            .unclean_cause = node->unclean_cause,
            .unclean_kind = node->unclean_kind,
            .unclean_resource = node->unclean_resource,
            .is_in_maintenance = node->is_in_maintenance,
            .is_shutting_down = node->is_shutting_down,
        };
        if (node->is_remote) {
            remote_fill(node, is_after, &nodes[i]);
        }
    }
    return nodes;
}

static void
leave(struct mu_sched_resource *resource, uint32_t node)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        if (resource->running_on.items[i] == node) {
            memmove(&resource->running_on.items[i],
                    &resource->running_on.items[i + 1],
                    (resource->running_on.count - i - 1) * sizeof(uint32_t));
            resource->running_on.count--;
            break;
        }
    }
    if (resource->running_on.count == 0) {
        resource->role = MU_ROLE_STOPPED;
    }
}

static void
node_lose(struct mu_sched *sched, uint32_t node)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        if (sched->resources.items[i]->kind == MU_RESOURCE_PRIMITIVE) {
            leave(sched->resources.items[i], node);
        }
    }
}

static void
enter(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    if (resource->role < MU_ROLE_STARTED) {
        mu_history_set_active(resource);
    }
    if (mu_state_runs_on(resource, node)) {
        return;
    }
    *mu_vec_add(sched->arena, &resource->running_on) = node;
}

/* Lets 'count' actions happen, in this order. Roles and nodes of the resources
 * are those of afterwards then: nothing may be planned any more. */
static void
actions_play(struct mu_sched *sched, struct mu_sched_action *const *ordered,
             uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_sched_action *action = ordered[i];
        struct mu_sched_resource *resource = action->resource;

        if (action->verb == MU_VERB_FENCE) {
            node_lose(sched, action->node);
        }
        if (!resource || resource->kind != MU_RESOURCE_PRIMITIVE ||
            action->node == MU_STATE_NONE) {
            continue;
        }
        if (action->verb == MU_VERB_START ||
            action->verb == MU_VERB_MIGRATE_FROM) {
            enter(sched, resource, action->node);
            resource->is_failed = false;
        } else if (action->verb == MU_VERB_STOP) {
            leave(resource, action->node);
            resource->is_failed = false;
        } else if (action->verb == MU_VERB_PROMOTE) {
            resource->role = MU_ROLE_PROMOTED;
        } else if (action->verb == MU_VERB_DEMOTE &&
                   resource->running_on.count > 0) {
            resource->role = MU_ROLE_UNPROMOTED;
        }
    }
    for (size_t i = 0; i < sched->resources.count; i++) {
        sched->resources.items[i]->pending_task = NULL;
    }
}

static void
bans_fill(struct mu_sched *sched, struct mu_plan *plan)
{
    MU_VEC(struct mu_plan_ban) bans = {0};

    for (size_t i = sched->locations.count; i > 0; i--) {
        const struct mu_location *location = sched->locations.items[i - 1];

        for (uint32_t node = 0; node < sched->nodes_count; node++) {
            int32_t score = location->scores[node];

            if (score < 0 && score != MU_SCORE_ABSENT &&
                location->kind != MU_REASON_HEALTH && location->kind != MU_REASON_LINK) {
                *mu_vec_add(sched->arena, &bans) = (struct mu_plan_ban){
                    location->rule && location->rule->id ? location->rule->id
                                                         : location->id,
                    location->resource->config, node, score,
                    location->role == MU_ROLE_PROMOTED};
            }
        }
    }
    plan->bans = bans.items;
    plan->bans_count = (uint32_t)bans.count;
}

const struct mu_plan *
mu_result_make(struct mu_sched *sched)
{
    struct mu_plan *plan = mu_arena_new(sched->arena, struct mu_plan, 1);
    struct mu_loop_rest picked = {0};
    struct mu_sched_action **ordered;
    struct mu_action *actions;
    struct mu_plan_placement *after;
    struct mu_plan_instance *instances = NULL;

    pick(sched, &picked);
    ordered = mu_arena_new(sched->arena, struct mu_sched_action *,
                           (size_t)picked.count + 1);
    sort(sched, &picked, ordered);
    if (mu_deferred_stop_add_orderings(sched, ordered, picked.count)) {
        picked = (struct mu_loop_rest){0};
        pick(sched, &picked);
        sort(sched, &picked, ordered);
    }
    actions =
        mu_arena_new(sched->arena, struct mu_action, (size_t)picked.count + 1);
    for (uint32_t i = 0; i < picked.count; i++) {
        action_fill(sched, ordered[i], &actions[i]);
    }
    plan->actions = actions;
    plan->actions_count = picked.count;
    plan->nodes_before = nodes_fill(sched, false);
    plan->nodes_count = sched->nodes_count;
    plan->before = sched->before;
    plan->before_count = sched->before_count;
    plan->lacks_fence_device =
        sched->is_fencing_enabled && !sched->has_fence_device;
    if (sched->flags & MU_SCHED_OUTLINE) {
        mu_outline_list_changes(sched, actions, plan);
    }
    if (sched->annotator) {
        instances = sched->annotator->instances(sched, plan);
    }
    actions_play(sched, ordered, picked.count);
    plan->nodes_after = nodes_fill(sched, true);
    after = placements_list(sched, &plan->after_count);
    if (sched->annotator) {
        sched->annotator->actions(sched, ordered, actions, instances, plan);
        sched->annotator->placements(sched, plan, after);
    }
    plan->after = after;
    if (sched->flags & MU_SCHED_BANS) {
        bans_fill(sched, plan);
    }
    plan->scores = sched->scores.items;
    plan->scores_count = (uint32_t)sched->scores.count;
    plan->next_change_ms =
        mu_instant_min(sched->next_change, mu_params_cache_next(sched->cache))
            .ms;
    if (sched->snapshot->recheck_ms > 0 &&
        plan->next_change_ms - sched->now_ms > sched->snapshot->recheck_ms) {
        plan->next_change_ms = sched->now_ms + sched->snapshot->recheck_ms;
    }
    plan->is_in_loop = sched->is_in_loop;
    plan->oscillation = sched->oscillation;
    plan->warnings = sched->warnings.items;
    plan->warnings_count = (uint32_t)sched->warnings.count;
    plan->known_warnings_count = sched->known_warnings_count;
    return plan;
}
