/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REVIEW_PLAN_CHAIN_H
#define MU_REVIEW_PLAN_CHAIN_H

/* Plan chain: computes the plans that the cluster runs one after another until it is idle.
 *
 * Every action succeeds, except a further attempt to connect an unreachable remote node. Moves and
 * restarts end as the coordinator ends them. No time passes, no fenced node returns, and no agent
 * changes an attribute.
 *
 * Invariant: a chain has between one and MU_PLAN_CHAIN_STEPS_MAX steps. */

#include "base/span.h"
#include "sched/plan.h"

enum { MU_PLAN_CHAIN_STEPS_MAX = 8 };

struct mu_plan_step {
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    const struct mu_plan *expected; /* The part of 'plan' that is expected to succeed. */
    bool is_reverted;               /* A move or a restart has ended just before this step. */
};

struct mu_plan_chain {
    struct mu_plan_step steps[MU_PLAN_CHAIN_STEPS_MAX];
    uint32_t count;
    bool has_due_retry; /* A step retries a resource whose failure-backoff is over. */
    bool is_truncated; /* More plans follow. Otherwise the last step is that of the idle cluster. */
};

/* Returns on 'arena' the chain that starts with 'plan', the plan for 'snapshot'. The other plans
 * have reasons if 'plan' has. 'xml' is the <cib> or <configuration> of 'snapshot'. */
const struct mu_plan_chain *mu_plan_chain_make(struct mu_arena *arena,
                                               const struct mu_snapshot *snapshot,
                                               const struct mu_plan *plan, struct mu_span xml);

/* Returns the offline remote node, but no guest, that 'action' connects; or null. */
const struct mu_status_node *mu_plan_chain_find_connected(const struct mu_snapshot *snapshot,
                                                          const struct mu_action *action);

#endif /* MU_REVIEW_PLAN_CHAIN_H */
