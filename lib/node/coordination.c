/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the coordinator does for the others: it plans, and it moves the cluster
 * time. It holds nothing that the next coordinator would miss. */

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "model/failure_mark.h"
#include "node/core_private.h"
#include "replica/fence.h"
#include "replica/grace.h"
#include "replica/omission.h"
#include "replica/remotes.h"
#include "replica/runner.h"
#include "sched/sched.h"

static const int64_t TICK_MS = 1000;
static const int64_t TICK_MS_MIN = 20;
static const uint32_t TIMED_OPS_MAX = 64;
static const int64_t HOLD_MS_MAX = 30000;
/* A plan that takes longer is replaced if a recovery waits for its end. */
static const int64_t SLOW_PLAN_MS = 250;
static const int64_t CHECK_MS = 5000;
static const int64_t DECIDE_LOST_MS = 2000;
/* A large plan that is sent again while it is under way only fills the queues. */
static const int64_t DECIDE_MS_PER_MIB = 500;
/* However many rings follow each other, no fencing waits for longer. */
static const int64_t TORN_MS = 5000;
/* A forced quorum that a reload has ended is restored within this time. */
static const int64_t UNBLOCK_MS = 2000;
/* How long a shutdown of all members waits for the slowest to ask to leave. */
static const int64_t CLUSTER_SHUTDOWN_MS = 10000;
/* Further ahead no clock is that somebody looks after. */
static const int64_t CLOCK_AHEAD_MS = 60000;

static int64_t
agreed_wall_ms(const struct mu_core *core)
{
    return core->state.wall_ms + (core->now.ms - core->lease.renewed.ms);
}

int64_t
mu_coordination_wall_ms(const struct mu_core *core)
{
    const int64_t agreed_ms = agreed_wall_ms(core);

    return core->phase == MU_CORE_ACTIVE && core->state.wall_ms != 0 &&
                   core->wall_ms - agreed_ms > CLOCK_AHEAD_MS
               ? agreed_ms
               : core->wall_ms;
}

/* Our clock has left the time that the cluster had agreed on. If it alone did,
 * nothing may end by it; if all were set, the next coordinator finds that its
 * own agrees with our newest TICK. So we say the time and hand over. */
static void
clock_check(struct mu_core *core)
{
    if (!core->coordination.is_clock_doubted &&
        mu_coordination_wall_ms(core) != core->wall_ms &&
        mu_view_has_successor(core)) {
        core->coordination.is_clock_doubted = true;
        core->coordination.tick_sent = (struct mu_instant){core->now.ms - TICK_MS};
    }
}

static bool
is_coordinator(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && core->membership.is_decided &&
           mu_view_coordinator(core) == core->node_id;
}

/* The earliest cluster time at which apply has something to do. */
static int64_t
cluster_deadline_ms(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    /* The regular TICK is precise enough for that many deadlines. */
    int64_t due_ms = state->pending_ops_count > TIMED_OPS_MAX ? INT64_MAX : mu_runner_deadline(state);
    int64_t fence_ms = mu_fence_deadline(state);

    due_ms = fence_ms < due_ms ? fence_ms : due_ms;
    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node)) {
        if (node->state == MU_NODE_STATE_LOST_GRACE &&
            node->grace_until_ms < due_ms) {
            due_ms = node->grace_until_ms;
        }
    }
    return due_ms;
}

/* Cluster time goes on from the newest TICK at the speed of our clock. */
static int64_t
cluster_now_ms(const struct mu_core *core)
{
    return core->state.time_ms + (core->now.ms - core->lease.renewed.ms);
}

/* The coordinator's time zone is that of the cluster: rules with hours in them
 * must mean the same to everybody. */
static bool
has_other_zone(const struct mu_core *core)
{
    return !mu_zone_is_equal(&core->zone, &core->state.zone);
}

/* Plans use this node's clock, but results are dated near the newest TICK. While the two differ,
 * every failure looks as old as the step was long, and is retried at once. */
static bool
has_clock_stepped(const struct mu_core *core)
{
    const bool is_tick_pending = core->coordination.tick_sent.ms > core->lease.renewed.ms;

    return !is_tick_pending && llabs(core->wall_ms - agreed_wall_ms(core)) > TICK_MS;
}

static bool
is_tick_urgent(const struct mu_core *core)
{
    return has_other_zone(core) || has_clock_stepped(core);
}

static bool
is_any_lease_open(const struct mu_state *state)
{
    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        if (mu_remotes_may_hold_lease(&state->nodes[i])) {
            return true;
        }
    }
    return false;
}

static void
add_outdated_nodes(struct mu_core *core, struct mu_body_tick *tick)
{
    tick->outdated = mu_arena_new(&core->scratch, uint32_t, core->membership.hellos_count + 1);
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *hello = &core->membership.hellos[i];

        if (mu_gather_runs_outdated_daemon(core, hello->node_id) &&
            mu_state_level(&core->state) >= MU_FEATURE_AWAIT_OUTDATED) {
            tick->outdated[tick->outdated_count++] = hello->node_id;
        }
    }
}

static void
tick_consider(struct mu_core *core)
{
    int64_t since_ms = core->now.ms - core->coordination.tick_sent.ms;
    int64_t due_ms = cluster_deadline_ms(core);
    struct mu_body_tick tick;

    if (since_ms < TICK_MS &&
        (since_ms < TICK_MS_MIN ||
         (due_ms > cluster_now_ms(core) && !is_tick_urgent(core)))) {
        return;
    }
    tick = (struct mu_body_tick){.time_ms = cluster_now_ms(core),
                                 .wall_ms = core->wall_ms,
                                 .digest_position = core->coordination.check_position,
                                 .digest_high = core->coordination.check_digest.high,
                                 .digest_low = core->coordination.check_digest.low,
                                 .has_zone = has_other_zone(core),
                                 .zone = core->zone};
    tick.position = is_any_lease_open(&core->state) ? core->state.position : 0;
    add_outdated_nodes(core, &tick);
    mu_view_add_pause(core, &tick);
    core->coordination.tick_sent = core->now;
    (void)mu_outbox_send(
        core, MU_MSG_TICK, MU_LANE_VIEW,
        mu_body_encode(&core->scratch, mu_body_tick, &tick));
}

/* The return of a reduced daemon suspends planning again. A plan in its absence could stop a
 * resource that no later plan starts. Without quorum, the stops must not wait. */
static bool
is_reduced_daemon_away(const struct mu_state *state)
{
    return state->is_quorate &&
           MU_ANY(node, state->nodes, state->nodes_count,
                  node->state == MU_NODE_STATE_LOST_GRACE && mu_state_is_voter(node) &&
                      state->wall_ms - node->since_ms < mu_grace_daemon_ms(state) &&
                      mu_omission_is_published(state, node->id));
}

/* When the cluster comes up, nodes that nobody has seen yet get a moment: what
 * they run is not known, and fencing them is no good start of a day. */
static bool
is_waiting_for_nodes(const struct mu_state *state)
{
    if (!state->is_quorate || !state->config->options.fencing_enabled ||
        !state->config->options.startup_fencing ||
        state->time_ms - state->quorate_since_ms >= MU_STATE_UNSEEN_GRACE_MS) {
        return false;
    }
    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node)) {
        if (node->state == MU_NODE_STATE_UNKNOWN) {
            return true;
        }
    }
    return false;
}

/* Whether nodes have just been lost that may be well, and are not being fenced yet:
 * several at once, or one about which the others did not agree. */
static bool
is_torn(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_contested = core->membership.ring_contested.ms != 0 &&
                        core->membership.ring_started.ms - core->membership.ring_contested.ms < TORN_MS;
    uint32_t lost = 0;

    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node)) {
        lost += node->state == MU_NODE_STATE_UNCLEAN &&
                state->wall_ms >= node->since_ms && state->wall_ms - node->since_ms < TORN_MS;
    }
    for (uint32_t i = 0; lost > 0 && i < state->fences_count; i++) {
        const struct mu_state_node *target = mu_state_find_node(state, state->fences[i].target_id);

        lost -= state->fences[i].state == MU_FENCE_RUNNING && !(target && target->is_remote);
    }
    return lost > (is_contested ? 0 : 1);
}

/* After a one-way link failure Corosync can keep the deaf node and leave out a healthy
 * one, which still answers on the links of others. Returns how much longer it has to
 * rejoin before it is fenced. */
static int64_t
rejoin_wait_ms(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_linked = false;
    int64_t wait_ms = 0;

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        is_linked |= core->membership.hellos[i].body.has_linked_peer;
    }
    for (uint32_t i = 0; is_linked && i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        int64_t left_ms = node->since_ms + mu_view_rounds_ms(core) - state->wall_ms;

        if (mu_state_is_voter(node) && node->state == MU_NODE_STATE_UNCLEAN &&
            !mu_view_has_ring_node(core, node->id) && state->wall_ms >= node->since_ms &&
            left_ms > wait_ms) {
            wait_ms = left_ms;
        }
    }
    return wait_ms;
}

/* A node that boots, or whose link comes and goes, reaches some of the others first
 * and takes them into a ring of its own, for a fifth of a second. That must cost them
 * neither their services nor their power: until then neither side plans. Who has quorum
 * fences before it starts anything; where nobody is fenced nothing waits. */
static struct mu_instant
merge_awaited(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_config_options *options = &state->config->options;
    int64_t rejoin_ms =
        state->is_quorate && options->fencing_enabled ? rejoin_wait_ms(core) : 0;
    bool is_harmful = state->is_quorate ? is_torn(core)
                                        : options->quorum_policy != MU_QUORUM_IGNORE &&
                                              options->quorum_policy != MU_QUORUM_FREEZE;

    if (!state->is_quorate && core->force.is_unblocked) {
        return mu_instant_after(core->membership.quorum_lost, UNBLOCK_MS);
    }
    if (rejoin_ms == 0 && mu_force_is_disarming(core)) {
        return core->force.disarm_due;
    }
    if (rejoin_ms > 0) {
        return mu_instant_after(core->now, rejoin_ms);
    }
    if (!is_harmful || !options->fencing_enabled) {
        return core->membership.ring_started;
    }
    return state->is_quorate ? mu_instant_after(core->membership.ring_started, MU_VIEW_MERGE_MS)
                             : mu_view_quorum_awaited(core);
}

/* A plan would move resources to the members that have not asked to leave yet. */
static bool
is_cluster_shutdown_partial(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (core->cluster_shutdown.ms == 0 ||
        core->now.ms - core->cluster_shutdown.ms >= CLUSTER_SHUTDOWN_MS) {
        return false;
    }
    return MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_is_voter(node) && node->state == MU_NODE_STATE_ACTIVE);
}

/* An action can be held until all remote nodes are probed, and each result would cost a plan.
 * The runner itself releases the action in the end. */
static bool
is_probing_remotes(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (state->remotes_count == 0 || core->now.ms - core->coordination.decide_sent.ms >= TICK_MS) {
        return false;
    }
    return MU_ANY(op, state->pending_ops, state->pending_ops_count,
                  op->sequence != 0 && op->task == MU_TASK_MONITOR);
}

/* Returns whether only the next plan can continue the recovery that 'action' is part of. */
static bool
needs_next_plan(const struct mu_state *state, const struct mu_state_action *action)
{
    const struct mu_state_history failure = {
        .node_id = action->node_id, .op.resource = action->op.resource, .slot = MU_SLOT_FAILURE};
    const bool is_clearing =
        action->task == MU_TASK_CLEAR_FAILCOUNT || action->task == MU_TASK_DELETE;
    uint32_t primitive;

    if (!is_clearing && !(action->task == MU_TASK_STOP && mu_state_find_history(state, &failure))) {
        return false;
    }
    primitive = mu_state_find_primitive(state->config, action->op.resource);
    return primitive != MU_CONFIG_NONE &&
           (is_clearing || mu_failure_backoff_ms(state->config, primitive, state->wall_ms) > 0);
}

static bool
has_unfinished_action(const struct mu_state *state, const char *resource)
{
    return MU_ANY(action, state->actions, state->actions_count,
                  action->run != MU_RUN_DONE && strcmp(action->op.resource, resource) == 0);
}

/* The next plan normally follows the last action, which might be a slow start of an unrelated
 * resource. This runs once for each TICK, so that a large plan is not searched after each result. */
static void
next_plan_consider(struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (is_coordinator(core) && state->config && core->coordination.decide_sequence == 0 &&
        !core->coordination.is_suspended &&
        core->now.ms - core->coordination.decide_sent.ms >= SLOW_PLAN_MS &&
        MU_ANY(action, state->actions, state->actions_count,
               action->run == MU_RUN_DONE && needs_next_plan(state, action) &&
                   !has_unfinished_action(state, action->op.resource))) {
        core->coordination.plan_next_change = core->now;
    }
}

static bool
is_plan_due(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_outdated =
        mu_runner_is_outdated(state) || (mu_runner_is_held(state) && !is_probing_remotes(core));
    bool is_finished =
        mu_runner_is_finished(state) && state->actions_count > 0;

    if (!state->config || core->coordination.decide_sequence != 0 ||
        is_waiting_for_nodes(state) || has_other_zone(core) ||
        is_cluster_shutdown_partial(core) || is_reduced_daemon_away(state) ||
        !mu_instant_is_due(merge_awaited(core), core->now)) {
        return false;
    }
    if (core->coordination.is_suspended) {
        return core->coordination.suspended_version != state->version ||
               mu_instant_is_due(core->coordination.plan_next_change, core->now);
    }
    if (core->coordination.plan_hold.ms != INT64_MAX &&
        core->coordination.plan_version == state->version &&
        !mu_instant_is_due(core->coordination.plan_hold, core->now)) {
        return false;
    }
    return is_outdated || is_finished ||
           mu_instant_is_due(core->coordination.plan_next_change, core->now);
}

static const struct mu_plan *
plan_compute(struct mu_core *core, const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan =
        mu_damping_make_plan(core, &core->coordination.plan_arena, snapshot);
    const struct mu_digest oscillation =
        plan->oscillation ? mu_digest_of(plan->oscillation, strlen(plan->oscillation))
                          : (struct mu_digest){0};

    if (plan->suspension && !core->coordination.is_suspended) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_PLAN, "%s", plan->warnings[0]);
    } else if (!plan->suspension && core->coordination.is_suspended) {
        mu_core_trace(core, MU_TRACE_INFO, MU_TOPIC_PLAN, "planning has resumed");
    }
    core->coordination.is_suspended = plan->suspension != NULL;
    core->coordination.suspended_version = core->state.version;
    if (plan->oscillation && !mu_digest_is_equal(oscillation, core->coordination.oscillation)) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_PLAN, "%s", plan->oscillation);
    }
    core->coordination.oscillation = oscillation;
    return plan;
}

static void
action_fill(const struct mu_state *state, const struct mu_snapshot *snapshot,
            const struct mu_action *from, struct mu_arena *scratch,
            struct mu_state_action *to)
{
    const struct mu_status *status = snapshot->status;
    struct mu_pair *meta =
        mu_arena_new(scratch, struct mu_pair, from->meta_count + 2);
    uint32_t *after =
        mu_arena_new(scratch, uint32_t, from->after_count + 1);

    *to = (struct mu_state_action){
        .kind = from->kind,
        .task = from->task,
        .op = from->op,
        .instance = from->instance,
        .agent = from->agent,
        .timeout_ms = from->timeout_ms,
        .start_delay_ms = from->op.interval_ms == 0 ? from->start_delay_ms : 0,
        .fence_delay_ms = from->fence_delay_ms,
        .lock_ms = from->lock_ms,
        .expected_rc = from->expected_rc,
        .priority = from->priority,
        .can_fail = from->can_fail,
        .op_id = from->in_flight,
        .meta = meta,
        .meta_count = from->meta_count,
        .after = after,
        .after_count = from->after_count,
    };
    if (from->node != MU_PLAN_NONE) {
        const struct mu_state_node *node = mu_state_find_node_by_name(
            state, status->nodes[from->node].name);

        mu_assert(node);
        to->node_id = node->id;
    }
    for (uint32_t i = 0; i < from->meta_count; i++) {
        meta[i] = from->meta[i];
    }
    for (uint32_t i = 0; i < from->after_count; i++) {
        after[i] = from->after[i];
    }
}

/* action_fill() has left space for two more meta attributes. */
static void
fence_cause_add(const struct mu_plan *plan, const struct mu_action *from,
                struct mu_state_action *to)
{
    bool is_fencing = from->task == MU_TASK_FENCE_REBOOT || from->task == MU_TASK_FENCE_OFF;
    const char *cause = is_fencing ? plan->nodes_before[from->node].unclean_cause : NULL;

    if (cause) {
        to->meta[to->meta_count++] = (struct mu_pair){MU_FENCE_CAUSE, cause};
    }
    if (cause && plan->nodes_before[from->node].unclean_resource) {
        to->meta[to->meta_count++] = (struct mu_pair){
            MU_FENCE_CAUSE_RESOURCE, plan->nodes_before[from->node].unclean_resource};
    }
}

/* The scheduler sorts the nodes by name, and the state by id. */
static void
probe_sets_fill(const struct mu_state *state, const struct mu_status *status,
                const struct mu_plan *plan, struct mu_arena *arena, struct mu_body_decide *decide)
{
    uint32_t *positions;

    if (!MU_ANY(action, plan->actions, decide->actions_count, action->nodes)) {
        return;
    }
    positions = mu_arena_new(arena, uint32_t, status->nodes_count);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        positions[i] =
            (uint32_t)(mu_state_find_node_by_name(state, status->nodes[i].name) - state->nodes);
    }
    for (uint32_t i = 0; i < decide->actions_count; i++) {
        if (plan->actions[i].nodes) {
            decide->actions[i].nodes = mu_arena_new(arena, struct mu_node_set, 1);
            *decide->actions[i].nodes =
                mu_node_set_permute(plan->actions[i].nodes, positions, status->nodes_count);
        }
    }
}

static struct mu_body_decide
decide_make(struct mu_core *core, const struct mu_snapshot *snapshot,
            const struct mu_plan *plan)
{
    struct mu_body_decide decide = {.number = core->state.plan_number,
                                    .version = core->state.version};

    if (!mu_plan_is_empty(plan)) {
        decide.actions_count = plan->actions_count;
    }
    decide.actions = mu_arena_new(&core->coordination.plan_arena, struct mu_state_action,
                                  decide.actions_count + 1);
    for (uint32_t i = 0; i < decide.actions_count; i++) {
        action_fill(&core->state, snapshot, &plan->actions[i],
                    &core->coordination.plan_arena, &decide.actions[i]);
        fence_cause_add(plan, &plan->actions[i], &decide.actions[i]);
    }
    probe_sets_fill(&core->state, snapshot->status, plan, &core->coordination.plan_arena, &decide);
    return decide;
}

/* What a plan does, by which it is known again. Telling agents of it is no part of
 * that: they are told once more each time, some may still be listening, and the
 * instances that they hear of can have other numbers in each plan. */
static struct mu_digest
plan_digest(struct mu_core *core, const struct mu_body_decide *decide)
{
    struct mu_body_decide bare = {.version = decide->version};
    struct mu_span bytes;

    bare.actions = mu_arena_new(&core->coordination.plan_arena, struct mu_state_action,
                                decide->actions_count + 1);
    for (uint32_t i = 0; i < decide->actions_count; i++) {
        if (decide->actions[i].task != MU_TASK_NOTIFY &&
            decide->actions[i].kind != MU_ACTION_PSEUDO) {
            struct mu_state_action *action =
                &bare.actions[bare.actions_count++];

            *action = decide->actions[i];
            action->after_count = 0;
            action->meta_count = 0;
            action->lock_ms = 0; /* On a remote node it can be the time of the plan. */
        }
    }
    bytes = mu_body_encode(&core->coordination.plan_arena, mu_body_decide, &bare);
    return mu_digest_of(bytes.data, bytes.size);
}

/* A plan that comes out the same for the same state did not get anywhere: it
 * is tried again, but less and less often. */
static void
plan_make(struct mu_core *core)
{
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_body_decide decide;
    struct mu_span body;
    struct mu_digest digest;
    int64_t hold_ms = 1000;

    mu_arena_reset(&core->coordination.plan_arena);
    snapshot =
        mu_core_make_snapshot(core, &core->coordination.plan_arena, core->wall_ms);
    mu_assert(snapshot);
    plan = plan_compute(core, snapshot);
    decide = decide_make(core, snapshot, plan);
    core->coordination.plan_next_change =
        plan->next_change_ms == INT64_MAX
            ? MU_INSTANT_NEVER
            : mu_instant_after(core->now,
                               plan->next_change_ms > core->wall_ms
                                   ? plan->next_change_ms - core->wall_ms
                                   : 1000);
    if (plan->suspension) {
        /* An empty plan would make the cluster look idle. */
        mu_arena_reset(&core->coordination.plan_arena);
        return;
    }
    body = mu_body_encode(&core->coordination.plan_arena, mu_body_decide, &decide);
    digest = plan_digest(core, &decide);
    if (core->coordination.plan_version == core->state.version &&
        mu_digest_is_equal(digest, core->coordination.plan_digest)) {
        for (uint32_t i = 0; i < core->coordination.plan_repeats && hold_ms < HOLD_MS_MAX;
             i++) {
            hold_ms *= 2;
        }
        if (core->coordination.plan_repeats == 1 && decide.actions_count > 0) {
            mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_PLAN,
                          "the cluster is making no progress: the scheduler "
                          "produced the same plan again; retrying in %lld s",
                          (long long)(hold_ms / 1000));
        }
        core->coordination.plan_repeats++;
        core->coordination.plan_hold = mu_instant_after(core->now, hold_ms);
        if (core->coordination.plan_repeats == 1) {
            return; /* First wait, then try. */
        }
    } else {
        core->coordination.plan_repeats = 0;
        core->coordination.plan_hold = MU_INSTANT_NEVER;
    }
    core->coordination.plan_version = core->state.version;
    core->coordination.plan_digest = digest;
    core->coordination.decide_sent = core->now;
    core->coordination.decide_timeout_ms =
        DECIDE_LOST_MS + (int64_t)(body.size >> 20) * DECIDE_MS_PER_MIB;
    core->coordination.decide_sequence =
        mu_outbox_send(core, MU_MSG_DECIDE, MU_LANE_DECIDE, body);
    mu_damping_publish(core);
    mu_arena_reset(&core->coordination.plan_arena);
}

void
mu_coordination_consider(struct mu_core *core)
{
    if (!is_coordinator(core)) {
        core->coordination.is_clock_doubted = false;
        core->coordination.is_suspended = false;
        return;
    }
    clock_check(core);
    tick_consider(core);
    if (core->coordination.is_clock_doubted) {
        return;
    }
    mu_expiry_consider(core);
    if (core->coordination.decide_sequence != 0 &&
        core->now.ms - core->coordination.decide_sent.ms >= core->coordination.decide_timeout_ms) {
        core->coordination.decide_sequence = 0; /* Corosync can lose what it accepted, */
        core->coordination.plan_version = 0;    /* and that is no plan that comes again. */
    }
    if (!mu_rename_consider(core) && is_plan_due(core)) {
        plan_make(core);
    } else if (mu_instant_is_due(core->coordination.plan_hold, core->now)) {
        core->coordination.plan_hold = MU_INSTANT_NEVER; /* Nothing to be held back. */
    }
}

struct mu_instant
mu_coordination_deadline(const struct mu_core *core)
{
    struct mu_instant deadline;
    int64_t due_ms;

    if (!is_coordinator(core)) {
        return MU_INSTANT_NEVER;
    }
    deadline = mu_instant_after(
        core->coordination.tick_sent, is_tick_urgent(core) ? TICK_MS_MIN : TICK_MS);
    due_ms = cluster_deadline_ms(core);
    if (due_ms != INT64_MAX) {
        struct mu_instant due =
            mu_instant_after(core->now, due_ms - cluster_now_ms(core));
        struct mu_instant soonest =
            mu_instant_after(core->coordination.tick_sent, TICK_MS_MIN);

        deadline =
            mu_instant_min(deadline, due.ms > soonest.ms ? due : soonest);
    }
    if (core->coordination.is_clock_doubted) {
        return deadline; /* Nothing else is looked at until that is settled. */
    }
    deadline = mu_instant_min(deadline, core->expiry.due);
    deadline = mu_instant_min(deadline, core->coordination.plan_hold);
    if (core->coordination.decide_sequence != 0) {
        return mu_instant_min(
            deadline, mu_instant_after(core->coordination.decide_sent,
                                       core->coordination.decide_timeout_ms));
    }
    if (!core->state.config || is_waiting_for_nodes(&core->state) ||
        has_other_zone(core) || is_cluster_shutdown_partial(core) ||
        is_reduced_daemon_away(&core->state)) {
        return deadline; /* The next TICK looks again. */
    }
    if (!mu_instant_is_due(merge_awaited(core), core->now)) {
        return mu_instant_min(deadline, merge_awaited(core));
    }
    if (core->coordination.plan_hold.ms != INT64_MAX &&
        core->coordination.plan_version == core->state.version) {
        return deadline; /* Held back: no rule's time comes before that. */
    }
    return mu_instant_min(deadline, core->coordination.plan_next_change);
}

void
mu_coordination_tick(struct mu_core *core, const struct mu_body_tick *body)
{
    const struct mu_state *state = &core->state;
    const struct mu_digest theirs = {body->digest_high, body->digest_low};

    mu_lease_renew(&core->lease, core->now);
    if (core->coordination.is_clock_doubted && is_coordinator(core) &&
        core->wall_ms - body->wall_ms < CLOCK_AHEAD_MS) {
        mu_view_rejoin(core, "this node's clock is ahead of the cluster time, "
                             "so another node must become the coordinator");
        return;
    }
    if (body->digest_position != 0 &&
        body->digest_position == core->coordination.check_position &&
        !mu_digest_is_equal(theirs, core->coordination.check_digest)) {
        mu_view_rejoin(core, "this node's state differs from the "
                             "coordinator's");
        return;
    }
    next_plan_consider(core);
    if (state->time_ms - core->coordination.check_time_ms >= CHECK_MS ||
        core->coordination.check_position == 0) {
        core->coordination.check_time_ms = state->time_ms;
        core->coordination.check_position = state->position;
        core->coordination.check_digest = mu_state_digest(state, &core->scratch);
        mu_applied_set_digest(core, core->coordination.check_digest);
    }
}

void
mu_coordination_reset(struct mu_core *core)
{
    core->coordination.decide_sequence = 0;
    core->coordination.is_clock_doubted = false;
    core->coordination.plan_hold = MU_INSTANT_NEVER;
    core->coordination.plan_repeats = 0;
    core->coordination.is_suspended = false;
    core->coordination.plan_next_change = MU_INSTANT_NEVER;
    core->coordination.check_position = 0;
    core->coordination.check_time_ms = 0;
    mu_expiry_reset(core);
}

void
mu_coordination_delivered(struct mu_core *core, uint64_t sequence)
{
    if (sequence == core->coordination.decide_sequence) {
        core->coordination.decide_sequence = 0;
    }
}
