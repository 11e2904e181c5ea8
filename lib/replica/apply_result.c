/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Results of operations: what they say about a resource, and about the plan. */

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "model/failcount.h"
#include "model/names.h"
#include "model/status_edit.h"
#include "replica/apply_link.h"
#include "replica/drained_role.h"
#include "replica/evidence.h"
#include "replica/failure_record.h"
#include "replica/fence.h"
#include "replica/former_agent.h"
#include "replica/former_params.h"
#include "replica/guest_record.h"
#include "replica/hidden.h"
#include "replica/inactive_set.h"
#include "replica/removed.h"
#include "replica/runner.h"
#include "replica/unproven.h"

static enum mu_op_status
status_of(enum mu_op_end end)
{
    switch (end) {
    case MU_OP_END_EXITED:
        return MU_OP_STATUS_DONE;
    case MU_OP_END_TIMEOUT:
        return MU_OP_STATUS_TIMEOUT;
    case MU_OP_END_NOT_INSTALLED:
        return MU_OP_STATUS_NOT_INSTALLED;
    case MU_OP_END_CANCELLED:
        return MU_OP_STATUS_CANCELLED;
    case MU_OP_END_ERROR:
        return MU_OP_STATUS_ERROR;
    }
    mu_unreachable();
}

static void
entry_set_result(struct mu_state_history *entry, const struct mu_op_result *result)
{
    entry->status = status_of(result->end);
    entry->rc =
        entry->status == MU_OP_STATUS_NOT_INSTALLED ? MU_RC_NOT_INSTALLED : result->rc;
    entry->changed_ms = result->wall_ms;
    entry->exec_ms = result->exec_ms;
    entry->exit_reason = result->reason;
}

/* Returns the history entry for a result. It borrows its strings, and row_write() adds
 * what depends on the state. */
static struct mu_state_history
entry_make(const struct mu_pending_op *pending, const struct mu_body_result *body)
{
    struct mu_state_history entry = {.node_id = pending->node_id,
                                     .op = pending->op,
                                     .agent = pending->agent,
                                     .expected_rc = pending->expected_rc,
                                     .reason_code = body->reason_code,
                                     .params_digest = body->params_digest,
                                     .parts = body->parts,
                                     .migrate_source = pending->migrate_source,
                                     .migrate_target = pending->migrate_target};

    entry_set_result(&entry, &body->result);
    return entry;
}

/* As for a probe, nothing runs where the agent is missing or refuses its parameters. A failure
 * would count as a second instance, and restart the healthy one whenever the monitor is set up. */
static void
stopped_monitor_resolve(const struct mu_state *state, struct mu_state_history *entry)
{
    if ((entry->rc == MU_RC_NOT_INSTALLED ||
         (entry->rc == MU_RC_INVALID_PARAM && entry->status == MU_OP_STATUS_DONE)) &&
        entry->op.interval_ms > 0 && entry->expected_rc == MU_RC_NOT_RUNNING &&
        mu_state_level(state) >= MU_FEATURE_STOPPED_MONITOR) {
        entry->rc = MU_RC_NOT_RUNNING;
        entry->status = MU_OP_STATUS_DONE;
    }
}

static struct mu_status_mark
entry_classify(const struct mu_state_history *entry)
{
    return mu_status_mark(&(struct mu_status_op){.key = entry->op,
                                                 .task = mu_names_op_task(entry->op.name),
                                                 .rc = entry->rc,
                                                 .expected_rc = entry->expected_rc,
                                                 .status = entry->status});
}

static void
params_write(struct mu_state *state, struct mu_state_history *row,
             const struct mu_state_history *entry)
{
    const struct mu_state_parts *parts = &entry->parts;

    row->params_digest = mu_state_text(state, entry->params_digest);
    row->parts = (struct mu_state_parts){
        .restart_params = mu_state_text(state, parts->restart_params),
        .restart_digest = mu_state_text(state, parts->restart_digest),
        .private_params = mu_state_text(state, parts->private_params),
        .nonprivate_digest =
            mu_state_text(state, parts->nonprivate_digest)};
}

static void
reload_write(struct mu_state *state, struct mu_state_history entry)
{
    struct mu_state_history *found;

    entry.slot = MU_SLOT_LAST;
    found = mu_state_get_history(state, &entry);
    if (found) {
        params_write(state, found, &entry);
    }
}

/* Takes the row's place in the history; see MU_SLOT_LAST and friends. */
static void
row_write(struct mu_apply *apply, struct mu_state_history entry, enum mu_slot slot)
{
    struct mu_state *state = apply->state;
    uint32_t primitive = mu_state_find_primitive(state->config, entry.op.resource);
    struct mu_state_history *row;

    entry.slot = slot;
    row = mu_evidence_put_history(state, &entry);
    row->agent_class = primitive == MU_CONFIG_NONE
                           ? MU_AGENT_OTHER
                           : state->config->resources[primitive].agent_class;
    row->call_id = state->next_call_id++;
    row->rc = entry.rc;
    row->expected_rc = entry.expected_rc;
    row->status = entry.status;
    row->changed_ms = mu_apply_bound_wall_ms(apply, entry.changed_ms);
    row->exec_ms = entry.exec_ms;
    mu_reason_set_exit(state, row, entry.reason_code, entry.exit_reason);
    params_write(state, row, &entry);
    if (slot != MU_SLOT_LAST) {
        row->parts = mu_state_no_parts();
    }
    row->migrate_source = entry.migrate_source;
    row->migrate_target = entry.migrate_target;
}

/* No command could end the lock of a removed resource. */
static bool
may_lock(const struct mu_state *state, const char *resource)
{
    return mu_state_level(state) < MU_FEATURE_RULES_0_3 ||
           mu_state_find_primitive(state->config, resource) != MU_CONFIG_NONE;
}

/* The newest of its kind. A resource that was stopped because its node leaves waits
 * for that node, until it is anything but stopped there. */
static void
newest_write(struct mu_apply *apply, const struct mu_pending_op *flight,
             const struct mu_state_history *entry, const struct mu_status_mark *mark)
{
    struct mu_state *state = apply->state;

    if (mu_inactive_set_record(state, entry)) {
        return;
    }
    row_write(apply, *entry, entry->op.interval_ms > 0 ? MU_SLOT_RECURRING : MU_SLOT_LAST);
    if (mark->is_expected && flight->lock_ms > 0 && may_lock(state, flight->op.resource)) {
        mu_state_put_lock(state, &(struct mu_state_lock){flight->node_id,
                                                         flight->op.resource,
                                                         flight->lock_ms});
    } else if (!mark->may_stay_locked) {
        (void)mu_state_end_locks(state, flight->node_id, flight->op.resource);
    }
}

void
mu_apply_count_failure(struct mu_apply *apply, uint32_t node_id, struct mu_op op)
{
    const struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(apply->state, node_id);
    const struct mu_failcount_failure failure = {
        .op = op,
        .is_start_fatal =
            !state->config || state->config->options.start_failure_is_fatal,
        .now_ms = state->wall_ms};
    struct mu_pair pairs[2];

    mu_failure_record_on_failure(apply, node, &op);
    if (!mu_failcount_add(apply->scratch, node->attributes,
                          node->attributes_count, &failure, pairs)) {
        return;
    }
    for (unsigned i = 0; i < 2; i++) {
        (void)mu_state_set_attribute(apply->state, node, pairs[i].name,
                                     pairs[i].value);
    }
}

/* An instance that was only presumed to run has not failed if a monitor does not find it. */
static bool
refutes_presumption(const struct mu_state *state, const struct mu_state_history *entry)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, entry->node_id, entry->op.resource);

    return entry->op.interval_ms > 0 && entry->rc == MU_RC_NOT_RUNNING && last &&
           mu_evidence_is_presumed(state, last) &&
           mu_state_level(state) >= MU_FEATURE_REFUTED_PRESUMPTION;
}

static void
failure_write(struct mu_apply *apply, const struct mu_state_history *entry)
{
    row_write(apply, *entry, MU_SLOT_FAILURE);
    /* A fail count would still ban the node when a probe has ended the block. */
    if (!mu_unproven_find_block(apply->state, entry->node_id, entry->op.resource) &&
        !refutes_presumption(apply->state, entry)) {
        mu_apply_count_failure(apply, entry->node_id, entry->op);
    }
}

static void
result_trace(struct mu_apply *apply, const struct mu_state_history *entry,
             const struct mu_op_result *result, enum mu_task task, bool is_expected)
{
    struct mu_trace about = {.resource = entry->op.resource,
                             .node = mu_apply_node_name(apply, entry->node_id),
                             .op_name = entry->op.name};
    bool is_monitor = task == MU_TASK_MONITOR;
    bool has_reason = result->reason && *result->reason;

    if (is_expected) {
        mu_apply_trace(apply, is_monitor ? MU_TRACE_DEBUG : MU_TRACE_INFO,
                       MU_TOPIC_RESULT, &about,
                       "%s of resource \"%s\" on node "
                       "\"%s\" succeeded in %lld ms",
                       about.op_name, entry->op.resource, about.node,
                       (long long)result->exec_ms);
        return;
    }
    if (is_monitor && entry->op.interval_ms == 0 &&
        result->end == MU_OP_END_EXITED &&
        (result->rc == 0 || result->rc == 8)) {
        mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_RESULT, &about,
                       "probe found resource \"%s\" running on node \"%s\"",
                       entry->op.resource, about.node);
        return;
    }
    about.kind = MU_LOG_OPERATION_FAILED;
    mu_apply_trace(
        apply, MU_TRACE_WARNING, MU_TOPIC_RESULT, &about,
        "%s of resource \"%s\" on node \"%s\" failed: %s%s%s", about.op_name,
        entry->op.resource, about.node,
        result->end == MU_OP_END_TIMEOUT
            ? "timed out"
            : mu_text_make(apply->scratch, "exit code %d (%s)", result->rc, mu_names_rc(result->rc)),
        has_reason ? ", " : "",
        has_reason ? result->reason : "");
}

/* Returns whether the resource was active when 'last' began, whatever the result. A removed clone
 * is also demoted where it is only presumed active. */
static bool
implies_activity(const struct mu_state_history *last)
{
    return mu_names_is_among(last->op.name,
                             "migrate_to migrate_from promote reload reload-agent") ||
           (last->was_promoted && strcmp(last->op.name, "demote") == 0);
}

/* Tells whether no operation has shown the resource to be active on the node of 'stop'. A
 * probe that timed out has not, nor has a recurring monitor that found no agent. */
static bool
is_only_suspected(const struct mu_state *state, const struct mu_pending_op *stop)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, stop->node_id, stop->op.resource);
    const struct mu_state_history *failure = mu_state_find_history(
        state, &(struct mu_state_history){.node_id = stop->node_id,
                                          .op.resource = stop->op.resource,
                                          .slot = MU_SLOT_FAILURE});

    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        return false;
    }
    if (last && mu_evidence_is_activity_unproven(state, last)) {
        return true;
    }
    if (last && implies_activity(last) && mu_state_level(state) >= MU_FEATURE_LOST_AGENT) {
        return false;
    }
    if (!last && !failure && mu_state_level(state) >= MU_FEATURE_KEEP_PRESUMED) {
        return true; /* A cleanup during the stop has removed the failure that caused it. */
    }
    if (!last || mu_evidence_get_activity(state, last) == MU_HOLD_NO) {
        return failure && (failure->rc == MU_RC_NOT_INSTALLED ||
                           failure->status == MU_OP_STATUS_NOT_INSTALLED);
    }
    return strcmp(last->op.name, "monitor") == 0 && last->status == MU_OP_STATUS_TIMEOUT;
}

/* A missing agent answers a presumption as it would have answered a probe: nothing runs
 * there. Returns 'body', or a success in its place. */
static const struct mu_body_result *
presumption_resolve(struct mu_apply *apply, const struct mu_pending_op *flight,
                    const struct mu_body_result *body)
{
    struct mu_body_result *stopped;

    if (flight->task != MU_TASK_STOP ||
        entry_make(flight, body).rc != MU_RC_NOT_INSTALLED ||
        !is_only_suspected(apply->state, flight)) {
        return body;
    }
    stopped = mu_arena_new(apply->scratch, struct mu_body_result, 1);
    *stopped = *body;
    stopped->result.end = MU_OP_END_EXITED;
    stopped->result.rc = MU_RC_OK;
    return stopped;
}

/* During the command of an update, an agent can be half-installed, and its stop would then fail
 * too. The node was empty, except for what a failed stop has left, and is probed again after the
 * command. A probe that waited would delay every recovery. Returns 'body', or "not running" in
 * place of a probe's error. */
static const struct mu_body_result *
update_probe_resolve(struct mu_apply *apply, const struct mu_pending_op *flight,
                     const struct mu_body_result *body)
{
    const struct mu_jobs *jobs = &apply->state->jobs;
    const struct mu_state_node *node = mu_state_find_node(apply->state, flight->node_id);
    const int32_t rc = body->result.rc;
    const bool is_error =
        body->result.end == MU_OP_END_TIMEOUT || body->result.end == MU_OP_END_ERROR ||
        (body->result.end == MU_OP_END_EXITED && rc != MU_RC_NOT_RUNNING &&
         !mu_status_rc_is_running(rc));
    struct mu_body_result *stopped;

    if (!is_error || !node || flight->task != MU_TASK_MONITOR || flight->op.interval_ms > 0 ||
        flight->expected_rc != MU_RC_NOT_RUNNING ||
        mu_state_level(apply->state) < MU_FEATURE_PROCEDURE ||
        mu_unproven_find_block(apply->state, node->id, flight->op.resource) ||
        !MU_ANY(run, jobs->runs, jobs->runs_count,
                run->node_id == node->id && run->life == mu_job_hash_boot_id(node->boot_id) &&
                    mu_update_is_command_job(&jobs->update, run->job))) {
        return body;
    }
    stopped = mu_arena_copy(apply->scratch, body, sizeof(*body));
    stopped->result.end = MU_OP_END_EXITED;
    stopped->result.rc = MU_RC_NOT_RUNNING;
    return stopped;
}

/* A probe replaces a presumption: the stop that is planned may be needless. */
static bool
replaces_presumption(const struct mu_state *state, const struct mu_pending_op *flight)
{
    const struct mu_state_history *last =
        mu_evidence_find_last_op(state, flight->node_id, flight->op.resource);

    return last && flight->task == MU_TASK_MONITOR && mu_evidence_is_presumed(state, last);
}

static void
success_note(struct mu_apply *apply, const struct mu_pending_op *flight, int64_t exec_ms)
{
    if (exec_ms >= 0) {
        mu_state_measure(apply->state,
                         &(struct mu_state_duration){.name = flight->op.resource,
                                                     .task = flight->task,
                                                     .node_id = flight->node_id,
                                                     .call_id = apply->state->next_call_id - 1,
                                                     .newest_ms = exec_ms});
    }
    mu_drained_role_on_op_success(apply, flight);
    mu_failure_record_on_success(apply, flight);
    if (flight->task == MU_TASK_STOP) {
        mu_apply_remote_container_stopped(apply, flight->op.resource);
    } else if (flight->task == MU_TASK_MONITOR) {
        mu_apply_remote_replan_after_probe(apply, flight->op.resource);
    }
}

void
mu_apply_count_crash(struct mu_apply *apply, uint32_t node_id, const char *resource)
{
    struct mu_state_history entry;

    if (mu_guest_record_find_crash(apply->state, node_id, resource, &entry)) {
        failure_write(apply, &entry);
    }
}

/* A resource can be removed during the probe by its new agent, which cannot see what a former
 * agent runs. Each agent gets its own stop instead. */
static bool
is_late_probe(const struct mu_state *state, const struct mu_pending_op *flight)
{
    const struct mu_state_history *last;

    if (state->removed_count == 0 || flight->op.interval_ms > 0 ||
        mu_state_level(state) < MU_FEATURE_LATE_PROBE || !replaces_presumption(state, flight) ||
        mu_state_find_primitive(state->config, flight->op.resource) != MU_CONFIG_NONE) {
        return false;
    }
    last = mu_evidence_find_last_op(state, flight->node_id, flight->op.resource);
    return MU_ANY(one, state->removed, state->removed_count,
                  mu_text_equal(one->resource, flight->op.resource) &&
                      mu_removed_has_agent(one, &last->agent) &&
                      !mu_removed_has_agent(one, &flight->agent));
}

/* The safety check might hold a start for such an instance, and only a new plan releases that. */
static bool
is_former_instance(const struct mu_state *state, const char *resource)
{
    return state->removed_count > 0 && mu_removed_is_unconfigured(state, resource) &&
           mu_state_find_primitive(state->config, resource) != MU_CONFIG_NONE;
}

/* Ends 'flight' if its result is not to be recorded, and returns whether it has. */
static bool
result_discard(struct mu_apply *apply, const struct mu_pending_op *flight,
               const struct mu_op_result *result)
{
    const struct mu_state_node *node = mu_state_find_node(apply->state, flight->node_id);
    const bool is_former_probe = mu_former_agent_is_probe(apply->state, flight);

    if (result->rc == MU_RESULT_NOT_BEGUN) {
        mu_former_agent_abandon_probe(apply->state, flight);
    } else if (mu_hidden_on_result(apply, flight, result)) {
        /* The record was kept or forgotten. */
    } else if (is_former_probe && mu_former_agent_probe_found_inactive(result)) {
        mu_former_agent_on_result(apply, flight, result);
    } else if (!mu_former_params_on_result(apply, flight, result) &&
               !is_late_probe(apply->state, flight)) {
        return false;
    }
    mu_state_remove_pending_op(apply->state, flight->op_id);
    if (result->rc == MU_RESULT_NOT_BEGUN) {
        mu_apply_move_not_begun(apply->state, flight);
    } else if (node && is_former_probe) {
        /* The record of the configured agent stays, so no plan would probe here again. */
        mu_apply_repeat_void_probes(apply, node);
    }
    mu_apply_touch(apply);
    return true;
}

void
mu_apply_result(struct mu_apply *apply, const struct mu_body_result *body)
{
    struct mu_state *state = apply->state;
    const struct mu_pending_op *found =
        mu_state_get_pending_op(state, body->op_id);
    struct mu_pending_op flight;
    struct mu_state_node *node;
    struct mu_status_mark mark;
    struct mu_state_history entry;
    bool is_news;

    if (!found) {
        mu_fence_result(apply, body);
        return;
    }
    flight = *found;
    if (result_discard(apply, &flight, &body->result)) {
        return;
    }
    /* The stop of a connection removes the operations of its node, which shifts the array. */
    if (flight.remote_id != 0 && mu_state_level(state) >= MU_FEATURE_CONNECTION_STOP) {
        found = &flight;
    }
    if (flight.remote_id != 0 && mu_apply_link_result(apply, found, &body->result)) {
        return;
    }
    is_news = replaces_presumption(state, &flight);
    body = update_probe_resolve(apply, &flight, presumption_resolve(apply, &flight, body));
    entry = entry_make(&flight, body);
    stopped_monitor_resolve(state, &entry);
    mu_unproven_on_result(apply, &entry);
    mu_former_agent_before_result(state, &flight);
    mark = entry_classify(&entry);
    node = mu_state_get_node(state, flight.node_id);
    mu_state_remove_pending_op(state, body->op_id);
    if (node && flight.task != MU_TASK_NOTIFY && flight.op.interval_ms == 0 &&
        mu_apply_moves_doubt(state, node, flight.op.resource)) {
        mu_apply_touch(apply);
    }
    if (flight.task == MU_TASK_STOP &&
        (mu_guest_record_has_container_failed(state, flight.node_id, flight.op.resource) ||
         is_former_instance(state, flight.op.resource))) {
        mu_apply_touch(apply);
    }
    if (mark.is_reload) {
        reload_write(state, entry);
    } else if (mark.is_newest) {
        newest_write(apply, &flight, &entry, &mark);
    }
    /* The failure of a discarded probe would keep the scheduler from repeating it. */
    if (node && !mu_apply_move_on_result(apply, node, &flight, body) && mark.is_failure) {
        failure_write(apply, &entry);
    }
    if (mark.is_expected && flight.op.interval_ms == 0) {
        success_note(apply, &flight, body->result.exec_ms);
    }
    result_trace(apply, &entry, &body->result, flight.task, mark.is_expected);
    mu_former_agent_on_result(apply, &flight, &body->result);
    mu_unproven_check_proof(apply, &entry);
    if (is_news && mu_state_level(state) >= MU_FEATURE_NEEDLESS_STOP) {
        mu_apply_touch(apply); /* The plan must not release the stop that waits for this probe. */
    }
    mu_runner_end_op(apply, &flight, mark.is_expected);
    if (is_news || (!mark.is_expected && flight.task != MU_TASK_NOTIFY) ||
        (flight.action == MU_PLAN_NONE && !state->is_plan_dropped)) {
        mu_apply_touch(apply);
    }
}

static bool
is_from_executor(const struct mu_apply *apply, uint32_t node_id)
{
    const struct mu_state_node *executor = mu_state_find_executor(apply->state, node_id);

    return executor && executor->id == apply->sender_id &&
           executor->incarnation == apply->sender_incarnation;
}

void
mu_apply_reported_result(struct mu_apply *apply, const struct mu_body_result *body)
{
    struct mu_state *state = apply->state;
    const struct mu_pending_op *flight = mu_state_get_pending_op(state, body->op_id);
    const struct mu_state_fence *fence = mu_state_get_fence(state, body->op_id);
    uint32_t node_id = flight ? flight->node_id : fence ? fence->executor_id : 0;

    if (fence && mu_fence_is_lease_result(state, body)) {
        if (is_from_executor(apply, apply->sender_id)) {
            mu_fence_lease_result(apply, body);
        }
    } else if (is_from_executor(apply, node_id) || mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        mu_apply_result(apply, body);
    }
}

void
mu_apply_extend(struct mu_apply *apply, const struct mu_body_extend *body)
{
    struct mu_pending_op *pending = mu_state_get_pending_op(apply->state, body->op_id);

    if (pending && mu_state_level(apply->state) >= MU_FEATURE_EXTEND &&
        is_from_executor(apply, pending->node_id)) {
        mu_runner_extend(apply->state, pending);
    }
    mu_fence_extend(apply, body->op_id);
}

void
mu_apply_cut_short(struct mu_apply *apply, uint64_t op_id)
{
    struct mu_state *state = apply->state;
    const struct mu_pending_op *found = mu_state_get_pending_op(state, op_id);
    const struct mu_body_result nothing = {.result.end = MU_OP_END_CANCELLED,
                                           .result.rc = -1,
                                           .result.wall_ms = state->wall_ms,
                                           .result.reason = "",
                                           .params_digest = ""};
    struct mu_pending_op flight;

    mu_assert(found);
    flight = *found;
    mu_state_remove_pending_op(state, op_id);
    mu_former_agent_abandon_probe(state, &flight);
    if (flight.op.interval_ms > 0) {
        row_write(apply, entry_make(&flight, &nothing), MU_SLOT_RECURRING);
    }
    *mu_apply_add(apply, MU_OUTCOME_CANCEL) =
        (struct mu_outcome){.type = MU_OUTCOME_CANCEL, .op_id = op_id, .node_id = flight.node_id};
}

void
mu_apply_recurring(struct mu_apply *apply, uint32_t node_id,
                   const struct mu_body_recurring *body)
{
    const struct mu_state_history *row = mu_state_find_history(
        apply->state, &(struct mu_state_history){
                          .node_id = node_id, .op = body->op, .slot = MU_SLOT_RECURRING});
    struct mu_state_history entry;
    struct mu_status_mark mark;

    if (!row || !is_from_executor(apply, node_id)) {
        return; /* Cancelled meanwhile. */
    }
    entry = *row;
    entry_set_result(&entry, &body->result);
    stopped_monitor_resolve(apply->state, &entry);
    mark = entry_classify(&entry);
    row_write(apply, entry, MU_SLOT_RECURRING);
    if (mark.is_failure) {
        failure_write(apply, &entry);
    }
    result_trace(apply, &entry, &body->result, MU_TASK_MONITOR, mark.is_expected);
    mu_unproven_check_proof(apply, &entry);
    mu_apply_touch(apply);
}
