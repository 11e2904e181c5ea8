/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_MESSAGE_STREAM_H
#define MU_TOOLS_SETUP_MESSAGE_STREAM_H

/* Message stream: the frames of a setup channel, which are JSON objects that each end with a NUL.
 *
 * Invariant: the peer can make it hold little more than 1 MiB of input. */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "sys/tls.h"

enum { MU_SETUP_STALL_MS = 10000 }; /* For a first message, and for a peer that does not read. */

struct mu_setup_stream {
    int fd;             /* A non-blocking socket. */
    struct mu_tls *tls; /* The session on that socket, or null for plain text. */
    char *input;        /* The received part of the next messages. */
    size_t length;
};

/* Waits for an event of poll(2), or a signal. Returns false if 'end_ms' has passed. */
bool mu_setup_stream_wait(const struct mu_setup_stream *stream, int event, int64_t end_ms);

/* Sends 'message', whose reference is taken. Returns 0 or -EPIPE. */
int mu_setup_stream_send(struct mu_setup_stream *stream, json_t *message);

/* Returns 0 and a new reference, -ETIMEDOUT, or -EPIPE at the end or after an invalid frame. With a
 * timeout of 0, it takes only what has arrived. After an error, the message is null. */
MU_NODISCARD int mu_setup_stream_receive(struct mu_setup_stream *stream, int64_t timeout_ms,
                                         json_t **ret_message);

/* Closes the session and the socket. */
void mu_setup_stream_close(struct mu_setup_stream *stream);

#endif /* MU_TOOLS_SETUP_MESSAGE_STREAM_H */
