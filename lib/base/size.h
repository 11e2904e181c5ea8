/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_SIZE_H
#define MU_BASE_SIZE_H

/* Size: limits for memory, and the parser of an agent's parameter of the type "size". */

#include <string.h>

#include "base/array.h"
#include "base/text.h"

/* A limit for memory; 2 GiB where size_t has 32 bits. */
#define MU_SIZE_GIB(count) ((size_t)(SIZE_MAX > UINT32_MAX ? (count) : 2) << 30)

#define MU_SIZE_EXPECTED "a size with kB, MB, GB or TB"

enum { MU_SIZE_NUMBER_LIMIT = 1 << 23 }; /* Any smaller number of TB fits in 63 bits. */

/* Returns the bytes, or 0 if 'text' is invalid. */
static inline uint64_t
mu_size_parse(const char *text)
{
    static const char *const units[] = {"kB", "MB", "GB", "TB"};
    const char *unit = text + strspn(text, "0123456789");
    const size_t at = MU_FIND_INDEX(one, units, MU_COUNT(units), MU_COUNT(units),
                                    mu_text_casecmp(*one, unit) == 0);
    uint64_t number = 0;

    for (; text < unit && number < MU_SIZE_NUMBER_LIMIT; text++) {
        number = 10 * number + (uint64_t)(*text - '0');
    }
    return at < MU_COUNT(units) && number < MU_SIZE_NUMBER_LIMIT ? number << (10 * (at + 1)) : 0;
}

#endif /* MU_BASE_SIZE_H */
