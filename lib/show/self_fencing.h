/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_SELF_FENCING_H
#define MU_SHOW_SELF_FENCING_H

/* Self-fencing: leases, the witness and SBD disks, as JSON and as hazards.
 *
 * muster-api(7) describes the JSON. Every function accepts null for 'leases', which means that
 * self-fencing is off. A hazard's text names no node, so that nodes with one cause share it. */

#include "show/hazard.h"
#include "whatif/leases.h"

/* Returns the field "self_fencing" of the cluster; a new reference. */
json_t *mu_self_fencing_cluster_json(const struct mu_leases *leases, const struct mu_state *state,
                                     struct mu_arena *arena);

/* Returns the field "lease" of 'node', an index into status->nodes; a new reference. */
json_t *mu_self_fencing_node_json(const struct mu_leases *leases, uint32_t node,
                                  struct mu_arena *arena);

/* Returns the hazard of member 'node', whose text is null if there is none. 'is_fenceable'
 * tells whether anything, a fence device included, can fence the node now. */
struct mu_diagnostic mu_self_fencing_check_node(const struct mu_leases *leases, uint32_t node,
                                                bool is_fenceable, struct mu_arena *arena);

/* Returns what a pending fencing waits for apart from fence devices, or null. */
const char *mu_self_fencing_describe_wait(const struct mu_leases *leases, const char *target,
                                          struct mu_arena *arena);

/* Returns the notice on the watchdog of a connected remote node; without a text if it has none. */
struct mu_diagnostic mu_self_fencing_check_remote(const struct mu_state_node *node,
                                                  struct mu_arena *arena);

/* Returns the notice on a reset of this node, which has not joined yet; none if 'cause' is null. */
struct mu_diagnostics mu_self_fencing_describe_reset(const char *cause, struct mu_arena *arena);

#endif /* MU_SHOW_SELF_FENCING_H */
