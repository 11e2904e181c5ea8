/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/configure/access.h"

#include "tools/common/cli/output.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/host/accounts.h"
#include "tools/muster/commands.h"

struct mu_acl_lines
mu_access_summarize_acls(struct mu_tool *tool, const struct mu_doc *cib)
{
    struct mu_acl_lines lines = mu_acl_summary_make(&tool->arena, cib);
    struct mu_acl_accounts accounts;

    /* The users of this machine are irrelevant for a file. */
    if (tool->file || lines.count == 0) {
        return lines;
    }
    accounts = mu_accounts_list(&tool->arena, cib);
    return mu_acl_summary_with_accounts(&tool->arena, cib, &accounts);
}

void
mu_access_print(const struct mu_acl_lines *lines)
{
    for (uint32_t i = 0; i < lines->count; i++) {
        mu_output_format("  %-12s %s\n", lines->items[i].who, lines->items[i].text);
    }
}

json_t *
mu_access_json(const struct mu_acl_lines *lines)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < lines->count; i++) {
        (void)json_array_append_new(list, json_pack("{s:s, s:s, s:s*}", "who", lines->items[i].who,
                                                    "text", lines->items[i].text, "root",
                                                    lines->items[i].root));
    }
    return list;
}

int
mu_muster_configure_access(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_acl_lines lines;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    bool is_printed;
    int code;

    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    mu_cib_edit_warn_partial(tool);
    lines = mu_access_summarize_acls(tool, edit.doc);
    is_printed = mu_tool_answer(tool, json_pack("{s:o}", "access", mu_access_json(&lines)));
    if (!is_printed && lines.count > 0) {
        mu_access_print(&lines);
    } else if (!is_printed) {
        mu_output_line("no roles are configured: members of the groups muster "
                       "and haclient have full access, equivalent to root; "
                       "members of muster-view can read everything except "
                       "secrets");
    }
    return MU_TOOL_OK;
}
