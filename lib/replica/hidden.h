/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_HIDDEN_H
#define MU_REPLICA_HIDDEN_H

/* Hidden: tracks the active instances of configured resources that no planned probe would find.
 *
 * An instance is hidden if resource-discovery forbids its probe, or if a change of globally-unique
 * or replicas-per-host has given its resource another name than the one that its agent knows. So is
 * a prerequisite of a connection that runs on a remote node; see waiver.h.
 *
 * Invariant: where the record of another instance is forgotten and then probed, that of a hidden
 * instance stays until a probe under its own name, on its own node, contradicts it. Only
 * mu_safety_must_keep_history() makes exceptions. No node is probed that has no such record. */

#include "replica/apply.h"

/* Returns whether the history 'id' has a number although its clone or bundle is anonymous, or
 * lacks one although that is unique. */
bool mu_hidden_has_former_name(const struct mu_state *state, const char *id);

/* Returns whether 'id' is the history of an anonymous clone that may have several instances. */
bool mu_hidden_is_one_of_many(const struct mu_state *state, const char *id);

/* Returns whether 'last', a row of MU_SLOT_LAST, shows a hidden instance. */
bool mu_hidden_is_instance(const struct mu_state *state, const struct mu_state_history *last);

/* Launches a probe if 'resource' is hidden on 'node', and returns whether it has. */
bool mu_hidden_launch_probe(struct mu_apply *apply, const struct mu_state_node *node,
                            const char *resource);

/* Applies the result of such a probe. Returns false if it is to be recorded like any other. */
bool mu_hidden_on_result(struct mu_apply *apply, const struct mu_pending_op *pending,
                         const struct mu_op_result *result);

/* Replaces the history of a configured resource on a node with a record that it is active there. */
const struct mu_state_history *mu_hidden_record_unverified(struct mu_state *state, uint32_t node_id,
                                                           const char *resource,
                                                           struct mu_agent_spec agent,
                                                           bool may_be_promoted);

/* Returns whether 'last' shows a hidden instance that no agent has reported, as after a cold start;
 * see hidden_saved.h. */
bool mu_hidden_is_unverified(const struct mu_state *state, const struct mu_state_history *last);

/* Returns whether 'node' has such an instance. No ordering may then delay its connection, because
 * the instance can be the connection's own prerequisite. */
bool mu_hidden_awaits_probe(const struct mu_state *state, const struct mu_state_node *node);

/* Call it with a new plan. Launches the probes of such instances, and then drops the plan. */
void mu_hidden_probe_unverified(struct mu_apply *apply);

/* Returns whether such a probe runs. The plan takes its instance for active, perhaps wrongly. */
bool mu_hidden_is_verifying(const struct mu_state *state);

#endif /* MU_REPLICA_HIDDEN_H */
