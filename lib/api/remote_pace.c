/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/remote_pace.h"

bool
mu_remote_pace_admit(struct mu_remote_pace *pace, const struct mu_state *state,
                     struct mu_instant now)
{
    if (!state->is_plan_dropped || state->plan_number != pace->plan_number) {
        pace->plan_number = state->plan_number;
        pace->count = 0;
    }
    if (pace->count >= MU_REMOTE_PACE_BURST && now.ms - pace->last.ms < MU_REMOTE_PACE_WAIT_MS) {
        return false;
    }
    pace->count++;
    pace->last = now;
    return true;
}
