/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_UNION_FIND_H
#define MU_BASE_UNION_FIND_H

/* Union-find: partitions the numbers below a count into disjoint sets.
 *
 * Invariant: 'links' leads from each number to the representative of its set. */

#include <stdint.h>

#include "base/arena.h"

/* Returns the links of 'count' sets with one number each. */
static inline uint32_t *
mu_union_find_new(struct mu_arena *arena, uint32_t count)
{
    uint32_t *links = mu_arena_new(arena, uint32_t, count + 1);

    for (uint32_t i = 0; i < count; i++) {
        links[i] = i;
    }
    return links;
}

static inline uint32_t
mu_union_find_get(uint32_t *links, uint32_t number)
{
    while (links[number] != number) {
        links[number] = links[links[number]];
        number = links[number];
    }
    return number;
}

/* The representative of 'b' becomes that of both sets. */
static inline void
mu_union_find_join(uint32_t *links, uint32_t a, uint32_t b)
{
    const uint32_t representative = mu_union_find_get(links, b);

    links[mu_union_find_get(links, a)] = representative;
}

#endif /* MU_BASE_UNION_FIND_H */
