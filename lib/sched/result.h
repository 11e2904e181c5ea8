/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_RESULT_H
#define MU_SCHED_RESULT_H

/* Result: the plan, as data for others.
 *
 * Chooses the actions that are part of the plan, keeps the edges between them,
 * breaks what would be a loop, and tells how things are and will be. */

#include "sched/state.h"

/* Turns the reasons that a run has recorded into text. Implemented by lib/explain, which
 * needs the state of the run. It changes no decision. */
struct mu_sched_annotator {
    /* Fills the reasons and instances of 'plan', while 'sched' has the state before the plan.
     * Returns the instances. */
    struct mu_plan_instance *(*instances)(struct mu_sched *sched, struct mu_plan *plan);
    /* Completes 'instances' and fills the causes of 'actions', which correspond to 'ordered'.
     * 'sched' has the state after the plan. */
    void (*actions)(struct mu_sched *sched, struct mu_sched_action *const *ordered,
                    struct mu_action *actions, struct mu_plan_instance *instances,
                    struct mu_plan *plan);
    /* Fills in 'after' why an instance will run nowhere. */
    void (*placements)(const struct mu_sched *sched, const struct mu_plan *plan,
                       struct mu_plan_placement *after);
};

/* Notes where everything is before anything is planned. */
void mu_result_note_before(struct mu_sched *sched);

/* Makes the plan. */
const struct mu_plan *mu_result_make(struct mu_sched *sched);

#endif /* MU_SCHED_RESULT_H */
