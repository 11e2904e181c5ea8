/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/sbd_settings.h"

#include <string.h>

#include "base/text.h"

enum { VALUE_SIZE = 1024, KEY_SIZE = 64 };

static const char SPACES[] = " \t\r\n";

struct cursor {
    struct mu_span text;
    size_t at;
};

/* Returns 0 at the end of the text. */
static char
peek(const struct cursor *cursor)
{
    return (char)(cursor->at < cursor->text.size ? cursor->text.data[cursor->at] : 0);
}

static bool
skip_prefix(struct cursor *cursor, const char *prefix)
{
    size_t length = strlen(prefix);

    if (cursor->text.size - cursor->at < length ||
        memcmp(cursor->text.data + cursor->at, prefix, length) != 0) {
        return false;
    }
    cursor->at += length;
    return true;
}

static void
skip_any(struct cursor *cursor, const char *set)
{
    while (peek(cursor) != '\0' && strchr(set, peek(cursor))) {
        cursor->at++;
    }
}

static void
skip_line(struct cursor *cursor)
{
    while (cursor->at < cursor->text.size && !skip_prefix(cursor, "\n") &&
           !skip_prefix(cursor, "\r")) {
        cursor->at++;
    }
}

/* Stops at the end of the line or at a comment. Returns false if the value is too long, or
 * if a quotation mark is not closed. */
static bool
value_read(struct cursor *cursor, char value[VALUE_SIZE])
{
    size_t length = 0;
    size_t kept = 0; /* The length without unquoted whitespace at the end. */
    char quote = '\0';

    skip_any(cursor, " \t");
    while (peek(cursor) != '\0' && length < VALUE_SIZE - 1) {
        char next = peek(cursor);

        if (!quote && (strchr("\r\n", next) || (next == '#' && (length == 0 || kept < length)))) {
            break;
        }
        if (quote != '\'' && (skip_prefix(cursor, "\\\n") || skip_prefix(cursor, "\\\r\n") ||
                              skip_prefix(cursor, "\\\r"))) {
            continue;
        }
        cursor->at++;
        if (next == quote || (!quote && (next == '"' || next == '\''))) {
            quote = (char)(quote ? 0 : next);
            continue;
        }
        /* In quotation marks, the "\x20" of a link in /dev/disk keeps its backslash. */
        if (next == '\\' && quote != '\'' && peek(cursor) != '\0' &&
            (!quote || strchr("\"\\`$", peek(cursor)))) {
            next = peek(cursor);
            cursor->at++;
        }
        value[length++] = next;
        kept = quote || !strchr(SPACES, next) ? length : kept;
    }
    value[kept] = '\0';
    return !quote && length < VALUE_SIZE - 1;
}

/* Reads the next assignment; the key is empty for any other line. */
static bool
line_read(struct cursor *cursor, char key[KEY_SIZE], char value[VALUE_SIZE])
{
    size_t length = 0;
    bool is_valid = true;

    skip_any(cursor, SPACES);
    if (skip_prefix(cursor, "export ") || skip_prefix(cursor, "export\t")) {
        skip_any(cursor, " \t");
    }
    while (length < KEY_SIZE - 1 && peek(cursor) != '\0' && !strchr("=#; \t\r\n", peek(cursor))) {
        key[length++] = peek(cursor);
        cursor->at++;
    }
    skip_any(cursor, " \t");
    if (skip_prefix(cursor, "=")) {
        is_valid = value_read(cursor, value);
    } else {
        length = 0;
    }
    key[length] = '\0';
    skip_line(cursor);
    return is_valid;
}

/* Returns the next token of '*text', which it changes; or null. */
static char *
token_next(char **text, const char *separators)
{
    char *token = *text + strspn(*text, separators);
    char *end = token + strcspn(token, separators);

    *text = *end == '\0' ? end : end + 1;
    *end = '\0';
    return *token == '\0' ? NULL : token;
}

static void
ignored_setting_report(struct mu_sbd_settings *settings, const char *name, const char *reason)
{
    size_t length = strlen(settings->notes);

    if (!mu_text_format(settings->notes + length, sizeof(settings->notes) - length,
                        "%s is ignored: %s\n", name, reason)) {
        settings->notes[length] = '\0';
    }
}

static void
invalid_value_report(struct mu_sbd_settings *settings, const char *name, const char *value,
                     const char *expected)
{
    if (settings->problem[0] == '\0') {
        (void)mu_text_format(settings->problem, sizeof(settings->problem),
                             "invalid value \"%.100s\" of %s in %s: expected %s; edit the file",
                             value, name, settings->path, expected);
    }
}

static bool
is_path(const char *text)
{
    return text[0] == '/' && strlen(text) < MU_GUARD_PATH_SIZE && !strpbrk(text, "$`");
}

static void
disks_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    for (const char *disk; (disk = token_next(&value, "; \t\r\n"));) {
        uint32_t i = 0;

        while (i < settings->disks_count && !mu_text_equal(settings->disks[i], disk)) {
            i++;
        }
        if (!is_path(disk)) {
            invalid_value_report(settings, name, disk, "an absolute path");
        } else if (i == MU_GUARD_DISKS_MAX) {
            invalid_value_report(settings, name, disk, "at most 3 disks");
        } else if (i == settings->disks_count) {
            (void)mu_text_format(settings->disks[i], MU_GUARD_PATH_SIZE, "%s", disk);
            settings->disks_count++;
        }
    }
}

static void
watchdog_device_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    if (mu_text_equal(value, "/dev/null")) {
        settings->is_watchdog_off = true;
        settings->watchdog[0] = '\0';
    } else if (is_path(value)) {
        (void)mu_text_format(settings->watchdog, sizeof(settings->watchdog), "%s", value);
    } else {
        invalid_value_report(settings, name, value, "an absolute path");
    }
}

static void
watchdog_enabled_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    bool is_used;

    if (mu_text_parse_bool(value, &is_used) < 0) {
        invalid_value_report(settings, name, value, "yes or no");
    } else if (!is_used) {
        settings->is_watchdog_off = true;
    }
}

static void
timeout_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    int64_t ms;

    if (mu_text_parse_duration(value, &ms) < 0 || ms < 1000 || ms > MU_GUARD_OUTAGE_MS_MAX) {
        invalid_value_report(settings, name, value, "1 to 3600 seconds");
    } else {
        settings->watchdog_ms = ms - ms % 1000;
    }
}

static void
start_mode_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    if (mu_text_equal(value, "clean") || mu_text_equal(value, "1")) {
        settings->is_start_clean = true;
    } else if (mu_text_equal(value, "always") || mu_text_equal(value, "0")) {
        settings->is_start_clean = false;
    } else {
        invalid_value_report(settings, name, value, "always or clean");
    }
}

static void
timeout_action_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    for (const char *token; (token = token_next(&value, ", \t"));) {
        if (mu_text_equal(token, "reboot")) {
            settings->action = MU_GUARD_REBOOT;
        } else if (mu_text_equal(token, "off")) {
            settings->action = MU_GUARD_OFF;
        } else if (mu_text_equal(token, "crashdump")) {
            settings->action = MU_GUARD_CRASHDUMP;
        } else if (mu_text_equal(token, "flush")) {
            ignored_setting_report(settings, "\"flush\" in SBD_TIMEOUT_ACTION",
                                   "a node writes nothing after its lease has expired");
        } else if (!mu_text_equal(token, "noflush")) {
            invalid_value_report(settings, name, token, "reboot, off, crashdump, flush or noflush");
        }
    }
}

static void
node_name_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    if (!mu_text_format(settings->node, sizeof(settings->node), "%s", value)) {
        settings->node[0] = '\0';
        invalid_value_report(settings, name, value, "at most 63 characters");
    }
}

static void sbd_opts_parse(struct mu_sbd_settings *settings, const char *name, char *value);

/* SBD_OPTS is the last that is obeyed, because it overrides the others. */
static const struct {
    const char *key;
    char option;
    void (*take)(struct mu_sbd_settings *settings, const char *name, char *value);
    const char *reason; /* Why it is ignored. */
} variables[] = {
    {"SBD_DEVICE", 'd', disks_parse, NULL},
    {"SBD_WATCHDOG_DEV", 'w', watchdog_device_parse, NULL},
    {"SBD_WATCHDOG", 0, watchdog_enabled_parse, NULL},
    {"SBD_WATCHDOG_TIMEOUT", '1', timeout_parse, NULL},
    {"SBD_STARTMODE", 'S', start_mode_parse, NULL},
    {"SBD_TIMEOUT_ACTION", 'r', timeout_action_parse, NULL},
    {NULL, 'n', node_name_parse, NULL},
    {"SBD_OPTS", 0, sbd_opts_parse, NULL},
    {"SBD_PACEMAKER", 0, NULL, "a node always survives on its disks or on the other nodes"},
    {"SBD_DELAY_START", 0, NULL, "a node that returns early is recognized by its boot id"},
    {"SBD_SYNC_RESOURCE_STARTUP", 0, NULL, "resources always start only under a lease"},
    {"SBD_MOVE_TO_ROOT_CGROUP", 0, NULL, "muster-guard stays in the cgroup of its unit"},
};

enum { VARIABLES_COUNT = sizeof(variables) / sizeof(variables[0]) };

static void
sbd_option_parse(struct mu_sbd_settings *settings, char option, char *argument)
{
    char name[32];

    (void)mu_text_format(name, sizeof(name), "-%c in SBD_OPTS", option);
    for (size_t i = 0; i < VARIABLES_COUNT; i++) {
        if (variables[i].option == option) {
            if (argument) {
                variables[i].take(settings, name, argument);
            } else {
                invalid_value_report(settings, name, "", "an argument");
            }
            return;
        }
    }
    ignored_setting_report(settings, name, "muster-guard has no such option");
}

static void
sbd_opts_parse(struct mu_sbd_settings *settings, const char *name, char *value)
{
    uint32_t toggles_count = 0;

    for (char *token; (token = token_next(&value, SPACES));) {
        if (token[0] != '-') {
            invalid_value_report(settings, name, token, "an option of sbd");
            continue;
        }
        for (char *option = token + 1; *option != '\0'; option++) {
            if (strchr("Cwdnp12345tIFSsr", *option)) {
                sbd_option_parse(settings, *option,
                                 option[1] != '\0' ? option + 1 : token_next(&value, SPACES));
                break;
            }
            if (*option == 'W') { /* Once: use the watchdog; twice: do not. */
                toggles_count++;
            } else {
                sbd_option_parse(settings, *option, NULL);
            }
        }
    }
    if (toggles_count > 0 && toggles_count % 2 == 0) {
        settings->is_watchdog_off = true;
    }
}

/* Returns the index in 'variables', or VARIABLES_COUNT. */
static size_t
variable_find(const char *key)
{
    size_t i = 0;

    while (i < VARIABLES_COUNT && !mu_text_equal_or_null(variables[i].key, key)) {
        i++;
    }
    return i;
}

void
mu_sbd_parse_settings(const char *path, struct mu_span text, struct mu_sbd_settings *ret_settings)
{
    struct cursor cursor = {text, 0};
    struct cursor last[VARIABLES_COUNT] = {0}; /* The last assignment counts. */
    char key[KEY_SIZE];
    char value[VALUE_SIZE];

    *ret_settings =
        (struct mu_sbd_settings){.path = path, .watchdog_ms = MU_SBD_WATCHDOG_MS_DEFAULT};
    (void)skip_prefix(&cursor, "\xEF\xBB\xBF");
    while (cursor.at < text.size) {
        struct cursor line = cursor;

        if (!line_read(&cursor, key, value)) {
            invalid_value_report(ret_settings, key, value,
                                 "at most 1022 characters and a closing quotation mark");
        } else if (variable_find(key) < VARIABLES_COUNT) {
            last[variable_find(key)] = line;
        } else if (key[0] != '\0') {
            ignored_setting_report(ret_settings, key, "muster-guard has no such setting");
        }
    }
    for (size_t i = 0; i < VARIABLES_COUNT; i++) {
        if (last[i].text.size == 0 || !line_read(&last[i], key, value) || value[0] == '\0') {
            continue;
        }
        if (variables[i].take) {
            variables[i].take(ret_settings, key, value);
        } else {
            ignored_setting_report(ret_settings, key, variables[i].reason);
        }
    }
}
