/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_PEERS_H
#define MU_AGENTS_PG_PEERS_H

/* Peers: evaluates the standbys from what the primary sees of them over time. Pure.
 *
 * A standby is lost after standby_timeout without a connection, or without progress while it is
 * behind. A slot may retain as much WAL as the disk still has free. A standby is slow if,
 * for some seconds, each of its flushes takes long, and much longer than that of another. */

#include "agents/pg/core/policy.h"

struct mu_pg_peer {
    /* The latest observation. */
    bool is_connected;
    bool is_streaming;
    bool is_slot_invalid;
    uint64_t flushed;
    int64_t delay_ms;  /* Of its last flush. */
    uint64_t retained; /* Beyond what the last checkpoint needs. */
    /* Kept by mu_pg_peers_evaluate(). */
    uint64_t last_flushed;
    int64_t alive_ms;
    int64_t excluded_until_ms;
    int64_t delayed_since_ms;
    int64_t slow_until_ms;
    int streak; /* Positive: delayed flushes in a row. Negative: timely flushes. */
};

struct mu_pg_peer_facts mu_pg_peers_evaluate(struct mu_pg_peer peers[MU_PG_NODES_MAX],
                                             const struct mu_pg_facts *facts, uint64_t free_bytes,
                                             int64_t now_ms);

#endif /* MU_AGENTS_PG_PEERS_H */
