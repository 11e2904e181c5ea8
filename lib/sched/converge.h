/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_CONVERGE_H
#define MU_SCHED_CONVERGE_H

/* Rest: does a plan lead anywhere, or would its work be undone for ever?
 *
 * Constraints can contradict each other in such a way that each plan is right
 * by itself and undoes the last one: a service would be started and stopped
 * again and again. Looks ahead by carrying plans out; it does not know what was
 * done before.
 *
 * Always true: a plan that does anything for a resource that does come to rest
 * leads somewhere, and so does one that disturbs nothing. */

#include "sched/plan.h"

/* Returns 'plan', which is for 'snapshot', when it leads somewhere; else one
 * that leaves everything as it is, and why, on 'arena'. '*ret_disturbed' is
 * then an instance that it would have disturbed, else null. */
const struct mu_plan *mu_converge_plan(struct mu_arena *arena,
                                       const struct mu_snapshot *snapshot,
                                       const struct mu_plan *plan,
                                       const char **ret_disturbed);

/* Returns a sentence when something would go on for ever after 'plan', else
 * null. */
const char *mu_converge_foretell(struct mu_arena *arena,
                                 const struct mu_snapshot *snapshot,
                                 const struct mu_plan *plan);

#endif /* MU_SCHED_CONVERGE_H */
