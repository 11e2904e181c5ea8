/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JSON_RESULT_H
#define MU_TOOLS_MUSTER_JSON_RESULT_H

/* JSON result: makes every command obey --format json.
 *
 * The command runs in a child process, and what it and its programs print is
 * collected. Invariant: standard output gets one JSON document and nothing
 * else; standard error and the exit status are the same as in text format. */

#include "base/span.h"
#include "tools/common/cli/tool.h"

/* For commands that only print messages: runs 'run' in text mode and prints
 * {"ok", "messages", "warnings"}, with "error" if it has failed. The error comes from a
 * record ('is_collected' of the tool), not from the printed text. It adds the fields of
 * common/cli/result.h; "changed" defaults to "ok". Returns its exit code. */
int mu_json_result_run_text_command(struct mu_tool *tool, mu_tool_function *run, int argc,
                                    char **argv);

/* Runs 'run' in JSON mode. If it prints one document, that is the output.
 * Otherwise the output is an object with "ok", the fields of all documents,
 * "messages" for any text, and "error" after a failure. An object also gets the
 * fields of mu_diagnostic_annotate(). Returns its exit code. */
int mu_json_result_run_json_command(struct mu_tool *tool, mu_tool_function *run, int argc,
                                    char **argv);

/* As mu_json_result_run_json_command(), and adds the field "revision", for --if-revision. The
 * revision is read first, so a change during the preview makes the preview out of date. */
int mu_json_result_run_with_revision(struct mu_tool *tool, mu_tool_function *run, int argc,
                                     char **argv);

/* The following print a result in the format that was asked for. */

/* 'text' (may be null), or {KEY: text}. Returns OK. */
int mu_json_result_print_text(const struct mu_tool *tool, const char *key, const char *text);

/* The value, with a 'scope' as crm_attribute prints it; or {"name", "value"}.
 */
void mu_json_result_print_value(const struct mu_tool *tool, const char *scope, const char *name,
                                const char *value);

/* The difference between two CIBs, or {"objects"}. Returns an exit code. */
int mu_json_result_print_diff(struct mu_tool *tool, struct mu_span before, struct mu_span after);

#endif /* MU_TOOLS_MUSTER_JSON_RESULT_H */
