/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_ADOPT_SBD_H
#define MU_TOOLS_SETUP_ADOPT_SBD_H

/* Adopt sbd: passes the watchdog between sbd, which goes with Pacemaker, and muster-guard.
 *
 * sbd.service refuses a manual start or stop, and a stop would also stop Corosync, which
 * requires the unit. So sbd is disabled and then gets SIGTERM, on which it disarms; and it
 * is started as a dependency of Pacemaker. Each step can be repeated. A function that
 * returns an int returns an exit code.
 *
 * Invariant: sbd has disarmed before Pacemaker stops, and starts only after the guard has
 * exited. In between, the maintenance keeps the cluster from relying on either. */

#include "base/attr.h"
#include "tools/setup/adopt.h"

/* Checks that self-fencing can change hands on this node, whose old manager has 'cib'. */
MU_NODISCARD int mu_adopt_sbd_check(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* Prints its steps as indented lines of the plan, and what the new manager ignores. */
void mu_adopt_sbd_print_plan(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* Records on disk whether sbd goes with Pacemaker. The next two do nothing if it does not. */
MU_NODISCARD int mu_adopt_sbd_save_marker(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* Stops sbd, and then Pacemaker, which waits for sbd when it stops. */
MU_NODISCARD int mu_adopt_sbd_stop(const struct mu_adopt *adopt);

/* Makes sbd start with Pacemaker. */
MU_NODISCARD int mu_adopt_sbd_enable(const struct mu_adopt *adopt);

/* Waits until Muster has armed each node that it is to fence by lease. */
MU_NODISCARD int mu_adopt_sbd_wait_guards_armed(const struct mu_adopt *adopt);

#endif /* MU_TOOLS_SETUP_ADOPT_SBD_H */
