/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/schedule/schedule_unit.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* In the order of precedence. */
static const char *const system_directories[] = {
    "/etc/systemd/system", "/run/systemd/system",     "/usr/local/lib/systemd/system",
    "/lib/systemd/system", "/usr/lib/systemd/system",
};

enum { SYSTEM_COUNT = sizeof(system_directories) / sizeof(system_directories[0]) };

static bool
is_comment(const char *text)
{
    return text[0] == '#' || text[0] == ';';
}

/* Returns line '*at' joined with those that continue it; '*at' is then the last of them. */
static char *
line_join(struct mu_arena *arena, const mu_import_lines *lines, size_t *at)
{
    char *text = mu_import_trim(lines->items[*at].text);

    while (!is_comment(text) && *at + 1 < lines->count) {
        size_t length = strlen(text);
        size_t backslashes = 0;
        const char *next = lines->items[*at + 1].text;

        while (backslashes < length && text[length - 1 - backslashes] == '\\') {
            backslashes++;
        }
        if (backslashes % 2 == 0) {
            break;
        }
        ++*at;
        if (!is_comment(next + strspn(next, " \t"))) {
            text = mu_import_trim(mu_text_make(arena, "%.*s %s", (int)length - 1, text, next));
        }
    }
    return text;
}

static int
file_read(struct mu_import *import, const char *path, struct mu_unit *unit)
{
    struct mu_arena *arena = &import->tool->arena;
    mu_import_lines lines = {0};
    const char *section = NULL;
    int code = mu_import_read_lines(import, path, &lines);

    for (size_t i = 0; !code && i < lines.count; i++) {
        const struct mu_import_line line = lines.items[i];
        char *text = line_join(arena, &lines, &i);
        char *equals = strchr(text, '=');

        if (!text[0] || is_comment(text)) {
            continue;
        }
        if (text[0] == '[' && text[strlen(text) - 1] == ']') {
            section = mu_arena_strndup(arena, text + 1, strlen(text) - 2);
        } else if (equals && section) {
            *equals = '\0';
            *mu_vec_add(arena, &unit->settings) =
                (struct mu_unit_setting){.line = line,
                                         .section = section,
                                         .key = mu_import_trim(text),
                                         .value = mu_import_trim(equals + 1)};
        } else {
            mu_import_warn_omitted(import, &line, "not imported: expected KEY=VALUE in a section");
        }
    }
    return code;
}

static bool
is_system_directory(const char *directory)
{
    char *resolved = realpath(directory, NULL);
    bool is_system = false;

    for (size_t i = 0; resolved && i < SYSTEM_COUNT; i++) {
        is_system = is_system || strcmp(resolved, system_directories[i]) == 0;
    }
    free(resolved);
    return is_system;
}

static int
pair_cmp(const void *a, const void *b)
{
    return strcmp(((const struct mu_pair *)a)->name, ((const struct mu_pair *)b)->name);
}

/* Adds the drop-in files of 'name' in 'directory'; of two with one name the first counts. */
static void
dropins_find(struct mu_arena *arena, const char *directory, const char *name,
             mu_import_pairs *files)
{
    glob_t found;

    if (glob(mu_text_make(arena, "%s/%s.d/*.conf", directory, name), GLOB_NOESCAPE, NULL, &found)) {
        return;
    }
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = mu_arena_strdup(arena, found.gl_pathv[i]);
        const char *file = strrchr(path, '/') + 1;

        if (!mu_pair_find(files->items, (uint32_t)files->count, file)) {
            *mu_vec_add(arena, files) = (struct mu_pair){.name = file, .value = path};
        }
    }
    globfree(&found);
}

/* Finds the file of the unit and its drop-in files in 'directories'. */
static void
files_find(struct mu_arena *arena, struct mu_unit *unit, const char *const *directories,
           size_t count, mu_import_pairs *dropins)
{
    const char *at = strchr(unit->name, '@');
    const char *dot = strrchr(unit->name, '.');
    const char *names[] = {
        unit->name,
        at && dot ? mu_text_make(arena, "%.*s@%s", (int)(at - unit->name), unit->name, dot) : NULL,
    };

    for (size_t k = 0; k < 2 && names[k]; k++) {
        for (size_t i = 0; i < count; i++) {
            const char *path = mu_text_make(arena, "%s/%s", directories[i], names[k]);

            if (!unit->path && access(path, F_OK) == 0) {
                unit->path = path;
            }
            dropins_find(arena, directories[i], names[k], dropins);
        }
    }
}

int
mu_unit_read(struct mu_import *import, struct mu_unit *unit)
{
    struct mu_arena *arena = &import->tool->arena;
    mu_import_pairs dropins = {0};
    int code;

    /* A copy of a unit is not mixed with an installed unit of the same name. */
    if (unit->directory && !is_system_directory(unit->directory)) {
        files_find(arena, unit, &unit->directory, 1, &dropins);
    }
    if (!unit->path) {
        files_find(arena, unit, system_directories, SYSTEM_COUNT, &dropins);
    }
    if (!unit->path) {
        return MU_TOOL_OK;
    }
    if (dropins.count > 0) {
        qsort(dropins.items, dropins.count, sizeof(*dropins.items), pair_cmp);
    }
    code = file_read(import, unit->path, unit);
    for (size_t i = 0; !code && i < dropins.count; i++) {
        code = file_read(import, dropins.items[i].value, unit);
    }
    return code;
}

static const char *
specifier_expand(struct mu_arena *arena, const char *name, char letter)
{
    const char *dot = strrchr(name, '.');
    const char *stem = mu_arena_strndup(arena, name, dot ? (size_t)(dot - name) : strlen(name));
    const char *at = strchr(stem, '@');
    const char *instance = !at ? "" : at[1] ? at + 1 : NULL; /* A template has none. */

    switch (letter) {
    case '%':
        return "%";
    case 'n':
        return instance ? name : NULL;
    case 'N':
        return instance ? stem : NULL;
    case 'p':
        return mu_arena_strndup(arena, stem, strcspn(stem, "@"));
    case 'i':
        return instance;
    case 'I': /* The same unless there is something to unescape. */
        return instance && !strpbrk(instance, "-\\") ? instance : NULL;
    default:
        return NULL;
    }
}

const char *
mu_unit_expand(struct mu_arena *arena, const struct mu_unit *unit, const char *text)
{
    struct mu_text_buffer result;

    mu_text_buffer_init(&result, arena);
    for (; *text; text++) {
        bool is_specifier = text[0] == '%' && (text[1] == '%' || isalpha((unsigned char)text[1]));
        const char *piece = is_specifier ? specifier_expand(arena, unit->name, *++text) : text;

        if (!piece) {
            return NULL;
        }
        mu_text_buffer_append(&result, piece, is_specifier ? strlen(piece) : 1);
    }
    return result.data ? result.data : "";
}

int
mu_unit_next_word(struct mu_arena *arena, const char **at, const char **ret_word)
{
    static const char escapes[] = "nts\\\"';";
    static const char meanings[] = "\n\t \\\"';";
    const char *text = *at + strspn(*at, " \t");
    struct mu_text_buffer word;
    char quote = '\0';

    if (!*text) {
        return 0;
    }
    mu_text_buffer_init(&word, arena);
    for (; *text && (quote || !strchr(" \t", *text)); text++) {
        const char *escape = text[0] == '\\' && text[1] ? strchr(escapes, text[1]) : NULL;

        if (escape) {
            mu_text_buffer_append(&word, &meanings[escape - escapes], 1);
            text++;
        } else if (text[0] == '\\' && text[1] && strchr("abfrvxuU0123", text[1])) {
            return -EBADMSG; /* Control characters and raw bytes. */
        } else if (quote ? *text == quote : *text == '\'' || *text == '"') {
            quote = (char)(quote ? '\0' : *text);
        } else {
            mu_text_buffer_append(&word, text, 1);
        }
    }
    *at = text;
    *ret_word = word.data ? word.data : "";
    return quote ? -EBADMSG : 1;
}
