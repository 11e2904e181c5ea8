/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_NODE_H
#define MU_DAEMON_GUARD_NODE_H

/* Node: the guard of a cluster node. It turns what happens into events of guard/guard.h, and
 * performs the effects.
 *
 * Invariant: after its start the loop waits for no disk, log or client; only for the keepalive
 * of the watchdog. */

#include "daemon/guard/device.h"
#include "sys/settings.h"

/* Returns an exit status. 'argv' is for the execution of a new release. */
int mu_guardd_node_run(const struct mu_settings *settings, const struct mu_guardd_choice *choice,
                       char **argv);

#endif /* MU_DAEMON_GUARD_NODE_H */
