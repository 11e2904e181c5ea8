/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_UNBLOCK_H
#define MU_DAEMON_COROSYNC_RING_UNBLOCK_H

/* Ring unblock: makes Corosync quorate with the votes that are present.
 *
 * Only the running Corosync is changed, never corosync.conf. It raises the
 * expected votes again as nodes return. */

#include <stdint.h>

/* Cancels wait_for_all and, if that is not enough, lowers the expected votes. A
 * quorum device that does not vote loses its votes, which are saved in
 * '*device_votes'. A failure is logged. 'node_id' is this node's. */
void mu_ring_unblock_quorum(uint32_t node_id, uint32_t *device_votes);

/* Returns the saved votes, if any, to the quorum device and restarts its unit.
 * Call it when all nodes are back. It does nothing if they would then depend on
 * the device for quorum, as a single node does. */
void mu_ring_unblock_restore_qdevice(uint32_t node_id, uint32_t *device_votes);

#endif /* MU_DAEMON_COROSYNC_RING_UNBLOCK_H */
