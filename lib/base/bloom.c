/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/bloom.h"

#include <limits.h>
#include <string.h>

#include "base/digest.h"

enum { HASHES_COUNT = 8 };

/* Returns the position of one of the bits of a name in a filter of 'size' bytes. */
static size_t
locate_bit(struct mu_digest digest, size_t size, unsigned hash)
{
    /* Without the mixing, two names that agree in two positions would agree in all. */
    uint64_t value = digest.low + hash * digest.high;

    value = (value ^ (value >> 32)) * UINT64_C(0x9e3779b97f4a7c15);
    return (size_t)((value >> 32) % (size * CHAR_BIT));
}

void
mu_bloom_add(unsigned char *bits, size_t size, const char *name)
{
    const struct mu_digest digest = mu_digest_of(name, strlen(name));

    for (unsigned hash = 0; hash < HASHES_COUNT; hash++) {
        const size_t at = locate_bit(digest, size, hash);

        bits[at / CHAR_BIT] |= (unsigned char)(1U << (at % CHAR_BIT));
    }
}

bool
mu_bloom_has(struct mu_span bits, const char *name)
{
    const struct mu_digest digest = mu_digest_of(name, strlen(name));

    for (unsigned hash = 0; hash < HASHES_COUNT; hash++) {
        const size_t at = locate_bit(digest, bits.size, hash);

        if ((bits.data[at / CHAR_BIT] & (1U << (at % CHAR_BIT))) == 0) {
            return false;
        }
    }
    return true;
}
