/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RECORDING_PAST_H
#define MU_RECORDING_PAST_H

/* Past: answers requests of muster-api(7) as the recording node would have at an earlier time.
 *
 * Invariant: the results come from the functions of lib/show that answer live requests. */

#include "recording/player.h"
#include "show/status_context.h"

/* The requests that can be answered. */
#define MU_PAST_REQUESTS "status nodes plan cib revisions jobs"

struct mu_past {
    struct mu_arena *arena;
    const char *user; /* Sees the commands only of own jobs; null: of all. */
    bool is_redacted; /* Secrets were removed from the recording. */
    struct mu_status_context sight;
};

/* Sets the status context to the state of 'player' at 'wall_ms'. It borrows from the player. */
void mu_past_init_context(struct mu_past *past, const struct mu_player *player, int64_t wall_ms);

/* Returns the result of the request 'name' with the field "recorded", a new reference; or null
 * with a message. */
json_t *mu_past_answer_request(struct mu_past *past, const char *name, struct mu_errbuf *err);

#endif /* MU_RECORDING_PAST_H */
