/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/message_stream.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/clock.h"

enum { MESSAGE_SIZE_MAX = 1 << 20, READ_SIZE = 4096 };

bool
mu_setup_stream_wait(const struct mu_setup_stream *stream, int event, int64_t end_ms)
{
    struct pollfd ready = {.fd = stream->fd, .events = (short)event};
    int64_t left_ms = end_ms - mu_clock_now().ms;

    return left_ms > 0 && poll(&ready, 1, (int)left_ms) != 0;
}

static ssize_t
errno_fold(ssize_t count)
{
    return count < 0 ? -errno : count;
}

static int
bytes_send(struct mu_setup_stream *stream, const char *data, size_t size)
{
    int64_t end_ms = mu_clock_now().ms + MU_SETUP_STALL_MS;

    for (size_t at = 0; at < size;) {
        ssize_t count = stream->tls
                            ? mu_tls_write(stream->tls, data + at, size - at)
                            : errno_fold(send(stream->fd, data + at, size - at, MSG_NOSIGNAL));

        if (count > 0) {
            at += (size_t)count;
        } else if (count != -EAGAIN || !mu_setup_stream_wait(stream, POLLOUT, end_ms)) {
            return -EPIPE;
        }
    }
    return 0;
}

int
mu_setup_stream_send(struct mu_setup_stream *stream, json_t *message)
{
    char *text = message ? json_dumps(message, JSON_COMPACT) : NULL;
    size_t size = text ? strlen(text) + 1 : 0;
    int error = text ? bytes_send(stream, text, size) : -EPIPE;

    json_decref(message);
    if (text) {
        explicit_bzero(text, size);
    }
    free(text);
    return error;
}

/* Returns 0 if there are new bytes, -EAGAIN or -EPIPE. */
static int
input_read(struct mu_setup_stream *stream)
{
    char *more = stream->length < MESSAGE_SIZE_MAX
                     ? realloc(stream->input, stream->length + READ_SIZE)
                     : NULL;
    ssize_t count;

    if (!more) {
        return -EPIPE;
    }
    stream->input = more;
    count = stream->tls ? mu_tls_read(stream->tls, more + stream->length, READ_SIZE)
                        : errno_fold(read(stream->fd, more + stream->length, READ_SIZE));
    if (count <= 0) {
        return count == -EAGAIN ? -EAGAIN : -EPIPE;
    }
    stream->length += (size_t)count;
    return 0;
}

int
mu_setup_stream_receive(struct mu_setup_stream *stream, int64_t timeout_ms, json_t **ret_message)
{
    int64_t end_ms = mu_clock_now().ms + timeout_ms;
    json_t *message;
    size_t size;

    *ret_message = NULL;
    while (stream->length == 0 || !memchr(stream->input, 0, stream->length)) {
        int error = input_read(stream);

        if (error == -EPIPE) {
            return error;
        }
        if (error && !mu_setup_stream_wait(stream, POLLIN, end_ms)) {
            return -ETIMEDOUT;
        }
    }
    message = json_loads(stream->input, 0, NULL);
    if (!json_is_object(message)) {
        json_decref(message);
        return -EPIPE;
    }
    size = strlen(stream->input) + 1;
    stream->length -= size;
    memmove(stream->input, stream->input + size, stream->length);
    *ret_message = message;
    return 0;
}

void
mu_setup_stream_close(struct mu_setup_stream *stream)
{
    if (stream->tls) {
        mu_tls_free(stream->tls);
    } else {
        /* A forked process might still have a copy of the descriptor. */
        (void)shutdown(stream->fd, SHUT_RDWR);
        (void)close(stream->fd);
    }
    free(stream->input);
}
