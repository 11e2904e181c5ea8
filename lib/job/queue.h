/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_QUEUE_H
#define MU_JOB_QUEUE_H

/* Queue: reads the cluster property that defines a job queue.
 *
 * Its value is a list of settings, such as "at-once=4 per-node=1 constraint=gpu exclude=a,b". */

#include "base/arena.h"
#include "job/filter.h"

#define MU_JOB_QUEUE_PREFIX "job-queue-"

struct mu_job_queue {
    const char *name;
    uint32_t at_once; /* The limits on the number of running tasks; 0: none. */
    uint32_t per_node;
    struct mu_job_filter filter;
};

/* Returns the settings that 'text' has, on 'arena', and ignores the rest of it. */
struct mu_job_queue mu_job_queue_read(const char *name, const char *text, struct mu_arena *arena);

#endif /* MU_JOB_QUEUE_H */
