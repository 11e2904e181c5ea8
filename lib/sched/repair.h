/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_REPAIR_H
#define MU_SCHED_REPAIR_H

/* Repair: corrects the promotions and reloads that propagation has left inconsistent.
 *
 * Invariant: no function here makes an action runnable or unrunnable. Only propagate.c calls them,
 * and it propagates again if an action has become required. */

#include "sched/state.h"

/* An ordering that restarts a promoted instance implies its demotion, but not its promotion.
 * Pacemaker leaves that to the next plan, and so runs the monitor of the promoted role too early.
 * Returns whether a promotion has become required. */
bool mu_repair_restore_promotions(struct mu_sched *sched);

/* A stop cancels a reload, but can be blocked afterwards. The resource then keeps running, and must
 * get its new parameters. Returns whether a reload has become required. */
bool mu_repair_restore_reloads(struct mu_sched *sched);

/* A start that is blocked would imply the promotion of a promoted instance in every plan. */
void mu_repair_drop_repeated_promotions(struct mu_sched *sched);

/* A promotion follows the demotions only through the "promote" action of its clone. An ordering can
 * block that action without blocking the instances, which would allow two promoted instances. */
void mu_repair_order_promotions(struct mu_sched *sched);

#endif /* MU_SCHED_REPAIR_H */
