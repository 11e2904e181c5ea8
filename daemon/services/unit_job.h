/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_UNIT_JOB_H
#define MU_DAEMON_SERVICES_UNIT_JOB_H

/* Unit job: determines why systemd is stopping this daemon.
 *
 * A restart of the unit, as an upgrade does it, is no reason to move services: the next daemon
 * takes them over. That holds only where Corosync stays, without which the others would fence this
 * node. */

#include <stdbool.h>

/* True while systemd restarts our unit and leaves that of Corosync alone. False
 * without systemd, and when it does not answer within a second. */
bool mu_unit_job_is_restart(void);

#endif /* MU_DAEMON_SERVICES_UNIT_JOB_H */
