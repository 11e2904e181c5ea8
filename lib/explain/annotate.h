/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_EXPLAIN_ANNOTATE_H
#define MU_EXPLAIN_ANNOTATE_H

/* Tell: what was noted while deciding, put into the plan for people.
 *
 * Stands above all that decides: nothing that decides calls it. What was noted
 * (explain.h) is in the state of the run; here it becomes the plan's instances,
 * reasons and the sentences of its actions. Sentences that need the plan alone
 * are made by why.h. */

#include "sched/state.h"

/* Writes the notes into the plan: sentences for its actions, instances for its
 * reasons. The plan's actions are 'ordered'. */
void mu_annotate_finish(struct mu_sched *sched,
                        struct mu_sched_action *const *ordered,
                        struct mu_action *actions, struct mu_plan *plan);

/* Writes into 'after', of 'plan', why instances that will run nowhere do
 * not. */
void mu_annotate_stopped(const struct mu_sched *sched, const struct mu_plan *plan,
                         struct mu_plan_placement *after);

#endif /* MU_EXPLAIN_ANNOTATE_H */
