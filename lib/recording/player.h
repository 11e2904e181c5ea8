/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RECORDING_PLAYER_H
#define MU_RECORDING_PLAYER_H

/* Player: applies the entries of a recording to a replica, with the code of the daemon.
 *
 * Invariant: a state whose digest differs from the recorded one is reported as an error. */

#include <jansson.h>

#include "recording/entry.h"
#include "replica/apply.h"

struct mu_player {
    struct mu_state state;
    json_t *observed;      /* The fields of observation.h; null before the first checkpoint. */
    struct mu_apply apply; /* Has the outcomes of the last entry. */
    struct mu_apply_draft draft;
    struct mu_arena state_arena;
    struct mu_arena config_arena;
    struct mu_arena scratch;
};

/* Returns a player on 'arena', which needs mu_player_done(). */
struct mu_player *mu_player_new(struct mu_arena *arena);
void mu_player_done(struct mu_player *player);

/* Returns 0, -EBADMSG for an invalid entry, or -EILSEQ if a digest differs; with a message. */
MU_NODISCARD int mu_player_apply_entry(struct mu_player *player, const struct mu_entry *entry,
                                       struct mu_errbuf *err);

/* Applies the next entry of 'reader'. Returns 1, 0 at the end, or an error as above. */
MU_NODISCARD int mu_player_apply_next(struct mu_player *player, struct mu_reader *reader,
                                      struct mu_entry *ret_entry, struct mu_errbuf *err);

/* Applies the entries of a segment up to 'wall_ms', and verifies the last digest among them. */
MU_NODISCARD int mu_player_seek(struct mu_player *player, struct mu_span entries, int64_t wall_ms,
                                struct mu_errbuf *err);

#endif /* MU_RECORDING_PLAYER_H */
