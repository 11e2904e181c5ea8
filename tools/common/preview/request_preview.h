/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_REQUEST_PREVIEW_H
#define MU_TOOLS_COMMON_REQUEST_PREVIEW_H

/* Request preview: what would a request to the daemon do that is not about the
 * configuration? Cleaning up, attributes, fencing by hand, tickets: --dry-run
 * for all of them, since all of them go through mu_request_send().
 *
 * The request itself is carried out, on a copy of the cluster's state: what the
 * cluster would refuse is refused. */

#include <jansson.h>

#include "tools/common/cli/tool.h"

/* Shows what 'request' would change of what is known, and the actions that would
 * follow. Returns an exit code. */
MU_NODISCARD int mu_request_preview_show(struct mu_tool *tool,
                                         const json_t *request);

#endif /* MU_TOOLS_COMMON_REQUEST_PREVIEW_H */
