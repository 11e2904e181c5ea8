/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/web_options.h"

#include <string.h>

#include "base/text.h"

#define SPACES " \t\r\n"
#define NAME "OPTIONS"

bool
mu_setup_web_options_is_safe_arg(const char *text)
{
    return text[0] && !strpbrk(text, SPACES "\"'\\$`");
}

/* Appends the value at 'at' without its outer quotes and line continuations. Returns the start of
 * the next line, or null if a quote is not closed. */
static const char *
value_read(const char *at, struct mu_text_buffer *value)
{
    char quote = '\0';

    at += strspn(at, " \t");
    if (*at == '"' || *at == '\'') {
        quote = *at++;
    }
    for (; *at && (quote || *at != '\n'); at++) {
        if (*at == quote) {
            quote = '\0';
        } else if (at[0] == '\\' && at[1] == '\n') {
            at++;
        } else {
            mu_text_buffer_append(value, at, 1);
        }
    }
    return quote ? NULL : at + (*at == '\n');
}

/* Returns the member for an argument "--name" or "--name=value", or null. As in getopt_long(3),
 * a name can be abbreviated. */
static const char **
option_field_find(struct mu_setup_web_options *options, const char *argument)
{
    const struct {
        const char *name;
        const char **member;
    } known[] = {{"--page", &options->page},
                 {"--certificate", &options->certificate},
                 {"--key", &options->key},
                 {"--metrics", &options->metrics}};
    size_t length = strcspn(argument, "=");

    for (size_t i = 0; length > strlen("--") && i < sizeof(known) / sizeof(known[0]); i++) {
        if (strncmp(known[i].name, argument, length) == 0) {
            return known[i].member;
        }
    }
    return NULL;
}

static bool
arguments_read(struct mu_arena *arena, const char *value, struct mu_setup_web_options *options)
{
    const char **awaited = NULL;
    char *rest = NULL;

    for (const char *argument = strtok_r(mu_arena_strdup(arena, value), SPACES, &rest); argument;
         argument = strtok_r(NULL, SPACES, &rest)) {
        const char **member = option_field_find(options, argument);
        const char *equals = strchr(argument, '=');

        if (!mu_setup_web_options_is_safe_arg(argument)) {
            return false;
        }
        if (awaited) {
            *awaited = argument;
            awaited = NULL;
        } else if (!member) {
            options->others = mu_text_make(arena, "%s %s", options->others, argument);
        } else if (equals) {
            *member = equals + 1;
        } else {
            awaited = member;
        }
    }
    return !awaited;
}

/* Returns the start of the value if 'line' assigns the variable, otherwise null. systemd ignores
 * whitespace around the name. */
static const char *
assignment_find(const char *line)
{
    const char *at = line + strspn(line, " \t");

    if (strncmp(at, NAME, strlen(NAME)) != 0) {
        return NULL;
    }
    at += strlen(NAME);
    at += strspn(at, " \t");
    return *at == '=' ? at + 1 : NULL;
}

/* systemctl separates the assignments with spaces, and quotes each that contains one. */
static const char *
unit_value_find(struct mu_arena *arena, const char *environment)
{
    const char *at = environment;

    while (*at) {
        bool is_quoted = *at == '"';
        const char *start = at + is_quoted;
        size_t length = strcspn(start, is_quoted ? "\"" : SPACES);
        const char *value = assignment_find(mu_arena_strndup(arena, start, length));

        if (value) {
            return value;
        }
        at = start + length + (start[length] != '\0');
    }
    return "";
}

bool
mu_setup_web_options_read(struct mu_arena *arena, const char *file, const char *environment,
                          struct mu_setup_web_options *ret_options)
{
    const char *value = unit_value_find(arena, environment);
    const char *next;

    *ret_options = (struct mu_setup_web_options){
        .others = "", .file = file, .start = strlen(file), .end = strlen(file)};
    for (const char *line = file; *line; line = next) {
        const char *assigned = assignment_find(line);
        struct mu_text_buffer text;

        if (!assigned) {
            next = line + strcspn(line, "\n");
            next += *next == '\n';
            continue;
        }
        mu_text_buffer_init(&text, arena);
        next = value_read(assigned, &text);
        if (!next) {
            return false;
        }
        value = text.data ? text.data : "";
        ret_options->start = (size_t)(line - file);
        ret_options->end = (size_t)(next - file);
    }
    return arguments_read(arena, value, ret_options);
}

static const char *
option_format(struct mu_arena *arena, const char *name, const char *value)
{
    return value ? mu_text_make(arena, " %s %s", name, value) : "";
}

const char *
mu_setup_web_options_write(struct mu_arena *arena, const struct mu_setup_web_options *options)
{
    const char *file = options->file;
    const char *value =
        mu_text_make(arena, "%s%s%s%s%s", option_format(arena, "--page", options->page),
                     option_format(arena, "--certificate", options->certificate),
                     option_format(arena, "--key", options->key),
                     option_format(arena, "--metrics", options->metrics), options->others);
    const char *newline = options->start > 0 && file[options->start - 1] != '\n' ? "\n" : "";

    return mu_text_make(arena, "%.*s%s%s", (int)options->start, file,
                        value[0] ? mu_text_make(arena, "%sOPTIONS=\"%s\"\n", newline, value + 1)
                                 : "",
                        file + options->end);
}
