/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/flight.h"

#include <string.h>

#include "sched/action.h"
#include "sched/active.h"
#include "sched/explain.h"
#include "sched/history.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/recurring.h"
#include "sched/remote.h"
#include "sched/setup.h"

static bool
is_fencing(const struct mu_status_flight *flight)
{
    return !flight->op.resource;
}

/* The answer of a node that is to be fenced, or gone, will never come. */
static bool
is_lost(const struct mu_sched *sched, const struct mu_status_flight *flight)
{
    const struct mu_sched_node *node = &sched->nodes[flight->node];

    return node->is_unclean || !node->is_online;
}

/* An operation does not name the instance of an anonymous clone. Returns the instance of 'resource'
 * that is inactive on the node, but is to be probed there or has migrated away; or 'resource'. */
static struct mu_sched_resource *
inactive_instance_find(struct mu_sched_resource *resource, const struct mu_status_flight *flight)
{
    const struct mu_sched_resource *clone = mu_state_clone_of(resource);
    const enum mu_verb verb =
        flight->op.interval_ms == 0 ? mu_action_verb_of(flight->op.name) : MU_VERB_NONE;

    for (uint32_t i = 0; clone && !resource->is_unique && i < clone->children_count; i++) {
        struct mu_sched_resource *other = clone->children[i];

        for (uint32_t j = 0; j < other->children_count; j++) {
            if (other->children[j]->config == resource->config) {
                other = other->children[j];
                break;
            }
        }
        if (other->config == resource->config &&
            ((verb == MU_VERB_MONITOR && mu_action_find(other, mu_key(verb), flight->node)) ||
             (verb == MU_VERB_STOP && other->dangling &&
              mu_state_has_node(other->dangling, flight->node)))) {
            return other;
        }
    }
    return resource;
}

static struct mu_sched_resource *
resource_of(struct mu_sched *sched, const struct mu_status_flight *flight,
            uint32_t node)
{
    struct mu_status_resource known = {.id = flight->op.resource};
    const uint32_t remote = sched->has_removed && !sched->nodes[node].is_remote
                                ? mu_state_find_node(sched, known.id)
                                : MU_STATE_NONE;
    struct mu_sched_resource *found;

    /* The instance that the flight was counted for, if there is one. */
    for (size_t i = 0; i < sched->nodes[node].running.count; i++) {
        struct mu_sched_resource *resource =
            sched->nodes[node].running.items[i];

        if (strcmp(resource->name, flight->op.resource) == 0) {
            return resource;
        }
    }
    /* A service might have taken the ID of a removed connection. */
    if (remote != MU_STATE_NONE && sched->nodes[remote].connection) {
        return sched->nodes[remote].connection;
    }
    found = mu_setup_find_known(sched, node, &known, MU_STATE_NONE);
    return found ? inactive_instance_find(found, flight) : NULL;
}

static bool
is_conflicting(enum mu_verb verb)
{
    return verb == MU_VERB_START || verb == MU_VERB_STOP ||
           verb == MU_VERB_PROMOTE || verb == MU_VERB_DEMOTE ||
           verb == MU_VERB_MIGRATE_TO || verb == MU_VERB_MIGRATE_FROM ||
           verb == MU_VERB_RELOAD;
}

static void
active_count(struct mu_sched *sched, struct mu_sched_resource *resource,
             uint32_t node, enum mu_role role)
{
    if (resource->role < MU_ROLE_STARTED) {
        mu_history_set_active(resource);
    }
    if (role == MU_ROLE_PROMOTED) {
        mu_active_promote(sched, resource, node);
    }
    mu_active_add(sched, resource, node, false);
}

/* Tells whether 'resource' is active on no other node than 'node', but for lost
 * ones. */
static bool
is_new_only(const struct mu_sched *sched,
            const struct mu_sched_resource *resource, uint32_t node)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        uint32_t other = resource->running_on.items[i];

        if (other != node && mu_state_is_well(&sched->nodes[other])) {
            return false;
        }
    }
    return true;
}

/* Tells whether 'resource' runs elsewhere by now, and not on 'node': it is
 * taken down there behind a live move, which says nothing of where it runs. */
static bool
has_moved(const struct mu_sched_resource *resource, uint32_t node)
{
    return resource->running_on.count > 0 && !mu_state_runs_on(resource, node);
}

/* The other end of a live migration can have been fenced or rebooted since. It runs nothing
 * then, and a stop that was planned there would have it fenced again. */
static bool
is_down(const struct mu_sched_node *node)
{
    return !node->is_online && !node->is_unclean;
}

/* No start waits for a recurring monitor. Where a promotable clone is known decides which promotion
 * scores count, so its probe is planned again, and flight_act() finds it. So is that of a bundle's
 * container, for which the other containers wait. */
static bool
replaces_probe(struct mu_sched_resource *resource, const struct mu_status_flight *flight)
{
    const struct mu_sched_resource *clone = mu_state_clone_of(resource);
    const bool is_planned_again = (clone && clone->traits->is_promotable) ||
                                  (resource->bundle && resource->parent == resource->bundle);

    return flight->op.interval_ms == 0 &&
           !(is_planned_again && mu_action_verb_of(flight->op.name) == MU_VERB_MONITOR);
}

/* What starts counts as started; what stops is still there and will go. */
static void
flight_count(struct mu_sched *sched, const struct mu_status_flight *flight)
{
    struct mu_sched_resource *resource =
        resource_of(sched, flight, flight->node);
    enum mu_verb verb = mu_action_verb_of(flight->op.name);

    if (!resource) {
        return;
    }
    if (!resource->pending_task && is_conflicting(verb)) {
        resource->pending_task = flight->op.name;
        resource->pending_node = flight->node;
    }
    if (replaces_probe(resource, flight)) {
        mu_active_add_known(resource, flight->node);
    }
    if (verb == MU_VERB_START) {
        active_count(sched, resource, flight->node, MU_ROLE_STARTED);
        resource->is_start_pending = false;
        resource->starting_on = flight->node;
        if (is_new_only(sched, resource, flight->node)) {
            resource->is_failed = false; /* Its start is the answer. */
        }
    } else if (verb == MU_VERB_PROMOTE) {
        active_count(sched, resource, flight->node, MU_ROLE_PROMOTED);
    } else if (verb == MU_VERB_DEMOTE) {
        active_count(sched, resource, flight->node, MU_ROLE_STARTED);
        if (resource->running_on.count == 1) {
            resource->role = MU_ROLE_UNPROMOTED;
        }
    } else if (verb == MU_VERB_STOP && !has_moved(resource, flight->node)) {
        active_count(sched, resource, flight->node, MU_ROLE_STARTED);
        resource->is_stop_pending = true;
    } else if (verb == MU_VERB_MIGRATE_TO || verb == MU_VERB_MIGRATE_FROM) {
        uint32_t source = mu_state_find_node(sched, flight->migrate_source);
        uint32_t target = mu_state_find_node(sched, flight->migrate_target);

        if (source == MU_STATE_NONE || target == MU_STATE_NONE) {
            return;
        }
        if (is_down(&sched->nodes[source]) || is_down(&sched->nodes[target]) ||
            (verb == MU_VERB_MIGRATE_FROM &&
             mu_remote_is_cut_off(sched, resource, &sched->nodes[source]))) {
            active_count(sched, resource, flight->node, MU_ROLE_STARTED);
            return;
        }
        resource->migrate_source = source;
        resource->migrate_target = target;
        active_count(sched, resource, source, MU_ROLE_STARTED);
        active_count(sched, resource, target, MU_ROLE_STARTED);
    }
}

void
mu_flight_read(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->status->flights_count; i++) {
        const struct mu_status_flight *flight = &sched->status->flights[i];

        if (flight->node < sched->nodes_count && !is_fencing(flight) &&
            !is_lost(sched, flight)) {
            flight_count(sched, flight);
        }
    }
}

/* Whatever else is to be done with the resource comes after. */
static void
conflicts_order(struct mu_sched *sched, struct mu_sched_action *flying)
{
    for (struct mu_sched_action *other = flying->resource->actions; other;
         other = other->next) {
        bool is_monitor =
            other->verb == MU_VERB_MONITOR && other->node == flying->node;

        if (other != flying && !other->in_flight &&
            (is_conflicting(other->verb) || is_monitor ||
             other->verb == MU_VERB_DELETE || other->verb == MU_VERB_NOTIFY)) {
            (void)mu_order_edge(sched, flying, other, MU_ORDER_ORDERED);
        }
    }
}

/* The moments at which a flight can become an action. */
enum phase {
    PHASE_BEFORE_PROPAGATION,
    PHASE_AFTER_PROPAGATION,
    PHASE_LAST, /* The plan undoes it, so it cannot also be the action that repeats it. */
};

/* Returns whether the plan undoes what 'action' brings about, or still might. */
static bool
is_undone(const struct mu_sched_action *action, enum phase phase)
{
    const bool is_early = phase == PHASE_BEFORE_PROPAGATION;
    const struct mu_sched_action *inverse;

    /* A migration that cannot continue becomes a stop on both nodes. */
    if (action->verb == MU_VERB_MIGRATE_FROM) {
        return is_early || !mu_action_has(action, MU_FLAG_RUNNABLE);
    }
    if (action->verb != MU_VERB_START && action->verb != MU_VERB_PROMOTE) {
        return false;
    }
    inverse = mu_action_find(action->resource,
                             mu_key(action->verb == MU_VERB_START ? MU_VERB_STOP : MU_VERB_DEMOTE),
                             action->node);
    return inverse && !mu_action_has(inverse, MU_FLAG_PSEUDO) &&
           (mu_action_will_run(inverse) || (is_early && mu_action_has(action, MU_FLAG_OPTIONAL)));
}

static void
flight_act(struct mu_sched *sched, const struct mu_status_flight *flight, enum phase phase)
{
    enum mu_verb verb = mu_action_verb_of(flight->op.name);
    struct mu_sched_resource *resource =
        resource_of(sched, flight, flight->node);
    struct mu_sched_action *action;
    uint64_t key;

    if (!resource) {
        return;
    }
    key = mu_key(verb);
    if (flight->op.interval_ms > 0) {
        if (!mu_recurring_key(sched, flight->op.name, flight->op.interval_ms, &key)) {
            return;
        }
        verb = MU_VERB_MONITOR;
    } else if (verb == MU_VERB_NONE) {
        return;
    }
    action = mu_action_find(resource, key, flight->node);
    if (phase != PHASE_LAST && action && !action->in_flight && is_undone(action, phase)) {
        *mu_vec_add(sched->arena, &sched->open_flights) = (struct mu_open_flight){flight, action};
        return;
    }
    if (!action || action->in_flight || phase == PHASE_LAST) {
        action = mu_action_new(sched, resource, key, flight->node);
    }
    action->in_flight = flight->op_id;
    mu_action_set(action, MU_FLAG_RUNNABLE | MU_FLAG_ALWAYS);
    mu_action_clear(action, MU_FLAG_OPTIONAL | MU_FLAG_PSEUDO);
    if (verb == MU_VERB_MONITOR && flight->op.interval_ms == 0) {
        struct mu_sched_resource *clone = mu_state_clone_of(resource);

        action->expected_rc = MU_RC_NOT_RUNNING;
        mu_order_before(sched, action, clone ? clone : resource, MU_VERB_START, MU_ORDER_ORDERED);
    }
    mu_explain_set_cause(sched, action, "the operation is already in progress");
    if (is_conflicting(verb)) {
        conflicts_order(sched, action);
    }
}

/* Such a probe is planned again, because the node counts as lost until the placement is known. */
static bool
is_probe_before_leave(const struct mu_sched *sched, const struct mu_status_flight *flight)
{
    return flight->op.interval_ms == 0 && mu_action_verb_of(flight->op.name) == MU_VERB_MONITOR &&
           mu_node_state_leaves_unfenced(sched, &sched->nodes[flight->node]);
}

void
mu_flight_act(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->status->flights_count; i++) {
        const struct mu_status_flight *flight = &sched->status->flights[i];

        if (flight->node < sched->nodes_count && !is_fencing(flight) &&
            (!is_lost(sched, flight) || is_probe_before_leave(sched, flight))) {
            flight_act(sched, flight, PHASE_BEFORE_PROPAGATION);
        }
    }
}

/* Marks the actions that follow an open flight that is about to be kept. */
static const bool *
followers_mark(struct mu_sched *sched)
{
    bool *is_follower = mu_arena_new(sched->arena, bool, sched->actions.count);
    MU_VEC(uint32_t) stack = {0};

    for (size_t i = 0; i < sched->open_flights.count; i++) {
        const struct mu_sched_action *action = sched->open_flights.items[i].action;

        if (!is_undone(action, PHASE_AFTER_PROPAGATION)) {
            *mu_vec_add(sched->arena, &stack) = action->index;
        }
    }
    while (stack.count > 0) {
        const struct mu_sched_action *action = sched->actions.items[stack.items[--stack.count]];

        for (const struct mu_edge *edge = action->after; edge; edge = edge->next_after) {
            if (edge->flags != 0 && !is_follower[edge->then->index]) {
                is_follower[edge->then->index] = true;
                *mu_vec_add(sched->arena, &stack) = edge->then->index;
            }
        }
    }
    return is_follower;
}

/* Leaves open what 'is_skipped' marks, if that is not null. Returns whether any flight has become
 * an action. */
static bool
open_flights_act(struct mu_sched *sched, enum phase phase, const bool *is_skipped)
{
    const size_t count = sched->open_flights.count;

    /* A flight that stays open takes a position that has been read already. */
    sched->open_flights.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct mu_open_flight open = sched->open_flights.items[i];

        if (is_skipped && is_skipped[open.action->index]) {
            *mu_vec_add(sched->arena, &sched->open_flights) = open;
        } else {
            flight_act(sched, open.flight, phase);
        }
    }
    return sched->open_flights.count < count;
}

/* A flight that is kept can imply the restart of one that follows it, so that one is decided later.
 * In a loop of orderings, each follows another. */
bool
mu_flight_act_on_kept(struct mu_sched *sched)
{
    return (sched->open_flights.count > 1 &&
            open_flights_act(sched, PHASE_AFTER_PROPAGATION, followers_mark(sched))) ||
           open_flights_act(sched, PHASE_AFTER_PROPAGATION, NULL);
}

void
mu_flight_release(struct mu_sched *sched)
{
    if (sched->status->flights_count == 0) {
        return;
    }
    (void)open_flights_act(sched, PHASE_LAST, NULL);
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];

        for (struct mu_edge *edge = action->before; action->in_flight && edge;
             edge = edge->next_before) {
            edge->flags = 0;
        }
    }
}
