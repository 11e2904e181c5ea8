/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the simulator fail for test_soak.py: no run has time to recover. */

#include "cts/sim/sim.h"

void draw_real(uint64_t seed, uint32_t features,
               struct mu_sim_options *options) __asm__("__real_mu_sim_draw_options");
void draw(uint64_t seed, uint32_t features,
          struct mu_sim_options *options) __asm__("__wrap_mu_sim_draw_options");

void
draw(uint64_t seed, uint32_t features, struct mu_sim_options *options)
{
    draw_real(seed, features, options);
    options->heal_us = 0;
    options->bound_us = 0;
}
