/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_PROBE_H
#define MU_DAEMON_COROSYNC_RING_PROBE_H

/* Ring probe: tests with UDP datagrams whether Corosync and the leases would work on a link.
 *
 * Every test blocks for at most a few seconds, plus the time to resolve host names. It returns
 * null, or the rest of a sentence that begins with this node. No probe changes a lease. */

#include "base/arena.h"
#include "base/digest.h"

struct mu_ring_probe_peer {
    const char *name;
    const char *address;
};

struct mu_ring_probe {
    struct mu_arena *arena;
    const char *address; /* Of this node. */
    struct mu_ring_probe_peer *peers;
    uint32_t peers_count;
};

bool mu_ring_probe_has_address(const struct mu_ring_probe *probe);

/* Tests that this node receives from all peers on an unused port. All nodes
 * must call it at the same time. */
const char *mu_ring_probe_test_link(const struct mu_ring_probe *probe, uint16_t port);

/* Tests that the guards of the peers answer. */
const char *mu_ring_probe_test_guards(const struct mu_ring_probe *probe);

/* Tests that a witness accepts 'key' from the node 'node_id'. */
const char *mu_ring_probe_test_witness(struct mu_arena *arena, const char *witness,
                                       uint32_t node_id, struct mu_digest key);

#endif /* MU_DAEMON_COROSYNC_RING_PROBE_H */
