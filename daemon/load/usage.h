/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_USAGE_H
#define MU_DAEMON_LOAD_USAGE_H

/* Usage: measures what each resource uses, and keeps its history in the state directory.
 *
 * A measurement runs in a thread, because /proc and the disk can block.
 *
 * Invariant: while a measurement runs, the event loop touches nothing of it. */

#include "load/load.h"
#include "load/target.h"
#include "sys/loop.h"

/* Borrowed for the call that takes it. */
struct mu_load_usage_result {
    const struct mu_load_resource *resources; /* In the order of the targets. */
    uint32_t resources_count;
    size_t processes_count; /* How many had to be read. */
    bool is_incomplete;     /* A resource is new: its CPU usage needs a second measurement. */
};

struct mu_load_usage_config {
    struct mu_loop *loop;
    const char *state_directory;
    void (*done)(void *user, const struct mu_load_usage_result *result);
    void *user;
};

struct mu_load_usage;

/* Returns null with errno set on failure. */
struct mu_load_usage *mu_load_usage_new(const struct mu_load_usage_config *config);

/* Stores the history, unless a measurement still runs. Null is accepted. */
void mu_load_usage_free(struct mu_load_usage *usage);

/* Starts to measure 'targets', whose checksum is 'targets_sum', and averages them over about
 * 'smooth_ms'. Returns false if a measurement still runs, or none can be started. */
bool mu_load_usage_start(struct mu_load_usage *usage, const struct mu_load_targets *targets,
                         uint64_t targets_sum, int64_t smooth_ms);

#endif /* MU_DAEMON_LOAD_USAGE_H */
