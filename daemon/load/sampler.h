/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_SAMPLER_H
#define MU_DAEMON_LOAD_SAMPLER_H

/* Sampler: measures this node, its jobs and its resources, and gives its owner a load report when
 * the load has changed or a heartbeat is due.
 *
 * The node is sampled every two seconds. Jobs and resources cost more, and are sampled the less
 * often the more jobs and processes there are. cts/bench/load measures the cost. */

#include "load/load.h"
#include "load/target.h"
#include "sys/loop.h"

struct mu_load_sampler_config {
    struct mu_loop *loop;
    const char *state_directory;
    struct mu_load_context (*context)(void *user);
    /* The result is on 'arena', or borrowed for the present turn of the loop. */
    struct mu_load_targets (*targets)(void *user, struct mu_arena *arena);
    void (*report)(void *user, const struct mu_load *load);
    void *user;
};

struct mu_load_sampler;

/* 'config' is copied. Returns null with errno set on failure. */
struct mu_load_sampler *mu_load_sampler_new(const struct mu_load_sampler_config *config);

/* Takes a sample and reports it, at once and from then on. May be called again. */
void mu_load_sampler_start(struct mu_load_sampler *sampler);

/* Null is accepted. */
void mu_load_sampler_free(struct mu_load_sampler *sampler);

#endif /* MU_DAEMON_LOAD_SAMPLER_H */
