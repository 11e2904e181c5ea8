/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMANDS_JSON_RESULT_H
#define MU_TOOLS_COMMANDS_JSON_RESULT_H

/* JSON result: implements --format json for commands that only print messages.
 *
 * The command runs in a child process, and what it and its programs print is
 * collected. Invariant: standard output gets one JSON object and nothing else;
 * standard error and the exit status are the same as in text format. */

#include "tools/lib/tool.h"

/* Runs 'run' and prints {"ok", "messages", "warnings"}, with "error" if it has
 * failed. Returns its exit code. */
int mu_json_result_run(struct mu_tool *tool, mu_tool_function *run, int argc,
                       char **argv);

#endif /* MU_TOOLS_COMMANDS_JSON_RESULT_H */
