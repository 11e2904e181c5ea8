/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_DEFERRED_STOP_H
#define MU_SCHED_DEFERRED_STOP_H

/* Deferred stop: keeps a healthy resource running until its move can complete.
 *
 * The start on the new node might have to wait for fencing, a slow start or a probe. An earlier
 * stop would only add downtime, so the stop waits for everything that the start waits for. The same
 * applies to a demote before a promote, and to live migrations. A move for a standby or for balance
 * also waits for the first attempt to connect a remote node that could be its target.
 *
 * A stop is not deferred if the resource has failed or is disabled, must leave and has no target,
 * its node is shutting down, its colocation primary has left, or it blocks the start of a more
 * important resource that is down. Stops that must precede such a stop are not deferred either.
 *
 * Only ordering edges are added; placements and actions do not change. Invariant: an acyclic order
 * stays acyclic. */

#include "sched/state.h"

/* Marks the resources that must leave their node. Call it when the scores include all location
 * constraints, but no colocations. */
void mu_deferred_stop_mark_displaced(struct mu_sched *sched);

/* Adds edges (MU_ORDER_SPARING) between the 'count' actions of the plan, which
 * are in an order that it allows; 'plan_id' is the place in it. Returns whether
 * there are any: another order is needed then. */
bool mu_deferred_stop_add_orderings(struct mu_sched *sched, struct mu_sched_action *const *ordered,
                                    uint32_t count);

#endif /* MU_SCHED_DEFERRED_STOP_H */
