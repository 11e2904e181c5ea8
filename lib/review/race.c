/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "review/race.h"

#include "base/array.h"
#include "base/text.h"
#include "explain/annotate.h"
#include "model/failure_mark.h"
#include "model/lookup.h"
#include "model/params.h"
#include "replica/removed.h"
#include "sched/inject_plan.h"
#include "sched/intent.h"
#include "sched/ties.h"

struct search {
    struct mu_arena *arena;
    const struct mu_config *config;
    const uint32_t *components; /* Per resource. */
    enum mu_race_scores scores;
    bool *is_marked; /* Per component: it is undecided. */
};

static bool
places_resource(const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE &&
           (action->task == MU_TASK_START || action->task == MU_TASK_PROMOTE ||
            action->task == MU_TASK_MIGRATE_TO);
}

/* A remote node that connects, or whose connection is removed, changes the set of nodes. */
static bool
changes_nodes(const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE &&
           mu_text_equal_or_null(action->agent.type, "remote") &&
           (action->task == MU_TASK_START ||
            (action->task == MU_TASK_STOP && action->primitive == MU_PLAN_NONE));
}

/* A move waits only briefly for the other resources, and a restart does not wait at all. */
static bool
outlasts_move(const struct mu_config *config, const struct mu_overrides *overrides,
              const struct mu_action *action)
{
    return MU_ANY(one, overrides->items, overrides->count,
                  one->is_once && one->role != MU_ROLE_PROMOTED &&
                      !mu_config_is_descendant(config, action->primitive, one->resource));
}

static bool
has_score(struct mu_arena *arena, const struct mu_status_node *node, const char *resource)
{
    return mu_lookup_transient(node, mu_text_make(arena, "master-%s", resource)) != NULL;
}

static bool
is_scored_anywhere(struct mu_arena *arena, const struct mu_status *status, const char *resource)
{
    const char *name = mu_text_make(arena, "master-%s", resource);

    return MU_ANY(node, status->nodes, status->nodes_count, mu_lookup_transient(node, name));
}

static bool
has_primary(const struct mu_plan *plan, uint32_t primitive)
{
    return MU_ANY(one, plan->after, plan->after_count,
                  one->primitive == primitive && one->role == MU_ROLE_PROMOTED);
}

static bool
awaits_primary(const struct mu_plan *plan, uint32_t primitive)
{
    return !has_primary(plan, primitive) &&
           MU_ANY(one, plan->after, plan->after_count,
                  one->primitive == primitive && one->role == MU_ROLE_UNPROMOTED &&
                      one->is_managed);
}

/* The probe after a cleanup can set the promotion score that a running instance lacks. So can
 * any monitor, which is expected of a clone that has no primary. */
static bool
is_scored_by_probe(struct mu_arena *arena, const struct mu_snapshot *applied,
                   const struct mu_plan *plan, const struct mu_plan_placement *one)
{
    const struct mu_status_node *node;

    if (!applied || one->node == MU_PLAN_NONE || one->role != MU_ROLE_UNPROMOTED) {
        return false;
    }
    node = &applied->status->nodes[one->node];
    return !has_score(arena, node, one->resource) &&
           (awaits_primary(plan, one->primitive) ||
            !MU_ANY(known, node->resources, node->resources_count,
                    mu_text_equal(known->id, one->resource)));
}

/* A new monitor can set a missing score, unless the clone is promoted without any scores. */
static bool
is_scored_by_monitor(struct mu_arena *arena, const struct mu_plan_step *step,
                     const struct mu_action *action)
{
    const struct mu_snapshot *snapshot = step->snapshot;
    const struct mu_status *status = snapshot->status;

    if (action->kind != MU_ACTION_RESOURCE || action->task != MU_TASK_MONITOR ||
        action->op.interval_ms == 0 || action->primitive == MU_PLAN_NONE ||
        !mu_params_is_promotable(snapshot->config, action->primitive, snapshot->now_ms) ||
        has_score(arena, &status->nodes[action->node], action->op.resource)) {
        return false;
    }
    return !has_primary(step->plan, action->primitive) ||
           is_scored_anywhere(arena, status, action->op.resource);
}

bool
mu_race_has_shared_role(const struct mu_snapshot *snapshot, uint32_t primitive)
{
    return primitive == MU_CONFIG_NONE ||
           !mu_params_is_promotable(snapshot->config, primitive, snapshot->now_ms);
}

static bool
is_shared_demote(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                 const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_DEMOTE &&
           mu_race_has_shared_role(snapshot, action->primitive) &&
           MU_ANY(one, plan->actions, plan->actions_count,
                  one != action && one->task == MU_TASK_DEMOTE &&
                      mu_text_equal_or_null(one->op.resource, action->op.resource));
}

/* An agent sets its promotion score when it starts, and removes it when it stops. */
static bool
changes_score(struct mu_arena *arena, const struct mu_snapshot *snapshot,
              const struct mu_action *action)
{
    if (action->kind != MU_ACTION_RESOURCE) {
        return false;
    }
    if (action->task == MU_TASK_STOP) {
        return has_score(arena, &snapshot->status->nodes[action->node], action->op.resource);
    }
    return action->task == MU_TASK_START && action->primitive != MU_PLAN_NONE &&
           mu_params_is_promotable(snapshot->config, action->primitive, snapshot->now_ms);
}

/* The stops of the resource itself follow all of its demotes. */
static bool
changes_other_score(struct mu_arena *arena, const struct mu_plan_step *step,
                    const struct mu_action *demote)
{
    return MU_ANY(one, step->plan->actions, step->plan->actions_count,
                  !mu_text_equal_or_null(one->op.resource, demote->op.resource) &&
                      changes_score(arena, step->snapshot, one));
}

/* The failure of one copy marks all copies, but a later plan can keep the others. */
static bool
has_failed_there(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    return place->is_failed &&
           !MU_ANY(one, plan->before, plan->before_count,
                   one != place && mu_text_equal(one->resource, place->resource) &&
                       mu_text_equal_or_null(one->instance, place->instance));
}

static bool
stops_failed_copy(const struct mu_plan *plan, const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_STOP &&
           MU_ANY(one, plan->before, plan->before_count,
                  one->primitive == action->primitive && one->is_failed &&
                      !has_failed_there(plan, one));
}

/* As for the coordinator, a failure also counts after its recovery. */
static bool
has_failure(const struct mu_status_node *node, const char *resource)
{
    const struct mu_status_resource *history =
        MU_FIND(one, node->resources, node->resources_count, mu_text_equal(one->id, resource));

    return history && MU_ANY(op, history->ops, history->ops_count, op->is_failure);
}

static bool
has_former_agent(const struct mu_state *state, const char *resource)
{
    return state && MU_ANY(one, state->removed, state->removed_count,
                           mu_text_is_instance(resource, one->resource) &&
                               mu_removed_is_former_agent(state, one));
}

/* The agents of a removed resource take turns; see mu_removed_presume_next_agent(). */
static bool
has_several_agents(const struct mu_state *state, const char *resource)
{
    uint32_t count = 0;

    for (uint32_t i = 0; state && i < state->removed_count; i++) {
        count += mu_text_equal(state->removed[i].resource, resource);
    }
    return count > 1;
}

/* Only a new plan continues after a former agent, a cleared history or a failure with a back-off.
 */
static bool
needs_next_plan(const struct mu_state *state, const struct mu_plan_step *step,
                const struct mu_action *action)
{
    const struct mu_config *config = step->snapshot->config;

    if (action->primitive == MU_PLAN_NONE) {
        return action->task == MU_TASK_DELETE && has_several_agents(state, action->op.resource);
    }
    if (action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_MONITOR) {
        return action->op.interval_ms == 0 && has_former_agent(state, action->op.resource);
    }
    if (action->kind != MU_ACTION_RESOURCE || action->task != MU_TASK_STOP) {
        return action->task == MU_TASK_CLEAR_FAILCOUNT || action->task == MU_TASK_DELETE;
    }
    return !mu_text_equal_or_null(action->agent.type, config->resources[action->primitive].type) ||
           (mu_failure_backoff_ms(config, action->primitive, step->snapshot->now_ms) > 0 &&
            has_failure(&step->snapshot->status->nodes[action->node], action->op.resource));
}

/* Returns when time alone causes a new plan. The end of a failure's phase does that too. */
static int64_t
next_timer_ms(const struct mu_plan_step *step)
{
    const struct mu_status *status = step->snapshot->status;
    int64_t due_ms = step->expected->next_change_ms;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];
        struct mu_failure_mark failure;
        uint32_t at = 0;

        while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &failure)) {
            due_ms = failure.until_ms > 0 && failure.until_ms < due_ms ? failure.until_ms : due_ms;
        }
    }
    return due_ms;
}

/* If the next plan would take a resource away again, an earlier one does not put it there. */
static bool
is_detour(const struct mu_plan_chain *chain, const struct mu_plan_step *step,
          const struct mu_action *placement)
{
    const struct mu_plan *next = step + 1 < chain->steps + chain->count ? step[1].plan : NULL;

    return next && MU_ANY(one, next->actions, next->actions_count,
                          one->kind == MU_ACTION_RESOURCE && one->task == MU_TASK_STOP &&
                              one->primitive == placement->primitive);
}

static bool
is_interrupted_by_score(struct mu_arena *arena, const struct mu_plan_step *step)
{
    const struct mu_plan *plan = step->expected;
    const bool has_new_score =
        MU_ANY(one, plan->actions, plan->actions_count, changes_score(arena, step->snapshot, one));

    return MU_ANY(
        one, plan->actions, plan->actions_count,
        is_scored_by_monitor(arena, step, one) || (has_new_score && places_resource(one)) ||
            (is_shared_demote(step->snapshot, plan, one) && changes_other_score(arena, step, one)));
}

static bool
is_interrupted(const struct mu_review_outcome *outcome, const struct mu_plan_step *step)
{
    const struct mu_config *config = step->snapshot->config;
    const struct mu_overrides overrides = mu_override_list(outcome->arena, config);
    const struct mu_plan *plan = step->expected;
    const struct mu_action *event =
        MU_FIND(one, plan->actions, plan->actions_count, changes_nodes(one));
    const struct mu_action *partial = MU_FIND(one, plan->actions, plan->actions_count,
                                              needs_next_plan(outcome->state, step, one));
    /* The next plan of each resource can interrupt the placement of the other. */
    const bool has_two_partials = partial && MU_ANY(one, plan->actions, plan->actions_count,
                                                    one->primitive != partial->primitive &&
                                                        needs_next_plan(outcome->state, step, one));
    const int64_t timer_ms = next_timer_ms(step);

    return plan != step->plan ||
           MU_ANY(one, plan->actions, plan->actions_count,
                  stops_failed_copy(plan, one) ||
                      (is_shared_demote(step->snapshot, plan, one) &&
                       (event || outlasts_move(config, &overrides, one)))) ||
           MU_ANY(one, plan->actions, plan->actions_count,
                  places_resource(one) && ((event && one != event) || has_two_partials ||
                                           timer_ms < step->snapshot->now_ms + one->timeout_ms ||
                                           (partial && (one->primitive != partial->primitive ||
                                                        is_detour(outcome->chain, step, one))) ||
                                           outlasts_move(config, &overrides, one)));
}

static bool
is_marked(const struct search *search, uint32_t resource)
{
    return resource != MU_CONFIG_NONE && search->is_marked[search->components[resource]];
}

/* Returns whether the mark is new. */
static bool
mark(struct search *search, uint32_t resource)
{
    if (resource == MU_CONFIG_NONE || is_marked(search, resource)) {
        return false;
    }
    search->is_marked[search->components[resource]] = true;
    return true;
}

/* The load of the nodes decides between equal scores, and any other placement changes the load. */
static bool
depends_on_load(const struct mu_config *config, const struct mu_plan_instance *instance)
{
    if (instance->config == MU_CONFIG_NONE || instance->node == MU_PLAN_NONE) {
        return false;
    }
    return config->resources[instance->config].utilization.count > 0 ||
           (instance->next != MU_PLAN_NONE && instance->scores &&
            instance->scores[instance->node] == instance->scores[instance->next]);
}

static void
mark_step(struct search *search, const struct mu_plan_step *step)
{
    const struct mu_plan *plan = step->plan;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (places_resource(&plan->actions[i]) || stops_failed_copy(plan, &plan->actions[i]) ||
            (search->scores == MU_RACE_ANY_SCORES &&
             is_scored_by_monitor(search->arena, step, &plan->actions[i]))) {
            (void)mark(search, plan->actions[i].primitive);
        }
    }
    if (!plan->instances) {
        plan = mu_annotate_plan(search->arena, step->snapshot, MU_SCHED_AHEAD);
    }
    for (uint32_t i = 0; i < plan->instances_count; i++) {
        if (depends_on_load(search->config, &plan->instances[i])) {
            (void)mark(search, plan->instances[i].config);
        }
    }
}

/* The chain takes a remote node for unreachable after a failed connection, but it might answer. */
static void
mark_reconnection(struct search *search, const struct mu_plan_step *step)
{
    struct mu_plan_step next = {.snapshot =
                                    mu_inject_plan(search->arena, step->snapshot, step->plan)};

    next.plan = mu_annotate_plan(search->arena, next.snapshot, MU_SCHED_AHEAD);
    mark_step(search, &next);
}

/* What runs in a container stops with it. Returns whether a mark is new. */
static bool
mark_contents(struct search *search, const struct mu_plan_step *step)
{
    const struct mu_config *config = search->config;
    bool is_changed = false;

    for (uint32_t i = 0; i < step->plan->before_count; i++) {
        const struct mu_plan_placement *one = &step->plan->before[i];
        uint32_t node;

        if (one->node == MU_PLAN_NONE || one->primitive == MU_CONFIG_NONE) {
            continue;
        }
        node = step->snapshot->status->nodes[one->node].config_node;
        if (is_marked(search, config->resources[one->primitive].container) ||
            (node != MU_CONFIG_NONE && is_marked(search, config->nodes[node].container))) {
            is_changed |= mark(search, one->primitive);
        }
    }
    return is_changed;
}

struct mu_race
mu_race_find(const struct mu_review_outcome *outcome, enum mu_race_scores scores)
{
    struct mu_arena *arena = outcome->arena;
    const struct mu_plan_chain *chain = outcome->chain;
    const struct mu_snapshot *applied = outcome->applied;
    const struct mu_plan_step *last = &chain->steps[chain->count - 1];
    const struct mu_config *config = chain->steps[0].snapshot->config;
    const struct mu_plan *plan = chain->steps[0].plan;
    const bool has_new_scores = scores == MU_RACE_ANY_SCORES;
    const bool has_probe = has_new_scores && MU_ANY(one, plan->before, plan->before_count,
                                                    is_scored_by_probe(arena, applied, plan, one));
    struct search search = {.arena = arena, .config = config, .scores = scores};
    struct mu_race race = {.is_undecided = mu_arena_new(arena, bool, config->resources_count + 1)};

    /* The chain has a due retry at its end, but the cluster runs it beside the other actions. */
    race.first = MU_FIND(step, chain->steps, chain->count,
                         chain->has_due_retry || has_probe || is_interrupted(outcome, step) ||
                             (has_new_scores && is_interrupted_by_score(arena, step)));
    if (!race.first) {
        return race;
    }
    race.overrides = mu_override_list(arena, race.first->snapshot->config);
    search.components = mu_ties_find(arena, config);
    search.is_marked = mu_arena_new(arena, bool, config->resources_count + 1);
    for (const struct mu_plan_step *step = race.first; step <= last; step++) {
        mark_step(&search, step);
        if (step->expected != step->plan) {
            mark_reconnection(&search, step);
        }
    }
    for (uint32_t i = 0; has_probe && i < plan->before_count; i++) {
        if (is_scored_by_probe(arena, applied, plan, &plan->before[i])) {
            (void)mark(&search, plan->before[i].primitive);
        }
    }
    for (bool is_changed = true; is_changed;) {
        is_changed = mark_contents(&search, race.first);
    }
    for (uint32_t i = 0; i < last->plan->after_count; i++) {
        const struct mu_plan_placement *one = &last->plan->after[i];

        if (is_marked(&search, one->primitive) && one->is_managed && !one->is_disabled) {
            race.is_undecided[one->primitive] = true;
        }
    }
    return race;
}

/* A move does not end before its resource has left. */
static bool
is_moved_away(const struct mu_plan_step *step, const struct mu_override *move,
              const struct mu_action *action)
{
    const struct mu_config *config = step->snapshot->config;
    const uint32_t target = move->is_once && move->node
                                ? mu_status_find_node(step->snapshot->status, move->node)
                                : action->node;

    return target != action->node &&
           mu_config_is_descendant(config, action->primitive, move->resource) &&
           MU_ANY(one, step->plan->actions, step->plan->actions_count,
                  places_resource(one) && one->primitive == action->primitive &&
                      one->node == target);
}

/* Changed parameters clear a failure, and a later plan then only reloads the resource. */
static bool
is_failure_cleared(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    return MU_ANY(one, plan->actions, plan->actions_count,
                  one->task == MU_TASK_CLEAR_FAILCOUNT && one->node == place->node &&
                      one->primitive == place->primitive);
}

bool
mu_race_is_certain(const struct mu_race *race, const struct mu_plan_step *step,
                   const struct mu_action *action)
{
    const struct mu_plan *plan = step->plan;

    if (is_shared_demote(step->snapshot, step->expected, action)) {
        return false;
    }
    if (action->primitive == MU_PLAN_NONE || !race->is_undecided[action->primitive] ||
        step < race->first) {
        return true;
    }
    if (step > race->first || (action->task != MU_TASK_STOP && action->task != MU_TASK_DEMOTE)) {
        return false;
    }
    /* No later plan can leave the resource as it is. */
    return plan->nodes_before[action->node].is_standby ||
           MU_ANY(one, race->overrides.items, race->overrides.count,
                  is_moved_away(step, one, action)) ||
           MU_ANY(one, plan->before, plan->before_count,
                  one->node == action->node &&
                      ((has_failed_there(plan, one) && !is_failure_cleared(plan, one)) ||
                       one->is_disabled) &&
                      mu_text_equal(one->resource, action->op.resource));
}
