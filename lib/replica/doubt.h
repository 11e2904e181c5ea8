/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_DOUBT_H
#define MU_REPLICA_DOUBT_H

/* Doubts the record that a voter is down, if this state can have missed a membership.
 *
 * A daemon that knows of that membership names its nodes. But quorum can also return through nodes
 * without a daemon or through a quorum device, which report nothing. All down voters are then
 * doubted provisionally.
 *
 * Invariant: a majority of daemons includes one from every missed membership. It therefore ends
 * each provisional doubt, and a node that has stayed down is not fenced. */

#include "replica/apply.h"

/* Returns whether 'node' is recorded as down, apart from a provisional doubt. */
bool mu_doubt_is_recorded_down(const struct mu_state_node *node);

/* Returns whether 'node' is known to have gone down after any missed membership. A fencing shows
 * that only until this partition 'was_cut_off', because the node can then have booted unseen. */
bool mu_doubt_is_exempt(const struct mu_state_node *node, bool was_cut_off);

/* Returns whether all members of 'view' have at least the feature 'level'. */
bool mu_doubt_has_level(const struct mu_body_view *view, uint32_t level);

/* Returns whether a voter is down while the quorum of 'view' rests on votes without a daemon. A
 * source whose lease has lapsed then lists itself as doubted, because the others might have fenced
 * it. Votes other than those of nodes count only if this partition 'was_cut_off'. */
bool mu_doubt_is_quorum_silent(const struct mu_state *state, const struct mu_body_view *view,
                               bool was_cut_off);

/* Returns whether the cluster waits for a majority of daemons or for a user, instead of fencing
 * 'node'. If no voter was lost, the missing daemons are probably stopped on purpose. Accepts null.
 */
bool mu_doubt_defers_fencing(const struct mu_state *state, const struct mu_state_node *node);

/* Lets 'node' shut down once it is empty, if its plan would wait for a deferred fencing. */
void mu_doubt_release_leaving(struct mu_apply *apply, struct mu_state_node *node);

/* Raises and ends the doubts, before the members of 'view' replace the former ones. */
void mu_doubt_on_view(struct mu_apply *apply, const struct mu_body_view *view, bool was_quorate);

/* Starts a generation of epochs that outranks any history that began before 'wall_ms'. */
void mu_doubt_begin_generation(struct mu_state *state, int64_t wall_ms);

/* A user has confirmed that a node is off, in a view without a majority. If the view is a half that
 * can now store changes, it might lack those of the other half. A new generation of epochs lets the
 * disks of that half report them as a conflict. */
void mu_doubt_on_confirmation(struct mu_apply *apply, int64_t wall_ms);

/* An earlier confirmation has that effect in the first view that can store changes. */
void mu_doubt_resume_confirmation(struct mu_apply *apply);

#endif /* MU_REPLICA_DOUBT_H */
