/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_REMOTE_H
#define MU_SHOW_REMOTE_H

/* Remote: describes remote, guest and bundle nodes, and the pause of their fencing.
 *
 * Invariant: the problem of a node stands for the failures of its connection, which need no
 * cleanup. */

#include "base/diagnostic.h"
#include "show/status_context.h"

/* Returns "member", "remote", "guest" or "bundle". */
const char *mu_show_remote_kind(const struct mu_state_node *node);

/* Returns the field "reason" of a remote node: the same text for all nodes in one situation. */
const char *mu_show_remote_reason(const struct mu_status_context *context,
                                  const struct mu_state_node *node);

/* Adds the fields that only a remote node has to its entry in "nodes". */
void mu_show_remote_add_fields(const struct mu_status_context *context,
                               const struct mu_state_node *node, bool is_paused, json_t *entry,
                               struct mu_arena *arena);

/* Returns, by position in state->nodes, a description of the pending fencing; or null. */
const char **mu_show_remote_list_fencing(const struct mu_state *state, struct mu_arena *arena);

/* Returns what is wrong with a remote node that is not connected. 'text' is null if that is
 * intended, or follows from a problem of its container. 'fencing' describes a pending fencing of
 * the node; or is null. */
struct mu_diagnostic mu_show_remote_diagnose_node(const struct mu_status_context *context,
                                                  const struct mu_state_node *node, bool is_paused,
                                                  const char *fencing, struct mu_arena *arena);

/* If the lost member 'node_id' has shown that it is running by taking a connection from this node,
 * returns when and which; else null. */
const char *mu_show_remote_describe_takeover(const struct mu_status_context *context,
                                             uint32_t node_id, struct mu_arena *arena);

/* Returns the command that confirms that a node is off, with its precondition. */
const char *mu_show_remote_confirm_command(const struct mu_status_context *context,
                                           uint32_t node_id, struct mu_arena *arena);

/* Returns the problem of the fencing pause; 'text' is null if there is none. */
struct mu_diagnostic mu_show_remote_diagnose_fence_pause(const struct mu_state *state,
                                                         struct mu_arena *arena);

#endif /* MU_SHOW_REMOTE_H */
