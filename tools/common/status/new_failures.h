/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_NEW_FAILURES_H
#define MU_TOOLS_COMMON_NEW_FAILURES_H

/* New failures: reports the operations that have failed while a command was waiting, and what the
 * cluster does about them. */

#include <jansson.h>

#include "tools/common/cli/tool.h"

enum mu_new_failures_scope {
    MU_NEW_FAILURES_ALL,
    MU_NEW_FAILURES_FENCING, /* Only those on a node that is being fenced. */
};

/* Describes the failures in 'status' from the wall clock '*since_ms' on, and advances that time
 * past them. Returns null if there are none. */
const char *mu_new_failures_describe(struct mu_arena *arena, const json_t *status,
                                     enum mu_new_failures_scope scope, int64_t *since_ms);

/* Warns of the failures since the start of the command, but of none twice in one scope. */
void mu_new_failures_warn(struct mu_tool *tool, const json_t *status,
                          enum mu_new_failures_scope scope);

#endif /* MU_TOOLS_COMMON_NEW_FAILURES_H */
