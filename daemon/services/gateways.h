/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_GATEWAYS_H
#define MU_DAEMON_SERVICES_GATEWAYS_H

/* Gateways: sends ARP requests or neighbor solicitations to gateways, and counts the unanswered.
 *
 * Invariants: the addresses of one interface and gateway share the requests. Requests are counted,
 * not seconds, so a daemon that was stalled reports no loss. */

#include "health/address_damper.h"
#include "sys/netlink.h"

struct mu_gateway;

/* Starts zeroed. */
struct mu_gateways {
    struct mu_gateway *first;
};

/* Reads the answers of the gateway 'ip' on 'link', and sends a request if one is due. */
struct mu_address_sample mu_gateways_sample(struct mu_gateways *gateways,
                                            const struct mu_netlink_state *state,
                                            const struct mu_netlink_link *link,
                                            const struct mu_ip *ip, struct mu_instant now);

/* Closes the gateways that were not sampled since the last call. Returns when to sample next. */
struct mu_instant mu_gateways_close_unused(struct mu_gateways *gateways);

#endif /* MU_DAEMON_SERVICES_GATEWAYS_H */
