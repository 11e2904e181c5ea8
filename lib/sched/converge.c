/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/converge.h"

#include "base/array.h"
#include "sched/bare.h"
#include "sched/inject_plan.h"

static const char *
disrupted_resource_find(const struct mu_plan *plan)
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

enum {
    ROUNDS_MAX = 8,    /* A cluster that converges needs fewer plans. */
    CIRCLE_ROUNDS = 3, /* Actions that remain in the last rounds never converge. */
};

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

/* Marks the primitives for which something is to be done for ever. */
static void
nonconverging_mark(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                   const struct mu_plan *plan, bool *is_restless)
{
    for (unsigned round = 1; round < ROUNDS_MAX && !mu_plan_is_empty(plan); round++) {
        snapshot = mu_inject_plan(arena, snapshot, plan);
        plan = mu_bare_plan(arena, snapshot, 0, NULL);
        if (round >= ROUNDS_MAX - CIRCLE_ROUNDS) {
            affected_primitives_mark(plan, is_restless);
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
                 const struct mu_plan *plan)
{
    const char *disturbed = disrupted_resource_find(plan);
    struct mu_plan *frozen;
    bool *is_restless;

    if (!disturbed) {
        return plan;
    }
    is_restless = mu_arena_new(arena, bool, snapshot->config->resources_count + 1);
    nonconverging_mark(arena, snapshot, plan, is_restless);
    if (!is_cycle(plan, is_restless)) {
        return plan;
    }
    frozen = placement_keep(arena, snapshot, plan);
    frozen->oscillating = disturbed;
    return frozen;
}
