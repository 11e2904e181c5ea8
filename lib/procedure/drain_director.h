/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_DRAIN_DIRECTOR_H
#define MU_PROCEDURE_DRAIN_DIRECTOR_H

/* Runs drain_step.h on the coordinator, for the drains in the replicated state.
 *
 * Invariant: a drain makes at most one revision, with the rights that its user has at that time. */

#include "procedure/procedure_edit.h"
#include "procedure/procedure_step.h"

/* The standby is its user's change, which a rollback can undo, so its program is not "musterd". */
#define MU_DRAIN_DIRECTOR_PROGRAM "muster (drain)"

/* Returns the request that starts 'drain', of which the options are set. */
struct mu_procedure_request mu_drain_director_make_start(const struct mu_state *state,
                                                         struct mu_drain_record drain);

/* Returns the standby as a change by the drain's user. It borrows 'drain'. */
struct mu_procedure_edit mu_drain_director_make_edit(const struct mu_drain_record *drain);

/* Returns the next step of the oldest drain that has one. */
struct mu_procedure_step mu_drain_director_compute(struct mu_arena *arena,
                                                   const struct mu_procedure_input *input);

#endif /* MU_PROCEDURE_DRAIN_DIRECTOR_H */
