/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FENCE_RACE_H
#define MU_REPLICA_FENCE_RACE_H

/* Decides which of two nodes fences first in a split, in which both have quorum. That is possible
 * even with a quorum device: Corosync can count the device's old vote until its next poll. In a
 * larger cluster, a partition without a majority waits until that vote is certain.
 *
 * Invariant: both nodes remember the same state, so they agree on which of them waits, for the head
 * start as for priority-fencing-delay. Configured delays that differ replace the head start on both
 * sides, because the two could cancel out. */

#include "model/params.h"
#include "replica/state.h"

struct mu_fence_race {
    const struct mu_state_node *self;
    const struct mu_state_node *target;
    struct mu_params_context device; /* The first that would fence 'self'; it can be none. */
    bool is_lease;                   /* That step is the expiry of a lease. */
    int64_t base_ms;                 /* The configured delay before 'target' is fenced. */
};

struct mu_fence_race_delay {
    int64_t ms;
    bool is_capped; /* It is not zero, and pcmk_delay_max forbids a longer one. */
};

/* Returns the delay that 'device', which can be none, configures for 'fence'. */
struct mu_fence_race_delay mu_fence_race_read_delay(const struct mu_state *state,
                                                    const struct mu_state_fence *fence,
                                                    const struct mu_params_context *device,
                                                    struct mu_arena *arena);

/* Records that the device of 'fence' has succeeded after 'exec_ms'. */
void mu_fence_race_measure(struct mu_state *state, const struct mu_state_fence *fence,
                           int64_t exec_ms);

/* Returns whether 'fence' is to be cancelled if its target returns and has kept quorum. */
bool mu_fence_race_may_end_in_merge(const struct mu_state *state,
                                    const struct mu_state_fence *fence, struct mu_arena *arena);

/* Returns the only member if it and 'target', which can be null, are the two voters; else null. */
const struct mu_state_node *mu_fence_race_find_counterpart(const struct mu_state *state,
                                                           const struct mu_state_node *target);

/* Returns how long a fencing of 'target', which can be null, must still wait 'split_age_ms' after
 * a membership change, because the partition's quorum might rest on an outdated vote. */
int64_t mu_fence_race_vote_delay_ms(const struct mu_state *state,
                                    const struct mu_state_node *target, int64_t split_age_ms);

/* Returns the priority-fencing-delay before 'target' is fenced. Except in a split of two nodes,
 * that is the scheduler's 'planned_ms'. */
int64_t mu_fence_race_priority_delay_ms(const struct mu_state *state,
                                        const struct mu_state_node *target, int64_t planned_ms);

/* Returns how long 'self' waits beyond 'base_ms' before it fences 'target'. */
int64_t mu_fence_race_delay_ms(const struct mu_state *state, const struct mu_fence_race *race,
                               struct mu_arena *arena);

#endif /* MU_REPLICA_FENCE_RACE_H */
