/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/wave.h"

#include <stdbool.h>

void
mu_wave_add_started_run(struct mu_wave *wave, struct mu_arena *arena, uint64_t number,
                        struct mu_instant now)
{
    *mu_vec_add(arena, &wave->runs) = (struct mu_wave_run){.number = number, .started = now};
}

void
mu_wave_remove_finished_run(struct mu_wave *wave, uint64_t number, uint32_t processors,
                            struct mu_instant now)
{
    bool is_of_wave = false;
    size_t kept = 0;

    for (size_t i = 0; i < wave->runs.count; i++) {
        struct mu_wave_run run = wave->runs.items[i];

        if (now.ms - run.started.ms >= MU_WAVE_AGE_MS) {
            continue;
        }
        if (run.number == number) {
            is_of_wave = true;
        } else {
            wave->runs.items[kept++] = run;
        }
    }
    wave->runs.count = kept;
    if (mu_instant_is_due(wave->due, now)) {
        wave->latest = mu_instant_after(now, MU_WAVE_WAIT_MS);
    }
    wave->due = is_of_wave && kept >= processors
                    ? mu_instant_min(mu_instant_after(now, MU_WAVE_GAP_MS), wave->latest)
                    : now;
}
