/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/alerts_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/exec_process.h"
#include "sys/agent.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    RUNNING_MAX = 64,  /* At a time; more wait for their turn. */
    OF_ALERT_MAX = 16, /* Per alert, so that a hung one does not block others. */
};

/* One program that runs. */
struct mu_alerts_process {
    struct mu_alerts *alerts;
    struct mu_alerts_process *next;
    struct mu_exec_record record; /* 'resource' is the alert's id. */
    uint64_t number;              /* The number of the run. */
    uint64_t test;                /* 0: a real event. */
    char *recipient;              /* On the heap, like 'path'. */
    char *path;
    struct mu_instant started;
    struct mu_loop_timer timer; /* The deadline. */
    struct mu_exec_process agent;
};

/* ---- The end of a program --------------------------------------------------- */

static void
test_result_report(struct mu_alerts *alerts, const struct mu_alerts_result *result, uint64_t number)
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

/* Finishes a run, whatever its result. */
static void
run_end(struct mu_alerts *alerts, uint64_t number, const struct mu_alerts_result *result)
{
    if (result->fault) {
        mu_log_with(MU_TRACE_WARNING, &(struct mu_log_fields){.kind = MU_LOG_ALERT_FAILED},
                    "cannot deliver alert \"%s\"%s%s: %s: %s", result->alert,
                    *result->recipient ? " to " : "", result->recipient, result->path,
                    result->fault);
    }
    test_result_report(alerts, result, number);
    mu_alert_queue_remove_run(&alerts->queue, number);
    if (alerts->ended_count == alerts->ended_capacity) {
        uint32_t capacity = alerts->ended_capacity * 2 + 16;
        uint64_t *grown = reallocarray(alerts->ended, capacity, sizeof(*grown));

        mu_assert(grown);
        alerts->ended = grown;
        alerts->ended_capacity = capacity;
    }
    alerts->ended[alerts->ended_count++] = number;
    mu_alerts_schedule_save(alerts);
}

/* The process must already be unlinked. */
static void
process_free(struct mu_alerts_process *process)
{
    struct mu_alerts *alerts = process->alerts;

    alerts->processes_count--;
    mu_loop_timer_disarm(&process->timer);
    mu_exec_process_done(&process->agent);
    free(process->recipient);
    free(process->path);
    free(process);
}

static void
process_end(struct mu_alerts_process *process, const char *fault)
{
    struct mu_alerts *alerts = process->alerts;
    struct mu_alerts_process **at = &alerts->processes;
    const struct mu_alerts_result result = {.alert = process->record.resource,
                                            .recipient = process->recipient,
                                            .path = process->path,
                                            .fault = fault,
                                            .ms = mu_clock_now().ms - process->started.ms};

    run_end(alerts, process->number, &result);
    while (*at != process) {
        at = &(*at)->next;
    }
    *at = process->next;
    process_free(process);
}

static void
on_agent_timeout(void *user)
{
    struct mu_alerts_process *process = user;

    mu_exec_process_kill(&process->agent, 0);
}

static void
on_agent_exit(void *user, const struct mu_exec_exit *exit)
{
    struct mu_alerts_process *process = user;
    char text[MU_REASON_SIZE_MAX + 64];
    const char *fault = NULL;

    if (exit->has_survivors) {
        fault = "timed out and could not be killed: a process is in "
                "uninterruptible sleep";
    } else if (exit->is_killed) {
        fault = "timed out and was killed";
    } else if (exit->status != 0) {
        const char *errors = process->agent.streams[MU_EXEC_STDERR].tail;

        mu_text_format(text, sizeof(text), "%s %d%s%s",
                       exit->signal ? "killed by signal" : "exit code",
                       exit->signal ? exit->signal : exit->status, *errors ? ": " : "", errors);
        fault = text;
    }
    process_end(process, fault);
}

/* ---- Its beginning ----------------------------------------------------------- */

static struct mu_alerts_process *
process_new(struct mu_alerts *alerts, const struct mu_alert_run *run)
{
    struct mu_alerts_process *process = calloc(1, sizeof(*process));

    mu_assert(process);
    process->alerts = alerts;
    process->number = run->number;
    mu_exec_process_init(&process->agent, alerts->config.loop, on_agent_exit, process);
    process->started = mu_clock_now();
    process->recipient = strdup(run->recipient);
    process->path = strdup(run->path);
    mu_assert(process->recipient && process->path);
    mu_alerts_format_record_name(run->number, process->record.marker);
    mu_text_format(process->record.resource, sizeof(process->record.resource), "%s", run->alert);
    mu_text_format(process->record.op_name, sizeof(process->record.op_name), "alert");
    process->record.deadline = mu_instant_after(process->started, run->timeout_ms);
    mu_loop_timer_init(&process->timer, alerts->config.loop, on_agent_timeout, process);
    process->next = alerts->processes;
    alerts->processes = process;
    alerts->processes_count++;
    return process;
}

static void
command_make(struct mu_alerts *alerts, const struct mu_alert_run *run, const char *marker,
             struct mu_agent_command *ret_command)
{
    const struct mu_agent_context context = {
        .arena = &alerts->scratch, .host = &alerts->config.exec->host, .marker = marker};
    struct mu_agent_env env;

    mu_agent_env_init(&env, &context, environ, "alert");
    if (alerts->has_user) {
        mu_agent_env_put(&env, "HOME", alerts->home);
        mu_agent_env_put(&env, "USER", alerts->user_name);
        mu_agent_env_put(&env, "LOGNAME", alerts->user_name);
    }
    for (uint32_t i = 0; i < run->env_count; i++) {
        const char *name = run->env[i].name;

        if (*name && !strchr(name, '=') && strcmp(name, MU_AGENT_MARKER_NAME) != 0) {
            mu_agent_env_put(&env, name, run->env[i].value);
        }
    }
    *ret_command = (struct mu_agent_command){.path = mu_arena_strdup(&alerts->scratch, run->path),
                                             .argv = mu_arena_new(&alerts->scratch, char *, 2),
                                             .envp = mu_agent_env_finish(&env)};
    ret_command->argv[0] = ret_command->path;
}

static void
run_start(struct mu_alerts *alerts, const struct mu_alert_run *run)
{
    struct mu_alerts_process *process = process_new(alerts, run);
    struct mu_agent_command command;
    const struct mu_exec_child_plan plan = {.command = &command,
                                            .work_folder = "/",
                                            .ops_folder = alerts->folder,
                                            .record = &process->record,
                                            .user = alerts->has_user ? &alerts->user : NULL,
                                            .is_sigpipe_ignored = true};
    int rc;

    mu_arena_reset(&alerts->scratch);
    command_make(alerts, run, process->record.marker, &command);
    rc = mu_exec_process_start(&process->agent, &plan);
    if (rc < 0) {
        char text[128];

        mu_text_format(text, sizeof(text), "cannot execute: %s", strerror(-rc));
        process_end(process, text);
        return;
    }
    mu_loop_timer_arm(&process->timer, process->record.deadline);
}

/* Returns whether a run has not started and its alert is below the concurrency limit. */
static bool
may_start_run(const struct mu_alerts *alerts, const struct mu_alert_run *run)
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
mu_alerts_start_due_agents(struct mu_alerts *alerts)
{
    uint32_t i = 0;

    while (i < alerts->queue.runs_count && alerts->processes_count < RUNNING_MAX) {
        const struct mu_alert_run *run = &alerts->queue.runs[i];
        uint64_t number = run->number;

        if (may_start_run(alerts, run)) {
            run_start(alerts, run);
        }
        /* A run that failed to start has been removed. */
        i += i < alerts->queue.runs_count && alerts->queue.runs[i].number == number;
    }
}

/* ---- What a daemon before this one has left ---------------------------------- */

/* Its program may still run; then its deadline holds on. */
static void
run_recover(struct mu_alerts *alerts, const struct mu_alert_run *run,
            const struct mu_exec_record *record)
{
    struct mu_alerts_process *process = process_new(alerts, run);
    struct mu_exec_tree tree = {.leader = record->pid, .marker = process->record.marker};

    process->record.deadline = record->deadline;
    if (!mu_exec_tree_is_leader(tree.leader, tree.marker, &tree.start_ticks) ||
        mu_exec_process_adopt(&process->agent, &tree) < 0) {
        process_end(process, NULL);
        return;
    }
    mu_loop_timer_arm(&process->timer, process->record.deadline);
}

void
mu_alerts_recover_processes(struct mu_alerts *alerts)
{
    struct mu_exec_record *records = NULL;
    int count = mu_exec_record_load(alerts->folder, &records);

    for (int i = 0; i < count; i++) {
        const struct mu_alert_run *run = NULL;

        for (uint32_t k = 0; k < alerts->queue.runs_count && !run; k++) {
            char marker[MU_EXEC_MARKER_SIZE];

            mu_alerts_format_record_name(alerts->queue.runs[k].number, marker);
            run = strcmp(marker, records[i].marker) == 0 ? &alerts->queue.runs[k] : NULL;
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
mu_alerts_detach_processes(struct mu_alerts *alerts)
{
    while (alerts->processes) {
        struct mu_alerts_process *process = alerts->processes;

        alerts->processes = process->next;
        process_free(process);
    }
}
