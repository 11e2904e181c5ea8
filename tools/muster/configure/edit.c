/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edit: objects go as text to a program, an editor or a filter, and come back
 * changed. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "crm/crm.h"
#include "crm/select.h"
#include "sys/spawn.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/error.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/declare.h"
#include "tools/muster/configure/xml_merge.h"

/* What was shown, and what came back. */
struct editing {
    const char *const *names;
    size_t count;
    const char *text;
    size_t size;
    bool is_xml;
    struct mu_span base; /* The CIB when the text was written. */
};

#define PLACE "/tmp/muster-edit.XXXXXX"

/* "changed" stands for its objects: they must be found again afterwards. */
static int
take_words(struct mu_tool *tool, int argc, char **argv,
           struct editing *ret_editing)
{
    const char *const *words = (const char *const *)(uintptr_t)argv;
    size_t count = (size_t)argc;

    if (count > 0 && strcmp(words[0], "xml") == 0) {
        ret_editing->is_xml = true;
        words++;
        count--;
    }
    ret_editing->names = words;
    ret_editing->count = count;
    return mu_muster_draft_expand(tool, &ret_editing->names,
                                  &ret_editing->count);
}

static struct mu_crm_selection
selection_make(struct mu_tool *tool, const struct editing *editing)
{
    const char **words = mu_arena_new(&tool->arena, const char *, editing->count + 1);
    size_t count = 0;

    for (size_t i = 0; i < editing->count; i++) {
        if (mu_select_get_obscured(editing->names[i])) {
            mu_tool_warn(tool, "ignoring \"%s\": the asterisks would replace the stored values",
                         editing->names[i]);
        } else {
            words[count++] = editing->names[i];
        }
    }
    return (struct mu_crm_selection){.words = count > 0 ? words : NULL, .count = count};
}

/* Writes what is to be changed into a new file of the name pattern 'path'. */
static int
write_objects(struct mu_tool *tool, struct editing *editing, char *path)
{
    struct mu_text_buffer text;
    struct mu_crm_selection selection;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, false, &edit);
    int error;
    int fd;

    if (code) {
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    selection = selection_make(tool, editing);
    code = mu_muster_configure_print(tool, edit.doc, editing->is_xml, &selection, &text);
    editing->base = mu_cib_edit_before(&edit);
    if (code) {
        return code;
    }
    fd = mkstemp(path);
    if (fd < 0) {
        return mu_error_file(tool, "create a file in", "/tmp", -errno);
    }
    (void)close(fd);
    error = mu_tool_write_file(path, text.data ? text.data : "", text.length);
    return error ? mu_tool_fail(tool, "%s: %s", path, strerror(-error))
                 : MU_TOOL_OK;
}

static int
run_program(struct mu_tool *tool, const char *command)
{
    const char *redirection = "";
    const char *line;
    int status;

    /* With JSON the output is collected, but an editor needs the terminal. */
    if (tool->is_json && isatty(STDIN_FILENO)) {
        redirection = "exec >&0 2>&0; ";
    }
    line = mu_text_make(&tool->arena, "%s%s", redirection, command);
    status = mu_spawn_foreground(&(struct mu_spawn){
        .path = "/bin/sh", .argv = (const char *const[]){"sh", "-c", line, NULL}});
    if (status != 0) {
        const char *shown = command + strspn(command, "{ ");

        return mu_tool_fail(tool, "\"%.*s\" failed; nothing was changed",
                            (int)strcspn(shown, "\n"), shown);
    }
    return MU_TOOL_OK;
}

static int
run_editor(struct mu_tool *tool, const char *path)
{
    const char *editor = tool->editor;

    if (!editor || !*editor) {
        editor = getenv("VISUAL");
    }
    if (!editor || !*editor) {
        editor = getenv("EDITOR");
    }
    if (!editor || !*editor) {
        editor = "vi";
    }
    /* $EDITOR may hold options, so a shell must split it. The path is ours. */
    return run_program(tool, mu_text_make(&tool->arena, "%s %s", editor, path));
}

static int
read_back(struct mu_tool *tool, const char *path, struct editing *editing)
{
    char *text = NULL;
    int code = mu_tool_read_text(tool, path, &text, &editing->size);

    editing->text = text;
    return code;
}

static int
change(struct mu_cib_edit *edit, void *context)
{
    const struct editing *editing = context;
    struct mu_crm_options options = {.mode = MU_CRM_EDIT,
                                     .edited = editing->names,
                                     .edited_count = editing->count,
                                     .providers = mu_agents_find_providers,
                                     .context = &edit->tool->arena,
                                     .is_forced = true};
    struct mu_errbuf err = {0};
    struct mu_doc *base;
    int code;

    if (mu_doc_parse(editing->base, &base, &err)) {
        return mu_tool_fail_errbuf(edit->tool, "the configuration", &err);
    }
    if (editing->count == 0) {
        options.mode = MU_CRM_PUSH;
    }
    code =
        editing->is_xml
            ? mu_xml_merge(edit, "the edited configuration", editing->text,
                           editing->size, "update")
            : mu_muster_configure_apply(edit, "the edited configuration",
                                        editing->text, editing->size, &options);
    if (!code) {
        code = mu_declare_preserve_on_replace(
            edit, (struct mu_preserve){.base = base,
                                       .mode = MU_PRESERVE_EDIT,
                                       .scope = editing->count > 0 ? MU_PRESERVE_OVERRIDES
                                                                   : MU_PRESERVE_EDITED});
    }
    mu_doc_free(base);
    if (!code) {
        mu_muster_configure_warn(edit);
    }
    edit->review.entrance = MU_ENTRANCE_FILE;
    return code;
}

int
mu_muster_edit_run(struct mu_tool *tool, int argc, char **argv)
{
    char path[] = PLACE;
    struct editing editing = {0};
    int code = take_words(tool, argc, argv, &editing);

    if (!code) {
        code = write_objects(tool, &editing, path);
    }
    if (code) {
        return code;
    }
    code = run_editor(tool, path);
    while (!code) {
        code = read_back(tool, path, &editing);
        if (!code) {
            code = mu_cib_edit_run(tool, change, &editing);
        }
        if (!code || !mu_tool_ask(tool, "Edit again")) {
            break;
        }
        code = run_editor(tool, path);
    }
    (void)unlink(path);
    return code;
}

int
mu_muster_edit_filter(struct mu_tool *tool, int argc, char **argv)
{
    char before[] = PLACE;
    char after[] = PLACE;
    struct editing editing = {0};
    int code;
    int fd;

    code = take_words(tool, argc - 1, argv + 1, &editing);
    if (!code) {
        code = write_objects(tool, &editing, before);
    }
    if (code) {
        return code;
    }
    fd = mkstemp(after);
    if (fd < 0) {
        (void)unlink(before);
        return mu_error_file(tool, "create a file in", "/tmp", -errno);
    }
    (void)close(fd);
    /* A shell must split it, as people write pipes here. The paths are ours. */
    code = run_program(tool, mu_text_make(&tool->arena, "{ %s\n} <%s >%s",
                                          argv[0], before, after));
    if (!code) {
        code = read_back(tool, after, &editing);
    }
    if (!code) {
        code = mu_cib_edit_run(tool, change, &editing);
    }
    (void)unlink(before);
    (void)unlink(after);
    return code;
}
