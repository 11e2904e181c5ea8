/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_START_DELAY_H
#define MU_SCHED_START_DELAY_H

/* Start delay: which resources are still too young to be monitored?
 *
 * A monitor with a start-delay begins so long after the resource was started.
 * Until then nothing waits: the monitor is left out of the plan, and the plan
 * says when it will be made again. */

#include "sched/plan.h"

/* Returns 'plan' without the monitors whose time has not come, on 'arena';
 * 'plan' itself when there are none. */
const struct mu_plan *mu_start_delay_apply(struct mu_arena *arena,
                                           const struct mu_snapshot *snapshot,
                                           const struct mu_plan *plan);

#endif /* MU_SCHED_START_DELAY_H */
