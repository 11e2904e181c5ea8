/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/shell_words.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"

#define SPACES " \t\r\n"
#define NAME "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

int
mu_shell_words_next(struct mu_arena *arena, const char **at, char **ret_word)
{
    const char *text = *at + strspn(*at, SPACES);
    struct mu_text_buffer word;
    char quote = '\0';

    if (!*text) {
        return 0;
    }
    mu_text_buffer_init(&word, arena);
    for (; *text && (quote || !strchr(SPACES, *text)); text++) {
        if (quote ? *text == quote : *text == '\'' || *text == '"') {
            quote = (char)(quote ? '\0' : *text);
            continue;
        }
        if (*text == '\\' && text[1] && (!quote || (quote == '"' && strchr("\"\\$`", text[1])))) {
            text++;
        }
        mu_text_buffer_append(&word, text, 1);
    }
    *at = text;
    *ret_word = word.data ? word.data : mu_arena_strdup(arena, "");
    return quote ? -EBADMSG : 1;
}

const char *
mu_shell_words_quote(struct mu_arena *arena, const char *text)
{
    struct mu_text_buffer quoted;

    if (text[0] && !text[strspn(text, NAME "@%+=:,./-")]) {
        return text;
    }
    mu_text_buffer_init(&quoted, arena);
    mu_text_buffer_add(&quoted, "'");
    for (; *text; text++) {
        if (*text == '\'') {
            mu_text_buffer_add(&quoted, "'\\''");
        } else {
            mu_text_buffer_append(&quoted, text, 1);
        }
    }
    mu_text_buffer_add(&quoted, "'");
    return quoted.data;
}

size_t
mu_shell_words_variable_length(const char *text)
{
    return text[0] >= '0' && text[0] <= '9' ? 0 : strspn(text, NAME);
}
