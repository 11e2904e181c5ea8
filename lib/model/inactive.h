/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_INACTIVE_H
#define MU_MODEL_INACTIVE_H

/* Inactive: the compact form of the probes that have found a resource not running on remote nodes.
 *
 * Without it, the status would grow with nodes times resources. One record and a set of nodes stand
 * for the history that each of those nodes would have; see struct mu_status_inactive.
 *
 * Invariant: a node in the set has no other history of the resource. */

#include "model/status.h"

/* A CIB lists the probes of all sets, or of none if there are more than this. */
enum { MU_INACTIVE_LISTED_MAX = 50000 };

/* Returns whether 'config' allows the compact form for the resource 'id' with 'agent': it is
 * configured with that agent, and is in no clone or bundle. */
bool mu_inactive_applies(const struct mu_config *config, const char *id,
                         const struct mu_agent_spec *agent);

/* Returns the set of the resource 'id', or null. */
struct mu_status_inactive *mu_inactive_find(const struct mu_status *status, const char *id);

/* Returns 'status' or a copy that suits another configuration than the one that it was recorded
 * with. The sets of removed resources are dropped, and others that do not apply become histories.
 */
const struct mu_status *mu_inactive_adapt(struct mu_arena *arena, const struct mu_status *status,
                                          const struct mu_config *config);

/* Returns 'status' or a copy without sets, for a CIB. */
const struct mu_status *mu_inactive_expand(struct mu_arena *arena, const struct mu_status *status);

/* Returns a copy of 'status' with the sets of 'former', whose nodes are matched by name. */
const struct mu_status *mu_inactive_inherit(struct mu_arena *arena, const struct mu_status *status,
                                            const struct mu_status *former);

/* Discards the whole history of a node. 'status' and its nodes must be the caller's own copy. */
void mu_inactive_clear_history(struct mu_arena *arena, struct mu_status *status, uint32_t node);

#endif /* MU_MODEL_INACTIVE_H */
