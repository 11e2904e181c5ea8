/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The view machine: from Corosync's rings to agreed views.
 *
 * Every ring begins with a round of HELLOs. When all daemons of the ring have
 * spoken (or a silent one was excluded), everybody knows who has the newest
 * state; that one, the source, announces the view in the order. Members whose
 * state is the same go on at once; the others get a snapshot. Within a ring
 * the coordinator announces a new view when a daemon comes or goes, or when
 * quorum changes. See muster-protocol(7), VIEWS. */

#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "ring/pause.h"
#include "node/core_private.h"
#include "node/provisional.h"
#include "replica/doubt.h"
#include "replica/fence.h"
#include "replica/fence_race.h"
#include "replica/grace.h"
#include "replica/remotes.h"

/* A joiner that has not got the state within this time begins anew. */
static const int64_t SYNC_MS = 15000;

/* Who was left out as silent has this time to show that it is not. */
static const int64_t OBJECTION_MS = 1000;

/* How long others may leave us out before we ask whether they are still there. */
static const int64_t LET_IN_MS = 60000;

/* So many attempts at a ring Corosync was seen to need while one node loses packets. */
static const int64_t ROUNDS_MAX = 3;

enum rank { /* Who may coordinate. */
    RANK_FIRST,
    RANK_LAST,
    RANK_NEVER,
};

/* Forgets the replicated state. Agents that are running go on; their results
 * mean nothing to the next state. */
static void
state_give_up(struct mu_core *core)
{
    const struct mu_state_omission omission = core->state.omission;

    core->membership.is_hot = false;
    core->membership.shows_stored = false;
    core->membership.is_provisional = false;
    core->membership.was_away = false;
    core->membership.synced_due = (struct mu_instant){0};
    mu_outbox_drop_held(core);
    /* Effects of this step may borrow from them. */
    mu_arena_adopt(&core->scratch, &core->state_arena);
    mu_arena_adopt(&core->scratch, &core->config_arena);
    mu_state_init(&core->state, &core->state_arena, &core->config_arena);
    core->state.omission = omission;
    mu_applied_mark_replaced(core);
    mu_conflict_reset(core);
    mu_execution_disown(core);
    mu_jobs_reset_run_tracking(core);
    mu_outbox_forget_results(core);
    /* The next state can repeat the view numbers of this one, as after a cold start. */
    mu_client_invalidate_shutdown_view(core);
    mu_storage_invalidate_promised_view(core);
}

static void
members_set(struct mu_core *core, const struct mu_group_member *members,
            uint32_t count)
{
    mu_assert(count <= MU_MEMBERS_COUNT_MAX);
    core->membership.members_count = count;
    core->membership.is_in_group = false;
    for (uint32_t i = 0; i < count; i++) {
        core->membership.members[i] = members[i];
        core->membership.is_in_group |= members[i].node_id == core->node_id;
    }
}

/* How many nodes of the current ring are in the next one. */
static uint32_t
stayed_count(const struct mu_core *core, const struct mu_event_ring *event)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < event->ring_nodes_count; i++) {
        count += mu_view_has_ring_node(core, event->ring_nodes[i]);
    }
    return count;
}

void
mu_view_ring(struct mu_core *core, const struct mu_event_ring *event)
{
    uint32_t stayed = stayed_count(core, event);

    mu_assert(event->ring_nodes_count <= MU_MEMBERS_COUNT_MAX);
    if (core->phase == MU_CORE_SYNCING) {
        state_give_up(core);
    }
    if (stayed < core->membership.ring_nodes_count ||
        event->ring_nodes_count >= core->nodelist_count) {
        mu_force_clear_forced_quorum(core);
    }
    if (stayed < core->membership.ring_nodes_count) {
        mu_crash_loop_request_retry(core);
    }
    if (stayed != core->membership.ring_nodes_count ||
        event->ring_nodes_count != core->membership.ring_nodes_count) {
        mu_force_cancel(core);
        core->membership.ring_changed = core->now;
    }
    core->membership.has_ring = true;
    mu_lease_on_ring_change(&core->lease);
    core->membership.ring = event->ring;
    core->membership.ring_started = core->now;
    if (event->is_contested) {
        core->membership.ring_contested = core->now;
    }
    for (uint32_t i = 0; i < event->ring_nodes_count; i++) {
        core->membership.ring_nodes[i] = event->ring_nodes[i];
    }
    core->membership.ring_nodes_count = event->ring_nodes_count;
    members_set(core, event->members, event->members_count);
    if (mu_crash_loop_must_yield(core)) {
        state_give_up(core);
    }
    core->membership.is_quorum_known = core->membership.quorum_ring.node == core->membership.ring.node &&
                            core->membership.quorum_ring.seq == core->membership.ring.seq;
    core->membership.is_objecting = false;
    core->membership.is_refusing = false;
    core->membership.is_hello_sent = false;
    core->membership.is_decided = false;
    core->membership.is_view_sent = false;
    core->membership.is_waiting_logged = false;
    core->membership.hellos_count = 0;
    core->membership.excluded_count = 0;
    core->membership.objection_deadline = core->now;
    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
    mu_arena_reset(&core->membership.ring_arena);
    mu_outbox_reset(core);
    mu_coordination_reset(core);
    core->phase = MU_CORE_GATHERING;
    core->is_changed = true;
}

static bool
is_left_out(const struct mu_core *core)
{
    return core->membership.is_decided && core->phase == MU_CORE_GATHERING;
}

/* Begins as in a new ring. The HELLOs so far are outdated: their senders might have joined a
 * view and stored changes since. One that was taken from a view says nothing about a disk. */
static void
gather_again(struct mu_core *core)
{
    core->membership.hellos_count = 0;
    if (core->membership.is_refusing) {
        core->membership.is_refusing = false;
        core->is_changed = true;
    }
    core->membership.is_decided = false;
    core->membership.is_hello_sent = false;
    core->membership.is_waiting_logged = false;
    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
}

void
mu_view_end_provisional(struct mu_core *core)
{
    if (mu_provisional_is_active(core)) {
        core->phase = MU_CORE_GATHERING;
        core->is_changed = true;
        mu_outbox_reset(core);
        mu_coordination_reset(core);
        gather_again(core);
    }
}

void
mu_view_discard_provisional(struct mu_core *core)
{
    state_give_up(core);
    core->membership.is_waiting_logged = false;
}

void
mu_view_group(struct mu_core *core, const struct mu_event_group *event)
{
    mu_view_end_provisional(core);
    members_set(core, event->members, event->members_count);
    MU_KEEP_IF(hello, core->membership.hellos, core->membership.hellos_count,
               mu_view_has_member(core, hello->node_id, hello->pid));
    if (!core->membership.is_decided && event->joined_count > 0) {
        /* Whoever joins has not heard what was said before. */
        core->membership.is_hello_sent = false;
        core->membership.is_waiting_logged = false;
    }
    if (!core->membership.is_decided) {
        /* Whoever is to announce a view now had to wait for these. */
        core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
    }
    core->membership.is_view_sent = false;
    if (is_left_out(core) && !mu_gather_has_others(core)) {
        gather_again(core); /* Nobody is left who could let us in. */
    }
}

void
mu_view_quorum(struct mu_core *core, const struct mu_event_quorum *event)
{
    bool is_news = core->membership.is_quorum_known && core->membership.has_ring &&
                   core->membership.is_quorate != event->is_quorate;

    if (core->membership.is_quorate && !event->is_quorate) {
        core->membership.quorum_lost = core->now;
        mu_crash_loop_request_retry(core);
        if (event->linked_count > 1) {
            mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_VIEW,
                          "this partition has too few votes for quorum (Corosync's links reach %u "
                          "of %u nodes); if this persists, compare the members that "
                          "\"corosync-quorumtool -s\" lists on each node",
                          event->linked_count, core->nodelist_count);
        }
    }
    core->membership.linked_count = event->linked_count;
    core->membership.round_ms = event->round_ms;
    core->membership.quorum_ring = event->ring;
    core->membership.is_quorate = event->is_quorate;
    core->membership.is_quorum_known = core->membership.has_ring &&
                            core->membership.ring.node == event->ring.node &&
                            core->membership.ring.seq == event->ring.seq;
    /* Reloading corosync.conf restores the expected votes. */
    if (is_news && core->membership.is_quorum_known && !event->is_quorate && core->force.is_unblocked &&
        mu_apply_are_others_down(&core->state)) {
        (void)mu_core_add(core, MU_EFFECT_UNBLOCK_QUORUM);
    }
    if (is_news) {
        mu_view_end_provisional(core);
    }
    if (is_news && !core->membership.is_decided) {
        core->membership.is_hello_sent = false; /* It says something else now. */
    }
}

int64_t
mu_view_rounds_ms(const struct mu_core *core)
{
    return ROUNDS_MAX * core->membership.round_ms + MU_VIEW_MERGE_MS;
}

/* Where those who answer on their links would make a majority, the others either have
 * quorum and fence us, or still try to agree. */
struct mu_instant
mu_view_quorum_awaited(const struct mu_core *core)
{
    struct mu_instant merged = mu_instant_after(core->membership.ring_started, MU_VIEW_MERGE_MS);
    struct mu_instant agreed = mu_instant_after(core->membership.quorum_lost, mu_view_rounds_ms(core));
    bool is_linked = core->membership.linked_count > core->membership.ring_nodes_count &&
                     2 * core->membership.linked_count > core->nodelist_count;

    return is_linked && agreed.ms > merged.ms ? agreed : merged;
}

void
mu_view_lost(struct mu_core *core)
{
    if (core->phase == MU_CORE_SYNCING) {
        state_give_up(core);
    }
    core->membership.was_away = core->membership.is_hot;
    core->membership.has_ring = false;
    core->membership.is_in_group = false;
    core->membership.is_decided = false;
    core->membership.is_refusing = false;
    core->membership.is_quorum_known = false;
    core->membership.hellos_count = 0;
    core->membership.members_count = 0;
    core->phase = MU_CORE_OFFLINE;
    core->is_changed = true;
    mu_outbox_reset(core);
    mu_coordination_reset(core);
}

static void
overtaken_yield(struct mu_core *core)
{
    mu_view_rejoin(core, "the configuration might have changed while this node "
                         "was disconnected");
}

/* The HELLO of a daemon that is in the group now; null when it is gone, or has been
 * since it was let in. */
static const struct mu_core_hello *
hello_present(const struct mu_core *core, uint32_t node_id,
              uint64_t incarnation)
{
    return MU_FIND(hello, core->membership.hellos, core->membership.hellos_count,
                   hello->node_id == node_id && hello->incarnation == incarnation &&
                       !hello->is_outside && mu_view_has_ring_node(core, node_id) &&
                       mu_view_has_member(core, node_id, hello->pid));
}

bool
mu_view_is_of_member(const struct mu_core *core, const struct mu_core_hello *hello)
{
    const struct mu_state_member *member =
        mu_state_find_member(&core->state, hello->node_id);

    return member && member->incarnation == hello->incarnation && !hello->is_outside;
}

/* Returns whether a joiner has booted, and has been in a membership that this state has missed.
 * It might have started resources there, so its new boot ID does not prove that it is empty. */
static bool
has_joiner_of_missed_epoch(struct mu_core *core, const struct mu_body_view *view)
{
    for (uint32_t i = 0; !view->is_cold && i < view->members_count; i++) {
        const struct mu_body_view_member *member = &view->members[i];
        const struct mu_core_hello *hello = mu_view_find_hello(core, member->node_id);
        const struct mu_state_node *node = mu_state_find_node(&core->state, member->node_id);

        if (member->is_joiner && hello && hello->body.promised_epoch > core->state.epoch && node &&
            strcmp(node->boot_id, member->boot_id) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns the HELLO of the joiner with the newest promise that this state has missed, or null.
 * An incomplete state counts epochs that it does not promise, so their numbers show nothing. */
static const struct mu_body_hello *
missed_promise_find(struct mu_core *core, const struct mu_body_view *view)
{
    uint64_t epoch = core->state.complete_epoch > core->storage.promised_epoch
                         ? core->state.complete_epoch
                         : core->storage.promised_epoch;
    const struct mu_body_hello *newest = NULL;

    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct mu_core_hello *hello = mu_view_find_hello(core, view->members[i].node_id);

        if (view->members[i].is_joiner && hello && hello->body.promised_epoch > epoch) {
            newest = &hello->body;
            epoch = newest->promised_epoch;
        }
    }
    return newest;
}

/* A node that this state shows as down can have joined the others meanwhile, and run resources. */
static void
doubted_nodes_list(struct mu_core *core, struct mu_body_view *view)
{
    const struct mu_body_hello *hello = view->is_cold ? NULL : missed_promise_find(core, view);

    /* The epochs of a forced start belong to another history, and cannot be ordered with these.
     * They only uphold the doubts that this state already has. */
    const bool is_foreign = hello && mu_state_epoch_generation(hello->promised_epoch) !=
            mu_state_epoch_generation(core->state.complete_epoch);

    if (!hello || core->state.complete_epoch == 0 ||
        !mu_doubt_has_level(view, MU_FEATURE_MISSED_BOOT)) {
        return;
    }
    for (uint32_t i = 0; i < hello->nodelist_count && i < MU_MEMBERS_COUNT_MAX; i++) {
        const struct mu_state_node *node = mu_state_find_node(&core->state, hello->nodelist[i].id);

        if ((hello->live_nodes[i / 64] >> i % 64 & 1) != 0 && node &&
            (is_foreign ? node->is_doubted : mu_doubt_is_recorded_down(node)) &&
            !mu_doubt_is_exempt(node, !core->state.is_quorate || view->was_away) &&
            !mu_state_find_member(&core->state, node->id)) {
            view->doubted_nodes[view->doubted_nodes_count++] = node->id;
        }
    }
}

/* The lease can return before the ring does, so a lapse is remembered. A node that
 * held resources would have been reset. */
static bool
may_have_been_fenced(const struct mu_core *core)
{
    return core->membership.has_lease_lapsed ||
           (!core->arming.was_holding && mu_arming_may_have_been_fenced(core));
}

static void
view_send(struct mu_core *core, struct mu_body_view *view)
{
    view->source_id = core->node_id;
    view->wall_ms = mu_coordination_wall_ms(core);
    view->nodelist = core->nodelist;
    view->nodelist_count = core->nodelist_count;
    view->ring_nodes = core->membership.ring_nodes;
    view->ring_nodes_count = core->membership.ring_nodes_count;
    view->doubted_nodes = mu_arena_new(&core->scratch, uint32_t, MU_MEMBERS_COUNT_MAX + 1);
    doubted_nodes_list(core, view);
    if (may_have_been_fenced(core) &&
        mu_doubt_is_quorum_silent(&core->state, view, !core->state.is_quorate || view->was_away)) {
        view->doubted_nodes[view->doubted_nodes_count++] = core->node_id;
    }
    view->was_away |= view->doubted_nodes_count > 0 || has_joiner_of_missed_epoch(core, view);
    (void)mu_outbox_send(
        core, MU_MSG_VIEW, MU_LANE_VIEW,
        mu_body_encode(&core->scratch, mu_body_view, view));
}

/* Says the current view once more, for a daemon in the ring that may not join
 * and has not heard it: it must not take us for silent, and begin a cluster of
 * its own. Who has a view sees that this one does not follow it. */
static void
view_remind(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct mu_body_view view = {
        .previous = state->view - 1,
        .number = state->view,
        .epoch = state->epoch,
        .is_quorate = state->is_quorate,
    };

    view.members = mu_arena_new(&core->scratch, struct mu_body_view_member,
                                state->members_count + 1);
    for (uint32_t i = 0; i < state->members_count; i++) {
        const struct mu_core_hello *hello = hello_present(
            core, state->members[i].node_id, state->members[i].incarnation);

        if (hello) {
            mu_view_add_member(&view, hello, false);
        }
    }
    if (view.members_count > 0) {
        view_send(core, &view);
    }
}

static void
split_record(struct mu_core *core, uint32_t node_id, bool was_forced)
{
    struct mu_core_splits *splits = &core->membership.splits;
    uint32_t at = 0;

    while (at < splits->count && splits->items[at].node_id != node_id) {
        at++;
    }
    if (at < MU_MEMBERS_COUNT_MAX) {
        splits->items[at] = (struct mu_core_split){
            node_id, core->wall_ms, was_forced || splits->items[at].needs_review};
        splits->count += at == splits->count;
        core->is_changed = true;
    }
}

void
mu_view_clear_splits(struct mu_core *core)
{
    for (uint32_t i = 0; i < core->membership.splits.count; i++) {
        core->membership.splits.items[i].needs_review = false;
        core->is_changed = true;
    }
}

/* A node that was fenced or confirmed off cannot have kept a quorate state. */
static void
split_report(struct mu_core *core, uint32_t node_id, const struct mu_body_hello *hello)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, node_id);

    if (!core->membership.is_decided && hello->is_hot && (hello->state_view & MU_HELLO_NO_QUORUM) == 0 &&
        node && node->state == MU_NODE_STATE_DOWN && node->was_fenced) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_VIEW,
                      "split brain: node \"%s\" was assumed to be off, but has "
                      "been running with quorum; resources might have run on "
                      "two nodes at once; see muster-recovery(7)",
                      node->name)
            ->kind = MU_LOG_SPLIT_BRAIN;
        split_record(core, node_id,
                     MU_ANY(id, core->force.absent_ids, core->force.absent_count, *id == node_id) ||
                         node->is_confirmed_off ||
                         mu_state_epoch_generation(hello->state_epoch) !=
                             mu_state_epoch_generation(core->state.epoch));
    }
}

static void
unsupported_report(struct mu_core *core, uint32_t node_id, uint32_t level)
{
    mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_VIEW,
                  "musterd on node ID %u is older than release 0.3 (feature "
                  "level %u) and cannot share a cluster with this version; "
                  "upgrade all nodes to 0.3 first, or restart them all with "
                  "this version in maintenance mode, which keeps the resources "
                  "running; see ROLLING UPGRADE in muster-setup(7)",
                  node_id, level);
    core->is_changed = true;
}

/* Returns whether this node is to tell the sender of 'hello' that a view exists. A node that waits
 * out a late fencing admits no daemon, but might be the last one with the state. */
static bool
is_reminder_owed(struct mu_core *core, const struct mu_core_hello *hello)
{
    const uint32_t coordinator = mu_view_coordinator(core);

    if (coordinator == core->node_id) {
        return !mu_view_may_join(core, hello);
    }
    return coordinator == 0 && core->phase == MU_CORE_ACTIVE &&
           core->membership.synced_due.ms != 0 && !mu_view_is_of_member(core, hello);
}

void
mu_view_hello(struct mu_core *core, uint32_t node_id, uint32_t pid,
              uint64_t incarnation, struct mu_span body)
{
    struct mu_core_hello *hello = mu_view_find_hello(core, node_id);
    struct mu_body_hello decoded = {0};
    bool is_outside;

    if (incarnation == 0 || !mu_view_has_ring_node(core, node_id) ||
        !mu_view_has_member(core, node_id, pid) ||
        !mu_body_decode(&core->membership.ring_arena, body, mu_body_hello, &decoded)) {
        return;
    }
    if (node_id != core->node_id) {
        mu_provisional_stop_if_outdated(core, &decoded);
    }
    split_report(core, node_id, &decoded);
    if (!hello && mu_gather_is_unsupported(core, decoded.feature_level)) {
        unsupported_report(core, node_id, decoded.feature_level);
    }
    /* A member can leave the group and be back before any view says so. Who was only
     * left out as silent, and has its state, has missed nothing. */
    is_outside = core->membership.is_decided &&
                 (hello ? hello->is_outside
                        : !decoded.is_hot || !mu_view_is_excluded(core, node_id, pid));
    if (!hello) {
        if (core->membership.hellos_count >= MU_MEMBERS_COUNT_MAX) {
            return;
        }
        hello = &core->membership.hellos[core->membership.hellos_count++];
    }
    *hello = (struct mu_core_hello){node_id, pid, incarnation, decoded, is_outside};
    core->membership.is_hello_pending &= node_id != core->node_id;
    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
    MU_KEEP_IF(item, core->membership.excluded, core->membership.excluded_count,
               item->node_id != node_id); /* It has found its voice. */
    if (!core->membership.is_decided) {
        core->membership.is_view_sent = false;
    } else if (mu_gather_is_overtaken(core)) {
        overtaken_yield(core);
    } else if (is_reminder_owed(core, hello)) {
        view_remind(core);
    }
}

void
mu_view_exclude(struct mu_core *core, struct mu_span body)
{
    struct mu_body_exclude exclude = {0};

    if (!mu_body_decode(&core->scratch, body, mu_body_exclude, &exclude) ||
        core->membership.excluded_count >= MU_MEMBERS_COUNT_MAX ||
        mu_view_is_excluded(core, exclude.node_id, exclude.pid)) {
        return;
    }
    if (exclude.node_id == core->node_id && !mu_gather_is_deferring(core)) {
        core->membership.is_hello_sent = false; /* We are here, and say so. */
        core->membership.is_objecting = true;
    }
    /* A node that has joined late might be silent because Corosync has lost our repeated HELLO. */
    if (core->membership.is_hello_pending) {
        mu_gather_repeat_hello(core);
    }
    /* Who was not in the view yet had not heard the members speak: it was not
     * there. That leaves out nobody. The coordinator may hang: who is meant answers, too. */
    if (core->phase == MU_CORE_ACTIVE && exclude.view != core->state.view) {
        if (exclude.node_id == core->node_id || mu_view_coordinator(core) == core->node_id) {
            view_remind(core);
        }
        return;
    }
    MU_KEEP_IF(hello, core->membership.hellos, core->membership.hellos_count,
               hello->node_id != exclude.node_id || hello->pid != exclude.pid);
    core->membership.excluded[core->membership.excluded_count++] =
        (struct mu_group_member){exclude.node_id, exclude.pid};
    core->membership.is_view_sent = false;
    core->membership.objection_deadline = mu_instant_after(core->now, OBJECTION_MS);
    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
    mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_VIEW,
                  "musterd on node ID %u is not responding; excluding it from "
                  "the membership",
                  exclude.node_id);
}

static bool
view_is_ours(const struct mu_core *core, const struct mu_body_view *view,
             bool *ret_is_joiner)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (view->members[i].node_id == core->node_id &&
            view->members[i].incarnation == core->incarnation) {
            *ret_is_joiner = view->members[i].is_joiner;
            return true;
        }
    }
    return false;
}

/* Who joins a ring late has not heard the others' HELLOs: the view says the
 * same of them. */
static void
hellos_learn(struct mu_core *core, const struct mu_body_view *view)
{
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct mu_body_view_member *member = &view->members[i];
        struct mu_core_hello *hello = mu_view_find_hello(core, member->node_id);

        if (hello && hello->incarnation == member->incarnation) {
            /* Who was in no view has not followed who was let in. */
            hello->is_outside &= !member->is_joiner && core->phase == MU_CORE_ACTIVE;
            continue;
        }
        if (!mu_view_has_member(core, member->node_id, member->pid)) {
            continue;
        }
        if (!hello) {
            if (core->membership.hellos_count >= MU_MEMBERS_COUNT_MAX) {
                return;
            }
            hello = &core->membership.hellos[core->membership.hellos_count++];
        }
        *hello = (struct mu_core_hello){
            .node_id = member->node_id,
            .pid = member->pid,
            .incarnation = member->incarnation,
            .body = {.boot_id =
                         mu_arena_strdup(&core->membership.ring_arena, member->boot_id),
                     .feature_level = member->feature_level,
                     .processors = member->processors}};
    }
}

static void
door_add(struct mu_core *core, const struct mu_body_view *view,
         uint64_t sequence)
{
    mu_outbox_add_join_view(core, view, sequence);
    core->membership.sync_deadline = mu_instant_after(core->now, SYNC_MS);
}

/* Whether 'view' follows one that lets us in. */
static bool
is_followed(const struct mu_core *core, const struct mu_body_view *view)
{
    return MU_ANY(door, core->outbox.doors.items, core->outbox.doors.count,
                  door->number == view->previous);
}

/* Members that have left before they promised our epoch can choose it again in a cold start. */
static bool
reuses_epoch(const struct mu_core *core, const struct mu_body_view *view)
{
    return view->is_cold && view->epoch == core->state.epoch && !core->state.is_complete &&
           mu_state_find_member(&core->state, view->source_id) &&
           MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                  hello->node_id == view->source_id && hello->is_outside);
}

/* Whether a view that does not follow ours is that of others who went on without
 * us, in a newer or reused epoch: we were about to be fenced, hung for long, or were
 * left out when all of them began anew. It lets us in as a joiner, or leaves us out
 * still; either way our view is over, for two in one ring would be two clusters.
 * Never back to an older epoch: what was acknowledged since would be lost. */
static bool
is_of_others(const struct mu_core *core, const struct mu_body_view *view)
{
    bool is_joiner = false;

    if (core->phase != MU_CORE_ACTIVE ||
        (view->epoch <= core->state.epoch && !reuses_epoch(core, view)) ||
        view->epoch < core->storage.promised_epoch) {
        return false;
    }
    return view_is_ours(core, view, &is_joiner) ? is_joiner : view->is_quorate;
}

/* Whether our state is the one that 'view' goes on from. One that was sent before its
 * source knew that we had been away counts on what was delivered meanwhile. */
static bool
is_sequel(struct mu_core *core, const struct mu_body_view *view)
{
    const struct mu_core_hello *own = mu_view_find_hello(core, core->node_id);
    const struct mu_core_hello *source = mu_view_find_hello(core, view->source_id);

    return core->membership.is_hot && view->previous == core->state.view &&
           (!core->membership.was_away ||
            (own && source && mu_gather_has_same_state(&own->body, &source->body)));
}

static void
sync_begin(struct mu_core *core)
{
    state_give_up(core);
    core->phase = MU_CORE_SYNCING;
    core->is_changed = true;
}

/* Tells the others, until they know, that we have the state of this view. */
static void
synced_owe(struct mu_core *core)
{
    struct mu_body_synced synced = {.view = core->state.view};

    core->membership.synced_due = (struct mu_instant){0};
    (void)mu_outbox_enqueue(
        core, MU_MSG_SYNCED, MU_LANE_VIEW,
        mu_body_encode(&core->scratch, mu_body_synced, &synced));
}

/* With that word work comes here, so it waits while a shot may. By our own clock: that
 * of the cluster stands when nobody else is left. */
static void
join_finish(struct mu_core *core)
{
    int64_t late_ms = mu_fence_late_ms(&core->state, core->node_id);

    if (late_ms == 0) {
        synced_owe(core);
    } else if (core->membership.synced_due.ms == 0) {
        core->membership.synced_due = mu_instant_after(core->now, late_ms);
        mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_FENCE,
                      "an earlier fencing operation against this node might "
                      "still take effect; waiting %lld s before running "
                      "resources on this node",
                      (long long)((late_ms + 999) / 1000));
    }
}

void
mu_view_on_readmitted(struct mu_core *core, uint32_t node_id)
{
    /* Only a view records a new boot ID, so mu_fenced_consider() rejoins in that case. */
    if (node_id == core->node_id &&
        strcmp(mu_state_find_node(&core->state, node_id)->boot_id, core->boot_id) == 0) {
        join_finish(core);
    }
}

static struct mu_instant
join_deadline(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && core->membership.synced_due.ms != 0 ? core->membership.synced_due
                                                                     : MU_INSTANT_NEVER;
}

static void
view_enter(struct mu_core *core, const struct mu_body_view *view)
{
    struct mu_apply apply =
        mu_core_make_apply(core, view->source_id, core->incarnation);
    const struct mu_state_node *own;
    const struct mu_config *superseded = NULL;

    if (view->is_cold) {
        state_give_up(core);
        mu_storage_load(core, mu_state_epoch_generation(view->epoch) >
                                  mu_state_epoch_generation(core->storage.record.place.epoch));
        superseded = mu_storage_load_superseded(core);
    }
    core->phase = MU_CORE_ACTIVE;
    core->membership.is_hot = true;
    core->membership.was_away = false;
    mu_lease_renew(&core->lease, core->now);
    core->is_changed = true;
    mu_execution_invalidate(core);
    mu_apply_view(&apply, view);
    mu_storage_on_view(core);
    if (view->is_cold) {
        mu_storage_restore_down(core, &apply, superseded);
    }
    mu_core_settle_outcomes(core, &apply);
    mu_handover_begin(core, view);
    own = mu_state_find_node(&core->state, core->node_id);
    if (own && own->state == MU_NODE_STATE_PENDING) {
        join_finish(core); /* A ring came between the state and its receipt. */
    }
    mu_migration_retry_or_abort(core, mu_agents_find_for_node(core, core->node_id));
    mu_outbox_resend(core, true);
}

/* Stays out of a view with unsupported members, whose state this version cannot read, and
 * returns whether it did. The daemon remains in the group and sends its HELLO in each ring:
 * the members keep its node as pending, whereas they would fence a node whose daemon left. */
static bool
view_refuse(struct mu_core *core, const struct mu_body_view *view)
{
    struct mu_core_membership *membership = &core->membership;
    bool was_refusing = membership->is_refusing;
    bool is_joiner = false;
    bool is_listed = view_is_ours(core, view, &is_joiner);
    uint32_t count = 0;

    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct mu_body_view_member *member = &view->members[i];

        if (mu_gather_is_unsupported(core, member->feature_level)) {
            membership->others[count++] = (struct mu_group_member){member->node_id, member->pid};
            if (!was_refusing) {
                unsupported_report(core, member->node_id, member->feature_level);
            }
        }
    }
    membership->is_refusing = count > 0;
    if (count == 0) {
        return false;
    }
    if (is_listed && !is_joiner) {
        /* Release 0.3 has admitted one. Only a joiner is given no operations. */
        mu_view_rejoin(core, "a node with an unsupported version of musterd "
                             "was admitted to the cluster");
        return true;
    }
    state_give_up(core);
    core->phase = MU_CORE_GATHERING;
    core->is_changed = true;
    membership->others_count = count;
    membership->is_decided = true;
    membership->is_hello_sent &= is_listed;
    membership->let_in_deadline = MU_INSTANT_NEVER; /* Until those members leave the group. */
    return true;
}

static void
admission_await(struct mu_core *core, const struct mu_body_view *view)
{
    core->membership.is_decided = true;
    core->membership.is_hello_sent = false; /* Knock again. */
    core->membership.let_in_deadline = mu_instant_after(core->now, LET_IN_MS);
    mu_gather_learn_others(core, view);
    /* What they have acknowledged since is not in our state: it must not
     * count again when they are lost. */
    if (core->phase != MU_CORE_GATHERING ||
        (view->is_quorate && view->epoch > core->state.epoch)) {
        state_give_up(core);
        core->phase = MU_CORE_GATHERING;
    }
    mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_VIEW,
                  "the other nodes formed a membership without this node; "
                  "waiting to be admitted to the cluster");
}

void
mu_view_announced(struct mu_core *core, uint64_t sequence, struct mu_span body)
{
    struct mu_body_view view = {0};
    bool is_joiner = false;
    bool is_expected;

    if (!mu_body_decode(&core->scratch, body, mu_body_view, &view) ||
        view.members_count == 0 || view.members_count > MU_MEMBERS_COUNT_MAX) {
        return;
    }
    if (core->phase == MU_CORE_SYNCING &&
        view_is_ours(core, &view, &is_joiner) && is_joiner) {
        hellos_learn(core, &view);
        if (!view_refuse(core, &view)) {
            door_add(core, &view, sequence);
        }
        return;
    }
    /* Of two that were announced at once the first counts: the second does
     * not follow it. Who was left out of the first has no number to compare;
     * it can only be let in, as a joiner and by somebody else: its own view,
     * which comes after the first, counts for nobody. */
    is_expected = !core->membership.is_decided ||
                  (core->phase == MU_CORE_GATHERING &&
                   view.source_id != core->node_id &&
                   view_is_ours(core, &view, &is_joiner) && is_joiner) ||
                  (core->phase == MU_CORE_SYNCING &&
                   is_followed(core, &view)) ||
                  (core->phase == MU_CORE_ACTIVE &&
                   view.previous == core->state.view);
    if (!is_expected && !is_of_others(core, &view)) {
        return;
    }
    core->membership.is_view_sent = false;
    mu_outbox_reset(core);
    mu_coordination_reset(core);
    if (view.source_id != core->node_id && !mu_view_has_hello(core, view.source_id)) {
        mu_provisional_stop_if_outdated(core, NULL);
    }
    hellos_learn(core, &view);
    if (view_refuse(core, &view)) {
        return;
    }
    if (!view_is_ours(core, &view, &is_joiner)) {
        admission_await(core, &view);
        return;
    }
    if (is_joiner) {
        core->membership.is_decided = true;
        sync_begin(core);
        door_add(core, &view, sequence);
        return;
    }
    if (!view.is_cold && !is_sequel(core, &view)) {
        mu_view_rejoin(core, "received a membership change that is out of "
                             "sequence");
        return;
    }
    core->membership.is_decided = true;
    mu_applied_add_message(core, (struct mu_applied_message){MU_MSG_VIEW, view.source_id, core->incarnation,
                                                     body});
    view_enter(core, &view);
}

void
mu_view_enter_provisional(struct mu_core *core, struct mu_body_view *view)
{
    mu_view_announced(core, 0, mu_body_encode(&core->scratch, mu_body_view, view));
    core->membership.is_hot = false;
    core->membership.is_provisional = true;
}

/* Returns which of the views that let us in 'snapshot' of 'node_id' belongs to;
 * their count when it is none, or when one has followed that: its state comes,
 * too. */
static size_t
door_find(const struct mu_core *core, uint32_t node_id,
          const struct mu_body_snapshot *snapshot)
{
    const struct mu_core_join_view *doors = core->outbox.doors.items;
    size_t count = core->outbox.doors.count;
    size_t found = count;

    for (size_t i = 0; i < count; i++) {
        if (doors[i].source_id == node_id && doors[i].number == snapshot->view &&
            doors[i].sequence == snapshot->sequence) {
            found = i;
        }
    }
    for (size_t i = found; i < count; i++) {
        if (doors[i].previous == doors[found].number) {
            return count;
        }
    }
    return found;
}

void
mu_view_snapshot(struct mu_core *core, uint32_t node_id, struct mu_span body)
{
    struct mu_body_snapshot snapshot = {0};
    size_t door;

    if (core->phase != MU_CORE_SYNCING ||
        !mu_body_decode(&core->scratch, body, mu_body_snapshot, &snapshot)) {
        return;
    }
    door = door_find(core, node_id, &snapshot);
    if (door == core->outbox.doors.count) {
        return;
    }
    mu_applied_mark_replaced(core);
    if (mu_state_decode(&core->state, snapshot.state) < 0) {
        mu_view_rejoin(core, "cannot decode the received cluster state");
        return;
    }
    core->phase = MU_CORE_ACTIVE;
    core->membership.is_hot = true;
    mu_lease_renew(&core->lease, core->now);
    mu_execution_invalidate(core);
    core->is_changed = true;
    mu_storage_compare(core);
    mu_outbox_replay(core, door);
    if (core->phase != MU_CORE_ACTIVE) {
        return; /* What was replayed has put us out again. */
    }
    join_finish(core);
    mu_migration_acknowledge_all(core, 0);
    mu_outbox_resend(core, true);
    mu_core_trace(core, MU_TRACE_INFO, MU_TOPIC_VIEW,
                  "received the cluster state of membership view %llu (%zu "
                  "bytes)",
                  (unsigned long long)core->state.view, snapshot.state.size);
}

/* Corosync may be late to say whether the ring is quorate. Who is left out for its
 * silence meanwhile takes part without knowing: the others have been told, and must
 * not begin from a disk while somebody has the state. */
static bool
may_speak(const struct mu_core *core)
{
    return core->membership.has_ring && core->membership.is_in_group &&
           (core->membership.is_quorum_known ||
            (core->membership.is_objecting && !core->membership.is_decided));
}

/* A coordinator that is there and has not moved the time for long is hung: the
 * ring does not notice, since its process holds its socket. */
static void
coordinator_watch(struct mu_core *core)
{
    uint32_t id = mu_view_coordinator(core);

    if (core->now.ms - core->lease.renewed.ms < mu_grace_daemon_ms(&core->state) ||
        !mu_instant_is_due(core->membership.view_deadline, core->now)) {
        return;
    }
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        if (core->membership.hellos[i].node_id == id) {
            mu_gather_exclude(core, id, core->membership.hellos[i].pid);
            return;
        }
    }
    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
}

/* The coordinator's newest messages might still be unread. */
void
mu_view_on_stall(struct mu_core *core, struct mu_instant now)
{
    if (core->phase == MU_CORE_ACTIVE && core->membership.is_decided) {
        core->membership.view_deadline = mu_instant_after(now, MU_VIEW_SILENCE_MS);
    }
}

/* A member counts too, because the TICK can follow a view that is already on its way. */
static bool
is_restart_awaited(const struct mu_state *state, const struct mu_state_node *node)
{
    const int64_t lost_ms = state->wall_ms - node->since_ms;

    return mu_state_find_member(state, node->id) ||
           (node->state == MU_NODE_STATE_LOST_GRACE && lost_ms > -MU_STATE_GRACE_MS &&
            lost_ms + MU_STATE_GRACE_MS < mu_pause_restart_ms(state->pause_ms));
}

void
mu_view_add_pause(struct mu_core *core, struct mu_body_tick *tick)
{
    const struct mu_state *state = &core->state;
    const struct mu_site *site = core->arming.site;

    if (mu_state_level(state) < MU_FEATURE_PAUSE) {
        return;
    }
    tick->pause_ms = site && site->token_ms != state->pause_ms ? site->token_ms : 0;
    tick->stalled = mu_arena_new(&core->scratch, uint32_t, core->membership.members_count + 1);
    for (uint32_t i = 0; i < core->membership.members_count; i++) {
        const uint32_t id = core->membership.members[i].node_id;
        const struct mu_state_node *node = mu_state_find_node(state, id);

        if (node && !mu_view_has_hello(core, id) && is_restart_awaited(state, node)) {
            tick->stalled[tick->stalled_count++] = id;
        }
    }
}

static bool
member_is_lost(const struct mu_core *core, const struct mu_state_member *member)
{
    return !hello_present(core, member->node_id, member->incarnation);
}

static void
view_next_send(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct mu_body_view view = {
        .previous = state->view,
        .number = state->view + 1,
        .epoch = state->epoch,
        .is_quorate = core->membership.is_quorate,
    };

    view.members = mu_arena_new(&core->scratch, struct mu_body_view_member,
                                core->membership.hellos_count + 1);
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *hello = &core->membership.hellos[i];
        const struct mu_state_node *node =
            mu_state_find_node(state, hello->node_id);
        bool is_member = mu_view_is_of_member(core, hello);
        bool is_joiner =
            !is_member || (node && node->state == MU_NODE_STATE_PENDING);

        if (!mu_view_has_ring_node(core, hello->node_id) ||
            (!is_member && !mu_view_may_join(core, hello))) {
            continue;
        }
        mu_view_add_member(&view, hello, is_joiner);
        if (hello->body.promised_epoch > view.epoch) {
            view.epoch = hello->body.promised_epoch;
        }
        if (hello->body.durable_epoch > view.epoch) {
            view.epoch = hello->body.durable_epoch;
        }
    }
    /* Without quorum nothing is decided: what members have promised elsewhere must
     * go on to count as newer. */
    view.epoch = view.is_quorate ? mu_gather_next_epoch(core, view.epoch,
                                                        view.members_count)
                                 : state->epoch;
    mu_view_announce(core, &view);
}

/* Whether a view would add, remove or rename a node: reloading corosync.conf forms no
 * new ring. */
static bool
is_nodelist_news(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_news = false;

    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        const struct mu_body_node *listed = &core->nodelist[i];
        const struct mu_state_node *node = mu_state_find_node(state, listed->id);

        is_news |= node ? mu_state_is_voter(node) && strcmp(node->name, listed->name) != 0 &&
                              mu_apply_may_rename(state, listed->name)
                        : mu_apply_may_add_voter(state);
    }
    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node)) {
        is_news |= mu_apply_is_unlisted(node, core->nodelist, core->nodelist_count);
    }
    return is_news;
}

static void
coordinator_consider(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_due = core->membership.is_quorate != state->is_quorate;

    if (mu_view_coordinator(core) != core->node_id) {
        coordinator_watch(core);
        return;
    }
    if (core->membership.is_view_sent) {
        return;
    }
    is_due |= is_nodelist_news(core);
    for (uint32_t i = 0; i < state->members_count; i++) {
        is_due |= member_is_lost(core, &state->members[i]);
    }
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *hello = &core->membership.hellos[i];

        if (!mu_view_is_of_member(core, hello) && mu_view_has_ring_node(core, hello->node_id) &&
            mu_view_may_join(core, hello)) {
            is_due = true;
        }
    }
    if (is_due && mu_gather_is_overtaken(core)) {
        overtaken_yield(core);
    } else if (is_due) {
        view_next_send(core);
    }
}

/* Others wait for our objection for a moment only: one that has not come back to us
 * may be lost, and is said again. */
static bool
is_objection_owed(const struct mu_core *core)
{
    return core->membership.is_objecting && !core->membership.is_decided &&
           !mu_view_has_hello(core, core->node_id);
}

void
mu_view_consider(struct mu_core *core)
{
    core->membership.has_lease_lapsed = !core->state.is_quorate && may_have_been_fenced(core);
    core->membership.is_outvoted = core->membership.is_hot && !core->state.is_complete &&
                        (core->membership.is_outvoted || !core->state.is_quorate);
    if (mu_instant_is_due(join_deadline(core), core->now)) {
        synced_owe(core);
    }
    if (!may_speak(core)) {
        return;
    }
    if (is_left_out(core) &&
        mu_instant_is_due(core->membership.let_in_deadline, core->now)) {
        /* Those with a view remind us of it, unless they have lost it, too. */
        gather_again(core);
    }
    if (!core->membership.is_hello_sent ||
        (is_objection_owed(core) && mu_instant_is_due(core->membership.hello_due, core->now))) {
        mu_gather_hello(core);
    }
    if (core->phase == MU_CORE_SYNCING &&
        mu_instant_is_due(core->membership.sync_deadline, core->now)) {
        mu_view_rejoin(core, "timed out waiting to receive the cluster state");
        return;
    }
    if (core->membership.is_view_sent &&
        mu_instant_is_due(core->membership.view_deadline, core->now)) {
        core->membership.is_view_sent = false;
    }
    if (!core->membership.is_decided) {
        mu_gather_consider(core);
    } else if (core->phase == MU_CORE_ACTIVE && !core->membership.is_provisional) {
        coordinator_consider(core);
    }
}

static struct mu_instant
ring_deadline(const struct mu_core *core)
{
    bool is_heard = may_speak(core);
    bool is_waiting = is_heard && (!core->membership.is_decided || core->membership.is_view_sent);

    if (is_waiting && core->membership.is_waiting_logged && !core->membership.is_view_sent &&
        mu_view_has_hello(core, core->node_id)) {
        return mu_provisional_get_deadline(core); /* Otherwise only another node can help. */
    }
    if (is_heard && core->phase == MU_CORE_ACTIVE && core->membership.is_decided &&
        !core->membership.is_view_sent && mu_view_coordinator(core) != core->node_id) {
        struct mu_instant hung =
            mu_instant_after(core->lease.renewed, mu_grace_daemon_ms(&core->state));

        return hung.ms > core->membership.view_deadline.ms ? hung : core->membership.view_deadline;
    }
    if (is_waiting && is_objection_owed(core)) {
        return mu_instant_min(mu_gather_deadline(core), core->membership.hello_due);
    }
    return is_waiting                      ? mu_gather_deadline(core)
           : is_heard && is_left_out(core) ? core->membership.let_in_deadline
                                           : MU_INSTANT_NEVER;
}

struct mu_instant
mu_view_deadline(const struct mu_core *core)
{
    return mu_instant_min(ring_deadline(core), join_deadline(core));
}

/* Who is to be fenced coordinates only when nobody else is left: somebody must
 * let in those who can fence it. */
static enum rank
coordinator_rank(const struct mu_state_node *node)
{
    if (!node) {
        return RANK_NEVER;
    }
    switch (node->state) {
    case MU_NODE_STATE_ACTIVE:
    case MU_NODE_STATE_LEAVING:
        return RANK_FIRST;
    case MU_NODE_STATE_UNCLEAN:
        return RANK_LAST;
    case MU_NODE_STATE_UNKNOWN:
    case MU_NODE_STATE_DOWN:
    case MU_NODE_STATE_PENDING:
    case MU_NODE_STATE_LOST_GRACE:
        return RANK_NEVER;
    }
    mu_unreachable();
}

struct candidate {
    const struct mu_state_member *member;
    const struct mu_state_node *node;
};

static bool
coordinates_before(struct candidate a, struct candidate b)
{
    enum rank a_rank = coordinator_rank(a.node);
    enum rank b_rank = coordinator_rank(b.node);

    if (a_rank != b_rank) {
        return a_rank < b_rank;
    }
    if (a.member->feature_level != b.member->feature_level) {
        return a.member->feature_level < b.member->feature_level;
    }
    return a.node->joined_view < b.node->joined_view;
}

uint32_t
mu_view_coordinator(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct candidate best = {0};

    if (core->phase != MU_CORE_ACTIVE) {
        return 0;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        const struct mu_state_member *member = &state->members[i];
        const struct candidate one = {member,
                                      mu_state_find_node(state, member->node_id)};

        if (coordinator_rank(one.node) != RANK_NEVER &&
            (!best.member || coordinates_before(one, best)) &&
            !(core->membership.is_decided && member_is_lost(core, member))) {
            best = one;
        }
    }
    return best.member ? best.member->node_id : 0;
}

bool
mu_view_has_successor(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return MU_ANY(member, state->members, state->members_count,
                  member->node_id != core->node_id &&
                      coordinator_rank(mu_state_find_node(state, member->node_id)) == RANK_FIRST &&
                      !member_is_lost(core, member));
}

void
mu_view_rejoin(struct mu_core *core, const char *why)
{
    mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_VIEW,
                  "%s; rejoining the cluster", why);
    state_give_up(core);
    mu_view_lost(core);
    (void)mu_core_add(core, MU_EFFECT_REJOIN);
}

bool
mu_view_has_member(const struct mu_core *core, uint32_t node_id, uint32_t pid)
{
    return MU_ANY(member, core->membership.members, core->membership.members_count,
                  member->node_id == node_id && member->pid == pid);
}

bool
mu_view_has_ring_node(const struct mu_core *core, uint32_t node_id)
{
    return MU_ANY(node, core->membership.ring_nodes, core->membership.ring_nodes_count,
                  *node == node_id);
}

bool
mu_view_is_excluded(const struct mu_core *core, uint32_t node_id, uint32_t pid)
{
    return MU_ANY(item, core->membership.excluded, core->membership.excluded_count,
                  item->node_id == node_id && item->pid == pid);
}

/* Returns where the HELLO of a node stands; their count when there is none. */
static uint32_t
hello_index(const struct mu_core *core, uint32_t node_id)
{
    uint32_t i = 0;

    while (i < core->membership.hellos_count && core->membership.hellos[i].node_id != node_id) {
        i++;
    }
    return i;
}

bool
mu_view_has_hello(const struct mu_core *core, uint32_t node_id)
{
    return hello_index(core, node_id) < core->membership.hellos_count;
}

struct mu_core_hello *
mu_view_find_hello(struct mu_core *core, uint32_t node_id)
{
    uint32_t i = hello_index(core, node_id);

    return i < core->membership.hellos_count ? &core->membership.hellos[i] : NULL;
}

/* Who is being shot right now must not come in: the shot would hit the new
 * life. It may when it proves by its boot identity that the old one is over;
 * that of a node which this state has never seen proves nothing. A fencing
 * by lease has no such shot. */
bool
mu_view_may_join(struct mu_core *core, const struct mu_core_hello *hello)
{
    const struct mu_state_fence *fence =
        mu_state_find_fence(&core->state, hello->node_id);
    const struct mu_state_node *node =
        mu_state_find_node(&core->state, hello->node_id);

    if (mu_gather_is_unsupported(core, hello->body.feature_level) ||
        !mu_gather_may_count(core, hello) ||
        mu_machine_id_is_substitute(&core->state, node, hello->body.boot_id,
                                    hello->body.machine_id)) {
        return false;
    }
    /* A node without quorum has stopped its services, which only its fencing recovers at once. */
    if (fence && hello->body.is_hot && (hello->body.state_view & MU_HELLO_NO_QUORUM) == 0 &&
        mu_state_count_voters(&core->state) == 2 &&
        mu_fence_race_may_end_in_merge(&core->state, fence, &core->scratch)) {
        return true;
    }
    return !fence || !node || mu_fence_is_cancellable(&core->state, fence, &core->scratch) ||
           (node->boot_id[0] != '\0' &&
            strcmp(node->boot_id, hello->body.boot_id) != 0);
}

/* Members are kept sorted by node id. */
void
mu_view_add_member(struct mu_body_view *view, const struct mu_core_hello *hello,
                bool is_joiner)
{
    uint32_t at = view->members_count++;

    while (at > 0 && view->members[at - 1].node_id > hello->node_id) {
        view->members[at] = view->members[at - 1];
        at--;
    }
    view->members[at] = (struct mu_body_view_member){
        .node_id = hello->node_id,
        .pid = hello->pid,
        .incarnation = hello->incarnation,
        .boot_id = hello->body.boot_id,
        .feature_level = hello->body.feature_level,
        .processors = hello->body.processors,
        .is_joiner = is_joiner,
    };
}

void
mu_view_announce(struct mu_core *core, struct mu_body_view *view)
{
    core->membership.is_view_sent = true;
    /* If it is lost, it is said again before the others leave us out. */
    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS / 2);
    view_send(core, view);
}
