/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_SWITCHOVER_H
#define MU_SCHED_SWITCHOVER_H

/* Keeps a former primary stopped until its successor is promoted. A stage of sched.h.
 *
 * Some agents, such as those of SAP HANA, only record a demotion: the database accepts writes until
 * it is stopped, and would start as a primary again before the takeover. If a plan promotes an
 * instance of a clone with stop-before-promote, the stage plans again with a ban for the former
 * primary. The plan after the promotion has no such ban, and starts that instance. If the successor
 * is not running yet, an earlier plan only starts it.
 *
 * Invariant: the stage keeps no state, and defers a start only in a plan that has the promotion. */

#include "sched/sched.h"

/* Returns 'plan', which is the bare plan for the other arguments, or its replacement. */
const struct mu_plan *mu_switchover_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                         unsigned flags, const struct mu_sched_annotator *annotator,
                                         const struct mu_plan *plan);

#endif /* MU_SCHED_SWITCHOVER_H */
