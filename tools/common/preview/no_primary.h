/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_NO_PRIMARY_H
#define MU_TOOLS_COMMON_NO_PRIMARY_H

/* No primary: detects a change that would leave a clone without a promoted instance.
 *
 * A user who displaces the role by standby, a ban, a reset or a daemon stop expects another node to
 * take over. If none would, the command asks for confirmation on a terminal, and otherwise warns
 * and continues. There is no warning for an explicit stop or demote, with --force or --yes, or from
 * Pacemaker's commands.
 *
 * The same applies to a primary that would lose the standbys that it requires, except that a
 * configuration change prints this warning with --yes too.
 *
 * The check is advisory: it is skipped if the daemon does not return its state promptly. */

#include <jansson.h>

#include "doc/doc.h"
#include "tools/common/cli/tool.h"

/* To be called before the configuration of the cluster becomes that of 'doc'.
 * Returns an exit code: with another than OK it is not to be done. */
MU_NODISCARD int mu_no_primary_check_config(struct mu_tool *tool, const struct mu_doc *doc);

/* The same before 'request', which is not about the configuration, is sent. */
MU_NODISCARD int mu_no_primary_check_request(struct mu_tool *tool, const json_t *request);

/* The same before the daemon of this node ends. */
MU_NODISCARD int mu_no_primary_check_shutdown(struct mu_tool *tool);

#endif /* MU_TOOLS_COMMON_NO_PRIMARY_H */
