/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_TOOL_PAST_H
#define MU_TOOLS_COMMON_TOOL_PAST_H

/* Tool past: the earlier time that a command shows instead of the present (--at).
 *
 * While tool->past is set, mu_client_ask() and the snapshots answer for that time. */

#include "tools/common/cli/tool.h"

struct mu_state;

struct mu_tool_past {
    int64_t wall_ms;
    /* Null if the daemon replays the files for this user, or the node was no member then. */
    struct mu_state *state;
    uint32_t coordinator;
    /* As mu_client_ask(), for the request called 'name'. */
    int (*ask)(struct mu_tool *tool, const char *name, json_t **ret_result);
};

/* Returns the time that the command is about. */
static inline int64_t
mu_tool_past_or_now_ms(const struct mu_tool *tool)
{
    return tool->past ? tool->past->wall_ms : mu_tool_now_ms();
}

#endif /* MU_TOOLS_COMMON_TOOL_PAST_H */
