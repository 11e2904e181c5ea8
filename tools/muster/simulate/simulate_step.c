/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One step of a simulation: what the cluster does about one event. */

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "sched/history.h"
#include "sched/intent.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/line_fold.h"
#include "tools/common/cli/output.h"
#include "tools/muster/simulate/simulate.h"
#include "tools/muster/simulate/simulate_match.h"
#include "tools/muster/simulate/simulate_outcome.h"
#include "whatif/audit.h"
#include "whatif/downtime.h"
#include "whatif/fenceable.h"
#include "whatif/inject.h"

/* Plans until nothing is to be done: the first one may only look where things
 * are. More rounds than that are never needed by a cluster that gets quiet. */
enum { ROUNDS_MAX = 8 };

/* What is done about an event. */
struct step {
    struct mu_simulation *simulation;
    const struct mu_snapshot *event; /* The state right after the event. */
    const struct mu_plan *first; /* The plan right after the event. */
    const struct mu_plan *last;  /* The one that has nothing to do. */
    const uint32_t *matches;     /* For each instance of 'first', its index in 'last'. */
    uint32_t actions_count;      /* But for points of order. */
    json_t *actions;             /* Null: they are printed. */
    json_t *downtime;
    json_t *fencing;
    struct mu_simulate_timeline timeline;
};

static bool
is_quiet(const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (plan->actions[i].kind != MU_ACTION_PSEUDO) {
            return false;
        }
    }
    return true;
}

/* The reports do not know of simulated losses, so only members count as voters. */
const struct mu_leases *
mu_muster_simulate_make_leases(const struct mu_simulation *simulation)
{
    struct mu_leases *leases =
        mu_leases_make(&simulation->tool->arena, simulation->snapshot, simulation->facts.votes);

    for (uint32_t i = 0; leases && i < simulation->snapshot->status->nodes_count; i++) {
        leases->nodes[i].is_voting = leases->nodes[i].is_member;
    }
    return leases;
}

/* Returns why the node cannot be fenced, or null. */
static const char *
fence_obstacle(const struct mu_simulation *simulation, uint32_t node)
{
    struct mu_arena *arena = &simulation->tool->arena;
    const char *name = simulation->snapshot->status->nodes[node].name;
    const struct mu_leases *leases = mu_muster_simulate_make_leases(simulation);
    const struct mu_fenceable means = {simulation->snapshot, leases, simulation->broken, false};
    const char *fault = NULL;
    const char *cause;

    if (!(leases && leases->nodes[node].is_covered) && !mu_fenceable_can_fence_node(&means, node, arena)) {
        return mu_text_make(arena, "no working device can fence node %s", name);
    }
    for (uint32_t i = 0; i < simulation->facts.faults_count; i++) {
        if (strcmp(simulation->facts.faults[i].node, name) == 0) {
            fault = simulation->facts.faults[i].fencing;
        }
    }
    cause = mu_fenceable_explain(&means, node, fault, "its fence devices do not work", arena);
    return cause ? mu_text_make(arena, "%s cannot be fenced: %s", name, cause) : NULL;
}

/* Why actions cannot be done: what waits for the fencing of a node that nothing
 * can fence waits for ever. */
static const char *const *
obstacles_find(const struct step *step, const struct mu_plan *plan)
{
    const struct mu_simulation *simulation = step->simulation;
    struct mu_arena *arena = &simulation->tool->arena;
    const char **obstacles =
        mu_arena_new(arena, const char *, (size_t)plan->actions_count + 1);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind == MU_ACTION_FENCE && action->task != MU_TASK_FENCE_ON) {
            obstacles[i] = fence_obstacle(simulation, action->node);
        }
    }
    mu_plan_propagate(plan, obstacles);
    return obstacles;
}

static void
downtime_tell(struct step *step, const struct mu_plan *plan,
              const struct mu_downtime *one, bool is_first)
{
    const char *text =
        mu_downtime_text(&step->simulation->tool->arena,
                         step->simulation->snapshot, plan, one);

    if (!step->downtime) {
        mu_output_format("%s    %s\n", is_first ? "  Downtime:\n" : "", text);
        return;
    }
    (void)json_array_append_new(
        step->downtime,
        json_pack("{s:s, s:b, s:I, s:o, s:b, s:s}", "service", one->service,
                  "promotion", one->is_promotion, "begin_ms",
                  (json_int_t)one->begin_ms, "end_ms",
                  one->end_ms == INT64_MAX
                      ? json_null()
                      : json_integer((json_int_t)one->end_ms),
                  "measured", one->unmeasured == MU_PLAN_NONE, "text", text));
}

/* A blocked fencing is planned again in each round, but is listed once. */
static void
fencing_add(const struct step *step, uint32_t node, const char *obstacle)
{
    const char *name = step->simulation->snapshot->status->nodes[node].name;

    if (step->fencing && !mu_field_find(step->fencing, "node", name)) {
        (void)json_array_append_new(step->fencing,
                                    json_pack("{s:s, s:s?}", "node", name, "obstacle", obstacle));
    }
}

/* Carries out what can be of the plan. */
static void
round_do(struct step *step, const struct mu_plan *plan)
{
    struct mu_simulation *simulation = step->simulation;
    struct mu_arena *arena = &simulation->tool->arena;
    const char *const *obstacles = obstacles_find(step, plan);
    const struct mu_plan *possible = mu_plan_without(arena, plan, obstacles);
    const struct mu_downtimes *downtimes;
    struct mu_snapshot *before = simulation->snapshot;
    struct mu_why why = {arena, before, plan};
    struct mu_why_waits waits = mu_why_waits_look(&why);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind == MU_ACTION_PSEUDO) {
            continue;
        }
        if (action->kind == MU_ACTION_FENCE && action->task != MU_TASK_FENCE_ON) {
            fencing_add(step, action->node, obstacles[i]);
        }
        if (step->actions && !simulation->is_brief) {
            json_t *one = mu_muster_simulate_action_json(before, action,
                                                         step->actions_count);

            if (obstacles[i]) {
                (void)json_object_set_new(one, "obstacle",
                                          json_string(obstacles[i]));
            }
            (void)json_object_del(one, "after"); /* Numbers of one plan. */
            (void)json_object_del(one, "runs_until");
            (void)json_array_append_new(step->actions, one);
        } else if (!simulation->is_brief) {
            const char *wait = mu_why_wait(&waits, i, false);

            mu_muster_simulate_print_action(
                before, action,
                obstacles[i]
                    ? mu_text_make(arena, " (blocked: %s)", obstacles[i])
                    : NULL);
            if (wait) {
                mu_output_format("    waits for: %s\n", wait);
            }
        }
        step->actions_count++;
    }
    downtimes = mu_downtime_estimate(arena, before, possible);
    for (uint32_t i = 0; i < downtimes->count; i++) {
        downtime_tell(step, possible, &downtimes->items[i], i == 0);
    }
    mu_simulate_timeline_add(&step->timeline, downtimes);
    simulation->snapshot = mu_inject_plan(arena, before, possible);
}

static bool
has_member(const struct mu_snapshot *snapshot)
{
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        if (snapshot->status->nodes[i].is_member && !snapshot->status->nodes[i].is_remote) {
            return true;
        }
    }
    return false;
}

/* Where an instance is before the plan; the instances of two plans for the same
 * configuration have the same order. */
static bool
is_active(const struct mu_plan *plan, uint32_t index, uint32_t *ret_node,
          enum mu_role *ret_role)
{
    *ret_node = MU_PLAN_NONE;
    *ret_role = MU_ROLE_STOPPED;
    if (index >= plan->instances_count) {
        return false;
    }
    *ret_node = plan->instances[index].current;
    *ret_role = plan->instances[index].role_before;
    return *ret_node != MU_PLAN_NONE;
}

static const char *
place_text(const struct step *step, uint32_t node, enum mu_role role)
{
    if (node == MU_PLAN_NONE) {
        return "stopped";
    }
    return mu_text_make(&step->simulation->tool->arena, "%s%s",
                        step->simulation->snapshot->status->nodes[node].name,
                        role == MU_ROLE_PROMOTED ? " (promoted)" : "");
}

/* A plan does not count the connections of a lost member. Returns the member that had the
 * instance 'index' of the first plan, if that is a connection; or MU_PLAN_NONE. */
static uint32_t
lost_host_find(const struct step *step, uint32_t index)
{
    const struct mu_plan_instance *instance = &step->first->instances[index];
    const struct mu_status *status = step->event->status;

    if (instance->config == MU_PLAN_NONE ||
        step->event->config->resources[instance->config].remote_node == MU_CONFIG_NONE) {
        return MU_PLAN_NONE;
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];
        const struct mu_status_resource *known =
            node->is_remote || node->is_member ? NULL : mu_history_find(node, instance->id);
        int32_t start = 0;
        int32_t stop = 0;

        if (known) {
            mu_history_active_range(known, &start, &stop);
        }
        if (start > stop) {
            return i;
        }
    }
    return MU_PLAN_NONE;
}

static void
changes_tell(const struct step *step, json_t *changes)
{
    const struct mu_plan *first = step->first;
    bool has_any = false;

    for (uint32_t i = 0; i < first->before_count; i++) {
        uint32_t index = first->before[i].index;
        const char *id = first->instances[index].id;
        uint32_t from;
        uint32_t to;
        enum mu_role role_from;
        enum mu_role role_to;

        if (i > 0 && first->before[i - 1].index == index) {
            continue; /* Active more than once: told already. */
        }
        if (!is_active(first, index, &from, &role_from)) {
            from = lost_host_find(step, index);
        }
        (void)is_active(step->last, step->matches[index], &to, &role_to);
        if (from == to && (role_from == MU_ROLE_PROMOTED) ==
                              (role_to == MU_ROLE_PROMOTED)) {
            continue;
        }
        if (changes) {
            (void)json_array_append_new(
                changes, json_pack("{s:s, s:s, s:s}", "rsc", id, "from",
                                   place_text(step, from, role_from), "to",
                                   place_text(step, to, role_to)));
        } else {
            mu_output_format("%s    %s: %s -> %s\n",
                             has_any ? "" : "  Placement:\n", id,
                             place_text(step, from, role_from),
                             place_text(step, to, role_to));
        }
        has_any = true;
    }
}

/* Returns what blocks the start or promotion of the instance, or null. */
static const char *
start_obstacle(const struct mu_plan *plan, const char *const *obstacles,
               const struct mu_plan_placement *place)
{
    const char *id = place->instance ? place->instance : place->resource;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (obstacles[i] && action->kind == MU_ACTION_RESOURCE &&
            (action->task == MU_TASK_START || action->task == MU_TASK_PROMOTE) &&
            strcmp(action->instance ? action->instance : action->op.resource, id) == 0) {
            return obstacles[i];
        }
    }
    return NULL;
}

/* What the scheduler would recover, if only the fencing worked. */
static void
blocked_tell(const struct step *step, json_t *waiting)
{
    const struct mu_plan *last = step->last;
    const char *const *obstacles = obstacles_find(step, last);
    bool has_any = false;

    for (uint32_t i = 0; i < last->after_count; i++) {
        const char *id = last->instances[last->after[i].index].id;
        const char *obstacle = start_obstacle(last, obstacles, &last->after[i]);

        if (obstacle && waiting) {
            (void)json_array_append_new(
                waiting, json_pack("{s:s, s:s}", "rsc", id, "reason", obstacle));
        } else if (obstacle) {
            mu_output_format("%s    %s: %s\n", has_any ? "" : "  Not recovered:\n", id,
                             obstacle);
            has_any = true;
        }
    }
}

/* Returns the index in the first plan of the instance 'index' of the last, or MU_PLAN_NONE. */
static uint32_t
origin_find(const struct step *step, uint32_t index)
{
    for (uint32_t i = 0; i < step->first->instances_count; i++) {
        if (step->matches[i] == index) {
            return i;
        }
    }
    return MU_PLAN_NONE;
}

/* What shall run and does not in the end, and why. Instances of clones count
 * when they were there before. */
static void
waiting_tell(const struct step *step, json_t *waiting)
{
    const struct mu_plan *last = step->last;
    const struct mu_config *config = step->simulation->snapshot->config;
    bool has_any = false;

    for (uint32_t i = 0; i < last->after_count; i++) {
        const struct mu_plan_placement *place = &last->after[i];
        const char *id = last->instances[place->index].id;
        uint32_t top = place->primitive;
        uint32_t node;
        enum mu_role role;

        if (place->node != MU_PLAN_NONE || place->is_disabled ||
            place->is_removed || !place->reason || top == MU_PLAN_NONE) {
            continue;
        }
        if (mu_intent_is_multi_instance(config, top)) {
            uint32_t origin = origin_find(step, place->index);

            if (!is_active(step->first, origin, &node, &role)) {
                continue;
            }
            id = step->first->instances[origin].id;
        }
        if (waiting) {
            (void)json_array_append_new(waiting,
                                        json_pack("{s:s, s:s}", "rsc", id,
                                                  "reason", place->reason));
        } else {
            mu_output_format("%s    %s", has_any ? "" : "  Not running:\n", id);
            mu_muster_simulate_print_cause(place->reason, "", 6);
        }
        has_any = true;
    }
}

static json_t *
outcomes_build(const struct step *step)
{
    const struct mu_simulation *simulation = step->simulation;
    const struct mu_snapshot *previous = simulation->previous;
    struct mu_arena *arena = &simulation->tool->arena;
    const struct mu_plan *last = step->last;
    const char *const *by_action = obstacles_find(step, last);
    const char **by_instance = mu_arena_new(arena, const char *, (size_t)last->instances_count + 1);
    /* The instances of different configurations cannot be matched. */
    bool is_comparable = previous && previous->config == simulation->snapshot->config;

    for (uint32_t i = 0; i < last->after_count; i++) {
        by_instance[last->after[i].index] = start_obstacle(last, by_action, &last->after[i]);
    }
    return mu_simulate_outcomes_build(
        arena, &(struct mu_simulate_course){
                   .snapshot = simulation->snapshot,
                   .before = is_comparable ? mu_annotate_plan(arena, previous, MU_SCHED_AHEAD)
                                           : step->first,
                   .first = step->first,
                   .last = last,
                   .obstacles = by_instance,
                   .timeline = &step->timeline});
}

/* Takes the references to 'changes', 'waiting' and the arrays of 'step'. */
static json_t *
step_build(const struct step *step, const char *event, json_t *changes, json_t *waiting)
{
    const struct mu_simulation *simulation = step->simulation;
    json_t *object = json_pack(
        "{s:s?, s:o, s:o, s:o, s:o, s:b, s:s*, s:o, s:o, s:b}", "event", event, "actions",
        step->actions, "changes", changes, "downtime", step->downtime, "not_running", waiting,
        "quorate", simulation->snapshot->is_quorate, "resets", simulation->resets, "fencing",
        step->fencing, "outcomes", outcomes_build(step), "unmonitored", simulation->is_unmonitored);

    /* Without any fence device, the scheduler does not even plan the fencing. */
    for (uint32_t i = 0; step->last->lacks_fence_device && i < step->last->nodes_count; i++) {
        if (step->last->nodes_before[i].is_unclean) {
            fencing_add(step, i, "no fence device is configured");
        }
    }
    if (simulation->is_brief) {
        (void)json_object_del(object, "actions");
    }
    return object;
}

void
mu_muster_simulate_step(struct mu_simulation *simulation, const char *event,
                        unsigned number, json_t *steps)
{
    struct step step = {.simulation = simulation, .event = simulation->snapshot};
    json_t *changes;
    json_t *waiting;
    const struct mu_plan *plan;
    struct mu_text_buffer text;

    plan = mu_annotate_plan(&simulation->tool->arena, simulation->snapshot, MU_SCHED_AHEAD);
    if (!event && is_quiet(plan)) {
        return; /* Nothing is to be done before something happens. */
    }
    changes = steps ? json_array() : NULL;
    waiting = steps ? json_array() : NULL;
    step.actions = steps ? json_array() : NULL;
    step.downtime = steps ? json_array() : NULL;
    step.fencing = steps ? json_array() : NULL;
    mu_simulate_timeline_init(&step.timeline, &simulation->tool->arena);
    if (!steps) {
        mu_output_format("%s%u. %s\n", simulation->has_told ? "\n" : "", number,
                         event ? event : "current state");
        simulation->has_told = true;
    }
    if (!steps && simulation->resets) {
        mu_output_format("  %s\n", simulation->resets);
    }
    if (!steps && simulation->is_unmonitored) {
        mu_output_line("  the resource has no monitor operation, so the cluster would not detect "
                       "this failure");
    }
    mu_text_buffer_init(&text, &simulation->tool->arena);
    mu_output_divert_to_buffer(&text);
    step.first = plan;
    for (unsigned round = 0; round < ROUNDS_MAX && !is_quiet(plan); round++) {
        if (round > 0 && is_quiet(mu_plan_without(&simulation->tool->arena, plan,
                                                  obstacles_find(&step, plan)))) {
            break; /* Only blocked actions are left, and they have been listed. */
        }
        round_do(&step, plan);
        plan = mu_annotate_plan(&simulation->tool->arena, simulation->snapshot,
                                MU_SCHED_AHEAD);
    }
    step.last = plan;
    step.matches =
        mu_simulate_match_instances(&simulation->tool->arena, simulation->snapshot, step.first, plan);
    if (!steps && step.actions_count == 0) {
        mu_output_line(has_member(simulation->snapshot)
                           ? "  no actions required"
                           : "  no node is online");
    }
    changes_tell(&step, changes);
    waiting_tell(&step, waiting);
    blocked_tell(&step, waiting);
    mu_output_divert_to_buffer(NULL);
    mu_line_fold_print(simulation->tool, simulation->snapshot->status, text.data);
    if (steps) {
        (void)json_array_append_new(steps, step_build(&step, event, changes, waiting));
    }
    simulation->resets = NULL;
    simulation->is_unmonitored = false;
}
