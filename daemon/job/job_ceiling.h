/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_CEILING_H
#define MU_DAEMON_JOB_JOB_CEILING_H

/* Job ceiling: limits the memory of all jobs of a node to what its services leave.
 *
 * A kernel that runs out of memory first evicts the code of every process, which stalls the node
 * for longer than the cluster waits. At the limit of a cgroup, only its own processes suffer.
 *
 * Invariant: swap is not limited, and a MemoryMax= of musterjobs.slice is never overwritten. */

#include <stdbool.h>

/* Adapts the limit of 'directory', the memory cgroup of all jobs, to the memory that is available
 * now. Returns false if that cgroup does not exist. */
bool mu_job_ceiling_update(const char *directory, bool is_slice);

/* systemd lifts the limit whenever it rewrites the slice: at a reload, or after the last scope.
 * From now on, the caller receives SIGURG when a file in 'directory' is written. */
void mu_job_ceiling_watch(const char *directory);

/* Returns whether 'directory' has no limit. */
bool mu_job_ceiling_is_lifted(const char *directory);

/* Returns whether tmpfs files and shared memory, which outlast their jobs, take most of the limit.
 */
bool mu_job_ceiling_is_held_by_files(const char *directory);

/* Returns whether they leave too little for any job, even after an update of the limit. */
bool mu_job_ceiling_is_exhausted(void);

#endif /* MU_DAEMON_JOB_JOB_CEILING_H */
