/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/clone.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "sched/action.h"
#include "sched/assign.h"
#include "sched/colocate.h"
#include "sched/explain.h"
#include "sched/instance.h"
#include "sched/node_state.h"
#include "sched/notify.h"
#include "sched/order.h"
#include "sched/outline.h"
#include "sched/place.h"
#include "sched/promote.h"
#include "sched/score.h"
#include "sched/transition.h"

static uint32_t
counts_reset(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    uint32_t available = 0;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        clone->counts[i] = 0;
        if (clone->scores[i] != MU_SCORE_ABSENT &&
            mu_node_state_is_available(&sched->nodes[i])) {
            available++;
        }
    }
    return available;
}

static uint32_t
preferred_node(struct mu_sched *sched, const struct mu_sched_resource *instance,
               uint32_t optimal)
{
    const struct mu_sched_resource *clone = instance->parent;
    uint32_t node = mu_state_current_node(sched, instance);

    if (node == MU_STATE_NONE || !instance->is_unassigned ||
        instance->is_failed ||
        !mu_node_state_is_available(&sched->nodes[node])) {
        return MU_STATE_NONE;
    }
    if (clone->scores[node] != MU_SCORE_ABSENT &&
        clone->counts[node] >= optimal) {
        return MU_STATE_NONE;
    }
    return node;
}

static void
scores_save(struct mu_sched *sched, const struct mu_sched_resource *instance,
            int32_t **saved)
{
    size_t size = sched->nodes_count * sizeof(int32_t);

    saved[0] = mu_arena_copy(sched->arena, instance->scores, size);
    for (uint32_t i = 0; i < instance->children_count; i++) {
        saved[i + 1] =
            mu_arena_copy(sched->arena, instance->children[i]->scores, size);
    }
}

/* What speaks against the whole clone does so against all that is inside,
 * whatever their own scores are. */
static void
banned_note(struct mu_sched *sched, const struct mu_sched_resource *instance,
            struct mu_sched_resource *part)
{
    const struct mu_sched_resource *clone = instance->parent;
    struct mu_plan_reason banned = {.kind = MU_REASON_CLONE,
                                    .other = clone->index,
                                    .score = -MU_SCORE_INFINITY};

    for (uint32_t i = 0; part->children_count == 0 && i < sched->nodes_count;
         i++) {
        if (clone->scores[i] < 0 && instance->scores[i] != MU_SCORE_ABSENT &&
            part->scores[i] > -MU_SCORE_INFINITY) {
            banned.node = i;
            banned.numbers[0] = clone->scores[i] == MU_SCORE_ABSENT;
            mu_explain_add_reason(sched, part, &banned);
        }
    }
}

/* Why nodes are not for this instance, though they may be for others; the
 * state of a node tells itself. */
static void
unavailable_note(struct mu_sched *sched, struct mu_sched_resource *instance,
                 uint32_t per_node)
{
    const struct mu_sched_resource *clone = instance->parent;
    int32_t *scores = NULL;

    if (!sched->annotator) {
        return;
    }
    if (instance->is_removed) {
        mu_explain_add_reason(
            sched, instance,
            &(struct mu_plan_reason){.kind = MU_REASON_CLONE_MAX,
                                     .node = MU_PLAN_NONE,
                                     .score = -MU_SCORE_INFINITY,
                                     .numbers = {clone->traits->clone_max}});
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (instance->scores[i] == MU_SCORE_ABSENT || clone->scores[i] < 0 ||
            clone->counts[i] < per_node) {
            continue;
        }
        scores = scores ? scores : mu_explain_new_scores(sched);
        if (scores) {
            scores[i] = -MU_SCORE_INFINITY;
        }
    }
    if (scores) {
        mu_explain_add_reason(sched, instance,
                        &(struct mu_plan_reason){
                            .kind = MU_REASON_CLONE_NODE_MAX,
                            .scores = scores,
                            .numbers = {clone->traits->clone_node_max}});
    }
    mu_explain_record_unconnected_nodes(sched, instance, -MU_SCORE_INFINITY);
    banned_note(sched, instance, instance);
    for (uint32_t i = 0; i < instance->children_count; i++) {
        banned_note(sched, instance, instance->children[i]);
    }
}

static void
unavailable_ban(struct mu_sched *sched, struct mu_sched_resource *instance)
{
    const struct mu_sched_resource *clone = instance->parent;
    uint32_t per_node = (uint32_t)(clone->traits->clone_node_max > 0
                                       ? clone->traits->clone_node_max
                                       : 0);

    unavailable_note(sched, instance, per_node);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (instance->scores[i] == MU_SCORE_ABSENT ||
            (!instance->is_removed &&
             mu_node_state_is_available(&sched->nodes[i]) &&
             clone->scores[i] >= 0 && clone->counts[i] < per_node)) {
            continue;
        }
        mu_score_set(sched, instance, i, -MU_SCORE_INFINITY, MU_SCORE_TOLD);
        for (uint32_t j = 0; j < instance->children_count; j++) {
            if (instance->children[j]->scores[i] != MU_SCORE_ABSENT) {
                mu_score_set(sched, instance->children[j], i,
                             -MU_SCORE_INFINITY, MU_SCORE_TOLD);
            }
        }
    }
}

/* No operation runs on a node that has not finished joining. */
static bool
is_unstoppable(const struct mu_sched *sched, const struct mu_sched_resource *member)
{
    return MU_ANY(node, member->running_on.items, member->running_on.count,
                  !member->is_managed ||
                      (sched->nodes[*node].is_pending && mu_state_is_well(&sched->nodes[*node])));
}

/* Returns whether the cluster cannot stop the member 'at' of a group, or one that stops first. */
static bool
is_member_held(const struct mu_sched *sched, const struct mu_sched_resource *group, uint32_t at)
{
    const uint32_t count = group->traits->is_unchained ? 1 : group->children_count - at;

    return MU_ANY(member, group->children + at, count, is_unstoppable(sched, *member));
}

/* Returns whether the other instances of a cloned group use all places for its member 'at', and
 * one of them is an excess instance that the cluster may not stop. */
static bool
is_member_at_limit(const struct mu_sched *sched, const struct mu_sched_resource *instance,
                   uint32_t at)
{
    const struct mu_sched_resource *clone = instance->parent;
    bool has_excess = false;
    int32_t count = 0;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        const struct mu_sched_resource *other = clone->children[i];
        const struct mu_sched_resource *member = other->children[at];
        const bool stays =
            member->running_on.count > 0 &&
            (is_member_held(sched, other, at) || (!other->is_removed && member->is_unassigned));

        has_excess |= stays && other->is_removed;
        count += other != instance && (stays || member->assigned != MU_STATE_NONE);
    }
    return has_excess && count >= clone->traits->clone_max;
}

/* A group that runs in part keeps its place, but its other members must not exceed clone-max. */
static void
excess_members_ban(struct mu_sched *sched, struct mu_sched_resource *instance)
{
    const struct mu_sched_resource *clone = instance->parent;
    const struct mu_plan_reason enough = {.kind = MU_REASON_CLONE_MAX,
                                          .numbers = {clone->traits->clone_max}};

    if (instance->is_removed || (int32_t)clone->children_count <= clone->traits->clone_max) {
        return;
    }
    for (uint32_t i = 0; i < instance->children_count; i++) {
        if (instance->children[i]->running_on.count == 0 &&
            is_member_at_limit(sched, instance, i)) {
            mu_score_give(sched, instance->children[i], MU_STATE_NONE, -MU_SCORE_INFINITY, &enough);
        }
    }
}

static uint32_t
instance_assign(struct mu_sched *sched, struct mu_sched_resource *instance,
                uint32_t preferred)
{
    struct mu_sched_resource *clone = instance->parent;
    uint32_t chosen;

    if (instance->is_assigning) {
        return MU_STATE_NONE;
    }
    unavailable_ban(sched, instance);
    excess_members_ban(sched, instance);
    chosen =
        mu_place_assign(sched, instance, preferred, preferred == MU_STATE_NONE);
    if (chosen != MU_STATE_NONE) {
        clone->counts[chosen]++;
    }
    return chosen;
}

static void
scores_restore(struct mu_sched *sched, struct mu_sched_resource *instance,
               int32_t **saved)
{
    mu_score_replace(sched, instance, saved[0], MU_SCORE_TOLD);
    for (uint32_t i = 0; i < instance->children_count; i++) {
        mu_score_replace(sched, instance->children[i], saved[i + 1],
                         MU_SCORE_TOLD);
    }
}

/* Tries to keep the instance where it is. If another node is better for it,
 * the place there is kept for another instance, and it is tried again: which
 * nodes get instances follows from preferences, which instance is where from
 * where it is now. */
static bool
instance_assign_early(struct mu_sched *sched,
                      struct mu_sched_resource *instance, uint32_t current,
                      int32_t available)
{
    struct mu_sched_resource *clone = instance->parent;
    int32_t **saved;
    uint32_t *counts;
    uint32_t chosen = MU_STATE_NONE;
    size_t mark = mu_explain_checkpoint(sched);

    if (instance->scores[current] < 0) {
        return false;
    }
    saved = mu_arena_new(sched->arena, int32_t *,
                         (size_t)instance->children_count + 1);
    scores_save(sched, instance, saved);
    counts = mu_arena_copy(sched->arena, clone->counts,
                           sched->nodes_count * sizeof(*counts));
    for (int32_t reserved = 0; reserved < available; reserved++) {
        chosen = instance_assign(sched, instance, current);
        if (chosen == current) {
            break;
        }
        scores_restore(sched, instance, saved);
        mu_explain_discard_since(sched, instance, mark);
        if (chosen == MU_STATE_NONE) {
            mu_assign_undo(sched, instance);
            break;
        }
        mu_assign_undo(sched, instance);
        chosen = MU_STATE_NONE;
    }
    memcpy(clone->counts, counts, sched->nodes_count * sizeof(*counts));
    if (chosen == MU_STATE_NONE) {
        return false;
    }
    clone->counts[chosen]++;
    return true;
}

/* Returns the node of what is active and not ours to stop, so that it takes up
 * its place whatever is decided; or NONE. */
static uint32_t
kept_node(const struct mu_sched *sched,
          const struct mu_sched_resource *instance)
{
    uint32_t node = MU_STATE_NONE;

    for (uint32_t i = 0; i < instance->children_count && node == MU_STATE_NONE;
         i++) {
        node = kept_node(sched, instance->children[i]);
    }
    return instance->children_count == 0 && !instance->is_managed
               ? mu_state_current_node(sched, instance)
               : node;
}

/* Nothing else is put where an instance stays in any case, though that one may
 * be the last to be placed. Returns how many there are. */
static int32_t
kept_reserve(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    int32_t count = 0;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        const struct mu_sched_resource *instance = clone->children[i];
        uint32_t node = kept_node(sched, instance);

        if (instance->is_unassigned && node != MU_STATE_NONE) {
            clone->counts[node]++;
            count++;
        }
    }
    return count;
}

/* First those that may stay, up to a fair share per node; then the rest. */
static void
instances_assign(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    const struct mu_plan_reason enough = {
        .kind = MU_REASON_CLONE_MAX, .numbers = {clone->traits->clone_max}};
    uint32_t available = counts_reset(sched, clone);
    int32_t total = clone->traits->clone_max;
    uint32_t optimal = available > 0 ? (uint32_t)total / available : 0;
    int32_t assigned = 0;
    int32_t reserved;

    if (optimal < 1) {
        optimal = 1;
    }
    for (uint32_t i = 0; i < clone->children_count && assigned < total; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        uint32_t current;

        if (!instance->is_unassigned) {
            continue;
        }
        current = preferred_node(sched, instance, optimal);
        if (current != MU_STATE_NONE &&
            instance_assign_early(sched, instance, current, total - assigned)) {
            assigned++;
        }
    }
    reserved = kept_reserve(sched, clone);
    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        uint32_t kept = kept_node(sched, instance);

        if (!instance->is_unassigned) {
            continue;
        }
        if (kept != MU_STATE_NONE) {
            clone->counts[kept]--;
            reserved--;
        }
        if (assigned + reserved >= total) {
            mu_score_give(sched, instance, MU_STATE_NONE, -MU_SCORE_INFINITY,
                          &enough);
        } else if (instance_assign(sched, instance, MU_STATE_NONE) !=
                   MU_STATE_NONE) {
            assigned++;
        }
    }
    /* What was not tried is placed nowhere, by its scores. */
    for (uint32_t i = 0; i < clone->children_count; i++) {
        if (clone->children[i]->is_unassigned) {
            (void)mu_place_assign(sched, clone->children[i], MU_STATE_NONE,
                                  true);
        }
    }
}

void
mu_clone_assign_instances(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    mu_instance_sort(sched, clone);
    instances_assign(sched, clone);
    (void)counts_reset(sched, clone); /* They are for placing only. */
}

uint32_t
mu_clone_assign(struct mu_sched *sched, struct mu_sched_resource *clone,
                bool stops_if_nowhere)
{
    struct mu_colocations found = {0};

    if (!clone->is_unassigned || clone->is_assigning) {
        return MU_STATE_NONE;
    }
    clone->is_assigning = true;
    if (clone->traits->is_promotable) {
        mu_promote_add_scores(sched, clone);
    }
    mu_colocate_this_with(sched, clone, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        (void)mu_place_assign(sched, found.list.items[i]->primary,
                              MU_STATE_NONE, stops_if_nowhere);
    }
    found.list.count = 0;
    mu_colocate_with_this(sched, clone, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        mu_colocate_add_dependent(sched, clone, found.list.items[i]);
    }
    mu_outline_record_scores(sched, clone, MU_SCORE_CLONE);
    mu_clone_assign_instances(sched, clone);
    if (clone->traits->is_promotable) {
        mu_promote_set_roles(sched, clone);
    }
    clone->is_unassigned = false;
    clone->is_assigning = false;
    return MU_STATE_NONE;
}

/* What the instances of a clone will do. */
struct doings {
    bool is_starting;
    bool is_stopping;
    bool is_restarting;
    bool is_active;
};

static void
doings_look(const struct mu_sched_resource *instance, struct doings *doings)
{
    bool is_starting = false;
    bool is_stopping = false;

    for (uint32_t i = 0; i < instance->children_count; i++) {
        doings_look(instance->children[i], doings);
    }
    if (instance->children_count > 0) {
        return;
    }
    for (const struct mu_sched_action *action = instance->actions; action;
         action = action->next) {
        if (mu_action_has(action, MU_FLAG_OPTIONAL)) {
            continue;
        }
        if (action->verb == MU_VERB_START &&
            mu_action_has(action, MU_FLAG_RUNNABLE)) {
            is_starting = true;
        } else if (action->verb == MU_VERB_STOP &&
                   (action->flags & (MU_FLAG_PSEUDO | MU_FLAG_RUNNABLE))) {
            is_stopping = true;
        }
    }
    doings->is_active = doings->is_active || instance->running_on.count > 0;
    doings->is_starting = doings->is_starting || is_starting;
    doings->is_stopping = doings->is_stopping || is_stopping;
    doings->is_restarting =
        doings->is_restarting || (is_starting && is_stopping);
}

/* Anonymous instances on one node are the same service. The clone's own ordering does not keep one
 * from starting over another, if any stop in the clone is blocked. */
static void
replacement_order(struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    const uint32_t node = instance->assigned;

    for (uint32_t i = 0; i < instance->children_count; i++) {
        replacement_order(sched, instance->children[i]);
    }
    if (instance->children_count > 0 || instance->is_unique || node == MU_STATE_NONE) {
        return;
    }
    struct mu_sched_action *start = mu_action_find(instance, mu_key(MU_VERB_START), node);

    if (!start || mu_action_has(start, MU_FLAG_OPTIONAL)) {
        return;
    }
    for (size_t i = 0; i < sched->nodes[node].running.count; i++) {
        const struct mu_sched_resource *other = sched->nodes[node].running.items[i];
        struct mu_sched_action *stop = other != instance && other->config == instance->config
                                           ? mu_action_find(other, mu_key(MU_VERB_STOP), node)
                                           : NULL;

        if (stop) {
            (void)mu_order_edge(sched, stop, start, MU_ORDER_UNRUNNABLE_BLOCKS);
        }
    }
}

void
mu_clone_act(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    struct doings doings = {0};
    struct mu_sched_action *running;
    struct mu_sched_action *stop;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        mu_transition_act(sched, clone->children[i]);
        doings_look(clone->children[i], &doings);
    }
    replacement_order(sched, clone);
    (void)mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_START),
                               doings.is_starting);
    running = mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_RUNNING),
                                   doings.is_starting);
    running->priority = MU_SCORE_INFINITY;
    if (!doings.is_active && !doings.is_starting) {
        running->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
    }
    stop = mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_STOP),
                                doings.is_stopping);
    mu_action_get_pseudo(sched, clone, mu_key(MU_VERB_STOPPED),
                         doings.is_stopping)
        ->priority = MU_SCORE_INFINITY;
    if (!doings.is_restarting) {
        stop->flags |= MU_FLAG_MIGRATABLE;
    }
    if (clone->traits->is_promotable) {
        mu_promote_act(sched, clone);
    }
    mu_notify_clone_act(sched, clone);
}

static bool
is_doing(const struct mu_sched *sched, const struct mu_sched_resource *instance,
         enum mu_verb verb)
{
    const struct mu_sched_action *action =
        mu_action_find(instance, mu_key(verb), MU_STATE_NONE);

    while (action && !mu_action_is_in_plan(sched, action)) {
        action = mu_action_find_next(action);
    }
    return action != NULL;
}

/* All that 'first' does comes before what 'then' does, if both are there. */
static void
chain_link(struct mu_sched *sched, const struct mu_sched_resource *first,
           const struct mu_sched_resource *then, enum mu_verb verb)
{
    enum mu_verb done;

    if (!first || !then) {
        return;
    }
    done =
        first->kind == MU_RESOURCE_PRIMITIVE ? verb : mu_action_done_verb(verb);
    MU_ACTION_FOREACH (end, first, mu_key(done), MU_STATE_NONE) {
        MU_ACTION_FOREACH (begin, then, mu_key(verb), MU_STATE_NONE) {
            (void)mu_order_edge(sched, end, begin, MU_ORDER_ORDERED);
        }
    }
}

/* What would be stopped before 'then' may turn out to run: that is found out
 * before. */
static void
probes_link(struct mu_sched *sched, const struct mu_sched_resource *first,
            const struct mu_sched_resource *then)
{
    struct mu_sched_action *stop =
        then ? mu_action_find(then, mu_key(MU_VERB_STOP), MU_STATE_NONE) : NULL;

    for (; stop; stop = mu_action_find_next(stop)) {
        for (struct mu_sched_action *probe = first->probes; probe;
             probe = probe->next) {
            (void)mu_order_edge(sched, probe, stop, MU_ORDER_ORDERED);
        }
    }
}

void
mu_clone_order_instances(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *clone = sched->top.items[i];
        struct mu_sched_resource *last[2] = {NULL, NULL};

        if (!mu_state_is_clone(clone) || !clone->traits->is_ordered) {
            continue;
        }
        mu_instance_sort_by_number(clone);
        for (uint32_t j = 0; j < clone->children_count; j++) {
            struct mu_sched_resource *instance = clone->children[j];

            if (is_doing(sched, instance, MU_VERB_START)) {
                chain_link(sched, last[0], instance, MU_VERB_START);
                last[0] = instance;
            }
            probes_link(sched, instance, last[1]);
            if (is_doing(sched, instance, MU_VERB_STOP)) {
                chain_link(sched, instance, last[1], MU_VERB_STOP);
                last[1] = instance;
            }
        }
    }
}
