/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_BLOOM_H
#define MU_BASE_BLOOM_H

/* Bloom filter: a set of names in a fixed number of bytes.
 *
 * Invariant: it matches every name that was added, and can match others. Filters are stored, so the
 * bits of a name never change. */

#include <stdbool.h>

#include "base/span.h"

/* With so many bytes for each name, a filter matches about one other name in ten million. */
enum { MU_BLOOM_NAME_SIZE = 8 };

/* The size of a filter must not be 0. */
void mu_bloom_add(unsigned char *bits, size_t size, const char *name);
bool mu_bloom_has(struct mu_span bits, const char *name);

#endif /* MU_BASE_BLOOM_H */
