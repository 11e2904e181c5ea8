/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_REMOVED_H
#define MU_REPLICA_REMOVED_H

/* Removed: tracks the resources that might still run after their removal from the configuration.
 *
 * A primitive that is removed is stopped. Where it has not been probed, it never would be: it
 * counts as running there, unless resource-discovery forbade a probe or the agent is missing, and
 * that node probes it before it runs the stop (execution.c). When all daemons die before it is
 * stopped, only their disks know of it: the list of what is not stopped yet is written beside the
 * promise (storage.c), and the log of revisions knows what went with the newest configurations,
 * should that have come too late. A connection stays in the list until its node is down, so that a
 * cold start still knows the node (apply_remote.c).
 *
 * The list also has the former agents of configured primitives; see former_agent.h.
 *
 * The scheduler plans the stops. */

#include "replica/state.h"

struct mu_removed {
    struct mu_state_removed *items;
    uint32_t count;
};

/* Copies the primitives of 'config' (null: none) to 'arena'. The implied ones, which release
 * 0.2 does not know, are copied only with 'has_implied'. */
struct mu_removed mu_removed_list_primitives(struct mu_arena *arena, const struct mu_config *config,
                                             bool has_implied);

/* Returns how many numbered instances a primitive has, or -1 if it runs under its own ID. */
int32_t mu_removed_count_instances(const struct mu_state *state, const struct mu_config *config,
                                   uint32_t primitive);

/* Returns the 'primitives' of 'config' under the names of their histories: a primitive in a
 * globally unique clone has one row for each of its first instances, and for each active one. */
struct mu_removed mu_removed_list_instances(struct mu_arena *arena, const struct mu_state *state,
                                            const struct mu_config *config,
                                            struct mu_removed primitives);

/* Records the instances of 'former' that the configuration of 'state' no longer has. */
void mu_removed_record_primitives(struct mu_state *state, const struct mu_removed *former);

/* 'foreign' are primitives of a history that forked after revision 'index'. Drops those that were
 * configured here then or later. Returns true if the log proves that the others were not. */
bool mu_removed_drop_configured_since(const struct mu_state *state, struct mu_removed *foreign,
                                      uint64_t index);

/* Adds 'foreign' to the list of 'state'. */
void mu_removed_merge_list(struct mu_state *state, const struct mu_removed *foreign);

/* A member's transient attribute: the result of mu_apply_remote_find_unfenced(). */
#define MU_REMOVED_STRAYS_ATTRIBUTE "muster-unknown-remotes"

/* Returns on 'arena' those of the list of 'state' that are not stopped yet, as
 * many as fit into about 'size_max' bytes. */
struct mu_removed mu_removed_list_unstopped(struct mu_arena *arena, const struct mu_state *state,
                                            size_t size_max);

/* Returns how many bytes on disk the list of 'state' needs before anything else gets space: a
 * remote node that a cold start has lost is never fenced. */
size_t mu_removed_reserved_disk_size(const struct mu_state *state);

/* Returns whether all that 'config' removes together with remote nodes that are not down fits into
 * that space; if not, sets 'err'. */
bool mu_removed_check_size_limit(const struct mu_state *state, const struct mu_config *config,
                                 struct mu_errbuf *err);

/* At a cold start, completes the list in the stored 'state' from the revision log. */
void mu_removed_load(struct mu_state *state, struct mu_arena *scratch);

/* Lists again what was removed after 'index', because a partition has run on with the configuration
 * of that time. Returns that configuration on 'scratch', or null if it is the current one or the
 * log lacks it. */
const struct mu_config *mu_removed_load_superseded(struct mu_state *state, struct mu_arena *scratch,
                                                   uint64_t index);

/* Call it before 'stop', the last operation of a resource on a node, is deleted. If the resource is
 * removed and has had a later agent, presumes that one active instead, and returns true. */
bool mu_removed_presume_next_agent(struct mu_state *state, const struct mu_state_history *stop);

/* Returns whether 'removed' was the connection of a remote, guest or bundle node. */
bool mu_removed_is_connection(const struct mu_state *state, const struct mu_state_removed *removed);

struct mu_agent_spec mu_removed_get_agent(const struct mu_state_removed *removed);
bool mu_removed_has_agent(const struct mu_state_removed *removed,
                          const struct mu_agent_spec *agent);

/* Returns whether the resource of 'removed' is configured with another agent. */
bool mu_removed_is_former_agent(const struct mu_state *state,
                                const struct mu_state_removed *removed);

/* Call it with the first view: the listed resources are probed on all nodes. */
void mu_removed_presume_at_cold_start(struct mu_state *state);

/* The same for only the remote nodes that no member is connected to. */
void mu_removed_presume_on_disconnected(struct mu_state *state);

/* A removed resource may have arrived on 'node' by a live migration. 'like' is a copy of
 * its last record there, or else on another node. */
void mu_removed_presume_active(struct mu_state *state, const struct mu_state_node *node,
                               const struct mu_state_history *like);

/* Reads on 'arena' the last configuration that had 'resource' with 'agent' (null: with any),
 * or returns null. */
const struct mu_config *mu_removed_read_config(struct mu_arena *arena, const struct mu_state *state,
                                               const char *resource,
                                               const struct mu_agent_spec *agent);

/* Clears the failures of a removed resource on a node. It would not be probed again, so it counts
 * as active and is stopped. Returns false if it has no history. */
bool mu_removed_retry_stop(struct mu_state *state, uint32_t node_id, const char *resource);

/* Returns whether the history 'id' names a removed resource, or an instance that its resource no
 * longer has since a change of clone-max or globally-unique. No probe would find either. */
bool mu_removed_is_unconfigured(const struct mu_state *state, const char *id);

#endif /* MU_REPLICA_REMOVED_H */
