/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LOCAL_DAEMON_H
#define MU_TOOLS_COMMON_LOCAL_DAEMON_H

/* Local daemon: determines whether this machine is meant to run musterd or muster-remoted.
 *
 * It checks only files, so the answer does not depend on whether the daemon is running. */

#include <stdbool.h>

#define MU_LOCAL_DAEMON_MEMBERS_ONLY \
    "this machine is not a cluster node; run the command on a cluster node"

/* Returns whether this machine has the package muster-remote, which has no musterd. */
bool mu_local_daemon_lacks_musterd(void);

/* Returns whether this machine has joined as a remote node, or can be nothing else. */
bool mu_local_daemon_is_remote(void);

/* Returns the name of the daemon, which is also that of its systemd unit. */
const char *mu_local_daemon_name(void);

/* Returns the cause and the remedy for a remote node on which no daemon is running. */
const char *mu_local_daemon_explain_absence(void);

#endif /* MU_TOOLS_COMMON_LOCAL_DAEMON_H */
