/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/failures.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "explain/why.h"
#include "model/failcount.h"
#include "model/health_check.h"
#include "model/names.h"
#include "replica/old_reason.h"

enum { RC_WORDS_COUNT = 10, ACTIONS_NAMED_MAX = 4 };

struct report {
    const struct mu_status_context *sight;
    const struct mu_tree *tree;
    struct mu_arena *arena;
    struct mu_diagnostics problems;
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
        "unexpectedly found it running",   "failed",
        "failed: invalid parameter",       "failed: the agent does not implement this action",
        "failed: insufficient privileges", "failed: required software is not installed",
        "failed: not configured",          "found it not running",
        "unexpectedly found it promoted",  "found it failed in the promoted role",
    };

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
    if (failure->rc == MU_RC_HEALTH_CHECK) {
        return "failed";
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

/* "stop on node1, then start on node2", or null when nothing is planned. */
static const char *
next_steps(const struct report *report, const struct mu_state_history *failure)
{
    const char *resource = failure->op.resource;
    const struct mu_plan *plan = report->sight->plan;
    const struct mu_status *status = report->sight->snapshot->status;
    const struct span span = span_of(report, resource);
    struct mu_text_buffer text;
    unsigned count = 0;

    mu_text_buffer_init(&text, report->arena);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (one->kind != MU_ACTION_RESOURCE || !one->op.resource ||
            strcmp(one->op.resource, resource) != 0 || one->task == MU_TASK_MONITOR ||
            one->task == MU_TASK_NOTIFY || one->task == MU_TASK_CANCEL ||
            one->node == MU_PLAN_NONE || count == ACTIONS_NAMED_MAX) {
            continue;
        }
        mu_text_buffer_add(&text, "%s%s on %s", count ? ", then " : "",
                           mu_plan_task_name(one->task), status->nodes[one->node].name);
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

static void
add_failure(struct report *report, const struct mu_state_history *failure)
{
    const struct mu_state_node *node = mu_state_find_node(report->sight->state, failure->node_id);
    struct mu_arena *arena = report->arena;
    const struct mu_tree_item *instance;
    bool is_well;

    if (!node) {
        return;
    }
    instance = find_instance(report, failure->op.resource, node->name);
    if (instance && instance->is_connection && !instance->is_blocked &&
        report->sight->snapshot->config->resources[instance->index].container == MU_CONFIG_NONE) {
        return; /* See show/remote.h. That of a guest restarts its container, and can run out. */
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
    is_well = instance && !instance->reason && !instance->is_failed && !instance->is_unknown &&
              instance->nodes_count > 0 &&
              !(instance->pending && mu_names_is_among(instance->pending, "start promote")) &&
              !lacks_copy(report, failure->op.resource, node->name);
    add(report,
        &(struct mu_diagnostic){
            .severity = is_well || (instance && instance->is_disabled && !instance->is_blocked)
                            ? MU_SEVERITY_NOTICE
                            : MU_SEVERITY_ERROR,
            .object = failure->op.resource,
            .node = node->name,
            .message = failure_text(node, failure, arena),
            .detail = is_well ? mu_text_make(
                                    arena, "recovered: %s on %s",
                                    instance->role == MU_ROLE_PROMOTED ? "promoted" : "running",
                                    report->sight->snapshot->status->nodes[instance->nodes[0]].name)
                      : instance && instance->is_blocked
                          ? "blocked: the cluster takes no further action on the "
                            "resource until you clean up the failure"
                          : next_steps(report, failure),
            .remedies.command =
                mu_text_make(arena, "muster resource cleanup %s", failure->op.resource),
            .remedies.action = "cleanup",
            .since_ms = failure->changed_ms});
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
    return report.problems;
}
