/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_CENSUS_H
#define MU_DAEMON_LOAD_CENSUS_H

/* Census: adds up the CPU time and memory of each resource's processes.
 *
 * A process belongs to the resource of its parent, or else to the one that owner.h finds, and
 * keeps it. Processes that end between two counts are included in the time of the parent that
 * has waited for them. Like owner.h, this must not run in the event loop. */

#include "base/vec.h"
#include "load/target.h"

struct mu_load_process;

struct mu_load_census {
    const char *proc;
    struct mu_arena arena;
    MU_VEC(struct mu_load_process) processes; /* Of the last count, sorted by pid. */
};

struct mu_load_tally {
    uint32_t processes_count;
    int64_t cpu_us;       /* Since the last count. */
    int64_t memory_bytes; /* Private memory, and shared memory once. */
};

/* 'proc' is "/proc" except in tests, and is borrowed. */
void mu_load_census_init(struct mu_load_census *census, const char *proc);
void mu_load_census_done(struct mu_load_census *census);

/* Fills one zeroed tally for each target. With 'has_new_targets', processes that had no owner
 * are examined again. Returns false if the processes cannot be listed. */
bool mu_load_census_measure_usage(struct mu_load_census *census,
                                  const struct mu_load_targets *targets, bool has_new_targets,
                                  struct mu_load_tally *tallies);

#endif /* MU_DAEMON_LOAD_CENSUS_H */
