/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_FILES_H
#define MU_DAEMON_COROSYNC_RING_FILES_H

/* Ring files: reads and writes corosync.conf and the key, and compares them with what Corosync
 * runs.
 *
 * Corosync does not publish its key. musterd therefore stores the identifier of the key file in the
 * cmap whenever Corosync has read that file; the record ends with the Corosync process.
 *
 * Invariant: a key is reported only by the identifier that every lease datagram shows in clear. */

#include <corosync/cmap.h>
#include <jansson.h>

#include "base/span.h"
#include "ring/ringconf.h"

#define MU_RING_FILES_CONF "/etc/corosync/corosync.conf"

struct mu_ring_files {
    const char *text; /* Empty if the file is unreadable. */
    struct mu_ringconf conf;
    struct mu_ringconf_summary summary;
    const char *key_path;
};

void mu_ring_files_read(struct mu_arena *arena, struct mu_ring_files *ret_files);

/* Returns the key file whose name ends in 'suffix'; empty if it is unreadable. */
struct mu_span mu_ring_files_read_key(struct mu_arena *arena, const struct mu_ring_files *files,
                                      const char *suffix);

/* Returns the identifier of 'key', or null if it is empty. */
const char *mu_ring_files_identify_key(struct mu_arena *arena, struct mu_span key);

/* Replaces or creates a file durably. It keeps its owner and mode, and a symbolic link stays one.
 * Returns 0, or -EIO with a message. */
MU_NODISCARD int mu_ring_files_write(struct mu_arena *arena, const char *path,
                                     struct mu_span content, struct mu_errbuf *err);

/* Called for each new connection to Corosync, and at the end of each reload. */
void mu_ring_files_record_key(cmap_handle_t cmap, bool is_reload);

/* Returns a new object: the field "corosync" that muster-corosync(8) describes. */
json_t *mu_ring_files_report(struct mu_arena *arena, const struct mu_ring_files *files,
                             cmap_handle_t cmap);

#endif /* MU_DAEMON_COROSYNC_RING_FILES_H */
