/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/grace.h"

#include "replica/feature.h"
#include "ring/pause.h"

/* Quorum can be lost for so long while Corosync drops a dead node. That failover must not wait. */
static const int64_t TRANSIENT_MS = 3000;

int64_t
mu_grace_daemon_ms(const struct mu_state *state)
{
    return mu_pause_extend_ms(state->pause_ms, MU_STATE_GRACE_MS);
}

/* A remote node is awaited before it becomes unclean, while the members still reconnect to it. */
static bool
is_missing(const struct mu_state_node *node)
{
    if (mu_state_is_voter(node)) {
        return node->state == MU_NODE_STATE_UNCLEAN;
    }
    return node->remote.kind == MU_REMOTE_KIND_REMOTE && node->state == MU_NODE_STATE_LOST_GRACE;
}

int64_t
mu_grace_rejoin_ms(const struct mu_state *state, const struct mu_state_node *node)
{
    const int64_t quorate_ms = state->time_ms - state->quorate_since_ms;

    if (!node || !is_missing(node) || !state->is_quorate || state->is_forced ||
        quorate_ms >= MU_STATE_UNSEEN_GRACE_MS ||
        state->wall_ms - quorate_ms - node->since_ms < TRANSIENT_MS ||
        mu_state_level(state) < MU_FEATURE_PAUSE || mu_state_find_member(state, node->id) ||
        mu_state_find_fence(state, node->id)) {
        return 0;
    }
    return MU_STATE_UNSEEN_GRACE_MS - quorate_ms;
}
