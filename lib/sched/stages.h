/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_STAGES_H
#define MU_SCHED_STAGES_H

/* Runs the stages that sched.h lists, without the limits of plan_limit.h. Only for lib/sched. */

#include "sched/sched.h"

/* The arguments are those of mu_sched_run(). 'is_postponed' marks the resources that stay as they
 * are (damper.h), or is null. */
const struct mu_plan *mu_stages_run(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                    unsigned flags, const struct mu_sched_annotator *annotator,
                                    const bool *is_postponed);

#endif /* MU_SCHED_STAGES_H */
