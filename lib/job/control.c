/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Applies what a user asks of a job or of some of its tasks: cancel, hold, release, retry,
 * rerun. */

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "job/job_private.h"
#include "job/range.h"
#include "job/totals.h"

static struct mu_job_answer
unknown_task_refuse(const struct mu_job_work *work, const struct mu_job *job, uint32_t index)
{
    const char *step =
        job->index_step > 1 ? mu_text_make(work->scratch, ":%" PRIu32, job->index_step) : "";

    return mu_job_refuse(work, -ENOENT,
                         "task %" PRIu64 ".%" PRIu32 " not found; job %" PRIu64 " has the tasks "
                         "%" PRIu32 "-%" PRIu32 "%s",
                         job->id, index, job->id, mu_job_task_index(job, 1),
                         mu_job_task_index(job, job->parts), step);
}

/* Marks the parts that the entry names. A range must lie within the job's, and hit a task. */
static struct mu_job_answer
tasks_select(const struct mu_job_work *work, const struct mu_job *job, bool *is_selected)
{
    for (uint32_t i = 0; i < work->entry->spans_count && i < MU_JOB_SPANS_MAX; i++) {
        const struct mu_job_span *span = &work->entry->spans[i];
        uint32_t step = job->index_step > 0 ? job->index_step : 1;
        uint32_t first = mu_job_task_index(job, 1);
        bool is_hit = false;

        if (span->first < first || span->step == 0) {
            return unknown_task_refuse(work, job, span->first);
        }
        if ((span->last - first) / step >= job->parts) {
            return unknown_task_refuse(work, job, span->last);
        }
        for (uint32_t part = (span->first - first) / step + 1;
             part <= (span->last - first) / step + 1; part++) {
            uint32_t index = mu_job_task_index(job, part);

            if (index >= span->first && (index - span->first) % span->step == 0) {
                is_selected[part] = true;
                is_hit = true;
            }
        }
        if (!is_hit) {
            return unknown_task_refuse(work, job, span->first);
        }
    }
    return mu_job_answer_ok();
}

/* 'is_selected' is null for the whole job. */
static struct mu_job_answer
job_cancel(const struct mu_job_work *work, struct mu_job *job, const bool *is_selected)
{
    uint32_t cancelled = job->counts.cancelled;
    bool is_stopping = false;

    for (uint32_t i = 0; job->running > 0 && i < work->jobs->runs_count; i++) {
        struct mu_job_run *run = &work->jobs->runs[i];

        if (run->job == job->id && (!is_selected || is_selected[run->part])) {
            run->stop = MU_JOB_STOP_CANCEL;
            is_stopping = true;
        }
    }
    job->has_options |= is_selected != NULL; /* Tasks can be left out of their order now. */
    mu_job_finish_waiting_tasks(work, job, is_selected, MU_JOB_OUTCOME_CANCELLED);
    if (is_selected && !is_stopping && job->counts.cancelled == cancelled) {
        return mu_job_refuse(work, -EALREADY,
                             "the selected tasks of job %" PRIu64 " have already finished",
                             job->id);
    }
    mu_job_finish_if_done(work, job);
    return mu_job_answer_ok();
}

/* Release 0.2 does not record which task has which outcome. Returns the outcome of such
 * tasks if they all have the same. */
static enum mu_job_outcome
unrecorded_outcome(const struct mu_job *job)
{
    struct mu_job_counts rest = job->counts;

    for (uint32_t i = 0; i < job->failed.count; i++) {
        if (job->failed.items[i].outcome != MU_JOB_OUTCOME_NONE) {
            *mu_job_outcome_counter(&rest, job->failed.items[i].outcome) -=
                job->failed.items[i].count;
        }
    }
    if ((rest.failed > 0) + (rest.lost > 0) + (rest.cancelled > 0) != 1) {
        return MU_JOB_OUTCOME_NONE;
    }
    if (rest.failed > 0) {
        return MU_JOB_OUTCOME_FAILED;
    }
    return rest.lost > 0 ? MU_JOB_OUTCOME_LOST : MU_JOB_OUTCOME_CANCELLED;
}

/* Subtracts the outcomes of 'parts' from 'counts'. False: one of them is unknown. */
static bool
outcomes_subtract(const struct mu_job *job, const struct mu_job_ranges *parts,
                  struct mu_job_counts *counts)
{
    enum mu_job_outcome unrecorded = unrecorded_outcome(job);

    for (uint32_t i = 0; i < parts->count; i++) {
        enum mu_job_outcome outcome = parts->items[i].outcome;

        outcome = outcome == MU_JOB_OUTCOME_NONE ? unrecorded : outcome;
        if (outcome == MU_JOB_OUTCOME_NONE) {
            return false;
        }
        *mu_job_outcome_counter(counts, outcome) -= parts->items[i].count;
    }
    return true;
}

static struct mu_job_answer
retry_check(const struct mu_job_work *work, const struct mu_job *job, uint32_t ranges_count)
{
    struct mu_errbuf err;
    int r;

    if (ranges_count == 0) {
        return mu_job_refuse(work, -EALREADY, "job %" PRIu64 " has no failed tasks%s", job->id,
                             work->entry->spans_count > 0 ? " among the selected ones" : "");
    }
    if (job->kind == MU_JOB_KIND_WIDE && job->running > 0) {
        return mu_job_refuse(work, -EPROTO,
                             "cannot retry job %" PRIu64 ": its processes have not ended on all "
                             "nodes; run \"muster job wait %" PRIu64 "\" first",
                             job->id, job->id);
    }
    if (job->is_once) {
        return mu_job_refuse(work, -EPROTO,
                             "cannot retry job %" PRIu64 ": it was submitted to run at most "
                             "once; submit a new job if a second run is safe",
                             job->id);
    }
    r = job->ended_ms != 0 && work->entry->is_limited
            ? mu_job_totals_check_user_quota(&work->jobs->totals, job, &err)
            : 0;
    return r < 0 ? mu_job_refuse(work, r, "%s", err.text) : mu_job_answer_ok();
}

static void
job_reopen(const struct mu_job_work *work, struct mu_job *job)
{
    mu_job_totals_remove(&work->jobs->totals, job);
    job->ended_ms = 0;
    mu_job_totals_add(&work->jobs->totals, work->arena, job);
}

static struct mu_job_answer
job_retry(const struct mu_job_work *work, struct mu_job *job, const bool *is_selected)
{
    struct mu_job_counts counts = {.ok = job->counts.ok};
    struct mu_job_ranges parts = job->failed;
    struct mu_job_ranges staying = {0};
    struct mu_job_answer answer;

    if (is_selected) {
        parts = mu_job_ranges_select(&job->failed, work->temporary, is_selected, true);
        staying = mu_job_ranges_select(&job->failed, work->temporary, is_selected, false);
    }
    answer = retry_check(work, job, parts.count);
    if (answer.error != 0) {
        return answer;
    }
    counts = staying.count > 0 ? job->counts : counts;
    if (staying.count > 0 && !outcomes_subtract(job, &parts, &counts)) {
        return mu_job_refuse(work, -EPROTO,
                             "cannot retry single tasks of job %" PRIu64 ": it has no record of "
                             "which failed and which were cancelled or lost; run \"muster job "
                             "retry %" PRIu64 "\"",
                             job->id, job->id);
    }
    for (uint32_t i = 0; i < parts.count; i++) {
        parts.items[i] =
            (struct mu_job_range){.first = parts.items[i].first, .count = parts.items[i].count};
    }
    mu_job_ranges_merge(&job->again, work->arena, &parts);
    job->failed.count = 0;
    mu_job_ranges_merge(&job->failed, work->arena, &staying);
    job->refused_count = 0;
    job->counts = counts;
    job_reopen(work, job);
    /* The deadline still holds for the tasks that the user has not named. */
    job->begin_by_ms = is_selected && mu_job_has_unstarted(job) ? job->begin_by_ms : 0;
    job->has_expired &= staying.count > 0;
    job->unmet = 0;
    return mu_job_answer_ok();
}

static void
tasks_deselect(const struct mu_job_ranges *ranges, bool *is_selected)
{
    for (uint32_t i = 0; i < ranges->count; i++) {
        memset(is_selected + ranges->items[i].first, 0, ranges->items[i].count * sizeof(bool));
    }
}

/* A task has succeeded if it was started, and neither runs, nor waits, nor has failed. */
static struct mu_job_answer
job_rerun(const struct mu_job_work *work, struct mu_job *job, bool *is_selected)
{
    struct mu_job_range started = {.first = 1, .count = job->next - 1};
    struct mu_job_ranges parts = {0};
    struct mu_job_answer answer;

    if (is_selected && started.count > 0) {
        tasks_deselect(&job->again, is_selected);
        tasks_deselect(&job->failed, is_selected);
        for (uint32_t i = 0; i < work->jobs->runs_count; i++) {
            if (work->jobs->runs[i].job == job->id) {
                is_selected[work->jobs->runs[i].part] = false;
            }
        }
        parts = mu_job_ranges_select(&(struct mu_job_ranges){.items = &started, .count = 1},
                                     work->temporary, is_selected, true);
    }
    if (parts.count == 0) {
        return mu_job_refuse(work, -EALREADY, "no selected task of job %" PRIu64 " has succeeded",
                             job->id);
    }
    answer = retry_check(work, job, parts.count);
    if (answer.error == 0) {
        mu_job_ranges_merge(&job->again, work->arena, &parts);
        job->counts.ok -= mu_job_ranges_count_tasks(&parts);
        job_reopen(work, job);
    }
    return answer;
}

struct mu_job_answer
mu_job_control_apply(const struct mu_job_work *work)
{
    const struct mu_job_entry *entry = work->entry;
    struct mu_job *job = mu_job_find_for_update(work->jobs, entry->id);
    bool *is_selected = NULL;

    if (!job) {
        return mu_job_refuse(work, -ENOENT, "job %" PRIu64 " not found; %s", entry->id,
                             entry->id > 0 && entry->id < work->jobs->next_job
                                 ? "it has finished and left the job table; to run it again, "
                                   "submit a new job"
                                 : "run \"muster job list --all\" to list the jobs");
    }
    if (strcmp(entry->user, "root") != 0 && strcmp(entry->user, job->user) != 0) {
        return mu_job_refuse(work, -EACCES,
                             "permission denied: job %" PRIu64 " belongs to user \"%s\"; "
                             "only its owner and root can change it",
                             job->id, job->user);
    }
    if (job->ended_ms != 0 && entry->word != MU_JOB_RETRY && entry->word != MU_JOB_RERUN) {
        return mu_job_refuse(work, -EALREADY, "job %" PRIu64 " has already finished", job->id);
    }
    if (job->kind == MU_JOB_KIND_MAP && entry->word == MU_JOB_RETRY) {
        return mu_job_refuse(work, -EPROTO,
                             "cannot retry job %" PRIu64 ": the cluster does not keep the input of "
                             "a map; run \"muster job map\" again",
                             job->id);
    }
    if (job->kind != MU_JOB_KIND_ARRAY && entry->spans_count > 0) {
        return mu_job_refuse(work, -EPROTO,
                             "cannot select tasks of job %" PRIu64 ": they belong together; "
                             "specify the whole job",
                             job->id);
    }
    if (entry->spans_count > 0) {
        struct mu_job_answer answer;

        is_selected = mu_arena_new(work->temporary, bool, job->parts + 1);
        answer = tasks_select(work, job, is_selected);
        if (answer.error != 0) {
            return answer;
        }
    }
    switch (entry->word) {
    case MU_JOB_CANCEL:
        return job_cancel(work, job, is_selected);
    case MU_JOB_HOLD:
        job->is_held = true;
        break;
    case MU_JOB_RELEASE:
        job->is_held = false;
        job->refused_count = 0; /* The user has presumably fixed the cause. */
        break;
    case MU_JOB_RETRY:
        return job_retry(work, job, is_selected);
    case MU_JOB_RERUN:
        return job_rerun(work, job, is_selected);
    }
    return mu_job_answer_ok();
}
