/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_RESOURCE_RESTART_ROLLING_H
#define MU_TOOLS_MUSTER_RESOURCE_RESTART_ROLLING_H

/* Rolling restart: asks the agents of a replicated resource to restart their servers in turn, and
 * follows them; see replication-restart in muster-agents(7).
 *
 * Invariant: the primary gets its request last. From then on, the agents need no command. */

#include "tools/common/cli/tool.h"

/* Returns whether the resource 'id' has a primary, and its agents would take the request. */
bool mu_restart_rolling_is_possible(struct mu_tool *tool, const json_t *status, const char *id);

/* A dry run only describes the restart. Returns an exit code. */
MU_NODISCARD int mu_restart_rolling_run(struct mu_tool *tool, const json_t *status, const char *id);

#endif /* MU_TOOLS_MUSTER_RESOURCE_RESTART_ROLLING_H */
