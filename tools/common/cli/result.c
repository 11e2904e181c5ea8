/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/result.h"

#include <stdio.h>

#include "tools/common/cli/diagnostic.h"

void
mu_result_add(const struct mu_tool *tool, json_t *fields)
{
    if (!tool->is_collected) {
        mu_diagnostic_annotate(tool, fields);
        return;
    }
    (void)fputc(MU_TOOL_RECORD_SEPARATOR, stdout);
    (void)json_dumpf(fields, stdout, JSON_COMPACT);
    (void)fputc('\n', stdout);
    (void)fflush(stdout);
    json_decref(fields);
}

void
mu_result_set_changed(const struct mu_tool *tool, bool is_changed)
{
    mu_result_add(tool, json_pack("{s:b}", "changed", is_changed));
}
