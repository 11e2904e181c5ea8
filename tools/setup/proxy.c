/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/proxy.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/privilege.h"
#include "sys/spawn.h"

struct session {
    const struct mu_setup_proxy *proxy;
    struct mu_setup_stream peer;
    struct mu_setup_stream parent;
    bool is_restricted;
};

static enum mu_tls_fault
key_find(void *user, const char *identity, struct mu_tls_key *ret_key)
{
    struct session *session = user;

    /* A client can offer several identities, so a later one must not lift the restriction. */
    session->is_restricted |= strcmp(identity, MU_TLS_RESTRICTED_IDENTITY) == 0;
    *ret_key = session->is_restricted ? *session->proxy->restricted_key : *session->proxy->key;
    return MU_TLS_FAULT_NONE;
}

/* Returns as mu_tls_open() does. Afterwards the socket does not block. */
static int
handshake_run(struct session *session)
{
    const struct mu_setup_proxy *proxy = session->proxy;
    struct mu_setup_stream *peer = &session->peer;
    int64_t end_ms = mu_clock_now().ms + MU_SETUP_STALL_MS;
    int error =
        proxy->restricted_key ? 0 : mu_tls_open(peer->fd, proxy->key, proxy->role, &peer->tls);
    enum mu_tls_fault fault;
    int event;

    if (!error && fcntl(peer->fd, F_SETFL, O_NONBLOCK) < 0) {
        return -errno;
    }
    if (!proxy->restricted_key) {
        return error;
    }
    peer->tls =
        mu_tls_new(&(struct mu_tls_config){.fd = peer->fd, .find_key = key_find, .user = session});
    if (!peer->tls) {
        return -ENOMEM;
    }
    do {
        event = mu_tls_handshake(peer->tls, &fault);
    } while (event && mu_setup_stream_wait(peer, event, end_ms));
    if (fault == MU_TLS_FAULT_WRONG_KEY) {
        return -EACCES;
    }
    return event || fault ? -EPIPE : 0;
}

/* Forwards the messages that have arrived. Returns false if either stream has ended. */
static bool
messages_forward(struct mu_setup_stream *from, struct mu_setup_stream *to)
{
    int error;

    do {
        json_t *message;

        error = mu_setup_stream_receive(from, 0, &message);
        error = error ? error : mu_setup_stream_send(to, message);
    } while (!error);
    return error == -ETIMEDOUT;
}

static void
proxy_run(const struct mu_setup_proxy *proxy)
{
    struct session session = {.proxy = proxy, .peer.fd = STDIN_FILENO, .parent.fd = STDOUT_FILENO};
    struct pollfd ready[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                             {.fd = STDOUT_FILENO, .events = POLLIN}};
    int error = mu_privilege_drop(NULL);

    error = error ? error : handshake_run(&session);
    (void)mu_setup_stream_send(&session.parent, json_pack("{s:i, s:b}", "error", error,
                                                          "restricted", session.is_restricted));
    if (error) {
        return;
    }
    /* The parent has the deadlines, and its stream ends when it exits. */
    while (messages_forward(&session.parent, &session.peer) &&
           messages_forward(&session.peer, &session.parent)) {
        (void)poll(ready, 2, -1);
    }
    /* An end that no longer reads might have sent its reason first. */
    (void)messages_forward(&session.parent, &session.peer);
    (void)messages_forward(&session.peer, &session.parent);
    mu_setup_stream_close(&session.peer);
}

pid_t
mu_setup_proxy_start(const struct mu_setup_proxy *proxy, struct mu_setup_stream *ret_stream)
{
    /* In a session of its own, it has no terminal, and Ctrl-C leaves the parent its connection. */
    struct mu_spawn_worker worker = {.name = "muster-join-tls",
                                     .options = {.resets_signals = true,
                                                 .group = MU_SPAWN_NEW_SESSION,
                                                 .stdin_fd = proxy->fd,
                                                 .stderr_fd = MU_SPAWN_NULL,
                                                 .closes_fds = true,
                                                 .directory = "/"}};
    int ends[2];
    pid_t pid;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0) {
        pid = -errno;
        (void)close(proxy->fd);
        return pid;
    }
    worker.options.stdout_fd = ends[1];
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        proxy_run(proxy);
        _exit(0);
    }
    (void)close(proxy->fd);
    (void)close(ends[1]);
    if (pid < 0) {
        (void)close(ends[0]);
    } else {
        *ret_stream = (struct mu_setup_stream){.fd = ends[0]};
    }
    return pid;
}
