/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/probe_gate.h"

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/vec.h"
#include "sched/ties.h"

struct gating {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_action *actions; /* Those of the plan, then gates. */
    uint32_t actions_count;
    uint32_t *gates;  /* Per resource that stands for others, and one for all:
                         the action that waits for their probes, or NONE. */
    uint32_t *ties;   /* Per resource: see ties.h. */
    uint32_t *probes; /* Actions that are probes. */
    uint32_t probes_count;
    bool *is_before; /* Per action: a probe waits for it. */
    bool *is_moved;  /* Per resource: it is only moved, and waits for all probes. */
};

static bool
is_probe(const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_MONITOR &&
           action->op.interval_ms == 0;
}

static void
probes_find(struct gating *gating)
{
    const struct mu_plan *plan = gating->plan;

    gating->probes = mu_arena_new(gating->arena, uint32_t, plan->actions_count + 1);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (is_probe(&plan->actions[i]) && plan->actions[i].primitive != MU_CONFIG_NONE) {
            gating->probes[gating->probes_count++] = i;
        }
    }
}

/* Only an action that has not started can wait. The move of a connection disturbs no service. */
static bool
is_disruptive(const struct mu_config *config, const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->in_flight == 0 &&
           action->primitive != MU_CONFIG_NONE &&
           config->resources[action->primitive].remote_node == MU_CONFIG_NONE &&
           (action->task == MU_TASK_STOP || action->task == MU_TASK_DEMOTE ||
            action->task == MU_TASK_MIGRATE_TO);
}

/* A gate opens when all probes of a kind have ended: one edge for each probe,
 * however much waits for them. */
static void
gates_make(struct gating *gating)
{
    const struct mu_plan *plan = gating->plan;
    uint32_t count = gating->snapshot->config->resources_count;

    gating->actions_count = plan->actions_count;
    gating->actions =
        mu_arena_new(gating->arena, struct mu_action, plan->actions_count + count + 1);
    memcpy(gating->actions, plan->actions, plan->actions_count * sizeof(*plan->actions));
    gating->gates = mu_arena_new(gating->arena, uint32_t, count + 1);
    for (uint32_t i = 0; i <= count; i++) {
        gating->gates[i] = MU_PLAN_NONE;
    }
}

/* What a probe waits for, directly or not, must not wait for a probe. */
static void
probe_predecessors_mark(struct gating *gating)
{
    const struct mu_plan *plan = gating->plan;
    uint32_t *work = mu_arena_new(gating->arena, uint32_t, plan->actions_count + 1);
    uint32_t work_count = 0;

    gating->is_before = mu_arena_new(gating->arena, bool, plan->actions_count + 1);
    for (uint32_t i = 0; i < gating->probes_count; i++) {
        gating->is_before[gating->probes[i]] = true;
        work[work_count++] = gating->probes[i];
    }
    while (work_count > 0) {
        const struct mu_action *action = &plan->actions[work[--work_count]];

        for (uint32_t i = 0; i < action->after_count; i++) {
            if (!gating->is_before[action->after[i]]) {
                gating->is_before[action->after[i]] = true;
                work[work_count++] = action->after[i];
            }
        }
    }
}

/* The name of the instance, where it is one. */
static const char *
full_name(const char *resource, const char *instance)
{
    return instance ? instance : resource;
}

/* A failure, a second copy, or a node that must be emptied: that is not a matter of taste. */
static bool
is_action_unavoidable(const struct gating *gating, const struct mu_action *action)
{
    const struct mu_plan *plan = gating->plan;
    const struct mu_plan_node *node = &plan->nodes_before[action->node];
    uint32_t copies = 0;

    if (!node->is_online || node->is_unclean || node->is_standby || node->is_standby_on_fail ||
        node->has_no_lease || node->is_shutting_down) {
        return true;
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *placement = &plan->before[i];

        if (placement->node == MU_PLAN_NONE ||
            strcmp(full_name(placement->resource, placement->instance),
                   full_name(action->op.resource, action->instance)) != 0) {
            continue;
        }
        if (placement->node == action->node && placement->is_failed) {
            return true;
        }
        copies++;
    }
    return copies > 1;
}

/* It is stopped only to be started again, here or elsewhere. */
static bool
has_restart(const struct gating *gating, const struct mu_action *action)
{
    const struct mu_plan *plan = gating->plan;

    return MU_ANY(other, plan->actions, plan->actions_count,
                  other->kind == MU_ACTION_RESOURCE &&
                      (other->task == MU_TASK_START || other->task == MU_TASK_MIGRATE_FROM) &&
                      strcmp(other->op.resource, action->op.resource) == 0);
}

static uint32_t
gate_action_ensure(struct gating *gating, uint32_t tie)
{
    uint32_t all = gating->snapshot->config->resources_count;
    MU_VEC(uint32_t) after = {0};
    struct mu_action *gate;

    if (gating->gates[tie] != MU_PLAN_NONE) {
        return gating->gates[tie];
    }
    gate = &gating->actions[gating->actions_count];
    *gate = (struct mu_action){.kind = MU_ACTION_PSEUDO,
                               .task = MU_TASK_PSEUDO,
                               .name = "looked",
                               .primitive = MU_CONFIG_NONE,
                               .node = MU_PLAN_NONE,
                               .because = MU_PLAN_NONE};
    for (uint32_t i = 0; i < gating->probes_count; i++) {
        const struct mu_action *probe = &gating->actions[gating->probes[i]];

        if (tie == all || gating->ties[probe->primitive] == tie) {
            *mu_vec_add(gating->arena, &after) = gating->probes[i];
        }
    }
    gate->after = after.items;
    gate->after_count = (uint32_t)after.count;
    gating->gates[tie] = gating->actions_count;
    return gating->actions_count++;
}

static void
action_order_after_gate(struct gating *gating, uint32_t index)
{
    struct mu_action *action = &gating->actions[index];
    uint32_t *after = mu_arena_new(gating->arena, uint32_t, action->after_count + 1);
    bool waits_for_all = !is_action_unavoidable(gating, action) && has_restart(gating, action);
    uint32_t gate =
        gate_action_ensure(gating, waits_for_all ? gating->snapshot->config->resources_count
                                                 : gating->ties[action->primitive]);

    for (uint32_t i = 0; i < action->after_count; i++) {
        after[i] = action->after[i];
    }
    if (action->after_by) {
        const char **after_by = mu_arena_new(gating->arena, const char *, action->after_count + 1);

        for (uint32_t i = 0; i < action->after_count; i++) {
            after_by[i] = action->after_by[i];
        }
        action->after_by = after_by;
    }
    gating->is_moved[action->primitive] |= waits_for_all;
    after[action->after_count] = gate;
    action->is_gated = true;
    action->after = after;
    action->after_count++;
}

/* The gate for all probes makes each of them an awaited one. Those that a recovery needs must still
 * run first. */
static void
urgent_probes_raise(struct gating *gating)
{
    const uint32_t count = gating->snapshot->config->resources_count;
    bool *is_urgent = mu_arena_new(gating->arena, bool, count + 1);

    for (uint32_t i = 0; i < gating->plan->actions_count; i++) {
        const struct mu_action *action = &gating->actions[i];

        if (action->kind == MU_ACTION_RESOURCE && action->primitive != MU_CONFIG_NONE &&
            action->task != MU_TASK_MONITOR && !gating->is_moved[action->primitive]) {
            is_urgent[gating->ties[action->primitive]] = true;
        }
    }
    for (uint32_t i = 0; i < gating->probes_count; i++) {
        struct mu_action *probe = &gating->actions[gating->probes[i]];

        probe->priority += is_urgent[gating->ties[probe->primitive]] ? 1 : 0;
    }
}

const struct mu_plan *
mu_probe_gate_defer_actions(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                            const struct mu_plan *plan)
{
    struct gating gating = {.arena = arena, .snapshot = snapshot, .plan = plan};
    struct mu_plan *gated;
    bool is_needed = false;

    probes_find(&gating);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        is_needed |= is_disruptive(snapshot->config, &plan->actions[i]);
    }
    if (gating.probes_count == 0 || !is_needed) {
        return plan;
    }
    gating.ties = mu_ties_find(arena, snapshot->config);
    gates_make(&gating);
    probe_predecessors_mark(&gating);
    gating.is_moved = mu_arena_new(arena, bool, snapshot->config->resources_count + 1);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (is_disruptive(snapshot->config, &plan->actions[i]) && !gating.is_before[i]) {
            action_order_after_gate(&gating, i);
        }
    }
    if (gating.gates[snapshot->config->resources_count] != MU_PLAN_NONE) {
        urgent_probes_raise(&gating);
    }
    gated = mu_arena_new(arena, struct mu_plan, 1);
    *gated = *plan;
    gated->actions = gating.actions;
    gated->actions_count = gating.actions_count;
    return gated;
}
