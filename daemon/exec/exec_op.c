/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "daemon/exec/agent_fence.h"
#include "daemon/exec/agent_health.h"
#include "model/advice.h"
#include "model/health_check.h"
#include "model/names.h"
#include "sys/agent_lease.h"
#include "sys/agent.h"
#include "sys/agent_secret.h"
#include "daemon/exec/agent_unit.h"
#include "daemon/exec/exec_private.h"
#include "daemon/exec/exec_replica.h"
#include "daemon/exec/exit_watch.h"
#include "model/status.h"
#include "sys/clock.h"
#include "sys/log.h"

enum { GRACE_MS = 1000 }; /* Between SIGTERM and SIGKILL. */

static enum mu_agent_class class_resolve(const struct mu_exec_op *op);
static void unit_start(struct mu_exec_op *op);
static void on_unit(void *user, const struct mu_agent_systemd_result *result);
static void unit_cancel(struct mu_exec_op *op, enum mu_op_end end);
static bool fence_answer(struct mu_exec_op *op);
static void op_launch(struct mu_exec_op *op);
static int command_make(struct mu_exec_op *op,
                        struct mu_agent_command *ret_command,
                        struct mu_errbuf *err);
static int command_start(struct mu_exec_op *op,
                         const struct mu_agent_command *command);
static void op_refuse(struct mu_exec_op *op, int error, const char *text);
static void op_exited(struct mu_exec_op *op, const struct mu_exec_exit *exit);
static void exit_judge(struct mu_exec_op *op, const struct mu_exec_exit *exit);
static bool op_retry(struct mu_exec_op *op);
static void op_killed(struct mu_exec_op *op, const struct mu_exec_exit *exit);
static void leader_linger(struct mu_exec_op *op);
static void reason_from_streams(struct mu_exec_op *op, int32_t rc);
static void device_register(struct mu_exec *exec, const char *id,
                            bool is_registered);
static bool device_is_registered(const struct mu_exec *exec, const char *id);
static void on_process_exit(void *user, const struct mu_exec_exit *exit);
static void on_linger(void *user, int fd, int events);
static void on_timer(void *user);

void
mu_exec_op_init(struct mu_exec_op *op)
{
    mu_exec_process_init(&op->process, op->exec->config.loop, on_process_exit, op);
}

void
mu_exec_op_run(struct mu_exec_op *op)
{
    struct mu_exec *exec = op->exec;
    static uint64_t counter;

    if (!mu_exec_ocf_ensure_metadata(op)) {
        op->state = MU_EXEC_OP_DELAYED;
        return;
    }
    op->request.timeout_ms = mu_advice_effective_timeout_ms(&op->request, mu_exec_ocf_advised_timeout_ms(op));
    op->started = mu_clock_now();
    op->started_wall_ms = mu_clock_wall_ms();
    op->record.deadline =
        op->request.timeout_ms > 0
            ? mu_instant_after(op->started, op->request.timeout_ms)
            : MU_INSTANT_NEVER;
    mu_loop_timer_init(&op->timer, exec->config.loop, on_timer, op);
    (void)mu_text_format(op->record.marker, sizeof(op->record.marker),
                         "%s.%" PRIu64, exec->marker_prefix, ++counter);
    (void)mu_text_format(op->record.resource, sizeof(op->record.resource), "%s",
                         op->request.op.resource);
    (void)mu_text_format(op->record.op_name, sizeof(op->record.op_name), "%s",
                         op->request.op.name);
    op->request.agent_class = class_resolve(op);
    if (op->request.agent_class == MU_AGENT_SYSTEMD) {
        unit_start(op);
        return;
    }
    if (op->request.agent_class == MU_AGENT_FENCE) {
        if (fence_answer(op) || !mu_exec_fence_choose_first_call(op)) {
            mu_exec_op_report_later(op);
            return;
        }
    }
    op_launch(op);
}

void
mu_exec_op_stop(struct mu_exec_op *op, enum mu_op_end end)
{
    if (op->unit_op) {
        unit_cancel(op, end);
        return;
    }
    mu_loop_timer_disarm(&op->timer);
    op->state = MU_EXEC_OP_ENDING;
    mu_exec_op_result(op, end, 1);
    mu_exec_process_kill(&op->process, mu_health_check_is_request(&op->request) ? 0 : GRACE_MS);
}

int
mu_exec_op_adopt(struct mu_exec_op *op)
{
    int rc;

    mu_loop_timer_init(&op->timer, op->exec->config.loop, on_timer, op);
    op->state = MU_EXEC_OP_RUNNING;
    op->started = mu_clock_now();
    rc = mu_exec_process_adopt(&op->process,
                               &(struct mu_exec_tree){.leader = op->record.pid,
                                                      .start_ticks = op->record.start_ticks,
                                                      .marker = op->record.marker});
    if (rc == 0) {
        mu_loop_timer_arm(&op->timer, op->record.deadline);
    }
    return rc;
}

void
mu_exec_op_close(struct mu_exec_op *op)
{
    mu_exec_process_done(&op->process);
    if (op->unit_op) {
        mu_agent_systemd_cancel(op->unit_op);
        op->unit_op = NULL;
    }
}

void
mu_exec_op_reason(struct mu_exec_op *op, const char *format, ...)
{
    char text[MU_ERRBUF_SIZE];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    mu_exec_output_clean(text, op->reason, sizeof(op->reason));
}

/* A service is whatever manages it on this node. Units need no file of their
 * name: what is no init script either is for systemd to know. */
static enum mu_agent_class
class_resolve(const struct mu_exec_op *op)
{
    const struct mu_exec_request *request = &op->request;
    const struct mu_agent_name script = {.agent_class = MU_AGENT_LSB,
                                         .type = request->type};
    struct mu_errbuf err;
    char *path;

    if (request->agent_class != MU_AGENT_SERVICE) {
        return request->agent_class;
    }
    return mu_agent_unit_exists(request->type) ||
                   (mu_agent_unit_is_systemd_here() &&
                    mu_agent_locate(&op->exec->arena, &op->exec->config.host,
                                    &script, &path, &err) < 0)
               ? MU_AGENT_SYSTEMD
               : MU_AGENT_LSB;
}

/* Nothing is put on record: systemd keeps the job, whatever becomes of us. */
static void
unit_start(struct mu_exec_op *op)
{
    const char *exclusive = mu_pair_find(op->request.meta, op->request.meta_count, "exclusive_unit");

    op->state = MU_EXEC_OP_RUNNING;
    op->unit_op = mu_agent_systemd_start(
        op->exec->systemd,
        &(struct mu_agent_systemd_request){.unit = op->request.type,
                                           .op_name = op->request.op.name,
                                           .resource = op->request.op.resource,
                                           .is_recurring = op->request.op.interval_ms > 0,
                                           .is_exclusive = mu_value_bool(exclusive, false),
                                           .timeout_ms = op->request.timeout_ms,
                                           .is_timeout_open = op->request.is_timeout_open,
                                           .function = on_unit,
                                           .user = op});
    mu_loop_timer_arm(&op->timer, op->record.deadline);
}

static void
on_unit(void *user, const struct mu_agent_systemd_result *result)
{
    struct mu_exec_op *op = user;

    op->unit_op = NULL;
    mu_loop_timer_disarm(&op->timer);
    if (result->reason) {
        mu_exec_op_reason(op, "%s", result->reason);
    }
    mu_exec_op_result(op, result->end, result->rc);
    mu_exec_op_report(op);
}

/* The job goes on; the next one for the unit takes its place. */
static void
unit_cancel(struct mu_exec_op *op, enum mu_op_end end)
{
    mu_loop_timer_disarm(&op->timer);
    mu_agent_systemd_cancel(op->unit_op);
    op->unit_op = NULL;
    mu_exec_op_result(op, end, 1);
    mu_exec_op_report_later(op);
}

/* A lease device has nothing to ask: each node reports the state of its guard by itself. To
 * fence with it is never an operation here. */
static bool
lease_answer(struct mu_exec_op *op)
{
    if (mu_names_is_among(op->request.op.name, "off reboot") ||
        !mu_agent_lease_is_builtin(op->request.type)) {
        return false;
    }
    if (mu_agent_fence_kind(&op->request) == MU_AGENT_FENCE_START) {
        device_register(op->exec, op->request.op.resource, true);
    }
    mu_exec_op_result(op, MU_OP_END_EXITED, 0);
    return true;
}

/* Answers what needs no agent: stop and probe of a fence device. */
static bool
fence_answer(struct mu_exec_op *op)
{
    struct mu_exec *exec = op->exec;

    switch (mu_agent_fence_kind(&op->request)) {
    case MU_AGENT_FENCE_RUN:
    case MU_AGENT_FENCE_START:
        return lease_answer(op);
    case MU_AGENT_FENCE_STOP:
        mu_exec_fence_clear_cache(exec, op->request.op.resource);
        device_register(exec, op->request.op.resource, false);
        mu_exec_op_result(op, MU_OP_END_EXITED, 0);
        return true;
    case MU_AGENT_FENCE_PROBE:
        mu_exec_fence_fetch_metadata(op);
        mu_exec_op_result(op, MU_OP_END_EXITED,
                          device_is_registered(exec, op->request.op.resource) ? 0
                                                                          : 7);
        return true;
    }
    mu_unreachable();
}

static void
op_launch(struct mu_exec_op *op)
{
    struct mu_agent_command command;
    struct mu_errbuf err = {.text = ""};
    int rc = command_make(op, &command, &err);

    op->state = MU_EXEC_OP_RUNNING;
    op->tries_left--;
    if (rc < 0) {
        op_refuse(op, rc, err.text);
    } else {
        rc = command_start(op, &command);
        if (rc < 0) {
            mu_errbuf_set(&err, "%s cannot be run: %s%s", command.path,
                          strerror(-rc),
                          rc == -ENOENT ? " (interpreter not found)" : "");
            op_refuse(op, rc, err.text);
        }
    }
    mu_arena_reset(&op->exec->arena);
}

static int
command_make(struct mu_exec_op *op, struct mu_agent_command *ret_command,
             struct mu_errbuf *err)
{
    struct mu_exec_request request = op->request;
    struct mu_agent_context context = {.arena = &op->exec->arena,
                                       .host = &op->exec->config.host,
                                       .request = &request,
                                       .action = mu_exec_ocf_action_name(op),
                                       .marker = op->record.marker};
    int error;

    if (mu_health_check_is_request(&request)) {
        *ret_command = mu_agent_health_make_command(&context);
        return 0;
    }
    switch (op->request.agent_class) {
    case MU_AGENT_OCF:
        if (mu_exec_replica_prepare(context.arena, op->exec->config.run_folder, &request, err)) {
            return -EIO;
        }
        error = mu_agent_ocf_command(&context, ret_command, err);
        return error ? error
                     : mu_exec_replica_check_runtime(context.arena, &request, ret_command->envp,
                                                     MU_EXEC_OCF_PATH, err);
    case MU_AGENT_LSB:
    case MU_AGENT_SERVICE:
        return mu_agent_lsb_command(&context, ret_command, err);
    case MU_AGENT_FENCE:
        return mu_exec_fence_build_command(op, &context, ret_command, err);
    case MU_AGENT_SYSTEMD:
    case MU_AGENT_OTHER:
        break;
    }
    mu_errbuf_set(err, "agents of this class are not supported");
    return -EINVAL;
}

static int
command_start(struct mu_exec_op *op, const struct mu_agent_command *command)
{
    struct mu_exec *exec = op->exec;
    uint32_t tag = mu_exit_watch_prepare_op(exec->exits, &op->request);
    const struct mu_exec_child_plan plan = {.command = command,
                                            .work_folder =
                                                exec->config.work_folder,
                                            .ops_folder = exec->ops_folder,
                                            .tag = tag,
                                            .record = &op->record};
    int rc = mu_exec_process_start(&op->process, &plan);

    if (rc == 0) {
        mu_loop_timer_arm(&op->timer, op->record.deadline);
    }
    return rc;
}

static void
op_refuse(struct mu_exec_op *op, int error, const char *text)
{
    bool is_missing = error == -ENOENT || error == -EACCES ||
                      error == -ENOEXEC || error == -ENOTDIR ||
                      error == -EINVAL || error == -ELOOP;

    mu_exec_op_reason(op, "%s", text);
    if (is_missing) {
        mu_exec_op_result(op, MU_OP_END_NOT_INSTALLED, 5);
    } else {
        mu_exec_op_result(op, MU_OP_END_ERROR, 1);
    }
    mu_exec_op_report_later(op);
}

static void
on_process_exit(void *user, const struct mu_exec_exit *exit)
{
    struct mu_exec_op *op = user;

    mu_loop_timer_disarm(&op->timer);
    if (exit->is_killed) {
        op_killed(op, exit);
    } else {
        op_exited(op, exit);
    }
}

static void
on_timer(void *user)
{
    struct mu_exec_op *op = user;
    int64_t timeout_ms =
        mu_advice_effective_timeout_ms(&op->request, op->unit_op ? mu_agent_systemd_advice_ms(op->unit_op) : 0);

    if (timeout_ms > op->request.timeout_ms) {
        op->request.timeout_ms = timeout_ms;
        op->record.deadline = mu_instant_after(op->started, timeout_ms);
        mu_loop_timer_arm(&op->timer, op->record.deadline);
        return;
    }
    mu_log_with(mu_health_check_is_request(&op->request) ? MU_TRACE_DEBUG : MU_TRACE_WARNING,
                &(struct mu_log_fields){.resource = op->record.resource,
                                        .operation = op->record.op_name},
                "resource \"%s\": %s operation timed out; killing the agent",
                op->record.resource, op->record.op_name);
    mu_exec_op_stop(op, MU_OP_END_TIMEOUT);
}

/* An operation on a fence device may take several calls of the agent. */
static bool
op_continue(struct mu_exec_op *op)
{
    if (op->request.agent_class != MU_AGENT_FENCE || op->is_recovered ||
        !mu_exec_fence_advance(op)) {
        return false;
    }
    mu_exec_op_close(op);
    op_launch(op);
    return true;
}

/* It has ended. Where it moved something nobody hears from us: successors may have
 * to look for that, too. */
static void
record_settle(const struct mu_exec_op *op)
{
    if (!op->is_recovered || !mu_exec_record_is_move(&op->record)) {
        mu_exec_record_remove(op->exec->ops_folder, op->record.marker);
    }
}

/* The agent has ended by itself. What it left running is a service. */
static void
op_exited(struct mu_exec_op *op, const struct mu_exec_exit *exit)
{
    reason_from_streams(op, exit->status);
    exit_judge(op, exit);
    if (op_retry(op) || op_continue(op)) {
        return;
    }
    if (op->request.agent_class == MU_AGENT_FENCE && !op->is_recovered &&
        mu_agent_fence_kind(&op->request) == MU_AGENT_FENCE_START) {
        device_register(op->exec, op->request.op.resource,
                        op->end == MU_OP_END_EXITED && op->rc == 0);
    }
    mu_exit_watch_note_result(op->exec->exits, &op->request, op->rc, op->started);
    record_settle(op);
    mu_exec_op_report(op);
}

static void
exit_judge(struct mu_exec_op *op, const struct mu_exec_exit *exit)
{
    int32_t rc = exit->status;

    if (exit->signal != 0) {
        mu_exec_op_reason(op, "killed by signal %d (%s)", exit->signal,
                          strsignal(exit->signal));
        mu_exec_op_result(op, MU_OP_END_ERROR, 1);
        return;
    }
    switch (op->request.agent_class) {
    case MU_AGENT_LSB:
    case MU_AGENT_SERVICE:
        rc = mu_agent_lsb_to_ocf_rc(op->request.op.name, rc);
        break;
    case MU_AGENT_FENCE:
        rc = mu_exec_fence_map_exit_code(op, rc);
        break;
    case MU_AGENT_OCF:
    case MU_AGENT_SYSTEMD:
    case MU_AGENT_OTHER:
        break;
    }
    mu_exec_op_result(op, MU_OP_END_EXITED, rc);
}

/* Runs the agent again if it failed and there are tries and time left. */
static bool
op_retry(struct mu_exec_op *op)
{
    if (op->tries_left < 1 || op->rc == 0 || op->rc == 2 ||
        op->end != MU_OP_END_EXITED ||
        mu_instant_is_due(op->record.deadline, mu_clock_now())) {
        return false;
    }
    mu_log_with(MU_TRACE_INFO,
                &(struct mu_log_fields){.resource = op->request.op.resource,
                                        .node = op->request.target,
                                        .operation = op->request.op.name},
                "fence device \"%s\": %s operation failed, retrying: %s",
                op->request.op.resource, op->request.op.name, op->reason);
    mu_exec_op_close(op);
    op->reason[0] = '\0';
    op_launch(op);
    return true;
}

static void
op_killed(struct mu_exec_op *op, const struct mu_exec_exit *exit)
{
    reason_from_streams(op, -1);
    if (exit->is_leader_alive) {
        leader_linger(op);
    }
    if (exit->has_survivors) {
        mu_exec_op_reason(op, "could not be killed: a process is in uninterruptible sleep");
        mu_log(MU_TRACE_ERROR,
               "cannot kill the %s operation of resource \"%s\": a process is in "
               "uninterruptible sleep",
               op->record.op_name, op->record.resource);
    }
    record_settle(op);
    if (op->is_preempted) {
        mu_exec_op_requeue(op);
        return;
    }
    if (!exit->has_survivors && op->end == MU_OP_END_TIMEOUT && op_continue(op)) {
        return;
    }
    mu_exec_op_report(op);
}

/* Leaves a process that cannot be killed to be reaped when it ends. */
static void
leader_linger(struct mu_exec_op *op)
{
    struct mu_exec_linger *linger;

    if (op->is_recovered) {
        return;
    }
    linger = calloc(1, sizeof(*linger));
    mu_assert(linger);
    linger->exec = op->exec;
    linger->pid = op->process.tree.leader;
    linger->pidfd = mu_exec_process_take_pidfd(&op->process);
    linger->next = op->exec->lingers;
    op->exec->lingers = linger;
    if (mu_loop_fd_add(op->exec->config.loop, linger->pidfd, POLLIN, on_linger,
                       linger) < 0) {
        mu_log(MU_TRACE_WARNING,
               "cannot monitor process %d for its exit; the process will "
               "remain a zombie",
               (int)linger->pid);
    }
}

static void
on_linger(void *user, int fd, int events)
{
    struct mu_exec_linger *linger = user;
    struct mu_exec_linger **at = &linger->exec->lingers;

    (void)events;
    mu_loop_fd_remove(linger->exec->config.loop, fd);
    (void)waitpid(linger->pid, NULL, 0);
    (void)close(fd);
    while (*at != linger) {
        at = &(*at)->next;
    }
    *at = linger->next;
    free(linger);
}

/* What agents say reaches status, journal and peers: with the command that
 * failed often comes the password that it was given. */
static void
reason_take(struct mu_exec_op *op, const char *said)
{
    const struct mu_agent_context context = {.arena = &op->exec->arena,
                                             .host = &op->exec->config.host,
                                             .request = &op->request,
                                             .marker = op->record.marker};
    char text[MU_REASON_SIZE_MAX];

    (void)mu_text_format(text, sizeof(text), "%s", said);
    mu_agent_secret_hide(&context, text);
    mu_arena_reset(&op->exec->arena);
    mu_exec_op_reason(op, "%s", text);
}

/* OCF agents mark their reason; who does not, and fails, is taken at the last
 * words. What is no failure of an OCF agent needs none. */
static void
reason_from_streams(struct mu_exec_op *op, int32_t rc)
{
    const struct mu_exec_output *output;

    if (!op->process.streams) {
        return;
    }
    output = &op->process.streams[MU_EXEC_STDERR];
    if (output->reason[0] != '\0') {
        reason_take(op, output->reason);
    } else if (op->request.agent_class != MU_AGENT_OCF ||
               (rc != MU_RC_OK && rc != MU_RC_NOT_RUNNING &&
                rc != MU_RC_PROMOTED)) {
        reason_take(op, output->tail);
    }
}

static void
device_register(struct mu_exec *exec, const char *id, bool is_registered)
{
    char **devices;
    uint32_t at = 0;

    while (at < exec->devices_count && strcmp(exec->devices[at], id) != 0) {
        at++;
    }
    if (!is_registered && at < exec->devices_count) {
        free(exec->devices[at]);
        exec->devices[at] = exec->devices[--exec->devices_count];
    }
    if (is_registered && at == exec->devices_count) {
        devices = reallocarray(exec->devices, at + 1, sizeof(*devices));
        mu_assert(devices);
        exec->devices = devices;
        devices[at] = strdup(id);
        mu_assert(devices[at]);
        exec->devices_count++;
    }
}

static bool
device_is_registered(const struct mu_exec *exec, const char *id)
{
    return MU_ANY(device, exec->devices, exec->devices_count, strcmp(*device, id) == 0);
}
