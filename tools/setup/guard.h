/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_GUARD_H
#define MU_TOOLS_SETUP_GUARD_H

/* Setup guard: probes the watchdog of this machine, and starts and stops muster-guard.
 *
 * Invariant: a guard that would reset the machine is never stopped. */

#include <stdbool.h>

#include "base/attr.h"
#include "tools/common/cli/tool.h"

/* Returns whether this machine has a usable watchdog. '*ret_text' is its name, or else the
 * cause and the remedy. */
bool mu_setup_guard_probe_watchdog(struct mu_tool *tool, const char **ret_text);

/* Starts the guard; at boot, the unit of musterd does that. Returns an exit code. */
MU_NODISCARD int mu_setup_guard_start(struct mu_tool *tool);

/* Disarms this node, then stops the guard. musterd must have stopped, or it would
 * arm the node again. Returns an exit code. */
MU_NODISCARD int mu_setup_guard_stop(struct mu_tool *tool);

#endif /* MU_TOOLS_SETUP_GUARD_H */
