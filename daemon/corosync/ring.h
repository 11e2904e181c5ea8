/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_H
#define MU_DAEMON_COROSYNC_RING_H

/* Ring: what does Corosync say, and what do we tell the others through it?
 *
 * Holds the connections to Corosync (CPG, quorum, cmap, cfg), turns their
 * callbacks into events and sends messages from a bounded queue. When Corosync
 * asks whether it may stop, the answer is no.
 * It knows nothing of what messages mean and decides nothing.
 *
 * When Corosync is not there, or goes away, it says so once and tries again
 * for ever. It never sleeps and dispatches a bounded number of callbacks at a
 * time, so that a backlog cannot starve the loop.
 *
 * Invariant: between two RING_LOST events the first event is a RING, and every
 * event is about the group that we are a member of. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "daemon/corosync/ring_map.h"
#include "node/effect.h"
#include "node/event.h"
#include "sys/loop.h"

struct mu_ring;

struct mu_ring_handler {
    void *context; /* First argument of the functions below. */

    /* Corosync answers: who we are and who is configured. Called before the
     * first event and when what it says has changed; 'map' is borrowed. */
    void (*map)(void *context, uint32_t node_id, const struct mu_ring_map *map);

    /* Something happened. 'now' and 'wall_ms' are not set; what it points to
     * is borrowed. The function may call mu_ring_send(). */
    void (*event)(void *context, struct mu_event *event);

    /* Corosync's part of the site, after 'map' and after each reload; borrowed. Can be null. */
    void (*site)(void *context, const struct mu_site *site);
};

/* Allocates a ring that connects from 'loop' on. Null without memory. */
struct mu_ring *mu_ring_new(struct mu_loop *loop,
                            const struct mu_ring_handler *handler);

/* Queues one message; copied. It is dropped when its ring is not the installed
 * one by the time it could be sent. Own delivery is the only receipt. */
void mu_ring_send(struct mu_ring *ring, const struct mu_effect_send *send);

/* Sends what Corosync takes now; the rest goes by itself later. Called after
 * a batch of mu_ring_send(). */
void mu_ring_flush(struct mu_ring *ring);

/* Makes Corosync on the node stop. Failures are logged. */
void mu_ring_evict(struct mu_ring *ring, uint32_t node_id);

/* Leaves the group and joins it again; RING_LOST, then RING, come as events
 * from the loop. */
void mu_ring_rejoin(struct mu_ring *ring);

/* Counts the nodes of the ring 'id', and the missing nodes that answered pings
 * when it began. 0 if it is not the current ring. */
uint32_t mu_ring_count_answering(const struct mu_ring *ring, struct mu_ring_id id);

/* A sentence while Corosync cannot be used, else null. */
const char *mu_ring_trouble(const struct mu_ring *ring);

/* Tells whether there is trouble that Corosync's start, or a new ring, is
 * likely to end within seconds. */
bool mu_ring_is_joining(const struct mu_ring *ring);

/* Returns whether the handler has yet to get a configuration that Corosync has reloaded. */
bool mu_ring_is_reloading(const struct mu_ring *ring);

/* Sends what can be sent, leaves the group and closes the connections. Null
 * is accepted. */
void mu_ring_free(struct mu_ring *ring);

#endif /* MU_DAEMON_COROSYNC_RING_H */
