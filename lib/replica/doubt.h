/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_DOUBT_H
#define MU_REPLICA_DOUBT_H

/* Doubts the record that a voter is down, if this state can have missed a membership.
 *
 * A daemon that knows of that membership names its nodes. But quorum can also return through nodes
 * without a daemon, which tell nothing. All down voters are then doubted provisionally.
 *
 * Invariant: a majority of daemons includes one from every missed membership. It therefore ends
 * each provisional doubt, and a node that has stayed down is not fenced. */

#include "replica/apply.h"

/* Returns whether 'node' is recorded as down, apart from a provisional doubt. */
bool mu_doubt_is_recorded_down(const struct mu_state_node *node);

/* Returns whether 'node' is known to have gone down after any missed membership. A fencing shows
 * that only until this partition 'was_cut_off', because the node can then have booted unseen. */
bool mu_doubt_is_exempt(const struct mu_state_node *node, bool was_cut_off);

/* Raises and ends the doubts, before the members of 'view' replace the former ones. */
void mu_doubt_on_view(struct mu_apply *apply, const struct mu_body_view *view, bool was_quorate);

#endif /* MU_REPLICA_DOUBT_H */
