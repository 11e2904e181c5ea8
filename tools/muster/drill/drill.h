/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_DRILL_H
#define MU_TOOLS_MUSTER_DRILL_H

/* Drill: lets "muster protect" publish its findings, so that the very next status is true. */

#include "tools/common/cli/tool.h"

/* Runs the comparison of drill/collect.h for the group 'name'. Returns an exit code, and prints
 * only errors. */
MU_NODISCARD int mu_muster_drill_compare(struct mu_tool *tool, const char *name);

#endif /* MU_TOOLS_MUSTER_DRILL_H */
