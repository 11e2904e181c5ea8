/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FORMER_AGENT_H
#define MU_REPLICA_FORMER_AGENT_H

/* Former agents: finds the instances that a resource ran before it got another agent.
 *
 * The former agent stays in the list of removed resources (removed.h), and so on disk, until all
 * nodes are known not to run it. Meanwhile, if a probe does not find the resource running, the
 * former agent probes that node too. The scheduler stops what it finds.
 *
 * Invariant: only the result "running" of such a probe is recorded. An agent that was replaced
 * because it is broken therefore causes no stop and no fencing. */

#include "replica/apply.h"

/* Returns whether 'pending' is the second probe of a node, by a former agent. */
bool mu_former_agent_is_probe(const struct mu_state *state, const struct mu_pending_op *pending);

bool mu_former_agent_found_running(const struct mu_op_result *probe);

/* Call it after the result of 'ended', which is a copy. Starts the probe that must follow. */
void mu_former_agent_probe_next(struct mu_apply *apply, const struct mu_pending_op *ended,
                                const struct mu_op_result *result);

/* Call it if 'pending' gets no result. The first probe alone proves nothing, and is forgotten. */
void mu_former_agent_abandon_probe(struct mu_state *state, const struct mu_pending_op *pending);

/* Call it with a new plan. Drops the former agents that no node runs. */
void mu_former_agent_drop_stopped(struct mu_state *state);

#endif /* MU_REPLICA_FORMER_AGENT_H */
