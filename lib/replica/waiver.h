/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_WAIVER_H
#define MU_REPLICA_WAIVER_H

/* Waiver: lets a prerequisite of a connection start without the probe of a remote node.
 *
 * A node can be unreachable only because such a resource, a route for example, has not started. If
 * the resource is banned from the node, safety.c waives the probe after one failed connection.
 *
 * Invariant: an instance that might not have obeyed its ban has a record as active, which hidden.h
 * keeps until a probe contradicts it. */

#include "base/vec.h"
#include "replica/apply.h"
#include "replica/removed.h"

/* What a change of the configuration must be compared with. */
struct mu_waivers {
    MU_VEC(uint32_t) node_ids;   /* The remote nodes that might run more than their records name. */
    MU_VEC(const char *) waived; /* "NODE RESOURCE" for each waiver on those nodes. */
};

/* Returns whether the primitive is a prerequisite of a connection, and 'node' a remote node. */
bool mu_waiver_is_possible(const struct mu_state *state, const struct mu_state_node *node,
                           uint32_t primitive);

/* Returns whether it is also banned from that node. */
bool mu_waiver_applies(const struct mu_state *state, const struct mu_state_node *node,
                       uint32_t primitive);

/* Call it before the configuration changes. The result is on the scratch arena. */
struct mu_waivers mu_waiver_list(struct mu_apply *apply);

/* Call it after the change. Records as active each of the 'primitives' of the former configuration
 * that has got a waiver on a node of 'before'. */
void mu_waiver_doubt_new(struct mu_apply *apply, const struct mu_waivers *before,
                         const struct mu_removed *primitives);

#endif /* MU_REPLICA_WAIVER_H */
