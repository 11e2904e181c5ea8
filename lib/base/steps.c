/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/steps.h"

#include "base/text.h"

const char *
mu_steps_split_next(struct mu_arena *arena, const char **rest)
{
    const char *text = *rest;
    bool is_quoted = false;
    unsigned depth = 0; /* Of parentheses. */

    for (const char *at = text; *at; at++) {
        is_quoted = is_quoted != (*at == '"');
        depth += !is_quoted && *at == '(';
        depth -= !is_quoted && *at == ')' && depth > 0;
        if (!is_quoted && depth == 0 && at[0] == ';' && at[1] == ' ') {
            *rest = at + 2;
            return mu_text_make(arena, "%.*s", (int)(at - text), text);
        }
    }
    *rest = NULL;
    return text;
}
