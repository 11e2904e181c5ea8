/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/netlink.h"

#include <errno.h>
#include <fnmatch.h>
#include <libmnl/libmnl.h>
#include <linux/filter.h>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/if_bridge.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/array.h"

enum {
    REQUEST_SIZE = 256,
    DUMP_SIZE = 32768, /* The largest datagram of a dump. */
    HOPS_SIZE = 2048,  /* 73 gateways of IPv6, or 128 of IPv4. */
    ITEMS_MAX = 131072,
    DUMP_TRIES_MAX = 100,
    DRAIN_MAX = 1024,
    NESTING_MAX = 8,
    KIND_SIZE = 32,
    TIMEOUT_S = 5,
    LOOPBACK_INDEX = 1,      /* In every network namespace. */
    ATTRIBUTE_PROTOCOL = 11, /* IFA_PROTO, which older headers lack. */
    OWN_PROTOCOL = 77,
};

struct request {
    alignas(struct nlmsghdr) char bytes[REQUEST_SIZE];
};

struct reader {
    struct mu_arena *arena;
    struct mu_netlink_state *state;
    void *buffer;
    size_t size;
    mnl_cb_t parse;
};

struct attributes {
    const void *start;
    const void *end;
};

static struct attributes
attributes_get(const struct nlmsghdr *message, size_t header_size)
{
    return (struct attributes){mnl_nlmsg_get_payload_offset(message, header_size),
                               mnl_nlmsg_get_payload_tail(message)};
}

/* Returns the value of an attribute, which is empty if there is none. */
static struct attributes
attribute_find(struct attributes all, uint16_t type)
{
    for (const struct nlattr *one = all.start;
         mnl_attr_ok(one, (int)((const char *)all.end - (const char *)one));
         one = mnl_attr_next(one)) {
        if (mnl_attr_get_type(one) == type) {
            const char *value = mnl_attr_get_payload(one);

            return (struct attributes){value, value + mnl_attr_get_payload_len(one)};
        }
    }
    return (struct attributes){all.end, all.end};
}

/* Copies the value of an attribute, if it exists and fits. Returns its size, or 0. */
static uint16_t
attribute_copy(struct attributes all, uint16_t type, void *value, size_t size_max)
{
    const struct attributes found = attribute_find(all, type);
    const uint16_t size = (uint16_t)((const char *)found.end - (const char *)found.start);

    if (size > size_max) {
        return 0;
    }
    memcpy(value, found.start, size);
    return size;
}

static struct mu_ip
attribute_get_ip(struct attributes all, uint16_t type)
{
    struct mu_ip ip = {0};

    ip.size = (uint8_t)attribute_copy(all, type, ip.bytes, sizeof(ip.bytes));
    return ip;
}

static int
count_check(size_t count)
{
    if (count < ITEMS_MAX) {
        return MNL_CB_OK;
    }
    errno = E2BIG;
    return MNL_CB_ERROR;
}

/* The two ends of a veth pair differ only in their names. The inner end, which is the uplink of a
 * container, is named like a network card. The port of a Xen guest has no kind. */
static enum mu_netlink_kind
kind_classify(const char *kind, const char *name)
{
    static const struct {
        const char *kind;
        const char *pattern;
        enum mu_netlink_kind result;
    } rules[] = {
        {"bridge", "*", MU_NETLINK_BRIDGE},   {"bond", "*", MU_NETLINK_BOND},
        {"team", "*", MU_NETLINK_BOND},       {"vlan", "*", MU_NETLINK_STACKED},
        {"macvlan", "*", MU_NETLINK_STACKED}, {"ipvlan", "*", MU_NETLINK_STACKED},
        {"veth", "eth*", MU_NETLINK_OTHER},   {"veth", "en[0-9ops]*", MU_NETLINK_OTHER},
        {"veth", "host0", MU_NETLINK_OTHER},  {"veth", "*", MU_NETLINK_INTERNAL},
        {"tun", "*", MU_NETLINK_INTERNAL},    {"dummy", "*", MU_NETLINK_INTERNAL},
        {"netkit", "*", MU_NETLINK_INTERNAL}, {"", "vif*", MU_NETLINK_INTERNAL},
    };

    for (size_t i = 0; i < MU_COUNT(rules); i++) {
        if (strcmp(rules[i].kind, kind) == 0 && fnmatch(rules[i].pattern, name, 0) == 0) {
            return rules[i].result;
        }
    }
    return MU_NETLINK_OTHER;
}

static void
topology_parse(struct attributes all, struct mu_netlink_link *link)
{
    const struct attributes info = attribute_find(all, IFLA_LINKINFO);
    char kind[KIND_SIZE] = "";
    char master_kind[KIND_SIZE] = "";
    uint8_t port_state = BR_STATE_FORWARDING;
    int32_t namespace_id;

    (void)attribute_copy(info, IFLA_INFO_KIND, kind, sizeof(kind));
    (void)attribute_copy(info, IFLA_INFO_SLAVE_KIND, master_kind, sizeof(master_kind));
    (void)attribute_copy(all, IFLA_MASTER, &link->master, sizeof(link->master));
    if (attribute_copy(all, IFLA_LINK_NETNSID, &namespace_id, sizeof(namespace_id)) == 0) {
        (void)attribute_copy(all, IFLA_LINK, &link->parent, sizeof(link->parent));
    }
    if (strcmp(master_kind, "bridge") == 0) {
        (void)attribute_copy(attribute_find(info, IFLA_INFO_SLAVE_DATA), IFLA_BRPORT_STATE,
                             &port_state, sizeof(port_state));
    }
    link->kind = kind_classify(kind, link->name);
    link->is_blocked = port_state != BR_STATE_FORWARDING;
}

static int
link_parse(const struct nlmsghdr *message, void *context)
{
    const struct reader *reader = context;
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    const struct attributes all = attributes_get(message, sizeof(*header));
    struct mu_netlink_link *link = mu_vec_add(reader->arena, &reader->state->links);

    link->index = (uint32_t)header->ifi_index;
    link->is_up = header->ifi_flags & IFF_UP;
    link->has_carrier = (header->ifi_flags & IFF_LOWER_UP) && (header->ifi_flags & IFF_RUNNING);
    link->is_loopback = header->ifi_flags & IFF_LOOPBACK;
    link->is_ethernet = header->ifi_type == ARPHRD_ETHER;
    link->uses_arp = !(header->ifi_flags & (IFF_NOARP | IFF_LOOPBACK));
    (void)attribute_copy(all, IFLA_IFNAME, link->name, sizeof(link->name));
    (void)attribute_copy(all, IFLA_ADDRESS, link->mac, sizeof(link->mac));
    topology_parse(all, link);
    return count_check(reader->state->links.count);
}

static int
address_parse(const struct nlmsghdr *message, void *context)
{
    const struct reader *reader = context;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    const struct attributes all = attributes_get(message, sizeof(*header));
    const struct mu_ip local = attribute_get_ip(all, IFA_LOCAL);
    struct ifa_cacheinfo times = {0};
    uint8_t protocol = 0;

    (void)attribute_copy(all, IFA_CACHEINFO, &times, sizeof(times));
    (void)attribute_copy(all, ATTRIBUTE_PROTOCOL, &protocol, sizeof(protocol));
    if (header->ifa_family == AF_INET || header->ifa_family == AF_INET6) {
        *mu_vec_add(reader->arena, &reader->state->addresses) = (struct mu_netlink_address){
            .link = header->ifa_index,
            .ip = local.size > 0 ? local : attribute_get_ip(all, IFA_ADDRESS),
            .prefix = header->ifa_prefixlen,
            .is_secondary = header->ifa_family == AF_INET && (header->ifa_flags & IFA_F_SECONDARY),
            .is_dynamic = !(header->ifa_flags & IFA_F_PERMANENT),
            .is_rejected = header->ifa_flags & IFA_F_DADFAILED,
            .is_tagged = protocol == OWN_PROTOCOL,
            .created_cs = times.cstamp,
        };
    }
    return count_check(reader->state->addresses.count);
}

static void
next_hops_add(const struct reader *reader, struct attributes all, struct mu_netlink_route route)
{
    alignas(struct rtnexthop) char hops[HOPS_SIZE];
    size_t size = attribute_copy(all, RTA_MULTIPATH, hops, sizeof(hops));
    struct rtnexthop hop;

    for (size_t at = 0; at + sizeof(hop) <= size; at += hop.rtnh_len) {
        memcpy(&hop, hops + at, sizeof(hop));
        if (hop.rtnh_len < sizeof(hop) || at + hop.rtnh_len > size) {
            return;
        }
        route.link = (uint32_t)hop.rtnh_ifindex;
        route.gateway = attribute_get_ip(
            (struct attributes){hops + at + sizeof(hop), hops + at + hop.rtnh_len}, RTA_GATEWAY);
        *mu_vec_add(reader->arena, &reader->state->routes) = route;
    }
}

static int
route_parse(const struct nlmsghdr *message, void *context)
{
    const struct reader *reader = context;
    const struct rtmsg *header = mnl_nlmsg_get_payload(message);
    const struct attributes all = attributes_get(message, sizeof(*header));
    struct mu_netlink_route route = {.prefix = header->rtm_dst_len};
    bool is_main = header->rtm_table == RT_TABLE_MAIN;
    const struct attributes via = attribute_find(all, RTA_VIA); /* A gateway of the other family. */
    uint32_t metric = 0;

    if (header->rtm_type != RTN_UNICAST || (header->rtm_flags & RTM_F_CLONED) ||
        (header->rtm_family != AF_INET && header->rtm_family != AF_INET6)) {
        return MNL_CB_OK;
    }
    route.subnet = attribute_get_ip(all, RTA_DST);
    route.gateway = attribute_get_ip(all, RTA_GATEWAY);
    (void)attribute_copy(all, RTA_OIF, &route.link, sizeof(route.link));
    (void)attribute_copy(all, RTA_PRIORITY, &metric, sizeof(metric));
    route.rank = (is_main ? 0 : UINT64_C(1) << 32) + metric;
    if (route.prefix == 0 && route.link == 0) {
        next_hops_add(reader, all, route);
    } else if (route.prefix == 0 || (is_main && route.link > 0 && route.gateway.size == 0 &&
                                     via.start == via.end && !mu_ip_is_link_local(&route.subnet))) {
        *mu_vec_add(reader->arena, &reader->state->routes) = route;
    }
    return count_check(reader->state->routes.count);
}

static struct nlmsghdr *
request_init(struct request *request, uint16_t type, uint16_t flags)
{
    struct nlmsghdr *message;

    *request = (struct request){{0}};
    message = mnl_nlmsg_put_header(request->bytes);
    message->nlmsg_type = type;
    message->nlmsg_flags = flags | NLM_F_REQUEST;
    return message;
}

/* An acknowledgement and the end of a dump both begin with an error number. libmnl's own handler
 * ignores that of a dump, which would then seem complete. */
static int
end_parse(const struct nlmsghdr *message, void *context)
{
    int error = 0;

    (void)context;
    if (mnl_nlmsg_get_payload_len(message) >= sizeof(error)) {
        memcpy(&error, mnl_nlmsg_get_payload(message), sizeof(error));
    }
    errno = -error;
    return error < 0 ? MNL_CB_ERROR : MNL_CB_STOP;
}

/* Each request has its own socket, so that it never reads the rest of an abandoned dump. */
static int
request_run(const struct nlmsghdr *message, struct reader *reader)
{
    mnl_cb_t controls[] = {[NLMSG_ERROR] = end_parse, [NLMSG_DONE] = end_parse};
    const struct timeval timeout = {.tv_sec = TIMEOUT_S};
    struct mnl_socket *channel = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    int rc;

    if (!channel) {
        return -errno;
    }
    (void)setsockopt(mnl_socket_get_fd(channel), SOL_SOCKET, SO_RCVTIMEO, &timeout,
                     sizeof(timeout));
    rc = mnl_socket_sendto(channel, message, message->nlmsg_len) < 0 ? MNL_CB_ERROR : MNL_CB_OK;
    while (rc == MNL_CB_OK) {
        ssize_t size = mnl_socket_recvfrom(channel, reader->buffer, reader->size);

        rc = size < 0 ? MNL_CB_ERROR
                      : mnl_cb_run2(reader->buffer, (size_t)size, 0, 0, reader->parse, reader,
                                    controls, MU_COUNT(controls));
    }
    rc = rc == MNL_CB_ERROR ? -errno : 0;
    (void)mnl_socket_close(channel);
    return rc;
}

static int
change_run(const struct nlmsghdr *message)
{
    struct request answer[2]; /* An error quotes the request. */

    return request_run(message, &(struct reader){.buffer = answer, .size = sizeof(answer)});
}

/* A dump that overlaps a change can miss entries. libmnl reports that as EINTR. */
static int
dump_run(struct reader *reader, uint16_t type, size_t header_size, mnl_cb_t parse, size_t *count)
{
    struct request request;
    struct nlmsghdr *message = request_init(&request, type, NLM_F_DUMP);
    int rc = -EINTR;

    (void)mnl_nlmsg_put_extra_header(message, header_size);
    if (type == RTM_GETLINK) {
        mnl_attr_put_u32(message, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    }
    reader->parse = parse;
    for (int i = 0; i < DUMP_TRIES_MAX && rc == -EINTR; i++) {
        *count = 0;
        rc = request_run(message, reader);
    }
    return rc;
}

int
mu_netlink_read(struct mu_arena *arena, unsigned parts, struct mu_netlink_state *ret_state)
{
    struct reader reader = {
        .arena = arena,
        .state = ret_state,
        .buffer = mu_arena_alloc(arena, 1, DUMP_SIZE, alignof(struct nlmsghdr)),
        .size = DUMP_SIZE,
    };
    int rc = 0;

    *ret_state = (struct mu_netlink_state){0};
    if (parts & MU_NETLINK_LINKS) {
        rc = dump_run(&reader, RTM_GETLINK, sizeof(struct ifinfomsg), link_parse,
                      &ret_state->links.count);
    }
    if (rc == 0 && (parts & MU_NETLINK_ADDRESSES)) {
        rc = dump_run(&reader, RTM_GETADDR, sizeof(struct ifaddrmsg), address_parse,
                      &ret_state->addresses.count);
    }
    if (rc == 0 && (parts & MU_NETLINK_ROUTES)) {
        rc = dump_run(&reader, RTM_GETROUTE, sizeof(struct rtmsg), route_parse,
                      &ret_state->routes.count);
    }
    return rc;
}

const struct mu_netlink_link *
mu_netlink_find_link(const struct mu_netlink_state *state, const char *name)
{
    size_t length = strcspn(name, ":");

    return MU_FIND(link, state->links.items, state->links.count,
                   strlen(link->name) == length && strncmp(link->name, name, length) == 0);
}

const struct mu_netlink_link *
mu_netlink_get_link(const struct mu_netlink_state *state, uint32_t index)
{
    return MU_FIND(link, state->links.items, state->links.count, link->index == index);
}

bool
mu_netlink_is_lower(const struct mu_netlink_link *upper, const struct mu_netlink_link *lower)
{
    if (upper->kind == MU_NETLINK_STACKED) {
        return upper->parent == lower->index;
    }
    return lower->master == upper->index &&
           (upper->kind == MU_NETLINK_BOND ||
            (upper->kind == MU_NETLINK_BRIDGE && lower->kind != MU_NETLINK_INTERNAL));
}

/* NOLINTBEGIN(misc-no-recursion): NESTING_MAX limits the depth. */
static const struct mu_netlink_link *
lost_carrier_find(const struct mu_netlink_state *state, const struct mu_netlink_link *link,
                  unsigned depth)
{
    const struct mu_netlink_link *own = link->has_carrier ? NULL : link;
    const struct mu_netlink_link *lost = own;

    for (size_t i = 0; link->is_up && depth < NESTING_MAX && i < state->links.count; i++) {
        const struct mu_netlink_link *lower = &state->links.items[i];

        if (!mu_netlink_is_lower(link, lower)) {
            continue;
        }
        lost = lost_carrier_find(state, lower, depth + 1);
        if (!lost && !(link->kind == MU_NETLINK_BRIDGE && lower->is_blocked)) {
            return own;
        }
        lost = lost ? lost : link;
    }
    return lost;
}
/* NOLINTEND(misc-no-recursion) */

const struct mu_netlink_link *
mu_netlink_find_lost_carrier(const struct mu_netlink_state *state,
                             const struct mu_netlink_link *link)
{
    return lost_carrier_find(state, link, 0);
}

const struct mu_netlink_address *
mu_netlink_find_address(const struct mu_netlink_state *state, uint32_t link, const struct mu_ip *ip)
{
    return MU_FIND(one, state->addresses.items, state->addresses.count,
                   (link ? one->link == link : one->link != LOOPBACK_INDEX) &&
                       mu_ip_equal(&one->ip, ip));
}

const struct mu_ip *
mu_netlink_find_gateway(const struct mu_netlink_state *state, uint32_t link, const struct mu_ip *ip)
{
    const struct mu_netlink_route *best = NULL;

    for (size_t i = 0; i < state->routes.count; i++) {
        const struct mu_netlink_route *route = &state->routes.items[i];

        if (route->link == link && route->prefix == 0 && route->gateway.size == ip->size &&
            (!best || route->rank < best->rank)) {
            best = route;
        }
    }
    return best ? &best->gateway : NULL;
}

static const struct mu_ip *
oldest_find(const struct mu_netlink_state *state, uint32_t link, const struct mu_ip *neighbor,
            bool is_tagged)
{
    const struct mu_ip *oldest = NULL;

    /* The oldest is the least likely to move. It is the first for IPv4, and the last for IPv6. */
    for (size_t i = 0; i < state->addresses.count; i++) {
        const struct mu_netlink_address *one = &state->addresses.items[i];

        if (one->link == link && !one->is_rejected && one->is_tagged == is_tagged &&
            (!oldest || one->ip.size == MU_IP_V6_SIZE) && !mu_ip_equal(neighbor, &one->ip) &&
            mu_ip_is_in_subnet(neighbor, &one->ip, one->prefix)) {
            oldest = &one->ip;
        }
    }
    return oldest;
}

const struct mu_ip *
mu_netlink_find_own_address(const struct mu_netlink_state *state, uint32_t link,
                            const struct mu_ip *neighbor)
{
    return oldest_find(state, link, neighbor, false);
}

const struct mu_ip *
mu_netlink_find_source(const struct mu_netlink_state *state, uint32_t link,
                       const struct mu_ip *neighbor)
{
    static const struct mu_ip link_local = {MU_IP_V6_SIZE, {0xfe, 0x80}};
    const struct mu_ip *own = mu_netlink_find_own_address(state, link, neighbor);

    if (own) {
        return own;
    }
    return neighbor->size == MU_IP_V6_SIZE ? mu_netlink_find_own_address(state, link, &link_local)
                                           : oldest_find(state, link, neighbor, true);
}

/* In 'wanted', a link or prefix of 0 matches any. */
static void
route_consider(const struct mu_netlink_address *wanted, const struct mu_netlink_route *route,
               struct mu_netlink_route *best)
{
    if ((wanted->link ? route->link == wanted->link : route->link != LOOPBACK_INDEX) &&
        route->prefix > 0 && (wanted->prefix == 0 || route->prefix <= wanted->prefix) &&
        (route->prefix > best->prefix ||
         (route->prefix == best->prefix && route->rank < best->rank)) &&
        mu_ip_is_in_subnet(&wanted->ip, &route->subnet, route->prefix)) {
        *best = *route;
    }
}

static struct mu_netlink_route
subnet_find(const struct mu_netlink_state *state, const struct mu_netlink_address *wanted)
{
    const struct mu_netlink_address *held =
        mu_netlink_find_address(state, wanted->link, &wanted->ip);
    struct mu_netlink_route best = {0};

    if (held) {
        return (struct mu_netlink_route){.link = held->link, .prefix = held->prefix};
    }
    for (size_t i = 0; i < state->routes.count; i++) {
        route_consider(wanted, &state->routes.items[i], &best);
    }
    if (best.link > 0) {
        return best;
    }
    for (size_t i = 0; i < state->addresses.count; i++) {
        const struct mu_netlink_address *one = &state->addresses.items[i];
        const struct mu_netlink_route route = {
            .link = one->link, .subnet = one->ip, .prefix = one->prefix};

        route_consider(wanted, &route, &best);
    }
    return best;
}

struct mu_netlink_choice
mu_netlink_choose(const struct mu_netlink_state *state, const struct mu_ip *ip, const char *nic,
                  unsigned prefix)
{
    struct mu_netlink_address wanted = {.ip = *ip, .prefix = prefix};
    struct mu_netlink_route found;

    if (nic && *nic) {
        const struct mu_netlink_link *link = mu_netlink_find_link(state, nic);

        if (!link) {
            return (struct mu_netlink_choice){0};
        }
        wanted.link = link->index;
    }
    found = subnet_find(state, &wanted);
    return (struct mu_netlink_choice){
        .link = mu_netlink_get_link(state, wanted.link ? wanted.link : found.link),
        .prefix = prefix ? prefix : found.prefix,
    };
}

static void
address_put(struct nlmsghdr *message, const struct mu_netlink_address *address)
{
    struct ifaddrmsg *header = mnl_nlmsg_put_extra_header(message, sizeof(*header));

    header->ifa_family = address->ip.size == MU_IP_V4_SIZE ? AF_INET : AF_INET6;
    header->ifa_prefixlen = (uint8_t)address->prefix;
    header->ifa_index = address->link;
    if (header->ifa_family == AF_INET && address->ip.bytes[0] == 127) {
        header->ifa_scope = RT_SCOPE_HOST;
    }
    mnl_attr_put(message, IFA_LOCAL, address->ip.size, address->ip.bytes);
}

int
mu_netlink_add_address(const struct mu_netlink_address *address,
                       const struct mu_netlink_address_options *options)
{
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = options->preferred_s,
                                           .ifa_valid = UINT32_MAX};
    struct request request;
    struct nlmsghdr *message =
        request_init(&request, RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
    uint32_t flags = options->has_no_prefix_route ? IFA_F_NOPREFIXROUTE : 0;

    address_put(message, address);
    if (address->ip.size == MU_IP_V6_SIZE) {
        flags |= IFA_F_NODAD;
    }
    mnl_attr_put_u32(message, IFA_FLAGS, flags);
    mnl_attr_put_u8(message, ATTRIBUTE_PROTOCOL, OWN_PROTOCOL);
    mnl_attr_put(message, IFA_CACHEINFO, sizeof(lifetime), &lifetime);
    if (options->broadcast.size > 0) {
        mnl_attr_put(message, IFA_BROADCAST, options->broadcast.size, options->broadcast.bytes);
    }
    if (options->label &&
        !mnl_attr_put_strz_check(message, sizeof(request), IFA_LABEL, options->label)) {
        return -ENAMETOOLONG;
    }
    return change_run(message);
}

int
mu_netlink_delete_address(const struct mu_netlink_address *address)
{
    struct request request;
    struct nlmsghdr *message = request_init(&request, RTM_DELADDR, NLM_F_ACK);

    address_put(message, address);
    return change_run(message);
}

/* Unlike /proc/sys, this also works in a container. */
int
mu_netlink_promote_secondaries(uint32_t link)
{
    struct request request;
    struct nlmsghdr *message = request_init(&request, RTM_SETLINK, NLM_F_ACK);
    struct ifinfomsg *header = mnl_nlmsg_put_extra_header(message, sizeof(*header));
    struct nlattr *families = mnl_attr_nest_start(message, IFLA_AF_SPEC);
    struct nlattr *family = mnl_attr_nest_start(message, AF_INET);
    struct nlattr *settings = mnl_attr_nest_start(message, IFLA_INET_CONF);

    header->ifi_index = (int)link;
    mnl_attr_put_u32(message, IPV4_DEVCONF_PROMOTE_SECONDARIES, 1);
    mnl_attr_nest_end(message, settings);
    mnl_attr_nest_end(message, family);
    mnl_attr_nest_end(message, families);
    return change_run(message);
}

#define LOAD_FIELD(name) \
    BPF_STMT(BPF_LD | BPF_B | BPF_ABS, NLMSG_LENGTH(offsetof(struct rtmsg, name)))
/* Loads the offset of the attribute, or 0. */
#define LOAD_ATTRIBUTE(type) \
    BPF_STMT(BPF_LD | BPF_IMM, NLMSG_SPACE(sizeof(struct rtmsg))), \
        BPF_STMT(BPF_LDX | BPF_IMM, type), \
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_NLATTR))
#define RETURN_IF(value, size) \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1), BPF_STMT(BPF_RET | BPF_K, size)
#define DROP_UNLESS(value) \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0), BPF_STMT(BPF_RET | BPF_K, 0)

/* Drops the events of routes that route_parse() ignores. In the kernel, so that a routing daemon
 * cannot overflow the socket. A failure only costs time. */
static void
route_filter_attach(int fd)
{
    struct sock_filter code[] = {
        LOAD_FIELD(rtm_dst_len),
        RETURN_IF(0, UINT32_MAX),
        LOAD_FIELD(rtm_table),
        DROP_UNLESS(RT_TABLE_MAIN),
        LOAD_FIELD(rtm_type),
        DROP_UNLESS(RTN_UNICAST),
        LOAD_ATTRIBUTE(RTA_GATEWAY),
        DROP_UNLESS(0),
        LOAD_ATTRIBUTE(RTA_VIA),
        DROP_UNLESS(0),
        LOAD_ATTRIBUTE(RTA_OIF),
        RETURN_IF(0, 0),
        LOAD_ATTRIBUTE(RTA_DST),
        BPF_STMT(BPF_MISC | BPF_TAX, 0),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, sizeof(struct nlattr)),
        RETURN_IF(0xfe80, 0), /* Every new interface gets this route. */
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    };
    struct sock_fprog program;

    memset(&program, 0, sizeof(program));
    program.len = MU_COUNT(code);
    program.filter = code;
    (void)setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

bool
mu_netlink_may_have_lost_routes(const struct mu_netlink_state *before,
                                const struct mu_netlink_state *now)
{
    for (size_t i = 0; i < before->routes.count; i++) {
        const uint32_t index = before->routes.items[i].link;
        const struct mu_netlink_link *old = mu_netlink_get_link(before, index);
        const struct mu_netlink_link *link = mu_netlink_get_link(now, index);

        if (old && (!link || link->is_up != old->is_up)) {
            return true;
        }
    }
    return MU_ANY(one, before->addresses.items, before->addresses.count,
                  one->ip.size == MU_IP_V4_SIZE && !one->is_secondary &&
                      !mu_netlink_find_address(now, one->link, &one->ip));
}

int
mu_netlink_subscribe(unsigned parts)
{
    struct sockaddr_nl local = {.nl_family = AF_NETLINK};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

    if (fd < 0) {
        return -errno;
    }
    local.nl_groups |= (parts & MU_NETLINK_LINKS) ? RTMGRP_LINK : 0U;
    local.nl_groups |=
        (parts & MU_NETLINK_ADDRESSES) ? RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR : 0U;
    local.nl_groups |= (parts & MU_NETLINK_ROUTES) ? RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE : 0U;
    if (parts == MU_NETLINK_ROUTES) {
        route_filter_attach(fd);
    }
    if (bind(fd, (const struct sockaddr *)&local, sizeof(local)) < 0) {
        int error = errno;

        (void)close(fd);
        return -error;
    }
    return fd;
}

bool
mu_netlink_drain(int fd)
{
    int count = 0;
    char byte;

    while (count < DRAIN_MAX && (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)) {
        count++;
    }
    return count > 0;
}
