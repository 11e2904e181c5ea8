/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_HEALTH_TARGET_H
#define MU_MODEL_HEALTH_TARGET_H

/* Health target: finds the cluster address to which a health check connects.
 *
 * Invariant: no host name is resolved. */

#include "base/ip.h"
#include "model/health_check.h"

/* Returns no address for a command, a host name, and a loopback or link-local address. */
struct mu_ip mu_health_target_parse_ip(const struct mu_health_check *check);

/* Returns the id of the address resource that has 'ip', or null. */
const char *mu_health_target_find_resource(struct mu_arena *arena, const struct mu_config *config,
                                           const struct mu_ip *ip, int64_t now_ms);

#endif /* MU_MODEL_HEALTH_TARGET_H */
