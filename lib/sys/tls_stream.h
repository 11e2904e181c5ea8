/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_TLS_STREAM_H
#define MU_SYS_TLS_STREAM_H

/* TLS stream: exchanges messages with the holder of a pre-shared key, without blocking.
 *
 * The session is that of tls.h. A message is its size, as a 32-bit big-endian number, and its
 * bytes. The peer is not trusted: memory grows only with bytes that have arrived, and one turn of
 * the loop reads a bounded amount. A server reports by its TLS alert why it rejects a key.
 *
 * Invariants: the handler is only called from the loop, and can free the stream. 'failed' is its
 * last call. A stream that has nothing to send or to complete holds no buffer of its own. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/span.h"
#include "sys/loop.h"
#include "sys/tls.h"

struct mu_tls_stream;

/* Borrowed for the life of the stream. */
struct mu_tls_stream_handler {
    size_t message_size_max; /* Of a received message. */
    size_t queue_size_max;   /* Of the bytes that wait to be sent. */
    int64_t open_ms;         /* For the TCP connection and the handshake together. */
    int64_t stall_ms;        /* For waiting bytes of which the peer takes none. */

    mu_tls_key_function *find_key; /* Servers only. */
    void (*connected)(void *user); /* Clients only, optional: the TCP connection is made. */
    void (*opened)(void *user);
    void (*received)(void *user, struct mu_span message);
    void (*drained)(void *user); /* Optional: bytes that had to wait are sent. */
    void (*failed)(void *user, enum mu_tls_fault fault, int error); /* 'error' is positive. */
};

struct mu_tls_stream_config {
    struct mu_loop *loop;
    const struct mu_tls_stream_handler *handler;
    void *user;
    int fd; /* A non-blocking socket, which the stream owns. A client's can still be connecting. */
    const char *identity; /* Null makes a server. Copied, like the key. */
    const struct mu_tls_key *key;
};

/* Starts the handshake. Returns null, and closes the socket, if there is no memory. */
struct mu_tls_stream *mu_tls_stream_new(const struct mu_tls_stream_config *config);

/* Sends or queues a copy of 'message' on an open stream. */
void mu_tls_stream_send(struct mu_tls_stream *stream, struct mu_span message);

/* Returns whether bytes wait to be sent; 'drained' or 'failed' follows then. */
bool mu_tls_stream_has_unsent_data(const struct mu_tls_stream *stream);

/* Returns whether the peer has yet to accept the TCP connection. */
bool mu_tls_stream_is_connecting(const struct mu_tls_stream *stream);

/* Returns whether the stream has had no sign of the peer for 'duration_ms', not even one that the
 * loop has yet to report. A stream that has failed is not quiet. */
bool mu_tls_stream_is_quiet(const struct mu_tls_stream *stream, int64_t duration_ms);

/* Closes the stream; bytes that still wait are lost. Null is accepted. */
void mu_tls_stream_free(struct mu_tls_stream *stream);

#endif /* MU_SYS_TLS_STREAM_H */
