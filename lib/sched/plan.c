/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/plan.h"

#include "base/array.h"

const char *
mu_plan_task_name(enum mu_task task)
{
    static const char *const names[] = {
        [MU_TASK_START] = "start",
        [MU_TASK_STOP] = "stop",
        [MU_TASK_PROMOTE] = "promote",
        [MU_TASK_DEMOTE] = "demote",
        [MU_TASK_MONITOR] = "monitor",
        [MU_TASK_NOTIFY] = "notify",
        [MU_TASK_MIGRATE_TO] = "migrate_to",
        [MU_TASK_MIGRATE_FROM] = "migrate_from",
        [MU_TASK_RELOAD_AGENT] = "reload-agent",
        [MU_TASK_CANCEL] = "cancel",
        [MU_TASK_DELETE] = "delete",
        [MU_TASK_FENCE_REBOOT] = "reboot",
        [MU_TASK_FENCE_OFF] = "off",
        [MU_TASK_FENCE_ON] = "on",
        [MU_TASK_SHUTDOWN] = "shutdown",
        [MU_TASK_CLEAR_FAILCOUNT] = "clear_failcount",
        [MU_TASK_LRM_DELETE] = "lrm_delete",
        [MU_TASK_PSEUDO] = "pseudo",
    };

    return names[task];
}

const char *
mu_plan_word(enum mu_task task, const char *op_name)
{
    return task == MU_TASK_MONITOR ? op_name : mu_plan_task_name(task);
}

bool
mu_plan_is_empty(const struct mu_plan *plan)
{
    return MU_ALL(action, plan->actions, plan->actions_count, action->kind == MU_ACTION_PSEUDO);
}

bool
mu_plan_is_implied_fencing(const struct mu_action *action)
{
    return action->kind == MU_ACTION_PSEUDO &&
           (action->task == MU_TASK_FENCE_REBOOT || action->task == MU_TASK_FENCE_OFF);
}

bool
mu_plan_is_sparing(const struct mu_action *action, uint32_t at)
{
    uint32_t end = action->after_count - (action->is_gated ? 1 : 0);

    return at < end && at >= end - action->sparing_count;
}

void
mu_plan_propagate(const struct mu_plan *plan, const char **causes)
{
    bool has_grown = true;

    /* Only an edge to a gate points forward, so few passes are needed. */
    while (has_grown) {
        has_grown = false;
        for (uint32_t i = 0; i < plan->actions_count; i++) {
            const struct mu_action *action = &plan->actions[i];

            for (uint32_t k = 0; k < action->after_count && !causes[i]; k++) {
                causes[i] = causes[action->after[k]];
                has_grown = has_grown || causes[i];
            }
        }
    }
}

/* 'indexes' has the new index of each action, or NONE if it is left out. */
static struct mu_action
action_renumber(struct mu_arena *arena, const struct mu_action *from,
                const uint32_t *indexes)
{
    uint32_t *after = mu_arena_new(arena, uint32_t, from->after_count + 1);
    const char **after_by =
        from->after_by ? mu_arena_new(arena, const char *, from->after_count + 1) : NULL;
    struct mu_action to = *from;

    to.after = after;
    to.after_by = after_by;
    to.after_count = 0;
    to.sparing_count = 0;
    to.because = from->because == MU_PLAN_NONE ? MU_PLAN_NONE : indexes[from->because];
    to.is_gated =
        from->is_gated && indexes[from->after[from->after_count - 1]] != MU_PLAN_NONE;
    for (uint32_t i = 0; i < from->after_count; i++) {
        if (indexes[from->after[i]] == MU_PLAN_NONE) {
            continue;
        }
        if (after_by) {
            after_by[to.after_count] = from->after_by[i];
        }
        to.sparing_count += mu_plan_is_sparing(from, i) ? 1 : 0;
        after[to.after_count++] = indexes[from->after[i]];
    }
    return to;
}

struct mu_plan *
mu_plan_without(struct mu_arena *arena, const struct mu_plan *plan,
                const char *const *causes)
{
    struct mu_plan *rest = mu_arena_copy(arena, plan, sizeof(*rest));
    struct mu_action *actions =
        mu_arena_new(arena, struct mu_action, (size_t)plan->actions_count + 1);
    uint32_t *indexes = mu_arena_new(arena, uint32_t, (size_t)plan->actions_count + 1);

    rest->actions = actions;
    rest->actions_count = 0;
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        indexes[i] = causes[i] ? MU_PLAN_NONE : rest->actions_count++;
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (!causes[i]) {
            actions[indexes[i]] = action_renumber(arena, &plan->actions[i], indexes);
        }
    }
    return rest;
}
