/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_VALUE_H
#define MU_BASE_VALUE_H

/* Value: reads an optional setting. Each function returns 'fallback' if 'text' is null or invalid;
 * text.h has the syntax, and the parsers that report an error. */

#include "base/text.h"

static inline bool
mu_value_bool(const char *text, bool fallback)
{
    bool value;

    return text && mu_text_parse_bool(text, &value) == 0 ? value : fallback;
}

static inline int64_t
mu_value_number(const char *text, int64_t fallback)
{
    int64_t value;

    return text && mu_text_parse_int64(text, &value) == 0 ? value : fallback;
}

static inline int64_t
mu_value_duration_ms(const char *text, int64_t fallback)
{
    int64_t value;

    return text && mu_text_parse_duration(text, &value) == 0 ? value : fallback;
}

static inline int32_t
mu_value_score(const char *text, int32_t fallback)
{
    int32_t value;

    return text && mu_text_parse_score(text, &value) == 0 ? value : fallback;
}

#endif /* MU_BASE_VALUE_H */
