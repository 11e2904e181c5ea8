/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/remote_worker.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/node_query.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/drill/runner.h"
#include "daemon/job/job_chunk.h"
#include "daemon/job/job_directory.h"
#include "daemon/job/job_run.h"
#include "daemon/load/sampler.h"
#include "daemon/services/host_facts.h"
#include "daemon/services/log_export.h"
#include "load/report.h"
#include "remote/ledger.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/self_destroy.h"

static const size_t ARENA_SIZE_MAX = (size_t)1 << 30;

/* Reading all records at once could take longer than the cluster waits for a heartbeat. */
enum { SCAN_STEP_COUNT = 256 };

struct mu_remote_worker {
    struct mu_remote_worker_config config;
    struct mu_arena inbox_arena;
    MU_VEC(struct mu_span) inbox;
    struct mu_loop_timer timer; /* Armed while the inbox is not empty. */
    struct mu_arena ledger_arena;
    struct mu_ledger ledger;
    DIR *records; /* Open while the runs of a former daemon are searched. */
    struct mu_loop_timer scan_timer;
    bool is_busy;     /* As last reported. */
    bool is_test_due; /* The watchdog test starts once its reply is sent. */
    struct mu_job_runner *runner;
    struct mu_errbuf runner_error;
    struct mu_load_sampler *sampler;
    struct mu_drill_runner *drills;
    struct mu_arena measure_arena;
    struct mu_work_measure measure;
    struct mu_log_exports *logs;
};

static void
message_send(const struct mu_remote_worker *worker, const struct mu_work *work)
{
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    worker->config.send(worker->config.user, mu_work_encode(work, &arena));
    mu_arena_done(&arena);
}

/* ---- Runs ----------------------------------------------------------------------------- */

static void
busy_report(struct mu_remote_worker *worker, bool is_wanted)
{
    bool is_busy = mu_ledger_has_active_runs(&worker->ledger);

    if (is_wanted || is_busy != worker->is_busy) {
        worker->is_busy = is_busy;
        worker->config.busy(worker->config.user, is_busy);
    }
}

static void
on_run_finished(void *user, uint64_t number, const struct mu_job_result *result)
{
    struct mu_remote_worker *worker = user;
    const struct mu_work work = mu_ledger_record_run_result(&worker->ledger, number, result);

    message_send(worker, &work);
    busy_report(worker, false);
}

static const char *
jobs_path(const struct mu_remote_worker *worker, const char *suffix,
          char path[static MU_JOB_RUN_PATH_SIZE])
{
    (void)mu_text_format(path, MU_JOB_RUN_PATH_SIZE, "%s/jobs%s", worker->config.state_directory,
                         suffix);
    return path;
}

/* Returns null if the directory of the records cannot be made; then no run was ever started. */
static struct mu_job_runner *
runner_get(struct mu_remote_worker *worker)
{
    char directory[MU_JOB_RUN_PATH_SIZE];

    (void)jobs_path(worker, "", directory);
    if (!worker->runner &&
        mu_job_runner_new(&(struct mu_job_run_config){.loop = worker->config.loop,
                                                      .folder = directory,
                                                      .function = on_run_finished,
                                                      .user = worker},
                          &worker->runner, &worker->runner_error) < 0) {
        return NULL;
    }
    return worker->runner;
}

static void
action_perform(struct mu_remote_worker *worker, struct mu_ledger_action action,
               const struct mu_job_order *order)
{
    struct mu_job_runner *runner = runner_get(worker);

    if (!runner) {
        if (action.type != MU_LEDGER_RELEASE) {
            on_run_finished(
                worker, action.number,
                &(struct mu_job_result){.how = MU_JOB_REFUSED, .text = worker->runner_error.text});
        }
    } else if (action.type == MU_LEDGER_BEGIN) {
        mu_job_run_start(runner, order);
    } else if (action.type == MU_LEDGER_STOP) {
        mu_job_run_stop(runner, action.number);
    } else {
        mu_job_run_acknowledge_result(runner, action.number);
    }
}

/* After a forced start, a former daemon can have left runs that the cluster does not know. */
static void
on_scan_timer(void *user)
{
    struct mu_remote_worker *worker = user;
    char jobs[MU_JOB_RUN_PATH_SIZE];

    (void)jobs_path(worker, "", jobs);
    for (int i = 0; i < SCAN_STEP_COUNT; i++) {
        const struct dirent *entry = readdir(worker->records);
        struct mu_job_record_header header;
        int64_t number;

        if (!entry) {
            (void)closedir(worker->records);
            worker->records = NULL;
            return;
        }
        if (mu_text_parse_int64(entry->d_name, &number) == 0 &&
            mu_job_directory_read_run_state(jobs, (uint64_t)number, &header) > 0 &&
            mu_ledger_adopt_abandoned_run(&worker->ledger, (uint64_t)number)) {
            busy_report(worker, false);
            action_perform(worker, (struct mu_ledger_action){MU_LEDGER_STOP, (uint64_t)number},
                           NULL);
        }
    }
    mu_loop_timer_arm(&worker->scan_timer, mu_instant_after(mu_clock_now(), 1));
}

static void
scan_begin(struct mu_remote_worker *worker)
{
    char path[MU_JOB_RUN_PATH_SIZE];

    worker->records = opendir(jobs_path(worker, "/" MU_JOB_RUN_RECORDS, path));
    if (worker->records) {
        mu_loop_timer_arm(&worker->scan_timer, mu_clock_now());
    }
}

/* The watchdog must run before a task does. */
static void
runs_receive(struct mu_remote_worker *worker, const struct mu_work *work, struct mu_arena *arena)
{
    const bool was_synced = worker->ledger.synced_below > 0;
    const struct mu_ledger_actions actions = mu_ledger_receive(&worker->ledger, work, arena);

    if (!was_synced && worker->ledger.synced_below > 0 && !worker->records) {
        scan_begin(worker);
    }
    busy_report(worker, work->type == MU_WORK_SYNC);
    for (size_t i = 0; i < actions.list.count; i++) {
        action_perform(worker, actions.list.items[i], &work->order);
    }
}

/* ---- Load ----------------------------------------------------------------------------- */

static struct mu_load_context
sampler_context(void *user)
{
    const struct mu_remote_worker *worker = user;

    return (struct mu_load_context){.policy = worker->measure.policy,
                                    .reporters_count = worker->measure.reporters_count,
                                    .has_jobs = worker->is_busy,
                                    .has_targets = true,
                                    .targets_sum = worker->measure.targets_sum};
}

static struct mu_load_targets
sampler_targets(void *user, struct mu_arena *arena)
{
    (void)arena;
    return ((const struct mu_remote_worker *)user)->measure.targets;
}

static void
sampler_report(void *user, const struct mu_load *load)
{
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    message_send(user,
                 &(struct mu_work){.type = MU_WORK_LOAD, .bytes = mu_load_encode(load, &arena)});
    mu_arena_done(&arena);
}

static void
load_targets_receive(struct mu_remote_worker *worker, const struct mu_work_measure *measure)
{
    mu_arena_reset(&worker->measure_arena);
    worker->measure = *measure;
    worker->measure.targets = mu_load_targets_copy(&measure->targets, &worker->measure_arena);
    if (!worker->sampler) {
        worker->sampler = mu_load_sampler_new(
            &(struct mu_load_sampler_config){.loop = worker->config.loop,
                                             .state_directory = worker->config.state_directory,
                                             .context = sampler_context,
                                             .targets = sampler_targets,
                                             .report = sampler_report,
                                             .user = worker});
    }
    if (worker->sampler) {
        mu_load_sampler_start(worker->sampler);
    } else {
        mu_log(MU_TRACE_WARNING, "cannot start measuring the load: %s", strerror(errno));
    }
}

/* ---- Node queries --------------------------------------------------------------------- */

static char *
host_info_reply(const struct mu_remote_worker *worker, const struct mu_work_query *query)
{
    json_t *facts = mu_host_facts_make(
        &(struct mu_host_facts_context){.resources = query->resources,
                                        .resources_count = query->resources_count,
                                        .exec = worker->config.exec,
                                        .state_directory = worker->config.state_directory,
                                        .wall_ms = mu_clock_wall_ms()});
    char *text;

    if (worker->config.get_watchdog_pause_ms) {
        (void)json_object_set_new(
            facts, "watchdog_pause_ms",
            json_integer(worker->config.get_watchdog_pause_ms(worker->config.user)));
    }
    text = json_dumps(facts, JSON_COMPACT);
    json_decref(facts);
    return text;
}

static char *
output_reply(struct mu_remote_worker *worker, const struct mu_node_query *query)
{
    char path[MU_JOB_RUN_PATH_SIZE];

    if (!runner_get(worker)) {
        return mu_job_chunk_format(0, NULL, -1);
    }
    mu_job_run_output_path(worker->runner, query->run, path);
    return mu_job_chunk_reply(path, query->offset);
}

static char *
dismiss_reply(const struct mu_node_query *query)
{
    struct mu_errbuf err;

    if (mu_self_destroy_spawn(true, query->type == MU_NODE_QUERY_DISMISS ? "--timeout=60s" : NULL,
                              &err)) {
        mu_log(MU_TRACE_WARNING, "%s", err.text);
        return strdup("{\"dismissed\": false}");
    }
    return strdup("{\"dismissed\": true}");
}

static char *
watchdog_test_reply(struct mu_remote_worker *worker, const struct mu_node_query *query)
{
    const char *refusal = worker->config.check_test(worker->config.user);
    json_t *facts;
    char *text;

    worker->is_test_due = !refusal && strcmp(query->text, "start") == 0;
    facts = json_pack("{s:b, s:s*}", "started", worker->is_test_due, "text", refusal);
    text = json_dumps(facts, JSON_COMPACT);
    json_decref(facts);
    return text;
}

/* Returns JSON text on the heap, or null if this node has nothing to reply. */
static char *
reply_make(struct mu_remote_worker *worker, const struct mu_work_query *asked)
{
    struct mu_node_query query;
    struct mu_errbuf err;

    if (asked->is_ping || mu_node_query_parse(asked->text, &query, &err) < 0) {
        return NULL;
    }
    if (query.type == MU_NODE_QUERY_HOST_INFO) {
        return host_info_reply(worker, asked);
    }
    if (query.type == MU_NODE_QUERY_WATCHDOG_TEST) {
        return watchdog_test_reply(worker, &query);
    }
    if (query.type == MU_NODE_QUERY_REMOTE_KEY) {
        return worker->config.replace_key(worker->config.user, query.text);
    }
    if (query.type == MU_NODE_QUERY_LOGS) {
        return mu_log_exports_reply(worker->logs, query.text);
    }
    if (query.type == MU_NODE_QUERY_DRILL) {
        worker->drills = worker->drills ? worker->drills : mu_drill_runner_new(worker->config.exec);
        return mu_drill_runner_reply(worker->drills, query.text);
    }
    if (query.type == MU_NODE_QUERY_DISMISS || query.type == MU_NODE_QUERY_DISMISS_ALL) {
        return dismiss_reply(&query);
    }
    return query.type == MU_NODE_QUERY_JOB_OUTPUT ? output_reply(worker, &query) : NULL;
}

/* ---- Messages ------------------------------------------------------------------------- */

static void
payload_handle(struct mu_remote_worker *worker, struct mu_span payload, struct mu_arena *arena)
{
    struct mu_work work;

    if (!mu_work_decode(payload, arena, &work)) {
        mu_log(MU_TRACE_WARNING, "ignoring a message about jobs that this version cannot decode; "
                                 "upgrade this node");
    } else if (work.type == MU_WORK_MEASURE) {
        load_targets_receive(worker, &work.measure);
    } else if (work.type == MU_WORK_QUERY) {
        char *text = reply_make(worker, &work.query);

        message_send(worker, &(struct mu_work){.type = MU_WORK_REPLY, .text = text});
        free(text);
    } else {
        runs_receive(worker, &work, arena);
    }
}

static void
on_inbox_timer(void *user)
{
    struct mu_remote_worker *worker = user;

    for (size_t i = 0; i < worker->inbox.count && !worker->is_test_due; i++) {
        struct mu_arena arena;

        mu_arena_init(&arena, ARENA_SIZE_MAX);
        payload_handle(worker, worker->inbox.items[i], &arena);
        mu_arena_done(&arena);
    }
    mu_remote_worker_clear_inbox(worker);
    if (worker->is_test_due) {
        worker->is_test_due = false;
        worker->config.start_test(worker->config.user);
    }
}

void
mu_remote_worker_receive(struct mu_remote_worker *worker, struct mu_span payload)
{
    payload.data = mu_arena_copy(&worker->inbox_arena, payload.data, payload.size);
    *mu_vec_add(&worker->inbox_arena, &worker->inbox) = payload;
    mu_loop_timer_arm(&worker->timer, mu_clock_now());
}

void
mu_remote_worker_clear_inbox(struct mu_remote_worker *worker)
{
    memset(&worker->inbox, 0, sizeof(worker->inbox));
    mu_arena_reset(&worker->inbox_arena);
}

struct mu_remote_worker *
mu_remote_worker_new(const struct mu_remote_worker_config *config)
{
    struct mu_remote_worker *worker = calloc(1, sizeof(*worker));

    mu_assert(worker);
    worker->config = *config;
    worker->logs = mu_log_exports_new(config->loop);
    mu_arena_init(&worker->inbox_arena, ARENA_SIZE_MAX);
    mu_arena_init(&worker->ledger_arena, ARENA_SIZE_MAX);
    mu_arena_init(&worker->measure_arena, ARENA_SIZE_MAX);
    worker->ledger.arena = &worker->ledger_arena;
    mu_loop_timer_init(&worker->timer, config->loop, on_inbox_timer, worker);
    mu_loop_timer_init(&worker->scan_timer, config->loop, on_scan_timer, worker);
    return worker;
}

void
mu_remote_worker_free(struct mu_remote_worker *worker)
{
    if (worker) {
        mu_loop_timer_disarm(&worker->timer);
        mu_loop_timer_disarm(&worker->scan_timer);
        if (worker->records) {
            (void)closedir(worker->records);
        }
        mu_load_sampler_free(worker->sampler);
        mu_log_exports_free(worker->logs);
        mu_drill_runner_free(worker->drills);
        mu_job_runner_free(worker->runner);
        mu_arena_done(&worker->inbox_arena);
        mu_arena_done(&worker->ledger_arena);
        mu_arena_done(&worker->measure_arena);
        free(worker);
    }
}
