/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_PROCEDURE_INSPECT_H
#define MU_PROCEDURE_PROCEDURE_INSPECT_H

/* Answers the questions about the cluster that all procedures share, and that the status shows.
 *
 * Invariant: all procedures take a node for empty only as defined here. Results are
 * on 'arena'. */

#include "replica/state.h"

/* What runs on a node. */
struct mu_procedure_work {
    const char *resource; /* One of its active resources, or null. */
    uint32_t tasks_count; /* Of jobs, without the command that an update waits for. */
};

static inline bool
mu_procedure_is_node_empty(const struct mu_procedure_work *work)
{
    return !work->resource && work->tasks_count == 0;
}

/* Returns one entry for each node of 'snapshot', which is that of 'state' and of 'plan'. */
const struct mu_procedure_work *mu_procedure_list_node_workloads(struct mu_arena *arena,
                                                                 const struct mu_state *state,
                                                                 const struct mu_snapshot *snapshot,
                                                                 const struct mu_plan *plan);

/* The rule that stops every procedure. Describes the first fencing or self-fencing that has started
 * after 'since_ms', with its cause, or returns null. 'planned' is the node that the procedure
 * itself fences, or null. The text can name objects that ACLs hide. */
const char *mu_procedure_find_fencing(struct mu_arena *arena, const struct mu_state *state,
                                      int64_t since_ms, const char *planned);

/* Returns that 'since_ms' for a procedure that starts now. No other clock will do, because a
 * fencing is dated by the state's, which advances only once per second. */
int64_t mu_procedure_mark_start(const struct mu_state *state);

/* Applies the rule to the procedure in progress, unless that is an update. */
const char *mu_procedure_find_current_fencing(struct mu_arena *arena, const struct mu_state *state);

/* Returns whether a recent fencing has no result yet. It can still be cancelled, so a procedure
 * that is only waiting need not end yet. */
bool mu_procedure_awaits_fencing(const struct mu_state *state);

/* Describes what has happened after the wall clock 'since_ms' that stops the removal of the node
 * 'name': a fencing, the loss of another voter, or a failed resource on another node. Returns null
 * if there is nothing. Costs no plan. */
const char *mu_procedure_find_incident(struct mu_arena *arena, const struct mu_state *state,
                                       const char *name, int64_t since_ms);

/* Returns the change of load balancing that 'revision' has made, or null. */
const struct mu_procedure_change *
mu_procedure_find_balance_change(const struct mu_state *state, const struct mu_revision *revision);

#endif /* MU_PROCEDURE_PROCEDURE_INSPECT_H */
