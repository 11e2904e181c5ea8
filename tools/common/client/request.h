/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_REQUEST_H
#define MU_TOOLS_COMMON_REQUEST_H

/* Request: sends the daemon a change that is not about the configuration: cleaning
 * up, attributes, fencing by hand, tickets. With --dry-run nothing is sent and
 * what it would do is shown. */

#include "tools/common/cli/tool.h"

/* Sends the wish 'name', which only has texts in it: pairs of name and value,
 * ended by a null name; null values are left out. Prints nothing on success.
 * Returns an exit code. */
MU_NODISCARD int mu_request_send(struct mu_tool *tool, const char *name,
                                 const char *const *pairs);

/* Like mu_request_send(), but prints what the daemon reports to have done. */
MU_NODISCARD int mu_request_send_and_report(struct mu_tool *tool, const char *name,
                                            const char *const *pairs);

#endif /* MU_TOOLS_COMMON_REQUEST_H */
