/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/downgrade.h"

#include <string.h>

#include "base/vec.h"
#include "job/job_private.h"
#include "job/range.h"

/* No node has this name, so a task that waits again after the downgrade is given up. */
static const char NO_NODE[] = "(none)";

static bool
has_nonsuccess_dependency(const struct mu_job *job)
{
    for (uint32_t i = 0; i < job->after_count; i++) {
        if (job->after_kinds[i] != MU_JOB_AFTER_SUCCESS) {
            return true;
        }
    }
    return false;
}

static void
options_clear(struct mu_job *job)
{
    if (has_nonsuccess_dependency(job)) {
        job->after_count = 0;
    }
    job->has_options = false;
    memset(job->after_kinds, 0, sizeof(job->after_kinds));
    job->first_index = 0;
    job->index_step = 0;
    job->retry_delay_ms = 0;
    job->is_cpu_declared = false;
    job->is_manual = false;
    job->is_priority_granted = false;
    job->has_expired = false;
    job->unmet = 0;
    job->digest = (struct mu_digest){0};
}

/* Ranges that differed only in options become one. */
static void
ranges_clear_options(struct mu_job_ranges *ranges, struct mu_arena *arena)
{
    const struct mu_job_ranges old = *ranges;

    *ranges = (struct mu_job_ranges){0};
    for (uint32_t i = 0; i < old.count; i++) {
        mu_job_ranges_add_tasks(ranges, arena,
                                (struct mu_job_range){.first = old.items[i].first,
                                                      .count = old.items[i].count,
                                                      .tries = old.items[i].tries,
                                                      .losses = old.items[i].losses});
    }
}

static void
jobs_clear_options(struct mu_jobs *jobs, struct mu_arena *arena)
{
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        struct mu_job *job = &jobs->jobs[i];

        if (!job->has_options) {
            continue;
        }
        if (job->index_step != 0) { /* Another run would get the wrong index. */
            job->is_once = true;
            job->retries = 0;
            job->node = job->running > 0 ? NO_NODE : job->node;
        }
        options_clear(job);
        ranges_clear_options(&job->again, arena);
        ranges_clear_options(&job->failed, arena);
    }
    for (uint32_t i = 0; i < jobs->series_count; i++) {
        jobs->series[i] = (struct mu_job_series){.name = jobs->series[i].name,
                                                 .newest_due_ms = jobs->series[i].newest_due_ms,
                                                 .calendar = ""};
    }
    mu_job_table_recompute_totals(jobs, arena);
}

uint32_t
mu_job_downgrade_table(struct mu_jobs *jobs, struct mu_arena *arena, struct mu_arena *scratch,
                       int64_t wall_ms, struct mu_job_downgraded **ret_jobs)
{
    const struct mu_job_entry entry = {.wall_ms = wall_ms};
    struct mu_job_finishes finishes = {0};
    const struct mu_job_work work = {jobs, arena, scratch, scratch, &entry, &finishes};
    MU_VEC(struct mu_job_downgraded) stopped = {0};

    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        const struct mu_job *job = &jobs->jobs[i];
        bool is_cancelled = job->index_step != 0 || has_nonsuccess_dependency(job);

        if (job->ended_ms == 0 && (is_cancelled || job->retry_delay_ms > 0)) {
            *mu_vec_add(scratch, &stopped) =
                (struct mu_job_downgraded){.id = job->id, .is_held = !is_cancelled};
        }
    }
    jobs_clear_options(jobs, arena);
    for (size_t i = 0; i < stopped.count; i++) {
        struct mu_job *job = mu_job_find_for_update(jobs, stopped.items[i].id);

        if (stopped.items[i].is_held) {
            job->is_held = true;
        } else {
            mu_job_finish_waiting_tasks(&work, job, NULL, MU_JOB_OUTCOME_CANCELLED);
            mu_job_finish_if_done(&work, job);
        }
    }
    *ret_jobs = stopped.items;
    return (uint32_t)stopped.count;
}

bool
mu_job_downgrade_has_lost_indexes(const struct mu_job *job)
{
    return strcmp(job->node, NO_NODE) == 0;
}

void
mu_job_downgrade_entry(struct mu_job_entry *entry)
{
    struct mu_job *job = &entry->job;

    if (job->index_step != 0 || job->retry_delay_ms > 0 || job->is_manual ||
        has_nonsuccess_dependency(job) || job->spec.size > MU_JOB_SPEC_SIZE_MAX) {
        job->spec.size = 0;
        job->series = "";
        job->begin_by_ms = 1;
        job->is_held = true;
    }
    options_clear(job);
    if (entry->type == MU_JOB_ENTRY_UPDATE) {
        entry->type = MU_JOB_ENTRY_CONTROL; /* About job 0, so it is refused. */
    }
    entry->id = entry->spans_count > 0 ? 0 : entry->id;
    entry->has_options = false;
    entry->is_limited = false;
    entry->next_due_ms = 0;
    entry->calendar = NULL;
    entry->spans_count = 0;
}

/* Without its extensions, the job would run on the wrong nodes, or once on each. */
static void
extensions_clear(struct mu_job *job)
{
    job->kind = MU_JOB_KIND_ARRAY;
    job->filter = (struct mu_job_filter){0};
    job->decisive_end = NULL;
    job->node = NO_NODE;
    job->is_once = true;
    job->retries = 0;
    job->retry_delay_ms = 0;
    job->digest = (struct mu_digest){0};
}

uint32_t
mu_job_downgrade_extensions(struct mu_jobs *jobs, struct mu_arena *arena, struct mu_arena *scratch,
                            int64_t wall_ms, struct mu_job_downgraded **ret_jobs)
{
    const struct mu_job_entry entry = {.wall_ms = wall_ms};
    struct mu_job_finishes finishes = {0};
    const struct mu_job_work work = {jobs, arena, scratch, scratch, &entry, &finishes};
    MU_VEC(struct mu_job_downgraded) stopped = {0};
    bool is_changed = false;

    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        if (mu_job_table_find(jobs, jobs->runs[i].job)->kind != MU_JOB_KIND_ARRAY) {
            jobs->runs[i].stop = MU_JOB_STOP_CANCEL;
        }
    }
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        if (mu_job_has_extensions(&jobs->jobs[i])) {
            is_changed = true;
            extensions_clear(&jobs->jobs[i]);
            if (jobs->jobs[i].ended_ms == 0) {
                mu_vec_add(scratch, &stopped)->id = jobs->jobs[i].id;
            }
        }
    }
    if (is_changed) {
        mu_job_table_recompute_totals(jobs, arena);
    }
    for (size_t i = 0; i < stopped.count; i++) {
        struct mu_job *job = mu_job_find_for_update(jobs, stopped.items[i].id);

        if (job && job->ended_ms == 0) {
            mu_job_finish_waiting_tasks(&work, job, NULL, MU_JOB_OUTCOME_CANCELLED);
            mu_job_finish_if_done(&work, job);
        }
    }
    *ret_jobs = stopped.items;
    return (uint32_t)stopped.count;
}

void
mu_job_downgrade_entry_extensions(struct mu_job_entry *entry)
{
    if (entry->type == MU_JOB_ENTRY_GRANT_WIDE) {
        entry->type = MU_JOB_ENTRY_GRANT; /* Of task 0, so it has no effect. */
    } else if (entry->type == MU_JOB_ENTRY_CONTROL) {
        entry->word = MU_JOB_RETRY;
        entry->id = 0; /* So it is refused. */
    } else {
        extensions_clear(&entry->job);
        entry->job.series = "";
        entry->job.begin_by_ms = 1;
    }
}
