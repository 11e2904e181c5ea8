/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Views: who is here, who is lost, who comes back.
 *
 * A view is announced in the order, so everybody changes at the same position.
 * Whoever was a member and is not any more may still run anything: it is
 * unclean until it is fenced, unless only its daemon has died and its node is
 * still in the ring: then it gets a moment to come back. */

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "replica/apply_link.h"
#include "replica/apply_writers.h"
#include "replica/doubt.h"
#include "replica/failure_record.h"
#include "replica/fence.h"
#include "replica/fence_request.h"
#include "replica/grace.h"
#include "replica/inactive_set.h"
#include "replica/old_reason.h"
#include "replica/removed.h"
#include "replica/unproven.h"

bool
mu_apply_may_rename(const struct mu_state *state, const char *name)
{
    return *name && !mu_state_find_node_by_name(state, name) &&
           mu_state_level(state) >= MU_FEATURE_RULES_0_3;
}

bool
mu_apply_may_add_voter(const struct mu_state *state)
{
    return mu_state_count_voters(state) < MU_MEMBERS_COUNT_MAX &&
           state->nodes_count < MU_NODES_COUNT_MAX;
}

bool
mu_apply_is_unlisted(const struct mu_state_node *node, const struct mu_body_node *nodelist,
                     uint32_t count)
{
    if (MU_ANY(item, nodelist, count, item->id == node->id)) {
        return false;
    }
    return mu_state_is_voter(node) &&
           (node->state == MU_NODE_STATE_DOWN || node->state == MU_NODE_STATE_UNKNOWN);
}

/* Nodes come and go with Corosync's nodelist; one that may still run something
 * stays until it is known to be down. */
static void
nodelist_merge(struct mu_apply *apply, const struct mu_body_view *view)
{
    struct mu_state *state = apply->state;
    /* Who is added to a cluster that lives has run nothing of it. */
    bool is_living = mu_state_count_voters(state) > 0;

    for (uint32_t i = 0; i < view->nodelist_count; i++) {
        const struct mu_body_node *listed = &view->nodelist[i];
        struct mu_state_node *known = mu_state_get_node(state, listed->id);

        if (known && mu_state_is_voter(known) && mu_apply_may_rename(state, listed->name)) {
            known->name = mu_state_text(state, listed->name);
        }
        if (listed->id != 0 && *listed->name && !known &&
            mu_apply_may_add_voter(state)) {
            struct mu_state_node *node =
                mu_state_add_node(state, listed->id, listed->name);

            node->state =
                is_living ? MU_NODE_STATE_DOWN : MU_NODE_STATE_UNKNOWN;
        }
    }
    for (uint32_t i = state->nodes_count; i-- > 0;) {
        if (mu_apply_is_unlisted(&state->nodes[i], view->nodelist, view->nodelist_count)) {
            (void)mu_state_end_locks(state, state->nodes[i].id, NULL);
            mu_state_remove_node(state, i);
        }
    }
}

bool
mu_apply_is_in_view(const struct mu_body_view *view, uint32_t node_id)
{
    return MU_ANY(member, view->members, view->members_count, member->node_id == node_id);
}

static void
node_leave(struct mu_apply *apply, struct mu_state_node *node, bool is_in_ring)
{
    switch (node->state) {
    case MU_NODE_STATE_UNKNOWN:
    case MU_NODE_STATE_DOWN:
    case MU_NODE_STATE_UNCLEAN:
        return;
    case MU_NODE_STATE_PENDING:
    case MU_NODE_STATE_ACTIVE:
    case MU_NODE_STATE_LEAVING:
        if (is_in_ring) {
            node->grace_until_ms = apply->state->time_ms + mu_grace_daemon_ms(apply->state);
            mu_apply_node_state(apply, node, MU_NODE_STATE_LOST_GRACE,
                                "its musterd has left, but the node is still a "
                                "Corosync member");
            return;
        }
        break;
    case MU_NODE_STATE_LOST_GRACE:
        if (is_in_ring || mu_state_is_left_alone(node)) {
            return;
        }
        break;
    }
    mu_apply_node_lost(apply, node);
    mu_apply_node_state(apply, node, MU_NODE_STATE_UNCLEAN,
                        "it left the membership unexpectedly");
}

static bool
ring_has(const struct mu_body_view *view, uint32_t node_id)
{
    return MU_ANY(node, view->ring_nodes, view->ring_nodes_count, *node == node_id);
}

/* A new boot identity proves that the old life is over. The same one proves
 * nothing: what is recorded stays until the node has reported. */
static void
node_join(struct mu_apply *apply, struct mu_state_node *node,
          const struct mu_body_view_member *member, bool was_away)
{
    struct mu_state *state = apply->state;
    bool is_new_boot = strcmp(node->boot_id, member->boot_id) != 0;
    /* All that is recorded of it is what was removed before it came. */
    bool is_unseen = node->boot_id[0] == '\0' &&
                     node->state != MU_NODE_STATE_DOWN;
    bool is_unheard =
        (node->is_unheard || was_away) && mu_state_level(state) >= MU_FEATURE_MISSED_BOOT;

    if (node->was_fenced && node->state == MU_NODE_STATE_DOWN && !is_new_boot &&
        node->incarnation == member->incarnation) {
        return; /* Cut off, it has run on: it ends itself now. */
    }
    if (node->state == MU_NODE_STATE_PENDING &&
        node->incarnation == member->incarnation) {
        return; /* Still on its way; it gets the state once more. */
    }
    if (mu_fence_request_continues_after_rejoin(state, node, apply->scratch)) {
        /* The former boot id stays, so that a later join still proves the reboot. */
        node->incarnation = member->incarnation;
        node->was_fenced = false;
        mu_state_find_fence(state, node->id)->target_incarnation = member->incarnation;
        mu_apply_node_state(apply, node, MU_NODE_STATE_UNCLEAN, "it is being powered off");
        return;
    }
    if (is_new_boot) {
        if (is_unheard) {
            mu_apply_touch(apply); /* The end of its fencing must release no start. */
        }
        if (is_unseen) {
            mu_fence_end(apply, node->id, false, "the node has joined for the first time");
            mu_apply_unreported_moves_end(apply, node); /* It might have rebooted. */
        } else {
            mu_fence_end_by_boot(apply, node);
            mu_apply_node_forget(apply, node);
        }
        mu_failure_record_reset_attributes(apply, node);
        (void)mu_unproven_unblock(apply->state, node->id, "");
        /* Of a node that this state has never seen it says nothing: its
         * daemon may only have been started again, as all of them were. */
        node->has_run = node->boot_id[0] == '\0' || is_unheard;
    } else {
        mu_fence_end(apply, node->id, false,
                     "the node rejoined before it was fenced");
        mu_apply_node_lost(apply, node);
        (void)mu_state_set_attribute(state, node, "shutdown", NULL);
    }
    node->incarnation = member->incarnation;
    node->boot_id = mu_state_text(state, member->boot_id);
    node->joined_view = state->view;
    node->was_fenced = node->is_confirmed_off = false;
    mu_apply_node_state(apply, node, MU_NODE_STATE_PENDING,
                        is_new_boot ? "it is joining after a boot"
                                    : "its musterd is rejoining");
    node->grace_until_ms = is_new_boot ? 0 : state->time_ms + mu_grace_daemon_ms(state);
}

static void
members_replace(struct mu_apply *apply, const struct mu_body_view *view,
                bool is_new_epoch)
{
    struct mu_state *state = apply->state;
    struct mu_state_member *members = mu_arena_new(
        state->arena, struct mu_state_member, view->members_count + 1);

    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct mu_body_view_member *from = &view->members[i];
        const struct mu_state_member *old =
            mu_state_get_member(state, from->node_id);

        members[i] = (struct mu_state_member){
            .node_id = from->node_id,
            .incarnation = from->incarnation,
            .feature_level = from->feature_level,
            .processors = from->processors,
            .has_promised = !is_new_epoch && old && old->has_promised &&
                            old->incarnation == from->incarnation,
            .kept_serial = old && old->incarnation == from->incarnation ? old->kept_serial : 0,
            .links_due_ms =
                old && old->links_due_ms != 0 ? state->time_ms + MU_REMOTES_HANG_MS : 0};
    }
    state->members = members;
    state->members_count = view->members_count;
    mu_state_resolve_options(state, state->config);
}

/* While the source was away from the group the others may have gone on. Of those who are
 * not here with the same state it knows only what was. */
static void
others_doubt(struct mu_state *state)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (node->is_remote) {
            continue;
        }
        node->is_unheard = node->state == MU_NODE_STATE_LOST_GRACE;
        node->has_run |= node->is_unheard || node->state == MU_NODE_STATE_PENDING;
    }
}

/* A node can have booted and started resources in a membership that this state has missed. If it
 * joins in a later view, its new boot ID does not prove that it is empty. */
static void
unclean_voters_doubt(struct mu_state *state, const struct mu_body_view *view, uint64_t epoch_before)
{
    if (view->is_cold || mu_state_level(state) < MU_FEATURE_MISSED_BOOT ||
        (!view->was_away && view->epoch <= mu_state_epoch_after(epoch_before))) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        node->is_unheard |= mu_state_is_voter(node) && node->state == MU_NODE_STATE_UNCLEAN;
    }
}

/* Clears what the level of the members does not encode: a joiner has not received it, so
 * the replicas would differ once the level rises. */
static void
level_settle(struct mu_state *state)
{
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        for (uint32_t i = 0; i < state->fences_count; i++) {
            state->fences[i].cause = "";
            state->fences[i].lease_attempt = 0;
            state->fences[i].lease_due_ms = 0;
            state->fences[i].is_by_lease = false;
        }
    }
    if (mu_state_level(state) < MU_FEATURE_SLOW_DEVICE) {
        for (uint32_t i = 0; i < state->fences_count; i++) {
            state->fences[i].was_member = state->fences[i].has_device_failed = false;
        }
    }
    if (mu_state_level(state) < MU_FEATURE_CONFIRMED_OFF) {
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            state->nodes[i].is_confirmed_off = false;
        }
    }
    if (mu_state_level(state) < MU_FEATURE_MACHINE_ID) {
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            state->nodes[i].machine_id = 0;
        }
    }
    if (mu_state_level(state) < MU_FEATURE_FORMER_AGENT) {
        state->exempt_nodes_count = 0;
        state->agent_change_op_id = 0;
        state->agent_change_call_id = 0;
    }
    if (mu_state_level(state) < MU_FEATURE_SUPERSEDED_INDEX) {
        state->superseded_index = 0;
    }
    if (mu_state_level(state) < MU_FEATURE_SILENT_QUORUM) {
        state->complete_view = 0;
    }
    if (mu_state_level(state) < MU_FEATURE_PAUSE) {
        state->pause_ms = 0;
    }
    if (mu_state_level(state) < MU_FEATURE_USER_VALUES) {
        state->user_values_count = 0;
    }
    if (mu_state_level(state) < MU_FEATURE_REASON_CODES) {
        mu_old_reason_downgrade(state);
    }
    if (mu_state_level(state) < MU_FEATURE_PROBE_SETS) {
        mu_inactive_set_expand_all(state);
        for (uint32_t i = 0; i < state->actions_count; i++) {
            state->actions[i].nodes = NULL; /* The view has dropped the plan. */
        }
        state->probe_sets_count = 0;
    }
}

static void
downgrade_to_level(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    mu_fence_request_downgrade(apply);
    level_settle(state);
    mu_apply_procedures_downgrade(apply);
    mu_failure_record_revise(apply);
    mu_unproven_on_view(state);
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        mu_apply_jobs_downgrade(apply);
    }
    if (mu_state_level(state) < MU_FEATURE_WRITERS) {
        mu_apply_writers_downgrade(state);
    }
}

/* A node that was asked to store the proposal and has left may have decided it. */
static void
proposal_interrupt(struct mu_state *state, const struct mu_body_view *view,
                   uint32_t level_before)
{
    struct mu_state_proposal *proposal = &state->proposal;
    uint32_t stayed = 0;

    for (uint32_t i = 0; i < proposal->asked_count; i++) {
        for (uint32_t k = 0; k < view->members_count; k++) {
            stayed += view->members[k].node_id == proposal->asked[i] &&
                      !view->members[k].is_joiner;
        }
    }
    proposal->was_interrupted |=
        proposal->is_present && (stayed < proposal->asked_count || view->was_away ||
                                 level_before < MU_FEATURE_RULES_0_3);
}

static void
view_trace(struct mu_apply *apply, const struct mu_body_view *view)
{
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_VIEW, NULL,
                   "membership view %llu: %u of %u nodes, %s, epoch %llu",
                   (unsigned long long)view->number, view->members_count,
                   mu_state_count_voters(apply->state),
                   view->is_quorate ? "quorate" : "no quorum",
                   (unsigned long long)view->epoch);
}

/* Beside release 0.4, the flag is not kept, but 'complete_epoch' has the same meaning. */
bool
mu_apply_is_unconfirmed(const struct mu_state *state, uint32_t level)
{
    return level >= MU_FEATURE_RESERVATION
               ? state->is_unconfirmed
               : level >= MU_FEATURE_MISSED_BOOT && state->complete_epoch == 0;
}

/* The source of a cold start begins with nothing known. */
static void
cold_source_activate(struct mu_apply *apply, struct mu_state_node *node,
                     const struct mu_body_view_member *member)
{
    node->incarnation = member->incarnation;
    node->boot_id = mu_state_text(apply->state, member->boot_id);
    node->joined_view = apply->state->view;
    node->has_run = true;
    mu_apply_node_state(apply, node, MU_NODE_STATE_ACTIVE,
                        "it is starting the cluster from its stored state");
}

void
mu_apply_view(struct mu_apply *apply, const struct mu_body_view *view)
{
    struct mu_state *state = apply->state;
    uint32_t level_before = mu_state_level(state);
    uint64_t epoch_before = state->epoch;
    bool is_new_epoch = view->epoch != state->epoch;
    bool was_quorate = state->is_quorate;
    bool could_complete = was_quorate && mu_apply_may_complete(state);
    bool was_paused = mu_remotes_count_unreachable(state).is_paused;

    state->position++;
    state->view = view->number;
    state->epoch = view->epoch;
    if (view->is_quorate && !state->is_quorate) {
        state->quorate_since_ms = state->time_ms;
    }
    state->is_quorate = view->is_quorate;
    state->had_quorum |= view->is_quorate;
    state->is_forced = false;
    state->wall_ms = view->wall_ms;
    mu_doubt_on_view(apply, view, was_quorate);
    nodelist_merge(apply, view);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (mu_state_is_voter(node) && !mu_apply_is_in_view(view, node->id)) {
            node_leave(apply, node, ring_has(view, node->id));
        }
    }
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct mu_body_view_member *member = &view->members[i];
        struct mu_state_node *node = mu_state_get_node(state, member->node_id);

        if (node && member->is_joiner) {
            node_join(apply, node, member, view->was_away);
        } else if (node && view->is_cold) {
            cold_source_activate(apply, node, member);
        }
    }
    members_replace(apply, view, is_new_epoch);
    mu_apply_remote_on_new_view(apply, view, epoch_before, was_quorate);
    if (was_paused) {
        mu_apply_link_fencing_resumed(apply);
    }
    if (view->is_cold) {
        mu_removed_presume_at_cold_start(state);
    }
    if (view->was_away) {
        others_doubt(state);
    }
    unclean_voters_doubt(state, view, epoch_before);
    downgrade_to_level(apply);
    proposal_interrupt(state, view, level_before);
    mu_apply_ask_members(state, is_new_epoch);
    if (!could_complete) {
        mu_doubt_resume_confirmation(apply);
    }
    mu_fence_reassign(apply);
    state->is_unconfirmed = view->is_cold || mu_apply_is_unconfirmed(state, level_before);
    mu_apply_recheck_superseded(apply);
    mu_apply_completeness(apply);
    view_trace(apply, view);
    mu_apply_touch(apply);
}
