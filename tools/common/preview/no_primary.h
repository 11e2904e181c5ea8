/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_NO_PRIMARY_H
#define MU_TOOLS_COMMON_NO_PRIMARY_H

/* No primary: detects a change that would leave a clone without a promoted instance.
 *
 * Who takes the role from its node by standby, a ban, a reset or the end of a
 * daemon expects another node to take over. When none would, people hear so
 * before it happens: on a terminal they are asked, elsewhere they are warned
 * and it goes on. Who wants the role gone (stop, demote) hears nothing, nor
 * does anybody with --force or --yes, nor a program that calls Pacemaker's
 * commands.
 *
 * It is a help and no safeguard: when the daemon does not show its state at
 * once, nothing is said. */

#include <jansson.h>

#include "doc/doc.h"
#include "tools/common/cli/tool.h"

/* To be called before the configuration of the cluster becomes that of 'doc'.
 * Returns an exit code: with another than OK it is not to be done. */
MU_NODISCARD int mu_no_primary_before_config(struct mu_tool *tool,
                                             const struct mu_doc *doc);

/* The same before 'request', which is not about the configuration, is sent. */
MU_NODISCARD int mu_no_primary_before_request(struct mu_tool *tool,
                                           const json_t *request);

/* The same before the daemon of this node ends. */
MU_NODISCARD int mu_no_primary_before_leaving(struct mu_tool *tool);

#endif /* MU_TOOLS_COMMON_NO_PRIMARY_H */
