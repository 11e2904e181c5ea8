/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_AGENT_LEASE_H
#define MU_SYS_AGENT_LEASE_H

/* Agent lease: determines whether a lease device (model/lease.h) is built in on this machine.
 *
 * Where the sbd daemon runs, it owns the watchdog and the disks, and fence_sbd is an agent like any
 * other. */

#include <stdbool.h>

/* Returns whether the sbd daemon runs here. A command such as "sbd list" does not count. */
bool mu_agent_lease_is_sbd_running(void);

/* The same with the processes in the directory 'proc'. */
bool mu_agent_lease_find_sbd(const char *proc);

/* Returns whether a fence device of 'type' needs no agent here. */
bool mu_agent_lease_is_builtin(const char *type);

#endif /* MU_SYS_AGENT_LEASE_H */
