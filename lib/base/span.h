/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_SPAN_H
#define MU_BASE_SPAN_H

/* Span: a borrowed view of bytes. It owns nothing and says nothing about how
 * long the bytes live; the function that takes or returns one does. */

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

struct mu_span {
    const unsigned char *data; /* May be null when 'size' is 0. */
    size_t size;               /* In bytes. */
};

/* Tells whether 'a' and 'b' hold the same bytes. */
static inline bool
mu_span_is_equal(struct mu_span a, struct mu_span b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

#endif /* MU_BASE_SPAN_H */
