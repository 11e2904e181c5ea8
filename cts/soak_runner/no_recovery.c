/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the simulator fail for test_soak.py: every third seed has no time to recover. */

#include "cts/sim/sim.h"

void draw_real(uint64_t seed, struct mu_sim_options *options) __asm__("__real_mu_sim_draw_options");
void draw(uint64_t seed, struct mu_sim_options *options) __asm__("__wrap_mu_sim_draw_options");

void
draw(uint64_t seed, struct mu_sim_options *options)
{
    draw_real(seed, options);
    if (seed % 3 == 0) {
        options->heal_us = 0;
        options->bound_us = 0;
    }
}
