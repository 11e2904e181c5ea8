/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_AT_H
#define MU_TOOLS_MUSTER_AT_H

/* At: runs a read-only command on a recorded state; implements --at and --recording.
 *
 * Invariant: such a command never mixes the present into its answer. */

#include "tools/common/cli/tool.h"

/* Sets tool->past if the options ask for that. Returns an exit code. */
MU_NODISCARD int mu_at_open_past_state(struct mu_tool *tool, const struct mu_tool_command *command);

/* Releases tool->past, also after an error. */
void mu_at_close_past_state(struct mu_tool *tool);

#endif /* MU_TOOLS_MUSTER_AT_H */
