/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_SITE_H
#define MU_DAEMON_COROSYNC_RING_SITE_H

/* Ring site: reads Corosync's part of the facts of a site (node/site.h).
 *
 * The addresses are those that Corosync has resolved, so the name service is not asked. */

#include <corosync/cfg.h>
#include <corosync/cmap.h>

#include "base/arena.h"
#include "daemon/corosync/ring_map.h"
#include "node/site.h"

/* Returns the facts for the nodes of 'map', on 'arena'; names are borrowed from 'map'. Null if
 * Corosync does not answer. */
const struct mu_site *mu_ring_site_read_config(struct mu_arena *arena, cmap_handle_t cmap,
                                               corosync_cfg_handle_t cfg,
                                               const struct mu_ring_map *map);

#endif /* MU_DAEMON_COROSYNC_RING_SITE_H */
