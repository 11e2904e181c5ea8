/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_LEASE_H
#define MU_NODE_LEASE_H

/* Lease: whether this node's state is recent enough to launch operations from.
 *
 * Each TICK renews the lease. After a pause between two events the daemon may have been
 * frozen, with older messages still waiting. It is then behind until a message that it
 * sent after the pause has been delivered to it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/instant.h"

struct mu_core_lease {
    struct mu_instant renewed; /* When the newest TICK of this view arrived. */
    bool is_behind;
    uint64_t behind_sequence; /* Of the message that ends it; 0: not sent yet. */
};

static inline void
mu_lease_renew(struct mu_core_lease *lease, struct mu_instant now)
{
    lease->renewed = now;
}

static inline void
mu_lease_on_daemon_stall(struct mu_core_lease *lease)
{
    lease->is_behind = true;
    lease->behind_sequence = 0;
}

/* A message that was sent in the former ring may be lost. */
static inline void
mu_lease_on_ring_change(struct mu_core_lease *lease)
{
    lease->behind_sequence = 0;
}

static inline void
mu_lease_on_message_sent(struct mu_core_lease *lease, uint64_t sequence)
{
    if (lease->behind_sequence == 0) {
        lease->behind_sequence = sequence;
    }
}

/* 'sequence' is that of a message of this daemon. */
static inline void
mu_lease_on_message_delivered(struct mu_core_lease *lease, uint64_t sequence)
{
    if (lease->behind_sequence != 0 && sequence >= lease->behind_sequence) {
        lease->is_behind = false;
    }
}

#endif /* MU_NODE_LEASE_H */
