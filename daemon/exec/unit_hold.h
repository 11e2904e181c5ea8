/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_UNIT_HOLD_H
#define MU_DAEMON_EXEC_UNIT_HOLD_H

/* Unit hold: defers the activation of a stopped service while its socket still listens.
 *
 * A hold is a transient unit that is ordered before the service and is slow to start. The start job
 * of the service waits for it, and connections queue in the socket, so a restart loses none. An
 * unmet condition would instead make the socket fail at its trigger limit.
 *
 * Invariants: a hold delays no stop, and expires by itself. No function waits for a reply, because
 * a stop is also correct without a hold. */

#include <systemd/sd-bus.h>

/* Begins a hold. Call it before the request to stop 'unit'. */
void mu_unit_hold_begin(sd_bus *bus, const char *unit);

/* Makes the time of the hold count from the end of the stop that has just been requested. */
void mu_unit_hold_renew(sd_bus *bus, const char *unit);

/* Ends the hold, if there is one. */
void mu_unit_hold_end(sd_bus *bus, const char *unit);

#endif /* MU_DAEMON_EXEC_UNIT_HOLD_H */
