/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_NODE_SET_H
#define MU_BASE_NODE_SET_H

/* Node set: a bitmap of positions in an array of nodes. A zeroed set is empty. */

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

enum {
    MU_NODE_SET_WORDS = (MU_NODES_COUNT_MAX + 63) / 64,
    MU_NODE_SET_END = MU_NODE_SET_WORDS * 64, /* No position is this high. */
};

struct mu_node_set {
    uint64_t words[MU_NODE_SET_WORDS];
};

static inline bool
mu_node_set_has(const struct mu_node_set *set, uint32_t position)
{
    return position < MU_NODE_SET_END && (set->words[position / 64] >> position % 64 & 1) != 0;
}

static inline void
mu_node_set_add(struct mu_node_set *set, uint32_t position)
{
    set->words[position / 64] |= UINT64_C(1) << position % 64;
}

static inline void
mu_node_set_add_all(struct mu_node_set *set, const struct mu_node_set *other)
{
    for (uint32_t i = 0; i < MU_NODE_SET_WORDS; i++) {
        set->words[i] |= other->words[i];
    }
}

static inline void
mu_node_set_remove(struct mu_node_set *set, uint32_t position)
{
    set->words[position / 64] &= ~(UINT64_C(1) << position % 64);
}

/* Returns the lowest position of the set that is at least 'from', or MU_NODE_SET_END. */
static inline uint32_t
mu_node_set_find_next(const struct mu_node_set *set, uint32_t from)
{
    for (; from < MU_NODE_SET_END; from += 64 - from % 64) {
        const uint64_t rest = set->words[from / 64] >> from % 64;

        if (rest != 0) {
            return from + (uint32_t)__builtin_ctzll(rest);
        }
    }
    return MU_NODE_SET_END;
}

#define MU_NODE_SET_FOREACH(position, set) \
    for (uint32_t position = mu_node_set_find_next((set), 0); (position) < MU_NODE_SET_END; \
         (position) = mu_node_set_find_next((set), (position) + 1))

static inline bool
mu_node_set_is_empty(const struct mu_node_set *set)
{
    return mu_node_set_find_next(set, 0) == MU_NODE_SET_END;
}

static inline uint32_t
mu_node_set_count(const struct mu_node_set *set)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < MU_NODE_SET_WORDS; i++) {
        count += (uint32_t)__builtin_popcountll(set->words[i]);
    }
    return count;
}

/* Returns the positions of 'set' that 'other' lacks. */
static inline struct mu_node_set
mu_node_set_subtract(const struct mu_node_set *set, const struct mu_node_set *other)
{
    struct mu_node_set rest = {0};

    for (uint32_t i = 0; i < MU_NODE_SET_WORDS; i++) {
        rest.words[i] = set->words[i] & ~other->words[i];
    }
    return rest;
}

/* Returns 'set' with each position P replaced by map[P]; 'map' permutes the 'count' positions. */
struct mu_node_set mu_node_set_permute(const struct mu_node_set *set, const uint32_t *map,
                                       uint32_t count);

/* Follow the insertion or deletion of a node in the array. A new node is not in the set. */
void mu_node_set_insert_position(struct mu_node_set *set, uint32_t position);
void mu_node_set_delete_position(struct mu_node_set *set, uint32_t position);

#endif /* MU_BASE_NODE_SET_H */
