/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_FENCEABLE_H
#define MU_WHATIF_FENCEABLE_H

/* Fenceable: whether fence devices, the topology and leases together can fence a node.
 *
 * The status, the audit and simulations all ask here, so they agree. */

#include "whatif/leases.h"

struct mu_fenceable {
    const struct mu_snapshot *snapshot;
    const struct mu_leases *leases; /* Null: self-fencing is off, or does not count. */
    const bool *broken;             /* By resource: the devices that do not work; or null. */
    bool is_every_device_broken;
};

/* Returns whether a device, the lease, or a level of the topology can fence 'node'. */
bool mu_fenceable_can_fence_node(const struct mu_fenceable *means, uint32_t node,
                                 struct mu_arena *arena);

/* Returns why 'node' cannot be fenced, or null if it can. 'device_fault' is null, or why its
 * devices are known not to work; 'broken_text' is the cause if means->broken decides. */
const char *mu_fenceable_explain(const struct mu_fenceable *means, uint32_t node,
                                 const char *device_fault, const char *broken_text,
                                 struct mu_arena *arena);

#endif /* MU_WHATIF_FENCEABLE_H */
