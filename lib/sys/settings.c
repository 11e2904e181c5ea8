/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "sys/settings.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/encoding.h"
#include "base/text.h"
#include "base/typography.h"
#include "model/names.h"
#include "remote/link.h"
#include "sys/file_io.h"

enum { FILE_SIZE_MAX = 64 << 10, ARENA_SIZE_MAX = 1 << 20 };

/* Settings that are plain text. */
struct text_setting {
    const char *name;
    const char *alias; /* The name in release 0.2, or null. */
    size_t offset;
};

static const struct text_setting text_settings[] = {
    {"state_directory", "state_folder",
     offsetof(struct mu_settings, state_folder)},
    {"run_directory", "run_folder", offsetof(struct mu_settings, run_folder)},
    {"ocf_root", NULL, offsetof(struct mu_settings, ocf_root)},
    {"lsb_directory", "lsb_folder", offsetof(struct mu_settings, lsb_folder)},
    {"fence_directory", "fence_folder",
     offsetof(struct mu_settings, fence_folder)},
    {"helpers_directory", "helpers_folder",
     offsetof(struct mu_settings, helpers_folder)},
    {"watchdog", NULL, offsetof(struct mu_settings, watchdog)},
};

static const char *const level_names[] = {
    [MU_TRACE_DEBUG] = "debug",
    [MU_TRACE_INFO] = "info",
    [MU_TRACE_WARNING] = "warning",
    [MU_TRACE_ERROR] = "error",
};

void
mu_settings_init(struct mu_settings *settings)
{
    *settings = (struct mu_settings){
        .log_level = MU_TRACE_INFO,
        .state_folder = "/var/lib/muster",
        .run_folder = "/run/muster",
        .recording_size = 64 << 20,
        .transfer_port = 5406,
        .remote_port = MU_LINK_PORT,
    };
}

static bool
is_space(char character)
{
    return character == ' ' || character == '\t' || character == '\r' ||
           character == '\n';
}

/* Cuts white space at both ends. */
static char *
trim(char *text)
{
    size_t length;

    while (is_space(*text)) {
        text++;
    }
    length = strlen(text);
    while (length > 0 && is_space(text[length - 1])) {
        text[--length] = '\0';
    }
    return text;
}

static int
take_text(char *setting, const char *name, const char *value,
          struct mu_errbuf *err)
{
    bool may_be_none = strcmp(name, "watchdog") == 0;

    if (may_be_none && strcmp(value, "none") == 0) {
        value = "";
    } else if (value[0] != '/') {
        mu_errbuf_set(
            err, "invalid value \"%s\" for %s: expected an absolute path%s",
            value, name, may_be_none ? " or \"none\"" : "");
        return -EBADMSG;
    }
    if (strlen(value) >= MU_SETTINGS_VALUE_SIZE) {
        mu_errbuf_set(err, "the value of %s is too long", name);
        return -EBADMSG;
    }
    memcpy(setting, value, strlen(value) + 1);
    return 0;
}

static int
take_level(struct mu_settings *settings, const char *value,
           struct mu_errbuf *err)
{
    for (unsigned i = 0; i <= MU_TRACE_ERROR; i++) {
        if (mu_text_casecmp(value, level_names[i]) == 0) {
            settings->log_level = (enum mu_trace_level)i;
            return 0;
        }
    }
    mu_errbuf_set(err,
                  "invalid value \"%s\" for log_level: expected debug, info, "
                  "warning or error",
                  value);
    return -EBADMSG;
}

static int
take_port(uint16_t *setting, const char *name, const char *value, struct mu_errbuf *err)
{
    bool may_be_none = strcmp(name, "transfer_port") == 0;
    int64_t port = 0;

    if (!(may_be_none && strcmp(value, "none") == 0) &&
        (mu_text_parse_int64(value, &port) < 0 || port < 1 || port > UINT16_MAX)) {
        mu_errbuf_set(err, "invalid value \"%s\" for %s: expected a number from 1 to 65535%s",
                      value, name, may_be_none ? ", or \"none\"" : "");
        return -EBADMSG;
    }
    *setting = (uint16_t)port;
    return 0;
}

static int
take_address(struct mu_settings *settings, const char *value, struct mu_errbuf *err)
{
    if (!mu_text_format(settings->remote_address, sizeof(settings->remote_address), "%s", value)) {
        mu_errbuf_set(err, "the value of remote_address is too long");
        return -EBADMSG;
    }
    return 0;
}

static int
take_recording_size(struct mu_settings *settings, const char *value, struct mu_errbuf *err)
{
    enum { DIGITS_MAX = 6, MIB_MIN = 4 };
    size_t digits = strspn(value, "0123456789");
    const char *unit = value + digits + strspn(value + digits, " ");
    uint64_t unit_mib = mu_names_is_among(unit, "M MiB")   ? 1
                        : mu_names_is_among(unit, "G GiB") ? 1024
                                                           : 0;
    uint64_t mib = digits <= DIGITS_MAX ? strtoull(value, NULL, 10) * unit_mib : 0;

    if (mib < MIB_MIN && strcmp(value, "none") != 0) {
        mu_errbuf_set(err,
                      "invalid value \"%s\" for recording_size: expected a size such as 64M or 1G, "
                      "at least %dM, or \"none\"",
                      value, MIB_MIN);
        return -EBADMSG;
    }
    settings->recording_size = mib << 20;
    return 0;
}

/* People write the names of other programs' settings, and dashes. */
static int
refuse_name(const char *name, struct mu_errbuf *err)
{
    static const char *const others[] = {"log_level", "memory_lock", "transfer_port",
                                         "remote_port", "remote_address", "recording_size"};
    size_t count = sizeof(text_settings) / sizeof(text_settings[0]);
    const char *nearest = NULL;
    unsigned least = 4;

    for (size_t i = 0; i < count + sizeof(others) / sizeof(others[0]); i++) {
        const char *known = i < count ? text_settings[i].name : others[i - count];
        const char *alias = i < count ? text_settings[i].alias : NULL;
        unsigned distance = mu_names_distance(name, known, least);

        if (alias && distance >= least) {
            distance = mu_names_distance(name, alias, least);
        }
        if (distance < least) {
            least = distance;
            nearest = known;
        }
    }
    mu_errbuf_set(err, "unknown setting \"%s\"%s%s%s see muster.conf(5)", name,
                  nearest ? "; did you mean \"" : "", nearest ? nearest : "",
                  nearest ? "\"?" : ";");
    return -EBADMSG;
}

static int
take_value(struct mu_settings *settings, const char *name, const char *value,
           struct mu_errbuf *err)
{
    size_t count = sizeof(text_settings) / sizeof(text_settings[0]);

    if (strcmp(name, "log_level") == 0) {
        return take_level(settings, value, err);
    }
    if (strcmp(name, "transfer_port") == 0) {
        return take_port(&settings->transfer_port, name, value, err);
    }
    if (strcmp(name, "remote_port") == 0) {
        return take_port(&settings->remote_port, name, value, err);
    }
    if (strcmp(name, "remote_address") == 0) {
        return take_address(settings, value, err);
    }
    if (strcmp(name, "recording_size") == 0) {
        return take_recording_size(settings, value, err);
    }
    if (strcmp(name, "memory_lock") == 0) {
        if (mu_text_parse_bool(value, &settings->is_memory_locked) < 0) {
            mu_errbuf_set(err,
                          "invalid value \"%s\" for memory_lock: expected "
                          "yes or no",
                          value);
            return -EBADMSG;
        }
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        const char *alias = text_settings[i].alias;

        if (strcmp(name, text_settings[i].name) == 0 ||
            (alias && strcmp(name, alias) == 0)) {
            return take_text((char *)settings + text_settings[i].offset, name,
                             value, err);
        }
    }
    return refuse_name(name, err);
}

/* Refuses characters that only look like plain ones: in a path they would name
 * another file. */
static int
check_plain(const char *text, struct mu_errbuf *err)
{
    struct mu_typography found;

    for (const char *c = text; *c && *c != '#'; c++) {
        if (mu_typography_detect(c, strlen(c), &found)) {
            mu_errbuf_set(err, "the line contains %s (U+%04X); %s%s",
                          found.name, (unsigned)found.code,
                          found.plain ? "replace it with " : "",
                          found.plain ? found.plain : "remove it");
            return -EBADMSG;
        }
    }
    return 0;
}

/* Takes off the comment behind a value, and quotes around it. Null when there
 * is more. */
static char *
value_of(char *text)
{
    char quote = *text;
    char *end;

    if (quote == '"' || quote == '\'') {
        end = strchr(text + 1, quote);
        if (!end) {
            return NULL;
        }
        *end = '\0';
        end = trim(end + 1);
        return *end == '\0' || *end == '#' ? text + 1 : NULL;
    }
    for (end = text; *end; end++) {
        if (*end == '#' && (end == text || is_space(end[-1]))) {
            *end = '\0';
            break;
        }
    }
    text = trim(text);
    end = text + strlen(text);
    return end > text && end[-1] == ';' ? NULL : text;
}

int
mu_settings_take(struct mu_settings *settings, char *line,
                 struct mu_errbuf *err)
{
    char *name = trim(line);
    char *value;
    char *equals;

    if (name[0] == '\0' || name[0] == '#') {
        return 0;
    }
    if (check_plain(name, err)) {
        return -EBADMSG;
    }
    equals = strchr(name, '=');
    if (!equals) {
        mu_errbuf_set(err, "invalid line \"%s\": expected \"name = value\"",
                      name);
        return -EBADMSG;
    }
    *equals = '\0';
    name = trim(name);
    value = value_of(trim(equals + 1));
    if (!value) {
        mu_errbuf_set(
            err,
            "unexpected text after the value of %s; use one setting per line, "
            "and start comments with \"#\"",
            name);
        return -EBADMSG;
    }
    return take_value(settings, name, value, err);
}

/* Takes each line of 'text', which it changes. */
static int
take_lines(struct mu_settings *settings, const char *path, char *text,
           struct mu_errbuf *err)
{
    unsigned number = 0;
    int error = 0;

    while (text) {
        char *next = strchr(text, '\n');

        if (next) {
            *next++ = '\0';
        }
        number++;
        if (mu_settings_take(settings, text, error ? NULL : err) && !error) {
            error = -EBADMSG;
            mu_errbuf_wrap(err, "%s, line %u", path, number);
        }
        text = next;
    }
    return error;
}

/* Refuses bytes that no text has. Comments may be in any code page. */
static int
check_bytes(const char *path, struct mu_span text, struct mu_errbuf *err)
{
    unsigned line = 1;

    for (size_t i = 0; i < text.size; i++) {
        line += text.data[i] == '\n';
        if (text.data[i] < 0x80 &&
            mu_encoding_check((struct mu_span){text.data + i, 1}, err)) {
            mu_errbuf_wrap(err, "%s, line %u", path, line);
            return -EBADMSG;
        }
    }
    return 0;
}

int
mu_settings_read(struct mu_settings *settings, const char *path,
                 struct mu_errbuf *err)
{
    struct mu_arena arena;
    struct mu_span text;
    char *bytes;
    ssize_t size;
    int error = 0;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    bytes = mu_arena_alloc(&arena, FILE_SIZE_MAX + 1, 1, 1);
    size = mu_file_read(path, 0, bytes, FILE_SIZE_MAX + 1);
    if (size < 0) {
        error = (int)size;
        mu_errbuf_set(err, "cannot read \"%s\": %s", path, strerror(-error));
    } else if (size > FILE_SIZE_MAX) {
        error = -EBADMSG;
        mu_errbuf_set(err, "cannot read \"%s\": the file is too large", path);
    }
    if (!error) {
        text = (struct mu_span){(const unsigned char *)bytes, (size_t)size};
        error = mu_encoding_decode(&arena, text, &text, err);
        if (error) {
            mu_errbuf_wrap(err, "%s", path);
        } else {
            error = check_bytes(path, text, err);
        }
    }
    if (!error) {
        error = take_lines(
            settings, path,
            mu_arena_strndup(&arena, (const char *)text.data, text.size), err);
    }
    mu_arena_done(&arena);
    return error;
}
