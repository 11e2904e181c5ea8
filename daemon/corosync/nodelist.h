/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_NODELIST_H
#define MU_DAEMON_COROSYNC_NODELIST_H

/* Nodelist: updates the local corosync.conf when a node is added or removed.
 *
 * An administrator requests the change on any node. The daemons deliver it in total order, and each
 * edits its own file. The requester reloads Corosync when all have replied. */

#include <stdbool.h>

#include "base/attr.h"

/* Returns the token profile in corosync.conf (ring/token_profile.h) on the heap, or null. */
char *mu_nodelist_read_token_profile(void);

/* Applies 'json', the argument of the query NODELIST, on the node 'name'. Returns the
 * answer as JSON text on the heap, or null without memory: {"nodelist": true}, or
 * false with a "problem"; and "retires": true, which the commands of 0.3 require. */
char *mu_nodelist_change(const char *json, const char *name);

/* Returns whether 'json' asks all daemons to shut down. */
bool mu_nodelist_is_shutdown_request(const char *json);

#endif /* MU_DAEMON_COROSYNC_NODELIST_H */
