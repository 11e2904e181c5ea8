/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_WAVE_H
#define MU_NODE_WAVE_H

/* Wave: the runs of this node that have only just started.
 *
 * Committing the end of a run costs the cluster more than a very short task does. The end of a
 * run of the wave therefore waits while more ends keep coming, and all are reported in one
 * message. No end waits unless the rest of the wave has a run for every processor. */

#include <stdint.h>

#include "base/arena.h"
#include "base/instant.h"
#include "base/vec.h"

enum {
    MU_WAVE_AGE_MS = 500,  /* An older run has left the wave. */
    MU_WAVE_GAP_MS = 15,   /* Ends wait this long for the next one, */
    MU_WAVE_WAIT_MS = 100, /* and this long in all. */
};

struct mu_wave_run {
    uint64_t number;
    struct mu_instant started;
};

struct mu_wave {
    MU_VEC(struct mu_wave_run) runs; /* Those that are active. */
    struct mu_instant due;           /* Ends that were not reported yet wait until then. */
    struct mu_instant latest;        /* The limit for 'due'. */
};

void mu_wave_add_started_run(struct mu_wave *wave, struct mu_arena *arena, uint64_t number,
                             struct mu_instant now);

/* Removes a run that has ended, and sets 'due'. */
void mu_wave_remove_finished_run(struct mu_wave *wave, uint64_t number, uint32_t processors,
                                 struct mu_instant now);

#endif /* MU_NODE_WAVE_H */
