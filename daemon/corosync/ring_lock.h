/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_LOCK_H
#define MU_DAEMON_COROSYNC_RING_LOCK_H

/* Ring lock: serializes the calls that create or destroy handles of Corosync's libraries.
 *
 * Each library keeps its handles in one table of libqb (lib/hdb.c), which claims and clears slots
 * without a lock, so two threads can get the same slot. cmap_finalize() also iterates over the
 * trackers of all handles. Other calls touch only the slot of their own handle.
 *
 * Invariant: every *_initialize(), *_finalize() and cmap_track_add() of musterd holds the lock.
 * The holder can wait for Corosync, so only code that may itself wait for Corosync takes it. */

#include <corosync/corotypes.h>

#define MU_RING_LOCKED(call) (mu_ring_lock_acquire(), mu_ring_lock_release(call))

void mu_ring_lock_acquire(void);

/* Returns 'result'. */
cs_error_t mu_ring_lock_release(cs_error_t result);

#endif /* MU_DAEMON_COROSYNC_RING_LOCK_H */
