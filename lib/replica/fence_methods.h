/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FENCE_METHODS_H
#define MU_REPLICA_FENCE_METHODS_H

/* Fence methods: detects a change in how nodes would be fenced.
 *
 * Such a change outdates the results of device checks, and can repair a fencing that has failed. */

#include "base/digest.h"
#include "replica/state.h"

/* Returns a digest of each node's devices, their parameters and the nodes that would run them.
 * 'state' must have a configuration. */
struct mu_digest mu_fence_methods_digest(const struct mu_state *state);

#endif /* MU_REPLICA_FENCE_METHODS_H */
