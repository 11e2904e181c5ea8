/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_REMOTE_H
#define MU_SCHED_REMOTE_H

/* Remote: determines whether a remote, guest or bundle node is online or must be fenced.
 *
 * In a file this follows from the histories of its connection and its container, so these are read
 * before the node's own. A live cluster states it (mu_status_node.remote_state), and its
 * connections come and go without any effect on what runs behind them.
 *
 * Invariant: a node with 'is_guest' has a connection, and that has a container. */

#include "sched/state.h"

/* Ties the configured connections, containers and nodes together. */
void mu_remote_link(struct mu_sched *sched);

/* The same for 'resource', which only the history 'known' has. */
void mu_remote_link_removed(struct mu_sched *sched, struct mu_sched_resource *resource,
                            const struct mu_status_resource *known);

/* Returns whether enough is known of its connection to evaluate 'node'. */
bool mu_remote_can_evaluate_node(const struct mu_sched *sched, const struct mu_sched_node *node);

/* Takes the nodes of a live cluster as they are stated until they are evaluated, because the
 * history of another node can name one as the target of a live migration. */
void mu_remote_presume_node_states(struct mu_sched *sched);

/* Sets the flags of 'node', before its history is read. */
void mu_remote_evaluate_node(struct mu_sched *sched, struct mu_sched_node *node);

/* Draws the conclusions from all histories. */
void mu_remote_finalize_node_states(struct mu_sched *sched);

/* Answers a failure of 'connection' by fencing its node. */
void mu_remote_schedule_fencing(struct mu_sched *sched, struct mu_sched_resource *connection);

/* Returns whether 'resource' is the connection to a node whose state the cluster states. */
static inline bool
mu_remote_has_reported_state(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    return resource->remote_node != MU_STATE_NONE && sched->nodes[resource->remote_node].is_live;
}

/* A member of a live cluster that is lost or to be fenced holds no connection that counts: the
 * next one takes it away from it. */
static inline bool
mu_remote_is_cut_off(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                     const struct mu_sched_node *member)
{
    return mu_remote_has_reported_state(sched, resource) &&
           (!mu_state_is_well(member) || member->is_held);
}

/* Returns whether 'resource' is the connection to a machine of its own. */
static inline bool
mu_remote_is_machine_connection(const struct mu_sched_resource *resource)
{
    return resource->remote_node != MU_STATE_NONE && !resource->container;
}

/* Returns whether 'resource' is the connection to a replica of a bundle. */
static inline bool
mu_remote_is_replica_connection(const struct mu_sched *sched,
                                const struct mu_sched_resource *resource)
{
    const struct mu_config_node *config =
        resource->remote_node == MU_STATE_NONE ? NULL : sched->nodes[resource->remote_node].config;

    return config && config->remote_kind == MU_REMOTE_KIND_BUNDLE;
}

#endif /* MU_SCHED_REMOTE_H */
