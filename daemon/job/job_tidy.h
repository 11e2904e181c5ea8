/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_TIDY_H
#define MU_DAEMON_JOB_JOB_TIDY_H

/* Job tidy: which runs of jobs are old enough to be forgotten by their node?
 *
 * Removes folders of runs (see job_run.h) that are seven days old, and the oldest ones as
 * long as all that have ended take more than 1 GiB. What runs is never touched, nor, in
 * the seven days, what not everybody knows the end of. */

/* Tidies the folder at 'path'. Returns an exit code. */
int mu_job_tidy(const char *path);

#endif /* MU_DAEMON_JOB_JOB_TIDY_H */
