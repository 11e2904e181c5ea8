/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_run.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "daemon/exec/exec_process.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    PATH_SIZE = MU_JOB_RUN_PATH_SIZE,
    ARENA_SIZE_MAX = 1 << 20,
    RESULT_SIZE_MAX = 2048,
    STARTS_COUNT_MAX = 3,
    KILL_PAUSE_MS = 100,
    TIDY_MS = 10 * 60 * 1000,
    TIDY_TAKEN_COUNT = 500, /* After so many ends it is time, too. */
};

struct run {
    struct run *next;
    struct mu_job_runner *runner;
    uint64_t number;
    struct mu_loop_timer timer; /* To look at it. */
    struct mu_exec_process parent; /* muster-job, started or adopted. */
    int starts_count;
    bool is_stopping;
    bool is_told; /* Its end was said. */
};

struct mu_job_runner {
    struct mu_job_run_config config; /* Its strings are the two below. */
    char *folder;                    /* Owned. */
    char *program;                   /* Owned. */
    struct run *runs;
    struct mu_loop_timer tidy_timer;
    struct mu_exec_process tidy; /* muster-job --tidy */
    unsigned taken_count;
};

/* ---- Its folder ---------------------------------------------------------------------- */

static const char *
path_of(const struct mu_job_runner *runner, uint64_t number, const char *file,
        char path[PATH_SIZE])
{
    (void)mu_text_format(path, PATH_SIZE, "%s/%" PRIu64 "/%s", runner->config.folder,
                         number, file);
    return path;
}

static bool
has_file(const struct run *run, const char *file)
{
    char path[PATH_SIZE];

    return access(path_of(run->runner, run->number, file, path), F_OK) == 0;
}

/* Returns the process that holds the lock on the order, or 0. */
static pid_t
parent_find(const struct run *run)
{
    char path[PATH_SIZE];
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(path_of(run->runner, run->number, MU_JOB_RUN_ORDER, path),
                  O_RDWR | O_CLOEXEC);
    bool is_locked =
        fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_locked ? lock.l_pid : 0;
}

/* Writes the order unless it is there: its file must not change while it may be
 * locked. 0 or negative errno. */
static int
order_write(const struct mu_job_runner *runner, const struct mu_job_order *order)
{
    char draft[PATH_SIZE];
    char path[PATH_SIZE];
    struct mu_arena arena;
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};
    struct mu_job_order copy = *order;
    int rc;

    if (mkdir(path_of(runner, order->number, "", path), 0700) < 0 && errno != EEXIST) {
        return -errno;
    }
    if (access(path_of(runner, order->number, MU_JOB_RUN_ORDER, path), F_OK) == 0 ||
        access(path_of(runner, order->number, MU_JOB_RUN_RESULT, draft), F_OK) == 0) {
        return 0;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_writer_init(&writer, &arena);
    mu_job_order_visit(&archive, &copy);
    rc = mu_atomic_file_replace(
        &(struct mu_atomic_file){
            .directory_fd = AT_FDCWD,
            .name = path,
            .temporary_name = path_of(runner, order->number, "draft", draft),
            .mode = 0600},
        (struct mu_span){writer.data, writer.size});
    mu_arena_done(&arena);
    return rc;
}

/* ---- What became of it --------------------------------------------------------------- */

static void
look_in(struct run *run, int64_t delay_ms)
{
    mu_loop_timer_arm(&run->timer, mu_instant_after(mu_clock_now(), delay_ms));
}

static void
tell(struct run *run, const struct mu_job_result *result)
{
    run->is_told = true;
    run->runner->config.function(run->runner->config.user, run->number, result);
}

/* Says what the result says. False when there is none. */
static bool
tell_result(struct run *run)
{
    char path[PATH_SIZE];
    unsigned char bytes[RESULT_SIZE_MAX];
    struct mu_arena arena;
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &arena};
    struct mu_job_result result = {0};
    int fd = open(path_of(run->runner, run->number, MU_JOB_RUN_RESULT, path),
                  O_RDONLY | O_CLOEXEC);
    ssize_t size;

    if (fd < 0) {
        return false;
    }
    size = read(fd, bytes, sizeof(bytes));
    (void)close(fd);
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_reader_init(&reader, (struct mu_span){bytes, size > 0 ? (size_t)size : 0});
    mu_job_result_visit(&archive, &result);
    if (!mu_reader_is_done(&reader)) {
        result = (struct mu_job_result){.how = MU_JOB_SIGNALLED,
                                        .rc = SIGKILL,
                                        .text = "its result cannot be read"};
    }
    tell(run, &result);
    mu_arena_done(&arena);
    return true;
}

static bool
is_supervised(const struct run *run)
{
    return run->parent.state != MU_EXEC_PROCESS_IDLE;
}

/* Supervises a parent that a previous daemon has started. */
static void
parent_adopt(struct run *run, pid_t pid)
{
    if (mu_exec_process_adopt(&run->parent, &(struct mu_exec_tree){.leader = pid}) < 0) {
        look_in(run, KILL_PAUSE_MS);
    } else if (run->is_stopping) {
        mu_exec_process_signal(&run->parent, SIGTERM);
    }
}

/* Starts its parent. 0 or negative errno. */
static int
parent_start(struct run *run)
{
    char folder[PATH_SIZE];

    (void)path_of(run->runner, run->number, "", folder);
    folder[strlen(folder) - 1] = '\0';
    run->starts_count++;
    return mu_exec_process_spawn(
        &run->parent,
        &(struct mu_spawn){.path = run->runner->config.program,
                           .argv = (const char *[]){"muster-job", folder, NULL},
                           .options = {.resets_signals = true, MU_SPAWN_DETACHED}});
}

/* It was never begun: begins it, or says why not. */
static void
run_start(struct run *run)
{
    char text[MU_ERRBUF_SIZE];
    int rc = -EIO;

    if (run->is_stopping) {
        tell(run, &(struct mu_job_result){.how = MU_JOB_STOPPED, .text = ""});
        return;
    }
    if (run->starts_count < STARTS_COUNT_MAX) {
        rc = parent_start(run);
    }
    if (rc < 0) {
        (void)mu_text_format(text, sizeof(text), "%s cannot be run: %s",
                             run->runner->config.program, strerror(-rc));
        tell(run, &(struct mu_job_result){.how = MU_JOB_REFUSED, .text = text});
    }
}

/* Finds out how it stands, and goes on from there. The lock is looked at first: a
 * result is written before it goes. */
static void
on_look(void *user)
{
    struct run *run = user;
    char marker[MU_JOB_RUN_MARKER_SIZE];
    pid_t parent;

    if (is_supervised(run)) {
        return;
    }
    parent = parent_find(run);
    if (parent > 0) {
        parent_adopt(run, parent);
        return;
    }
    if (tell_result(run)) {
        return;
    }
    if (!has_file(run, MU_JOB_RUN_OUTPUT)) {
        run_start(run);
        return;
    }
    mu_job_run_marker(run->number, marker);
    if (mu_exec_tree_kill(&(struct mu_exec_tree){
            .leader = -1, .marker = marker, .is_leader_gone = true}) > 0) {
        look_in(run, KILL_PAUSE_MS);
        return;
    }
    tell(run, &(struct mu_job_result){.how = MU_JOB_SIGNALLED,
                                      .rc = SIGKILL,
                                      .text = "the process that watches it was killed"});
}

/* The result is in the run's directory, where the next daemon would find it, too. */
static void
on_parent_exit(void *user, const struct mu_exec_exit *exit)
{
    struct run *run = user;

    (void)exit;
    mu_exec_process_done(&run->parent);
    on_look(run);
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
        mu_exec_process_init(&run->parent, runner->config.loop, on_parent_exit, run);
        mu_loop_timer_init(&run->timer, runner->config.loop, on_look, run);
        runner->runs = run;
    }
    return run;
}

static void
run_free(struct run *run)
{
    mu_exec_process_done(&run->parent);
    mu_loop_timer_disarm(&run->timer);
    free(run);
}

void
mu_job_run_begin(struct mu_job_runner *runner, const struct mu_job_order *order)
{
    struct run *run = run_find(runner, order->number);
    int rc;

    if (run && !run->is_told) {
        return;
    }
    if (!run) {
        run = run_add(runner, order->number);
        rc = order_write(runner, order);
        if (rc < 0) {
            mu_log(MU_TRACE_ERROR,
                   "cannot start job %" PRIu64 ": cannot write "
                   "\"%s\": %s",
                   order->job, runner->config.folder, strerror(-rc));
        }
    }
    if (run) {
        look_in(run, 0);
    }
}

void
mu_job_run_stop(struct mu_job_runner *runner, uint64_t number)
{
    struct run *run = run_find(runner, number);

    run = run ? run : run_add(runner, number);
    if (run && !run->is_stopping) {
        run->is_stopping = true;
        if (is_supervised(run)) {
            mu_exec_process_signal(&run->parent, SIGTERM);
        } else {
            look_in(run, 0);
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

    runner->taken_count = 0;
    if (mu_exec_process_spawn(&runner->tidy, &spawn) < 0) {
        tidy_schedule(runner);
    }
}

void
mu_job_run_taken(struct mu_job_runner *runner, uint64_t number)
{
    char path[PATH_SIZE];

    (void)unlink(path_of(runner, number, MU_JOB_RUN_ORDER, path));
    for (struct run **at = &runner->runs; *at; at = &(*at)->next) {
        struct run *run = *at;

        if (run->number == number) {
            *at = run->next;
            run_free(run);
            break;
        }
    }
    if (++runner->taken_count == TIDY_TAKEN_COUNT &&
        runner->tidy.state == MU_EXEC_PROCESS_IDLE) {
        mu_loop_timer_arm(&runner->tidy_timer, mu_clock_now());
    }
}

void
mu_job_run_output_path(const struct mu_job_runner *runner, uint64_t number,
                       char path[MU_JOB_RUN_PATH_SIZE])
{
    (void)path_of(runner, number, MU_JOB_RUN_OUTPUT, path);
}

int64_t
mu_job_run_output(const struct mu_job_runner *runner, uint64_t number, uint64_t offset,
                  void *buffer, size_t size)
{
    char path[PATH_SIZE];
    int fd = open(path_of(runner, number, MU_JOB_RUN_OUTPUT, path), O_RDONLY | O_CLOEXEC);
    ssize_t got;

    if (fd < 0) {
        return -errno;
    }
    got = pread(fd, buffer, size, (off_t)offset);
    got = got < 0 ? -errno : got;
    (void)close(fd);
    return got;
}

int
mu_job_runner_new(const struct mu_job_run_config *config, struct mu_job_runner **ret_runner,
                  struct mu_errbuf *err)
{
    struct mu_job_runner *runner = calloc(1, sizeof(*runner));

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
    if (!runner->folder || !runner->program) {
        mu_job_runner_free(runner);
        return -ENOMEM;
    }
    if (mkdir(config->folder, 0700) < 0 && errno != EEXIST) {
        int rc = -errno;

        mu_errbuf_set(err, "cannot create job directory \"%s\": %s",
                      config->folder, strerror(-rc));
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
    mu_loop_timer_disarm(&runner->tidy_timer);
    mu_exec_process_done(&runner->tidy);
    free(runner->folder);
    free(runner->program);
    free(runner);
}
