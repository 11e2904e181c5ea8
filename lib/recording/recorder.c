/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recording/recorder.h"

#include "recording/entry.h"
#include "recording/observation.h"
#include "replica/body.h"

enum {
    GAP_MS = 10 * MU_RECORDER_FLUSH_MS,
    STEP_BACK_MS = 1000, /* A clock that is set back by less only stalls the stamps. */
    LEAD_MS_MAX = 10,
    SYNC_MS = 2000,
    RETRY_MS = 10000,
    QUIET_DIGEST_MS = 60000,
    COST_MAX = 2 << 20,
    COST_OF_CHANGE = 256,
    COST_OF_BATCH = 32,
    CHECKPOINT_SHARE = 4, /* A segment holds at least so many times its checkpoint. */
    BUSY_FACTOR = 4,
};

static void
batch_reset(struct mu_recorder *recorder)
{
    mu_arena_reset(&recorder->arena);
    mu_writer_init(&recorder->writer, &recorder->arena);
    recorder->batch = (struct mu_recorder_batch){.start_ms = recorder->batch.start_ms};
}

void
mu_recorder_init(struct mu_recorder *recorder)
{
    mu_arena_init(&recorder->arena, SIZE_MAX / 2);
    batch_reset(recorder);
    recorder->failed_ms = INT64_MAX;
    recorder->readings_version = UINT64_MAX;
    recorder->observed = json_object();
}

void
mu_recorder_done(struct mu_recorder *recorder)
{
    mu_arena_done(&recorder->arena);
    json_decref(recorder->observed);
}

static void
batch_emit(struct mu_recorder *recorder, bool is_last)
{
    struct mu_recorder_batch *batch = &recorder->batch;

    batch->entries = mu_writer_get(&recorder->writer);
    batch->until_ms = recorder->stamp_ms;
    batch->is_last = is_last;
    /* A node without quorum is about to be fenced, and no other node has its events. */
    batch->wants_sync = recorder->unsynced_ms != 0 &&
                        (recorder->stamp_ms - recorder->unsynced_ms >= SYNC_MS ||
                         (recorder->role.phase == MU_CORE_ACTIVE && !recorder->role.is_quorate));
    recorder->unsynced_ms = batch->wants_sync || is_last ? 0 : recorder->unsynced_ms;
    recorder->cost += COST_OF_BATCH;
    recorder->is_open = !is_last;
    if (!recorder->emit(recorder->user, batch)) {
        recorder->is_open = false;
        recorder->failed_ms = recorder->stamp_ms;
    }
    batch_reset(recorder);
}

static void
add_entry(struct mu_recorder *recorder, struct mu_entry entry)
{
    size_t before = recorder->writer.size;

    entry.wall_ms = recorder->stamp_ms;
    mu_entry_write(&recorder->writer, &entry);
    recorder->cost += recorder->writer.size - before;
}

static void
add_digest(struct mu_recorder *recorder, struct mu_digest digest)
{
    add_entry(recorder, (struct mu_entry){.type = MU_ENTRY_DIGEST, .digest = digest});
    recorder->digest_ms = recorder->stamp_ms;
    recorder->has_change = false;
}

static void
add_observation(struct mu_recorder *recorder, const json_t *fields)
{
    add_entry(recorder,
              (struct mu_entry){.type = MU_ENTRY_OBSERVATION,
                                .bytes = mu_observation_encode(fields, &recorder->arena)});
}

/* Takes the reference to 'fields'. */
static void
add_changed_fields(struct mu_recorder *recorder, json_t *fields)
{
    const char *name;
    json_t *value;
    void *next;

    json_object_foreach_safe(fields, next, name, value)
    {
        if (json_equal(value, json_object_get(recorder->observed, name))) {
            (void)json_object_del(fields, name);
        }
    }
    (void)json_object_update(recorder->observed, fields);
    if (recorder->is_open && json_object_size(fields) > 0) {
        add_observation(recorder, fields);
    }
    json_decref(fields);
}

/* These fields follow from the state, so they must change in the same instant. */
static void
add_daemon_role(struct mu_recorder *recorder)
{
    const struct mu_core *core = recorder->core;
    const struct mu_status_context *old = &recorder->role;
    const struct mu_status_context role = {.phase = mu_core_get_phase(core),
                                           .node_id = mu_core_get_node_id(core),
                                           .coordinator = mu_core_get_coordinator(core),
                                           .is_quorate = mu_core_is_quorate(core),
                                           .is_idle = mu_core_is_idle(core)};

    if (role.phase != old->phase || role.coordinator != old->coordinator ||
        role.is_quorate != old->is_quorate || role.is_idle != old->is_idle) {
        recorder->role = role;
        add_changed_fields(recorder, mu_observation_make_role_json(&role));
    }
}

/* Node queries and their replies carry logs and job output, and only advance the position of the
 * state. A message without a body does the same. */
static bool
is_node_query(struct mu_recorder *recorder, const struct mu_applied_message *message)
{
    struct mu_body_request request = {0};

    return message->type == MU_MSG_REQUEST &&
           mu_body_decode(&recorder->arena, message->body, mu_body_request, &request) &&
           (request.type == MU_REQUEST_NODE_QUERY || request.type == MU_REQUEST_NODE_REPLY);
}

/* Returns whether the message is more than a heartbeat. */
static bool
add_message(struct mu_recorder *recorder, struct mu_applied_message message)
{
    const struct mu_state *state = mu_core_get_state(recorder->core);

    if (is_node_query(recorder, &message)) {
        message.body = (struct mu_span){0};
    }
    add_entry(recorder, (struct mu_entry){.type = MU_ENTRY_MESSAGE, .message = message});
    recorder->cost += state->nodes_count;
    if (message.type == MU_MSG_TICK || message.body.size <= sizeof(uint32_t)) {
        return false; /* The latter is a node query, or an empty list of links. */
    }
    recorder->cost += message.type == MU_MSG_CONFIG ? state->config_xml.size : COST_OF_CHANGE;
    recorder->has_change = true;
    return true;
}

/* Moves the stamp to 'wall_ms'. A jump ends the segment: what happened in between is unknown. */
static void
timestamp_advance(struct mu_recorder *recorder, int64_t wall_ms)
{
    bool is_jump =
        wall_ms > recorder->stamp_ms + GAP_MS || wall_ms < recorder->stamp_ms - STEP_BACK_MS;

    if (is_jump && recorder->is_open) {
        batch_emit(recorder, true);
    }
    if (is_jump || wall_ms > recorder->stamp_ms) {
        recorder->stamp_ms = wall_ms;
    }
}

/* A checkpoint takes time from a recovery, so it waits longer while the cluster is busy. */
static size_t
checkpoint_delay_factor(const struct mu_recorder *recorder)
{
    return recorder->role.phase == MU_CORE_ACTIVE && !recorder->role.is_idle ? BUSY_FACTOR : 1;
}

static void
segment_open(struct mu_recorder *recorder)
{
    const struct mu_state *state = mu_core_get_state(recorder->core);
    struct mu_span bytes;

    if (recorder->is_open || (recorder->stamp_ms >= recorder->failed_ms &&
                              recorder->stamp_ms - recorder->failed_ms <
                                  (int64_t)(RETRY_MS * checkpoint_delay_factor(recorder)))) {
        return;
    }
    bytes = mu_state_encode(state, &recorder->arena);
    recorder->is_open = recorder->has_change = recorder->batch.is_first = true;
    recorder->batch.start_ms = recorder->stamp_ms;
    recorder->cost = 0;
    recorder->cost_max =
        bytes.size > COST_MAX / CHECKPOINT_SHARE ? bytes.size * CHECKPOINT_SHARE : COST_MAX;
    add_entry(recorder, (struct mu_entry){.type = MU_ENTRY_CHECKPOINT, .bytes = bytes});
    add_observation(recorder, recorder->observed);
}

bool
mu_recorder_record_core_step(struct mu_recorder *recorder, int64_t wall_ms)
{
    const struct mu_applied *applied = mu_applied_get_messages(recorder->core);
    bool is_change = applied->is_replaced;

    timestamp_advance(recorder, wall_ms);
    if (recorder->is_open && applied->is_replaced) {
        batch_emit(recorder, true);
    }
    for (size_t i = 0; recorder->is_open && i < applied->messages.count; i++) {
        is_change |= add_message(recorder, applied->messages.items[i]);
    }
    if (recorder->is_open && applied->has_digest &&
        (recorder->has_change || recorder->stamp_ms - recorder->digest_ms >= QUIET_DIGEST_MS)) {
        add_digest(recorder, applied->digest);
    }
    add_daemon_role(recorder);
    segment_open(recorder);
    if (is_change && recorder->unsynced_ms == 0) {
        recorder->unsynced_ms = recorder->stamp_ms;
    }
    return is_change;
}

int64_t
mu_recorder_get_status_time(const struct mu_recorder *recorder, int64_t wall_ms)
{
    int64_t lead_ms = recorder->stamp_ms - wall_ms;

    return wall_ms + (lead_ms < 0 ? 0 : lead_ms > LEAD_MS_MAX ? LEAD_MS_MAX : lead_ms);
}

void
mu_recorder_record_status(struct mu_recorder *recorder, const struct mu_status_context *context)
{
    const struct mu_digest digest = mu_observation_digest_daemon(context);

    timestamp_advance(recorder, context->wall_ms);
    if (!mu_digest_is_equal(digest, recorder->daemon_digest)) {
        recorder->daemon_digest = digest;
        add_changed_fields(recorder, mu_observation_make_daemon_json(context));
    }
    if (context->readings.version != recorder->readings_version) {
        recorder->readings_version = context->readings.version;
        add_changed_fields(recorder,
                           mu_observation_make_readings_json(context, recorder->observed));
    }
    segment_open(recorder);
    timestamp_advance(recorder, context->wall_ms + 1);
}

void
mu_recorder_flush(struct mu_recorder *recorder, int64_t wall_ms)
{
    timestamp_advance(recorder, wall_ms);
    if (recorder->cost > recorder->cost_max * checkpoint_delay_factor(recorder)) {
        mu_recorder_close_segment(recorder, wall_ms);
    }
    segment_open(recorder);
    if (recorder->is_open) {
        batch_emit(recorder, false);
        recorder->stamp_ms++;
    }
}

void
mu_recorder_close_segment(struct mu_recorder *recorder, int64_t wall_ms)
{
    timestamp_advance(recorder, wall_ms);
    if (recorder->is_open) {
        add_digest(recorder, mu_state_digest(mu_core_get_state(recorder->core), &recorder->arena));
        batch_emit(recorder, true);
    }
}
