/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_OUTLINE_H
#define MU_SCHED_OUTLINE_H

/* Outline: a plan by resource, for MU_SCHED_OUTLINE.
 *
 * One change sums up the actions of an instance: a move, not a stop and a
 * start. Changes that are wanted but blocked are included, though the plan has
 * no action for them. Nothing here influences the plan. */

#include "sched/state.h"

/* Fills plan->changes, and 'listed' of the plan's 'actions'. Call it before
 * roles and places are advanced to those after the plan. */
void mu_outline_list_changes(struct mu_sched *sched, struct mu_action *actions,
                             struct mu_plan *plan);

/* Adds to the scores those of a group or clone and of all in it, as its
 * assignment begins. */
void mu_outline_record_scores(struct mu_sched *sched, const struct mu_sched_resource *resource,
                              enum mu_score_kind kind);

/* Adds to the scores that a primitive has been assigned, if it has. */
void mu_outline_record_assignment(struct mu_sched *sched, const struct mu_sched_resource *resource);

#endif /* MU_SCHED_OUTLINE_H */
