/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_RESETS_H
#define MU_WHATIF_RESETS_H

/* Resets: which other nodes a failure takes down, because their leases expire.
 *
 * An armed node without a lease resets itself if it runs a resource. If it runs none, it stays
 * up and votes, but starts nothing. A node that resets no longer votes, so others can follow. */

#include "sched/plan.h"
#include "whatif/leases.h"

struct mu_resets {
    const struct mu_leases *leases; /* Afterwards. */
    const uint32_t *nodes;          /* Indexes into status->nodes. */
    uint32_t count;
    const char *text; /* "n3 loses its lease and resets itself"; null if no node does. */
};

/* Returns the resets that follow once the members of 'after' are all that is left, and arbiter
 * 'failed' (or MU_CONFIG_NONE) has failed. 'plan' shows what ran before. On 'arena'. */
struct mu_resets mu_resets_predict_after_loss(struct mu_arena *arena,
                                              const struct mu_leases *before,
                                              const struct mu_snapshot *after,
                                              const struct mu_plan *plan, uint32_t failed);

/* Returns the resets if no node reaches any voter or disk. */
struct mu_resets mu_resets_predict_if_isolated(struct mu_arena *arena,
                                               const struct mu_leases *leases,
                                               const struct mu_plan *plan);

/* Names the nodes that reset, or else an empty node that loses the lease that it had 'before'.
 * Returns null if there is neither. */
const char *mu_resets_describe_lease_loss(struct mu_arena *arena, const struct mu_resets *resets,
                                          const struct mu_leases *before);

/* Returns 'snapshot' with the reports of the members that are left without a lease. */
struct mu_snapshot *mu_resets_inject_lapsed_leases(struct mu_arena *arena,
                                                   const struct mu_resets *resets,
                                                   struct mu_snapshot *snapshot);

#endif /* MU_WHATIF_RESETS_H */
