/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/score.h"

#include <stdint.h>
#include <string.h>

#include "base/limits.h"

/* These loops run for every pair of resource and node, and GCC does not vectorize them at -O2. */
enum { LANES_COUNT = 4 };
typedef int32_t lanes __attribute__((vector_size(LANES_COUNT * sizeof(int32_t))));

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
    /* A removed node can lack a score, so the bans from all nodes miss it. */
    reason.is_instead |= node != MU_STATE_NONE && score > 0 && resource->children_count == 0 &&
                         resource->scores[node] == MU_SCORE_ABSENT &&
                         sched->options->symmetric_cluster;
    mu_explain_add_reason(sched, resource, &reason);
    score_add(sched, resource, node, score);
}

void
mu_score_overwrite(struct mu_sched *sched, struct mu_sched_resource *resource,
                   const struct mu_plan_reason *why)
{
    const uint32_t count = sched->nodes_count;
    const int32_t *from = why->scores;
    int32_t *to = resource->scores;
    uint32_t i = 0;

    for (; i + LANES_COUNT <= count; i += LANES_COUNT) {
        lanes old;
        lanes new;
        lanes is_kept;

        memcpy(&old, to + i, sizeof(old));
        memcpy(&new, from + i, sizeof(new));
        is_kept = (old == MU_SCORE_ABSENT) | (new == MU_SCORE_ABSENT);
        new = (old & is_kept) | (new & ~is_kept);
        memcpy(to + i, &new, sizeof(new));
    }
    for (; i < count; i++) {
        to[i] = to[i] == MU_SCORE_ABSENT || from[i] == MU_SCORE_ABSENT ? to[i] : from[i];
    }
    mu_explain_add_reason(sched, resource, why);
}

bool
mu_score_is_sole_maximum(const struct mu_sched *sched, const int32_t *scores, uint32_t node)
{
    const int32_t score = scores[node];
    lanes sums = {0};
    int32_t count = 0;
    uint32_t i = 0;

    for (; i + LANES_COUNT <= sched->nodes_count; i += LANES_COUNT) {
        lanes some;

        memcpy(&some, scores + i, sizeof(some));
        sums -= some >= score; /* True is -1. */
    }
    for (; i < sched->nodes_count; i++) {
        count += scores[i] >= score;
    }
    return count + sums[0] + sums[1] + sums[2] + sums[3] == 1;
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
