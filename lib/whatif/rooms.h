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
#include "whatif/audit.h"

struct mu_site_losses {
    bool is_known;     /* Every machine has a "site-name". */
    bool is_single;    /* All voters are at one site, so no loss was simulated. */
    const char *site;  /* The first site whose loss is not tolerated, or null. */
    const char *cause; /* Why the loss of 'site' is not tolerated. */
};

/* Returns whether the nodes can form two equal halves. Two nodes have rules of their own. */
bool mu_rooms_can_split_evenly(uint32_t nodes_count);

/* Returns what is missing, as a list of noun phrases on 'arena'; or null. */
const char *mu_rooms_list_missing_requirements(struct mu_arena *arena,
                                               const struct mu_lease_policy *policy,
                                               bool has_quorum_device);

/* Simulates the crash of all nodes of each site. The strings last as long as 'arena' and 'audit'.
 */
struct mu_site_losses mu_rooms_simulate_site_losses(struct mu_arena *arena,
                                                    const struct mu_audit *audit);

#endif /* MU_WHATIF_ROOMS_H */
