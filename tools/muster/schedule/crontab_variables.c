/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/schedule/crontab_variables.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "job/shell_words.h"
#include "tools/common/cli/arguments.h"

const char *
mu_crontab_variables_find(const struct mu_crontab_variables *variables, const char *name)
{
    uint32_t position = mu_index_find(&variables->positions, name);

    return position == MU_INDEX_NONE ? NULL : variables->environment.items[position].value;
}

static void
variable_set(struct mu_crontab_variables *variables, const char *name, const char *value)
{
    struct mu_pair *pair;

    if (mu_index_add(&variables->positions, name, (uint32_t)variables->environment.count)) {
        *mu_vec_add(&variables->import->tool->arena, &variables->environment) =
            (struct mu_pair){.name = name, .value = ""};
        variables->size += strlen(name);
    }
    pair = &variables->environment.items[mu_index_find(&variables->positions, name)];
    variables->size = variables->size - strlen(pair->value) + strlen(value);
    pair->value = value;
}

static bool
is_quote(char one)
{
    return one == '"' || one == '\'';
}

static char *
quotes_strip(char *text)
{
    size_t length = strlen(text);

    if (length >= 2 && is_quote(text[0]) && text[length - 1] == text[0]) {
        text[length - 1] = '\0';
        return text + 1;
    }
    return text;
}

static bool
is_name(const char *text)
{
    return text[0] && !text[mu_shell_words_variable_length(text)];
}

/* ---- The files of pam_env ------------------------------------------------------------- */

static void
system_line_read(struct mu_crontab_variables *variables, const struct mu_import_line *line)
{
    char *name = line->text + strspn(line->text, " \t");
    char *value;

    name[strcspn(name, "#")] = '\0'; /* Also in quotes. */
    name += strncmp(name, "export ", strlen("export ")) == 0 ? strlen("export ") : 0;
    value = strchr(name, '=');
    if (!value) {
        return;
    }
    *value++ = '\0';
    /* cron replaces these, and pam_env skips an invalid name. */
    if (!is_name(name) || strcmp(name, "HOME") == 0 || strcmp(name, "LOGNAME") == 0) {
        return;
    }
    if (value[0] && value[strlen(value) - 1] == '\\') {
        mu_import_warn_omitted(variables->import, line,
                               "%s is not imported: its line is continued; join the lines", name);
        return;
    }
    if (is_quote(value[0])) {
        value++;
        if (value[0] && is_quote(value[strlen(value) - 1])) {
            value[strlen(value) - 1] = '\0';
        }
    }
    variable_set(variables, name, value);
}

static int
system_file_read(struct mu_crontab_variables *variables, const char *path)
{
    mu_import_lines lines = {0};
    int code = mu_import_read_lines(variables->import, path, &lines);

    for (size_t i = 0; !code && i < lines.count; i++) {
        system_line_read(variables, &lines.items[i]);
    }
    return code;
}

int
mu_crontab_variables_init(struct mu_crontab_variables *variables, struct mu_import *import)
{
    static const char *const defaults[] = {"/etc/environment", "/etc/default/locale", NULL};
    const struct mu_tool *tool = import->tool;
    int code = MU_TOOL_OK;
    size_t cursor = 0;
    const char *path;

    *variables = (struct mu_crontab_variables){.import = import};
    mu_index_init(&variables->positions, &import->tool->arena);
    while (!code && (path = mu_arguments_next_value(tool, "--environment-file", &cursor))) {
        code = system_file_read(variables, path);
    }
    for (size_t i = 0; !code && defaults[i] && !mu_arguments_has(tool, "--environment-file"); i++) {
        if (access(defaults[i], R_OK) == 0) {
            code = system_file_read(variables, defaults[i]);
        } else if (errno != ENOENT) {
            mu_import_warn_omitted(import, &(struct mu_import_line){.path = defaults[i]},
                                   "its variables are not imported: %s; run the import as root",
                                   strerror(errno));
        }
    }
    /* A job would get the login shell, which is nologin for system users, and a longer PATH. */
    variable_set(variables, "SHELL", "/bin/sh");
    variable_set(variables, "PATH", "/usr/bin:/bin");
    return code;
}

/* ---- The assignments of a crontab ----------------------------------------------------- */

/* Debian's cron removes trailing spaces even from a quoted value, and then quotes once more. */
static const char *
value_parse(struct mu_import *import, const struct mu_import_line *line, char *text)
{
    char *value = mu_import_trim(text);

    if (!value[0] ||
        (is_quote(value[0]) && strchr(value + 1, value[0]) != value + strlen(value) - 1)) {
        mu_import_warn_omitted(import, line,
                               "check whether the file was in use: Debian's cron ignores a crontab "
                               "with %s",
                               value[0] ? "a value whose quotes do not enclose it"
                                        : "an empty value that is not written as \"\"");
    }
    value = quotes_strip(value);
    (void)mu_import_trim(value);
    return quotes_strip(value);
}

static void
cronie_variable_read(struct mu_crontab_variables *variables, const struct mu_import_line *line,
                     const char *name, const char *value)
{
    struct mu_import *import = variables->import;
    bool is_zone = strcmp(name, "CRON_TZ") == 0;
    const char *parameter = is_zone ? "timezone" : "random_delay";

    mu_import_set_pair(import, &variables->params, parameter,
                       is_zone || !value[0] ? value
                                            : mu_text_make(&import->tool->arena, "%smin", value));
    if (value[0]) {
        mu_import_warn_omitted(import, line,
                               "check the times: %s sets the parameter %s, as in cronie, but "
                               "Debian's cron ignores it; to keep the times of Debian's cron, "
                               "remove the parameter",
                               name, parameter);
    }
}

void
mu_crontab_variables_read(struct mu_crontab_variables *variables, const struct mu_import_line *line,
                          char *text)
{
    struct mu_import *import = variables->import;
    char *equals = strchr(text, '=');
    const char *name = text;
    const char *value;

    if (equals) {
        *equals = '\0';
        name = quotes_strip(mu_import_trim(text));
    }
    if (!equals || !is_name(name)) {
        mu_import_warn_omitted(import, line,
                               "not imported: expected NAME=VALUE, or a time and a command");
        return;
    }
    if (strcmp(name, "LOGNAME") == 0) {
        mu_import_warn_omitted(import, line,
                               "LOGNAME is not imported: it is always the name of the user");
        return;
    }
    value = value_parse(import, line, equals + 1);
    variable_set(variables, name, value);
    if (strcmp(name, "CRON_TZ") == 0 || strcmp(name, "RANDOM_DELAY") == 0) {
        cronie_variable_read(variables, line, name, value);
    } else if (value[0] && (strcmp(name, "MAILTO") == 0 || strcmp(name, "MAILFROM") == 0 ||
                            strcmp(name, "CONTENT_TYPE") == 0 ||
                            strcmp(name, "CONTENT_TRANSFER_ENCODING") == 0)) {
        mu_import_warn_omitted(import, line,
                               "%s=%s only sets the variable, and no mail is sent: output is kept "
                               "for \"muster job output\", and an alert can report failed jobs; "
                               "to mail the output, see muster-schedule(8)",
                               name, value);
    }
}
