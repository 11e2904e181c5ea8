/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_UPDATE_PREVIEW_H
#define MU_TOOLS_MUSTER_UPDATE_PREVIEW_H

/* Prints the dry run of "muster cluster update", as text or JSON. */

#include "procedure/update_plan.h"
#include "tools/common/cli/tool.h"

/* Prints the steps and the expected downtime of each service. Returns the command's exit status:
 * a failure if the update would stop at an obstacle. */
int mu_update_preview_print(struct mu_tool *tool, const struct mu_update_plan_input *input);

#endif /* MU_TOOLS_MUSTER_UPDATE_PREVIEW_H */
