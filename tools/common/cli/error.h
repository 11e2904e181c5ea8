/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_ERROR_H
#define MU_TOOLS_COMMON_ERROR_H

/* Error: prints the errors that many commands share, so that each has one text.
 *
 * Every function prints one line and returns the command's exit code. */

#include "tools/common/cli/tool.h"

/* KIND "NAME" not found. The remedy is the similar name 'nearest' or, if that
 * is null, the subcommand 'list'. Returns FAILED. */
int mu_error_not_found(const struct mu_tool *tool, const char *kind, const char *name,
                       const char *nearest, const char *list);

/* mu_error_not_found() for a node and for a resource. */
int mu_error_no_node(const struct mu_tool *tool, const char *name);
int mu_error_no_resource(const struct mu_tool *tool, const char *name);

/* 'name' is the argument as the synopsis shows it. Returns USAGE. */
int mu_error_missing_argument(const struct mu_tool *tool, const char *name);

/* Returns USAGE. */
int mu_error_unexpected_argument(const struct mu_tool *tool, const char *argument);

/* 'name' is an option or an argument of the synopsis. Returns USAGE. */
int mu_error_invalid_value(const struct mu_tool *tool, const char *value, const char *name,
                           const char *expected);

/* cannot VERB "PATH": REASON. 'error' is a negative errno. Returns FAILED. */
int mu_error_file(const struct mu_tool *tool, const char *verb, const char *path, int error);

/* The command cannot work on tool->file or a shadow copy. Returns FAILED. */
int mu_error_needs_cluster(const struct mu_tool *tool);

#endif /* MU_TOOLS_COMMON_ERROR_H */
