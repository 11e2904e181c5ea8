/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_JOB_PRIVATE_H
#define MU_JOB_JOB_PRIVATE_H

/* What the files that apply entries to the job table share; nothing else includes it. */

#include "job/finish.h"
#include "job/job.h"

/* The context for applying an entry. */
struct mu_job_work {
    struct mu_jobs *jobs;
    struct mu_arena *arena;
    struct mu_arena *scratch;
    struct mu_arena *temporary; /* Released after the entry; 'scratch' outlives the batch. */
    const struct mu_job_entry *entry;
    struct mu_job_finishes *finishes;
};

static inline struct mu_job_answer
mu_job_answer_ok(void)
{
    return (struct mu_job_answer){.text = ""};
}

MU_PRINTF(3, 4)
struct mu_job_answer mu_job_refuse(const struct mu_job_work *work, int error, const char *format,
                                   ...);

/* The only way to a row that is there already and is to change; null: there is none. */
struct mu_job *mu_job_find_for_update(const struct mu_jobs *jobs, uint64_t id);

/* The member of 'counts' for 'outcome'. */
uint32_t *mu_job_outcome_counter(struct mu_job_counts *counts, enum mu_job_outcome outcome);

/* Gives 'outcome' to the waiting parts for which 'is_selected[part]' is set; null: to all. */
void mu_job_finish_waiting_tasks(const struct mu_job_work *work, struct mu_job *job,
                                 const bool *is_selected, enum mu_job_outcome outcome);

/* Finishes 'job' if nothing of it waits or runs any more. Rows can move afterwards. */
void mu_job_finish_if_done(const struct mu_job_work *work, struct mu_job *job);

/* Adds a run of the first task of 'task', which no longer waits. Returns its number. */
uint64_t mu_job_run_add(const struct mu_job_work *work, struct mu_job *job,
                        const struct mu_job_range *task, struct mu_job_host host, uint64_t epoch);

/* Returns the outcome of the task of 'run' after 'end', and counts that end in 'run'. Without an
 * outcome the task is requeued. */
enum mu_job_outcome mu_job_run_decide_outcome(const struct mu_job *job, struct mu_job_run *run,
                                              const struct mu_job_end *end);

/* Returns when a task may start again after 'end'; 0: at once. */
int64_t mu_job_retry_time_ms(const struct mu_job *job, const struct mu_job_end *end);

void mu_job_end_append(const struct mu_job_work *work, const struct mu_job_end *end);

/* Apply MU_JOB_ENTRY_GRANT_WIDE, and the end of a run that has left the table (wide.c). */
struct mu_job_answer mu_job_wide_grant_apply(const struct mu_job_work *work, uint64_t epoch);
void mu_job_wide_run_finish(const struct mu_job_work *work, struct mu_job *job,
                            struct mu_job_run run, const struct mu_job_end *end);

/* Apply MU_JOB_ENTRY_SUBMIT (submit.c) and MU_JOB_ENTRY_CONTROL (control.c). */
struct mu_job_answer mu_job_submit_apply(const struct mu_job_work *work);
struct mu_job_answer mu_job_control_apply(const struct mu_job_work *work);

/* Applies MU_JOB_ENTRY_UPDATE (update_apply.c). */
struct mu_job_answer mu_job_update_apply(const struct mu_job_work *work, uint64_t epoch);

/* Applies MU_JOB_ENTRY_PROCEDURE (procedure.c). */
struct mu_job_answer mu_job_procedure_apply(const struct mu_job_work *work);

/* Enters the submission in its series (series.c). 0, -EALREADY if its due time is not new,
 * or -ENOSPC. */
MU_NODISCARD int mu_job_series_submit(const struct mu_job_work *work);

/* For a submission whose job exists already: stores its times, if it announces any. */
void mu_job_series_handle_duplicate(const struct mu_job_work *work);

/* Records the result of 'job', which has just finished, in its series if it has one. */
void mu_job_series_record_result(struct mu_jobs *jobs, const struct mu_job *job);

/* Applies MU_JOB_ENTRY_REMOVE_SERIES. */
void mu_job_series_remove(struct mu_jobs *jobs, const struct mu_job_entry *entry);

#endif /* MU_JOB_JOB_PRIVATE_H */
