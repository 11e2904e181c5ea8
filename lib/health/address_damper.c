/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "health/address_damper.h"

enum {
    STANDBY_UNANSWERED_MAX = 4,
    HOLDER_UNANSWERED_MAX = 6,
    HOLDER_RETURN_MS = 500,
    STANDBY_RETURN_MS = 1500,
    FIRST_HOLD_MS = 5000,
    HOLDER_LEAD_MS = 2000, /* By which the holder's hold-down is shorter. */
    FLAPPING_LOSSES = 3,
    LOSSES_MAX = 6,     /* A hold-down of 160 s. */
    STABLE_MS = 300000, /* A link that is up for so long has its losses cleared. */
};

static void
loss_record(struct mu_address_damper *damper, enum mu_address_link_state state,
            struct mu_instant now)
{
    if (!mu_address_link_is_lost(damper->state)) {
        if (now.ms - damper->up_since.ms >= STABLE_MS) {
            damper->losses = 0;
        }
        damper->losses += damper->losses < LOSSES_MAX;
    }
    damper->is_up = false;
    damper->state = state;
}

struct mu_instant
mu_address_damper_update(struct mu_address_damper *damper, struct mu_address_sample sample,
                         struct mu_instant now)
{
    struct mu_instant due;

    if (!mu_address_link_is_lost(sample.state) &&
        sample.unanswered > (sample.is_holder ? HOLDER_UNANSWERED_MAX : STANDBY_UNANSWERED_MAX)) {
        sample.state = MU_ADDRESS_LINK_NO_GATEWAY;
    }
    if (mu_address_link_is_lost(sample.state)) {
        loss_record(damper, sample.state, now);
        return MU_INSTANT_NEVER;
    }
    if (damper->losses == 0) {
        damper->state = sample.state;
        return MU_INSTANT_NEVER;
    }
    if (sample.state == MU_ADDRESS_LINK_CHECKING) {
        return MU_INSTANT_NEVER;
    }
    if (!damper->is_up) {
        damper->is_up = true;
        damper->up_since = now;
    }
    due =
        mu_instant_after(damper->up_since, sample.is_holder ? HOLDER_RETURN_MS : STANDBY_RETURN_MS);
    /* A start no longer fails once the interface exists. */
    if (mu_address_link_is_lost(damper->state) && damper->state != MU_ADDRESS_LINK_NO_INTERFACE &&
        !mu_instant_is_due(due, now)) {
        return due;
    }
    due = mu_instant_after(damper->up_since, ((int64_t)FIRST_HOLD_MS << (damper->losses - 1)) -
                                                 (sample.is_holder ? HOLDER_LEAD_MS : 0));
    if (mu_instant_is_due(due, now)) {
        damper->state = MU_ADDRESS_LINK_UP;
        return MU_INSTANT_NEVER;
    }
    damper->state =
        damper->losses >= FLAPPING_LOSSES ? MU_ADDRESS_LINK_FLAPPING : MU_ADDRESS_LINK_HELD;
    return due;
}
