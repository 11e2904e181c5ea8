/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_CONVERGE_H
#define MU_SCHED_CONVERGE_H

/* Detects a plan that never converges, and replaces it with an empty one. A stage of
 * sched.h.
 *
 * Contradictory constraints can make each plan undo the previous one, so that a resource
 * is started and stopped endlessly. The stage simulates the next plans to detect this; it
 * uses no record of earlier ones.
 *
 * Invariant: a plan is kept if it disturbs no resource, or if it has work for any resource
 * that does converge. */

#include "sched/plan.h"

/* Returns 'plan', the bare plan for 'snapshot', if it converges. Otherwise returns a plan
 * on 'arena' that has no actions and has 'oscillating' set. */
const struct mu_plan *mu_converge_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                       const struct mu_plan *plan);

#endif /* MU_SCHED_CONVERGE_H */
