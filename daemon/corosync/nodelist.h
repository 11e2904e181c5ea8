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

/* What a survey begins with that is a change of the nodelist and no question. A
 * JSON object follows, with one of:
 *   "add": {"name", "id", "addresses": [], "votes", "round_trip_us"}
 *   "remove": NAME
 *   "leave": NAME   that node runs "muster cluster destroy"
 *   "stop": BOOL    all daemons shut down at once; false only tests for support.
 *                   With "destroy_except": NAME, all other nodes also run
 *                   "muster cluster destroy".
 * An addition or removal may have a "change" string. A later one with that
 * string as "undoes" restores the file byte for byte; it is carried out as
 * written only by a daemon that does not remember the change. */
#define MU_NODELIST_SURVEY "nodelist "

/* Where this file exists, Proxmox VE overwrites corosync.conf from it. */
#define MU_NODELIST_PROXMOX "/etc/pve/corosync.conf"
#define MU_NODELIST_PROXMOX_REFUSAL \
    "cannot change corosync.conf: Proxmox VE manages it in /etc/pve; use " \
    "\"pvecm add\" or \"pvecm delnode\", then \"muster node delete\""

/* What corosync.conf says was chosen, see model/pace.h; on the heap, or null. */
char *mu_nodelist_failover(void);

/* Makes the change that 'survey' asks for; we are the node 'name'. Returns the
 * answer as JSON text on the heap, or null without memory: {"nodelist": true}, or
 * false with a "problem"; and "retires": true, which release 0.2 lacks. */
char *mu_nodelist_change(const char *survey, const char *name);

/* Returns whether 'survey' asks all daemons to shut down. */
bool mu_nodelist_is_stop(const char *survey);

#endif /* MU_DAEMON_COROSYNC_NODELIST_H */
