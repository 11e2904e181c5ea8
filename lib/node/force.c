/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forced operation, the local part: when this node asks to continue without a majority.
 *
 * An administrator's confirmation is about the membership in which it was given: it is discarded
 * when a node joins or leaves Corosync's ring. The replicated part is in apply_force.c; see
 * muster-protocol(7), FORCED OPERATION. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"
#include "replica/fence.h"
#include "replica/fence_lease.h"

/* A guard stores its record to disarm, and the report of that can be delayed by 2 s. */
static const int64_t DISARM_MS = 3000;

/* How long a confirmation waits for quorum: "pcs quorum unblock" confirms
 * first. */
static const int64_t CONFIRMED_MS = 600000;

static bool
is_force_pending(const struct mu_core *core, const struct mu_outbox_entry *entry)
{
    return entry->is_force && !entry->is_done && !mu_instant_is_due(entry->deadline, core->now);
}

bool
mu_force_is_pending(const struct mu_core *core)
{
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        if (is_force_pending(core, &core->outbox.entries.items[i])) {
            return true;
        }
    }
    return false;
}

void
mu_force_cancel(struct mu_core *core)
{
    core->force.confirmed_count = 0;
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        const struct mu_outbox_entry *entry = &core->outbox.entries.items[i];

        if (is_force_pending(core, entry)) {
            mu_client_cancel(core, i,
                             "request cancelled: the membership has changed; "
                             "check \"muster status\" before you retry");
        }
    }
}

static bool
is_confirmed_off(const struct mu_core *core, uint32_t node_id)
{
    for (uint32_t i = 0; i < core->force.confirmed_count; i++) {
        if (core->force.confirmed_ids[i] == node_id) {
            return true;
        }
    }
    return false;
}

/* Returns the ids of the nodes outside the ring, separated by spaces. */
static const char *
absent_node_ids_join(struct mu_core *core)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &core->scratch);
    mu_text_buffer_add(&text, "%s", "");
    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        if (!mu_view_has_ring_node(core, core->nodelist[i].id)) {
            mu_text_buffer_add(&text, " %u ", core->nodelist[i].id);
        }
    }
    return text.data;
}

/* Returns why the nodes in the ring cannot be forced, or null. */
static const char *
refusal_reason_find(struct mu_core *core)
{
    if (!core->membership.has_ring || !core->membership.is_in_group) {
        return "this node is not connected to Corosync; run \"muster cluster "
               "start\" first";
    }
    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        const struct mu_body_node *node = &core->nodelist[i];
        const struct mu_core_hello *hello = mu_view_find_hello(core, node->id);

        if (hello && mu_gather_is_unsupported(core, hello->body.feature_level)) {
            return mu_text_make(&core->scratch,
                                "node \"%s\" runs an older version of musterd; upgrade it",
                                node->name);
        }
        if (!hello && node->id != core->node_id && mu_view_has_ring_node(core, node->id)) {
            return mu_text_make(&core->scratch,
                                "node \"%s\" is running, but its musterd is not; run \"muster "
                                "cluster start\" on that node, or power it off",
                                node->name);
        }
    }
    return NULL;
}

/* Asks the members to continue alone; 'ids' are the nodes that are confirmed to be off. */
static struct mu_outbox_entry *
force_enqueue(struct mu_core *core, struct mu_request request, const char *ids)
{
    struct mu_outbox_entry *entry;

    mu_view_end_provisional(core);
    request.type = MU_REQUEST_FORCE_START;
    request.value = ids;
    if (request.client == 0) {
        request.request = mu_outbox_next_request(core);
    }
    entry = mu_client_enqueue(core, &request);
    entry->is_force = true;
    mu_gather_repeat_hello(core); /* The next HELLO announces it. */
    return entry;
}

/* 'names' are the nodes that the user was asked about; null stands for all. */
static const char *
unconfirmed_node_find(struct mu_core *core, const char *names)
{
    const char *list = mu_text_make(&core->scratch, ", %s,", names ? names : "");

    for (uint32_t i = 0; names && i < core->nodelist_count; i++) {
        const struct mu_body_node *node = &core->nodelist[i];

        if (!mu_view_has_ring_node(core, node->id) &&
            !strstr(list, mu_text_make(&core->scratch, ", %s,", node->name))) {
            return mu_text_make(&core->scratch,
                                "node \"%s\" has just left the membership; check "
                                "\"muster status\" before you retry",
                                node->name);
        }
    }
    return NULL;
}

/* Makes the local Corosync quorate. With a quorum device each node must do that itself. */
static void
quorum_unblock(struct mu_core *core)
{
    if (!core->membership.is_quorate) {
        core->force.is_unblocked = true;
        (void)mu_core_add(core, MU_EFFECT_UNBLOCK_QUORUM);
    }
}

const struct mu_forced_start *
mu_force_get_start(const struct mu_core *core)
{
    return &core->force.start;
}

void
mu_force_on_applied(struct mu_core *core, const struct mu_apply *apply)
{
    struct mu_core_force *force = &core->force;

    if (!force->is_applied) { /* Otherwise it is a repetition. */
        force->start =
            (struct mu_forced_start){.view = core->state.view, .node_id = apply->sender_id};
        (void)mu_text_format(force->start.user, sizeof(force->start.user), "%s",
                             apply->forced_by.user);
        (void)mu_text_format(force->start.message, sizeof(force->start.message), "%s",
                             apply->forced_by.message);
    }
    force->absent_count = 0;
    for (uint32_t i = 0; i < core->state.nodes_count; i++) {
        const struct mu_state_node *node = &core->state.nodes[i];

        if (mu_state_is_voter(node) && node->state == MU_NODE_STATE_DOWN &&
            force->absent_count < MU_MEMBERS_COUNT_MAX) {
            force->absent_ids[force->absent_count++] = node->id;
        }
    }
    force->is_applied = true;
    force->disarm_due = mu_instant_after(core->now, DISARM_MS);
    force->applied_view = core->state.view;
    quorum_unblock(core);
}

void
mu_force_start(struct mu_core *core, const struct mu_request *event)
{
    const char *obstacle = refusal_reason_find(core);

    obstacle = obstacle ? obstacle : unconfirmed_node_find(core, event->value);
    if (obstacle) {
        mu_client_reply(core, event, -EPROTO,
                        mu_text_make(&core->scratch, "cannot force a start: %s", obstacle));
        return;
    }
    quorum_unblock(core);
    force_enqueue(core, *event, absent_node_ids_join(core))->obstacle =
        core->membership.is_quorate
            ? "cannot force a start: this node has not been admitted to the cluster; for the cause, "
              "run \"muster status\" on each running node"
            : "cannot force a start: Corosync did not grant quorum; see the log of musterd and "
              "\"corosync-quorumtool -s\"";
}

void
mu_force_confirm_node_off(struct mu_core *core, const struct mu_request *event)
{
    const struct mu_state_node *node =
        mu_state_find_node_by_name(&core->state, event->node ? event->node : "");
    const char *obstacle = refusal_reason_find(core);
    bool is_complete = true;

    if (!node || mu_view_has_ring_node(core, node->id) || obstacle) {
        mu_client_reply(core, event, node ? -EPROTO : -ENOENT,
                        mu_text_make(&core->scratch, "cannot confirm that node \"%s\" is off: %s",
                                     event->node ? event->node : "",
                                     !node      ? "node not found; see \"muster status\""
                                     : obstacle ? obstacle
                                                : "the node is a Corosync member"));
        return;
    }
    if (!is_confirmed_off(core, node->id)) {
        core->force.confirmed_ids[core->force.confirmed_count++] = node->id;
    }
    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        uint32_t id = core->nodelist[i].id;

        is_complete &= mu_view_has_ring_node(core, id) || is_confirmed_off(core, id);
    }
    if (is_complete && !mu_force_is_pending(core)) {
        if (core->membership.is_provisional) {
            quorum_unblock(core); /* Its resources would be unmanaged during a wait for quorum. */
        }
        force_enqueue(core, (struct mu_request){.user = event->user}, absent_node_ids_join(core))
            ->deadline = mu_instant_after(core->now, CONFIRMED_MS);
    }
    mu_client_reply(core, event, 0,
                    is_complete ? "confirmed; the cluster starts once Corosync has quorum"
                                : "confirmed; the cluster is still waiting for other nodes");
}

/* Quorum that rests on nodes without a daemon is no mandate for the few with one. Nor is
 * quorum that Corosync gives back unasked: the others might have made changes meanwhile. */
static bool
is_eligible_minority(const struct mu_core *core)
{
    return 2 * core->membership.ring_nodes_count < core->nodelist_count &&
           (!core->allows_minority || !core->membership.is_outvoted || core->force.is_unblocked);
}

void
mu_force_request_before_change(struct mu_core *core, struct mu_span xml)
{
    const struct mu_state *state = &core->state;
    bool is_wanted;

    if (core->phase != MU_CORE_ACTIVE || !state->is_quorate || mu_apply_may_complete(state) ||
        mu_force_is_pending(core)) {
        return;
    }
    is_wanted = mu_apply_are_others_down(state) ? is_eligible_minority(core)
                                                : xml.size > 0 && mu_fence_any_pending(state) &&
                                                      mu_apply_is_fencing_change(state, xml);
    if (is_wanted) {
        (void)force_enqueue(core, (struct mu_request){.user = "musterd"}, "");
    }
}

static bool
has_member_with_lapsed_lease(const struct mu_state *state)
{
    return MU_ANY(node, state->nodes, state->nodes_count,
                  mu_state_find_member(state, node->id) &&
                      mu_fence_lease_status(node).state == MU_LEASE_LAPSED);
}

bool
mu_force_is_disarming(const struct mu_core *core)
{
    return core->force.is_applied && !mu_instant_is_due(core->force.disarm_due, core->now) &&
           has_member_with_lapsed_lease(&core->state);
}

/* An armed node that joins the forced nodes can lack the voters for a lease. Repeating the forced
 * start disarms it, and confirms nothing new: no node has left, and the others are still down. */
static bool
must_repeat_forced_start(struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return core->force.is_applied && core->force.applied_view != state->view &&
           mu_core_is_quorate(core) && mu_apply_are_others_down(state) &&
           has_member_with_lapsed_lease(state) && !refusal_reason_find(core);
}

void
mu_force_request_if_needed(struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (must_repeat_forced_start(core)) {
        core->force.applied_view = state->view;
        (void)force_enqueue(core, (struct mu_request){.user = "musterd"},
                            absent_node_ids_join(core));
    }
    MU_KEEP_IF(id, core->force.absent_ids, core->force.absent_count,
               !mu_state_find_member(state, *id));
    if (!state->is_complete && (state->proposal.is_present || state->jobs.jobs_count > 0) &&
        mu_view_coordinator(core) == core->node_id) {
        mu_force_request_before_change(core, (struct mu_span){0});
    }
}

void
mu_force_clear_forced_quorum(struct mu_core *core)
{
    core->force.is_unblocked = false;
    core->force.is_applied = false;
}
