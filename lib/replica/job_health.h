/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_JOB_HEALTH_H
#define MU_REPLICA_JOB_HEALTH_H

/* Job health: finds failed jobs and overdue schedules, for status, events and alerts.
 *
 * It reads only the replicated state and needs no plan, so all nodes agree. A schedule that a
 * user has stopped is never overdue. Without quorum the job table can be outdated, and no
 * schedule is called overdue. */

#include "replica/state.h"

/* A schedule that is configured and has reported to the job table. */
struct mu_schedule_health {
    const struct mu_job_series *series;
    const char *resource;
    const char *node; /* Of an instance of a cloned schedule; otherwise null. */
    bool is_enabled;
    const char *overdue; /* Human-readable; null: it is not. */
    uint64_t job;        /* The job that makes it overdue; 0: none was submitted. */
    int64_t since_ms;    /* The time at which it should have run. */
};

struct mu_schedule_healths {
    const struct mu_schedule_health *items; /* Sorted by the name of the series. */
    uint32_t count;
    int64_t next_change_ms; /* When time alone makes another one overdue; INT64_MAX: never. */
};

/* Returns the schedules at 'wall_ms', on 'arena'. */
struct mu_schedule_healths mu_job_health_list_schedules(const struct mu_state *state,
                                                        int64_t wall_ms, struct mu_arena *arena);

/* Returns whether the schedule of 'series' now submits under another name, because it has become
 * a clone or has ceased to be one. */
bool mu_job_health_is_superseded(const struct mu_state *state, const char *series);

/* Returns whether 'job' has finished without success, other than by a user's cancellation. */
bool mu_job_health_has_failed(const struct mu_job *job);

/* Returns whether status still reports the trouble of 'job': until a day after it has finished. */
bool mu_job_health_is_recent(const struct mu_job *job, int64_t wall_ms);

struct mu_job_failure {
    const char *text;     /* "job 7 (backup) failed: exited with status 2 on node1" */
    const char *node;     /* Of the last run that failed; null: unknown. */
    const char *resource; /* The schedule that submitted it, or null. */
};

/* Describes a job for which mu_job_health_has_failed() holds, on 'arena'. */
struct mu_job_failure mu_job_health_describe_failure(const struct mu_state *state,
                                                     const struct mu_job *job,
                                                     struct mu_arena *arena);

/* Returns whether 'run' is the cancelled command or reboot of any update, also of an earlier
 * one. */
bool mu_job_health_is_abandoned(const struct mu_jobs *jobs, const struct mu_job_run *run);

#endif /* MU_REPLICA_JOB_HEALTH_H */
