/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_NEIGHBOR_H
#define MU_SYS_NEIGHBOR_H

/* Neighbor: asks which host on an Ethernet has an address, and announces an address. It uses ARP
 * for IPv4 (RFC 826, RFC 5227) and neighbor discovery for IPv6 (RFC 4861), and needs CAP_NET_RAW.
 *
 * Only functions with a time limit wait. But the kernel takes some 10 ms to close the last
 * descriptor of a packet socket, so an event loop keeps it open between probes. Functions that
 * return int return 0 or a negative errno. */

#include "sys/netlink.h"

struct mu_neighbor {
    int fd; /* -1 if closed. */
    uint32_t link;
    uint8_t mac[MU_NETLINK_MAC_SIZE]; /* Of the local interface. */
    struct mu_ip ip;
};

/* -EOPNOTSUPP: 'link' is no Ethernet, or does not use ARP. */
MU_NODISCARD int mu_neighbor_open(struct mu_neighbor *neighbor, const struct mu_netlink_link *link,
                                  const struct mu_ip *ip);
void mu_neighbor_close(struct mu_neighbor *neighbor);

/* Sends one probe for duplicates. It claims the address: a host that is just configuring it gives
 * it up (RFC 4862, 5.4.3), so a probe is not for periodic checks (RFC 5227, 2.1). */
int mu_neighbor_probe(const struct mu_neighbor *neighbor);

/* Returns a source address for a node that has none. The kernel need not have it, because the
 * answer comes to our MAC address. Some IPv4 hosts ignore a source outside their subnet. */
struct mu_ip mu_neighbor_make_link_local(const struct mu_neighbor *neighbor);

/* Sends one ordinary request. If 'source' is null, IPv6 uses a link-local address, and IPv4 can
 * only send a probe. */
int mu_neighbor_request(const struct mu_neighbor *neighbor, const struct mu_ip *source);

/* Sends one gratuitous ARP request or unsolicited neighbor advertisement. IPv6 hosts delete their
 * routes through the address unless 'is_router' is set. */
int mu_neighbor_announce(const struct mu_neighbor *neighbor, bool is_router);

enum mu_neighbor_packet {
    MU_NEIGHBOR_NONE,
    MU_NEIGHBOR_PROBE,             /* Another interface probes the IPv4 address. */
    MU_NEIGHBOR_PROBE_ANSWER,      /* Its holder answers an IPv4 probe. */
    MU_NEIGHBOR_LINK_LOCAL_ANSWER, /* Its holder answers our link-local IPv4 address. */
    MU_NEIGHBOR_CLAIM,             /* Any other packet of its holder. */
};

/* Reads the next packet about the address. 'ret_mac' is as for mu_neighbor_receive(). */
enum mu_neighbor_packet mu_neighbor_read(const struct mu_neighbor *neighbor, uint8_t *ret_mac);

/* Reads the next packet in which another interface claims the address. Returns false if none is
 * pending. 'ret_mac' is optional, and has MU_NETLINK_MAC_SIZE bytes. */
bool mu_neighbor_receive(const struct mu_neighbor *neighbor, uint8_t *ret_mac);

/* As mu_neighbor_receive(), but waits until 'deadline_us' of mu_clock_monotonic_us(). */
bool mu_neighbor_await(const struct mu_neighbor *neighbor, int64_t deadline_us, uint8_t *ret_mac);

/* Returns whether the host 'mac' itself answers for the address, and not only a switch from its
 * cache (RFC 9161). It takes up to twice 'wait_ms'. */
bool mu_neighbor_confirm(const struct mu_neighbor *neighbor, const uint8_t *mac, int wait_ms);

#endif /* MU_SYS_NEIGHBOR_H */
