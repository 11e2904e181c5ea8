/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_FENCE_LEASE_H
#define MU_API_FENCE_LEASE_H

/* Fence lease: checks the lease as a way to fence a node.
 *
 * No agent is asked: the node's guard reports continuously whether its voters could prove an
 * expiry. Invariant: no node passes that has not reported, or while self-fencing is off. */

#include <jansson.h>

#include "replica/state.h"

/* Sets "state", "text" and "lease" in 'way', an answer about its "node"; see fence_answers.h.
 * What was set before is replaced, so an old answer can be brought up to date. */
void mu_fence_lease_fill_answer(json_t *way, const struct mu_state *state);

#endif /* MU_API_FENCE_LEASE_H */
