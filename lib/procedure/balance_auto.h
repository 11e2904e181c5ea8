/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_BALANCE_AUTO_H
#define MU_PROCEDURE_BALANCE_AUTO_H

/* Balance auto: what a daemon does about load by itself, according to the property "balance".
 *
 * Invariants: at most one move at a time. The result of a move is reviewed before the next move,
 * and balancing pauses if the move brought less than half of the expected gain. */

#include "procedure/balance.h"

struct mu_balance_step {
    enum mu_balance_action action; /* For the coordinator. */
    const struct mu_balance_move *move;
    int64_t until_ms;    /* End of the pause, or of the move's constraint. */
    const char *message; /* For the revision. */
    int64_t reviewed_ms; /* To pass to the next call. */
    /* A notice for status; null: none. It has no figures, so that it seldom changes. */
    const char *node;
    const char *text;
    const char *next;
};

/* Returns 'wall_ms' as the configuration holds it. */
const char *mu_balance_time_text(struct mu_arena *arena, int64_t wall_ms);

/* Returns whether a step can have any result. It costs no plan and needs no snapshot. */
bool mu_balance_is_due(const struct mu_balance_policy *policy, const struct mu_loads *loads,
                       const struct mu_balance_history *history, int64_t reviewed_ms);

/* Returns why balance=auto makes no move now even if one would help, or null. */
const struct mu_diagnostic *mu_balance_find_auto_obstacle(struct mu_arena *arena,
                                                          const struct mu_balance_input *input);

/* Returns the next step, on 'arena'. 'reviewed_ms' is that of the previous step, or 0. */
struct mu_balance_step mu_balance_step(struct mu_arena *arena, const struct mu_balance_input *input,
                                       int64_t reviewed_ms);

#endif /* MU_PROCEDURE_BALANCE_AUTO_H */
