/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_SECONDS_H
#define MU_BASE_SECONDS_H

/* Seconds: formats a short duration to a tenth of a second. */

#include "base/text.h"

/* Returns "3 s" or "4.2 s" on 'arena'. 'ms' is not negative. */
static inline const char *
mu_seconds_format(struct mu_arena *arena, int64_t ms)
{
    long long tenths = ms / 100 + (ms % 100 >= 50);

    return tenths % 10 == 0 ? mu_text_make(arena, "%lld s", tenths / 10)
                            : mu_text_make(arena, "%lld.%lld s", tenths / 10, tenths % 10);
}

#endif /* MU_BASE_SECONDS_H */
