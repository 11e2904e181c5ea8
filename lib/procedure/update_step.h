/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_STEP_H
#define MU_PROCEDURE_UPDATE_STEP_H

/* Computes the next step of a cluster update (job/update.h) from the replicated state.
 *
 * Invariants: one batch of nodes is in progress at a time. The drain, the command and the reboot
 * each start only while the cluster is idle and tolerates the absence of that batch. Every phase
 * has a timeout, which starts again when the cluster regains quorum. */

#include "procedure/procedure_step.h"
#include "procedure/update_plan.h"

/* Checks cheaply whether mu_update_step_compute() might find something to do. */
bool mu_update_step_is_due(const struct mu_state *state);

/* Requires mu_update_step_is_due(). The result is on 'arena'. */
struct mu_procedure_step mu_update_step_compute(struct mu_arena *arena,
                                                const struct mu_procedure_input *input);

/* Returns the update of 'state' as its first step leaves it: each node is pending or skipped. */
struct mu_update mu_update_step_select_nodes(struct mu_arena *arena, const struct mu_state *state);

/* Returns the scheduler's input for the pending nodes of 'update'. */
struct mu_update_plan_input mu_update_step_list_pending(struct mu_arena *arena,
                                                        const struct mu_procedure_input *input,
                                                        const struct mu_update *update);

/* Returns what the update waits for, including what no step has recorded or can record. */
const char *mu_update_step_describe_wait(const struct mu_state *state, struct mu_arena *arena);

#endif /* MU_PROCEDURE_UPDATE_STEP_H */
