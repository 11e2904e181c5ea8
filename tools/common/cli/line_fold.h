/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LINE_FOLD_H
#define MU_TOOLS_COMMON_LINE_FOLD_H

/* Line fold: shortens a report that repeats itself for many nodes.
 *
 * An entry is a line and the lines that are indented below it. Entries are similar if they differ
 * only in the numbers within names, in milliseconds, and in counts of omitted items. Of many
 * similar entries with the same parent, the first is kept, and one line names the others.
 *
 * Invariant: every entry is either kept or counted. */

#include <stdbool.h>

#include "base/arena.h"
#include "model/status.h"
#include "tools/common/cli/tool.h"

/* Returns the shortened 'text' on 'arena'; "" for null. */
const char *mu_line_fold(struct mu_arena *arena, const char *text);

/* Returns whether reports on the cluster are folded: it has many remote nodes, and the user has not
 * asked for all details. */
bool mu_line_fold_is_wanted(const struct mu_tool *tool, const struct mu_status *status);

/* Prints 'text', which may be null, and folds it if that is wanted. */
void mu_line_fold_print(struct mu_tool *tool, const struct mu_status *status, const char *text);

#endif /* MU_TOOLS_COMMON_LINE_FOLD_H */
