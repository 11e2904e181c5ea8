/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_archiver.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/job/job_archive.h"
#include "job/finish.h"
#include "replica/state.h"
#include "show/job_row.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/worker.h"

enum {
    CLOSE_MS = 2000,
    FLUSH_MS = 500,
    COPY_MS = 20,          /* Between two slices of the job table, */
    COPY_COUNT = 50,       /* of so many jobs: a node that joins has more urgent work. */
    TIDY_FIRST_MS = 60000, /* After the start. */
    TIDY_MS = 3600000,
    TIDY_SHARE = 16, /* Tidy sooner when this fraction of the limit has been added. */
    PENDING_SIZE_MAX = 32 << 20,
    READS_COUNT_MAX = 128,
};
#define ARENA_SIZE_MAX ((size_t)1 << 31)

/* One piece of work for the thread. */
struct task {
    struct mu_worker_item work;
    struct mu_job_archiver *archiver; /* The thread reads only its 'directory'. */
    struct mu_arena arena;
    struct mu_job_results_list list;
    /* Writing. */
    bool is_copy; /* From the job table: the archive might have it already. */
    int64_t written;
    int error;
    /* Reading. */
    struct mu_job_results_query query;
    mu_job_archiver_function *function;
    void *user;
    const char *answer;
    uint32_t successes;
    /* Tidying; 'size_max' is also found when writing. */
    struct mu_job_archive_limits limits;
    uint32_t evicted;
};

struct mu_job_archiver {
    const struct mu_core *core;
    char *directory;
    struct mu_worker *worker;
    struct task *collected; /* Not given to the thread yet; or null. */
    struct mu_loop_timer flush;
    struct mu_loop_timer copy;
    struct mu_loop_timer tidy;
    uint64_t batch;      /* The newest that has been seen. */
    uint64_t copy_below; /* The jobs with lower IDs are still to be copied. */
    size_t pending_size; /* Of the writes that the thread has. */
    uint32_t reads_count;
    int64_t written; /* Since the archive was tidied. */
    int error;       /* Of the last write. */
    bool is_tidying;
    bool is_closing;
};

static void
timer_arm_in(struct mu_loop_timer *timer, int64_t delay_ms)
{
    mu_loop_timer_arm(timer, mu_instant_after(mu_clock_now(), delay_ms));
}

static struct task *
task_new(struct mu_job_archiver *archiver, void (*run)(struct mu_worker_item *),
         void (*finish)(struct mu_worker_item *))
{
    struct task *task = calloc(1, sizeof(*task));

    if (task) {
        task->work = (struct mu_worker_item){.run = run, .finish = finish};
        task->archiver = archiver;
        mu_arena_init(&task->arena, ARENA_SIZE_MAX);
    }
    return task;
}

static void
task_free(struct task *task)
{
    mu_arena_done(&task->arena);
    free(task);
}

/* ---- Writing -------------------------------------------------------------------------- */

static void
error_report(struct mu_job_archiver *archiver, int error)
{
    if (error && !archiver->error) {
        mu_log(MU_TRACE_WARNING,
               "cannot write job results to \"%s\": %s; until the disk works again, only the "
               "other nodes keep new results",
               archiver->directory, strerror(-error));
    }
    archiver->error = error;
}

static void
write_task_run(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;
    const char *directory = task->archiver->directory;

    for (size_t i = 0; i < task->list.jobs.count; i++) {
        int64_t result = mu_job_archive_append(directory, &task->list.jobs.items[i], task->is_copy);

        task->written += result > 0 ? result : 0;
        task->error = result < 0 ? (int)result : task->error;
    }
    task->limits.size_max = mu_job_archive_size_max(directory);
}

static void
write_finish(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;
    struct mu_job_archiver *archiver = task->archiver;

    archiver->pending_size -= task->arena.used;
    archiver->written += task->written;
    error_report(archiver, task->error);
    if (archiver->written > task->limits.size_max / TIDY_SHARE && !archiver->is_tidying) {
        timer_arm_in(&archiver->tidy, 0);
    }
    task_free(task);
}

static void
on_flush(void *user)
{
    struct mu_job_archiver *archiver = user;
    struct task *task = archiver->collected;

    archiver->collected = NULL;
    mu_loop_timer_disarm(&archiver->flush);
    if (task && archiver->pending_size > PENDING_SIZE_MAX) {
        error_report(archiver, -ETIMEDOUT);
        task_free(task);
    } else if (task) {
        archiver->pending_size += task->arena.used;
        mu_worker_submit(archiver->worker, &task->work);
    }
}

/* Collects the run 'end' of 'job', or with null its outcome. */
static void
result_collect(struct mu_job_archiver *archiver, const struct mu_job *job,
               const struct mu_job_end *end)
{
    const struct mu_job_results key = mu_job_results_make_empty(job);
    struct task *task = archiver->collected;
    struct mu_job_results *results;

    if (!task) {
        task = archiver->collected = task_new(archiver, write_task_run, write_finish);
        timer_arm_in(&archiver->flush, FLUSH_MS);
    }
    if (!task) {
        return;
    }
    results = mu_job_results_find_or_add(&task->list, &task->arena, &key);
    if (end) {
        mu_job_results_add_run(results, &task->arena, end);
    } else {
        mu_show_job_store_row(results, job, &task->arena);
    }
}

/* ---- Copying from the job table ------------------------------------------------------- */

static void
table_copy_flush(struct mu_job_archiver *archiver)
{
    if (archiver->collected) {
        archiver->collected->is_copy = true;
    }
    on_flush(archiver);
}

/* The table soon drops the runs, so they are copied at once. Rendering a job costs more. */
static void
table_copy_start(struct mu_job_archiver *archiver)
{
    const struct mu_jobs *jobs = &mu_core_get_state(archiver->core)->jobs;

    on_flush(archiver);
    for (uint32_t i = 0; i < jobs->ends_count; i++) {
        const struct mu_job *job = mu_job_table_find(jobs, jobs->ends[i].job);

        if (job) {
            result_collect(archiver, job, &jobs->ends[i]);
        }
    }
    table_copy_flush(archiver);
    archiver->copy_below = jobs->next_job;
    timer_arm_in(&archiver->copy, COPY_MS);
}

static void
on_table_copy_timer(void *user)
{
    struct mu_job_archiver *archiver = user;
    const struct mu_jobs *jobs = &mu_core_get_state(archiver->core)->jobs;
    uint32_t count = 0;

    on_flush(archiver);
    for (uint32_t i = jobs->jobs_count; i-- > 0 && count < COPY_COUNT;) {
        const struct mu_job *job = &jobs->jobs[i];

        if (job->id < archiver->copy_below && job->ended_ms != 0) {
            result_collect(archiver, job, NULL);
            archiver->copy_below = job->id;
            count++;
        }
    }
    table_copy_flush(archiver);
    if (count == COPY_COUNT) {
        timer_arm_in(&archiver->copy, COPY_MS);
    }
}

void
mu_job_archiver_add_finished(struct mu_job_archiver *archiver,
                             const struct mu_effect_jobs_applied *applied)
{
    if (applied->batch != archiver->batch + 1) {
        table_copy_start(archiver);
    }
    archiver->batch = applied->batch;
    for (const struct mu_job_finish *one = applied->finished; one; one = one->next) {
        result_collect(archiver, &one->job, one->end);
    }
}

void
mu_job_archiver_on_state_change(struct mu_job_archiver *archiver)
{
    uint64_t batch = mu_core_get_state(archiver->core)->jobs.decided;

    if (batch != archiver->batch && mu_core_get_phase(archiver->core) == MU_CORE_ACTIVE) {
        archiver->batch = batch;
        table_copy_start(archiver);
    }
}

/* ---- Reading -------------------------------------------------------------------------- */

static void
read_task_run(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;
    const struct mu_job_results_query *query = &task->query;
    struct mu_job_results *results;
    struct mu_arena scratch;

    mu_arena_init(&scratch, ARENA_SIZE_MAX);
    mu_job_archive_read(task->archiver->directory, query, &task->list, &scratch);
    results = mu_job_results_find(&task->list, query->id, query->submitted_ms);
    task->successes = results ? mu_job_results_filter_runs(results, query, &scratch) : 0;
    task->answer =
        mu_arena_strdup(&task->arena, mu_job_results_format_reply(&task->list, query, &scratch));
    mu_arena_done(&scratch);
}

static void
read_finish(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;

    task->archiver->reads_count--;
    task->function(task->user, task->archiver->is_closing ? NULL : task->answer, task->successes);
    task_free(task);
}

bool
mu_job_archiver_read(struct mu_job_archiver *archiver, const struct mu_job_results_query *query,
                     mu_job_archiver_function *function, void *user)
{
    struct task *task = archiver->reads_count < READS_COUNT_MAX
                            ? task_new(archiver, read_task_run, read_finish)
                            : NULL;

    if (!task) {
        return false;
    }
    task->query = *query;
    task->function = function;
    task->user = user;
    archiver->reads_count++;
    on_flush(archiver);
    mu_worker_submit(archiver->worker, &task->work);
    return true;
}

/* ---- Tidying -------------------------------------------------------------------------- */

static void
tidy_task_run(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;

    task->limits.size_max = mu_job_archive_size_max(task->archiver->directory);
    task->evicted = mu_job_archive_tidy(task->archiver->directory, &task->limits);
}

static void
tidy_finish(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;

    if (task->evicted > 0) {
        mu_log(MU_TRACE_INFO,
               "deleted the results of %u jobs early, to keep \"%s\" within its limit of %lld MiB",
               task->evicted, task->archiver->directory, (long long)(task->limits.size_max >> 20));
    }
    task->archiver->is_tidying = false;
    task_free(task);
}

static void
on_tidy(void *user)
{
    struct mu_job_archiver *archiver = user;
    const struct mu_jobs *jobs = &mu_core_get_state(archiver->core)->jobs;
    bool may_tidy = !archiver->is_tidying && mu_core_get_phase(archiver->core) == MU_CORE_ACTIVE;
    struct task *task = may_tidy ? task_new(archiver, tidy_task_run, tidy_finish) : NULL;
    uint64_t *live;

    timer_arm_in(&archiver->tidy, task ? TIDY_MS : TIDY_FIRST_MS);
    if (!task) {
        return;
    }
    live = mu_arena_new(&task->arena, uint64_t, jobs->jobs_count + 1);
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        live[i] = jobs->jobs[i].id;
    }
    task->limits = (struct mu_job_archive_limits){
        .now_s = mu_clock_wall_ms() / 1000, .live = live, .live_count = jobs->jobs_count};
    archiver->is_tidying = true;
    archiver->written = 0;
    mu_worker_submit(archiver->worker, &task->work);
}

struct mu_job_archiver *
mu_job_archiver_new(struct mu_loop *loop, const struct mu_core *core, const char *directory)
{
    struct mu_job_archiver *archiver = calloc(1, sizeof(*archiver));

    if (!archiver) {
        return NULL;
    }
    archiver->core = core;
    archiver->directory = strdup(directory);
    archiver->worker =
        archiver->directory ? mu_worker_new(&(struct mu_worker_config){.loop = loop}) : NULL;
    if (!archiver->worker) {
        free(archiver->directory);
        free(archiver);
        return NULL;
    }
    mu_loop_timer_init(&archiver->flush, loop, on_flush, archiver);
    mu_loop_timer_init(&archiver->copy, loop, on_table_copy_timer, archiver);
    mu_loop_timer_init(&archiver->tidy, loop, on_tidy, archiver);
    timer_arm_in(&archiver->tidy, TIDY_FIRST_MS);
    return archiver;
}

void
mu_job_archiver_free(struct mu_job_archiver *archiver)
{
    bool has_stopped;

    if (!archiver) {
        return;
    }
    on_flush(archiver);
    archiver->is_closing = true;
    has_stopped = mu_worker_free(archiver->worker, CLOSE_MS);
    mu_loop_timer_disarm(&archiver->copy);
    mu_loop_timer_disarm(&archiver->tidy);
    if (has_stopped) {
        free(archiver->directory);
        free(archiver);
    }
}
