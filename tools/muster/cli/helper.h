/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_CLI_HELPER_H
#define MU_TOOLS_MUSTER_CLI_HELPER_H

/* Helper: finds the programs that muster runs for its commands. */

#include "tools/common/cli/tool.h"

/* Returns the path of 'name': beside this program in a build tree, otherwise relative to its
 * installation directory. */
const char *mu_helper_find(struct mu_tool *tool, const char *name);

#endif /* MU_TOOLS_MUSTER_CLI_HELPER_H */
