/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_SIMULATE_MATCH_H
#define MU_TOOLS_MUSTER_SIMULATE_MATCH_H

/* Simulate match: finds the instances of one plan in a later plan of the same configuration.
 *
 * Each plan numbers the instances of an anonymous clone again, so the same number can stand for
 * another instance. An instance that is still on its node has not moved, whatever its number.
 *
 * Invariant: no two instances get the same match. */

#include "model/snapshot.h"
#include "sched/plan.h"

/* Returns, for each instance of 'first', the index of its match in 'last', or MU_PLAN_NONE. */
const uint32_t *mu_simulate_match_instances(struct mu_arena *arena,
                                            const struct mu_snapshot *snapshot,
                                            const struct mu_plan *first,
                                            const struct mu_plan *last);

#endif /* MU_TOOLS_MUSTER_SIMULATE_MATCH_H */
