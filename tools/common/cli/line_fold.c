/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/line_fold.h"

#include <ctype.h>
#include <string.h>

#include "base/index.h"
#include "base/name_ranges.h"
#include "base/text.h"
#include "base/vec.h"
#include "tools/common/cli/output.h"
#include "tools/common/status/status_fold.h"

enum {
    ENTRIES_LISTED_MAX = 4,
    DEPTH_MAX = 8,
    NAME_LISTS_MAX = 2,
    NAMES_LENGTH_MAX = 60,
};

typedef MU_VEC(const char *) text_vec;

struct entry {
    const char *text;
    uint32_t group;
};

/* Similar entries. */
struct group {
    text_vec entries;
    bool is_written;
};

static const char *
line_next(const char *line)
{
    line += strcspn(line, "\n");
    return *line ? line + 1 : line;
}

/* Returns the next word of '*at' without its color, and advances; null at the end. */
static const char *
token_next(struct mu_arena *arena, const char **at)
{
    const char *start = *at + strspn(*at, " \n");
    size_t length = strcspn(start, " \n");
    char *word = mu_arena_strndup(arena, start, length);
    size_t kept = 0;

    *at = start + length;
    for (size_t i = 0; i < length; i++) {
        if (start[i] == MU_OUTPUT_COLOR) {
            i++;
        } else {
            word[kept++] = start[i];
        }
    }
    word[kept] = '\0';
    return length > 0 ? word : NULL;
}

static bool
is_name(const char *word)
{
    return isalpha((unsigned char)word[strspn(word, "(\"")]);
}

/* Returns whether the number before 'rest' makes no difference between entries. */
static bool
is_ignored_number(const char *rest)
{
    static const char *const units[] = {"ms", "more"};

    rest += strspn(rest, " \n");
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        size_t length = strlen(units[i]);

        if (strncmp(rest, units[i], length) == 0 && !isalpha((unsigned char)rest[length])) {
            return true;
        }
    }
    return false;
}

/* Returns a string that similar entries have in common. */
static const char *
similarity_key_make(struct mu_arena *arena, const char *entry)
{
    struct mu_text_buffer key;
    const char *word;

    mu_text_buffer_init(&key, arena);
    while ((word = token_next(arena, &entry))) {
        bool ignores_digits = is_name(word) || is_ignored_number(entry);

        while (*word) {
            size_t digits = ignores_digits ? strspn(word, "0123456789") : 0;

            mu_text_buffer_append(&key, digits > 0 ? "#" : word, 1);
            word += digits > 0 ? digits : 1;
        }
        mu_text_buffer_append(&key, " ", 1);
    }
    return key.data ? key.data : "";
}

static const char *
name_trim(struct mu_arena *arena, const char *word)
{
    const char *start = word + strspn(word, "(\"");
    size_t length = strlen(start);

    while (length > 0 && strchr(",:;)\"", start[length - 1])) {
        length--;
    }
    return mu_arena_strndup(arena, start, length);
}

/* Writes the line that stands for all entries but the first, with the names in which the first
 * lines of the entries differ. */
static void
summary_write(const text_vec *entries, struct mu_text_buffer *text)
{
    struct mu_arena *arena = text->arena;
    const char **rests = mu_arena_copy(arena, entries->items, entries->count * sizeof(*rests));
    const char **names = mu_arena_new(arena, const char *, entries->count);
    const char *end = line_next(rests[0]);
    unsigned lists = 0;

    mu_text_buffer_add(text, "%*s(%zu more like this", (int)strspn(rests[0], " "), "",
                       entries->count - 1);
    while (lists < NAME_LISTS_MAX && rests[0] + 1 < end) {
        bool differs = false;

        for (size_t i = 0; i < entries->count; i++) {
            const char *word = token_next(arena, &rests[i]);

            names[i] = word && is_name(word) ? name_trim(arena, word) : "";
            differs |= strcmp(names[i], names[0]) != 0;
        }
        if (differs) {
            mu_text_buffer_add(
                text, "%s%s", lists++ > 0 ? "; " : ": ",
                mu_name_ranges_format(arena, names + 1, entries->count - 1, NAMES_LENGTH_MAX));
        }
    }
    mu_text_buffer_add(text, ")\n");
}

/* Writes the entries of 'block'; returns whether any was left out. The recursion ends at
 * DEPTH_MAX. NOLINTBEGIN(misc-no-recursion) */
static bool
block_fold(const char *block, unsigned depth, struct mu_text_buffer *text)
{
    struct mu_arena *arena = text->arena;
    MU_VEC(struct entry) entries = {0};
    MU_VEC(struct group) groups = {0};
    struct mu_index keys;
    bool is_folded = false;

    mu_index_init(&keys, arena);
    while (*block) {
        const char *body = line_next(block);
        const char *end = body;
        struct mu_text_buffer one;
        const char *key;
        uint32_t group;

        while (depth < DEPTH_MAX && strspn(end, " ") > strspn(block, " ")) {
            end = line_next(end);
        }
        mu_text_buffer_init(&one, arena);
        mu_text_buffer_append(&one, block, (size_t)(body - block));
        if (end > body) {
            is_folded |=
                block_fold(mu_arena_strndup(arena, body, (size_t)(end - body)), depth + 1, &one);
        }
        key = similarity_key_make(arena, one.data);
        group = *key ? mu_index_find(&keys, key) : MU_INDEX_NONE;
        if (group >= groups.count) {
            group = (uint32_t)groups.count;
            *mu_vec_add(arena, &groups) = (struct group){0};
            (void)mu_index_add(&keys, key, group);
        }
        *mu_vec_add(arena, &groups.items[group].entries) = one.data;
        *mu_vec_add(arena, &entries) = (struct entry){.text = one.data, .group = group};
        block = end;
    }
    for (size_t i = 0; i < entries.count; i++) {
        struct group *group = &groups.items[entries.items[i].group];

        if (!group->is_written) {
            mu_text_buffer_add(text, "%s", entries.items[i].text);
        }
        if (!group->is_written && group->entries.count > ENTRIES_LISTED_MAX) {
            summary_write(&group->entries, text);
            group->is_written = is_folded = true;
        }
    }
    return is_folded;
}
/* NOLINTEND(misc-no-recursion) */

const char *
mu_line_fold(struct mu_arena *arena, const char *text)
{
    struct mu_text_buffer folded;

    mu_text_buffer_init(&folded, arena);
    if (text && block_fold(text, 0, &folded)) {
        mu_text_buffer_add(&folded, "Similar entries are summarized; use -v to list all.\n");
    }
    return folded.data ? folded.data : "";
}

bool
mu_line_fold_is_wanted(const struct mu_tool *tool, const struct mu_status *status)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        count += status->nodes[i].is_remote;
    }
    return !tool->is_full && count > MU_STATUS_FOLD_REMOTE_MAX;
}

void
mu_line_fold_print(struct mu_tool *tool, const struct mu_status *status, const char *text)
{
    mu_output_print(mu_line_fold_is_wanted(tool, status) ? mu_line_fold(&tool->arena, text) : text);
}
