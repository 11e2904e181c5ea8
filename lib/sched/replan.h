/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_REPLAN_H
#define MU_SCHED_REPLAN_H

/* Replanning: the only stage of sched.h that places resources more than once.
 *
 * Some rules need the result of a placement: those for links, retries, switchovers and plans that
 * never converge. Their modules only judge a result and propose another input. This stage runs the
 * trials (checked by cts/tidy/bare_plan.sh).
 *
 * Invariants: the number of placements has a constant bound. A rule that does not apply costs no
 * placement. */

#include "sched/sched.h"

/* Returns the bare plan, adjusted by these rules. The arguments are those of mu_stages_run(). */
const struct mu_plan *mu_replan_run(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                    unsigned flags, const struct mu_sched_annotator *annotator,
                                    const bool *is_postponed);

#endif /* MU_SCHED_REPLAN_H */
