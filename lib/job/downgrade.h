/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_DOWNGRADE_H
#define MU_JOB_DOWNGRADE_H

/* Downgrade: removes the options of job.h when a node of release 0.2 joins the cluster,
 * which happens only in a recording of release 0.3.
 *
 * No task is then started differently than it was submitted: a job that depends on an
 * option is held or cancelled. Running tasks continue. Scripts and output patterns need
 * nothing, because a node of release 0.2 refuses their runs and another node is tried.
 *
 * Likewise it removes the extensions when a node of release 0.3 joins. */

#include "job/job.h"

/* A job that the downgrade has stopped. */
struct mu_job_downgraded {
    uint64_t id;
    bool is_held; /* It had a retry delay. Otherwise its waiting tasks are cancelled. */
};

/* Removes all options from the table, whose arena is 'arena'. Returns the number of jobs in
 * '*ret_jobs', which is on 'scratch'. */
uint32_t mu_job_downgrade_table(struct mu_jobs *jobs, struct mu_arena *arena,
                                struct mu_arena *scratch, int64_t wall_ms,
                                struct mu_job_downgraded **ret_jobs);

/* Whether a run of 'job' that was granted before a downgrade must be refused if it has not
 * started yet: it would get the index of another task. */
bool mu_job_downgrade_has_lost_indexes(const struct mu_job *job);

/* Removes the options from an entry that is not applied yet. A submission that needs them
 * still takes its job ID, but is cancelled; a request for single tasks finds no job. */
void mu_job_downgrade_entry(struct mu_job_entry *entry);

/* Removes all extensions from the table. The jobs that have any are cancelled, and cannot be
 * retried; running tasks of an array continue. Returns the unfinished ones, as above. */
uint32_t mu_job_downgrade_extensions(struct mu_jobs *jobs, struct mu_arena *arena,
                                     struct mu_arena *scratch, int64_t wall_ms,
                                     struct mu_job_downgraded **ret_jobs);

/* The same for an entry that is not applied yet. */
void mu_job_downgrade_entry_extensions(struct mu_job_entry *entry);

#endif /* MU_JOB_DOWNGRADE_H */
