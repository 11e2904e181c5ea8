/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/peers.h"

enum { DELAY_MS = 100, DELAY_FACTOR = 3, STREAK = 3, SLOW_AFTER_MS = 5000, SLOW_FOR_MS = 15000 };

/* Returns the least delay among 'nodes', or 0. */
static int64_t
best_delay_find(const struct mu_pg_peer *peers, mu_pg_nodes nodes)
{
    int64_t best_ms = INT64_MAX;

    for (mu_pg_nodes rest = nodes; rest; rest &= rest - 1) {
        const struct mu_pg_peer *peer = &peers[__builtin_ctzll(rest)];

        best_ms = peer->is_streaming && peer->delay_ms < best_ms ? peer->delay_ms : best_ms;
    }
    return best_ms == INT64_MAX ? 0 : best_ms;
}

static void
flush_note(struct mu_pg_peer *peer, int64_t best_ms, int64_t now_ms)
{
    if (peer->delay_ms < DELAY_MS || peer->delay_ms < DELAY_FACTOR * best_ms) {
        peer->streak = peer->streak > 0 ? -1 : peer->streak - (peer->streak > -STREAK);
        peer->slow_until_ms = peer->streak == -STREAK ? 0 : peer->slow_until_ms;
        return;
    }
    if (peer->streak <= 0) {
        peer->streak = 0;
        peer->delayed_since_ms = now_ms;
    }
    peer->streak += peer->streak < STREAK;
    if (peer->streak == STREAK && now_ms - peer->delayed_since_ms >= SLOW_AFTER_MS) {
        peer->slow_until_ms = now_ms + SLOW_FOR_MS + peer->delay_ms;
    }
}

static uint64_t
lag_get(const struct mu_pg_peer *peer, const struct mu_pg_facts *facts)
{
    const uint64_t position = facts->server.position;

    return position > peer->last_flushed ? position - peer->last_flushed : 0;
}

/* Returns whether the standby is lost. */
static bool
peer_update(struct mu_pg_peer *peer, const struct mu_pg_facts *facts, bool is_holder,
            int64_t now_ms)
{
    const struct mu_pg_settings *settings = &facts->settings;

    if (peer->alive_ms == 0) {
        peer->alive_ms = now_ms;
        peer->last_flushed = facts->server.position;
    }
    if (peer->is_connected &&
        (peer->flushed != peer->last_flushed || peer->flushed >= facts->server.position)) {
        peer->alive_ms = now_ms;
        peer->last_flushed = peer->flushed;
    }
    /* The pause bounds the number of records during a burst of writes. */
    if (settings->is_async && is_holder && lag_get(peer, facts) > settings->max_lag) {
        peer->excluded_until_ms = now_ms + settings->standby_timeout_ms;
    }
    return now_ms - peer->alive_ms >= settings->standby_timeout_ms ||
           now_ms < peer->excluded_until_ms;
}

struct mu_pg_peer_facts
mu_pg_peers_evaluate(struct mu_pg_peer peers[MU_PG_NODES_MAX], const struct mu_pg_facts *facts,
                     uint64_t free_bytes, int64_t now_ms)
{
    const uint64_t size_max = facts->settings.max_slot_size;
    struct mu_pg_peer_facts result = {0};

    for (mu_pg_nodes rest = facts->cluster.record.members & ~facts->self; rest; rest &= rest - 1) {
        struct mu_pg_peer *peer = &peers[__builtin_ctzll(rest)];
        const mu_pg_nodes node = rest & -rest;

        if (peer->is_streaming && peer->flushed != peer->last_flushed) {
            flush_note(peer,
                       best_delay_find(peers, facts->cluster.record.members & ~node &
                                                  ~facts->settings.async_nodes),
                       now_ms);
        }
        if (peer->is_connected && now_ms < peer->slow_until_ms) {
            result.slow |= node & ~facts->settings.async_nodes;
        }
        if (peer_update(peer, facts, facts->cluster.record.holders & node, now_ms)) {
            result.lost |= node;
        }
        if (peer->is_streaming && lag_get(peer, facts) <= facts->settings.max_lag) {
            result.near |= node;
        }
        if (peer->is_streaming && peer->flushed >= facts->progress.barrier) {
            result.at_barrier |= node;
        }
        if (peer->is_slot_invalid || peer->retained > free_bytes ||
            (size_max > 0 && peer->retained > size_max)) {
            result.oversized |= node;
        }
    }
    return result;
}
