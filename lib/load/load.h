/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_LOAD_H
#define MU_LOAD_LOAD_H

/* Load: what was measured on each node.
 *
 * A node is its machine, or its container. CPU is counted in thousandths of a core, memory in
 * MiB. Reports are not replicated: two nodes can hold different ones at the same moment, so no
 * change of the replicated state may be computed from them while a message is applied.
 *
 * Invariant: every int32_t figure is MU_LOAD_UNKNOWN or not negative. A node without a fresh
 * report is missing from struct mu_loads. */

#include <stdbool.h>
#include <stdint.h>

enum {
    MU_LOAD_UNKNOWN = -1,
    /* A node with less than this percentage of its memory available is overloaded. */
    MU_LOAD_MEMORY_RESERVE = 10,
};

struct mu_load_resource {
    const char *id; /* The id of the primitive; with ":N" only for a globally unique clone. */
    int32_t cpu_milli, memory_mib;         /* Now, smoothed. */
    int32_t cpu_p95_milli, memory_p95_mib; /* 95th percentile of 'observed_ms'. */
    int64_t observed_ms;                   /* On this node; up to a week. */
};

/* The tasks of one job that run on the node, together. */
struct mu_load_job {
    uint64_t id;
    int32_t cpu_milli, memory_mib;
};

struct mu_load {
    uint32_t node_id;
    const char *node;
    int64_t age_ms; /* Since the report arrived. */
    int32_t cpu_capacity_milli;
    int32_t cpu_used_milli; /* Includes the jobs. */
    int32_t cpu_jobs_milli;
    int32_t memory_total_mib, memory_available_mib, memory_jobs_mib;
    int32_t pressure_cpu, pressure_memory, pressure_io; /* PSI "some", in per cent. */
    /* For how long the node has been overloaded without a break; 0: it is not. */
    int64_t cpu_short_ms, memory_short_ms;
    int64_t calm_ms;         /* For how long it has not been; 0 if it is, or if that is unknown. */
    const char *containment; /* Of jobs: "scope", "cgroup" or "none"; null: unknown. */
    const struct mu_load_resource *resources; /* Those that are active on the node. */
    uint32_t resources_count;
    const struct mu_load_job *jobs;
    uint32_t jobs_count;
};

struct mu_loads {
    const struct mu_load *items;
    uint32_t count;
    bool is_sorted; /* By node ID. */
};

/* The cluster properties that govern measuring. */
struct mu_load_policy {
    int32_t threshold; /* balance-threshold, in per cent. */
    int64_t hold_ms;   /* balance-hold */
};

/* What a node that measures itself needs to know of the cluster. */
struct mu_load_context {
    struct mu_load_policy policy;
    uint32_t reporters_count; /* The nodes that send reports. */
    bool has_jobs;            /* Tasks run on this node. */
    bool has_targets;         /* It is known which resources are active on this node. */
    uint64_t targets_sum;     /* Changes when they do. */
};

struct mu_load_shortage {
    bool is_cpu_short, is_memory_short;
};

/* Returns a report in which every figure is unknown. */
struct mu_load mu_load_make_unknown(void);

/* Each returns null if there is none. 'loads' and 'load' may be null. */
const struct mu_load *mu_loads_find(const struct mu_loads *loads, const char *node);
const struct mu_load *mu_loads_find_id(const struct mu_loads *loads, uint32_t node_id);
const struct mu_load_job *mu_load_find_job(const struct mu_load *load, uint64_t id);
/* An instance "ID:N" of an anonymous clone is found under "ID". */
const struct mu_load_resource *mu_load_find_resource(const struct mu_load *load, const char *id);

/* Returns 'part' as a rounded percentage of 'whole', at most 100; or MU_LOAD_UNKNOWN. */
int32_t mu_load_percent(int32_t part, int32_t whole);

/* What is in use, including the jobs; or MU_LOAD_UNKNOWN. */
int32_t mu_load_memory_used_mib(const struct mu_load *load);

/* What work other than jobs uses; MU_LOAD_UNKNOWN if the share of the jobs is unknown. */
int32_t mu_load_other_cpu_milli(const struct mu_load *load);
int32_t mu_load_other_memory_mib(const struct mu_load *load);

/* Decides whether a node is overloaded: work other than jobs uses 'threshold' per cent of its
 * CPU or more, or leaves less than MU_LOAD_MEMORY_RESERVE per cent of its memory. Jobs do not
 * count, because they are meant to fill idle time. An unknown figure is no shortage. */
struct mu_load_shortage mu_load_find_shortage(const struct mu_load *load, int32_t threshold);

/* Returns whether the node itself has reported a shortage. */
bool mu_load_is_overloaded(const struct mu_load *load);

#endif /* MU_LOAD_LOAD_H */
