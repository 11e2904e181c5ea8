/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_BUNDLE_PLAN_H
#define MU_SCHED_BUNDLE_PLAN_H

/* Bundle plan: places the replicas of a bundle, and makes its actions.
 *
 * The containers are placed as the instances of a clone are. Addresses and connections follow
 * them, and each instance of the contents goes to the node of its replica. */

#include "sched/state.h"

/* Places all parts of 'bundle', unless that has started. */
void mu_bundle_plan_assign(struct mu_sched *sched, struct mu_sched_resource *bundle);

/* Makes the actions of the containers and the bundle's points of order. */
void mu_bundle_plan_create_actions(struct mu_sched *sched, struct mu_sched_resource *bundle);

#endif /* MU_SCHED_BUNDLE_PLAN_H */
