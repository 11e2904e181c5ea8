/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/explain.h"

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "model/device.h"
#include "sched/node_state.h"

static bool
is_explain_enabled(const struct mu_sched *sched)
{
    return sched->annotator != NULL;
}

void
mu_explain_add_reason(struct mu_sched *sched, struct mu_sched_resource *resource,
                      const struct mu_plan_reason *reason)
{
    struct mu_plan_reason *added;
    uint32_t number;

    if (!is_explain_enabled(sched)) {
        return;
    }
    added = mu_vec_add(sched->arena, &sched->reasons);
    *added = *reason;
    added->instance = resource->index;
    added->next = MU_PLAN_NONE;
    number = (uint32_t)sched->reasons.count;
    if (resource->reason_last > 0) {
        sched->reasons.items[resource->reason_last - 1].next = number - 1;
    } else {
        resource->reason_first = number;
    }
    resource->reason_last = number;
}

size_t
mu_explain_checkpoint(const struct mu_sched *sched)
{
    return sched->reasons.count;
}

static bool
is_inside(const struct mu_sched *sched, uint32_t instance, const struct mu_sched_resource *outer)
{
    const struct mu_sched_resource *inner = sched->resources.items[instance];

    while (inner && inner != outer) {
        inner = inner->parent;
    }
    return inner;
}

void
mu_explain_discard_since(struct mu_sched *sched, const struct mu_sched_resource *resource,
                         size_t mark)
{
    for (size_t i = mark; i < sched->reasons.count; i++) {
        struct mu_plan_reason *reason = &sched->reasons.items[i];

        if (is_inside(sched, reason->instance, resource)) {
            reason->kind = MU_REASON_NONE;
        }
    }
}

int32_t *
mu_explain_save_scores(struct mu_sched *sched, const int32_t *scores)
{
    return is_explain_enabled(sched)
               ? mu_arena_copy(sched->arena, scores, sched->nodes_count * sizeof(int32_t))
               : NULL;
}

int32_t *
mu_explain_new_scores(struct mu_sched *sched)
{
    int32_t *scores;

    if (!is_explain_enabled(sched)) {
        return NULL;
    }
    scores = mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        scores[i] = MU_SCORE_ABSENT;
    }
    return scores;
}

/* The ban applies to all nodes equally. */
static bool
is_banned_everywhere(const struct mu_sched *sched, const int32_t *scores)
{
    return MU_ALL(score, scores, sched->nodes_count, *score == -MU_SCORE_INFINITY);
}

void
mu_explain_record_score_change(struct mu_sched *sched, struct mu_sched_resource *resource,
                               int32_t *before, const int32_t *scores,
                               const struct mu_plan_reason *reason)
{
    struct mu_plan_reason changed = *reason;
    bool has_changed = false;

    for (uint32_t i = 0; before && i < sched->nodes_count; i++) {
        int32_t score = scores[i];

        if (score == before[i]) {
            before[i] = MU_SCORE_ABSENT;
            continue;
        }
        if (before[i] >= MU_SCORE_INFINITY && !mu_state_is_infinite(score)) {
            changed.is_instead = true;
            changed.node = i;
            changed.score = score;
            mu_explain_add_reason(sched, resource, &changed);
            changed = *reason;
            before[i] = MU_SCORE_ABSENT;
            continue;
        }
        has_changed = true;
        if (mu_state_is_infinite(score) || before[i] == MU_SCORE_ABSENT) {
            before[i] = score;
        } else {
            before[i] = score - before[i];
        }
    }
    if (has_changed && is_banned_everywhere(sched, before)) {
        changed.node = MU_PLAN_NONE;
        changed.score = -MU_SCORE_INFINITY;
    } else {
        changed.scores = before;
    }
    if (has_changed) {
        mu_explain_add_reason(sched, resource, &changed);
    }
}

void
mu_explain_record_node_choice(struct mu_sched *sched, struct mu_sched_resource *resource,
                              enum mu_choice choice, uint32_t next)
{
    if (is_explain_enabled(sched)) {
        resource->choice = choice;
        resource->choice_next = next;
        resource->choice_scores = resource->scores; /* They stay so now. */
    }
}

void
mu_explain_record_unconnected_nodes(struct mu_sched *sched, struct mu_sched_resource *resource,
                                    int32_t score)
{
    if (!is_explain_enabled(sched)) {
        return;
    }
    for (size_t at = 0; at < sched->unsettled.count; at++) {
        const uint32_t i = sched->unsettled.items[at];
        const struct mu_sched_node *node = &sched->nodes[i];

        if (resource->scores[i] <= -MU_SCORE_INFINITY || i == resource->assigned ||
            mu_node_state_is_available(node)) {
            continue;
        }
        /* The plan shows such a node as it was before it became unclean. */
        const bool is_unclean = node->is_unclean && !node->was_unclean && !node->is_live;

        if (is_unclean || node->connection->is_unassigned || node->connection->is_assigning) {
            mu_explain_add_reason(sched, resource,
                                  &(struct mu_plan_reason){.kind = MU_REASON_UNAVAILABLE,
                                                           .node = i,
                                                           .score = score,
                                                           .numbers = {is_unclean}});
        }
    }
}

static bool
has_cause(const struct mu_sched_action *action)
{
    return action->cause || action->because || action->is_by_place;
}

void
mu_explain_set_cause(struct mu_sched *sched, struct mu_sched_action *action, const char *text)
{
    if (is_explain_enabled(sched) && !has_cause(action) && text) {
        action->cause = text;
    }
}

void
mu_explain_blame_param_change(struct mu_sched *sched, struct mu_sched_action *action, uint32_t node,
                              const struct mu_status_op *op)
{
    if (action->resource->config == MU_STATE_NONE) {
        mu_explain_set_cause(sched, action, "it is no longer in the configuration");
    } else if (is_explain_enabled(sched) && !has_cause(action)) {
        action->cause = "its parameters were changed";
        *mu_vec_add(sched->arena, &sched->changed) = (struct mu_sched_changed){action, node, op};
    }
}

void
mu_explain_blame_placement(struct mu_sched *sched, struct mu_sched_action *action)
{
    if (is_explain_enabled(sched) && !has_cause(action)) {
        action->is_by_place = true;
    }
}

/* A longer chain of causes would be unreadable. */
enum { CHAIN_LENGTH_MAX = 64 };

/* Bounded, and a longer chain is as good as a circle. */
static bool
cause_chain_reaches(const struct mu_sched_action *from, const struct mu_sched_action *to)
{
    for (unsigned i = 0; i < CHAIN_LENGTH_MAX; i++) {
        if (!from || from == to) {
            return from;
        }
        from = from->because;
    }
    return true;
}

void
mu_explain_blame_ordering(struct mu_sched *sched, struct mu_sched_action *then,
                          const struct mu_sched_action *first, const char *source, bool is_before)
{
    if (is_explain_enabled(sched) && !has_cause(then) && !cause_chain_reaches(first, then)) {
        then->because = first;
        then->because_of = source;
        then->is_before = is_before;
    }
}

void
mu_explain_record_blocker(struct mu_sched *sched, struct mu_sched_action *then,
                          const struct mu_sched_action *first, const char *source, bool is_together)
{
    if (is_explain_enabled(sched) && !then->blocker && then != first) {
        then->blocker = first;
        then->blocked_by = source;
        then->is_blocked_together = is_together;
    }
}

void
mu_explain_record_unpaired_instance(struct mu_sched *sched, struct mu_sched_resource *resource,
                                    const struct mu_sched_resource *first, const char *source)
{
    if (!is_explain_enabled(sched)) {
        return;
    }
    mu_explain_add_reason(sched, resource,
                          &(struct mu_plan_reason){.kind = MU_REASON_UNPAIRED,
                                                   .node = MU_PLAN_NONE,
                                                   .source = source,
                                                   .other = first->index});
}

void
mu_explain_warn(struct mu_sched *sched, const char *text)
{
    *mu_vec_add(sched->arena, &sched->warnings) = text;
}
