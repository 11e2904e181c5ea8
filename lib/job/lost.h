/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_LOST_H
#define MU_JOB_LOST_H

/* Lost jobs: describes the jobs that the cluster has left behind on the disk of a missing node.
 *
 * Invariant: they are never submitted again automatically, because they might have run. */

#include "base/diagnostic.h"
#include "base/text.h"
#include "job/job.h"

/* The transient attribute with the number of jobs that a node has saved. */
#define MU_JOB_LOST_ATTRIBUTE "muster-saved-jobs"

/* Returns whether 'stored' has a job that 'current' has never had. A missing record alone does not
 * show that, because the table drops finished jobs. */
bool mu_job_lost_has_fork(const struct mu_jobs *stored, const struct mu_jobs *current);

/* Appends each unfinished job of 'stored' that 'current' lacks to 'text'. Returns their number. */
uint32_t mu_job_lost_describe(const struct mu_jobs *stored, const struct mu_jobs *current,
                              struct mu_text_buffer *text);

/* Returns the notice for 'node', whose attribute has the value 'count'. */
struct mu_diagnostic *mu_job_lost_report(struct mu_arena *arena, const char *node,
                                         const char *count);

#endif /* MU_JOB_LOST_H */
