/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/error.h"

#include <string.h>

int
mu_error_not_found(const struct mu_tool *tool, const char *kind, const char *name,
                   const char *nearest, const char *list)
{
    if (nearest) {
        return mu_tool_fail(tool, "%s \"%s\" not found; did you mean \"%s\"?", kind, name, nearest);
    }
    return mu_tool_fail(tool, "%s \"%s\" not found; run \"muster %s\"", kind, name, list);
}

int
mu_error_no_node(const struct mu_tool *tool, const char *name)
{
    return mu_error_not_found(tool, "node", name, NULL, "node show");
}

int
mu_error_no_resource(const struct mu_tool *tool, const char *name)
{
    return mu_error_not_found(tool, "resource", name, NULL, "resource status");
}

int
mu_error_missing_argument(const struct mu_tool *tool, const char *name)
{
    return mu_tool_usage(tool, "missing argument: %s", name);
}

int
mu_error_unexpected_argument(const struct mu_tool *tool, const char *argument)
{
    return mu_tool_usage(tool, "unexpected argument \"%s\"", argument);
}

int
mu_error_invalid_value(const struct mu_tool *tool, const char *value, const char *name,
                       const char *expected)
{
    return mu_tool_reject(tool, MU_TOOL_USAGE, name, "invalid value \"%s\" for %s: expected %s",
                          value, name, expected);
}

int
mu_error_file(const struct mu_tool *tool, const char *verb, const char *path, int error)
{
    return mu_tool_fail(tool, "cannot %s \"%s\": %s", verb, path, strerror(-error));
}

int
mu_error_needs_cluster(const struct mu_tool *tool)
{
    if (tool->shadow) {
        return mu_tool_fail(tool,
                            "cannot use shadow copy \"%s\": this command "
                            "requires a running cluster; omit --shadow, or run "
                            "\"cib use live\" in the shell",
                            tool->shadow);
    }
    return mu_tool_fail(tool,
                        "cannot use file \"%s\": this command requires a "
                        "running cluster; omit --file and unset CIB_file",
                        tool->file);
}
