/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_RESILIENCE_H
#define MU_DAEMON_SERVICES_RESILIENCE_H

/* Resilience: audits in the background which failures the cluster would survive.
 *
 * Has the question answered beside the daemon: by a child process that nothing
 * waits for, at the lowest priority, when nothing has changed for a moment, and
 * never for more than a small share of the time. The newest answer is kept.
 * What the answer means is whatif/verdict.h's.
 *
 * Invariant: at most one child at a time; it has no descriptor of the daemon
 * but the pipe for its answer. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "show/status_context.h"
#include "sys/loop.h"
#include "whatif/audit.h"

enum { MU_RESILIENCE_QUIET_MS = 3000 }; /* What suits a daemon. */

struct mu_resilience_config {
    struct mu_loop *loop;
    int64_t quiet_ms; /* So long nothing must have changed. */

    /* Returns the cluster as it is now, on 'arena', or null when there is
     * nothing to ask about. Fills in 'facts'. Normally called in the child. */
    const struct mu_snapshot *(*snapshot)(void *user, struct mu_arena *arena,
                                          struct mu_audit_facts *facts);

    /* There is a new answer. */
    void (*told)(void *user);
    void *user; /* First argument of both. */
};

struct mu_resilience;

/* Allocates an outlook; 'config' is copied. Null when there is no memory. */
struct mu_resilience *mu_resilience_new(const struct mu_resilience_config *config);

/* Ends a child that still runs. Null is accepted. */
void mu_resilience_free(struct mu_resilience *outlook);

/* Something has changed that may matter. */
void mu_resilience_changed(struct mu_resilience *outlook);

/* Returns whether a cluster is small enough for mu_resilience_refresh(). */
bool mu_resilience_is_cheap(uint64_t nodes_count, uint64_t resources_count);

/* Brings the verdict up to date at once. Returns whether there is a new verdict. */
bool mu_resilience_refresh(struct mu_resilience *outlook);

/* Returns the newest answer, or null while there is none. */
const struct mu_resilience_answer *
mu_resilience_get(const struct mu_resilience *outlook);

#endif /* MU_DAEMON_SERVICES_RESILIENCE_H */
