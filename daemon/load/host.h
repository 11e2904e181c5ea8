/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_HOST_H
#define MU_DAEMON_LOAD_HOST_H

/* Host: reads the counters of this node.
 *
 * If the topmost cgroup that the daemon sees is not the machine's root, the node is a container:
 * that cgroup gives its usage, pressure and limits. Otherwise they come from /proc. */

#include "load/meter.h"
#include "sys/cgroup.h"

/* The hierarchies in which the node is a container; the others have version 0. */
struct mu_load_host {
    const char *proc;
    struct mu_cgroup_hierarchy unified, cpu, cpuacct, memory;
    int64_t busy_us;    /* The last reading of the machine. */
    char stat[1 << 17]; /* Room for /proc/stat with a thousand CPUs. */
};

/* 'proc' is "/proc" except in tests, and is borrowed. */
void mu_load_host_init(struct mu_load_host *host, const char *proc);

/* The time and the share of jobs are left to the caller. */
struct mu_load_counters mu_load_host_read(struct mu_load_host *host);

/* Sets only the total and the available memory; each is negative if it is unknown. */
void mu_load_host_read_memory(const char *proc, const struct mu_cgroup_hierarchy *memory,
                              struct mu_load_counters *counters);

#endif /* MU_DAEMON_LOAD_HOST_H */
