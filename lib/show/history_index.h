/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_HISTORY_INDEX_H
#define MU_SHOW_HISTORY_INDEX_H

/* History index: answers questions about a resource's history on all nodes.
 *
 * The first question reads all histories once; later ones take constant time. The index borrows
 * from the state, which must not change meanwhile. */

#include "base/index.h"
#include "base/vec.h"
#include "replica/state.h"

struct mu_history_summary {
    int64_t changed_ms; /* Of the newest result that is not of a recurring operation; or 0. */
    bool is_probe;      /* That result is of a probe. */
    bool has_failed;    /* A failure is recorded. */
};

/* Set 'state' and 'arena', and leave the rest zero. */
struct mu_history_index {
    const struct mu_state *state;
    struct mu_arena *arena;
    struct mu_index ids;
    MU_VEC(struct mu_history_summary) summaries;
};

/* 'resource' is a history id. */
struct mu_history_summary mu_history_index_find(struct mu_history_index *index,
                                                const char *resource);

#endif /* MU_SHOW_HISTORY_INDEX_H */
