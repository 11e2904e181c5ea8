/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_REPLICA_WAIT_H
#define MU_TOOLS_COMMON_REPLICA_WAIT_H

/* Replica wait: waits for the standbys that the status shows as rejoining. */

#include <jansson.h>

#include "tools/common/cli/tool.h"

/* Returns whether a rejoining standby is being copied or rewound. */
bool mu_replica_wait_has_copy(const json_t *status);

/* Waits until no standby is rejoining, for at most 'timeout_ms'. A timeout is no error, because the
 * caller reports the state. Returns an exit code. */
MU_NODISCARD int mu_replica_wait_run(struct mu_tool *tool, int64_t timeout_ms);

#endif /* MU_TOOLS_COMMON_REPLICA_WAIT_H */
