/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_CONVERGE_H
#define MU_SCHED_CONVERGE_H

/* Detects a plan that never converges, and replaces it with an empty one. A rule of replan.h.
 *
 * Contradictory constraints can make each plan undo the previous one, so that a resource
 * is started and stopped endlessly. The rule detects this in a forecast of the next plans; it
 * uses no record of earlier ones.
 *
 * Invariant: a plan is kept if it disturbs no resource, or if it has work for any resource
 * that does converge. */

#include "sched/plan.h"

enum { MU_CONVERGE_ROUNDS = 8 }; /* A cluster that converges needs fewer plans. */

/* Returns an instance that 'plan' stops, demotes or migrates. If null, it needs no forecast. */
const char *mu_converge_find_disrupted(const struct mu_plan *plan);

/* 'plans' are the bare plan for 'snapshot' and its successors, which are null after an empty one.
 * Returns the first if they converge, and otherwise a plan on 'arena' that has no actions and has
 * 'oscillating' set. */
const struct mu_plan *mu_converge_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                       const struct mu_plan *const plans[MU_CONVERGE_ROUNDS]);

#endif /* MU_SCHED_CONVERGE_H */
