/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_shadow: copies of the CIB to try changes on. While CIB_shadow names one,
 * all of these commands work on its file. */

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "doc/doc_patch.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/cib_xml.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

#define DIRECTORY "/var/lib/pacemaker/cib"
#define FORCE_ADVICE(what) \
    "To prevent accidental destruction of the " what \
    ", the --force flag is required in order to proceed."
#define NEEDS_FORCE "  " FORCE_ADVICE("cluster")
#define FILE_NEEDS_FORCE FORCE_ADVICE("shadow file")

enum { EXIT_NOT_CONFIGURED = 6, EXIT_OSFILE = 72 };

const struct option mu_pcmk_shadow_options[] = {
    {"which", no_argument, NULL, 'w'},
    {"display", no_argument, NULL, 'p'},
    {"edit", no_argument, NULL, 'E'},
    {"diff", no_argument, NULL, 'd'},
    {"file", no_argument, NULL, 'F'},
    {"create", required_argument, NULL, 'c'},
    {"create-empty", required_argument, NULL, 'e'},
    {"commit", required_argument, NULL, 'C'},
    {"delete", required_argument, NULL, 'D'},
    {"reset", required_argument, NULL, 'r'},
    {"switch", required_argument, NULL, 's'},
    {"force", no_argument, NULL, 'f'},
    {"batch", no_argument, NULL, 'b'},
    {"all", no_argument, NULL, 'a'},
    {"validate-with", required_argument, NULL, 'v'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

struct call {
    struct mu_tool *tool;
    int what; /* The letter of the command; 0: none. */
    const char *name;
    const char *path; /* The path of the copy. */
    const char *prompt;
    const char *schema;
    bool is_forced;
    bool is_batch; /* Do not start a shell. */
    bool is_all;   /* Commit the status too. */
};

const char *
mu_pcmk_shadow_path(struct mu_tool *tool, const char *name)
{
    const char *directory = getenv("CIB_shadow_dir");

    return *name == '\0' || strchr(name, '/')
               ? NULL
               : mu_text_make(&tool->arena, "%s/shadow.%s",
                              directory && *directory ? directory : DIRECTORY, name);
}

MU_PRINTF(3, 4)
static int
fail(const struct call *call, int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    mu_pcmk_result_error_unprefixed(call->tool, "%s%s", mu_pcmk_dialect_choose("", "crm_shadow: "),
                                    mu_text_vmake(&call->tool->arena, format, args));
    va_end(args);
    return code;
}

/* XML output exists only in the form of Pacemaker 3. */
static bool
has_v3_output(void)
{
    return mu_pcmk_is_v3() || mu_pcmk_result_wants_xml();
}

static void
instruction_print(const struct call *call, const char *text)
{
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(call->tool, "instruction", NULL, text);
    } else {
        mu_output_line(text);
    }
}

/* 'content' is the text of the element 'tag', or null. */
static void
shadow_xml_print(const struct call *call, const char *tag, const struct mu_doc *content)
{
    struct mu_arena *arena = &call->tool->arena;

    mu_output_xml(mu_pcmk_xml_wrap(
        arena, 1, "shadow",
        MU_XML_PAIRS("instance", call->name, "file", call->what == 'F' ? call->path : NULL),
        content ? mu_pcmk_xml_cdata(arena, 2, tag,
                                    mu_cib_file_format_xml(arena, mu_doc_root(content), true))
                : NULL));
}

/* Starts a shell that works on the copy, or prints how to use it. */
static int
shell_start(const struct call *call)
{
    const char *shell = getenv("SHELL");

    if (has_v3_output() && (call->is_batch || !shell)) {
        instruction_print(
            call,
            mu_text_make(&call->tool->arena,
                         "%s, enter the following into your shell:\n\texport CIB_shadow=%s",
                         call->what == 's' ? "To switch to the named shadow instance"
                                           : "A new shadow instance was created. To begin using it",
                         call->name));
        return MU_PCMK_OK;
    }
    mu_pcmk_result_info(call->tool, "Setting up shadow instance");
    if (mu_text_equal_or_null(getenv("PS1"), call->prompt)) {
        return MU_PCMK_OK;
    }
    if (!call->is_batch && shell) {
        (void)setenv("PS1", call->prompt, 1);
        (void)setenv("CIB_shadow", call->name, 1);
        instruction_print(call,
                          mu_pcmk_dialect_choose("Type Ctrl-D to exit the crm_shadow shell",
                                                 "Press Ctrl+D to exit the crm_shadow shell"));
        /* A terminal has shown these lines; no other output gets them. */
        (void)execl(shell, shell, strstr(shell, "bash") ? "--norc" : NULL, "--noprofile",
                    (char *)NULL);
    } else {
        (void)puts(call->what == 's' ? "To switch to the named shadow instance, paste the "
                                       "following into your shell:"
                                     : "A new shadow instance was created.  To begin using it "
                                       "paste the following into your shell:");
    }
    mu_output_format("  CIB_shadow=%s ; export CIB_shadow\n", call->name);
    return MU_PCMK_OK;
}

static int
exit_hint_print(const struct call *call, int code)
{
    const char *prompt = getenv("PS1");

    if (has_v3_output()) {
        if (!code && call->what == 'D' && mu_text_equal_or_null(getenv("CIB_shadow"), call->name)) {
            instruction_print(
                call,
                mu_text_equal_or_null(prompt, call->prompt)
                    ? "Press Ctrl+D to exit the crm_shadow shell"
                    : "Remember to unset the CIB_shadow variable by entering the following into your shell:\n\tunset CIB_shadow");
        }
        return code;
    }
    (void)puts(prompt && strstr(prompt, call->prompt)
                   ? "Now type Ctrl-D to exit the crm_shadow shell"
                   : "Please remember to unset the CIB_shadow variable by pasting "
                     "the following into your shell:\n  unset CIB_shadow");
    return code;
}

static int
shadow_file_write(struct mu_tool *tool, const struct call *call, const struct mu_doc *doc)
{
    const char *text = mu_cib_file_format_xml(&tool->arena, mu_doc_root(doc), true);
    const char *directory =
        mu_arena_strndup(&tool->arena, call->path, (size_t)(strrchr(call->path, '/') - call->path));
    int error = mkdir(directory, 0750) && errno != EEXIST
                    ? -errno
                    : mu_tool_write_file(call->path, text, strlen(text));

    if (error) {
        return fail(call, MU_PCMK_CANNOT_CREATE, "Could not %s the shadow instance '%s': %s",
                    call->what == 'r' ? "reset" : "create", call->name, strerror(-error));
    }
    return shell_start(call);
}

static int
create_empty(struct mu_tool *tool, const struct call *call)
{
    MU_XML_AUTO struct mu_doc *doc = mu_pcmk_xml_make_empty_cib(0);
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    if (call->schema) {
        mu_doc_set(root, "validate-with", call->schema);
    }
    mu_pcmk_result_info(tool, "Created new %s configuration", mu_doc_get(root, "validate-with"));
    return shadow_file_write(tool, call, doc);
}

/* The status and the attributes of a cluster's <cib> move by themselves. */
static void
live_status_copy(struct mu_doc *copy, const struct mu_doc *live)
{
    const struct mu_doc_element *configuration = mu_cib_request_find_section(copy, "configuration");
    struct mu_doc_element *root = mu_doc_make_copy(copy, mu_doc_root(live));

    if (configuration && mu_doc_first(root)) {
        mu_xml_replace(copy, mu_doc_first(root), configuration);
        mu_doc_set_root(copy, root);
    }
}

static int
changes_print(const struct call *call, const struct mu_doc *active, const struct mu_doc *copy)
{
    MU_XML_AUTO struct mu_doc *patch = NULL;

    if (!mu_pcmk_result_wants_xml()) {
        return mu_pcmk_xml_print_changes(call->tool, active, copy);
    }
    patch = mu_doc_patch_make_exact(&call->tool->arena, active, copy, false);
    if (patch) {
        mu_pcmk_xml_add_patch_versions(patch, active, copy);
    }
    shadow_xml_print(call, "xml-patchset", patch);
    return patch ? MU_PCMK_ERROR : MU_PCMK_OK;
}

/* Creates or resets the copy from the active CIB, or compares the two. */
static int
active_cib_copy_or_diff(struct mu_tool *tool, const struct call *call, struct mu_doc *copy)
{
    struct mu_cib_edit edit;
    int code = mu_cib_edit_open(tool, true, &edit);

    if (code == MU_CIB_FILE_DENIED) {
        return fail(call, MU_PCMK_NO_RIGHT, "Could not %s: %s",
                    copy ? "query the CIB" : "connect to the CIB manager",
                    mu_cib_file_strerror(code));
    }
    if (code) {
        return mu_cib_file_strerror(code)
                   ? fail(call, mu_pcmk_exit_of(code), "Could not connect to CIB: %s",
                          mu_cib_file_strerror(code))
                   : mu_pcmk_exit_of(code);
    }
    if (copy && !tool->file) {
        live_status_copy(copy, edit.doc);
    }
    code = copy ? changes_print(call, edit.doc, copy) : shadow_file_write(tool, call, edit.doc);
    mu_cib_edit_close(&edit);
    return code;
}

static int
commit(struct mu_tool *tool, const struct call *call, const struct mu_doc *copy)
{
    struct mu_cib_request request = {.kind = MU_CIB_REQUEST_REPLACE,
                                     .scope = call->is_all ? NULL : "configuration",
                                     .input = copy};
    struct mu_pcmk_outcome outcome;

    if (call->is_all && !tool->file) {
        return mu_pcmk_result_error(call->tool, MU_PCMK_USAGE,
                                    "the status of a cluster cannot be "
                                    "replaced; commit without --all");
    }
    outcome = mu_pcmk_xml_apply_request(tool, &request);
    if (outcome.is_unopened) {
        return fail(call, outcome.code, "Could not connect to CIB: %s", outcome.reason);
    }
    if (outcome.reason) {
        (void)fail(call, outcome.code, "Could not commit shadow instance '%s' to the CIB: %s",
                   call->name, outcome.reason);
    }
    return exit_hint_print(call, outcome.code);
}

static int
shadow_show_diff_or_commit(struct mu_tool *tool, const struct call *call)
{
    struct mu_doc *copy = mu_pcmk_xml_read(tool, NULL, call->path);
    int code = MU_PCMK_OK;

    if (!copy) {
        return fail(call, MU_PCMK_NOT_XML, "Could not parse shadow instance '%s'", call->name);
    }
    if (call->what == 'p' && mu_pcmk_result_wants_xml()) {
        shadow_xml_print(call, "content", copy);
    } else if (call->what == 'p') {
        mu_pcmk_xml_print(tool, mu_doc_root(copy));
    } else {
        code = call->what == 'C' ? commit(tool, call, copy)
                                 : active_cib_copy_or_diff(tool, call, copy);
    }
    mu_doc_free(copy);
    return code;
}

static int
editor_run(const struct call *call)
{
    const char *editor = getenv("EDITOR");

    if (!editor) {
        return fail(call, EXIT_NOT_CONFIGURED, "No value for EDITOR defined");
    }
    (void)execlp(editor, editor, call->path, (char *)NULL);
    return fail(call, EXIT_OSFILE, "Could not invoke EDITOR (%s %s): %s", editor, call->path,
                strerror(errno));
}

static int
run(struct mu_tool *tool, const struct call *call)
{
    bool exists = access(call->path, F_OK) == 0;

    if (strchr("ce", call->what) && exists && !call->is_forced) {
        return fail(call, MU_PCMK_CANNOT_CREATE, "A shadow instance '%s' already exists.\n%s",
                    call->name, mu_pcmk_dialect_choose(NEEDS_FORCE, FILE_NEEDS_FORCE));
    }
    if (!strchr(mu_pcmk_dialect_choose("ceDFw", "ceDFwr"), call->what) && !exists) {
        return fail(call, MU_PCMK_NOT_THERE, "Could not access shadow instance '%s': %s",
                    call->name, strerror(errno));
    }
    switch (call->what) {
    case 'w':
    case 'F':
        if (mu_pcmk_result_wants_xml()) {
            shadow_xml_print(call, NULL, NULL);
        } else {
            mu_output_line(call->what == 'w' ? call->name : call->path);
        }
        return MU_PCMK_OK;
    case 'e':
        return create_empty(tool, call);
    case 'c':
    case 'r':
        return active_cib_copy_or_diff(tool, call, NULL);
    case 's':
        return shell_start(call);
    case 'D':
        return exit_hint_print(call, unlink(call->path) && errno != ENOENT
                                         ? fail(call, MU_PCMK_ERROR,
                                                "Could not remove shadow instance '%s': %s",
                                                call->name, strerror(errno))
                                         : MU_PCMK_OK);
    case 'E':
        return editor_run(call);
    default:
        return shadow_show_diff_or_commit(tool, call);
    }
}

static int
v3_force_check(const struct call *call, const char *active)
{
    if (call->is_forced || !strchr("CDr", call->what)) {
        return MU_PCMK_OK;
    }
    return fail(
        call, MU_PCMK_USAGE, "The %s.\n%s%s",
        call->what == 'C'   ? "commit command overwrites the active cluster configuration"
        : call->what == 'D' ? "delete command removes the specified shadow file"
                            : "reset command overwrites the active shadow configuration",
        active && strcmp(active, call->name) != 0
            ? mu_text_make(
                  &call->tool->arena,
                  "Additionally, the supplied shadow instance (%s) is not the same as the active one (%s).\n",
                  call->name, active)
            : "",
        call->what == 'C' ? FORCE_ADVICE("cluster") : FILE_NEEDS_FORCE);
}

static int
options_parse(int argc, char **argv, struct call *call)
{
    const char *active = getenv("CIB_shadow");
    int c;

    while ((c = mu_pcmk_result_getopt(call->tool, argc, argv, mu_pcmk_shadow_options)) != -1 &&
           c != '?') {
        call->is_forced |= c == 'f';
        call->is_batch |= c == 'b';
        call->is_all |= c == 'a';
        call->schema = c == 'v' ? optarg : call->schema;
        if (!strchr("fbavV", c)) {
            call->what = c;
            call->name = strchr("wpEdF", c) ? active : optarg;
        }
    }
    if (c == '?') {
        return MU_PCMK_USAGE;
    }
    if (call->what && !call->name) {
        return fail(call, MU_PCMK_NOT_THERE, "No active shadow configuration defined");
    }
    if (argc < 2 || optind < argc) {
        return mu_pcmk_result_error(call->tool, MU_PCMK_USAGE,
                                    "expected a command such as --create "
                                    "NAME; see: crm_shadow --help");
    }
    if (!call->name) {
        return fail(call, MU_PCMK_NOT_THERE, "No shadow instance provided");
    }
    if (mu_pcmk_is_v3() && (call->what != 'r' || mu_pcmk_dialect_is_forced_v3())) {
        return v3_force_check(call, active);
    }
    if (!call->is_forced && !strchr("sc", call->what) && active && *active &&
        mu_text_casecmp(active, call->name) != 0) {
        return fail(call, MU_PCMK_USAGE,
                    "The supplied shadow instance (%s) is not the same as the active "
                    "one (%s).\n" NEEDS_FORCE,
                    call->name, active);
    }
    if (!call->is_forced && strchr("CD", call->what)) {
        return fail(call, MU_PCMK_USAGE,
                    "The supplied command is considered dangerous." NEEDS_FORCE);
    }
    return MU_PCMK_OK;
}

int
mu_pcmk_shadow_run(struct mu_tool *tool, int argc, char **argv)
{
    const char *file = getenv("CIB_file");
    struct call call = {.tool = tool};
    int code = options_parse(argc, argv, &call);

    if (code || !call.name) {
        return code;
    }
    call.path = mu_pcmk_shadow_path(tool, call.name);
    if (!call.path) {
        return mu_pcmk_result_error(tool, *call.name ? MU_PCMK_USAGE : MU_PCMK_NOT_THERE,
                                    "the name of a shadow copy must not be empty "
                                    "or contain \"/\"");
    }
    call.prompt = mu_text_make(&tool->arena, "shadow[%.40s] # ", call.name);
    /* What copies are made of, and committed to. */
    tool->file = file && *file ? file : NULL;
    return run(tool, &call);
}
