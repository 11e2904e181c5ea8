/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_FINISH_H
#define MU_JOB_FINISH_H

/* Finish: reports the runs and jobs that finish while an entry is applied to the job table.
 *
 * The table keeps only its newest results, and can drop a row in the entry that finishes it.
 * A finish therefore holds copies. It is no part of the replicated state. */

#include "job/job.h"

/* One finished run or job. A job finishes after its last run, and again after a retry. */
struct mu_job_finish {
    struct mu_job_finish *next;   /* The one that finished afterwards, or null. */
    struct mu_job job;            /* For a run, 'again' and 'failed' are left empty. */
    const struct mu_job_end *end; /* The run that finished; null: the job finished. */
};

/* A list of finishes, oldest first. All zeros is the empty list. */
struct mu_job_finishes {
    struct mu_job_finish *first;
    struct mu_job_finish *last;
};

/* Appends the run 'end' of 'job', or with null the job itself. The copy is on 'scratch', and
 * borrows the strings of the table. */
void mu_job_finishes_add(struct mu_job_finishes *list, struct mu_arena *scratch,
                         const struct mu_job *job, const struct mu_job_end *end);

/* Appends 'first' and its successors. Null is accepted. */
void mu_job_finishes_append_list(struct mu_job_finishes *list, struct mu_job_finish *first);

#endif /* MU_JOB_FINISH_H */
