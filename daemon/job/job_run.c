/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_run.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "daemon/exec/exec_process.h"
#include "daemon/job/job_cgroup.h"
#include "daemon/job/job_directory.h"
#include "daemon/job/job_pool.h"
#include "daemon/job/job_recycle.h"
#include "daemon/job/job_tidy.h"
#include "sys/clock.h"

enum {
    PATH_SIZE = MU_JOB_RUN_PATH_SIZE,
    ARENA_SIZE_MAX = 1 << 20,
    STARTS_COUNT_MAX = 3,
    KILL_PAUSE_MS = 100,
    TIDY_MS = 10 * 60 * 1000,
    RECORD_SIZE_MIN = 4096,
};

/* A cleanup reads all records, so it also waits until they have grown by this much. */
#define TIDY_GROWTH_SIZE (MU_JOB_TIDY_SIZE_MAX / 8)

struct run {
    struct run *next;
    struct mu_job_runner *runner;
    uint64_t number;
    uint64_t job;
    unsigned char *order; /* Owned and encoded; null until it is known. */
    size_t order_size;
    struct mu_loop_timer timer;           /* To inspect it. */
    struct mu_job_supervisor *supervisor; /* If this daemon has started it. */
    struct mu_exec_process adopted;       /* The supervisor, if a previous daemon has. */
    int starts_count;
    int start_error; /* Why the last supervisor could not write the record. */
    bool is_stopping;
    bool is_reported; /* Its end was reported. */
    bool is_silent;   /* A supervisor of this daemon has recorded a success without output. */
};

struct mu_job_runner {
    struct mu_job_run_config config; /* Its strings are the two below. */
    char *folder;                    /* Owned. */
    char *program;                   /* Owned. */
    struct run *runs;
    struct mu_job_pool pool;
    struct mu_job_recycler recycler;
    struct mu_arena scratch;
    struct mu_loop_timer tidy_timer;
    struct mu_exec_process tidy; /* muster-job --tidy */
    uint64_t growth_size;        /* Of the records since the last cleanup. */
};

/* ---- What became of it --------------------------------------------------------------- */

static void
poll_schedule(struct run *run, int64_t delay_ms)
{
    mu_loop_timer_arm(&run->timer, mu_instant_after(mu_clock_now(), delay_ms));
}

/* 'run' may be freed on return. */
static void
result_report(struct run *run, const struct mu_job_result *result)
{
    run->is_reported = true;
    run->runner->config.function(run->runner->config.user, run->number, result);
}

/* Ends a run that has no supervisor. The record keeps any supervisor from starting it later. */
static void
unsupervised_run_finish(struct run *run, enum mu_job_end_cause how, int32_t rc, const char *text)
{
    char path[PATH_SIZE];

    if (mu_job_record_store_result(
            mu_job_directory_record_path(run->runner->folder, run->number, path), (int32_t)how, rc,
            text) == -EALREADY) {
        poll_schedule(run, KILL_PAUSE_MS);
    } else {
        result_report(run, &(struct mu_job_result){.how = how, .rc = rc, .text = text});
    }
}

static bool
is_adopted(const struct run *run)
{
    return run->adopted.state != MU_EXEC_PROCESS_IDLE;
}

static void
supervisor_adopt(struct run *run, pid_t pid)
{
    if (mu_exec_process_adopt(&run->adopted, &(struct mu_exec_tree){.leader = pid}) < 0) {
        poll_schedule(run, KILL_PAUSE_MS);
    } else if (run->is_stopping) {
        mu_exec_process_signal(&run->adopted, SIGTERM);
    }
}

/* Starts a run that has never started, or reports why not. */
static void
run_start(struct run *run)
{
    struct mu_job_runner *runner = run->runner;
    char text[MU_ERRBUF_SIZE];
    int rc = run->order ? -EIO : -ENOMEM;

    if (run->is_stopping) {
        unsupervised_run_finish(run, MU_JOB_STOPPED, 0, "");
        return;
    }
    if (run->order && run->starts_count++ < STARTS_COUNT_MAX) {
        mu_job_recycle_reuse_record(&runner->recycler, runner->folder, run->number);
        rc = mu_job_pool_start_run(&runner->pool, run->job,
                                   (struct mu_span){run->order, run->order_size}, run,
                                   &run->supervisor);
    }
    if (rc == 0) {
        return;
    }
    if (run->start_error == -EBADMSG) {
        (void)mu_text_format(text, sizeof(text),
                             "the job needs a newer version of Muster; upgrade all nodes");
    } else if (run->start_error) {
        (void)mu_text_format(text, sizeof(text), "cannot write to \"%s\": %s", runner->folder,
                             strerror(-run->start_error));
    } else {
        (void)mu_text_format(text, sizeof(text), "%s cannot be run: %s", runner->program,
                             strerror(-rc));
    }
    unsupervised_run_finish(run, MU_JOB_REFUSED, 0, text);
}

/* The run has lost its supervisor. It ends only when none of its processes is left. */
static void
orphans_kill(struct run *run, const char *cgroup)
{
    char marker[MU_JOB_RUN_MARKER_SIZE];

    mu_job_run_format_env_marker(run->number, marker);
    if (mu_job_cgroup_kill(cgroup) > 0 ||
        mu_exec_tree_kill(
            &(struct mu_exec_tree){.leader = -1, .marker = marker, .is_leader_gone = true}) > 0) {
        poll_schedule(run, KILL_PAUSE_MS);
        return;
    }
    mu_job_cgroup_remove_everywhere(cgroup);
    unsupervised_run_finish(run, MU_JOB_SIGNALLED, SIGKILL, "its supervisor process was killed");
}

static void
on_run_state_poll(void *user)
{
    struct run *run = user;
    struct mu_job_record_header header;
    pid_t holder;

    if (run->supervisor || is_adopted(run)) {
        return;
    }
    holder = mu_job_directory_read_run_state(run->runner->folder, run->number, &header);
    if (holder > 0) {
        supervisor_adopt(run, holder);
    } else if (holder == -EMFILE || holder == -ENFILE || holder == -ENOMEM) {
        poll_schedule(run, KILL_PAUSE_MS); /* It may well be running. */
    } else if (holder < 0 && mu_job_recycle_had_no_output(run->runner->folder, run->number)) {
        result_report(run, &(struct mu_job_result){.how = MU_JOB_EXITED, .text = ""});
    } else if (holder < 0) {
        run_start(run);
    } else if (header.has_result && header.how >= 0 && header.how < MU_JOB_LOST) {
        run->is_silent = run->starts_count > 0 && header.how == MU_JOB_EXITED && header.rc == 0 &&
                         !header.text[0] && header.output_size == 0;
        run->runner->growth_size += header.output_size;
        result_report(run, &(struct mu_job_result){.how = (enum mu_job_end_cause)header.how,
                                                   .rc = header.rc,
                                                   .text = header.text});
    } else if (header.has_result) {
        result_report(run, &(struct mu_job_result){.how = MU_JOB_SIGNALLED,
                                                   .rc = SIGKILL,
                                                   .text = "its result cannot be read"});
    } else {
        orphans_kill(run, header.cgroup);
    }
}

static void
on_supervisor_done(void *user, int error)
{
    struct run *run = user;

    run->supervisor = NULL;
    run->start_error = error == -EALREADY ? 0 : error;
    on_run_state_poll(run);
}

static void
on_adopted_exit(void *user, const struct mu_exec_exit *exit)
{
    struct run *run = user;

    (void)exit;
    mu_exec_process_done(&run->adopted);
    on_run_state_poll(run);
}

/* ---- From outside -------------------------------------------------------------------- */

static struct run *
run_find(struct mu_job_runner *runner, uint64_t number)
{
    struct run *run = runner->runs;

    while (run && run->number != number) {
        run = run->next;
    }
    return run;
}

static struct run *
run_add(struct mu_job_runner *runner, uint64_t number)
{
    struct run *run = calloc(1, sizeof(*run));

    if (run) {
        *run = (struct run){.next = runner->runs, .runner = runner, .number = number};
        mu_exec_process_init(&run->adopted, runner->config.loop, on_adopted_exit, run);
        mu_loop_timer_init(&run->timer, runner->config.loop, on_run_state_poll, run);
        runner->runs = run;
    }
    return run;
}

static void
run_free(struct run *run)
{
    if (run->supervisor) {
        mu_job_pool_detach_supervisor(run->supervisor);
    }
    mu_exec_process_done(&run->adopted);
    mu_loop_timer_disarm(&run->timer);
    free(run->order);
    free(run);
}

static void
order_save(struct run *run, const struct mu_job_order *order)
{
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};
    struct mu_job_order copy = *order;

    mu_writer_init(&writer, &run->runner->scratch);
    mu_job_order_visit(&archive, &copy);
    run->job = order->job;
    run->order = malloc(writer.size);
    if (run->order) {
        memcpy(run->order, writer.data, writer.size);
        run->order_size = writer.size;
    }
    mu_arena_reset(&run->runner->scratch);
}

void
mu_job_run_start(struct mu_job_runner *runner, const struct mu_job_order *order)
{
    struct run *run = run_find(runner, order->number);

    if (run && !run->is_reported) {
        return;
    }
    run = run ? run : run_add(runner, order->number);
    if (run && !run->order) {
        order_save(run, order);
    }
    if (run) {
        poll_schedule(run, 0);
    }
}

bool
mu_job_run_has_started(struct mu_job_runner *runner, uint64_t number)
{
    struct mu_job_record_header header;

    return run_find(runner, number) ||
           mu_job_directory_read_run_state(runner->folder, number, &header) != -ENOENT;
}

void
mu_job_run_stop(struct mu_job_runner *runner, uint64_t number)
{
    struct run *run = run_find(runner, number);

    run = run ? run : run_add(runner, number);
    if (run && !run->is_stopping) {
        run->is_stopping = true;
        if (run->supervisor) {
            mu_job_pool_stop_run(run->supervisor);
        } else if (is_adopted(run)) {
            mu_exec_process_signal(&run->adopted, SIGTERM);
        } else {
            struct mu_job_record_header header;
            const pid_t pid = mu_job_directory_read_run_state(runner->folder, number, &header);

            if (pid > 0) {
                supervisor_adopt(run, pid); /* The daemon might exit before the poll. */
            }
            poll_schedule(run, 0);
        }
    }
}

static void
tidy_schedule(struct mu_job_runner *runner)
{
    mu_loop_timer_arm(&runner->tidy_timer, mu_instant_after(mu_clock_now(), TIDY_MS));
}

static void
on_tidy_exit(void *user, const struct mu_exec_exit *exit)
{
    struct mu_job_runner *runner = user;

    (void)exit;
    mu_exec_process_done(&runner->tidy);
    tidy_schedule(runner);
}

static void
on_tidy(void *user)
{
    struct mu_job_runner *runner = user;
    const struct mu_spawn spawn = {
        .path = runner->config.program,
        .argv = (const char *[]){"muster-job", "--tidy", runner->config.folder, NULL}};

    runner->growth_size = 0;
    if (mu_exec_process_spawn(&runner->tidy, &spawn) < 0) {
        tidy_schedule(runner);
    }
}

void
mu_job_run_acknowledge_result(struct mu_job_runner *runner, uint64_t number)
{
    char path[PATH_SIZE];
    bool is_recycled = false;

    for (struct run **at = &runner->runs; *at; at = &(*at)->next) {
        struct run *run = *at;

        if (run->number == number) {
            is_recycled = run->is_silent && mu_job_recycle_offer_record(&runner->recycler, number);
            *at = run->next;
            run_free(run);
            break;
        }
    }
    (void)unlink(mu_job_directory_path(runner->folder, number, MU_JOB_RUN_ORDER, path));
    if (!is_recycled) {
        mu_job_record_mark_acknowledged(mu_job_directory_record_path(runner->folder, number, path));
        runner->growth_size += RECORD_SIZE_MIN;
    }
    if (runner->growth_size >= TIDY_GROWTH_SIZE && runner->tidy.state == MU_EXEC_PROCESS_IDLE) {
        mu_loop_timer_arm(&runner->tidy_timer, mu_clock_now());
    }
}

void
mu_job_run_output_path(const struct mu_job_runner *runner, uint64_t number,
                       char path[MU_JOB_RUN_PATH_SIZE])
{
    if (mu_job_recycle_had_no_output(runner->folder, number)) {
        (void)mu_text_format(path, PATH_SIZE, "/dev/null");
    } else if (access(mu_job_directory_path(runner->folder, number, MU_JOB_RUN_OUTPUT, path),
                      F_OK) < 0) { /* Only a run of 0.2 has this file. */
        (void)mu_job_directory_record_path(runner->folder, number, path);
    }
}

static int
directories_create(const char *directory)
{
    static const char *const names[] = {"", MU_JOB_RUN_RECORDS, MU_JOB_RUN_SILENT};
    char path[PATH_SIZE];

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        (void)mu_text_format(path, sizeof(path), "%s/%s", directory, names[i]);
        if (mkdir(path, 0700) < 0 && errno != EEXIST) {
            return -errno;
        }
    }
    return 0;
}

int
mu_job_runner_new(const struct mu_job_run_config *config, struct mu_job_runner **ret_runner,
                  struct mu_errbuf *err)
{
    struct mu_job_runner *runner = calloc(1, sizeof(*runner));
    int rc;

    if (!runner) {
        return -ENOMEM;
    }
    runner->config = *config;
    mu_loop_timer_init(&runner->tidy_timer, config->loop, on_tidy, runner);
    mu_exec_process_init(&runner->tidy, config->loop, on_tidy_exit, runner);
    runner->folder = strdup(config->folder);
    runner->program = strdup(config->program ? config->program : MU_JOB_PROGRAM);
    runner->config.folder = runner->folder;
    runner->config.program = runner->program;
    runner->pool = (struct mu_job_pool){.loop = config->loop,
                                        .program = runner->program,
                                        .directory = runner->folder,
                                        .function = on_supervisor_done};
    mu_arena_init(&runner->scratch, ARENA_SIZE_MAX);
    if (!runner->folder || !runner->program) {
        mu_job_runner_free(runner);
        return -ENOMEM;
    }
    rc = directories_create(config->folder);
    if (rc < 0) {
        mu_errbuf_set(err, "cannot create job directory \"%s\": %s", config->folder, strerror(-rc));
        mu_job_runner_free(runner);
        return rc;
    }
    tidy_schedule(runner);
    *ret_runner = runner;
    return 0;
}

void
mu_job_runner_free(struct mu_job_runner *runner)
{
    struct run *next;

    if (!runner) {
        return;
    }
    for (struct run *run = runner->runs; run; run = next) {
        next = run->next;
        run_free(run);
    }
    mu_job_pool_done(&runner->pool);
    mu_job_cgroup_remove_parents();
    mu_arena_done(&runner->scratch);
    mu_loop_timer_disarm(&runner->tidy_timer);
    mu_exec_process_done(&runner->tidy);
    free(runner->folder);
    free(runner->program);
    free(runner);
}
