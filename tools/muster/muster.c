/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Muster: finds the command that the words name, and runs it. */

#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/size.h"
#include "base/text.h"
#include "model/names.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/node_spelling.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/tool.h"
#include "tools/common/config/precondition.h"
#include "tools/common/config/record.h"
#include "tools/muster/cli/at.h"
#include "tools/muster/cli/command_find.h"
#include "tools/muster/cli/command_table.h"
#include "tools/muster/cli/help.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/cli/refused.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/shadow.h"
#include "tools/shell/complete.h"
#include "tools/shell/session.h"
#include "tools/shell/shell.h"

#define ARENA_SIZE_MAX MU_SIZE_GIB(8)

/* What the first words are the name of. */
struct named {
    const struct mu_tool_command *command; /* Null: a level, or nothing. */
    const char *level;                     /* Null at the top. */
    int used;                              /* How many words. */
};

/* What the command works on: --file, a shadow copy, CIB_file, else the
 * cluster. */
static int
choose_file(struct mu_tool *tool)
{
    const char *shadow = getenv("CIB_shadow");
    bool is_given = tool->file != NULL;

    if (tool->session) {
        tool->shadow =
            tool->shadow ? tool->shadow : mu_session_get(tool, "shadow");
        tool->file = is_given ? tool->file : tool->live;
    } else {
        tool->file = is_given ? tool->file : getenv("CIB_file");
        tool->file = tool->file && *tool->file ? tool->file : NULL;
        if (!tool->shadow && !tool->file && shadow && *shadow) {
            tool->shadow = shadow;
        }
    }
    tool->live = tool->file;
    if (!tool->shadow || is_given || strcmp(tool->shadow, "live") == 0) {
        tool->shadow = NULL;
        return MU_TOOL_OK;
    }
    tool->file = mu_shadow_path(tool, tool->shadow);
    return tool->file ? MU_TOOL_OK : MU_TOOL_FAILED;
}

static bool
is_format(const char *format)
{
    for (size_t i = 0; i < mu_command_table_count; i++) {
        if (mu_arguments_supports_format(&mu_command_table_items[i], format)) {
            return true;
        }
    }
    return false;
}

static int
finish_options(struct mu_tool *tool)
{
    const char *display = tool->display ? tool->display : "";

    mu_muster_options_take(tool);
    if (strcmp(display, "plain") == 0) {
        tool->is_color = false;
    } else if (strcmp(display, "color-always") == 0) {
        tool->is_color = true;
    } else if (*display && strcmp(display, "color") != 0) {
        return mu_error_invalid_value(tool, display, "--display",
                                "plain, color or color-always");
    }
    if (tool->output && !is_format(tool->output)) {
        return mu_error_invalid_value(tool, tool->output, "--format", "text or json");
    }
    return choose_file(tool);
}

static int
unknown(struct mu_tool *tool, const char *level, const char *word)
{
    const char *nearest = mu_command_find_nearest(&tool->arena, level, word);
    const char *instead = mu_refused_find(level, word);
    const char *elsewhere =
        level ? NULL : mu_command_find_elsewhere(&tool->arena, word);
    struct mu_command_find find;

    tool->command = level;
    if (mu_arguments_is_option(word)) {
        return mu_arguments_refuse_unknown(tool, NULL, word);
    }
    if (!mu_command_find(&tool->arena, level, word, &find) && find.names) {
        return mu_tool_usage(tool, "ambiguous command \"%s\": it could mean %s",
                             word, find.names);
    }
    if (instead) {
        (void)mu_tool_fail(tool, "command \"%s\" is not supported; %s", word,
                           instead);
        return MU_TOOL_USAGE;
    }
    if (elsewhere) {
        return mu_tool_usage(tool,
                             "unknown command \"%s\"; did you mean "
                             "\"%s\"?",
                             word, elsewhere);
    }
    if (nearest) {
        return mu_tool_usage(tool,
                             "unknown command \"%s\"; did you mean "
                             "\"%s\"?",
                             word, nearest);
    }
    return mu_tool_usage(tool, "unknown command \"%s\"", word);
}

/* Finds what the words name: a command, or a level when they end there. Some
 * levels are reached from within another, too. */
static int
resolve(struct mu_tool *tool, int count, char **words, struct named *ret_named)
{
    struct mu_command_find find;

    while (ret_named->used < count && !ret_named->command) {
        const char *word = words[ret_named->used];
        bool is_found =
            mu_command_find(&tool->arena, ret_named->level, word, &find);

        /* The whole name of a level is more than a part of a command's. */
        if (mu_command_find_is_level(word) && !(is_found && find.is_name)) {
            is_found = mu_command_find(&tool->arena, NULL, word, &find);
        }
        if (!is_found) {
            return unknown(tool, ret_named->level, word);
        }
        if (find.is_guess) {
            mu_tool_say(
                tool, "%s: interpreting \"%s\" as \"%s\"", tool->program, word,
                find.level ? find.level : mu_command_find_word(find.command));
        }
        ret_named->used++;
        ret_named->command = find.command;
        ret_named->level = find.level;
    }
    return MU_TOOL_OK;
}

static int run_line(const struct mu_tool *start, int argc, char **argv);

/* No command was named: commands come from the terminal, or line by line. */
static int
run_shell(struct mu_tool *tool, const char *level)
{
    bool is_terminal = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);

    if (tool->session ||
        (!tool->script && isatty(STDIN_FILENO) && !is_terminal)) {
        return mu_help_missing_command(tool, level);
    }
    return mu_shell_run(tool, run_line,
                        tool->script  ? tool->script
                        : is_terminal ? NULL
                                      : "-",
                        level);
}

/* Returns whether the command prints a sequence of JSON documents. */
static bool
is_stream(const struct mu_tool *tool, const struct mu_tool_command *command)
{
    return command->is_stream ||
           (tool->is_following && mu_arguments_find_declaration(command->options, "--follow")) ||
           (tool->is_watching && mu_arguments_find_declaration(command->options, "--watch"));
}

/* Returns the commands that declare the option 'name', as a list for a message. */
static const char *
list_commands_with(struct mu_tool *tool, const char *name)
{
    const char *list = "";

    for (size_t i = 0; i < mu_command_table_count; i++) {
        if (mu_arguments_find_declaration(mu_command_table_items[i].options, name)) {
            list = mu_text_make(&tool->arena, "%s%s\"%s\"", list, *list ? " or " : "",
                                mu_command_table_items[i].name);
        }
    }
    return list;
}

/* crmsh takes these options before any command, and wrapper scripts always pass them. */
static bool
is_crmsh_global(const struct mu_tool_given *given)
{
    return given->is_leading && mu_names_is_among(given->option->name, "--force --wait");
}

/* Release 0.2 accepts the common options everywhere, so an error would break scripts. */
static void
warn_of_ignored_options(struct mu_tool *tool, const struct mu_tool_command *command)
{
    const char *ignored = command->ignored        ? command->ignored
                          : command->is_read_only ? MU_ARGUMENTS_CHANGE_OPTIONS
                                                  : "";

    for (const struct mu_tool_option *one = mu_arguments_common; one->name; one++) {
        bool is_given = false;

        for (size_t i = 0; i < tool->given.count; i++) {
            is_given |=
                tool->given.items[i].option == one && !is_crmsh_global(&tool->given.items[i]);
        }
        if (!is_given || mu_arguments_find_declaration(command->options, one->name)) {
            continue;
        }
        if (!one->help) { /* It works only where a row declares it. */
            mu_tool_warn(tool,
                         "option \"%s\" has no effect on this command; "
                         "use it with %s",
                         one->name, list_commands_with(tool, one->name));
        } else if (mu_names_is_among(one->name, ignored)) {
            mu_tool_warn(tool, "option \"%s\" has no effect on \"%s\"; omit it", one->name,
                         command->name);
        }
    }
}

/* The commands of these levels work on the user's own files. */
static bool
can_change_cluster(const struct mu_tool_command *command)
{
    static const char *const levels[] = {"cib ", "cibstatus ", "options "};

    for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
        if (strncmp(command->name, levels[i], strlen(levels[i])) == 0) {
            return false;
        }
    }
    return !command->is_read_only && !command->has_no_preview;
}

/* 'command' is null for a shell or script. Returns an exit code. */
static int
check_revision(struct mu_tool *tool, const struct mu_tool_command *command)
{
    if (mu_arguments_has(tool, "--if-revision") && !(command && can_change_cluster(command))) {
        return mu_tool_usage(tool, "option \"--if-revision\" is not supported here: it applies to "
                                   "a single command that changes the cluster");
    }
    return mu_precondition_check_current(tool);
}

/* 'words' follow the command's name. Returns an exit code. */
static int
run_command(struct mu_tool *tool, const struct mu_tool_command *command,
            int count, char **words)
{
    int code;

    tool->command = command->name;
    tool->datum = command->datum;
    if (tool->output && !mu_arguments_supports_format(command, tool->output)) {
        return mu_error_invalid_value(tool, tool->output, "--format", "text or json");
    }
    code = mu_arguments_parse(tool, command, &count, words);
    if (code) {
        return code;
    }
    if (tool->is_dry_run && command->has_no_preview) {
        return mu_tool_usage(tool, "--dry-run is not supported: this command "
                                   "changes local files and has no preview");
    }
    if (count > command->words_max) {
        return mu_error_unexpected_argument(tool, words[command->words_max]);
    }
    if (count < command->words_min) {
        return command->needs ? mu_tool_usage(tool, "%s", command->needs)
                              : mu_error_missing_argument(tool, command->synopsis);
    }
    code = check_revision(tool, command);
    code = code ? code : mu_at_open_past_state(tool, command);
    if (code) {
        return code;
    }
    warn_of_ignored_options(tool, command);
    if (command->is_statement) {
        count++; /* The language reads its keyword itself. */
        words--;
        words[0] = mu_arena_strdup(&tool->arena, mu_command_find_word(command));
    }
    mu_node_spelling_correct(tool, command, count, words);
    if (!tool->is_json || is_stream(tool, command)) {
        return command->run(tool, count, words);
    }
    return tool->is_dry_run && !tool->file && can_change_cluster(command)
               ? mu_json_result_run_with_revision(tool, command->run, count, words)
               : mu_json_result_run_json_command(tool, command->run, count, words);
}

static int
dispatch(struct mu_tool *tool, int count, char **words)
{
    struct named named = {0};
    int code = mu_arguments_parse_common(tool, &count, words);

    if (!code && tool->has_version) {
        if (!mu_tool_answer(tool, json_pack("{s:s}", "muster", PACKAGE_VERSION))) {
            mu_output_format("muster %s\n", PACKAGE_VERSION);
        }
        return MU_TOOL_OK;
    }
    if (count > 0 && strcmp(words[0], "help") == 0) {
        tool->has_help = true;
        count--;
        words++;
    }
    code = code ? code : finish_options(tool);
    code = code ? code : resolve(tool, count, words, &named);
    if (code) {
        return code;
    }
    if (tool->has_help) {
        mu_help_print(tool, named.level, named.command);
        return MU_TOOL_OK;
    }
    if (!named.command) {
        code = check_revision(tool, NULL);
        return code ? code : run_shell(tool, named.level);
    }
    return run_command(tool, named.command, count - named.used, words + named.used);
}

/* Runs one command line; 'start' holds what a shell sets for all of its lines.
 * Returns an exit code. */
static int
run_line(const struct mu_tool *start, int argc, char **argv)
{
    struct mu_tool tool = *start;
    const char *slash = argc > 0 ? strrchr(argv[0], '/') : NULL;
    const char *name = slash ? slash + 1 : argc > 0 ? argv[0] : "muster";
    char **words;
    int count = 0;
    int code;

    tool.started_ms = mu_tool_now_ms();
    if (strcmp(name, "crm") == 0) {
        tool.program = "crm";
    }
    mu_arena_init(&tool.arena, ARENA_SIZE_MAX);
    mu_tool_look(&tool);
    argv = mu_record_conceal(&tool.arena, argc, argv);
    words = mu_arena_new(&tool.arena, char *, (size_t)argc + 1);
    for (int i = 1; i < argc; i++) {
        words[count++] = argv[i];
    }
    if (argc > 1 && strncmp(argv[1], "--complete", 10) == 0) {
        tool.is_full = strcmp(argv[1], "--complete-notes") == 0;
        code = mu_complete(&tool, argc - 2, argv + 2);
    } else {
        tool.line =
            mu_record_line(&tool.arena, tool.program, argc - 1, argv + 1);
        code = dispatch(&tool, count, words);
        mu_at_close_past_state(&tool);
    }
    if (fflush(stdout) && !code) {
        code = MU_TOOL_FAILED;
    }
    mu_arena_done(&tool.arena);
    return code;
}

int
main(int argc, char **argv)
{
    /* A pager that is closed early is no reason for a message. */
    (void)signal(SIGPIPE, SIG_DFL);
    return run_line(&(struct mu_tool){.program = "muster", .timeout_ms = -1},
                    argc, argv);
}
