/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/udp.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum {
    /* Datagrams that wait for the ARP reply of a dead node count against the send buffer, and
     * must not crowd out those to the other nodes. */
    BUFFER_SIZE = 4 << 20,
    PRIORITY_INTERACTIVE = 6, /* As Corosync. */
    IPV4_OFFSET = 12,
};

static const uint8_t IPV4_PREFIX[IPV4_OFFSET] = {[10] = 0xff, [11] = 0xff};

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static bool
option_set(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

int
mu_guardd_udp_open(struct mu_guardd_udp *udp, uint16_t port)
{
    const int type = SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
    union address address = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};
    int fd = socket(AF_INET6, type, 0);
    bool has_ipv6 = fd >= 0;

    if (has_ipv6) {
        (void)option_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
        (void)option_set(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
    } else {
        address.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port)};
        fd = socket(AF_INET, type, 0);
        if (fd < 0) {
            return -errno;
        }
        (void)option_set(fd, IPPROTO_IP, IP_PKTINFO, 1);
    }
    if (bind(fd, &address.any, sizeof(address)) < 0) {
        int error = -errno;

        (void)close(fd);
        return error;
    }
    if (!option_set(fd, SOL_SOCKET, SO_SNDBUFFORCE, BUFFER_SIZE)) {
        (void)option_set(fd, SOL_SOCKET, SO_SNDBUF, BUFFER_SIZE);
    }
    (void)option_set(fd, SOL_SOCKET, SO_PRIORITY, PRIORITY_INTERACTIVE);
    mu_guardd_udp_close(udp);
    udp->fd = fd;
    udp->has_ipv6 = has_ipv6;
    return 0;
}

void
mu_guardd_udp_close(struct mu_guardd_udp *udp)
{
    if (udp->fd >= 0) {
        (void)close(udp->fd);
    }
    udp->fd = -1;
}

/* Keeps the address that was asked, and leaves the interface to the routing table. */
static void
local_address_save(struct mu_guardd_udp *udp, const struct msghdr *message)
{
    size_t offset = udp->has_ipv6 ? offsetof(struct in6_pktinfo, ipi6_ifindex)
                                  : offsetof(struct in_pktinfo, ipi_ifindex);

    udp->local_size = message->msg_flags & MSG_CTRUNC ? 0 : message->msg_controllen;
    memset(udp->local + CMSG_LEN(0) + offset, 0, sizeof(int));
}

bool
mu_guardd_udp_receive(struct mu_guardd_udp *udp, struct mu_guard_datagram *ret_datagram)
{
    union address from = {0};
    struct iovec part = {udp->bytes, sizeof(udp->bytes)};
    struct msghdr message = {.msg_name = &from,
                             .msg_namelen = sizeof(from),
                             .msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = udp->local,
                             .msg_controllen = sizeof(udp->local)};
    ssize_t size = udp->fd >= 0 ? recvmsg(udp->fd, &message, 0) : -1;

    if (size < 0) {
        return false;
    }
    if (udp->has_ipv6) {
        memcpy(udp->peer.ip, &from.v6.sin6_addr, sizeof(udp->peer.ip));
        udp->peer.port = ntohs(from.v6.sin6_port);
        udp->peer_scope = from.v6.sin6_scope_id;
    } else {
        memcpy(udp->peer.ip, IPV4_PREFIX, IPV4_OFFSET);
        memcpy(udp->peer.ip + IPV4_OFFSET, &from.v4.sin_addr, sizeof(from.v4.sin_addr));
        udp->peer.port = ntohs(from.v4.sin_port);
    }
    local_address_save(udp, &message);
    *ret_datagram = (struct mu_guard_datagram){{udp->bytes, (size_t)size}, udp->peer};
    return true;
}

void
mu_guardd_udp_send(struct mu_guardd_udp *udp, const struct mu_guard_datagram *datagram,
                   bool is_answer)
{
    const struct mu_guard_address *peer = &datagram->peer;
    union address to = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(peer->port)}};
    /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
    struct iovec part = {(void *)(uintptr_t)datagram->bytes.data, datagram->bytes.size};
    struct msghdr message = {
        .msg_name = &to, .msg_namelen = sizeof(to), .msg_iov = &part, .msg_iovlen = 1};

    if (udp->fd < 0 || (!udp->has_ipv6 && memcmp(peer->ip, IPV4_PREFIX, IPV4_OFFSET) != 0)) {
        return;
    }
    is_answer = is_answer && peer->port == udp->peer.port &&
                memcmp(peer->ip, udp->peer.ip, sizeof(peer->ip)) == 0;
    if (udp->has_ipv6) {
        memcpy(&to.v6.sin6_addr, peer->ip, sizeof(peer->ip));
        to.v6.sin6_scope_id = is_answer ? udp->peer_scope : 0;
    } else {
        to.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(peer->port)};
        memcpy(&to.v4.sin_addr, peer->ip + IPV4_OFFSET, sizeof(to.v4.sin_addr));
    }
    if (is_answer) {
        message.msg_control = udp->local;
        message.msg_controllen = udp->local_size;
    }
    (void)sendmsg(udp->fd, &message, MSG_NOSIGNAL);
}
