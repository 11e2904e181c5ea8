/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_DISK_PROBE_H
#define MU_DAEMON_SERVICES_DISK_PROBE_H

/* Disk probe: tests the state directories of Muster and Corosync with a timed write.
 *
 * Mount flags do not show every read-only file system. A thread writes one block to an unnamed
 * file, past the page cache but without a sync, so that it flushes nothing of other programs.
 *
 * Invariant: the event loop never touches these disks. */

#include <stdbool.h>

struct mu_disk_probe;

/* Returns null with errno set on failure. */
struct mu_disk_probe *mu_disk_probe_new(const char *state_directory);

/* Null is accepted. */
void mu_disk_probe_free(struct mu_disk_probe *probe);

/* Call this once a second; calls are counted, so that a pause of the machine is no timeout.
 * 'corosync_directory' can be null. Returns the fault, valid until the next call, or null. */
const char *mu_disk_probe_poll(struct mu_disk_probe *probe, const char *corosync_directory);

/* Returns whether a poll has seen a finished test that included Corosync's directory. Until then,
 * the absence of a fault proves nothing. */
bool mu_disk_probe_has_result(const struct mu_disk_probe *probe);

#endif /* MU_DAEMON_SERVICES_DISK_PROBE_H */
