/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_DEFERRED_STOP_H
#define MU_SCHED_DEFERRED_STOP_H

/* Spare: how long may a healthy service that is to move run on?
 *
 * A service that moves is stopped here and started there, and its start may
 * have to wait: for the fencing of a lost node, for a slow start, for somebody
 * who looks what runs where. Until then the stop would do nothing but harm. So
 * it waits for all that the start waits for, and only the move itself is felt.
 * The same goes for a demote before a promote, and for live migrations.
 *
 * What is stopped for its own sake does not wait: it failed or shall not run,
 * may not stay and can go nowhere, its node is shutting down, what it is bound
 * to has left, or something more important that is down can only start when it
 * is gone. Nor does what has to be stopped before such a thing.
 *
 * Nothing is placed otherwise and no action is added: there are more edges.
 *
 * Invariant: an order that has no loop gets none. */

#include "sched/state.h"

/* Notes who may not stay where it is. To be called when the scores hold all
 * that is said of places, and nothing of colocations. */
void mu_deferred_stop_mark_displaced(struct mu_sched *sched);

/* Adds edges (MU_ORDER_SPARING) between the 'count' actions of the plan, which
 * are in an order that it allows; 'plan_id' is the place in it. Returns whether
 * there are any: another order is needed then. */
bool mu_deferred_stop_order(struct mu_sched *sched,
                    struct mu_sched_action *const *ordered, uint32_t count);

#endif /* MU_SCHED_DEFERRED_STOP_H */
