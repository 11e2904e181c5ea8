/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_DRILL_COLLECT_H
#define MU_TOOLS_MUSTER_DRILL_COLLECT_H

/* Drill collection: has the nodes take the inventories of resources, and evaluates them.
 *
 * Invariant: a node examines one resource at a time, and the nodes work in parallel. */

#include "client/connection.h"
#include "drill/drill.h"
#include "tools/common/cli/tool.h"

struct mu_drill_collector {
    struct mu_tool *tool;
    struct mu_connection *connection;
    const struct mu_drill_scope *scope;
    struct mu_instant deadline;
    const char **absences; /* By node: why it cannot be asked, or null. */
    bool is_incomplete;    /* A node has not delivered an inventory. */
};

/* Tests 'resource' on the nodes that 'is_tested' selects, and appends their results to 'tests', as
 * in muster-drill(8). Returns an exit code. */
MU_NODISCARD int mu_drill_collect(struct mu_drill_collector *collector, uint32_t resource,
                                  const bool *is_tested, json_t *tests);

#endif /* MU_TOOLS_MUSTER_DRILL_COLLECT_H */
