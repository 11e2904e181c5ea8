/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_UNIT_PERMITS_H
#define MU_NODE_UNIT_PERMITS_H

/* Unit permits: derives from the cluster state which exclusive units a member may run.
 *
 * Invariants: a unit is permitted from the release of its start until the result of its stop. The
 * units of a group are permitted together, because systemd starts them for one another. A unit
 * that is never probed on the node is not listed. */

#include "model/exclusive_unit.h"
#include "replica/state.h"

/* What the last list was made from; initially zero. */
struct mu_unit_permits_source {
    bool is_valid;
    bool has_units; /* The configuration has exclusive units. */
    struct mu_digest config_digest;
    uint64_t version;
    uint64_t op_ids_sum; /* Of the node's pending operations, which do not raise the version. */
};

/* Updates 'source', and returns whether the list might have changed. */
bool mu_unit_permits_refresh(struct mu_unit_permits_source *source, const struct mu_state *state,
                             const struct mu_state_node *node);

/* Returns the list, which borrows from the configuration. */
const struct mu_unit_permit *mu_unit_permits_list(struct mu_arena *arena,
                                                  const struct mu_state *state,
                                                  const struct mu_state_node *node,
                                                  size_t *ret_count);

#endif /* MU_NODE_UNIT_PERMITS_H */
