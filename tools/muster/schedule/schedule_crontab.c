/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Imports a crontab(5), in the format of a user or of the system. */

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "job/shell_words.h"
#include "sys/nss.h"
#include "tools/muster/schedule/schedule_import.h"

#define SPACES " \t"
#define NO_BREAK_SPACE "\xc2\xa0"

enum { TIME_FIELDS_COUNT = 5 };

struct crontab {
    struct mu_import *import;
    struct mu_arena *arena;
    const char *user;              /* Null: each line names its user. */
    const char *stem;              /* Of the names of its schedules. */
    struct mu_import_entry common; /* What the variables so far amount to. */
};

/* Returns the field at '*at' on the arena, and skips the spaces behind it. */
static char *
field_take(struct mu_arena *arena, const char **at)
{
    size_t length = strcspn(*at, SPACES);
    char *field = mu_arena_strndup(arena, *at, length);

    *at += length + strspn(*at + length, SPACES);
    return field;
}

static const char *
time_fields_take(struct mu_arena *arena, const char **at)
{
    const char *when = field_take(arena, at);

    for (int i = 1; i < TIME_FIELDS_COUNT && when[0] != '@'; i++) {
        when = mu_text_make(arena, "%s %s", when, field_take(arena, at));
    }
    return when;
}

/* In cronie, a "-" in front of an entry keeps it out of the log. */
static bool
is_entry(const char *text)
{
    return text[0] && strchr("0123456789*@-~", text[0]);
}

static char *
quotes_strip(char *text)
{
    size_t length = strlen(text);

    if (length >= 2 && (text[0] == '"' || text[0] == '\'') && text[length - 1] == text[0]) {
        text[length - 1] = '\0';
        return text + 1;
    }
    return text;
}

static bool
is_mail_variable(const char *name)
{
    return strcmp(name, "MAILTO") == 0 || strcmp(name, "MAILFROM") == 0 ||
           strcmp(name, "CONTENT_TYPE") == 0 || strcmp(name, "CONTENT_TRANSFER_ENCODING") == 0;
}

static void
variable_read(struct crontab *crontab, const struct mu_import_line *line, char *text)
{
    struct mu_import *import = crontab->import;
    mu_import_pairs *params = &crontab->common.params;
    char *equals = strchr(text, '=');
    const char *name = text;
    const char *value;

    if (equals) {
        *equals = '\0';
        name = quotes_strip(mu_import_trim(text));
    }
    if (!equals || !name[0] || name[mu_shell_words_variable_length(name)]) {
        mu_import_warn_omitted(import, line,
                               "not imported: expected NAME=VALUE, or a time and a command");
        return;
    }
    value = quotes_strip(mu_import_trim(equals + 1));
    if (is_mail_variable(name)) {
        if (value[0]) {
            mu_import_warn_omitted(
                import, line,
                "%s=%s is not imported: output is kept for \"muster job output\", "
                "and an alert can report failed jobs",
                name, value);
        }
    } else if (strcmp(name, "CRON_TZ") == 0) {
        mu_import_set_pair(import, params, "timezone", value);
    } else if (strcmp(name, "RANDOM_DELAY") == 0) {
        mu_import_set_pair(import, params, "random_delay",
                           value[0] ? mu_text_make(crontab->arena, "%smin", value) : NULL);
    } else if (strcmp(name, "LOGNAME") == 0) {
        mu_import_warn_omitted(import, line,
                               "LOGNAME is not imported: it is always the name of the user");
    } else if (strcmp(name, "SHELL") == 0 || strcmp(name, "HOME") == 0) {
        mu_import_set_pair(import, params, name[0] == 'S' ? "shell" : "directory", value);
        mu_import_set_pair(import, &crontab->common.environment, name, value);
    } else {
        mu_import_set_pair(import, &crontab->common.environment, name, value);
    }
}

/* Returns the text up to the next "%" that has no backslash. '*at' is then behind that "%",
 * or null. */
static const char *
split_at_percent(struct mu_arena *arena, const char **at)
{
    char *piece = mu_arena_strdup(arena, *at);
    const char *text = *at;
    size_t length = 0;

    for (; *text && *text != '%'; text++) {
        if (text[0] == '\\' && text[1] == '%') {
            text++;
        } else if (text[0] == '\\' && text[1]) {
            piece[length++] = *text++;
        }
        piece[length++] = *text;
    }
    piece[length] = '\0';
    *at = *text ? text + 1 : NULL;
    return piece;
}

/* What follows the first "%" is the command's standard input, with "%" for a newline. */
static const char *
command_convert(const struct crontab *crontab, const char *text)
{
    const mu_import_pairs *params = &crontab->common.params;
    const char *shell = mu_pair_find(params->items, (uint32_t)params->count, "shell");
    const char *command = split_at_percent(crontab->arena, &text);
    struct mu_text_buffer piped;

    if (!text || !text[0]) {
        return command;
    }
    mu_text_buffer_init(&piped, crontab->arena);
    mu_text_buffer_add(&piped, "printf '%%s\\n'");
    while (text && text[0]) {
        mu_text_buffer_add(
            &piped, " %s",
            mu_shell_words_quote(crontab->arena, split_at_percent(crontab->arena, &text)));
    }
    mu_text_buffer_add(&piped, " | %s -c %s",
                       mu_shell_words_quote(crontab->arena, shell && shell[0] ? shell : "/bin/sh"),
                       mu_shell_words_quote(crontab->arena, command));
    return piped.data;
}

static const char *
basename_of(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

/* A schedule is named after its program, so that names survive a new line in the crontab. */
static const char *
schedule_name_make(const struct crontab *crontab, const char *command)
{
    const char *word;

    do {
        word = field_take(crontab->arena, &command);
    } while (strchr(word, '=') && command[0]);
    word = basename_of(word);
    word = mu_arena_strndup(crontab->arena, word, strcspn(word, ".;%'\"[("));
    return word[0] && strcmp(word, crontab->stem) != 0
               ? mu_text_make(crontab->arena, "%s-%s", crontab->stem, word)
               : crontab->stem;
}

/* Returns why the entry 'text' with the command 'command' would be misread, or null. */
static const char *
entry_problem_find(const struct crontab *crontab, const char *text, const char *command)
{
    const char *space = strstr(text, NO_BREAK_SPACE);
    size_t length = strcspn(command, SPACES);

    if (space && space <= command) {
        return "it contains a no-break space; replace that by a space";
    }
    if (crontab->user && length > 0 && strspn(command, "0123456789*?/,-") == length &&
        command[0] != '-') {
        return "the command starts like another field of the time; fields for seconds or years, "
               "and the format of anacron, are not supported";
    }
    if (crontab->user && command[length] && length == strlen("root") &&
        strncmp(command, "root", length) == 0) {
        return "the command starts with \"root\"; if that is a user, import the file with "
               "--system, otherwise write the path of the program";
    }
    return NULL;
}

static void
entry_read(struct crontab *crontab, const struct mu_import_line *line, const char *text)
{
    struct mu_import *import = crontab->import;
    struct mu_import_entry entry = crontab->common;
    const char *at = text[0] == '-' ? text + 1 : text;
    const char *when = time_fields_take(crontab->arena, &at);
    const char *user = crontab->user ? crontab->user : field_take(crontab->arena, &at);
    const char *misreading = entry_problem_find(crontab, text, at);

    if (misreading) {
        mu_import_warn_omitted(import, line, "not imported: %s", misreading);
        return;
    }
    if (!at[0] || at[0] == '-') {
        mu_import_warn_omitted(import, line, "not imported: expected a time, %sa command%s",
                               crontab->user ? "then " : "a user and ",
                               at[0] ? "; options in front of the command are not supported" : "");
        return;
    }
    if (at != text && text[0] == '-') {
        mu_import_warn_omitted(import, line,
                               "the leading \"-\" is not imported: every run is recorded");
    }
    if (strstr(at, "\\\\")) {
        mu_import_warn_omitted(import, line,
                               "check the command: two backslashes are kept, although "
                               "some versions of cron reduce them to one");
    }
    entry.name = schedule_name_make(crontab, at);
    mu_import_set_pair(import, &entry.params, "when", when);
    mu_import_set_pair(import, &entry.params, "user", user);
    mu_import_set_pair(import, &entry.params, "command", command_convert(crontab, at));
    mu_import_set_pair(import, &entry.params, "missed", "skip"); /* cron does not catch up. */
    mu_import_add_schedule(import, line, &entry);
}

/* Returns "root" if a command starts with that, else another user that starts one, or null. */
static const char *
user_field_find(struct mu_arena *arena, const mu_import_lines *lines)
{
    const char *found = NULL;

    for (size_t i = 0; i < lines->count; i++) {
        const char *at = lines->items[i].text + strspn(lines->items[i].text, SPACES);
        struct mu_nss_user user;
        const char *word;

        if (!is_entry(at)) {
            continue;
        }
        (void)time_fields_take(arena, &at);
        word = field_take(arena, &at);
        if (at[0] && strcmp(word, "root") == 0) {
            return word;
        }
        if (at[0] && !strchr(word, '/') && mu_nss_find_user(word, &user)) {
            found = word;
        }
    }
    return found;
}

/* Decides whose crontab it is. A wrong guess would run a user's commands as root. */
static int
owner_find(struct crontab *crontab, const char *path, const mu_import_lines *lines)
{
    struct mu_import *import = crontab->import;
    char *resolved = strcmp(path, "-") == 0 ? NULL : realpath(path, NULL);
    const char *full = mu_arena_strdup(crontab->arena, resolved ? resolved : path);
    struct mu_nss_user own;
    const char *user;

    free(resolved);
    crontab->user = import->user;
    if (import->user || import->is_system || strstr(full, "/cron.d/") ||
        strstr(full, "/etc/crontab")) {
        return MU_TOOL_OK;
    }
    if (strstr(full, "/spool/cron/")) {
        crontab->user = basename_of(full);
        return MU_TOOL_OK;
    }
    user = user_field_find(crontab->arena, lines);
    if (mu_text_equal_or_null(user, "root")) {
        return MU_TOOL_OK;
    }
    if (user || !mu_nss_find_uid(getuid(), &own)) {
        return mu_tool_usage(import->tool,
                             "cannot tell whether the lines of \"%s\" name a user before the "
                             "command; specify --system if they do, otherwise --user USER",
                             path);
    }
    crontab->user = mu_arena_strdup(crontab->arena, own.name);
    mu_tool_say(import->tool,
                "reading \"%s\" as the crontab of user \"%s\"; see --user and "
                "--system",
                path, crontab->user);
    return MU_TOOL_OK;
}

/* Refuses the files that are most often taken for a crontab. Returns an exit code. */
static int
non_crontab_refuse(struct mu_tool *tool, const char *path, const mu_import_lines *lines)
{
    bool has_entry = false;

    for (size_t i = 0; i < lines->count; i++) {
        const char *text = lines->items[i].text + strspn(lines->items[i].text, SPACES);

        if (strncmp(text, "[Timer]", strlen("[Timer]")) == 0) {
            return mu_tool_fail(tool,
                                "cannot import \"%s\" as a crontab: it is a timer unit; "
                                "specify a file whose name ends in \".timer\"",
                                path);
        }
        has_entry |= is_entry(text);
    }
    if (!has_entry && lines->count > 0 && strncmp(lines->items[0].text, "#!", 2) == 0) {
        return mu_tool_fail(tool,
                            "cannot import \"%s\": it is a script, not a crontab; configure "
                            "a schedule with this script as its command",
                            path);
    }
    return MU_TOOL_OK;
}

int
mu_import_crontab(struct mu_import *import, const char *path)
{
    struct crontab crontab = {.import = import, .arena = &import->tool->arena};
    mu_import_lines lines = {0};
    int code = mu_import_read_lines(import, path, &lines);

    code = code ? code : non_crontab_refuse(import->tool, path, &lines);
    code = code ? code : owner_find(&crontab, path, &lines);
    crontab.stem = crontab.user ? crontab.user : strcmp(path, "-") ? basename_of(path) : "cron";
    for (size_t i = 0; !code && i < lines.count; i++) {
        char *text = lines.items[i].text + strspn(lines.items[i].text, SPACES);

        if (is_entry(text)) {
            entry_read(&crontab, &lines.items[i], text);
        } else if (text[0] && text[0] != '#') {
            variable_read(&crontab, &lines.items[i], text);
        }
    }
    return code;
}
