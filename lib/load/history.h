/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_HISTORY_H
#define MU_LOAD_HISTORY_H

/* History: what each resource has used on this node in the last seven days.
 *
 * It keeps for each day how long each amount was used, which is all that a percentile needs.
 * Amounts are rounded up, by at most 1/16.
 *
 * Invariant: its size depends on how much the usage varies, not on how often it is sampled. */

#include "base/attr.h"
#include "base/index.h"
#include "base/span.h"
#include "base/vec.h"
#include "load/load.h"

struct mu_load_history_row;

struct mu_load_history {
    struct mu_arena *arena;
    struct mu_index index;
    MU_VEC(struct mu_load_history_row) rows;
};

void mu_load_history_init(struct mu_load_history *history, struct mu_arena *arena);

/* Records the present usage of 'resource' for the 'elapsed_ms' before 'wall_ms', unless it is
 * unknown. Then sets the percentiles and observed_ms of 'resource'. */
void mu_load_history_add_usage(struct mu_load_history *history, struct mu_load_resource *resource,
                               int64_t elapsed_ms, int64_t wall_ms);

/* Leaves out what is too old at 'wall_ms'. */
struct mu_span mu_load_history_encode(const struct mu_load_history *history, int64_t wall_ms,
                                      struct mu_arena *arena);

/* Fills an empty history. Returns false, and leaves it empty, if 'bytes' are damaged. */
MU_NODISCARD bool mu_load_history_decode(struct mu_load_history *history, struct mu_span bytes);

#endif /* MU_LOAD_HISTORY_H */
