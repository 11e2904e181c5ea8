/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_SAMPLER_H
#define MU_DAEMON_LOAD_SAMPLER_H

/* Sampler: measures this node, its jobs and its resources, and gives the core a load report
 * when there is news or a heartbeat is due.
 *
 * The node is sampled every two seconds. Jobs and resources cost more, and are sampled the less
 * often the more jobs and processes there are. cts/bench/load measures the cost. */

#include "node/core.h"
#include "sys/loop.h"

struct mu_load_sampler_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    const char *state_directory;
    void (*step)(void *user, struct mu_event *event);
    void *user;
};

struct mu_load_sampler;

/* 'config' is copied. Returns null with errno set on failure. */
struct mu_load_sampler *mu_load_sampler_new(const struct mu_load_sampler_config *config);

/* Is called once the core has booted. */
void mu_load_sampler_start(struct mu_load_sampler *sampler);

/* Null is accepted. */
void mu_load_sampler_free(struct mu_load_sampler *sampler);

#endif /* MU_DAEMON_LOAD_SAMPLER_H */
