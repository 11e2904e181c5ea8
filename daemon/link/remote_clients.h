/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LINK_REMOTE_CLIENTS_H
#define MU_DAEMON_LINK_REMOTE_CLIENTS_H

/* Remote clients: presents the clients on remote nodes to the API, and sends them its answers.
 *
 * The nodes take turns, and each gets at most a tenth of the daemon's time. A node is not served
 * while an answer to it waits. lib/api/authorize_remote.h decides what a client may do, and
 * lib/api/remote_throttle.h when a change must wait.
 *
 * Invariant: the handler is only called from the loop, as by daemon/api/ipc.h. */

#include <stdbool.h>
#include <stdint.h>

#include "daemon/api/ipc.h"
#include "node/core.h"
#include "node/link_io.h"
#include "sys/tls_stream.h"

struct mu_remote_clients;
struct mu_remote_clients_node; /* The clients of one link. */

/* 'handler' is copied; 'core' must outlive the result. */
struct mu_remote_clients *mu_remote_clients_new(struct mu_loop *loop,
                                                const struct mu_ipc_handler *handler,
                                                const struct mu_core *core);

/* All nodes must be closed. Calls no handler. Null is accepted. */
void mu_remote_clients_free(struct mu_remote_clients *server);

/* 'stream' is borrowed until mu_remote_clients_remove_node(). */
struct mu_remote_clients_node *mu_remote_clients_add_node(struct mu_remote_clients *server,
                                                          const char *name,
                                                          struct mu_tls_stream *stream);

/* Gives up 'node', and lets its clients go. Null is accepted. */
void mu_remote_clients_remove_node(struct mu_remote_clients_node *node);

/* Takes an ASK frame. Returns null, or how the node has broken the protocol. */
const char *mu_remote_clients_receive(struct mu_remote_clients_node *node,
                                      const struct mu_effect_link_ask *frame);

/* Goes on sending, after the stream has drained. Null is accepted. */
void mu_remote_clients_send_queued(struct mu_remote_clients_node *node);

/* As mu_ipc_send_mapped(). Returns false if 'client' is the number of a local client. */
bool mu_remote_clients_send_reply(struct mu_remote_clients *server, uint64_t client,
                                  enum mu_frame_kind kind, struct mu_mapping_text text);

/* Makes the remote node close the connection of 'client'. Returns false for a local client.
 * The signal is an empty event, which release 0.3 ignores. */
bool mu_remote_clients_disconnect(struct mu_remote_clients *server, uint64_t client);

#endif /* MU_DAEMON_LINK_REMOTE_CLIENTS_H */
