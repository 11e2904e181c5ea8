/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_DRILL_TEXT_H
#define MU_TOOLS_MUSTER_DRILL_TEXT_H

/* Drill text: prints the report of "muster drill" in human-readable form. */

#include "tools/common/cli/tool.h"

/* 'report' is the command's JSON; see muster-drill(8). */
void mu_drill_text_print(struct mu_tool *tool, const json_t *report);

#endif /* MU_TOOLS_MUSTER_DRILL_TEXT_H */
