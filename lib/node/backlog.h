/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_BACKLOG_H
#define MU_NODE_BACKLOG_H

/* Backlog: the batches of job entries that were committed before this node stored them.
 *
 * A majority commits without the slowest disk. With its backlog, that node catches up by
 * storing the batches that it missed instead of the whole job table.
 *
 * Always true: the batches were proposed in one view and epoch, in which a proposal is never
 * replaced, and their indexes have no gap. All but the last are committed. */

#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/span.h"
#include "base/vec.h"
#include "replica/state.h"

enum { MU_BACKLOG_SIZE_MAX = 4 << 20 };

struct mu_backlog {
    struct mu_arena arena;
    uint64_t epoch;
    uint64_t view;
    uint64_t first;   /* The index of the first batch. */
    uint64_t request; /* Identifies the proposal of the last batch. */
    MU_VEC(struct mu_span) batches;
};

/* Consecutive batches, oldest first. */
struct mu_backlog_batches {
    struct mu_span *items;
    uint32_t count;
};

/* Records the open proposal of 'state'; to be called after every event. The disk has
 * everything up to 'stored_index'. */
void mu_backlog_record_proposal(struct mu_backlog *backlog, const struct mu_state *state,
                                uint64_t stored_index);

/* Returns all batches that were committed after 'stored_index', or none if one is missing.
 * They are valid until the backlog changes. */
struct mu_backlog_batches mu_backlog_batches_after(const struct mu_backlog *backlog,
                                                   const struct mu_state *state,
                                                   uint64_t stored_index);

void mu_backlog_clear(struct mu_backlog *backlog);

#endif /* MU_NODE_BACKLOG_H */
