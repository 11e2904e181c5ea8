/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/history.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/discovery.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "model/inactive.h"
#include "model/names.h"
#include "model/stateless.h"
#include "sched/action.h"
#include "sched/active.h"
#include "sched/change.h"
#include "sched/explain.h"
#include "sched/failure.h"
#include "sched/fence.h"
#include "sched/history_order.h"
#include "sched/inactive_history.h"
#include "sched/location.h"
#include "sched/node_state.h"
#include "sched/recurring.h"
#include "sched/remote.h"
#include "sched/score.h"
#include "sched/setup.h"

void
mu_history_active_range(const struct mu_status_resource *known,
                        int32_t *ret_start, int32_t *ret_stop)
{
    int32_t start = -1;
    int32_t stop = -1;
    int32_t by_monitor = -1;
    int32_t by_role = -1;

    for (int32_t i = 0; i < (int32_t)known->ops_count; i++) {
        const struct mu_status_op *op = &known->ops[i];

        if (op->task == MU_OP_TASK_STOP && op->status == MU_OP_STATUS_DONE) {
            stop = i;
        } else if (op->task == MU_OP_TASK_START ||
                   op->task == MU_OP_TASK_MIGRATE_FROM) {
            start = i;
        } else if (by_monitor <= stop && op->task == MU_OP_TASK_MONITOR) {
            if (op->rc == MU_RC_OK || op->rc == MU_RC_PROMOTED) {
                by_monitor = i;
            }
        } else if (op->task == MU_OP_TASK_PROMOTE ||
                   op->task == MU_OP_TASK_DEMOTE) {
            by_role = i;
        }
    }
    if (start == -1) {
        start = by_role != -1 ? by_role : by_monitor;
    }
    *ret_start = start;
    *ret_stop = stop;
}

/* What is known so far while the history of one resource on one node is
 * replayed. */
struct mu_history {
    struct mu_sched *sched;
    struct mu_sched_resource *resource;
    uint32_t node;
    const struct mu_status_resource *known;
    const struct mu_status_op *op;
    enum mu_op_status status; /* Of 'op', corrected. */
    int32_t rc;               /* Likewise. */
    enum mu_answer answer;    /* The severest that still counts. */
    const struct mu_status_op *last_failure;
};

void
mu_history_set_active(struct mu_sched_resource *resource)
{
    struct mu_sched_resource *clone = mu_state_clone_of(resource);

    resource->role = clone && clone->traits->is_promotable ? MU_ROLE_UNPROMOTED
                                                           : MU_ROLE_STARTED;
}

/* Forces a stop on the node called 'target'. */
static void
migrate_stop_target(struct mu_sched *sched, struct mu_sched_resource *resource,
                    const char *target)
{
    uint32_t node = mu_state_find_node(sched, target);

    if (node != MU_STATE_NONE) {
        mu_explain_set_cause(
            sched, mu_action_of(sched, resource, MU_VERB_STOP, node, true),
            "it was migrating to this node when its source node was lost");
    }
}

static inline bool
op_is_probe(const struct mu_status_op *op)
{
    return op->key.interval_ms == 0 && op->task == MU_OP_TASK_MONITOR;
}

/* An operation that was under way when this was recorded, and is not known to
 * be in flight: it has begun, so it counts as done half. */
static void
op_pending(struct mu_history *history)
{
    struct mu_sched_resource *resource = history->resource;
    const struct mu_status_op *op = history->op;

    if (op->task == MU_OP_TASK_START) {
        /* Fencing ends that start. An instance that already runs elsewhere must not repeat it. */
        resource->is_start_pending |= !history->sched->nodes[history->node].is_unclean;
        mu_history_set_active(resource);
    } else if (op->task == MU_OP_TASK_PROMOTE) {
        resource->role = MU_ROLE_PROMOTED;
    } else if (op->task == MU_OP_TASK_MIGRATE_TO &&
               history->sched->nodes[history->node].is_unclean) {
        migrate_stop_target(history->sched, resource, op->migrate_target);
    } else if (op->task == MU_OP_TASK_MIGRATE_FROM && op->migrate_source &&
               resource->role <= MU_ROLE_STOPPED) {
        resource->pending_source = mu_state_find_node(history->sched, op->migrate_source);
    }
    if (!resource->pending_task && !op_is_probe(op)) {
        resource->pending_task = op->key.name;
        resource->pending_node = history->node;
    }
}

static struct mu_sched_action *
failcount_clear(struct mu_history *history, const char *why)
{
    struct mu_sched_action *action = mu_change_schedule_failcount_clear(
        history->sched, history->resource, history->node);

    mu_explain_set_cause(history->sched, action, why);
    if (history->resource->traits->reconnect_ms > 0 && history->sched->is_fencing_enabled &&
        history->resource->remote_node != MU_STATE_NONE) {
        mu_fence_before(history->sched, history->resource->remote_node, action);
    }
    return action;
}

/* Tells whether the operation failed with other parameters than those of today. That
 * of a stop says something of what still runs, and is not forgotten for that. */
static bool
parameters_changed(struct mu_history *history)
{
    enum mu_op_task task = history->op->task;

    if (task != MU_OP_TASK_START && task != MU_OP_TASK_MONITOR &&
        task != MU_OP_TASK_PROMOTE && task != MU_OP_TASK_DEMOTE) {
        return false;
    }
    return mu_change_classify_params(history->sched, history->resource, history->node,
                        history->op) > MU_CHANGE_UNKNOWN;
}

/* Without fencing, only another stop can remove the second instance of a stateless resource. */
static bool
is_stop_retry_due(const struct mu_history *history)
{
    struct mu_sched *sched = history->sched;
    struct mu_instant due = {0};

    if (history->op->task != MU_OP_TASK_STOP || !history->resource->traits->is_stateless ||
        !mu_stateless_retries_stop(sched->config, history->resource->config, sched->now_ms,
                                   sched->arena)) {
        return false;
    }
    for (uint32_t i = 0; i < history->known->ops_count; i++) {
        const struct mu_status_op *op = &history->known->ops[i];

        if (op->task == MU_OP_TASK_STOP && op->status != MU_OP_STATUS_PENDING &&
            op->rc != op->expected_rc && op->last_change_ms > due.ms) {
            due.ms = op->last_change_ms;
        }
    }
    due = mu_instant_after(due, MU_STATELESS_STOP_RETRY_MS);
    if (sched->now_ms < due.ms) {
        sched->next_change = mu_instant_min(sched->next_change, due);
    }
    return sched->now_ms >= due.ms;
}

/* The failure of a connection is what has its node fenced. */
static bool
awaits_fencing(const struct mu_history *history)
{
    const struct mu_sched_resource *resource = history->resource;
    const struct mu_sched_node *remote =
        resource->remote_node == MU_STATE_NONE ? NULL
                                               : &history->sched->nodes[resource->remote_node];

    return remote && !remote->is_live && !remote->status->is_fenced &&
           resource->traits->reconnect_ms > 0 && history->sched->is_fencing_enabled &&
           history->op->task == MU_OP_TASK_MONITOR && history->op->key.interval_ms > 0;
}

/* Tells whether the result is too old to count as a failure, and schedules
 * that the fail count is cleared when nothing speaks for it any more. */
static bool
failure_is_expired(struct mu_history *history)
{
    struct mu_sched *sched = history->sched;
    struct mu_sched_resource *resource = history->resource;
    const struct mu_status_op *op = history->op;
    bool is_expired = false;
    int32_t fresh_count = 0;

    if (resource->failure_timeout_ms > 0 && op->last_change_ms > 0) {
        is_expired = sched->now_ms >= op->last_change_ms + resource->failure_timeout_ms &&
                     !awaits_fencing(history);
        fresh_count =
            mu_failure_count(sched, resource, history->node, true, NULL);
        if (resource->failure_timeout_ms == 0) {
            is_expired = false; /* The failure blocks the resource. */
        } else if (!is_expired && op->rc != op->expected_rc && !awaits_fencing(history)) {
            sched->next_change = mu_instant_min(
                sched->next_change,
                mu_instant_after((struct mu_instant){op->last_change_ms},
                                 resource->failure_timeout_ms));
        }
    }
    if (is_expired &&
        mu_failure_count(sched, resource, history->node, false, NULL) > 0) {
        if (fresh_count == 0) {
            failcount_clear(history, "its failures have expired "
                                     "(failure-timeout)");
        } else {
            is_expired = false;
        }
    } else if (is_expired && op->is_failure && resource->traits->reconnect_ms > 0) {
        failcount_clear(history, "its reconnect_interval has passed");
    }
    if (!is_expired && op->is_failure && parameters_changed(history)) {
        mu_explain_blame_param_change(history->sched, failcount_clear(history, NULL),
                           history->node, op);
    }
    if (is_expired && op_is_probe(op) &&
        (op->rc == MU_RC_OK || op->rc == MU_RC_NOT_RUNNING ||
         op->rc == MU_RC_PROMOTED || op->rc == MU_RC_DEGRADED ||
         op->rc == MU_RC_DEGRADED_PROMOTED)) {
        is_expired = false; /* What a probe found does not get old. */
    }
    return is_expired;
}

/* An agent that is missing, or refuses its parameters, runs nothing. */
static bool
history_result_is_masked(const struct mu_history *history)
{
    return op_is_probe(history->op) &&
           (history->op->rc == MU_RC_NOT_INSTALLED ||
            history->op->rc == MU_RC_INVALID_PARAM ||
            history->op->status == MU_OP_STATUS_NOT_INSTALLED);
}

/* Exit codes that say that trying again here, or anywhere, is useless. */
static void
result_correct_hard(struct mu_history *history)
{
    switch (history->rc) {
    case MU_RC_NOT_CONFIGURED:
        history->status = MU_OP_STATUS_ERROR_FATAL;
        break;
    case MU_RC_UNIMPLEMENTED:
        if (history->op->key.interval_ms > 0) {
            history->status = MU_OP_STATUS_NOT_SUPPORTED;
            break;
        }
        history->status = MU_OP_STATUS_ERROR_HARD;
        break;
    case MU_RC_NOT_INSTALLED:
    case MU_RC_NO_PERMISSION:
    case MU_RC_INVALID_PARAM:
        if (history->op->task == MU_OP_TASK_STOP &&
            !mu_node_state_may_fence(history->sched, history->node) &&
            !is_stop_retry_due(history)) {
            /* Neither stopped nor to be fenced: nothing is left to try. */
            history->resource->is_managed = false;
            history->resource->is_blocked = true;
        }
        history->status = MU_OP_STATUS_ERROR_HARD;
        break;
    default:
        if (history->status == MU_OP_STATUS_DONE &&
            history->rc != history->op->expected_rc) {
            history->status = MU_OP_STATUS_ERROR;
        }
        break;
    }
}

/* Sets status and rc to what they mean, given what was expected. */
static void
history_result_correct(struct mu_history *history, bool is_expired)
{
    const struct mu_status_op *op = history->op;
    struct mu_sched_resource *resource = history->resource;

    if (history->rc == MU_RC_DEGRADED) {
        history->rc = MU_RC_OK;
    } else if (history->rc == MU_RC_DEGRADED_PROMOTED) {
        history->rc = MU_RC_PROMOTED;
    }
    if (history_result_is_masked(history)) {
        history->status = MU_OP_STATUS_DONE;
        history->rc = MU_RC_NOT_RUNNING;
        return;
    }
    if (history->status != MU_OP_STATUS_DONE &&
        history->status != MU_OP_STATUS_ERROR) {
        return; /* The executor knows best. */
    }
    history->status = op->expected_rc < 0 || history->rc == op->expected_rc
                          ? MU_OP_STATUS_DONE
                          : MU_OP_STATUS_ERROR;
    switch (history->rc) {
    case MU_RC_OK:
        if (op_is_probe(op) && op->expected_rc == MU_RC_NOT_RUNNING) {
            history->status = MU_OP_STATUS_DONE;
        }
        break;
    case MU_RC_NOT_RUNNING:
        if (op_is_probe(op) || op->expected_rc == history->rc ||
            !resource->is_managed) {
            history->status = MU_OP_STATUS_DONE;
            resource->role = MU_ROLE_STOPPED;
            resource->next_role = MU_ROLE_UNKNOWN;
            /* A start cancels the monitor of the stopped role, and the standby would return. */
            if (history->answer != MU_ANSWER_STANDBY || op->key.interval_ms == 0 ||
                (history->sched->flags & MU_SCHED_BARE)) {
                history->answer = MU_ANSWER_IGNORE;
            }
        }
        break;
    case MU_RC_PROMOTED:
        if (op_is_probe(op) && history->rc != op->expected_rc) {
            history->status = MU_OP_STATUS_DONE;
        }
        if (!is_expired || history->rc == op->expected_rc) {
            resource->role = MU_ROLE_PROMOTED;
        }
        break;
    case MU_RC_FAILED_PROMOTED:
        if (!is_expired || history->rc == op->expected_rc) {
            resource->role = MU_ROLE_PROMOTED;
        }
        history->status = MU_OP_STATUS_ERROR;
        break;
    default:
        result_correct_hard(history);
        break;
    }
}

/* Tells whether the operation has succeeded since it was set up: its own entry
 * holds what it reported last, that of its failure is kept beside it. */
static bool
has_recovered(const struct mu_history *history)
{
    const struct mu_status_op *failed = history->op;

    return MU_ANY(op, history->known->ops, history->known->ops_count,
                  op != failed && op->call_id >= failed->call_id &&
                      op->key.interval_ms == failed->key.interval_ms && op->rc == op->expected_rc &&
                      mu_text_equal(op->key.name, failed->key.name));
}

/* An agent that is missing cannot be started, and after a try could not be
 * stopped either: the node would be fenced for a misspelt name. */
static void
node_ban(struct mu_history *history)
{
    const struct mu_plan_reason missing = {.kind = MU_REASON_UNUSABLE,
                                           .op = history->op};
    struct mu_sched_resource *resource = history->resource;

    mu_score_give(history->sched,
                  resource->is_unique ? resource : mu_state_top(resource),
                  history->node, -MU_SCORE_INFINITY, &missing);
}

/* The nodes and records of one move. */
struct move {
    struct mu_sched *sched;
    const struct mu_status_op *op;
    const char *resource;
    const char *anonymous_id; /* Null unless its number is to be ignored. */
    uint32_t source; /* NONE: not known here. */
    uint32_t target;
};

static bool
move_read(const struct mu_history *history, struct move *move)
{
    *move = (struct move){
        .sched = history->sched,
        .op = history->op,
        .resource = history->known->id,
        .anonymous_id = history->resource->is_unique || (history->sched->flags & MU_SCHED_BARE)
                            ? NULL
                            : history->resource->name,
        .source =
            mu_state_find_node(history->sched, history->op->migrate_source),
        .target =
            mu_state_find_node(history->sched, history->op->migrate_target),
    };
    return history->op->migrate_source && history->op->migrate_target;
}

const struct mu_status_resource *
mu_history_find(const struct mu_status_node *node, const char *id)
{
    const struct mu_status_resource *all = node->resources;
    uint32_t at = MU_LOWER_BOUND(one, all, node->resources_count, strcmp(one->id, id) < 0);

    return at < node->resources_count && mu_text_equal(all[at].id, id) ? &all[at] : NULL;
}

/* An old history numbers the instances of an anonymous clone, on each node in its own way. */
static const struct mu_status_resource *
move_history_find(const struct move *move, uint32_t node)
{
    const struct mu_status_node *status;
    const struct mu_status_resource *known;

    if (node == MU_STATE_NONE) {
        return NULL;
    }
    status = move->sched->nodes[node].status;
    known = mu_history_find(status, move->resource);
    return known || !move->anonymous_id
               ? known
               : MU_FIND(one, status->resources, status->resources_count,
                         mu_text_is_instance(one->id, move->anonymous_id));
}

static bool
is_change(const struct mu_status_op *op)
{
    switch (op->task) {
    case MU_OP_TASK_START:
    case MU_OP_TASK_STOP:
    case MU_OP_TASK_PROMOTE:
    case MU_OP_TASK_DEMOTE:
    case MU_OP_TASK_MIGRATE_TO:
    case MU_OP_TASK_MIGRATE_FROM:
        return true;
    case MU_OP_TASK_MONITOR:
    case MU_OP_TASK_NOTIFY:
    case MU_OP_TASK_RELOAD_AGENT:
    case MU_OP_TASK_META_DATA:
    case MU_OP_TASK_OTHER:
        break;
    }
    return false;
}

static bool
has_newer_op(const struct move *move, uint32_t node,
             const struct mu_status_op *since, bool is_same_node)
{
    const struct mu_status_resource *known = move_history_find(move, node);

    return known && MU_ANY(op, known->ops, known->ops_count,
                           is_change(op) && mu_history_order_is_newer(op, since, is_same_node));
}

enum { RC_OK = 0, RC_NOT_RUNNING = 7, RC_UNKNOWN = 193 };

static const struct mu_status_op *
op_find(const struct move *move, uint32_t node, enum mu_op_task task,
        bool is_ok_only)
{
    const struct mu_status_resource *known = move_history_find(move, node);

    for (uint32_t i = 0; known && i < known->ops_count; i++) {
        const struct mu_status_op *op = &known->ops[i];

        if (op->task == task && op->migrate_source && op->migrate_target &&
            strcmp(op->migrate_source, move->op->migrate_source) == 0 &&
            strcmp(op->migrate_target, move->op->migrate_target) == 0 &&
            (!is_ok_only ||
             (op->rc == RC_OK && op->status == MU_OP_STATUS_DONE))) {
            return op;
        }
    }
    return NULL;
}

/* Anything newer that tells whether it is active there. */
static bool
has_newer_state(const struct move *move, uint32_t node,
                const struct mu_status_op *since, bool is_same_node)
{
    const struct mu_status_resource *known;

    if (has_newer_op(move, node, since, is_same_node)) {
        return true;
    }
    known = move_history_find(move, node);
    return known && MU_ANY(op, known->ops, known->ops_count,
                           op->task == MU_OP_TASK_MONITOR && op->rc == RC_NOT_RUNNING &&
                               mu_history_order_is_newer(op, since, is_same_node));
}

static void
dangling_add(struct mu_history *history)
{
    if (!history->resource->dangling) {
        history->resource->dangling = mu_arena_new(
            history->sched->arena, uint64_t, history->sched->words);
    }
    mu_state_add_node(history->resource->dangling, history->node);
}

static bool
is_online(const struct move *move, uint32_t node)
{
    return node != MU_STATE_NONE && move->sched->nodes[node].is_online;
}

/* The move cannot be trusted: recover, and do not move alive again. */
static void
fail(struct mu_history *history)
{
    history->resource->is_failed = true;
    history->resource->may_not_migrate = true;
}

static bool
is_unknown_on(const struct move *move, uint32_t node)
{
    const struct mu_status_resource *known = move_history_find(move, node);

    return !known || MU_ALL(op, known->ops, known->ops_count, op->rc == RC_UNKNOWN);
}

/* Returns whether a node without a history of 'resource' is going to probe it. Otherwise, a plan
 * between the two halves of a migration would repeat the first. */
static bool
awaits_probe(const struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_status_inactive *set = mu_inactive_find(sched->status, resource->name);

    if (mu_remote_has_reported_state(sched, resource)) {
        return false;
    }
    return (sched->flags & MU_SCHED_BARE) || resource->config == MU_STATE_NONE ||
           !((set && mu_node_set_has(&set->nodes, node)) || resource->container ||
             !sched->options->enable_startup_probes || sched->nodes[node].is_guest ||
             !sched->nodes[node].discovers ||
             mu_discovery_is_limited(sched->config, resource->config));
}

/* Conclusions from a migrate_to that worked. */
static void
migrate_read_to_done(struct mu_history *history)
{
    struct mu_sched_resource *resource = history->resource;
    struct move move;
    const struct mu_status_op *from;
    bool is_source_newer;
    bool is_target_newer;
    bool is_active_on_target;

    if (!move_read(history, &move)) {
        return;
    }
    is_source_newer = has_newer_op(&move, move.source, move.op, true);
    from = op_find(&move, move.target, MU_OP_TASK_MIGRATE_FROM, false);
    if (from && is_source_newer) {
        return; /* Something has happened since. */
    }
    is_target_newer = has_newer_state(&move, move.target, from ? from : move.op,
                                      from != NULL);
    if (is_source_newer && is_target_newer) {
        return;
    }
    if (from && from->rc == RC_OK && from->status == MU_OP_STATUS_DONE) {
        /* Only the stop on the source is missing. */
        resource->role = MU_ROLE_STOPPED;
        dangling_add(history);
        return;
    }
    resource->role = MU_ROLE_STARTED;
    is_active_on_target = !is_target_newer && is_online(&move, move.target);
    if (from && from->status != MU_OP_STATUS_PENDING) {
        if (is_active_on_target) {
            mu_active_add(history->sched, resource, move.target, true);
        } else {
            fail(history);
        }
        return;
    }
    if (is_online(&move, move.target) && is_unknown_on(&move, move.target) &&
        awaits_probe(history->sched, resource, move.target)) {
        return; /* A probe will tell. */
    }
    if (is_active_on_target) {
        mu_active_add(history->sched, resource, move.target, false);
        if (is_online(&move, move.source)) {
            resource->migrate_source = move.source;
            resource->migrate_target = move.target;
        }
    } else if (!is_source_newer) {
        fail(history);
    }
}

/* Later success makes up for mild failures. */
static void
failure_clear(struct mu_history *history)
{
    switch (history->answer) {
    case MU_ANSWER_STOP:
    case MU_ANSWER_BAN:
    case MU_ANSWER_FENCE:
    case MU_ANSWER_STANDBY:
        break;
    case MU_ANSWER_RESET_REMOTE:
        if (history->resource->traits->reconnect_ms == 0) {
            history->answer = MU_ANSWER_IGNORE;
            history->resource->next_role = MU_ROLE_UNKNOWN;
        }
        break;
    case MU_ANSWER_RESTART_CONTAINER:
    case MU_ANSWER_IGNORE:
    case MU_ANSWER_DEMOTE:
    case MU_ANSWER_RESTART:
    case MU_ANSWER_BLOCK:
        history->answer = MU_ANSWER_IGNORE;
        history->resource->next_role = MU_ROLE_UNKNOWN;
        break;
    }
}

/* Returns whether the instance is known to have started since its last failure. */
static bool
has_restarted(const struct mu_history *history)
{
    const struct mu_status_op *failure = history->last_failure;
    const struct mu_status_node *node = history->sched->nodes[history->node].status;
    const struct mu_failure_mark series = mu_failure_mark_find(
        node->attributes, node->attributes_count, MU_MARK_SERIES, history->known->id);

    if (failure->key.interval_ms > 0 && failure->expected_rc == MU_RC_OK &&
        history->resource->role != MU_ROLE_PROMOTED) {
        return true; /* It failed while unpromoted, so the demote is not part of the recovery. */
    }
    if (failure->key.interval_ms == 0 && failure->task != MU_OP_TASK_PROMOTE &&
        failure->task != MU_OP_TASK_DEMOTE) {
        return false;
    }
    /* The fail count expires with the series. */
    return series.count > 0 ? series.is_here
                            : mu_failure_count(history->sched, history->resource, history->node,
                                               false, NULL) == 0;
}

/* A demote replaces the start that has recovered a failure, which then counts again in Pacemaker.
 * With a failure-backoff it does not. Nor does it during a promotion: Pacemaker would plan only
 * after the result, which clears the failure. */
static bool
was_recovered_before_demote(const struct mu_history *history)
{
    const struct mu_sched *sched = history->sched;
    const uint32_t config = history->resource->config;

    if (history->answer != MU_ANSWER_RESTART || !history->last_failure || config == MU_STATE_NONE) {
        return false;
    }
    return (mu_failure_backoff_ms(sched->config, config, sched->now_ms) > 0 &&
            has_restarted(history)) ||
           MU_ANY(one, sched->status->flights, sched->status->flights_count,
                  one->node == history->node && one->op.resource &&
                      strcmp(one->op.resource, history->known->id) == 0 &&
                      mu_action_verb_of(one->op.name) == MU_VERB_PROMOTE);
}

/* A migrate_to also replaces that start. Pacemaker would not plan during the migrate_from. */
static bool
was_recovered_before_migration(const struct mu_history *history)
{
    const struct mu_status *status = history->sched->status;

    return history->answer == MU_ANSWER_RESTART &&
           MU_ANY(one, status->flights, status->flights_count,
                  one->op.resource && strcmp(one->op.resource, history->known->id) == 0 &&
                      mu_action_verb_of(one->op.name) == MU_VERB_MIGRATE_FROM);
}

static void
op_done(struct mu_history *history, int32_t rc)
{
    struct mu_sched_resource *resource = history->resource;
    const struct mu_status_op *op = history->op;
    bool is_clear = false;

    if (rc == MU_RC_NOT_INSTALLED || history_result_is_masked(history)) {
        resource->role = MU_ROLE_STOPPED;
    } else if (rc == MU_RC_NOT_RUNNING) {
        is_clear = true;
    } else if (op->task == MU_OP_TASK_MONITOR) {
        is_clear = history->last_failure &&
                   history->last_failure->task == op->task &&
                   history->last_failure->key.interval_ms == op->key.interval_ms;
        if (resource->role < MU_ROLE_STARTED) {
            mu_history_set_active(resource);
        }
    } else if (op->task == MU_OP_TASK_START) {
        resource->role = MU_ROLE_STARTED;
        is_clear = true;
    } else if (op->task == MU_OP_TASK_STOP) {
        resource->role = MU_ROLE_STOPPED;
        is_clear = true;
        if (resource->pending_node == history->node) {
            /* What was pending before is over, like a leftover monitor. */
            resource->pending_task = NULL;
            resource->pending_node = MU_STATE_NONE;
        }
    } else if (op->task == MU_OP_TASK_PROMOTE) {
        resource->role = MU_ROLE_PROMOTED;
        is_clear = true;
    } else if (op->task == MU_OP_TASK_DEMOTE) {
        is_clear = history->answer == MU_ANSWER_DEMOTE || was_recovered_before_demote(history);
        resource->role = MU_ROLE_UNPROMOTED;
    } else if (op->task == MU_OP_TASK_MIGRATE_FROM) {
        resource->role = MU_ROLE_STARTED;
        is_clear = true;
    } else if (op->task == MU_OP_TASK_MIGRATE_TO) {
        migrate_read_to_done(history);
        is_clear = was_recovered_before_migration(history);
    } else if (resource->role < MU_ROLE_STARTED) {
        mu_history_set_active(resource);
    }
    if (is_clear) {
        failure_clear(history);
    }
}

/* Conclusions from a migrate_to that failed. */
static void
migrate_read_to_failed(struct mu_history *history)
{
    struct move move;
    const struct mu_status_op *from;

    if (!move_read(history, &move)) {
        return;
    }
    history->resource->role = MU_ROLE_STARTED;
    from = op_find(&move, move.target, MU_OP_TASK_MIGRATE_FROM, true);
    if (!is_unknown_on(&move, move.target) &&
        !has_newer_state(&move, move.target, from ? from : move.op,
                         from != NULL)) {
        if (is_online(&move, move.target)) {
            mu_active_add(history->sched, history->resource,
                          move.target, false);
        }
    } else if (!has_newer_op(&move, move.source, move.op, true)) {
        dangling_add(history);
    }
}

/* Conclusions from a migrate_from that failed. */
static void
migrate_read_from_failed(struct mu_history *history)
{
    struct move move;
    const struct mu_status_op *to;

    if (!move_read(history, &move)) {
        return;
    }
    history->resource->role = MU_ROLE_STARTED;
    to = op_find(&move, move.source, MU_OP_TASK_MIGRATE_TO, true);
    if (to && !history->resource->is_unique && has_newer_state(&move, move.target, move.op, true)) {
        return; /* The source's own history counts it, as another instance. */
    }
    if (!is_unknown_on(&move, move.source) &&
        !has_newer_state(&move, move.source, to ? to : move.op, to != NULL) &&
        is_online(&move, move.source)) {
        mu_active_add(history->sched, history->resource, move.source,
                      true);
    }
}

static void
failed_promotable(struct mu_history *history, enum mu_answer answer)
{
    struct mu_sched_resource *resource = history->resource;

    if (history->op->task == MU_OP_TASK_PROMOTE) {
        resource->role = MU_ROLE_PROMOTED;
    } else if (answer == MU_ANSWER_BLOCK) {
        resource->role = MU_ROLE_PROMOTED;
        resource->next_role = MU_ROLE_STOPPED;
    } else if (history->rc == MU_RC_NOT_RUNNING) {
        resource->role = MU_ROLE_STOPPED;
    } else {
        /* It will be stopped; any promotion comes after that. */
        resource->role = MU_ROLE_UNPROMOTED;
    }
}

static void
failure_note(struct mu_history *history, enum mu_answer answer)
{
    const struct mu_plan_reason stop_failed = {.kind = MU_REASON_STOP_FAILED,
                                               .op = history->op};
    struct mu_sched_resource *resource = history->resource;
    const struct mu_status_op *op = history->op;

    history->last_failure = op;
    if (answer > history->answer) {
        history->answer = answer;
    }
    if (op->task == MU_OP_TASK_STOP) {
        mu_score_give(history->sched, resource, history->node,
                      -MU_SCORE_INFINITY, &stop_failed);
    } else if (op->task == MU_OP_TASK_MIGRATE_TO) {
        migrate_read_to_failed(history);
    } else if (op->task == MU_OP_TASK_MIGRATE_FROM) {
        migrate_read_from_failed(history);
    } else if (op->task == MU_OP_TASK_PROMOTE ||
               op->task == MU_OP_TASK_DEMOTE) {
        failed_promotable(history, answer);
    }
    if (op_is_probe(op) && history->rc == MU_RC_NOT_INSTALLED) {
        resource->role = MU_ROLE_STOPPED;
    } else if (resource->role < MU_ROLE_STARTED) {
        mu_history_set_active(resource);
    }
    if (answer == MU_ANSWER_STOP ||
        (answer == MU_ANSWER_RESET_REMOTE && resource->traits->reconnect_ms > 0)) {
        struct mu_sched_resource *clone = mu_state_clone_of(resource);

        if (resource->next_role < MU_ROLE_STOPPED) {
            resource->next_role = MU_ROLE_STOPPED;
        }
        mu_score_ban(
            history->sched, clone && !resource->is_unique ? clone : resource,
            &(struct mu_plan_reason){.kind = MU_REASON_ON_FAIL_STOP, .op = op});
    } else if (op->task == MU_OP_TASK_PROMOTE &&
               resource->next_role < MU_ROLE_UNPROMOTED) {
        resource->next_role = MU_ROLE_UNPROMOTED;
    }
}

/* Returns whether 'other' has stopped or restarted since the operation that is replayed. The stop
 * that ends a live migration does not count, because 'other' is then active without a new start. */
static bool
has_cycled_since(const struct mu_history *history, const struct mu_sched_resource *other)
{
    bool has_cycled = false;

    for (uint32_t i = 0; i < history->sched->nodes_count; i++) {
        const struct mu_status_resource *known =
            mu_history_find(history->sched->nodes[i].status, other->name);
        const bool is_here = i == history->node;
        int32_t start = -1;
        int32_t stop = -1;

        if (known) {
            mu_history_active_range(known, &start, &stop);
        }
        if (start > stop) {
            if (known->ops[start].task != MU_OP_TASK_START ||
                !mu_history_order_is_newer(&known->ops[start], history->op, is_here)) {
                return false;
            }
            has_cycled = true;
        } else if (stop >= 0) {
            has_cycled |=
                known->ops[stop].rc == MU_RC_OK && mu_history_order_is_newer(&known->ops[stop], history->op, is_here);
        }
    }
    return has_cycled;
}

static void
op_failed(struct mu_history *history)
{
    const struct mu_plan_reason hard = {.kind = MU_REASON_UNUSABLE,
                                        .op = history->op};
    const struct mu_plan_reason fatal = {.kind = MU_REASON_MISCONFIGURED,
                                         .op = history->op};
    struct mu_sched *sched = history->sched;
    struct mu_sched_resource *resource = history->resource;
    const struct mu_sched_node *node = &sched->nodes[history->node];
    struct mu_sched_resource *banned =
        resource->is_unique || resource->traits->is_start_blocked ? resource : mu_state_top(resource);
    enum mu_answer answer =
        mu_failure_choose_recovery(sched, resource, history->node, history->op);

    /* A new resource costs no node. For its failed stop, the replicas decide that with a block. */
    if (answer == MU_ANSWER_FENCE && history->known->is_unproven &&
        history->op->task != MU_OP_TASK_STOP) {
        answer = MU_ANSWER_RESTART;
    }
    if (answer == MU_ANSWER_BLOCK && is_stop_retry_due(history)) {
        answer = MU_ANSWER_RESTART;
    }
    if (history->status == MU_OP_STATUS_NOT_INSTALLED) {
        /* A missing agent is never ignored, so such a stop would be repeated without end. */
        if (answer == MU_ANSWER_IGNORE && history->op->task == MU_OP_TASK_STOP &&
            !(sched->flags & MU_SCHED_BARE)) {
            answer = MU_ANSWER_BLOCK;
        }
        if (answer == MU_ANSWER_IGNORE) {
            history->answer = MU_ANSWER_BAN;
        }
        mu_score_give(sched, banned, history->node, -MU_SCORE_INFINITY, &hard);
        failure_note(history, answer);
        return;
    }
    if (history->status == MU_OP_STATUS_NOT_CONNECTED && node->connection &&
        node->connection->is_managed && !node->is_live &&
        !has_cycled_since(history, node->connection)) {
        node->connection->is_failed = true;
    }
    if (answer == MU_ANSWER_RESTART_CONTAINER && history->op->task == MU_OP_TASK_STOP) {
        op_done(history, history->op->expected_rc); /* The container's stop will see to it. */
        mu_failure_ignore(sched, resource, history->node);
        /* Nothing replaces the failure if the resource does not start on this node again. */
        if (history->answer <= MU_ANSWER_RESTART &&
            !has_cycled_since(history, resource->container)) {
            history->answer = answer;
        }
        return;
    }
    if (answer == MU_ANSWER_IGNORE) {
        /* What a probe could not rule out runs, as after any monitor that is ignored. */
        op_done(history, op_is_probe(history->op) ? MU_RC_OK : history->op->expected_rc);
        mu_failure_ignore(sched, resource, history->node);
        return;
    }
    failure_note(history, answer);
    if (history->status == MU_OP_STATUS_ERROR_HARD) {
        mu_score_give(sched, banned, history->node, -MU_SCORE_INFINITY, &hard);
    } else if (history->status == MU_OP_STATUS_ERROR_FATAL) {
        mu_score_give(sched, banned, MU_STATE_NONE, -MU_SCORE_INFINITY, &fatal);
    }
}

/* Returns whether the resource is probed on this node if its state is unknown there. */
static bool
can_be_probed(const struct mu_history *history)
{
    const struct mu_sched *sched = history->sched;
    const struct mu_sched_resource *resource = history->resource;
    const struct mu_sched_node *node = &sched->nodes[history->node];

    return !resource->is_removed && !resource->container && sched->options->enable_startup_probes &&
           node->discovers &&
           !mu_discovery_forbids_probe(&(struct mu_params_context){.config = sched->config,
                                                                   .resource = resource->config,
                                                                   .node = node->status,
                                                                   .now_ms = sched->now_ms});
}

/* Pacemaker forgets a failed action when it expires, and relies on a probe. Where no probe follows,
 * the resource might still be active, so it is recovered as it would have been before the expiry. */
static void
expired_action_replay(struct mu_history *history)
{
    struct mu_sched *sched = history->sched;
    struct mu_sched_resource *resource = history->resource;
    const struct mu_status_op *op = history->op;

    if ((sched->flags & MU_SCHED_BARE) || op->is_failure || resource->is_connection ||
        !sched->nodes[history->node].is_online || history_result_is_masked(history) ||
        can_be_probed(history)) {
        return;
    }
    if (mu_failure_choose_recovery(sched, resource, history->node, op) == MU_ANSWER_IGNORE) {
        op_done(history, op_is_probe(op) ? MU_RC_OK : op->expected_rc);
        return;
    }
    if (op->rc == MU_RC_FAILED_PROMOTED) {
        resource->role = MU_ROLE_PROMOTED;
    }
    failure_note(history, MU_ANSWER_RESTART);
}

static void
op_replay(struct mu_history *history)
{
    const struct mu_status_op *op = history->op;
    bool is_expired;
    uint64_t key;

    if (op->task == MU_OP_TASK_NOTIFY || op->task == MU_OP_TASK_META_DATA) {
        return;
    }
    history->status = op->status;
    history->rc = op->rc;
    /* Only a stop can succeed where the resource does not run, or its agent is missing. */
    history->resource->may_not_migrate |= op->is_presumed;
    history->resource->is_presumed |= op->is_presumed;
    if (op->status == MU_OP_STATUS_PENDING) {
        op_pending(history);
        return;
    }
    if (op->status == MU_OP_STATUS_CANCELLED) {
        return;
    }
    is_expired =
        op->status != MU_OP_STATUS_NOT_INSTALLED && failure_is_expired(history);
    if (is_expired && op->key.interval_ms == 0 && op->rc != op->expected_rc) {
        expired_action_replay(history);
        return;
    }
    history_result_correct(history, is_expired);
    if (is_expired && history->rc != op->expected_rc &&
        history->sched->nodes[history->node].is_online &&
        !history->sched->nodes[history->node].is_unclean) {
        if (op->digest_all && !has_recovered(history) &&
            mu_recurring_key(history->sched, op->key.name, op->key.interval_ms, &key)) {
            /* The monitor would not report the same result again: set it up
             * anew. */
            mu_action_get(history->sched, history->resource, key, history->node,
                          false)
                ->flags |= MU_FLAG_RESCHEDULE;
        }
        return;
    }
    if (history->status == MU_OP_STATUS_DONE) {
        if (history_result_is_masked(history)) {
            node_ban(history);
        }
        op_done(history, history->rc);
        return;
    }
    op_failed(history);
}

static bool
has_recurring(const struct mu_status_resource *known)
{
    return MU_ANY(op, known->ops, known->ops_count, op->key.interval_ms != 0);
}

/* Makes recurring monitors that run known as actions that need not be done
 * again. */
static void
recurring_note(struct mu_history *history)
{
    int32_t start;
    int32_t stop;
    uint64_t key;

    if (!history->sched->nodes[history->node].is_online ||
        !has_recurring(history->known)) {
        return;
    }
    mu_history_active_range(history->known, &start, &stop);
    for (int32_t i = 0; i < (int32_t)history->known->ops_count; i++) {
        const struct mu_status_op *op = &history->known->ops[i];

        if ((start < stop && i <= stop) || i < start || op->key.interval_ms == 0 ||
            op->status == MU_OP_STATUS_PENDING ||
            !mu_recurring_key(history->sched, op->key.name, op->key.interval_ms,
                              &key)) {
            continue;
        }
        (void)mu_action_get(history->sched, history->resource, key,
                            history->node, false);
    }
}

static void
answer_apply(struct mu_history *history, enum mu_answer answer)
{
    struct mu_sched *sched = history->sched;
    struct mu_sched_resource *resource = history->resource;
    struct mu_sched_node *node = &sched->nodes[history->node];

    switch (answer) {
    case MU_ANSWER_IGNORE:
        break;
    case MU_ANSWER_FENCE:
        mu_node_state_set_failed(sched, history->node, resource->id,
                                 mu_names_failure(sched->arena, history->last_failure));
        break;
    case MU_ANSWER_STANDBY:
        node->is_standby = true;
        node->is_standby_on_fail = true;
        node->standby_cause = mu_text_make(
            sched->arena, "%s failed there: %s", resource->id,
            mu_names_failure(sched->arena, history->last_failure));
        break;
    case MU_ANSWER_BLOCK:
        mu_active_block(resource);
        break;
    case MU_ANSWER_BAN:
        mu_score_give(sched, resource, history->node, -MU_SCORE_INFINITY,
                      &(struct mu_plan_reason){.kind = MU_REASON_FAILED,
                                               .op = history->last_failure});
        break;
    case MU_ANSWER_STOP:
        resource->next_role = MU_ROLE_STOPPED;
        break;
    case MU_ANSWER_RESTART:
        if (resource->role > MU_ROLE_STOPPED) {
            resource->is_failed = true;
            (void)mu_action_of(sched, resource, MU_VERB_STOP, history->node,
                               true);
        }
        break;
    case MU_ANSWER_RESET_REMOTE:
        resource->is_failed = true;
        mu_remote_schedule_fencing(sched, resource);
        if (resource->role > MU_ROLE_STOPPED) {
            (void)mu_action_of(sched, resource, MU_VERB_STOP, history->node, true);
        }
        break;
    case MU_ANSWER_RESTART_CONTAINER:
        resource->is_failed = true;
        resource->container->must_restart = true;
        break;
    case MU_ANSWER_DEMOTE:
        resource->is_failed = true;
        resource->is_demote_on_fail = true;
        mu_explain_set_cause(sched,
                             mu_action_of(sched, resource, MU_VERB_DEMOTE, history->node, true),
                             mu_names_failure(sched->arena, history->last_failure));
        break;
    }
}

static void
active_apply(struct mu_history *history, enum mu_answer answer)
{
    struct mu_sched_resource *resource = history->resource;

    mu_active_add(history->sched, resource, history->node,
                  history->answer != MU_ANSWER_IGNORE);
    if (answer != MU_ANSWER_IGNORE) {
        resource->is_failed = true;
        resource->failed_op = history->last_failure;
        resource->has_fence_failure |= answer == MU_ANSWER_FENCE;
        resource->has_other_failure |= answer != MU_ANSWER_FENCE;
    } else if (history->answer == MU_ANSWER_BLOCK && resource->next_role == MU_ROLE_STOPPED) {
        resource->failed_op = history->last_failure; /* It decides the role despite the fencing. */
    }
    if (answer != MU_ANSWER_IGNORE && answer != MU_ANSWER_DEMOTE &&
        answer != MU_ANSWER_BLOCK) {
        resource->is_demote_on_fail = false;
    }
}

/* 'resource' is recorded as active on a node that is offline. */
static void
stranded_apply(struct mu_sched *sched, struct mu_sched_resource *resource,
               struct mu_sched_node *node)
{
    if (node->is_guest) {
        resource->is_failed = true;
    } else if (!sched->is_fencing_enabled) {
        return;
    } else if (node->connection && !node->connection->is_failed && !node->is_live) {
        node->is_unseen = true; /* It is not fenced if its connection can be restored. */
    }
    mu_node_state_set_unclean(
        sched, node->index,
        mu_text_make(sched->arena, "%s might be active on the node", resource->id));
}

/* Draws the conclusions once all operations were replayed. */
static void
state_apply(struct mu_history *history)
{
    struct mu_sched *sched = history->sched;
    struct mu_sched_resource *resource = history->resource;
    struct mu_sched_node *node = &sched->nodes[history->node];
    enum mu_answer answer = history->answer;

    if (resource->role != MU_ROLE_UNKNOWN) {
        mu_active_add_known(resource, history->node);
    }
    if (resource->role > MU_ROLE_STOPPED && !node->is_online &&
        !node->is_in_maintenance && resource->is_managed) {
        stranded_apply(sched, resource, node);
    }
    if (node->is_unclean) {
        answer = MU_ANSWER_IGNORE; /* Fencing deals with everything. */
    }
    answer_apply(history, answer);
    if (resource->role > MU_ROLE_STOPPED) {
        active_apply(history, answer);
    } else {
        MU_ACTION_FOREACH (stop, resource, mu_key(MU_VERB_STOP), history->node) {
            if (stop->node == history->node) {
                stop->flags |= MU_FLAG_OPTIONAL;
            }
        }
    }
    if (resource->is_failed && resource->remote_node != MU_STATE_NONE &&
        sched->nodes[resource->remote_node].is_unclean) {
        sched->nodes[resource->remote_node].is_unseen = false; /* A new attempt does not save it. */
    }
    if (resource->role == MU_ROLE_STOPPED &&
        resource->migrate_source == history->node &&
        resource->migrate_target != MU_STATE_NONE) {
        resource->role = MU_ROLE_STARTED;
    }
}

static void
target_role_apply(struct mu_sched_resource *resource)
{
    enum mu_role wanted = resource->traits->target_role;

    if (wanted == MU_ROLE_UNKNOWN) {
        return;
    }
    if (wanted > MU_ROLE_STARTED) {
        struct mu_sched_resource *clone = mu_state_clone_of(resource);

        if (clone && clone->traits->is_promotable) {
            if (wanted == MU_ROLE_PROMOTED) {
                return; /* What happens anyway. */
            }
        } else {
            return; /* Only promotable clones have such roles. */
        }
    }
    if (resource->next_role == MU_ROLE_UNKNOWN ||
        wanted < resource->next_role) {
        resource->next_role = wanted;
        resource->is_target_stopped = wanted == MU_ROLE_STOPPED;
    }
}

/* Tells whether 'known', of which the plan has no resource, is not to be stopped for that. */
static bool
is_left_alone(const struct mu_sched *sched, const struct mu_status_resource *known)
{
    uint32_t config = mu_config_find_primitive(sched->config, known->id);

    return config != MU_CONFIG_NONE && !sched->by_config[config];
}

static bool
is_written_off(const struct mu_sched_resource *resource, const struct mu_sched_node *node)
{
    return resource->traits->is_stateless && resource->is_managed &&
           (node->is_unclean || (node->is_shutting_down && node->is_expected_up)) &&
           !node->is_online && !node->is_remote && !node->is_in_maintenance;
}

/* After a successful retry, the failed stop must not keep the node from taking over. A clearing
 * would also lift the bans of other failures, so those are left to the administrator. */
static void
retried_stop_clear(struct mu_history *history)
{
    struct mu_sched *sched = history->sched;
    const struct mu_sched_resource *resource = history->resource;
    const struct mu_sched_node *node = &sched->nodes[history->node];
    const char *stops;

    if (!resource->traits->is_stateless || resource->role != MU_ROLE_STOPPED ||
        !resource->is_managed || !node->is_online || node->is_unclean || !history->last_failure ||
        history->last_failure->task != MU_OP_TASK_STOP ||
        !mu_stateless_retries_stop(sched->config, resource->config, sched->now_ms, sched->arena)) {
        return;
    }
    stops = mu_failcount_name(sched->arena, &(struct mu_op){history->known->id, "stop", 0});
    if (!MU_ANY(one, node->status->attributes, node->status->attributes_count,
                one->value && strncmp(one->name, stops, strcspn(stops, "#") + 1) == 0 &&
                    strcmp(one->name, stops) != 0)) {
        failcount_clear(history, "the retry of its stop has succeeded");
    }
}

/* The record of a connection stays with its node until that is empty or lost, even if a service has
 * taken the ID. Returns null for the first record of a removed resource. */
static struct mu_sched_resource *
record_owner_find(struct mu_sched *sched, uint32_t node, uint32_t at)
{
    const struct mu_status_resource *known = &sched->nodes[node].status->resources[at];
    const uint32_t index =
        sched->has_remote && mu_config_is_connection(known->provider, known->type)
            ? mu_state_find_node(sched, known->id)
            : MU_STATE_NONE;
    const struct mu_sched_node *remote = index != MU_STATE_NONE ? &sched->nodes[index] : NULL;

    if (remote && remote->is_live && sched->options->stop_removed_resources &&
        (remote->status->remote_state == MU_REMOTE_STATE_ONLINE || remote->status->is_orphaned)) {
        return remote->connection;
    }
    return mu_setup_find_known(sched, node, known, at);
}

static void
resource_replay(struct mu_sched *sched, uint32_t node, uint32_t at)
{
    const struct mu_status_resource *known =
        &sched->nodes[node].status->resources[at];
    struct mu_history history = {.sched = sched, .node = node, .known = known};
    enum mu_role saved_role;

    if (known->ops_count == 0 && known->shutdown_lock_ms == 0) {
        return;
    }
    history.resource = record_owner_find(sched, node, at);
    if (!history.resource) {
        if (known->ops_count == 0 || is_left_alone(sched, known)) {
            return;
        }
        history.resource = mu_setup_removed(sched, known);
        mu_remote_link_removed(sched, history.resource, known);
    }
    if (mu_remote_is_cut_off(sched, history.resource, &sched->nodes[node])) {
        return;
    }
    if (is_written_off(history.resource, &sched->nodes[node])) {
        if (!sched->nodes[node].is_unclean) {
            stranded_apply(sched, history.resource, &sched->nodes[node]);
        }
        return;
    }
    if (sched->options->shutdown_lock && known->shutdown_lock_ms != 0) {
        mu_location_read_lock(sched, node, history.resource, known);
    }
    if (known->is_blocked && known->ops_count > 0) {
        mu_active_add_known(history.resource, node);
        return;
    }
    if (mu_inactive_history_replay(sched, history.resource)) {
        target_role_apply(history.resource);
    }
    saved_role = history.resource->role;
    history.resource->role = MU_ROLE_UNKNOWN;
    for (uint32_t i = 0; i < known->ops_count; i++) {
        history.op = &known->ops[i];
        op_replay(&history);
    }
    retried_stop_clear(&history);
    recurring_note(&history);
    mu_change_detect_new_agent(sched, history.resource, node, known);
    state_apply(&history);
    target_role_apply(history.resource);
    if (saved_role > history.resource->role) {
        history.resource->role = saved_role;
    }
}

static void
node_replay(struct mu_sched *sched, uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;
    const uint32_t *order = mu_history_order_records(sched->arena, status);

    for (uint32_t i = 0; i < status->resources_count; i++) {
        resource_replay(sched, node, order[i]);
    }
    if (sched->status->inactive_count > 0) {
        mu_node_set_add(&sched->replayed, node);
    }
}

/* Replays the nodes of 'order' that can be judged by now; with 'is_last' all that are left.
 * Returns whether there were any. */
static bool
nodes_replay(struct mu_sched *sched, uint32_t *order, bool is_last)
{
    bool is_any = false;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_node *node = order[i] == MU_STATE_NONE ? NULL : &sched->nodes[order[i]];

        if (!node || (!node->status->is_seen && !node->is_live)) {
            continue;
        }
        if (node->is_remote) {
            /* A live cluster has the whole history of a connection read before its node. */
            bool is_due = is_last ? sched->is_fencing_enabled || node->is_live
                                  : !node->is_live && mu_remote_can_evaluate_node(sched, node);

            if (!is_due || !sched->has_remote) {
                continue;
            }
            mu_remote_evaluate_node(sched, node);
        } else if (!node->is_online && !sched->is_fencing_enabled &&
                   !sched->options->shutdown_lock) {
            continue; /* Without fencing a node that is down runs nothing. */
        }
        node_replay(sched, order[i]);
        order[i] = MU_STATE_NONE;
        is_any = true;
    }
    return is_any;
}

static int
listed_cmp(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

void
mu_history_run(struct mu_sched *sched)
{
    uint64_t *keys = mu_arena_new(sched->arena, uint64_t, sched->nodes_count + 1);
    uint32_t *order = mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1);

    /* The containers of a live cluster's guests may be on machines, so guests come last. */
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        keys[i] = (uint64_t)(node->is_live && node->is_guest) << 63 |
                  (uint64_t)node->status->listed << 24 | i;
    }
    qsort(keys, sched->nodes_count, sizeof(*keys), listed_cmp);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        order[i] = (uint32_t)(keys[i] & 0xffffff);
    }
    mu_inactive_history_attach(sched);
    mu_remote_presume_node_states(sched);
    while (nodes_replay(sched, order, false) && sched->has_remote) {
    }
    (void)nodes_replay(sched, order, true);
    /* What no history speaks of still has a wanted role. */
    for (size_t i = 0; i < sched->resources.count; i++) {
        (void)mu_inactive_history_replay(sched, sched->resources.items[i]);
        target_role_apply(sched->resources.items[i]);
    }
    mu_remote_finalize_node_states(sched);
}
