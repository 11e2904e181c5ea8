/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/placeholder.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

enum placeholder { NUMBER, WHOLE, BASE, DIRECTORY, STEM, BASE_STEM, NONE };

static const char *const names[NONE] = {"{#}", "{}", "{/}", "{//}", "{.}", "{/.}"};

static enum placeholder
placeholder_at(const char *text)
{
    enum placeholder found = *text == '{' ? NUMBER : NONE;

    while (found < NONE && strncmp(text, names[found], strlen(names[found])) != 0) {
        found++;
    }
    return found;
}

bool
mu_placeholder_uses_input(const char *word)
{
    for (; *word; word++) {
        if (placeholder_at(word) != NONE && placeholder_at(word) != NUMBER) {
            return true;
        }
    }
    return false;
}

/* As dirname(1). */
static void
directory_append(struct mu_text_buffer *text, const char *path)
{
    size_t size = strlen(path);

    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    while (size > 0 && path[size - 1] != '/') {
        size--;
    }
    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    mu_text_buffer_append(text, size > 0 ? path : ".", size > 0 ? size : 1);
}

static void
input_append(struct mu_text_buffer *text, const char *input, enum placeholder placeholder)
{
    const char *slash = strrchr(input, '/');
    const char *base = slash ? slash + 1 : input;
    const char *dot = placeholder == STEM || placeholder == BASE_STEM ? strrchr(base, '.') : NULL;
    const char *start = placeholder == BASE || placeholder == BASE_STEM ? base : input;

    if (placeholder != DIRECTORY) {
        mu_text_buffer_append(text, start, dot ? (size_t)(dot - start) : strlen(start));
    } else {
        directory_append(text, input);
    }
}

static const char *
word_expand(const char *word, const struct mu_placeholder_values *values, struct mu_arena *arena)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    while (*word) {
        const enum placeholder found = placeholder_at(word);

        if (found == NONE || (found != NUMBER && !values->input)) {
            mu_text_buffer_append(&text, word++, 1);
            continue;
        }
        if (found == NUMBER) {
            mu_text_buffer_add(&text, "%" PRIu64, values->number);
        } else {
            input_append(&text, values->input, found);
        }
        word += strlen(names[found]);
    }
    return text.data ? text.data : "";
}

const char *const *
mu_placeholder_expand_command(const char *const *words, const struct mu_placeholder_values *values,
                              struct mu_arena *arena)
{
    bool is_input_used = false;
    const char **command;
    size_t count = 0;

    while (words[count]) {
        is_input_used |= mu_placeholder_uses_input(words[count++]);
    }
    command = mu_arena_new(arena, const char *, count + 2);
    for (size_t i = 0; i < count; i++) {
        command[i] = strchr(words[i], '{') ? word_expand(words[i], values, arena) : words[i];
    }
    command[count] = is_input_used ? NULL : values->input;
    return command;
}
