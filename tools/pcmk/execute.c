/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The simulated execution of a plan, in the order of Pacemaker's crm_simulate.
 */

#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "model/params.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/plan_names.h"
#include "tools/pcmk/inject.h"

enum progress { WAITING, DONE, FAILED };

struct execution {
    struct mu_pcmk_simulation *simulation;
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    const struct mu_pcmk_operation *failures;
    size_t failures_count;
    struct mu_index histories; /* The ids that had a history before. */
    enum progress *progress;   /* By action. */
    bool is_aborted;
};

/* An anonymous instance is listed with its number until its clone has a
 * history. */
static const char *
action_resource_name(const struct execution *execution, const struct mu_action *action)
{
    return action->instance &&
                   mu_index_find(&execution->histories, action->op.resource) == MU_INDEX_NONE
               ? action->instance
               : action->op.resource;
}

static const char *
parameters_digest(const struct execution *execution, const struct mu_action *action)
{
    const struct mu_snapshot *snapshot = execution->snapshot;
    char *digest = mu_arena_new(execution->arena, char, MU_DIGEST_TEXT_SIZE);
    struct mu_params params = {0};

    if (action->primitive != MU_PLAN_NONE) {
        mu_params_resolve_values(
            execution->arena,
            &(struct mu_params_context){.config = snapshot->config,
                                        .resource = action->primitive,
                                        .node = &snapshot->status->nodes[action->node],
                                        .is_coordinator = action->node == snapshot->coordinator,
                                        .now_ms = snapshot->now_ms},
            action->op.name, action->op.interval_ms, &params);
    }
    mu_params_digest(&params, digest);
    return digest;
}

static const struct mu_pcmk_operation *
injected_failure_find(const struct execution *execution, const struct mu_pcmk_operation *operation)
{
    for (size_t i = 0; i < execution->failures_count; i++) {
        const struct mu_pcmk_operation *failure = &execution->failures[i];

        if ((strcmp(failure->resource, operation->resource) == 0 ||
             mu_text_equal_or_null(failure->resource, operation->action->instance)) &&
            strcmp(failure->task, operation->task) == 0 &&
            failure->interval_ms == operation->interval_ms &&
            mu_text_casecmp(failure->node, operation->node) == 0) {
            return failure;
        }
    }
    return NULL;
}

static enum progress
operation_simulate(struct execution *execution, const struct mu_action *action)
{
    struct mu_classic_page *page = execution->simulation->page;
    const char *name = action_resource_name(execution, action);
    const char *interval = action->op.interval_ms > 0
                               ? mu_text_make(execution->arena, "%" PRId64, action->op.interval_ms)
                               : NULL;
    struct mu_pcmk_operation operation = {
        .resource = action->op.resource,
        .task = action->task == MU_TASK_CANCEL ? "cancel" : action->op.name,
        .interval_ms = action->op.interval_ms,
        .node = mu_plan_names_node(execution->snapshot, action->node),
        .expected_rc = action->expected_rc > 0 ? action->expected_rc : 0,
        .class_name = action->agent.class_name,
        .provider = action->agent.provider,
        .type = action->agent.type,
        .reason = "User-injected result",
        .action = action};
    const struct mu_pcmk_operation *failure = injected_failure_find(execution, &operation);

    mu_classic_page_add_entry(page,
                              mu_text_make(execution->arena, "Resource action: %-15s %s%s%s on %s",
                                           name, operation.task, interval ? "=" : "",
                                           interval ? interval : "", operation.node),
                              "rsc_action",
                              MU_XML_PAIRS("resource", name, "op", operation.task, "node",
                                           operation.node, "interval", interval));
    if (action->task == MU_TASK_DELETE) {
        return DONE;
    }
    operation.rc = failure ? failure->rc : operation.expected_rc;
    operation.digest = parameters_digest(execution, action);
    if (failure) {
        mu_classic_page_add_raw_line(
            page, mu_text_make(execution->arena, "Pretending action %d failed with rc=%d",
                               (int)(action - execution->plan->actions) + 1, (int)failure->rc));
        execution->is_aborted = true;
    }
    (void)mu_pcmk_inject_result(execution->simulation, &operation, failure != NULL);
    return failure ? FAILED : DONE;
}

static enum progress
action_simulate(struct execution *execution, const struct mu_action *action)
{
    struct mu_classic_page *page = execution->simulation->page;
    struct mu_arena *arena = execution->arena;
    const char *node = mu_plan_names_node(execution->snapshot, action->node);
    const char *task = mu_plan_task_name(action->task);

    switch (action->kind) {
    case MU_ACTION_RESOURCE:
        return operation_simulate(execution, action);
    case MU_ACTION_FENCE:
        mu_classic_page_add_entry(page, mu_text_make(arena, "Fencing %s (%s)", node, task),
                                  "fencing_action", MU_XML_PAIRS("target", node, "op", task));
        if (action->task != MU_TASK_FENCE_ON) {
            (void)mu_pcmk_inject_node_event(execution->simulation, node, MU_PCMK_NODE_FENCED);
        }
        break;
    case MU_ACTION_NODE:
        task = action->task == MU_TASK_SHUTDOWN ? "do_shutdown" : task;
        mu_classic_page_add_entry(
            page,
            mu_text_make(arena, "Cluster action:  %s%s%s on %s", task,
                         action->op.resource ? " for " : "",
                         action->op.resource ? action->op.resource : "", node),
            "cluster_action", MU_XML_PAIRS("task", task, "node", node, "id", action->op.resource));
        break;
    case MU_ACTION_PSEUDO:
        task = action->instance && action->primitive != MU_PLAN_NONE &&
                       execution->snapshot->config->resources[action->primitive].kind ==
                           MU_RESOURCE_PRIMITIVE
                   ? mu_text_make(arena, "%s_%s_0", action_resource_name(execution, action), task)
               : action->name ? action->name
                              : task;
        mu_classic_page_add_entry(page, mu_text_make(arena, "Pseudo action:   %s", task),
                                  "pseudo_action", MU_XML_PAIRS("task", task));
        break;
    }
    return DONE;
}

/* After an abort, only pseudo actions and those of the highest priority run.
 * The orderings that defer a stop do not change the outcome, and are left out.
 */
static bool
is_action_ready(const struct execution *execution, const struct mu_action *action)
{
    bool is_urgent = action->priority >= MU_SCORE_INFINITY;

    for (uint32_t i = 0; i < action->after_count - action->sparing_count; i++) {
        enum progress progress = execution->progress[action->after[i]];

        if (progress == WAITING || (progress == FAILED && !is_urgent)) {
            return false;
        }
    }
    return !execution->is_aborted || is_urgent || action->kind == MU_ACTION_PSEUDO;
}

/* The pending operations of a live cluster finish with the plan. */
static void
pending_ops_remove(struct mu_doc *doc)
{
    struct mu_doc_element *status =
        mu_doc_edit(doc, mu_doc_first_named(mu_doc_root(doc), "status"));
    struct mu_doc_element *flights = mu_doc_first_named(status, "flights");

    if (flights) {
        mu_doc_remove(flights);
    }
}

void
mu_pcmk_simulate_transition(struct mu_pcmk_simulation *simulation,
                            const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                            const struct mu_pcmk_operation *failures, size_t failures_count)
{
    struct mu_arena *arena = simulation->arena;
    size_t count = plan->actions_count;
    struct execution execution = {.simulation = simulation,
                                  .arena = arena,
                                  .snapshot = snapshot,
                                  .plan = plan,
                                  .failures = failures,
                                  .failures_count = failures_count,
                                  .progress = mu_arena_new(arena, enum progress, count + 1)};
    uint32_t *order = mu_arena_new(arena, uint32_t, count + 1);

    mu_index_init(&execution.histories, arena);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        for (uint32_t j = 0; j < node->resources_count; j++) {
            (void)mu_index_add(&execution.histories, node->resources[j].id, 0);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        order[plan->actions[i].listed] = i;
    }
    pending_ops_remove(simulation->doc);
    for (bool has_run = true; has_run;) {
        has_run = false;
        for (size_t i = 0; i < count; i++) {
            const struct mu_action *action = &plan->actions[order[i]];

            if (execution.progress[order[i]] == WAITING && is_action_ready(&execution, action)) {
                execution.progress[order[i]] = action_simulate(&execution, action);
                has_run = true;
            }
        }
    }
}
