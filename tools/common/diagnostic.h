/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_DIAGNOSTIC_H
#define MU_TOOLS_COMMON_DIAGNOSTIC_H

/* Diagnostic: prints the errors and warnings of the crm language. */

#include "crm/report.h"
#include "tools/common/tool.h"

/* Says what a report of the crm language holds. 'thing' names the text, null
 * for a typed statement; 'text' is shown with a caret on terminals. */
void mu_diagnostic_report(struct mu_tool *tool, const char *thing, const char *text,
                          const struct mu_report *report, bool is_failed);

#endif /* MU_TOOLS_COMMON_DIAGNOSTIC_H */
