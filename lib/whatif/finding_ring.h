/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_FINDING_RING_H
#define MU_WHATIF_FINDING_RING_H

/* Ring findings: finds Corosync files that differ between nodes, or from what Corosync runs with.
 *
 * Invariant: a difference is reported for the nodes that deviate from the largest group. */

#include "base/diagnostic.h"
#include "ring/ring_change.h"

/* All 'nodes' are present. */
void mu_finding_ring_compare_nodes(const struct mu_ring_node *nodes, uint32_t count,
                                   struct mu_diagnostics *findings);

#endif /* MU_WHATIF_FINDING_RING_H */
