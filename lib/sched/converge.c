/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/converge.h"

#include "base/array.h"
#include "base/text.h"
#include "sched/explain.h"
#include "sched/ties.h"

enum {
    /* It outweighs usual preferences, but not a failed health check (check_move.c). */
    STICKINESS = 1000,
    ROUNDS_MAX = 8,  /* A cluster that converges needs fewer whole plans. */
    TAIL_ROUNDS = 4, /* The last plans stand for a cycle that is longer than the forecast. */
};

bool
mu_converge_is_state_change(const struct mu_action *action)
{
    return action->kind != MU_ACTION_PSEUDO && !action->in_flight &&
           action->task != MU_TASK_NOTIFY && action->task != MU_TASK_MONITOR &&
           action->task != MU_TASK_CANCEL;
}

static bool
is_disruption(const struct mu_action *action)
{
    return !action->in_flight && action->node != MU_PLAN_NONE &&
           action->primitive != MU_PLAN_NONE &&
           (action->task == MU_TASK_STOP || action->task == MU_TASK_DEMOTE ||
            action->task == MU_TASK_MIGRATE_TO);
}

bool
mu_converge_is_avoidable(const struct mu_action *action)
{
    return is_disruption(action) && !action->is_unavoidable;
}

static bool
is_marked(const bool *marks, uint32_t primitive)
{
    return marks && primitive != MU_PLAN_NONE && marks[primitive];
}

static bool
is_same_action(const struct mu_action *a, const struct mu_action *b)
{
    return a->task == b->task && a->primitive == b->primitive && a->node == b->node;
}

/* A recovery or an evacuation also stops the rest of its service, and must not wait for a forecast.
 */
bool
mu_converge_is_disruptive(struct mu_arena *arena, const struct mu_config *config,
                          const struct mu_plan *plan)
{
    const uint32_t *ties;
    bool *has_cause;

    if (!MU_ANY(one, plan->actions, plan->actions_count, mu_converge_is_avoidable(one))) {
        return false;
    }
    ties = mu_ties_find(arena, config);
    has_cause = mu_arena_new(arena, bool, config->resources_count + 1);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (is_disruption(&plan->actions[i]) && plan->actions[i].is_unavoidable) {
            has_cause[ties[plan->actions[i].primitive]] = true;
        }
    }
    return MU_ANY(one, plan->actions, plan->actions_count,
                  is_disruption(one) && !has_cause[ties[one->primitive]]);
}

/* A probe can allow further actions. */
static bool
is_last(const struct mu_plan *plan)
{
    return !MU_ANY(one, plan->actions, plan->actions_count,
                   mu_converge_is_state_change(one) ||
                       (one->task == MU_TASK_MONITOR && !one->op.interval_ms));
}

static bool
is_same_plan(const struct mu_plan *a, const struct mu_plan *b)
{
    return a->actions_count == b->actions_count && a->before_count == b->before_count &&
           MU_ALL(one, a->actions, a->actions_count,
                  is_same_action(one, &b->actions[one - a->actions])) &&
           MU_ALL(one, a->before, a->before_count, one->node == b->before[one - a->before].node);
}

/* Returns the first plan of a cycle that ends with the last one, or 0. The first plan is no part of
 * a cycle, because only it can have a cause outside the scheduler. */
static unsigned
cycle_find(const struct mu_converge_forecast *forecast)
{
    const struct mu_plan *last = forecast->plans[forecast->count - 1];

    if (is_last(last)) {
        return 0;
    }
    for (unsigned i = 1; i + 1 < forecast->count; i++) {
        if (is_same_plan(forecast->plans[i], last)) {
            return i + 1;
        }
    }
    return !forecast->is_stepwise && forecast->count == ROUNDS_MAX ? ROUNDS_MAX - TAIL_ROUNDS : 0;
}

bool
mu_converge_is_complete(const struct mu_converge_forecast *forecast)
{
    return forecast->count == MU_CONVERGE_STEPS || is_last(forecast->plans[forecast->count - 1]) ||
           cycle_find(forecast) > 0;
}

const bool *
mu_converge_find_restless(struct mu_arena *arena, const struct mu_config *config,
                          const struct mu_converge_forecast *forecast)
{
    bool *is_restless = NULL;

    /* A restart has two steps. One that is merely repeated disrupts nothing anew. */
    if (forecast->is_stepwise && cycle_find(forecast) + 1 == forecast->count) {
        return NULL;
    }
    for (unsigned i = cycle_find(forecast); i > 0 && i < forecast->count; i++) {
        for (uint32_t k = 0; k < forecast->plans[i]->actions_count; k++) {
            const struct mu_action *action = &forecast->plans[i]->actions[k];

            if (mu_converge_is_state_change(action) && action->primitive != MU_PLAN_NONE) {
                is_restless =
                    is_restless ? is_restless : mu_arena_new(arena, bool, config->resources_count);
                is_restless[action->primitive] = true;
            }
        }
    }
    return is_restless;
}

int32_t
mu_converge_weigh(const struct mu_plan_placement *place)
{
    if (place->node == MU_PLAN_NONE) {
        return 0;
    }
    return place->role == MU_ROLE_PROMOTED ? 2 : 1;
}

static int32_t
active_count(const struct mu_plan *plan, const bool *is_restless)
{
    int32_t count = 0;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (is_marked(is_restless, plan->before[i].primitive)) {
            count += mu_converge_weigh(&plan->before[i]);
        }
    }
    return count;
}

static bool
has_action(const struct mu_plan *plan, const struct mu_action *action)
{
    return MU_ANY(one, plan->actions, plan->actions_count, is_same_action(one, action));
}

static bool
is_repeated(const struct mu_plan *const *cycle, unsigned count, const struct mu_action *action)
{
    return MU_ANY(later, cycle, count, has_action(*later, action));
}

bool
mu_converge_is_futile(const struct mu_converge_forecast *forecast, const bool *is_restless)
{
    const struct mu_plan *plan = forecast->plans[0];
    const unsigned first = cycle_find(forecast);
    const struct mu_plan *const *cycle = &forecast->plans[first];
    const int32_t active = active_count(plan, is_restless);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (is_marked(is_restless, action->primitive) &&
            (is_disruption(action) || action->task == MU_TASK_RELOAD_AGENT) &&
            (action->is_unavoidable || !is_repeated(cycle, forecast->count - first, action))) {
            return false;
        }
    }
    return MU_ALL(later, cycle, forecast->count - first,
                  active_count(*later, is_restless) <= active);
}

/* A start can choose another node, because the loads differ. */
static bool
is_work_missing(const struct mu_plan *plan, const struct mu_action *action, const bool *is_frozen)
{
    return mu_converge_is_state_change(action) && !is_marked(is_frozen, action->primitive) &&
           !MU_ANY(one, plan->actions, plan->actions_count,
                   one->task == action->task && one->primitive == action->primitive &&
                       (one->node == action->node || one->task == MU_TASK_START));
}

bool
mu_converge_keeps_other_work(struct mu_arena *arena, const struct mu_plan *plan,
                             const struct mu_plan *frozen, const bool *is_restless)
{
    const char **awaited = mu_arena_new(arena, const char *, plan->actions_count + 1);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (is_disruption(&plan->actions[i]) &&
            is_marked(is_restless, plan->actions[i].primitive)) {
            awaited[i] = plan->actions[i].op.resource;
        }
    }
    mu_plan_propagate(plan, awaited);
    return !MU_ANY(one, plan->actions, plan->actions_count,
                   is_work_missing(frozen, one, is_restless) ||
                       (awaited[one - plan->actions] && mu_converge_is_state_change(one) &&
                        !is_marked(is_restless, one->primitive)));
}

bool
mu_converge_extend_freeze(const struct mu_plan *plan, const struct mu_plan *frozen, bool *is_frozen)
{
    bool has_grown = false;

    for (uint32_t i = 0; i < frozen->actions_count; i++) {
        const struct mu_action *action = &frozen->actions[i];

        if (action->primitive != MU_PLAN_NONE && is_work_missing(plan, action, is_frozen)) {
            is_frozen[action->primitive] = has_grown = true;
        }
    }
    return has_grown;
}

const bool *
mu_converge_mark_services(struct mu_arena *arena, const struct mu_config *config,
                          const bool *is_restless)
{
    bool *marks = mu_arena_new(arena, bool, config->resources_count);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        marks[mu_config_outermost(config, i)] |= is_restless[i];
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        marks[i] = marks[mu_config_outermost(config, i)];
    }
    return marks;
}

void
mu_converge_restrain(struct mu_sched *sched, const struct mu_restraints *restraints)
{
    const bool *is_reported = restraints->is_frozen ? restraints->is_frozen : restraints->is_sticky;
    const char *id = NULL;

    for (size_t i = 0; (is_reported || restraints->is_postponed) && i < sched->resources.count;
         i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];

        if (is_marked(restraints->is_sticky, resource->config) &&
            resource->stickiness < STICKINESS) {
            resource->stickiness = STICKINESS;
        }
        if ((is_marked(restraints->is_frozen, resource->config) ||
             is_marked(restraints->is_postponed, resource->config)) &&
            resource->is_managed) {
            resource->is_frozen = true;
            resource->is_managed = false;
        }
        if (!id && is_marked(is_reported, resource->config)) {
            id = sched->config->resources[resource->config].id;
        }
    }
    if (!id) {
        return;
    }
    sched->oscillation =
        restraints->is_frozen
            ? mu_text_make(sched->arena,
                           "the constraints of resource \"%s\" contradict each other: it would be "
                           "restarted endlessly, so it is left as it is; correct its constraints",
                           id)
            : mu_text_make(sched->arena,
                           "resource \"%s\" would be moved and restarted endlessly, so the cluster "
                           "holds it in place with a stickiness of %d; correct its constraints, or "
                           "set resource-stickiness yourself",
                           id, STICKINESS);
    mu_explain_warn(sched, sched->oscillation);
}

static bool /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
is_starting(const struct mu_sched_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE
               ? resource->running_on.count == 0 && resource->assigned != MU_STATE_NONE
               : MU_ANY(child, resource->children, resource->children_count, is_starting(*child));
}

/* The search for a loop names only one of several constraints between the same resources. */
static void
parallel_orderings_relax(struct mu_sched *sched, const struct mu_ordering *named)
{
    for (size_t i = 0; i < sched->orderings.count; i++) {
        struct mu_ordering *one = &sched->orderings.items[i];

        if (one->id && one->first_resource == named->first_resource &&
            one->then_resource == named->then_resource) {
            one->flags &= ~(uint32_t)MU_ORDER_FIRST_IMPLIES_THEN;
        }
    }
}

/* In a loop, each start would restart what has just been started. A restart still propagates. */
void
mu_converge_relax_orderings(struct mu_sched *sched, const struct mu_restraints *restraints)
{
    for (uint32_t k = 0; restraints->is_in_loop && k < sched->config->orders_count; k++) {
        for (size_t i = 0; restraints->is_in_loop[k] && i < sched->orderings.count; i++) {
            const struct mu_ordering *ordering = &sched->orderings.items[i];

            if (mu_text_equal_or_null(ordering->id, sched->config->orders[k].id) &&
                ordering->first_resource && is_starting(ordering->first_resource)) {
                parallel_orderings_relax(sched, ordering);
            }
        }
    }
}
