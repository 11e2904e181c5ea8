/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/overlap.h"

#include <string.h>

enum { BLOCK_SIZE = 256 }; /* Compared at once. */

static size_t
min_span_size(struct mu_span a, struct mu_span b)
{
    return a.size < b.size ? a.size : b.size;
}

size_t
mu_overlap_common_prefix_size(struct mu_span a, struct mu_span b)
{
    size_t size = min_span_size(a, b);
    size_t at = 0;

    while (size - at >= BLOCK_SIZE && memcmp(a.data + at, b.data + at, BLOCK_SIZE) == 0) {
        at += BLOCK_SIZE;
    }
    while (at < size && a.data[at] == b.data[at]) {
        at++;
    }
    return at;
}

size_t
mu_overlap_common_suffix_size(struct mu_span a, struct mu_span b, size_t size_max)
{
    size_t shorter = min_span_size(a, b);
    size_t size = size_max < shorter ? size_max : shorter;
    size_t at = 0;

    while (size - at >= BLOCK_SIZE &&
           memcmp(a.data + (a.size - at - BLOCK_SIZE), b.data + (b.size - at - BLOCK_SIZE),
                  BLOCK_SIZE) == 0) {
        at += BLOCK_SIZE;
    }
    while (at < size && a.data[a.size - at - 1] == b.data[b.size - at - 1]) {
        at++;
    }
    return at;
}
