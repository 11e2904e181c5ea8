/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/doubt.h"

#include "base/array.h"
#include "replica/fence.h"

static const char CAUSE[] = "it might have been in a membership that this node has missed";

bool
mu_doubt_is_recorded_down(const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_DOWN || node->is_doubted;
}

bool
mu_doubt_is_exempt(const struct mu_state_node *node, bool was_cut_off)
{
    return node->is_newly_down && (node->is_confirmed_off || !was_cut_off);
}

/* The node counts as at a cold start: nothing is known of it, not even its boot ID. */
static void
doubt_confirm(struct mu_apply *apply, struct mu_state_node *node)
{
    node->boot_id = "";
    node->incarnation = 0;
    node->was_fenced = node->is_confirmed_off = node->is_doubted = false;
    if (node->state == MU_NODE_STATE_DOWN) {
        mu_apply_node_state(apply, node, MU_NODE_STATE_UNKNOWN, CAUSE);
    }
}

static void
doubt_withdraw(struct mu_apply *apply, struct mu_state_node *node)
{
    static const char cause[] = "a majority of the nodes has no record of its return";

    mu_fence_end(apply, node->id, false, cause);
    mu_apply_node_state(apply, node, MU_NODE_STATE_DOWN, cause);
    node->is_newly_down = node->is_doubted = false;
}

/* If all absent voters have left in order, a ring without daemons is only a planned stop. */
static bool
is_quorum_silent(const struct mu_state *state, const struct mu_body_view *view)
{
    return !view->is_cold && view->is_quorate && view->ring_nodes_count > view->members_count &&
           view->members_count < mu_state_majority(state) &&
           MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_is_voter(node) && !mu_doubt_is_recorded_down(node) &&
                      !mu_apply_is_in_view(view, node->id));
}

void
mu_doubt_on_view(struct mu_apply *apply, const struct mu_body_view *view, bool was_quorate)
{
    struct mu_state *state = apply->state;
    const bool is_supported = MU_ALL(member, view->members, view->members_count,
                                     member->feature_level >= MU_FEATURE_SILENT_QUORUM);
    const bool was_cut_off = is_supported && (!was_quorate || view->was_away);
    const bool is_silent = was_cut_off && is_quorum_silent(state, view);

    for (uint32_t i = 0; i < view->doubted_nodes_count; i++) {
        struct mu_state_node *node = mu_state_get_node(state, view->doubted_nodes[i]);

        if (node && mu_state_is_voter(node) && mu_doubt_is_recorded_down(node)) {
            doubt_confirm(apply, node);
        }
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        const struct mu_state_fence *fence =
            node->is_doubted ? mu_state_find_fence(state, node->id) : NULL;
        const bool is_requested = fence && fence->client; /* A user's fencing is not cancelled. */

        node->is_newly_down = mu_doubt_is_exempt(node, was_cut_off);
        node->is_doubted &= node->state != MU_NODE_STATE_DOWN;
        if (node->is_doubted &&
            (!is_supported || is_requested || mu_apply_is_in_view(view, node->id))) {
            doubt_confirm(apply, node);
        } else if (node->is_doubted && view->members_count >= mu_state_majority(state)) {
            doubt_withdraw(apply, node);
        } else if (is_silent && mu_state_is_voter(node) && node->state == MU_NODE_STATE_DOWN &&
                   !node->is_newly_down && !mu_apply_is_in_view(view, node->id)) {
            mu_apply_node_state(apply, node, MU_NODE_STATE_UNKNOWN, CAUSE);
            node->is_doubted = true;
            state->quorate_since_ms = state->time_ms; /* The other daemons get time to return. */
        }
    }
}
