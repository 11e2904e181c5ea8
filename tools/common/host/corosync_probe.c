/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/host/corosync_probe.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/vec.h"
#include "ring/ringconf.h"
#include "tools/common/cli/field.h"
#include "tools/common/host/local_settings.h"

/* Linux rejects one datagram per second, and the local Corosync competes for those rejections.
 * Root also sees the rejections that Corosync receives. */
enum { ROUND_MS = 10, CONNECT_ROUNDS = 100, ROUNDS = 450 };

/* Two IPv4 headers of the maximum size, with the ICMP and UDP headers. */
enum { PACKET_SIZE = 2 * (60 + 8) };

struct probe {
    const char *node;
    int stream_fd;
    int ping_fd;     /* Only root gets one. */
    int datagram_fd; /* -1 once a datagram was rejected. */
    uint16_t port;
    bool is_v4;
    bool is_up;
};

struct probes {
    struct mu_arena *arena;
    MU_VEC(struct probe) all;
};

/* Returns a connecting socket, or -1. */
static int
socket_connect(const struct addrinfo *address, int type, int protocol)
{
    int fd = socket(address->ai_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);

    if (fd >= 0 && connect(fd, address->ai_addr, address->ai_addrlen) < 0 && errno != EINPROGRESS) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* Returns a socket that receives all ICMP from the address, or -1. Clears the port. */
static int
ping_send(const struct addrinfo *address)
{
    /* An echo request with its checksum. For IPv6, the kernel computes that. */
    const bool is_v4 = address->ai_family == AF_INET;
    const unsigned char echo[8] = {is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST, 0, 0xf7, 0xff};
    int fd;

    /* The port is at the same offset in both families. */
    memset((char *)address->ai_addr + offsetof(struct sockaddr_in, sin_port), 0, sizeof(in_port_t));
    fd = socket_connect(address, SOCK_RAW, is_v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
    if (fd >= 0) {
        (void)send(fd, echo, sizeof(echo), 0);
    }
    return fd;
}

static void
probe_start(struct probes *probes, const char *node, const char *host, uint16_t port)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICSERV};
    struct probe probe = {.node = node, .port = port};
    struct addrinfo *address = NULL;

    if (!*host ||
        getaddrinfo(host, mu_text_make(probes->arena, "%u", (unsigned)port), &hints, &address)) {
        return;
    }
    probe.is_v4 = address->ai_family == AF_INET;
    probe.stream_fd = socket_connect(address, SOCK_STREAM, 0);
    probe.datagram_fd = socket_connect(address, SOCK_DGRAM, 0);
    probe.ping_fd = ping_send(address);
    freeaddrinfo(address);
    *mu_vec_add(probes->arena, &probes->all) = probe;
}

static void
socket_close(int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
        *fd = -1;
    }
}

static size_t
ipv4_header_size(const unsigned char *header)
{
    return (size_t)(header[0] & 0x0fU) * 4;
}

/* Whether an ICMP packet reports that the probed UDP port is closed. The report quotes the IP and
 * UDP headers of the datagram. Only with IPv4 does the packet begin with its own IP header. */
static bool
is_rejection(const struct probe *probe, const unsigned char packet[PACKET_SIZE])
{
    const unsigned char *icmp = packet + (probe->is_v4 ? ipv4_header_size(packet) : 0);
    const unsigned char *quoted = icmp + sizeof(struct icmphdr);
    const unsigned char *udp =
        quoted + (probe->is_v4 ? ipv4_header_size(quoted) : sizeof(struct ip6_hdr));
    const bool is_closed =
        probe->is_v4 ? icmp[0] == ICMP_DEST_UNREACH && icmp[1] == ICMP_PORT_UNREACH &&
                           quoted[offsetof(struct iphdr, protocol)] == IPPROTO_UDP
                     : icmp[0] == ICMP6_DST_UNREACH && icmp[1] == ICMP6_DST_UNREACH_NOPORT &&
                           quoted[offsetof(struct ip6_hdr, ip6_nxt)] == IPPROTO_UDP;

    return is_closed && (udp[2] << 8 | udp[3]) == probe->port;
}

/* Reads one packet. Returns whether there was one. */
static bool
icmp_receive(struct probe *probe)
{
    unsigned char packet[PACKET_SIZE] = {0};

    if (probe->ping_fd < 0 || recv(probe->ping_fd, packet, sizeof(packet), 0) <= 0) {
        return false;
    }
    if (is_rejection(probe, packet)) {
        socket_close(&probe->datagram_fd);
    }
    return true;
}

/* Returns whether the node can still turn out to run Corosync. */
static bool
probe_advance(struct probe *probe, int round)
{
    struct pollfd stream = {.fd = probe->stream_fd, .events = POLLOUT};
    int error = 0;

    if (poll(&stream, 1, 0) > 0) {
        probe->is_up |=
            getsockopt(stream.fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)}) == 0 &&
            (error == 0 || error == ECONNREFUSED);
        socket_close(&probe->stream_fd);
    }
    probe->is_up |= icmp_receive(probe);
    if (!probe->is_up) {
        return round < CONNECT_ROUNDS;
    }
    /* Corosync ignores an empty datagram. A send reports the rejection of an earlier one. */
    if (probe->datagram_fd >= 0 && send(probe->datagram_fd, "", 0, 0) < 0 &&
        errno == ECONNREFUSED) {
        socket_close(&probe->datagram_fd);
    }
    return probe->datagram_fd >= 0;
}

/* Also closes the sockets. */
static struct mu_corosync_probe_result
probes_run(struct probes *probes)
{
    struct mu_corosync_probe_result found = {0};
    bool is_open = true;

    for (int round = 0; is_open && round < ROUNDS; round++) {
        is_open = false;
        (void)poll(NULL, 0, ROUND_MS);
        for (size_t i = 0; i < probes->all.count; i++) {
            is_open |= probe_advance(&probes->all.items[i], round);
        }
    }
    for (size_t i = 0; i < probes->all.count; i++) {
        struct probe *probe = &probes->all.items[i];
        const char **first = probe->datagram_fd >= 0 ? &found.running : &found.answering;

        *first = !*first && probe->is_up ? probe->node : *first;
        socket_close(&probe->ping_fd);
        socket_close(&probe->stream_fd);
        socket_close(&probe->datagram_fd);
    }
    return found;
}

static bool
is_member(const json_t *members, uint32_t id)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (mu_field_number(json_array_get(members, i), "id") == id) {
            return true;
        }
    }
    return false;
}

struct mu_corosync_probe_result
mu_corosync_probe_find_outsiders(struct mu_tool *tool, const json_t *members)
{
    struct probes probes = {.arena = &tool->arena};
    struct mu_ringconf_summary summary;
    struct mu_ringconf conf;
    char *text = NULL;
    size_t size;

    if (!members || mu_tool_read_file(tool, MU_LOCAL_SETTINGS_COROSYNC, &text, &size)) {
        return (struct mu_corosync_probe_result){0};
    }
    mu_ringconf_read(&tool->arena, text, &conf);
    mu_ringconf_summarize(&tool->arena, text, &summary);
    for (int link = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        const uint16_t port = mu_ringconf_get_link_port(&tool->arena, text, link);

        for (uint32_t i = 0; i < conf.nodes_count; i++) {
            /* Without a nodeid, an entry cannot be told from a member. */
            if (conf.nodes[i].id != 0 && !is_member(members, conf.nodes[i].id)) {
                probe_start(&probes, conf.nodes[i].name,
                            mu_ringconf_get_address(&tool->arena, summary.links.addresses[link], i),
                            port);
            }
        }
    }
    return probes_run(&probes);
}
