/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_SWITCHOVER_H
#define MU_SCHED_SWITCHOVER_H

/* Keeps a former primary stopped until its successor is promoted. A rule of replan.h.
 *
 * Some agents, such as those of SAP HANA, only record a demotion: the database accepts writes until
 * it is stopped, and would start as a primary again before the takeover. If a plan promotes an
 * instance of a clone with stop-before-promote, it is computed again with a ban for the former
 * primary. The plan after the promotion has no such ban, and starts that instance. If the successor
 * is not running yet, an earlier plan only starts it.
 *
 * Invariant: the rule keeps no state, and defers a start only in a plan that has the promotion. */

#include "base/vec.h"
#include "sched/plan.h"

/* Where there is no ban to add, a snapshot is the original one. */
struct mu_switchover_bans {
    const struct mu_snapshot *stopping; /* Has the bans that stop an instance. */
    const struct mu_snapshot *all;      /* Also has the bans that only defer a start. */
    MU_VEC(uint32_t) deferred;          /* The primitives whose start is deferred. */
};

/* Returns the bans that 'plan', the bare plan for 'snapshot', requires. */
struct mu_switchover_bans mu_switchover_find_bans(struct mu_arena *arena,
                                                  const struct mu_snapshot *snapshot,
                                                  const struct mu_plan *plan);

/* Returns whether 'plan', the bare plan for 'all', is usable. If not, a constraint makes a
 * promotion depend on a deferred start, and only 'stopping' applies. */
bool mu_switchover_keeps_promotions(const struct mu_switchover_bans *bans,
                                    const struct mu_plan *plan);

#endif /* MU_SCHED_SWITCHOVER_H */
