/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_JOBS_H
#define MU_DAEMON_LOAD_JOBS_H

/* Jobs: samples what the jobs on this node use, together and one by one. */

#include "load/meter.h"

enum { MU_LOAD_JOBS_COUNT_MAX = 256 };

/* Starts zeroed. */
struct mu_load_jobs {
    const char *containment;
    struct mu_load_job items[MU_LOAD_JOBS_COUNT_MAX]; /* Sorted by id. */
    int64_t cpu_us[MU_LOAD_JOBS_COUNT_MAX];           /* Their counters. */
    uint32_t count;
    struct mu_instant at;
};

/* Adds the share of all jobs to 'node', and renews the items if that is due. */
void mu_load_jobs_sample(struct mu_load_jobs *jobs, struct mu_load_counters *node);

#endif /* MU_DAEMON_LOAD_JOBS_H */
