/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Launches the operations that were released, and reports their results. */

#include <string.h>

#include "base/array.h"
#include "model/device.h"
#include "model/names.h"
#include "node/core_private.h"
#include "node/health.h"
#include "node/work.h"
#include "replica/evidence.h"
#include "replica/fence.h"
#include "replica/fence_race.h"
#include "replica/former_agent.h"
#include "replica/runner.h"
#include "replica/safety.h"

/* Without a TICK for this long nothing new is launched: the others may have
 * formed a ring without us. Less than Corosync needs to do that. */
static const int64_t LEASE_MS = 3000;
/* Well within the default cluster-delay, by which a stop may exceed its timeout. */
static const int64_t PROBE_FOR_STOP_MS = 10000;
/* Well within the time by which the result of a fence agent may be late. */
static const int64_t FENCE_EXTEND_MS = 2000;

bool
mu_core_is_deaf(const struct mu_core *core, struct mu_instant now)
{
    return core->phase == MU_CORE_ACTIVE && now.ms - core->lease.renewed.ms > LEASE_MS;
}

bool
mu_execution_is_lease_fresh(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && !core->lease.is_behind &&
           !mu_core_is_deaf(core, core->now);
}

/* Until when what comes next for an instance waits for its running monitor. */
static struct mu_instant
yields_at(const struct mu_core *core, const struct mu_core_exec *monitor)
{
    return mu_instant_after(monitor->began,
                            mu_runner_patience_ms(&core->state));
}

static bool
is_monitor_of(const struct mu_core_exec *exec, const char *resource)
{
    return exec->exec_id != 0 && exec->kind == MU_CORE_EXEC_RECURRING &&
           strcmp(exec->op.resource, resource) == 0;
}

/* An agent need not repeat what a killed monitor has left half done: pgsql would never reload its
 * new replication mode. Pacemaker, too, queues a notification behind the monitor. */
static bool
is_spared(const struct mu_core *core, const struct mu_core_exec *monitor,
          const struct mu_pending_op *pending)
{
    return pending->task == MU_TASK_NOTIFY &&
           !mu_instant_is_due(mu_instant_after(yields_at(core, monitor), monitor->limit_ms),
                              core->now) &&
           mu_runner_spares_monitor(&core->state, pending->node_id, pending->op.resource);
}

/* Tells whether an operation may begin now. A monitor of its instance that is
 * running may be setting the scores by which the next one is promoted, so it gets
 * a moment to end, and is ended after that. Nobody needs what it finds once the
 * instance stops. */
static bool
way_clear(struct mu_core *core, struct mu_agents *agents, const struct mu_pending_op *flight)
{
    if (flight->task == MU_TASK_MONITOR) {
        return true;
    }
    for (size_t i = 0; i < agents->execs.count; i++) {
        struct mu_core_exec *other = &agents->execs.items[i];

        if (flight->task == MU_TASK_STOP || !is_monitor_of(other, flight->op.resource)) {
            continue;
        }
        if (!mu_instant_is_due(yields_at(core, other), core->now)) {
            return false;
        }
        if (is_spared(core, other, flight)) {
            mu_overtime_extend_timeout(core, other, flight->op_id);
            return false;
        }
    }
    for (size_t i = 0; i < agents->execs.count; i++) {
        const struct mu_core_exec *other = &agents->execs.items[i];

        if (is_monitor_of(other, flight->op.resource)) {
            mu_agents_kill_operation(core, agents, other->exec_id);
        }
    }
    return true;
}

/* The agent that a change has replaced stops the resource with what it was told. */
static bool
is_by_former_agent(const struct mu_core *core, const struct mu_pending_op *flight)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(&core->state, flight->node_id, flight->op.resource);

    return mu_former_agent_is_probe(&core->state, flight) ||
           ((flight->task == MU_TASK_STOP || flight->task == MU_TASK_DEMOTE) && last &&
            mu_evidence_has_former_agent(&core->state, last));
}

void
mu_execution_report(struct mu_core *core, struct mu_body_result *result)
{
    const struct mu_pending_op *op = mu_state_find_pending_op(&core->state, result->op_id);
    /* There is a probe for each remote node and resource. */
    const bool is_batched = op && op->sequence != 0 && op->task == MU_TASK_MONITOR;
    struct mu_outbox_entry *owed = (is_batched ? mu_outbox_add : mu_outbox_enqueue)(
        core, MU_MSG_RESULT, MU_LANE_RESULT, mu_body_encode(&core->scratch, mu_body_result, result));

    owed->is_batched = is_batched;
    owed->op_id = result->op_id;
}

void
mu_execution_refuse(struct mu_core *core, uint64_t op_id)
{
    mu_execution_report(core, &(struct mu_body_result){.op_id = op_id,
                                                       .result.end = MU_OP_END_CANCELLED,
                                                       .result.rc = MU_RESULT_NOT_BEGUN});
}

/* A resource that is only presumed active is probed first, so that no stop runs where
 * the resource does not. A remote daemon runs both as one operation. */
static void
probe_substitute(const struct mu_core *core, const struct mu_pending_op *flight,
                 struct mu_core_exec *exec, struct mu_link_do *run)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(&core->state, flight->node_id, flight->op.resource);
    int64_t timeout_ms =
        flight->timeout_ms < PROBE_FOR_STOP_MS ? flight->timeout_ms : PROBE_FOR_STOP_MS;

    if (flight->task != MU_TASK_STOP || !last || !mu_evidence_needs_probe(&core->state, last)) {
        return;
    }
    if (flight->node_id != core->node_id) {
        run->probe_ms = timeout_ms;
        return;
    }
    exec->is_probe_for_stop = true;
    run->request.op.name = "monitor";
    run->request.timeout_ms = timeout_ms;
    run->request.is_timeout_open = false;
}

bool
mu_execution_is_inherited(const struct mu_agents *agents, const struct mu_pending_op *pending)
{
    return agents->link && pending->sequence <= agents->link->sequence;
}

static bool
is_admitted(struct mu_core *core, struct mu_agents *agents, const struct mu_pending_op *flight)
{
    if (!agents->link) {
        return !mu_work_is_activating_op(flight) || mu_arming_admit_work(core);
    }
    return !mu_links_awaits_takeover(core) &&
           (!mu_work_is_activating_op(flight) || mu_links_admit_work(core, agents->node_id));
}

/* The plan knows only the defaults for a removed resource, whose stop takes as long as ever. */
static void
timeout_set(struct mu_core *core, const struct mu_agents *agents,
            const struct mu_pending_op *pending, struct mu_core_exec *exec, struct mu_link_do *run)
{
    const struct mu_rule_input input = {.now_ms = core->wall_ms,
                                        .agent_class = pending->agent.class_name,
                                        .agent_provider = run->request.provider,
                                        .agent_type = pending->agent.type,
                                        .op_name = pending->op.name};

    exec->timeout_ms = pending->timeout_ms;
    if (run->is_removed && run->request.timeout_ms > pending->timeout_ms &&
        mu_state_level(&core->state) >= MU_FEATURE_EXTEND) {
        exec->limit_ms = run->request.timeout_ms;
        return;
    }
    if (run->is_removed && core->state.config &&
        !mu_params_has_default_timeout(core->state.config, &input)) {
        mu_overtime_allow_longer_timeout(core, agents, exec, &run->request);
    } else if (!run->is_removed && run->request.timeout_ms != pending->timeout_ms) {
        /* Agents pace themselves by it, and an older coordinator has other defaults. */
        const struct mu_pair timeout = {
            "timeout", mu_text_make(&core->scratch, "%lld", (long long)pending->timeout_ms)};

        mu_agents_add_meta(core, run, &timeout, 1);
    }
    run->request.timeout_ms = pending->timeout_ms;
}

static struct mu_agents_delay *
delay_find(const struct mu_agents *agents, uint64_t op_id)
{
    return MU_FIND(item, agents->delays.items, agents->delays.count, item->op_id == op_id);
}

static void
delay_discard(struct mu_agents *agents, uint64_t op_id)
{
    struct mu_agents_delay *delay = delay_find(agents, op_id);

    if (delay) {
        delay->op_id = 0;
    }
}

/* Only the first attempt is delayed. It is still made after the proof of a lease, which only shows
 * that the target runs nothing: a machine that is off or hangs needs the device to return. */
static bool
is_fence_delay(struct mu_core *core, const struct mu_agents_delay *delay)
{
    const struct mu_state_fence *fence =
        delay && delay->op_id != 0 ? mu_state_get_fence(&core->state, delay->op_id) : NULL;

    return fence && (fence->state == MU_FENCE_RUNNING || mu_fence_is_overtaken(fence)) &&
           fence->executor_id == core->node_id && fence->attempt <= 1;
}

/* A new connection does not restart the start-delay, because the deadline includes it only once.
 * The age of an operation is negative until its delay ends. */
static int64_t
remaining_delay_ms(const struct mu_state *state, const struct mu_pending_op *pending,
                   int64_t delay_ms)
{
    const int64_t left_ms = -mu_runner_age_ms(state, pending);

    return left_ms < 0 ? 0 : left_ms < delay_ms ? left_ms : delay_ms;
}

/* A start-delay or a fence delay passes here instead of in the agent runner, because quorum or the
 * lease can be lost meanwhile. Inherited work might be running already, so it cannot be refused. */
static struct mu_agents_delay *
delay_begin(struct mu_core *core, struct mu_agents *agents, uint64_t op_id, int64_t delay_ms)
{
    struct mu_agents_delay *delay = MU_FIND(item, agents->delays.items, agents->delays.count,
                                            !mu_state_find_pending_op(&core->state, item->op_id) &&
                                                !is_fence_delay(core, item));

    if (!delay) {
        delay = mu_vec_add(&core->execution.arena, &agents->delays);
    }
    *delay = (struct mu_agents_delay){op_id, mu_instant_after(core->now, delay_ms), false};
    mu_agents_add_op_id(core, &agents->deferred, op_id);
    return delay;
}

/* An operation that lacks quorum is refused at once, so that it holds up no stop. */
static bool
is_delay_running(const struct mu_core *core, const struct mu_agents_delay *delay,
                 const struct mu_pending_op *pending)
{
    return !mu_instant_is_due(delay->end, core->now) &&
           (core->state.is_quorate || mu_safety_may_begin(&core->state, pending));
}

/* The plan has no unique clone for an instance that was removed or whose clone is now anonymous,
 * but the agent needs the number to find it. These values override those of the plan. */
static void
instance_number_add(struct mu_core *core, const struct mu_pending_op *pending,
                    struct mu_link_do *run)
{
    const char *colon = strrchr(pending->op.resource, ':');

    if (colon && !mu_text_equal_or_null(
                     mu_pair_find(pending->meta, pending->meta_count, "globally_unique"), "true")) {
        const struct mu_pair pairs[] = {{"clone", mu_arena_strdup(&core->scratch, colon + 1)},
                                        {"globally_unique", "true"}};

        mu_agents_add_meta(core, run, pairs, 2);
        run->planned_count += pending->meta_count;
    }
}

static void
launch(struct mu_core *core, struct mu_agents *agents, const struct mu_pending_op *flight)
{
    const struct mu_agents_delay *delay = delay_find(agents, flight->op_id);
    struct mu_core_exec *exec;
    struct mu_link_do run;
    uint32_t primitive;

    if (delay && !mu_evidence_is_defined(core->state.config, flight->op.resource, &flight->agent)) {
        mu_execution_refuse(core, flight->op_id);
        return;
    }
    if ((delay && is_delay_running(core, delay, flight)) ||
        !is_admitted(core, agents, flight) || !mu_execution_is_lease_fresh(core) ||
        !way_clear(core, agents, flight)) {
        mu_agents_add_op_id(core, &agents->deferred, flight->op_id);
        return;
    }
    if (!mu_execution_is_inherited(agents, flight) && !mu_safety_may_begin(&core->state, flight)) {
        mu_execution_refuse(core, flight->op_id);
        return;
    }
    if (flight->remote_id != 0 && !agents->link) {
        mu_connection_execute_op(core, flight);
        return;
    }
    primitive = is_by_former_agent(core, flight)
                    ? MU_CONFIG_NONE
                    : mu_state_find_primitive(core->state.config, flight->op.resource);
    exec = mu_agents_add_exec(core, agents, MU_CORE_EXEC_FLIGHT, flight->op);
    exec->op_id = flight->op_id;
    exec->is_inherited = mu_execution_is_inherited(agents, flight);
    run = mu_agents_prepare_request(core, agents, exec, primitive);
    if (agents->link) {
        run.request.delay_ms = remaining_delay_ms(&core->state, flight, run.request.delay_ms);
    }
    if (delay) {
        run.request.delay_ms = 0;
    } else if (run.request.delay_ms > 0 && !exec->is_inherited && mu_work_is_activating_op(flight)) {
        exec->exec_id = 0;
        (void)delay_begin(core, agents, flight->op_id, run.request.delay_ms);
        return;
    }
    run.sequence = flight->sequence;
    run.request.agent_class = mu_names_agent_class(flight->agent.class_name);
    run.request.provider = *flight->agent.provider ? flight->agent.provider : NULL;
    run.request.type = flight->agent.type;
    timeout_set(core, agents, flight, exec, &run);
    mu_agents_add_meta(core, &run, flight->meta, flight->meta_count);
    instance_number_add(core, flight, &run);
    exec->was_found_running = mu_agents_has_op_id(&agents->found_running, flight->op_id);
    if (!mu_agents_has_op_id(&agents->probed, flight->op_id)) {
        probe_substitute(core, flight, exec, &run);
    }
    mu_agents_start_operation(core, agents, &run);
    if (flight->task == MU_TASK_NOTIFY) {
        mu_no_primary_on_notify(agents, flight);
    }
    if (flight->op.interval_ms > 0 && !agents->link) {
        mu_param_cache_put(core, flight->op,
                           run.request.meta + run.request.meta_count - run.planned_count,
                           run.planned_count);
    }
}

void
mu_execution_start(struct mu_core *core, struct mu_agents *agents,
                   const struct mu_pending_op *pending)
{
    launch(core, agents, pending);
    mu_links_wake(core, agents->link);
}

struct mu_state_parts
mu_execution_make_parts(struct mu_core *core, const struct mu_link_done *done)
{
    const struct mu_params params = {.params = done->params, .params_count = done->params_count};
    struct mu_state_parts parts = mu_state_no_parts();
    char digest[MU_DIGEST_TEXT_SIZE];

    if (done->result.restart_params) {
        mu_params_digest_restart(&params, done->result.restart_params, digest);
        parts.restart_params = done->result.restart_params;
        parts.restart_digest = mu_arena_strdup(&core->scratch, digest);
    }
    if (done->result.private_params) {
        mu_params_digest_nonprivate(&params, done->result.private_params, digest);
        parts.private_params = done->result.private_params;
        parts.nonprivate_digest = mu_arena_strdup(&core->scratch, digest);
    }
    return parts;
}

static bool
is_look(const struct mu_core_exec *exec)
{
    return exec->kind == MU_CORE_EXEC_FLIGHT && exec->op.interval_ms == 0 &&
           strcmp(exec->op.name, "monitor") == 0;
}

static struct mu_core_move *
move_find(const struct mu_core *core, const char *resource)
{
    return MU_FIND(item, core->execution.moved.items, core->execution.moved.count,
                   strcmp(item->resource, resource) == 0);
}

/* Returns whether the result of 'exec' is to tell of a move that nobody knows of.
 * Operations of one resource run one after the other: when a look ends, or the stop of
 * what was removed, the move has ended. It is told once: two nodes that both have one
 * to tell would make each other look for ever. */
static bool
move_tell(struct mu_core *core, const struct mu_core_exec *exec)
{
    const struct mu_state *state = &core->state;
    struct mu_core_move *move = move_find(core, exec->op.resource);
    bool is_telling =
        mu_state_find_primitive(state->config, exec->op.resource) == MU_CONFIG_NONE
            ? exec->op.interval_ms == 0
            : is_look(exec);

    if (!move || move->is_told || !is_telling) {
        return false;
    }
    move->is_told = true;
    return true;
}

/* 'done' has the parameters that the operation has run with, if they are known. 'agents' is null if
 * no agent has run. */
static void
flight_result(struct mu_core *core, struct mu_agents *agents, const struct mu_core_exec *exec,
              const struct mu_link_done *done)
{
    struct mu_op_result result = mu_agents_make_result(core, &done->result);
    struct mu_body_result body;

    /* Without reason codes, the agent's output would replace the timeout in the fencing history. */
    if (exec->kind == MU_CORE_EXEC_FENCE && result.end == MU_OP_END_TIMEOUT && *result.reason &&
        mu_state_level(&core->state) < MU_FEATURE_REASON_CODES) {
        result.reason = mu_reason_describe(
            &core->scratch,
            (struct mu_failure_reason){MU_FAILURE_TIMEOUT, result.exec_ms, result.reason});
    }
    body = (struct mu_body_result){.op_id = exec->op_id,
                                   .attempt = exec->attempt,
                                   .result = result,
                                   .params_digest = exec->params_digest,
                                   .parts = done->params && exec->op.interval_ms == 0
                                                ? mu_execution_make_parts(core, done)
                                                : mu_state_no_parts(),
                                   .has_moved = done->has_moved};
    if (!agents || !mu_health_defer_result(core, agents, exec, &body)) {
        mu_execution_report(core, &body);
    }
}

static void
local_result(struct mu_core *core, const struct mu_core_exec *exec,
             const struct mu_exec_result *event)
{
    struct mu_link_done done = {.result = *event, .has_moved = move_tell(core, exec)};

    (void)mu_param_cache_get(core, mu_param_cache_key(exec->op.resource), &done.params,
                             &done.params_count);
    flight_result(core, &core->execution.local, exec, &done);
}

void
mu_execution_fail(struct mu_core *core, const struct mu_pending_op *pending, const char *reason)
{
    const struct mu_agents *agents = mu_agents_find_for_node(core, pending->node_id);
    struct mu_core_exec exec = {.op_id = pending->op_id};
    const struct mu_link_done done = {
        .result = {.end = MU_OP_END_ERROR, .rc = 1, .exit_reason = reason},
        .has_moved = pending->task == MU_TASK_MIGRATE_TO && agents &&
                     mu_execution_is_inherited(agents, pending) &&
                     mu_state_level(&core->state) >= MU_FEATURE_ABANDONED_MIGRATION};

    mu_op_copy_to_buffer(&exec.op, pending->op);
    if (pending->node_id == core->node_id) {
        local_result(core, &exec, &done.result);
    } else {
        flight_result(core, NULL, &exec, &done);
    }
}

static bool
is_running(const struct mu_agents *agents, uint64_t op_id)
{
    return MU_ANY(exec, agents->execs.items, agents->execs.count,
                  exec->exec_id != 0 && exec->op_id == op_id);
}

void
mu_execution_launch(struct mu_core *core, uint64_t op_id)
{
    const struct mu_pending_op *flight = mu_state_find_pending_op(&core->state, op_id);
    struct mu_agents *agents = flight ? mu_agents_find_for_node(core, flight->node_id) : NULL;

    if (flight) {
        mu_migration_acknowledge(core, flight);
    }
    /* A link that has just come up has launched all that is pending. */
    if (!agents || (agents->link && is_running(agents, op_id))) {
        return;
    }
    if (flight->task == MU_TASK_MIGRATE_TO && flight->remote_id == 0) {
        mu_agents_add_op_id(core, &agents->unheard, op_id);
    } else {
        launch(core, agents, flight);
    }
    mu_links_wake(core, agents->link);
}

/* After the proof of a lease, the fencing no longer names the device. */
static const char *
device_id_of(const struct mu_core *core, const struct mu_state_fence *fence, uint32_t device)
{
    return mu_fence_is_overtaken(fence) && device != MU_CONFIG_NONE
               ? core->state.config->resources[device].id
               : fence->device;
}

/* Whether the fencing has to wait: its device switches as many nodes from here as it
 * may. '*ret_is_begun' tells whether this try is one of them. */
static bool
is_device_busy(const struct mu_core *core, const struct mu_state_fence *fence,
               uint32_t device, bool *ret_is_begun)
{
    uint32_t count = 0;

    *ret_is_begun = false;
    for (size_t i = 0; i < core->execution.local.execs.count; i++) {
        const struct mu_core_exec *exec = &core->execution.local.execs.items[i];

        if (exec->exec_id != 0 && exec->kind == MU_CORE_EXEC_FENCE &&
            strcmp(exec->op.resource, device_id_of(core, fence, device)) == 0) {
            count++;
            *ret_is_begun |=
                exec->op_id == fence->op_id && exec->attempt == fence->attempt;
        }
    }
    return count >= mu_fence_limit(&core->state, device);
}

/* No guard answers for a remote node, so without a lease the attempt could only time out. Until
 * then it would hold up the next device, and keep the node from reconnecting. */
static void
fail_if_unarmed_remote(struct mu_core *core, const struct mu_state_fence *fence)
{
    const struct mu_state_node *target = mu_state_find_node(&core->state, fence->target_id);
    const struct mu_fence_lease request = {.op_id = fence->op_id, .attempt = fence->attempt};
    const struct mu_failure_reason reason = {.code = MU_FAILURE_UNARMED};
    struct mu_body_result body;

    if (!target || !target->is_remote || mu_fence_lease_status(target).state != MU_LEASE_UNARMED) {
        return;
    }
    body = mu_fence_lease_make_result(&request, mu_reason_describe(&core->scratch, reason));
    body.result.wall_ms = core->wall_ms;
    mu_execution_report(core, &body);
}

/* An idle node survives its fencing by lease. If it then fenced the winner, it would continue
 * without the changes and jobs that the winner has acknowledged since. A user can request that. */
static bool
is_fencing_of_winner(struct mu_core *core, uint64_t op_id, const char *action)
{
    const struct mu_state_fence *fence =
        mu_arming_has_lost_race(core) ? mu_state_get_fence(&core->state, op_id) : NULL;
    const struct mu_state_node *target =
        fence ? mu_state_find_node(&core->state, fence->target_id) : NULL;

    return target && mu_state_is_voter(target) && target->id != core->node_id &&
           strcmp(action, "on") != 0 &&
           !mu_device_is_fencing_requested(mu_state_get_attribute(target, "terminate"));
}

/* The attempt starts over when the winner's claim ends, so an agent that has already powered the
 * winner off still completes its reboot. */
static void
winner_fencing_defer(struct mu_core *core, struct mu_agents *agents)
{
    for (size_t i = 0; mu_arming_has_lost_race(core) && i < agents->execs.count; i++) {
        const struct mu_core_exec *exec = &agents->execs.items[i];

        if (exec->exec_id != 0 && exec->op_id != 0 && exec->kind == MU_CORE_EXEC_FENCE &&
            is_fencing_of_winner(core, exec->op_id, exec->op.name)) {
            mu_agents_add_op_id(core, &agents->deferred, exec->op_id);
            mu_execution_cancel(core, core->node_id, exec->op_id);
        }
    }
}

/* A timeout would count as a failure, and the pause after several failures would delay the
 * takeover if the winner dies. */
static void
deferred_fencing_extend(struct mu_core *core, uint64_t op_id)
{
    struct mu_body_extend body = {.op_id = op_id};

    if (core->phase == MU_CORE_ACTIVE && mu_instant_is_due(core->execution.extend_due, core->now)) {
        core->execution.extend_due = mu_instant_after(core->now, FENCE_EXTEND_MS);
        (void)mu_outbox_send(core, MU_MSG_EXTEND, MU_LANE_RESULT,
                             mu_body_encode(&core->scratch, mu_body_extend, &body));
    }
}

/* A late reboot would switch on a node that a later fencing has switched off. */
static bool
is_superseded(const struct mu_state *state, const struct mu_state_fence *fence)
{
    return mu_fence_is_overtaken(fence) &&
           MU_ANY(other, state->fences, state->fences_count,
                  other->target_id == fence->target_id && other->op_id > fence->op_id);
}

/* Without a result, the cluster would await this attempt until it times out. */
static void
delayed_fencing_fail(struct mu_core *core, const struct mu_state_fence *fence, const char *reason)
{
    const struct mu_core_exec exec = {.op_id = fence->op_id, .attempt = fence->attempt};
    const struct mu_link_done done = {
        .result = {.end = MU_OP_END_ERROR, .rc = 1, .exit_reason = reason}};

    delay_discard(&core->execution.local, fence->op_id);
    flight_result(core, NULL, &exec, &done);
}

/* The planned delay covers only the first attempt after a split. This check also holds back a retry,
 * and an attempt that was waiting when the membership changed. */
static bool
is_vote_uncertain(const struct mu_core *core, const struct mu_state_fence *fence,
                  const struct mu_fence_attempt *attempt)
{
    return fence->delay_ms >= 0 && strcmp(attempt->action, "on") != 0 &&
           mu_fence_race_vote_delay_ms(&core->state,
                                       mu_state_find_node(&core->state, fence->target_id),
                                       core->now.ms - core->membership.ring_changed.ms) > 0;
}

/* Returns whether the attempt has to wait. The delays of several targets pass side by side. */
static bool
fencing_defer(struct mu_core *core, const struct mu_state_fence *fence,
              const struct mu_fence_attempt *attempt, bool is_busy)
{
    struct mu_agents *agents = &core->execution.local;
    const struct mu_agents_delay *delay = delay_find(agents, fence->op_id);

    if (is_fencing_of_winner(core, fence->op_id, attempt->action)) {
        deferred_fencing_extend(core, fence->op_id);
        delay_discard(agents, fence->op_id);
    } else if (attempt->delay_ms > 0 && !delay) {
        delay_begin(core, agents, fence->op_id, attempt->delay_ms)->is_off =
            strcmp(fence->action, "off") == 0;
    } else if (is_fence_delay(core, delay) &&
               (is_busy || !mu_instant_is_due(delay->end, core->now))) {
        /* The deadline does not include an attempt that has taken the device during the delay. */
        if (mu_instant_is_due(delay->end, core->now) &&
            mu_state_level(&core->state) >= MU_FEATURE_DEFERRED_FENCING) {
            deferred_fencing_extend(core, fence->op_id);
        }
    } else if (is_vote_uncertain(core, fence, attempt)) {
        deferred_fencing_extend(core, fence->op_id);
    } else if (!is_busy && mu_execution_is_lease_fresh(core)) {
        delay_discard(agents, fence->op_id);
        return false;
    }
    mu_agents_add_op_id(core, &agents->deferred, fence->op_id);
    return true;
}

void
mu_execution_fence(struct mu_core *core, uint64_t op_id)
{
    struct mu_state_fence *fence = mu_state_get_fence(&core->state, op_id);
    struct mu_agents *agents = &core->execution.local;
    const struct mu_agents_delay *delay = delay_find(agents, op_id);
    const bool is_delayed = delay && is_fence_delay(core, delay);
    const struct mu_state_node *target;
    struct mu_state_fence requested;
    struct mu_fence_attempt attempt;
    struct mu_core_exec *exec;
    struct mu_link_do run;
    bool is_begun;
    bool is_busy;

    if (!fence || (fence->state != MU_FENCE_RUNNING && !is_delayed) ||
        fence->executor_id != core->node_id) {
        return;
    }
    if (is_delayed && is_superseded(&core->state, fence)) {
        delayed_fencing_fail(core, fence, "a later fencing has replaced it");
        return;
    }
    /* The proof of a remote node's lease records a reboot, whatever was requested. */
    requested = *fence;
    requested.action = is_delayed && delay->is_off ? "off" : fence->action;
    if (!mu_fence_describe(&core->state, &requested, &core->scratch, &attempt)) {
        if (is_delayed) {
            delayed_fencing_fail(core, fence, "the device has changed during the fence delay");
        }
        return;
    }
    if (attempt.is_lease && !(attempt.is_sbd && mu_revocation_is_left_to_sbd(core))) {
        fail_if_unarmed_remote(core, fence);
        return; /* See revocation.h. */
    }
    is_busy = is_device_busy(core, fence, attempt.device, &is_begun);
    if (is_begun) {
        return; /* It was said again while it waited. */
    }
    if (fencing_defer(core, fence, &attempt, is_busy)) {
        return;
    }
    target = mu_state_find_node(&core->state, fence->target_id);
    exec = mu_agents_add_exec(
        core, agents, MU_CORE_EXEC_FENCE,
        (struct mu_op){device_id_of(core, fence, attempt.device), attempt.action, 0});
    exec->op_id = op_id;
    exec->attempt = fence->attempt;
    run = mu_agents_prepare_request(core, agents, exec, attempt.device);
    run.request.timeout_ms = attempt.timeout_ms;
    run.request.target = target->name;
    run.request.target_port = attempt.port;
    run.request.is_return = attempt.is_return;
    mu_agents_start_operation(core, agents, &run);
}

void
mu_execution_cancel(struct mu_core *core, uint32_t node_id, uint64_t op_id)
{
    struct mu_agents *agents = mu_agents_find_for_node(core, node_id);

    agents = agents ? agents : &core->execution.local;
    for (size_t i = 0; i < agents->execs.count; i++) {
        struct mu_core_exec *exec = &agents->execs.items[i];

        if (exec->exec_id != 0 && exec->op_id == op_id) {
            mu_agents_kill_operation(core, agents, exec->exec_id);
            exec->op_id = 0;
        }
    }
}

void
mu_execution_run_unplanned(struct mu_core *core, const char *resource, const char *op_name)
{
    struct mu_agents *agents = &core->execution.local;
    struct mu_core_exec *exec =
        mu_agents_add_exec(core, agents, MU_CORE_EXEC_END, (struct mu_op){resource, op_name, 0});
    const struct mu_link_do run = mu_agents_prepare_request(
        core, agents, exec, mu_state_find_primitive(core->state.config, resource));

    mu_agents_start_operation(core, agents, &run);
}

static void
probe_for_stop_result(struct mu_core *core, const struct mu_core_exec *exec,
                      const struct mu_exec_result *event)
{
    const struct mu_pending_op *flight = mu_state_find_pending_op(&core->state, exec->op_id);
    struct mu_exec_result stopped = *event;

    if (mu_link_probe_found_inactive(event)) {
        stopped.end = MU_OP_END_EXITED;
        stopped.rc = MU_RC_OK;
        stopped.exit_reason = NULL;
        local_result(core, exec, &stopped);
    } else if (flight && flight->node_id == core->node_id) {
        struct mu_agents *agents = &core->execution.local;

        /* The stop can be deferred, and must not begin with another probe then. */
        if (agents->deferred.count == 0) {
            agents->probed.count = agents->found_running.count = 0;
        }
        mu_agents_add_op_id(core, &agents->probed, flight->op_id);
        if (mu_link_is_running(event)) {
            mu_agents_add_op_id(core, &agents->found_running, flight->op_id);
        }
        launch(core, agents, flight);
    }
}

void
mu_execution_result(struct mu_core *core, const struct mu_exec_result *event)
{
    struct mu_core_exec *found = mu_agents_find_exec(&core->execution.local, event->exec_id);
    struct mu_core_exec exec;

    if (!found) {
        return;
    }
    exec = *found;
    found->exec_id = 0;
    if (mu_outside_check_take_result(core, event) ||
        mu_health_take_result(core, &core->execution.local, &exec, event)) {
        return;
    }
    if (exec.kind == MU_CORE_EXEC_END) {
        mu_fenced_result(core, &exec, event);
    } else if (exec.kind == MU_CORE_EXEC_RECURRING) {
        mu_recurring_handle_result(core, &core->execution.local, &exec, event);
    } else if (exec.op_id != 0 && exec.is_probe_for_stop) {
        probe_for_stop_result(core, &exec, event);
    } else if (exec.op_id != 0 && mu_overtime_is_excused(core, &exec, event)) {
        mu_overtime_extend_timeout(core, &exec, exec.op_id);
        mu_execution_launch(core, exec.op_id);
    } else if (exec.op_id != 0) {
        const struct mu_exec_result result =
            exec.was_found_running ? mu_link_correct_stop_result(event) : *event;

        local_result(core, &exec, &result);
    }
}

/* The configuration might have changed since a former executor started the operation. */
static void
digest_inherit(struct mu_core *core, const struct mu_agents *agents, struct mu_core_exec *exec,
               const struct mu_link_done *done)
{
    uint32_t primitive = mu_state_find_primitive(core->state.config, exec->op.resource);
    struct mu_params params;

    if (exec->is_inherited && !exec->is_masked && exec->params_digest[0] &&
        primitive != MU_CONFIG_NONE) {
        params = mu_agents_resolve_params(core, agents->node_id, primitive, mu_op_from_buffer(&exec->op));
        params.params = done->params;
        params.params_count = done->params_count;
        mu_params_digest(&params, exec->params_digest);
    }
}

bool
mu_execution_done(struct mu_core *core, struct mu_agents *agents, uint64_t exec_id,
                  struct mu_link_done *done)
{
    struct mu_core_exec *found = exec_id != 0 ? mu_agents_find_exec(agents, exec_id) : NULL;
    struct mu_core_exec exec;

    if (!found) {
        return false;
    }
    exec = *found;
    found->exec_id = 0;
    if (mu_health_take_result(core, agents, &exec, &done->result)) {
        return true;
    }
    mu_agents_limit_remote_result(core, agents, &exec, done);
    /* A masked value must not make the configuration look invalid. */
    if (exec.is_masked && is_look(&exec) &&
        (done->result.rc == MU_RC_NOT_CONFIGURED || done->result.rc == MU_RC_INVALID_PARAM)) {
        done->result.rc = MU_RC_NOT_RUNNING;
    }
    if (exec.kind == MU_CORE_EXEC_RECURRING) {
        mu_recurring_handle_result(core, agents, &exec, &done->result);
    } else if (exec.op_id != 0) {
        digest_inherit(core, agents, &exec, done);
        flight_result(core, agents, &exec, done);
    }
    return true;
}

void
mu_execution_disown(struct mu_core *core)
{
    for (size_t i = 0; i < core->execution.local.execs.count; i++) {
        struct mu_core_exec *exec = &core->execution.local.execs.items[i];

        /* A shot that has not been fired yet, or is on its way, was decided by
         * a state that counts no more: the next one decides anew. So it does
         * about looks, which would pile up behind a long start. */
        if (exec->exec_id != 0 &&
            (exec->kind == MU_CORE_EXEC_FENCE || is_look(exec))) {
            mu_core_add(core, MU_EFFECT_KILL)->kill_exec_id = exec->exec_id;
        }
        if (exec->exec_id != 0 && strcmp(exec->op.name, "migrate_to") == 0) {
            mu_execution_note_move(core, exec->op.resource);
        }
        exec->op_id = 0;
    }
    for (size_t i = 0; i < core->execution.moved.count; i++) {
        core->execution.moved.items[i].is_told = false;
    }
    core->execution.local.deferred.count = 0;
    core->execution.local.delays.count = 0;
    core->execution.local.probed.count = 0;
    core->execution.local.found_running.count = 0;
    core->execution.local.unheard.count = 0;
    core->execution.local.arrivals.count = 0;
    core->execution.serial++;
    mu_links_close_all(core);
}

static bool
is_work(const struct mu_core *core, uint64_t op_id)
{
    for (uint32_t i = 0; i < core->state.pending_ops_count; i++) {
        if (core->state.pending_ops[i].op_id == op_id) {
            return mu_work_is_activating_op(&core->state.pending_ops[i]);
        }
    }
    return false;
}

bool
mu_execution_has_waiting_work(const struct mu_core *core)
{
    return MU_ANY(item, core->execution.local.deferred.items, core->execution.local.deferred.count,
                  is_work(core, *item)) ||
           core->execution.local.arrivals.count > 0;
}

void
mu_execution_give_back(struct mu_core *core)
{
    size_t kept = 0;

    for (size_t i = 0; i < core->execution.local.deferred.count; i++) {
        uint64_t op_id = core->execution.local.deferred.items[i];

        if (is_work(core, op_id)) {
            mu_execution_refuse(core, op_id);
        } else {
            core->execution.local.deferred.items[kept++] = op_id;
        }
    }
    core->execution.local.deferred.count = kept;
}

/* Each asks again whether it is still wanted: the target of a fencing may have come back
 * meanwhile, or somebody else have switched it. What is put off again fills the list anew. */
static void
deferred_retry(struct mu_core *core, struct mu_agents *agents)
{
    size_t count = agents->deferred.count;
    const uint64_t *op_ids =
        mu_arena_copy(&core->scratch, agents->deferred.items, count * sizeof(*op_ids));

    agents->deferred.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct mu_pending_op *flight = mu_state_find_pending_op(&core->state, op_ids[i]);

        if (flight && flight->node_id == agents->node_id &&
            !(agents->link && is_running(agents, op_ids[i]))) {
            launch(core, agents, flight);
        }
        if (!agents->link) {
            mu_execution_fence(core, op_ids[i]);
        }
    }
}

void
mu_execution_consider(struct mu_core *core, struct mu_agents *agents)
{
    if (core->execution.is_fenced) {
        mu_health_run_due_checks(core, agents); /* It only releases the waiting starts. */
        return; /* What we run is being ended, not looked after. */
    }
    if (core->phase == MU_CORE_ACTIVE) {
        mu_migration_retry_or_abort(core, agents);
    }
    winner_fencing_defer(core, agents);
    if (agents->deferred.count > 0 && mu_execution_may_begin(core)) {
        deferred_retry(core, agents);
    }
    mu_recurring_run_due_ops(core, agents);
    mu_health_run_due_checks(core, agents);
    mu_overtime_extend_overdue_ops(core, agents);
}

struct mu_instant
mu_execution_deadline(const struct mu_core *core, const struct mu_agents *agents)
{
    struct mu_instant deadline =
        core->execution.is_fenced ? MU_INSTANT_NEVER : mu_recurring_deadline(agents);

    for (size_t i = 0; agents->deferred.count > 0 && i < agents->execs.count; i++) {
        const struct mu_core_exec *exec = &agents->execs.items[i];

        if (is_monitor_of(exec, exec->op.resource) &&
            !mu_instant_is_due(yields_at(core, exec), core->now)) {
            deadline = mu_instant_min(deadline, yields_at(core, exec));
        }
    }
    for (size_t i = 0; i < agents->delays.count; i++) {
        if (!mu_instant_is_due(agents->delays.items[i].end, core->now)) {
            deadline = mu_instant_min(deadline, agents->delays.items[i].end);
        }
    }
    return deadline;
}

/* What came while this daemon was frozen can be out of date: one message starts
 * what a later one finds running elsewhere. Our own word comes behind them all: any,
 * or one that promises no epoch and so changes nothing. */
bool
mu_execution_may_begin(struct mu_core *core)
{
    struct mu_body_promised nothing = {0};

    if (core->lease.is_behind && core->lease.behind_sequence == 0 &&
        core->phase == MU_CORE_ACTIVE) {
        (void)mu_outbox_send(
            core, MU_MSG_PROMISED, MU_LANE_VIEW,
            mu_body_encode(&core->scratch, mu_body_promised, &nothing));
    }
    return mu_execution_is_lease_fresh(core);
}

void
mu_execution_note_move(struct mu_core *core, const char *resource)
{
    if (!move_find(core, resource)) {
        mu_vec_add(&core->boot_arena, &core->execution.moved)->resource =
            mu_arena_strdup(&core->boot_arena, resource);
    }
}

void
mu_execution_boot(struct mu_core *core, const struct mu_event_boot *event)
{
    for (uint32_t i = 0; i < event->moved_count; i++) {
        mu_execution_note_move(core, event->moved[i]);
    }
    /* Numbers of one life must not be taken for those of another. */
    core->execution.next_exec_id = ((event->incarnation & 0xffffff) << 32) + 1;
    core->execution.local.node_id = event->node_id;
    core->execution.serial = 1;
}

void
mu_execution_invalidate(struct mu_core *core)
{
    core->execution.serial++;
}
