/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_APPLY_LINK_H
#define MU_REPLICA_APPLY_LINK_H

/* Apply link: changes the rows of remote, guest and bundle nodes.
 *
 * A link that ends is no failure of the connection resource: it is recorded as stopped, and
 * the next plan starts it again. Only attempts that fail make its node unclean.
 *
 * Invariants: a connection is recorded as active only where its link stands or has just moved
 * from. Nothing is released for a node without a link. A node is DOWN only if its record is
 * complete and empty, or by proof. */

#include "replica/apply.h"
#include "replica/remotes.h"
#include "replica/removed.h"

struct mu_link_loss {
    enum mu_link_cause cause; /* NONE: the connection was stopped. */
    const char *reason;
    bool is_unheard; /* The executor might have released more than the state has. */
};

/* Links (apply_link.c). */

void mu_apply_link_reports(struct mu_apply *apply, const struct mu_body_links *body);

/* Completes a pending operation that was just released. */
void mu_apply_link_init_pending_op(struct mu_state *state, struct mu_pending_op *pending);

/* Takes the result of an operation of a connection, before it is recorded. Returns true if
 * that has ended the operation, and nothing is left to record. */
bool mu_apply_link_result(struct mu_apply *apply, const struct mu_pending_op *pending,
                          const struct mu_op_result *result);

/* Ends the link of the connected 'node'. */
void mu_apply_link_loss(struct mu_apply *apply, struct mu_state_node *node,
                        const struct mu_link_loss *loss);

/* As above, but leaves the state of the node to the caller, and accepts any remote node. */
void mu_apply_link_disconnect(struct mu_apply *apply, struct mu_state_node *node);

/* Ends the links and the attempts of a voter that can no longer be relied on. */
void mu_apply_link_drop_all_of_member(struct mu_apply *apply, const struct mu_state_node *voter,
                                      const struct mu_link_loss *loss);

/* Forgets the failed connections of a remote node. If it is unclean, it is held until it has
 * connected or has failed again. */
void mu_apply_link_try_again(struct mu_apply *apply, struct mu_state_node *node, const char *why);

/* Fencing was paused. If that is over, the nodes that are still unreachable have not been tried
 * since: each must fail again before it is fenced. */
void mu_apply_link_fencing_resumed(struct mu_apply *apply);

/* Cluster time has moved by 'elapsed_ms'. */
void mu_apply_link_tick(struct mu_apply *apply, int64_t elapsed_ms);

/* Rows (apply_remote.c). */

/* Returns for each node what is banned from it, if that matters because the node is lost. */
const char **mu_apply_remote_list_bans(struct mu_apply *apply);

/* Stops trusting the bans of a lost node if a new configuration has changed them. */
void mu_apply_remote_compare_bans(struct mu_apply *apply, const char *const *former);

/* Call it before the configuration changes. A guest that is down outlives its removal if it has a
 * blocked resource. It can then still connect, and only its container can prove it down again. */
void mu_apply_remote_keep_containers(struct mu_state *state);

/* Adds and removes rows to match a new configuration. 'former' has the primitives of the one
 * before. 'proposal' is not in the log of revisions yet. */
void mu_apply_remote_config(struct mu_apply *apply, const struct mu_removed *former,
                            const struct mu_state_proposal *proposal);

/* Follows a view that was applied to a state of 'epoch_before'. */
void mu_apply_remote_on_new_view(struct mu_apply *apply, const struct mu_body_view *view,
                                 uint64_t epoch_before, bool was_quorate);

/* Assumes that an outdated voter has used the remote nodes of its configuration. The cluster tries
 * to connect to them again, and stops what must no longer run there. */
void mu_apply_remote_recheck_superseded(struct mu_apply *apply);

/* An executor might have instructed 'node', unknown to the state, not to reset itself: if it had a
 * reason to, the lease of the node is no proof any more. */
void mu_apply_remote_clear_unreliable_lease(struct mu_apply *apply, struct mu_state_node *node);

/* A probe has found 'resource' stopped: if that is a container, its guest can be down. */
void mu_apply_remote_replan_after_probe(struct mu_apply *apply, const char *resource);

/* Follows a TICK that has moved cluster time by 'elapsed_ms'. */
void mu_apply_remote_tick(struct mu_apply *apply, const struct mu_body_tick *tick,
                          int64_t elapsed_ms);

/* Call it only while the plan is current. A connected node for which it has no probe left has a
 * complete record. */
void mu_apply_remote_mark_probed(struct mu_apply *apply);

void mu_apply_remote_on_new_plan(struct mu_apply *apply);

/* Records that the remote 'node' runs nothing, without a new plan unless one is needed. */
void mu_apply_remote_down(struct mu_apply *apply, struct mu_state_node *node, const char *why);

/* The history of 'node', which can be a voter, is about to be discarded because it runs
 * nothing: so do its guests. */
void mu_apply_remote_mark_guests_down(struct mu_apply *apply, struct mu_state_node *node);

/* A stop of 'resource' has succeeded: if that is a container, its guest can be down. */
void mu_apply_remote_container_stopped(struct mu_apply *apply, const char *resource);

/* Records the report of a connected node about its watchdog, and its terms. */
void mu_apply_remote_watchdog_report(struct mu_apply *apply, struct mu_state_node *node,
                                     int64_t watchdog_ms);

/* A node has rejoined with the configuration 'xml', whose history forked after revision 'index'. A
 * remote node that this cluster has not known since becomes unclean: it might run any resource. */
void mu_apply_remote_mark_untracked_unclean(struct mu_apply *apply, struct mu_span xml,
                                            uint64_t index);

/* Returns the remote nodes that such a conflict leaves unfenced, for lack of proof or at a lower
 * feature level, separated by spaces. Null if there are none. */
const char *mu_apply_remote_find_unfenced(struct mu_arena *arena, const struct mu_state *state,
                                          struct mu_span xml, uint64_t index);

#endif /* MU_REPLICA_APPLY_LINK_H */
