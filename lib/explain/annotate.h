/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_EXPLAIN_ANNOTATE_H
#define MU_EXPLAIN_ANNOTATE_H

/* Adds reasons to a plan while the scheduler makes it.
 *
 * The scheduler records what counted (sched/explain.h). This module turns those records
 * into the plan's instances, reasons and causes. Text that needs only the finished plan is
 * made by why.h. */

#include "sched/sched.h"

/* Returns the plan of mu_sched_plan(), with its reasons. */
const struct mu_plan *mu_annotate_plan(struct mu_arena *arena,
                                       const struct mu_snapshot *snapshot, unsigned flags);

#endif /* MU_EXPLAIN_ANNOTATE_H */
