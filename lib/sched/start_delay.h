/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_START_DELAY_H
#define MU_SCHED_START_DELAY_H

/* Defers recurring monitors whose start-delay has not elapsed. A stage of sched.h.
 *
 * The delay counts from the start of the resource. No action waits for it: the monitor is
 * left out of the plan, and 'next_change_ms' is when it becomes due. */

#include "sched/plan.h"

/* Returns 'plan' without the monitors whose time has not come, on 'arena';
 * 'plan' itself when there are none. */
const struct mu_plan *mu_start_delay_drop_early_monitors(struct mu_arena *arena,
                                                         const struct mu_snapshot *snapshot,
                                                         const struct mu_plan *plan);

#endif /* MU_SCHED_START_DELAY_H */
