/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "adopt/review.h"

#include "base/array.h"
#include "base/text.h"

static void
line_add(struct mu_arena *arena, mu_review_lines *lines, const char *line)
{
    if (!MU_ANY(other, lines->items, lines->count, mu_text_equal(*other, line))) {
        *mu_vec_add(arena, lines) = line;
    }
}

void
mu_review_add_step(struct mu_review *review, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    line_add(review->arena, &review->steps, mu_text_vmake(review->arena, format, args));
    va_end(args);
}

void
mu_review_warn(struct mu_review *review, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    line_add(review->arena, &review->warnings, mu_text_vmake(review->arena, format, args));
    va_end(args);
}
