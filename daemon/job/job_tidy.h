/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_TIDY_H
#define MU_DAEMON_JOB_JOB_TIDY_H

/* Job tidy: removes the output of old runs.
 *
 * A run is removed seven days after it has finished. If the finished runs exceed the size limit,
 * the users that hold most lose runs first; among a user's jobs, the largest; within a job,
 * successful runs before others, and then the oldest. A run that is alive is never removed, nor,
 * within the seven days, one whose result the cluster has not stored. */

#include <stdint.h>

#define MU_JOB_TIDY_SIZE_MAX ((int64_t)1 << 30)

/* Tidies the directory of all runs at 'path'. Returns an exit status. */
int mu_job_tidy(const char *path, int64_t size_max);

#endif /* MU_DAEMON_JOB_JOB_TIDY_H */
