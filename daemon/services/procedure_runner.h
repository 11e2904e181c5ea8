/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_PROCEDURE_RUNNER_H
#define MU_DAEMON_SERVICES_PROCEDURE_RUNNER_H

/* Computes the steps of procedures (procedure/procedure_step.h) in a child, and submits them.
 *
 * Invariant: this adapter knows no kind of procedure. No child starts while no step is due. */

#include <jansson.h>

#include "node/core.h"
#include "sys/loop.h"
#include "whatif/audit.h"

struct mu_procedure_runner_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    /* As in struct mu_resilience_config; called in the child. */
    const struct mu_snapshot *(*snapshot)(void *user, struct mu_arena *arena,
                                          struct mu_audit_facts *facts);
    /* Each queues a copy for the core. */
    uint64_t (*submit_entry)(void *user, uint64_t client, const struct mu_job_entry *entry);
    uint64_t (*submit_request)(void *user, const struct mu_request *request);
    void (*changed)(void *user); /* The notice has changed. */
    void *user;
};

struct mu_procedure_runner;

/* 'config' is copied. Never returns null. */
struct mu_procedure_runner *
mu_procedure_runner_new(const struct mu_procedure_runner_config *config);

/* Null is accepted. */
void mu_procedure_runner_free(struct mu_procedure_runner *runner);

/* The cluster state has changed. */
void mu_procedure_runner_on_change(struct mu_procedure_runner *runner);

/* Returns {"node", "text", "next"}, borrowed, or null if there is nothing to report.
 * Advances '*version' by how often the notice has changed. */
const json_t *mu_procedure_runner_get_notice(const struct mu_procedure_runner *runner,
                                             uint64_t *version);

#endif /* MU_DAEMON_SERVICES_PROCEDURE_RUNNER_H */
