/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/suspension.h"

#include "base/array.h"
#include "base/text.h"
#include "sched/plan_limit.h"
#include "sched/replan.h"

/* To render more instances can take as much time and memory as the plan. */
enum { SHOWN_COPIES_MAX = 8192 };

const char *
mu_suspension_format(enum mu_suspension suspension)
{
    static const char *const values[] = {
        [MU_SUSPENSION_ACTIONS] = "actions", [MU_SUSPENSION_RESOURCES] = "resources"};

    return values[suspension];
}

static const char *
attribute_find(const struct mu_snapshot *snapshot)
{
    const struct mu_status_node *node;
    const struct mu_pair *found;

    if (snapshot->coordinator >= snapshot->status->nodes_count) {
        return NULL;
    }
    node = &snapshot->status->nodes[snapshot->coordinator];
    found = MU_FIND(pair, node->attributes, node->attributes_count,
                    mu_text_equal(pair->name, MU_SUSPENSION_ATTRIBUTE));
    return found ? found->value : NULL;
}

static const struct mu_diagnostic *
unread_report(struct mu_arena *arena, const struct mu_status *status)
{
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];

        if (!node->is_remote && node->is_member && node->is_process_up &&
            mu_text_equal_or_null(
                mu_pair_find(node->attributes, node->attributes_count, MU_SUSPENSION_ATTRIBUTE),
                MU_SUSPENSION_UNREAD)) {
            const struct mu_diagnostic cause = {
                .code = MU_CODE_PLANNING,
                .object = "cluster",
                .message = mu_text_make(
                    arena,
                    "musterd on %s has failed repeatedly on the configuration, and has loaded only a part of it",
                    node->name),
                .remedies.advice =
                    "run \"muster rollback\", or delete the objects that cause it; to try again without a change, run \"muster resource cleanup\""};

            return mu_arena_copy(arena, &cause, sizeof(cause));
        }
    }
    return NULL;
}

static bool
omits_resources(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    return snapshot->suspension == MU_SUSPENSION_RESOURCES ||
           mu_text_equal_or_null(attribute_find(snapshot),
                                 mu_suspension_format(MU_SUSPENSION_RESOURCES)) ||
           mu_plan_limit_estimate(arena, snapshot).copies_count > SHOWN_COPIES_MAX;
}

const struct mu_diagnostic *
mu_suspension_find_cause(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    const bool is_published = attribute_find(snapshot) != NULL;
    const struct mu_diagnostic *unread = unread_report(arena, snapshot->status);
    struct mu_diagnostic *cause;

    if (unread) {
        return unread;
    }
    if (!is_published && snapshot->suspension == MU_SUSPENSION_NONE) {
        const struct mu_plan_estimate estimate = mu_plan_limit_estimate(arena, snapshot);

        return estimate.is_unplannable ? estimate.excess : NULL;
    }
    cause = mu_arena_new(arena, struct mu_diagnostic, 1);
    *cause = (struct mu_diagnostic){
        .code = MU_CODE_PLANNING,
        .object = "cluster",
        .message = mu_text_make(
            arena, "musterd on %s has failed repeatedly with the current configuration",
            is_published ? snapshot->status->nodes[snapshot->coordinator].name : "this node"),
        .remedies.advice = "any configuration change resumes planning, without a preview; to "
                           "try again without a change, run \"muster resource cleanup\""};
    return cause;
}

/* The nodes keep their indexes, so the plan still fits the whole snapshot. */
static const struct mu_snapshot *
resources_omit(struct mu_arena *arena, const struct mu_snapshot *whole)
{
    const uint32_t count = whole->status->nodes_count;
    struct mu_snapshot *snapshot = mu_arena_copy(arena, whole, sizeof(*whole));
    struct mu_config *config = mu_arena_new(arena, struct mu_config, 1);
    struct mu_status *status = mu_arena_new(arena, struct mu_status, 1);

    config->zone = whole->config->zone;
    config->options = whole->config->options;
    mu_index_init(&config->nodes_index, arena);
    mu_index_init(&config->resources_index, arena);
    status->nodes = mu_arena_copy(arena, whole->status->nodes, count * sizeof(*status->nodes));
    status->nodes_count = count;
    for (uint32_t i = 0; i < count; i++) {
        status->nodes[i].config_node = MU_CONFIG_NONE;
        status->nodes[i].resources_count = 0;
    }
    snapshot->config = config;
    snapshot->status = status;
    return snapshot;
}

const struct mu_plan *
mu_suspension_make_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                        const struct mu_sched_annotator *annotator,
                        const struct mu_diagnostic *cause)
{
    const struct mu_snapshot *input =
        omits_resources(arena, snapshot) ? resources_omit(arena, snapshot) : snapshot;
    struct mu_plan *plan = mu_arena_copy(
        arena, mu_replan_run(arena, input, MU_SCHED_STATE, annotator, NULL), sizeof(*plan));
    struct mu_plan_placement *after =
        mu_arena_copy(arena, plan->before, plan->before_count * sizeof(*after));
    const char **warnings = mu_arena_new(arena, const char *, 1);

    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (after[i].node == MU_PLAN_NONE && !after[i].is_disabled) {
            after[i].reason = "it might be running: nothing is probed while planning is suspended";
        }
    }
    if (input != snapshot) {
        struct mu_diagnostic *extended = mu_arena_copy(arena, cause, sizeof(*cause));

        extended->message =
            mu_text_make(arena, "%s; the state of resources is not shown", cause->message);
        cause = extended;
    }
    warnings[0] = mu_text_make(arena, "planning is suspended: %s; %s", cause->message,
                               cause->remedies.advice);
    plan->suspension = cause;
    plan->actions_count = 0;
    plan->after = after;
    plan->after_count = plan->before_count;
    plan->nodes_after = plan->nodes_before;
    plan->lacks_fence_device = plan->lacks_fence_device && input == snapshot;
    plan->warnings = warnings;
    plan->warnings_count = 1;
    plan->known_warnings_count = 0;
    return plan;
}
