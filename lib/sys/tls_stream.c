/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/tls_stream.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/panic.h"
#include "sys/clock.h"

enum {
    HEADER_SIZE = 4,
    RECORD_SIZE = 16 << 10, /* The largest of TLS, so that GnuTLS never keeps a remainder. */
    RECORDS_PER_TURN = 4,
    UNSENT_SIZE_MAX = 64 << 10, /* In the kernel: a heartbeat must not queue behind more. */
    DISCARDS_MAX = 16,
};

enum phase { CONNECTING, HANDSHAKING, OPEN, FAILING, FAILED };

struct buffer {
    unsigned char *data; /* On the heap; null while the buffer is empty. */
    size_t start;
    size_t end;
    size_t capacity;
};

struct mu_tls_stream {
    struct mu_loop *loop;
    const struct mu_tls_stream_handler *handler;
    void *user;
    int fd;
    int events;
    enum phase phase;
    struct mu_tls *tls;
    struct mu_loop_timer timer;      /* The deadline of the phase, or of a stall. */
    struct mu_instant last_received; /* Its start, or the newest sign of the peer. */
    struct buffer input;
    struct buffer output;
    enum mu_tls_fault fault; /* While FAILING. */
    int error;
    bool is_resuming; /* GnuTLS holds a record that the socket has not taken. */
    bool is_calling;  /* The handler is running, so a free must wait. */
    bool is_freed;
};

static size_t
buffer_size(const struct buffer *buffer)
{
    return buffer->end - buffer->start;
}

static void
buffer_add(struct buffer *buffer, const unsigned char *data, size_t size)
{
    if (size == 0) {
        return;
    }
    if (buffer->start > 0 && buffer->end + size > buffer->capacity) {
        memmove(buffer->data, buffer->data + buffer->start, buffer_size(buffer));
        buffer->end -= buffer->start;
        buffer->start = 0;
    }
    if (buffer->end + size > buffer->capacity) {
        buffer->capacity = buffer->end * 2 + size;
        buffer->data = realloc(buffer->data, buffer->capacity);
    }
    mu_assert(buffer->data);
    memcpy(buffer->data + buffer->end, data, size);
    buffer->end += size;
}

static void
buffer_drop(struct buffer *buffer, size_t size)
{
    buffer->start += size;
    if (buffer->start == buffer->end) {
        free(buffer->data);
        *buffer = (struct buffer){0};
    }
}

/* The handler learns of it from the timer. */
static void
stream_mark_failed(struct mu_tls_stream *stream, enum mu_tls_fault fault, int error)
{
    if (stream->phase < FAILING) {
        stream->phase = FAILING;
        stream->fault = fault;
        stream->error = error;
        mu_loop_fd_remove(stream->loop, stream->fd);
        mu_loop_timer_arm(&stream->timer, mu_clock_now());
    }
}

static void
poll_events_update(struct mu_tls_stream *stream, int events)
{
    if (events != stream->events) {
        int error = mu_loop_fd_modify(stream->loop, stream->fd, events);

        stream->events = events;
        if (error) {
            stream_mark_failed(stream, MU_TLS_FAULT_CLOSED, -error);
        }
    }
}

static bool
is_usable(const struct mu_tls_stream *stream)
{
    return stream->phase == OPEN && !stream->is_freed;
}

static void
output_flush(struct mu_tls_stream *stream)
{
    struct buffer *output = &stream->output;
    bool is_new_wait = !stream->is_resuming;

    while (buffer_size(output) > 0) {
        size_t size = buffer_size(output) < RECORD_SIZE ? buffer_size(output) : RECORD_SIZE;
        ssize_t count = mu_tls_write(stream->tls, output->data + output->start, size);

        stream->is_resuming = count == -EAGAIN;
        if (stream->is_resuming) {
            break;
        }
        if (count <= 0) {
            stream_mark_failed(stream, MU_TLS_FAULT_CLOSED, (int)-count);
            return;
        }
        buffer_drop(output, (size_t)count);
        is_new_wait = true;
    }
    if (!stream->is_resuming) {
        mu_loop_timer_disarm(&stream->timer);
    } else if (is_new_wait) {
        mu_loop_timer_arm(&stream->timer,
                          mu_instant_after(mu_clock_now(), stream->handler->stall_ms));
    }
    poll_events_update(stream, stream->is_resuming ? POLLIN | POLLOUT : POLLIN);
}

static void
messages_deliver(struct mu_tls_stream *stream)
{
    struct buffer *input = &stream->input;

    while (is_usable(stream) && buffer_size(input) >= HEADER_SIZE) {
        const unsigned char *at = input->data + input->start;
        size_t size = (size_t)at[0] << 24 | (size_t)at[1] << 16 | (size_t)at[2] << 8 | at[3];

        if (size > stream->handler->message_size_max) {
            stream_mark_failed(stream, MU_TLS_FAULT_OVERSIZED, 0);
            return;
        }
        if (buffer_size(input) - HEADER_SIZE < size) {
            return;
        }
        stream->handler->received(stream->user, (struct mu_span){at + HEADER_SIZE, size});
        buffer_drop(input, HEADER_SIZE + size);
    }
}

static void
input_read(struct mu_tls_stream *stream)
{
    static unsigned char record[RECORD_SIZE];

    for (unsigned i = 0; i < RECORDS_PER_TURN && is_usable(stream); i++) {
        ssize_t count = mu_tls_read(stream->tls, record, sizeof(record));

        if (count > 0) {
            buffer_add(&stream->input, record, (size_t)count);
            messages_deliver(stream);
        } else if (count != -EAGAIN) {
            stream_mark_failed(stream, MU_TLS_FAULT_CLOSED, (int)-count);
        } else {
            return;
        }
    }
}

static void
handshake_continue(struct mu_tls_stream *stream)
{
    enum mu_tls_fault fault;
    int event = mu_tls_handshake(stream->tls, &fault);

    if (event) {
        poll_events_update(stream, event);
    } else if (fault) {
        stream_mark_failed(stream, fault, 0);
    } else {
        stream->phase = OPEN;
        mu_loop_timer_disarm(&stream->timer);
        poll_events_update(stream, POLLIN);
        stream->handler->opened(stream->user);
    }
}

static void
connect_finish(struct mu_tls_stream *stream)
{
    int error = 0;
    socklen_t size = sizeof(error);

    if (getsockopt(stream->fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0) {
        error = errno;
    }
    if (error) {
        stream_mark_failed(stream, MU_TLS_FAULT_CONNECT, error);
        return;
    }
    stream->phase = HANDSHAKING;
    if (stream->handler->connected) {
        stream->handler->connected(stream->user);
    }
}

static void
on_ready(void *user, int fd, int events)
{
    struct mu_tls_stream *stream = user;

    (void)fd;
    stream->is_calling = true;
    if (stream->phase == CONNECTING || (events & POLLIN)) {
        stream->last_received = mu_clock_now();
    }
    if (stream->phase == CONNECTING) {
        connect_finish(stream);
    }
    if (stream->phase == HANDSHAKING && !stream->is_freed) {
        handshake_continue(stream);
    }
    /* First, because the last message of a peer explains why a write fails. */
    if (events & (POLLIN | POLLHUP | POLLERR)) {
        input_read(stream);
    }
    if (is_usable(stream) && stream->is_resuming && (events & POLLOUT)) {
        output_flush(stream);
        if (is_usable(stream) && !stream->is_resuming && stream->handler->drained) {
            stream->handler->drained(stream->user);
        }
    }
    stream->is_calling = false;
    if (stream->is_freed) {
        mu_tls_stream_free(stream);
    }
}

static void
on_timer(void *user)
{
    struct mu_tls_stream *stream = user;

    if (stream->phase == CONNECTING) {
        stream_mark_failed(stream, MU_TLS_FAULT_CONNECT, ETIMEDOUT);
    } else if (stream->phase != FAILING) {
        stream_mark_failed(stream,
                           stream->phase == OPEN ? MU_TLS_FAULT_STALLED : MU_TLS_FAULT_TIMEOUT, 0);
    } else {
        stream->phase = FAILED;
        stream->handler->failed(stream->user, stream->fault, stream->error);
    }
}

struct mu_tls_stream *
mu_tls_stream_new(const struct mu_tls_stream_config *config)
{
    struct mu_tls *tls = mu_tls_new(&(struct mu_tls_config){
        config->fd, config->identity, config->key, config->handler->find_key, config->user});
    struct mu_tls_stream *stream = tls ? malloc(sizeof(*stream)) : NULL;

    if (!stream) {
        mu_tls_free(tls);
        return NULL;
    }
    *stream = (struct mu_tls_stream){.loop = config->loop,
                                     .handler = config->handler,
                                     .user = config->user,
                                     .fd = config->fd,
                                     .tls = tls,
                                     .last_received = mu_clock_now(),
                                     .events = config->identity ? POLLOUT : POLLIN,
                                     .phase = config->identity ? CONNECTING : HANDSHAKING};
    mu_loop_timer_init(&stream->timer, stream->loop, on_timer, stream);
    (void)setsockopt(stream->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    (void)setsockopt(stream->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_SIZE_MAX},
                     sizeof(int));
    if (mu_loop_fd_add(stream->loop, stream->fd, stream->events, on_ready, stream) < 0) {
        mu_tls_stream_free(stream);
        return NULL;
    }
    mu_loop_timer_arm(&stream->timer, mu_instant_after(mu_clock_now(), stream->handler->open_ms));
    return stream;
}

void
mu_tls_stream_send(struct mu_tls_stream *stream, struct mu_span message)
{
    const unsigned char header[HEADER_SIZE] = {
        (unsigned char)(message.size >> 24), (unsigned char)(message.size >> 16),
        (unsigned char)(message.size >> 8), (unsigned char)message.size};

    if (!is_usable(stream)) {
        return;
    }
    if (buffer_size(&stream->output) + message.size > stream->handler->queue_size_max) {
        stream_mark_failed(stream, MU_TLS_FAULT_STALLED, 0);
        return;
    }
    buffer_add(&stream->output, header, sizeof(header));
    buffer_add(&stream->output, message.data, message.size);
    if (!stream->is_resuming) {
        output_flush(stream);
    }
}

bool
mu_tls_stream_has_unsent_data(const struct mu_tls_stream *stream)
{
    return stream->is_resuming || stream->phase != OPEN;
}

/* The loop might not have reported yet that the connection was made. */
bool
mu_tls_stream_is_connecting(const struct mu_tls_stream *stream)
{
    return stream->phase == CONNECTING &&
           poll(&(struct pollfd){.fd = stream->fd, .events = POLLOUT}, 1, 0) == 0;
}

bool
mu_tls_stream_is_quiet(const struct mu_tls_stream *stream, int64_t duration_ms)
{
    struct pollfd sign = {.fd = stream->fd,
                          .events = stream->phase == CONNECTING ? POLLOUT : POLLIN};

    return stream->phase < FAILING && mu_clock_now().ms - stream->last_received.ms >= duration_ms &&
           poll(&sign, 1, 0) == 0;
}

/* Unread input would make close() reset the connection, and drop the last message sent. */
static void
input_discard(int fd)
{
    for (unsigned i = 0; i < DISCARDS_MAX; i++) {
        char bytes[2048];

        if (recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT) <= 0) {
            return;
        }
    }
}

void
mu_tls_stream_free(struct mu_tls_stream *stream)
{
    if (!stream) {
        return;
    }
    stream->is_freed = true;
    if (stream->is_calling) {
        return;
    }
    mu_loop_timer_disarm(&stream->timer);
    mu_loop_fd_remove(stream->loop, stream->fd);
    input_discard(stream->fd);
    /* A forked worker can hold a copy of the descriptor. */
    (void)shutdown(stream->fd, SHUT_RDWR);
    mu_tls_free(stream->tls);
    free(stream->input.data);
    free(stream->output.data);
    free(stream);
}
