/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_ACTIVE_H
#define MU_SCHED_ACTIVE_H

/* Records where a resource is active, and applies the consequences: node maintenance, fencing
 * priority and multiple-active. Recording the same node again changes nothing. */

#include "sched/state.h"

void mu_active_add(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
                   bool has_failed);

/* Records that 'resource' is being promoted on 'node'. */
void mu_active_promote(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node);

/* Records that 'resource' needs no probe on 'node'. For an anonymous clone, that covers all
 * instances. */
void mu_active_add_known(struct mu_sched_resource *resource, uint32_t node);

/* Returns whether agents have reported a primitive as running on several nodes, which neither a
 * live migration nor a failure explains. */
bool mu_active_is_duplicated(const struct mu_sched *sched,
                             const struct mu_sched_resource *resource);

/* Allows no action on 'resource' until an administrator intervenes. */
void mu_active_block(struct mu_sched_resource *resource);

#endif /* MU_SCHED_ACTIVE_H */
