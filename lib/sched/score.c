/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/score.h"

#include <stdint.h>
#include <string.h>

#include "base/limits.h"

int32_t
mu_score_attenuate(int32_t score, float factor)
{
    float product = factor * (float)score;
    int32_t rounded =
        (int32_t)((double)product + (product < 0.0F ? -0.5 : 0.5));

    if (rounded == 0 && score != 0) {
        if (factor > 0.0F) {
            return 1;
        }
        if (factor < 0.0F) {
            return -1;
        }
    }
    return rounded;
}

float
mu_score_factor(int32_t score)
{
    return (float)score / (float)MU_SCORE_INFINITY;
}

/* Groups in clones are the deepest: the recursion is three deep. */
static void
score_add(struct mu_sched *sched, struct mu_sched_resource *resource,
          uint32_t node, int32_t score)
{
    uint32_t first = node == MU_STATE_NONE ? 0 : node;
    uint32_t end = node == MU_STATE_NONE ? sched->nodes_count : node + 1;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        score_add(sched, resource->children[i], node, score);
    }
    for (uint32_t i = first; i < end; i++) {
        resource->scores[i] = resource->scores[i] == MU_SCORE_ABSENT
                                  ? score
                                  : mu_score_add(resource->scores[i], score);
    }
}

void
mu_score_give(struct mu_sched *sched, struct mu_sched_resource *resource,
              uint32_t node, int32_t score, const struct mu_plan_reason *why)
{
    struct mu_plan_reason reason = *why;

    reason.node = node;
    reason.score = score;
    mu_explain_add_reason(sched, resource, &reason);
    score_add(sched, resource, node, score);
}

static void
scores_ban(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        scores_ban(sched, resource->children[i]);
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        resource->scores[i] = -MU_SCORE_INFINITY;
    }
}

void
mu_score_ban(struct mu_sched *sched, struct mu_sched_resource *resource,
             const struct mu_plan_reason *why)
{
    struct mu_plan_reason reason = *why;

    reason.node = MU_STATE_NONE;
    reason.score = -MU_SCORE_INFINITY;
    mu_explain_add_reason(sched, resource, &reason);
    scores_ban(sched, resource);
}

void
mu_score_replace(struct mu_sched *sched, struct mu_sched_resource *resource,
                 const int32_t *scores, const struct mu_plan_reason *why)
{
    if (why->kind != MU_REASON_NONE) {
        mu_explain_record_score_change(sched, resource,
                          mu_explain_save_scores(sched, resource->scores), scores,
                          why);
    }
    memcpy(resource->scores, scores, sched->nodes_count * sizeof(*scores));
}
