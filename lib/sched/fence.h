/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_FENCE_H
#define MU_SCHED_FENCE_H

/* Fence: which nodes must be fenced, and what waits for it?
 *
 * Also the shutdown of nodes, and their return: some fence devices cut a node
 * off from storage instead of from power. Such a device must let the node in
 * again
 * ("on") after each boot, and again when the device itself was changed. Nothing
 * that requires it, nor the devices themselves, is probed or started there
 * before. Without provides=unfencing nothing of that happens. */

#include "sched/state.h"

/* Makes fencing and shutdown actions with their orderings. */
void mu_fence_run(struct mu_sched *sched);

/* Makes 'action' wait for the fencing of 'node', should that be fenced. */
void mu_fence_before(struct mu_sched *sched, uint32_t node, struct mu_sched_action *action);

/* Makes 'action' of 'resource' on 'node' wait for the unfencing of the node,
 * if it needs that; 'flags' are MU_ORDER_*. A node that never was unfenced is
 * unfenced for it. */
void mu_fence_unfence_before(struct mu_sched *sched,
                             const struct mu_sched_resource *resource,
                             uint32_t node, struct mu_sched_action *action,
                             uint32_t flags);

/* Stops of 'resource' on a node come before the unfencing of it, starts
 * after. */
void mu_fence_unfence_order(struct mu_sched *sched,
                            struct mu_sched_resource *resource);

/* The fence device 'device' was changed, as 'why' says: 'node' must be unfenced
 * anew, or every node where the device may be used, if 'node' cannot be. Does
 * nothing for other resources or, except in a bare plan, for an unmanaged device. */
void mu_fence_unfence_again(struct mu_sched *sched,
                            const struct mu_sched_resource *device,
                            uint32_t node, const char *why);

/* A resource that does not require fencing is replaced before its failed node is fenced. That
 * failure must not restart the replacement with every plan. */
void mu_fence_keep_replacements(struct mu_sched *sched);

#endif /* MU_SCHED_FENCE_H */
