/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_UPDATER_H
#define MU_DAEMON_SERVICES_UPDATER_H

/* Computes the steps of a cluster update (procedure/update_step.h) in a child, and submits them.
 *
 * Invariant: only the coordinator submits a step. The updater keeps nothing between steps, so
 * the next coordinator continues from the replicated state. */

#include "node/core.h"
#include "sys/loop.h"
#include "whatif/audit.h"

struct mu_updater_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    /* As in struct mu_resilience_config; called in the child. */
    const struct mu_snapshot *(*snapshot)(void *user, struct mu_arena *arena,
                                          struct mu_audit_facts *facts);
    /* Queues a copy of an entry for the job table. */
    uint64_t (*submit)(void *user, uint64_t client, const struct mu_job_entry *entry);
    void *user;
};

struct mu_updater;

/* 'config' is copied. Never returns null. */
struct mu_updater *mu_updater_new(const struct mu_updater_config *config);

/* Null is accepted. */
void mu_updater_free(struct mu_updater *updater);

/* The cluster state has changed. */
void mu_updater_changed(struct mu_updater *updater);

#endif /* MU_DAEMON_SERVICES_UPDATER_H */
