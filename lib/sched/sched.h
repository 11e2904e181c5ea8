/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_SCHED_H
#define MU_SCHED_SCHED_H

/* The scheduler's entry point: computes the plan as the cluster will run it.
 *
 * A pure function: the same snapshot gives the same plan, on every machine, whatever the
 * order in which resources, nodes and constraints are listed (except where the documented
 * semantics make that order count). It reads no clock and uses no earlier plan.
 *
 * The bare plan (bare.h) is what Pacemaker would compute. Three stages then adjust it, in
 * this order: replan.h, probe_gate.h and start_delay.h. No caller applies them.
 *
 * Operations in flight are part of the snapshot. They appear in the plan with 'in_flight'
 * set; only what depends on their result waits for them. */

#include "sched/plan.h"

enum {
    MU_SCHED_SCORES = 1 << 0, /* Fill plan->scores. */
    MU_SCHED_BANS = 1 << 1,   /* Fill plan->bans. */
    /* Report the current state only ('before' and 'nodes_before'); place nothing. */
    MU_SCHED_STATE = 1 << 2,
    /* The caller asks for all that is to come, not for what can run now: keep the
     * monitors whose start-delay has not elapsed. Such a forecast does not count on a
     * retry after failures (retry.h). */
    MU_SCHED_AHEAD = 1 << 4,
    /* Return the bare plan. Only for Pacemaker-compatible output and for tests of the
     * scheduler; cts/tidy/bare_plan.sh lists the callers. */
    MU_SCHED_BARE = 1 << 5,
    /* Fill plan->changes of a bare plan, see outline.h. Causes require an annotator. */
    MU_SCHED_OUTLINE = 1 << 6,
    /* Plan even if planning is suspended; see suspension.h. */
    MU_SCHED_UNLIMITED = 1 << 7,
};

struct mu_sched_annotator;

/* Returns the plan for 'snapshot' on 'arena'; both must outlive the plan. 'flags' are
 * MU_SCHED_*. Never fails: a configuration that cannot be honoured gives warnings and the
 * safest plan. mu_annotate_plan() returns the same plan with its reasons. */
const struct mu_plan *mu_sched_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                    unsigned flags);

/* Implements mu_sched_plan() and mu_annotate_plan(). 'annotator' may be null. */
const struct mu_plan *mu_sched_run(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                   unsigned flags, const struct mu_sched_annotator *annotator);

#endif /* MU_SCHED_SCHED_H */
