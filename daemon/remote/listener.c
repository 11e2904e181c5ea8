/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/listener.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/remote/keys.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    BACKLOG = 128,
    ACCEPTS_PER_TURN = 4,
    STRANGERS_MAX = 64,
    STRANGERS_PER_ADDRESS_MAX = 8,
    HANDSHAKE_MS = 10000,
    STALL_MS = 15000,
    PAUSE_MS = 500,
    /* A member with two keys can try the wrong one first, and that is worth no warning. */
    WARNING_DELAY_MS = 1000,
    WARNING_PERIOD_MS = 60000,
    ADDRESS_SIZE = 64,
};

struct peer {
    TAILQ_ENTRY(peer) entry;
    struct mu_remoted_listener *listener;
    struct mu_tls_stream *stream;
    uint64_t id; /* 0 for a stranger, which has not finished the handshake. */
    char address[ADDRESS_SIZE];
    struct mu_errbuf refusal; /* Why there is no key for it. */
};

struct mu_remoted_listener {
    struct mu_remoted_listener_config config;
    int fd;
    TAILQ_HEAD(, peer) peers; /* The oldest comes first. */
    uint64_t last_id;
    struct mu_loop_timer pause;
    struct mu_loop_timer warning_timer;
    struct mu_instant warning_allowed;
    struct mu_errbuf warning;
    char warning_address[ADDRESS_SIZE];
};

static void
peer_free(struct peer *peer)
{
    TAILQ_REMOVE(&peer->listener->peers, peer, entry);
    mu_tls_stream_free(peer->stream);
    free(peer);
}

static void
event_report(const struct mu_remoted_listener *listener, enum mu_remote_event_type type,
             struct mu_remote_link link)
{
    listener->config.step(listener->config.user,
                          &(struct mu_remote_event){.type = type, .link = link});
}

static enum mu_tls_fault
on_key_wanted(void *user, const char *identity, struct mu_tls_key *ret_key)
{
    struct peer *peer = user;

    return mu_remoted_keys_find(peer->listener->config.key_path, identity, ret_key, &peer->refusal);
}

static void
on_opened(void *user)
{
    struct peer *peer = user;
    struct mu_remoted_listener *listener = peer->listener;

    if (strcmp(listener->warning_address, peer->address) == 0) {
        mu_loop_timer_disarm(&listener->warning_timer);
    }
    peer->id = ++listener->last_id;
    event_report(listener, MU_REMOTE_EVENT_OPENED,
                 (struct mu_remote_link){.id = peer->id, .text = peer->address});
}

static void
on_received(void *user, struct mu_span message)
{
    const struct peer *peer = user;

    event_report(peer->listener, MU_REMOTE_EVENT_FRAME,
                 (struct mu_remote_link){.id = peer->id, .bytes = message});
}

static void
on_refusal_log_timer(void *user)
{
    struct mu_remoted_listener *listener = user;
    char text[MU_ERRBUF_SIZE];

    mu_text_clean_to(text, sizeof(text), listener->warning.text, MU_TEXT_LINE);
    mu_log(MU_TRACE_WARNING, "refused a connection from %s: %s", listener->warning_address, text);
    listener->warning_allowed = mu_instant_after(mu_clock_now(), WARNING_PERIOD_MS);
}

static void
unauthenticated_peer_warn(const struct peer *peer, enum mu_tls_fault fault)
{
    struct mu_remoted_listener *listener = peer->listener;
    struct mu_instant now = mu_clock_now();

    if (fault == MU_TLS_FAULT_HANGUP || fault == MU_TLS_FAULT_TIMEOUT ||
        listener->warning_timer.deadline.ms != INT64_MAX ||
        !mu_instant_is_due(listener->warning_allowed, now)) {
        return;
    }
    mu_errbuf_set(&listener->warning, "%s",
                  fault == MU_TLS_FAULT_WRONG_KEY
                      ? "wrong key; if the peer is a member of this node's cluster, run "
                        "\"muster cluster destroy\" here and join it again"
                  : fault == MU_TLS_FAULT_POLICY ? "no common TLS cipher; " MU_TLS_POLICY_REMEDY
                  : fault == MU_TLS_FAULT_FOREIGN
                      ? "the peer is not musterd; a Pacemaker cluster needs pacemaker-remoted"
                      : peer->refusal.text);
    memcpy(listener->warning_address, peer->address, sizeof(peer->address));
    mu_loop_timer_arm(&listener->warning_timer, mu_instant_after(now, WARNING_DELAY_MS));
}

static void
on_failed(void *user, enum mu_tls_fault fault, int error)
{
    struct peer *peer = user;
    struct mu_remoted_listener *listener = peer->listener;
    const struct mu_remote_link link = {
        .id = peer->id,
        .text = error                             ? strerror(error)
                : fault == MU_TLS_FAULT_STALLED   ? "the peer does not read"
                : fault == MU_TLS_FAULT_OVERSIZED ? "the peer has sent a message that is too large"
                                                  : "closed by the peer"};

    if (link.id == 0) {
        unauthenticated_peer_warn(peer, fault);
    }
    peer_free(peer);
    if (link.id != 0) {
        event_report(listener, MU_REMOTE_EVENT_CLOSED, link);
    }
}

static void
unauthenticated_peer_evict(struct mu_remoted_listener *listener, const char *address)
{
    struct peer *oldest = NULL;
    struct peer *oldest_alike = NULL;
    unsigned count = 0;
    unsigned alike_count = 0;
    struct peer *peer;

    TAILQ_FOREACH(peer, &listener->peers, entry) {
        if (peer->id == 0 && count++ == 0) {
            oldest = peer;
        }
        if (peer->id == 0 && strcmp(peer->address, address) == 0 && alike_count++ == 0) {
            oldest_alike = peer;
        }
    }
    if (alike_count >= STRANGERS_PER_ADDRESS_MAX || count >= STRANGERS_MAX) {
        peer_free(oldest_alike ? oldest_alike : oldest);
    }
}

static void
peer_add(struct mu_remoted_listener *listener, int fd, const char *address)
{
    static const struct mu_tls_stream_handler handler = {
        .message_size_max = MU_LINK_SIZE_MAX,
        .queue_size_max = (size_t)16 * MU_LINK_REMOTE_SIZE_MAX,
        .open_ms = HANDSHAKE_MS,
        .stall_ms = STALL_MS,
        .find_key = on_key_wanted,
        .opened = on_opened,
        .received = on_received,
        .failed = on_failed,
    };
    static const char mapped[] = "::ffff:";
    struct peer *peer = calloc(1, sizeof(*peer));

    mu_assert(peer);
    address += strncmp(address, mapped, strlen(mapped)) == 0 ? strlen(mapped) : 0;
    unauthenticated_peer_evict(listener, address);
    peer->listener = listener;
    (void)mu_text_format(peer->address, sizeof(peer->address), "%s", address);
    TAILQ_INSERT_TAIL(&listener->peers, peer, entry);
    peer->stream = mu_tls_stream_new(&(struct mu_tls_stream_config){
        .loop = listener->config.loop, .handler = &handler, .user = peer, .fd = fd});
    if (!peer->stream) {
        peer_free(peer);
    }
}

static void
on_accept_resume(void *user)
{
    struct mu_remoted_listener *listener = user;

    (void)!mu_loop_fd_modify(listener->config.loop, listener->fd, POLLIN);
}

static void
on_acceptable(void *user, int listening_fd, int events)
{
    struct mu_remoted_listener *listener = user;

    (void)events;
    for (unsigned i = 0; i < ACCEPTS_PER_TURN; i++) {
        struct sockaddr_storage from;
        socklen_t size = sizeof(from);
        char address[ADDRESS_SIZE] = "an unknown address";
        int fd =
            accept4(listening_fd, (struct sockaddr *)&from, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)) {
            (void)!mu_loop_fd_modify(listener->config.loop, listening_fd, 0);
            mu_loop_timer_arm(&listener->pause, mu_instant_after(mu_clock_now(), PAUSE_MS));
        }
        if (fd < 0) {
            return;
        }
        (void)getnameinfo((struct sockaddr *)&from, size, address, sizeof(address), NULL, 0,
                          NI_NUMERICHOST);
        peer_add(listener, fd, address);
    }
}

/* Returns a listening socket, or a negative errno. */
static int
socket_open(const char *address, uint16_t port)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    char service[sizeof("65535")];
    int fd;

    (void)mu_text_format(service, sizeof(service), "%u", (unsigned)port);
    if (getaddrinfo(address, service, &hints, &found)) {
        return -EADDRNOTAVAIL;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    fd = fd < 0 ? -errno : fd;
    if (fd >= 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    }
    if (fd >= 0 && (bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, BACKLOG) < 0)) {
        int error = -errno;

        (void)close(fd);
        fd = error;
    }
    freeaddrinfo(found);
    return fd;
}

int
mu_remoted_listener_new(const struct mu_remoted_listener_config *config,
                        struct mu_remoted_listener **ret_listener, struct mu_errbuf *err)
{
    struct mu_remoted_listener *listener = calloc(1, sizeof(*listener));
    int fd = socket_open(*config->address ? config->address : "::", config->port);
    int error;

    mu_assert(listener);
    if (fd < 0 && fd != -EADDRINUSE && !*config->address) {
        fd = socket_open("0.0.0.0", config->port);
    }
    listener->config = *config;
    listener->fd = fd;
    TAILQ_INIT(&listener->peers);
    mu_loop_timer_init(&listener->pause, config->loop, on_accept_resume, listener);
    mu_loop_timer_init(&listener->warning_timer, config->loop, on_refusal_log_timer, listener);
    error = fd < 0 ? fd : mu_loop_fd_add(config->loop, fd, POLLIN, on_acceptable, listener);
    if (error) {
        mu_errbuf_set(err, "cannot listen on %s%sport %u: %s; %s", config->address,
                      *config->address ? " " : "", (unsigned)config->port, strerror(-error),
                      error == -EADDRINUSE ? "stop pacemaker_remote.service, or set remote_port "
                                             "in muster.conf"
                                           : "check remote_address in muster.conf");
        mu_remoted_listener_free(listener);
        return error;
    }
    *ret_listener = listener;
    return 0;
}

void
mu_remoted_listener_free(struct mu_remoted_listener *listener)
{
    if (!listener) {
        return;
    }
    for (struct peer *peer = TAILQ_FIRST(&listener->peers), *next; peer; peer = next) {
        next = TAILQ_NEXT(peer, entry);
        peer_free(peer);
    }
    mu_loop_timer_disarm(&listener->pause);
    mu_loop_timer_disarm(&listener->warning_timer);
    if (listener->fd >= 0) {
        mu_loop_fd_remove(listener->config.loop, listener->fd);
        (void)close(listener->fd);
    }
    free(listener);
}

static struct peer *
peer_find(const struct mu_remoted_listener *listener, uint64_t id)
{
    struct peer *peer;

    TAILQ_FOREACH(peer, &listener->peers, entry) {
        if (peer->id == id && id != 0) {
            return peer;
        }
    }
    return NULL;
}

void
mu_remoted_listener_send(struct mu_remoted_listener *listener, const struct mu_remote_link *link)
{
    const struct peer *peer = peer_find(listener, link->id);

    if (peer) {
        mu_tls_stream_send(peer->stream, link->bytes);
    }
}

void
mu_remoted_listener_close_peer(struct mu_remoted_listener *listener, uint64_t id)
{
    struct peer *peer = peer_find(listener, id);

    if (peer) {
        peer_free(peer);
    }
}
