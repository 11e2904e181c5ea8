/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_REMOTE_PLACE_H
#define MU_SCHED_REMOTE_PLACE_H

/* Remote place: restricts the resources on remote nodes, and places their connections.
 *
 * Connections are placed before all else, because that decides whether their nodes can be used.
 * Connections, fence devices and the containers of guest nodes run on members only. */

#include "sched/state.h"

/* Adds the bans, colocations and orderings that remote nodes and containers imply for the
 * primitive 'resource'. */
void mu_remote_place_add_constraints(struct mu_sched *sched, struct mu_sched_resource *resource);

/* Lists the connections in the order in which to place them. Returns how many there are. */
uint32_t mu_remote_place_list_connections(struct mu_sched *sched,
                                          struct mu_sched_resource ***ret_connections);

/* Narrows the choice for 'connection', once its colocations have been applied. */
void mu_remote_place_narrow_hosts(struct mu_sched *sched, struct mu_sched_resource *connection);

/* Places 'connection' although it is disabled or no member is eligible, if its node might have
 * work and is not connected. The next plan then empties the node in order; without a connection
 * it would be fenced, or reset itself. Returns whether it did. */
bool mu_remote_place_force_assign(struct mu_sched *sched, struct mu_sched_resource *connection);

/* To be called when the listed connections have been placed: in a live cluster they are no load
 * for which a service would move. Also finds the nodes that are awaited. */
void mu_remote_place_finish(struct mu_sched *sched);

/* Opens the awaited nodes to 'resource', if that is stopped, or closes them again. What is placed
 * there starts with a later plan: there if the first attempt to connect succeeds, else elsewhere.
 */
void mu_remote_place_allow_awaited(struct mu_sched *sched, const struct mu_sched_resource *resource,
                                   bool is_open);

/* Updates the node of 'connection', which has been placed or has found no place. */
void mu_remote_place_update_node(struct mu_sched *sched,
                                 const struct mu_sched_resource *connection);

/* Keeps a resource off the remote nodes that are ordered after it, and gives it a stickiness of
 * at least 1. Pacemaker lacks this rule. */
void mu_remote_place_ban_prerequisites(struct mu_sched *sched);

#endif /* MU_SCHED_REMOTE_PLACE_H */
