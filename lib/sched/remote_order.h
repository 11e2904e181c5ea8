/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_REMOTE_ORDER_H
#define MU_SCHED_REMOTE_ORDER_H

/* Remote order: orders the actions on remote nodes.
 *
 * Only while it is connected: what comes up there waits for the start of the connection, and the
 * stop of the connection for what goes down. If the connection cannot be restored, and something
 * has to be stopped or probed there, the node is fenced. */

#include "sched/state.h"

/* Orders the actions on remote nodes relative to their connections and containers. */
void mu_remote_order_add_orderings(struct mu_sched *sched);

/* Returns whether 'resource' is the connection of a node that is fenced unless it is reached soon.
 * It then starts even after or with a resource that cannot, such as its running container. The next
 * plan empties the node and stops the connection. */
bool mu_remote_order_must_reconnect(const struct mu_sched *sched,
                                    const struct mu_sched_resource *resource);

/* Returns whether 'resource' is to be probed on the remote node 'node'. Where the answer is no
 * because the container stops or starts, orders the start of 'resource' after that. */
bool mu_remote_order_should_probe(struct mu_sched *sched, struct mu_sched_resource *resource,
                                  uint32_t node);

/* Returns whether a live migration can rely on its two nodes. Pacemaker plans one even from a guest
 * that is being fenced, or to one that is not up; a live cluster stops and starts instead. */
bool mu_remote_order_may_migrate(const struct mu_sched *sched, uint32_t source, uint32_t target);

/* Return whether a probe on the live remote node 'node' can run at once, or after the start of its
 * connection. */
bool mu_remote_order_is_connected(const struct mu_sched *sched, const struct mu_sched_node *node);
bool mu_remote_order_is_connecting(const struct mu_sched *sched, const struct mu_sched_node *node);

/* Returns whether 'node' is a machine whose connection has failed and cannot be restored. */
bool mu_remote_order_is_unrecoverable(const struct mu_sched *sched,
                                      const struct mu_sched_node *node);

#endif /* MU_SCHED_REMOTE_ORDER_H */
