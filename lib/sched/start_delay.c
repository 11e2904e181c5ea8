/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/start_delay.h"

#include <string.h>

/* Returns whether the plan does something to the resource of 'action' first. */
static bool
has_preceding_action(const struct mu_plan *plan, const struct mu_action *action)
{
    for (uint32_t i = 0; i < action->after_count; i++) {
        const struct mu_action *before = &plan->actions[action->after[i]];

        if (before->kind == MU_ACTION_RESOURCE && before->node == action->node &&
            before->task != MU_TASK_CANCEL &&
            strcmp(before->op.resource, action->op.resource) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns when something was last done to 'resource', or 0. */
static int64_t
last_operation_ms(const struct mu_status_resource *resource)
{
    int64_t newest_ms = 0;

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        const struct mu_status_op *op = &resource->ops[i];

        if (op->key.interval_ms == 0 && !op->is_failure && op->last_change_ms > newest_ms) {
            newest_ms = op->last_change_ms;
        }
    }
    return newest_ms;
}

/* Returns when the resource of 'action' was started, promoted or found on its
 * node, or 0. */
static int64_t
resource_active_since_ms(const struct mu_snapshot *snapshot, const struct mu_action *action)
{
    const struct mu_status_node *node = &snapshot->status->nodes[action->node];

    for (uint32_t i = 0; i < node->resources_count; i++) {
        if (strcmp(node->resources[i].id, action->op.resource) == 0) {
            return last_operation_ms(&node->resources[i]);
        }
    }
    return 0;
}

/* Returns when 'action' may run: 0: at once; INT64_MAX: a time after what the
 * plan does first, and after that a plan is made anyway. */
static int64_t
monitor_due_ms(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
               const struct mu_action *action)
{
    if (action->kind != MU_ACTION_RESOURCE || action->task != MU_TASK_MONITOR ||
        action->op.interval_ms == 0 || action->start_delay_ms == 0 || action->in_flight != 0) {
        return 0;
    }
    return has_preceding_action(plan, action)
               ? INT64_MAX
               : resource_active_since_ms(snapshot, action) + action->start_delay_ms;
}

const struct mu_plan *
mu_start_delay_drop_early_monitors(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                   const struct mu_plan *plan)
{
    const char **delayed = NULL;
    int64_t next_ms = plan->next_change_ms;
    struct mu_plan *shorter;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        int64_t at_ms = monitor_due_ms(snapshot, plan, &plan->actions[i]);

        if (at_ms <= snapshot->now_ms) {
            continue;
        }
        if (!delayed) {
            delayed = mu_arena_new(arena, const char *, plan->actions_count);
        }
        delayed[i] = "start-delay";
        next_ms = at_ms < next_ms ? at_ms : next_ms;
    }
    if (!delayed) {
        return plan;
    }
    shorter = mu_plan_without(arena, plan, delayed);
    shorter->next_change_ms = next_ms;
    return shorter;
}
