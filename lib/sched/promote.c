/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/promote.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/colocate.h"
#include "sched/explain.h"
#include "sched/instance.h"
#include "sched/location.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/score.h"
#include "sched/stale.h"

/* A score counts where the instance is known, or while nothing is known
 * anywhere. Instances of anonymous clones share what is known. */
static bool
score_counts(const struct mu_sched_resource *instance, uint32_t node)
{
    const struct mu_sched_resource *clone = instance->parent;
    bool is_known = false;
    bool is_active = false;

    if (instance->scores[node] < 0) {
        return false;
    }
    while (!mu_state_is_clone(clone)) {
        clone = clone->parent;
    }
    if (!instance->is_unique) {
        for (uint32_t i = 0; i < clone->children_count; i++) {
            const struct mu_sched_resource *other = clone->children[i];

            for (uint32_t j = 0; j < other->children_count; j++) {
                if (other->children[j]->config == instance->config) {
                    other = other->children[j];
                    break;
                }
            }
            if (mu_state_runs_on(other, node)) {
                if (other == instance) {
                    return true;
                }
                is_active = true;
            }
            is_known = is_known || mu_state_has_node(other->known, node);
        }
        if (!is_active && is_known) {
            return true;
        }
    }
    if (instance->running_on.count == 0) {
        bool is_known_anywhere = false;

        for (uint32_t i = 0; i <= node / 64 && !is_known_anywhere; i++) {
            is_known_anywhere = instance->known[i] != 0;
        }
        if (!is_known_anywhere) {
            return true;
        }
    }
    return mu_state_has_node(instance->known, node) ||
           mu_state_runs_on(instance, node);
}

/* A cloned group's score is the sum of its members'. */
static int32_t
score_of(struct mu_sched *sched, const struct mu_sched_resource *instance,
         uint32_t node, bool *ret_is_set)
{
    /* Agents of old said it under the number of the instance, which is
     * anybody's once it has stopped. */
    const char *known_as = instance->known_as && instance->running_on.count > 0
                               ? instance->known_as
                               : instance->id;
    const char *value;
    int32_t score = 0;

    if (instance->children_count > 0) {
        for (uint32_t i = 0; i < instance->children_count; i++) {
            score += score_of(sched, instance->children[i], node, ret_is_set);
        }
        return score;
    }
    if (!score_counts(instance, node)) {
        return 0;
    }
    node = mu_bundle_attribute_node(sched, instance, node, instance->is_unassigned);
    if (node == MU_STATE_NONE) {
        return 0;
    }
    value = mu_node_state_attribute(
        sched, node, mu_text_make(sched->arena, "master-%s", known_as));
    if (!value && strcmp(known_as, instance->name) != 0) {
        value = mu_node_state_attribute(
            sched, node,
            mu_text_make(sched->arena, "master-%s", instance->name));
    }
    if (!value) {
        return 0;
    }
    *ret_is_set = true;
    return mu_text_parse_score(value, &score) == 0 ? score : 0;
}

/* Returns the attribute that an agent sets for the promotion of an instance, or the sum of those of
 * a group's members. */
static const char *
score_name(struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    const char *name = NULL;

    if (!sched->annotator) {
        return NULL;
    }
    for (uint32_t i = 0; i < instance->children_count; i++) {
        const char *member = score_name(sched, instance->children[i]);

        name = name ? mu_text_make(sched->arena, "%s + %s", name, member) : member;
    }
    return name ? name : mu_text_make(sched->arena, "master-%s", instance->name);
}

void
mu_promote_add_scores(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    if (clone->is_promoted_set) {
        return;
    }
    clone->is_promoted_set = true;
    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        int32_t *notes = mu_explain_new_scores(sched);
        bool has_notes = false;

        instance->promotion_best = instance->priority;
        for (uint32_t node = 0; node < sched->nodes_count; node++) {
            bool is_set = false;
            int32_t score;

            if (instance->scores[node] == MU_SCORE_ABSENT ||
                !mu_node_state_is_available(&sched->nodes[node])) {
                continue;
            }
            score = score_of(sched, instance, node, &is_set);
            if (score > 0) {
                mu_score_set(sched, instance, node,
                             mu_score_add(instance->scores[node], score),
                             MU_SCORE_TOLD);
            }
            if (score > 0 && notes) {
                notes[node] = score;
                has_notes = true;
            }
            if (score > instance->promotion_best) {
                instance->promotion_best = score;
            }
        }
        if (has_notes) {
            mu_explain_add_reason(sched, instance,
                            &(struct mu_plan_reason){
                                .kind = MU_REASON_PROMOTION,
                                .scores = notes,
                                .detail = score_name(sched, instance)});
        }
    }
}

static void
current_unpromoted(struct mu_sched_resource *resource)
{
    if (resource->role == MU_ROLE_STARTED) {
        resource->role = MU_ROLE_UNPROMOTED;
    }
    for (uint32_t i = 0; i < resource->children_count; i++) {
        current_unpromoted(resource->children[i]);
    }
}

static void
promotion_note(struct mu_sched *sched, struct mu_sched_resource *instance,
               int32_t score, const struct mu_plan_reason *why)
{
    struct mu_plan_reason reason = *why;

    reason.is_promotion = true;
    reason.node = mu_instance_node_of(instance);
    reason.score = score;
    mu_explain_add_reason(sched, instance, &reason);
}

/* Why the role is settled before any score counts. */
static void
role_note(struct mu_sched *sched, struct mu_sched_resource *instance,
          int32_t score)
{
    const enum mu_role next_role = mu_order_state_of(instance, false);
    const struct mu_sched_resource *part = instance;
    struct mu_plan_reason reason = {.kind = MU_REASON_QUORUM};

    for (uint32_t i = 0; i < instance->children_count; i++) {
        if (instance->children[i]->next_role == next_role) {
            part = instance->children[i];
        }
    }
    if (!part->is_managed) {
        reason.kind = MU_REASON_UNMANAGED;
    } else if (part->next_role == part->traits->target_role) {
        reason.kind = MU_REASON_STOPPED;
        reason.numbers[0] = (int32_t)part->next_role;
    } else if (part->failed_op) {
        reason.kind = MU_REASON_FAILED;
        reason.op = part->failed_op;
    } else if (part != instance && part->assigned == MU_STATE_NONE) {
        reason = (struct mu_plan_reason){.kind = MU_REASON_COLOCATION,
                                         .source = instance->id,
                                         .other = part->index,
                                         .other_node = MU_STATE_NONE};
    }
    promotion_note(sched, instance, score, &reason);
}

/* Location constraints for the promoted role. One that names the primitive of a bundle may be
 * about the host. */
static void
locations_add(struct mu_sched *sched, struct mu_sched_resource *instance,
              const struct mu_sched_resource *owner, uint32_t node)
{
    for (size_t i = 0; i < owner->locations.count; i++) {
        const struct mu_location *location = owner->locations.items[i];
        uint32_t at = node;

        if (location->scores[node] == MU_SCORE_ABSENT && instance->replica) {
            at = location->resource == owner ? instance->replica->container->assigned
                                             : MU_STATE_NONE;
        }
        if (location->role != MU_ROLE_PROMOTED || at == MU_STATE_NONE ||
            location->scores[at] == MU_SCORE_ABSENT) {
            continue;
        }
        instance->promotion_own = mu_score_add(instance->promotion_own, location->scores[at]);
        if (at != node || location->resource != owner) {
            promotion_note(
                sched, instance, location->scores[at],
                &(struct mu_plan_reason){.kind = MU_REASON_LOCATION, .source = location->id});
        }
    }
}

/* Colocations can still change the scores that have decided the node. A group is the deepest. */
static void
choice_scores_keep(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    if (resource->choice_scores) {
        resource->choice_scores = mu_explain_save_scores(sched, resource->choice_scores);
    }
    for (uint32_t i = 0; i < resource->children_count; i++) {
        choice_scores_keep(sched, resource->children[i]);
    }
}

/* With 'is_settled' the instance is promoted whatever they say. A colocation with instances can
 * also take its node from it. */
static void
colocations_add(struct mu_sched *sched, struct mu_sched_resource *instance, bool is_settled)
{
    struct mu_sched_resource *first = instance->children_count > 0 ? instance->children[0] : instance;
    struct mu_colocations found = {0};

    mu_colocate_this_with(sched, instance, &found);
    if (found.list.count > 0) {
        choice_scores_keep(sched, instance);
    }
    for (size_t i = 0; i < found.list.count; i++) {
        const struct mu_colocation *colocation = found.list.items[i];
        int32_t before = instance->promotion_own;
        bool was_placed = first->assigned != MU_STATE_NONE;
        int32_t added = mu_colocate_apply(sched, instance, colocation->primary, colocation);
        struct mu_plan_reason reason = {.kind = MU_REASON_COLOCATION,
                                        .is_apart = colocation->score < 0,
                                        .source = colocation->id,
                                        .numbers = {(int32_t)colocation->primary_role},
                                        .other = colocation->primary->index,
                                        .other_node = colocation->primary->assigned};

        instance->promotion_own = mu_score_add(before, added);
        if (instance->children_count > 0) {
            instance->children[0]->promotion_own =
                mu_score_add(instance->children[0]->promotion_own, added);
        }
        if (before != instance->promotion_own && !is_settled) {
            promotion_note(sched, instance,
                           mu_state_is_infinite(instance->promotion_own)
                               ? instance->promotion_own
                               : instance->promotion_own - before,
                           &reason);
        }
        if (was_placed && first->assigned == MU_STATE_NONE) {
            reason.node = MU_STATE_NONE;
            reason.numbers[1] = 1; /* Its scores stay as they are. */
            mu_explain_add_reason(
                sched, mu_instance_node_of(instance) == MU_STATE_NONE ? instance : first, &reason);
        }
    }
}

static void
promotion_own_set(struct mu_sched *sched, struct mu_sched_resource *instance)
{
    uint32_t node = mu_instance_node_of(instance);
    enum mu_role next_role = mu_order_state_of(instance, false);
    bool is_set = false;

    if (mu_order_state_of(instance, true) == MU_ROLE_STARTED) {
        current_unpromoted(instance);
    }
    instance->promotion_own = instance->promotion_best;
    if (node == MU_STATE_NONE) {
        return;
    }
    switch (next_role) {
    case MU_ROLE_STARTED:
    case MU_ROLE_UNKNOWN:
        instance->promotion_own = score_of(sched, instance, node, &is_set);
        if (mu_stale_bars_promotion(sched, instance)) {
            instance->promotion_own = -MU_SCORE_INFINITY;
            promotion_note(sched, instance, instance->promotion_own,
                           &(struct mu_plan_reason){.kind = MU_REASON_PROMOTION, .numbers = {1}});
            break;
        }
        instance->has_promotion_score = is_set && instance->promotion_own >= 0;
        if (!is_set) {
            /* Without a score only a constraint can promote it. */
            instance->promotion_own = -1;
        }
        promotion_note(
            sched, instance, instance->promotion_own,
            &(struct mu_plan_reason){
                .kind = MU_REASON_PROMOTION,
                .detail = is_set ? score_name(sched, instance) : NULL});
        break;
    case MU_ROLE_UNPROMOTED:
    case MU_ROLE_STOPPED:
        instance->promotion_own = -MU_SCORE_INFINITY;
        role_note(sched, instance, instance->promotion_own);
        break;
    case MU_ROLE_PROMOTED:
        role_note(sched, instance, MU_SCORE_INFINITY);
        break;
    }
    locations_add(sched, instance, instance, node);
    locations_add(sched, instance, instance->parent, node);
    colocations_add(sched, instance, next_role == MU_ROLE_PROMOTED);
    instance->promotion = next_role == MU_ROLE_PROMOTED
                              ? MU_SCORE_INFINITY
                              : instance->promotion_own;
}

/* Tells whether it is promoted and not ours to demote: it is one of those that
 * may be, whatever its score. */
static bool
stays_promoted(const struct mu_sched_resource *instance)
{
    if (MU_ANY(child, instance->children, instance->children_count, stays_promoted(*child))) {
        return true;
    }
    return instance->children_count == 0 && !instance->is_managed &&
           instance->role == MU_ROLE_PROMOTED;
}

/* A clone whose instances get their roles. */
struct casting {
    struct mu_sched *sched;
    struct mu_sched_resource *clone;
    int32_t *scores;  /* Per node: what speaks for being promoted there. */
    uint32_t *counts; /* Per node: how many are to be promoted there. */
    int32_t count;    /* On all of them, without those that are not managed. */
};

/* What speaks for the clone on a node speaks for being promoted there. */
static void
base_note(const struct casting *casting)
{
    struct mu_sched *sched = casting->sched;
    struct mu_sched_resource *clone = casting->clone;
    int32_t *before = mu_explain_new_scores(sched);

    for (uint32_t i = 0; before && i < sched->nodes_count; i++) {
        before[i] = clone->scores[i] == MU_SCORE_ABSENT ? MU_SCORE_ABSENT : 0;
    }
    mu_explain_record_score_change(sched, clone, before, clone->scores,
                      &(struct mu_plan_reason){.kind = MU_REASON_CLONE,
                                               .is_promotion = true,
                                               .other = clone->index});
}

/* Where several instances share a node, what speaks for one speaks for all. */
static void
others_note(struct mu_sched *sched, struct mu_sched_resource *clone,
            struct mu_sched_resource *instance)
{
    uint32_t node = mu_instance_node_of(instance);

    for (uint32_t i = 0;
         clone->traits->clone_node_max > 1 && i < clone->children_count; i++) {
        const struct mu_sched_resource *other = clone->children[i];

        if (other != instance && other->promotion > 0 &&
            mu_instance_node_of(other) == node) {
            promotion_note(sched, instance, other->promotion,
                           &(struct mu_plan_reason){.kind = MU_REASON_CLONE,
                                                    .other = other->index});
        }
    }
}

/* 'other' is the other end of 'colocation'. */
static void
wish_merge(const struct casting *casting,
           const struct mu_colocation *colocation,
           struct mu_sched_resource *other)
{
    struct mu_sched *sched = casting->sched;
    bool is_dependent = other == colocation->dependent;
    int32_t *before = mu_explain_save_scores(sched, casting->scores);
    struct mu_colocate_merge merge = {
        .target = casting->clone,
        .scores = casting->scores,
        .colocation = colocation,
        .factor = mu_score_factor(colocation->score),
        .is_nonnegative = is_dependent,
        .is_active = is_dependent,
    };

    mu_colocate_merge(sched, other, &merge);
    mu_explain_record_score_change(
        sched, casting->clone, before, casting->scores,
        &(struct mu_plan_reason){.kind = MU_REASON_DEPENDENT,
                                 .is_promotion = true,
                                 .is_apart = colocation->score < 0,
                                 .source = colocation->id,
                                 .numbers[0] = colocation->score,
                                 .other = other->index});
}

/* What those around the clone would like to see promoted where. */
static void
wishes_merge(const struct casting *casting)
{
    struct mu_sched *sched = casting->sched;
    struct mu_sched_resource *clone = casting->clone;
    struct mu_colocations found = {0};

    base_note(casting);
    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        uint32_t node = mu_instance_node_of(instance);

        if (instance->promotion >= 0 && node != MU_STATE_NONE &&
            casting->scores[node] != MU_SCORE_ABSENT) {
            others_note(sched, clone, instance);
            casting->scores[node] =
                mu_score_add(instance->promotion, casting->scores[node]);
        }
    }
    /* Wishes of the clone itself are part of its priorities already; only
     * where it must not be promoted counts here. */
    mu_colocate_this_with(sched, clone, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        const struct mu_colocation *colocation = found.list.items[i];

        if (colocation->dependent_role == MU_ROLE_PROMOTED &&
            colocation->score >= MU_SCORE_INFINITY) {
            wish_merge(casting, colocation, colocation->primary);
        }
    }
    found.list.count = 0;
    mu_colocate_with_this(sched, clone, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        const struct mu_colocation *colocation = found.list.items[i];

        if (colocation->primary_role == MU_ROLE_PROMOTED &&
            mu_colocate_has_influence(colocation, NULL)) {
            wish_merge(casting, colocation, colocation->dependent);
        }
    }
    mu_location_require_ticket(sched, clone, casting->scores);
}

/* An instance whose promotion has failed counts as promoted until it is demoted. */
static bool
is_sound_primary(const struct mu_sched_resource *instance)
{
    return mu_order_state_of(instance, true) == MU_ROLE_PROMOTED && !instance->is_failed;
}

/* Tells whether a cluster update puts 'first' before 'second': the role stays where it is, or
 * else goes to an updated node, unless the update has failed. A mandatory constraint and the
 * agent's own score still decide.
 * A dependent that cannot run on a node lowers the priority there to 1, not below 0. */
static bool
is_preferred_by_update(struct mu_sched *sched, const struct mu_sched_resource *first,
                       const struct mu_sched_resource *second)
{
    uint32_t node = mu_instance_node_of(first);
    uint32_t other = mu_instance_node_of(second);
    bool is_set = false;

    if (node == MU_STATE_NONE || other == MU_STATE_NONE || first->promotion < 0 ||
        (first->promotion <= 1 && second->promotion > first->promotion) ||
        second->promotion >= MU_SCORE_INFINITY ||
        is_sound_primary(second) ||
        score_of(sched, first, node, &is_set) < score_of(sched, second, other, &is_set)) {
        return false;
    }
    return is_sound_primary(first) ||
           (sched->nodes[other].is_suspect && !sched->nodes[node].is_suspect) ||
           (sched->nodes[node].is_updated && !sched->nodes[other].is_updated &&
            first->promotion == second->promotion);
}

static int
instances_cmp(struct mu_sched *sched, const struct mu_sched_resource *a,
              const struct mu_sched_resource *b)
{
    enum mu_role role_a = mu_order_state_of(a, true);
    enum mu_role role_b = mu_order_state_of(b, true);

    if (sched->is_updating && is_preferred_by_update(sched, a, b)) {
        return -1;
    }
    if (sched->is_updating && is_preferred_by_update(sched, b, a)) {
        return 1;
    }
    if (a->promotion != b->promotion) {
        return a->promotion > b->promotion ? -1 : 1;
    }
    if (role_a != role_b) {
        return role_a > role_b ? -1 : 1;
    }
    return mu_instance_cmp(sched, a, b,
                           (int32_t[2]){a->promotion_own, b->promotion_own});
}

static void
instances_sort(const struct casting *casting)
{
    struct mu_sched *sched = casting->sched;
    struct mu_sched_resource *clone = casting->clone;

    clone->is_merging = true;
    clone->is_casting = true;
    wishes_merge(casting);
    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        uint32_t node = mu_instance_node_of(instance);

        if (!instance->is_managed && instance->next_role == MU_ROLE_PROMOTED) {
            instance->promotion = MU_SCORE_INFINITY;
        } else if (node != MU_STATE_NONE && instance->promotion >= 0 &&
                   casting->scores[node] != MU_SCORE_ABSENT) {
            instance->promotion = casting->scores[node];
        }
    }
    MU_INSERTION_SORT(previous, instance, clone->children, clone->children_count,
                      instances_cmp(sched, previous, instance) > 0);
    mu_state_note_place(clone); /* Their order counts as well. */
    clone->is_merging = false;
}

static void
score_note(struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    if (sched->flags & MU_SCHED_SCORES) {
        *mu_vec_add(sched->arena, &sched->scores) =
            (struct mu_plan_score){.kind = MU_SCORE_PROMOTION,
                                   .instance = instance->id,
                                   .node = mu_instance_node_of(instance),
                                   .score = instance->promotion};
    }
}

static uint32_t
promotable_on(const struct casting *casting,
              const struct mu_sched_resource *instance)
{
    uint32_t node = mu_instance_node_of(instance);

    for (uint32_t i = 0; i < instance->children_count; i++) {
        if (promotable_on(casting, instance->children[i]) == MU_STATE_NONE) {
            return MU_STATE_NONE;
        }
    }
    if (node == MU_STATE_NONE || casting->scores[node] == MU_SCORE_ABSENT) {
        return MU_STATE_NONE;
    }
    if (!instance->is_managed) {
        return mu_order_state_of(instance, true) == MU_ROLE_PROMOTED
                   ? node
                   : MU_STATE_NONE;
    }
    if (instance->promotion_own < 0 ||
        !mu_node_state_is_available(&casting->sched->nodes[node]) ||
        mu_bundle_colocated_node(casting->sched, instance, node) == MU_STATE_NONE ||
        casting->counts[node] >=
            (uint32_t)casting->clone->traits->promoted_node_max) {
        return MU_STATE_NONE;
    }
    return node;
}

static void
next_unpromoted(struct mu_sched_resource *resource)
{
    bool is_assigned = resource->assigned != MU_STATE_NONE;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        next_unpromoted(resource->children[i]);
        is_assigned =
            is_assigned || resource->children[i]->assigned != MU_STATE_NONE;
    }
    resource->next_role = is_assigned ? MU_ROLE_UNPROMOTED : MU_ROLE_STOPPED;
}

static void
next_promoted(struct mu_sched_resource *resource)
{
    if (resource->next_role == MU_ROLE_UNKNOWN) {
        resource->next_role = MU_ROLE_PROMOTED;
    }
    for (uint32_t i = 0; i < resource->children_count; i++) {
        next_promoted(resource->children[i]);
    }
}

/* Tells whether a colocation with a bundle keeps 'instance' from being promoted, and notes it. */
static bool
is_barred(struct mu_sched *sched, struct mu_sched_resource *instance)
{
    const struct mu_colocation *unmet =
        instance->is_managed ? mu_instance_find_unmet(sched, instance) : NULL;

    if (unmet) {
        instance->promotion = -MU_SCORE_INFINITY;
        promotion_note(sched, instance, -MU_SCORE_INFINITY,
                       &(struct mu_plan_reason){.kind = MU_REASON_COLOCATION,
                                                .source = unmet->id,
                                                .numbers = {(int32_t)unmet->primary_role},
                                                .other = unmet->primary->index,
                                                .other_node = MU_STATE_NONE});
    }
    return unmet != NULL;
}

static void
role_set(struct casting *casting, struct mu_sched_resource *instance)
{
    const struct mu_sched *sched = casting->sched;
    const struct mu_sched_resource *clone = casting->clone;
    uint32_t node = MU_STATE_NONE;
    bool is_counted = stays_promoted(instance);

    if (instance->promotion >= 0 &&
        (is_counted || casting->count < clone->traits->promoted_max ||
         !clone->is_managed)) {
        node = promotable_on(casting, instance);
    }
    if (node != MU_STATE_NONE && is_barred(casting->sched, instance)) {
        node = MU_STATE_NONE;
    }
    score_note(casting->sched, instance);
    if (node == MU_STATE_NONE ||
        (instance->role < MU_ROLE_PROMOTED && !sched->is_quorate &&
         sched->quorum_policy == MU_QUORUM_FREEZE)) {
        next_unpromoted(instance);
        return;
    }
    casting->counts[node]++;
    next_promoted(instance);
    /* Too many instances cannot be demoted, so none of them may promote a further member. */
    for (uint32_t i = 0; casting->count > clone->traits->promoted_max && i < instance->children_count; i++) {
        if (instance->children[i]->role != MU_ROLE_PROMOTED && instance->children[i]->is_managed) {
            next_unpromoted(instance->children[i]);
        }
    }
    casting->count += is_counted ? 0 : 1;
}

void
mu_promote_set_roles(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    struct casting casting = {
        .sched = sched,
        .clone = clone,
        .counts = mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1),
    };

    for (uint32_t i = 0; i < clone->children_count; i++) {
        promotion_own_set(sched, clone->children[i]);
        casting.count += stays_promoted(clone->children[i]) ? 1 : 0;
    }
    casting.scores = mu_arena_copy(sched->arena, clone->scores,
                                   sched->nodes_count * sizeof(int32_t));
    instances_sort(&casting);
    for (uint32_t i = 0; i < clone->children_count; i++) {
        role_set(&casting, clone->children[i]);
    }
    clone->role_scores = casting.scores;
}

int32_t
mu_promote_urgency(const struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *parent = resource->parent;

    return parent && parent->traits->is_promotable && !parent->is_unassigned
               ? parent->priority
               : mu_score_add(resource->priority, resource->promotion_own);
}

static void
changes_look(const struct mu_sched_resource *resource, bool *is_promoting,
             bool *is_demoting)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        changes_look(resource->children[i], is_promoting, is_demoting);
    }
    for (const struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        if (!mu_action_has(action, MU_FLAG_OPTIONAL)) {
            *is_promoting = *is_promoting || action->verb == MU_VERB_PROMOTE;
            *is_demoting = *is_demoting || action->verb == MU_VERB_DEMOTE;
        }
    }
}

void
mu_promote_act(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    bool is_promoting = false;
    bool is_demoting = false;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        changes_look(clone->children[i], &is_promoting, &is_demoting);
    }
    (void)mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_PROMOTE),
                               is_promoting);
    mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_PROMOTED), is_promoting)
        ->priority = MU_SCORE_INFINITY;
    (void)mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_DEMOTE),
                               is_demoting);
    mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_DEMOTED), is_demoting)
        ->priority = MU_SCORE_INFINITY;
}

/* Tells whether an instance of 'clone' will have the colocation's primary role
 * on a node that shares the colocation's node attribute with 'node'. */
static bool
has_instance_nearby(struct mu_sched *sched,
                    const struct mu_sched_resource *clone, uint32_t node,
                    const struct mu_colocation *colocation)
{
    for (uint32_t i = 0; node != MU_STATE_NONE && i < clone->children_count;
         i++) {
        const struct mu_sched_resource *instance = clone->children[i];
        uint32_t where = mu_instance_node_of(instance);

        if (where != MU_STATE_NONE && !instance->is_blocked &&
            mu_order_state_of(instance, false) == colocation->primary_role &&
            mu_colocate_nodes_match(sched, node, mu_bundle_colocated_node(sched, instance, where),
                                    colocation)) {
            return true;
        }
    }
    return false;
}

int32_t
mu_promote_weigh(struct mu_sched *sched,
                 const struct mu_sched_resource *dependent,
                 struct mu_sched_resource *primary,
                 const struct mu_colocation *colocation)
{
    uint32_t node = mu_bundle_colocated_node(sched, dependent, mu_instance_node_of(dependent));

    if (mu_instance_find_colocated(sched, dependent, primary, colocation->primary_role)) {
        return colocation->score;
    }
    if (colocation->attribute && has_instance_nearby(sched, primary, node, colocation)) {
        return colocation->score;
    }
    return colocation->score >= MU_SCORE_INFINITY ? -MU_SCORE_INFINITY : 0;
}

void
mu_promote_bind(struct mu_sched *sched, struct mu_sched_resource *dependent,
                const struct mu_sched_resource *primary,
                const struct mu_colocation *colocation)
{
    bool is_mandatory = colocation->score >= MU_SCORE_INFINITY;
    bool is_of_promoted = colocation->dependent_role == MU_ROLE_PROMOTED &&
                          colocation->primary_role == MU_ROLE_PROMOTED;

    /* What is not promoted with it must still be able to start. */
    if (is_mandatory && is_of_promoted) {
        return;
    }
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        int32_t best = -MU_SCORE_INFINITY;
        bool has_match = false;

        if (dependent->scores[node] == MU_SCORE_ABSENT) {
            continue;
        }
        for (uint32_t i = 0; i < primary->children_count; i++) {
            const struct mu_sched_resource *instance = primary->children[i];
            uint32_t where = mu_instance_node_of(instance);
            int32_t score;

            if (where == MU_STATE_NONE ||
                mu_order_state_of(instance, false) !=
                    colocation->primary_role ||
                !mu_colocate_nodes_match(sched, mu_bundle_colocated_node(sched, dependent, node),
                                         mu_bundle_colocated_node(sched, instance, where),
                                         colocation)) {
                continue;
            }
            has_match = true;
            if (!is_mandatory) {
                mu_score_set(
                    sched, dependent, node,
                    mu_score_add(dependent->scores[node], colocation->score),
                    MU_SCORE_TOLD);
            }
            /* What is not managed is there whatever its scores say. */
            score = !instance->is_managed
                        ? mu_node_state_score(&sched->nodes[where])
                    : instance->children_count > 0
                        ? instance->children[0]->scores[where]
                        : instance->scores[where];
            best = score > best ? score : best;
        }
        if (is_mandatory) {
            mu_score_set(sched, dependent, node,
                         has_match ? mu_score_add(dependent->scores[node], best)
                                   : -MU_SCORE_INFINITY,
                         MU_SCORE_TOLD);
        }
    }
}
