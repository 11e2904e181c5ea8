/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LOCAL_SETTINGS_H
#define MU_TOOLS_COMMON_LOCAL_SETTINGS_H

/* Local settings: reads this node's muster.conf and corosync.conf for a command. */

#include "ring/ringconf.h"
#include "sys/settings.h"
#include "tools/common/cli/tool.h"

#define MU_LOCAL_SETTINGS_COROSYNC "/etc/corosync/corosync.conf"

/* Returns the settings on the tool's arena. An invalid file causes a warning. */
const struct mu_settings *mu_local_settings_read(struct mu_tool *tool);

/* Returns false, and leaves '*ret_conf' unchanged, if corosync.conf cannot be read. */
bool mu_local_settings_read_corosync(struct mu_tool *tool, struct mu_ringconf *ret_conf);

#endif /* MU_TOOLS_COMMON_LOCAL_SETTINGS_H */
