/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_PREFETCH_H
#define MU_JOB_PREFETCH_H

/* Prefetch: finds the runs that a node has been granted in advance.
 *
 * The pick grants a node more short tasks than it has CPUs. The node starts the next one when a
 * CPU becomes free, without waiting for a commit. If it started all at once, they would also
 * finish at once, and leave the CPUs idle.
 *
 * Invariants: runs start in the order of their numbers. Nothing waits if that would delay a run
 * with needs, a stop order, a resource or a schedule, or one that may start only once. */

#include "job/job.h"

enum {
    /* If no run starts for this long, the tasks were not short: as many as the basic stock start,
     * and the surplus goes back to the cluster. */
    MU_JOB_PREFETCH_MS = 1000,
    MU_JOB_PREFETCH_MIN = 4,
};

struct mu_job_prefetch_node {
    const uint64_t *runs; /* The numbers of its runs in the table, in order. */
    size_t runs_count;
    uint32_t cpus;            /* 0: the capacity is declared, and the pick never exceeds it. */
    uint64_t started;         /* Its runs up to this number have been started. */
    const uint64_t *finished; /* Runs that have finished, but might still be in the table. */
    size_t finished_count;
};

struct mu_job_prefetch {
    uint64_t first;   /* The number of the first run that waits for a CPU. */
    uint32_t count;   /* 0: none waits. */
    uint64_t surplus; /* The first of them beyond the basic stock, or 0. */
};

/* The basic stock hides the two commits between two tasks: a quarter as many as there are CPUs,
 * and at least MU_JOB_PREFETCH_MIN. */
int64_t mu_job_prefetch_base_depth(int64_t cpus);

/* The stock of a node that has finished 'recent' tasks in the last second or two. With very short
 * tasks it is larger, because each commit takes CPU time from them. */
int64_t mu_job_prefetch_depth(int64_t cpus, uint32_t recent);

struct mu_job_prefetch mu_job_prefetch_find_runs(const struct mu_jobs *jobs,
                                                 const struct mu_job_prefetch_node *node);

#endif /* MU_JOB_PREFETCH_H */
