/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_TLS_H
#define MU_SYS_TLS_H

/* TLS: a session between two holders of a pre-shared key. No other module creates a session.
 *
 * TLS 1.3 by GnuTLS, with ECDHE-PSK. Both ends prove that they have the key before any data is
 * sent. The daemons must not block, and use it through tls_stream.h. Not thread-safe. */

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/attr.h"
#include "base/span.h"

enum { MU_TLS_KEY_SIZE = 32 };

/* GnuTLS binds a pre-shared key to SHA-256, which excludes AES-256-GCM. */
#define MU_TLS_POLICY_REMEDY \
    "allow AES-128-GCM or ChaCha20-Poly1305 in the crypto policy of both machines"

/* A restricted client presents this identity, for which a server has a key with fewer rights. */
#define MU_TLS_RESTRICTED_IDENTITY "muster-restricted"

enum mu_tls_role { MU_TLS_CLIENT, MU_TLS_SERVER, MU_TLS_RESTRICTED_CLIENT };

enum mu_tls_fault {
    MU_TLS_FAULT_NONE,
    MU_TLS_FAULT_CONNECT,    /* The TCP connection was not made; see the errno. */
    MU_TLS_FAULT_TIMEOUT,    /* It was made, but the handshake did not finish. */
    MU_TLS_FAULT_HANGUP,     /* The peer has closed it during the handshake. */
    MU_TLS_FAULT_FOREIGN,    /* The peer has another protocol. */
    MU_TLS_FAULT_NO_KEY,     /* The server has no key at all. */
    MU_TLS_FAULT_OTHER_NAME, /* The server's key is for another identity. */
    MU_TLS_FAULT_WRONG_KEY,
    MU_TLS_FAULT_POLICY,    /* The crypto policies of the two ends share no usable cipher. */
    MU_TLS_FAULT_CLOSED,    /* The open stream has ended; see the errno, which can be 0. */
    MU_TLS_FAULT_OVERSIZED, /* The peer has announced a message above the limit. */
    MU_TLS_FAULT_STALLED,   /* The peer does not read. */
};

struct mu_tls;

struct mu_tls_key {
    unsigned char bytes[MU_TLS_KEY_SIZE];
};

/* Returns NONE, NO_KEY or OTHER_NAME. 'identity' is not authenticated yet. */
typedef enum mu_tls_fault mu_tls_key_function(void *user, const char *identity,
                                              struct mu_tls_key *ret_key);

struct mu_tls_config {
    int fd;
    const char *identity; /* Null makes a server. Copied, like the key. */
    const struct mu_tls_key *key;
    mu_tls_key_function *find_key; /* For a server. */
    void *user;
};

/* Takes ownership of a non-blocking socket. Returns null if there is no memory. */
struct mu_tls *mu_tls_new(const struct mu_tls_config *config);

/* Continues the handshake. Returns the poll(2) event to wait for, or 0 and the outcome. */
int mu_tls_handshake(struct mu_tls *tls, enum mu_tls_fault *ret_fault);

/* Each transfers at most one record, and returns its size, -EAGAIN or another negative errno. A
 * read returns 0 at the end. After -EAGAIN, a write first completes the same record. */
ssize_t mu_tls_write(struct mu_tls *tls, const void *data, size_t size);
ssize_t mu_tls_read(struct mu_tls *tls, void *buffer, size_t size);

/* ---- Blocking connections ------------------------------------------------------------- */

/* Returns a listening socket, or a negative errno. */
MU_NODISCARD int mu_tls_listen(const char *address, uint16_t port);

/* Returns a connected socket, -EDESTADDRREQ if 'address' cannot be resolved, or another
 * negative errno. 'timeout_ms' also limits each later write. */
MU_NODISCARD int mu_tls_connect(const char *address, uint16_t port, int64_t timeout_ms);

/* Takes ownership of 'fd' and performs the handshake, for at most 10 seconds. Returns 0,
 * -EACCES if the other end has another key, -EPIPE if it is gone or silent, -EPROTONOSUPPORT if
 * there is no common cipher, or -ENOMEM. */
MU_NODISCARD int mu_tls_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
                             struct mu_tls **ret_tls);

/* The same for a server that has a certificate instead of the key. The caller must verify
 * '*ret_certificate' (DER), which the session owns. Returns null, or the cause of the failure. */
const char *mu_tls_open_unverified(int fd, unsigned timeout_ms, struct mu_tls **ret_tls,
                                   struct mu_span *ret_certificate);

int mu_tls_get_fd(const struct mu_tls *tls);

/* Sends all bytes. Returns 0 or -EPIPE. */
MU_NODISCARD int mu_tls_send(struct mu_tls *tls, const void *data, size_t size);

/* Receives at most 'size' bytes. Returns their number, 0 if none has arrived within
 * 'timeout_ms' (which must be positive) or the wait was interrupted, or -EPIPE. Close the session
 * after a timeout: GnuTLS has discarded any partial record. */
MU_NODISCARD ssize_t mu_tls_receive(struct mu_tls *tls, void *buffer, size_t size,
                                    int64_t timeout_ms);

/* Closes the connection and erases its key; null is accepted. */
void mu_tls_free(struct mu_tls *tls);

#endif /* MU_SYS_TLS_H */
