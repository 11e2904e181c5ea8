/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/sched.h"

#include "sched/plan_limit.h"
#include "sched/stages.h"
#include "sched/suspension.h"

const struct mu_plan *
mu_sched_run(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags,
             const struct mu_sched_annotator *annotator)
{
    const struct mu_diagnostic *cause;
    const struct mu_plan *plan = NULL;

    if (flags & (MU_SCHED_BARE | MU_SCHED_STATE | MU_SCHED_UNLIMITED)) {
        return mu_stages_run(arena, snapshot, flags, annotator, NULL);
    }
    cause = mu_suspension_find_cause(arena, snapshot);
    if (!cause) {
        plan = mu_stages_run(arena, snapshot, flags, annotator, NULL);
        cause = mu_plan_limit_check_plan(arena, snapshot->config, plan);
    }
    return cause ? mu_suspension_make_plan(arena, snapshot, annotator, cause) : plan;
}

const struct mu_plan *
mu_sched_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags)
{
    return mu_sched_run(arena, snapshot, flags, NULL);
}
