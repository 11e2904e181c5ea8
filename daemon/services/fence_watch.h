/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_FENCE_WATCH_H
#define MU_DAEMON_SERVICES_FENCE_WATCH_H

/* Fence watch: detects in advance which nodes could not be fenced.
 *
 * The coordinator has all fence devices queried periodically, and soon after a relevant change.
 * Every node receives the replies and keeps the newest. Nothing is fenced. */

#include <jansson.h>

#include "node/core.h"
#include "sys/loop.h"

struct mu_fence_watch_config {
    struct mu_loop *loop;

    /* The node's core, for reading. */
    const struct mu_core *(*core)(void *user);

    /* All nodes are to ask their devices. */
    void (*ask)(void *user);
    void *user; /* First argument of both. */
};

struct mu_fence_watch;

/* 'config' is copied. */
struct mu_fence_watch *mu_fence_watch_new(const struct mu_fence_watch_config *config);

/* Null is accepted. */
void mu_fence_watch_free(struct mu_fence_watch *watch);

/* The state has changed. */
void mu_fence_watch_on_state_change(struct mu_fence_watch *watch);

/* Notes that a check of all devices was requested. */
void mu_fence_watch_record_check_time(struct mu_fence_watch *watch);

/* 'node' has answered with 'facts', JSON as the other daemon made it. */
void mu_fence_watch_receive_reply(struct mu_fence_watch *watch, const char *node,
                                  const char *facts);

/* Returns what the answers of the present members mean, as
 * mu_fence_answers_evaluate() does; a new reference. */
json_t *mu_fence_watch_evaluate_replies(const struct mu_fence_watch *watch);

#endif /* MU_DAEMON_SERVICES_FENCE_WATCH_H */
