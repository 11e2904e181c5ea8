/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_REVIEW_H
#define MU_PROCEDURE_UPDATE_REVIEW_H

/* Decides between two batches whether a cluster update may go on.
 *
 * Invariant: no batch starts during the hold time, after a failure that no user has accepted, or
 * while the cluster tolerates fewer node failures than before. This needs MU_FEATURE_PROCEDURE. */

#include "procedure/procedure_step.h"

/* Returns true if 'next' may start a batch now or, unless 'has_pending', be done. Otherwise it
 * records why in 'next', or that the review has passed. */
bool mu_update_review_before_batch(struct mu_arena *arena, const struct mu_procedure_input *input,
                                   struct mu_update *next, bool has_pending);

/* Returns true if a batch that is ready may start. After a wait, the tolerance is compared again
 * instead, and the result is recorded in 'next'. */
bool mu_update_review_confirm_batch(struct mu_arena *arena, const struct mu_procedure_input *input,
                                    struct mu_update *next);

/* Describes a fencing that no user has accepted, or returns null. */
const char *mu_update_review_find_fencing(struct mu_arena *arena, const struct mu_state *state);

/* Describes a fencing or a failed resource that no user has accepted, or returns null. */
const char *mu_update_review_find_incident(struct mu_arena *arena,
                                           const struct mu_procedure_input *input);

/* Describes a member outside the batch whose absence no user has accepted, or returns null. */
const char *mu_update_review_find_departure(struct mu_arena *arena, const struct mu_state *state);

/* Pauses 'next' until a user accepts 'cause'. */
void mu_update_review_pause(struct mu_update *next, const char *cause);

/* Returns a warning if the members of 'state' cannot review an update, or null. */
const char *mu_update_review_find_warning(const struct mu_state *state);

/* Describes a resource that is in its hold time, or returns null. An incident ends the wait. */
const char *mu_update_review_find_hold(struct mu_arena *arena,
                                       const struct mu_procedure_input *input);

#endif /* MU_PROCEDURE_UPDATE_REVIEW_H */
