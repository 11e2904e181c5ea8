/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_IMPLIED_H
#define MU_SCHED_IMPLIED_H

/* Implied: adds the implicit orderings.
 *
 * A resource stops before it starts, the members of a group come one after the other, and a clone
 * runs when its instances do. All of that is one table. */

#include "sched/state.h"

/* Adds the implied orderings of all resources. */
void mu_implied_add_orderings(struct mu_sched *sched);

#endif /* MU_SCHED_IMPLIED_H */
