/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_BALANCE_RECORD_H
#define MU_PROCEDURE_BALANCE_RECORD_H

/* Builds the history of load balancing, on which rest times and rate limits depend.
 *
 * Invariant: a revision's message is parsed only if the cluster was at the level of release 0.3,
 * which stored nothing else. That release still reads the messages, so their format is fixed. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "load/move.h"

struct mu_balance_record {
    struct mu_balance_move move;
    const char *revision;
    int64_t wall_ms;
    bool is_automatic;
};

/* Earlier moves, from the revision log. */
struct mu_balance_history {
    struct mu_balance_record *items; /* Newest first. */
    uint32_t count;
    uint32_t revisions_count; /* Revisions that were added. */
    int64_t known_since_ms;   /* The log has dropped what is older; 0: it is complete. */
    int64_t paused_ms;        /* When balancing last paused itself; 0: never. */
};

/* One entry of the revision log. */
struct mu_balance_revision {
    const char *name;
    const char *user;
    const char *legacy_message; /* Of a revision at the level of release 0.3; otherwise null. */
    struct mu_balance_change change;
    int64_t wall_ms;
};

/* Returns "CPU" or "memory". */
const char *mu_balance_metric_name(enum mu_balance_metric metric);

/* Returns the expected gain of 'move' for the worse of its nodes, in percentage points. */
int32_t mu_balance_gain(const struct mu_balance_move *move);

/* Returns whether the outermost resource 'id' is among those that 'move' moves. */
bool mu_balance_has_member(const struct mu_balance_move *move, const char *id);

/* Returns the members of 'move' for a message. */
const char *mu_balance_format_members(struct mu_arena *arena, const struct mu_balance_move *move);

/* Return the message for the revision that makes 'move', and for the one that pauses. */
const char *mu_balance_format_move_message(struct mu_arena *arena,
                                           const struct mu_balance_move *move);
const char *mu_balance_format_pause_message(struct mu_arena *arena, const char *reason);

/* Adds a revision to 'history', which starts zeroed. Pass every revision of the log, the
 * newest first. */
void mu_balance_record_add_revision(struct mu_arena *arena, struct mu_balance_history *history,
                                    const struct mu_balance_revision *revision);

#endif /* MU_PROCEDURE_BALANCE_RECORD_H */
