/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_SUSPENSION_H
#define MU_SCHED_SUSPENSION_H

/* Suspension: what the scheduler returns instead of a plan that exceeds a limit (plan_limit.h), or
 * on which a daemon has failed repeatedly (node/crash_loop.h).
 *
 * The decision follows from the snapshot, so the coordinator, the status and every command agree,
 * and none repeats the fatal computation.
 *
 * Invariant: a suspended plan has no actions. */

#include "base/diagnostic.h"
#include "sched/sched.h"

/* The transient attribute with which a daemon publishes its suspension. Only that of the
 * coordinator has an effect, except with the value below. */
#define MU_SUSPENSION_ATTRIBUTE "planning-suspended"

/* The member has omitted the constraints, so it might run a plan differently from the others. */
#define MU_SUSPENSION_UNREAD "constraints"

/* Returns the value of the attribute, or null for MU_SUSPENSION_NONE. */
const char *mu_suspension_format(enum mu_suspension suspension);

/* Returns why the scheduler must not try to plan, or null. */
const struct mu_diagnostic *mu_suspension_find_cause(struct mu_arena *arena,
                                                     const struct mu_snapshot *snapshot);

/* Returns a plan that has only the current state. 'annotator' may be null. */
const struct mu_plan *mu_suspension_make_plan(struct mu_arena *arena,
                                              const struct mu_snapshot *snapshot,
                                              const struct mu_sched_annotator *annotator,
                                              const struct mu_diagnostic *cause);

#endif /* MU_SCHED_SUSPENSION_H */
