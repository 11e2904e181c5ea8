/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_REBALANCE_H
#define MU_WHATIF_REBALANCE_H

/* Rebalance: finds the healthy resources that a plan moves although they could stay.
 *
 * Where nothing holds a service on its node, any change of the cluster may give it another one,
 * only so that all nodes run as many. That costs a stop and a start. Stickiness prevents it, and
 * the scores show how much is needed.
 *
 * It does not know why the plan was made: the caller injects the event. */

#include "model/snapshot.h"
#include "sched/plan.h"

struct mu_rebalance {
    const char *service;  /* Outermost resource. */
    const char *instance; /* What moves. */
    uint32_t from;
    uint32_t to;
    int32_t stickiness; /* With a resource-stickiness of so much it stays. */
    const char *cost;   /* Human-readable: "web: down for 2.3 s (n1 to n2)". */
};

struct mu_rebalances {
    const struct mu_rebalance *items; /* In the order of the configuration. */
    uint32_t count;
    uint32_t services_count; /* Of them, whatever the number of parts. */
    int32_t stickiness;      /* That keeps all of them. */
};

/* Lists the shifts of 'plan', made by mu_annotate_plan() for 'snapshot'. */
struct mu_rebalances mu_rebalance_list_moves(struct mu_arena *arena,
                                             const struct mu_snapshot *snapshot,
                                             const struct mu_plan *plan);

/* Returns a human-readable list of the services: "db, web and 3 more". */
const char *mu_rebalance_format_names(struct mu_arena *arena,
                                      const struct mu_rebalances *rebalances);

/* Returns what keeps them: a command. */
const char *mu_rebalance_remedy(struct mu_arena *arena, int32_t stickiness);

#endif /* MU_WHATIF_REBALANCE_H */
