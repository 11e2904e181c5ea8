/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RING_REMOTE_LEASE_H
#define MU_RING_REMOTE_LEASE_H

/* The times of a remote node's lease, for the cluster that waits and for estimates of downtime. */

#include <stdint.h>

enum {
    /* The shortest lease: it outlasts the loss of an executor that was the coordinator. */
    MU_REMOTE_LEASE_MS_MIN = 30000,
    /* The least timeout that a remote node's watchdog is asked for. A device may grant more. */
    MU_REMOTE_LEASE_WATCHDOG_MS = 5000,
    /* For clocks that run at different rates, and for the last LINKS of a former ring. */
    MU_REMOTE_LEASE_MARGIN_MS = 5000,
};

/* Returns a lease that covers an explicit 'outage_ms' and the pause of ring/pause.h. No lease
 * is renewed while Corosync detects a lost member, and two thirds of the minimum allow for that. */
static inline int64_t
mu_remote_lease_length_ms(int64_t outage_ms, int64_t pause_ms)
{
    const int64_t excess_ms = pause_ms + pause_ms * 6 / 5 - MU_REMOTE_LEASE_MS_MIN * 2 / 3;

    return MU_REMOTE_LEASE_MS_MIN + (outage_ms > excess_ms ? outage_ms : excess_ms);
}

/* Returns the time from the last grant to the proof that the node has reset itself. The watchdog
 * counts twice: it is fed once more when its daemon dies. A node reports as 'watchdog_ms' the time
 * that its device might take to fire, which can exceed the timeout. */
static inline int64_t
mu_remote_lease_wait_ms(int64_t lease_ms, int64_t watchdog_ms)
{
    return lease_ms + 2 * watchdog_ms + MU_REMOTE_LEASE_MARGIN_MS;
}

#endif /* MU_RING_REMOTE_LEASE_H */
