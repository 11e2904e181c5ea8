/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/channel.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/field.h"
#include "sys/clock.h"
#include "sys/spawn.h"
#include "tools/setup/proxy.h"

#define REMOTE_HINT " (with --remote for a remote node)"

enum {
    CONNECT_MS = 10000,
    HANDSHAKE_MS = 2 * MU_SETUP_STALL_MS, /* The proxy gives up before. */
    ITERATIONS = 200000,
};

struct mu_setup_channel {
    pid_t proxy;
    struct mu_setup_stream stream; /* Leads to the proxy. */
    struct sockaddr_storage local_address;
    bool is_authenticated;
    bool is_restricted;   /* The client has proven only the remote key. */
    int64_t hello_end_ms; /* Only for a connection of a listener. */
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

/* Takes ownership of the socket. Returns 0 or a negative errno. */
static int
channel_start(const struct mu_setup_proxy *proxy, struct mu_setup_channel **ret_channel)
{
    struct mu_setup_channel *channel = calloc(1, sizeof(*channel));
    pid_t pid;

    if (!channel) {
        (void)close(proxy->fd);
        return -ENOMEM;
    }
    (void)getsockname(proxy->fd, (struct sockaddr *)&channel->local_address,
                      &(socklen_t){sizeof(channel->local_address)});
    pid = mu_setup_proxy_start(proxy, &channel->stream);
    if (pid < 0) {
        free(channel);
        return pid;
    }
    channel->proxy = pid;
    *ret_channel = channel;
    return 0;
}

/* Returns the result of the handshake, or -ETIMEDOUT. */
static int
handshake_wait(struct mu_setup_channel *channel, int64_t timeout_ms)
{
    json_auto_t *report = NULL;
    int error = mu_setup_stream_receive(&channel->stream, timeout_ms, &report);

    error = error ? error : (int)mu_field_number(report, "error");
    channel->is_authenticated = !error;
    channel->is_restricted = mu_field_is_true(report, "restricted");
    return error;
}

/* Frees a channel on which nothing was sent, without waiting for the peer. */
static void
channel_abort(struct mu_setup_channel *channel)
{
    (void)kill(channel->proxy, SIGKILL);
    mu_setup_channel_free(channel);
}

int
mu_setup_channel_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
                      struct mu_setup_channel **ret_channel)
{
    int error =
        channel_start(&(struct mu_setup_proxy){.fd = fd, .key = key, .role = role}, ret_channel);

    if (error) {
        return error;
    }
    error = handshake_wait(*ret_channel, HANDSHAKE_MS);
    if (error) {
        channel_abort(*ret_channel);
        *ret_channel = NULL;
    }
    return error == -ETIMEDOUT ? -EPIPE : error;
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
    } else if (error && error != -EACCES) {
        mu_errbuf_set(err, "cannot start an unprivileged process for the connection to %s: %s",
                      address, strerror(-error));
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

    buffer[0] = '\0';
    (void)getnameinfo((const struct sockaddr *)&channel->local_address,
                      sizeof(channel->local_address), buffer, (socklen_t)size, NULL, 0,
                      NI_NUMERICHOST);
    if (strncmp(buffer, mapped, strlen(mapped)) == 0) {
        memmove(buffer, buffer + strlen(mapped), strlen(buffer) - strlen(mapped) + 1);
    }
}

int
mu_setup_channel_send(struct mu_setup_channel *channel, json_t *message)
{
    return mu_setup_stream_send(&channel->stream, message);
}

int
mu_setup_channel_receive(struct mu_setup_channel *channel, int64_t timeout_ms, json_t **ret_message)
{
    /* Otherwise a peer that keeps sending could outlast the caller's deadline. */
    if (timeout_ms <= 0) {
        *ret_message = NULL;
        return -ETIMEDOUT;
    }
    return mu_setup_stream_receive(&channel->stream, timeout_ms, ret_message);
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
    /* The proxy delivers what was sent, and exits. */
    mu_setup_stream_close(&channel->stream);
    (void)mu_spawn_wait(channel->proxy, MU_SETUP_STALL_MS);
    free(channel);
}

/* ---- Listeners ------------------------------------------------------------------------ */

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
    struct mu_tls_key remote_key;
    const struct mu_setup_proxy proxy = {
        .fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC),
        .key = &listener->key,
        .role = MU_TLS_SERVER,
        .restricted_key =
            mu_setup_channel_derive_remote_key(&listener->key, &remote_key) ? NULL : &remote_key};
    struct mu_setup_channel *channel;

    if (proxy.fd < 0 || channel_start(&proxy, &channel)) {
        return;
    }
    if (listener->count == MU_SETUP_PENDING_COUNT_MAX) {
        channel_abort(pending_take(listener, 0));
    }
    channel->hello_end_ms = mu_clock_now().ms + MU_SETUP_STALL_MS;
    listener->pending[listener->count++] = channel;
}

/* Returns 0 with the first message, -ETIMEDOUT if it has yet to come, or another negative errno. */
static int
pending_advance(struct mu_setup_channel *channel, json_t **ret_hello)
{
    int error = channel->is_authenticated ? 0 : handshake_wait(channel, 0);

    error = error ? error : mu_setup_stream_receive(&channel->stream, 0, ret_hello);
    if (error) {
        return error;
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
        ready[i] = (struct pollfd){.fd = listener->pending[i]->stream.fd, .events = POLLIN};
    }
    ready[count] = (struct pollfd){.fd = listener->fd, .events = POLLIN};
    (void)poll(ready, count + 1, (int)timeout_ms);
    for (size_t i = count; i-- > 0;) {
        struct mu_setup_channel *one = listener->pending[i];
        int error = ready[i].revents ? pending_advance(one, ret_hello) : -ETIMEDOUT;

        if (!error) {
            *ret_channel = pending_take(listener, i);
            return 0;
        }
        if (error != -ETIMEDOUT || mu_clock_now().ms > one->hello_end_ms) {
            channel_abort(pending_take(listener, i));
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
        channel_abort(pending_take(listener, 0));
    }
}
