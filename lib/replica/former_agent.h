/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FORMER_AGENT_H
#define MU_REPLICA_FORMER_AGENT_H

/* Former agents: finds the instances that a resource ran before it got another agent.
 *
 * The former agent stays in the list of removed resources (removed.h), and so on disk, until all
 * nodes are known not to run it. Meanwhile, if a probe does not find the resource running, the
 * former agent probes that node too. The scheduler stops what it finds.
 *
 * Invariant: a node is exempt from a former agent once that agent has found nothing there, has
 * stopped the instance, or has failed both its probe and its stop. A broken agent therefore causes
 * no loop, and a cleanup does not lose an instance that the agent can still find. */

#include "replica/apply.h"

/* Returns whether 'pending' is a probe by a former agent. */
bool mu_former_agent_is_probe(const struct mu_state *state, const struct mu_pending_op *pending);

/* Returns whether such a probe has found nothing. That result is not recorded, because it does not
 * show what the configured agent runs. */
bool mu_former_agent_probe_found_inactive(const struct mu_op_result *probe);

/* Call it before the result of 'ended' replaces the record of the previous operation. */
void mu_former_agent_before_result(struct mu_state *state, const struct mu_pending_op *ended);

/* Call it after the result of 'ended', which is a copy. Starts the probe that must follow. */
void mu_former_agent_on_result(struct mu_apply *apply, const struct mu_pending_op *ended,
                               const struct mu_op_result *result);

/* Call it if 'pending' gets no result. The first probe alone proves nothing, and is forgotten. */
void mu_former_agent_abandon_probe(struct mu_state *state, const struct mu_pending_op *pending);

/* Call it before a refresh forgets a history. If the former agent has failed there since it was
 * replaced, the operator vouches that the instance is stopped. After a failed stop, that requires
 * an unmanaged resource. */
void mu_former_agent_on_refresh(struct mu_state *state, uint32_t node_id, const char *resource);

/* Call it when a node has been fenced. No former agent needs to probe it. */
void mu_former_agent_on_fenced(struct mu_state *state, uint32_t node_id);

/* Records that no former agent needs to probe the instance 'resource' on a node. */
void mu_former_agent_exempt_from_probe(struct mu_state *state, uint32_t node_id,
                                       const char *resource);

/* Returns whether that is recorded. */
bool mu_former_agent_is_exempt(const struct mu_state *state, uint32_t node_id,
                               const char *resource);

/* Call it when 'resource' gets another agent. Only nodes known not to run it stay exempt. */
void mu_former_agent_reset_nodes(struct mu_state *state, const char *resource);

/* Call it with a new plan. Drops the former agents that no node runs. */
void mu_former_agent_drop_stopped(struct mu_state *state);

/* A live migration might have brought 'resource' to 'target' after its former agent probed there.
 */
void mu_former_agent_on_arrival(struct mu_state *state, const struct mu_state_node *target,
                                const char *resource);

#endif /* MU_REPLICA_FORMER_AGENT_H */
