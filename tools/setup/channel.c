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

#include "base/text.h"
#include "sys/clock.h"

enum {
    MESSAGE_SIZE_MAX = 1 << 20,
    HANDSHAKE_MS = 10000,
    CONNECT_S = 10,
    ITERATIONS = 200000,
};

/* Only this: both ends are ours. */
static const char priority[] =
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:+DHE-PSK";
static const char salt[] = "muster cluster join";
static const char user[] = "muster";

struct mu_setup_channel {
    gnutls_session_t session;
    gnutls_psk_server_credentials_t server;
    gnutls_psk_client_credentials_t client;
    struct mu_setup_channel_key key;
    int fd;
    char *input; /* What has come of the next message. */
    size_t length;
};

int
mu_setup_channel_derive(const char code[MU_INVITE_SIZE],
                        struct mu_setup_channel_key *ret_key)
{
    char secret[MU_INVITE_SIZE];
    char public[sizeof(salt)];
    gnutls_datum_t from = {.data = (unsigned char *)secret};
    gnutls_datum_t with = {.data = (unsigned char *)public,
                           .size = sizeof(salt) - 1};
    int error;

    mu_text_format(secret, sizeof(secret), "%s", code);
    mu_text_format(public, sizeof(public), "%s", salt);
    from.size = (unsigned)strlen(secret);
    error = gnutls_pbkdf2(GNUTLS_MAC_SHA256, &from, &with, ITERATIONS,
                          ret_key->bytes, sizeof(ret_key->bytes));
    explicit_bzero(secret, sizeof(secret));
    return error < 0 ? -EIO : 0;
}

/* Only numbers: names are for people, and could lead elsewhere. */
static int
address_find(const char *address, int flags, struct addrinfo **ret_found)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                   .ai_flags = flags | AI_NUMERICSERV};
    char port[8];

    mu_text_format(port, sizeof(port), "%d", MU_SETUP_CHANNEL_PORT);
    return getaddrinfo(address, port, &hints, ret_found) ? -EADDRNOTAVAIL : 0;
}

int
mu_setup_channel_listen(const char *address)
{
    struct addrinfo *found = NULL;
    int error = address_find(address, AI_PASSIVE, &found);
    int one = 1;
    int fd;

    if (error) {
        return error;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) < 0 ||
        bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, 8) < 0) {
        error = -errno;
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    freeaddrinfo(found);
    return error ? error : fd;
}

static int
key_give(gnutls_session_t session, const char *name, gnutls_datum_t *ret_key)
{
    const struct mu_setup_channel *channel = gnutls_session_get_ptr(session);

    if (strcmp(name, user) != 0) {
        return -1;
    }
    ret_key->data = gnutls_malloc(sizeof(channel->key.bytes));
    if (!ret_key->data) {
        return -1;
    }
    ret_key->size = sizeof(channel->key.bytes);
    for (size_t i = 0; i < sizeof(channel->key.bytes); i++) {
        ret_key->data[i] = channel->key.bytes[i];
    }
    return 0;
}

/* Takes over 'fd'. */
static struct mu_setup_channel *
channel_new(int fd, const struct mu_setup_channel_key *key, unsigned flags)
{
    struct mu_setup_channel *channel = calloc(1, sizeof(*channel));
    bool is_server = (flags & GNUTLS_SERVER) != 0;
    gnutls_datum_t raw;
    int error;

    if (!channel) {
        (void)close(fd);
        return NULL;
    }
    channel->fd = fd;
    channel->key = *key;
    raw = (gnutls_datum_t){channel->key.bytes, sizeof(channel->key.bytes)};
    error = gnutls_init(&channel->session, flags | GNUTLS_NO_TICKETS);
    if (!error) {
        error = gnutls_priority_set_direct(channel->session, priority, NULL);
    }
    if (!error && is_server) {
        error = gnutls_psk_allocate_server_credentials(&channel->server);
    } else if (!error) {
        error = gnutls_psk_allocate_client_credentials(&channel->client);
    }
    if (!error && is_server) {
        gnutls_psk_set_server_credentials_function(channel->server, key_give);
        error = gnutls_credentials_set(channel->session, GNUTLS_CRD_PSK,
                                       channel->server);
    } else if (!error) {
        error = gnutls_psk_set_client_credentials(channel->client, user, &raw,
                                                  GNUTLS_PSK_KEY_RAW);
        error = error ? error
                      : gnutls_credentials_set(channel->session, GNUTLS_CRD_PSK,
                                               channel->client);
    }
    if (error) {
        mu_setup_channel_free(channel);
        return NULL;
    }
    gnutls_session_set_ptr(channel->session, channel);
    gnutls_transport_set_int(channel->session, fd);
    gnutls_handshake_set_timeout(channel->session, HANDSHAKE_MS);
    return channel;
}

/* 0; -EPIPE when the other end went away or was silent; else -EACCES. */
static int
shake_hands(struct mu_setup_channel *channel)
{
    int error;

    do {
        error = gnutls_handshake(channel->session);
    } while (error < 0 && !gnutls_error_is_fatal(error));
    if (!error) {
        return 0;
    }
    return error == GNUTLS_E_PREMATURE_TERMINATION ||
                   error == GNUTLS_E_TIMEDOUT || error == GNUTLS_E_PULL_ERROR ||
                   error == GNUTLS_E_PUSH_ERROR
               ? -EPIPE
               : -EACCES;
}

int
mu_setup_channel_accept(int fd, const struct mu_setup_channel_key *key,
                        struct mu_setup_channel **ret_channel)
{
    struct mu_setup_channel *channel = channel_new(fd, key, GNUTLS_SERVER);
    int error = channel ? shake_hands(channel) : -ENOMEM;

    if (error) {
        mu_setup_channel_free(channel);
        return error;
    }
    *ret_channel = channel;
    return 0;
}

int
mu_setup_channel_connect(const char *address,
                         const struct mu_setup_channel_key *key,
                         struct mu_setup_channel **ret_channel,
                         struct mu_errbuf *err)
{
    const struct timeval patience = {.tv_sec = CONNECT_S};
    struct mu_setup_channel *channel;
    struct addrinfo *found = NULL;
    int error = address_find(address, 0, &found);
    int fd;

    if (error) {
        mu_errbuf_set(err, "%s: is no address", address);
        return error;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) <
            0 ||
        connect(fd, found->ai_addr, found->ai_addrlen) < 0) {
        error = errno == EINPROGRESS ? -ETIMEDOUT : -errno;
    }
    freeaddrinfo(found);
    if (error) {
        mu_errbuf_set(err,
                      "%s: %s; nobody may join there now, or a firewall closes "
                      "TCP port %d: a new code comes from: muster cluster add",
                      address, strerror(-error), MU_SETUP_CHANNEL_PORT);
        if (fd >= 0) {
            (void)close(fd);
        }
        return error;
    }
    channel = channel_new(fd, key, GNUTLS_CLIENT);
    error = channel ? shake_hands(channel) : -ENOMEM;
    if (error) {
        mu_errbuf_set(err,
                      "%s: does not take this code; it counts once and for a "
                      "limited time: get a new one there with: muster cluster "
                      "add",
                      address);
        mu_setup_channel_free(channel);
        return error;
    }
    *ret_channel = channel;
    return 0;
}

void
mu_setup_channel_address(const struct mu_setup_channel *channel, char *buffer,
                         size_t size)
{
    struct sockaddr_storage address = {0};
    socklen_t length = sizeof(address);

    buffer[0] = '\0';
    if (getsockname(channel->fd, (struct sockaddr *)&address, &length) == 0) {
        (void)getnameinfo((struct sockaddr *)&address, length, buffer,
                          (socklen_t)size, NULL, 0, NI_NUMERICHOST);
    }
}

int
mu_setup_channel_send(struct mu_setup_channel *channel, json_t *message)
{
    char *text = message ? json_dumps(message, JSON_COMPACT) : NULL;
    size_t size = text ? strlen(text) + 1 : 0; /* The NUL ends a message. */
    size_t at = 0;

    json_decref(message);
    while (at < size) {
        ssize_t count =
            gnutls_record_send(channel->session, text + at, size - at);

        if (count < 0 && gnutls_error_is_fatal((int)count)) {
            break;
        }
        at += count > 0 ? (size_t)count : 0;
    }
    if (text) {
        explicit_bzero(text, size);
    }
    free(text);
    return size > 0 && at == size ? 0 : -EPIPE;
}

/* Takes the first whole message out of what has come; null when there is none
 * yet. */
static json_t *
message_take(struct mu_setup_channel *channel)
{
    const char *end =
        channel->length ? memchr(channel->input, 0, channel->length) : NULL;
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
mu_setup_channel_receive(struct mu_setup_channel *channel, int64_t timeout_ms,
                         json_t **ret_message)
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
        gnutls_record_set_timeout(channel->session, (unsigned)left_ms);
        count = gnutls_record_recv(channel->session, more + channel->length,
                                   4096);
        if (count == 0 ||
            (count < 0 && gnutls_error_is_fatal((int)count) &&
             count != GNUTLS_E_TIMEDOUT)) {
            return -EPIPE;
        }
        channel->length += count > 0 ? (size_t)count : 0;
    }
    return json_is_object(*ret_message) ? 0 : -EPIPE;
}

void
mu_setup_channel_free(struct mu_setup_channel *channel)
{
    if (!channel) {
        return;
    }
    if (channel->session) {
        (void)gnutls_bye(channel->session, GNUTLS_SHUT_WR);
        gnutls_deinit(channel->session);
    }
    if (channel->server) {
        gnutls_psk_free_server_credentials(channel->server);
    }
    if (channel->client) {
        gnutls_psk_free_client_credentials(channel->client);
    }
    (void)close(channel->fd);
    free(channel->input);
    explicit_bzero(channel, sizeof(*channel));
    free(channel);
}
