/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LOAD_PREVIEW_H
#define MU_TOOLS_COMMON_LOAD_PREVIEW_H

/* Load preview: lets a preview see the load attributes that a change would make the nodes
 * publish. Without them, the first rule about load would seem to have no effect. It also
 * foresees the move that automatic load balancing would make once the change is in force. */

#include "doc/doc.h"
#include "model/snapshot.h"
#include "tools/common/cli/tool.h"

/* Returns 'snapshot', which is of the running cluster, with each load attribute that a rule of
 * 'cib' uses. Asks the daemon only if there is such a rule. */
const struct mu_snapshot *mu_load_preview_add_attributes(const struct mu_snapshot *snapshot,
                                                         const struct mu_doc *cib,
                                                         struct mu_arena *arena);

/* Returns a sentence about the move that balance=auto would make at once in 'snapshot', which is
 * the running cluster after a change; or null. Asks the daemon only with balance=auto. */
const char *mu_load_preview_describe_move(struct mu_tool *tool, const struct mu_snapshot *snapshot);

#endif /* MU_TOOLS_COMMON_LOAD_PREVIEW_H */
