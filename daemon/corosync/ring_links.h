/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_LINKS_H
#define MU_DAEMON_COROSYNC_RING_LINKS_H

/* Ring links: finds the Corosync links that do not reach a member which another link reaches.
 *
 * The calls can block, so only the sensor's thread makes them.
 *
 * Invariant: Corosync is not queried if it has only one link. */

#include <corosync/cfg.h>
#include <jansson.h>
#include <stdbool.h>

/* Starts zeroed. */
struct mu_ring_links {
    corosync_cfg_handle_t handle;
    bool is_open;
    json_t *known; /* By "LINK:NODEID": true if connected, or the time from which it is dead. */
};

/* Returns a new string "LINK:NODEID ...", which is empty if no link is dead; or null if that is not
 * known yet. 'votes' is as in muster-api(7). */
json_t *mu_ring_links_read_dead(struct mu_ring_links *links, const json_t *votes, uint32_t local_id,
                                uint32_t token_ms);

void mu_ring_links_close(struct mu_ring_links *links);

#endif /* MU_DAEMON_COROSYNC_RING_LINKS_H */
