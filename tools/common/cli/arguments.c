/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/arguments.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"

/* clang-format off */
#define MEMBER(name) offsetof(struct mu_tool, name)
#define FLAG(name, letter, member, help) \
    {name, letter, MU_ARGUMENT_FLAG, NULL, help, MEMBER(member)}
#define VALUE(name, letter, kind, value, member, help) \
    {name, letter, MU_ARGUMENT_##kind, value, help, MEMBER(member)}
/* clang-format on */

/* Those without help matter to few commands, whose rows describe them. */
const struct mu_tool_option mu_arguments_common[] = {
    VALUE("--format", NULL, KEYWORD, "text|json", output, "output format (default: text)"),
    VALUE("--file", NULL, TEXT, "FILE", file, "work on a CIB file (or set CIB_file)"),
    FLAG("--dry-run", NULL, is_dry_run, "show the effects of a change without making it"),
    FLAG("--force", "-F", is_forced,
         "proceed even if the change is considered "
         "risky"),
    FLAG("--yes", "-y", is_yes, "do not ask for confirmation"),
    FLAG("--wait", "-w", is_waiting, "wait until the cluster is idle"),
    VALUE("--message", "-m", TEXT, "TEXT", message, "record a reason for the change"),
    {"--if-revision", NULL, MU_ARGUMENT_TEXT, "REV",
     "change nothing unless the revision is still REV", 0},
    {"--timeout", NULL, MU_ARGUMENT_DURATION, "TIME", "maximum time to wait", 0},
    FLAG("--full", "-v", is_full, "show all details"),
    FLAG("--quiet", "-q", is_quiet, "print results only"),
    VALUE("--run", "-f", TEXT, "FILE", script, "run the commands in FILE"),
    VALUE("--shadow", "-c", TEXT, "NAME", shadow,
          "use a shadow copy (or set "
          "CIB_shadow)"),
    VALUE("--display", "-D", KEYWORD, "plain|color|color-always", display,
          "color mode (default: color, on terminals only)"),
    FLAG("--version", NULL, has_version, "print the version"),
    FLAG("--help", "-h", has_help, "show help for a command or level"),
    FLAG("--watch", NULL, is_watching, NULL),
    FLAG("--classic", NULL, is_classic, NULL),
    FLAG("--utc", NULL, is_utc, NULL),
    FLAG("--follow", NULL, is_following, NULL),
    {0},
};

static bool
matches_option_name(const char *word, const char *name)
{
    size_t length = strcspn(word, "=");

    return name && strlen(name) == length && strncmp(name, word, length) == 0;
}

/* As in "-j4". */
static bool
has_attached_number(const char *word, const struct mu_tool_option *option)
{
    return option->kind == MU_ARGUMENT_NUMBER && option->letter &&
           strncmp(word, option->letter, 2) == 0 && isdigit((unsigned char)word[2]);
}

const struct mu_tool_option *
mu_arguments_find_declaration(const struct mu_tool_option *options, const char *word)
{
    for (const struct mu_tool_option *one = options; one && one->name; one++) {
        /* "-c=5" can be a value of any command, so it is not a common option. */
        bool is_letter = matches_option_name(word, one->letter) &&
                         (options != mu_arguments_common || !strchr(word, '='));

        if (is_letter || matches_option_name(word, one->name) || has_attached_number(word, one)) {
            return one;
        }
    }
    return NULL;
}

bool
mu_arguments_is_option(const char *word)
{
    char score[sizeof("-infinity")];

    if (word[0] != '-' || word[1] == '-') {
        return word[0] == '-' && (isalnum((unsigned char)word[2]) || word[2] == '-');
    }
    if (mu_text_format(score, sizeof(score), "%.*s", (int)strcspn(word, ":"), word) &&
        (mu_text_casecmp(score, "-inf") == 0 || mu_text_casecmp(score, "-infinity") == 0)) {
        return false;
    }
    return isalpha((unsigned char)word[1]) != 0;
}

bool
mu_arguments_supports_format(const struct mu_tool_command *command, const char *format)
{
    for (const struct mu_tool_option *one = command->options; one && one->name; one++) {
        if (one->kind == MU_ARGUMENT_FORMAT && strcmp(one->value, format) == 0) {
            return true;
        }
    }
    return strcmp(format, "text") == 0 || strcmp(format, "json") == 0;
}

int
mu_arguments_refuse_unknown(const struct mu_tool *tool, const struct mu_tool_command *command,
                            const char *word)
{
    int length = (int)strcspn(word, "=");

    for (const char *const *pair = command ? command->hints : NULL; pair && *pair; pair += 2) {
        if (matches_option_name(word, pair[0])) {
            return mu_tool_usage(tool, "unknown option \"%.*s\"; use %s", length, word, pair[1]);
        }
    }
    return mu_tool_usage(tool, "unknown option \"%.*s\"", length, word);
}

/* Records 'option', which argv[*at] names, and advances '*at' to its value. */
static void
option_record(struct mu_tool *tool, const struct mu_tool_option *option, char **argv, int *at,
              int end)
{
    const char *equals = strchr(argv[*at], '=');
    struct mu_tool_given *given = mu_vec_add(&tool->arena, &tool->given);
    bool is_on = false;

    *given = (struct mu_tool_given){.option = option};
    if (has_attached_number(argv[*at], option)) {
        given->text = argv[*at] + 2;
    } else if (option->kind != MU_ARGUMENT_FLAG) {
        given->text = equals ? equals + 1 : *at + 1 < end ? argv[++*at] : NULL;
    } else if (equals && (mu_text_parse_bool(equals + 1, &is_on) || !is_on)) {
        given->text = equals + 1; /* For values_convert() to refuse; 0.2 obeys "--yes=true". */
    }
}

/* Checks and converts the values from index 'first' on. Returns an exit code. */
static int
values_convert(struct mu_tool *tool, size_t first)
{
    for (size_t i = first; i < tool->given.count; i++) {
        struct mu_tool_given *given = &tool->given.items[i];
        enum mu_argument_kind kind = given->option->kind;
        const char *expected = NULL;

        if (kind != MU_ARGUMENT_FLAG && !given->text) {
            return mu_tool_usage(tool, "option \"%s\" needs a value", given->option->name);
        }
        if (kind == MU_ARGUMENT_FLAG && given->text) {
            return mu_tool_usage(tool,
                                 "option \"%s\" takes no value; to turn "
                                 "the option off, omit it",
                                 given->option->name);
        }
        if (kind == MU_ARGUMENT_NUMBER && mu_text_parse_int64(given->text, &given->number)) {
            expected = "an integer";
        } else if (kind == MU_ARGUMENT_DURATION &&
                   mu_text_parse_user_duration(given->text, &given->number)) {
            expected = "a duration such as 30 or 2min";
        }
        if (expected) {
            return mu_tool_reject(tool, MU_TOOL_USAGE, given->option->name,
                                  "invalid value \"%s\" for %s: expected %s", given->text,
                                  given->option->name, expected);
        }
    }
    return MU_TOOL_OK;
}

static void
value_store(struct mu_tool *tool, const struct mu_tool_given *given)
{
    void *member = (char *)tool + given->option->member;

    if (given->option->kind == MU_ARGUMENT_FLAG) {
        *(bool *)member = true;
    } else if (given->option->member > 0 && given->text) {
        *(const char **)member = given->text;
    }
}

int
mu_arguments_parse_common(struct mu_tool *tool, int *argc, char **argv)
{
    bool is_over = false;
    int count = 0;
    int code;

    /* A line of a shell inherits the members, but not the shell's arena. */
    memset(&tool->given, 0, sizeof(tool->given));
    tool->rest_count = 0;
    for (int i = 0; i < *argc; i++) {
        const struct mu_tool_option *option =
            is_over ? NULL : mu_arguments_find_declaration(mu_arguments_common, argv[i]);

        if (option) {
            option_record(tool, option, argv, &i, *argc);
            value_store(tool, &tool->given.items[tool->given.count - 1]);
            tool->given.items[tool->given.count - 1].is_leading = count == 0;
        } else if (!is_over && strcmp(argv[i], "--") == 0) {
            is_over = true;
            tool->rest_count = *argc - 1 - i;
        } else {
            argv[count++] = argv[i];
        }
    }
    argv[count] = NULL;
    *argc = count;
    tool->is_json = tool->output && strcmp(tool->output, "json") == 0;
    code = values_convert(tool, 0);
    tool->timeout_ms = mu_arguments_number(tool, "--timeout", tool->timeout_ms);
    return code;
}

/* Returns whether a free value follows 'keyword' in the crm language. */
static bool
keyword_takes_value(const char *keyword)
{
    static const char *const keywords[] = {"lt", "gt", "lte", "gte", "eq", "ne", "to"};
    const char *colon = strchr(keyword, ':'); /* "string:eq" */

    for (size_t i = 0; i < sizeof(keywords) / sizeof(keywords[0]); i++) {
        if (mu_text_casecmp(colon ? colon + 1 : keyword, keywords[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether argv[count] is an argument although it has the form of an option.
 * 'is_rest': it follows "--". */
static bool
is_value(const struct mu_tool_command *command, char **argv, int count, bool is_rest)
{
    bool is_free = command->first_value > 0 && count + 1 >= command->first_value;
    bool is_short = argv[count][1] != '-';

    if (command->is_statement && count > 0) {
        return is_rest || is_free || keyword_takes_value(argv[count - 1]);
    }
    return is_rest ? is_short || is_free || command->takes_command_line : is_short && is_free;
}

int
mu_arguments_parse(struct mu_tool *tool, const struct mu_tool_command *command, int *argc,
                   char **argv)
{
    int rest = tool->rest_count < *argc ? *argc - tool->rest_count : 0;
    /* In 0.2 "--" ends only the common options, except before a command line. */
    int end = command->takes_command_line ? rest : *argc;
    size_t first = tool->given.count;
    int count = 0;

    tool->rest_count = 0;
    for (int i = 0; i < *argc; i++) {
        const struct mu_tool_option *option =
            i < end ? mu_arguments_find_declaration(command->options, argv[i]) : NULL;

        if (option && option->kind != MU_ARGUMENT_COMMON && option->kind != MU_ARGUMENT_FORMAT) {
            if (option->kind == MU_ARGUMENT_FLAG && strchr(argv[i], '=')) {
                return mu_tool_usage(tool, "option \"%s\" takes no value", option->name);
            }
            option_record(tool, option, argv, &i, end);
            continue;
        }
        argv[count] = argv[i];
        if (mu_arguments_is_option(argv[i]) && !is_value(command, argv, count, i >= rest)) {
            return mu_arguments_refuse_unknown(tool, command, argv[i]);
        }
        tool->rest_count += i >= rest ? 1 : 0;
        count++;
    }
    argv[count] = NULL;
    *argc = count;
    return values_convert(tool, first);
}

static const struct mu_tool_given *
last_occurrence_find(const struct mu_tool *tool, const char *name)
{
    for (size_t i = tool->given.count; i > 0; i--) {
        if (strcmp(tool->given.items[i - 1].option->name, name) == 0) {
            return &tool->given.items[i - 1];
        }
    }
    return NULL;
}

bool
mu_arguments_has(const struct mu_tool *tool, const char *name)
{
    return last_occurrence_find(tool, name) != NULL;
}

const char *
mu_arguments_text(const struct mu_tool *tool, const char *name)
{
    const struct mu_tool_given *given = last_occurrence_find(tool, name);

    return given ? given->text : NULL;
}

int64_t
mu_arguments_number(const struct mu_tool *tool, const char *name, int64_t absent)
{
    const struct mu_tool_given *given = last_occurrence_find(tool, name);

    return given ? given->number : absent;
}

const char *
mu_arguments_next_value(const struct mu_tool *tool, const char *name, size_t *cursor)
{
    while (*cursor < tool->given.count) {
        const struct mu_tool_given *given = &tool->given.items[(*cursor)++];

        if (strcmp(given->option->name, name) == 0) {
            return given->text;
        }
    }
    return NULL;
}
