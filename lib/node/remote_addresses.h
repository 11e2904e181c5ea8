/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_REMOTE_ADDRESSES_H
#define MU_NODE_REMOTE_ADDRESSES_H

/* Remote addresses: sends a remote node the addresses whose links it must monitor, and publishes
 * its report in MU_ADDRESS_LINK_ATTRIBUTE.
 *
 * Invariants: without an address nothing is sent. The attribute names only configured addresses,
 * and the node cannot change it so often that no plan is finished. */

#include "base/digest.h"
#include "base/vec.h"
#include "node/core.h"

/* Of one node. Starts zeroed. */
struct mu_remote_addresses {
    struct mu_arena *arena;         /* Of the report, whose memory a new session uses again. */
    struct mu_digest config_digest; /* From which the targets were made. */
    struct mu_instant next_change;  /* Of the targets, by the wall clock. */
    uint64_t version;               /* Of the state, if the targets depend on it; else 0. */
    struct mu_digest sent;          /* Of the last ADDRESSES, or zero. */
    MU_VEC(char) report;            /* A string. No items: the node has not reported yet. */
    bool is_new;                    /* The report is neither validated nor published. */
    struct mu_instant resend;       /* The same report is not published again before. */
    struct mu_instant turn;         /* No change is published before. */
};

/* Starts a new session. */
void mu_remote_addresses_reset(struct mu_remote_addresses *addresses, struct mu_arena *arena);

/* Takes the text of CARRIERS. */
void mu_remote_addresses_store_report(struct mu_remote_addresses *addresses, const char *report);

/* Is called after a report, after a change of the configuration, and every second. */
void mu_remote_addresses_reconcile(struct mu_core *core, struct mu_remote_addresses *addresses,
                                   uint32_t node_id);

#endif /* MU_NODE_REMOTE_ADDRESSES_H */
