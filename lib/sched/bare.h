/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_BARE_H
#define MU_SCHED_BARE_H

/* Runs the stages that compute the bare plan: the transition that Pacemaker's scheduler
 * would compute. Only replan.c calls it; the entry point is sched.h.
 *
 * Invariant: each action of a bare plan is listed after all that it waits for. */

#include "sched/sched.h"

struct mu_link_limits;
struct mu_sched;

/* Returns the current state of 'snapshot'. */
struct mu_sched *mu_bare_read(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                              unsigned flags, const struct mu_sched_annotator *annotator);

/* Without MU_SCHED_STATE, places the resources once. 'limits' can be null. */
void mu_bare_place(struct mu_sched *sched, const struct mu_link_limits *limits);

/* Returns the plan that leads to the placement 'sched'. Call it at most once for each. */
const struct mu_plan *mu_bare_plan(struct mu_sched *sched);

#endif /* MU_SCHED_BARE_H */
