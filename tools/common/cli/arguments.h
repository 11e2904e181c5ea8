/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_ARGUMENTS_H
#define MU_TOOLS_COMMON_ARGUMENTS_H

/* Arguments: the option parser of muster and muster-setup.
 *
 * A command line is parsed in two passes. The first removes the common options, so that
 * the command's name can be looked up. The second removes the options that the command's
 * row in command.def declares. Options may stand before or after arguments, as
 * "--name VALUE" or "--name=VALUE"; the last value counts.
 *
 * Invariant: an option that the command does not declare is a usage error, and "--x" is
 * never taken as a name. Only values and command lines can start like that. */

#include <stddef.h>
#include <stdint.h>

#include "tools/common/cli/tool.h"

enum mu_argument_kind {
    MU_ARGUMENT_FLAG,     /* No value. */
    MU_ARGUMENT_TEXT,     /* The command validates it. */
    MU_ARGUMENT_KEYWORD,  /* The same; 'value' lists "a|b|c" for completion. */
    MU_ARGUMENT_NUMBER,   /* An integer. */
    MU_ARGUMENT_DURATION, /* Converted to milliseconds. */
    MU_ARGUMENT_NODE,     /* Names that can be completed. */
    MU_ARGUMENT_RESOURCE,
    MU_ARGUMENT_JOB,
    MU_ARGUMENT_COMMON, /* A common option that this command's help describes. */
    MU_ARGUMENT_FORMAT, /* Declares that the command supports --format 'value'. */
};

/* A declaration. Lists of them end with a null name. */
struct mu_tool_option {
    const char *name;   /* "--for" */
    const char *letter; /* "-n", or null. */
    enum mu_argument_kind kind;
    const char *value; /* Placeholder in help, such as "TIME"; null for a flag. */
    const char *help;  /* Lines after the first are indented when printed. */
    size_t member;     /* Common options: offset in struct mu_tool, or 0 for none. */
};

/* An option as it was given. */
struct mu_tool_given {
    const struct mu_tool_option *option;
    const char *text; /* Null for a flag. */
    int64_t number;   /* Of a NUMBER or a DURATION. */
    bool is_leading;  /* A common option before the first word of the command. */
};

/* The common options that only changes obey, unless a command's row specifies otherwise. */
#define MU_ARGUMENTS_CHANGE_OPTIONS "--force --full --message --wait"

/* The options that every command accepts. */
extern const struct mu_tool_option mu_arguments_common[];

/* First pass: moves the common options from 'argv' into 'tool', and drops "--".
 * Returns an exit code. */
MU_NODISCARD int mu_arguments_parse_common(struct mu_tool *tool, int *argc, char **argv);

/* Second pass, over what follows the command's name. Returns an exit code. */
MU_NODISCARD int mu_arguments_parse(struct mu_tool *tool, const struct mu_tool_command *command,
                                    int *argc, char **argv);

/* Reports 'word' as an unknown option; 'command' may be null. Returns MU_TOOL_USAGE. */
int mu_arguments_refuse_unknown(const struct mu_tool *tool, const struct mu_tool_command *command,
                                const char *word);

/* Returns whether 'word' has the form of an option; "-", "-2" and "-inf:" do not. */
bool mu_arguments_is_option(const char *word);

/* Returns the declaration in 'options' (may be null) that 'word' names, or null. */
const struct mu_tool_option *mu_arguments_find_declaration(const struct mu_tool_option *options,
                                                           const char *word);

/* Returns whether 'command' supports --format 'format'. All support text and json. */
bool mu_arguments_supports_format(const struct mu_tool_command *command, const char *format);

/* For commands, by the declared name of an option: */

/* Whether it was given. */
bool mu_arguments_has(const struct mu_tool *tool, const char *name);

/* Its last value, or null. */
const char *mu_arguments_text(const struct mu_tool *tool, const char *name);

/* Its last value as a number or in milliseconds, or 'absent'. */
int64_t mu_arguments_number(const struct mu_tool *tool, const char *name, int64_t absent);

/* Each of its values in turn, then null. '*cursor' starts at 0. */
const char *mu_arguments_next_value(const struct mu_tool *tool, const char *name, size_t *cursor);

#endif /* MU_TOOLS_COMMON_ARGUMENTS_H */
