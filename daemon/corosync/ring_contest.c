/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/corosync/ring_contest.h"

static bool
is_contested(const struct mu_ring_contest *contest)
{
    return contest->quorum.ring.node == contest->contested.node &&
           contest->quorum.ring.seq == contest->contested.seq;
}

bool
mu_ring_contest_record_quorum(struct mu_ring_contest *contest, const struct mu_event_quorum *quorum)
{
    contest->quorum = *quorum;
    return !quorum->is_quorate || is_contested(contest);
}

bool
mu_ring_contest_record_ring(struct mu_ring_contest *contest, const struct mu_event_ring *ring)
{
    if (!ring->is_contested) {
        return false;
    }
    contest->contested = ring->ring;
    return contest->quorum.is_quorate && is_contested(contest);
}
