/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_PICK_H
#define MU_JOB_PICK_H

/* Pick: decides which tasks start next and on which nodes, and explains why a job waits.
 *
 * Jobs take turns in this order: those of schedules; those that have waited for 'aging_ms';
 * then by priority, by the share that their user already has, and by age. A task goes to the
 * suitable node that offers it the most CPU time. If a job does not fit anywhere, what it needs
 * is reserved on one node that could hold it, or on as many as a wide job spans, so that later
 * jobs cannot pass it for ever.
 *
 * Invariants: nothing is kept between two picks, and only the scene is read, so a reason
 * describes what the coordinator does. If tasks finish, every job that could fit on a node
 * starts in the end. */

#include "job/job.h"
#include "job/queue.h"
#include "load/load.h"

/* A capacity of a node. */
struct mu_job_capacity {
    const char *name;
    int32_t capacity;
    int32_t left; /* What the resources leave of it; negative if they need more. */
};

/* A node as jobs see it. */
struct mu_job_node {
    uint32_t id;
    const char *name;
    uint64_t life;
    const char *obstacle; /* Why no task starts there, or null. */
    bool is_leaving;      /* Its tasks must be stopped. */
    struct mu_job_capacity *rooms;
    uint32_t rooms_count;
    bool is_cpu_automatic;        /* The configuration does not declare the capacity "cpu". */
    bool is_memory_automatic;     /* Nor "memory", which has a room only if it was measured. */
    const struct mu_load *load;   /* Null: unknown. */
    const char *const *resources; /* IDs of those that are active there, if a job needs them. */
    uint32_t resources_count;
    const struct mu_pair *attributes; /* Only if a job or a queue has a constraint. */
    uint32_t attributes_count;
    bool is_reserved_member; /* A member, while job-use-members is false. */
};

/* Lets the calls of mu_job_explain_wait() for one scene share one trial pick. */
struct mu_job_memo {
    struct mu_arena *arena; /* Lives as long as the scene. */
    struct mu_pick *pick;
};

struct mu_job_context {
    const struct mu_jobs *jobs;
    struct mu_job_node *nodes; /* Sorted by name. */
    uint32_t nodes_count;
    const struct mu_job_queue *queues;
    uint32_t queues_count;
    uint32_t user_limit;  /* job-user-limit; 0: none. */
    int64_t aging_ms;     /* job-aging-time; 0: waiting does not help a job. */
    const char *obstacle; /* Why no task starts anywhere, or null. */
    int64_t wall_ms;
    int64_t table_lag_ms;     /* By how much the time of new entries is behind 'wall_ms'. */
    struct mu_job_memo *memo; /* May be null. */
};

/* Returns the number of entries to store now, at most 'max', and the entries on 'arena'. */
uint32_t mu_job_pick_next_entries(const struct mu_job_context *context, struct mu_arena *arena,
                                  uint32_t max, struct mu_job_entry **ret_entries);

/* Returns why 'job' waits, on 'arena'; null if none of its tasks does. */
const char *mu_job_explain_wait(const struct mu_job_context *context, const struct mu_job *job,
                                struct mu_arena *arena);

#endif /* MU_JOB_PICK_H */
