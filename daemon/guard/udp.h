/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_UDP_H
#define MU_DAEMON_GUARD_UDP_H

/* UDP: the guard's socket, for IPv4 and IPv6 on all addresses. Nothing here blocks.
 *
 * An answer leaves from the address that was asked, or a stateful firewall would drop it. */

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/attr.h"
#include "guard/guard.h"

enum { MU_GUARDD_DATAGRAM_SIZE_MAX = 4096 };

struct mu_guardd_udp {
    int fd; /* -1: it is closed. */
    bool has_ipv6;

    /* The newest datagram. */
    struct mu_guard_address peer;
    uint32_t peer_scope;
    size_t local_size;
    alignas(struct cmsghdr) char local[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    unsigned char bytes[MU_GUARDD_DATAGRAM_SIZE_MAX];
};

/* Binds 'port', or any port for 0, in place of an open socket. Returns 0, or a negative errno
 * and changes nothing. */
MU_NODISCARD int mu_guardd_udp_open(struct mu_guardd_udp *udp, uint16_t port);

void mu_guardd_udp_close(struct mu_guardd_udp *udp);

/* Returns false if no datagram waits. Its bytes are borrowed until the next call. */
bool mu_guardd_udp_receive(struct mu_guardd_udp *udp, struct mu_guard_datagram *ret_datagram);

/* 'is_answer': 'datagram' might answer the newest one. A failure counts as a loss. */
void mu_guardd_udp_send(struct mu_guardd_udp *udp, const struct mu_guard_datagram *datagram,
                        bool is_answer);

#endif /* MU_DAEMON_GUARD_UDP_H */
