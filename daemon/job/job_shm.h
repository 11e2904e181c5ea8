/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_SHM_H
#define MU_DAEMON_JOB_JOB_SHM_H

/* Job shm: keeps a run from filling /dev/shm, which Corosync and databases need for each client.
 *
 * Jobs share that directory with the node, so no limit applies to them alone. A file counts as a
 * run's if its user has created it during the run, and the run's cgroup is charged with as much.
 *
 * Invariant: no file is unlinked. One is truncated only if no process has it open or mapped, and
 * the kernel confirms that the job has allocated each of its pages (job_pages.h). */

#include <stdbool.h>
#include <sys/types.h>

#include "daemon/job/job_confine.h"

struct mu_job_shm {
    const struct mu_job_confinement *confinement;
    uid_t uid;
    int64_t started_ms; /* By the wall clock. */
};

/* Returns whether /dev/shm is all but full, and would not be without the files of the run. */
bool mu_job_shm_is_filled(const struct mu_job_shm *run);

/* Truncates the largest files of a run that has filled /dev/shm and has ended. Returns whether
 * that has ended the shortage. */
bool mu_job_shm_truncate_files(const struct mu_job_shm *run);

#endif /* MU_DAEMON_JOB_JOB_SHM_H */
