/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/alerts_private.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/agent.h"
#include "daemon/exec/exec_output.h"
#include "daemon/exec/exec_tree.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    RUNNING_MAX = 64,    /* At a time; more wait for their turn. */
    OF_ALERT_MAX = 16,   /* Of one alert: if it hangs, others go on. */
    KILL_RETRY_MS = 50,  /* Between looks at what does not want to die. */
    KILL_MS_MAX = 5000,  /* Then it is left to the kernel. */
    STREAMS_COUNT = 2,
};

/* One program that runs. */
struct mu_alerts_process {
    struct mu_alerts *alerts;
    struct mu_alerts_process *next;
    struct mu_exec_record record; /* 'resource' is the alert's id. */
    uint64_t number;              /* Of the run. */
    uint64_t test;                /* 0: a real event. */
    char *recipient;              /* On the heap, like 'path'. */
    char *path;
    int pidfd;
    bool is_recovered; /* Not our child. */
    bool is_late;
    struct mu_instant begun;
    struct mu_instant kill_end;
    struct mu_loop_timer timer;
    struct mu_exec_output streams[STREAMS_COUNT]; /* Unless recovered. */
};

/* ---- The end of a program --------------------------------------------------- */

static void
test_tell(struct mu_alerts *alerts, const struct mu_alerts_result *result,
          uint64_t number)
{
    struct mu_alerts_trial *test = &alerts->test;

    if (test->left == 0 || number < test->first || number > test->last) {
        return;
    }
    alerts->config.tested(alerts->config.user, test->id, result);
    if (--test->left == 0) {
        alerts->config.tested(alerts->config.user, test->id, NULL);
    }
}

/* The run is over, whatever came of it. */
static void
run_end(struct mu_alerts *alerts, uint64_t number,
        const struct mu_alerts_result *result)
{
    if (result->fault) {
        mu_log(MU_TRACE_WARNING, "alert %s%s%s: %s: %s", result->alert,
               *result->recipient ? " to " : "", result->recipient, result->path,
               result->fault);
    }
    test_tell(alerts, result, number);
    mu_alert_queue_remove(&alerts->book, number);
    if (alerts->ended_count == alerts->ended_capacity) {
        uint32_t capacity = alerts->ended_capacity * 2 + 16;
        uint64_t *grown =
            reallocarray(alerts->ended, capacity, sizeof(*grown));

        mu_assert(grown);
        alerts->ended = grown;
        alerts->ended_capacity = capacity;
    }
    alerts->ended[alerts->ended_count++] = number;
    mu_alerts_keep_soon(alerts);
}

/* Of one that is in no list any more. */
static void
process_free(struct mu_alerts_process *process)
{
    struct mu_alerts *alerts = process->alerts;

    alerts->processes_count--;
    mu_loop_timer_disarm(&process->timer);
    if (process->pidfd >= 0) {
        mu_loop_fd_remove(alerts->config.loop, process->pidfd);
        (void)close(process->pidfd);
    }
    for (int i = 0; !process->is_recovered && i < STREAMS_COUNT; i++) {
        mu_exec_output_done(&process->streams[i]);
    }
    free(process->recipient);
    free(process->path);
    free(process);
}

static void
process_end(struct mu_alerts_process *process, const char *fault)
{
    struct mu_alerts *alerts = process->alerts;
    struct mu_alerts_process **at = &alerts->processes;
    const struct mu_alerts_result result = {
        .alert = process->record.resource,
        .recipient = process->recipient,
        .path = process->path,
        .fault = fault,
        .ms = mu_clock_now().ms - process->begun.ms};

    run_end(alerts, process->number, &result);
    while (*at != process) {
        at = &(*at)->next;
    }
    *at = process->next;
    process_free(process);
}

static bool
process_is_dead(const struct mu_alerts_process *process)
{
    struct pollfd poll_fd = {.fd = process->pidfd, .events = POLLIN};

    return poll(&poll_fd, 1, 0) == 1;
}

/* How the program of a child has ended; null when well. */
static const char *
fault_make(struct mu_alerts_process *process, const siginfo_t *info,
           char text[MU_REASON_SIZE_MAX + 64])
{
    const char *said = process->streams[1].tail;

    if (info->si_code == CLD_EXITED && info->si_status == 0) {
        return NULL;
    }
    mu_text_format(text, MU_REASON_SIZE_MAX + 64, "%s %d%s%s",
                   info->si_code == CLD_EXITED ? "exit code"
                                               : "ended by signal",
                   info->si_status, *said ? ": " : "", said);
    return text;
}

static void
process_reap(struct mu_alerts_process *process)
{
    siginfo_t info = {.si_code = CLD_EXITED};
    char text[MU_REASON_SIZE_MAX + 64];
    const char *fault = NULL;

    if (!process->is_recovered) {
        (void)waitid(P_PID, (id_t)process->record.pid, &info, WEXITED);
        for (int i = 0; i < STREAMS_COUNT; i++) {
            mu_exec_output_finish(&process->streams[i]);
        }
        fault = fault_make(process, &info, text);
    }
    process_end(process, process->is_late ? "not done in time, killed" : fault);
}

static void
process_kill(struct mu_alerts_process *process)
{
    const struct mu_exec_tree tree = {.leader = process->record.pid,
                                      .start_ticks = process->record.start_ticks,
                                      .marker = process->record.marker};
    struct mu_instant now = mu_clock_now();

    if (!process->is_late) {
        process->is_late = true;
        process->kill_end = mu_instant_after(now, KILL_MS_MAX);
    }
    if (mu_exec_tree_kill(&tree) == 0 && process_is_dead(process)) {
        process_reap(process);
    } else if (mu_instant_is_due(process->kill_end, now)) {
        process_end(process, "not done in time, and could not be killed: a "
                             "process hangs in the kernel");
    } else {
        mu_loop_timer_arm(&process->timer,
                          mu_instant_after(now, KILL_RETRY_MS));
    }
}

static void
on_timer(void *user)
{
    process_kill(user);
}

static void
on_pidfd(void *user, int fd, int events)
{
    struct mu_alerts_process *process = user;

    (void)events;
    if (process->is_late) {
        mu_loop_fd_remove(process->alerts->config.loop, fd);
        process_kill(process); /* Others of its tree may still be there. */
    } else {
        process_reap(process);
    }
}

/* ---- Its beginning ----------------------------------------------------------- */

static struct mu_alerts_process *
process_new(struct mu_alerts *alerts, const struct mu_alert_run *run)
{
    struct mu_alerts_process *process = calloc(1, sizeof(*process));

    mu_assert(process);
    process->alerts = alerts;
    process->number = run->number;
    process->pidfd = -1;
    process->begun = mu_clock_now();
    process->recipient = strdup(run->recipient);
    process->path = strdup(run->path);
    mu_assert(process->recipient && process->path);
    mu_alerts_marker(run->number, process->record.marker);
    mu_text_format(process->record.resource, sizeof(process->record.resource),
                   "%s", run->alert);
    mu_text_format(process->record.op_name, sizeof(process->record.op_name),
                   "alert");
    process->record.deadline = mu_instant_after(process->begun, run->timeout_ms);
    mu_loop_timer_init(&process->timer, alerts->config.loop, on_timer, process);
    process->next = alerts->processes;
    alerts->processes = process;
    alerts->processes_count++;
    return process;
}

static void
command_make(struct mu_alerts *alerts, const struct mu_alert_run *run,
             const char *marker, struct mu_agent_command *ret_command)
{
    const struct mu_agent_context context = {.arena = &alerts->scratch,
                                             .config = alerts->config.exec,
                                             .marker = marker};
    struct mu_agent_env env;

    mu_agent_env_init(&env, &context, "alert");
    if (alerts->has_user) {
        mu_agent_env_put(&env, "HOME", alerts->home);
        mu_agent_env_put(&env, "USER", alerts->user_name);
        mu_agent_env_put(&env, "LOGNAME", alerts->user_name);
    }
    for (uint32_t i = 0; i < run->env_count; i++) {
        const char *name = run->env[i].name;

        if (*name && !strchr(name, '=') &&
            strcmp(name, MU_AGENT_MARKER_NAME) != 0) {
            mu_agent_env_put(&env, name, run->env[i].value);
        }
    }
    *ret_command = (struct mu_agent_command){
        .path = mu_arena_strdup(&alerts->scratch, run->path),
        .argv = mu_arena_new(&alerts->scratch, char *, 2),
        .envp = mu_agent_env_finish(&env)};
    ret_command->argv[0] = ret_command->path;
}

static int
process_watch(struct mu_alerts_process *process, const struct mu_exec_child *child)
{
    struct mu_loop *loop = process->alerts->config.loop;
    const int fds[STREAMS_COUNT] = {child->stdout_fd, child->stderr_fd};
    int rc = 0;

    process->record.pid = child->pid;
    process->pidfd = child->pidfd;
    rc = mu_exec_tree_start_ticks(child->pid, &process->record.start_ticks);
    for (int i = 0; i < STREAMS_COUNT; i++) {
        int error = mu_exec_output_init(&process->streams[i], loop, fds[i]);

        rc = rc < 0 ? rc : error;
    }
    if (rc == 0) {
        rc = mu_loop_fd_add(loop, process->pidfd, POLLIN, on_pidfd, process);
    }
    mu_loop_timer_arm(&process->timer, process->record.deadline);
    return rc;
}

static void
run_start(struct mu_alerts *alerts, const struct mu_alert_run *run)
{
    struct mu_alerts_process *process = process_new(alerts, run);
    struct mu_agent_command command;
    const struct mu_exec_child_plan plan = {
        .command = &command,
        .work_folder = "/",
        .ops_folder = alerts->folder,
        .record = &process->record,
        .user = alerts->has_user ? &alerts->user : NULL,
        .is_sigpipe_ignored = true};
    struct mu_exec_child child;
    int rc;

    mu_arena_reset(&alerts->scratch);
    command_make(alerts, run, process->record.marker, &command);
    rc = mu_exec_child_start(&plan, &child);
    if (rc < 0) {
        char text[128];

        mu_text_format(text, sizeof(text), "cannot be run: %s", strerror(-rc));
        process->is_recovered = true; /* It has no streams. */
        process_end(process, text);
        return;
    }
    rc = process_watch(process, &child);
    if (rc < 0) {
        /* It runs, and its deadline will look at it. */
        mu_log(MU_TRACE_WARNING, "alert %s: %s", process->record.resource,
               strerror(-rc));
    }
}

/* Whether a run has not begun and its alert may have one more. */
static bool
is_its_turn(const struct mu_alerts *alerts, const struct mu_alert_run *run)
{
    uint32_t count = 0;

    for (const struct mu_alerts_process *one = alerts->processes; one; one = one->next) {
        if (one->number == run->number) {
            return false;
        }
        count += strcmp(one->record.resource, run->alert) == 0;
    }
    return count < OF_ALERT_MAX;
}

void
mu_alerts_start(struct mu_alerts *alerts)
{
    uint32_t i = 0;

    while (i < alerts->book.runs_count &&
           alerts->processes_count < RUNNING_MAX) {
        const struct mu_alert_run *run = &alerts->book.runs[i];
        uint64_t number = run->number;

        if (is_its_turn(alerts, run)) {
            run_start(alerts, run);
        }
        /* One that could not be started is no longer there. */
        i += i < alerts->book.runs_count && alerts->book.runs[i].number == number;
    }
}

/* ---- What a daemon before this one has left ---------------------------------- */

/* Its program may still run; then its deadline holds on. */
static void
run_recover(struct mu_alerts *alerts, const struct mu_alert_run *run,
            const struct mu_exec_record *record)
{
    struct mu_alerts_process *process = process_new(alerts, run);
    int rc = -ESRCH;

    process->is_recovered = true;
    process->record.pid = record->pid;
    process->record.deadline = record->deadline;
    if (mu_exec_tree_is_leader(record->pid, record->marker,
                               &process->record.start_ticks)) {
        rc = mu_exec_child_pidfd(record->pid);
    }
    if (rc >= 0) {
        process->pidfd = rc;
        rc = mu_loop_fd_add(alerts->config.loop, rc, POLLIN, on_pidfd, process);
    }
    if (rc < 0) {
        process_end(process, NULL);
        return;
    }
    mu_loop_timer_arm(&process->timer, process->record.deadline);
}

void
mu_alerts_recover(struct mu_alerts *alerts)
{
    struct mu_exec_record *records = NULL;
    int count = mu_exec_record_load(alerts->folder, &records);

    for (int i = 0; i < count; i++) {
        const struct mu_alert_run *run = NULL;

        for (uint32_t k = 0; k < alerts->book.runs_count && !run; k++) {
            char marker[MU_EXEC_MARKER_SIZE];

            mu_alerts_marker(alerts->book.runs[k].number, marker);
            run = strcmp(marker, records[i].marker) == 0 ? &alerts->book.runs[k]
                                                         : NULL;
        }
        if (!run) {
            mu_exec_record_remove(alerts->folder, records[i].marker);
            continue;
        }
        run_recover(alerts, run, &records[i]);
    }
    free(records);
}

void
mu_alerts_forget(struct mu_alerts *alerts)
{
    while (alerts->processes) {
        struct mu_alerts_process *process = alerts->processes;

        alerts->processes = process->next;
        process_free(process);
    }
}
