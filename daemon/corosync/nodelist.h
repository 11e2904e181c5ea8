/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_NODELIST_H
#define MU_DAEMON_COROSYNC_NODELIST_H

/* Nodelist: this machine's corosync.conf, when a node comes or goes.
 *
 * An operator says it once, on any node; the daemons carry it to all in the
 * order that they share, and each changes its own file. Corosync is told by who
 * asked, when all have answered. */

#include <stdbool.h>

#include "base/attr.h"

/* What corosync.conf says was chosen, see model/token_profile.h; on the heap, or null. */
char *mu_nodelist_failover(void);

/* Applies 'json', the argument of the query NODELIST, on the node 'name'. Returns the
 * answer as JSON text on the heap, or null without memory: {"nodelist": true}, or
 * false with a "problem"; and "retires": true, which the commands of 0.3 require. */
char *mu_nodelist_change(const char *json, const char *name);

/* Returns whether 'json' asks all daemons to shut down. */
bool mu_nodelist_is_stop(const char *json);

#endif /* MU_DAEMON_COROSYNC_NODELIST_H */
