/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_CONTAINER_H
#define MU_DAEMON_REMOTE_CONTAINER_H

/* Container: does the duties of process 1, which muster-remoted is in a bundle. */

#include <stdbool.h>

/* Returns at once unless the caller is process 1. That process reads the environment file of a
 * bundle and forks: the child returns, and the parent reaps orphans, passes signals on, and exits
 * with the child's status. The daemon thus waits only for the processes that it has started.
 * Returns whether the caller was process 1. */
bool mu_remoted_container_run_as_init(void);

#endif /* MU_DAEMON_REMOTE_CONTAINER_H */
