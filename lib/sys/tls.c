/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/text.h"

enum { HANDSHAKE_MS = 10000, BACKLOG = 8 };

/* Appended to the system's crypto policy. Both ends are Muster, so nothing else is needed. */
static const char ALGORITHMS[] = "-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:-GROUP-DH-ALL";
static const char BLOCKING_IDENTITY[] = "muster";

/* The alerts by which a server explains a rejected key. Other programs send none of them. */
static const struct {
    enum mu_tls_fault fault;
    gnutls_alert_description_t alert;
} alerts[] = {
    {MU_TLS_FAULT_NO_KEY, GNUTLS_A_ACCESS_DENIED},
    {MU_TLS_FAULT_OTHER_NAME, GNUTLS_A_UNKNOWN_PSK_IDENTITY},
    {MU_TLS_FAULT_WRONG_KEY, GNUTLS_A_DECRYPT_ERROR},
};

/* Shared by all sessions, because each would take more memory than a session. */
static gnutls_priority_t priority;
static gnutls_psk_server_credentials_t server_credentials;

struct mu_tls {
    gnutls_session_t session;
    gnutls_psk_client_credentials_t client;        /* Null in a server. */
    gnutls_certificate_credentials_t certificates; /* Null if there is a pre-shared key. */
    mu_tls_key_function *find_key;
    void *user;
    enum mu_tls_fault fault; /* What a failure of a server's handshake means. */
    int fd;
    bool is_blocking;
    bool is_resuming; /* GnuTLS holds a record that the socket has not taken. */
};

static struct addrinfo *
address_resolve(const char *address, uint16_t port, int flags)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags | AI_NUMERICSERV};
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
on_psk_lookup(gnutls_session_t session, const char *identity, gnutls_datum_t *ret_key)
{
    struct mu_tls *tls = gnutls_session_get_ptr(session);
    struct mu_tls_key key;

    tls->fault = tls->find_key(tls->user, identity, &key);
    ret_key->data = tls->fault ? NULL : gnutls_malloc(sizeof(key.bytes));
    if (ret_key->data) {
        ret_key->size = sizeof(key.bytes);
        memcpy(ret_key->data, key.bytes, sizeof(key.bytes));
        tls->fault = MU_TLS_FAULT_WRONG_KEY;
    }
    explicit_bzero(&key, sizeof(key));
    return ret_key->data ? 0 : -1;
}

static bool
credentials_set(struct mu_tls *tls, const struct mu_tls_config *config)
{
    struct mu_tls_key key;
    bool is_set;

    if (!config->identity) {
        if (!server_credentials && gnutls_psk_allocate_server_credentials(&server_credentials)) {
            return false;
        }
        gnutls_psk_set_server_credentials_function(server_credentials, on_psk_lookup);
        return gnutls_credentials_set(tls->session, GNUTLS_CRD_PSK, server_credentials) == 0;
    }
    key = *config->key;
    is_set = gnutls_psk_allocate_client_credentials(&tls->client) == 0 &&
             gnutls_psk_set_client_credentials(tls->client, config->identity,
                                               &(gnutls_datum_t){key.bytes, sizeof(key.bytes)},
                                               GNUTLS_PSK_KEY_RAW) == 0 &&
             gnutls_credentials_set(tls->session, GNUTLS_CRD_PSK, tls->client) == 0;
    explicit_bzero(&key, sizeof(key));
    return is_set;
}

/* Without 'handshake_ms' the session does not block. */
static struct mu_tls *
session_new(int fd, unsigned flags, unsigned handshake_ms)
{
    struct mu_tls *tls = calloc(1, sizeof(*tls));

    flags |= GNUTLS_NO_TICKETS | GNUTLS_NO_SIGNAL | (handshake_ms ? 0U : GNUTLS_NONBLOCK);
    if (!tls || gnutls_init(&tls->session, flags)) {
        (void)close(fd);
        free(tls);
        return NULL;
    }
    tls->fd = fd;
    tls->is_blocking = handshake_ms > 0;
    gnutls_session_set_ptr(tls->session, tls);
    gnutls_transport_set_int(tls->session, fd);
    gnutls_handshake_set_timeout(tls->session, handshake_ms);
    return tls;
}

static struct mu_tls *
psk_session_new(const struct mu_tls_config *config, unsigned handshake_ms)
{
    unsigned flags = config->identity ? GNUTLS_CLIENT | GNUTLS_KEY_SHARE_TOP : GNUTLS_SERVER;
    struct mu_tls *tls = session_new(config->fd, flags, handshake_ms);

    if (!tls ||
        (!priority &&
         gnutls_priority_init2(&priority, ALGORITHMS, NULL, GNUTLS_PRIORITY_INIT_DEF_APPEND)) ||
        gnutls_priority_set(tls->session, priority) || !credentials_set(tls, config)) {
        mu_tls_free(tls);
        return NULL;
    }
    tls->find_key = config->find_key;
    tls->user = config->user;
    return tls;
}

struct mu_tls *
mu_tls_new(const struct mu_tls_config *config)
{
    return psk_session_new(config, 0);
}

static enum mu_tls_fault
handshake_error_to_fault(const struct mu_tls *tls, int result)
{
    bool is_alert = result == GNUTLS_E_FATAL_ALERT_RECEIVED;

    if (result == GNUTLS_E_PREMATURE_TERMINATION || result == GNUTLS_E_PULL_ERROR ||
        result == GNUTLS_E_PUSH_ERROR || result == GNUTLS_E_TIMEDOUT) {
        return MU_TLS_FAULT_HANGUP;
    }
    /* Other programs can lack a cipher too, but they do not name a key that the server has. */
    if (result == GNUTLS_E_NO_CIPHER_SUITES && tls->fault == MU_TLS_FAULT_WRONG_KEY) {
        (void)gnutls_alert_send(tls->session, GNUTLS_AL_FATAL, GNUTLS_A_INSUFFICIENT_SECURITY);
        return MU_TLS_FAULT_POLICY;
    }
    if (tls->client && is_alert &&
        gnutls_alert_get(tls->session) == GNUTLS_A_INSUFFICIENT_SECURITY) {
        return MU_TLS_FAULT_POLICY;
    }
    for (size_t i = 0; !tls->is_blocking && i < sizeof(alerts) / sizeof(alerts[0]); i++) {
        if (!tls->client && tls->fault == alerts[i].fault) {
            (void)gnutls_alert_send(tls->session, GNUTLS_AL_FATAL, alerts[i].alert);
            return tls->fault;
        }
        if (tls->client && is_alert && gnutls_alert_get(tls->session) == alerts[i].alert) {
            return alerts[i].fault;
        }
    }
    return MU_TLS_FAULT_FOREIGN;
}

int
mu_tls_handshake(struct mu_tls *tls, enum mu_tls_fault *ret_fault)
{
    int result = gnutls_handshake(tls->session);

    *ret_fault =
        gnutls_error_is_fatal(result) ? handshake_error_to_fault(tls, result) : MU_TLS_FAULT_NONE;
    if (result == 0 || *ret_fault) {
        return 0;
    }
    return gnutls_record_get_direction(tls->session) ? POLLOUT : POLLIN;
}

ssize_t
mu_tls_write(struct mu_tls *tls, const void *data, size_t size)
{
    ssize_t count = tls->is_resuming ? gnutls_record_send(tls->session, NULL, 0)
                                     : gnutls_record_send(tls->session, data, size);

    tls->is_resuming = count == GNUTLS_E_AGAIN || count == GNUTLS_E_INTERRUPTED;
    if (count > 0 || tls->is_resuming) {
        return count > 0 ? count : -EAGAIN;
    }
    return count == GNUTLS_E_PUSH_ERROR ? -errno : -EPROTO;
}

ssize_t
mu_tls_read(struct mu_tls *tls, void *buffer, size_t size)
{
    ssize_t count = gnutls_record_recv(tls->session, buffer, size);

    if (count >= 0 || count == GNUTLS_E_PREMATURE_TERMINATION) {
        return count > 0 ? count : 0;
    }
    if (count == GNUTLS_E_TIMEDOUT || !gnutls_error_is_fatal((int)count)) {
        return -EAGAIN;
    }
    return count == GNUTLS_E_PULL_ERROR ? -errno : -EPROTO;
}

static enum mu_tls_fault
single_key_find(void *user, const char *identity, struct mu_tls_key *ret_key)
{
    *ret_key = *((const struct mu_tls_config *)user)->key;
    return strcmp(identity, BLOCKING_IDENTITY) == 0 ? MU_TLS_FAULT_NONE : MU_TLS_FAULT_OTHER_NAME;
}

int
mu_tls_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role, struct mu_tls **ret_tls)
{
    const char *identity = role == MU_TLS_CLIENT ? BLOCKING_IDENTITY : MU_TLS_RESTRICTED_IDENTITY;
    /* TLS 1.3 has no second handshake, so the key is not requested after this call. */
    struct mu_tls_config config = {fd, role == MU_TLS_SERVER ? NULL : identity, key,
                                   single_key_find, &config};
    struct mu_tls *tls = psk_session_new(&config, HANDSHAKE_MS);
    enum mu_tls_fault fault;

    if (!tls) {
        return -ENOMEM;
    }
    while (mu_tls_handshake(tls, &fault)) {
    }
    tls->user = NULL;
    if (fault) {
        mu_tls_free(tls);
        if (fault == MU_TLS_FAULT_POLICY) {
            return -EPROTONOSUPPORT;
        }
        return fault == MU_TLS_FAULT_HANGUP ? -EPIPE : -EACCES;
    }
    *ret_tls = tls;
    return 0;
}

const char *
mu_tls_open_unverified(int fd, unsigned timeout_ms, struct mu_tls **ret_tls,
                       struct mu_span *ret_certificate)
{
    struct mu_tls *tls = session_new(fd, GNUTLS_CLIENT, timeout_ms);
    const gnutls_datum_t *der;
    int rc =
        tls ? gnutls_certificate_allocate_credentials(&tls->certificates) : GNUTLS_E_MEMORY_ERROR;

    rc = rc ? rc : gnutls_set_default_priority(tls->session);
    rc = rc ? rc : gnutls_credentials_set(tls->session, GNUTLS_CRD_CERTIFICATE, tls->certificates);
    rc = rc ? rc : gnutls_handshake(tls->session);
    if (rc) {
        mu_tls_free(tls);
        return gnutls_strerror(rc);
    }
    der = gnutls_certificate_get_peers(tls->session, &(unsigned){0});
    *ret_certificate = der ? (struct mu_span){der->data, der->size} : (struct mu_span){0};
    *ret_tls = tls;
    return NULL;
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
        ssize_t count = mu_tls_write(tls, (const char *)data + at, size - at);

        if (count <= 0 && count != -EAGAIN) {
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
    count = mu_tls_read(tls, buffer, size);
    if (count <= 0 && count != -EAGAIN) {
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
    if (tls->is_blocking) {
        (void)gnutls_bye(tls->session, GNUTLS_SHUT_WR);
    }
    gnutls_deinit(tls->session);
    if (tls->certificates) {
        gnutls_certificate_free_credentials(tls->certificates);
    }
    if (tls->client) {
        gnutls_psk_free_client_credentials(tls->client);
    }
    (void)close(tls->fd);
    free(tls);
}
