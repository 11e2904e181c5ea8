/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Results of operations: what they say about a resource, and about the plan. */

#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "model/failcount.h"
#include "model/names.h"
#include "model/status_edit.h"
#include "replica/apply.h"
#include "replica/evidence.h"
#include "replica/fence.h"
#include "replica/runner.h"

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

/* What the operation in 'flight' was, and how it ended. */
static struct mu_status_op
op_make(const struct mu_pending_op *flight, const struct mu_body_result *body)
{
    enum mu_op_status status = status_of(body->result.end);

    return (struct mu_status_op){
        .key.name = flight->op.name,
        .key.interval_ms = flight->op.interval_ms,
        .task = mu_names_op_task(flight->op.name),
        .rc = status == MU_OP_STATUS_NOT_INSTALLED ? MU_RC_NOT_INSTALLED : body->result.rc,
        .expected_rc = flight->expected_rc,
        .status = status};
}

static void
params_write(struct mu_state *state, struct mu_state_history *row,
             const struct mu_body_result *body)
{
    const struct mu_state_parts *parts = &body->parts;

    row->params_digest = mu_state_text(state, body->params_digest);
    row->parts = (struct mu_state_parts){
        .restart_params = mu_state_text(state, parts->restart_params),
        .restart_digest = mu_state_text(state, parts->restart_digest),
        .private_params = mu_state_text(state, parts->private_params),
        .nonprivate_digest =
            mu_state_text(state, parts->nonprivate_digest)};
}

static void
reload_write(struct mu_state *state, const struct mu_pending_op *flight,
             const struct mu_body_result *body)
{
    const struct mu_state_history key = {.node_id = flight->node_id,
                                         .op.resource = flight->op.resource,
                                         .slot = MU_SLOT_LAST,
                                         .op.name = ""};
    struct mu_state_history *found = mu_state_get_history(state, &key);

    if (found) {
        params_write(state, found, body);
    }
}

/* Takes the row's place in the history; see MU_SLOT_LAST and friends. */
static void
row_write(struct mu_apply *apply, const struct mu_pending_op *flight,
          const struct mu_body_result *body, enum mu_slot slot)
{
    struct mu_state *state = apply->state;
    const struct mu_state_history key = {.node_id = flight->node_id,
                                         .op.resource = flight->op.resource,
                                         .slot = slot,
                                         .op.name = flight->op.name,
                                         .op.interval_ms = flight->op.interval_ms,
                                         .agent.class_name = flight->agent.class_name,
                                         .agent.provider = flight->agent.provider,
                                         .agent.type = flight->agent.type};
    struct mu_state_history *row = mu_evidence_put(state, &key);
    const struct mu_status_op op = op_make(flight, body);
    uint32_t primitive =
        mu_state_find_primitive(state->config, flight->op.resource);

    row->agent_class = primitive == MU_CONFIG_NONE
                           ? MU_AGENT_OTHER
                           : state->config->resources[primitive].agent_class;
    row->call_id = state->next_call_id++;
    row->rc = op.rc;
    row->expected_rc = op.expected_rc;
    row->status = op.status;
    row->changed_ms = mu_apply_bound_wall_ms(apply, body->result.wall_ms);
    row->exec_ms = body->result.exec_ms;
    row->exit_reason = mu_state_text(state, body->result.reason);
    params_write(state, row, body);
    if (slot != MU_SLOT_LAST) {
        row->parts = mu_state_no_parts();
    }
    row->migrate_source = flight->migrate_source;
    row->migrate_target = flight->migrate_target;
}

/* The newest of its kind. A resource that was stopped because its node leaves waits
 * for that node, until it is anything but stopped there. */
static void
newest_write(struct mu_apply *apply, const struct mu_pending_op *flight,
             const struct mu_body_result *body, const struct mu_status_mark *mark)
{
    struct mu_state *state = apply->state;

    row_write(apply, flight, body,
              flight->op.interval_ms > 0 ? MU_SLOT_RECURRING : MU_SLOT_LAST);
    if (mark->is_expected && flight->lock_ms > 0) {
        mu_state_put_lock(state, &(struct mu_state_lock){flight->node_id,
                                                         flight->op.resource,
                                                         flight->lock_ms});
    } else if (!mark->may_stay_locked) {
        (void)mu_state_end_locks(state, flight->node_id, flight->op.resource);
    }
}

void
mu_apply_count_failure(struct mu_apply *apply, uint32_t node_id, struct mu_failcount_op op)
{
    const struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(apply->state, node_id);
    const struct mu_failcount_failure failure = {
        .op = op,
        .is_start_fatal =
            !state->config || state->config->options.start_failure_is_fatal,
        .now_ms = state->wall_ms};
    struct mu_pair pairs[2];

    if (!mu_failcount_add(apply->scratch, node->attributes,
                          node->attributes_count, &failure, pairs)) {
        return;
    }
    for (unsigned i = 0; i < 2; i++) {
        (void)mu_state_set_attribute(apply->state, node, pairs[i].name,
                                     pairs[i].value);
    }
}

static void
failure_write(struct mu_apply *apply, const struct mu_pending_op *flight,
              const struct mu_body_result *body)
{
    row_write(apply, flight, body, MU_SLOT_FAILURE);
    mu_apply_count_failure(apply, flight->node_id,
                           (struct mu_failcount_op){flight->op.resource, flight->op.name,
                                                    flight->op.interval_ms});
}

static void
result_trace(struct mu_apply *apply, const struct mu_pending_op *flight,
             const struct mu_body_result *body, bool is_expected)
{
    const struct mu_effect_trace about = {
        .resource = flight->op.resource,
        .node = mu_apply_node_name(apply, flight->node_id),
        .op_name = flight->op.name};
    bool is_monitor = flight->task == MU_TASK_MONITOR;
    bool has_reason = body->result.reason && *body->result.reason;

    if (is_expected) {
        mu_apply_trace(apply, is_monitor ? MU_TRACE_DEBUG : MU_TRACE_INFO,
                       MU_TOPIC_RESULT, &about, "%s of %s on %s: ok in %lld ms",
                       about.op_name, flight->op.resource, about.node,
                       (long long)body->result.exec_ms);
        return;
    }
    if (is_monitor && flight->op.interval_ms == 0 &&
        body->result.end == MU_OP_END_EXITED &&
        (body->result.rc == 0 || body->result.rc == 8)) {
        mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_RESULT, &about,
                       "%s was found running on %s", flight->op.resource,
                       about.node);
        return;
    }
    mu_apply_trace(
        apply, MU_TRACE_WARNING, MU_TOPIC_RESULT, &about,
        "%s of %s on %s failed: %s%s%s", about.op_name, flight->op.resource,
        about.node,
        body->result.end == MU_OP_END_TIMEOUT
            ? "no answer in time"
            : mu_text_make(apply->scratch, "exit code %d", body->result.rc),
        has_reason ? ", " : "", has_reason ? body->result.reason : "");
}

/* Tells whether no operation has shown the resource to be active on the node of 'stop'. A
 * probe that timed out has not, nor has a recurring monitor that found no agent. */
static bool
is_only_suspected(const struct mu_state *state, const struct mu_pending_op *stop)
{
    const struct mu_state_history *last =
        mu_evidence_find_last(state, stop->node_id, stop->op.resource);
    const struct mu_state_history *failure = mu_state_find_history(
        state, &(struct mu_state_history){.node_id = stop->node_id,
                                          .op.resource = stop->op.resource,
                                          .slot = MU_SLOT_FAILURE});

    if (mu_state_level(state) < MU_FEATURE_PRESUMED_STOP) {
        return false;
    }
    if (last && mu_evidence_is_unproven(state, last)) {
        return true;
    }
    if (!last || mu_evidence_hold(state, last) == MU_HOLD_NO) {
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

    if (flight->task != MU_TASK_STOP || op_make(flight, body).rc != MU_RC_NOT_INSTALLED ||
        !is_only_suspected(apply->state, flight)) {
        return body;
    }
    stopped = mu_arena_new(apply->scratch, struct mu_body_result, 1);
    *stopped = *body;
    stopped->result.end = MU_OP_END_EXITED;
    stopped->result.rc = MU_RC_OK;
    return stopped;
}

/* A probe replaces a presumption: the stop that is planned may be needless. */
static bool
replaces_presumption(const struct mu_state *state, const struct mu_pending_op *flight)
{
    const struct mu_state_history *last =
        mu_evidence_find_last(state, flight->node_id, flight->op.resource);

    return last && flight->task == MU_TASK_MONITOR && mu_evidence_is_presumed(state, last);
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
    struct mu_status_op op;
    bool is_news;

    if (!found) {
        mu_fence_result(apply, body);
        return;
    }
    if (body->result.rc == MU_RESULT_NOT_BEGUN) {
        mu_state_remove_pending_op(state, body->op_id);
        mu_apply_touch(apply);
        return;
    }
    flight = *found;
    is_news = replaces_presumption(state, &flight);
    body = presumption_resolve(apply, &flight, body);
    op = op_make(&flight, body);
    mark = mu_status_mark(&op);
    node = mu_state_get_node(state, flight.node_id);
    mu_state_remove_pending_op(state, body->op_id);
    if (node && flight.task != MU_TASK_NOTIFY && flight.op.interval_ms == 0 &&
        mu_apply_moves_doubt(state, node, flight.op.resource)) {
        mu_apply_touch(apply);
    }
    if (mark.is_reload) {
        reload_write(state, &flight, body);
    } else if (mark.is_newest) {
        newest_write(apply, &flight, body, &mark);
    }
    if (node && body->has_moved) {
        mu_apply_move_found(state, node, flight.op.resource);
    }
    if (node && flight.op.interval_ms == 0) {
        mu_apply_moves_end(apply, node, flight.op.resource);
    }
    if (mark.is_failure && node) {
        failure_write(apply, &flight, body);
    }
    if (mark.is_expected && flight.op.interval_ms == 0 && body->result.exec_ms >= 0) {
        mu_state_measure(state, &(struct mu_state_duration){
                                    .name = flight.op.resource,
                                    .task = flight.task,
                                    .node_id = flight.node_id,
                                    .call_id = state->next_call_id - 1,
                                    .newest_ms = body->result.exec_ms});
    }
    result_trace(apply, &flight, body, mark.is_expected);
    mu_runner_end(apply, flight.action, mark.is_expected);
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

    if (is_from_executor(apply, node_id) || mu_state_level(state) < MU_FEATURE_EXECUTOR) {
        mu_apply_result(apply, body);
    }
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
    if (flight.op.interval_ms > 0) {
        row_write(apply, &flight, &nothing, MU_SLOT_RECURRING);
    }
    mu_apply_add(apply, MU_OUTCOME_CANCEL)->op_id = op_id;
}

void
mu_apply_recurring(struct mu_apply *apply, uint32_t node_id,
                   const struct mu_body_recurring *body)
{
    struct mu_state *state = apply->state;
    const struct mu_state_history key = {.node_id = node_id,
                                         .op.resource = body->op.resource,
                                         .slot = MU_SLOT_RECURRING,
                                         .op.name = body->op.name,
                                         .op.interval_ms = body->op.interval_ms};
    const struct mu_state_history *row = mu_state_find_history(state, &key);
    struct mu_pending_op like;
    struct mu_body_result result;
    struct mu_status_mark mark;
    struct mu_status_op op;

    if (!row || !is_from_executor(apply, node_id)) {
        return; /* Cancelled meanwhile. */
    }
    like = (struct mu_pending_op){.node_id = key.node_id,
                                    .op.resource = row->op.resource,
                                    .task = MU_TASK_MONITOR,
                                    .op.name = row->op.name,
                                    .op.interval_ms = key.op.interval_ms,
                                    .expected_rc = row->expected_rc,
                                    .agent.class_name = row->agent.class_name,
                                    .agent.provider = row->agent.provider,
                                    .agent.type = row->agent.type,
                                    .migrate_source = "",
                                    .migrate_target = ""};
    result = (struct mu_body_result){.result.end = body->result.end,
                                     .result.rc = body->result.rc,
                                     .result.exec_ms = body->result.exec_ms,
                                     .result.wall_ms = body->result.wall_ms,
                                     .result.reason = body->result.reason,
                                     .params_digest = row->params_digest};
    op = op_make(&like, &result);
    mark = mu_status_mark(&op);
    row_write(apply, &like, &result, MU_SLOT_RECURRING);
    if (mark.is_failure) {
        failure_write(apply, &like, &result);
    }
    result_trace(apply, &like, &result, mark.is_expected);
    mu_apply_touch(apply);
}
