/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/remote_order.h"

#include "sched/action.h"
#include "sched/node_state.h"
#include "sched/order.h"

enum reach {
    REACH_ALIVE,
    REACH_RESTING, /* Its host is lost, or it is migrating: it will be up again. */
    REACH_UNKNOWN, /* It is not up, and may come up. */
    REACH_STOPPED, /* It stops in order, or has. */
    REACH_FAILED,  /* It cannot come up anywhere. */
};

static enum reach
reachability_of(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    const struct mu_sched_resource *connection = node->connection;
    uint32_t host = mu_state_current_node(sched, connection);
    bool is_stopping = connection->next_role == MU_ROLE_STOPPED;

    if (is_stopping || connection->assigned == MU_STATE_NONE) {
        if (node->is_live) {
            return REACH_STOPPED;
        }
        if (host != MU_STATE_NONE && sched->nodes[host].is_unclean) {
            return REACH_FAILED;
        }
        if (!connection->is_failed) {
            return REACH_STOPPED;
        }
        return is_stopping && connection->traits->reconnect_ms > 0 && node->status->is_fenced &&
                       !mu_node_state_asks_to_leave(node)
                   ? REACH_UNKNOWN
                   : REACH_FAILED;
    }
    if (host == MU_STATE_NONE) {
        return REACH_UNKNOWN;
    }
    return !mu_state_is_well(&sched->nodes[host]) ||
                   (connection->running_on.count > 1 && connection->migrate_target != MU_STATE_NONE)
               ? REACH_RESTING
               : REACH_ALIVE;
}

bool
mu_remote_order_is_unrecoverable(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    return node->connection && !node->is_guest && reachability_of(sched, node) == REACH_FAILED;
}

bool
mu_remote_order_is_connected(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    return reachability_of(sched, node) == REACH_ALIVE;
}

bool
mu_remote_order_is_connecting(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    const enum reach reach = reachability_of(sched, node);

    return reach == REACH_UNKNOWN || reach == REACH_RESTING;
}

static void
order_after_start(struct mu_sched *sched, struct mu_sched_resource *resource,
                  struct mu_sched_action *action, uint32_t flags)
{
    mu_order_after(sched, action, resource, MU_VERB_START, MU_ORDER_UNRUNNABLE_BLOCKS | flags);
}

/* Both halves of a live migration need the connection that a stop would use. */
static enum mu_verb
effective_verb(const struct mu_sched_action *action)
{
    return action->verb == MU_VERB_MIGRATE_TO || action->verb == MU_VERB_MIGRATE_FROM
               ? MU_VERB_STOP
               : action->verb;
}

/* Pacemaker's monitors end with the connection; those of a live cluster go on. */
static uint32_t
recurring_order_flags(const struct mu_sched_node *node)
{
    return node->is_live ? 0 : MU_ORDER_FIRST_IMPLIES_THEN;
}

static void
remote_node_stop_order(struct mu_sched *sched, struct mu_sched_action *action, enum reach reach)
{
    struct mu_sched_resource *connection = sched->nodes[action->node].connection;

    /* A blocked resource stays as it is while its connection moves. */
    if (reach == REACH_ALIVE && sched->nodes[action->node].is_live &&
        action->resource->is_blocked && connection->next_role != MU_ROLE_STOPPED) {
        return;
    }
    if (reach == REACH_FAILED) {
        mu_node_state_set_unreachable(sched, action->node);
    } else if (reach == REACH_ALIVE || connection->next_role == MU_ROLE_STOPPED) {
        /* If a migration becomes a stop and a start, no half of it must remain. */
        const bool is_optional = sched->nodes[action->node].is_live && action->verb != MU_VERB_STOP;

        mu_order_before(sched, action, connection, MU_VERB_STOP,
                        is_optional ? MU_ORDER_ORDERED : MU_ORDER_THEN_IMPLIES_FIRST);
    } else {
        order_after_start(sched, connection, action, 0);
    }
}

static void
remote_node_action_order(struct mu_sched *sched, struct mu_sched_action *action)
{
    const struct mu_sched_node *node = &sched->nodes[action->node];
    struct mu_sched_resource *connection = node->connection;
    enum reach reach = reachability_of(sched, node);
    enum mu_verb verb = effective_verb(action);

    if (node->is_live && !mu_state_is_well(node)) {
        return; /* Its fencing does not depend on its connection. */
    }
    if (node->is_live && reach == REACH_ALIVE && action->key == mu_key(MU_VERB_MONITOR)) {
        return; /* There may be very many probes, and they outlast a move of the connection. */
    }
    if (verb == MU_VERB_START || verb == MU_VERB_PROMOTE) {
        order_after_start(sched, connection, action,
                          reach == REACH_FAILED ? MU_ORDER_FIRST_IMPLIES_THEN : 0);
    } else if (verb == MU_VERB_STOP) {
        remote_node_stop_order(sched, action, reach);
    } else if (verb == MU_VERB_DEMOTE) {
        if (reach == REACH_RESTING || reach == REACH_UNKNOWN) {
            order_after_start(sched, connection, action, 0);
        }
    } else if (mu_key_interval_ms(action->key) > 0) {
        order_after_start(sched, connection, action, recurring_order_flags(node));
    } else if (reach == REACH_STOPPED && connection->running_on.count > 0) {
        mu_order_before(sched, action, connection, MU_VERB_STOP, MU_ORDER_UNRUNNABLE_BLOCKS);
    } else {
        if (verb == MU_VERB_MONITOR && reach == REACH_FAILED) {
            mu_node_state_set_unreachable(sched, action->node);
        }
        order_after_start(sched, connection, action, 0);
    }
}

/* Returns whether a guest can be asked now, whatever becomes of its container. */
static bool
is_guest_reachable(const struct mu_sched_node *guest)
{
    return guest->is_live && guest->was_online && !guest->needs_reset;
}

static void
guest_action_order(struct mu_sched *sched, struct mu_sched_action *action)
{
    const struct mu_sched_node *node = &sched->nodes[action->node];
    struct mu_sched_resource *connection = node->connection;
    struct mu_sched_resource *container = connection->container;
    enum mu_verb verb = effective_verb(action);

    if (verb == MU_VERB_START || verb == MU_VERB_PROMOTE) {
        order_after_start(sched, container, action, MU_ORDER_FIRST_IMPLIES_THEN);
        order_after_start(sched, connection, action, 0);
    } else if (verb == MU_VERB_STOP || verb == MU_VERB_DEMOTE) {
        if (!container->is_failed) { /* Else the stop of the container implies it. */
            mu_order_before(sched, action, connection, MU_VERB_STOP, MU_ORDER_NEEDED);
        }
        /* A connection whose start is still pending has no stop that would order the two. */
        if (!container->is_failed && is_guest_reachable(node)) {
            mu_order_before(sched, action, container, MU_VERB_STOP, MU_ORDER_ORDERED);
        }
    } else if (action->key == mu_key(MU_VERB_MONITOR) && is_guest_reachable(node)) {
        mu_order_before(sched, action, connection, MU_VERB_STOP, MU_ORDER_NEEDED);
    } else if (mu_key_interval_ms(action->key) == 0) {
        order_after_start(sched, connection, action, 0);
    } else if (verb == MU_VERB_MONITOR) {
        order_after_start(sched, connection, action, recurring_order_flags(node));
    }
}

/* What moves to a remote node keeps running where it is if the connection fails. */
static void
stops_defer(struct mu_sched *sched, const struct mu_sched_action *start)
{
    MU_ACTION_FOREACH(stop, start->resource, mu_key(MU_VERB_STOP), MU_STATE_NONE)
    {
        if (stop->node != start->node) {
            mu_order_after(sched, stop, sched->nodes[start->node].connection, MU_VERB_START,
                           MU_ORDER_ORDERED);
        }
    }
}

/* A new connection sets up the monitors of the history again, but not those that are to end. */
static bool
is_cancelled(const struct mu_sched_action *action)
{
    uint64_t key =
        mu_key_recurring(MU_VERB_CANCEL, mu_key_name(action->key), mu_key_interval_ms(action->key));

    return action->verb == MU_VERB_MONITOR && mu_action_has(action, MU_FLAG_OPTIONAL) &&
           mu_action_find(action->resource, key, action->node);
}

/* The start and stop on the target of a live migration are needed if that guest stops. */
static bool
may_become_real(const struct mu_sched *sched, const struct mu_sched_action *action)
{
    const struct mu_sched_node *node = &sched->nodes[action->node];

    return mu_action_has(action, MU_FLAG_MIGRATABLE) && node->is_guest && is_guest_reachable(node);
}

bool
mu_remote_order_must_reconnect(const struct mu_sched *sched,
                               const struct mu_sched_resource *resource)
{
    const struct mu_sched_node *node =
        resource->remote_node != MU_STATE_NONE ? &sched->nodes[resource->remote_node] : NULL;
    const struct mu_sched_resource *container = resource->container;

    return node && (node->is_held || node->is_unclean) && node->status->is_overdue &&
           node->status->expected != MU_EXPECTED_DOWN &&
           (!container ||
            (!node->needs_reset && !container->is_failed && container->running_on.count > 0));
}

static void
reconnect_unblock(const struct mu_sched *sched, struct mu_ordering *ordering)
{
    const struct mu_sched_resource *then = ordering->then_resource;

    if (then && mu_remote_order_must_reconnect(sched, then) &&
        ordering->then_key == mu_key(MU_VERB_START) &&
        (ordering->id || (ordering->first_resource && ordering->first_resource != then))) {
        /* The prerequisite of an unclean node can be waiting for a fencing that keeps failing. */
        ordering->flags = sched->nodes[then->remote_node].is_unclean ? 0 : MU_ORDER_ORDERED;
    }
}

void
mu_remote_order_add_orderings(struct mu_sched *sched)
{
    for (size_t i = 0; sched->has_remote && i < sched->orderings.count; i++) {
        reconnect_unblock(sched, &sched->orderings.items[i]);
    }
    for (size_t i = 0; sched->has_remote && i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];
        const bool is_pseudo = mu_action_has(action, MU_FLAG_PSEUDO);

        if (!action->resource || action->nodes) {
            continue;
        }
        if (action->resource->is_connection && action->verb == MU_VERB_CLEAR_FAILCOUNT) {
            mu_order_before(sched, action, action->resource, MU_VERB_START, MU_ORDER_ORDERED);
            continue;
        }
        if (action->node == MU_STATE_NONE || !sched->nodes[action->node].connection ||
            (is_pseudo && !may_become_real(sched, action)) || is_cancelled(action)) {
            continue;
        }
        if (action->verb == MU_VERB_START && !is_pseudo) {
            stops_defer(sched, action);
        }
        if (sched->nodes[action->node].is_guest) {
            guest_action_order(sched, action);
        } else {
            remote_node_action_order(sched, action);
        }
    }
}

/* Which actions the container will have is not known yet. */
static bool
guest_will_stop(const struct mu_sched_node *guest)
{
    const struct mu_sched_resource *container = guest->connection->container;

    return guest->needs_reset || guest->is_unclean || container->is_failed ||
           container->next_role == MU_ROLE_STOPPED ||
           (container->migrate_target != MU_STATE_NONE && container->pending_task &&
            mu_action_verb_of(container->pending_task) == MU_VERB_MIGRATE_TO) ||
           (container->assigned != MU_STATE_NONE &&
            !mu_state_runs_on(container, container->assigned));
}

bool
mu_remote_order_may_migrate(const struct mu_sched *sched, uint32_t source, uint32_t target)
{
    const struct mu_sched_node *from = &sched->nodes[source];
    const struct mu_sched_node *to = &sched->nodes[target];

    if (from->is_live && from->needs_reset) {
        return false;
    }
    return !to->is_live || !to->is_guest || (is_guest_reachable(to) && !guest_will_stop(to));
}

bool
mu_remote_order_should_probe(struct mu_sched *sched, struct mu_sched_resource *resource,
                             uint32_t node)
{
    const struct mu_sched_node *remote = &sched->nodes[node];
    struct mu_order_end start = mu_order_end(mu_state_top(resource), MU_VERB_START);
    struct mu_sched_resource *container;

    if (resource->is_fence_device || resource->is_connection) {
        return false;
    }
    if (!remote->is_guest) {
        return true;
    }
    /* The container of a replica can be placed on a guest, so a live cluster looks there. */
    if (resource->guest_node != MU_STATE_NONE) {
        return resource->bundle && is_guest_reachable(remote);
    }
    container = remote->connection->container;
    /* What shares a group with the container never runs inside. If the guest shares the network
     * of its host, it would report the group's address as active, after every restart. */
    if (is_guest_reachable(remote)) {
        return !container->parent || container->parent->kind != MU_RESOURCE_GROUP ||
               container->parent != resource->parent;
    }
    if (container->role == MU_ROLE_STOPPED) {
        if (container->assigned != MU_STATE_NONE &&
            !mu_state_has_node(container->known, container->assigned)) {
            mu_order_ends(sched, mu_order_end(container, MU_VERB_MONITOR), start, MU_ORDER_ORDERED);
        }
        return false;
    }
    if (guest_will_stop(remote)) {
        mu_order_ends(sched, mu_order_end(container, MU_VERB_STOP), start, MU_ORDER_ORDERED);
        return false;
    }
    /* Nothing waits for a guest of a live cluster that is known to be empty. */
    return !remote->is_live;
}
