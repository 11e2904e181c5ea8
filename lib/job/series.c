/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The series of the job table: what is known of each schedule. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "job/job_private.h"

/* A due time so far ahead was served under a wrong clock. Cron has the same threshold. */
static const int64_t CLOCK_ERROR_MS = INT64_C(3) * 60 * 60 * 1000;

/* Returns where the series called 'name' is, or belongs. */
static uint32_t
series_position(const struct mu_jobs *jobs, const char *name)
{
    return MU_LOWER_BOUND(series, jobs->series, jobs->series_count, strcmp(series->name, name) < 0);
}

static struct mu_job_series *
series_get(const struct mu_jobs *jobs, const char *name)
{
    uint32_t at = series_position(jobs, name);

    return at < jobs->series_count && strcmp(jobs->series[at].name, name) == 0 ? &jobs->series[at]
                                                                               : NULL;
}

const struct mu_job_series *
mu_job_table_find_series(const struct mu_jobs *jobs, const char *name)
{
    return series_get(jobs, name);
}

static struct mu_job_series *
series_add(const struct mu_job_work *work, const char *name)
{
    struct mu_jobs *jobs = work->jobs;
    uint32_t at = series_position(jobs, name);

    MU_ROWS_ROOM(work->arena, jobs->series, jobs->series_count, jobs->series_capacity);
    memmove(&jobs->series[at + 1], &jobs->series[at],
            (jobs->series_count - at) * sizeof(*jobs->series));
    jobs->series_count++;
    jobs->series[at] = (struct mu_job_series){
        .name = mu_arena_strdup(work->arena, name), .newest_due_ms = INT64_MIN, .calendar = ""};
    return &jobs->series[at];
}

static bool
announces_next_due_time(const struct mu_job_entry *entry)
{
    return entry->job.has_options && !entry->job.is_manual &&
           (entry->next_due_ms != 0 || (entry->calendar && *entry->calendar));
}

static void
next_due_record(const struct mu_job_work *work)
{
    const struct mu_job_entry *entry = work->entry;
    struct mu_job_series *series = series_get(work->jobs, entry->job.series);
    const char *calendar = entry->calendar ? entry->calendar : "";

    if (!series || !announces_next_due_time(entry)) {
        return;
    }
    series->next_due_ms = entry->next_due_ms;
    if (strcmp(series->calendar, calendar) != 0) {
        series->calendar = mu_arena_strdup(work->arena, calendar);
    }
}

void
mu_job_series_handle_duplicate(const struct mu_job_work *work)
{
    const struct mu_job *job = &work->entry->job;
    struct mu_job_series *series = series_get(work->jobs, job->series);

    next_due_record(work);
    if (series && announces_next_due_time(work->entry) && series->newest_due_ms < job->due_ms) {
        series->newest_due_ms = job->due_ms;
    }
}

/* Otherwise one run under a clock that was a year ahead would silence the schedule for a
 * year. */
static bool
is_due_time_in_future(const struct mu_job_series *series, const struct mu_job_entry *entry)
{
    return announces_next_due_time(entry) && series->newest_due_ms > CLOCK_ERROR_MS &&
           series->newest_due_ms - CLOCK_ERROR_MS > entry->wall_ms &&
           entry->job.due_ms < series->newest_due_ms;
}

int
mu_job_series_submit(const struct mu_job_work *work)
{
    const struct mu_job *job = &work->entry->job;
    struct mu_job_series *series = series_get(work->jobs, job->series);

    if (!series && work->jobs->series_count >= MU_JOB_SERIES_MAX) {
        return -ENOSPC;
    }
    series = series ? series : series_add(work, job->series);
    if (job->is_manual) {
        return 0;
    }
    next_due_record(work);
    if (series->newest_due_ms >= job->due_ms && !is_due_time_in_future(series, work->entry)) {
        return -EALREADY;
    }
    series->newest_due_ms = job->due_ms;
    return 0;
}

/* A job of a series has one task. If a run has finished it, that run is the newest end. */
static int32_t
job_exit_status(const struct mu_jobs *jobs, const struct mu_job *job)
{
    const struct mu_job_end *end = jobs->ends_count > 0 ? &jobs->ends[jobs->ends_count - 1] : NULL;
    int32_t status = 0;

    if (job->failed.count == 0) {
        return 0;
    }
    if (end && end->job == job->id && end->is_final && job->counts.failed > 0) {
        status = mu_job_run_exit_status(end->how, end->rc);
    }
    return status != 0 ? status : MU_JOB_STATUS_NO_OUTCOME;
}

void
mu_job_series_record_result(struct mu_jobs *jobs, const struct mu_job *job)
{
    struct mu_job_series *series = job->has_options ? series_get(jobs, job->series) : NULL;

    if (!series) {
        return;
    }
    series->last_job = job->id;
    series->last_outcome = job->has_expired ? MU_JOB_OUTCOME_FAILED : mu_job_outcome(job);
    series->last_status = job_exit_status(jobs, job);
    series->last_ended_ms = job->ended_ms;
    if (series->last_outcome == MU_JOB_OUTCOME_OK) {
        series->last_success_ms = job->ended_ms;
    }
}

void
mu_job_series_remove(struct mu_jobs *jobs, const struct mu_job_entry *entry)
{
    struct mu_job_series *series = series_get(jobs, entry->text);

    if (series && series->newest_due_ms == entry->due_ms) {
        jobs->series_count--;
        memmove(series, series + 1,
                (size_t)(jobs->series + jobs->series_count - series) * sizeof(*series));
    }
}
