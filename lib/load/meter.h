/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_METER_H
#define MU_LOAD_METER_H

/* Meter: turns the counters of one node into its load, and times its shortages.
 *
 * Invariant: a figure is known only while the counters that it is made of are. */

#include "base/instant.h"
#include "load/load.h"

/* One reading of a node. Whatever is negative is unknown. */
struct mu_load_counters {
    struct mu_instant at;
    int32_t cpu_capacity_milli;
    int64_t cpu_us;
    int64_t memory_total_bytes, memory_available_bytes;
    int32_t pressure_cpu, pressure_memory, pressure_io;
    bool has_jobs; /* Tasks of jobs run on the node. */
    int64_t jobs_cpu_us, jobs_memory_bytes;
};

/* The time for which a condition has held, apart from short interruptions. */
struct mu_load_streak {
    int64_t held_ms;
    int64_t absent_ms;
};

/* A zeroed meter is ready for its first reading. */
struct mu_load_meter {
    bool has_reading;
    struct mu_load_counters last;
    int32_t cpu_used_milli, cpu_jobs_milli;
    struct mu_load_streak cpu_short, memory_short, calm;
};

/* Takes a reading. Returns the figures of the node, without resources and jobs. */
struct mu_load mu_load_meter_add_sample(struct mu_load_meter *meter,
                                        const struct mu_load_counters *counters,
                                        struct mu_load_policy policy);

/* Returns the CPU usage between two readings of a counter. It is unknown if the counter has
 * decreased, as the sum of a job's cgroups does when one of them is removed. */
int32_t mu_load_cpu_rate(int64_t before_us, int64_t now_us, int64_t elapsed_ms);

/* Returns the mean of 'average', which counts for 'past_ms', and 'value', which counts for
 * 'elapsed_ms'. If either is unknown, returns 'value'. */
int32_t mu_load_smooth(int32_t average, int64_t past_ms, int32_t value, int64_t elapsed_ms);

/* Rounds to MiB. */
int32_t mu_load_bytes_to_mib(int64_t bytes);

#endif /* MU_LOAD_METER_H */
