/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_TLS_H
#define MU_SYS_TLS_H

/* TLS: a blocking TCP connection between two holders of a pre-shared key.
 *
 * TLS 1.3 by GnuTLS, with an ephemeral key exchange. Both ends prove that they have the
 * key before any data is sent. The daemons use tls_stream.h instead. */

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/attr.h"

enum { MU_TLS_KEY_SIZE = 32 };

enum mu_tls_role { MU_TLS_CLIENT, MU_TLS_SERVER };

struct mu_tls;

struct mu_tls_key {
    unsigned char bytes[MU_TLS_KEY_SIZE];
};

/* Returns a listening socket, or a negative errno. */
MU_NODISCARD int mu_tls_listen(const char *address, uint16_t port);

/* Returns a connected socket, -EDESTADDRREQ if 'address' cannot be resolved, or another
 * negative errno. 'timeout_ms' also limits each later write. */
MU_NODISCARD int mu_tls_connect(const char *address, uint16_t port, int64_t timeout_ms);

/* Takes ownership of 'fd' and performs the handshake, for at most 10 seconds. Returns 0,
 * -EACCES if the other end has another key, -EPIPE if it is gone or silent, or -ENOMEM. */
MU_NODISCARD int mu_tls_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
                             struct mu_tls **ret_tls);

int mu_tls_get_fd(const struct mu_tls *tls);

/* Sends all bytes. Returns 0 or -EPIPE. */
MU_NODISCARD int mu_tls_send(struct mu_tls *tls, const void *data, size_t size);

/* Receives at most 'size' bytes. Returns their number, 0 if none has arrived within
 * 'timeout_ms' (which must be positive) or the wait was interrupted, or -EPIPE. */
MU_NODISCARD ssize_t mu_tls_receive(struct mu_tls *tls, void *buffer, size_t size,
                                    int64_t timeout_ms);

/* Closes the connection and erases its key; null is accepted. */
void mu_tls_free(struct mu_tls *tls);

#endif /* MU_SYS_TLS_H */
