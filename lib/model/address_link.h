/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ADDRESS_LINK_H
#define MU_MODEL_ADDRESS_LINK_H

/* Address link: the state of the network link that an IP address resource has, or would have, on a
 * node, and the transient attributes in which nodes report their links.
 *
 * Invariant: a node whose links are all up has neither attribute. */

#include "model/snapshot.h"

/* Groups of "STATE INTERFACE RESOURCE...", separated by " / ". An unknown interface is "-". */
#define MU_ADDRESS_LINK_ATTRIBUTE "#links"
/* Its value for a remote node of release 0.3. */
#define MU_ADDRESS_LINK_UNMONITORED "unmonitored"
/* "LINK:NODEID ...": the Corosync links by which the node does not reach another member. */
#define MU_ADDRESS_LINK_COROSYNC_ATTRIBUTE "#corosync-links"

enum { MU_ADDRESS_LINK_NAME_SIZE = 16 }; /* IFNAMSIZ */

enum mu_address_kind {
    MU_ADDRESS_NONE,
    MU_ADDRESS_REPORTED,  /* IPaddr2 and the like: the link does not change the placement. */
    MU_ADDRESS_FOLLOWING, /* ocf:muster:ip follows the link. */
};

/* From the best to the worst. */
enum mu_address_link_state {
    MU_ADDRESS_LINK_UP,
    MU_ADDRESS_LINK_CHECKING, /* The first answer of the gateway is awaited. */
    MU_ADDRESS_LINK_UNKNOWN,  /* The daemon cannot read the interfaces. */
    MU_ADDRESS_LINK_HELD,     /* Up, in the hold-down after a loss. */
    MU_ADDRESS_LINK_FLAPPING, /* Up, in the hold-down after repeated losses. */
    MU_ADDRESS_LINK_NO_GATEWAY,
    MU_ADDRESS_LINK_NO_CARRIER,
    MU_ADDRESS_LINK_DOWN,
    MU_ADDRESS_LINK_NO_INTERFACE,
};

struct mu_address_link {
    const char *resource;
    enum mu_address_link_state state;
    char interface[MU_ADDRESS_LINK_NAME_SIZE]; /* Empty if it is unknown. */
};

static inline bool
mu_address_link_is_lost(enum mu_address_link_state state)
{
    return state >= MU_ADDRESS_LINK_NO_GATEWAY;
}

/* 'resource' is an index into config->resources, or MU_CONFIG_NONE. */
enum mu_address_kind mu_address_link_classify(const struct mu_config *config, uint32_t resource);

/* Returns whether the two links have the same state and interface. */
bool mu_address_link_is_same(const struct mu_address_link *a, const struct mu_address_link *b);

/* Returns whether one of the links before 'index' is the same. */
bool mu_address_link_is_repeated(const struct mu_address_link *links, size_t index);

/* Returns the value of the attribute, or null if all links are up. */
const char *mu_address_link_format(struct mu_arena *arena, const struct mu_address_link *links,
                                   size_t count);

/* Returns the link of 'resource' by the attribute's 'value', which can be null or malformed. */
struct mu_address_link mu_address_link_parse(const char *value, const char *resource);

/* Returns whether any node has the attribute. */
bool mu_address_link_has_reports(const struct mu_status *status);

/* Returns the link of a resource on a node. It is up for a resource that is no address, and if
 * either index is MU_CONFIG_NONE. */
struct mu_address_link mu_address_link_get(const struct mu_snapshot *snapshot, uint32_t resource,
                                           uint32_t node);

/* Returns a clause such as: interface "eth1" has no carrier. */
const char *mu_address_link_describe(struct mu_arena *arena, const struct mu_address_link *link);

/* Returns what to do about a link of 'node' in this state, or null. */
const char *mu_address_link_advise(struct mu_arena *arena, enum mu_address_link_state state,
                                   const char *node);

#endif /* MU_MODEL_ADDRESS_LINK_H */
