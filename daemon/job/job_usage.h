/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_USAGE_H
#define MU_DAEMON_JOB_JOB_USAGE_H

/* Job usage: reads what this node's jobs use from their cgroups.
 *
 * The cgroups are found by their names, so this needs nothing from the runner. */

#include <stdint.h>

struct mu_job_counters {
    uint64_t job;         /* 0 in the total. */
    int64_t cpu_us;       /* A counter that can also decrease; negative if unknown. */
    int64_t memory_bytes; /* Without page cache; negative if unknown. */
};

/* Returns how runs are contained on this node: "scope", "cgroup" or "none". */
const char *mu_job_containment_name(void);

/* Returns the usage of all runs together, finished runs included. Reads two files. */
struct mu_job_counters mu_job_usage_total(void);

/* Writes the usage of at most 'capacity' jobs that have runs here, or had some a moment ago.
 * Returns their number. Reads two files per running task. */
uint32_t mu_job_usage_list(struct mu_job_counters *items, uint32_t capacity);

#endif /* MU_DAEMON_JOB_JOB_USAGE_H */
