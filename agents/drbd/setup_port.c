/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/setup_port.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/clock.h"

enum { PROBE_MS = 20000, PAUSE_MS = 200, CONNECT_S = 3 };

/* Returns a listening or a connected socket, or a negative errno. */
static int
socket_open(const char *host, int port, bool listens)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    const struct timeval limit = {.tv_sec = CONNECT_S};
    struct addrinfo *info;
    char service[16];
    int result;
    int fd;

    (void)mu_text_format(service, sizeof(service), "%d", port);
    if (!host || getaddrinfo(host, service, &hints, &info) != 0) {
        return -EINVAL;
    }
    fd = socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    result = fd < 0 ? -errno : fd;
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) < 0 ||
                    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) < 0 ||
                    (listens ? bind(fd, info->ai_addr, info->ai_addrlen) < 0 || listen(fd, 4) < 0
                             : connect(fd, info->ai_addr, info->ai_addrlen) < 0))) {
        result = errno == EINPROGRESS ? -ETIMEDOUT : -errno;
        (void)close(fd);
    }
    freeaddrinfo(info);
    return result;
}

bool
mu_drbd_port_is_free(const char *host, int port)
{
    const int fd = socket_open(host, port, true);

    if (fd >= 0) {
        (void)close(fd);
    }
    return fd != -EADDRINUSE;
}

bool
mu_drbd_port_probe(const char *host, const char *peer, int port, struct mu_errbuf *err)
{
    const struct mu_instant deadline = mu_instant_after(mu_clock_now(), PROBE_MS);
    struct pollfd listener = {.fd = socket_open(host, port, true), .events = POLLIN};
    int fd;

    if (listener.fd < 0) {
        mu_errbuf_set(err, "cannot listen on TCP port %d of %s: %s", port, host,
                      strerror(-listener.fd));
        return false;
    }
    while ((fd = socket_open(peer, port, false)) < 0 && mu_clock_now().ms < deadline.ms) {
        (void)poll(NULL, 0, PAUSE_MS);
    }
    /* Closing the listener would reset a connection that has not been accepted. */
    if (poll(&listener, 1, fd < 0 ? 0 : PROBE_MS) > 0) {
        const int accepted = accept4(listener.fd, NULL, NULL, SOCK_CLOEXEC);

        if (accepted >= 0) {
            (void)close(accepted);
        }
    }
    (void)close(listener.fd);
    if (fd < 0) {
        mu_errbuf_set(
            err,
            "cannot connect to TCP port %d of %s: %s; open that port in the firewall (firewalld: the service muster-drbd)",
            port, peer, strerror(-fd));
        return false;
    }
    (void)close(fd);
    return true;
}
