/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/configure/declare.h"

#include "show/writers.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/client/client.h"
#include "tools/common/config/xml.h"

enum { KEPT_LINES_MAX = 12 };

static bool
must_preserve_others_values(const struct mu_tool *tool)
{
    return (!tool->file || (tool->shadow && !tool->live)) &&
           !mu_arguments_has(tool, "--replace-all");
}

/* The commit is refused if the configuration has changed since 'edit' was opened, so the table
 * fits. An older daemon has no table, and a shadow copy can be edited without a daemon. */
static int
last_writers_fetch(const struct mu_cib_edit *edit, struct mu_writers *ret_writers)
{
    struct mu_tool *tool = edit->tool;
    json_auto_t *result = NULL;
    int code = MU_TOOL_OK;

    if (edit->has_writers) {
        code = mu_client_get(tool, "writers", &result);
    } else if (tool->draft || tool->shadow) {
        result = mu_client_try("writers");
    }
    *ret_writers = mu_show_writers_read(result, &tool->arena);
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
                     "%s is not changed (now: %s; requested: %s), because an agent or a script "
                     "maintains it; to change it, see WRITERS in muster-configure(8)",
                     one->entry, current, proposed);
        break;
    case MU_PRESERVE_KEPT_OVERRIDE:
        mu_tool_warn(tool,
                     "%s is not changed (now: %s; requested: %s), because it is an override; "
                     "change it with a resource, node or maintenance command, or use "
                     "--replace-overrides",
                     one->entry, current, proposed);
        break;
    case MU_PRESERVE_CHANGED:
        mu_tool_say(tool, "this changes an override: %s (now: %s; requested: %s)", one->entry,
                    current, proposed);
        break;
    case MU_PRESERVE_UNKNOWN:
        mu_tool_warn(tool, "an agent might have written %s (now: %s; requested: %s)", one->entry,
                     current, proposed);
        break;
    case MU_PRESERVE_OBEYED:
        mu_tool_warn(tool,
                     "this changes %s (now: %s; requested: %s), which a script might maintain; if "
                     "it records the state of a replica, check that it is up to date",
                     one->entry, current, proposed);
        break;
    case MU_PRESERVE_IMPORTED:
        mu_tool_warn(tool,
                     "%s (%s) might be a saved value of an agent; if it is out of date, a stale "
                     "replica can be promoted",
                     one->entry, proposed);
        break;
    case MU_PRESERVE_ORPHANED:
        mu_tool_warn(tool,
                     "%s would no longer apply to a resource that it protects, even if you "
                     "define that resource again",
                     one->entry);
        break;
    case MU_PRESERVE_OMITTED:
        mu_tool_warn(tool,
                     "%s is left out; if it was up to date, a stale replica can be promoted, and "
                     "you need --force instead of --keep-unknown",
                     one->entry);
        break;
    case MU_PRESERVE_ENDED:
        mu_tool_warn(tool,
                     "%s no longer applies to the resources that leave their group or clone; "
                     "repeat the stop, move or ban if you still need it",
                     one->entry);
        break;
    }
}

/* Returns why the change needs --force, or null. */
static const char *
findings_print(const struct mu_cib_edit *edit, const mu_preserve_findings *findings, bool is_edit)
{
    const char *refusal = NULL;
    bool has_unknown = false;
    size_t omitted = 0;
    size_t kept = 0;

    for (size_t i = 0; i < findings->count; i++) {
        const struct mu_preserve_finding *one = &findings->items[i];
        const bool is_agents = one->outcome == MU_PRESERVE_KEPT_AGENT;
        const bool is_kept = is_agents || one->outcome == MU_PRESERVE_KEPT_OVERRIDE;

        if (one->outcome == MU_PRESERVE_ORPHANED) {
            refusal = "this change would end a maintenance or a ban, or discard the value of an "
                      "agent, after which a stale replica can be promoted; nothing was changed; "
                      "keep the names and members of those resources, or check that all replicas "
                      "are in sync and use --force";
        } else if (one->outcome == MU_PRESERVE_UNKNOWN ||
                   (one->outcome == MU_PRESERVE_IMPORTED && edit->source == MU_SOURCE_BACKUP)) {
            refusal = "this change could promote a stale replica, because it changes values "
                      "whose writer is unknown; nothing was changed; use --keep-unknown if the "
                      "current values are up to date, or --force if the requested ones are, as "
                      "after an erase";
            has_unknown = true;
        }
        /* A file is right to omit overrides and the values of agents. */
        if (is_kept && !one->proposed && !is_edit) {
            if (++omitted <= KEPT_LINES_MAX) {
                mu_tool_say(edit->tool, "kept %s, which %s", one->entry,
                            is_agents ? "an agent or a script maintains"
                                      : "is an override (see --replace-overrides)");
            }
        } else if (!is_kept || ++kept <= KEPT_LINES_MAX) {
            finding_print(edit->tool, one);
        }
    }
    if (kept > KEPT_LINES_MAX) {
        mu_tool_warn(edit->tool, "%zu more overrides or values of agents stay unchanged",
                     kept - KEPT_LINES_MAX);
    }
    if (has_unknown) {
        mu_diagnostic_annotate(edit->tool, json_pack("{s:b}", "unknown_writer", true));
    }
    return refusal;
}

/* Takes the options into 'preserve', and sets the source of the change. */
static void
options_read(struct mu_cib_edit *edit, struct mu_preserve *preserve)
{
    if (preserve->scope < MU_PRESERVE_OVERRIDES &&
        mu_arguments_has(edit->tool, "--replace-overrides")) {
        preserve->scope = MU_PRESERVE_OVERRIDES;
    }
    preserve->keeps_unknown = mu_arguments_has(edit->tool, "--keep-unknown");
    if (preserve->origin == MU_PRESERVE_BACKUP) {
        edit->source = MU_SOURCE_BACKUP;
    } else if (preserve->scope < MU_PRESERVE_EDITED && preserve->origin != MU_PRESERVE_SWITCH) {
        edit->source = MU_SOURCE_FILE;
    }
}

static int
others_values_preserve(struct mu_cib_edit *edit, struct mu_preserve *preserve, bool is_forced)
{
    struct mu_tool *tool = edit->tool;
    mu_preserve_findings findings;
    const char *refusal;
    int code;

    options_read(edit, preserve);
    if (!must_preserve_others_values(tool)) {
        return preserve->keeps_unknown
                   ? mu_tool_usage(tool, "option \"--keep-unknown\" cannot be used with "
                                         "--replace-all or a CIB file; omit it")
                   : MU_TOOL_OK;
    }
    code = last_writers_fetch(edit, &preserve->writers);
    if (code) {
        return code;
    }
    findings = mu_preserve_merge_into_proposal(&tool->arena, preserve);
    refusal =
        findings_print(edit, &findings, preserve->base || preserve->scope == MU_PRESERVE_EDITED);
    return refusal && !is_forced ? mu_diagnostic_refuse(tool, refusal, true) : MU_TOOL_OK;
}

int
mu_declare_preserve_on_replace(struct mu_cib_edit *edit, struct mu_preserve preserve)
{
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *current = NULL;

    if (must_preserve_others_values(edit->tool) &&
        mu_doc_parse(mu_cib_edit_before(edit), &current, &err)) {
        return mu_tool_fail_errbuf(edit->tool, "the current configuration", &err);
    }
    preserve.proposed = edit->doc;
    preserve.current = current;
    return others_values_preserve(edit, &preserve,
                                  edit->tool->is_forced &&
                                      mu_cib_edit_restore_mode() != MU_CIB_EDIT_RESTORE);
}

void
mu_declare_reset_node_overrides(struct mu_cib_edit *edit, struct mu_span text)
{
    struct mu_tool *tool = edit->tool;

    if (!tool->file && mu_cib_edit_restore_mode() == MU_CIB_EDIT_NO_RESTORE &&
        !mu_arguments_has(tool, "--edited") &&
        (tool->is_forced || mu_arguments_has(tool, "--replace-overrides"))) {
        mu_preserve_remove_node_overrides(&tool->arena, edit->doc, text);
    }
}

int
mu_declare_preserve_on_load(struct mu_cib_edit *edit, struct mu_span text,
                            enum mu_preserve_mode mode, bool is_whole)
{
    struct mu_tool *tool = edit->tool;
    struct mu_preserve preserve = {.scope = MU_PRESERVE_DECLARATIONS, .mode = mode};

    if (mu_cib_edit_restore_mode() != MU_CIB_EDIT_NO_RESTORE) {
        preserve.origin = MU_PRESERVE_BACKUP;
        preserve.scope = MU_PRESERVE_TARGET_ROLES;
        preserve.mode = MU_PRESERVE_ROLLBACK;
    } else if (mu_arguments_has(tool, "--edited")) {
        preserve.scope = MU_PRESERVE_EDITED;
        preserve.mode = MU_PRESERVE_EDIT;
    } else if (must_preserve_others_values(tool)) {
        preserve.origin = mu_preserve_classify_origin(&tool->arena, text);
        if (mode == MU_PRESERVE_REPLACE && tool->is_forced) {
            preserve.scope = MU_PRESERVE_OVERRIDES;
            edit->source = MU_SOURCE_FILE;
        }
    }
    /* With these options, a later commit must not keep what the file was to replace. */
    edit->is_whole = is_whole && must_preserve_others_values(tool) &&
                     preserve.scope < MU_PRESERVE_EDITED &&
                     !mu_arguments_has(tool, "--replace-overrides");
    return mu_declare_preserve_on_replace(edit, preserve);
}

int
mu_declare_mark_removal(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    struct mu_preserve preserve = {.scope = MU_PRESERVE_NAMED};
    mu_preserve_findings findings = {0};
    MU_XML_AUTO struct mu_doc *current = NULL;
    int code;

    if (!(tool->draft || tool->shadow) || !must_preserve_others_values(tool) ||
        mu_doc_parse(mu_cib_edit_before(edit), &current, NULL)) {
        return MU_TOOL_OK;
    }
    code = last_writers_fetch(edit, &preserve.writers);
    if (!code) {
        preserve.current = preserve.base = current;
        preserve.proposed = mu_doc_copy(edit->doc);
        findings = mu_preserve_merge_into_proposal(&tool->arena, &preserve);
        mu_doc_free(preserve.proposed);
    }
    edit->is_whole |= findings.count > 0;
    return code;
}

int
mu_declare_rebase_draft(struct mu_cib_edit *edit, struct mu_doc *before, struct mu_doc *after,
                        bool is_forced)
{
    struct mu_preserve preserve = {.proposed = after,
                                   .current = edit->doc,
                                   .base = before,
                                   .mode = edit->is_whole ? MU_PRESERVE_REPLACE : MU_PRESERVE_APPLY,
                                   .scope = edit->is_whole ? MU_PRESERVE_DECLARATIONS
                                                           : MU_PRESERVE_NAMED};
    int code = others_values_preserve(edit, &preserve, is_forced);

    if (!code && must_preserve_others_values(edit->tool)) {
        preserve.proposed = before;
        (void)mu_preserve_merge_into_proposal(&edit->tool->arena, &preserve);
    }
    return code;
}
