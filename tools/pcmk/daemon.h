/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_DAEMON_H
#define MU_TOOLS_PCMK_DAEMON_H

/* Pcmk daemon: the rows of option.def as OCF metadata, which crmsh and pcs use
 * to validate and complete options. */

#include <stdbool.h>

#include "tools/common/cli/tool.h"

/* Answers --list-options=TYPE in the selected output format: "cluster" for
 * crm_attribute, "primitive" or "fencing" for crm_resource. Text omits options
 * without effect unless 'is_all'. Returns an exit code. */
int mu_pcmk_daemon_list_options(struct mu_tool *tool, const char *type, bool is_all);

#endif /* MU_TOOLS_PCMK_DAEMON_H */
