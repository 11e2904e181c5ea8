/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FENCE_PRIVATE_H
#define MU_REPLICA_FENCE_PRIVATE_H

/* Fence private: what fence.c (the steps) and fence_lease.c (the lease) share. */

#include "replica/fence_lease.h"

/* Marks the attempt of a RESULT that answers a request to a guard. */
#define MU_FENCE_LEASE_ATTEMPT ((uint32_t)1 << 31)

/* What the lease is to a fencing at this moment. */
struct mu_fence_lease_role {
    bool is_step;          /* The running step. */
    bool is_sufficient;    /* A proof would end the fencing now. */
    uint32_t device;       /* The lease device, or MU_CONFIG_NONE. */
    uint32_t first_device; /* Of the first step; its delay holds for the lease, too. */
};

/* In fence.c. */

/* Neither flag is set if the fencing has ended, has no lease step or waits for quorum. */
struct mu_fence_lease_role mu_fence_find_lease_role(const struct mu_state *state,
                                                    const struct mu_state_fence *fence,
                                                    struct mu_arena *arena);

/* Returns the delay of the first attempt with 'device', which can be MU_CONFIG_NONE. */
int64_t mu_fence_first_delay_ms(const struct mu_state *state, const struct mu_state_fence *fence,
                                uint32_t device, struct mu_arena *arena);

/* In fence_lease.c. */

/* Returns the member whose guard is to be asked, or 0. 'device' as in the role. */
uint32_t mu_fence_lease_choose_executor(const struct mu_state *state,
                                        const struct mu_state_fence *fence, uint32_t device,
                                        struct mu_arena *arena);

/* Returns the delay of a request to a guard. */
int64_t mu_fence_lease_delay_ms(const struct mu_state *state, const struct mu_state_fence *fence,
                                const struct mu_fence_lease_role *role, struct mu_arena *arena);

/* Returns an upper bound of the time that the lease of 'target_id' needs to expire. */
int64_t mu_fence_lease_expiry_ms(const struct mu_state *state, uint32_t target_id,
                                 struct mu_arena *arena);

/* Returns true, with the reason, if the target has reported that it cannot be fenced by lease. */
bool mu_fence_lease_find_obstacle(const struct mu_state *state, uint32_t target_id,
                                  struct mu_failure_reason *ret_obstacle);

/* Returns whether 'target_id' has reported that it is armed. */
bool mu_fence_lease_is_armed(const struct mu_state *state, uint32_t target_id);

/* Returns whether 'body' answers the standing request of 'fence', and comes from its executor. */
bool mu_fence_lease_is_expected_result(const struct mu_state *state,
                                       const struct mu_state_fence *fence,
                                       const struct mu_body_result *body, uint32_t sender_id,
                                       struct mu_arena *arena);

/* Ends the standing request; the next one follows after a short pause. */
void mu_fence_lease_cancel_request(const struct mu_state *state, struct mu_state_fence *fence);

#endif /* MU_REPLICA_FENCE_PRIVATE_H */
