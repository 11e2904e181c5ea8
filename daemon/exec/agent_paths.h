/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Agent paths: creates the log file and the working directory of agents.
 *
 * Paths and permissions are those of Pacemaker's packages. The owner is the user hacluster, if it
 * exists. */
#ifndef MU_DAEMON_EXEC_AGENT_PATHS_H
#define MU_DAEMON_EXEC_AGENT_PATHS_H

#include <stdbool.h>

/* Creates the log file and its directory if they are missing. Returns false if agents cannot write
 * there. */
bool mu_agent_paths_create_log(const char *file);

/* The same for the agents' working directory, which receives their core dumps. */
bool mu_agent_paths_create_workdir(const char *directory);

#endif /* MU_DAEMON_EXEC_AGENT_PATHS_H */
