/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PLAN_NAMES_H
#define MU_TOOLS_PLAN_NAMES_H

/* Plan names: what the output of a command calls the nodes and scores of a plan. */

#include "base/text.h"
#include "model/snapshot.h"
#include "sched/plan.h"

/* Returns null for MU_PLAN_NONE. */
static inline const char *
mu_plan_names_node(const struct mu_snapshot *snapshot, uint32_t node)
{
    return node == MU_PLAN_NONE ? NULL : snapshot->status->nodes[node].name;
}

static inline const char *
mu_plan_names_score(struct mu_arena *arena, int32_t score)
{
    return score >= MU_SCORE_INFINITY    ? "INFINITY"
           : score <= -MU_SCORE_INFINITY ? "-INFINITY"
                                         : mu_text_make(arena, "%d", (int)score);
}

#endif /* MU_TOOLS_PLAN_NAMES_H */
