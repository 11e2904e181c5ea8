/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_NETLINK_H
#define MU_SYS_NETLINK_H

/* Netlink: reads this machine's interfaces, addresses and routes, adds and deletes addresses, and
 * reports changes; see rtnetlink(7). No function waits for the network. Those that return int
 * return a negative errno on failure. Link with $(MNL_LIBS). */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/ip.h"
#include "base/vec.h"

enum {
    MU_NETLINK_NAME_SIZE = 16,
    MU_NETLINK_MAC_SIZE = 6,
    MU_NETLINK_ARENA_SIZE = 64 << 20, /* One mu_netlink_read() never needs more. */
};

enum mu_netlink_part {
    MU_NETLINK_LINKS = 1 << 0,
    MU_NETLINK_ADDRESSES = 1 << 1,
    MU_NETLINK_ROUTES = 1 << 2,
    MU_NETLINK_ALL = MU_NETLINK_LINKS | MU_NETLINK_ADDRESSES | MU_NETLINK_ROUTES,
};

enum mu_netlink_kind {
    MU_NETLINK_OTHER,
    MU_NETLINK_BRIDGE,
    MU_NETLINK_BOND,
    MU_NETLINK_STACKED,  /* It sends through its parent, as a VLAN does. */
    MU_NETLINK_INTERNAL, /* It does not leave the machine, as the port of a guest. */
};

struct mu_netlink_link {
    uint32_t index;
    enum mu_netlink_kind kind;
    uint32_t master; /* The index of its bridge or bond, or 0. */
    uint32_t parent; /* STACKED: an index, or 0 if the parent is in another namespace. */
    bool is_blocked; /* It is a port of a bridge, and does not forward. */
    char name[MU_NETLINK_NAME_SIZE];
    uint8_t mac[MU_NETLINK_MAC_SIZE];
    bool is_up;       /* Administratively. */
    bool has_carrier; /* It is up, has a carrier, and its operational state is up or unknown. */
    bool is_loopback;
    bool is_ethernet; /* Also a bond, bridge or VLAN. */
    bool uses_arp;    /* Or neighbor discovery. False for most tunnels. */
};

struct mu_netlink_address {
    uint32_t link; /* The index of its interface. */
    struct mu_ip ip;
    unsigned prefix;
    bool is_secondary; /* IPv4: an older address of the interface has the same subnet. */
    bool is_dynamic;   /* It expires, as one from DHCP does. */
    bool is_rejected;  /* IPv6: the kernel has found a duplicate, and does not use it. */
    bool
        is_tagged; /* mu_netlink_add_address() has added it. False if the kernel lacks IFA_PROTO. */
    uint32_t created_cs; /* Hundredths of a second since the boot. */
};

/* A default route of any table, or a route of the main table without a gateway that is not
 * link-local. */
struct mu_netlink_route {
    uint32_t link;
    struct mu_ip subnet;
    unsigned prefix;
    struct mu_ip gateway;
    uint64_t rank; /* The lowest is preferred: the main table, then the metric. */
};

/* The lists are in the kernel's order. */
struct mu_netlink_state {
    MU_VEC(struct mu_netlink_link) links;
    MU_VEC(struct mu_netlink_address) addresses;
    MU_VEC(struct mu_netlink_route) routes;
};

/* Reads 'parts', a set of enum mu_netlink_part. The other lists are empty. */
MU_NODISCARD int mu_netlink_read(struct mu_arena *arena, unsigned parts,
                                 struct mu_netlink_state *ret_state);

/* These return null if nothing is found. A label in 'name', as in eth0:1, is ignored. */
const struct mu_netlink_link *mu_netlink_find_link(const struct mu_netlink_state *state,
                                                   const char *name);
const struct mu_netlink_link *mu_netlink_get_link(const struct mu_netlink_state *state,
                                                  uint32_t index);

/* Returns whether 'lower' is an uplink of the bridge, a port of the bond, or the parent of 'upper'.
 */
bool mu_netlink_is_lower(const struct mu_netlink_link *upper, const struct mu_netlink_link *lower);

/* Returns null if 'link' has a carrier, and so has a path through its lower devices, if it has any.
 * Otherwise returns the lowest device that is at fault. */
const struct mu_netlink_link *mu_netlink_find_lost_carrier(const struct mu_netlink_state *state,
                                                           const struct mu_netlink_link *link);

/* A 'link' of 0 is any interface except the loopback, where an address serves no neighbor. */
const struct mu_netlink_address *mu_netlink_find_address(const struct mu_netlink_state *state,
                                                         uint32_t link, const struct mu_ip *ip);

/* Returns the default gateway of 'link' for addresses of the same family as 'ip'. */
const struct mu_ip *mu_netlink_find_gateway(const struct mu_netlink_state *state, uint32_t link,
                                            const struct mu_ip *ip);

/* Returns another address of 'link' in the subnet of 'neighbor' that is not tagged. */
const struct mu_ip *mu_netlink_find_own_address(const struct mu_netlink_state *state, uint32_t link,
                                                const struct mu_ip *neighbor);

/* Likewise, or else a link-local IPv6 address, or a tagged IPv4 address in the subnet. */
const struct mu_ip *mu_netlink_find_source(const struct mu_netlink_state *state, uint32_t link,
                                           const struct mu_ip *neighbor);

struct mu_netlink_choice {
    const struct mu_netlink_link *link; /* Null: 'nic' does not exist, or no interface fits. */
    unsigned prefix;                    /* 0: neither specified nor found. */
};

/* Chooses the interface and prefix length for 'ip'. 'nic' (or null, or empty) and 'prefix' (or 0)
 * are obeyed. The rest comes from the interface that has the address; else from the most specific
 * direct route, as with IPaddr2; else from the subnet of another address.
 *
 * The carrier has no influence. An interface that is administratively down has lost its IPv6
 * addresses, so for IPv6 only 'nic' finds it. */
struct mu_netlink_choice mu_netlink_choose(const struct mu_netlink_state *state,
                                           const struct mu_ip *ip, const char *nic,
                                           unsigned prefix);

struct mu_netlink_address_options {
    struct mu_ip broadcast; /* IPv4; optional. */
    const char *label;      /* IPv4; optional. */
    uint32_t preferred_s;   /* UINT32_MAX: forever. */
    bool has_no_prefix_route;
};

/* The address is usable at once: the kernel's duplicate address detection is skipped. */
MU_NODISCARD int mu_netlink_add_address(const struct mu_netlink_address *address,
                                        const struct mu_netlink_address_options *options);
MU_NODISCARD int mu_netlink_delete_address(const struct mu_netlink_address *address);

/* Sets promote_secondaries, without which the secondary IPv4 addresses of a subnet are deleted
 * with the primary address. */
MU_NODISCARD int mu_netlink_promote_secondaries(uint32_t link);

/* The kernel deletes IPv4 routes with their interface or address, and sends no event for them.
 * Returns whether that can have happened. The routes of 'now' are not used. */
bool mu_netlink_may_have_lost_routes(const struct mu_netlink_state *before,
                                     const struct mu_netlink_state *now);

/* Returns a non-blocking descriptor that is readable after a change of 'parts'. Subscribe before
 * the first mu_netlink_read(). The kernel can delay the event of a carrier by up to a second if
 * another link has just changed. With MU_NETLINK_ROUTES alone, only the routes that
 * mu_netlink_read() lists cause events. */
MU_NODISCARD int mu_netlink_subscribe(unsigned parts);

/* Discards pending events. Returns whether the state must be read again, as also after an
 * overflow, which poll(2) reports as POLLERR. */
bool mu_netlink_drain(int fd);

#endif /* MU_SYS_NETLINK_H */
