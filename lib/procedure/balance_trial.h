/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_BALANCE_TRIAL_H
#define MU_PROCEDURE_BALANCE_TRIAL_H

/* Balance trial: the conditions of a move that do not depend on load.
 *
 * Asks the scheduler what the move's temporary constraint causes and what follows its
 * removal, and asks the audit what the cluster tolerates afterwards. */

#include "procedure/balance.h"
#include "whatif/verdict.h"

/* A cluster on which moves are tried. Arrays are indexed like config->resources. */
struct mu_balance_context {
    struct mu_arena *arena;
    const struct mu_balance_input *input;
    struct mu_balance_policy policy;
    const struct mu_snapshot *snapshot; /* The input's, after the moves found so far. */
    const struct mu_plan *plan;
    uint32_t *node; /* Of an outermost resource other than a clone: where it runs; or NONE. */
    uint32_t *lead; /* The resource that it must run with, in the end; or itself. */
    uint32_t *kin;  /* The same, counting preferences too. */
    bool has_tolerance;
    struct mu_verdict_summary tolerance; /* Computed when first needed. */
};

struct mu_balance_trial {
    uint32_t lead; /* Set by the caller, as is 'to'. */
    uint32_t to;
    bool *is_member; /* The outermost resources that move. */
    bool is_live;
    const struct mu_snapshot *after;
};

/* Returns an obstacle on 'arena'. */
MU_PRINTF(4, 5)
struct mu_diagnostic *mu_balance_make_obstacle(struct mu_arena *arena, enum mu_code condition,
                                               const char *remedy, const char *format, ...);

/* Returns a duration for messages. */
const char *mu_balance_format_duration(struct mu_arena *arena, int64_t span_ms);

/* Makes 'snapshot' the cluster of 'cluster', whose arena, input and policy are set. */
void mu_balance_context_set(struct mu_balance_context *cluster, const struct mu_snapshot *snapshot);

/* Returns when a recorded move was complete, which can be long after its revision. */
int64_t mu_balance_move_finished_ms(const struct mu_snapshot *snapshot,
                                    const struct mu_balance_record *record);

/* Returns whether all of the outermost resource 'top' is configured for live migration. */
bool mu_balance_can_live_migrate(const struct mu_balance_context *cluster, uint32_t top);

/* Returns whether 'one' is a running primitive of the outermost resource 'top'. */
bool mu_balance_is_active_in(const struct mu_balance_context *cluster,
                             const struct mu_plan_placement *one, uint32_t top);

/* Return whether balancing may stop a primitive, and how a user permits that. */
bool mu_balance_may_stop(const struct mu_snapshot *snapshot, uint32_t primitive);
const char *mu_balance_stop_remedy(struct mu_arena *arena, const struct mu_config *config,
                                   uint32_t primitive);

/* The checks below return the first condition that is not met, or null. */

/* May anything move? */
struct mu_diagnostic *mu_balance_check_cluster(const struct mu_balance_context *cluster);

/* May the outermost resource 'top' leave its node? It costs no plan. */
struct mu_diagnostic *mu_balance_check_movable(const struct mu_balance_context *cluster,
                                               uint32_t top);

/* Would the move of 'top' to 'to' reverse an earlier one? */
struct mu_diagnostic *mu_balance_check_reversal(const struct mu_balance_context *cluster,
                                                uint32_t top, uint32_t to);

/* Tries the move on the scheduler, and fills in 'trial' on 'scratch'. */
struct mu_diagnostic *mu_balance_simulate_move(const struct mu_balance_context *cluster,
                                               struct mu_arena *scratch,
                                               struct mu_balance_trial *trial);

/* Audits the cluster after a trial that has passed. This is the expensive check. */
struct mu_diagnostic *mu_balance_check_tolerance(struct mu_balance_context *cluster,
                                                 struct mu_arena *scratch,
                                                 const struct mu_balance_trial *trial);

#endif /* MU_PROCEDURE_BALANCE_TRIAL_H */
