/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/health.h"

#include <string.h>

#include "base/panic.h"
#include "health/health_policy.h"
#include "model/failure_mark.h"
#include "model/lookup.h"
#include "model/secret.h"
#include "model/status_edit.h"
#include "node/core_private.h"
#include "node/health_remedy.h"
#include "replica/safety.h"

enum {
    PROBE_INTERVAL_MS = 2000, /* While a start waits; not every exit of a process is seen. */
    PAUSE_MS = 1000,          /* Until a check that may not run now is considered again. */
    RESULT_MARGIN_MS = 10000, /* After its timeout, the result of a check is overdue. */
};

/* A start whose agent has succeeded. */
struct waiting_start {
    uint64_t exec_id;  /* 0: none. */
    uint64_t probe_id; /* The running probe, or 0. */
    struct mu_instant probe_due;
    bool has_process_exited;
};

struct mu_core_health {
    char resource[MU_NAME_SIZE_MAX]; /* Empty: the entry is free. */
    int64_t monitor_ms;              /* The interval of the monitor that reports; 0: none. */
    struct mu_digest settings;       /* Of the check that 'policy' is about. */
    struct mu_health_policy policy;
    bool has_worked;          /* A check has passed since the cluster's last operation. */
    bool has_endured;         /* A failure was endured, and no check has passed since. */
    bool has_outlasted_grace; /* The endured failure has lasted for a whole grace period. */
    bool is_restarting; /* The unit has left the active state, and no monitor has seen it since. */
    bool is_hung;       /* A failure is reported as a timeout; see sched/check_move.h. */
    enum mu_health_verdict reported;
    char reason[MU_REASON_SIZE_MAX];
    struct mu_instant due;
    uint64_t check_id; /* The running check, or 0. */
    struct waiting_start start;
    MU_VEC(unsigned char) start_result; /* The encoded RESULT of 'start'. */
};

static struct mu_core_health *
entry_find(const struct mu_agents *agents, const char *resource)
{
    return MU_FIND(entry, agents->health.items, agents->health.count,
                   mu_text_equal(entry->resource, resource));
}

static bool
is_active(const struct mu_core_health *entry)
{
    return entry->monitor_ms > 0 || entry->start.exec_id != 0;
}

static bool
has_check(const struct mu_core *core, const char *resource)
{
    uint32_t primitive = mu_state_find_primitive(core->state.config, resource);

    return core->state.config && primitive != MU_CONFIG_NONE &&
           mu_health_check_is_set(&core->state.config->resources[primitive]) &&
           mu_state_level(&core->state) >= MU_FEATURE_HEALTH_CHECK;
}

static void
check_cancel(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    if (entry->check_id != 0) {
        mu_agents_kill_operation(core, agents, entry->check_id);
    }
    entry->check_id = 0;
}

/* Discards the verdict and the running check. */
static void
verdict_discard(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    check_cancel(core, agents, entry);
    entry->policy.failures = 0;
    entry->policy.verdict = MU_HEALTH_OK;
    entry->due = core->now;
}

static void
grace_restart(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    verdict_discard(core, agents, entry);
    entry->policy =
        (struct mu_health_policy){.since = core->now, .is_starting = entry->start.exec_id != 0};
}

static struct mu_core_health *
entry_ensure(struct mu_core *core, struct mu_agents *agents, const char *resource)
{
    struct mu_core_health *entry = entry_find(agents, resource);

    if (!entry) {
        entry = entry_find(agents, "");
        entry = entry ? entry : mu_vec_add(&core->execution.arena, &agents->health);
        (void)mu_text_format(entry->resource, sizeof(entry->resource), "%s", resource);
    }
    return entry;
}

static void
entry_free(struct mu_core_health *entry)
{
    *entry = (struct mu_core_health){.start_result = entry->start_result};
}

void
mu_health_clear(struct mu_agents *agents)
{
    for (size_t i = 0; i < agents->health.count; i++) {
        entry_free(&agents->health.items[i]);
    }
}

/* Returns the current check. A changed one starts anew, so that a mistake can be corrected before
 * it restarts the service. */
static struct mu_health_check
settings_load(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    const struct mu_config *config = core->state.config;
    struct mu_health_check check = mu_health_check_read(
        config,
        has_check(core, entry->resource) ? mu_state_find_primitive(config, entry->resource)
                                         : MU_CONFIG_NONE,
        core->wall_ms);
    const char *text = check.target
                           ? mu_text_make(&core->scratch, "%s\n%s\n%s\n%s\n%lld %lld", check.target,
                                          check.address, check.ca, check.text,
                                          (long long)check.interval_ms, (long long)check.timeout_ms)
                           : "-";
    struct mu_digest settings = mu_digest_of(text, strlen(text));

    if (!mu_digest_is_equal(settings, entry->settings)) {
        entry->settings = settings;
        grace_restart(core, agents, entry);
    }
    return mu_health_policy_adjust(&entry->policy, check);
}

static const struct mu_state_history *
monitor_find(const struct mu_core *core, const struct mu_agents *agents,
             const struct mu_core_health *entry)
{
    return mu_state_find_history(
        &core->state,
        &(struct mu_state_history){.node_id = agents->node_id,
                                   .op = {entry->resource, "monitor", entry->monitor_ms},
                                   .slot = MU_SLOT_RECURRING});
}

/* ---- Reporting through the monitor ---- */

static int32_t
degraded_rc(const struct mu_state_history *row)
{
    return row->expected_rc == MU_RC_PROMOTED ? MU_RC_DEGRADED_PROMOTED : MU_RC_DEGRADED;
}

static struct mu_exec_result
verdict_to_result(const struct mu_core_health *entry, const struct mu_state_history *row)
{
    const bool is_failed = entry->policy.verdict == MU_HEALTH_FAILED;

    return (struct mu_exec_result){.end = is_failed && entry->is_hung ? MU_OP_END_TIMEOUT
                                                                      : MU_OP_END_EXITED,
                                   .rc = is_failed ? MU_RC_HEALTH_CHECK : degraded_rc(row),
                                   .exit_reason = entry->reason};
}

struct mu_exec_result
mu_health_apply_verdict(const struct mu_agents *agents, const struct mu_state_history *row,
                        const struct mu_exec_result *result)
{
    const struct mu_core_health *entry = entry_find(agents, row->op.resource);

    return entry && entry->policy.verdict != MU_HEALTH_OK &&
                   entry->monitor_ms == row->op.interval_ms &&
                   strcmp(row->op.name, "monitor") == 0 && result->end == MU_OP_END_EXITED &&
                   (result->rc == row->expected_rc || result->rc == degraded_rc(row))
               ? verdict_to_result(entry, row)
               : *result;
}

static void
verdict_withdraw(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    if (entry->reported != MU_HEALTH_OK) {
        entry->reported = MU_HEALTH_OK;
        mu_recurring_expedite_monitors(core, agents, entry->resource);
    }
}

/* The agent's monitor is not awaited: it might hang on the same service. */
static void
verdict_report(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    const struct mu_state_history *row = monitor_find(core, agents, entry);
    struct mu_exec_result result;

    if (entry->policy.verdict == MU_HEALTH_OK) {
        if (entry->policy.failures == 0) {
            verdict_withdraw(core, agents, entry);
        }
        return;
    }
    if (!row || core->phase != MU_CORE_ACTIVE) {
        return;
    }
    result = verdict_to_result(entry, row);
    if (row->status == MU_OP_STATUS_CANCELLED ||
        (row->status == MU_OP_STATUS_DONE &&
         (row->rc == row->expected_rc ||
          (row->rc == degraded_rc(row) &&
           (row->rc != result.rc || entry->reported != entry->policy.verdict))))) {
        mu_recurring_report(core, agents, row, &result);
    }
    entry->reported = entry->policy.verdict;
}

static bool
has_any_check(const struct mu_config *config)
{
    return config && MU_ANY(resource, config->resources, config->resources_count,
                            mu_health_check_is_set(resource));
}

void
mu_health_refresh(struct mu_core *core, struct mu_agents *agents)
{
    const struct mu_config *config = core->state.config;
    const struct mu_state_node_history *history =
        mu_state_node_history(&core->state, agents->node_id);
    bool is_reconfigured = !mu_digest_is_equal(agents->health_config, core->state.config_digest);

    if (is_reconfigured) {
        agents->health_config = core->state.config_digest;
        agents->has_checks = has_any_check(config);
    }
    for (size_t i = 0; i < agents->health.count; i++) {
        agents->health.items[i].monitor_ms = 0;
    }
    for (uint32_t i = 0; agents->has_checks && i < history->count; i++) {
        const struct mu_state_history *row = &history->rows[i];

        if (row->slot == MU_SLOT_RECURRING && row->expected_rc != MU_RC_NOT_RUNNING &&
            strcmp(row->op.name, "monitor") == 0 && has_check(core, row->op.resource) &&
            mu_recurring_is_current(core, agents->node_id, row->op)) {
            struct mu_core_health *entry = entry_ensure(core, agents, row->op.resource);

            if (entry->monitor_ms == 0 || row->op.interval_ms < entry->monitor_ms) {
                entry->monitor_ms = row->op.interval_ms;
            }
        }
    }
    for (size_t i = 0; i < agents->health.count; i++) {
        struct mu_core_health *entry = &agents->health.items[i];

        if (is_active(entry) && is_reconfigured) {
            (void)settings_load(core, agents, entry);
        } else if (!is_active(entry) && entry->resource[0]) {
            verdict_discard(core, agents, entry);
            verdict_withdraw(core, agents, entry);
            /* Without a monitor, as in maintenance, no grace period passes. */
            if (!(entry->policy.has_passed || entry->has_endured) ||
                !has_check(core, entry->resource)) {
                entry_free(entry);
            }
        }
    }
}

/* ---- Starts ---- */

bool
mu_health_defer_result(struct mu_core *core, struct mu_agents *agents,
                       const struct mu_core_exec *exec, struct mu_body_result *body)
{
    struct mu_core_health *entry;
    struct mu_core_exec *waiting;
    struct mu_span bytes;

    if (exec->kind != MU_CORE_EXEC_FLIGHT || exec->op.interval_ms > 0 ||
        !has_check(core, exec->op.resource) || mu_names_is_among(exec->op.name, "monitor notify")) {
        return false;
    }
    entry = entry_ensure(core, agents, exec->op.resource);
    entry->has_worked = false;
    entry->has_endured = false;
    entry->is_restarting = false;
    if (strcmp(exec->op.name, "start") != 0 || body->result.end != MU_OP_END_EXITED ||
        (body->result.rc != MU_RC_OK && body->result.rc != MU_RC_DEGRADED)) {
        grace_restart(core, agents, entry);
        return false;
    }
    /* A new id, because the agent runner has finished with the former one. */
    waiting = mu_agents_add_exec(core, agents, exec->kind, mu_op_from_buffer(&exec->op));
    waiting->op_id = exec->op_id;
    waiting->began = exec->began;
    waiting->timeout_ms = exec->is_inherited ? 0 : exec->timeout_ms;
    entry->start = (struct waiting_start){
        .exec_id = waiting->exec_id, .probe_due = mu_instant_after(core->now, PROBE_INTERVAL_MS)};
    bytes = mu_body_encode(&core->scratch, mu_body_result, body);
    entry->start_result.count = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        *mu_vec_add(&core->execution.arena, &entry->start_result) = bytes.data[i];
    }
    grace_restart(core, agents, entry);
    mu_links_wake(core, agents->link);
    return true;
}

/* Reports the waiting start, unless it was cancelled. 'failure' is null for a success. */
static void
start_finish(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry,
             const char *failure)
{
    struct mu_core_exec *exec = mu_agents_find_exec(agents, entry->start.exec_id);
    const struct mu_span bytes = {entry->start_result.items, entry->start_result.count};
    struct mu_body_result body = {0};

    if (exec && exec->op_id != 0) {
        bool is_valid = mu_body_decode(&core->scratch, bytes, mu_body_result, &body);

        mu_assert(is_valid);
        body.result.exec_ms += core->now.ms - entry->policy.since.ms;
        body.result.wall_ms = core->wall_ms;
        if (failure) {
            body.result.rc = MU_RC_HEALTH_CHECK;
            body.result.reason = failure;
        }
        mu_execution_report(core, &body);
    }
    if (exec) {
        exec->exec_id = 0;
    }
    entry->start = (struct waiting_start){0};
    entry->policy.is_starting = false;
    verdict_discard(core, agents, entry);
}

static void
probe_launch(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry,
             const struct mu_pending_op *pending)
{
    /* As a recurring operation, it yields to the next planned one. */
    struct mu_core_exec *exec = mu_agents_add_exec(core, agents, MU_CORE_EXEC_RECURRING,
                                                   (struct mu_op){entry->resource, "monitor", 0});
    struct mu_link_do run = mu_agents_prepare_request(
        core, agents, exec, mu_state_find_primitive(core->state.config, entry->resource));

    entry->start.probe_id = exec->exec_id;
    entry->start.probe_due = mu_instant_after(core->now, PROBE_INTERVAL_MS);
    mu_agents_add_meta(core, &run, pending->meta, pending->meta_count);
    mu_agents_start_operation(core, agents, &run);
}

/* Without the exit of a process, an error might only mean that the service is not ready. */
static void
probe_evaluate(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry,
               const struct mu_exec_result *result)
{
    entry->start.probe_id = 0;
    if (result->end == MU_OP_END_EXITED && !mu_status_rc_is_running(result->rc) &&
        (result->rc == MU_RC_NOT_RUNNING || entry->start.has_process_exited)) {
        mu_text_clean_to(entry->reason, sizeof(entry->reason),
                         mu_text_make(&core->scratch,
                                      "the service exited before its health check passed%s%s",
                                      result->exit_reason ? ": " : "",
                                      result->exit_reason ? result->exit_reason : ""),
                         MU_TEXT_LINE);
        start_finish(core, agents, entry, entry->reason);
    }
}

/* A stop would otherwise wait for the rest of the grace period. */
static bool
is_stop_requested(const struct mu_core *core, const struct mu_pending_op *start)
{
    const struct mu_config *config = core->state.config;
    uint32_t primitive = mu_state_find_primitive(config, start->op.resource);

    return primitive == MU_CONFIG_NONE ||
           !mu_text_equal_or_null(config->resources[primitive].type, start->agent.type) ||
           MU_ANY(action, core->state.actions, core->state.actions_count,
                  action->task == MU_TASK_STOP && action->node_id == start->node_id &&
                      action->run == MU_RUN_WAITING &&
                      strcmp(action->op.resource, start->op.resource) == 0);
}

/* An administrator who has taken the service over must not fail its start by working on it. */
static bool
is_unmanaged(const struct mu_state *state, const struct mu_pending_op *start)
{
    const struct mu_state_node *node = mu_state_find_node(state, start->node_id);

    return !mu_safety_is_managed(state, start->op.resource) ||
           (node && mu_safety_is_said_of(state, node, "maintenance"));
}

static void
start_consider(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    const struct mu_core_exec *exec = mu_agents_find_exec(agents, entry->start.exec_id);
    const struct mu_pending_op *pending =
        exec && exec->op_id != 0 ? mu_state_find_pending_op(&core->state, exec->op_id) : NULL;

    if (!pending || is_stop_requested(core, pending) || is_unmanaged(&core->state, pending)) {
        start_finish(core, agents, entry, NULL);
    } else if (entry->start.probe_id == 0 && mu_instant_is_due(entry->start.probe_due, core->now)) {
        probe_launch(core, agents, entry, pending);
    }
}

/* ---- Restarts by others ---- */

static bool
is_unit(const struct mu_config *config, const char *resource)
{
    const uint32_t primitive = mu_state_find_primitive(config, resource);

    return primitive != MU_CONFIG_NONE &&
           (config->resources[primitive].agent_class == MU_AGENT_SYSTEMD ||
            config->resources[primitive].agent_class == MU_AGENT_SERVICE);
}

/* The verdict stays until the next check, so that the status is not healthy in between. */
static void
grace_renew(const struct mu_core *core, struct mu_core_health *entry)
{
    entry->policy = (struct mu_health_policy){.since = core->now,
                                              .is_starting = entry->policy.is_starting,
                                              .verdict = entry->policy.verdict};
}

void
mu_health_note_change(struct mu_core *core, struct mu_agents *agents, const char *resource)
{
    struct mu_core_health *entry = entry_find(agents, resource);

    mu_recurring_expedite_monitors(core, agents, resource);
    if (entry && entry->start.exec_id != 0) {
        entry->start.probe_due = core->now;
        entry->start.has_process_exited = true;
    } else if (entry && is_unit(core->state.config, resource)) {
        entry->is_restarting = true;
    }
}

void
mu_health_note_monitor(struct mu_core *core, struct mu_agents *agents, const char *resource)
{
    struct mu_core_health *entry = entry_find(agents, resource);

    if (entry && entry->is_restarting) {
        entry->is_restarting = false;
        /* The former process might have answered the running check. */
        check_cancel(core, agents, entry);
        grace_renew(core, entry);
        mu_links_wake(core, agents->link);
    }
}

/* ---- Checks ---- */

/* A result does not count while an operation changes the instance. */
static bool
is_suspended(const struct mu_core *core, const struct mu_agents *agents,
             const struct mu_core_health *entry)
{
    const struct mu_pending_op *pending = mu_agents_find_pending(core, agents, entry->resource);

    return entry->start.exec_id == 0 && pending && pending->task != MU_TASK_MONITOR;
}

static enum mu_health_stage
stage_get(const struct mu_core_health *entry)
{
    if (entry->policy.is_starting) {
        return MU_HEALTH_STAGE_STARTING;
    }
    if (entry->policy.endurance.outcome != MU_HEALTH_PASS) {
        return MU_HEALTH_STAGE_ENDURING;
    }
    return entry->has_worked ? MU_HEALTH_STAGE_WORKING : MU_HEALTH_STAGE_UNCONFIRMED;
}

static void
result_record(struct mu_core *core, const struct mu_agents *agents, struct mu_core_health *entry,
              const struct mu_health_check *check, const struct mu_exec_result *result)
{
    const struct mu_config *config = core->state.config;
    struct mu_health_policy *policy = &entry->policy;
    struct mu_health_remedies remedies = {0};

    if (entry->is_restarting) {
        grace_renew(core, entry);
    }
    if (result->end != MU_OP_END_EXITED || result->rc != 0) {
        remedies = mu_health_remedy_list(core, agents->node_id, entry->resource, stage_get(entry));
    }
    mu_health_policy_record(policy, check, result, &remedies, core->now);
    entry->has_worked |= policy->has_passed;
    entry->has_endured |= policy->verdict == MU_HEALTH_ENDURED;
    entry->is_hung = policy->outcome == MU_HEALTH_SILENT &&
                     mu_failure_backoff_ms(config, mu_state_find_primitive(config, entry->resource),
                                           core->wall_ms) > 0;
    if (entry->has_endured && policy->outcome == MU_HEALTH_PASS && core->phase == MU_CORE_ACTIVE) {
        entry->has_endured = false;
        /* A pass within the grace period might only end a normal start, and then it does not
         * excuse a node that has used up that period. */
        mu_health_remedy_clear_failures(core, agents->node_id, entry->resource,
                                        entry->has_outlasted_grace);
    }
    entry->has_outlasted_grace =
        entry->has_endured &&
        (entry->has_outlasted_grace || core->now.ms - policy->since.ms >= check->grace_ms);
}

static void
check_evaluate(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry,
               const struct mu_health_check *check, const struct mu_exec_result *result)
{
    const struct mu_health_policy *policy = &entry->policy;

    result_record(core, agents, entry, check, result);
    mu_text_clean_to(entry->reason, sizeof(entry->reason),
                     mu_health_policy_explain(&core->scratch, policy, check, result), MU_TEXT_LINE);
    if (entry->start.exec_id == 0) {
        verdict_report(core, agents, entry);
    } else if (policy->verdict != MU_HEALTH_IN_GRACE) {
        start_finish(core, agents, entry,
                     policy->verdict == MU_HEALTH_FAILED ? entry->reason : NULL);
    }
}

/* Returns why 'check' cannot be sent to a remote node, or null. */
static const char *
remote_obstacle_find(struct mu_core *core, const struct mu_agents *agents, const char *resource,
                     const struct mu_health_check *check)
{
    if (agents->link->version < MU_LINK_VERSION_HEALTH_CHECK) {
        return "muster-remoted on this node is older than release 0.4; upgrade it";
    }
    if (mu_secret_mask(&core->scratch, check->target, MU_SECRET_URL_TOKENS) != check->target &&
        mu_agents_is_forbidden_on_remote(core, agents, resource)) {
        return "the check contains a secret, and the resource may not run on this remote node";
    }
    return NULL;
}

static void
check_launch(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry,
             const struct mu_health_check *check)
{
    const struct mu_state_history *row = monitor_find(core, agents, entry);
    struct mu_link_do run = {
        .request = mu_health_check_make_request(
            &core->scratch, check, entry->resource,
            row && row->expected_rc == MU_RC_PROMOTED ? MU_ROLE_PROMOTED : MU_ROLE_STARTED)};
    struct mu_core_exec *start =
        entry->start.exec_id != 0 ? mu_agents_find_exec(agents, entry->start.exec_id) : NULL;

    if (start) { /* See overtime.c. */
        start->limit_ms =
            core->now.ms - start->began.ms + run.request.timeout_ms + RESULT_MARGIN_MS;
    }
    entry->check_id =
        mu_agents_add_exec(core, agents, MU_CORE_EXEC_HEALTH, run.request.op)->exec_id;
    run.request.exec_id = entry->check_id;
    mu_agents_start_operation(core, agents, &run);
}

static void
check_run(struct mu_core *core, struct mu_agents *agents, struct mu_core_health *entry)
{
    const struct mu_health_check check = settings_load(core, agents, entry);
    struct mu_exec_result refusal = {.end = MU_OP_END_ERROR};

    if (!check.target && entry->start.exec_id != 0) {
        start_finish(core, agents, entry, NULL);
    }
    if (!check.target || is_suspended(core, agents, entry)) {
        entry->due = mu_instant_after(core->now, PAUSE_MS);
        return;
    }
    entry->due = mu_health_policy_schedule(&entry->policy, &check, core->now);
    refusal.exit_reason =
        agents->link ? remote_obstacle_find(core, agents, entry->resource, &check) : NULL;
    if (refusal.exit_reason) {
        check_evaluate(core, agents, entry, &check, &refusal);
    } else {
        check_launch(core, agents, entry, &check);
    }
}

void
mu_health_run_due_checks(struct mu_core *core, struct mu_agents *agents)
{
    for (size_t i = 0; i < agents->health.count; i++) {
        struct mu_core_health *entry = &agents->health.items[i];

        if (entry->start.exec_id != 0) {
            start_consider(core, agents, entry);
        }
        if (is_active(entry) && entry->check_id == 0 && !core->execution.is_fenced &&
            mu_instant_is_due(entry->due, core->now)) {
            check_run(core, agents, entry);
        }
    }
}

bool
mu_health_take_result(struct mu_core *core, struct mu_agents *agents,
                      const struct mu_core_exec *exec, const struct mu_exec_result *result)
{
    struct mu_core_health *entry = entry_find(agents, exec->op.resource);
    struct mu_health_check check;

    if (entry && entry->start.probe_id == exec->exec_id) {
        probe_evaluate(core, agents, entry, result);
        mu_links_wake(core, agents->link);
        return true;
    }
    if (!entry || entry->check_id != exec->exec_id) {
        return exec->kind == MU_CORE_EXEC_HEALTH;
    }
    check = settings_load(core, agents, entry);
    if (entry->check_id != 0) { /* Otherwise the check has just changed. */
        entry->check_id = 0;
        if (result->end != MU_OP_END_CANCELLED && !is_suspended(core, agents, entry)) {
            check_evaluate(core, agents, entry, &check, result);
        }
    }
    mu_links_wake(core, agents->link);
    return true;
}

struct mu_instant
mu_health_get_deadline(const struct mu_agents *agents)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    for (size_t i = 0; i < agents->health.count; i++) {
        const struct mu_core_health *entry = &agents->health.items[i];

        if (is_active(entry) && entry->check_id == 0) {
            deadline = mu_instant_min(deadline, entry->due);
        }
        if (entry->start.exec_id != 0 && entry->start.probe_id == 0) {
            deadline = mu_instant_min(deadline, entry->start.probe_due);
        }
    }
    return deadline;
}
