/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_REVOCATION_H
#define MU_NODE_REVOCATION_H

/* Revocation: has this node's guard prove the expiry of the leases that the replica asks for.
 *
 * Invariant: a revocation starts only from a recent state, ends as soon as the state no longer
 * asks for it, and is answered at most once. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/core.h"
#include "replica/fence_lease.h"

struct mu_core_revocation {
    struct mu_fence_lease request;
    uint64_t number; /* For the guard. A replaced state can use an id again; this is unique. */
    struct mu_instant started;
    bool is_answered;
};

struct mu_core_revocations {
    MU_VEC(struct mu_core_revocation) all;
    uint32_t started_count;
};

/* Follows the state, and sends the results. Called after every event. */
void mu_revocation_sync_and_report(struct mu_core *core);
struct mu_instant mu_revocation_deadline(const struct mu_core *core);

/* Writes the unanswered revocations into 'order'. Returns whether that has changed it. */
bool mu_revocation_fill_guard_order(const struct mu_core *core, struct mu_guard_order *order);

/* Returns whether an SBD fence device runs its agent here, because the daemon sbd is running. */
bool mu_revocation_is_left_to_sbd(const struct mu_core *core);

#endif /* MU_NODE_REVOCATION_H */
