/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_BALANCE_RECORD_H
#define MU_WHATIF_BALANCE_RECORD_H

/* Balance record: writes and reads the message of a revision that load balancing made.
 *
 * The revision log is replicated and stored, so it is the only memory that balancing
 * needs: rest times and rate limits survive a change of coordinator and a cold start.
 *
 * Invariant: what is written is read back unchanged. The format is stored data; later
 * releases must still read it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"

enum mu_balance_metric { MU_BALANCE_CPU, MU_BALANCE_MEMORY, MU_BALANCE_METRICS_COUNT };

/* One end of a move. Figures are per cent of the node's capacity, without jobs. */
struct mu_balance_end {
    const char *node;
    int32_t before;
    int32_t after; /* Expected. */
};

struct mu_balance_move {
    const char *resource; /* The outermost resource that gets the constraint. */
    const char *members;  /* All outermost resources that move, separated by commas. */
    enum mu_balance_metric metric; /* What the source is short of. */
    struct mu_balance_end from;
    struct mu_balance_end to;
    bool is_live; /* Nothing is stopped. */
};

struct mu_balance_record {
    struct mu_balance_move move;
    const char *revision;
    int64_t wall_ms;
    bool is_automatic;
};

/* What the revision log says about earlier moves. */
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
    const char *message;
    int64_t wall_ms;
};

/* Returns "CPU" or "memory". */
const char *mu_balance_metric_name(enum mu_balance_metric metric);

/* Returns the expected gain of 'move' for the worse of its nodes, in percentage points. */
int32_t mu_balance_gain(const struct mu_balance_move *move);

/* Returns whether the outermost resource 'id' is among those that 'move' moves. */
bool mu_balance_has_member(const struct mu_balance_move *move, const char *id);

/* Return the message for the revision that makes 'move', and for the one that pauses. */
const char *mu_balance_record_move(struct mu_arena *arena, const struct mu_balance_move *move);
const char *mu_balance_record_pause(struct mu_arena *arena, const char *reason);

/* Adds a revision to 'history', which starts zeroed. Pass every revision of the log, the
 * newest first. */
void mu_balance_record_add(struct mu_arena *arena, struct mu_balance_history *history,
                           const struct mu_balance_revision *revision);

#endif /* MU_WHATIF_BALANCE_RECORD_H */
