/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/deferred_stop.h"

#include "sched/action.h"
#include "sched/order.h"
#include "sched/promote.h"

/* A group's ban binds its first member, and the others through their colocation with that one. A
 * colocation by node attribute can place a later member on the banned node, again and again. */
static bool
is_ban_binding(const struct mu_sched *sched, const struct mu_sched_resource *owner, uint32_t node)
{
    const uint32_t first_node = owner->kind == MU_RESOURCE_GROUP
                                    ? mu_state_current_node(sched, owner->children[0])
                                    : MU_STATE_NONE;

    return first_node == MU_STATE_NONE || first_node == node;
}

void
mu_deferred_stop_mark_displaced(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];
        uint32_t node = mu_state_current_node(sched, resource);

        resource->is_half_moved = resource->dangling || resource->migrate_source != MU_STATE_NONE;
        for (const struct mu_sched_resource *at = resource; node != MU_STATE_NONE && at;
             at = at->parent) {
            resource->is_unwelcome |= at->scores[node] <= -MU_SCORE_INFINITY &&
                                      (at == resource || is_ban_binding(sched, at, node));
        }
    }
}

/* A summary of the successors of an action. The search ends at starts, promotes and migrations. */
struct lookahead {
    bool is_urgent;                /* A stop for its own sake waits for it. */
    struct mu_sched_action *start; /* The one that waits for it most. */
    bool is_needed; /* More than moves depend on it, also beyond the end of the search. */
};

struct deferral {
    struct mu_sched *sched;
    struct mu_sched_action *const *ordered;
    uint32_t count;
    struct lookahead *outlooks; /* By place in the order. */
    uint32_t *work;             /* For walks. */
    uint32_t work_count;
    bool is_found;
    bool is_backward; /* An edge leads against the order: look for loops. */
};

/* It takes something away that runs. The stop that ends a live migration does
 * not: by then it runs elsewhere. */
static bool
is_deactivation(const struct mu_sched_action *action)
{
    return action->resource && action->kind == MU_ACTION_RESOURCE &&
           action->resource->kind == MU_RESOURCE_PRIMITIVE && !action->in_flight &&
           !mu_action_has(action, MU_FLAG_PSEUDO) &&
           (action->verb == MU_VERB_DEMOTE || action->verb == MU_VERB_MIGRATE_TO ||
            (action->verb == MU_VERB_STOP && !mu_action_has(action, MU_FLAG_MIGRATABLE)));
}

static bool
is_edge_active(const struct mu_edge *edge)
{
    return edge->flags != 0 && mu_action_has(edge->first, MU_FLAG_IN_PLAN) &&
           mu_action_has(edge->then, MU_FLAG_IN_PLAN);
}

static bool
is_activation(const struct mu_sched_action *action)
{
    return action->resource && action->resource->kind == MU_RESOURCE_PRIMITIVE &&
           (action->verb == MU_VERB_START || action->verb == MU_VERB_PROMOTE ||
            action->verb == MU_VERB_MIGRATE_FROM);
}

/* It does not do its work now. */
static bool
is_service_down(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        if (mu_state_is_well(&sched->nodes[resource->running_on.items[i]])) {
            return resource->is_failed;
        }
    }
    return true;
}

/* Selects the start to wait for: a stopped resource before a moving one, then by priority. */
static void
awaited_start_select(const struct deferral *deferral, struct lookahead *lookahead,
                     struct mu_sched_action *start)
{
    const struct mu_sched_action *old = lookahead->start;
    bool was_missing = old && is_service_down(deferral->sched, old->resource);
    bool is_now = start && is_service_down(deferral->sched, start->resource);
    int32_t old_urgency = old ? mu_promote_urgency(old->resource) : 0;
    int32_t urgency = start ? mu_promote_urgency(start->resource) : 0;

    if (start && start != old &&
        (!old || (is_now && !was_missing) ||
         (is_now == was_missing &&
          (urgency > old_urgency || (urgency == old_urgency && start->plan_id < old->plan_id))))) {
        lookahead->start = start;
    }
}

static struct lookahead
successors_scan(const struct deferral *deferral, const struct mu_sched_action *action)
{
    struct lookahead lookahead = {0};

    for (const struct mu_edge *edge = action->after; edge; edge = edge->next_after) {
        const struct lookahead *next;

        if (!is_edge_active(edge)) {
            continue;
        }
        next = &deferral->outlooks[edge->then->plan_id];
        lookahead.is_needed |= next->is_needed || next->is_urgent;
        if (is_activation(edge->then)) {
            lookahead.is_needed |= edge->then->verb == MU_VERB_PROMOTE ||
                                   edge->then->resource->is_half_moved ||
                                   edge->then->resource->is_stop_pending ||
                                   is_service_down(deferral->sched, edge->then->resource);
            awaited_start_select(deferral, &lookahead, edge->then);
            continue;
        }
        lookahead.is_urgent |= next->is_urgent;
        awaited_start_select(deferral, &lookahead, next->start);
    }
    return lookahead;
}

/* Three deep at most, as clones of groups are. */
static bool
/* NOLINTNEXTLINE(misc-no-recursion) */
is_active_on(const struct mu_sched_resource *resource, enum mu_role role, uint32_t node)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        if (is_active_on(resource->children[i], role, node)) {
            return true;
        }
    }
    return resource->kind == MU_RESOURCE_PRIMITIVE && mu_state_runs_on(resource, node) &&
           (role != MU_ROLE_PROMOTED || resource->role == MU_ROLE_PROMOTED);
}

/* Its mandatory colocation is no longer satisfied: an address is useless after its database was
 * demoted. */
static bool
has_lost_dependency(const struct mu_sched_resource *resource, uint32_t node)
{
    for (const struct mu_sched_resource *at = resource; at; at = at->parent) {
        for (size_t i = 0; i < at->this_with.list.count; i++) {
            const struct mu_colocation *one = at->this_with.list.items[i];

            if (one->score >= MU_SCORE_INFINITY && !one->attribute &&
                !is_active_on(one->primary, one->primary_role, node)) {
                return true;
            }
        }
    }
    return false;
}

/* It must end here and now, whatever becomes of it elsewhere; or what ends is
 * only what a move left behind. */
static bool
must_stop_now(const struct mu_sched *sched, const struct mu_sched_action *down)
{
    struct mu_sched_resource *resource = down->resource;
    const struct mu_sched_node *node = &sched->nodes[down->node];

    return !mu_state_is_well(node) || node->is_shutting_down ||
           !mu_state_runs_on(resource, down->node) || resource->is_failed || resource->is_removed ||
           resource->is_multiply_active || resource->is_stop_unexpected ||
           resource->is_target_stopped || resource->is_half_moved ||
           (down->verb == MU_VERB_DEMOTE && resource->is_demote_on_fail) ||
           has_lost_dependency(resource, down->node);
}

/* A more important resource must not wait for this stop. A restart in place frees nothing. */
static bool
frees_node_for(const struct mu_sched_action *down, const struct mu_sched_action *start)
{
    return mu_promote_urgency(start->resource) > mu_promote_urgency(down->resource) &&
           down->resource->assigned != down->node;
}

static struct mu_sched_action *
later_action_find(const struct mu_sched_resource *resource, enum mu_verb verb,
                  const struct mu_sched_action *down)
{
    struct mu_sched_action *action = mu_action_find(resource, mu_key(verb), MU_STATE_NONE);

    while (action && (!mu_action_has(action, MU_FLAG_IN_PLAN) || action->plan_id < down->plan_id)) {
        action = mu_action_find_next(action);
    }
    return action;
}

/* Another instance may be promoted instead. Three deep at most. */
static struct mu_sched_action *
/* NOLINTNEXTLINE(misc-no-recursion) */
promote_find(struct mu_sched_resource *resource, const struct mu_sched_action *down)
{
    struct mu_sched_action *found = resource->kind == MU_RESOURCE_PRIMITIVE
                                        ? later_action_find(resource, MU_VERB_PROMOTE, down)
                                        : NULL;

    for (uint32_t i = 0; !found && i < resource->children_count; i++) {
        found = promote_find(resource->children[i], down);
    }
    return found;
}

/* Finds the action that restores what 'down' takes from the resource. */
static struct mu_sched_action *
reactivation_find(const struct mu_sched_action *down)
{
    enum mu_verb verb = down->verb == MU_VERB_DEMOTE       ? MU_VERB_PROMOTE
                        : down->verb == MU_VERB_MIGRATE_TO ? MU_VERB_MIGRATE_FROM
                                                           : MU_VERB_START;
    struct mu_sched_action *found = later_action_find(down->resource, verb, down);

    return !found && verb == MU_VERB_PROMOTE ? promote_find(mu_state_top(down->resource), down)
                                             : found;
}

static bool
bans_promotion(const struct mu_location *location, uint32_t node)
{
    return location->role == MU_ROLE_PROMOTED && location->scores[node] != MU_SCORE_ABSENT &&
           location->scores[node] <= -MU_SCORE_INFINITY;
}

/* The role is forbidden there, if not the resource. */
static bool
is_promotion_banned(const struct mu_sched_resource *resource, uint32_t node)
{
    bool is_banned = false;

    for (const struct mu_sched_resource *at = resource; at; at = at->parent) {
        for (size_t i = 0; i < at->locations.count; i++) {
            is_banned |= bans_promotion(at->locations.items[i], node);
        }
    }
    return is_banned;
}

/* It may not stay: it goes when it can run elsewhere, and at once when it
 * cannot. */
static bool
must_leave_node(const struct mu_sched *sched, const struct mu_sched_action *down)
{
    const struct mu_sched_node *node = &sched->nodes[down->node];

    return node->is_standby || node->is_standby_on_fail || node->has_no_lease ||
           down->resource->is_unwelcome ||
           (down->verb == MU_VERB_DEMOTE && is_promotion_banned(down->resource, down->node));
}

/* The start that 'down' can wait to be ready, or null: it does not wait. */
static struct mu_sched_action *
awaited_start_find(const struct deferral *deferral, const struct mu_sched_action *down,
                   const struct lookahead *lookahead)
{
    struct mu_sched_action *start = lookahead->start;
    bool is_for_missing = start && is_service_down(deferral->sched, start->resource);
    struct mu_sched_action *own;

    if (lookahead->is_urgent || must_stop_now(deferral->sched, down) ||
        (is_for_missing && frees_node_for(down, start))) {
        return NULL;
    }
    own = reactivation_find(down);
    if (!own && must_leave_node(deferral->sched, down)) {
        return NULL;
    }
    if (!own && start && mu_state_clone_of(down->resource) &&
        mu_state_top(start->resource) == mu_state_top(down->resource)) {
        return NULL; /* One instance less is wanted. */
    }
    return own && !is_for_missing ? own : start;
}

/* Returns whether 'action' is met for the first time in this walk. */
static bool
is_first_visit(const struct deferral *deferral, struct mu_sched_action *action)
{
    if (action->visit == deferral->sched->visit) {
        return false;
    }
    action->visit = deferral->sched->visit;
    return true;
}

/* Returns whether 'action' removes a colocation primary of 'resource' from the node or its role. */
static bool
is_dependency_leaving(const struct mu_sched_resource *resource,
                      const struct mu_sched_action *action, uint32_t node)
{
    if (!action->resource || action->node != node || !is_deactivation(action)) {
        return false;
    }
    for (const struct mu_sched_resource *at = resource; at; at = at->parent) {
        for (size_t i = 0; i < at->this_with.list.count; i++) {
            const struct mu_colocation *one = at->this_with.list.items[i];

            if (one->score >= MU_SCORE_INFINITY && !one->attribute &&
                action->verb ==
                    (one->primary_role == MU_ROLE_PROMOTED ? MU_VERB_DEMOTE : MU_VERB_STOP) &&
                mu_state_top(action->resource) == mu_state_top(one->primary)) {
                return true;
            }
        }
    }
    return false;
}

/* Returns whether 'down' is ordered after such an action anyway; deferring it is then useless. */
static bool
follows_leaving_dependency(struct deferral *deferral, struct mu_sched_action *down)
{
    bool is_found = false;

    down->visit = ++deferral->sched->visit;
    deferral->work[deferral->work_count++] = down->plan_id;
    while (deferral->work_count > 0) {
        const struct mu_sched_action *at =
            deferral->ordered[deferral->work[--deferral->work_count]];

        for (const struct mu_edge *edge = at->before; edge; edge = edge->next_before) {
            if (!is_edge_active(edge) || (edge->flags & MU_ORDER_SPARING) ||
                !is_first_visit(deferral, edge->first)) {
                continue;
            }
            is_found |= is_dependency_leaving(down->resource, edge->first, down->node);
            deferral->work[deferral->work_count++] = edge->first->plan_id;
        }
    }
    return is_found;
}

/* The pre-notification of a stop is deferred with the stop. */
static bool
is_pre_notification(const struct mu_sched_action *action)
{
    enum mu_verb about = mu_key_about(action->key);

    return action->verb == MU_VERB_NOTIFY && action->key == mu_key_notify(MU_NOTIFY_PRE, about) &&
           mu_action_has(action, MU_FLAG_PSEUDO) &&
           (about == MU_VERB_STOP || about == MU_VERB_DEMOTE);
}

static void
successors_enqueue(struct deferral *deferral, const struct mu_sched_action *at,
                   const struct mu_sched_action *until)
{
    for (const struct mu_edge *edge = at->after; edge; edge = edge->next_after) {
        if (is_edge_active(edge) && !(edge->flags & MU_ORDER_SPARING) &&
            edge->then->plan_id <= until->plan_id && is_first_visit(deferral, edge->then)) {
            deferral->work[deferral->work_count++] = edge->then->plan_id;
        }
    }
}

/* Orders 'down' after the predecessors of 'at'. A predecessor that follows 'down' is visited
 * instead. */
static void
predecessor_orderings_add(struct deferral *deferral, const struct mu_sched_action *at,
                          struct mu_sched_action *down, uint32_t followers)
{
    for (const struct mu_edge *edge = at->before; edge; edge = edge->next_before) {
        struct mu_sched_action *first = edge->first;
        bool is_follower = first->visit == followers;

        if (!is_edge_active(edge) || !is_first_visit(deferral, first)) {
            continue;
        }
        if (is_follower) {
            deferral->work[deferral->work_count++] = first->plan_id;
        } else if (mu_order_edge(deferral->sched, first, down, MU_ORDER_SPARING)) {
            deferral->is_found = true;
            deferral->is_backward |= first->plan_id > down->plan_id;
        }
    }
}

/* Orders 'down' after the other predecessors of 'start' and of the actions between them. */
static void
stop_defer_until_startable(struct deferral *deferral, struct mu_sched_action *down,
                           struct mu_sched_action *start)
{
    uint32_t followers = ++deferral->sched->visit;

    down->visit = followers;
    deferral->work[deferral->work_count++] = down->plan_id;
    while (deferral->work_count > 0) {
        successors_enqueue(deferral, deferral->ordered[deferral->work[--deferral->work_count]],
                           start);
    }
    down->visit = ++deferral->sched->visit;
    start->visit = deferral->sched->visit;
    deferral->work[deferral->work_count++] = start->plan_id;
    while (deferral->work_count > 0) {
        predecessor_orderings_add(
            deferral, deferral->ordered[deferral->work[--deferral->work_count]], down, followers);
    }
}

/* A lower score can stand for a fault, such as a lost network. A user's standby does not. */
static bool
is_unhurried_move(const struct mu_sched *sched, const struct mu_sched_action *down)
{
    const struct mu_sched_resource *resource = down->resource;
    const struct mu_sched_node *node = &sched->nodes[down->node];

    return resource->assigned != MU_STATE_NONE && resource->assigned != down->node &&
           !node->is_standby_on_fail && !node->has_no_lease &&
           (node->is_standby ||
            (!resource->is_unwelcome &&
             resource->scores[down->node] >= resource->scores[resource->assigned]));
}

/* A remote node that is being connected for the first time might be the better target. The plan
 * that follows its arrival would move the resource again, or abort its live migration. */
static void
move_defer_until_connected(struct deferral *deferral, struct mu_sched_action *down)
{
    struct mu_sched *sched = deferral->sched;
    const struct mu_sched_resource *resource = down->resource;

    for (size_t i = 0; i < sched->awaited.count && is_unhurried_move(sched, down); i++) {
        const uint32_t node = sched->awaited.items[i];
        struct mu_sched_action *connect =
            mu_action_find(sched->nodes[node].connection, mu_key(MU_VERB_START), MU_STATE_NONE);

        if (connect && mu_action_has(connect, MU_FLAG_IN_PLAN) && !sched->nodes[node].is_standby &&
            resource->scores[node] != MU_SCORE_ABSENT &&
            resource->scores[node] >= resource->scores[resource->assigned] &&
            mu_order_edge(sched, connect, down, MU_ORDER_SPARING)) {
            deferral->is_found = true;
            deferral->is_backward |= connect->plan_id > down->plan_id;
            return; /* Its result causes a new plan, which considers the other nodes. */
        }
    }
}

/* Decides whether 'action' waits, and notes what that means for those before
 * it: to be called from the last action to the first. */
static void
action_defer_if_possible(struct deferral *deferral, struct mu_sched_action *action)
{
    struct lookahead *lookahead = &deferral->outlooks[action->plan_id];
    struct mu_sched_action *start = NULL;

    *lookahead = successors_scan(deferral, action);
    if (is_deactivation(action)) {
        start = awaited_start_find(deferral, action, lookahead);
        lookahead->is_urgent |= !start;
        start = start && follows_leaving_dependency(deferral, action) ? NULL : start;
        if (start && !lookahead->is_needed && !mu_state_clone_of(action->resource)) {
            move_defer_until_connected(deferral, action);
        }
    } else if (is_pre_notification(action) && !lookahead->is_urgent) {
        start = lookahead->start;
    }
    if (start) {
        stop_defer_until_startable(deferral, action, start);
    }
    lookahead->is_urgent |= action->verb == MU_VERB_FENCE || action->verb == MU_VERB_SHUTDOWN;
}

/* The strongly connected components (SCC) of the actions, by Tarjan's algorithm. Arrays are indexed
 * by position in the order, unless noted. */
struct sccs {
    uint32_t *number; /* In order of the visit, from 1 on; 0: not visited. */
    uint32_t *low;
    uint32_t *scc;               /* From 1 on; 0: not known yet. */
    const struct mu_edge **next; /* The next edge to visit. */
    uint32_t *open;              /* The stack of actions without an SCC yet. */
    uint32_t *stops;             /* By SCC: 1 + the index of a deferred stop, or 0. */
    uint32_t *next_stop;         /* The next stop in the same SCC, likewise. */
    uint32_t open_count;
    uint32_t numbers_count;
    uint32_t sccs_count;
};

static void
scc_enter(const struct deferral *deferral, struct sccs *sccs, uint32_t at)
{
    sccs->number[at] = ++sccs->numbers_count;
    sccs->low[at] = sccs->number[at];
    sccs->open[sccs->open_count++] = at;
    sccs->next[at] = deferral->ordered[at]->after;
}

/* Returns the next unvisited successor of 'at', or NONE. */
static uint32_t
scc_next(struct sccs *sccs, uint32_t at)
{
    while (sccs->next[at]) {
        const struct mu_edge *edge = sccs->next[at];
        uint32_t then;

        sccs->next[at] = edge->next_after;
        if (!is_edge_active(edge)) {
            continue;
        }
        then = edge->then->plan_id;
        if (sccs->number[then] == 0) {
            return then;
        }
        if (sccs->scc[then] == 0 && sccs->number[then] < sccs->low[at]) {
            sccs->low[at] = sccs->number[then];
        }
    }
    return MU_STATE_NONE;
}

static void
scc_close(struct sccs *sccs, uint32_t at)
{
    uint32_t one;

    sccs->sccs_count++;
    do {
        one = sccs->open[--sccs->open_count];
        sccs->scc[one] = sccs->sccs_count;
    } while (one != at);
}

static void
scc_visit(const struct deferral *deferral, struct sccs *sccs, uint32_t first)
{
    uint32_t count = 0;

    scc_enter(deferral, sccs, first);
    deferral->work[count++] = first;
    while (count > 0) {
        uint32_t at = deferral->work[count - 1];
        uint32_t next = scc_next(sccs, at);

        if (next != MU_STATE_NONE) {
            scc_enter(deferral, sccs, next);
            deferral->work[count++] = next;
            continue;
        }
        if (sccs->low[at] == sccs->number[at]) {
            scc_close(sccs, at);
        }
        count--;
        if (count > 0 && sccs->low[at] < sccs->low[deferral->work[count - 1]]) {
            sccs->low[deferral->work[count - 1]] = sccs->low[at];
        }
    }
}

static struct sccs
sccs_find(const struct deferral *deferral)
{
    struct mu_arena *arena = deferral->sched->arena;
    size_t size = (size_t)deferral->count + 1;
    struct sccs sccs = {
        .number = mu_arena_new(arena, uint32_t, size),
        .low = mu_arena_new(arena, uint32_t, size),
        .scc = mu_arena_new(arena, uint32_t, size),
        .next = mu_arena_new(arena, const struct mu_edge *, size),
        .open = mu_arena_new(arena, uint32_t, size),
        .stops = mu_arena_new(arena, uint32_t, size),
        .next_stop = mu_arena_new(arena, uint32_t, size),
    };

    for (uint32_t i = 0; i < deferral->count; i++) {
        if (sccs.number[i] == 0) {
            scc_visit(deferral, &sccs, i);
        }
    }
    return sccs;
}

/* Removes the waits of 'at' within its SCC. */
static void
cycle_break(const struct deferral *deferral, struct sccs *sccs, uint32_t at)
{
    uint32_t scc = sccs->scc[at];
    bool is_tied = false;

    for (struct mu_edge *edge = deferral->ordered[at]->before; edge; edge = edge->next_before) {
        if ((edge->flags & MU_ORDER_SPARING) && sccs->scc[edge->first->plan_id] == scc) {
            edge->flags = 0;
            is_tied = true;
        }
    }
    if (is_tied) {
        sccs->next_stop[at] = sccs->stops[scc];
        sccs->stops[scc] = at + 1;
    }
}

/* Makes all stops in the SCC of 'at' wait for the predecessors of 'at' outside the SCC. */
static void
scc_stops_order_after_predecessors(const struct deferral *deferral, const struct sccs *sccs,
                                   uint32_t at)
{
    uint32_t scc = sccs->scc[at];

    for (const struct mu_edge *edge = deferral->ordered[at]->before; edge && sccs->stops[scc] != 0;
         edge = edge->next_before) {
        uint32_t stop =
            is_edge_active(edge) && sccs->scc[edge->first->plan_id] != scc ? sccs->stops[scc] : 0;

        for (; stop != 0; stop = sccs->next_stop[stop - 1]) {
            (void)mu_order_edge(deferral->sched, edge->first, deferral->ordered[stop - 1],
                                MU_ORDER_SPARING);
        }
    }
}

/* Two resources that swap nodes would wait for each other. Stops in such a cycle wait instead for
 * all predecessors outside the cycle, and then run together. */
static void
cycles_break(const struct deferral *deferral)
{
    struct sccs sccs = sccs_find(deferral);

    for (uint32_t i = 0; i < deferral->count; i++) {
        cycle_break(deferral, &sccs, i);
    }
    for (uint32_t i = 0; i < deferral->count; i++) {
        scc_stops_order_after_predecessors(deferral, &sccs, i);
    }
}

bool
mu_deferred_stop_add_orderings(struct mu_sched *sched, struct mu_sched_action *const *ordered,
                               uint32_t count)
{
    struct deferral deferral = {.sched = sched, .ordered = ordered, .count = count};
    bool is_any = false;

    for (uint32_t i = 0; i < count && !is_any; i++) {
        is_any = is_deactivation(ordered[i]);
    }
    if (!is_any) {
        return false;
    }
    deferral.outlooks = mu_arena_new(sched->arena, struct lookahead, (size_t)count + 1);
    deferral.work = mu_arena_new(sched->arena, uint32_t, (size_t)count + 1);
    for (uint32_t i = count; i > 0; i--) {
        action_defer_if_possible(&deferral, ordered[i - 1]);
    }
    if (deferral.is_backward) {
        cycles_break(&deferral);
    }
    return deferral.is_found;
}
