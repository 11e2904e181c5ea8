/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_OVERLAP_H
#define MU_BASE_OVERLAP_H

/* Overlap: finds the common prefix and suffix of two byte strings. */

#include <stddef.h>

#include "base/span.h"

/* Returns how many bytes are the same at the beginning of both. */
size_t mu_overlap_common_prefix_size(struct mu_span a, struct mu_span b);

/* The same at the end of both, at most 'size_max'. */
size_t mu_overlap_common_suffix_size(struct mu_span a, struct mu_span b, size_t size_max);

#endif /* MU_BASE_OVERLAP_H */
