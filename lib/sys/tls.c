/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/text.h"

enum { HANDSHAKE_MS = 10000, BACKLOG = 8 };

/* Both ends are Muster, so nothing else is needed. */
static const char priority[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:+DHE-PSK";
static const char identity[] = "muster";

struct mu_tls {
    gnutls_session_t session;
    gnutls_psk_server_credentials_t server;
    gnutls_psk_client_credentials_t client;
    struct mu_tls_key key;
    int fd;
};

static struct addrinfo *
address_resolve(const char *address, uint16_t port, int flags)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                   .ai_flags = flags | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    char service[8];

    mu_text_format(service, sizeof(service), "%u", (unsigned)port);
    return getaddrinfo(address, service, &hints, &found) ? NULL : found;
}

int
mu_tls_listen(const char *address, uint16_t port)
{
    struct addrinfo *found = address_resolve(address, port, AI_PASSIVE);
    int error = 0;
    int one = 1;
    int fd;

    if (!found) {
        return -EADDRNOTAVAIL;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) < 0 ||
        bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, BACKLOG) < 0) {
        error = -errno;
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    freeaddrinfo(found);
    return error ? error : fd;
}

int
mu_tls_connect(const char *address, uint16_t port, int64_t timeout_ms)
{
    const struct timeval timeout = {.tv_sec = timeout_ms / 1000,
                                    .tv_usec = timeout_ms % 1000 * 1000};
    struct addrinfo *found = address_resolve(address, port, 0);
    int error = 0;
    int fd;

    if (!found) {
        return -EDESTADDRREQ;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
        connect(fd, found->ai_addr, found->ai_addrlen) < 0) {
        error = errno == EINPROGRESS ? -ETIMEDOUT : -errno;
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    freeaddrinfo(found);
    return error ? error : fd;
}

static int
on_key_wanted(gnutls_session_t session, const char *name, gnutls_datum_t *ret_key)
{
    const struct mu_tls *tls = gnutls_session_get_ptr(session);

    if (strcmp(name, identity) != 0) {
        return -1;
    }
    ret_key->data = gnutls_malloc(sizeof(tls->key.bytes));
    if (!ret_key->data) {
        return -1;
    }
    ret_key->size = sizeof(tls->key.bytes);
    memcpy(ret_key->data, tls->key.bytes, sizeof(tls->key.bytes));
    return 0;
}

/* Returns 0 or an error of GnuTLS. */
static int
credentials_set(struct mu_tls *tls, enum mu_tls_role role)
{
    const gnutls_datum_t raw = {tls->key.bytes, sizeof(tls->key.bytes)};
    int error;

    if (role == MU_TLS_SERVER) {
        error = gnutls_psk_allocate_server_credentials(&tls->server);
        if (error) {
            return error;
        }
        gnutls_psk_set_server_credentials_function(tls->server, on_key_wanted);
        return gnutls_credentials_set(tls->session, GNUTLS_CRD_PSK, tls->server);
    }
    error = gnutls_psk_allocate_client_credentials(&tls->client);
    if (!error) {
        error = gnutls_psk_set_client_credentials(tls->client, identity, &raw,
                                                  GNUTLS_PSK_KEY_RAW);
    }
    return error ? error : gnutls_credentials_set(tls->session, GNUTLS_CRD_PSK, tls->client);
}

static int
handshake(struct mu_tls *tls)
{
    int error;

    gnutls_session_set_ptr(tls->session, tls);
    gnutls_transport_set_int(tls->session, tls->fd);
    gnutls_handshake_set_timeout(tls->session, HANDSHAKE_MS);
    do {
        error = gnutls_handshake(tls->session);
    } while (error < 0 && !gnutls_error_is_fatal(error));
    if (!error) {
        return 0;
    }
    return error == GNUTLS_E_PREMATURE_TERMINATION || error == GNUTLS_E_TIMEDOUT ||
                   error == GNUTLS_E_PULL_ERROR || error == GNUTLS_E_PUSH_ERROR
               ? -EPIPE
               : -EACCES;
}

int
mu_tls_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
            struct mu_tls **ret_tls)
{
    unsigned flags = (role == MU_TLS_SERVER ? GNUTLS_SERVER : GNUTLS_CLIENT) |
                     GNUTLS_NO_TICKETS | GNUTLS_NO_SIGNAL;
    struct mu_tls *tls = calloc(1, sizeof(*tls));
    int error = -ENOMEM;

    if (!tls) {
        (void)close(fd);
        return error;
    }
    tls->fd = fd;
    tls->key = *key;
    if (gnutls_init(&tls->session, flags) == 0 &&
        gnutls_priority_set_direct(tls->session, priority, NULL) == 0 &&
        credentials_set(tls, role) == 0) {
        error = handshake(tls);
    }
    if (error) {
        mu_tls_free(tls);
        return error;
    }
    *ret_tls = tls;
    return 0;
}

int
mu_tls_get_fd(const struct mu_tls *tls)
{
    return tls->fd;
}

int
mu_tls_send(struct mu_tls *tls, const void *data, size_t size)
{
    for (size_t at = 0; at < size;) {
        ssize_t count = gnutls_record_send(tls->session, (const char *)data + at, size - at);

        if (count < 0 && gnutls_error_is_fatal((int)count)) {
            return -EPIPE;
        }
        at += count > 0 ? (size_t)count : 0;
    }
    return 0;
}

ssize_t
mu_tls_receive(struct mu_tls *tls, void *buffer, size_t size, int64_t timeout_ms)
{
    ssize_t count;

    gnutls_record_set_timeout(tls->session, (unsigned)timeout_ms);
    count = gnutls_record_recv(tls->session, buffer, size);
    if (count == 0 ||
        (count < 0 && count != GNUTLS_E_TIMEDOUT && gnutls_error_is_fatal((int)count))) {
        return -EPIPE;
    }
    return count > 0 ? count : 0;
}

void
mu_tls_free(struct mu_tls *tls)
{
    if (!tls) {
        return;
    }
    if (tls->session) {
        (void)gnutls_bye(tls->session, GNUTLS_SHUT_WR);
        gnutls_deinit(tls->session);
    }
    if (tls->server) {
        gnutls_psk_free_server_credentials(tls->server);
    }
    if (tls->client) {
        gnutls_psk_free_client_credentials(tls->client);
    }
    (void)close(tls->fd);
    explicit_bzero(tls, sizeof(*tls));
    free(tls);
}
