/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_FLIGHT_H
#define MU_SCHED_FLIGHT_H

/* Flight: what has been asked for and has not answered yet?
 *
 * Nothing waits for it but what depends on its result. An operation in flight
 * is assumed to succeed; it is an action of the new plan that nothing comes
 * before. What the new plan wants otherwise comes after it.
 *
 * Invariants: an action in flight has no edges into it. Orderings restart or stop a resource that
 * is starting exactly as they would once it has started; the same holds for a promotion, and for
 * the arrival of a live migration. */

#include "sched/state.h"

/* Lets flights count for what is active where. Called after the histories
 * were replayed, before anything is placed. */
void mu_flight_read(struct mu_sched *sched);

/* Turns what is in flight into actions of the plan, with its orderings. Called
 * when all other actions exist, before orderings become edges. A start, promotion or arrival stays
 * open, so that the propagation can undo it. */
void mu_flight_act(struct mu_sched *sched);

/* Turns open flights that the plan does not undo into actions. Returns whether there were any, which
 * requires another propagation and another call. */
bool mu_flight_act_on_kept(struct mu_sched *sched);

/* Puts the remaining open flights before the actions that undo them, and drops the edges into
 * actions that are in flight. */
void mu_flight_release(struct mu_sched *sched);

#endif /* MU_SCHED_FLIGHT_H */
