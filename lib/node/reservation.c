/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/reservation.h"

#include "base/array.h"
#include "replica/feature.h"

static bool
contains(const struct mu_reservation *reservation, uint64_t epoch, uint32_t node_id)
{
    return reservation->epoch == epoch &&
           MU_ANY(id, reservation->ids, reservation->count, *id == node_id);
}

void
mu_reservation_add(struct mu_reservation *reservation, uint64_t epoch, uint32_t node_id)
{
    if (reservation->epoch != epoch) {
        *reservation = (struct mu_reservation){.epoch = epoch};
    }
    if (!contains(reservation, epoch, node_id) && reservation->count < MU_MEMBERS_COUNT_MAX) {
        reservation->ids[reservation->count++] = node_id;
    }
}

/* The epoch after a complete one is the lowest that another majority can choose. In a tie, the
 * higher index wins, which is right if this state has only committed changes. So an ordinary
 * failover needs no second write. */
static bool
is_tie_harmless(const struct mu_state *state)
{
    return state->epoch <= mu_state_epoch_after(state->complete_epoch) &&
           (!state->proposal.is_present || state->proposal.is_refused);
}

bool
mu_reservation_is_pending(const struct mu_reservation *reservation, const struct mu_state *state)
{
    uint32_t count = 0;

    /* Without a majority, no later membership has to include one of these disks. */
    if (state->is_complete || state->is_forced || state->members_count < mu_state_majority(state) ||
        mu_state_level(state) < MU_FEATURE_RESERVATION || is_tie_harmless(state)) {
        return false;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        count += state->members[i].has_promised ||
                 contains(reservation, state->epoch, state->members[i].node_id);
    }
    return count < mu_state_majority(state);
}
