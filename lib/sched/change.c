/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/change.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/failure.h"
#include "sched/fence.h"
#include "sched/history.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/recurring.h"
#include "sched/remote.h"

static bool
should_check_node(const struct mu_sched_node *node)
{
    return node->is_in_maintenance || mu_node_state_is_available(node);
}

/* One operation of an active resource. */
struct past {
    struct mu_sched *sched;
    struct mu_sched_resource *resource;
    uint32_t node;
    const struct mu_status_op *op;
};

static void
cancel_schedule(const struct past *past, const char *why)
{
    struct mu_sched_action *cancel;
    uint64_t key;

    if (!mu_recurring_key(past->sched, past->op->key.name, past->op->key.interval_ms, &key)) {
        return;
    }
    cancel = mu_recurring_cancel(past->sched, past->resource, key, past->node);
    mu_explain_set_cause(past->sched, cancel, why);
    mu_order_add(past->sched, &(struct mu_ordering){.first_resource = past->resource,
                                                    .first_key = mu_key(MU_VERB_STOP),
                                                    .then = cancel,
                                                    .flags = MU_ORDER_ORDERED});
}

static bool
is_op_configured(const struct past *past)
{
    const struct mu_config_resource *config =
        &past->sched->config->resources[past->resource->config];

    return MU_ANY(op, config->ops, config->ops_count,
                  op->interval_ms == past->op->key.interval_ms && !op->is_off &&
                      strcmp(op->name, past->op->key.name) == 0);
}

/* Compares the parameters of 'op' with those that the operation 'name' has now. */
static enum mu_change
params_compare(struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node,
               const struct mu_status_op *op, const char *name)
{
    /* A removed resource has no parameters. */
    struct mu_params removed = {.interval_ms = op->key.interval_ms};
    const struct mu_params *params = &removed;
    const char *digest = NULL;

    if (resource->config == MU_STATE_NONE) {
        removed.timeout_ms =
            mu_action_timeout_removed(sched, resource, name, op->key.interval_ms, false);
    } else {
        params = mu_action_params(sched, resource, node, name, op->key.interval_ms);
        if (op->digest_all) {
            digest = mu_params_cache_digest(sched->cache, resource->config,
                                            sched->nodes[node].status, name, op->key.interval_ms);
        }
    }
    if (mu_bundle_needs_host_address(resource) &&
        mu_params_compare(params, digest, op) != MU_PARAMS_SAME) {
        /* Pacemaker records the digest with the name of the host. */
        if (resource->replica->container->is_unassigned) {
            return MU_CHANGE_NONE; /* See mu_change_check_connection(). */
        }
        params = mu_bundle_params_with_host(sched, resource, params);
        digest = NULL;
    }
    switch (mu_params_compare(params, digest, op)) {
    case MU_PARAMS_SAME:
        break;
    case MU_PARAMS_PRIVATE:
        /* As in Pacemaker, hidden passwords restart nothing, but they do forgive a failure. */
        return op->is_failure ? MU_CHANGE_RELOADABLE : MU_CHANGE_NONE;
    case MU_PARAMS_UNKNOWN:
        return MU_CHANGE_UNKNOWN;
    case MU_PARAMS_RELOADABLE:
        return MU_CHANGE_RELOADABLE;
    case MU_PARAMS_RESTART:
        return MU_CHANGE_RESTART;
    }
    return MU_CHANGE_NONE;
}

enum mu_change
mu_change_classify_params(struct mu_sched *sched, const struct mu_sched_resource *resource,
                          uint32_t node, const struct mu_status_op *op)
{
    /* An operation that made the resource active is compared with the current start. A failed role
     * change is compared with itself, because it can have its own parameters. */
    bool is_itself = op->key.interval_ms > 0 || op->task == MU_OP_TASK_DEMOTE ||
                     (op->is_failure && op->task == MU_OP_TASK_PROMOTE);
    enum mu_change change =
        params_compare(sched, resource, node, op, is_itself ? op->key.name : "start");

    /* A reload replaces the digests of a demotion with its own. */
    if (change != MU_CHANGE_NONE && op->task == MU_OP_TASK_DEMOTE && !op->is_failure &&
        op->rc == MU_RC_OK) {
        enum mu_change since_reload = params_compare(sched, resource, node, op, "start");

        return since_reload < change ? since_reload : change;
    }
    return change;
}

static void
reload_schedule(const struct past *past)
{
    struct mu_sched *sched = past->sched;
    struct mu_sched_resource *resource = past->resource;
    struct mu_sched_action *reload;

    if (!resource->is_managed || resource->is_failed || resource->is_stop_pending) {
        return; /* If it starts again, it reads them then. */
    }
    if (resource->is_start_pending) {
        mu_explain_blame_param_change(sched,
                                      mu_action_of(sched, resource, MU_VERB_STOP, past->node, true),
                                      past->node, past->op);
        return;
    }
    resource->is_reload = true;
    reload = mu_action_of(sched, resource, MU_VERB_RELOAD, past->node, true);
    mu_explain_blame_param_change(sched, reload, past->node, past->op);
    mu_order_before(sched, reload, resource, MU_VERB_STOP,
                    MU_ORDER_ORDERED | MU_ORDER_THEN_CANCELS_FIRST);
    mu_order_before(sched, reload, resource, MU_VERB_DEMOTE,
                    MU_ORDER_ORDERED | MU_ORDER_THEN_CANCELS_FIRST);
}

/* The start becomes required, wherever it will be. */
static void
restart_force(const struct past *past)
{
    struct mu_sched_action *action =
        mu_action_of(past->sched, past->resource, MU_VERB_START, MU_STATE_NONE, true);

    mu_explain_blame_param_change(past->sched, action, past->node, past->op);
    mu_fence_unfence_again(past->sched, past->resource, past->node,
                           "the parameters of its fence device changed");
}

/* Returns true if the operation's definition has changed. A resource with unknown parameters is
 * also restarted, but its failures are not cleared, because that would repeat indefinitely. */
static bool
recorded_op_differs(const struct past *past)
{
    const struct mu_status_op *op = past->op;
    enum mu_change change;
    uint64_t key;

    if (op->key.interval_ms > 0 && !is_op_configured(past)) {
        /* A failure entry would remain after a cancel, and be cancelled again. */
        if (!op->is_failure && past->sched->options->cancel_removed_actions) {
            cancel_schedule(past, "it was removed from the configuration");
        }
        return true;
    }
    if (op->is_failure) {
        return false;
    }
    change = mu_change_classify_params(past->sched, past->resource, past->node, op);
    if (change == MU_CHANGE_NONE) {
        return false;
    }
    past->resource->is_outdated |= op->key.interval_ms == 0;
    if (op->key.interval_ms > 0) {
        if (mu_recurring_key(past->sched, op->key.name, op->key.interval_ms, &key)) {
            struct mu_sched_action *monitor =
                mu_action_get(past->sched, past->resource, key, past->node, false);

            monitor->flags |= MU_FLAG_RESCHEDULE;
            mu_explain_blame_param_change(past->sched, monitor, past->node, op);
        }
    } else if (op->digest_restart && change != MU_CHANGE_RESTART) {
        mu_fence_unfence_again(past->sched, past->resource, past->node,
                               "the parameters of its fence device changed");
        reload_schedule(past);
    } else {
        restart_force(past);
    }
    return change != MU_CHANGE_UNKNOWN;
}

struct mu_sched_action *
mu_change_schedule_failcount_clear(struct mu_sched *sched, struct mu_sched_resource *resource,
                                   uint32_t node)
{
    struct mu_sched_action *action =
        mu_action_get(sched, resource, mu_key(MU_VERB_CLEAR_FAILCOUNT), node, true);

    action->kind = MU_ACTION_NODE;
    return action;
}

/* A demotion runs with the former parameters. If a new plan follows it, the restart is still due.
 */
static bool
is_checked_demote(const struct mu_sched *sched, const struct mu_status_op *op)
{
    return op->task == MU_OP_TASK_DEMOTE && !op->is_failure && op->rc == MU_RC_OK &&
           op->digest_all && !(sched->flags & MU_SCHED_BARE);
}

/* An unfinished migration can make an anonymous instance active on a node whose history counts for
 * another instance. That instance would restart a cancelled monitor in the next plan. */
static bool
belongs_to_other_instance(const struct past *past)
{
    const struct mu_sched_resource *resource = past->resource;

    return !(past->sched->flags & MU_SCHED_BARE) && !resource->is_unique &&
           !mu_state_has_node(resource->known, past->node);
}

static void
recorded_op_check(const struct past *past)
{
    struct mu_sched *sched = past->sched;
    const struct mu_status_op *op = past->op;

    if (op->key.interval_ms == 0 && past->resource->starting_on == past->node) {
        return; /* What starts there has parameters of its own. */
    }
    if (mu_recurring_is_implied(&sched->nodes[past->node], op) && !is_op_configured(past)) {
        return;
    }
    if (!op->is_failure && op->key.interval_ms > 0 &&
        (past->resource->is_in_maintenance || sched->nodes[past->node].is_in_maintenance)) {
        if (!belongs_to_other_instance(past)) {
            cancel_schedule(past, "it is in maintenance");
        }
        return;
    }
    if (op->key.interval_ms == 0 && op->task != MU_OP_TASK_MONITOR &&
        op->task != MU_OP_TASK_START && op->task != MU_OP_TASK_PROMOTE &&
        op->task != MU_OP_TASK_MIGRATE_FROM && !is_checked_demote(sched, op)) {
        return;
    }
    if (recorded_op_differs(past) &&
        mu_failure_count(sched, past->resource, past->node, true, NULL) != 0) {
        struct mu_sched_action *action =
            mu_change_schedule_failcount_clear(past->sched, past->resource, past->node);

        if (op->key.interval_ms > 0 && !is_op_configured(past)) {
            mu_explain_set_cause(sched, action, "the failed operation is no longer configured");
        } else {
            mu_explain_blame_param_change(sched, action, past->node, op);
        }
    }
}

/* 'known': may be null. */
static void
node_history_check(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
                   const struct mu_status_resource *known)
{
    int32_t start;
    int32_t stop;

    if (!known) {
        return;
    }
    mu_history_active_range(known, &start, &stop);
    if (start < stop) {
        return;
    }
    for (int32_t i = start < 0 ? 0 : start; i < (int32_t)known->ops_count; i++) {
        struct past past = {
            .sched = sched, .resource = resource, .node = node, .op = &known->ops[i]};

        recorded_op_check(&past);
    }
}

static void
resource_check(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;
    const char *name = resource->known_as ? resource->known_as : resource->name;

    if (resource->config == MU_STATE_NONE || resource->is_removed) {
        return;
    }
    if (mu_bundle_needs_host_address(resource) && resource->replica->container->is_unassigned) {
        return; /* See mu_change_check_connection(). */
    }
    node_history_check(sched, resource, node, mu_history_find(status, name));
    if (strcmp(resource->id, name) != 0) {
        /* Histories of old number instances of all clones. */
        node_history_check(sched, resource, node, mu_history_find(status, resource->id));
    }
}

/* The agent has changed under the same id: the active resource is not the configured one, and its
 * history does not apply. */
static void
agent_change_schedule(struct mu_sched *sched, const struct mu_old_agent *old)
{
    struct mu_sched_resource *resource = old->resource;

    mu_fence_unfence_again(sched, resource, old->node, "its fence device was replaced");
    for (size_t i = 0; i < resource->running_on.count; i++) {
        if (resource->running_on.items[i] == old->node) {
            mu_explain_set_cause(sched,
                                 mu_action_of(sched, resource, MU_VERB_STOP, old->node, true),
                                 "its agent was changed");
            resource->is_start_pending = true;
            resource->is_outdated = true;
        }
    }
    mu_recurring_delete_history(sched, resource, old->node, true);
}

static void
removed_resource_failcount_clear(struct mu_sched *sched, struct mu_sched_resource *resource,
                                 uint32_t node)
{
    struct mu_sched_action *action = mu_change_schedule_failcount_clear(sched, resource, node);

    mu_explain_set_cause(sched, action, "it is no longer in the configuration");
    mu_order_before(sched, action, resource, MU_VERB_STOP, MU_ORDER_ORDERED);
}

/* Deletes the histories of removed resources. */
static void
removed_history_delete(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        if (node->replica && node->replica->instance &&
            strcmp(node->replica->instance->name, resource->name) == 0) {
            continue; /* The primitive of a removed replica has the name of the others. */
        }
        if (node->is_online && mu_failure_count(sched, resource, i, true, NULL) > 0) {
            removed_resource_failcount_clear(sched, resource, i);
        }
        if ((node->is_in_maintenance || mu_node_state_is_available(node)) &&
            mu_history_find(node->status, resource->name)) {
            mu_recurring_delete_history(sched, resource, i, true);
        }
    }
    /* A resource on its node can block the stop of a connection. Without the history, no later plan
     * would stop the connection. */
    if (mu_remote_has_reported_state(sched, resource)) {
        mu_order_ends(sched, mu_order_end(resource, MU_VERB_STOP),
                      mu_order_end(resource, MU_VERB_DELETE), MU_ORDER_UNRUNNABLE_BLOCKS);
    }
}

void
mu_change_check_all_resources(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];

        for (size_t j = 0; should_check_node(node) && j < node->running.count; j++) {
            resource_check(sched, node->running.items[j], i);
        }
    }
    for (size_t i = 0; i < sched->old_agents.count; i++) {
        const struct mu_old_agent *old = &sched->old_agents.items[i];

        if (should_check_node(&sched->nodes[old->node])) {
            agent_change_schedule(sched, old);
        }
    }
    for (size_t i = 0; sched->has_removed && i < sched->resources.count; i++) {
        if (sched->resources.items[i]->config == MU_STATE_NONE) {
            removed_history_delete(sched, sched->resources.items[i]);
        }
    }
}

void
mu_change_check_connection(struct mu_sched *sched, struct mu_sched_resource *connection)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_status_resource *known;

        if (!mu_state_has_node(connection->known, i) || !mu_state_is_well(&sched->nodes[i])) {
            continue;
        }
        if (mu_state_runs_on(connection, i) && should_check_node(&sched->nodes[i])) {
            resource_check(sched, connection, i);
        }
        known = mu_history_find(sched->nodes[i].status, connection->name);
        for (uint32_t k = 0; known && k < known->ops_count; k++) {
            const struct mu_status_op *op = &known->ops[k];

            if (op->is_failure &&
                (op->task == MU_OP_TASK_START || op->task == MU_OP_TASK_MONITOR) &&
                mu_change_classify_params(sched, connection, i, op) > MU_CHANGE_UNKNOWN) {
                mu_explain_blame_param_change(
                    sched, mu_change_schedule_failcount_clear(sched, connection, i), i, op);
            }
        }
    }
}

/* Keeps the recorded one of two equal texts: the histories of all nodes share
 * it, so that the next one is compared at a glance. */
static bool
text_equal_and_intern(const char *recorded, const char **configured)
{
    if (recorded == *configured) {
        return true;
    }
    if (!recorded || !*configured || strcmp(recorded, *configured) != 0) {
        return false;
    }
    *configured = recorded;
    return true;
}

void
mu_change_detect_new_agent(struct mu_sched *sched, struct mu_sched_resource *resource,
                           uint32_t node, const struct mu_status_resource *known)
{
    if (resource->is_removed && resource->config != MU_STATE_NONE) {
        /* For a surplus instance, any instance of its clone can delete the history. */
        resource = sched->by_config[resource->config];
    }
    if (!resource->is_removed &&
        (!text_equal_and_intern(known->class_name, &resource->class_name) ||
         !text_equal_and_intern(known->provider, &resource->provider) ||
         !text_equal_and_intern(known->type, &resource->type))) {
        *mu_vec_add(sched->arena, &sched->old_agents) =
            (struct mu_old_agent){.resource = resource, .node = node};
    }
}
