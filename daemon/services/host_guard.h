/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_HOST_GUARD_H
#define MU_DAEMON_SERVICES_HOST_GUARD_H

/* Host guard: the part of the host info that concerns self-fencing.
 *
 * It only reads settings, and never opens a watchdog or a disk. */

#include <jansson.h>

/* Returns a new object; muster(8) describes its fields under "check". */
json_t *mu_host_guard_collect_facts(void);

#endif /* MU_DAEMON_SERVICES_HOST_GUARD_H */
