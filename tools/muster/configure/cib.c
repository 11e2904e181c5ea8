/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cib: shadow copies, in which a configuration is made ready without anybody
 * noticing. Every command works in a copy as in the cluster. */

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/draft.h"
#include "tools/common/preview/preview.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/shadow.h"
#include "tools/shell/session.h"

#define TEMPORARY "@tmp@"

/* What "new" and "import" begin with. */
struct start {
    const char *name;
    bool is_forced;
    bool is_empty;
    bool has_status;
};

static int
take_words(struct mu_tool *tool, int argc, char **argv, struct start *ret_start)
{
    for (int i = 0; i < argc; i++) {
        if (strcmp(argv[i], "withstatus") == 0) {
            ret_start->has_status = true;
        } else if (strcmp(argv[i], "force") == 0) {
            ret_start->is_forced = true;
        } else if (strcmp(argv[i], "empty") == 0) {
            ret_start->is_empty = true;
        } else if (i > 0) {
            return mu_error_unexpected_argument(tool, argv[i]);
        } else if (strcmp(argv[i], "live") == 0) {
            return mu_tool_usage(tool, "the name \"live\" is reserved for the "
                                       "cluster; choose another name");
        } else {
            ret_start->name = argv[i];
        }
    }
    return MU_TOOL_OK;
}

/* From the copy in use to what it is a copy of. */
static void
look_at_live(struct mu_tool *tool)
{
    tool->draft = NULL;
    tool->file = tool->live;
}

/* Lets the copy in 'folder' begin with what 'tool' looks at. */
static int
begin_as_live(struct mu_tool *tool, const char *folder, bool has_status)
{
    struct mu_cib_edit edit;
    int code = mu_cib_edit_open(tool, has_status, &edit);

    if (!code) {
        code = mu_draft_begin(tool, folder, mu_tool_span(edit.before, edit.before_size), edit.base);
        mu_cib_edit_close(&edit);
    }
    return code;
}

/* Makes a copy of what 'tool' looks at. */
static int
begin(struct mu_tool *tool, const struct start *start)
{
    const char *folder = mu_shadow_folder(tool, start->name);

    if (!folder) {
        return MU_TOOL_FAILED;
    }
    if (!start->is_forced && strcmp(start->name, TEMPORARY) != 0 &&
        mu_draft_is_open(tool, folder)) {
        return mu_tool_fail(tool,
                            "shadow copy \"%s\" already exists; choose another "
                            "name, or add \"force\" to overwrite it",
                            start->name);
    }
    if (start->is_empty) {
        return mu_draft_begin(tool, folder,
                              mu_tool_span(mu_cib_edit_empty, strlen(mu_cib_edit_empty)), NULL);
    }
    return begin_as_live(tool, folder, start->has_status);
}

int
mu_muster_cib_new(struct mu_tool *tool, int argc, char **argv)
{
    struct start start = {.name = TEMPORARY, .is_forced = tool->is_forced};
    int code = take_words(tool, argc, argv, &start);

    look_at_live(tool);
    if (!code) {
        code = begin(tool, &start);
    }
    if (!code && tool->session) {
        code = mu_session_set(tool, "shadow", start.name);
    } else if (!code) {
        mu_tool_say(tool,
                    "to use the shadow copy, run \"%s --shadow %s "
                    "COMMAND\"",
                    tool->program, start.name);
    }
    return code;
}

int
mu_muster_cib_use(struct mu_tool *tool, int argc, char **argv)
{
    const char *name = argc > 0 ? argv[0] : "live";

    if (argc > 1 && strcmp(argv[1], "withstatus") != 0) {
        return mu_error_unexpected_argument(tool, argv[1]);
    }
    if (!tool->session) {
        return mu_tool_fail(tool,
                            "this command works only in the interactive shell; "
                            "for a single command, run \"%s --shadow %s "
                            "COMMAND\"",
                            tool->program, name);
    }
    if (strcmp(name, "live") == 0) {
        return mu_session_set(tool, "shadow", NULL);
    }
    return mu_shadow_path(tool, name) ? mu_session_set(tool, "shadow", name)
                                      : MU_TOOL_FAILED;
}

/* The copy that is named, else the one in use. */
static int
name_of(struct mu_tool *tool, int argc, char **argv, const char **ret_name)
{
    *ret_name = argc > 0 ? argv[0] : tool->shadow;
    if (argc > 1) {
        return mu_error_unexpected_argument(tool, argv[1]);
    }
    return *ret_name ? MU_TOOL_OK
                     : mu_tool_usage(tool, "missing argument: NAME (no shadow "
                                           "copy is in use)");
}

int
mu_muster_cib_commit(struct mu_tool *tool, int argc, char **argv)
{
    const char *folder;
    const char *name;
    int code;

    if (argc > 0 && strcmp(argv[argc - 1], "force") == 0) {
        tool->is_forced = true;
        argc--;
    }
    code = name_of(tool, argc, argv, &name);
    folder = code ? NULL : mu_shadow_folder(tool, name);
    if (!folder || !mu_shadow_path(tool, name)) {
        return MU_TOOL_FAILED;
    }
    look_at_live(tool);
    code = mu_muster_draft_merge(tool, folder, tool->is_forced);
    if (code || tool->is_dry_run) {
        return code;
    }
    /* From here on the copy begins with what is now. */
    return begin_as_live(tool, folder, false);
}

int
mu_muster_cib_diff(struct mu_tool *tool, int argc, char **argv)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    struct mu_draft draft;
    const char *name;
    int code = name_of(tool, argc, argv, &name);

    if (code || !mu_shadow_path(tool, name)) {
        return MU_TOOL_FAILED;
    }
    look_at_live(tool);
    code = mu_draft_read(tool, mu_shadow_folder(tool, name), &draft);
    if (!code) {
        code = mu_cib_edit_open(tool, false, &edit);
    }
    if (code) {
        return code;
    }
    return mu_json_result_print_diff(tool, mu_tool_span(edit.before, edit.before_size),
                               mu_tool_span(draft.now, draft.now_size));
}

int
mu_muster_cib_list(struct mu_tool *tool, int argc, char **argv)
{
    const char **names = mu_shadow_names(tool);
    json_t *answer = json_array();

    for (; *names; names++) {
        bool is_used = tool->shadow && strcmp(tool->shadow, *names) == 0;

        if (tool->is_json) {
            (void)json_array_append_new(
                answer,
                json_pack("{s:s, s:b}", "name", *names, "used", is_used));
        } else {
            mu_output_format("%s%s\n", *names, is_used ? " (in use)" : "");
        }
    }
    (void)mu_tool_answer(tool, answer);
    return MU_TOOL_OK;
}

int
mu_muster_cib_reset(struct mu_tool *tool, int argc, char **argv)
{
    struct start start = {.is_forced = true};
    int code = name_of(tool, argc, argv, &start.name);

    if (code || !mu_shadow_path(tool, start.name)) {
        return MU_TOOL_FAILED;
    }
    look_at_live(tool);
    return begin(tool, &start);
}

int
mu_muster_cib_delete(struct mu_tool *tool, int argc, char **argv)
{
    if (!mu_shadow_path(tool, argv[0])) {
        return MU_TOOL_FAILED;
    }
    mu_draft_drop(tool, mu_shadow_folder(tool, argv[0]));
    return tool->shadow && tool->session && strcmp(tool->shadow, argv[0]) == 0
               ? mu_session_set(tool, "shadow", NULL)
               : MU_TOOL_OK;
}

int
mu_muster_cib_import(struct mu_tool *tool, int argc, char **argv)
{
    struct start start = {.name = TEMPORARY, .is_forced = true};
    int code;

    if (argv[0][strspn(argv[0], "0123456789")] == '\0') {
        return mu_tool_fail(tool,
                            "cannot import \"%s\": importing a scheduler input "
                            "(pe-input) by number is not supported; specify a "
                            "CIB file, which you can create with \"%s "
                            "cibstatus save FILE\"",
                            argv[0], tool->program);
    }
    if (argc == 2) {
        start.name = argv[1];
    }
    tool->draft = NULL;
    tool->file = argv[0];
    code = begin(tool, &start);
    if (!code) {
        code = mu_draft_mark(tool, mu_shadow_folder(tool, start.name), MU_DRAFT_IMPORTED);
    }
    return !code && tool->session ? mu_session_set(tool, "shadow", start.name)
                                  : code;
}
