/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/panic.h"
#include "node/core_private.h"
#include "replica/difference.h"
#include "replica/feature.h"

/* A sending that was not delivered to ourselves within this time is taken to
 * be lost (Corosync drops accepted messages when it is overloaded). A long one
 * has more: sent again while it is on its way, it would only take longer. */
static const int64_t RESEND_MS = 2000;
static const size_t BYTES_PER_MS = 1000;
/* What was delivered is being worked on, such as stored by every node. */
static const int64_t ANSWER_MS = 10000;

uint64_t
mu_outbox_send(struct mu_core *core, enum mu_msg_type type, enum mu_lane lane,
               struct mu_span body)
{
    uint64_t sequence = ++core->outbox.next_sequence;
    size_t offset = 0;

    mu_assert(core->membership.has_ring);
    mu_assert(body.size <= MU_LONG_SIZE_MAX);
    mu_lease_on_message_sent(&core->lease, sequence);
    do {
        size_t size = body.size - offset;
        struct mu_msg msg = {.type = type,
                             .ring_node = core->membership.ring.node,
                             .ring_seq = core->membership.ring.seq,
                             .incarnation = core->incarnation,
                             .sequence = sequence,
                             .total = (uint32_t)body.size,
                             .offset = (uint32_t)offset};
        struct mu_effect *effect = mu_core_add(core, MU_EFFECT_SEND);

        if (size > MU_FRAGMENT_SIZE_MAX) {
            size = MU_FRAGMENT_SIZE_MAX;
        }
        if (size > 0) {
            msg.body = (struct mu_span){body.data + offset, size};
        }
        effect->send.lane = lane;
        effect->send.ring.node = core->membership.ring.node;
        effect->send.ring.seq = core->membership.ring.seq;
        effect->send.bytes = mu_msg_encode(&msg, &core->scratch);
        offset += size;
    } while (offset < body.size);
    return sequence;
}

/* The place of the message that 'msg' is a part of; a first part gets a free
 * one. Null when there is none. */
static struct mu_core_partial *
partial_get(struct mu_core *core, uint32_t node_id, const struct mu_msg *msg)
{
    struct mu_core_partial *unused = NULL;
    bool is_idle = true;

    for (size_t i = 0; i < MU_MEMBERS_COUNT_MAX; i++) {
        struct mu_core_partial *partial = &core->outbox.partials[i];

        if (partial->sequence == 0) {
            unused = unused ? unused : partial;
            continue;
        }
        is_idle = false;
        if (partial->node_id == node_id &&
            partial->sequence == msg->sequence) {
            return partial;
        }
    }
    if (msg->offset != 0 || !unused) {
        return NULL;
    }
    if (is_idle) {
        mu_arena_reset(&core->outbox.partial_arena);
    }
    *unused = (struct mu_core_partial){
        .node_id = node_id,
        .sequence = msg->sequence,
        .type = msg->type,
        .doors_count = core->outbox.doors.count,
        .total = msg->total,
        .data = mu_arena_new(&core->outbox.partial_arena, unsigned char, msg->total),
    };
    return unused;
}

/* Puts the parts of a long message together. Parts of one sender and message
 * arrive in order; messages of a higher lane may come between them. */
static bool
message_collect(struct mu_core *core, uint32_t node_id,
                const struct mu_msg *msg, struct mu_core_held *ret_message)
{
    struct mu_core_partial *partial;

    *ret_message = (struct mu_core_held){.type = msg->type,
                                         .node_id = node_id,
                                         .incarnation = msg->incarnation,
                                         .doors_count = core->outbox.doors.count,
                                         .body = msg->body};
    if (msg->offset == 0 && msg->body.size == msg->total) {
        return true;
    }
    partial = partial_get(core, node_id, msg);
    if (!partial || partial->type != msg->type ||
        partial->total != msg->total || partial->received != msg->offset) {
        return false; /* Its beginning belongs to an earlier view. */
    }
    memcpy(partial->data + msg->offset, msg->body.data, msg->body.size);
    partial->received += (uint32_t)msg->body.size;
    if (partial->received < partial->total) {
        return false;
    }
    partial->sequence = 0;
    ret_message->doors_count = partial->doors_count;
    ret_message->body = (struct mu_span){partial->data, partial->total};
    return true;
}

static void
message_hold(struct mu_core *core, const struct mu_core_held *message)
{
    struct mu_core_held *held;

    if (core->outbox.held_arena.used + message->body.size > MU_LONG_SIZE_MAX / 2) {
        mu_view_rejoin(core, "too many messages arrived while this node was "
                             "receiving the cluster state");
        return;
    }
    held = mu_vec_add(&core->outbox.held_arena, &core->outbox.held);
    *held = *message;
    held->body.data = mu_arena_copy(&core->outbox.held_arena, message->body.data,
                                    message->body.size);
}

static bool
is_heartbeat(struct mu_core *core, const struct mu_core_held *message)
{
    struct mu_body_links links = {0};

    return message->type == MU_MSG_LINKS &&
           mu_body_decode(&core->scratch, message->body, mu_body_links, &links) &&
           links.entries_count == 0;
}

/* Call this before the result is applied, while its operation is still pending. */
static void
result_notice(struct mu_core *core, struct mu_span body)
{
    struct mu_body_result result = {0};
    const struct mu_pending_op *op = mu_body_decode(&core->scratch, body, mu_body_result, &result)
                                         ? mu_state_find_pending_op(&core->state, result.op_id)
                                         : NULL;

    if (op && op->task == MU_TASK_STOP) {
        mu_recurring_notice_stop(core, op);
        mu_link_lease_notice_stop(core, op->node_id);
    }
}

static void
single_message_apply(struct mu_core *core, const struct mu_core_held *message)
{
    struct mu_apply apply =
        mu_core_make_apply(core, message->node_id, message->incarnation);
    const struct mu_state_member *member =
        mu_state_get_member(&core->state, message->node_id);
    const struct mu_state_node *node =
        mu_state_find_node(&core->state, message->node_id);
    struct mu_body_tick tick = {0};
    struct mu_body_synced synced = {0};

    /* The dead do not speak: nothing counts of who is no member, or is known
     * to be down. */
    if (!member || member->incarnation != message->incarnation || !node ||
        node->state == MU_NODE_STATE_DOWN) {
        return;
    }
    mu_applied_add_message(core, (struct mu_applied_message){message->type, message->node_id,
                                                     message->incarnation, message->body});
    if (message->type == MU_MSG_RESULT) {
        result_notice(core, message->body);
    }
    mu_apply_message(&apply, message->type, message->body);
    if (message->type == MU_MSG_SYNCED &&
        mu_body_decode(&core->scratch, message->body, mu_body_synced, &synced) &&
        (synced.view & MU_SYNCED_MOVE) != 0) {
        mu_migration_receive_ack(core, message->node_id, synced.view & ~MU_SYNCED_MOVE);
        return;
    }
    if (message->type == MU_MSG_TICK) {
        if (mu_body_decode(&core->scratch, message->body, mu_body_tick,
                           &tick)) {
            mu_coordination_tick(core, &tick);
        }
    } else if (is_heartbeat(core, message)) {
        core->has_heartbeat = true;
        mu_execution_invalidate(core);
    } else {
        core->is_changed = true;
        mu_execution_invalidate(core);
    }
    mu_core_settle_outcomes(core, &apply);
}

static bool
has_batches(const struct mu_core *core)
{
    return mu_state_level(&core->state) >= MU_FEATURE_PROBE_SETS;
}

/* A batch can arrive after a member of release 0.3 has joined, which ignores it. So do all others,
 * and that view has made its sender repeat the results. */
static void
message_apply(struct mu_core *core, const struct mu_core_held *message)
{
    struct mu_core_held result = *message;
    struct mu_reader reader;

    if (message->type != MU_MSG_RESULTS) {
        single_message_apply(core, message);
        return;
    }
    result.type = MU_MSG_RESULT;
    mu_reader_init(&reader, message->body);
    while (has_batches(core) && (result.body = mu_reader_span(&reader)).size > 0) {
        single_message_apply(core, &result);
    }
}

static void
message_dispatch(struct mu_core *core, uint32_t pid, uint64_t sequence,
                 const struct mu_core_held *message)
{
    uint32_t node_id = message->node_id;
    struct mu_span body = message->body;

    switch (message->type) {
    case MU_MSG_HELLO:
        mu_view_hello(core, node_id, pid, message->incarnation, body);
        return;
    case MU_MSG_EXCLUDE:
        mu_view_exclude(core, body);
        return;
    case MU_MSG_VIEW:
        mu_view_announced(core, sequence, body);
        return;
    case MU_MSG_SNAPSHOT:
        mu_handover_on_delivery(core, node_id);
        mu_view_snapshot(core, node_id, body);
        return;
    case MU_MSG_LOADS:
        mu_remote_loads_receive(core, node_id, body);
        return;
    case MU_MSG_LOAD:
        mu_loads_receive(core, node_id, message->incarnation, body);
        return;
    case MU_MSG_SYNCED:
    case MU_MSG_PROMISED:
    case MU_MSG_TICK:
    case MU_MSG_CONFIG:
    case MU_MSG_STORED:
    case MU_MSG_DECIDE:
    case MU_MSG_RESULT:
    case MU_MSG_RECURRING:
    case MU_MSG_REQUEST:
    case MU_MSG_JOBS:
    case MU_MSG_LINKS:
    case MU_MSG_EXTEND:
    case MU_MSG_RESULTS:
        break;
    }
    if (!core->membership.is_decided) {
        return;
    }
    if (core->phase == MU_CORE_SYNCING) {
        message_hold(core, message);
    } else if (core->phase == MU_CORE_ACTIVE) {
        message_apply(core, message);
    }
}

static void
outbox_tidy(struct mu_core *core)
{
    MU_KEEP_IF(entry, core->outbox.entries.items, core->outbox.entries.count, !entry->is_done);
    if (core->outbox.entries.count == 0 && core->outbox.arena.used > 0) {
        memset(&core->outbox.entries, 0, sizeof(core->outbox.entries));
        mu_arena_reset(&core->outbox.arena);
    }
}

/* What we said was delivered: a result is applied with that, a request is done
 * when its answer comes. */
static void
owed_settle(struct mu_core *core, uint64_t sequence)
{
    mu_coordination_delivered(core, sequence);
    mu_jobs_on_delivered(core, sequence);
    mu_link_report_on_delivered(core, sequence);
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        struct mu_outbox_entry *owed = &core->outbox.entries.items[i];

        if (owed->sequence != sequence || core->phase != MU_CORE_ACTIVE) {
            continue;
        }
        owed->is_done |= !owed->is_request;
        owed->is_delivered = true;
        owed->sent = core->now;
    }
    outbox_tidy(core);
}

void
mu_outbox_receive(struct mu_core *core, const struct mu_event_message *event)
{
    struct mu_msg msg;
    struct mu_core_held message;

    if (!core->membership.has_ring || mu_msg_decode(event->bytes, &msg) < 0) {
        return;
    }
    if (msg.ring_node != core->membership.ring.node || msg.ring_seq != core->membership.ring.seq) {
        return; /* Of another ring: perhaps not everybody gets it. */
    }
    if (!message_collect(core, event->node_id, &msg, &message)) {
        return;
    }
    if (msg.incarnation == core->incarnation &&
        event->node_id == core->node_id) {
        core->outbox.own_sequence = msg.sequence;
        mu_lease_on_message_delivered(&core->lease, msg.sequence);
    }
    message_dispatch(core, event->pid, msg.sequence, &message);
    if (core->outbox.own_sequence != 0) {
        core->outbox.own_sequence = 0;
        owed_settle(core, msg.sequence);
    }
}

void
mu_outbox_reset(struct mu_core *core)
{
    memset(core->outbox.partials, 0, sizeof(core->outbox.partials));
    mu_arena_reset(&core->outbox.partial_arena);
}

void
mu_outbox_replay(struct mu_core *core, size_t door)
{
    for (size_t i = core->outbox.doors.items[door].held_count; i < core->outbox.held.count;
         i++) {
        /* The members have dropped what was under way when the view came. */
        if (core->outbox.held.items[i].doors_count > door) {
            message_apply(core, &core->outbox.held.items[i]);
        }
    }
    memset(&core->outbox.doors, 0, sizeof(core->outbox.doors));
    memset(&core->outbox.held, 0, sizeof(core->outbox.held));
    mu_arena_reset(&core->outbox.held_arena);
}

/* What is kept is whole: what is in force may be another configuration by the time
 * it is sent again. */
static void
owed_send(struct mu_core *core, struct mu_outbox_entry *owed)
{
    struct mu_span body = owed->body;

    if (owed->type == MU_MSG_CONFIG) {
        body = mu_difference_encode(&core->state, body, &core->scratch);
    }
    owed->sequence = mu_outbox_send(core, owed->type, owed->lane, body);
}

struct mu_outbox_entry *
mu_outbox_add(struct mu_core *core, enum mu_msg_type type, enum mu_lane lane, struct mu_span body)
{
    struct mu_outbox_entry *owed;

    if (type != MU_MSG_RESULT) { /* Every delivery tidies, too. */
        outbox_tidy(core);
    }
    owed = mu_vec_add(&core->outbox.arena, &core->outbox.entries);
    owed->type = type;
    owed->lane = lane;
    owed->body = (struct mu_span){
        mu_arena_copy(&core->outbox.arena, body.data, body.size), body.size};
    owed->deadline = MU_INSTANT_NEVER;
    owed->sent = core->now;
    return owed;
}

struct mu_outbox_entry *
mu_outbox_enqueue(struct mu_core *core, enum mu_msg_type type, enum mu_lane lane,
                  struct mu_span body)
{
    struct mu_outbox_entry *owed = mu_outbox_add(core, type, lane, body);

    if (core->phase == MU_CORE_ACTIVE) {
        owed_send(core, owed);
    }
    return owed;
}

static int64_t
patience_ms(const struct mu_outbox_entry *owed)
{
    return owed->is_delivered
               ? ANSWER_MS
               : RESEND_MS + (int64_t)(owed->body.size / BYTES_PER_MS);
}

static bool
is_awaiting_batch(const struct mu_outbox_entry *owed)
{
    return owed->is_batched && owed->sequence == 0 && !owed->is_done;
}

/* As in Nagle's algorithm, results wait only while an earlier batch is under way. */
static void
batch_send(struct mu_core *core)
{
    struct mu_outbox_entry *entries = core->outbox.entries.items;
    const size_t count = core->outbox.entries.count;
    struct mu_writer writer;
    uint64_t sequence;

    if (MU_ANY(one, entries, count, one->is_batched && one->sequence != 0 && !one->is_done) ||
        !MU_ANY(one, entries, count, is_awaiting_batch(one))) {
        return;
    }
    mu_writer_init(&writer, &core->scratch);
    for (size_t i = 0; i < count; i++) {
        if (is_awaiting_batch(&entries[i])) {
            mu_writer_span(&writer, entries[i].body);
        }
    }
    sequence = mu_outbox_send(core, MU_MSG_RESULTS, MU_LANE_RESULT, mu_writer_get(&writer));
    for (size_t i = 0; i < count; i++) {
        if (is_awaiting_batch(&entries[i])) {
            entries[i].sequence = sequence;
            entries[i].sent = core->now;
        }
    }
}

void
mu_outbox_resend(struct mu_core *core, bool is_all)
{
    const bool is_batching = !is_all && has_batches(core);

    if (core->phase != MU_CORE_ACTIVE) {
        return;
    }
    if (is_batching) {
        batch_send(core);
    }
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        struct mu_outbox_entry *owed = &core->outbox.entries.items[i];

        if (owed->is_done || (is_batching && is_awaiting_batch(owed)) ||
            (owed->is_request && mu_client_is_outdated(core, owed))) {
            continue;
        }
        if (is_all || (owed->sequence == 0 && owed->sent.ms <= core->now.ms) ||
            core->now.ms - owed->sent.ms >= patience_ms(owed)) {
            owed->sent = core->now;
            owed->is_delivered = false;
            owed->is_doubtful |= owed->sequence != 0;
            owed_send(core, owed);
        }
    }
}

bool
mu_outbox_admit_query(struct mu_core *core, const struct mu_outcome *query)
{
    struct mu_core_outbox *outbox = &core->outbox;
    const uint64_t digest = mu_digest_of(query->text, strlen(query->text)).low;

    if (MU_ANY(seen, outbox->queries, MU_OUTBOX_QUERIES_COUNT,
               seen->view == core->state.view && seen->incarnation == query->incarnation &&
                   seen->request == query->request && seen->digest == digest)) {
        return false;
    }
    outbox->queries[outbox->queries_count++ % MU_OUTBOX_QUERIES_COUNT] =
        (struct mu_outbox_query){core->state.view, query->incarnation, query->request, digest};
    return true;
}

void
mu_outbox_forget_results(struct mu_core *core)
{
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        if (!core->outbox.entries.items[i].is_request) {
            core->outbox.entries.items[i].is_done = true;
        }
    }
}

struct mu_instant
mu_outbox_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;
    bool is_batch_sent = false;

    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        const struct mu_outbox_entry *owed = &core->outbox.entries.items[i];

        if (owed->is_done || (is_batch_sent && is_awaiting_batch(owed))) {
            continue;
        }
        is_batch_sent |= owed->is_batched && owed->sequence != 0 && has_batches(core);
        deadline = mu_instant_min(deadline, owed->deadline);
        if (core->phase == MU_CORE_ACTIVE) {
            deadline = mu_instant_min(
                deadline, owed->sequence == 0
                              ? owed->sent
                              : mu_instant_after(owed->sent,
                                                 patience_ms(owed)));
        }
    }
    if (core->phase == MU_CORE_SYNCING) {
        deadline = mu_instant_min(deadline, core->membership.sync_deadline);
    }
    return deadline;
}

void
mu_outbox_send_request(struct mu_core *core, enum mu_lane lane, struct mu_request request)
{
    struct mu_body_request body;

    request.request = mu_outbox_next_request(core);
    request.user = "musterd";
    body = mu_body_request_make(&request, core->wall_ms);
    (void)mu_outbox_send(core, MU_MSG_REQUEST, lane,
                         mu_body_encode(&core->scratch, mu_body_request, &body));
}

void
mu_outbox_send_attribute(struct mu_core *core, const char *node, const struct mu_pair *change)
{
    mu_outbox_send_request(core, MU_LANE_RESULT,
                           (struct mu_request){.type = MU_REQUEST_ATTRIBUTE,
                                               .node = node,
                                               .name = change->name,
                                               .value = change->value});
}

uint64_t
mu_outbox_next_request(struct mu_core *core)
{
    return --core->outbox.own_request;
}

void
mu_outbox_drop_held(struct mu_core *core)
{
    memset(&core->outbox.held, 0, sizeof(core->outbox.held));
    memset(&core->outbox.doors, 0, sizeof(core->outbox.doors));
    /* Effects of this step may borrow from them. */
    mu_arena_adopt(&core->scratch, &core->outbox.held_arena);
}

void
mu_outbox_add_join_view(struct mu_core *core, const struct mu_body_view *view,
                        uint64_t sequence)
{
    *mu_vec_add(&core->outbox.held_arena, &core->outbox.doors) =
        (struct mu_core_join_view){view->source_id, sequence, view->number,
                              view->previous, core->outbox.held.count};
}

bool
mu_core_is_submitting_config(const struct mu_core *core)
{
    return MU_ANY(one, core->outbox.entries.items, core->outbox.entries.count,
                  one->type == MU_MSG_CONFIG && !one->is_done);
}
