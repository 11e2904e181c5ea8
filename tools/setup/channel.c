/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/channel.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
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
    ITERATIONS = 200000,
};

struct mu_setup_channel {
    struct mu_tls *tls;
    char *input; /* The received part of the next message. */
    size_t length;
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

int
mu_setup_channel_send(struct mu_setup_channel *channel, json_t *message)
{
    char *text = message ? json_dumps(message, JSON_COMPACT) : NULL;
    size_t size = text ? strlen(text) + 1 : 0; /* The NUL ends a message. */
    int error = text ? mu_tls_send(channel->tls, text, size) : -EPIPE;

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

int
mu_setup_channel_receive(struct mu_setup_channel *channel, int64_t timeout_ms, json_t **ret_message)
{
    int64_t end_ms = mu_clock_now().ms + timeout_ms;

    while (!(*ret_message = message_take(channel))) {
        int64_t left_ms = end_ms - mu_clock_now().ms;
        char *more = channel->length < MESSAGE_SIZE_MAX
                         ? realloc(channel->input, channel->length + 4096)
                         : NULL;
        ssize_t count;

        if (!more) {
            return -EPIPE;
        }
        channel->input = more;
        if (left_ms <= 0) {
            return -ETIMEDOUT;
        }
        count = mu_tls_receive(channel->tls, more + channel->length, 4096, left_ms);
        if (count < 0) {
            return -EPIPE;
        }
        channel->length += (size_t)count;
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
