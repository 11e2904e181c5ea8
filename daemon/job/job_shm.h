/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_SHM_H
#define MU_DAEMON_JOB_JOB_SHM_H

/* Job shm: keeps a run from filling /dev/shm, which Corosync and databases need for each client.
 *
 * Jobs share that directory with the node, so no limit applies to them alone. A file counts as a
 * run's if its user has created it during the run, and the run's cgroup is charged with as much.
 *
 * Invariant: no file is removed that a process has open or mapped, and none smaller than 1 MiB,
 * such as a lock or a state file of another program of that user. */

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

/* Removes the largest files of a run that has filled /dev/shm and has ended. */
void mu_job_shm_remove_files(const struct mu_job_shm *run);

#endif /* MU_DAEMON_JOB_JOB_SHM_H */
