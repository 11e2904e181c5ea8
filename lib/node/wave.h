/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_WAVE_H
#define MU_NODE_WAVE_H

/* Wave: the runs of this node that have only just started.
 *
 * Committing the end of a run costs the cluster more than a very short task does. A run that ends
 * within MU_WAVE_MS of its start therefore waits for the rest of the wave, and all are reported
 * in one message. The end of a longer run, or of the only run, never waits. */

#include <stdint.h>

#include "base/arena.h"
#include "base/instant.h"
#include "base/vec.h"

enum { MU_WAVE_MS = 50 };

struct mu_wave_run {
    uint64_t number;
    struct mu_instant until;
};

struct mu_wave {
    MU_VEC(struct mu_wave_run) runs; /* Those that are active. */
};

void mu_wave_add(struct mu_wave *wave, struct mu_arena *arena, uint64_t number,
                 struct mu_instant now);

/* Removes a run that has ended. Returns when its end must be reported, together with all that
 * wait. */
struct mu_instant mu_wave_end(struct mu_wave *wave, uint64_t number, struct mu_instant now);

#endif /* MU_NODE_WAVE_H */
