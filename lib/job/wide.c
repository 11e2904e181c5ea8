/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and ends the attempts of a wide job, whose tasks all run at once on different nodes. */

#include "job/job_private.h"
#include "job/range.h"

struct mu_job_answer
mu_job_wide_grant_apply(const struct mu_job_work *work, uint64_t epoch)
{
    const struct mu_job_entry *entry = work->entry;
    struct mu_job *job = mu_job_find_for_update(work->jobs, entry->id);
    struct mu_job_range attempt;

    if (!job || job->kind != MU_JOB_KIND_WIDE || job->is_held || job->after_count > 0 ||
        entry->hosts_count != job->parts || mu_job_count_waiting_tasks(job) != job->parts ||
        work->jobs->runs_count + job->parts > MU_JOB_RUNS_MAX) {
        return mu_job_answer_ok(); /* The table has changed; the coordinator picks again. */
    }
    attempt = job->again.count > 0 ? job->again.items[0] : (struct mu_job_range){0};
    job->again.count = 0;
    job->next = job->parts + 1;
    for (uint32_t i = 0; i < job->parts; i++) {
        attempt.first = i + 1;
        (void)mu_job_run_add(work, job, &attempt, entry->hosts[i], epoch);
    }
    return mu_job_answer_ok();
}

/* The end with the highest rank decides the attempt. The command fails when it loses one of its
 * nodes, usually before the cause is known, so every cause outranks its failure. Its success is
 * final, unless a cause was recorded earlier: the command might have ignored the loss of a node. It
 * might also have ignored a process that a limit has killed. */
enum rank {
    RANK_HELPER_DONE,
    RANK_SUCCESS,
    RANK_FAILURE,
    RANK_HELPER_FAILURE,
    RANK_LATE,
    RANK_STOPPED, /* From here on, the other runs would not end by themselves. */
    RANK_REFUSED,
    RANK_LOST,
};

static enum rank
end_rank(const struct mu_job_end *end)
{
    switch (end->how) {
    case MU_JOB_LOST:
        return RANK_LOST;
    case MU_JOB_REFUSED:
        return RANK_REFUSED;
    case MU_JOB_STOPPED:
        return RANK_STOPPED;
    case MU_JOB_LATE:
        return RANK_LATE;
    case MU_JOB_EXITED:
    case MU_JOB_SIGNALLED:
        break;
    }
    if (end->how == MU_JOB_EXITED && end->rc == 0) {
        return end->part == 1 ? RANK_SUCCESS : RANK_HELPER_DONE;
    }
    return end->part == 1 ? RANK_FAILURE : RANK_HELPER_FAILURE;
}

static void
other_runs_stop(struct mu_jobs *jobs, const struct mu_job *job)
{
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        if (jobs->runs[i].job == job->id && jobs->runs[i].stop == MU_JOB_STOP_NONE) {
            jobs->runs[i].stop = MU_JOB_STOP_ROOM;
        }
    }
}

void
mu_job_wide_run_finish(const struct mu_job_work *work, struct mu_job *job, struct mu_job_run run,
                       const struct mu_job_end *end)
{
    enum mu_job_outcome outcome = MU_JOB_OUTCOME_CANCELLED;
    const bool is_killed = end->how == MU_JOB_EXITED && end->rc == MU_JOB_STATUS_KILLED;
    struct mu_job_end decisive;

    if (!job->decisive_end || ((end_rank(job->decisive_end) != RANK_SUCCESS || is_killed) &&
                               end_rank(end) > end_rank(job->decisive_end))) {
        job->decisive_end = mu_arena_copy(work->arena, end, sizeof(*end));
        if (end_rank(end) >= RANK_STOPPED) {
            other_runs_stop(work->jobs, job);
        }
    }
    mu_job_ranges_add_tasks(&job->again, work->arena,
                            (struct mu_job_range){.first = run.part, .count = 1});
    if (job->running > 0) {
        mu_job_end_append(work, end);
        return;
    }
    decisive = *job->decisive_end;
    job->decisive_end = NULL;
    /* The tasks that had ended before a cancellation already have that outcome. */
    if (run.stop != MU_JOB_STOP_CANCEL && job->failed.count == 0) {
        outcome = mu_job_run_decide_outcome(job, &run, &decisive);
    }
    if (outcome == MU_JOB_OUTCOME_NONE) {
        job->again.count = 1;
        job->again.items[0] =
            (struct mu_job_range){.first = 1,
                                  .count = job->parts,
                                  .tries = run.tries,
                                  .losses = run.losses,
                                  .ready_ms = mu_job_retry_time_ms(job, &decisive)};
    } else {
        mu_job_finish_waiting_tasks(work, job, NULL, outcome);
    }
    if (outcome == MU_JOB_OUTCOME_NONE || decisive.number != end->number) {
        mu_job_end_append(work, end);
    }
    if (outcome != MU_JOB_OUTCOME_NONE) {
        decisive.is_final = true;
        mu_job_end_append(work, &decisive);
    }
}
