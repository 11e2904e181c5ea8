/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Repeats the recurring operations of a node, and reports the results that have changed. */

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "model/address_link.h"
#include "model/names.h"
#include "model/stateless.h"
#include "node/core_private.h"
#include "node/health.h"
#include "replica/evidence.h"
#include "replica/runner.h"
#include "replica/safety.h"

static const int64_t REPORT_MS = 2000;
static const int64_t REST_MS = 10000;
static const int64_t EXPEDITED_RETRY_MS = 100;

int64_t
mu_recurring_next_delay_ms(const struct mu_params *params, int64_t interval_ms, int64_t usual_ms)
{
    if (!params->has_origin) {
        return usual_ms;
    }
    return params->start_delay_ms < interval_ms / 2 ? params->start_delay_ms + interval_ms
                                                    : params->start_delay_ms;
}

static struct mu_core_recurring *
recurring_find(struct mu_agents *agents, struct mu_op op)
{
    return MU_FIND(recurring, agents->recurring.items, agents->recurring.count,
                   recurring->op.resource[0] && mu_op_equal(mu_op_from_buffer(&recurring->op), op));
}

static const struct mu_state_history *
history_row_find(const struct mu_core *core, uint32_t node_id, struct mu_op op)
{
    const struct mu_state_history key = {.node_id = node_id, .op = op, .slot = MU_SLOT_RECURRING};

    return mu_state_find_history(&core->state, &key);
}

/* A result does not count while its instance is being changed. An instance that is being notified
 * can answer strangely, but it does run. */
static bool
is_result_relevant(const struct mu_core *core, const struct mu_pending_op *pending,
                   const struct mu_exec_result *event)
{
    return core->phase == MU_CORE_ACTIVE && event->end != MU_OP_END_CANCELLED &&
           (!pending || (pending->task == MU_TASK_NOTIFY && event->end == MU_OP_END_EXITED &&
                         event->rc == MU_RC_NOT_RUNNING));
}

void
mu_recurring_report(struct mu_core *core, struct mu_agents *agents,
                    const struct mu_state_history *row, const struct mu_exec_result *result)
{
    struct mu_core_recurring *recurring = recurring_find(agents, row->op);
    struct mu_body_recurring report = {.op = row->op,
                                       .result = mu_agents_make_result(core, result),
                                       .node_id = agents->link ? agents->node_id : 0};

    if (!recurring || (recurring->reported.ms != 0 && recurring->reported_call_id == row->call_id &&
                       core->now.ms - recurring->reported.ms < REPORT_MS)) {
        return;
    }
    recurring->reported = core->now;
    recurring->reported_call_id = row->call_id;
    (void)mu_outbox_send(core, MU_MSG_RECURRING, MU_LANE_RESULT,
                         mu_body_encode(&core->scratch, mu_body_recurring, &report));
}

bool
mu_recurring_stop_stateless(struct mu_core *core, const char *resource)
{
    const uint32_t primitive = mu_state_find_primitive(core->state.config, resource);
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);
    struct mu_agents *agents = &core->execution.local;
    struct mu_link_do run;

    if (!self || !mu_stateless_applies(core->state.config, primitive, core->wall_ms) ||
        !mu_safety_is_managed(&core->state, resource) ||
        mu_safety_is_said_of(&core->state, self, "maintenance")) {
        return false;
    }
    run = mu_agents_prepare_request(
        core, agents,
        mu_agents_add_exec(core, agents, MU_CORE_EXEC_FLIGHT, (struct mu_op){resource, "stop", 0}),
        primitive);
    mu_agents_start_operation(core, agents, &run);
    return true;
}

/* Without Corosync this node gets no plan, and nothing fences it for a stateless address. The
 * monitor's report of a duplicate shows that another node has taken the address over. */
static void
duplicate_address_release(struct mu_core *core, const char *resource)
{
    const uint32_t primitive = mu_state_find_primitive(core->state.config, resource);

    if (primitive != MU_CONFIG_NONE &&
        mu_address_link_classify(core->state.config, primitive) == MU_ADDRESS_FOLLOWING &&
        mu_recurring_stop_stateless(core, resource)) {
        mu_core_trace(
            core, MU_TRACE_WARNING, MU_TOPIC_SELF,
            "stopping resource \"%s\": Corosync is down, and another host has the address",
            resource);
    }
}

void
mu_recurring_handle_result(struct mu_core *core, struct mu_agents *agents,
                           const struct mu_core_exec *exec, const struct mu_exec_result *event)
{
    struct mu_core_recurring *recurring = recurring_find(agents, mu_op_from_buffer(&exec->op));
    const struct mu_state_history *row =
        history_row_find(core, agents->node_id, mu_op_from_buffer(&exec->op));
    bool is_ok = event->end == MU_OP_END_EXITED;
    struct mu_exec_result result;

    if (!recurring || recurring->exec_id != exec->exec_id) {
        return; /* Cancelled meanwhile. */
    }
    recurring->exec_id = 0;
    if (core->phase == MU_CORE_OFFLINE && !agents->link && is_ok && event->rc == MU_RC_DEGRADED) {
        duplicate_address_release(core, exec->op.resource);
    }
    /* The monitor was not permitted to restore the address, so it runs again with a lease. */
    if (recurring->lacked_lease && is_ok && event->rc == MU_RC_NOT_RUNNING && row &&
        row->rc != MU_RC_NOT_RUNNING) {
        recurring->is_expedited = true;
        recurring->due = core->now;
        mu_links_wake(core, agents->link);
        return;
    }
    if (!row ||
        !is_result_relevant(core, mu_agents_find_pending(core, agents, exec->op.resource), event)) {
        return;
    }
    if (!recurring->is_expedited) {
        mu_health_note_monitor(core, agents, exec->op.resource);
    }
    result = mu_health_apply_verdict(agents, row, event);
    is_ok = result.end == MU_OP_END_EXITED;
    if (is_ok != (row->status == MU_OP_STATUS_DONE) || (is_ok && result.rc != row->rc)) {
        mu_recurring_report(core, agents, row, &result);
    } else if (recurring->is_expedited) {
        recurring->due = core->now;
        mu_links_wake(core, agents->link);
    }
}

/* Cold processor caches are much of the cost of a launch. Monitors that are due within one second
 * therefore run together at its start, if they are rare, or as short as those of ocf:muster:ip. */
static struct mu_instant
batch_time_find(const struct mu_core *core, uint32_t primitive, int64_t interval_ms,
                struct mu_instant due)
{
    enum { BATCH_MS = 1000, RARE_MS = 10 * BATCH_MS };

    if (interval_ms > BATCH_MS && interval_ms % BATCH_MS == 0 &&
        (interval_ms >= RARE_MS ||
         mu_address_link_classify(core->state.config, primitive) == MU_ADDRESS_FOLLOWING)) {
        due.ms -= due.ms % BATCH_MS;
    }
    return due;
}

/* The plan has asked for the first run. The others are spread, so that a hundred resources, or one
 * resource on a hundred nodes, are not monitored at once. */
static void
recurring_add(struct mu_core *core, struct mu_agents *agents, const struct mu_state_history *row)
{
    struct mu_core_recurring *recurring = NULL;
    int64_t half_ms = row->op.interval_ms / 2;
    struct mu_params params = {.has_origin = false};
    uint32_t primitive;
    uint64_t spread;

    for (size_t i = 0; i < agents->recurring.count && !recurring; i++) {
        if (!agents->recurring.items[i].op.resource[0]) {
            recurring = &agents->recurring.items[i];
        }
    }
    if (!recurring) {
        recurring = mu_vec_add(&core->execution.arena, &agents->recurring);
    }
    *recurring = (struct mu_core_recurring){0};
    mu_op_copy_to_buffer(&recurring->op, row->op);
    spread = mu_digest_of(row->op.resource, strlen(row->op.resource)).low ^
             (agents->link ? agents->node_id : 0);
    primitive = mu_state_find_primitive(core->state.config, row->op.resource);
    if (primitive != MU_CONFIG_NONE) {
        params = mu_agents_resolve_params(core, agents->node_id, primitive, row->op);
    }
    recurring->due = mu_instant_after(
        core->now,
        mu_recurring_next_delay_ms(&params, row->op.interval_ms,
                                   half_ms + (int64_t)(spread % (uint64_t)(half_ms + 1))));
    if (primitive != MU_CONFIG_NONE && !params.has_origin) {
        recurring->due = batch_time_find(core, primitive, row->op.interval_ms, recurring->due);
    }
}

/* Brings the list in line with the history. A connection is monitored by its link. */
static void
monitors_refresh(struct mu_core *core, struct mu_agents *agents)
{
    const struct mu_state_node_history *history =
        mu_state_node_history(&core->state, agents->node_id);
    bool *is_listed = mu_arena_new(&core->scratch, bool, history->count + 1);

    agents->serial = core->execution.serial;
    for (size_t i = 0; i < agents->recurring.count; i++) {
        struct mu_core_recurring *recurring = &agents->recurring.items[i];
        const struct mu_state_history *row =
            recurring->op.resource[0]
                ? history_row_find(core, agents->node_id, mu_op_from_buffer(&recurring->op))
                : NULL;

        if (row) {
            is_listed[row - history->rows] = true;
        } else {
            recurring->op.resource[0] = '\0';
        }
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_RECURRING && !is_listed[i] &&
            !mu_config_is_connection(row->agent.provider, row->agent.type)) {
            recurring_add(core, agents, row);
        }
    }
}

static bool
is_cancel_planned(const struct mu_core *core, uint32_t node_id, struct mu_op op)
{
    return MU_ANY(action, core->state.actions, core->state.actions_count,
                  action->task == MU_TASK_CANCEL && action->node_id == node_id &&
                      mu_op_equal(action->op, op));
}

/* A change of role does not wait for one more monitor of the former role, unless the change does
 * not come: a notification might be hanging. */
static bool
is_paused_for_role_change(const struct mu_core *core, uint32_t node_id,
                          struct mu_core_recurring *recurring)
{
    if (!is_cancel_planned(core, node_id, mu_op_from_buffer(&recurring->op))) {
        recurring->rests_until = (struct mu_instant){.ms = 0};
        return false;
    }
    if (recurring->rests_until.ms == 0) {
        recurring->rests_until = mu_instant_after(core->now, REST_MS);
    }
    return !mu_instant_is_due(recurring->rests_until, core->now);
}

/* An instance whose notification hangs might have died of it, so it is monitored again after half
 * of the timeout. */
static bool
is_monitor_suspended(const struct mu_core *core, const struct mu_agents *agents,
                     const struct mu_pending_op *pending)
{
    return pending && (pending->task != MU_TASK_NOTIFY ||
                       mu_agents_has_op_id(&agents->deferred, pending->op_id) ||
                       mu_runner_age_ms(&core->state, pending) < pending->timeout_ms / 2);
}

/* The plan cancels the monitor of a former role later; until then it would only fail. */
static bool
is_of_former_role(const struct mu_core *core, uint32_t node_id, struct mu_op op)
{
    const struct mu_state_history *row = history_row_find(core, node_id, op);
    const struct mu_state_history *last =
        mu_evidence_find_last_op(&core->state, node_id, op.resource);
    enum mu_op_task task = last ? mu_names_op_task(last->op.name) : MU_OP_TASK_OTHER;
    bool is_for_promoted = row && row->expected_rc == MU_RC_PROMOTED;

    return row && last && last->status == MU_OP_STATUS_DONE && last->rc == 0 &&
           (is_for_promoted ? task == MU_OP_TASK_DEMOTE : task == MU_OP_TASK_PROMOTE);
}

bool
mu_recurring_is_current(const struct mu_core *core, uint32_t node_id, struct mu_op op)
{
    return !is_of_former_role(core, node_id, op) &&
           (core->state.removed_count == 0 ||
            !mu_evidence_runs_former_agent(&core->state, node_id, op.resource));
}

/* Until a node has joined, its history is that of an earlier daemon. */
static bool
has_joined(const struct mu_core *core, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, node_id);

    return node && (node->state == MU_NODE_STATE_ACTIVE || node->state == MU_NODE_STATE_LEAVING);
}

/* The monitor of ocf:muster:ip adds a removed address again. That is a start without a plan, so it
 * needs a current state in which a start would be released. A failure is left to the scheduler. */
static bool
may_restore_address(const struct mu_core *core, uint32_t node_id, struct mu_op op)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_history *row = history_row_find(core, node_id, op);
    const struct mu_state_action start = {.task = MU_TASK_START,
                                          .op.resource = op.resource,
                                          .agent.class_name = "ocf",
                                          .node_id = node_id};
    struct mu_errbuf err;

    return mu_execution_is_lease_fresh(core) && row && row->expected_rc == MU_RC_OK &&
           row->rc != MU_RC_NOT_RUNNING && mu_safety_is_managed(state, op.resource) &&
           mu_safety_may_release(state, &start, &err) &&
           !mu_safety_is_said_of(state, mu_state_find_node(state, node_id), "maintenance");
}

static void
recurring_run(struct mu_core *core, struct mu_agents *agents, struct mu_core_recurring *recurring)
{
    const struct mu_op op = mu_op_from_buffer(&recurring->op);
    const struct mu_pending_op *pending = mu_agents_find_pending(core, agents, op.resource);
    uint32_t primitive = mu_state_find_primitive(core->state.config, op.resource);
    const struct mu_pair *planned = NULL;
    uint32_t planned_count = 0;
    struct mu_core_exec *exec;
    struct mu_link_do run;
    bool needs_lease;
    bool is_address;
    bool is_cached;

    /* A notification or a planned monitor only postpones the reaction to a change. */
    recurring->due = mu_instant_after(
        core->now, recurring->is_expedited && pending &&
                           (pending->task == MU_TASK_NOTIFY || pending->task == MU_TASK_MONITOR)
                       ? EXPEDITED_RETRY_MS
                       : op.interval_ms);
    if (is_paused_for_role_change(core, agents->node_id, recurring) || recurring->exec_id != 0 ||
        is_monitor_suspended(core, agents, pending) || primitive == MU_CONFIG_NONE ||
        !mu_recurring_is_current(core, agents->node_id, op)) {
        return;
    }
    if (core->state.omission.current == MU_OMISSION_DETAILS) {
        return; /* Without its timeout and some parameters, it could fail on a healthy resource. */
    }
    is_cached = !agents->link && mu_param_cache_get(core, op, &planned, &planned_count);
    if (!is_cached && !has_joined(core, agents->node_id)) {
        return; /* With fewer meta attributes, its agent might find a fault where none is. */
    }
    is_address = mu_address_link_classify(core->state.config, primitive) == MU_ADDRESS_FOLLOWING;
    needs_lease = is_address && core->phase != MU_CORE_OFFLINE;
    /* On an idle node, a fresh lease costs a multicast, so a routine monitor runs without one. */
    if (needs_lease && recurring->is_expedited && !mu_execution_may_begin(core)) {
        /* A network restart also interrupts Corosync, and the monitor could only fail now. */
        recurring->due = mu_instant_after(core->now, EXPEDITED_RETRY_MS);
        return;
    }
    exec = mu_agents_add_exec(core, agents, MU_CORE_EXEC_RECURRING, op);
    recurring->exec_id = exec->exec_id;
    recurring->lacked_lease = needs_lease && !mu_execution_is_lease_fresh(core);
    recurring->is_expedited = false;
    recurring->is_to_choose = false;
    run = mu_agents_prepare_request(core, agents, exec, primitive);
    recurring->due = mu_instant_after(core->now, exec->again_ms);
    if (exec->again_ms == op.interval_ms) {
        recurring->due = batch_time_find(core, primitive, op.interval_ms, recurring->due);
    }
    mu_assert(run.request.timeout_ms >= 0);
    run.request.is_beside = pending != NULL;
    if (is_address && may_restore_address(core, agents->node_id, op)) {
        mu_agents_add_meta(core, &run, &(struct mu_pair){"may-restore-address", "true"}, 1);
    }
    if (is_cached) {
        mu_agents_add_meta(core, &run, planned, planned_count);
    }
    mu_agents_start_operation(core, agents, &run);
}

void
mu_recurring_run_due_ops(struct mu_core *core, struct mu_agents *agents)
{
    if (agents->serial != core->execution.serial) {
        monitors_refresh(core, agents);
        mu_health_refresh(core, agents);
    }
    for (size_t i = 0; i < agents->recurring.count; i++) {
        struct mu_core_recurring *recurring = &agents->recurring.items[i];

        if (mu_no_primary_is_monitor_due(core, agents, recurring)) {
            recurring->is_to_choose = false;
            recurring->due = core->now;
        }
        if (recurring->op.resource[0] && mu_instant_is_due(recurring->due, core->now)) {
            recurring_run(core, agents, recurring);
        }
    }
}

void
mu_recurring_expedite_monitors(struct mu_core *core, struct mu_agents *agents, const char *resource)
{
    for (size_t i = 0; i < agents->recurring.count; i++) {
        struct mu_core_recurring *recurring = &agents->recurring.items[i];

        if (strcmp(recurring->op.resource, resource) == 0 &&
            strcmp(recurring->op.name, "monitor") == 0) {
            /* One that runs might have started before the change. */
            recurring->is_expedited = true;
            recurring->due = core->now;
        }
    }
}

void
mu_recurring_notice_stop(struct mu_core *core, const struct mu_pending_op *op)
{
    const struct mu_state *state = &core->state;
    struct mu_agents *agents = mu_agents_find_for_node(core, core->node_id);

    if (agents && op->node_id != core->node_id &&
        mu_stateless_applies(state->config, mu_state_find_primitive(state->config, op->op.resource),
                             state->wall_ms)) {
        mu_recurring_expedite_monitors(core, agents, op->op.resource);
    }
}

struct mu_instant
mu_recurring_deadline(const struct mu_agents *agents)
{
    struct mu_instant deadline = mu_health_get_deadline(agents);

    for (size_t i = 0; i < agents->recurring.count; i++) {
        if (agents->recurring.items[i].op.resource[0]) {
            deadline = mu_instant_min(deadline, agents->recurring.items[i].due);
        }
    }
    return deadline;
}
