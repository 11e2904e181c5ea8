/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_TOTALS_H
#define MU_JOB_TOTALS_H

/* Totals: counts what the job table holds, in all and per user, and enforces its limits.
 *
 * Users other than root have a limit each, and together leave a reserve. Schedules can
 * exceed the limits of the table by one job each. No check costs more with more jobs. */

#include "job/job.h"

enum {
    /* The unfinished jobs of one user. */
    MU_JOB_USER_COUNT_MAX = 5000,
    MU_JOB_USER_PARTS_MAX = 300000,
    MU_JOB_USER_SIZE_MAX = 12 << 20,
    /* What only root and schedules can use. */
    MU_JOB_RESERVE_COUNT = 1000,
    MU_JOB_RESERVE_PARTS = 200000,
    MU_JOB_RESERVE_SIZE = 4 << 20,
    /* Finished jobs with large scripts; the oldest are dropped first. */
    MU_JOB_ENDED_SCRIPTS_SIZE_MAX = 4 << 20,
};

/* Counts 'job', which is the newest row of 'jobs'. 'arena' is that of the table. */
void mu_job_totals_count_new_job(struct mu_jobs *jobs, struct mu_arena *arena,
                                 const struct mu_job *job);

/* Take a row out of the totals before it finishes or is reopened, and into them again. */
void mu_job_totals_remove(struct mu_job_totals *totals, const struct mu_job *job);
void mu_job_totals_add(struct mu_job_totals *totals, struct mu_arena *arena,
                       const struct mu_job *job);

/* Drops the oldest finished jobs if there are too many. Release 0.2 goes by their IDs, which
 * can hit a job that has only just finished; a job with options goes by the time of its end. */
void mu_job_totals_drop_old_jobs(struct mu_jobs *jobs, struct mu_arena *scratch);

/* The highest request number of the jobs that a daemon has submitted; 0: none. */
uint64_t mu_job_totals_newest_request(const struct mu_job_totals *totals, uint64_t incarnation);

/* Whether the table can take 'job' as one more unfinished job. 0 or -ENOSPC. */
MU_NODISCARD int mu_job_totals_check_table_capacity(const struct mu_job_totals *totals,
                                                    const struct mu_job *job,
                                                    struct mu_errbuf *err);

/* The same within the limits of its user and the reserve. 0, -EDQUOT or -ENOSPC. */
MU_NODISCARD int mu_job_totals_check_user_quota(const struct mu_job_totals *totals,
                                                const struct mu_job *job, struct mu_errbuf *err);

#endif /* MU_JOB_TOTALS_H */
