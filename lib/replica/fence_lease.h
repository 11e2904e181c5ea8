/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FENCE_LEASE_H
#define MU_REPLICA_FENCE_LEASE_H

/* Fence lease: which node's guard is to prove that the lease of a fencing's target has expired.
 *
 * A fencing has at most one such request at a time, and it follows from the state alone. Without
 * a topology the request stands for as long as the fencing is pending: beside every device
 * attempt, as the last step, and during the pauses. With a topology it stands while a level
 * names the lease, and during the pauses if the lease is a level by itself.
 *
 * Invariant: only a guard's proof ends a fencing by lease. The "#lease" attributes choose the
 * executor and explain a failure; they never count as proof. */

#include "model/lease.h"
#include "replica/body.h"
#include "replica/state.h"

struct mu_fence_lease {
    uint64_t id; /* For the guard; each retry has another. Never 0. */
    uint64_t op_id;
    uint32_t attempt; /* For the RESULT. */
    uint32_t target_id;
    int64_t delay_ms; /* Split delay, pcmk_delay_base, pcmk_delay_max, priority-fencing-delay. */
    bool is_off;
};

/* Returns what 'node' has published in its "#lease" attributes; the strings are borrowed. */
struct mu_lease_status mu_fence_lease_status(const struct mu_state_node *node);

/* Returns how many requests the guard of 'executor_id' is to work on now, on 'arena'; at most
 * MU_MEMBERS_COUNT_MAX. Any applied message can change them, a TICK too. */
uint32_t mu_fence_lease_list_requests(const struct mu_state *state, uint32_t executor_id,
                                      struct mu_arena *arena,
                                      const struct mu_fence_lease **ret_requests);

/* Returns the RESULT that answers 'request': a proof if 'failure' is null, else a failure with
 * that reason, which is borrowed. A duplicate or late RESULT is ignored. The caller can add
 * result.exec_ms, and must add result.wall_ms. */
struct mu_body_result mu_fence_lease_make_result(const struct mu_fence_lease *request,
                                                 const char *failure);

/* Returns the newest completed fencing of 'target_id' if its lease alone proved it, or null. */
const struct mu_state_fence *mu_fence_lease_find_completed(const struct mu_state *state,
                                                           uint32_t target_id);

#endif /* MU_REPLICA_FENCE_LEASE_H */
