/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/declare.h"

#include "show/writers.h"
#include "tools/common/arguments.h"
#include "tools/common/client.h"
#include "tools/common/diagnostic.h"

enum { KEPT_LINES_MAX = 12 };

static bool
has_writers(const struct mu_tool *tool)
{
    return !tool->file || (tool->shadow && !tool->live);
}

/* The commit is refused if the configuration has changed since 'edit' was opened, so the table
 * fits. An older daemon has no table, and a shadow copy can be edited without a daemon. */
static int
writers_fetch(const struct mu_cib_edit *edit, struct mu_writers *ret_writers)
{
    struct mu_tool *tool = edit->tool;
    json_t *result = NULL;
    int code = MU_TOOL_OK;

    if (edit->has_writers) {
        code = mu_client_ask(tool, json_pack("{s:s}", "request", "writers"), &result);
    } else if (tool->draft || tool->shadow) {
        result = mu_client_try("writers");
    }
    *ret_writers = mu_show_writers_read(result, &tool->arena);
    json_decref(result);
    return code;
}

static void
finding_print(const struct mu_tool *tool, const struct mu_preserve_finding *one)
{
    const char *current = one->current ? one->current : "absent";
    const char *proposed = one->proposed ? one->proposed : "absent";

    switch (one->outcome) {
    case MU_PRESERVE_KEPT_AGENT:
        mu_tool_warn(tool,
                     "%s stays %s instead of %s, because an agent or a hook wrote it; to change "
                     "it, use a command that names it (see WRITERS in muster-configure(8))",
                     one->entry, current, proposed);
        break;
    case MU_PRESERVE_KEPT_OVERRIDE:
        mu_tool_warn(tool,
                     "%s stays %s instead of %s, because a command set or ended this override; "
                     "to change it, use --replace-overrides",
                     one->entry, current, proposed);
        break;
    case MU_PRESERVE_UNKNOWN:
        mu_tool_warn(tool, "%s would change from %s to %s, and an agent might have written it",
                     one->entry, current, proposed);
        break;
    case MU_PRESERVE_IMPORTED:
        mu_tool_warn(tool,
                     "%s (%s) is a saved value of an agent; if it is out of date, a stale "
                     "replica can be promoted",
                     one->entry, proposed);
        break;
    case MU_PRESERVE_ORPHANED:
        mu_tool_warn(tool, "%s would be deleted with a group or clone whose members remain",
                     one->entry);
        break;
    }
}

/* Returns why the change needs --force, or null. */
static const char *
findings_print(const struct mu_cib_edit *edit, const mu_preserve_findings *findings, bool is_edit)
{
    const char *refusal = NULL;
    size_t omitted = 0;
    size_t kept = 0;

    for (size_t i = 0; i < findings->count; i++) {
        const struct mu_preserve_finding *one = &findings->items[i];
        const bool is_agents = one->outcome == MU_PRESERVE_KEPT_AGENT;

        if (one->outcome == MU_PRESERVE_ORPHANED) {
            refusal = "this change would end a maintenance or lift an agent's constraint; nothing "
                      "was changed; keep the group or clone for now, or use --force";
        } else if (one->outcome == MU_PRESERVE_UNKNOWN ||
                   (one->outcome == MU_PRESERVE_IMPORTED && edit->source == MU_SOURCE_BACKUP)) {
            refusal = "this change could promote a stale replica, because it changes values "
                      "whose writer is unknown; nothing was changed; use --keep-unknown to leave "
                      "those values as they are, or --force to change them";
        }
        /* A file is right to omit the values of agents. */
        if (is_agents && !one->proposed && !is_edit) {
            if (++omitted <= KEPT_LINES_MAX) {
                mu_tool_say(edit->tool, "kept %s, which an agent or a hook wrote", one->entry);
            }
        } else if ((!is_agents && one->outcome != MU_PRESERVE_KEPT_OVERRIDE) ||
                   ++kept <= KEPT_LINES_MAX) {
            finding_print(edit->tool, one);
        }
    }
    if (kept > KEPT_LINES_MAX) {
        mu_tool_warn(edit->tool, "%zu more overrides or values of agents stay unchanged",
                     kept - KEPT_LINES_MAX);
    }
    return refusal;
}

static int
preserve_run(const struct mu_cib_edit *edit, struct mu_preserve *preserve, bool is_forced)
{
    struct mu_tool *tool = edit->tool;
    mu_preserve_findings findings;
    const char *refusal;
    int code = writers_fetch(edit, &preserve->writers);

    if (code) {
        return code;
    }
    preserve->keeps_unknown = mu_arguments_has(tool, "--keep-unknown");
    findings = mu_preserve_run(&tool->arena, preserve);
    refusal = findings_print(edit, &findings, preserve->scope >= MU_PRESERVE_OVERRIDES);
    return refusal && !is_forced ? mu_diagnostic_refuse(tool, refusal, true) : MU_TOOL_OK;
}

int
mu_declare_limit(struct mu_cib_edit *edit, const struct mu_doc *base, enum mu_preserve_scope scope)
{
    struct mu_tool *tool = edit->tool;
    const enum mu_cib_edit_restore restore = mu_cib_edit_restore_mode();
    struct mu_preserve preserve = {
        .proposed = edit->doc,
        .base = base,
        .scope = mu_arguments_has(tool, "--replace-overrides") ? MU_PRESERVE_OVERRIDES : scope};
    struct mu_errbuf err = {0};
    struct mu_doc *current;
    int code;

    if (restore != MU_CIB_EDIT_NO_RESTORE) {
        edit->source = MU_SOURCE_BACKUP;
    } else {
        edit->source = preserve.scope < MU_PRESERVE_OVERRIDES ? MU_SOURCE_FILE : MU_SOURCE_COMMAND;
    }
    if (!has_writers(tool) || mu_arguments_has(tool, "--replace-all")) {
        return mu_arguments_has(tool, "--keep-unknown")
                   ? mu_tool_usage(tool, "option \"--keep-unknown\" cannot be used with "
                                         "--replace-all or a CIB file; omit it")
                   : MU_TOOL_OK;
    }
    if (mu_doc_parse(mu_cib_edit_before(edit), &current, &err)) {
        return mu_tool_fail_errbuf(tool, "the current configuration", &err);
    }
    preserve.current = current;
    code = preserve_run(edit, &preserve, tool->is_forced && restore != MU_CIB_EDIT_RESTORE);
    mu_doc_free(current);
    return code;
}

int
mu_declare_rebase(struct mu_cib_edit *edit, struct mu_doc *before, struct mu_doc *after,
                  bool is_forced)
{
    struct mu_preserve preserve = {
        .proposed = after, .current = edit->doc, .base = before, .scope = MU_PRESERVE_NAMED};
    int code;

    if (!has_writers(edit->tool)) {
        return MU_TOOL_OK;
    }
    code = preserve_run(edit, &preserve, is_forced);
    preserve.proposed = before;
    (void)mu_preserve_run(&edit->tool->arena, &preserve);
    return code;
}
