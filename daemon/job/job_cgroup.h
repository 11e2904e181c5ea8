/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_CGROUP_H
#define MU_DAEMON_JOB_JOB_CGROUP_H

/* Job cgroup: locates, empties and removes the cgroups of this node's runs.
 *
 * Each supervisor has a cgroup named "muster-job-JOB-RANDOM" in each hierarchy that Muster uses.
 * All are below one parent: with systemd they are scopes in musterjobs.slice; otherwise they are
 * in "muster-jobs" below the cgroup of musterd. Supervisors create them; see job_confine.h. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "sys/cgroup.h"

#define MU_JOB_CGROUP_PREFIX "muster-job-"
#define MU_JOB_CGROUP_SLICE "musterjobs.slice"

/* What a hierarchy is used for. One hierarchy can have several roles. */
enum mu_job_cgroup_role {
    MU_JOB_CGROUP_TRACK, /* Finds the processes, and counts their CPU time. */
    MU_JOB_CGROUP_CPU,
    MU_JOB_CGROUP_MEMORY,
    MU_JOB_CGROUP_ROLES_COUNT,
};

/* Returns the hierarchy for 'role'. Its version is 0 if none is mounted. Not thread-safe on the
 * first call. */
const struct mu_cgroup_hierarchy *mu_job_cgroup_hierarchy(enum mu_job_cgroup_role role);

/* Returns whether systemd manages the cgroups, and the caller may ask it for a scope. */
bool mu_job_cgroup_has_systemd(void);

/* Writes the directory of the parent, which need not exist. 0 or negative errno. */
MU_NODISCARD int mu_job_cgroup_parent_path(enum mu_job_cgroup_role role, bool is_slice,
                                           char ret_directory[static MU_CGROUP_PATH_SIZE]);

/* Returns the job of a supervisor's cgroup, given its name or directory; 0 if it is none. */
uint64_t mu_job_cgroup_parse_job_id(const char *name);

/* Sends SIGKILL to all processes in and below the supervisor's cgroup at 'directory'. Returns
 * 0 if it is empty or gone. */
unsigned mu_job_cgroup_kill(const char *directory);

/* Removes the empty cgroup at 'directory' with all below it, unless systemd does. */
void mu_job_cgroup_remove(const char *directory);

/* Removes it in all hierarchies; for a supervisor that has died. */
void mu_job_cgroup_remove_everywhere(const char *directory);

/* Removes the parents if they are empty. */
void mu_job_cgroup_remove_parents(void);

#endif /* MU_DAEMON_JOB_JOB_CGROUP_H */
