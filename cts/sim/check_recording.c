/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records every core of the simulator, and replays the recording beside it.
 *
 * The linker wraps the functions of the core, so the simulator itself is unchanged. Checked are
 * the digest after every batch, and that a redacted segment shows the same status. */

#include <stdio.h>
#include <stdlib.h>

#include "base/panic.h"
#include "recording/past.h"
#include "recording/recorder.h"
#include "recording/redact.h"

enum { TAPES_COUNT = 32, SEGMENT_STEPS = 1500, FLUSH_MS = 5000 };

struct tape {
    struct mu_recorder recorder; /* Without a core, the slot is free. */
    struct mu_arena arena;       /* The arena of one segment. */
    struct mu_player *player;
    struct mu_writer entries;
    int64_t flushed_ms;
    unsigned steps_count;
};

void real_step(struct mu_core *core, const struct mu_event *event,
               struct mu_effects *ret_effects) __asm__("__real_mu_core_step");
void wrap_step(struct mu_core *core, const struct mu_event *event,
               struct mu_effects *ret_effects) __asm__("__wrap_mu_core_step");
void real_free(struct mu_core *core) __asm__("__real_mu_core_free");
void wrap_free(struct mu_core *core) __asm__("__wrap_mu_core_free");

static struct tape tapes[TAPES_COUNT];

static void
require(bool is_true, const char *problem)
{
    if (!is_true) {
        (void)fprintf(stderr, "recording: %s\n", problem);
        abort();
    }
}

static json_t *
status_of(const struct mu_player *player, int64_t wall_ms, struct mu_arena *arena)
{
    struct mu_past past = {.arena = arena};

    mu_past_init_context(&past, player, wall_ms);
    return mu_past_answer_request(&past, "status", NULL);
}

static void
check_redaction(struct tape *tape, int64_t wall_ms)
{
    mu_secret_values secrets = {0};
    struct mu_masker masker = {.arena = &tape->arena, .secrets = &secrets};
    struct mu_player *copy = mu_player_new(&tape->arena);
    struct mu_span entries = mu_writer_get(&tape->entries);
    struct mu_errbuf err = {0};
    struct mu_redacted redacted;
    json_t *expected;
    json_t *actual;

    mu_masker_init(&masker);
    require(mu_redact_segment(&masker, entries, &tape->arena, &redacted, &err) == 0, err.text);
    require(mu_player_seek(copy, redacted.entries, wall_ms, &err) == 0, err.text);
    expected = status_of(tape->player, wall_ms, &tape->arena);
    actual = status_of(copy, wall_ms, &tape->arena);
    require(json_equal(expected, actual), "the redacted segment shows another status");
    json_decref(expected);
    json_decref(actual);
    mu_player_done(copy);
    mu_masker_done(&masker);
}

static bool
replay(void *user, const struct mu_recorder_batch *batch)
{
    struct tape *tape = user;
    struct mu_errbuf err = {0};
    struct mu_reader reader;
    struct mu_entry entry;
    int rc;

    if (batch->is_first) {
        tape->player = mu_player_new(&tape->arena);
        mu_writer_init(&tape->entries, &tape->arena);
    }
    mu_writer_raw(&tape->entries, batch->entries.data, batch->entries.size);
    mu_reader_init(&reader, batch->entries);
    while ((rc = mu_player_apply_next(tape->player, &reader, &entry, &err)) > 0) {
        require(entry.wall_ms >= batch->start_ms && entry.wall_ms <= batch->until_ms,
                "an entry is outside the time of its segment");
    }
    require(rc == 0, err.text);
    if (batch->is_last) {
        check_redaction(tape, batch->until_ms);
        mu_player_done(tape->player);
        mu_arena_done(&tape->arena);
    } else {
        const struct mu_state *state = mu_core_get_state(tape->recorder.core);

        entry = (struct mu_entry){.type = MU_ENTRY_DIGEST,
                                  .digest = mu_state_digest(state, &tape->player->scratch)};
        require(mu_player_apply_entry(tape->player, &entry, &err) == 0, err.text);
    }
    return true;
}

static struct tape *
find_tape(const struct mu_core *core)
{
    for (size_t i = 0; i < TAPES_COUNT; i++) {
        if (tapes[i].recorder.core == core) {
            return &tapes[i];
        }
    }
    return NULL;
}

void
wrap_step(struct mu_core *core, const struct mu_event *event, struct mu_effects *ret_effects)
{
    struct tape *tape = find_tape(core);

    if (!tape) {
        tape = find_tape(NULL);
        mu_assert(tape);
        tape->recorder = (struct mu_recorder){.core = core, .emit = replay, .user = tape};
        mu_recorder_init(&tape->recorder);
        mu_arena_init(&tape->arena, SIZE_MAX / 2);
    }
    real_step(core, event, ret_effects);
    (void)mu_recorder_record_core_step(&tape->recorder, event->wall_ms);
    if (++tape->steps_count % SEGMENT_STEPS == 0) {
        /* Checkpoints in the middle of changes, fencing and jobs. */
        mu_recorder_close_segment(&tape->recorder, event->wall_ms);
    } else if (event->now.ms - tape->flushed_ms >= FLUSH_MS) {
        tape->flushed_ms = event->now.ms;
        mu_recorder_flush(&tape->recorder, event->wall_ms);
    }
}

void
wrap_free(struct mu_core *core)
{
    struct tape *tape = core ? find_tape(core) : NULL;

    if (tape) {
        mu_recorder_close_segment(&tape->recorder, tape->recorder.stamp_ms);
        mu_recorder_done(&tape->recorder);
        *tape = (struct tape){0};
    }
    real_free(core);
}
