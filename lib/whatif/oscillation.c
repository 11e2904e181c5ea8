/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/oscillation.h"

#include "sched/inject_plan.h"
#include "sched/sched.h"

const char *
mu_oscillation_predict(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                       const struct mu_plan *plan)
{
    if (plan->oscillation) {
        return NULL; /* It is among the plan's warnings. */
    }
    /* The first plan might only lead into the cycle. */
    for (unsigned round = 0; round < 2 && !mu_plan_is_empty(plan) && !plan->oscillation; round++) {
        snapshot = mu_inject_plan(arena, snapshot, plan);
        plan = mu_sched_plan(arena, snapshot, MU_SCHED_AHEAD);
    }
    return plan->oscillation;
}
