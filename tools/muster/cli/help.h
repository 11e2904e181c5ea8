/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_HELP_H
#define MU_TOOLS_MUSTER_HELP_H

/* Help: generated from the command table, as text or JSON. */

#include "tools/common/cli/tool.h"

/* Prints help on 'command'; without one on 'level'; without either on muster. */
void mu_help_print(struct mu_tool *tool, const char *level, const struct mu_tool_command *command);

/* Reports that no command of 'level' (may be null) was named, and lists them.
 * Returns MU_TOOL_USAGE. */
int mu_help_missing_command(struct mu_tool *tool, const char *level);

#endif /* MU_TOOLS_MUSTER_HELP_H */
