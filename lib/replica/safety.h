/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_SAFETY_H
#define MU_REPLICA_SAFETY_H

/* Safety check: holds an action that could run or promote a resource twice.
 *
 * A small check that does not trust the planner. Whatever a plan says, a start
 * is refused while another node may hold the resource, while fencing is owed,
 * without quorum, or on a node that does not take part; and a promote while as
 * many as promoted-max allows may be promoted. A planner's bug can make the
 * cluster slow, never unsafe. A lost voter does not hold up a stateless resource
 * (model/stateless.h). */

#include "base/errbuf.h"
#include "base/map.h"
#include "replica/evidence.h"
#include "replica/state.h"

/* Tells whether 'node' holds the resource with history id 'resource'. */
enum mu_hold mu_safety_hold(const struct mu_state *state,
                            const struct mu_state_node *node,
                            const char *resource);

/* Returns the IDs of the nodes to which a live migration might have brought anything. */
struct mu_map mu_safety_list_targets(struct mu_arena *arena, const struct mu_state *state);

/* As mu_safety_hold(), but visits the other nodes only for one of these 'targets'. */
enum mu_hold mu_safety_hold_given(const struct mu_state *state, const struct mu_state_node *node,
                                  const char *resource, const struct mu_map *targets);

/* Tells whether 'node' holds any resource, or might by an operation or a live migration. */
bool mu_safety_holds_any(const struct mu_state *state, const struct mu_state_node *node);

/* 'is_probed' has a flag for each node. Clears that of a node that has no record of a resource
 * that is probed everywhere. */
void mu_safety_keep_probed(const struct mu_state *state, bool *is_probed);

/* Tells whether 'resource' might run on any node but 'except', which can be null. If that is an
 * unclean guest and fencing is disabled, other unclean nodes do not count either. */
bool mu_safety_may_run(const struct mu_state *state, const char *resource,
                       const struct mu_state_node *except);

/* Returns whether 'resource' is recorded as active on 'node', where resource-discovery forbids its
 * probe. An unmanaged resource that is banned from all nodes does not count. */
bool mu_safety_is_undiscoverable(const struct mu_state *state, const struct mu_state_node *node,
                                 const char *resource);

/* Returns whether 'resource' is active on 'node', where no probe would find it again. */
bool mu_safety_must_keep_history(const struct mu_state *state, const struct mu_state_node *node,
                                 const char *resource);

/* Returns whether 'resource' has limited discovery, and might run on a voter that cannot be probed
 * yet. */
bool mu_safety_awaits_voter(const struct mu_state *state, const char *resource);

/* Tells whether 'resource' is managed, and not in maintenance. */
bool mu_safety_is_managed(const struct mu_state *state, const char *resource);

/* Tells whether the kinds of 'node' and of a primitive of 'config' call for a probe. */
bool mu_safety_may_probe(const struct mu_state *state, const struct mu_config *config,
                         uint32_t primitive, const struct mu_state_node *node);

/* Returns whether 'action' may be released now; if not, 'err' says why. */
bool mu_safety_may_release(const struct mu_state *state,
                           const struct mu_state_action *action,
                           struct mu_errbuf *err);

/* Returns whether the disconnected remote 'node' might run 'resource' without a record of it. */
bool mu_safety_awaits_remote(const struct mu_state *state, const struct mu_state_node *node,
                             const char *resource);

/* Returns whether what was released may still begin. Quorum may have been lost since. Without
 * fencing, a node that was taken for dead then may be back by now, with all that it runs. */
bool mu_safety_may_begin(const struct mu_state *state,
                         const struct mu_pending_op *flight);

/* Returns whether 'node' may leave as one that runs nothing: no operation is in
 * flight there, it holds no resource that is managed, and there is none for
 * which nobody has looked. If not, 'err' says why. */
bool mu_safety_may_leave(const struct mu_state *state,
                         const struct mu_state_node *node,
                         struct mu_errbuf *err);

/* Tells whether 'action' of the current plan was refused by one of these, and would be
 * again; then 'why' says why. */
bool mu_safety_holds_back(const struct mu_state *state,
                          const struct mu_state_action *action, struct mu_errbuf *why);

/* Tells whether something runs on 'node', and all of it is in maintenance or not
 * managed: when its daemon leaves, that runs on. */
bool mu_safety_is_left_alone(const struct mu_state *state,
                             const struct mu_state_node *node);

/* Tells whether parts of jobs run on the node with 'node_id', or may. The command of a
 * cluster update does not count; see mu_update_is_command_job(). */
bool mu_safety_has_runs(const struct mu_state *state, uint32_t node_id);

/* Tells whether the attribute 'attribute' of 'node' is on, such as "standby". */
bool mu_safety_is_said_of(const struct mu_state *state,
                          const struct mu_state_node *node, const char *attribute);

/* Some resources are not looked for everywhere, because the operator said so;
 * then an unknown state is what is to be expected. */
bool mu_safety_is_probed_everywhere(const struct mu_config *config, uint32_t primitive);

/* Returns whether one node of a stateless pair has started alone; see node/provisional.h. */
bool mu_safety_is_provisional(const struct mu_state *state);

#endif /* MU_REPLICA_SAFETY_H */
