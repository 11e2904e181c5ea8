/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/node_set.h"

/* Returns the bits of the word 'word' whose positions are below 'position'. */
static uint64_t
mask_below(uint32_t word, uint32_t position)
{
    if (word != position / 64) {
        return word < position / 64 ? UINT64_MAX : 0;
    }
    return (UINT64_C(1) << position % 64) - 1;
}

struct mu_node_set
mu_node_set_permute(const struct mu_node_set *set, const uint32_t *map, uint32_t count)
{
    /* Most sets contain almost all nodes, so iterating over the complement is faster. */
    const bool is_inverted = mu_node_set_count(set) > count / 2;
    struct mu_node_set mapped = {0};
    struct mu_node_set all;
    struct mu_node_set from;

    for (uint32_t i = 0; i < MU_NODE_SET_WORDS; i++) {
        all.words[i] = mask_below(i, count);
    }
    from = is_inverted ? mu_node_set_subtract(&all, set) : *set;
    MU_NODE_SET_FOREACH(position, &from) {
        mu_node_set_add(&mapped, map[position]);
    }
    return is_inverted ? mu_node_set_subtract(&all, &mapped) : mapped;
}

void
mu_node_set_insert_position(struct mu_node_set *set, uint32_t position)
{
    uint64_t carry = 0;

    for (uint32_t i = position / 64; i < MU_NODE_SET_WORDS; i++) {
        const uint64_t kept = set->words[i] & mask_below(i, position);
        const uint64_t moved = set->words[i] & ~kept;

        set->words[i] = kept | moved << 1 | carry;
        carry = moved >> 63;
    }
}

void
mu_node_set_delete_position(struct mu_node_set *set, uint32_t position)
{
    mu_node_set_remove(set, position);
    for (uint32_t i = position / 64; i < MU_NODE_SET_WORDS; i++) {
        const uint64_t kept = set->words[i] & mask_below(i, position);
        const uint64_t carry = i + 1 < MU_NODE_SET_WORDS ? set->words[i + 1] << 63 : 0;

        set->words[i] = kept | (set->words[i] & ~kept) >> 1 | carry;
    }
}
