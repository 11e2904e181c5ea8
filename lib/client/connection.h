/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CLIENT_CONNECTION_H
#define MU_CLIENT_CONNECTION_H

/* Connection: the client side of the local daemon's socket.
 *
 * Sends a request and waits for its response, and queues the events that arrive
 * meanwhile. The public functions of muster/client.h and all of Muster's own programs
 * use this module; no other code connects to the daemon.
 *
 * A negative 'timeout_ms' means no timeout. Functions return 0 or a negative errno, with
 * a message in 'err'. After any error but -ETIMEDOUT from mu_connection_next_event(),
 * the connection can only be closed. */

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"

struct mu_connection;

struct mu_connection_reply {
    char *data;  /* NUL-terminated; the caller frees it. */
    size_t size; /* Without the NUL. */
};

/* Connects to 'path'; null means $MUSTER_SOCKET or the default socket. -ENOENT or
 * -ECONNREFUSED: the daemon is not running. -EACCES: permission denied. */
MU_NODISCARD int mu_connection_open(const char *path, int64_t timeout_ms,
                                    struct mu_connection **ret_connection, struct mu_errbuf *err);

/* Makes mu_connection_open() call 'hook' first, and fail if it fails. Null removes the
 * hook. It applies to the whole process. */
void mu_connection_set_open_hook(int (*hook)(struct mu_errbuf *err));

/* Takes over a connected socket, which is closed on failure too. */
MU_NODISCARD int mu_connection_adopt(int fd, struct mu_connection **ret_connection);

/* Sends 'request' and returns a new reference to the response, an object with "result"
 * or "error". Retries while the daemon is joining the cluster. -EINVAL: the request
 * cannot be encoded. -EPROTO: the response cannot be decoded. */
MU_NODISCARD int mu_connection_request_json(struct mu_connection *connection, const json_t *request,
                                            int64_t timeout_ms, json_t **ret_answer,
                                            struct mu_errbuf *err);

/* Sends JSON text once and returns the response as text, which the caller frees.
 * -ECONNRESET: the daemon closed the connection. -E2BIG: the request is too long. */
MU_NODISCARD int mu_connection_request(struct mu_connection *connection, const char *json,
                                       int64_t timeout_ms, char **ret_json, struct mu_errbuf *err);

/* The same for a binary response. */
MU_NODISCARD int mu_connection_request_bytes(struct mu_connection *connection, const char *json,
                                             int64_t timeout_ms,
                                             struct mu_connection_reply *ret_reply,
                                             struct mu_errbuf *err);

/* Waits for the next event of a subscription; the caller frees '*ret_json'. */
MU_NODISCARD int mu_connection_next_event(struct mu_connection *connection, int64_t timeout_ms,
                                          char **ret_json, struct mu_errbuf *err);

/* Returns the descriptor to poll for input. */
int mu_connection_get_fd(const struct mu_connection *connection);

/* Closes the connection; null is accepted. */
void mu_connection_close(struct mu_connection *connection);

#endif /* MU_CLIENT_CONNECTION_H */
