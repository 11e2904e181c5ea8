/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_INJECT_PLAN_H
#define MU_SCHED_INJECT_PLAN_H

/* Applies the results of a plan's actions to a snapshot, as if the plan had run.
 *
 * Each function returns a snapshot on 'arena' that shares unchanged data with its input.
 * The snapshot's time does not advance.
 *
 * Invariant: the plan for the result repeats no action that has succeeded. */

#include "model/failcount.h"
#include "model/status.h"
#include "sched/plan.h"

enum { MU_INJECT_RC_BROKEN = 1 }; /* Exit status of a simulated failure. */

/* Every action of 'plan' succeeds, and no operation remains in flight. */
struct mu_snapshot *mu_inject_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                   const struct mu_plan *plan);

/* As mu_inject_plan(), but the action at index 'failed' fails (without any effect if it
 * has no agent), and the actions that wait for it do not run. */
struct mu_snapshot *mu_inject_plan_with_failure(struct mu_arena *arena,
                                                const struct mu_snapshot *snapshot,
                                                const struct mu_plan *plan, uint32_t failed);

/* Returns the actions of 'plan' that can run now. Notifications and cancellations belong to the
 * step that follows them. */
const struct mu_plan *mu_inject_find_step(struct mu_arena *arena, const struct mu_plan *plan);

/* Sets a transient attribute in the caller's copy of a node; a null 'value' removes it. */
void mu_inject_set_attribute(struct mu_arena *arena, struct mu_status_node *node, const char *name,
                             const char *value);

/* Raises a fail count in the caller's copy of a node as the cluster would, or to INFINITY
 * if 'is_for_good'. */
void mu_inject_count_failure(struct mu_arena *arena, struct mu_status_node *node,
                             const struct mu_failcount_failure *failure, bool is_for_good);

#endif /* MU_SCHED_INJECT_PLAN_H */
