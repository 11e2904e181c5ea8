/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_SCAN_H
#define MU_BASE_SCAN_H

/* Scan: the smallest steps of parsing ASCII text, without regard to the locale. */

#include <stdbool.h>
#include <string.h>

static inline bool
mu_scan_is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static inline char
mu_scan_to_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

static inline bool
mu_scan_has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Advances '*at' past 'prefix', if that comes next. */
static inline bool
mu_scan_skip_prefix(const char **at, const char *prefix)
{
    bool is_next = mu_scan_has_prefix(*at, prefix);

    *at += is_next ? strlen(prefix) : 0;
    return is_next;
}

/* Reads exactly 'count' digits, at most 9, and advances '*at'. A failure changes nothing. */
static inline bool
mu_scan_digits(const char **at, size_t count, int *ret_value)
{
    int value = 0;

    for (size_t i = 0; i < count; i++) {
        if (!mu_scan_is_digit((*at)[i])) {
            return false;
        }
        value = value * 10 + ((*at)[i] - '0');
    }
    *at += count;
    *ret_value = value;
    return true;
}

#endif /* MU_BASE_SCAN_H */
