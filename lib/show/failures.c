/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/failures.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "explain/why.h"
#include "health/hold_time.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "model/health_check.h"
#include "model/lookup.h"
#include "model/names.h"
#include "model/stateless.h"
#include "replica/evidence.h"
#include "replica/old_reason.h"
#include "replica/unproven.h"
#include "show/degraded.h"
#include "show/health.h"

enum { RC_WORDS_COUNT = 10, ACTIONS_NAMED_MAX = 4 };

struct report {
    const struct mu_status_context *sight;
    const struct mu_tree *tree;
    struct mu_arena *arena;
    struct mu_diagnostics problems;
    const char **waits; /* As fencing_waits_list() returns it; null until it is needed. */
};

static void
add(struct report *report, const struct mu_diagnostic *problem)
{
    *mu_vec_add(report->arena, &report->problems) = *problem;
}

static const char *
failure_words(const struct mu_state_history *failure, struct mu_arena *arena)
{
    static const char *const words[RC_WORDS_COUNT] = {
        "unexpectedly found it running",
        "failed",
        "failed: invalid parameter",
        "failed: the agent does not implement this action",
        "failed: insufficient privileges",
        "failed: a required program or configuration file is missing or unusable",
        "failed: not configured",
        "found it not running",
        "unexpectedly found it promoted",
        "found it failed in the promoted role",
    };

    if (failure->rc == MU_RC_HEALTH_CHECK) {
        return "failed";
    }
    switch (failure->status) {
    case MU_OP_STATUS_TIMEOUT:
        return mu_text_make(arena, "timed out after %lld ms", (long long)failure->exec_ms);
    case MU_OP_STATUS_NOT_INSTALLED:
        return "failed: the agent is not installed";
    case MU_OP_STATUS_PENDING:
    case MU_OP_STATUS_DONE:
    case MU_OP_STATUS_CANCELLED:
    case MU_OP_STATUS_NOT_SUPPORTED:
    case MU_OP_STATUS_ERROR:
    case MU_OP_STATUS_ERROR_HARD:
    case MU_OP_STATUS_ERROR_FATAL:
    case MU_OP_STATUS_NOT_CONNECTED:
    case MU_OP_STATUS_INVALID:
        break;
    }
    if (failure->rc >= 0 && failure->rc < RC_WORDS_COUNT) {
        return words[failure->rc];
    }
    return mu_text_make(arena, "failed with exit code %" PRId32, failure->rc);
}

struct span { /* Of tree->instances. */
    uint32_t begin;
    uint32_t end;
};

/* Returns where the instances with the history id 'resource' are, among a few others. */
static struct span
span_of(const struct report *report, const char *resource)
{
    const struct mu_tree *tree = report->tree;
    uint32_t index = mu_state_find_primitive(report->sight->snapshot->config, resource);
    struct span span = {0, tree->instances_count};

    if (index != MU_CONFIG_NONE) {
        span.begin = span.end = tree->first[index];
        while (span.end < tree->instances_count && tree->instances[span.end]->index == index) {
            span.end++;
        }
    }
    return span;
}

/* The instance of 'resource' on 'node', or else any. */
static const struct mu_tree_item *
find_instance(const struct report *report, const char *resource, const char *node)
{
    const struct mu_status *status = report->sight->snapshot->status;
    const struct span span = span_of(report, resource);
    const struct mu_tree_item *found = NULL;

    for (uint32_t i = span.begin; i < span.end; i++) {
        const struct mu_tree_item *one = report->tree->instances[i];

        if (strcmp(one->resource, resource) != 0) {
            continue;
        }
        found = found ? found : one;
        for (uint32_t j = 0; j < one->nodes_count; j++) {
            if (strcmp(status->nodes[one->nodes[j]].name, node) == 0) {
                return one;
            }
        }
    }
    return found;
}

const char *
mu_failures_describe_retry(const struct mu_status_context *context,
                           const struct mu_tree_item *instance, struct mu_arena *arena)
{
    const struct mu_why why = {arena, context->snapshot, context->plan};
    const struct mu_plan_instance *all = context->plan->instances;
    const uint32_t own = instance->after ? instance->after->index : MU_PLAN_NONE;
    uint32_t blocker;

    if (own >= context->plan->instances_count) {
        return NULL;
    }
    if (all[own].retry_ms != 0) {
        return mu_why_retry(&why, own);
    }
    blocker = all[own].blocker;
    return blocker != MU_PLAN_NONE && all[blocker].retry_ms != 0
               ? mu_text_make(arena, "waiting for %s; %s", all[blocker].id,
                              mu_why_retry(&why, blocker))
               : NULL;
}

const char *
mu_failures_describe_wait(const struct mu_status_context *context, const struct mu_action *fencing,
                          struct mu_arena *arena)
{
    const char *name = context->snapshot->status->nodes[fencing->node].name;
    const struct mu_state_node *node = mu_state_find_node_by_name(context->state, name);

    if (node && node->state == MU_NODE_STATE_UNKNOWN) {
        return mu_text_make(arena, "waiting for %s to join or be fenced", name);
    }
    return mu_text_make(arena, "waiting for the %s of %s",
                        fencing->task == MU_TASK_FENCE_ON ? "unfencing" : "fencing", name);
}

/* Returns, by action, a fencing that the action waits for directly or indirectly, or null. */
static const char **
fencing_waits_list(const struct report *report)
{
    const struct mu_plan *plan = report->sight->plan;
    const char **waits = mu_arena_new(report->arena, const char *, (size_t)plan->actions_count + 1);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (plan->actions[i].kind == MU_ACTION_FENCE) {
            waits[i] = mu_failures_describe_wait(report->sight, &plan->actions[i], report->arena);
        }
    }
    mu_plan_propagate(plan, waits);
    return waits;
}

/* "stop on node1, then waiting for the fencing of node3, then start on node2", or null when
 * nothing is planned. */
static const char *
next_steps(struct report *report, const struct mu_state_history *failure)
{
    const char *resource = failure->op.resource;
    const struct mu_plan *plan = report->sight->plan;
    const struct mu_status *status = report->sight->snapshot->status;
    const struct span span = span_of(report, resource);
    struct mu_text_buffer text;
    const char *wait = NULL;
    unsigned count = 0;

    report->waits = report->waits ? report->waits : fencing_waits_list(report);
    mu_text_buffer_init(&text, report->arena);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (one->kind != MU_ACTION_RESOURCE || !one->op.resource ||
            strcmp(one->op.resource, resource) != 0 || one->task == MU_TASK_MONITOR ||
            one->task == MU_TASK_NOTIFY || one->task == MU_TASK_CANCEL ||
            one->node == MU_PLAN_NONE || count == ACTIONS_NAMED_MAX) {
            continue;
        }
        if (report->waits[i] && !one->in_flight && !mu_text_equal_or_null(wait, report->waits[i])) {
            wait = report->waits[i];
            mu_text_buffer_add(&text, "%s%s", text.length ? ", then " : "", wait);
        }
        mu_text_buffer_add(&text, "%s%s on %s", text.length ? ", then " : "",
                           one->task == MU_TASK_DELETE && one->primitive != MU_PLAN_NONE
                               ? "probe again"
                               : mu_plan_task_name(one->task),
                           status->nodes[one->node].name);
        count++;
    }
    if (count > 0) {
        return text.data;
    }
    for (uint32_t i = span.begin; i < span.end; i++) {
        const struct mu_tree_item *one = report->tree->instances[i];

        if (strcmp(one->resource, resource) == 0 && one->after &&
            one->after->role <= MU_ROLE_STOPPED && one->reason) {
            const struct mu_why why = {report->arena, report->sight->snapshot, plan};
            const char *retry = mu_failures_describe_retry(report->sight, one, report->arena);

            if (retry) {
                return retry;
            }
            /* The reason would only repeat the failure. */
            if (*failure->exit_reason && one->after->index < plan->instances_count &&
                mu_why_remedy(&why, one->after->index, MU_PLAN_NONE).is_cleanup) {
                return "stays stopped until you fix the cause and clean up the "
                       "failure";
            }
            return mu_text_make(report->arena, "stays stopped: %s", one->reason);
        }
    }
    return NULL;
}

/* Returns whether a clone is left with a stopped instance and none on 'node'. */
static bool
lacks_copy(const struct report *report, const char *resource, const char *node)
{
    const struct mu_status *status = report->sight->snapshot->status;
    const struct span span = span_of(report, resource);
    bool has_stopped = false;

    for (uint32_t i = span.begin; i < span.end; i++) {
        const struct mu_tree_item *one = report->tree->instances[i];

        if (strcmp(one->resource, resource) != 0) {
            continue;
        }
        if (one->nodes_count > 0 && strcmp(status->nodes[one->nodes[0]].name, node) == 0) {
            return false;
        }
        has_stopped = has_stopped || (one->nodes_count == 0 && !one->is_disabled);
    }
    return has_stopped;
}

/* "monitor failed (3 times): the agent's reason". */
static const char *
failure_text(const struct mu_state_node *node, const struct mu_state_history *failure,
             struct mu_arena *arena)
{
    const char *count = mu_state_get_attribute(node, mu_failcount_name(arena, &failure->op));
    bool is_probe = failure->op.interval_ms == 0 && strcmp(failure->op.name, "monitor") == 0;
    const char *reason = mu_old_reason_reword_exit(failure);
    bool is_repeated = count && strcmp(count, "1") != 0 && strcmp(count, "INFINITY") != 0;

    return mu_text_make(
        arena, "%s %s%s%s%s", is_probe ? "probe" : failure->op.name, failure_words(failure, arena),
        is_repeated ? mu_text_make(arena, " (%s times)", count) : "", *reason ? ": " : "", reason);
}

static bool
is_well(const struct report *report, const struct mu_tree_item *instance,
        const struct mu_state_node *node)
{
    return instance && !instance->reason && !instance->is_failed && !instance->is_unknown &&
           instance->nodes_count > 0 &&
           !(instance->pending && mu_names_is_among(instance->pending, "start promote")) &&
           !lacks_copy(report, instance->resource, node->name);
}

/* Returns the member that can no longer reach the running 'instance', or null. */
static const char *
failing_observer_find(const struct report *report, const struct mu_tree_item *instance)
{
    const struct mu_snapshot *snapshot = report->sight->snapshot;

    return mu_hold_time_read_outside(report->arena, snapshot, instance->index,
                                     snapshot->status->nodes[instance->nodes[0]].name)
        .observer;
}

static bool
is_check_unconfirmed(const struct report *report, const struct mu_tree_item *instance)
{
    const struct mu_snapshot *snapshot = report->sight->snapshot;

    return instance->index != MU_CONFIG_NONE &&
           mu_health_check_is_set(&snapshot->config->resources[instance->index]) &&
           mu_degraded_has_monitor(report->sight->state,
                                   snapshot->status->nodes[instance->nodes[0]].name,
                                   instance->resource);
}

/* Returns whether the series 'mark' degrades the health although 'instance' runs. */
static bool
is_unrecovered(const struct report *report, const struct mu_tree_item *instance,
               const struct mu_failure_mark *mark)
{
    const struct mu_snapshot *snapshot = report->sight->snapshot;

    if (mark->count > 0 &&
        (failing_observer_find(report, instance) || is_check_unconfirmed(report, instance))) {
        return true;
    }
    if (mu_failure_mark_is_repaired(mark)) {
        return false;
    }
    return (mark->phase == MU_SERIES_HOLDING || mark->phase == MU_SERIES_SUSPECT) &&
           instance->index != MU_CONFIG_NONE &&
           (mark->is_loop ||
            mu_hold_time_read(report->arena, snapshot->config, instance->index, snapshot->now_ms)
                .is_configured);
}

static const char *
recovery_describe(const struct report *report, const struct mu_tree_item *instance,
                  const struct mu_failure_mark *mark)
{
    const struct mu_snapshot *snapshot = report->sight->snapshot;
    const char *place = mu_text_make(report->arena, "%s on %s",
                                     instance->role == MU_ROLE_PROMOTED ? "promoted" : "running",
                                     snapshot->status->nodes[instance->nodes[0]].name);
    const char *observer = failing_observer_find(report, instance);
    const char *remedy = "";
    char end[MU_TIME_SIZE];

    if (observer) {
        return mu_text_make(report->arena, "%s, but not reachable from %s", place, observer);
    }
    if (is_check_unconfirmed(report, instance)) {
        return mu_text_make(report->arena, "%s, but degraded", place);
    }
    if (mark->phase != MU_SERIES_HOLDING && mark->phase != MU_SERIES_SUSPECT) {
        return instance->is_failure_ignored
                   ? mu_text_make(report->arena, "%s; on-fail=ignore prevents a recovery", place)
                   : mu_text_make(report->arena, "recovered: %s", place);
    }
    if (mark->is_loop && mark->is_here && instance->index != MU_CONFIG_NONE) {
        const char *id = snapshot->config->resources[instance->index].id;

        remedy =
            mu_lookup_meta(snapshot->config, instance->index, snapshot->now_ms,
                           "migration-threshold")
                ? mu_text_make(report->arena, "; for the cause, run: muster why %s", id)
                : "; to move a resource that keeps failing, run: muster configure rsc_defaults "
                  "migration-threshold=3 failure-backoff=10s";
    }
    mu_time_format(mark->until_ms, end);
    return mu_text_make(report->arena, "it is now %s; %s at %.19sZ%s", place,
                        mark->phase == MU_SERIES_HOLDING
                            ? "unless it fails again, this problem is closed"
                            : "without another failure, the loop ends",
                        end, remedy);
}

static struct mu_diagnostic
problem_make(const struct report *report, const struct mu_state_node *node,
             const struct mu_failure_mark *mark, const char *message)
{
    const bool is_loop = mark->is_loop && mark->phase != MU_SERIES_STABLE;

    return (struct mu_diagnostic){
        .severity = MU_SEVERITY_ERROR,
        .code = is_loop ? MU_CODE_CRASH_LOOP : MU_CODE_RESOURCE,
        .object = mark->resource,
        .node = node->name,
        .message = is_loop ? mu_text_make(report->arena, "crash loop: %s", message) : message,
        .remedies.command =
            mu_text_make(report->arena, "muster resource cleanup %s", mark->resource),
        .remedies.action = "cleanup",
        .since_ms = mark->last_ms};
}

/* A cleanup alone would only repeat a failure whose cause is a wrong name or a missing agent. */
static void
advise_correction(struct mu_arena *arena, const struct mu_state_history *failure, const char *id,
                  struct mu_diagnostic *problem)
{
    const char *advice;

    if (failure->status == MU_OP_STATUS_NOT_INSTALLED) {
        advice = mu_text_make(arena,
                              "correct the agent's name with \"muster configure edit %s\", or "
                              "install the agent and then clean up the failure",
                              id);
    } else if (failure->rc == MU_RC_UNIMPLEMENTED && failure->op.interval_ms > 0) {
        advice = mu_text_make(
            arena, "correct or remove the operation with \"muster configure edit %s\"", id);
    } else {
        return;
    }
    problem->detail =
        problem->detail ? mu_text_make(arena, "%s; %s", advice, problem->detail) : advice;
}

int64_t
mu_failures_get_timeout_ms(const struct mu_status_context *context,
                           const struct mu_tree_item *instance)
{
    const char *text = mu_lookup_meta(context->state->config, instance->index, context->wall_ms,
                                      "failure-timeout");
    int64_t timeout_ms = 0;

    return text && mu_text_parse_duration(text, &timeout_ms) == 0 ? timeout_ms : 0;
}

/* The first failure of a probe has no fail count, so no plan clears its record at the expiry. */
static bool
is_expired_probe(const struct mu_status_context *sight, const struct mu_state_history *failure,
                 const struct mu_tree_item *instance)
{
    const struct mu_state_history *last;
    int64_t timeout_ms;

    if (!instance || instance->index == MU_CONFIG_NONE || instance->is_blocked ||
        failure->op.interval_ms > 0 || !mu_text_equal(failure->op.name, "monitor")) {
        return false;
    }
    timeout_ms = mu_failures_get_timeout_ms(sight, instance);
    last = mu_evidence_find_last_op(sight->state, failure->node_id, failure->op.resource);
    return timeout_ms > 0 && failure->changed_ms + timeout_ms <= sight->wall_ms && last &&
           !mu_evidence_is_failure(last);
}

bool
mu_failures_is_stopped_by_quorum(const struct mu_status_context *context)
{
    const struct mu_config *config = context->state->config;

    return !context->is_quorate && config && config->options.quorum_policy != MU_QUORUM_IGNORE;
}

bool
mu_failures_are_superseded(const struct mu_status_context *context,
                           const struct mu_tree_item *instance)
{
    return instance && (mu_failures_is_stopped_by_quorum(context) || instance->is_unknown) &&
           !instance->is_failed && !instance->is_blocked &&
           !mu_health_is_recovering(context->state, instance->resource);
}

/* Adds the notice for a failure that is not why 'instance' is out of service, if that is so. No
 * later start repairs a failed probe or stop on another node. */
static bool
add_superseded(struct report *report, const struct mu_state_node *node,
               const struct mu_state_history *failure, const struct mu_tree_item *instance)
{
    if (!mu_failures_are_superseded(report->sight, instance) || is_well(report, instance, node) ||
        (failure->op.interval_ms == 0 && mu_names_is_among(failure->op.name, "monitor stop"))) {
        return false;
    }
    add(report, &(struct mu_diagnostic){
                    .severity = MU_SEVERITY_NOTICE,
                    .object = failure->op.resource,
                    .node = node->name,
                    .message = failure_text(node, failure, report->arena),
                    .detail = instance->is_unknown
                                  ? "this failure is over, but the resource's state is now unknown"
                                  : "this failure is over, but the resource now waits for quorum",
                    .since_ms = failure->changed_ms});
    return true;
}

/* Completes the problem of a failure whose 'instance' is neither well nor blocked. */
static void
advise_recovery(struct report *report, const struct mu_state_history *failure,
                const struct mu_tree_item *instance, struct mu_diagnostic *problem)
{
    problem->severity = instance && instance->is_disabled ? MU_SEVERITY_NOTICE : MU_SEVERITY_ERROR;
    problem->detail = next_steps(report, failure);
    if (instance && instance->index != MU_CONFIG_NONE) {
        advise_correction(report->arena, failure, instance->id, problem);
    }
    if (mu_failures_is_stopped_by_quorum(report->sight)) {
        problem->remedies = (struct mu_remedies){0}; /* A cleanup would start nothing. */
    }
}

static void
add_failure(struct report *report, const struct mu_state_history *failure)
{
    const struct mu_state_node *node = mu_state_find_node(report->sight->state, failure->node_id);
    struct mu_arena *arena = report->arena;
    const struct mu_tree_item *instance;
    struct mu_failure_mark mark;
    struct mu_diagnostic problem;

    if (!node) {
        return;
    }
    instance = find_instance(report, failure->op.resource, node->name);
    if (instance && instance->is_connection && !instance->is_blocked &&
        report->sight->snapshot->config->resources[instance->index].container == MU_CONFIG_NONE) {
        return; /* See show/remote.h. That of a guest restarts its container, and can run out. */
    }
    if (is_expired_probe(report->sight, failure, instance) ||
        add_superseded(report, node, failure, instance)) {
        return;
    }
    if (node->state == MU_NODE_STATE_UNCLEAN && instance && instance->is_unknown) {
        /* A cleanup does not help: only fencing ends this state. */
        add(report, &(struct mu_diagnostic){
                        .severity = MU_SEVERITY_ERROR,
                        .object = failure->op.resource,
                        .node = node->name,
                        .message = failure_text(node, failure, arena),
                        .detail = mu_text_make(arena,
                                               "the resource might still be running; waiting for "
                                               "the fencing of %s",
                                               node->name),
                        .since_ms = failure->changed_ms});
        return;
    }
    mark = mu_failure_mark_find(node->attributes, node->attributes_count, MU_MARK_SERIES,
                                failure->op.resource);
    problem = problem_make(report, node, &mark, failure_text(node, failure, arena));
    problem.since_ms = failure->changed_ms;
    if (mu_unproven_is_fencing_waived(report->sight->state, failure, arena)) {
        problem.message = mu_text_make(
            arena, "%s; on-fail=fence applies only after the resource has run", problem.message);
    }
    if (mu_unproven_find_block(report->sight->state, node->id, failure->op.resource)) {
        problem.detail = "blocked: its agent is not known to work, so no node is fenced; correct "
                         "the parameters, repair the agent and clean up, or delete the resource";
    } else if (is_well(report, instance, node)) {
        problem.severity =
            is_unrecovered(report, instance, &mark) ? MU_SEVERITY_WARNING : MU_SEVERITY_NOTICE;
        problem.detail = recovery_describe(report, instance, &mark);
    } else if (instance && instance->is_blocked && mu_text_equal(failure->op.name, "stop") &&
               mu_stateless_retries_stop(report->sight->state->config, instance->index,
                                         report->sight->wall_ms, arena)) {
        problem.detail = "the resource might still be running on this node; the stop is retried";
    } else if (instance && instance->is_blocked &&
               mu_failure_mark_find(node->attributes, node->attributes_count, MU_MARK_STOPS,
                                    failure->op.resource)
                       .count >= MU_FAILURE_LOOP_COUNT) {
        problem.detail = mu_failure_describe_block(arena, failure->op.resource, node->name);
    } else if (instance && instance->is_blocked) {
        problem.detail = "blocked: the cluster takes no further action on the resource until you "
                         "clean up the failure";
    } else {
        advise_recovery(report, failure, instance, &problem);
    }
    add(report, &problem);
}

/* A retry or a failure-timeout clears the record of a failure, but not its series. */
static void
add_series(struct report *report, const struct mu_state_node *node,
           const struct mu_failure_mark *mark)
{
    const struct mu_tree_item *instance = find_instance(report, mark->resource, node->name);
    const struct mu_state_history key = {
        .node_id = node->id, .op.resource = mark->resource, .slot = MU_SLOT_FAILURE};
    struct mu_diagnostic problem;

    if (!instance || instance->is_disabled || mu_state_find_history(report->sight->state, &key)) {
        return;
    }
    problem = problem_make(report, node, mark,
                           mu_text_make(report->arena, "failed %" PRId64 " time%s", mark->count,
                                        mark->count == 1 ? "" : "s"));
    problem.severity = MU_SEVERITY_WARNING;
    if (is_well(report, instance, node) && is_unrecovered(report, instance, mark)) {
        problem.detail = recovery_describe(report, instance, mark);
        add(report, &problem);
    } else if (mark->phase == MU_SERIES_FAILED && instance->next &&
               !is_well(report, instance, node)) {
        problem.detail = "the resource is being restarted";
        add(report, &problem);
    }
}

/* The expiry of a ban proves no repair. */
static void
add_untested(struct report *report, const struct mu_state_node *node,
             const struct mu_failure_mark *mark)
{
    const struct mu_tree_item *instance = find_instance(report, mark->resource, node->name);
    const struct mu_state_history key = {
        .node_id = node->id, .op.resource = mark->resource, .slot = MU_SLOT_FAILURE};
    struct mu_diagnostic problem;

    if (!is_well(report, instance, node) || mu_state_find_history(report->sight->state, &key) ||
        mu_text_equal(report->sight->snapshot->status->nodes[instance->nodes[0]].name,
                      node->name)) {
        return;
    }
    problem = problem_make(
        report, node, mark,
        mu_text_make(report->arena, "%s on %s, and is untested there since",
                     mark->cause == MU_SERIES_START ? "failed to start" : "kept failing",
                     node->name));
    problem.severity = MU_SEVERITY_NOTICE;
    problem.detail = mu_text_make(
        report->arena,
        "a failover to %s might fail; test it with a move there or \"muster drill --live %s\", or clean up after a repair",
        node->name, mark->resource);
    problem.remedies.command =
        mu_text_make(report->arena, "muster resource cleanup %s %s", mark->resource, node->name);
    add(report, &problem);
}

struct mu_diagnostics
mu_failures_list(const struct mu_status_context *context, const struct mu_tree *tree,
                 struct mu_arena *arena)
{
    struct report report = {
        .sight = context, .tree = tree, .arena = arena, .problems.arena = arena};
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *one;

    while ((one = mu_state_next_history(context->state, &cursor))) {
        if (one->slot == MU_SLOT_FAILURE) {
            add_failure(&report, one);
        }
    }
    for (uint32_t i = 0; i < context->state->nodes_count; i++) {
        const struct mu_state_node *node = &context->state->nodes[i];
        struct mu_failure_mark mark;
        uint32_t at = 0;

        while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
            if (mark.kind == MU_MARK_SERIES) {
                add_series(&report, node, &mark);
            } else if (mark.kind == MU_MARK_UNTESTED) {
                add_untested(&report, node, &mark);
            }
        }
    }
    return report.problems;
}

bool
mu_failures_is_holding(const struct mu_status_context *context, const struct mu_tree_item *instance,
                       struct mu_arena *arena)
{
    const struct report report = {.sight = context, .arena = arena};

    for (uint32_t i = 0; instance->nodes_count > 0 && i < context->state->nodes_count; i++) {
        const struct mu_state_node *node = &context->state->nodes[i];
        const struct mu_failure_mark mark = mu_failure_mark_find(
            node->attributes, node->attributes_count, MU_MARK_SERIES, instance->resource);

        if (is_unrecovered(&report, instance, &mark)) {
            return true;
        }
    }
    return false;
}

void
mu_failures_add_live_drills(const struct mu_state_node *node, struct mu_diagnostics *list)
{
    struct mu_failure_mark mark;
    uint32_t at = 0;

    while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
        if (mark.kind != MU_MARK_DRILL) {
            continue;
        }
        *mu_vec_add(list->arena, list) = (struct mu_diagnostic){
            .severity = MU_SEVERITY_WARNING,
            .code = MU_CODE_DRILL,
            .object = MU_FAILURES_LIVE_DRILL,
            .node = node->name,
            .message = mu_text_make(list->arena, "%s could not take over %s in a live drill",
                                    node->name, mark.resource),
            .remedies.advice = "the failure tolerance does not count on this takeover; fix the "
                               "cause, then repeat the live drill or clean up the failure",
            .remedies.command = mu_text_make(list->arena, "muster resource cleanup %s %s",
                                             mark.resource, node->name),
            .since_ms = mark.last_ms};
    }
}
