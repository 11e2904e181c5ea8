/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_SCHEDULE_RUNS_H
#define MU_AGENTS_SCHEDULE_RUNS_H

/* Schedule runs: finds and stops the runs of a schedule on this node, without the daemon.
 *
 * See daemon/job/job_run.h for the locks that show which runs are alive. */

#include <sys/types.h>

/* Returns the process that holds the lock on a file, or 0. */
pid_t mu_schedule_runs_find_lock_pid(const char *path);

/* Asks the live runs of 'series' in the directory 'jobs' to terminate. Returns how many there
 * are. */
unsigned mu_schedule_runs_stop(const char *jobs, const char *series);

#endif /* MU_AGENTS_SCHEDULE_RUNS_H */
