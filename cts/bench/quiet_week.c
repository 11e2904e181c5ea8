/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Continues a real recording for a week in which only time passes, with the daemon's recorder and
 * files. Usage: quiet_week FILE DIRECTORY. Prints the last time of each new file. */

#include <stdio.h>
#include <stdlib.h>

#include "base/time.h"
#include "daemon/recorder/segment_store.h"
#include "node/core_private.h"
#include "recording/player.h"

enum { WEEK_S = 7 * 24 * 3600, CHECK_S = 5, DIGEST_S = 60, JITTER_MS = 4 };

static bool
emit(void *user, const struct mu_recorder_batch *batch)
{
    char when[MU_TIME_SIZE];

    if (mu_segment_store_write(user, batch) < 0) {
        exit(EXIT_FAILURE);
    }
    if (batch->is_last) {
        mu_time_format(batch->until_ms - 1, when);
        (void)puts(when);
    }
    return true;
}

/* Real ticks drift and carry a digest, and neither compresses. */
static void
tick(struct mu_core *core, uint32_t second)
{
    struct mu_state *state = &core->state;
    uint32_t check = second / CHECK_S;
    struct mu_digest noise = mu_digest_of(&check, sizeof(check));
    int64_t step_ms = 1000 + (int64_t)((noise.low >> second % CHECK_S) % JITTER_MS);
    struct mu_body_tick body = {.time_ms = state->time_ms + step_ms,
                                .wall_ms = state->wall_ms + step_ms,
                                .digest_position = state->position - second % CHECK_S,
                                .digest_high = noise.high,
                                .digest_low = noise.low};
    struct mu_apply apply =
        mu_core_make_apply(core, state->members[0].node_id, state->members[0].incarnation);
    struct mu_span bytes;

    mu_arena_reset(&core->scratch);
    mu_applied_reset(core);
    bytes = mu_body_encode(&core->scratch, mu_body_tick, &body);
    mu_applied_add_message(core, (struct mu_applied_message){MU_MSG_TICK, apply.sender_id,
                                                             apply.sender_incarnation, bytes});
    mu_apply_message(&apply, MU_MSG_TICK, bytes);
    if (second % DIGEST_S == 0) {
        mu_applied_set_digest(core, mu_state_digest(state, &core->scratch));
    }
}

int
main(int argc, char **argv)
{
    struct mu_segment_store store = {.directory = argv[argc - 1], .size_max = 1 << 30};
    struct mu_core *core = mu_core_new();
    struct mu_recorder recorder = {.core = core, .emit = emit, .user = &store};
    struct mu_errbuf err = {.text = "usage: quiet_week FILE DIRECTORY"};
    struct mu_player *player = mu_player_new(&core->own);
    struct mu_segment segment;

    if (argc != 3 || mu_segment_read(argv[1], &core->own, &segment, &err) < 0 ||
        mu_player_seek(player, segment.entries, segment.until_ms, &err) < 0 ||
        mu_state_decode(&core->state, mu_state_encode(&player->state, &core->own)) < 0) {
        (void)fprintf(stderr, "%s\n", err.text);
        return EXIT_FAILURE;
    }
    core->phase = MU_CORE_ACTIVE;
    core->node_id = core->state.members[0].node_id;
    mu_recorder_init(&recorder);
    (void)json_object_update(recorder.observed, player->observed);
    for (uint32_t second = 0; second < WEEK_S; second++) {
        tick(core, second);
        (void)mu_recorder_record_core_step(&recorder, core->state.wall_ms + second % 2);
        mu_recorder_flush(&recorder, core->state.wall_ms + JITTER_MS);
    }
    return EXIT_SUCCESS;
}
