/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_IPC_PEER_H
#define MU_DAEMON_API_IPC_PEER_H

/* Identifies the process at the other end of a Unix socket.
 *
 * The kernel reports its user and groups as they were when it connected, and
 * lib/sys/passwd.h resolves them. Root, hacluster and the daemon's own user are accepted
 * without the name service. Any other peer is refused if its lookup fails. */

#include "daemon/api/api.h"
#include "sys/loop.h"

struct mu_ipc_peers;

/* Receives 'fd' with either the peer's credentials or the reason for refusing it. Both
 * are borrowed. */
typedef void mu_ipc_peer_function(void *user, int fd, const struct mu_api_credentials *peer,
                                  const char *refusal);

/* Returns null without memory. */
struct mu_ipc_peers *mu_ipc_peers_new(struct mu_loop *loop, mu_ipc_peer_function *function,
                                      void *user);

/* Closes the connections that still wait for a lookup. Null is accepted. */
void mu_ipc_peers_free(struct mu_ipc_peers *peers);

/* Takes 'fd' and passes it to the function, now or from the loop. */
void mu_ipc_peers_identify(struct mu_ipc_peers *peers, int fd);

#endif /* MU_DAEMON_API_IPC_PEER_H */
