/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REVIEW_RACE_H
#define MU_REVIEW_RACE_H

/* Race: finds the resources whose disruptions depend on how agents and machines answer.
 *
 * The cluster plans again in the middle of a plan when a remote node connects or is removed, a move
 * ends, a timer expires, an agent is replaced or changes its promotion score, or a recovery needs a
 * second plan. It does not wait for the running actions, which can take minutes, so the new plan
 * depends on which of them have finished.
 *
 * For example, a resource leaves its node while a better remote node connects. If the stop finishes
 * first, the resource starts elsewhere and moves again. Waiting for the connection would keep it
 * down, so no single list of disruptions is right.
 *
 * A resource is undecided if it is being placed then, if its best nodes have equal scores, or if it
 * is tied to an undecided one. This is an upper bound, because the orders are too many to try.
 * The demotes of a removed clone are uncertain too.
 *
 * Invariant: every other resource has the disruptions of the chain in any order of results. */

#include "model/override.h"
#include "review/outcome.h"

enum mu_race_scores {
    MU_RACE_SAME_SCORES, /* No agent changes a promotion score, as the chain assumes. */
    MU_RACE_ANY_SCORES,  /* The agents that the plans run can set and remove any score. */
};

struct mu_race {
    const struct mu_plan_step *first; /* The first step that is interrupted, or null. */
    struct mu_overrides overrides;    /* Those of that step. */
    bool *is_undecided;               /* Per resource; true only for managed primitives. */
};

/* Returns the race of 'outcome', which must have its chain. If there is a race, plans without
 * reasons are made again. */
struct mu_race mu_race_find(const struct mu_review_outcome *outcome, enum mu_race_scores scores);

/* Returns whether 'action', a disruption of a resource in 'step', runs in any order of results. */
bool mu_race_is_certain(const struct mu_race *race, const struct mu_plan_step *step,
                        const struct mu_action *action);

/* Returns whether 'primitive', which is being demoted, has lost its clone or was removed with it.
 * It then has one role on all nodes, so each plan demotes all instances or none. */
bool mu_race_has_shared_role(const struct mu_snapshot *snapshot, uint32_t primitive);

#endif /* MU_REVIEW_RACE_H */
