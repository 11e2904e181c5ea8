/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_HEALTH_H
#define MU_NODE_HEALTH_H

/* Health: runs the health checks of one node's resources, which can be a remote node.
 *
 * A check runs while a start waits for it, and while the instance has a recurring monitor. It adds
 * nothing to the replicated state: its verdict becomes the result of that start, or of the most
 * frequent monitor. A failure is MU_RC_HEALTH_CHECK; a check that cannot be run, is slow, fails
 * within its grace period or is endured (health/health_policy.h) is OCF's "degraded".
 *
 * Invariants: a verdict replaces only a success of the agent, and never the result of a probe.
 * Only the agent's monitor reports a success. */

#include "node/agents.h"
#include "replica/body.h"

/* Finds the monitors that have a check. Call it after the recurring operations were refreshed. */
void mu_health_refresh(struct mu_core *core, struct mu_agents *agents);

/* Discards everything, and keeps the memory. */
void mu_health_clear(struct mu_agents *agents);

void mu_health_run_due_checks(struct mu_core *core, struct mu_agents *agents);
struct mu_instant mu_health_get_deadline(const struct mu_agents *agents);

/* Takes the result of a planned operation. Returns true for a start that now waits for its check:
 * a copy of 'exec' stays among the running operations, and this module reports the result. */
bool mu_health_defer_result(struct mu_core *core, struct mu_agents *agents,
                            const struct mu_core_exec *exec, struct mu_body_result *body);

/* Returns true if this module has started 'exec', and has taken its result. */
bool mu_health_take_result(struct mu_core *core, struct mu_agents *agents,
                           const struct mu_core_exec *exec, const struct mu_exec_result *result);

/* Returns the result of the monitor 'row', with the verdict in place of a success. */
struct mu_exec_result mu_health_apply_verdict(const struct mu_agents *agents,
                                              const struct mu_state_history *row,
                                              const struct mu_exec_result *result);

/* A process of 'resource' has exited, or its unit is no longer active: asks its agent at once. */
void mu_health_note_change(struct mu_core *core, struct mu_agents *agents, const char *resource);

/* A monitor has finished that started after the last change. Since the monitor of a unit waits for
 * a restart, the grace period of that restart begins now. */
void mu_health_note_monitor(struct mu_core *core, struct mu_agents *agents, const char *resource);

#endif /* MU_NODE_HEALTH_H */
