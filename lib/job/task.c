/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of job.h that read one job and its tasks. */

#include <string.h>

#include "job/job.h"
#include "job/range.h"

enum { CLOCK_SKEW_MS = 60000 };

uint32_t
mu_job_count_waiting_tasks(const struct mu_job *job)
{
    return job->parts + 1 - job->next + mu_job_ranges_count_tasks(&job->again);
}

/* A clock that is set back must not turn a pause of seconds into one of hours. */
static bool
is_ready(const struct mu_job *job, const struct mu_job_range *range, int64_t wall_ms)
{
    return range->ready_ms == 0 || range->ready_ms <= wall_ms ||
           (range->ready_ms - wall_ms - CLOCK_SKEW_MS) / 2 > job->retry_delay_ms;
}

uint32_t
mu_job_ready_tasks_count(const struct mu_job *job, int64_t wall_ms)
{
    uint32_t count = job->parts + 1 - job->next;

    for (uint32_t i = 0; i < job->again.count; i++) {
        count += is_ready(job, &job->again.items[i], wall_ms) ? job->again.items[i].count : 0;
    }
    return count;
}

uint32_t
mu_job_nth_ready_task(const struct mu_job *job, int64_t wall_ms, uint32_t i)
{
    for (uint32_t k = 0; k < job->again.count; k++) {
        const struct mu_job_range *range = &job->again.items[k];

        if (!is_ready(job, range, wall_ms)) {
            continue;
        }
        if (i < range->count) {
            return range->first + i;
        }
        i -= range->count;
    }
    return job->next + i;
}

int64_t
mu_job_next_ready_ms(const struct mu_job *job, int64_t wall_ms)
{
    int64_t next_ms = 0;

    for (uint32_t i = 0; job->retry_delay_ms > 0 && i < job->again.count; i++) {
        const struct mu_job_range *range = &job->again.items[i];

        if (!is_ready(job, range, wall_ms) && (next_ms == 0 || range->ready_ms < next_ms)) {
            next_ms = range->ready_ms;
        }
    }
    return next_ms;
}

bool
mu_job_has_unstarted(const struct mu_job *job)
{
    for (uint32_t i = 0; job->next > job->parts && i < job->again.count; i++) {
        if (job->again.items[i].is_fresh) {
            return true;
        }
    }
    return job->next <= job->parts;
}

uint32_t
mu_job_task_index(const struct mu_job *job, uint32_t part)
{
    return job->index_step == 0 ? part : job->first_index + (part - 1) * job->index_step;
}

uint32_t
mu_job_task_number_from_index(const struct mu_job *job, uint64_t index)
{
    uint32_t first = mu_job_task_index(job, 1);
    uint32_t step = job->index_step == 0 ? 1 : job->index_step;

    if (index < first || (index - first) % step != 0 || (index - first) / step >= job->parts) {
        return 0;
    }
    return (uint32_t)((index - first) / step) + 1;
}

int32_t
mu_job_declared_need(const struct mu_job *job, const char *name)
{
    for (uint32_t i = 0; i < job->needs_count; i++) {
        if (strcmp(job->needs[i].name, name) == 0) {
            bool is_implied = job->needs_count == 1 && job->needs[i].amount == 1 &&
                              strcmp(name, "cpu") == 0 && !job->is_cpu_declared;

            return is_implied ? 0 : job->needs[i].amount;
        }
    }
    return 0;
}

bool
mu_job_has_extensions(const struct mu_job *job)
{
    return job->kind != MU_JOB_KIND_ARRAY || !mu_job_filter_is_empty(&job->filter);
}

bool
mu_job_entry_has_extensions(const struct mu_job_entry *entry)
{
    return entry->type == MU_JOB_ENTRY_GRANT_WIDE ||
           (entry->type == MU_JOB_ENTRY_CONTROL && entry->word == MU_JOB_RERUN) ||
           (entry->type == MU_JOB_ENTRY_SUBMIT && mu_job_has_extensions(&entry->job));
}

enum mu_job_outcome
mu_job_outcome(const struct mu_job *job)
{
    if (job->ended_ms == 0) {
        return MU_JOB_OUTCOME_NONE;
    }
    if (job->counts.failed > 0) {
        return MU_JOB_OUTCOME_FAILED;
    }
    if (job->counts.lost > 0) {
        return MU_JOB_OUTCOME_LOST;
    }
    return job->counts.cancelled > 0 ? MU_JOB_OUTCOME_CANCELLED : MU_JOB_OUTCOME_OK;
}

const char *
mu_job_outcome_name(enum mu_job_outcome outcome)
{
    static const char *const names[] = {[MU_JOB_OUTCOME_OK] = "ok",
                                        [MU_JOB_OUTCOME_FAILED] = "failed",
                                        [MU_JOB_OUTCOME_LOST] = "lost",
                                        [MU_JOB_OUTCOME_CANCELLED] = "cancelled"};

    return names[outcome];
}

const char *
mu_job_dependency_kind_name(enum mu_job_after kind)
{
    static const char *const names[] = {[MU_JOB_AFTER_SUCCESS] = "success",
                                        [MU_JOB_AFTER_FAILURE] = "failure",
                                        [MU_JOB_AFTER_ANY] = "any"};

    return names[kind];
}

int32_t
mu_job_run_exit_status(enum mu_job_end_cause how, int32_t rc)
{
    if (how == MU_JOB_EXITED) {
        return rc;
    }
    if (how == MU_JOB_SIGNALLED) {
        return MU_JOB_STATUS_SIGNAL + (rc & 127);
    }
    return how == MU_JOB_LATE ? MU_JOB_STATUS_LATE : MU_JOB_STATUS_NO_OUTCOME;
}
