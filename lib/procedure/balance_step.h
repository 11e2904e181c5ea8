/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_BALANCE_STEP_H
#define MU_PROCEDURE_BALANCE_STEP_H

/* Computes the steps of automatic load balancing (procedure/balance_auto.h).
 *
 * Invariant: a change is admitted and stored in one step, and proposed in a later one, if it is
 * still the right change then. Below MU_FEATURE_PROCEDURE, it is proposed at once. */

#include "procedure/procedure_step.h"

struct mu_procedure_poll mu_balance_step_poll(struct mu_arena *arena,
                                              const struct mu_procedure_input *input);

struct mu_procedure_step mu_balance_step_compute(struct mu_arena *arena,
                                                 const struct mu_procedure_input *input);

/* Returns whether the newest stored change has become a revision. */
bool mu_balance_step_is_committed(const struct mu_state *state);

#endif /* MU_PROCEDURE_BALANCE_STEP_H */
