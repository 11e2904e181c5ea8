/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/neighbor.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "sys/clock.h"

enum { RECEIVE_MAX = 256, HOP_LIMIT = 255, PROBES_COUNT = 3 };

/* A solicitation or an advertisement. */
struct discovery {
    struct ip6_hdr ip;
    struct icmp6_hdr icmp;
    uint8_t target[MU_IP_V6_SIZE];
    struct nd_opt_hdr option;
    uint8_t mac[ETH_ALEN];
};

static bool
is_ipv4(const struct mu_neighbor *neighbor)
{
    return neighbor->ip.size == MU_IP_V4_SIZE;
}

static struct sockaddr_ll
endpoint_make(const struct mu_neighbor *neighbor)
{
    return (struct sockaddr_ll){
        .sll_family = AF_PACKET,
        .sll_protocol = htons(is_ipv4(neighbor) ? ETH_P_ARP : ETH_P_IPV6),
        .sll_ifindex = (int)neighbor->link,
        .sll_halen = ETH_ALEN,
        .sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
    };
}

/* Keeps the traffic of the services away from the socket. 'tail' is the end of the address. */
static int
filter_attach(const struct mu_neighbor *neighbor, uint32_t tail)
{
    struct sock_filter arp[] = {
        BPF_STMT(BPF_LD | BPF_ABS, offsetof(struct ether_arp, arp_spa)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, 0, 0, 1),
        BPF_STMT(BPF_LD | BPF_ABS, offsetof(struct ether_arp, arp_tpa)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, tail, 0, 1),
        BPF_STMT(BPF_RET, sizeof(struct ether_arp)),
        BPF_STMT(BPF_RET, 0),
    };
    struct sock_filter discovery[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct discovery, ip.ip6_nxt)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMPV6 << 8 | HOP_LIMIT, 0, 5),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, offsetof(struct discovery, icmp.icmp6_type)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ND_NEIGHBOR_ADVERT, 0, 3),
        BPF_STMT(BPF_LD | BPF_ABS, offsetof(struct discovery, option) - sizeof(tail)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, tail, 0, 1),
        BPF_STMT(BPF_RET, sizeof(struct discovery)),
        BPF_STMT(BPF_RET, 0),
    };
    const struct sock_fprog program = is_ipv4(neighbor)
                                          ? (struct sock_fprog){MU_COUNT(arp), arp}
                                          : (struct sock_fprog){MU_COUNT(discovery), discovery};

    return setsockopt(neighbor->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

int
mu_neighbor_open(struct mu_neighbor *neighbor, const struct mu_netlink_link *link,
                 const struct mu_ip *ip)
{
    struct sockaddr_ll local;
    uint32_t tail;

    *neighbor = (struct mu_neighbor){.fd = -1, .link = link->index, .ip = *ip};
    if (!link->is_ethernet || !link->uses_arp || ip->size < sizeof(tail)) {
        return -EOPNOTSUPP;
    }
    memcpy(neighbor->mac, link->mac, ETH_ALEN);
    memcpy(&tail, ip->bytes + ip->size - sizeof(tail), sizeof(tail));
    local = endpoint_make(neighbor);
    /* With protocol 0, nothing arrives before the filter is set, and bind() does not sleep. */
    neighbor->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (neighbor->fd < 0 || filter_attach(neighbor, ntohl(tail)) < 0 ||
        bind(neighbor->fd, (const struct sockaddr *)&local, sizeof(local)) < 0) {
        int error = errno;

        mu_neighbor_close(neighbor);
        return -error;
    }
    return 0;
}

void
mu_neighbor_close(struct mu_neighbor *neighbor)
{
    if (neighbor->fd >= 0) {
        (void)close(neighbor->fd);
    }
    neighbor->fd = -1;
}

static int
packet_send(int fd, const struct sockaddr_ll *to, const void *packet, size_t size)
{
    return sendto(fd, packet, size, 0, (const struct sockaddr *)to, sizeof(*to)) < 0 ? -errno : 0;
}

static int
arp_send(const struct mu_neighbor *neighbor, const struct mu_ip *source, const uint8_t *mac)
{
    struct sockaddr_ll to = endpoint_make(neighbor);
    struct ether_arp packet = {
        .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, MU_IP_V4_SIZE,
                   htons(ARPOP_REQUEST)},
    };

    memcpy(packet.arp_sha, neighbor->mac, ETH_ALEN);
    memcpy(packet.arp_tpa, neighbor->ip.bytes, MU_IP_V4_SIZE);
    if (source) {
        memcpy(packet.arp_spa, source->bytes, MU_IP_V4_SIZE);
    }
    if (mac) {
        memcpy(to.sll_addr, mac, ETH_ALEN);
    }
    return packet_send(neighbor->fd, &to, &packet, sizeof(packet));
}

/* RFC 4443, 2.3. The addresses of the pseudo-header directly precede the message. */
static uint16_t
checksum_compute(const struct discovery *packet, size_t size)
{
    uint16_t words[sizeof(*packet) / 2];
    uint32_t sum = (uint32_t)packet->ip.ip6_plen + htons(IPPROTO_ICMPV6);

    memcpy(words, packet, sizeof(words));
    for (size_t i = offsetof(struct discovery, ip.ip6_src) / 2; i < size / 2; i++) {
        sum += words[i];
    }
    while (sum > UINT16_MAX) {
        sum = (sum & UINT16_MAX) + (sum >> 16);
    }
    return (uint16_t)~sum;
}

/* Completes a packet that has its types and a multicast destination. */
static int
discovery_send(const struct mu_neighbor *neighbor, struct discovery *packet,
               const struct mu_ip *source, const uint8_t *mac)
{
    size_t size = source ? sizeof(*packet) : offsetof(struct discovery, option);
    struct sockaddr_ll to = endpoint_make(neighbor);

    packet->ip.ip6_flow = htonl(6U << 28);
    packet->ip.ip6_plen = htons((uint16_t)(size - sizeof(packet->ip)));
    packet->ip.ip6_nxt = IPPROTO_ICMPV6;
    packet->ip.ip6_hlim = HOP_LIMIT;
    if (source) {
        memcpy(&packet->ip.ip6_src, source->bytes, MU_IP_V6_SIZE);
    }
    memcpy(packet->target, neighbor->ip.bytes, MU_IP_V6_SIZE);
    packet->option.nd_opt_len = 1;
    memcpy(packet->mac, neighbor->mac, ETH_ALEN);
    packet->icmp.icmp6_cksum = checksum_compute(packet, size);
    memset(to.sll_addr, 0x33, 2); /* RFC 2464, 7. */
    memcpy(to.sll_addr + 2, packet->ip.ip6_dst.s6_addr + 12, 4);
    if (mac) {
        memcpy(to.sll_addr, mac, ETH_ALEN);
    }
    return packet_send(neighbor->fd, &to, packet, size);
}

/* Unless 'mac' is null, only that host gets the frame. For IPv6, RFC 6085 allows this. */
static int
request_send(const struct mu_neighbor *neighbor, const struct mu_ip *source, const uint8_t *mac)
{
    const uint8_t *ip = neighbor->ip.bytes;
    struct discovery packet = {
        /* The solicited-node group. */
        .ip.ip6_dst.s6_addr = {0xff, 0x02, [11] = 0x01, 0xff, ip[13], ip[14], ip[15]},
        .icmp.icmp6_type = ND_NEIGHBOR_SOLICIT,
        .option.nd_opt_type = ND_OPT_SOURCE_LINKADDR,
    };

    return is_ipv4(neighbor) ? arp_send(neighbor, source, mac)
                             : discovery_send(neighbor, &packet, source, mac);
}

int
mu_neighbor_probe(const struct mu_neighbor *neighbor)
{
    return request_send(neighbor, NULL, NULL);
}

/* No host selects an address in 169.254.255.0/24 (RFC 3927, 2.1). For IPv6, see RFC 2464, 5. */
struct mu_ip
mu_neighbor_make_link_local(const struct mu_neighbor *neighbor)
{
    const uint8_t *mac = neighbor->mac;

    if (is_ipv4(neighbor)) {
        return (struct mu_ip){MU_IP_V4_SIZE, {169, 254, 255, (uint8_t)(1 + mac[5] % 254)}};
    }
    return (struct mu_ip){MU_IP_V6_SIZE,
                          {0xfe, 0x80, [8] = (uint8_t)(mac[0] ^ 2U), mac[1], mac[2], 0xff, 0xfe,
                           mac[3], mac[4], mac[5]}};
}

int
mu_neighbor_request(const struct mu_neighbor *neighbor, const struct mu_ip *source)
{
    const struct mu_ip link_local = mu_neighbor_make_link_local(neighbor);

    return request_send(neighbor, source || is_ipv4(neighbor) ? source : &link_local, NULL);
}

int
mu_neighbor_announce(const struct mu_neighbor *neighbor, bool is_router)
{
    struct discovery packet = {
        .ip.ip6_dst.s6_addr = {0xff, 0x02, [15] = 0x01}, /* All nodes. */
        .icmp.icmp6_type = ND_NEIGHBOR_ADVERT,
        .icmp.icmp6_data32 = {ND_NA_FLAG_OVERRIDE | (is_router ? ND_NA_FLAG_ROUTER : 0U)},
        .option.nd_opt_type = ND_OPT_TARGET_LINKADDR,
    };

    return is_ipv4(neighbor) ? arp_send(neighbor, &neighbor->ip, NULL)
                             : discovery_send(neighbor, &packet, &neighbor->ip, NULL);
}

static enum mu_neighbor_packet
arp_classify(const struct mu_neighbor *neighbor, const struct ether_arp *arp)
{
    static const uint8_t unspecified[MU_IP_V4_SIZE] = {0};
    const struct mu_ip link_local = mu_neighbor_make_link_local(neighbor);

    if (memcmp(arp->arp_spa, unspecified, MU_IP_V4_SIZE) == 0) {
        return MU_NEIGHBOR_PROBE;
    }
    if (memcmp(arp->arp_tpa, unspecified, MU_IP_V4_SIZE) == 0) {
        return MU_NEIGHBOR_PROBE_ANSWER;
    }
    return memcmp(arp->arp_tpa, link_local.bytes, MU_IP_V4_SIZE) == 0
               ? MU_NEIGHBOR_LINK_LOCAL_ANSWER
               : MU_NEIGHBOR_CLAIM;
}

enum mu_neighbor_packet
mu_neighbor_read(const struct mu_neighbor *neighbor, uint8_t *ret_mac)
{
    for (int i = 0; i < RECEIVE_MAX; i++) {
        union {
            struct discovery discovery;
            struct ether_arp arp;
        } packet = {0};
        struct sockaddr_ll from = {0};
        socklen_t size = sizeof(from);
        const uint8_t *mac = is_ipv4(neighbor) ? packet.arp.arp_sha : from.sll_addr;

        if (recvfrom(neighbor->fd, &packet, sizeof(packet), 0, (struct sockaddr *)&from, &size) <
            0) {
            break;
        }
        /* Packets of the VLANs on this interface arrive here too. The filter has compared four
         * bytes of the address. */
        if (from.sll_ifindex == (int)neighbor->link && from.sll_pkttype != PACKET_OTHERHOST &&
            (is_ipv4(neighbor) ||
             memcmp(packet.discovery.target, neighbor->ip.bytes, MU_IP_V6_SIZE) == 0) &&
            memcmp(mac, neighbor->mac, ETH_ALEN) != 0) {
            if (ret_mac) {
                memcpy(ret_mac, mac, ETH_ALEN);
            }
            return is_ipv4(neighbor) ? arp_classify(neighbor, &packet.arp) : MU_NEIGHBOR_CLAIM;
        }
    }
    return MU_NEIGHBOR_NONE;
}

bool
mu_neighbor_receive(const struct mu_neighbor *neighbor, uint8_t *ret_mac)
{
    for (int i = 0; i < RECEIVE_MAX; i++) {
        const enum mu_neighbor_packet packet = mu_neighbor_read(neighbor, ret_mac);

        if (packet != MU_NEIGHBOR_PROBE) {
            return packet != MU_NEIGHBOR_NONE;
        }
    }
    return false;
}

bool
mu_neighbor_await(const struct mu_neighbor *neighbor, int64_t deadline_us, uint8_t *ret_mac)
{
    struct pollfd input = {.fd = neighbor->fd, .events = POLLIN};

    while (!mu_neighbor_receive(neighbor, ret_mac)) {
        const int64_t left_us = deadline_us - mu_clock_monotonic_us();

        if (left_us <= 0) {
            return false;
        }
        (void)poll(&input, 1, (int)((left_us + 999) / 1000));
    }
    return true;
}

/* Sends probes to 'receiver', and counts the answers in the name of 'host'. There are several, so
 * that a lost packet or an announcement of the host does not hide a duplicate. */
static unsigned
answers_count(const struct mu_neighbor *neighbor, const uint8_t *receiver, int wait_ms,
              const uint8_t *host)
{
    uint8_t mac[ETH_ALEN];
    unsigned count = 0;
    int64_t deadline_us;

    for (int i = 0; i < PROBES_COUNT; i++) {
        (void)request_send(neighbor, NULL, receiver);
    }
    deadline_us = mu_clock_monotonic_us() + (int64_t)wait_ms * 1000;
    for (int i = 0; i < RECEIVE_MAX && mu_neighbor_await(neighbor, deadline_us, mac); i++) {
        count += memcmp(mac, host, ETH_ALEN) == 0;
    }
    return count;
}

/* Most caches leave a unicast request to its receiver. A Linux bridge also answers it, but then
 * does so whatever the receiver is, and a host that has the address adds its own answer. */
bool
mu_neighbor_confirm(const struct mu_neighbor *neighbor, const uint8_t *mac, int wait_ms)
{
    static const uint8_t unassigned[ETH_ALEN] = {0x00, 0x00, 0x5e,
                                                 0x00, 0x53, 0x00}; /* RFC 7042. */
    const unsigned count = answers_count(neighbor, mac, wait_ms, mac);

    return count > 0 && count > answers_count(neighbor, unassigned, wait_ms, mac);
}
