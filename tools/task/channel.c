/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/task/channel.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/clock.h"

enum {
    LENGTH_SIZE = 4,
    RECORD_SIZE = 16 << 10, /* The largest of TLS, so that GnuTLS never keeps a remainder. */
    ADDRESSES_MAX = 2 * MU_TASK_HOSTS_MAX,
    CONNECT_MS = 10000,
    KEEPALIVE_S = 15,
    KEEPALIVE_PROBES = 8,
};

struct mu_task_channel {
    struct mu_tls *tls;
    size_t start; /* Of the bytes in 'input' that are not returned yet. */
    size_t end;
    unsigned char input[LENGTH_SIZE + MU_TASK_FRAME_SIZE + RECORD_SIZE];
};

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

struct addresses {
    union address items[ADDRESSES_MAX];
    unsigned count;
};

/* Returns the size of the address. */
static socklen_t
address_set_port(union address *address, uint64_t index)
{
    const uint16_t port = htons((uint16_t)(MU_TASK_PORT_FIRST + index % MU_TASK_PORTS_COUNT));

    if (address->any.sa_family == AF_INET6) {
        address->v6.sin6_port = port;
        return sizeof(address->v6);
    }
    address->v4.sin_port = port;
    return sizeof(address->v4);
}

static void
option_set(int fd, int level, int name, int value)
{
    (void)setsockopt(fd, level, name, &value, sizeof(value));
}

static int
port_listen(sa_family_t family, uint64_t index)
{
    union address address = {.v6.sin6_family = family};
    const socklen_t size = address_set_port(&address, index);
    const int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int error;

    if (fd < 0) {
        return -errno;
    }
    option_set(fd, SOL_SOCKET, SO_REUSEADDR, 1);
    option_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (bind(fd, &address.any, size) == 0 && listen(fd, SOMAXCONN) == 0) {
        return fd;
    }
    error = -errno;
    (void)close(fd);
    return error;
}

int
mu_task_listen(struct mu_task_ports ports, unsigned *ret_index)
{
    int fd = -EADDRINUSE;

    for (unsigned i = 0; fd == -EADDRINUSE && i < ports.count; i++) {
        *ret_index = (unsigned)((ports.start + i) % MU_TASK_PORTS_COUNT);
        fd = port_listen(AF_INET6, *ret_index);
        if (fd < 0 && fd != -EADDRINUSE) {
            fd = port_listen(AF_INET, *ret_index);
        }
    }
    return fd;
}

/* Takes ownership of 'fd'. */
static int
channel_open(int fd, const struct mu_tls_key *key, enum mu_tls_role role,
             struct mu_task_channel **ret_channel)
{
    struct mu_tls *tls;
    int error;

    (void)fcntl(fd, F_SETFL, 0);
    option_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    option_set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    option_set(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S);
    option_set(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_S);
    option_set(fd, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES);
    error = mu_tls_open(fd, key, role, &tls);
    if (error < 0) {
        return error;
    }
    /* Only the part of the buffer that is used takes memory. */
    *ret_channel = malloc(sizeof(**ret_channel));
    if (!*ret_channel) {
        mu_tls_free(tls);
        return -ENOMEM;
    }
    (*ret_channel)->tls = tls;
    (*ret_channel)->start = 0;
    (*ret_channel)->end = 0;
    return 0;
}

static void
addresses_add(struct addresses *addresses, const char *host)
{
    struct addrinfo *found = NULL;

    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0) {
        return;
    }
    for (const struct addrinfo *one = found; one; one = one->ai_next) {
        if (addresses->count < ADDRESSES_MAX && one->ai_addrlen <= sizeof(union address)) {
            memcpy(&addresses->items[addresses->count++], one->ai_addr, one->ai_addrlen);
        }
    }
    freeaddrinfo(found);
}

/* A peer that has answered says more about the cause than one that was not found. */
static int
error_choose(int old, int error)
{
    return old == -EPIPE || old == -EPROTONOSUPPORT ||
                   (old == -ECONNREFUSED && error != -EPIPE && error != -EPROTONOSUPPORT)
               ? old
               : error;
}

static int
connect_start(union address address, uint64_t index)
{
    const socklen_t size = address_set_port(&address, index);
    const int fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int error;

    if (fd >= 0 && (connect(fd, &address.any, size) == 0 || errno == EINPROGRESS)) {
        return fd;
    }
    error = -errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    return error;
}

/* Takes ownership of 'fd'. */
static int
connect_finish(int fd, const struct mu_tls_key *key, struct mu_task_channel **ret_channel)
{
    int error = 0;

    (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)});
    if (error != 0) {
        (void)close(fd);
        return -error;
    }
    error = channel_open(fd, key, MU_TLS_CLIENT, ret_channel);
    return error == -EACCES ? -ECONNREFUSED : error; /* The port belongs to another job. */
}

/* Tries all addresses at once, because a machine often has some that this one cannot reach. */
static int
port_connect(const struct addresses *addresses, uint64_t index, const struct mu_tls_key *key,
             struct mu_task_channel **ret_channel)
{
    const int64_t deadline_ms = mu_clock_now().ms + CONNECT_MS;
    struct pollfd fds[ADDRESSES_MAX];
    unsigned pending = 0;
    int error = -ETIMEDOUT;

    for (unsigned i = 0; i < addresses->count; i++) {
        fds[i] =
            (struct pollfd){.fd = connect_start(addresses->items[i], index), .events = POLLOUT};
        pending += fds[i].fd >= 0;
        error = fds[i].fd < 0 ? error_choose(error, fds[i].fd) : error;
    }
    while (error != 0 && pending > 0) {
        const int64_t left_ms = deadline_ms - mu_clock_now().ms;

        if (poll(fds, addresses->count, left_ms > 0 ? (int)left_ms : 0) <= 0) {
            break;
        }
        for (unsigned i = 0; error != 0 && i < addresses->count; i++) {
            if (fds[i].fd >= 0 && fds[i].revents) {
                const int result = connect_finish(fds[i].fd, key, ret_channel);

                error = result == 0 ? 0 : error_choose(error, result);
                fds[i].fd = -1;
                pending--;
            }
        }
    }
    for (unsigned i = 0; i < addresses->count; i++) {
        if (fds[i].fd >= 0) {
            (void)close(fds[i].fd);
        }
    }
    return error;
}

int
mu_task_channel_connect(const char *const *hosts, struct mu_task_ports ports,
                        const struct mu_tls_key *key, struct mu_task_channel **ret_channel)
{
    struct addresses addresses = {0};
    int error = -ECONNREFUSED;

    for (; *hosts; hosts++) {
        addresses_add(&addresses, *hosts);
    }
    if (addresses.count == 0) {
        return -EDESTADDRREQ;
    }
    for (unsigned i = 0; (error == -ECONNREFUSED || error == -EPIPE) && i < ports.count; i++) {
        error = port_connect(&addresses, ports.start + i, key, ret_channel);
    }
    return error;
}

const char *
mu_task_channel_describe_error(int error)
{
    if (error == -EDESTADDRREQ) {
        return "its name does not resolve; add it to DNS or /etc/hosts";
    }
    if (error == -EPROTONOSUPPORT) {
        return "no common cipher; " MU_TLS_POLICY_REMEDY;
    }
    return error == -ECONNREFUSED
               ? "nothing listens there, or a firewall rejects TCP ports 28300-28427"
               : "no answer; check that the firewall allows TCP ports 28300-28427";
}

struct mu_task_channel *
mu_task_channel_accept(int fd, const struct mu_tls_key *key)
{
    struct mu_task_channel *channel = NULL;

    return channel_open(fd, key, MU_TLS_SERVER, &channel) == 0 ? channel : NULL;
}

int
mu_task_channel_get_fd(const struct mu_task_channel *channel)
{
    return mu_tls_get_fd(channel->tls);
}

/* Returns the size of the next frame, or 0 while it is unknown. */
static size_t
next_frame_size(const struct mu_task_channel *channel)
{
    uint32_t size = 0;

    if (channel->end - channel->start >= LENGTH_SIZE) {
        memcpy(&size, channel->input + channel->start, LENGTH_SIZE);
    }
    return be32toh(size);
}

bool
mu_task_channel_has_frame(const struct mu_task_channel *channel)
{
    const size_t buffered = channel->end - channel->start;

    return buffered >= LENGTH_SIZE && buffered - LENGTH_SIZE >= next_frame_size(channel);
}

bool
mu_task_channel_send(struct mu_task_channel *channel, const struct mu_task_frame *frame)
{
    static unsigned char buffer[LENGTH_SIZE + MU_TASK_FRAME_SIZE];
    const size_t size = mu_task_frame_encode(frame, buffer + LENGTH_SIZE).size;
    const uint32_t length = htobe32((uint32_t)size);

    memcpy(buffer, &length, LENGTH_SIZE);
    return mu_tls_send(channel->tls, buffer, LENGTH_SIZE + size) == 0;
}

bool
mu_task_channel_receive(struct mu_task_channel *channel, struct mu_task_frame *ret_frame)
{
    struct mu_span bytes;

    if (!mu_task_channel_has_frame(channel)) {
        memmove(channel->input, channel->input + channel->start, channel->end - channel->start);
        channel->end -= channel->start;
        channel->start = 0;
    }
    while (!mu_task_channel_has_frame(channel)) {
        const ssize_t count =
            next_frame_size(channel) <= MU_TASK_FRAME_SIZE
                ? mu_tls_read(channel->tls, channel->input + channel->end, RECORD_SIZE)
                : -EPROTO;

        if (count <= 0 && count != -EAGAIN) {
            return false;
        }
        channel->end += count > 0 ? (size_t)count : 0;
    }
    bytes =
        (struct mu_span){channel->input + channel->start + LENGTH_SIZE, next_frame_size(channel)};
    channel->start += LENGTH_SIZE + bytes.size;
    return mu_task_frame_decode(bytes, ret_frame);
}

void
mu_task_channel_free(struct mu_task_channel *channel)
{
    if (channel) {
        mu_tls_free(channel->tls);
        free(channel);
    }
}
