/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_REMOTES_H
#define MU_REPLICA_REMOTES_H

/* Remotes: reads what the state knows about remote, guest and bundle nodes.
 *
 * apply_link.h changes it. See muster-protocol(7), REMOTE NODES. */

#include "replica/state.h"

enum {
    /* A member that holds links and sends no LINKS for this long loses them. */
    MU_REMOTES_HANG_MS = 5000,
    /* The pause between attempts to connect, unless reconnect_interval is set. */
    MU_REMOTES_RETRY_MS = 10000,
    /* After this time without a link, no ordering blocks the connection of a node with work. */
    MU_REMOTES_OVERDUE_MS = 20000,
    /* The exit code of a connection that the node has refused because of a newer one. */
    MU_REMOTES_RC_IN_USE = 100,
    /* Fencing never pauses for fewer unreachable nodes, unless one of two voters is alone and
     * reaches none. */
    MU_REMOTES_PAUSE_COUNT_MIN = 5,
};

/* The node attribute that names the container of a guest, which the configuration might lose
 * before it is stopped. */
#define MU_REMOTES_CONTAINER "#container"

/* Guest and bundle nodes do not count. */
struct mu_remotes_census {
    uint32_t total;
    uint32_t unreachable; /* Without those that a user has released. */
    bool is_paused;       /* No new fencing of a remote node starts by itself. */
};

/* Returns the voter that follows 'previous' (null: the first), or null. Remote nodes have high
 * ids, so this usually visits none of them. */
const struct mu_state_node *mu_remotes_next_voter(const struct mu_state *state,
                                                  const struct mu_state_node *previous);

/* Visits every node. */
struct mu_remotes_census mu_remotes_count_unreachable(const struct mu_state *state);

/* Returns whether one of two voters is alone: it might have won the fence race although its own
 * network has failed. */
bool mu_remotes_may_be_cut_off(const struct mu_state *state);

/* Returns whether 'node' counts towards the fencing pause. */
bool mu_remotes_is_unreachable(const struct mu_state_node *node);

/* Returns the entry of the remote 'node' in the configuration; null if it has no connection. */
const struct mu_config_node *mu_remotes_find_config(const struct mu_state *state,
                                                    const struct mu_state_node *node);

/* Returns the container of the guest or bundle 'node', even if that was removed; else null. */
const char *mu_remotes_find_container(const struct mu_state *state,
                                      const struct mu_state_node *node);

/* Returns whether the connection of 'node' was removed, and is needed to empty the node. If its
 * container was removed too, the stop of that container empties it. */
bool mu_remotes_is_orphaned(const struct mu_state *state, const struct mu_state_node *node);

/* Clears the transient attributes of any node. A removed guest keeps MU_REMOTES_CONTAINER: a new
 * view can make the guest unknown again, and only its container can then prove that it is down. */
void mu_remotes_clear_attributes(struct mu_state *state, struct mu_state_node *node);

/* Returns the node of the connection resource 'resource', or null if it is no connection. */
const struct mu_state_node *mu_remotes_find_by_connection(const struct mu_state *state,
                                                          const char *resource);

/* Returns whether 'resource' is the connection of a remote node that has been given up for now.
 * Attempts to start it go on for ever, so they are not reported, and the cluster is idle beside
 * them. */
bool mu_remotes_is_retrying_connection(const struct mu_state *state, const char *resource);

/* Returns whether 'node' is connected by 'link'. */
bool mu_remotes_has_link(const struct mu_state_node *node, struct mu_state_link link);

/* Returns whether 'agent' is that of connections, which the members run without an agent. */
bool mu_remotes_is_connection(const struct mu_state *state, const struct mu_agent_spec *agent);

/* Returns whether the remote 'node' is known to run no resource and no job. */
bool mu_remotes_runs_nothing(const struct mu_state *state, const struct mu_state_node *node);

/* Returns whether the remote 'node' was down, but another partition might have used it since. One
 * attempt to connect decides: if that fails, the node is down again without fencing, unless it
 * reports that it is in use. */
bool mu_remotes_was_down(const struct mu_state_node *node);

/* Returns whether the remote 'node' might run a resource that no plan would stop. */
bool mu_remotes_has_unmanaged(const struct mu_state *state, const struct mu_state_node *node);

/* Returns whether this partition has quorum, and no other one can have it. */
bool mu_remotes_has_sole_quorum(const struct mu_state *state);

/* Returns whether 'node' is a guest in a cluster without fencing. Such a cluster assumes that lost
 * nodes run nothing, which includes the guest's container. */
bool mu_remotes_is_unfenced_guest(const struct mu_state *state, const struct mu_state_node *node);

/* Returns whether this partition may decide that the unreachable 'node' is unclean. */
bool mu_remotes_may_give_up(const struct mu_state *state, const struct mu_state_node *node);

/* Returns whether 'node' was armed, has no link, and the end of its lease is not known yet. */
bool mu_remotes_may_hold_lease(const struct mu_state_node *node);

/* Returns the reconnect_interval of the connection of 'node', or 0. */
int64_t mu_remotes_reconnect_ms(const struct mu_state *state, const struct mu_state_node *node);

/* Returns the timeout that a monitor of the connection of a remote node states itself, or 0. The
 * node is not given up sooner. */
int64_t mu_remotes_monitor_timeout_ms(const struct mu_state *state,
                                      const struct mu_state_node *node);

/* Returns whether the remote nodes of 'config' can get rows; if not, 'err' says why. */
bool mu_remotes_check_config(const struct mu_state *state, const struct mu_config *config,
                             struct mu_arena *scratch, struct mu_errbuf *err);

#endif /* MU_REPLICA_REMOTES_H */
