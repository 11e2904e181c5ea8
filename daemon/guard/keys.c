/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/keys.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/encoding.h"
#include "base/text.h"
#include "daemon/guard/file.h"
#include "daemon/guard/logger.h"

enum { DIGITS = 32, ARENA_SIZE_MAX = 64 << 20, KEY_FILE_SIZE_MAX = 4096 };

static bool
key_parse(struct mu_arena *arena, struct mu_span bytes, struct mu_digest *ret_key)
{
    static const char digits[] = "0123456789abcdef";
    uint64_t halves[2] = {0};
    unsigned count = 0;

    if (bytes.size > KEY_FILE_SIZE_MAX || mu_encoding_decode(arena, bytes, &bytes, NULL) < 0) {
        return false;
    }
    for (size_t i = 0; i < bytes.size; i++) {
        int character = bytes.data[i];
        const char *digit =
            memchr(digits, character >= 'A' && character <= 'F' ? character + 'a' - 'A' : character,
                   sizeof(digits) - 1);

        if (digit && count < DIGITS) {
            halves[count / 16] = halves[count / 16] << 4 | (uint64_t)(digit - digits);
            count++;
        } else if (character == '\0' || !strchr(" \t\r\n", character)) {
            return false;
        }
    }
    *ret_key = (struct mu_digest){halves[0], halves[1]};
    return count == DIGITS;
}

/* Returns null, or cause and remedy. */
static const char *
key_add(struct mu_guardd_keys *keys, struct mu_guardd_file *file, const char *name,
        struct mu_arena *arena)
{
    size_t length = strlen(name);
    int error;

    if (length < strlen(".key") || strcmp(name + length - strlen(".key"), ".key") != 0) {
        return "its name does not end in \".key\"";
    }
    if (keys->count == MU_GUARDD_KEYS_MAX) {
        return "there are too many keys; start another witness with --port";
    }
    error = mu_guardd_file_read(file);
    if (error) {
        return error == -EACCES ? "permission denied; give it the group muster-witness and mode 640"
                                : strerror(-error);
    }
    if (!key_parse(arena, file->content, &keys->items[keys->count].key)) {
        return "expected 32 hexadecimal digits, as \"muster fence witness-key\" prints them";
    }
    (void)mu_text_format(keys->items[keys->count++].name, MU_GUARDD_KEY_NAME_SIZE, "%s", name);
    return NULL;
}

static int
is_not_dotfile(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static void
problems_log(struct mu_guardd_keys *keys, const struct mu_text_buffer *problems)
{
    uint64_t id = problems->length > 0 ? mu_digest_of(problems->data, problems->length).low : 0;

    for (size_t at = 0; id != keys->problems_id && at < problems->length;) {
        size_t length = strcspn(problems->data + at, "\n");

        mu_guardd_log(MU_TRACE_WARNING, "%.*s", (int)length, problems->data + at);
        at += length + 1;
    }
    keys->problems_id = id;
}

void
mu_guardd_keys_read(struct mu_guardd_keys *keys, const char *directory)
{
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, is_not_dotfile, alphasort);
    int error = count < 0 && errno != ENOENT ? errno : 0;
    struct mu_text_buffer problems;
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_text_buffer_init(&problems, &arena);
    keys->count = error ? keys->count : 0;
    for (int i = 0; i < count; i++) {
        struct mu_guardd_file file;
        const char *cause;

        mu_guardd_file_init(&file, directory, entries[i]->d_name);
        cause = key_add(keys, &file, entries[i]->d_name, &arena);
        if (cause) {
            mu_text_buffer_add(&problems, "ignoring key file \"%s\": %s\n", file.path, cause);
        }
        mu_arena_done(&file.arena);
        free(entries[i]);
    }
    free(entries);
    if (error) {
        mu_text_buffer_add(&problems, "cannot read the keys in \"%s\": %s\n", directory,
                           strerror(error));
    } else if (keys->count == 0) {
        mu_text_buffer_add(&problems,
                           "this witness has no key and serves no cluster; store the output of "
                           "\"muster fence witness-key\" as \"%s/NAME.key\"\n",
                           directory);
    }
    problems_log(keys, &problems);
    mu_arena_done(&arena);
}
