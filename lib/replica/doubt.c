/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/doubt.h"

#include "base/array.h"
#include "model/lease.h"
#include "replica/fence.h"
#include "replica/runner.h"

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

bool
mu_doubt_has_level(const struct mu_body_view *view, uint32_t level)
{
    return MU_ALL(member, view->members, view->members_count, member->feature_level >= level);
}

static bool
has_silent_node(const struct mu_body_view *view)
{
    return view->ring_nodes_count > view->members_count;
}

/* A confirmation shows that the node is off now, but not what it did before. */
static bool
is_confirmed_loss(const struct mu_state_node *node)
{
    return node->is_confirmed_off && node->is_newly_down && !node->is_doubted;
}

static bool
could_voter_have_run(const struct mu_state *state, const struct mu_body_view *view)
{
    return MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_is_voter(node) &&
                      (!mu_doubt_is_recorded_down(node) || is_confirmed_loss(node)) &&
                      !mu_apply_is_in_view(view, node->id));
}

bool
mu_doubt_is_quorum_silent(const struct mu_state *state, const struct mu_body_view *view,
                          bool was_cut_off)
{
    return mu_doubt_has_level(view, MU_FEATURE_SILENT_QUORUM) && !view->is_cold &&
           view->is_quorate && view->members_count < mu_state_majority(state) &&
           (has_silent_node(view) || (was_cut_off && could_voter_have_run(state, view))) &&
           MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_is_voter(node) && node->state == MU_NODE_STATE_DOWN);
}

/* A daemon that joined later shows nothing: its node might have been reset, or counted as down. */
static bool
has_surviving_member(const struct mu_state *state, const struct mu_body_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct mu_state_node *node = mu_state_find_node(state, view->members[i].node_id);

        if (node && !view->members[i].is_joiner && node->joined_view <= state->complete_view) {
            return true;
        }
    }
    return false;
}

/* The others had to fence this partition before they could start anything. A node survives the
 * expiry of its lease if it is idle, and it always survives a fencing from the storage. */
static bool
could_others_proceed(const struct mu_state *state, const struct mu_body_view *view)
{
    return MU_ANY(id, view->doubted_nodes, view->doubted_nodes_count, *id == view->source_id) ||
           (could_voter_have_run(state, view) &&
            (has_silent_node(view) || mu_fence_has_unfencing_device(state) ||
             !has_surviving_member(state, view)));
}

static bool
is_lost_voter(const struct mu_state_node *node)
{
    return mu_state_is_voter(node) && !node->is_doubted &&
           (node->state == MU_NODE_STATE_UNCLEAN || node->state == MU_NODE_STATE_UNKNOWN ||
            is_confirmed_loss(node) ||
            (node->state == MU_NODE_STATE_DOWN && node->was_fenced && !node->is_confirmed_off));
}

bool
mu_doubt_defers_fencing(const struct mu_state *state, const struct mu_state_node *node)
{
    return node && node->is_doubted && node->state != MU_NODE_STATE_DOWN &&
           !mu_state_find_fence(state, node->id) &&
           !MU_ANY(other, state->nodes, state->nodes_count, is_lost_voter(other));
}

void
mu_doubt_release_leaving(struct mu_apply *apply, struct mu_state_node *node)
{
    const struct mu_state *state = apply->state;
    struct mu_errbuf ignored;

    if (node->state == MU_NODE_STATE_LEAVING &&
        MU_ANY(other, state->nodes, state->nodes_count, mu_doubt_defers_fencing(state, other))) {
        (void)mu_runner_let_leave(apply, node, &ignored);
    }
}

void
mu_doubt_on_view(struct mu_apply *apply, const struct mu_body_view *view, bool was_quorate)
{
    struct mu_state *state = apply->state;
    const bool is_supported = mu_doubt_has_level(view, MU_FEATURE_SILENT_QUORUM);
    const bool is_majority = view->members_count >= mu_state_majority(state) &&
                             mu_doubt_has_level(view, MU_FEATURE_MISSED_BOOT);
    const bool is_quorum_lost = is_supported && was_quorate && !view->is_quorate;
    const bool was_cut_off = is_supported && (!was_quorate || view->was_away);
    const bool is_silent = was_cut_off && mu_doubt_is_quorum_silent(state, view, true) &&
                           could_others_proceed(state, view);

    for (uint32_t i = 0; i < view->doubted_nodes_count; i++) {
        struct mu_state_node *node = mu_state_get_node(state, view->doubted_nodes[i]);

        if (node && node->id != view->source_id && mu_state_is_voter(node) &&
            mu_doubt_is_recorded_down(node)) {
            doubt_confirm(apply, node);
        }
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        const struct mu_state_fence *fence =
            node->is_doubted ? mu_state_find_fence(state, node->id) : NULL;
        const bool is_requested = fence && fence->client; /* A user's fencing is not cancelled. */
        const bool is_final = !(is_supported || is_majority) || mu_apply_is_in_view(view, node->id);

        node->is_newly_down = !is_quorum_lost && mu_doubt_is_exempt(node, was_cut_off);
        /* A fenced node keeps its flag, so that it does not count as a lost one. */
        node->is_doubted &= node->state != MU_NODE_STATE_DOWN || !(is_final || is_majority);
        if (node->is_doubted && (is_final || (is_majority && is_requested))) {
            doubt_confirm(apply, node);
        } else if (node->is_doubted && is_majority) {
            doubt_withdraw(apply, node);
        } else if (is_silent && mu_state_is_voter(node) && node->state == MU_NODE_STATE_DOWN &&
                   !node->is_newly_down && !mu_apply_is_in_view(view, node->id)) {
            mu_apply_node_state(apply, node, MU_NODE_STATE_UNKNOWN, CAUSE);
            node->is_doubted = true;
            state->quorate_since_ms = state->time_ms; /* The other daemons get time to return. */
        }
    }
}

void
mu_doubt_begin_generation(struct mu_state *state, int64_t wall_ms)
{
    const uint64_t carry =
        mu_state_level(state) >= MU_FEATURE_EPOCH_CARRY ? mu_state_epoch_carry(state->epoch) : 0;

    mu_apply_epoch_begin(state, mu_state_epoch_forced(state->epoch, wall_ms) + carry);
    mu_apply_ask_members(state, true);
}

void
mu_doubt_on_confirmation(struct mu_apply *apply, int64_t wall_ms)
{
    struct mu_state *state = apply->state;

    /* Self-fencing does not reset an idle node, so that node can outlive its own fencing. */
    if (mu_state_level(state) >= MU_FEATURE_CONFIRMED_HALF && state->is_quorate &&
        mu_apply_may_complete(state) && state->config &&
        mu_lease_read_policy(apply->scratch, state->config, state->wall_ms).is_on) {
        mu_doubt_begin_generation(state, wall_ms);
    }
}

void
mu_doubt_resume_confirmation(struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;
    int64_t confirmed_ms = 0;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->is_confirmed_off && node->is_newly_down && node->since_ms > confirmed_ms) {
            confirmed_ms = node->since_ms;
        }
    }
    if (confirmed_ms > 0 && state->members_count < mu_state_majority(state)) {
        mu_doubt_on_confirmation(apply, confirmed_ms);
    }
}
