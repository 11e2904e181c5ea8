/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/channel.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/clock.h"

#define REMOTE_HINT " (with --remote for a remote node)"

enum {
    MESSAGE_SIZE_MAX = 1 << 20,
    CONNECT_MS = 10000,
    STALL_MS = 10000, /* For a first message, and for a peer that does not read. */
    READ_SIZE = 4096,
    ITERATIONS = 200000,
};

struct mu_setup_channel {
    struct mu_tls *tls;
    char *input; /* The received part of the next message. */
    size_t length;
    /* Only for a connection of a listener, whose socket does not block: */
    int64_t hello_end_ms;
    int handshake_event; /* What the handshake waits for; 0 when it is complete. */
    const struct mu_tls_key *listener_key;
    bool is_restricted; /* The client has asked for the remote key. */
};

int
mu_setup_channel_derive_key(char *code, struct mu_tls_key *ret_key)
{
    unsigned char salt[] = "muster cluster join";
    const gnutls_datum_t from = {(unsigned char *)code, (unsigned)strlen(code)};
    const gnutls_datum_t with = {salt, sizeof(salt) - 1};
    int error = gnutls_pbkdf2(GNUTLS_MAC_SHA256, &from, &with, ITERATIONS, ret_key->bytes,
                              sizeof(ret_key->bytes));

    return error < 0 ? -EIO : 0;
}

int
mu_setup_channel_derive_remote_key(const struct mu_tls_key *key, struct mu_tls_key *ret_key)
{
    static const char label[] = "muster remote join";
    int error = gnutls_hmac_fast(GNUTLS_MAC_SHA256, key->bytes, sizeof(key->bytes), label,
                                 sizeof(label) - 1, ret_key->bytes);

    return error < 0 ? -EIO : 0;
}

int
mu_setup_channel_listen(const char *address, uint16_t port)
{
    int fd = mu_tls_listen(address, port);

    /* Hundreds of remote nodes can come at once. */
    if (fd >= 0) {
        (void)listen(fd, SOMAXCONN);
    }
    return fd;
}

int
mu_setup_channel_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
                      struct mu_setup_channel **ret_channel)
{
    struct mu_tls *tls;
    int error = mu_tls_open(fd, key, role, &tls);

    if (error) {
        return error;
    }
    *ret_channel = calloc(1, sizeof(**ret_channel));
    if (!*ret_channel) {
        mu_tls_free(tls);
        return -ENOMEM;
    }
    (*ret_channel)->tls = tls;
    return 0;
}

int
mu_setup_channel_connect(const char *address, const struct mu_tls_key *key,
                         struct mu_setup_channel **ret_channel, struct mu_errbuf *err)
{
    int fd = mu_tls_connect(address, MU_SETUP_CHANNEL_PORT, CONNECT_MS);
    int error;

    if (fd == -EDESTADDRREQ) {
        mu_errbuf_set(err,
                      "invalid value \"%s\" for ADDRESS: the name cannot be resolved; use the IP "
                      "address of a cluster node",
                      address);
        return fd;
    }
    if (fd < 0) {
        mu_errbuf_set(err,
                      "cannot connect to %s: %s; the node is not accepting "
                      "join requests, or a firewall blocks TCP port %d; run "
                      "\"muster cluster add\" on that node to get a new join "
                      "code" REMOTE_HINT,
                      address, strerror(-fd), MU_SETUP_CHANNEL_PORT);
        return fd;
    }
    error = mu_setup_channel_open(fd, key, MU_TLS_CLIENT, ret_channel);
    if (error == -EPIPE) {
        mu_errbuf_set(err,
                      "the node at %s did not respond; it might be busy with other machines; try "
                      "again",
                      address);
    } else if (error == -EPROTONOSUPPORT) {
        mu_errbuf_set(err, "no common TLS cipher with %s; " MU_TLS_POLICY_REMEDY, address);
    } else if (error) {
        mu_errbuf_set(err,
                      "the node at %s rejected the join code; a code is valid "
                      "only once and for a limited time; run \"muster cluster "
                      "add\" on that node to get a new code" REMOTE_HINT,
                      address);
    }
    return error;
}

void
mu_setup_channel_local_address(const struct mu_setup_channel *channel, char *buffer, size_t size)
{
    static const char mapped[] = "::ffff:"; /* IPv4 on a socket for both families. */
    struct sockaddr_storage address = {0};
    socklen_t length = sizeof(address);

    buffer[0] = '\0';
    if (getsockname(mu_tls_get_fd(channel->tls), (struct sockaddr *)&address, &length) == 0) {
        (void)getnameinfo((struct sockaddr *)&address, length, buffer, (socklen_t)size, NULL, 0,
                          NI_NUMERICHOST);
    }
    if (strncmp(buffer, mapped, strlen(mapped)) == 0) {
        memmove(buffer, buffer + strlen(mapped), strlen(buffer) - strlen(mapped) + 1);
    }
}

/* Returns false if 'end_ms' has passed. */
static bool
socket_wait(const struct mu_setup_channel *channel, short event, int64_t end_ms)
{
    struct pollfd ready = {.fd = mu_tls_get_fd(channel->tls), .events = event};
    int64_t left_ms = end_ms - mu_clock_now().ms;

    return left_ms > 0 && poll(&ready, 1, (int)left_ms) != 0;
}

static int
bytes_send(struct mu_setup_channel *channel, const char *data, size_t size)
{
    int64_t end_ms = mu_clock_now().ms + STALL_MS;

    for (size_t at = 0; at < size;) {
        ssize_t count = mu_tls_write(channel->tls, data + at, size - at);

        if (count > 0) {
            at += (size_t)count;
        } else if (count != -EAGAIN || !socket_wait(channel, POLLOUT, end_ms)) {
            return -EPIPE;
        }
    }
    return 0;
}

int
mu_setup_channel_send(struct mu_setup_channel *channel, json_t *message)
{
    char *text = message ? json_dumps(message, JSON_COMPACT) : NULL;
    size_t size = text ? strlen(text) + 1 : 0; /* The NUL ends a message. */
    int error = text ? bytes_send(channel, text, size) : -EPIPE;

    json_decref(message);
    if (text) {
        explicit_bzero(text, size);
    }
    free(text);
    return error;
}

/* Removes the first complete message from the input; null if there is none yet. */
static json_t *
message_take(struct mu_setup_channel *channel)
{
    const char *end = channel->length ? memchr(channel->input, 0, channel->length) : NULL;
    size_t size = end ? (size_t)(end - channel->input) + 1 : 0;
    json_t *message;

    if (!end) {
        return NULL;
    }
    message = json_loads(channel->input, 0, NULL);
    for (size_t i = size; i < channel->length; i++) {
        channel->input[i - size] = channel->input[i];
    }
    channel->length -= size;
    return message ? message : json_null();
}

/* Returns the number of new bytes, or -EPIPE. GnuTLS ignores the timeout for a socket that does not
 * block. */
static ssize_t
input_read(struct mu_setup_channel *channel, int64_t timeout_ms)
{
    char *more = channel->length < MESSAGE_SIZE_MAX
                     ? realloc(channel->input, channel->length + READ_SIZE)
                     : NULL;
    ssize_t count;

    if (!more) {
        return -EPIPE;
    }
    channel->input = more;
    count = mu_tls_receive(channel->tls, more + channel->length, READ_SIZE, timeout_ms);
    channel->length += count > 0 ? (size_t)count : 0;
    return count;
}

int
mu_setup_channel_receive(struct mu_setup_channel *channel, int64_t timeout_ms, json_t **ret_message)
{
    int64_t end_ms = mu_clock_now().ms + timeout_ms;

    while (!(*ret_message = message_take(channel))) {
        int64_t left_ms = end_ms - mu_clock_now().ms;
        ssize_t count = left_ms > 0 ? input_read(channel, left_ms) : -ETIMEDOUT;

        if (count < 0) {
            return (int)count;
        }
        if (count == 0 && !socket_wait(channel, POLLIN, end_ms)) {
            return -ETIMEDOUT;
        }
    }
    return json_is_object(*ret_message) ? 0 : -EPIPE;
}

int
mu_setup_channel_ask(struct mu_setup_channel *channel, json_t *message, int64_t timeout_ms,
                     json_t **ret_answer)
{
    int64_t end_ms = mu_clock_now().ms + timeout_ms;
    int error = mu_setup_channel_send(channel, message);

    while (!error) {
        error = mu_setup_channel_receive(channel, end_ms - mu_clock_now().ms, ret_answer);
        if (!error && !json_object_get(*ret_answer, "ping")) {
            return 0;
        }
        json_decref(*ret_answer);
        error = error ? error : mu_setup_channel_send(channel, json_pack("{s:b}", "pong", 1));
    }
    *ret_answer = NULL;
    return error;
}

void
mu_setup_channel_free(struct mu_setup_channel *channel)
{
    if (!channel) {
        return;
    }
    mu_tls_free(channel->tls);
    free(channel->input);
    free(channel);
}

/* ---- Listeners ------------------------------------------------------------------------ */

static enum mu_tls_fault
listener_key_find(void *user, const char *identity, struct mu_tls_key *ret_key)
{
    struct mu_setup_channel *channel = user;

    /* A client can offer several identities, so a later one must not lift the restriction. */
    channel->is_restricted |= strcmp(identity, MU_TLS_RESTRICTED_IDENTITY) == 0;
    if (!channel->is_restricted) {
        *ret_key = *channel->listener_key;
    } else if (mu_setup_channel_derive_remote_key(channel->listener_key, ret_key)) {
        return MU_TLS_FAULT_NO_KEY;
    }
    return MU_TLS_FAULT_NONE;
}

static struct mu_setup_channel *
pending_take(struct mu_setup_listener *listener, size_t at)
{
    struct mu_setup_channel *channel = listener->pending[at];

    listener->count--;
    for (size_t i = at; i < listener->count; i++) {
        listener->pending[i] = listener->pending[i + 1];
    }
    return channel;
}

static void
pending_add(struct mu_setup_listener *listener)
{
    struct mu_setup_channel *channel = malloc(sizeof(*channel));
    const struct mu_tls_config config = {
        .fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK),
        .find_key = listener_key_find,
        .user = channel};
    struct mu_tls *tls = config.fd < 0 ? NULL : mu_tls_new(&config);

    if (!channel || !tls) {
        free(channel);
        mu_tls_free(tls);
        return;
    }
    if (listener->count == MU_SETUP_PENDING_COUNT_MAX) {
        mu_setup_channel_free(pending_take(listener, 0));
    }
    *channel = (struct mu_setup_channel){.tls = tls,
                                         .hello_end_ms = mu_clock_now().ms + STALL_MS,
                                         .handshake_event = POLLIN,
                                         .listener_key = &listener->key};
    listener->pending[listener->count++] = channel;
}

/* Returns 0 with the first message, -EAGAIN, -EACCES or -EPIPE. */
static int
pending_advance(struct mu_setup_channel *channel, json_t **ret_hello)
{
    enum mu_tls_fault fault = MU_TLS_FAULT_NONE;

    if (channel->handshake_event) {
        channel->handshake_event = mu_tls_handshake(channel->tls, &fault);
    }
    if (fault) {
        return fault == MU_TLS_FAULT_WRONG_KEY ? -EACCES : -EPIPE;
    }
    while (!(*ret_hello = message_take(channel))) {
        ssize_t count = channel->handshake_event ? 0 : input_read(channel, 1);

        if (count <= 0) {
            return count < 0 ? -EPIPE : -EAGAIN;
        }
    }
    if (channel->is_restricted && !json_is_true(json_object_get(*ret_hello, "remote"))) {
        json_decref(*ret_hello);
        *ret_hello = NULL;
        return -EACCES;
    }
    return 0;
}

/* One round of mu_setup_channel_accept(). */
static int
pending_poll(struct mu_setup_listener *listener, int64_t timeout_ms,
             struct mu_setup_channel **ret_channel, json_t **ret_hello)
{
    struct pollfd ready[MU_SETUP_PENDING_COUNT_MAX + 1] = {0};
    size_t count = listener->count;

    for (size_t i = 0; i < count; i++) {
        const struct mu_setup_channel *one = listener->pending[i];

        ready[i].fd = mu_tls_get_fd(one->tls);
        ready[i].events = one->handshake_event == POLLOUT ? POLLOUT : POLLIN;
    }
    ready[count] = (struct pollfd){.fd = listener->fd, .events = POLLIN};
    (void)poll(ready, count + 1, (int)timeout_ms);
    for (size_t i = count; i-- > 0;) {
        struct mu_setup_channel *one = listener->pending[i];
        int error = ready[i].revents ? pending_advance(one, ret_hello) : -EAGAIN;

        if (!error) {
            *ret_channel = pending_take(listener, i);
            return 0;
        }
        if (error != -EAGAIN || mu_clock_now().ms > one->hello_end_ms) {
            mu_setup_channel_free(pending_take(listener, i));
        }
        if (error == -EACCES) {
            return error;
        }
    }
    if (ready[count].revents) {
        pending_add(listener);
    }
    return -ETIMEDOUT;
}

int
mu_setup_channel_accept(struct mu_setup_listener *listener, int64_t timeout_ms,
                        struct mu_setup_channel **ret_channel, json_t **ret_hello)
{
    int64_t end_ms = mu_clock_now().ms + timeout_ms;
    int error;

    do {
        error = pending_poll(listener, timeout_ms, ret_channel, ret_hello);
        timeout_ms = end_ms - mu_clock_now().ms;
    } while (error == -ETIMEDOUT && timeout_ms > 0);
    return error;
}

void
mu_setup_channel_drop_pending(struct mu_setup_listener *listener)
{
    while (listener->count > 0) {
        mu_setup_channel_free(pending_take(listener, 0));
    }
}
