/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/stages.h"

#include "base/panic.h"
#include "sched/probe_gate.h"
#include "sched/replan.h"
#include "sched/start_delay.h"

const struct mu_plan *
mu_stages_run(struct mu_arena *arena, const struct mu_snapshot *snapshot, unsigned flags,
              const struct mu_sched_annotator *annotator, const bool *is_postponed)
{
    const struct mu_plan *plan = mu_replan_run(arena, snapshot, flags, annotator, is_postponed);

    if (flags & (MU_SCHED_BARE | MU_SCHED_STATE)) {
        return plan;
    }
    mu_assert(!(flags & MU_SCHED_OUTLINE));
    plan = mu_probe_gate_defer_actions(arena, snapshot, plan);
    return flags & MU_SCHED_AHEAD ? plan
                                  : mu_start_delay_drop_early_monitors(arena, snapshot, plan);
}
