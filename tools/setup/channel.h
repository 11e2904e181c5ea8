/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_CHANNEL_H
#define MU_TOOLS_SETUP_CHANNEL_H

/* Setup channel: messages between two machines that both know a join code or a secret.
 *
 * See sys/tls.h, with a key that is slowly made from the code. Each side proves that it knows the
 * code before any message is sent; a peer without it learns nothing. Messages are JSON objects.
 * Each connection is held by an unprivileged process; see proxy.h. */

#include <jansson.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "ring/invite.h"
#include "sys/tls.h"

enum {
    MU_SETUP_CHANNEL_PORT = 5405, /* Corosync has the same, of UDP. */
    MU_SETUP_ADDRESS_SIZE = 64,
    MU_SETUP_PENDING_COUNT_MAX = 128,
};

struct mu_setup_channel;

/* A listening socket, and its connections that have sent no message yet. They advance together,
 * so one that stalls delays no other. If there are too many, the oldest is closed.
 *
 * A restricted client proves only the remote key, and its first message must have "remote". */
struct mu_setup_listener {
    int fd;
    struct mu_tls_key key;
    struct mu_setup_channel *pending[MU_SETUP_PENDING_COUNT_MAX]; /* Oldest first. */
    size_t count;
};

/* Makes the key for 'code', which takes a moment. 0 or -EIO. */
MU_NODISCARD int mu_setup_channel_derive_key(char *code, struct mu_tls_key *ret_key);

/* Derives the key that admits only remote nodes, and does not reveal 'key'. 0 or -EIO. */
MU_NODISCARD int mu_setup_channel_derive_remote_key(const struct mu_tls_key *key,
                                                    struct mu_tls_key *ret_key);

/* Returns a socket that listens at 'address', or negative errno. */
MU_NODISCARD int mu_setup_channel_listen(const char *address, uint16_t port);

/* Waits for a connection that has proven the key and sent a message, a new reference. Returns 0,
 * -EACCES if one has another key, or -ETIMEDOUT. */
MU_NODISCARD int mu_setup_channel_accept(struct mu_setup_listener *listener, int64_t timeout_ms,
                                         struct mu_setup_channel **ret_channel, json_t **ret_hello);

/* Closes the connections that are still pending. */
void mu_setup_channel_drop_pending(struct mu_setup_listener *listener);

/* Performs the handshake on 'fd', which it takes over. Returns 0, -EACCES if the peer has the wrong
 * code, -EPIPE if it sends nothing valid, or another negative errno. */
MU_NODISCARD int mu_setup_channel_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
                                       struct mu_setup_channel **ret_channel);

/* Connects to 'address'. 0, -EACCES when the code is rejected, or another negative errno; 'err' has
 * the remedy. */
MU_NODISCARD int mu_setup_channel_connect(const char *address, const struct mu_tls_key *key,
                                          struct mu_setup_channel **ret_channel,
                                          struct mu_errbuf *err);

/* Our own address in 'channel', as text into 'buffer'. */
void mu_setup_channel_local_address(const struct mu_setup_channel *channel, char *buffer,
                                    size_t size);

/* Sends 'message', whose reference is taken. 0 or -EPIPE. */
int mu_setup_channel_send(struct mu_setup_channel *channel, json_t *message);

/* Waits for the next message, a new reference. 0, -ETIMEDOUT, or -EPIPE when
 * the other one is gone. */
MU_NODISCARD int mu_setup_channel_receive(struct mu_setup_channel *channel, int64_t timeout_ms,
                                          json_t **ret_message);

/* Does both, and answers the pings that arrive first. After an error, the answer is null. */
MU_NODISCARD int mu_setup_channel_ask(struct mu_setup_channel *channel, json_t *message,
                                      int64_t timeout_ms, json_t **ret_answer);

/* Ends it; null is accepted. */
void mu_setup_channel_free(struct mu_setup_channel *channel);

#endif /* MU_TOOLS_SETUP_CHANNEL_H */
