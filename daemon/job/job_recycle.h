/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_RECYCLE_H
#define MU_DAEMON_JOB_JOB_RECYCLE_H

/* Job recycle: reuses the records of silent runs, which have succeeded without any output.
 *
 * Creating a file can cost half as much as a short task. So the record of a silent run whose
 * result the cluster has stored is renamed for a later run, and one bit remembers the silent run.
 * Only musterd writes these bits. They expire by file; see job_tidy.h.
 *
 * Invariant: the bit of a run is set before its record is changed. */

#include <stdbool.h>
#include <stdint.h>

enum { MU_JOB_RECYCLE_COUNT_MAX = 256 };

/* The runs whose records may be reused. Starts zeroed. */
struct mu_job_recycler {
    uint64_t numbers[MU_JOB_RECYCLE_COUNT_MAX];
    uint32_t count;
};

/* Offers the record of a silent run. False if there are enough. */
bool mu_job_recycle_offer_record(struct mu_job_recycler *recycler, uint64_t number);

/* Provides a blank record for run 'number', if possible. 'jobs' is the directory of all runs. */
void mu_job_recycle_reuse_record(struct mu_job_recycler *recycler, const char *jobs,
                                 uint64_t number);

/* Returns whether run 'number' was silent, and its record has been reused. */
bool mu_job_recycle_had_no_output(const char *jobs, uint64_t number);

#endif /* MU_DAEMON_JOB_JOB_RECYCLE_H */
