/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RECORDING_RECORDER_H
#define MU_RECORDING_RECORDER_H

/* Recorder: turns the steps of a core into batches of entries.
 *
 * A segment is a run of batches that starts with a checkpoint, so it can be replayed alone. A new
 * one starts when the state was replaced, when the clock has jumped, and when a replay would take
 * too long. The last waits for an idle cluster, within a limit.
 *
 * Invariant: within a segment time never goes back, and a change is stamped later than any status
 * that did not show it. */

#include "show/status_context.h"
#include "wire/writer.h"

/* The longest time between two flushes. After a much longer pause, the recording has a gap. */
enum { MU_RECORDER_FLUSH_MS = 1000 };

struct mu_recorder_batch {
    struct mu_span entries;
    bool is_first;    /* It starts a segment. */
    bool is_last;     /* It ends the segment. */
    bool wants_sync;  /* The segment has changes that should survive a power loss. */
    int64_t start_ms; /* Of the segment. */
    int64_t until_ms; /* All entries up to this time are in this batch or an earlier one. */
};

struct mu_recorder {
    /* Set by the owner. */
    const struct mu_core *core;
    /* Gets each batch, borrowed. If it returns false, the segment is abandoned. */
    bool (*emit)(void *user, const struct mu_recorder_batch *batch);
    void *user;

    struct mu_arena arena; /* The arena of one batch. */
    struct mu_writer writer;
    struct mu_recorder_batch batch;
    bool is_open;        /* A segment is being recorded. */
    int64_t stamp_ms;    /* The earliest time that the next entry may have. */
    int64_t failed_ms;   /* When a segment was last abandoned. */
    int64_t digest_ms;   /* When the last digest was recorded. */
    int64_t unsynced_ms; /* Of the oldest change that no sync has followed; 0: none. */
    bool has_change;     /* Since that digest, more than time has passed. */
    size_t cost;         /* Of replaying the segment, in bytes of equivalent work. */
    size_t cost_max;
    struct mu_status_context
        role; /* The fields of mu_observation_make_role_json() as last recorded. */
    struct mu_digest daemon_digest; /* As mu_observation_digest_daemon() last returned it. */
    uint64_t readings_version;
    json_t *observed; /* All fields as last recorded. */
};

void mu_recorder_init(struct mu_recorder *recorder);
void mu_recorder_done(struct mu_recorder *recorder);

/* Must follow every step of the core. Returns whether the step did more than pass time. */
bool mu_recorder_record_core_step(struct mu_recorder *recorder, int64_t wall_ms);

/* Returns the time to show in a status when the clock reads 'wall_ms'. After a burst of events,
 * the stamps are a few milliseconds ahead of the clock, and the status must not precede them. */
int64_t mu_recorder_get_status_time(const struct mu_recorder *recorder, int64_t wall_ms);

/* Records what has changed in 'context', which a client might have been shown. */
void mu_recorder_record_status(struct mu_recorder *recorder,
                               const struct mu_status_context *context);

/* Emits the pending entries, even if there are none. */
void mu_recorder_flush(struct mu_recorder *recorder, int64_t wall_ms);

/* Ends the segment with the digest of the state. */
void mu_recorder_close_segment(struct mu_recorder *recorder, int64_t wall_ms);

#endif /* MU_RECORDING_RECORDER_H */
