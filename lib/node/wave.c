/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/wave.h"

void
mu_wave_add(struct mu_wave *wave, struct mu_arena *arena, uint64_t number, struct mu_instant now)
{
    *mu_vec_add(arena, &wave->runs) =
        (struct mu_wave_run){.number = number, .until = mu_instant_after(now, MU_WAVE_MS)};
}

struct mu_instant
mu_wave_end(struct mu_wave *wave, uint64_t number, struct mu_instant now)
{
    struct mu_instant due = now;
    size_t kept = 0;

    for (size_t i = 0; i < wave->runs.count; i++) {
        struct mu_wave_run run = wave->runs.items[i];

        if (mu_instant_is_due(run.until, now)) {
            continue;
        }
        if (run.number == number) {
            due = run.until;
        } else {
            wave->runs.items[kept++] = run;
        }
    }
    wave->runs.count = kept;
    return kept > 0 ? due : now;
}
