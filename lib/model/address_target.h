/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ADDRESS_TARGET_H
#define MU_MODEL_ADDRESS_TARGET_H

/* Address target: an IP address resource whose link a node monitors, with its parameters there.
 *
 * Invariant: an address that is invalid, or in another network namespace, is no target. */

#include "base/ip.h"
#include "base/vec.h"
#include "model/address_link.h"
#include "model/params.h"

struct mu_address_target {
    const char *resource;
    enum mu_address_kind kind;
    struct mu_ip ip;
    uint32_t prefix;
    const char *nic; /* Can be empty. */
    struct mu_ip gateway;
    bool has_auto_gateway;
};

struct mu_address_targets {
    MU_VEC(struct mu_address_target) list;
    bool has_node_rules;
    struct mu_instant next_change; /* By the wall clock. */
};

/* Returns whether an address is on a remote node that cannot report its link. */
bool mu_address_target_is_unmonitored(const struct mu_snapshot *snapshot, uint32_t resource,
                                      uint32_t node);

/* Lists the targets on the node of 'context', whose configuration can be null and is borrowed. */
struct mu_address_targets mu_address_target_list(struct mu_arena *arena,
                                                 struct mu_params_context context);

#endif /* MU_MODEL_ADDRESS_TARGET_H */
