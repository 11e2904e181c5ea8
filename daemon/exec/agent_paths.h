/* SPDX-License-Identifier: GPL-2.0-or-later */
/* daemon/exec/agent_paths.h - Where do agents log and work?
 *
 * In the places that they know from Pacemaker, made as its packages make them: they
 * belong to the user hacluster, if there is one. */
#ifndef MU_DAEMON_EXEC_AGENT_PATHS_H
#define MU_DAEMON_EXEC_AGENT_PATHS_H

#include <stdbool.h>

/* Makes the file, and the folder around it, if they are missing. False if agents could
 * not write there. */
bool mu_agent_paths_create_log(const char *file);

/* The same for the folder in which they start, and into which the kernel writes what is
 * left of those that crash. */
bool mu_agent_paths_create_workdir(const char *directory);

#endif /* MU_DAEMON_EXEC_AGENT_PATHS_H */
