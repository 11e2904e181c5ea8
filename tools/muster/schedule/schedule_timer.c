/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Imports a systemd.timer(5) unit with its systemd.service(5) unit. */

#include <errno.h>
#include <string.h>

#include "base/value.h"
#include "job/shell_words.h"
#include "tools/common/cli/error.h"
#include "tools/muster/schedule/schedule_unit.h"

typedef MU_VEC(struct mu_unit_setting) setting_list;

/* The settings that make up the command, in its order. */
static const char *const command_keys[] = {"EnvironmentFile", "ExecStartPre", "ExecStart",
                                           "ExecStartPost"};

enum { ENVIRONMENT_FILE, EXEC_START = 2, COMMAND_KEYS_COUNT = 4 };

struct timer {
    struct mu_import *import;
    struct mu_arena *arena;
    struct mu_unit timer;
    struct mu_unit service;
    struct mu_import_entry entry;
    setting_list calendars;
    setting_list commands[COMMAND_KEYS_COUNT];
    bool is_oneshot;
    bool splits_variables; /* The command has an unquoted variable. */
    bool is_refused;       /* It would run something else than systemd does. */
};

static bool
is_key(const struct mu_unit_setting *setting, const char *section, const char *key)
{
    return strcmp(setting->section, section) == 0 && strcmp(setting->key, key) == 0;
}

static void
unit_refuse(struct timer *timer, const struct mu_unit_setting *setting, const char *cause)
{
    mu_import_warn_omitted(timer->import, &setting->line, "%s is not imported: %s= %s",
                           timer->timer.name, setting->key, cause);
    timer->is_refused = true;
}

static void
ignored_setting_warn(const struct timer *timer, const struct mu_unit_setting *setting,
                     const char *hint)
{
    mu_import_warn_omitted(timer->import, &setting->line, "%s=%s is not imported: %s", setting->key,
                           setting->value, hint);
}

/* Returns 'text', a part of a setting of the service, with its specifiers expanded. */
static const char *
specifiers_expand(struct timer *timer, const struct mu_unit_setting *setting, const char *text)
{
    const char *expanded = mu_unit_expand(timer->arena, &timer->service, text);

    if (!expanded) {
        unit_refuse(timer, setting,
                    "has a % specifier that is not supported; replace it by its value, "
                    "or specify an instance of the template");
    }
    return expanded ? expanded : "";
}

/* An empty value resets a list. */
static void
list_add(const struct timer *timer, setting_list *list, const struct mu_unit_setting *setting)
{
    if (setting->value[0]) {
        *mu_vec_add(timer->arena, list) = *setting;
    } else {
        list->count = 0;
    }
}

static void
duration_set(struct timer *timer, const struct mu_unit_setting *setting, const char *name)
{
    char *text = mu_arena_strdup(timer->arena, setting->value);
    size_t length = 0;
    int64_t span_ms = 0;

    for (const char *at = setting->value; *at; at++) {
        /* "1 30" stays as it is, and is refused below. */
        if (*at != ' ' || (length > 0 && text[length - 1] <= '9' && at[1] <= '9')) {
            text[length++] = *at;
        }
    }
    text[length] = '\0';
    /* For systemd, "M" is a month. */
    if (text[0] && strcmp(text, "infinity") != 0 &&
        (strchr(text, 'M') || mu_text_parse_user_duration(text, &span_ms) < 0)) {
        ignored_setting_warn(timer, setting,
                             mu_text_make(timer->arena, "set the parameter %s instead", name));
        return;
    }
    mu_import_set_pair(timer->import, &timer->entry.params, name, span_ms > 0 ? text : NULL);
}

/* A setting that means the same in both units. */
static void
common_setting_read(struct timer *timer, const struct mu_unit *unit,
                    const struct mu_unit_setting *setting)
{
    if (is_key(setting, "Unit", "Description")) {
        timer->entry.description = mu_unit_expand(timer->arena, unit, setting->value);
    } else if (strcmp(setting->section, "Install") != 0 && setting->value[0] &&
               !is_key(setting, "Unit", "Documentation")) {
        ignored_setting_warn(timer, setting, "a schedule has no such setting");
    }
}

static void
timer_setting_read(struct timer *timer, const struct mu_unit_setting *setting)
{
    if (is_key(setting, "Timer", "OnCalendar")) {
        list_add(timer, &timer->calendars, setting);
    } else if (strncmp(setting->key, "On", 2) == 0 && strstr(setting->key, "Sec")) {
        if (setting->value[0]) {
            ignored_setting_warn(timer, setting, "a schedule runs only at the times of a calendar");
        } else {
            timer->calendars.count = 0; /* It resets all times. */
        }
    } else if (is_key(setting, "Timer", "Persistent")) {
        mu_import_set_pair(timer->import, &timer->entry.params, "missed",
                           mu_value_bool(setting->value, false) ? "once" : "skip");
    } else if (is_key(setting, "Timer", "RandomizedDelaySec")) {
        duration_set(timer, setting, "random_delay");
    } else if (is_key(setting, "Timer", "AccuracySec")) {
        ignored_setting_warn(timer, setting, "a schedule is accurate to the second");
    } else if (is_key(setting, "Timer", "Unit")) {
        timer->service.name = mu_unit_expand(timer->arena, &timer->timer, setting->value);
    } else {
        common_setting_read(timer, &timer->timer, setting);
    }
}

static void
environment_read(struct timer *timer, const struct mu_unit_setting *setting)
{
    const char *at = setting->value;
    const char *word;
    int rc;

    if (!at[0]) {
        timer->entry.environment.count = 0;
    }
    while ((rc = mu_unit_next_word(timer->arena, &at, &word)) > 0) {
        size_t length = mu_shell_words_variable_length(word);

        if (length == 0 || word[length] != '=') {
            mu_import_warn_omitted(timer->import, &setting->line,
                                   "a part of Environment= is not imported: expected NAME=VALUE");
            continue;
        }
        mu_import_set_pair(timer->import, &timer->entry.environment,
                           mu_arena_strndup(timer->arena, word, length),
                           specifiers_expand(timer, setting, word + length + 1));
    }
    if (rc < 0) {
        unit_refuse(timer, setting, "has an open quote, or an escape that is not supported");
    }
}

static void
service_setting_read(struct timer *timer, const struct mu_unit_setting *setting)
{
    mu_import_pairs *params = &timer->entry.params;
    const char *value = setting->value;

    for (size_t i = 0; i < COMMAND_KEYS_COUNT; i++) {
        if (is_key(setting, "Service", command_keys[i])) {
            list_add(timer, &timer->commands[i], setting);
            return;
        }
    }
    if (is_key(setting, "Service", "Environment")) {
        environment_read(timer, setting);
    } else if (is_key(setting, "Service", "User")) {
        mu_import_set_pair(timer->import, params, "user", specifiers_expand(timer, setting, value));
    } else if (is_key(setting, "Service", "DynamicUser") && mu_value_bool(value, false) &&
               !timer->import->user) {
        unit_refuse(timer, setting, "is not supported; choose a user with --user");
    } else if (is_key(setting, "Service", "WorkingDirectory")) {
        value = specifiers_expand(timer, setting, value[0] == '-' ? value + 1 : value);
        mu_import_set_pair(timer->import, params, "directory",
                           !value[0]                 ? "/"
                           : strcmp(value, "~") == 0 ? NULL
                                                     : value);
    } else if (timer->is_oneshot ? is_key(setting, "Service", "TimeoutStartSec") ||
                                       is_key(setting, "Service", "TimeoutSec")
                                 : is_key(setting, "Service", "RuntimeMaxSec")) {
        duration_set(timer, setting, "limit");
    } else if (is_key(setting, "Service", "Type")) {
        if (strcmp(value, "oneshot") != 0 && strcmp(value, "simple") != 0 &&
            strcmp(value, "exec") != 0) {
            ignored_setting_warn(timer, setting, "a job ends when its command exits");
        }
    } else if (is_key(setting, "Service", "MemoryMax") || is_key(setting, "Service", "CPUQuota")) {
        ignored_setting_warn(timer, setting, "set the parameter needs instead");
    } else if (is_key(setting, "Service", "Restart") && strcmp(value, "no") != 0) {
        ignored_setting_warn(timer, setting, "set the parameters retries and retry_delay instead");
    } else {
        common_setting_read(timer, &timer->service, setting);
    }
}

/* Appends an argument for the shell. systemd splits "$NAME" as an argument of its own, and
 * substitutes "${NAME}" anywhere. */
static void
argument_append(struct timer *timer, const char *word, struct mu_text_buffer *text)
{
    char *literal = mu_arena_strdup(timer->arena, word);
    size_t size = 0;

    if (word[0] == '$' && word[1] && !word[1 + mu_shell_words_variable_length(word + 1)]) {
        mu_text_buffer_add(text, "%s", word);
        timer->splits_variables = true;
        return;
    }
    for (const char *at = word;; at++) {
        size_t length = at[0] == '$' && at[1] == '{' ? mu_shell_words_variable_length(at + 2) : 0;
        bool is_variable = length > 0 && at[2 + length] == '}';

        if ((is_variable || !*at) && (size > 0 || !word[0])) {
            literal[size] = '\0';
            mu_text_buffer_add(text, "%s", mu_shell_words_quote(timer->arena, literal));
            size = 0;
        }
        if (!*at) {
            return;
        }
        if (is_variable) {
            mu_text_buffer_add(text, "\"${%.*s}\"", (int)length, at + 2);
            at += length + 2;
        } else {
            literal[size++] = *at;
            at += at[0] == '$' && at[1] == '$';
        }
    }
}

/* Appends the command line of an Exec setting. */
static void
exec_append(struct timer *timer, const struct mu_unit_setting *setting, struct mu_text_buffer *text)
{
    size_t length = strspn(setting->value, "-@:+!");
    const char *prefixes = mu_arena_strndup(timer->arena, setting->value, length);
    const char *at = setting->value + length;
    const char *between = strchr(prefixes, '-') ? "{ " : "";
    const char *word;
    int rc;

    if (strchr(prefixes, '@')) {
        unit_refuse(timer, setting, "has the prefix @, which is not supported");
    } else if (strpbrk(prefixes, "+!")) {
        mu_import_warn_omitted(timer->import, &setting->line,
                               "the prefix of %s= is not imported: all commands run as one user",
                               setting->key);
    }
    while ((rc = mu_unit_next_word(timer->arena, &at, &word)) > 0) {
        if (strcmp(word, ";") == 0 && at[-1] == ';' && at[-2] != '\\') {
            unit_refuse(timer, setting, "has several commands; write one on each line");
        }
        word = specifiers_expand(timer, setting, word);
        mu_text_buffer_add(text, "%s", between);
        between = " ";
        if (strchr(prefixes, ':')) {
            mu_text_buffer_add(text, "%s", mu_shell_words_quote(timer->arena, word));
        } else {
            argument_append(timer, word, text);
        }
    }
    mu_text_buffer_add(text, "%s", strchr(prefixes, '-') ? " || true; }" : "");
    if (rc < 0) {
        unit_refuse(timer, setting, "has an open quote, or an escape that is not supported");
    }
}

static void
environment_file_append(struct timer *timer, const struct mu_unit_setting *setting,
                        struct mu_text_buffer *text)
{
    bool is_optional = setting->value[0] == '-';
    const char *path = mu_shell_words_quote(
        timer->arena, specifiers_expand(timer, setting, setting->value + (is_optional ? 1 : 0)));

    if (is_optional) {
        mu_text_buffer_add(text, "set -a && { test ! -e %s || . %s; }", path, path);
    } else {
        mu_text_buffer_add(text, "set -a && . %s", path);
    }
    mu_import_warn_omitted(
        timer->import, &setting->line,
        "check EnvironmentFile=%s: it is now read by the shell as the job's user, so "
        "it must be readable and in shell syntax on every node",
        setting->value);
}

static const char *
command_make(struct timer *timer)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, timer->arena);
    for (size_t i = 0; i < COMMAND_KEYS_COUNT; i++) {
        for (size_t k = 0; k < timer->commands[i].count; k++) {
            mu_text_buffer_add(&text, "%s", text.length > 0 ? " && " : "");
            (i == ENVIRONMENT_FILE ? environment_file_append
                                   : exec_append)(timer, &timer->commands[i].items[k], &text);
        }
    }
    /* systemd does not expand the patterns in a variable. */
    return timer->splits_variables ? mu_text_make(timer->arena, "set -f; %s", text.data)
                                   : text.data;
}

static int
service_read(struct timer *timer, const struct mu_import_line *whole)
{
    struct mu_unit *service = &timer->service;
    int code = service->name ? mu_unit_read(timer->import, service) : MU_TOOL_OK;

    for (size_t i = 0; i < service->settings.count; i++) {
        if (is_key(&service->settings.items[i], "Service", "Type")) {
            timer->is_oneshot = strcmp(service->settings.items[i].value, "oneshot") == 0;
        }
    }
    for (size_t i = 0; !code && i < service->settings.count; i++) {
        service_setting_read(timer, &service->settings.items[i]);
    }
    if (!code && timer->commands[EXEC_START].count == 0) {
        mu_import_warn_omitted(timer->import, whole, "not imported: unit \"%s\" %s",
                               service->name ? service->name : "Unit=",
                               service->path ? "has no ExecStart="
                                             : "not found; put it in the directory of the timer");
        timer->is_refused = true;
    }
    return code;
}

static void
schedules_add(struct timer *timer, const struct mu_import_line *whole)
{
    struct mu_import *import = timer->import;

    if (timer->calendars.count == 0) {
        mu_import_warn_omitted(import, whole, "not imported: the timer has no OnCalendar=");
        return;
    }
    mu_import_set_pair(import, &timer->entry.params, "command", command_make(timer));
    if (timer->calendars.count > 1 && !timer->is_refused) {
        mu_import_warn_omitted(import, whole,
                               "check the times: each OnCalendar= becomes a schedule of "
                               "its own, and their runs can overlap");
    }
    for (size_t i = 0; i < timer->calendars.count && !timer->is_refused; i++) {
        const struct mu_unit_setting *calendar = &timer->calendars.items[i];
        const char *when = mu_unit_expand(timer->arena, &timer->timer, calendar->value);

        mu_import_set_pair(import, &timer->entry.params, "when", when ? when : calendar->value);
        mu_import_add_schedule(import, &calendar->line, &timer->entry);
    }
}

int
mu_import_timer(struct mu_import *import, const char *path)
{
    struct mu_arena *arena = &import->tool->arena;
    const char *slash = strrchr(path, '/');
    const char *name = slash ? slash + 1 : path;
    const char *directory = slash ? mu_arena_strndup(arena, path, (size_t)(slash - path)) : ".";
    const char *stem = mu_arena_strndup(arena, name, strlen(name) - strlen(".timer"));
    bool is_of_user = strstr(path, "systemd/user") != NULL;
    struct timer timer = {
        .import = import,
        .arena = arena,
        .timer = {.name = name, .directory = directory},
        .service = {.name = mu_text_make(arena, "%s.service", stem), .directory = directory},
        .entry = {.name = stem},
    };
    struct mu_import_line whole = {.path = path};
    int code = mu_unit_read(import, &timer.timer);

    if (!code && !timer.timer.path) {
        code = mu_error_file(import->tool, "read", path, -ENOENT);
    }
    if (!code && is_of_user && !import->user) {
        code = mu_tool_usage(import->tool, "\"%s\" is a user's unit; specify --user USER", path);
    }
    if (code) {
        return code;
    }
    whole.path = timer.timer.path;
    mu_import_set_pair(import, &timer.entry.params, "missed", "skip");
    mu_import_set_pair(import, &timer.entry.params, "user", import->user);
    mu_import_set_pair(import, &timer.entry.params, "directory", is_of_user ? NULL : "/");
    for (size_t i = 0; i < timer.timer.settings.count; i++) {
        timer_setting_read(&timer, &timer.timer.settings.items[i]);
    }
    code = service_read(&timer, &whole);
    if (!code && !timer.is_refused) {
        schedules_add(&timer, &whole);
    }
    return code;
}
