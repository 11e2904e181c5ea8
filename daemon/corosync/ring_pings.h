/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_PINGS_H
#define MU_DAEMON_COROSYNC_RING_PINGS_H

/* Ring pings: detects whether a node that has left the ring still responds on a link.
 *
 * Kronosnet's link state alone is not sufficient. For some seconds after a link was created or was
 * down, its timeout is up to ten times as long, so it can appear to be up although the node is
 * dead. The counters of pings and pongs are used during that time. Nothing here waits for a ping,
 * and without Kronosnet no node answers. */

#include <corosync/cmap.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/time.h"
#include "node/event.h"

enum { MU_RING_LINKS_COUNT_MAX = 8 };

struct mu_ring_pings_peer {
    uint32_t id;
    int64_t unanswered[MU_RING_LINKS_COUNT_MAX]; /* Pings without a pong, by
                                                    link. */
};

/* All zero: closed. */
struct mu_ring_pings {
    bool is_open;
    cmap_handle_t stats;
    struct mu_instant counted; /* When the last ring began. */
    /* Its other nodes, and the missing ones that answered then. */
    struct mu_ring_pings_peer peers[MU_MEMBERS_COUNT_MAX];
    uint32_t peers_count;
};

/* Stays closed if Corosync has no statistics. */
void mu_ring_pings_open(struct mu_ring_pings *pings);
void mu_ring_pings_close(struct mu_ring_pings *pings);

/* Call it for each new ring. Returns whether a node of an earlier ring is
 * missing and has answered ever since; a failed link often causes several rings
 * in a row. 'node_id' is this node. */
bool mu_ring_pings_check_missing_peers(struct mu_ring_pings *pings,
                                       const struct mu_event_ring *ring, uint32_t node_id,
                                       struct mu_instant now);

#endif /* MU_DAEMON_COROSYNC_RING_PINGS_H */
