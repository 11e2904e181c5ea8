/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_RING_ID_FILE_H
#define MU_DAEMON_SERVICES_RING_ID_FILE_H

/* Ring ID file: keeps Corosync running while its disk cannot be written.
 *
 * At each membership change, Corosync's only protocol thread opens the file ringid_NODE by name
 * and writes the new sequence number; it exits if that fails. During a disk fault, a copy in the
 * run directory is therefore mounted over that file. A reboot during the fault finds an older
 * number, as it can after any power loss, because Corosync does not sync the file.
 *
 * Invariants: the event loop never touches the disk. The mount outlasts musterd, and the number is
 * written back when a musterd finds the disk healthy. */

#include <stdbool.h>
#include <stdint.h>

struct mu_ring_id_file;

struct mu_ring_id_file_status {
    const char *directory; /* Corosync's state directory; null if it is unknown. */
    uint32_t node_id;
    uint64_t ring_seq; /* 0 before the first membership. */
    bool has_disk_fault;
};

/* Returns null with errno set on failure. */
struct mu_ring_id_file *mu_ring_id_file_new(const char *run_directory);

/* Null is accepted. */
void mu_ring_id_file_free(struct mu_ring_id_file *file);

/* Call this once a second. It mounts or unmounts the copy in the background. */
void mu_ring_id_file_update(struct mu_ring_id_file *file,
                            const struct mu_ring_id_file_status *status);

#endif /* MU_DAEMON_SERVICES_RING_ID_FILE_H */
