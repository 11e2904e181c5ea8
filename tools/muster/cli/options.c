/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Options: how the commands behave for one person.
 *
 * In a shell they hold until it ends, or for good when they are saved. The
 * names are those of the crm shell; those that mean nothing here are known and
 * say so. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/muster/commands.h"
#include "tools/shell/session.h"

struct option {
    const char *name;
    const char *usual;  /* What it is when nobody says otherwise. */
    const char *values; /* "a|b"; null: any text. */
    const char *summary;
};

static const struct option options[] = {
    {"editor", "", NULL,
     "editor for the edit command; default: VISUAL, EDITOR "
     "or vi"},
    {"wait", "no", "yes|no",
     "wait until the cluster is idle after each change"},
    {"force", "no", "yes|no", "apply changes even if checks fail"},
    {"output", "color", "color|plain", "use color on terminals"},
    {"sort-elements", "yes", "yes|no",
     "sort objects when showing the "
     "configuration"},
};

/* Known to the crm shell, without a meaning here. */
static const struct option others[] = {
    {"user", NULL, NULL, "commands always run as the calling user"},
    {"pager", NULL, NULL,
     "pipe the output to a pager, as in \"muster ... | "
     "less\""},
    {"skill-level", NULL, NULL,
     "all commands are available at every skill "
     "level"},
    {"check-mode", NULL, NULL,
     "invalid changes are always rejected unless you "
     "use --force"},
    {"check-frequency", NULL, NULL, "every change is checked when it is made"},
    {"add-quotes", NULL, NULL, "quotes are always preserved"},
    {"manage-children", NULL, NULL,
     "setting an attribute on a group or clone always removes that attribute "
     "from its members"},
};

enum {
    OPTIONS_COUNT = sizeof(options) / sizeof(options[0]),
    OTHERS_COUNT = sizeof(others) / sizeof(others[0]),
};

static const struct option *
find(const char *name)
{
    for (size_t i = 0; i < OPTIONS_COUNT; i++) {
        if (strcmp(options[i].name, name) == 0) {
            return &options[i];
        }
    }
    return NULL;
}

/* "core.sort_elements" is sort-elements. */
static const char *
canonical(struct mu_tool *tool, const char *name)
{
    char *text = mu_arena_strdup(
        &tool->arena, strncmp(name, "core.", 5) == 0 ? name + 5 : name);

    for (char *one = text; *one; one++) {
        *one = *one == '_' ? '-' : *one;
    }
    return text;
}

static int
unknown(struct mu_tool *tool, const char *name)
{
    const char *names[OPTIONS_COUNT + 1] = {0};
    const char *nearest;

    for (size_t i = 0; i < OTHERS_COUNT; i++) {
        if (strcmp(others[i].name, canonical(tool, name)) == 0) {
            return mu_tool_fail(tool, "option \"%s\" is not supported: %s",
                                name, others[i].summary);
        }
    }
    for (size_t i = 0; i < OPTIONS_COUNT; i++) {
        names[i] = options[i].name;
    }
    nearest = mu_tool_nearest(name, names);
    return mu_tool_usage(tool, "unknown option \"%s\"%s%s%s", name,
                         nearest ? "; did you mean \"" : "",
                         nearest ? nearest : "", nearest ? "\"?" : "");
}

/* What is set, one option a line; null when nothing is. */
static const char *
text_of(struct mu_tool *tool)
{
    const char *text = mu_session_get(tool, "options");
    const char *base = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    size_t size;
    char *read;

    if (text) {
        return text;
    }
    /* Reading must not make folders. */
    if (base && *base == '/') {
        base = mu_text_make(&tool->arena, "%s/muster/options", base);
    } else if (home && *home == '/') {
        base = mu_text_make(&tool->arena, "%s/.config/muster/options", home);
    } else {
        return NULL;
    }
    return mu_tool_read_file(tool, base, &read, &size) ? NULL : read;
}

static const char *
get(struct mu_tool *tool, const struct option *option)
{
    const char *line = text_of(tool);
    size_t length = strlen(option->name);

    while (line && *line) {
        size_t size = strcspn(line, "\n");

        if (size > length && strncmp(line, option->name, length) == 0 &&
            line[length] == ' ') {
            return mu_arena_strndup(&tool->arena, line + length + 1,
                                    size - length - 1);
        }
        line += size + (line[size] ? 1 : 0);
    }
    return option->usual;
}

int
mu_muster_options_show(struct mu_tool *tool, int argc, char **argv)
{
    const struct option *only = NULL;
    json_t *answer = json_object();

    if (argc > 0 && strcmp(argv[0], "all") != 0) {
        only = find(canonical(tool, argv[0]));
        if (!only) {
            json_decref(answer);
            return unknown(tool, argv[0]);
        }
    }
    for (size_t i = 0; i < OPTIONS_COUNT; i++) {
        const struct option *one = &options[i];

        if (only && one != only) {
            continue;
        }
        (void)json_object_set_new(answer, one->name,
                                  json_string(get(tool, one)));
        if (!tool->is_json && only) {
            mu_output_format("%s\n", get(tool, one));
        } else if (!tool->is_json) {
            mu_output_format("%-14s %-8s %s%s%s%s\n", one->name, get(tool, one),
                             one->summary, one->values ? " (" : "",
                             one->values ? one->values : "",
                             one->values ? ")" : "");
        }
    }
    (void)mu_tool_answer(tool, answer);
    return MU_TOOL_OK;
}

static bool
is_among(const char *values, const char *value)
{
    size_t length = strlen(value);

    while (*values) {
        size_t size = strcspn(values, "|");

        if (size == length && strncmp(values, value, size) == 0) {
            return true;
        }
        values += size + (values[size] ? 1 : 0);
    }
    return false;
}

int
mu_muster_options_set(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_text_buffer text;
    const struct option *option;

    option = find(canonical(tool, argv[0]));
    if (!option) {
        return unknown(tool, argv[0]);
    }
    if (option->values && !is_among(option->values, argv[1])) {
        return mu_error_invalid_value(tool, argv[1], option->name, option->values);
    }
    if (strpbrk(argv[1], "\n")) {
        return mu_tool_usage(tool,
                             "invalid value for %s: expected a single "
                             "line",
                             option->name);
    }
    if (!tool->session) {
        return mu_tool_fail(tool,
                            "options can be set only in the interactive shell; "
                            "run \"%s\" to start the shell, set the options, "
                            "then run \"options save\" to make them permanent",
                            tool->program);
    }
    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < OPTIONS_COUNT; i++) {
        mu_text_buffer_add(&text, "%s %s\n", options[i].name,
                           &options[i] == option ? argv[1]
                                                 : get(tool, &options[i]));
    }
    return mu_session_set(tool, "options", text.data);
}

int
mu_muster_options_save(struct mu_tool *tool, int argc, char **argv)
{
    const char *path =
        mu_session_home(tool, "XDG_CONFIG_HOME", ".config", "options");
    const char *text = text_of(tool);

    if (!path) {
        return mu_tool_fail(tool, "cannot save options: no usable directory; "
                                  "set HOME or XDG_CONFIG_HOME to a directory "
                                  "that you own");
    }
    if (!text) {
        return MU_TOOL_OK;
    }
    return mu_tool_save(tool, path, text, strlen(text));
}

int
mu_muster_options_reset(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < OPTIONS_COUNT; i++) {
        mu_text_buffer_add(&text, "%s %s\n", options[i].name, options[i].usual);
    }
    return mu_session_set(tool, "options", text.data);
}

void
mu_muster_options_take(struct mu_tool *tool)
{
    if (!text_of(tool)) {
        return;
    }
    tool->editor = get(tool, find("editor"));
    tool->is_waiting |= strcmp(get(tool, find("wait")), "yes") == 0;
    tool->is_forced |= strcmp(get(tool, find("force")), "yes") == 0;
    tool->is_color &= strcmp(get(tool, find("output")), "color") == 0;
    tool->is_unsorted |= strcmp(get(tool, find("sort-elements")), "no") == 0;
}
