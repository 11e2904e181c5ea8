/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/apply_link.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/params.h"
#include "replica/failure_record.h"
#include "replica/fence.h"
#include "replica/fence_request.h"
#include "replica/grace.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/unproven.h"

static const int64_t RETRY_SOON_MS = 1000;
static const int64_t RETRY_MISBEHAVED_MS = 5000;
/* An executor gives an attempt up after 3 to 6 s. One that has not even reported that hangs. */
static const int64_t ATTEMPT_MS_MAX = 8000;
/* A link that ends sooner during a split was probably taken back by the other half. */
static const int64_t CONTESTED_MS = 30000;
/* How long a node without a link waits for a plan that would connect it. */
static const int64_t ABANDONED_MS = 30000;
/* Without a route, attempts fail at once, but the other links take this long to fall silent. */
static const int64_t CUT_OFF_MS = 3000;
/* A longer step of cluster time means that the coordinator was held up, not the others. */
static const int64_t STEP_MS_MAX = 2000;

enum { SILENCES_MAX = 2, DOUBLINGS_MAX = 4 };

static void
change_report(struct mu_apply *apply, uint32_t node_id)
{
    mu_apply_add(apply, MU_OUTCOME_LINK)->node_id = node_id;
}

static bool
is_guest(const struct mu_state_node *node)
{
    return node->remote.kind != MU_REMOTE_KIND_REMOTE;
}

/* Records that the connection of 'node' was found stopped on a voter. */
static void
connection_record_stopped(struct mu_state *state, uint32_t voter_id,
                          const struct mu_state_node *node)
{
    struct mu_state_history *row;

    (void)mu_state_forget(state,
                          &(struct mu_state_filter){.node_id = voter_id, .resource = node->name});
    if (!mu_remotes_find_config(state, node)) {
        return;
    }
    row = mu_state_put_history(
        state, &(struct mu_state_history){
                   .node_id = voter_id,
                   .op = {.resource = node->name, .name = "monitor"},
                   .agent = {.class_name = "ocf", .provider = "pacemaker", .type = "remote"}});
    row->agent_class = MU_AGENT_OCF;
    row->call_id = state->next_call_id++;
    row->rc = row->expected_rc = MU_RC_NOT_RUNNING;
    row->status = MU_OP_STATUS_DONE;
    row->changed_ms = state->wall_ms;
}

static void
op_cancel(struct mu_apply *apply, const struct mu_pending_op *pending)
{
    mu_apply_add(apply, MU_OUTCOME_CANCEL)->op_id = pending->op_id;
    change_report(apply, pending->remote_id);
    mu_state_remove_pending_op(apply->state, pending->op_id);
    mu_apply_touch(apply);
}

/* Cancels the operations of connections on a voter: of one node, or with 0 of all. */
static void
ops_cancel(struct mu_apply *apply, uint32_t voter_id, uint32_t remote_id)
{
    const struct mu_state *state = apply->state;

    for (uint32_t i = state->pending_ops_count; i-- > 0;) {
        const struct mu_pending_op *pending = &state->pending_ops[i];

        if (pending->node_id == voter_id && pending->remote_id != 0 &&
            (remote_id == 0 || pending->remote_id == remote_id)) {
            op_cancel(apply, pending);
        }
    }
}

static void
link_mark_disconnected(struct mu_apply *apply, struct mu_state_node *node)
{
    node->executor_id = 0;
    node->remote.failed_ms = apply->state->time_ms;
    node->remote.lost_position = apply->state->position;
    node->remote.lease_end_ms = 0;
    /* A daemon that still wants to leave asks again on its next link. */
    (void)mu_state_set_attribute(apply->state, node, "shutdown", NULL);
    change_report(apply, node->id);
}

/* Without its source, the second half of a live migration is a start. The scheduler would
 * otherwise see no connection, and stop what runs on the node. */
static void
migration_convert_to_start(struct mu_state *state, const struct mu_state_node *node)
{
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        struct mu_pending_op *pending = &state->pending_ops[i];

        if (pending->remote_id == node->id && pending->task == MU_TASK_MIGRATE_FROM) {
            pending->task = MU_TASK_START;
            pending->op.name = "start";
            pending->migrate_source = pending->migrate_target = "";
        }
    }
}

static bool
is_connection_stopping(const struct mu_state *state, const struct mu_state_node *node)
{
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *pending = &state->pending_ops[i];

        if (pending->remote_id == node->id && pending->task == MU_TASK_STOP) {
            return true;
        }
    }
    return false;
}

void
mu_apply_link_disconnect(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_state *state = apply->state;

    if (node->executor_id == 0) {
        return;
    }
    if (is_connection_stopping(state, node)) {
        mu_apply_remote_clear_unreliable_lease(apply, node);
    }
    ops_cancel(apply, node->executor_id, node->id);
    migration_convert_to_start(state, node);
    connection_record_stopped(state, node->executor_id, node);
    /* The source of a live migration still has it on record. */
    for (uint32_t i = 0; i < state->members_count; i++) {
        const struct mu_state_history *row =
            mu_evidence_find_last_op(state, state->members[i].node_id, node->name);

        if (row && mu_evidence_get_activity(state, row) == MU_HOLD_YES) {
            connection_record_stopped(state, row->node_id, node);
        }
    }
    link_mark_disconnected(apply, node);
    mu_apply_touch(apply);
}

/* Decides what a node is whose link has just ended. */
static void
node_state_set_after_loss(struct mu_apply *apply, struct mu_state_node *node, const char *why)
{
    if (mu_remotes_runs_nothing(apply->state, node)) {
        mu_apply_remote_down(apply, node, why);
    } else {
        mu_apply_node_state(apply, node, MU_NODE_STATE_LOST_GRACE, why);
    }
}

/* Returns the pause before the link of 'node', which is ending, is made again. */
static int64_t
reconnect_delay_ms(const struct mu_state *state, const struct mu_state_node *node,
                   enum mu_link_cause cause)
{
    int64_t held_ms = state->time_ms - node->remote.failed_ms;

    if (cause != MU_LINK_CAUSE_CLOSED) {
        return cause == MU_LINK_CAUSE_MISBEHAVED ? RETRY_MISBEHAVED_MS : 0;
    }
    /* The other half keeps taking it. A longer pause would risk the lease if that half fails. */
    if (held_ms < CONTESTED_MS && state->is_quorate && !mu_remotes_has_sole_quorum(state) &&
        mu_state_level(state) >= MU_FEATURE_RECONNECT) {
        return MU_REMOTES_RETRY_MS;
    }
    return held_ms < RETRY_SOON_MS ? RETRY_SOON_MS : 0;
}

/* Returns whether 'node' is in the pause of a contested link. */
static bool
is_backing_off(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->remote.cause == MU_LINK_CAUSE_CLOSED && node->remote.attempts == 0 &&
           node->state == MU_NODE_STATE_LOST_GRACE &&
           node->remote.retry_ms > state->time_ms + RETRY_SOON_MS &&
           mu_state_level(state) >= MU_FEATURE_RECONNECT;
}

void
mu_apply_link_loss(struct mu_apply *apply, struct mu_state_node *node,
                   const struct mu_link_loss *loss)
{
    struct mu_state *state = apply->state;
    struct mu_state_remote *remote = &node->remote;
    int64_t pause_ms = reconnect_delay_ms(state, node, loss->cause);

    remote->avoid_id = node->executor_id;
    mu_apply_link_disconnect(apply, node);
    remote->cause = loss->cause;
    remote->failure = mu_state_text(state, loss->reason);
    remote->silences = loss->cause == MU_LINK_CAUSE_SILENT;
    remote->attempts = 0;
    /* Another partition might have taken the node. */
    node->is_unheard = loss->is_unheard || !mu_remotes_has_sole_quorum(state);
    if (node->is_unheard) {
        mu_apply_remote_clear_unreliable_lease(apply, node);
    }
    node_state_set_after_loss(
        apply, node, mu_text_make(apply->scratch, "its connection was lost: %s", loss->reason));
    remote->retry_ms = pause_ms > 0 ? state->time_ms + pause_ms : 0;
}

void
mu_apply_link_drop_all_of_member(struct mu_apply *apply, const struct mu_state_node *voter,
                                 const struct mu_link_loss *loss)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        if (state->nodes[i].executor_id == voter->id) {
            mu_apply_link_loss(apply, &state->nodes[i], loss);
        }
    }
    ops_cancel(apply, voter->id, 0);
}

/* Attempts on nodes that are off fall on the same moments, so that they share a plan. */
static int64_t
retry_time_ms(const struct mu_state *state, const struct mu_state_node *node)
{
    uint32_t attempts = node->remote.attempts;
    int64_t interval_ms = mu_remotes_reconnect_ms(state, node);
    /* A node with a block counts as down, but resets unless it is connected within its lease. */
    const bool is_at_risk = node->state == MU_NODE_STATE_DOWN &&
                            mu_unproven_has_block_on(state, node->id) &&
                            state->time_ms - node->remote.failed_ms < node->remote.lease_wait_ms;

    if (is_at_risk || node->state == MU_NODE_STATE_UNKNOWN ||
        (node->state == MU_NODE_STATE_LOST_GRACE && !mu_state_is_left_alone(node))) {
        return attempts > 1 ? state->time_ms + RETRY_SOON_MS : 0;
    }
    if (interval_ms > 0) {
        return state->time_ms + interval_ms;
    }
    return attempts <= DOUBLINGS_MAX
               ? state->time_ms + (RETRY_SOON_MS << (attempts > 0 ? attempts - 1 : 0))
               : (state->time_ms / MU_REMOTES_RETRY_MS + 1) * MU_REMOTES_RETRY_MS;
}

static void
node_mark_down_or_unclean(struct mu_apply *apply, struct mu_state_node *node, const char *why)
{
    const struct mu_config *config = apply->state->config;
    /* Without fencing an unclean remote node holds nothing up, and is shown as what it is. */
    bool is_trusted = config && (!config->options.startup_fencing || node->remote.is_suspected ||
                                 (!config->options.fencing_enabled && is_guest(node)));

    if (mu_remotes_was_down(node) || (node->state == MU_NODE_STATE_UNKNOWN && is_trusted)) {
        mu_apply_remote_down(apply, node, why);
        mu_apply_touch(apply);
        return;
    }
    mu_apply_node_lost(apply, node);
    mu_apply_node_state(apply, node, MU_NODE_STATE_UNCLEAN, why);
}

static bool
is_connection_awaited(const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_UNKNOWN ||
           (node->state == MU_NODE_STATE_LOST_GRACE && !mu_state_is_left_alone(node));
}

/* The link has stayed on the source of a live migration. */
static void
migration_undo(struct mu_state *state, const struct mu_state_node *node)
{
    struct mu_state_history *row = mu_state_get_history(
        state, &(struct mu_state_history){.node_id = node->executor_id, .op.resource = node->name});

    if (row && strcmp(row->op.name, "migrate_to") == 0) {
        row->op.name = "start";
        row->migrate_source = row->migrate_target = "";
    }
}

/* Returns whether enough attempts have failed, and for long enough. */
static bool
are_attempts_exhausted(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_remote *remote = &node->remote;
    int64_t lost_ms = state->time_ms - remote->failed_ms;

    /* The daemon of a bundle node is the container's first process: it never restarts. */
    if (remote->kind == MU_REMOTE_KIND_BUNDLE && remote->attempts > 2 && remote->silences == 0 &&
        node->state == MU_NODE_STATE_LOST_GRACE) {
        return true;
    }
    /* The fencing pause must have the time to begin. */
    if (lost_ms < CUT_OFF_MS && !is_guest(node) && state->remotes_count > 1 &&
        mu_remotes_may_be_cut_off(state)) {
        return false;
    }
    return lost_ms >= mu_remotes_monitor_timeout_ms(state, node) &&
           mu_grace_rejoin_ms(state, node) == 0 &&
           (remote->silences >= SILENCES_MAX ||
            (remote->attempts > 1 && lost_ms >= mu_grace_daemon_ms(state)));
}

/* Ends an attempt without a link. 'cause' NONE proves nothing about the node. */
static void
failed_attempt_handle(struct mu_apply *apply, struct mu_state_node *node,
                      const struct mu_pending_op *pending, const struct mu_link_loss *loss)
{
    struct mu_state *state = apply->state;
    struct mu_state_remote *remote = &node->remote;
    bool is_new_failure = strcmp(remote->failure, loss->reason) != 0;

    mu_apply_trace(apply, is_new_failure ? MU_TRACE_WARNING : MU_TRACE_DEBUG, MU_TOPIC_VIEW,
                   &(struct mu_trace){.node = node->name},
                   "node \"%s\" cannot connect to remote node \"%s\": %s",
                   mu_apply_node_name(apply, pending->node_id), node->name, loss->reason);
    remote->avoid_id = pending->node_id;
    connection_record_stopped(state, pending->node_id, node);
    op_cancel(apply, pending);
    if (node->executor_id != 0) {
        migration_undo(state, node);
        remote->retry_ms = state->time_ms + RETRY_MISBEHAVED_MS;
        return;
    }
    remote->failure = is_new_failure ? mu_state_text(state, loss->reason) : remote->failure;
    remote->cause = loss->cause != MU_LINK_CAUSE_NONE ? loss->cause : MU_LINK_CAUSE_EXECUTOR;
    remote->attempts++;
    if (mu_remotes_was_down(node) && loss->cause != MU_LINK_CAUSE_NONE) {
        node_mark_down_or_unclean(apply, node, "it is still unreachable");
    }
    if (is_connection_awaited(node) && loss->cause != MU_LINK_CAUSE_NONE &&
        mu_remotes_may_give_up(state, node)) {
        remote->silences += loss->cause == MU_LINK_CAUSE_SILENT;
        if (are_attempts_exhausted(state, node)) {
            node_mark_down_or_unclean(
                apply, node, mu_text_make(apply->scratch, "it is unreachable: %s", loss->reason));
        }
    }
    remote->retry_ms = retry_time_ms(state, node);
}

/* Returns why 'node' must not be connected now, or null. */
static const char *
admission_check(struct mu_apply *apply, struct mu_state_node *node, bool is_new_boot)
{
    struct mu_state *state = apply->state;
    const struct mu_state_fence *fence = mu_state_find_fence(state, node->id);

    if (mu_fence_request_continues_after_rejoin(state, node, apply->scratch) ||
        (fence && !is_new_boot &&
         (node->remote.is_condemned || !mu_fence_is_cancellable(state, fence, apply->scratch)))) {
        return "the node is being fenced";
    }
    if (is_new_boot) {
        mu_fence_end_by_boot(apply, node);
    } else {
        mu_fence_end(apply, node->id, false, "the node rejoined before it was fenced");
    }
    return mu_fence_late_ms(state, node->id) > 0 ? "an earlier fencing might still take effect"
                                                 : NULL;
}

/* Returns whether the daemon has done nothing that the state lacks. */
static bool
is_node_history_current(const struct mu_state_node *node, const struct mu_body_link *up)
{
    const struct mu_state_link *known = &node->remote.link;

    return node->state != MU_NODE_STATE_UNCLEAN && node->state != MU_NODE_STATE_UNKNOWN &&
           up->incarnation == node->incarnation && up->sequence <= node->remote.released &&
           (up->previous.epoch != known->epoch ? up->previous.epoch < known->epoch
                                               : up->previous.op_id <= known->op_id);
}

/* Makes the record fit the daemon that has answered, and returns how. */
static const char *
node_history_reconcile(struct mu_apply *apply, struct mu_state_node *node,
                       const struct mu_body_link *up, bool is_new_boot)
{
    struct mu_state *state = apply->state;

    if (is_new_boot) {
        mu_apply_node_forget(apply, node);
        mu_failure_record_reset_attributes(apply, node);
        (void)mu_unproven_unblock(apply->state, node->id, "");
        node->remote.lease_wait_ms = 0;
        return "it has connected after a boot";
    }
    if (node->state == MU_NODE_STATE_DOWN) {
        return "it has connected";
    }
    if (is_node_history_current(node, up)) {
        mu_runner_resume(state, node);
        mu_apply_repeat_void_probes(apply, node);
        return "its connection is restored";
    }
    mu_apply_link_disconnect(apply, node);
    mu_apply_node_lost(apply, node);
    mu_apply_node_reset(apply, node);
    node->remote.is_unprobed = true;
    return "it has connected, and its resources will be probed";
}

static void
link_mark_connected(struct mu_apply *apply, struct mu_state_node *node,
                    const struct mu_body_link *up)
{
    struct mu_state *state = apply->state;
    struct mu_state_remote *remote = &node->remote;

    node->executor_id = apply->sender_id;
    node->incarnation = up->incarnation;
    node->boot_id = mu_state_text(state, up->boot_id);
    node->has_run = true;
    node->was_fenced = false;
    *remote = (struct mu_state_remote){
        .kind = remote->kind,
        .link = up->link,
        .released = up->sequence > remote->released ? up->sequence : remote->released,
        .processors = up->processors,
        .version = mu_state_text(state, up->version),
        .failure = "",
        .failed_ms = state->time_ms,
        .is_unprobed = remote->is_unprobed,
        .kept_serial = remote->kept_serial,
        .lease_wait_ms = remote->lease_wait_ms,
        .first_op_id = remote->first_op_id};
    if (node->state == MU_NODE_STATE_DOWN || node->state == MU_NODE_STATE_UNKNOWN) {
        node->joined_view = state->view;
        remote->kept_serial = ++state->kept_serial;
    }
    mu_apply_remote_watchdog_report(apply, node, up->watchdog_ms);
    change_report(apply, node->id);
}

void
mu_apply_link_try_again(struct mu_apply *apply, struct mu_state_node *node, const char *why)
{
    node->remote.silences = node->remote.attempts = 0;
    node->remote.failed_ms = apply->state->time_ms;
    node->remote.retry_ms = 0;
    if (node->state == MU_NODE_STATE_UNCLEAN) {
        node->incarnation = 0; /* Its pending operations were given up: it is probed. */
        mu_apply_node_state(apply, node, MU_NODE_STATE_LOST_GRACE, why);
    }
}

void
mu_apply_link_fencing_resumed(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    if (mu_remotes_count_unreachable(state).is_paused) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (mu_remotes_is_unreachable(node) && !mu_state_find_fence(state, node->id)) {
            mu_apply_link_try_again(apply, node,
                                    "the fencing pause is over, and it is tried again");
        }
    }
}

static void
link_up_apply(struct mu_apply *apply, struct mu_state_node *node, const struct mu_body_link *up)
{
    struct mu_state *state = apply->state;
    const struct mu_pending_op *pending = mu_state_find_pending_op(state, up->link.op_id);
    bool is_new_boot = *node->boot_id && strcmp(node->boot_id, up->boot_id) != 0;
    bool was_paused = (mu_remotes_is_unreachable(node) || state->members_count == 1) &&
                      mu_remotes_count_unreachable(state).is_paused;
    const char *why;

    if (!pending || pending->remote_id != node->id || pending->node_id != apply->sender_id ||
        pending->link_epoch == 0 || pending->link_epoch != up->link.epoch ||
        mu_remotes_has_link(node, up->link) || up->sequence > INT64_MAX) {
        return;
    }
    if (pending->task == MU_TASK_START && node->executor_id != 0 &&
        node->executor_id != apply->sender_id) {
        connection_record_stopped(state, node->executor_id, node);
    }
    why = admission_check(apply, node, is_new_boot);
    pending = mu_state_find_pending_op(state, up->link.op_id);
    if (why && pending) {
        failed_attempt_handle(apply, node, pending, &(struct mu_link_loss){.reason = why});
    }
    if (why || !pending) {
        return;
    }
    if (node->executor_id == apply->sender_id) {
        node->executor_id = 0; /* Ending the former link would cancel this attempt. */
    }
    why = node_history_reconcile(apply, node, up, is_new_boot);
    link_mark_connected(apply, node, up);
    if (node->state != MU_NODE_STATE_LEAVING || !mu_state_get_attribute(node, "shutdown")) {
        mu_apply_node_state(apply, node, MU_NODE_STATE_ACTIVE, why);
    }
    if (was_paused) {
        mu_apply_link_fencing_resumed(apply);
    }
    if (node->remote.is_unprobed) {
        mu_apply_touch(apply);
    }
}

static void
entry_apply(struct mu_apply *apply, const struct mu_body_link *entry)
{
    struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(state, entry->node_id);

    if (node && node->is_remote && entry->news == MU_LINK_NEWS_UP) {
        link_up_apply(apply, node, entry);
        return;
    }
    if (!node || node->executor_id != apply->sender_id || !mu_remotes_has_link(node, entry->link)) {
        return;
    }
    if (entry->news == MU_LINK_NEWS_DOWN) {
        mu_apply_link_loss(apply, node,
                           &(struct mu_link_loss){.cause = entry->cause, .reason = entry->reason});
    } else if (entry->news == MU_LINK_NEWS_ARMED) {
        mu_apply_remote_watchdog_report(apply, node, entry->watchdog_ms);
    } else if (entry->news == MU_LINK_NEWS_MACHINE) {
        node->machine_id = entry->machine_id;
    } else if (node->state == MU_NODE_STATE_ACTIVE) {
        (void)mu_state_set_attribute(
            state, node, "shutdown",
            mu_text_make(apply->scratch, "%lld", (long long)(state->wall_ms / 1000)));
        mu_apply_node_state(apply, node, MU_NODE_STATE_LEAVING, "shutdown was requested");
        mu_failure_record_on_shutdown(apply, node);
    }
}

void
mu_apply_link_reports(struct mu_apply *apply, const struct mu_body_links *body)
{
    struct mu_state *state = apply->state;
    struct mu_state_member *member = mu_state_get_member(state, apply->sender_id);
    struct mu_state_node *sender = mu_state_get_node(state, apply->sender_id);
    const struct mu_body_link *machine =
        MU_FIND(entry, body->entries, body->entries_count, entry->news == MU_LINK_NEWS_MACHINE);

    if (!member || member->incarnation != apply->sender_incarnation ||
        mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        return;
    }
    /* Release 0.3 cannot decode such a message. The sender repeats the other entries. */
    if (machine && mu_state_level(state) < MU_FEATURE_MACHINE_ID) {
        return;
    }
    /* A member without links sends its own ID too, so that promises no further message. */
    if (machine && sender && machine->node_id == sender->id) {
        sender->machine_id = machine->machine_id;
        return;
    }
    member->links_due_ms = state->time_ms + MU_REMOTES_HANG_MS;
    for (uint32_t i = 0; i < body->entries_count; i++) {
        entry_apply(apply, &body->entries[i]);
    }
}

/* After a refusal, the number of a link can be ahead of the cluster's epoch. */
static uint64_t
next_link_epoch(const struct mu_state *state, uint32_t remote_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, remote_id);

    return node && node->remote.link.epoch > state->epoch &&
                   mu_state_level(state) >= MU_FEATURE_REMOTE_IN_USE
               ? node->remote.link.epoch
               : state->epoch;
}

void
mu_apply_link_init_pending_op(struct mu_state *state, struct mu_pending_op *pending)
{
    struct mu_state_node *node = mu_state_get_node(state, pending->node_id);

    if (node && node->is_remote) {
        pending->sequence = ++node->remote.released;
        mu_state_index_pending_op(state, pending);
    } else if (mu_remotes_is_connection(state, &pending->agent)) {
        pending->remote_id = mu_state_remote_id(pending->op.resource);
        if (pending->task == MU_TASK_START || pending->task == MU_TASK_MIGRATE_FROM) {
            pending->link_epoch = next_link_epoch(state, pending->remote_id);
        }
    }
}

/* The plan expects this, and goes on if the node is empty. */
static void
connection_stop_apply(struct mu_apply *apply, struct mu_state_node *node)
{
    struct mu_state *state = apply->state;
    bool was_leaving = node->state == MU_NODE_STATE_LEAVING;

    if (node->remote.is_unprobed && !mu_runner_is_outdated(state) &&
        mu_state_level(state) >= MU_FEATURE_EARLY_CONNECTION) {
        mu_apply_remote_mark_probed(apply);
    }
    link_mark_disconnected(apply, node);
    node->is_unheard = !mu_remotes_has_sole_quorum(state) && !mu_remotes_runs_nothing(state, node);
    node_state_set_after_loss(apply, node,
                              was_leaving ? "it has shut down" : "its connection was stopped");
    node->remote.has_shut_down = was_leaving && node->state == MU_NODE_STATE_DOWN &&
                                 mu_state_level(state) >= MU_FEATURE_REMOTE_SHUTDOWN;
    node->remote.retry_ms = was_leaving ? state->time_ms + 2 * RETRY_SOON_MS : 0;
    if (node->state == MU_NODE_STATE_LOST_GRACE && mu_safety_is_left_alone(state, node)) {
        node->grace_until_ms = INT64_MAX;
        node->remote.watchdog_ms = node->remote.lease_wait_ms = 0; /* It does not reset itself. */
    } else if (node->state == MU_NODE_STATE_LOST_GRACE && !was_leaving) {
        /* It is connected again to be emptied, which might fail each time. */
        node->remote.retry_ms = state->time_ms + RETRY_MISBEHAVED_MS;
    }
    if (was_leaving) {
        mu_apply_touch(apply);
    }
}

/* The node has a link with a higher number, from another partition. If that partition cannot have
 * quorum, this one raises its own number. The number then hides the other link, so the node is
 * probed as if its daemon had restarted. */
static void
refusal_apply(const struct mu_state *state, struct mu_state_node *node,
              const struct mu_pending_op *pending)
{
    node->has_run = true;
    if (mu_remotes_has_sole_quorum(state)) {
        const uint64_t step = mu_state_epoch_after(0);
        const uint32_t attempts = node->remote.attempts;

        /* The steps grow, because the other number is unknown and only a few attempts are left. */
        node->remote.link.epoch =
            pending->link_epoch +
            (step << 2 * (attempts < DOUBLINGS_MAX ? attempts : DOUBLINGS_MAX));
        node->incarnation = 0;
    }
}

/* A guest cannot answer then. A failure would ban its connection from the member, although the
 * container's next host might need just that member. */
static bool
is_host_lost(const struct mu_state *state, const struct mu_state_node *guest)
{
    const char *container = mu_remotes_find_container(state, guest);

    return container && mu_state_level(state) >= MU_FEATURE_LOST_HOST &&
           MU_ANY(host, state->nodes, state->nodes_count,
                  host->state == MU_NODE_STATE_UNCLEAN &&
                      mu_safety_hold(state, host, container) == MU_HOLD_YES);
}

bool
mu_apply_link_result(struct mu_apply *apply, const struct mu_pending_op *pending,
                     const struct mu_op_result *result)
{
    struct mu_state_node *node = mu_state_get_node(apply->state, pending->remote_id);
    bool is_success = result->end == MU_OP_END_EXITED && result->rc == MU_RC_OK;
    const struct mu_link_loss loss = {
        .cause = result->end == MU_OP_END_TIMEOUT ? MU_LINK_CAUSE_SILENT : MU_LINK_CAUSE_CLOSED,
        .reason = result->reason && *result->reason ? result->reason : "no reason was given"};

    if (!node || !node->is_remote) {
        return false;
    }
    if (pending->task == MU_TASK_STOP && node->executor_id == pending->node_id) {
        connection_stop_apply(apply, node);
    }
    if (pending->link_epoch == 0) {
        return false;
    }
    if (mu_remotes_has_link(node, (struct mu_state_link){pending->link_epoch, pending->op_id})) {
        if (!is_success) {
            mu_apply_link_loss(apply, node, &loss);
        } else if (!mu_remotes_find_config(apply->state, node) &&
                   mu_state_level(apply->state) >= MU_FEATURE_RECONNECT) {
            /* A removed connection has no history yet, so a plan on its way lacks the stop. */
            mu_apply_touch(apply);
        }
        return !is_success;
    }
    if (is_guest(node) && node->state == MU_NODE_STATE_DOWN && !is_success &&
        !is_host_lost(apply->state, node)) {
        /* Its daemon has not come up: that is a failure, which recovers the container. */
        node->remote.cause = loss.cause;
        node->remote.failure = mu_state_text(apply->state, loss.reason);
        return false;
    }
    if (result->rc == MU_REMOTES_RC_IN_USE && is_connection_awaited(node) &&
        mu_state_level(apply->state) >= MU_FEATURE_REMOTE_IN_USE) {
        refusal_apply(apply->state, node, pending);
    }
    failed_attempt_handle(apply, node, pending, &loss);
    return true;
}

static void
member_timeouts_check(struct mu_apply *apply, int64_t skipped_ms)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->members_count; i++) {
        struct mu_state_member *member = &state->members[i];
        const struct mu_state_node *voter = mu_state_find_node(state, member->node_id);
        bool has_links = false;

        member->links_due_ms += member->links_due_ms != 0 ? skipped_ms : 0;
        if (!voter || member->links_due_ms == 0 || member->links_due_ms > state->time_ms) {
            continue;
        }
        member->links_due_ms = 0;
        for (uint32_t k = 0; k < state->nodes_count; k++) {
            has_links |= state->nodes[k].executor_id == voter->id;
        }
        if (has_links) {
            mu_apply_link_drop_all_of_member(
                apply, voter,
                &(struct mu_link_loss){
                    .cause = MU_LINK_CAUSE_EXECUTOR,
                    .reason =
                        mu_text_make(apply->scratch, "musterd on node \"%s\" hangs", voter->name)});
        }
    }
}

static void
attempt_timeouts_check(struct mu_apply *apply, int64_t skipped_ms)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = state->pending_ops_count; i-- > 0;) {
        struct mu_pending_op *pending = &state->pending_ops[i];
        struct mu_state_node *node =
            pending->link_epoch != 0 ? mu_state_get_node(state, pending->remote_id) : NULL;

        if (!node || (is_guest(node) && node->state != MU_NODE_STATE_LOST_GRACE) ||
            node->executor_id == pending->node_id) {
            continue;
        }
        pending->deadline_ms += skipped_ms;
        if (mu_runner_age_ms(state, pending) >= ATTEMPT_MS_MAX) {
            failed_attempt_handle(
                apply, node, pending,
                &(struct mu_link_loss){.reason = "the member reported no result"});
        }
    }
}

/* A cold start has found a guest that was removed together with its container. The stop of that
 * container is planned anyway. A fencing would find no device, and hold up that of the host. */
static bool
is_removed_guest(const struct mu_state *state, const struct mu_state_node *node)
{
    const char *container = mu_remotes_find_container(state, node);

    return node->state == MU_NODE_STATE_UNKNOWN && container &&
           mu_state_resolve_id(state, container) == MU_CONFIG_NONE;
}

/* The plan connects a guest only after it has restarted the container, and that waits for an
 * operation in the guest, which needs the connection. */
static bool
is_guest_deadlocked(const struct mu_state *state, const struct mu_state_node *node)
{
    const char *container = mu_remotes_find_container(state, node);

    return container && mu_state_next_pending_op(state, node, NULL) &&
           mu_runner_may_plan(state, container, MU_TASK_STOP);
}

/* No plan starts the connection, for example because its container is to stop. */
static bool
is_connection_abandoned(const struct mu_state *state, const struct mu_state_node *node)
{
    /* A planned start can be that of a service which has taken the connection's ID. */
    const bool is_replaced = !mu_remotes_find_by_connection(state, node->name) &&
                             mu_state_find_primitive(state->config, node->name) != MU_CONFIG_NONE &&
                             mu_state_level(state) >= MU_FEATURE_REPLACED_CONNECTION;

    return state->time_ms - node->remote.failed_ms >= ABANDONED_MS && node->remote.retry_ms == 0 &&
           mu_safety_is_managed(state, node->name) && !is_removed_guest(state, node) &&
           (is_replaced || !mu_runner_may_plan(state, node->name, MU_TASK_START) ||
            is_guest_deadlocked(state, node));
}

/* Returns whether 'node' has become overdue in the last 'step_ms', and needs a new plan for
 * that. */
static bool
has_become_overdue(const struct mu_state *state, const struct mu_state_node *node, int64_t step_ms)
{
    int64_t overdue_ms = state->time_ms - node->remote.failed_ms - MU_REMOTES_OVERDUE_MS;

    return overdue_ms >= 0 && overdue_ms < step_ms &&
           mu_state_level(state) >= MU_FEATURE_RECONNECT &&
           !mu_runner_may_plan(state, node->name, MU_TASK_START);
}

/* Such members try no connection, so the wait shows nothing about a remote node. */
static bool
are_all_members_condemned(const struct mu_state *state)
{
    return state->fences_count > 0 && mu_state_level(state) >= MU_FEATURE_CONDEMNED_MEMBERS &&
           MU_ALL(member, state->members, state->members_count,
                  mu_state_find_fence(state, member->node_id));
}

void
mu_apply_link_tick(struct mu_apply *apply, int64_t elapsed_ms)
{
    struct mu_state *state = apply->state;
    int64_t skipped_ms = elapsed_ms > STEP_MS_MAX ? elapsed_ms - STEP_MS_MAX : 0;
    bool is_decisive = mu_remotes_has_sole_quorum(state);
    const bool can_connect = !are_all_members_condemned(state);
    bool is_retry_due = false;

    member_timeouts_check(apply, skipped_ms);
    attempt_timeouts_check(apply, skipped_ms);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (!node->is_remote) {
            continue;
        }
        if (mu_state_is_left_alone(node) && !mu_safety_is_left_alone(state, node)) {
            node->grace_until_ms = 0;
            node->remote.failed_ms = state->time_ms;
            is_retry_due = true;
        } else if (is_connection_awaited(node)) {
            const bool may_give_up =
                can_connect && (is_decisive || mu_remotes_may_give_up(state, node));

            node->remote.failed_ms += may_give_up ? skipped_ms : elapsed_ms;
            if (mu_remotes_was_down(node) &&
                !mu_runner_may_plan(state, node->name, MU_TASK_START)) {
                mu_apply_remote_down(apply, node, "its connection is not started");
                is_retry_due = true;
            } else if (may_give_up && is_connection_abandoned(state, node)) {
                node_mark_down_or_unclean(apply, node, "no member can run its connection");
            } else if (may_give_up && has_become_overdue(state, node, elapsed_ms - skipped_ms)) {
                is_retry_due = true;
            }
        }
        if (node->remote.retry_ms != 0 && (node->remote.retry_ms <= state->time_ms ||
                                           (is_decisive && is_backing_off(state, node)))) {
            node->remote.retry_ms = 0;
            is_retry_due = true;
        }
    }
    if (is_retry_due) {
        mu_apply_touch(apply);
    }
}
