/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/precondition.h"

#include <stdio.h>
#include <string.h>

#include "base/time.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"

#define OPTION "--if-revision"

/* 'revision' is "0.12" or, as status shows it, has a third number that counts status updates. */
static bool
is_at_revision(const char *revision, const char *base)
{
    size_t size = strlen(base);

    return strncmp(revision, base, size) == 0 && (revision[size] == '\0' || revision[size] == '.');
}

static int
check_file_revision(const struct mu_cib_edit *edit, const char *expected)
{
    const char *admin_epoch = mu_doc_get(mu_doc_root(edit->doc), "admin_epoch");
    const char *epoch = mu_doc_get(mu_doc_root(edit->doc), "epoch");
    const char *current = mu_text_make(&edit->tool->arena, "%s.%s", admin_epoch ? admin_epoch : "0",
                                       epoch ? epoch : "0");

    if (is_at_revision(expected, current)) {
        return MU_TOOL_OK;
    }
    (void)mu_tool_fail(edit->tool,
                       "cannot change \"%s\": the configuration is at revision %s, not %s; "
                       "review the change with --dry-run",
                       edit->tool->file, current, expected);
    return MU_TOOL_MOVED;
}

int
mu_precondition_check_revision(const struct mu_cib_edit *edit)
{
    const char *expected = mu_arguments_text(edit->tool, OPTION);

    if (!expected) {
        return MU_TOOL_OK;
    }
    if (edit->tool->file) {
        return check_file_revision(edit, expected);
    }
    if (!edit->base || is_at_revision(expected, edit->base)) {
        return MU_TOOL_OK;
    }
    return mu_precondition_report_conflict(edit->tool, expected);
}

int
mu_precondition_check_current(struct mu_tool *tool)
{
    const char *draft = tool->draft;
    struct mu_cib_edit edit;
    int code;

    if (!mu_arguments_has(tool, OPTION)) {
        return MU_TOOL_OK;
    }
    tool->draft = NULL;
    code = mu_cib_edit_open(tool, false, &edit);
    tool->draft = draft;
    if (!code) {
        code = mu_precondition_check_revision(&edit);
        mu_cib_edit_close(&edit);
    }
    return code;
}

void
mu_precondition_clear(struct mu_tool *tool)
{
    for (size_t i = 0; i < tool->given.count; i++) {
        if (strcmp(tool->given.items[i].option->name, OPTION) == 0) {
            tool->given.items[i].text = NULL;
        }
    }
}

const char *
mu_precondition_revision_author(struct mu_tool *tool, const json_t *revision)
{
    return mu_text_make(&tool->arena, "%s@%s", mu_field_text(revision, "by"),
                        mu_field_text(revision, "node"));
}

const char *
mu_precondition_revision_time(struct mu_tool *tool, const json_t *revision)
{
    const char *at = mu_field_text(revision, "at");
    int64_t at_ms;

    if (!at || tool->is_utc || mu_time_parse(at, &at_ms) < 0) {
        return at ? at : "?";
    }
    return mu_text_make(&tool->arena, "%s ago",
                        mu_tool_format_span(&tool->arena, mu_tool_now_ms() - at_ms));
}

int
mu_precondition_report_conflict(struct mu_tool *tool, const char *since)
{
    json_auto_t *answer = NULL;
    const char *current;

    if (mu_client_get(tool, "revisions", &answer) != MU_TOOL_OK) {
        return MU_TOOL_MOVED;
    }
    current = mu_field_text(answer, "current");
    (void)mu_tool_fail(tool,
                       "the configuration was modified after revision %s and "
                       "is now at revision %s; nothing was changed; run "
                       "\"muster diff %s\" to see the differences",
                       since, current ? current : "none", since);
    mu_field_foreach(one, answer, "revisions")
    {
        const char *name = mu_field_text(one, "revision");

        if (name && is_at_revision(since, name)) {
            break;
        }
        mu_output_write(stderr, mu_text_make(&tool->arena, "  %s  %s, %s: %s\n", name,
                                             mu_precondition_revision_author(tool, one),
                                             mu_precondition_revision_time(tool, one),
                                             mu_field_text(one, "message")));
    }
    return MU_TOOL_MOVED;
}
