/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/job.h"

#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "job/finish.h"
#include "job/job_private.h"
#include "job/range.h"
#include "job/totals.h"

/* The time of an entry is that of the last TICK, and so up to this much too early. */
enum { CLOCK_LAG_MS = 1000 };

void
mu_job_table_init(struct mu_jobs *jobs)
{
    *jobs = (struct mu_jobs){.next_job = 1, .next_run = 1};
}

uint64_t
mu_job_hash_boot_id(const char *boot_id)
{
    return mu_digest_of(boot_id, strlen(boot_id)).low;
}

const struct mu_job *
mu_job_table_find(const struct mu_jobs *jobs, uint64_t id)
{
    uint32_t at = MU_LOWER_BOUND(job, jobs->jobs, jobs->jobs_count, job->id < id);

    return at < jobs->jobs_count && jobs->jobs[at].id == id ? &jobs->jobs[at] : NULL;
}

struct mu_job *
mu_job_find_for_update(const struct mu_jobs *jobs, uint64_t id)
{
    const struct mu_job *found = mu_job_table_find(jobs, id);
    struct mu_job *job = found ? &jobs->jobs[found - jobs->jobs] : NULL;

    if (job) {
        job->digest = (struct mu_digest){0};
    }
    return job;
}

static struct mu_job_run *
run_get(const struct mu_jobs *jobs, uint64_t number)
{
    uint32_t at = MU_LOWER_BOUND(run, jobs->runs, jobs->runs_count, run->number < number);

    return at < jobs->runs_count && jobs->runs[at].number == number ? &jobs->runs[at] : NULL;
}

const struct mu_job_run *
mu_job_table_find_run(const struct mu_jobs *jobs, uint64_t number)
{
    return run_get(jobs, number);
}

struct mu_job_answer
mu_job_refuse(const struct mu_job_work *work, int error, const char *format, ...)
{
    struct mu_job_answer answer = {.error = error};
    va_list args;

    va_start(args, format);
    answer.text = mu_text_vmake(work->scratch, format, args);
    va_end(args);
    return answer;
}

/* Returns whether 'job' waited for the failure of a job that has succeeded. */
static bool
dependency_remove(struct mu_jobs *jobs, struct mu_job *job, struct mu_job *before)
{
    bool is_ok = before->failed.count == 0;
    bool is_unmet = false;
    uint32_t kept = 0;

    for (uint32_t k = 0; k < job->after_count; k++) {
        enum mu_job_after kind = job->after_kinds[k];

        /* A failed job can still succeed by a retry. */
        if (job->after[k] != before->id || (kind == MU_JOB_AFTER_SUCCESS && !is_ok)) {
            before->dependents += job->after[k] == before->id ? 1 : 0;
            job->after_kinds[kept] = kind;
            job->after[kept++] = job->after[k];
        } else if (kind == MU_JOB_AFTER_FAILURE && is_ok) {
            is_unmet = true;
        }
    }
    if (kept < job->after_count) {
        jobs->totals.waiting -= kept == 0 ? 1 : 0;
        job->after_count = kept;
        job->digest = (struct mu_digest){0};
    }
    return is_unmet;
}

static uint32_t
dependency_count(const struct mu_job *job, uint64_t id)
{
    uint32_t count = 0;

    for (uint32_t k = 0; k < job->after_count; k++) {
        count += job->after[k] == id ? 1 : 0;
    }
    return count;
}

/* Rows of the table that have no tasks left, in the order in which they finish. */
struct finishing {
    MU_VEC(uint64_t) ids;
};

/* Dependents are younger, so the search starts behind the job and ends at the last one. */
static void
dependents_update(const struct mu_job_work *work, struct mu_job *before,
                  struct finishing *finishing)
{
    struct mu_jobs *jobs = work->jobs;
    uint32_t left = before->dependents;

    before->dependents = 0;
    for (struct mu_job *job = before + 1; left > 0 && job < jobs->jobs + jobs->jobs_count; job++) {
        uint32_t count = dependency_count(job, before->id);

        left -= count < left ? count : left;
        if (count > 0 && dependency_remove(jobs, job, before) && job->ended_ms == 0) {
            job->unmet = before->id;
            mu_job_finish_waiting_tasks(work, job, NULL, MU_JOB_OUTCOME_CANCELLED);
            *mu_vec_add(work->scratch, &finishing->ids) = job->id;
        }
    }
}

void
mu_job_finish_if_done(const struct mu_job_work *work, struct mu_job *job)
{
    struct finishing finishing = {0};

    if (job->running > 0 || mu_job_count_waiting_tasks(job) > 0) {
        return;
    }
    *mu_vec_add(work->scratch, &finishing.ids) = job->id;
    for (size_t i = 0; i < finishing.ids.count; i++) {
        job = mu_job_find_for_update(work->jobs, finishing.ids.items[i]);
        mu_job_totals_remove(&work->jobs->totals, job);
        job->ended_ms = work->entry->wall_ms > 0 ? work->entry->wall_ms : 1;
        mu_job_totals_add(&work->jobs->totals, work->arena, job);
        mu_job_series_record_result(work->jobs, job);
        mu_job_finishes_add(work->finishes, work->scratch, job, NULL);
        dependents_update(work, job, &finishing);
    }
    mu_job_totals_drop_old_jobs(work->jobs, work->scratch);
}

uint32_t *
mu_job_outcome_counter(struct mu_job_counts *counts, enum mu_job_outcome outcome)
{
    if (outcome == MU_JOB_OUTCOME_FAILED) {
        return &counts->failed;
    }
    if (outcome == MU_JOB_OUTCOME_LOST) {
        return &counts->lost;
    }
    return outcome == MU_JOB_OUTCOME_OK ? &counts->ok : &counts->cancelled;
}

/* Records the outcome of 'parts', which have been taken from where they were. */
static void
tasks_finish(const struct mu_job_work *work, struct mu_job *job, struct mu_job_ranges parts,
             enum mu_job_outcome outcome)
{
    for (uint32_t i = 0; i < parts.count; i++) {
        *mu_job_outcome_counter(&job->counts, outcome) += parts.items[i].count;
        parts.items[i].ready_ms = 0;
        parts.items[i].is_fresh = false;
        parts.items[i].outcome = job->has_options ? outcome : MU_JOB_OUTCOME_NONE;
    }
    if (outcome != MU_JOB_OUTCOME_OK) {
        mu_job_ranges_merge(&job->failed, work->arena, &parts);
    }
}

/* Moves the parts up to 'last' that were never started to those that wait again. */
static void
unstarted_tasks_requeue(const struct mu_job_work *work, struct mu_job *job, uint32_t last)
{
    if (last >= job->next) {
        mu_job_ranges_add_tasks(&job->again, work->arena,
                                (struct mu_job_range){.first = job->next,
                                                      .count = last + 1 - job->next,
                                                      .is_fresh = true});
        job->next = last + 1;
    }
}

void
mu_job_finish_waiting_tasks(const struct mu_job_work *work, struct mu_job *job,
                            const bool *is_selected, enum mu_job_outcome outcome)
{
    struct mu_job_ranges ending;
    struct mu_job_ranges staying = {0};
    uint32_t last = job->parts;

    while (is_selected && last >= job->next && !is_selected[last]) {
        last--;
    }
    unstarted_tasks_requeue(work, job, last);
    ending = job->again;
    if (is_selected) {
        ending = mu_job_ranges_select(&job->again, work->temporary, is_selected, true);
        staying = mu_job_ranges_select(&job->again, work->temporary, is_selected, false);
    }
    tasks_finish(work, job, ending, outcome);
    job->again.count = 0;
    mu_job_ranges_merge(&job->again, work->arena, &staying);
}

/* Cancels the parts that were never started. */
static void
unstarted_tasks_cancel(const struct mu_job_work *work, struct mu_job *job)
{
    struct mu_job_ranges fresh = {0};
    uint32_t kept = 0;

    unstarted_tasks_requeue(work, job, job->parts);
    for (uint32_t i = 0; i < job->again.count; i++) {
        if (job->again.items[i].is_fresh) {
            mu_job_ranges_add_tasks(&fresh, work->temporary, job->again.items[i]);
        } else {
            job->again.items[kept++] = job->again.items[i];
        }
    }
    job->again.count = kept;
    job->has_expired |= job->has_options && fresh.count > 0;
    tasks_finish(work, job, fresh, MU_JOB_OUTCOME_CANCELLED);
}

/* Takes a part out of where it waits; a count of 0: it does not. */
static struct mu_job_range
waiting_task_dequeue(const struct mu_job_work *work, struct mu_job *job, uint32_t part)
{
    if (part == job->next && part <= job->parts) {
        job->next++;
        return (struct mu_job_range){.first = part, .count = 1};
    }
    return mu_job_ranges_remove_task(&job->again, work->arena, part);
}

uint64_t
mu_job_first_run_of_epoch(uint64_t epoch)
{
    return epoch << 24;
}

uint64_t
mu_job_run_add(const struct mu_job_work *work, struct mu_job *job, const struct mu_job_range *task,
               struct mu_job_host host, uint64_t epoch)
{
    struct mu_jobs *jobs = work->jobs;

    /* A new epoch skips the numbers that a lost history might have used. */
    if (jobs->next_run < mu_job_first_run_of_epoch(epoch)) {
        jobs->next_run = mu_job_first_run_of_epoch(epoch);
    }
    MU_ROWS_ROOM(work->arena, jobs->runs, jobs->runs_count, jobs->runs_capacity);
    jobs->runs[jobs->runs_count++] = (struct mu_job_run){.number = jobs->next_run,
                                                         .job = job->id,
                                                         .part = task->first,
                                                         .tries = task->tries + 1,
                                                         .losses = task->losses,
                                                         .node_id = host.node_id,
                                                         .life = host.life,
                                                         .granted_ms = work->entry->wall_ms};
    job->running++;
    return jobs->next_run++;
}

static struct mu_job_answer
task_grant_apply(const struct mu_job_work *work, uint64_t epoch)
{
    const struct mu_job_entry *entry = work->entry;
    const struct mu_job_host host = {entry->node_id, entry->life};
    struct mu_job *job = mu_job_find_for_update(work->jobs, entry->id);
    struct mu_job_range part;

    if (!job || job->kind == MU_JOB_KIND_WIDE || job->is_held || job->after_count > 0 ||
        work->jobs->runs_count >= MU_JOB_RUNS_MAX ||
        (job->at_once > 0 && job->running >= job->at_once)) {
        return mu_job_answer_ok(); /* The table has changed; the coordinator picks again. */
    }
    part = waiting_task_dequeue(work, job, entry->part);
    if (part.count == 0) {
        return mu_job_answer_ok();
    }
    return (struct mu_job_answer){.id = mu_job_run_add(work, job, &part, host, epoch), .text = ""};
}

void
mu_job_end_append(const struct mu_job_work *work, const struct mu_job_end *end)
{
    struct mu_jobs *jobs = work->jobs;

    if (jobs->ends_count >= MU_JOB_ENDS_MAX + MU_JOB_ENDS_MAX / 8) {
        uint32_t over = jobs->ends_count - MU_JOB_ENDS_MAX;

        memmove(jobs->ends, jobs->ends + over, MU_JOB_ENDS_MAX * sizeof(*jobs->ends));
        jobs->ends_count = MU_JOB_ENDS_MAX;
    }
    MU_ROWS_ROOM(work->arena, jobs->ends, jobs->ends_count, jobs->ends_capacity);
    jobs->ends[jobs->ends_count++] = *end;
    mu_job_finishes_add(work->finishes, work->scratch, mu_job_table_find(jobs, end->job), end);
}

/* Failures, node losses and preemptions are counted separately. */
enum mu_job_outcome
mu_job_run_decide_outcome(const struct mu_job *job, struct mu_job_run *run,
                          const struct mu_job_end *end)
{
    const enum mu_job_end_cause how = end->how;

    if (how == MU_JOB_EXITED && end->rc == 0) {
        return MU_JOB_OUTCOME_OK;
    }
    if (run->stop == MU_JOB_STOP_CANCEL) {
        return MU_JOB_OUTCOME_CANCELLED;
    }
    if (how == MU_JOB_LOST) {
        run->tries--;
        run->losses++;
        return job->is_once || run->losses >= MU_JOB_LOSSES_MAX ? MU_JOB_OUTCOME_LOST
                                                                : MU_JOB_OUTCOME_NONE;
    }
    if (how == MU_JOB_REFUSED) { /* It never started, so another node might be able to run it. */
        run->tries--;
        return MU_JOB_OUTCOME_NONE;
    }
    if (how == MU_JOB_STOPPED) { /* It was preempted, or its node had no quorum. */
        run->tries--;
        return job->is_once ? MU_JOB_OUTCOME_LOST : MU_JOB_OUTCOME_NONE;
    }
    return run->tries <= job->retries ? MU_JOB_OUTCOME_NONE : MU_JOB_OUTCOME_FAILED;
}

static void
refusing_node_record(const struct mu_job_work *work, struct mu_job *job, uint32_t node_id)
{
    for (uint32_t i = 0; i < job->refused_count; i++) {
        if (job->refused[i] == node_id) {
            return;
        }
    }
    MU_ROWS_ROOM(work->arena, job->refused, job->refused_count, job->refused_capacity);
    job->refused[job->refused_count++] = node_id;
}

/* Only a failure of the task itself is followed by the pause. */
int64_t
mu_job_retry_time_ms(const struct mu_job *job, const struct mu_job_end *end)
{
    bool is_failure =
        end->how == MU_JOB_EXITED || end->how == MU_JOB_SIGNALLED || end->how == MU_JOB_LATE;

    if (job->retry_delay_ms == 0 || !is_failure) {
        return 0;
    }
    if (end->ended_ms > INT64_MAX - CLOCK_LAG_MS - job->retry_delay_ms) {
        return INT64_MAX;
    }
    return end->ended_ms + CLOCK_LAG_MS + job->retry_delay_ms;
}

/* Once the client of a map has finished, all slots have the outcome that it has told the first. */
static enum mu_job_outcome
slot_decide_outcome(const struct mu_job_work *work, struct mu_job *job, struct mu_job_run *run,
                    const struct mu_job_end *end)
{
    /* A slot that was killed says nothing about the map; its client repeats the task. */
    const struct mu_job_end own = {.how = end->how == MU_JOB_SIGNALLED ? MU_JOB_LOST : end->how};
    enum mu_job_outcome outcome;

    if (!job->decisive_end && end->how == MU_JOB_EXITED) {
        job->decisive_end = mu_arena_copy(work->arena, end, sizeof(*end));
    }
    outcome = mu_job_run_decide_outcome(job, run, job->decisive_end ? job->decisive_end : &own);
    if (job->decisive_end && outcome != MU_JOB_OUTCOME_NONE) {
        mu_job_finish_waiting_tasks(work, job, NULL, outcome);
    }
    job->decisive_end = job->running > 0 ? job->decisive_end : NULL;
    return outcome;
}

static void
task_run_finish(const struct mu_job_work *work, struct mu_job *job, struct mu_job_run run,
                struct mu_job_end *end)
{
    const enum mu_job_outcome outcome = job->kind == MU_JOB_KIND_MAP
                                            ? slot_decide_outcome(work, job, &run, end)
                                            : mu_job_run_decide_outcome(job, &run, end);
    struct mu_job_range part = {
        .first = run.part, .count = 1, .tries = run.tries, .losses = run.losses};

    if (outcome == MU_JOB_OUTCOME_NONE) {
        part.ready_ms = mu_job_retry_time_ms(job, end);
        mu_job_ranges_add_tasks(&job->again, work->arena, part);
    } else {
        tasks_finish(work, job, (struct mu_job_ranges){.items = &part, .count = 1}, outcome);
    }
    end->is_final = outcome != MU_JOB_OUTCOME_NONE;
    mu_job_end_append(work, end);
}

static void
run_finish(const struct mu_job_work *work, uint32_t at, enum mu_job_end_cause how)
{
    struct mu_jobs *jobs = work->jobs;
    const struct mu_job_entry *entry = work->entry;
    struct mu_job_run run = jobs->runs[at];
    struct mu_job *job = mu_job_find_for_update(jobs, run.job);
    struct mu_job_end end = {
        .number = run.number,
        .job = run.job,
        .part = run.part,
        .node_id = run.node_id,
        .tries = run.tries,
        .how = how,
        .rc = how == MU_JOB_LOST ? 0 : entry->rc,
        .granted_ms = run.granted_ms,
        .ended_ms = entry->wall_ms,
        .text = mu_arena_strdup(work->arena, how == MU_JOB_LOST ? "" : entry->text)};

    jobs->runs_count--;
    memmove(&jobs->runs[at], &jobs->runs[at + 1], (jobs->runs_count - at) * sizeof(*jobs->runs));
    job->running--;
    job->has_options |= entry->has_options;
    if (how == MU_JOB_REFUSED) {
        refusing_node_record(work, job, run.node_id);
    }
    if (job->kind == MU_JOB_KIND_WIDE) {
        mu_job_wide_run_finish(work, job, run, &end);
    } else {
        task_run_finish(work, job, run, &end);
    }
    mu_job_finish_if_done(work, job);
}

static struct mu_job_answer
run_result_apply(const struct mu_job_work *work)
{
    const struct mu_job_entry *entry = work->entry;
    const struct mu_job_run *run = run_get(work->jobs, entry->number);

    if (run && run->node_id == entry->node_id && entry->how != MU_JOB_LOST) {
        run_finish(work, (uint32_t)(run - work->jobs->runs), entry->how);
    }
    return mu_job_answer_ok();
}

static struct mu_job_answer
node_loss_apply(const struct mu_job_work *work)
{
    const struct mu_jobs *jobs = work->jobs;

    for (uint32_t i = jobs->runs_count; i-- > 0;) {
        if (jobs->runs[i].node_id == work->entry->node_id &&
            jobs->runs[i].life == work->entry->life) {
            run_finish(work, i, MU_JOB_LOST);
        }
    }
    return mu_job_answer_ok();
}

static struct mu_job_answer
stop_apply(const struct mu_job_work *work)
{
    struct mu_job_run *run = run_get(work->jobs, work->entry->number);

    if (run && run->stop == MU_JOB_STOP_NONE) {
        run->stop = work->entry->stop;
    }
    return mu_job_answer_ok();
}

static struct mu_job_answer
expire_apply(const struct mu_job_work *work)
{
    struct mu_job *job = mu_job_find_for_update(work->jobs, work->entry->id);

    if (job && job->ended_ms == 0 && job->begin_by_ms != 0 &&
        job->begin_by_ms <= work->entry->wall_ms) {
        unstarted_tasks_cancel(work, job);
        mu_job_finish_if_done(work, job);
    }
    return mu_job_answer_ok();
}

/* No node can run the job as specified; the last refusal becomes its outcome. */
static struct mu_job_answer
unrunnable_job_fail(const struct mu_job_work *work)
{
    struct mu_jobs *jobs = work->jobs;
    struct mu_job *job = mu_job_find_for_update(jobs, work->entry->id);
    uint32_t at = jobs->ends_count;

    if (!job || job->ended_ms != 0 || job->refused_count == 0) {
        return mu_job_answer_ok(); /* A control request was applied in the meantime. */
    }
    while (at > 0 &&
           (jobs->ends[at - 1].job != job->id || jobs->ends[at - 1].how != MU_JOB_REFUSED)) {
        at--;
    }
    if (at > 0) {
        struct mu_job_end end = jobs->ends[at - 1];

        end.is_final = true;
        end.ended_ms = work->entry->wall_ms;
        end.digest = (struct mu_digest){0};
        mu_job_end_append(work, &end);
    }
    mu_job_finish_waiting_tasks(work, job, NULL, MU_JOB_OUTCOME_FAILED);
    mu_job_finish_if_done(work, job);
    return mu_job_answer_ok();
}

static struct mu_job_answer
entry_apply(const struct mu_job_work *work, uint64_t epoch)
{
    switch (work->entry->type) {
    case MU_JOB_ENTRY_SUBMIT:
        return mu_job_submit_apply(work);
    case MU_JOB_ENTRY_CONTROL:
        return mu_job_control_apply(work);
    case MU_JOB_ENTRY_GRANT:
        return task_grant_apply(work, epoch);
    case MU_JOB_ENTRY_GRANT_WIDE:
        return mu_job_wide_grant_apply(work, epoch);
    case MU_JOB_ENTRY_STOP:
        return stop_apply(work);
    case MU_JOB_ENTRY_END:
        return run_result_apply(work);
    case MU_JOB_ENTRY_LOST:
        return node_loss_apply(work);
    case MU_JOB_ENTRY_EXPIRE:
        return expire_apply(work);
    case MU_JOB_ENTRY_GIVE_UP:
        return unrunnable_job_fail(work);
    case MU_JOB_ENTRY_UPDATE:
        return mu_job_update_apply(work, epoch);
    case MU_JOB_ENTRY_PROCEDURE:
        return mu_job_procedure_apply(work);
    case MU_JOB_ENTRY_REMOVE_SERIES:
        mu_job_series_remove(work->jobs, work->entry);
        break;
    case MU_JOB_ENTRY_TYPES_COUNT:
        break;
    }
    return mu_job_answer_ok();
}

struct mu_job_answer
mu_job_table_apply(struct mu_jobs *jobs, struct mu_arena *arena, struct mu_arena *scratch,
                   uint64_t epoch, const struct mu_job_entry *entry)
{
    struct mu_job_finishes finishes = {0};
    struct mu_arena temporary;
    const struct mu_job_work work = {jobs, arena, scratch, &temporary, entry, &finishes};
    struct mu_job_answer answer;

    mu_arena_init(&temporary, scratch->size_max);
    answer = entry_apply(&work, epoch);
    mu_arena_done(&temporary);
    answer.finished = finishes.first;
    return answer;
}
