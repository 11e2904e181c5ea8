/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_SCORE_H
#define MU_SCHED_SCORE_H

/* Score: what is a node worth for a resource?
 *
 * A score is an integer between the infinities. -INFINITY beats everything,
 * then +INFINITY, then ordinary numbers, which stop at the infinities.
 *
 * Invariant: nobody else writes the scores of a resource, and whoever has them
 * changed says why. */

#include <stdint.h>

#include "base/limits.h"
#include "sched/explain.h"
#include "sched/state.h"

/* Returns the documented sum of two scores. */
static inline int32_t
mu_score_add(int32_t a, int32_t b)
{
    int32_t sum;

    if (a <= -MU_SCORE_INFINITY || b <= -MU_SCORE_INFINITY) {
        return -MU_SCORE_INFINITY;
    }
    if (a >= MU_SCORE_INFINITY || b >= MU_SCORE_INFINITY) {
        return MU_SCORE_INFINITY;
    }
    sum = a + b; /* Both are within one million: no overflow. */
    if (sum > MU_SCORE_INFINITY) {
        return MU_SCORE_INFINITY;
    }
    return sum < -MU_SCORE_INFINITY ? -MU_SCORE_INFINITY : sum;
}

/* Returns 'score' weakened by 'factor', rounded half away from zero. What is
 * not zero stays so. Single precision is part of the documented meaning. */
int32_t mu_score_attenuate(int32_t score, float factor);

/* Returns the factor that a colocation score stands for. */
float mu_score_factor(int32_t score);

/* The reason for a change that is one of several: whoever makes them notes the
 * reason for all of them together. */
#define MU_SCORE_TOLD (&(const struct mu_plan_reason){.kind = MU_REASON_NONE})

/* Sets the score of 'resource' alone on 'node'. 'why' is noted, with node and
 * score. */
static inline void
mu_score_set(struct mu_sched *sched, struct mu_sched_resource *resource,
             uint32_t node, int32_t score, const struct mu_plan_reason *why)
{
    resource->scores[node] = score;
    if (why->kind != MU_REASON_NONE) {
        struct mu_plan_reason reason = *why;

        reason.node = node;
        reason.score = score;
        mu_explain_add_reason(sched, resource, &reason);
    }
}

/* Gives 'resource' alone new scores, one per node. 'why' is noted with what
 * that changes. */
void mu_score_replace(struct mu_sched *sched,
                      struct mu_sched_resource *resource, const int32_t *scores,
                      const struct mu_plan_reason *why);

/* Sets the scores of 'resource' alone to 'why->scores' where neither is absent. 'why' is noted. */
void mu_score_overwrite(struct mu_sched *sched, struct mu_sched_resource *resource,
                        const struct mu_plan_reason *why);

/* Returns whether 'node' has a greater score than every other node. */
bool mu_score_is_sole_maximum(const struct mu_sched *sched, const int32_t *scores, uint32_t node);

/* Adds 'score' to 'resource' and all that is inside it, on 'node' or, for
 * MU_STATE_NONE, on every node. 'why' is noted, with node and score. */
void mu_score_give(struct mu_sched *sched, struct mu_sched_resource *resource,
                   uint32_t node, int32_t score,
                   const struct mu_plan_reason *why);

/* Sets every node of 'resource' and all that is inside it to -INFINITY. 'why'
 * is noted. */
void mu_score_ban(struct mu_sched *sched, struct mu_sched_resource *resource,
                  const struct mu_plan_reason *why);

#endif /* MU_SCHED_SCORE_H */
