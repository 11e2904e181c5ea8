/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_TIES_H
#define MU_SCHED_TIES_H

/* Ties: finds the resources that a common parent, a colocation or an ordering connects.
 *
 * Invariant: being tied is symmetric and transitive. */

#include "base/arena.h"
#include "model/config.h"

/* Returns on 'arena' a resource index for each resource, which is the same for tied ones. */
uint32_t *mu_ties_find(struct mu_arena *arena, const struct mu_config *config);

/* Returns whether a resource that is tied to 'resource' depends on a ticket. */
bool mu_ties_have_ticket(const struct mu_config *config, const uint32_t *ties, uint32_t resource);

#endif /* MU_SCHED_TIES_H */
