/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/balance_trial.h"

#include <string.h>

#include "base/text.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "model/params.h"
#include "sched/inject_plan.h"
#include "sched/sched.h"

enum { ROUNDS_MAX = 4 }; /* Plans until the cluster must be idle. */

/* One trial in progress. Only obstacles are allocated on the scene's arena. */
struct run {
    const struct mu_balance_context *cluster;
    struct mu_balance_trial *trial;
    struct mu_why why; /* The scratch arena, and the snapshot and plan under test. */
    const char *target;
};

/* Returns the snapshot with the constraint that "muster resource move" adds. */
static const struct mu_snapshot *
move_constraint_add(const struct run *run)
{
    struct mu_arena *arena = run->why.arena;
    const struct mu_snapshot *before = run->cluster->snapshot;
    struct mu_snapshot *snapshot = mu_arena_copy(arena, before, sizeof(*before));
    struct mu_config *config = mu_arena_copy(arena, before->config, sizeof(*config));
    struct mu_config_location *locations =
        mu_arena_new(arena, struct mu_config_location, config->locations_count + 1);

    for (uint32_t i = 0; i < config->locations_count; i++) {
        locations[i] = config->locations[i];
    }
    locations[config->locations_count++] = (struct mu_config_location){
        .id = mu_text_make(arena, "cli-prefer-%s", config->resources[run->trial->lead].id),
        .resource = run->trial->lead,
        .node = run->target,
        .score = MU_SCORE_INFINITY,
        .role = MU_ROLE_STARTED};
    config->locations = locations;
    snapshot->config = config;
    return snapshot;
}

/* Fence devices and connections are no services: they move without any downtime. */
static bool
is_disruptive_action(const struct mu_config *config, const struct mu_action *action)
{
    return action->kind == MU_ACTION_RESOURCE && action->primitive != MU_PLAN_NONE &&
           config->resources[action->primitive].agent_class != MU_AGENT_FENCE &&
           config->resources[action->primitive].remote_node == MU_CONFIG_NONE &&
           (action->task == MU_TASK_START || action->task == MU_TASK_STOP ||
            action->task == MU_TASK_PROMOTE || action->task == MU_TASK_DEMOTE ||
            action->task == MU_TASK_MIGRATE_TO);
}

static bool
has_action(const struct mu_plan *plan, uint32_t primitive, enum mu_task task, uint32_t node)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (one->primitive == primitive && one->task == task && one->node == node) {
            return true;
        }
    }
    return false;
}

static bool
starts_on_target(const struct run *run, uint32_t primitive)
{
    return has_action(run->why.plan, primitive, MU_TASK_START, run->trial->to) ||
           has_action(run->why.plan, primitive, MU_TASK_MIGRATE_FROM, run->trial->to);
}

/* Returns the obstacle if a running primitive of 'top' does not arrive on the target. */
static struct mu_diagnostic *
start_on_target_check(const struct run *run, uint32_t top)
{
    const struct mu_balance_context *cluster = run->cluster;

    for (uint32_t i = 0; i < cluster->plan->before_count; i++) {
        const struct mu_plan_placement *one = &cluster->plan->before[i];
        uint32_t instance;
        const char *cause;

        if (!mu_balance_is_active_in(cluster, one, top) || starts_on_target(run, one->primitive)) {
            continue;
        }
        instance = mu_why_find(run->why.plan, one->resource);
        cause = instance == MU_PLAN_NONE ? NULL : mu_why_not(&run->why, instance, run->trial->to);
        return mu_balance_make_obstacle(
            cluster->arena, MU_CODE_CONSTRAINT,
            mu_text_make(run->why.arena, "muster why %s %s", one->resource, run->target),
            "%s would not move to %s: %s", one->resource, run->target,
            cause ? cause : "its stickiness or a constraint keeps it in place");
    }
    return NULL;
}

/* rsc_defaults does not help a resource that has a stickiness of its own. */
static const char *
stickiness_remedy(const struct run *run, const struct mu_rebalances *rebalances)
{
    static const char name[] = "resource-stickiness";
    const struct mu_snapshot *snapshot = run->why.snapshot;
    const struct mu_params_context context = {
        .config = snapshot->config,
        .resource = mu_config_find_resource(snapshot->config, rebalances->items[0].instance),
        .now_ms = snapshot->now_ms};
    const struct mu_rule_input input = {.now_ms = snapshot->now_ms};

    if (context.resource == MU_CONFIG_NONE ||
        mu_params_meta(&context, name, NULL) ==
            mu_config_lookup(&snapshot->config->resource_defaults, name, &input, NULL)) {
        return mu_rebalance_remedy(run->why.arena, rebalances->stickiness);
    }
    return mu_text_make(run->why.arena, "muster resource meta %s set %s %d",
                        rebalances->items[0].instance, name, rebalances->stickiness);
}

/* The plan does something unwanted. 'when' is the start of a sentence. */
static struct mu_diagnostic *
unwanted_action_explain(const struct run *run, const char *when, const struct mu_action *action)
{
    struct mu_arena *scratch = run->why.arena;
    const struct mu_rebalances rebalances =
        mu_rebalance_list_moves(scratch, run->why.snapshot, run->why.plan);

    if (rebalances.count > 0) {
        return mu_balance_make_obstacle(
            run->cluster->arena, MU_CODE_STICKINESS, stickiness_remedy(run, &rebalances),
            "%s, the scheduler would move %s from %s to %s, because "
            "resource-stickiness is too low",
            when, rebalances.items[0].service,
            run->why.snapshot->status->nodes[rebalances.items[0].from].name,
            run->why.snapshot->status->nodes[rebalances.items[0].to].name);
    }
    return mu_balance_make_obstacle(
        run->cluster->arena, MU_CODE_SIDE_EFFECT,
        mu_text_make(scratch, "muster configure show related:%s",
                     run->why.snapshot->config->resources[action->primitive].id),
        "%s, the scheduler would %s%s%s", when,
        mu_why_action(&run->why, (uint32_t)(action - run->why.plan->actions)),
        action->cause ? ": " : "", action->cause ? action->cause : "");
}

static struct mu_diagnostic *
action_check(const struct run *run, const struct mu_action *action)
{
    const struct mu_balance_context *cluster = run->cluster;
    const struct mu_config *config = cluster->snapshot->config;
    const uint32_t top = mu_config_outermost(config, action->primitive);
    const uint32_t from = cluster->node[run->trial->lead];

    if (cluster->kin[top] != cluster->kin[run->trial->lead] ||
        !starts_on_target(run, action->primitive)) {
        return unwanted_action_explain(
            run, mu_text_make(run->why.arena, "with a move to %s", run->target), action);
    }
    run->trial->is_member[top] = true;
    if (has_action(run->why.plan, action->primitive, MU_TASK_MIGRATE_TO, from)) {
        return NULL;
    }
    run->trial->is_live = false;
    if (mu_balance_may_stop(cluster->snapshot, action->primitive)) {
        return NULL;
    }
    return mu_balance_make_obstacle(
        cluster->arena, MU_CODE_NOT_ALLOWED,
        mu_balance_stop_remedy(run->why.arena, config, action->primitive),
        "moving %s would stop %s, which balancing may not stop",
        config->resources[run->trial->lead].id, config->resources[action->primitive].id);
}

/* Checks the plan that carries out the move. */
static struct mu_diagnostic *
move_check(const struct run *run)
{
    const struct mu_balance_context *cluster = run->cluster;
    const struct mu_config *config = cluster->snapshot->config;
    struct mu_diagnostic *obstacle = NULL;

    for (uint32_t i = 0; i < config->resources_count && !obstacle; i++) {
        if (cluster->lead[i] == run->trial->lead) {
            obstacle = start_on_target_check(run, i);
        }
    }
    for (uint32_t i = 0; i < run->why.plan->actions_count && !obstacle; i++) {
        if (is_disruptive_action(config, &run->why.plan->actions[i])) {
            obstacle = action_check(run, &run->why.plan->actions[i]);
        }
    }
    for (uint32_t i = 0; i < config->resources_count && !obstacle; i++) {
        if (run->trial->is_member[i]) {
            obstacle = mu_balance_check_movable(cluster, i);
            obstacle = obstacle ? obstacle : mu_balance_check_reversal(cluster, i, run->trial->to);
        }
    }
    return obstacle;
}

/* Carries out the plan and continues with 'config' until the cluster is idle. Nothing more
 * may be disturbed on the way. */
static struct mu_diagnostic *
run_until_idle(struct run *run, const struct mu_config *config)
{
    struct mu_arena *scratch = run->why.arena;
    const char *when = mu_text_make(scratch, "after a move to %s", run->target);

    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        struct mu_snapshot *next = mu_inject_plan(scratch, run->why.snapshot, run->why.plan);

        next->config = config;
        run->why.snapshot = next;
        run->why.plan = mu_annotate_plan(scratch, next, MU_SCHED_AHEAD);
        for (uint32_t i = 0; i < run->why.plan->actions_count; i++) {
            if (is_disruptive_action(config, &run->why.plan->actions[i])) {
                return unwanted_action_explain(run, when, &run->why.plan->actions[i]);
            }
        }
        if (mu_plan_is_empty(run->why.plan)) {
            return NULL;
        }
    }
    return mu_balance_make_obstacle(run->cluster->arena, MU_CODE_SIDE_EFFECT, "muster verify",
                                    "%s, the cluster would not become idle", when);
}

struct mu_diagnostic *
mu_balance_simulate_move(const struct mu_balance_context *cluster, struct mu_arena *scratch,
                         struct mu_balance_trial *trial)
{
    const struct mu_config *config = cluster->snapshot->config;
    struct run run = {.cluster = cluster,
                      .trial = trial,
                      .why = {.arena = scratch},
                      .target = cluster->snapshot->status->nodes[trial->to].name};
    struct mu_diagnostic *obstacle;

    trial->is_member = mu_arena_new(scratch, bool, config->resources_count + 1);
    trial->is_live = true;
    run.why.snapshot = move_constraint_add(&run);
    run.why.plan = mu_annotate_plan(scratch, run.why.snapshot, MU_SCHED_AHEAD);
    obstacle = move_check(&run);
    /* The cluster can plan again before it has removed the constraint. */
    obstacle = obstacle ? obstacle : run_until_idle(&run, run.why.snapshot->config);
    obstacle = obstacle ? obstacle : run_until_idle(&run, config);
    trial->after = run.why.snapshot;
    return obstacle;
}

struct mu_diagnostic *
mu_balance_check_tolerance(struct mu_balance_context *cluster, struct mu_arena *scratch,
                           const struct mu_balance_trial *trial)
{
    const struct mu_audit_facts *facts = &cluster->input->facts;
    const struct mu_verdict_summary *before = &cluster->tolerance;
    const struct mu_verdict_summary after =
        mu_verdict_assess(scratch, mu_audit_make_with(scratch, trial->after, facts));

    if (!cluster->has_tolerance) {
        cluster->tolerance = mu_verdict_assess(
            cluster->arena, mu_audit_make_with(cluster->arena, cluster->snapshot, facts));
        cluster->has_tolerance = true;
    }
    if (after.verdict->tolerates >= before->verdict->tolerates &&
        after.lost_nodes <= before->lost_nodes && after.lost_pairs <= before->lost_pairs) {
        return NULL;
    }
    return mu_balance_make_obstacle(cluster->arena, MU_CODE_TOLERANCE, "muster audit",
                                    "a move to %s would lower the failure tolerance from \"%s\" to "
                                    "\"%s\"",
                                    cluster->snapshot->status->nodes[trial->to].name,
                                    before->figure, after.figure);
}
