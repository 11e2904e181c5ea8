/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_HEALTH_HEALTH_TARGET_H
#define MU_HEALTH_HEALTH_TARGET_H

/* Health target: finds the cluster address to which a health check connects.
 *
 * Invariant: no host name is resolved. */

#include "base/ip.h"
#include "model/health_check.h"

/* Returns no address for a command, a host name, and a loopback or link-local address. */
struct mu_ip mu_health_target_parse_ip(const struct mu_health_check *check);

/* Returns whether 'check' connects to a host name, other than a form of "localhost". */
bool mu_health_target_is_name(const struct mu_health_check *check);

struct mu_health_address {
    const char *resource;
    struct mu_ip ip;
};

struct mu_health_addresses {
    struct mu_health_address *items; /* Never null. */
    size_t count;
};

/* Lists the address resources, on 'arena'. */
struct mu_health_addresses mu_health_target_list_addresses(struct mu_arena *arena,
                                                           const struct mu_config *config,
                                                           int64_t now_ms);

#endif /* MU_HEALTH_HEALTH_TARGET_H */
