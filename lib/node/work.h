/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_WORK_H
#define MU_NODE_WORK_H

/* Work: whether a node runs anything that its lease must cover.
 *
 * Work is every resource except fence devices and connections, and every run of a job.
 *
 * Invariant: the answer is NONE only with proof, because a node without work is not reset. */

#include <stdbool.h>
#include <stdint.h>

#include "base/map.h"
#include "guard/control.h"
#include "replica/state.h"

/* Returns whether 'op' makes a resource active or promoted on its node, or moves it live. */
bool mu_work_is_activating_op(const struct mu_pending_op *op);

/* Returns what 'state' shows of the member 'node_id'. */
enum mu_guard_work mu_work_assess_node(const struct mu_state *state, uint32_t node_id);

/* Returns whether the history and the pending operations of the remote 'node' show no work. That is
 * proof only if the node has been probed. */
bool mu_work_is_remote_idle(const struct mu_state *state, const struct mu_state_node *node);

/* Returns whether the remote 'node' is unprobed, and this plan or the next might still probe it. */
bool mu_work_awaits_remote_probe(const struct mu_state *state, const struct mu_state_node *node);

/* Returns whether all probes of the remote 'node' have ended. The state records that only with the
 * next plan. */
bool mu_work_is_remote_probed(struct mu_arena *scratch, const struct mu_state *state,
                              const struct mu_state_node *node);

/* Returns the ids of the nodes that have runs, or that a live migration might have reached. */
const struct mu_map *mu_work_list_busy_nodes(struct mu_arena *arena, const struct mu_state *state);

/* Returns whether a resource is unmanaged or in maintenance on the node. A user can then start
 * it there without a trace in the state. */
bool mu_work_has_unmanaged(const struct mu_state *state, uint32_t node_id);

#endif /* MU_NODE_WORK_H */
