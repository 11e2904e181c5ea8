/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_CONVERGE_H
#define MU_SCHED_CONVERGE_H

/* Keeps plans from undoing each other. A rule of replan.h.
 *
 * A placement depends on where the resources run, so some configurations have no stable one. The
 * rule finds the restless resources in a forecast of the next plans, and restrains them: first with
 * stickiness, and, if the forecast with that rule still has a cycle, by leaving them as they are.
 * It uses no record of earlier plans, so unrelated events and a new coordinator change nothing.
 *
 * Invariant: no restraint prevents a recovery, an action that the user has asked for, or the work
 * for another resource. */

#include "sched/plan.h"

enum { MU_CONVERGE_STEPS = 64 };

struct mu_sched;

/* Each has an entry per configured resource, or is null. */
struct mu_restraints {
    const bool *is_sticky;
    const bool *is_frozen;
    const bool *is_postponed; /* Frozen by damper.h. */
    const bool *is_in_loop;   /* Per order constraint instead. */
};

/* A plan and its successors. */
struct mu_converge_forecast {
    const struct mu_plan *plans[MU_CONVERGE_STEPS];
    unsigned count;
    bool is_stepwise; /* An event interrupts each plan after its first step. */
};

/* Returns whether 'action' has yet to begin, and changes a resource or a node. */
bool mu_converge_is_state_change(const struct mu_action *action);

/* Returns whether 'action' disrupts an instance that could stay as it is. */
bool mu_converge_is_avoidable(const struct mu_action *action);

/* Returns 0 for a stopped instance, 2 for a promoted one, and otherwise 1. */
int32_t mu_converge_weigh(const struct mu_plan_placement *place);

/* Returns whether 'plan' disrupts a healthy service. Otherwise it needs no forecast. */
bool mu_converge_is_disruptive(struct mu_arena *arena, const struct mu_config *config,
                               const struct mu_plan *plan);

/* Returns whether the last plan is empty or repeats an earlier one, or the forecast is full. */
bool mu_converge_is_complete(const struct mu_converge_forecast *forecast);

/* Marks the resources on which a complete forecast never ceases to act. Returns null for none. */
const bool *mu_converge_find_restless(struct mu_arena *arena, const struct mu_config *config,
                                      const struct mu_converge_forecast *forecast);

/* Returns whether the first plan gains nothing for the restless resources: the cycle repeats its
 * disruptions, and never has more of them active than now. */
bool mu_converge_is_futile(const struct mu_converge_forecast *forecast, const bool *is_restless);

/* Returns whether the plan 'frozen' does what 'plan' does for all other resources, and none of that
 * needs an action of a restless one. */
bool mu_converge_keeps_other_work(struct mu_arena *arena, const struct mu_plan *plan,
                                  const struct mu_plan *frozen, const bool *is_restless);

/* Also marks the resources on which only the plan 'frozen' acts. Returns false for none. */
bool mu_converge_extend_freeze(const struct mu_plan *plan, const struct mu_plan *frozen,
                               bool *is_frozen);

/* Also marks the rest of the group, clone or bundle of each restless resource. */
const bool *mu_converge_mark_services(struct mu_arena *arena, const struct mu_config *config,
                                      const bool *is_restless);

/* Applies the restraints before a placement, and adds a warning. */
void mu_converge_restrain(struct mu_sched *sched, const struct mu_restraints *restraints);

/* Applies 'is_in_loop' after a placement. */
void mu_converge_relax_orderings(struct mu_sched *sched, const struct mu_restraints *restraints);

#endif /* MU_SCHED_CONVERGE_H */
