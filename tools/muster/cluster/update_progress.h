/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_UPDATE_PROGRESS_H
#define MU_TOOLS_MUSTER_UPDATE_PROGRESS_H

/* Prints the progress of a cluster update. Both functions return an exit code. */

#include "tools/common/cli/tool.h"

/* Prints the newest update with its nodes. */
int mu_update_progress_print(struct mu_tool *tool);

/* Prints each change until the update needs a user or is over, also across restarts of musterd.
 * Fails unless the update then has the state 'expected'. */
int mu_update_progress_follow(struct mu_tool *tool, const char *expected);

#endif /* MU_TOOLS_MUSTER_UPDATE_PROGRESS_H */
