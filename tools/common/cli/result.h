/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_RESULT_H
#define MU_TOOLS_COMMON_RESULT_H

/* Result: adds fields to the JSON result of a command; see muster/cli/json_result.h.
 *
 * Without --format json, nothing is printed. Call the functions between lines of output. */

#include "tools/common/cli/tool.h"

/* Adds 'fields', an object whose reference is taken. */
void mu_result_add(const struct mu_tool *tool, json_t *fields);

/* Reports whether a step has changed something, or would without --dry-run. The field "changed"
 * is true if any step has. */
void mu_result_set_changed(const struct mu_tool *tool, bool is_changed);

#endif /* MU_TOOLS_COMMON_RESULT_H */
