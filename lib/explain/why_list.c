/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Selects the reasons of a plan that count for one instance on one node. */

#include "base/array.h"
#include "explain/why.h"
#include "sched/score.h"
#include "sched/state.h"

int32_t
mu_why_score(const struct mu_plan_reason *reason, uint32_t node)
{
    if (reason->scores) {
        return node == MU_PLAN_NONE || reason->scores[node] == MU_SCORE_ABSENT
                   ? 0
                   : reason->scores[node];
    }
    return reason->node == MU_PLAN_NONE || reason->node == node ? reason->score : 0;
}

/* What others think of promoting an instance of the clone 'from' is heard only
 * for those that may be promoted at all. */
static bool
is_preference(const struct mu_why *why, const struct mu_plan_reason *reason, uint32_t from)
{
    return reason->is_promotion && why->plan->instances[from].parent == MU_PLAN_NONE &&
           (reason->kind == MU_REASON_CLONE || reason->kind == MU_REASON_DEPENDENT ||
            reason->kind == MU_REASON_TICKET);
}

/* A member without a node is promoted with its group. An instance can also lose its node after the
 * promotion scores were computed; those on the node 'asked' count then, or else its own. */
static bool
obeys_preferences(const struct mu_why *why, uint32_t instance, uint32_t asked)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    uint32_t placed = about->node == MU_PLAN_NONE && about->parent != MU_PLAN_NONE
                          ? why->plan->instances[about->parent].node
                          : about->node;
    uint32_t node = placed == MU_PLAN_NONE ? asked : placed;
    int32_t sum = 0;

    for (uint32_t i = about->reason_first; node == MU_PLAN_NONE && i != MU_PLAN_NONE;
         i = why->plan->reasons[i].next) {
        node = why->plan->reasons[i].is_promotion ? why->plan->reasons[i].node : node;
    }
    for (uint32_t from = instance; node != MU_PLAN_NONE && from != MU_PLAN_NONE;
         from = why->plan->instances[from].parent) {
        for (uint32_t i = why->plan->instances[from].reason_first; i != MU_PLAN_NONE;
             i = why->plan->reasons[i].next) {
            const struct mu_plan_reason *reason = &why->plan->reasons[i];

            if (!reason->is_promotion || reason->kind == MU_REASON_NONE ||
                is_preference(why, reason, from)) {
                continue;
            }
            if (reason->kind == MU_REASON_UNMANAGED &&
                reason->score == why->plan->instances[from].promotion) {
                return false; /* It stays what it is, unless it is a group with mixed roles. */
            }
            if (reason->kind == MU_REASON_UNMANAGED && reason->score > 0) {
                return true; /* No location counts, so the preferences have changed its score. */
            }
            sum = mu_score_add(sum, mu_why_score(reason, node));
        }
    }
    return sum >= 0;
}

uint32_t
mu_why_whole(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *all = why->plan->instances;

    while (all[instance].parent != MU_PLAN_NONE &&
           all[all[instance].parent].parent != MU_PLAN_NONE) {
        instance = all[instance].parent;
    }
    return instance;
}

/* A score that replaces all earlier ones no longer counts after a ban from all nodes. */
static bool
is_overruled(const struct mu_why *why, const struct mu_plan_reason *reason)
{
    const int32_t *scores = why->plan->instances[reason->instance].scores;

    if (!scores || scores[reason->node] >= 0) {
        return false; /* No ban has reached this node. */
    }
    for (uint32_t i = reason->next; i != MU_PLAN_NONE; i = why->plan->reasons[i].next) {
        const struct mu_plan_reason *later = &why->plan->reasons[i];

        if (later->kind != MU_REASON_NONE && later->is_promotion == reason->is_promotion &&
            later->node == MU_PLAN_NONE && !later->scores && later->score <= -MU_SCORE_INFINITY) {
            return true;
        }
    }
    return false;
}

/* Returns whether a location with 'score' has no effect on the role, because the instance or
 * another member of its group is unmanaged. The members of a group share its promotion score. */
static bool
is_role_kept(const struct mu_why *why, uint32_t instance, int32_t score)
{
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const bool is_settled =
        why->plan->instances[mu_why_whole(why, instance)].promotion >= MU_SCORE_INFINITY;

    return about->is_managed ? is_settled && score <= -MU_SCORE_INFINITY
                             : about->role_before == MU_ROLE_PROMOTED || (is_settled && score < 0);
}

/* Returns whether 'instance' is a group outside any clone. */
static bool
is_plain_group(const struct mu_why *why, uint32_t instance)
{
    const struct mu_plan_instance *one = &why->plan->instances[instance];

    return one->parent == MU_PLAN_NONE && one->config != MU_PLAN_NONE &&
           why->snapshot->config->resources[one->config].kind == MU_RESOURCE_GROUP;
}

/* 'from' is 'instance' or one of those it is part of. */
static bool
is_about(const struct mu_why *why, const struct mu_plan_reason *reason, uint32_t instance,
         uint32_t from, uint32_t node)
{
    bool is_location = reason->kind == MU_REASON_LOCATION || reason->kind == MU_REASON_RULE ||
                       reason->kind == MU_REASON_HEALTH;

    if (reason->kind == MU_REASON_NONE) {
        return false;
    }
    if (is_preference(why, reason, from) && !obeys_preferences(why, instance, node)) {
        return false;
    }
    if (is_location && reason->is_promotion &&
        is_role_kept(why, instance, mu_why_score(reason, node))) {
        return false;
    }
    /* Each member has a reason of its own, and only a clone also restricts its instances. */
    if (reason->kind == MU_REASON_EXCLUSIVE && instance != from && is_plain_group(why, from)) {
        return false;
    }
    /* A group in a clone is promoted as a whole. */
    if (reason->kind == MU_REASON_PROMOTION && !reason->is_promotion && instance != from) {
        return false;
    }
    /* The first member of a group gets the preferences, the others follow it if they are colocated.
     */
    for (uint32_t i = instance;
         is_location && !reason->is_promotion && !reason->numbers[1] && i != from;
         i = why->plan->instances[i].parent) {
        uint32_t parent = why->plan->instances[i].parent;
        uint32_t config = why->plan->instances[parent].config;

        if (why->plan->instances[i].member > 0 && config != MU_PLAN_NONE &&
            why->snapshot->config->resources[config].kind == MU_RESOURCE_GROUP) {
            return false;
        }
    }
    if (reason->scores) {
        return node != MU_PLAN_NONE &&
               (reason->kind == MU_REASON_RULE || mu_why_score(reason, node) != 0);
    }
    if (reason->node != node) {
        return false;
    }
    if (reason->kind == MU_REASON_UNAVAILABLE) {
        return !mu_why_node(why, node); /* The state of the node is more specific. */
    }
    return !reason->is_instead || reason->score < 0 || node == MU_PLAN_NONE ||
           !is_overruled(why, reason);
}

/* A failure stands in the history twice, as the newest of its kind and as the
 * last failure. */
static bool
is_same_failure(const struct mu_status_op *a, const struct mu_status_op *b)
{
    return a && b &&
           (a == b ||
            (a->task == b->task && a->key.interval_ms == b->key.interval_ms && a->rc == b->rc &&
             a->status == b->status && a->last_change_ms == b->last_change_ms));
}

/* Failures are noted for every instance of a clone that had them, and are the
 * same ones. */
static bool
is_listed(const struct mu_why *why, const struct mu_why_reasons *reasons,
          const struct mu_plan_reason *reason)
{
    const struct mu_plan_instance *all = why->plan->instances;

    for (uint32_t i = 0; i < reasons->count; i++) {
        const struct mu_plan_reason *one = reasons->items[i];

        if (one->kind != reason->kind || one->node != reason->node) {
            continue;
        }
        if (is_same_failure(one->op, reason->op) ||
            (one->kind == MU_REASON_THRESHOLD && one->numbers[0] == reason->numbers[0] &&
             one->until_ms == reason->until_ms &&
             all[one->other].config == all[reason->other].config)) {
            return true;
        }
    }
    return false;
}

/* Inherited reasons are listed last, so a ban would seem to outlast a later score that has replaced
 * it. The plan stores its reasons in chronological order. */
static bool
is_lifted_ban(const struct mu_why_reasons *reasons, const struct mu_plan_reason *reason,
              uint32_t node)
{
    return MU_ANY(one, reasons->items, reasons->count,
                  (*one)->is_instead && *one > reason && (*one)->score > -MU_SCORE_INFINITY &&
                      (*one)->is_promotion == reason->is_promotion) &&
           mu_why_score(reason, node) <= -MU_SCORE_INFINITY;
}

static void
list_add(const struct mu_why *why, uint32_t instance, uint32_t from, uint32_t node,
         struct mu_why_reasons *reasons)
{
    for (uint32_t i = why->plan->instances[from].reason_first; i != MU_PLAN_NONE;
         i = why->plan->reasons[i].next) {
        const struct mu_plan_reason *reason = &why->plan->reasons[i];

        if (is_about(why, reason, instance, from, node)) {
            if (!reasons->items) {
                reasons->count++;
            } else if (!is_listed(why, reasons, reason) && !is_lifted_ban(reasons, reason, node)) {
                reasons->items[reasons->count++] = reason;
            }
        }
    }
}

void
mu_why_list(const struct mu_why *why, uint32_t instance, uint32_t node,
            struct mu_why_reasons *ret_reasons)
{
    *ret_reasons = (struct mu_why_reasons){0};
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t from = instance; from != MU_PLAN_NONE;
             from = why->plan->instances[from].parent) {
            list_add(why, instance, from, node, ret_reasons);
        }
        if (pass == 0) {
            ret_reasons->items = mu_arena_new(why->arena, const struct mu_plan_reason *,
                                              (size_t)ret_reasons->count + 1);
            ret_reasons->count = 0;
        }
    }
}
