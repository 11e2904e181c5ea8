/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_CONTEST_H
#define MU_DAEMON_COROSYNC_RING_CONTEST_H

/* Ring contest: decides which QUORUM events need the state of Corosync's links.
 *
 * Querying the links takes time, which an ordinary failover must not spend.
 * Invariant: the last QUORUM of a ring that is contested or has no quorum gets
 * them, whether Corosync reports it before or after the RING. */

#include <stdbool.h>

#include "node/event.h"

struct mu_ring_contest {
    struct mu_ring_id contested;   /* The newest contested ring. */
    struct mu_event_quorum quorum; /* The newest QUORUM event. */
};

/* Records a QUORUM event. Returns whether it needs the links. */
bool mu_ring_contest_record_quorum(struct mu_ring_contest *contest,
                                   const struct mu_event_quorum *quorum);

/* Records a RING event. Returns whether 'contest->quorum' has arrived too early
 * to get the links, and must be repeated. Repeat it before the RING, on which
 * the core sends the HELLO that reports the links. */
bool mu_ring_contest_record_ring(struct mu_ring_contest *contest, const struct mu_event_ring *ring);

#endif /* MU_DAEMON_COROSYNC_RING_CONTEST_H */
