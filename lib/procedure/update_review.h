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
bool mu_update_review(struct mu_arena *arena, const struct mu_procedure_input *input,
                      struct mu_update *next, bool has_pending);

#endif /* MU_PROCEDURE_UPDATE_REVIEW_H */
