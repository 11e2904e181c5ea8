/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_INACTIVE_SET_H
#define MU_REPLICA_INACTIVE_SET_H

/* Inactive set: records "probed, and not running" as one bit for a remote node and a resource.
 *
 * mu_state_find_history() returns the row that the nodes of a set share, and a function that
 * changes a node's history first gives the node a row of its own. Code that iterates over rows does
 * not see the sets. model/inactive.h has the same form for the scheduler.
 *
 * Invariant: a node in a set has no row of that resource, and mu_inactive_applies() holds for the
 * resource. The shared row is no newer than any probe that it stands for. */

#include "replica/state.h"

/* Returns whether 'entry', the result of an operation, was recorded in a set. If not, it needs a
 * row. */
bool mu_inactive_set_record(struct mu_state *state, const struct mu_state_history *entry);

/* After a change of the configuration, gives rows to the nodes of each set that no longer applies.
 * The set of a removed resource is left for mu_inactive_set_drop_removed(). */
void mu_inactive_set_expand_changed(struct mu_state *state);
void mu_inactive_set_drop_removed(struct mu_state *state);

/* Replaces all sets by rows, for a member of an earlier release. */
void mu_inactive_set_expand_all(struct mu_state *state);

#endif /* MU_REPLICA_INACTIVE_SET_H */
