/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/sched.h"

#include "base/panic.h"
#include "sched/plan_limit.h"
#include "sched/probe_gate.h"
#include "sched/replan.h"
#include "sched/start_delay.h"
#include "sched/suspension.h"

static const struct mu_plan *
stages_run(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags,
           const struct mu_sched_annotator *annotator)
{
    const struct mu_plan *plan = mu_replan_run(arena, snapshot, flags, annotator);

    if (flags & (MU_SCHED_BARE | MU_SCHED_STATE)) {
        return plan;
    }
    mu_assert(!(flags & MU_SCHED_OUTLINE));
    plan = mu_probe_gate_defer_actions(arena, snapshot, plan);
    return flags & MU_SCHED_AHEAD ? plan
                                  : mu_start_delay_drop_early_monitors(arena, snapshot, plan);
}

const struct mu_plan *
mu_sched_run(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags,
             const struct mu_sched_annotator *annotator)
{
    const struct mu_diagnostic *cause;
    const struct mu_plan *plan = NULL;

    if (flags & (MU_SCHED_BARE | MU_SCHED_STATE | MU_SCHED_UNLIMITED)) {
        return stages_run(arena, snapshot, flags, annotator);
    }
    cause = mu_suspension_find_cause(arena, snapshot);
    if (!cause) {
        plan = stages_run(arena, snapshot, flags, annotator);
        cause = mu_plan_limit_check_plan(arena, snapshot->config, plan);
    }
    return cause ? mu_suspension_make_plan(arena, snapshot, annotator, cause) : plan;
}

const struct mu_plan *
mu_sched_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags)
{
    return mu_sched_run(arena, snapshot, flags, NULL);
}
