/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_ATTEMPT_H
#define MU_SCHED_ATTEMPT_H

/* Summarizes what a plan does to each service, so that damper.h can recognize a repetition.
 *
 * Invariant: the digests use names, not indexes, so that unrelated changes do not alter them. */

#include "sched/plan.h"

struct mu_attempt {
    uint64_t service; /* Identifies the service; 0 if the plan leaves it alone. */
    uint64_t work;    /* Identifies its actions, their causes, and whatever waits for them. */
    const struct mu_action *disruption; /* The first avoidable one, or null. */
    int64_t call_sum;     /* It changes when an avoidable one has run, not with their order. */
    int32_t active_count; /* A promoted instance counts twice. */
};

/* Returns an entry for each resource. That of a service is at its index in 'ties' (ties.h). */
const struct mu_attempt *mu_attempt_list(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                         const struct mu_plan *plan, const uint32_t *ties);

/* Returns a digest of the quorum and the tickets. A stop after their loss is no repetition. */
uint64_t mu_attempt_digest_permissions(const struct mu_snapshot *snapshot);

#endif /* MU_SCHED_ATTEMPT_H */
