/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_DRILL_FENCE_H
#define MU_REPLICA_DRILL_FENCE_H

/* The node that a live drill fences.
 *
 * Invariant: from its fencing to the end of the failover stage, that node is in standby. Until the
 * coordinator has configured the standby, it is derived from the state, so a fast reboot cannot
 * bring the services back early. */

#include "replica/state.h"

/* Returns whether the origin of the stored drill was fenced since the procedure started. */
bool mu_drill_fence_is_done(const struct mu_state *state);

/* Returns the name of the node whose standby is derived, or null. */
const char *mu_drill_fence_find_standby(const struct mu_state *state);

#endif /* MU_REPLICA_DRILL_FENCE_H */
