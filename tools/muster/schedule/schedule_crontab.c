/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Imports a crontab(5), in the format of a user or of the system. */

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "job/spec.h"
#include "sys/nss.h"
#include "tools/muster/schedule/crontab_command.h"
#include "tools/muster/schedule/crontab_variables.h"
#include "tools/muster/schedule/schedule_import.h"

#define SPACES " \t"
#define NO_BREAK_SPACE "\xc2\xa0"

enum {
    TIME_FIELDS_COUNT = 5,
    CRON_COMMAND_LENGTH_MAX = 998, /* Of Debian's cron. */
};

static const char preface[] =
    "# Unlike cron, a schedule mails no output (run \"muster job output\"), kills the processes\n"
    "# that its command leaves behind, runs with the nice value 10, and sets USER.\n";

struct crontab {
    struct mu_import *import;
    struct mu_arena *arena;
    const char *user; /* Null: each line names its user. */
    const char *stem; /* Of the names of its schedules. */
    struct mu_crontab_variables variables;
    const char *last_user; /* Of the previous line; the name service can be slow. */
    const char *last_home; /* Of 'last_user'; empty if the user is unknown. */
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

/* Returns why the entry 'text' with the command 'command' cannot be imported, or null. */
static const char *
entry_problem_find(const struct crontab *crontab, const char *text, const char *command)
{
    const char *space = strstr(text, NO_BREAK_SPACE);
    size_t length = strcspn(command, SPACES);

    if (crontab->variables.size > MU_JOB_SPEC_SIZE_MAX) {
        return "the variables are too large for a job; move them to a script on the nodes";
    }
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

/* Whether a field of 'when' has a step behind a single value, as in "5/10". */
static bool
has_step_without_range(const char *when)
{
    bool has_range = false;

    for (const char *at = when; *at; at++) {
        if (*at == '/' && !has_range) {
            return true;
        }
        has_range = *at == '*' || *at == '-' || (has_range && *at != ',' && *at != ' ');
    }
    return false;
}

static void
warn_ignored_by_cron(const struct crontab *crontab, const struct mu_import_line *line,
                     const char *cause)
{
    mu_import_warn_omitted(crontab->import, line,
                           "check whether the file was in use: Debian's cron ignores a crontab %s",
                           cause);
}

/* Whether the home directory of the lines of 'user' exists on this machine. */
static bool
has_home(struct crontab *crontab, const char *user)
{
    const char *home = mu_crontab_variables_find(&crontab->variables, "HOME");
    struct mu_nss_user account;
    struct stat status;

    if (!home && !mu_text_equal_or_null(user, crontab->last_user)) {
        crontab->last_user = user;
        crontab->last_home =
            mu_nss_find_user(user, &account) ? mu_arena_strdup(crontab->arena, account.home) : "";
    }
    home = home ? home : crontab->last_home;
    return home[0] == '/' && stat(home, &status) == 0 && S_ISDIR(status.st_mode);
}

/* Sets the parameters command, shell and directory. cron runs a line although the home directory
 * is missing, which a job refuses; the directory might still exist on the node that runs it. */
static void
command_set(struct crontab *crontab, const struct mu_import_line *line, const char *user,
            const char *text, mu_import_pairs *params)
{
    struct mu_import *import = crontab->import;
    const char *shell = mu_crontab_variables_find(&crontab->variables, "SHELL");
    bool is_home_missing = !has_home(crontab, user);
    const struct mu_crontab_command command = mu_crontab_command_convert(
        crontab->arena, text, shell[0] ? shell : "/bin/sh", is_home_missing);

    mu_import_set_pair(import, params, "command", command.text);
    mu_import_set_pair(import, params, "shell", command.shell);
    mu_import_set_pair(import, params, "directory",
                       is_home_missing ? "/"
                                       : mu_crontab_variables_find(&crontab->variables, "HOME"));
    if (command.background == MU_CRONTAB_AWAITED) {
        mu_import_warn_omitted(import, line,
                               "check the command: \"&\" starts a background process, so the job "
                               "waits for it but does not report its failure; remove the \"&\"%s",
                               strstr(text, "&>") ? ", and write \"&>FILE\" as \">FILE 2>&1\""
                                                  : "");
    } else if (command.background == MU_CRONTAB_DETACHED) {
        mu_import_warn_omitted(import, line,
                               "check the command: it seems to leave a process in the background, "
                               "which is killed when the command exits; run that process in the "
                               "foreground, or as a resource");
    }
}

static void
entry_read(struct crontab *crontab, const struct mu_import_line *line, const char *text)
{
    struct mu_import *import = crontab->import;
    struct mu_import_entry entry = {.params = crontab->variables.params,
                                    .environment = crontab->variables.environment};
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
    if (has_step_without_range(when)) {
        warn_ignored_by_cron(crontab, line, "with a step that follows neither a range nor \"*\"");
    } else if (strlen(at) > CRON_COMMAND_LENGTH_MAX) {
        warn_ignored_by_cron(crontab, line, "with a command of 999 bytes or more");
    }
    entry.name = schedule_name_make(crontab, at);
    mu_import_set_pair(import, &entry.params, "when", when);
    mu_import_set_pair(import, &entry.params, "user", user);
    command_set(crontab, line, user, at, &entry.params);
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
        if (!found && at[0] && !strchr(word, '/') && mu_nss_find_user(word, &user)) {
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

/* An import of all of /etc/cron.d must not silently revive a file such as "backup.dpkg-old". */
static void
system_file_check(const struct crontab *crontab, const char *path, const mu_import_lines *lines)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    const struct mu_import_line file = {.path = path};
    const char *name = basename_of(path);
    char *directory =
        realpath(mu_text_make(crontab->arena, "%.*s.", (int)(name - path), path), NULL);
    bool is_in_cron_d = directory && strcmp(basename_of(directory), "cron.d") == 0;
    const struct mu_import_line *last = lines->count > 0 ? &lines->items[lines->count - 1] : NULL;
    bool is_main = directory && strcmp(directory, "/etc") == 0 && strcmp(name, "crontab") == 0;
    struct stat status;

    free(directory);
    if (!(is_in_cron_d || is_main) || strcmp(path, "-") == 0 || !last || stat(path, &status) < 0) {
        return;
    }
    if (name[strspn(name, allowed)]) {
        warn_ignored_by_cron(
            crontab, &file,
            "whose name has other characters than letters, digits, \"_\" and \"-\"");
    } else if (status.st_uid != 0 || (status.st_mode & (S_IWGRP | S_IWOTH))) {
        warn_ignored_by_cron(crontab, &file, "that a user other than root can write");
    } else if (last->is_unterminated && is_entry(last->text + strspn(last->text, SPACES))) {
        warn_ignored_by_cron(crontab, last, "whose last line has no newline");
    }
}

int
mu_import_crontab(struct mu_import *import, const char *path)
{
    struct crontab crontab = {.import = import, .arena = &import->tool->arena};
    mu_import_lines lines = {0};
    int code = mu_import_read_lines(import, path, &lines);

    code = code ? code : non_crontab_refuse(import->tool, path, &lines);
    code = code ? code : owner_find(&crontab, path, &lines);
    if (!code && !import->has_crontab) {
        mu_text_buffer_add(&import->text, "%s", preface);
        import->has_crontab = true;
    }
    code = code ? code : mu_crontab_variables_init(&crontab.variables, import);
    if (!code) {
        system_file_check(&crontab, path, &lines);
    }
    crontab.stem = crontab.user ? crontab.user : strcmp(path, "-") ? basename_of(path) : "cron";
    for (size_t i = 0; !code && i < lines.count; i++) {
        char *text = lines.items[i].text + strspn(lines.items[i].text, SPACES);

        if (is_entry(text)) {
            entry_read(&crontab, &lines.items[i], text);
        } else if (text[0] && text[0] != '#') {
            mu_crontab_variables_read(&crontab.variables, &lines.items[i], text);
        }
    }
    return code;
}
