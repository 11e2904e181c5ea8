/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_BALANCER_H
#define MU_DAEMON_SERVICES_BALANCER_H

/* Balancer: runs whatif/balance_auto.h in the background, and carries out its steps.
 *
 * Every node keeps the notice for its own status. No child is started while no node is
 * overloaded.
 *
 * Invariant: only the coordinator proposes a change, and only while the cluster is idle and
 * unchanged since the step was computed. */

#include <jansson.h>

#include "node/core.h"
#include "sys/loop.h"
#include "whatif/audit.h"

struct mu_balancer_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    /* As in struct mu_resilience_config; called in the child. */
    const struct mu_snapshot *(*snapshot)(void *user, struct mu_arena *arena,
                                          struct mu_audit_facts *facts);
    /* Queues a request for the core. Returns 0 if the queue is full. */
    uint64_t (*submit)(void *user, const struct mu_request *request);
    void (*changed)(void *user); /* The notice has changed. */
    void *user;
};

struct mu_balancer;

/* 'config' is copied. Never returns null. */
struct mu_balancer *mu_balancer_new(const struct mu_balancer_config *config);

/* Null is accepted. */
void mu_balancer_free(struct mu_balancer *balancer);

/* The cluster state has changed. */
void mu_balancer_changed(struct mu_balancer *balancer);

/* Returns {"node", "text", "next"}, borrowed, or null if there is nothing to report.
 * Advances '*version' by how often the notice has changed. */
const json_t *mu_balancer_get_notice(const struct mu_balancer *balancer, uint64_t *version);

#endif /* MU_DAEMON_SERVICES_BALANCER_H */
