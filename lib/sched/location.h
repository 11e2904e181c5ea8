/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_LOCATION_H
#define MU_SCHED_LOCATION_H

/* Location: where would each resource like to be, and where may it?
 *
 * Location constraints with their rules, stickiness, thresholds of failures,
 * exclusive discovery and node health, all as scores per node. So are tickets:
 * one that was granted to this site allows resources or roles, losing it is
 * answered by its loss-policy, and in standby it allows nothing new. */

#include "sched/state.h"

/* Makes the location constraints of configuration and node health. */
void mu_location_make(struct mu_sched *sched);

/* Applies them, and then stickiness, thresholds and exclusive discovery. */
void mu_location_apply(struct mu_sched *sched);

/* Keeps the instances of 'clone' from being promoted on 'node'. */
void mu_location_ban_promotion(struct mu_sched *sched, struct mu_sched_resource *clone,
                               uint32_t node, const struct mu_plan_reason *why);

/* Reads the lock of 'resource' to 'node' from its history 'known', which has
 * one; a lock whose time is over is removed. */
void mu_location_read_lock(struct mu_sched *sched, uint32_t node,
                           struct mu_sched_resource *resource,
                           const struct mu_status_resource *known);

/* Applies the ticket constraints. */
void mu_location_apply_tickets(struct mu_sched *sched);

/* Sets 'scores', which are for being promoted in 'clone', to -INFINITY if that
 * needs a ticket that is not there. */
void mu_location_require_ticket(struct mu_sched *sched,
                                struct mu_sched_resource *clone,
                                int32_t *scores);

/* Returns 'name' with %0 to %9 replaced by the ten submatches of an rsc-pattern
 * in 'matches', which is null without a pattern. */
const char *mu_location_expand(struct mu_arena *arena, const char *name,
                               const char *const *matches);

/* Returns whether resource-discovery lets the cluster look for 'resource' on 'node'. */
bool mu_location_allows_discovery(struct mu_sched_resource *resource, uint32_t node);

#endif /* MU_SCHED_LOCATION_H */
