/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_ROOMS_H
#define MU_WHATIF_ROOMS_H

/* Rooms: what a cluster lacks to survive the loss of either half of its nodes.
 *
 * The surviving half needs a vote for quorum, a vote for its leases, and a way to fence nodes
 * whose fence devices are lost with them. Only the node attribute "site-name" shows where a
 * machine stands.
 *
 * Invariant: nothing is missing only if it does not matter which half is lost. */

#include "model/lease.h"

/* Returns whether the nodes can form two equal halves. Two nodes have rules of their own. */
bool mu_rooms_can_split_evenly(uint32_t nodes_count);

/* Returns what is missing, as a list of noun phrases on 'arena'; or null. */
const char *mu_rooms_list_missing_requirements(struct mu_arena *arena,
                                               const struct mu_lease_policy *policy,
                                               bool has_quorum_device);

#endif /* MU_WHATIF_ROOMS_H */
