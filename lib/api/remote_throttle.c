/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/remote_throttle.h"

bool
mu_remote_throttle_admit_change(struct mu_remote_throttle *throttle, const struct mu_state *state,
                                struct mu_instant now)
{
    if (!state->is_plan_dropped || state->plan_number != throttle->plan_number) {
        throttle->plan_number = state->plan_number;
        throttle->count = 0;
    }
    if (throttle->count >= MU_REMOTE_THROTTLE_BURST &&
        now.ms - throttle->last.ms < MU_REMOTE_THROTTLE_WAIT_MS) {
        return false;
    }
    throttle->count++;
    throttle->last = now;
    return true;
}
