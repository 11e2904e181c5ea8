/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/converge.h"

#include "base/array.h"

const char *
mu_converge_find_disrupted(const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind == MU_ACTION_RESOURCE && action->in_flight == 0 &&
            (action->task == MU_TASK_STOP || action->task == MU_TASK_DEMOTE ||
             action->task == MU_TASK_MIGRATE_TO)) {
            return action->instance ? action->instance : action->op.resource;
        }
    }
    return NULL;
}

enum { CIRCLE_ROUNDS = 3 }; /* Actions that remain in the last rounds never converge. */

static bool
is_state_change(const struct mu_action *action)
{
    return action->kind != MU_ACTION_PSEUDO && action->task != MU_TASK_NOTIFY &&
           action->task != MU_TASK_MONITOR && action->task != MU_TASK_CANCEL;
}

/* Marks the primitives for which 'plan' does something. */
static void
affected_primitives_mark(const struct mu_plan *plan, bool *is_marked)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (is_state_change(&plan->actions[i]) && plan->actions[i].primitive != MU_PLAN_NONE) {
            is_marked[plan->actions[i].primitive] = true;
        }
    }
}

static bool
is_cycle(const struct mu_plan *plan, const bool *is_restless)
{
    return !MU_ANY(action, plan->actions, plan->actions_count,
                   is_state_change(action) &&
                       (action->primitive == MU_PLAN_NONE || !is_restless[action->primitive]));
}

/* Keeps the current placement of every resource that 'plan' has actions for. */
static struct mu_plan *
placement_keep(struct mu_arena *arena, const struct mu_snapshot *snapshot,
               const struct mu_plan *plan)
{
    struct mu_plan *rest = mu_arena_new(arena, struct mu_plan, 1);
    struct mu_plan_placement *after =
        mu_arena_new(arena, struct mu_plan_placement, plan->before_count + plan->after_count + 1);
    struct mu_plan_instance *instances =
        mu_arena_new(arena, struct mu_plan_instance, plan->instances_count + 1);
    bool *is_left = mu_arena_new(arena, bool, snapshot->config->resources_count + 1);

    *rest = *plan;
    rest->actions_count = 0;
    rest->after = after;
    rest->after_count = 0;
    rest->instances = instances;
    affected_primitives_mark(plan, is_left);
    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (plan->after[i].primitive == MU_PLAN_NONE || !is_left[plan->after[i].primitive]) {
            after[rest->after_count++] = plan->after[i];
        }
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].primitive != MU_PLAN_NONE && is_left[plan->before[i].primitive]) {
            after[rest->after_count] = plan->before[i];
            after[rest->after_count++].reason = MU_PLAN_LEFT_REASON;
        }
    }
    for (uint32_t i = 0; i < plan->instances_count; i++) {
        instances[i] = plan->instances[i];
        if (instances[i].config != MU_PLAN_NONE && is_left[instances[i].config]) {
            instances[i].node = instances[i].current;
            instances[i].outcome = instances[i].current;
            instances[i].role_after = instances[i].role_before;
            instances[i].choice = MU_CHOICE_LEFT;
        }
    }
    return rest;
}

const struct mu_plan *
mu_converge_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                 const struct mu_plan *const plans[MU_CONVERGE_ROUNDS])
{
    const struct mu_plan *plan = plans[0];
    bool *is_restless = mu_arena_new(arena, bool, snapshot->config->resources_count + 1);
    struct mu_plan *frozen;

    for (unsigned i = MU_CONVERGE_ROUNDS - CIRCLE_ROUNDS; i < MU_CONVERGE_ROUNDS && plans[i]; i++) {
        affected_primitives_mark(plans[i], is_restless);
    }
    if (!is_cycle(plan, is_restless)) {
        return plan;
    }
    frozen = placement_keep(arena, snapshot, plan);
    frozen->oscillating = mu_converge_find_disrupted(plan);
    return frozen;
}
