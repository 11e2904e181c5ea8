/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cli/help.h"

#include <string.h>

#include "base/text.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/output.h"
#include "tools/muster/cli/command_find.h"
#include "tools/muster/cli/command_table.h"

enum {
    USAGE_OPTIONS_MAX = 4, /* More are abbreviated in the usage line. */
    LABEL_WIDTH = 20,
    TASK_NAMES_MAX = 9,
};

/* Returns the declaration that has the short name and the placeholder. */
static const struct mu_tool_option *
declaration_find(const struct mu_tool_option *option)
{
    return option->kind == MU_ARGUMENT_COMMON
               ? mu_arguments_find_declaration(mu_arguments_common, option->name)
               : option;
}

static bool
is_command_option(const struct mu_tool_option *option)
{
    return option->kind != MU_ARGUMENT_COMMON && option->kind != MU_ARGUMENT_FORMAT;
}

/* Returns what follows the command's name in its usage line. */
static const char *
usage_text(struct mu_tool *tool, const struct mu_tool_command *command)
{
    struct mu_text_buffer text;
    size_t count = 0;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s", command->synopsis);
    for (const struct mu_tool_option *one = command->options; one && one->name; one++) {
        if (is_command_option(one)) {
            mu_text_buffer_add(&text, "%s[%s%s%s]", text.length > 0 ? " " : "", one->name,
                               one->value ? " " : "", one->value ? one->value : "");
            count++;
        }
    }
    if (count > USAGE_OPTIONS_MAX) {
        return mu_text_make(&tool->arena, "[OPTION...] %s", command->synopsis);
    }
    return text.data ? text.data : "";
}

/* Returns the help lines of 'options', which may be null. */
static const char *
options_text(struct mu_tool *tool, const struct mu_tool_option *options)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    for (const struct mu_tool_option *one = options; one && one->name; one++) {
        const struct mu_tool_option *full = declaration_find(one);
        const char *label = mu_text_make(
            &tool->arena, "%s%s%s%s%s", full->letter ? full->letter : "", full->letter ? ", " : "",
            full->name, full->value ? " " : "", full->value ? full->value : "");

        for (const char *line = one->help; line && *line; label = "") {
            size_t length = strcspn(line, "\n");

            mu_text_buffer_add(&text, "  %-*s  %.*s\n", LABEL_WIDTH, label, (int)length, line);
            line += line[length] ? length + 1 : length;
        }
    }
    return text.data ? text.data : "";
}

/* Returns what follows the summary, or null. */
static const char *
details_text(struct mu_tool *tool, const struct mu_tool_command *command)
{
    const char *options = options_text(tool, command->options);

    if (!*options) {
        return command->details;
    }
    return mu_text_make(&tool->arena, "%s%sOptions:\n%s", command->details ? command->details : "",
                        command->details ? "\n" : "", options);
}

static json_t *
options_json(const struct mu_tool_option *options)
{
    json_t *list = json_array();

    for (const struct mu_tool_option *one = options; one && one->name; one++) {
        const struct mu_tool_option *full = declaration_find(one);

        (void)json_array_append_new(list, json_pack("{s:s, s:s?, s:s?, s:s?}", "name", full->name,
                                                    "short", full->letter, "value", full->value,
                                                    "help", one->help));
    }
    return list;
}

static bool
is_subcommand_of(const struct mu_tool_command *command, const char *level)
{
    size_t length = strlen(level);

    return strncmp(command->name, level, length) == 0 && command->name[length] == ' ';
}

static json_t *
help_json(struct mu_tool *tool, const char *level, const struct mu_tool_command *command)
{
    json_t *commands = json_array();

    for (size_t i = 0; i < mu_command_table_count; i++) {
        const struct mu_tool_command *one = &mu_command_table_items[i];

        if (command ? one == command : !level || is_subcommand_of(one, level)) {
            (void)json_array_append_new(
                commands, json_pack("{s:s, s:s?, s:s, s:s, s:s?, s:o}", "name", one->name,
                                    "aliases", one->aliases, "usage", usage_text(tool, one),
                                    "summary", one->summary, "details", details_text(tool, one),
                                    "options", options_json(one->options)));
        }
    }
    return json_pack("{s:o, s:o}", "commands", commands, "options",
                     options_json(mu_arguments_common));
}

/* The top-level commands and the levels by task, everyday tasks first. */
static const struct {
    const char *title;
    const char *names[TASK_NAMES_MAX];
} tasks[] = {
    {"See the state of the cluster", {"status", "check", "history", "why", "top"}},
    {"Operate services and nodes",
     {"protect", "unprotect", "mirror", "postgresql", "resource", "node", "maintenance", "cluster",
      "wait"}},
    {"Change the configuration",
     {"configure", "plan", "apply", "revisions", "diff", "rollback", "ra"}},
    {"Run jobs and spread load", {"job", "schedule", "balance"}},
    {"Test a failover in detail", {"audit", "simulate", "drill", "fence", "alert", "verify"}},
    {"Investigate an incident", {"events", "timeline", "replay", "report"}},
    {"Other commands",
     {"metrics", "site", "cib", "cibstatus", "assist", "options", "api", "version"}},
};

static void
print_row(const char *name, const char *summary)
{
    mu_output_format("  %-18s %s\n", name, summary);
}

static void
print_overview_row(struct mu_tool *tool, const char *name)
{
    for (size_t i = 0; i < mu_command_table_count; i++) {
        if (strcmp(mu_command_table_items[i].name, name) == 0) {
            print_row(name, mu_command_table_items[i].summary);
        }
    }
    for (size_t i = 0; i < mu_command_table_levels_count; i++) {
        if (strcmp(mu_command_table_levels[i].name, name) == 0) {
            print_row(mu_text_make(&tool->arena, "%s ...", name),
                      mu_command_table_levels[i].summary);
        }
    }
}

static void
print_overview(struct mu_tool *tool)
{
    for (size_t i = 0; i < sizeof(tasks) / sizeof(tasks[0]); i++) {
        mu_output_format("%s:\n", tasks[i].title);
        for (size_t k = 0; k < TASK_NAMES_MAX && tasks[i].names[k]; k++) {
            print_overview_row(tool, tasks[i].names[k]);
        }
        mu_output_format("\n");
    }
    mu_output_format("\"...\" marks a level; run \"%s help LEVEL\" for its commands.\n"
                     "\nCommon options:\n%s"
                     "\nWithout a command, an interactive shell is started.\n",
                     tool->program, options_text(tool, mu_arguments_common));
}

static void
print_subcommands(struct mu_tool *tool, const char *level)
{
    mu_output_format("usage: %s %s COMMAND ...\n\n", tool->program, level ? level : "[OPTION...]");
    if (!level) {
        print_overview(tool);
    }
    for (size_t i = 0; level && i < mu_command_table_count; i++) {
        const struct mu_tool_command *one = &mu_command_table_items[i];

        if (is_subcommand_of(one, level)) {
            print_row(mu_command_find_word(one), one->summary);
        }
    }
    mu_output_format("\nFor details, run \"%s help %s%sCOMMAND\" or see muster%s%s(8).\n"
                     "For concepts and terms, see muster(7).\n",
                     tool->program, level ? level : "", level ? " " : "", level ? "-" : "",
                     level ? level : "");
}

static void
print_command(struct mu_tool *tool, const struct mu_tool_command *command)
{
    const char *details = details_text(tool, command);

    mu_output_format("usage: %s %s %s\n\n%s\n", tool->program, command->name,
                     usage_text(tool, command), command->summary);
    if (command->aliases) {
        mu_output_format("Aliases: %s\n", command->aliases);
    }
    if (details) {
        mu_output_format("\n%s", details);
    }
}

void
mu_help_print(struct mu_tool *tool, const char *level, const struct mu_tool_command *command)
{
    if (tool->is_json) {
        (void)mu_tool_answer(tool, help_json(tool, level, command));
    } else if (command) {
        print_command(tool, command);
    } else {
        print_subcommands(tool, level);
    }
}

int
mu_help_missing_command(struct mu_tool *tool, const char *level)
{
    json_t *answer;

    if (!tool->is_json) {
        print_subcommands(tool, level);
        return MU_TOOL_USAGE;
    }
    answer = help_json(tool, level, NULL);
    (void)json_object_set_new(
        answer, "error",
        json_string(mu_text_make(&tool->arena, "missing command; see: %s%s%s --help", tool->program,
                                 level ? " " : "", level ? level : "")));
    (void)mu_tool_answer(tool, answer);
    return MU_TOOL_USAGE;
}
