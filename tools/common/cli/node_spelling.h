/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_NODE_SPELLING_H
#define MU_TOOLS_COMMON_NODE_SPELLING_H

/* Node spelling: node names on a command line, in any case.
 *
 * Arguments are corrected once, before the command runs, so that commands compare
 * exactly and store the cluster's spelling. An argument that is exactly a node's
 * name or an id, or that fits several nodes, stays as it is. Nothing is printed:
 * if the cluster or the file cannot be read, the command reports that. */

#include "tools/common/cli/tool.h"

/* Corrects the arguments and option values that 'command' declares as nodes. */
void mu_node_spelling_correct(struct mu_tool *tool, const struct mu_tool_command *command, int argc,
                              char **argv);

#endif /* MU_TOOLS_COMMON_NODE_SPELLING_H */
