/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_CONFINE_H
#define MU_DAEMON_JOB_JOB_CONFINE_H

/* Job confine: moves a supervisor into its cgroup, and enforces what its job has declared.
 *
 * Moving a process is slow, so the commands of a job without limits inherit the cgroup of their
 * supervisor. With limits, that cgroup has the children "supervisor" and "task": the supervisor
 * and the output that it keeps do not count against the limits. All runs of a supervisor reuse
 * these cgroups. See job_cgroup.h for their location. */

#include <stdbool.h>
#include <stdint.h>

#include "base/errbuf.h"
#include "daemon/job/job_cgroup.h"
#include "job/spec.h"

/* The supervisor's cgroup in the hierarchy of one role. */
struct mu_job_confine_place {
    int version;                         /* 0 if it has none. */
    char directory[MU_CGROUP_PATH_SIZE]; /* Empty if it has none. */
    char origin[MU_CGROUP_PATH_SIZE];    /* The cgroup in which the supervisor was started. */
    int task_fd; /* Writing "0" moves the writer to "task"; negative if this is not needed. */
};

struct mu_job_confinement {
    struct mu_job_confine_place places[MU_JOB_CGROUP_ROLES_COUNT];
    char memory_directory[MU_CGROUP_PATH_SIZE]; /* The memory cgroup of the commands. */
    char jobs_directory[MU_CGROUP_PATH_SIZE];   /* That of all jobs, or empty. */
    int64_t ceiling_ms;                         /* When its limit was updated. */
    int64_t oom_kills_count;
    int64_t oom_limits_count; /* How often the job's own limit has run out. */
    bool is_memory_limited;
    bool is_cpu_limited;
    struct mu_errbuf scope_error; /* Why there is no scope although systemd runs, or empty. */
};

/* Why the kernel has killed a process. */
enum mu_job_oom {
    MU_JOB_OOM_NONE,
    MU_JOB_OOM_LIMIT, /* The job has exceeded its own limit. v1 cannot tell, and assumes so. */
    MU_JOB_OOM_NODE,  /* The node, or all jobs together, had no memory left. */
};

/* Confines the calling process as far as the node allows; the fields record the result. */
void mu_job_confine_enter(struct mu_job_confinement *confinement, const struct mu_job_order *order);

/* Updates the limit of all jobs (job_ceiling.h), unless that was done a moment ago. */
void mu_job_confine_update_ceiling(struct mu_job_confinement *confinement);

/* Returns the bytes of shared memory and tmpfs files that the commands have filled, or 0. */
int64_t mu_job_confine_shared_bytes(const struct mu_job_confinement *confinement);

/* Returns whether the kernel has killed a process for lack of memory since the last call. */
enum mu_job_oom mu_job_confine_check_oom_kill(struct mu_job_confinement *confinement);

/* Returns whether the next run would be confined as well as in new cgroups. */
bool mu_job_confine_is_reusable(const struct mu_job_confinement *confinement);

/* Leaves and removes the cgroups, which must contain no other process. */
void mu_job_confine_leave(const struct mu_job_confinement *confinement);

#endif /* MU_DAEMON_JOB_JOB_CONFINE_H */
