/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_PLAN_LIMIT_H
#define MU_SCHED_PLAN_LIMIT_H

/* Plan limit: estimates the size of a plan without planning, and compares it with the limits on the
 * scheduler's memory, on the encoded plan and on the cost of regular expressions.
 *
 * The estimate errs on the low side, because a working cluster must stay within the limits. So
 * mu_sched_plan() also measures each plan, and reports a larger one in plan->suspension.
 *
 * Invariant: for the same status, removing an object never increases the estimate. */

#include "base/diagnostic.h"
#include "sched/plan.h"

enum {
    MU_PLAN_MEMORY_MAX = 1 << 30,
    MU_PLAN_CONFIG_SIZE_MAX = 256 << 20, /* Every member holds the expanded configuration. */
    MU_PLAN_UNIQUE_COUNT_MAX = 16384,    /* Each unique instance is probed on every node. */
    MU_PLAN_SIZE_MAX = 64 << 20, /* The encoded plan is also a part of each state transfer. */
};

struct mu_plan_estimate {
    uint64_t size; /* Has no unit: it only compares two estimates. */
    /* The limit that a start of all resources would exceed, with the object that contributes most
     * and the remedy; or null. A change that does not increase 'size' should still be accepted. */
    const struct mu_diagnostic *excess;
    uint64_t copies_count; /* The instances of primitives in clones, apart from each first. */
    bool is_unplannable;   /* The scheduler must not try, even if most resources run already. */
    bool exceeds_memory;   /* The scheduler would abort. */
};

/* Takes time in proportion to the configuration. Allocates only if a limit is exceeded. */
struct mu_plan_estimate mu_plan_limit_estimate(struct mu_arena *arena,
                                               const struct mu_snapshot *snapshot);

/* Returns a diagnostic if 'plan' is too large to be sent to the members, or else null. */
const struct mu_diagnostic *mu_plan_limit_check_plan(struct mu_arena *arena,
                                                     const struct mu_config *config,
                                                     const struct mu_plan *plan);

#endif /* MU_SCHED_PLAN_LIMIT_H */
