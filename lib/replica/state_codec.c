/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state as bytes and back.
 *
 * One function per kind of row serves both directions (see archive.h), so that
 * encoding and decoding cannot drift apart. */

#include <errno.h>
#include <string.h>

#include "base/panic.h"
#include "base/rows.h"
#include "replica/body.h"
#include "replica/old_reason.h"
#include "replica/state.h"
#include "replica/unproven.h"
#include "wire/archive.h"
#include "wire/list.h"

#define COMPACT_SIZE_MIN (512 << 10)

static void
visit_member(struct mu_archive *archive, struct mu_state_member *member)
{
    mu_archive_u32(archive, &member->node_id);
    mu_archive_u64(archive, &member->incarnation);
    mu_archive_u32(archive, &member->feature_level);
    mu_archive_u32(archive, &member->processors);
    mu_archive_bool(archive, &member->has_promised);
}

static void
visit_node(struct mu_archive *archive, struct mu_state_node *node)
{
    mu_archive_u32(archive, &node->id);
    mu_archive_text(archive, &node->name);
    node->state = (enum mu_node_state)mu_archive_enum(archive, node->state,
                                                 MU_NODE_STATE_DOWN + 1);
    mu_archive_u64(archive, &node->incarnation);
    mu_archive_text(archive, &node->boot_id);
    mu_archive_u64(archive, &node->joined_view);
    mu_archive_i64(archive, &node->since_ms);
    mu_archive_i64(archive, &node->grace_until_ms);
    mu_archive_bool(archive, &node->has_run);
    mu_archive_bool(archive, &node->was_fenced);
    mu_archive_pairs(archive, &node->attributes, &node->attributes_count);
}

static void
visit_history_as(struct mu_archive *archive, struct mu_state_history *row, bool has_codes)
{
    int32_t status = row->status;

    mu_archive_u32(archive, &row->node_id);
    mu_archive_text(archive, &row->op.resource);
    row->slot =
        (enum mu_slot)mu_archive_enum(archive, row->slot, MU_SLOT_RECURRING + 1);
    mu_archive_text(archive, &row->op.name);
    mu_archive_i64(archive, &row->op.interval_ms);
    row->agent_class = (enum mu_agent_class)mu_archive_enum(
        archive, row->agent_class, MU_AGENT_OTHER + 1);
    mu_archive_text(archive, &row->agent.class_name);
    mu_archive_text(archive, &row->agent.provider);
    mu_archive_text(archive, &row->agent.type);
    mu_archive_i32(archive, &row->call_id);
    mu_archive_i32(archive, &row->rc);
    mu_archive_i32(archive, &row->expected_rc);
    mu_archive_i32(archive, &status);
    if (archive->reader) {
        if (status < MU_OP_STATUS_PENDING || status > MU_OP_STATUS_INVALID) {
            archive->reader->has_failed = true;
            status = MU_OP_STATUS_ERROR;
        }
        row->status = (enum mu_op_status)status;
    }
    mu_archive_i64(archive, &row->changed_ms);
    mu_archive_i64(archive, &row->exec_ms);
    (has_codes ? mu_reason_visit_exit : mu_old_reason_visit_exit)(archive, row);
    mu_archive_text(archive, &row->params_digest);
    mu_archive_text(archive, &row->migrate_source);
    mu_archive_text(archive, &row->migrate_target);
    if (archive->reader) {
        row->parts = mu_state_no_parts();
    }
}

static void
visit_history(struct mu_archive *archive, struct mu_state_history *row)
{
    visit_history_as(archive, row, true);
}

static void
visit_old_history(struct mu_archive *archive, struct mu_state_history *row)
{
    visit_history_as(archive, row, false);
}

/* Each node gets its part of 'rows'. False if the rows are not sorted by node. */
static bool
histories_split(struct mu_state *state, struct mu_state_history *rows, uint32_t count)
{
    struct mu_state_node_history *history = NULL;

    state->node_histories = NULL;
    state->node_histories_count = state->node_histories_capacity = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (history && rows[i].node_id < history->node_id) {
            return false;
        }
        if (!history || rows[i].node_id != history->node_id) {
            MU_ROWS_ROOM(state->arena, state->node_histories, state->node_histories_count,
                         state->node_histories_capacity);
            history = &state->node_histories[state->node_histories_count++];
            *history =
                (struct mu_state_node_history){.node_id = rows[i].node_id, .rows = &rows[i]};
        }
        history->capacity = ++history->count;
        if (rows[i].call_id > history->call_id_max) {
            history->call_id_max = rows[i].call_id;
        }
    }
    return true;
}

/* The histories of all nodes are encoded as one list. */
static void
visit_histories(struct mu_archive *archive, struct mu_state *state, bool has_codes)
{
    struct mu_state_history_cursor cursor = {0};
    struct mu_state_history *rows = NULL;
    struct mu_state_history *row;
    uint32_t count = 0;

    if (archive->reader) {
        MU_ARCHIVE_LIST(archive, rows, count, (has_codes ? visit_history : visit_old_history));
        if (!histories_split(state, rows, count)) {
            archive->reader->has_failed = true;
        }
        return;
    }
    for (uint32_t i = 0; i < state->node_histories_count; i++) {
        count += state->node_histories[i].count;
    }
    mu_archive_count(archive, &count);
    while ((row = mu_state_next_history(state, &cursor))) {
        visit_history_as(archive, row, has_codes);
    }
}

static void
visit_histories_promoted(struct mu_archive *archive, struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        mu_archive_bool(archive, &row->was_promoted);
    }
}

static void
visit_flight(struct mu_archive *archive, struct mu_pending_op *flight)
{
    mu_archive_u64(archive, &flight->op_id);
    mu_archive_u32(archive, &flight->node_id);
    mu_archive_text(archive, &flight->op.resource);
    mu_archive_text(archive, &flight->instance);
    flight->task =
        (enum mu_task)mu_archive_enum(archive, flight->task, MU_TASK_PSEUDO + 1);
    mu_archive_text(archive, &flight->op.name);
    mu_archive_i64(archive, &flight->op.interval_ms);
    mu_archive_i64(archive, &flight->timeout_ms);
    mu_archive_i32(archive, &flight->expected_rc);
    mu_archive_text(archive, &flight->agent.class_name);
    mu_archive_text(archive, &flight->agent.provider);
    mu_archive_text(archive, &flight->agent.type);
    mu_archive_text(archive, &flight->migrate_source);
    mu_archive_text(archive, &flight->migrate_target);
    mu_archive_pairs(archive, &flight->meta, &flight->meta_count);
    mu_archive_i64(archive, &flight->deadline_ms);
    mu_archive_i64(archive, &flight->released_wall_ms);
    mu_archive_u32(archive, &flight->action);
    mu_archive_i64(archive, &flight->lock_ms);
}

static void
visit_fence_as(struct mu_archive *archive, struct mu_state_fence *fence, bool has_codes)
{
    mu_archive_u64(archive, &fence->op_id);
    mu_archive_u32(archive, &fence->target_id);
    mu_archive_text(archive, &fence->action);
    fence->state = (enum mu_fence_state)mu_archive_enum(archive, fence->state,
                                                   MU_FENCE_CANCELLED + 1);
    mu_archive_u32(archive, &fence->executor_id);
    mu_archive_u64(archive, &fence->target_incarnation);
    mu_archive_text(archive, &fence->device);
    mu_archive_u32(archive, &fence->attempt);
    mu_archive_u32(archive, &fence->step);
    mu_archive_u32(archive, &fence->tries);
    mu_archive_u32(archive, &fence->rounds);
    mu_archive_i64(archive, &fence->due_ms);
    mu_archive_i64(archive, &fence->delay_ms);
    mu_archive_i64(archive, &fence->asked_wall_ms);
    mu_archive_i64(archive, &fence->ended_wall_ms);
    (has_codes ? mu_reason_visit_fence : mu_old_reason_visit_fence)(archive, fence);
    mu_archive_u32(archive, &fence->action_index);
    if (archive->reader) {
        fence->cause = "";
    }
}

static void
visit_fence(struct mu_archive *archive, struct mu_state_fence *fence)
{
    visit_fence_as(archive, fence, true);
}

static void
visit_old_fence(struct mu_archive *archive, struct mu_state_fence *fence)
{
    visit_fence_as(archive, fence, false);
}

static void
visit_fence_cause(struct mu_archive *archive, struct mu_state_fence *fence, bool has_codes)
{
    mu_archive_text(archive, &fence->cause);
    if (archive->reader && !has_codes) {
        fence->cause_resource = mu_old_reason_find_resource(archive->arena, fence->cause);
    }
}

static void
visit_fence_lease(struct mu_archive *archive, struct mu_state_fence *fence)
{
    mu_archive_u32(archive, &fence->lease_attempt);
    mu_archive_i64(archive, &fence->lease_due_ms);
    mu_archive_bool(archive, &fence->is_by_lease);
}

static void
visit_duration(struct mu_archive *archive, struct mu_state_duration *row)
{
    mu_archive_text(archive, &row->name);
    row->task = (enum mu_task)mu_archive_enum(archive, row->task,
                                              MU_TASK_PSEUDO + 1);
    mu_archive_u32(archive, &row->node_id);
    mu_archive_i32(archive, &row->call_id);
    mu_archive_i64(archive, &row->newest_ms);
    mu_archive_i64(archive, &row->mean_ms);
}

static void
visit_ticket(struct mu_archive *archive, struct mu_status_ticket *ticket)
{
    mu_archive_text(archive, &ticket->id);
    mu_archive_bool(archive, &ticket->is_granted);
    mu_archive_bool(archive, &ticket->is_standby);
    mu_archive_i64(archive, &ticket->last_granted_s);
}

static void
visit_lock(struct mu_archive *archive, struct mu_state_lock *lock)
{
    mu_archive_u32(archive, &lock->node_id);
    mu_archive_text(archive, &lock->resource);
    mu_archive_i64(archive, &lock->since_ms);
}

static void
visit_move(struct mu_archive *archive, struct mu_state_move *move)
{
    mu_archive_u32(archive, &move->node_id);
    mu_archive_u32(archive, &move->target_id);
    mu_archive_text(archive, &move->resource);
}

static void
visit_locks(struct mu_archive *archive, struct mu_state *state)
{
    MU_ARCHIVE_LIST(archive, state->locks, state->locks_count, visit_lock);
}

static void
visit_tickets(struct mu_archive *archive, struct mu_state *state)
{
    MU_ARCHIVE_LIST(archive, state->tickets, state->tickets_count, visit_ticket);
}

static void
visit_tickets_attributes(struct mu_archive *archive, struct mu_state *state)
{
    for (uint32_t i = 0; i < state->tickets_count; i++) {
        mu_archive_pairs(archive, &state->tickets[i].attributes,
                         &state->tickets[i].attributes_count);
    }
}

static void
visit_removed_row(struct mu_archive *archive, struct mu_state_removed *row)
{
    mu_archive_text(archive, &row->resource);
    row->agent_class = (enum mu_agent_class)mu_archive_enum(
        archive, row->agent_class, MU_AGENT_OTHER + 1);
    mu_archive_text(archive, &row->class_name);
    mu_archive_text(archive, &row->provider);
    mu_archive_text(archive, &row->type);
}

static void
visit_removed(struct mu_archive *archive, struct mu_state *state)
{
    MU_ARCHIVE_LIST(archive, state->removed, state->removed_count, visit_removed_row);
    mu_archive_u64(archive, &state->removed_index);
}

/* Each part came with a later version. */
void
mu_state_visit_kept(struct mu_archive *archive, struct mu_state *state)
{
    visit_locks(archive, state);
    if (mu_archive_more(archive, true)) {
        visit_tickets(archive, state);
    }
    if (mu_archive_more(archive, true)) {
        visit_tickets_attributes(archive, state);
    }
    if (mu_archive_more(archive, true)) {
        visit_removed(archive, state);
    }
}

static void
visit_request(struct mu_archive *archive, struct mu_state_request *request)
{
    mu_archive_u64(archive, &request->incarnation);
    mu_archive_u64(archive, &request->request);
}

static void
visit_proposal(struct mu_archive *archive, struct mu_state_proposal *proposal)
{
    mu_archive_bool(archive, &proposal->is_present);
    if (!proposal->is_present) {
        *proposal = mu_state_no_proposal();
        return;
    }
    mu_archive_u64(archive, &proposal->index);
    mu_archive_u64(archive, &proposal->origin_incarnation);
    mu_archive_u64(archive, &proposal->request);
    mu_body_ids(archive, proposal->acked, &proposal->acked_count);
    mu_body_ids(archive, proposal->refused, &proposal->refused_count);
    mu_archive_text(archive, &proposal->refusal);
    mu_archive_span(archive, &proposal->xml);
    mu_archive_span(archive, &proposal->former);
    mu_revision_visit_author(archive, &proposal->author);
}

static void
visit_scalars(struct mu_archive *archive, struct mu_state *state)
{
    mu_archive_u64(archive, &state->position);
    mu_archive_u64(archive, &state->epoch);
    mu_archive_u64(archive, &state->view);
    mu_archive_bool(archive, &state->is_quorate);
    mu_archive_bool(archive, &state->had_quorum);
    mu_archive_bool(archive, &state->is_complete);
    mu_archive_u64(archive, &state->version);
    mu_archive_u64(archive, &state->next_op_id);
    mu_archive_i32(archive, &state->next_call_id);
    mu_archive_i64(archive, &state->time_ms);
    mu_archive_i64(archive, &state->wall_ms);
    mu_archive_i64(archive, &state->quorate_since_ms);
    mu_archive_i64(archive, &state->admin_epoch);
    mu_archive_i64(archive, &state->config_epoch);
    mu_archive_u64(archive, &state->config_view_epoch);
    mu_archive_u64(archive, &state->config_index);
    mu_archive_u64(archive, &state->plan_version);
    mu_archive_u64(archive, &state->plan_number);
    mu_archive_bool(archive, &state->is_plan_dropped);
}

static void
visit_damped(struct mu_archive *archive, struct mu_state_damped *damped)
{
    mu_archive_u32(archive, &damped->node_id);
    mu_archive_text(archive, &damped->name);
    mu_archive_text(archive, &damped->value);
    mu_archive_bool(archive, &damped->has_value);
    mu_archive_i64(archive, &damped->due_ms);
}

/* Most rows have none. */
static void
visit_parts(struct mu_archive *archive, struct mu_state_parts *parts)
{
    bool is_known = mu_state_has_parts(parts);

    mu_archive_bool(archive, &is_known);
    if (is_known) {
        mu_body_parts(archive, parts);
    }
}

static void
visit_histories_parts(struct mu_archive *archive, struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        visit_parts(archive, &row->parts);
    }
}

static void
visit_job_entry(struct mu_archive *archive, struct mu_state_job_entry *entry)
{
    entry->type = (enum mu_job_entry_type)mu_archive_enum(archive, entry->type,
                                                          MU_JOB_ENTRY_TYPES_COUNT);
    mu_archive_u64(archive, &entry->incarnation);
    mu_archive_u64(archive, &entry->request);
    mu_archive_u32(archive, &entry->node_id);
    mu_archive_span(archive, &entry->bytes);
}

static void
visit_jobs(struct mu_archive *archive, struct mu_state *state)
{
    mu_archive_bool(archive, &state->proposal.is_jobs);
    MU_ARCHIVE_ROWS(archive, state->job_entries, state->job_entries_count,
                    state->job_entries_capacity, visit_job_entry);
    mu_archive_u32(archive, &state->job_entries_proposed);
    if (state->job_entries_proposed > state->job_entries_count) {
        mu_assert(archive->reader);
        archive->reader->has_failed = true;
        state->job_entries_proposed = 0;
    }
    mu_archive_bool(archive, &state->is_config_waiting);
    mu_job_table_visit(archive, &state->jobs);
}

/* Members that follow the tables: their place in the encoding is fixed by release 0.2. */
static void
visit_appendix(struct mu_archive *archive, struct mu_state *state)
{
    struct mu_state_proposal *proposal = &state->proposal;

    mu_body_ids(archive, proposal->asked, &proposal->asked_count);
    mu_archive_u32(archive, &proposal->needed_count);
    mu_archive_bool(archive, &proposal->is_refused);
    mu_body_zone(archive, &state->zone);
    MU_ARCHIVE_LIST(archive, state->damped, state->damped_count, visit_damped);
    visit_histories_parts(archive, state);
    visit_jobs(archive, state);
    visit_tickets_attributes(archive, state);
}

static void
visit_remote(struct mu_archive *archive, struct mu_state_remote *remote)
{
    remote->kind =
        (enum mu_remote_kind)mu_archive_enum(archive, remote->kind, MU_REMOTE_KIND_BUNDLE + 1);
    mu_body_link_id(archive, &remote->link);
    mu_archive_u64(archive, &remote->released);
    mu_archive_u32(archive, &remote->processors);
    mu_archive_text(archive, &remote->version);
    remote->cause =
        (enum mu_link_cause)mu_archive_enum(archive, remote->cause, MU_LINK_CAUSE_EXECUTOR + 1);
    mu_archive_text(archive, &remote->failure);
    mu_archive_u32(archive, &remote->avoid_id);
    mu_archive_u32(archive, &remote->silences);
    mu_archive_u32(archive, &remote->attempts);
    mu_archive_i64(archive, &remote->failed_ms);
    mu_archive_i64(archive, &remote->retry_ms);
    mu_archive_bool(archive, &remote->is_unprobed);
    mu_archive_bool(archive, &remote->is_released);
    mu_archive_bool(archive, &remote->is_condemned);
    mu_archive_u64(archive, &remote->kept_serial);
    mu_archive_i64(archive, &remote->lease_ms);
    mu_archive_i64(archive, &remote->watchdog_ms);
    mu_archive_i64(archive, &remote->lease_wait_ms);
    mu_archive_u64(archive, &remote->lost_position);
    mu_archive_i64(archive, &remote->lease_end_ms);
}

static void
visit_remotes(struct mu_archive *archive, struct mu_state *state)
{
    mu_archive_u64(archive, &state->kept_serial);
    for (uint32_t i = 0; i < state->members_count; i++) {
        mu_archive_u64(archive, &state->members[i].kept_serial);
        mu_archive_i64(archive, &state->members[i].links_due_ms);
    }
    state->remotes_count = 0;
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        mu_archive_bool(archive, &node->is_remote);
        if (node->is_remote) {
            state->remotes_count++;
            mu_archive_u32(archive, &node->executor_id);
            visit_remote(archive, &node->remote);
        }
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        mu_archive_u64(archive, &state->pending_ops[i].sequence);
        mu_archive_u64(archive, &state->pending_ops[i].link_epoch);
        mu_archive_u32(archive, &state->pending_ops[i].remote_id);
    }
}

static void
visit_shutdowns(struct mu_archive *archive, struct mu_state *state, bool is_own)
{
    if (!is_own &&
        (state->members_count == 0 || mu_state_level(state) < MU_FEATURE_REMOTE_SHUTDOWN)) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (state->nodes[i].is_remote) {
            mu_archive_bool(archive, &state->nodes[i].remote.has_shut_down);
        }
    }
}

static void
visit_writers(struct mu_archive *archive, struct mu_state *state)
{
    mu_revision_visit_table(archive, &state->writers);
    mu_revision_visit_writers(archive, &state->revisions);
    mu_revision_visit_table(archive, &state->proposal.writers);
    mu_revision_visit_writer(archive, &state->proposal.author);
}

static void
visit_inactive(struct mu_archive *archive, struct mu_state_inactive *set)
{
    visit_history(archive, &set->row);
    mu_body_node_set(archive, &set->nodes);
}

static void
visit_additions_0_4(struct mu_archive *archive, struct mu_state *state, bool is_own)
{
    /* A state without members has no level, and can be a recording of release 0.3. */
    const uint32_t level = state->members_count > 0 ? mu_state_level(state) : 0;

    if (is_own || level >= MU_FEATURE_WRITERS) {
        visit_writers(archive, state);
    }
    if (is_own || level >= MU_FEATURE_USER_VALUES) {
        mu_archive_pairs(archive, &state->user_values, &state->user_values_count);
    }
    if (is_own || level >= MU_FEATURE_CONFIRMED_OFF) {
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            mu_archive_bool(archive, &state->nodes[i].is_confirmed_off);
        }
    }
    for (uint32_t i = 0; (is_own || level >= MU_FEATURE_MACHINE_ID) && i < state->nodes_count; i++) {
        mu_archive_u64(archive, &state->nodes[i].machine_id);
    }
    for (uint32_t i = 0; (is_own || level >= MU_FEATURE_FENCE_CLIENT) && i < state->fences_count;
         i++) {
        mu_archive_u32(archive, &state->fences[i].origin_id);
        if (state->fences[i].origin_id != 0) {
            mu_archive_text(archive, &state->fences[i].client);
            mu_archive_i64(archive, &state->fences[i].timeout_ms);
        }
    }
    visit_shutdowns(archive, state, is_own);
    if (is_own || level >= MU_FEATURE_FORMER_AGENT) {
        mu_archive_pairs(archive, &state->exempt_nodes, &state->exempt_nodes_count);
        mu_archive_u64(archive, &state->agent_change_op_id);
        mu_archive_i32(archive, &state->agent_change_call_id);
        if (archive->reader) {
            state->exempt_nodes_capacity = state->exempt_nodes_count;
        }
    }
    if (is_own || level >= MU_FEATURE_SUPERSEDED_INDEX) {
        mu_archive_u64(archive, &state->superseded_index);
    }
    if (is_own || level >= MU_FEATURE_MISSED_BOOT) {
        mu_archive_u64(archive, &state->complete_epoch);
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            if (mu_state_is_voter(&state->nodes[i])) {
                mu_archive_bool(archive, &state->nodes[i].is_newly_down);
            }
        }
    }
    if (is_own || level >= MU_FEATURE_PROBE_SETS) {
        MU_ARCHIVE_ROWS(archive, state->inactive, state->inactive_count, state->inactive_capacity,
                        visit_inactive);
        mu_body_probe_sets(archive, state->actions, state->actions_count);
    }
}

static void
visit_promotions(struct mu_archive *archive, struct mu_state_new_agent *agent)
{
    MU_ARCHIVE_ROWS(archive, agent->promoted_ids, agent->promoted_count, agent->promoted_capacity,
                    mu_archive_u32);
}

static void
visit_additions_0_5(struct mu_archive *archive, struct mu_state *state, bool is_own)
{
    const uint32_t level = state->members_count > 0 ? mu_state_level(state) : 0;

    if (is_own || level >= MU_FEATURE_UNPROVEN) {
        mu_unproven_visit(archive, &state->unproven);
        for (uint32_t i = 0; i < state->unproven.agents_count; i++) {
            visit_promotions(archive, &state->unproven.agents[i]);
        }
    }
    if (is_own || level >= MU_FEATURE_PAUSE) {
        mu_archive_u32(archive, &state->pause_ms);
    }
    if (is_own || level >= MU_FEATURE_MISSED_REMOVAL) {
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            if (state->nodes[i].is_remote) {
                mu_archive_bool(archive, &state->nodes[i].remote.is_suspected);
            }
        }
    }
    if (is_own || level >= MU_FEATURE_SILENT_QUORUM) {
        mu_archive_u64(archive, &state->complete_view);
        mu_archive_bool(archive, &state->is_unconfirmed);
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            if (mu_state_is_voter(&state->nodes[i])) {
                mu_archive_bool(archive, &state->nodes[i].is_doubted);
            }
        }
    }
    if (is_own || level >= MU_FEATURE_SLOW_DEVICE) {
        for (uint32_t i = 0; i < state->fences_count; i++) {
            mu_archive_bool(archive, &state->fences[i].was_member);
            mu_archive_bool(archive, &state->fences[i].has_device_failed);
        }
    }
}

/* Others get what all members speak; 'is_own' is all there is. */
static void
visit_state(struct mu_archive *archive, struct mu_state *state, bool is_own)
{
    bool has_codes;

    visit_scalars(archive, state);
    mu_revision_visit(archive, &state->revisions);
    visit_proposal(archive, &state->proposal);
    MU_ARCHIVE_LIST(archive, state->members, state->members_count, visit_member);
    MU_ARCHIVE_ROWS(archive, state->nodes, state->nodes_count, state->nodes_capacity,
                    visit_node);
    has_codes =
        is_own || (state->members_count > 0 && mu_state_level(state) >= MU_FEATURE_REASON_CODES);
    visit_histories(archive, state, has_codes);
    MU_ARCHIVE_ROWS(archive, state->pending_ops, state->pending_ops_count,
               state->pending_ops_capacity, visit_flight);
    MU_ARCHIVE_ROWS(archive, state->fences, state->fences_count, state->fences_capacity,
                    (has_codes ? visit_fence : visit_old_fence));
    visit_tickets(archive, state);
    visit_locks(archive, state);
    MU_ARCHIVE_LIST(archive, state->moves, state->moves_count, visit_move);
    MU_ARCHIVE_ROWS(archive, state->durations, state->durations_count,
                    state->durations_capacity, visit_duration);
    MU_ARCHIVE_LIST(archive, state->requests, state->requests_count, visit_request);
    MU_ARCHIVE_LIST(archive, state->actions, state->actions_count, mu_body_action);
    visit_appendix(archive, state);
    mu_job_table_visit_refusing_nodes(archive, &state->jobs);
    visit_removed(archive, state);
    visit_histories_promoted(archive, state);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        mu_archive_bool(archive, &state->nodes[i].is_unheard);
    }
    if (is_own || mu_state_level(state) >= MU_FEATURE_RULES_0_3) {
        for (uint32_t i = 0; i < state->fences_count; i++) {
            visit_fence_cause(archive, &state->fences[i], has_codes);
        }
        mu_archive_bool(archive, &state->is_forced);
        mu_archive_span(archive, &state->proposal.kept);
        mu_archive_bool(archive, &state->proposal.was_interrupted);
        for (uint32_t i = 0; i < state->fences_count; i++) {
            visit_fence_lease(archive, &state->fences[i]);
        }
        visit_remotes(archive, state);
        mu_procedure_visit(archive, &state->jobs);
    }
    visit_additions_0_4(archive, state, is_own);
    visit_additions_0_5(archive, state, is_own);
    if (is_own) {
        mu_job_table_visit_digests(archive, &state->jobs);
    }
}

/* Lookups rely on the order. */
static bool
nodes_are_sound(const struct mu_state *state)
{
    for (uint32_t i = 1; i < state->nodes_count; i++) {
        if (state->nodes[i - 1].id >= state->nodes[i].id) {
            return false;
        }
    }
    for (uint32_t i = 1; i < state->pending_ops_count; i++) {
        if (state->pending_ops[i - 1].op_id >= state->pending_ops[i].op_id) {
            return false;
        }
    }
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        if (mu_node_set_find_next(&state->inactive[i].nodes, state->nodes_count) < MU_NODE_SET_END) {
            return false;
        }
    }
    return state->nodes_count <= MU_NODES_COUNT_MAX &&
           mu_state_count_voters(state) <= MU_MEMBERS_COUNT_MAX;
}

static void
indexes_make(struct mu_state *state)
{
    for (uint32_t i = state->pending_ops_count; i-- > 0;) {
        mu_state_index_pending_op(state, &state->pending_ops[i]);
    }
    mu_state_index_plan(state);
}

/* An encoded plan must be a graph over its own actions. */
static bool
plan_is_sound(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->actions_count; i++) {
        for (uint32_t k = 0; k < state->actions[i].after_count; k++) {
            if (state->actions[i].after[k] >= state->actions_count) {
                return false;
            }
        }
    }
    return true;
}

/* Visiting in writing mode leaves every value as it is. */
static struct mu_span
state_write(struct mu_state *state, struct mu_arena *arena)
{
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};

    mu_writer_init(&writer, arena);
    visit_state(&archive, state, false);
    mu_archive_span(&archive, &state->config_xml);
    return mu_writer_get(&writer);
}

struct mu_span
mu_state_encode(const struct mu_state *state, struct mu_arena *arena)
{
    struct mu_state copy = *state;

    return state_write(&copy, arena);
}

int
mu_state_decode(struct mu_state *state, struct mu_span bytes)
{
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader};
    const struct mu_state_omission omission = state->omission;
    struct mu_span xml;

    mu_state_init(state, state->arena, state->config_arena);
    state->omission = omission;
    archive.arena = state->arena;
    mu_reader_init(&reader, bytes);
    visit_state(&archive, state, false);
    xml = mu_reader_span(&reader);
    if (!mu_reader_is_done(&reader) || !plan_is_sound(state) ||
        !nodes_are_sound(state) ||
        !mu_revision_is_sound(&state->revisions, state->config_index) ||
        (xml.size > 0 && mu_state_set_config(state, xml, NULL) < 0)) {
        mu_state_init(state, state->arena, state->config_arena);
        state->omission = omission;
        return -EBADMSG;
    }
    indexes_make(state);
    /* Now, rather than when a node is lost. */
    (void)mu_job_table_digest(&state->jobs, state->arena);
    return 0;
}

void
mu_state_compact(struct mu_state *state, struct mu_arena *scratch)
{
    struct mu_state fresh;
    struct mu_writer writer;
    struct mu_reader reader;
    struct mu_archive archive = {.writer = &writer};

    if (state->arena->used < COMPACT_SIZE_MIN ||
        state->arena->used < 4 * state->live_bytes) {
        return;
    }
    fresh = *state;
    mu_writer_init(&writer, scratch);
    visit_state(&archive, &fresh, true);
    mu_arena_reset(state->arena);
    mu_reader_init(&reader, mu_writer_get(&writer));
    archive = (struct mu_archive){.reader = &reader, .arena = state->arena};
    visit_state(&archive, state, true);
    mu_assert(mu_reader_is_done(&reader));
    indexes_make(state);
    state->live_bytes = state->arena->used;
    state->compactions_count++;
}

struct mu_digest
mu_state_digest(const struct mu_state *state, struct mu_arena *scratch)
{
    struct mu_state rest = *state;
    struct mu_digest digest;
    struct mu_span bytes;

    digest = mu_digest_join(state->config_digest,
                            mu_job_table_digest(&state->jobs, scratch));
    rest.config_xml = (struct mu_span){0};
    mu_job_table_init(&rest.jobs);
    bytes = state_write(&rest, scratch);
    return mu_digest_join(digest, mu_digest_of(bytes.data, bytes.size));
}
