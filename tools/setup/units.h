/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_UNITS_H
#define MU_TOOLS_SETUP_UNITS_H

/* Setup units: returns the units of a destroyed cluster to systemd.
 *
 * Invariant: no unit is started, stopped or enabled. */

#include "tools/common/cli/tool.h"

/* Deletes the files that the stopped daemon has written for units. A failure is a warning. */
void mu_setup_units_release(struct mu_tool *tool);

#endif /* MU_TOOLS_SETUP_UNITS_H */
