/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_OSCILLATION_H
#define MU_WHATIF_OSCILLATION_H

/* Predicts whether a plan leads into an endless cycle of stops and starts, which the
 * cluster then interrupts (sched/converge.h). */

#include "sched/plan.h"

/* Returns a warning on 'arena' if a cycle follows 'plan', otherwise null. */
const char *mu_oscillation_predict(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                   const struct mu_plan *plan);

#endif /* MU_WHATIF_OSCILLATION_H */
