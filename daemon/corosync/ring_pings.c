/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/corosync/ring_pings.h"

#include <inttypes.h>

#include "base/array.h"
#include "base/text.h"
#include "daemon/corosync/ring_lock.h"

enum {
    /* After this a link has its normal timeout, which is shorter than the
     * token's. The counters would then only add up the packets that any network
     * loses. */
    LINK_SETTLED_MS = 10000,
    PINGS_IN_FLIGHT_MAX = 1,
};

struct key {
    char text[CMAP_KEYNAME_MAXLEN + 1];
};

static struct key
link_stats_key(uint32_t node_id, int link, const char *name)
{
    struct key key;

    mu_text_format(key.text, sizeof(key.text), "stats.knet.node%" PRIu32 ".link%d.%s", node_id,
                   link, name);
    return key;
}

static bool
is_connected(cmap_handle_t stats, uint32_t node_id, int link)
{
    struct key key = link_stats_key(node_id, link, "connected");
    uint8_t connected = 0;

    return cmap_get_uint8(stats, key.text, &connected) == CS_OK && connected;
}

/* False: there is no such link. */
static bool
unanswered_pings_get(cmap_handle_t stats, uint32_t node_id, int link, int64_t *ret_count)
{
    struct key pings = link_stats_key(node_id, link, "tx_ping_packets");
    struct key pongs = link_stats_key(node_id, link, "rx_pong_packets");
    uint64_t sent;
    uint64_t received;

    if (cmap_get_uint64(stats, pings.text, &sent) != CS_OK ||
        cmap_get_uint64(stats, pongs.text, &received) != CS_OK) {
        return false;
    }
    *ret_count = (int64_t)sent - (int64_t)received;
    return true;
}

static bool
is_peer_answering_pings(cmap_handle_t stats, const struct mu_ring_pings_peer *peer, bool is_settled)
{
    for (int link = 0; link < MU_RING_LINKS_COUNT_MAX; link++) {
        int64_t unanswered;

        if (is_connected(stats, peer->id, link) &&
            (is_settled || (unanswered_pings_get(stats, peer->id, link, &unanswered) &&
                            unanswered - peer->unanswered[link] <= PINGS_IN_FLIGHT_MAX))) {
            return true;
        }
    }
    return false;
}

static bool
has_node(const struct mu_event_ring *ring, uint32_t node_id)
{
    return MU_ANY(node, ring->ring_nodes, ring->ring_nodes_count, *node == node_id);
}

void
mu_ring_pings_open(struct mu_ring_pings *pings)
{
    pings->is_open = MU_RING_LOCKED(cmap_initialize_map(&pings->stats, CMAP_MAP_STATS)) == CS_OK;
}

void
mu_ring_pings_close(struct mu_ring_pings *pings)
{
    if (pings->is_open) {
        (void)MU_RING_LOCKED(cmap_finalize(pings->stats));
    }
    *pings = (struct mu_ring_pings){0};
}

bool
mu_ring_pings_check_missing_peers(struct mu_ring_pings *pings, const struct mu_event_ring *ring,
                                  uint32_t node_id, struct mu_instant now)
{
    bool is_settled = mu_instant_is_due(mu_instant_after(pings->counted, LINK_SETTLED_MS), now);
    uint32_t answering = 0;

    for (uint32_t i = 0; i < pings->peers_count; i++) {
        if (!has_node(ring, pings->peers[i].id) &&
            is_peer_answering_pings(pings->stats, &pings->peers[i], is_settled)) {
            pings->peers[answering++].id = pings->peers[i].id;
        }
    }
    pings->peers_count = answering;
    for (uint32_t i = 0; pings->is_open && i < ring->ring_nodes_count; i++) {
        if (ring->ring_nodes[i] != node_id && pings->peers_count < MU_MEMBERS_COUNT_MAX) {
            pings->peers[pings->peers_count++].id = ring->ring_nodes[i];
        }
    }
    for (uint32_t i = 0; i < pings->peers_count; i++) {
        struct mu_ring_pings_peer *peer = &pings->peers[i];

        for (int link = 0; link < MU_RING_LINKS_COUNT_MAX; link++) {
            peer->unanswered[link] = 0;
            (void)unanswered_pings_get(pings->stats, peer->id, link, &peer->unanswered[link]);
        }
    }
    pings->counted = now;
    return answering > 0;
}
