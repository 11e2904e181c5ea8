/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/place.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/series_name.h"
#include "sched/action.h"
#include "sched/assign.h"
#include "sched/bundle_plan.h"
#include "sched/clone.h"
#include "sched/colocate.h"
#include "sched/explain.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/outline.h"
#include "sched/remote.h"
#include "sched/remote_place.h"
#include "sched/score.h"

/* Own scores and those of what it wants to be with. A group speaks through its
 * last member, which wants to be with those before it. */
static int32_t *
wishes_of(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *own =
        resource->kind == MU_RESOURCE_GROUP && resource->children_count > 0
            ? resource->children[resource->children_count - 1]
            : resource;
    struct mu_colocate_merge merge = {
        .scores = mu_arena_copy(sched->arena, own->scores,
                                sched->nodes_count * sizeof(int32_t)),
        .factor = 1.0F,
        .is_this_with = true,
    };

    mu_colocate_merge(sched, resource, &merge);
    return merge.scores;
}

static int32_t
wish_on(const int32_t *scores, uint32_t node)
{
    return node == MU_STATE_NONE || scores[node] == MU_SCORE_ABSENT
               ? -MU_SCORE_INFINITY
               : scores[node];
}

/* Negative: 'a' is placed before 'b'. 'nodes' are in order of preference. */
static int
resources_cmp(struct mu_sched *sched, struct mu_sched_resource *a,
              struct mu_sched_resource *b, const uint32_t *nodes)
{
    int32_t *scores_a;
    int32_t *scores_b;

    if (a->priority != b->priority) {
        return a->priority > b->priority ? -1 : 1;
    }
    scores_a = wishes_of(sched, a);
    scores_b = wishes_of(sched, b);
    for (uint32_t i = 0; i <= sched->nodes_count; i++) {
        /* First the score on the current node, then on each node. */
        uint32_t node_a =
            i == 0 ? mu_state_current_node(sched, a) : nodes[i - 1];
        uint32_t node_b =
            i == 0 ? mu_state_current_node(sched, b) : nodes[i - 1];
        int32_t left = wish_on(scores_a, node_a);
        int32_t right = wish_on(scores_b, node_b);

        if (left != right) {
            return left > right ? -1 : 1;
        }
    }
    return 0;
}

/* With capacities the order of placement matters: by priority, then by how
 * much a resource wants to stay, then by its best nodes. A stable insertion
 * sort, because the comparison is expensive and not always transitive. */
static void
placement_sort(struct mu_sched *sched)
{
    uint32_t *nodes =
        mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1);
    int32_t *scores =
        mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        scores[i] = sched->nodes[i].score;
    }
    (void)mu_assign_sort_nodes(sched, scores, MU_STATE_NONE, nodes);
    MU_INSERTION_SORT(previous, resource, sched->top.items, sched->top.count,
                      resources_cmp(sched, previous, resource, nodes) > 0);
}

static void
dependent_bind(struct mu_sched *sched, struct mu_sched_resource *resource,
               const struct mu_colocation *colocation, bool stops_if_nowhere)
{
    struct mu_sched_resource *primary = colocation->primary;
    struct mu_plan_reason reason = {.kind = MU_REASON_COLOCATION,
                                    .is_apart = colocation->score < 0,
                                    .source = colocation->id,
                                    .numbers[0] =
                                        (int32_t)colocation->primary_role,
                                    .other = primary->index};
    int32_t *saved = NULL;
    int32_t *before;
    bool was_unassigned;

    if (colocation->dependent_role >= MU_ROLE_PROMOTED ||
        (colocation->score < 0 && colocation->score > -MU_SCORE_INFINITY)) {
        saved = mu_arena_copy(sched->arena, resource->scores,
                              sched->nodes_count * sizeof(*saved));
    }
    (void)mu_place_assign(sched, primary, MU_STATE_NONE, stops_if_nowhere);
    before = mu_explain_save_scores(sched, resource->scores);
    was_unassigned = resource->is_unassigned;
    mu_colocate_apply(sched, resource, primary, colocation);
    if (saved && !mu_colocate_has_node(sched, resource->scores)) {
        mu_score_replace(sched, resource, saved, MU_SCORE_TOLD);
    }
    reason.other_node = primary->assigned;
    if (was_unassigned && !resource->is_unassigned) {
        reason.node = MU_STATE_NONE; /* There is none of it to pair with. */
        reason.score = -MU_SCORE_INFINITY;
        mu_explain_add_reason(sched, resource, &reason);
    } else {
        mu_explain_record_score_change(sched, resource, before, resource->scores, &reason);
    }
}

/* Mandatory colocations first, to satisfy as many as possible. */
static void
colocations_apply(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct mu_colocations this_with = {0};
    struct mu_colocations with_this = {0};

    mu_colocate_this_with(sched, resource, &this_with);
    mu_colocate_with_this(sched, resource, &with_this);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < this_with.list.count; i++) {
            const struct mu_colocation *colocation = this_with.list.items[i];

            if (mu_state_is_infinite(colocation->score) == (pass == 0)) {
                dependent_bind(sched, resource, colocation, true);
            }
        }
        for (size_t i = 0; i < with_this.list.count; i++) {
            const struct mu_colocation *colocation = with_this.list.items[i];

            if (mu_state_is_infinite(colocation->score) == (pass == 0)) {
                mu_colocate_add_dependent(sched, resource, colocation);
            }
        }
    }
}

static void
scores_note(struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    if (!(sched->flags & MU_SCHED_SCORES) || resource->is_removed) {
        return; /* What left the configuration is not placed anew. */
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (resource->scores[i] != MU_SCORE_ABSENT) {
            *mu_vec_add(sched->arena, &sched->scores) =
                (struct mu_plan_score){.kind = MU_SCORE_PRIMITIVE,
                                       .instance = resource->id,
                                       .node = i,
                                       .score = resource->scores[i]};
        }
    }
}

/* Resources that must be together, each once. */
struct company {
    MU_VEC(struct mu_sched_resource *) list;
};

static bool
company_has(const struct company *company,
            const struct mu_sched_resource *resource)
{
    return MU_ANY(item, company->list.items, company->list.count, *item == resource);
}

/* Everything that must be where 'resource' is. Each resource enters once: the
 * recursion ends. */
static void
company_gather(struct mu_sched *sched, struct company *company,
               struct mu_sched_resource *resource,
               const struct mu_sched_resource *origin)
{
    struct mu_colocations found = {0};

    if (company_has(company, resource)) {
        return;
    }
    *mu_vec_add(sched->arena, &company->list) = resource;
    if (resource->kind == MU_RESOURCE_GROUP) {
        for (uint32_t i = 0; i < resource->children_count; i++) {
            company_gather(sched, company, resource->children[i], origin);
        }
        return;
    }
    mu_colocate_this_with(sched, resource, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        struct mu_colocation *colocation = found.list.items[i];

        if (colocation->primary != origin &&
            colocation->score >= MU_SCORE_INFINITY &&
            mu_colocate_affects(resource, colocation->primary, colocation,
                                true) == MU_COLOCATE_LOCATION) {
            company_gather(sched, company, colocation->primary, origin);
        }
    }
    found.list.count = 0;
    mu_colocate_with_this(sched, resource, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        struct mu_colocation *colocation = found.list.items[i];

        if (colocation->dependent != origin &&
            colocation->score >= MU_SCORE_INFINITY &&
            !(mu_state_is_clone(resource) &&
              !mu_state_is_clone(colocation->dependent)) &&
            mu_colocate_affects(colocation->dependent, resource, colocation,
                                true) == MU_COLOCATE_LOCATION) {
            company_gather(sched, company, colocation->dependent, origin);
        }
    }
}

static void
amounts_add(struct mu_sched *sched, struct mu_amounts *sum,
            const struct mu_amounts *more)
{
    for (uint32_t i = 0; i < more->count; i++) {
        struct mu_amount *amount =
            mu_assign_amount_find(sum, more->items[i].name);

        if (amount) {
            amount->value += more->items[i].value;
        } else {
            mu_assign_amount_set(sched, sum, more->items[i].name,
                                 more->items[i].value, true);
        }
    }
}

static void
needs_add(struct mu_sched *sched, struct mu_amounts *sum,
          const struct mu_sched_resource *resource,
          const struct company *company)
{
    if (!resource->is_unassigned) {
        return;
    }
    switch (resource->kind) {
    case MU_RESOURCE_PRIMITIVE:
        amounts_add(sched, sum, &resource->traits->utilization);
        break;
    case MU_RESOURCE_GROUP:
        for (uint32_t i = 0; i < resource->children_count; i++) {
            if (!company_has(company, resource->children[i])) {
                needs_add(sched, sum, resource->children[i], company);
            }
        }
        break;
    case MU_RESOURCE_CLONE:
        for (uint32_t i = 0; i < resource->children_count; i++) {
            const struct mu_sched_resource *child = resource->children[i];

            if (company_has(company, child)) {
                return;
            }
            for (uint32_t j = 0; j < child->children_count; j++) {
                if (company_has(company, child->children[j])) {
                    return;
                }
            }
        }
        if (resource->children_count > 0) {
            needs_add(sched, sum, resource->children[0], company);
        }
        break;
    case MU_RESOURCE_BUNDLE:
        if (resource->children_count > 0) {
            needs_add(sched, sum, resource->children[0], company);
        }
        break;
    }
}

/* The first need that the node cannot meet, or null. */
static const struct mu_amount *
amount_lacking(const struct mu_sched_node *node, const struct mu_amounts *needs)
{
    for (uint32_t i = 0; i < needs->count; i++) {
        const struct mu_amount *left =
            mu_assign_amount_find(&node->utilization, needs->items[i].name);

        if (needs->items[i].value > (left ? left->value : 0)) {
            return &needs->items[i];
        }
    }
    return NULL;
}

static bool
has_room(const struct mu_sched_node *node, const struct mu_amounts *needs)
{
    return !amount_lacking(node, needs);
}

static void
room_ban(struct mu_sched *sched, struct mu_sched_resource *resource,
         const struct mu_amounts *needs)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];
        const struct mu_amount *lacking;
        const struct mu_amount *left;

        if (resource->scores[i] < 0 || !mu_node_state_is_available(node)) {
            continue;
        }
        lacking = amount_lacking(node, needs);
        if (lacking) {
            left = mu_assign_amount_find(&node->utilization, lacking->name);
            mu_score_give(
                sched, resource, i, -MU_SCORE_INFINITY,
                &(struct mu_plan_reason){
                    .kind = MU_REASON_UTILIZATION,
                    .detail = lacking->name,
                    .numbers = {lacking->value, left ? left->value : 0}});
        }
    }
}

/* Bans nodes that cannot hold 'resource' (with what must be with it, where
 * some node can). Returns the node with the most room to prefer, or NONE. */
static uint32_t
utilization_ban(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct company company = {0};
    struct mu_amounts needs = {0};
    uint32_t roomiest = MU_STATE_NONE;
    bool has_any = false;

    if (!sched->has_utilization) {
        return MU_STATE_NONE;
    }
    company_gather(sched, &company, resource, resource);
    for (size_t i = 0; i < company.list.count; i++) {
        if (company.list.items[i]->is_unassigned) {
            needs_add(sched, &needs, company.list.items[i], &company);
        }
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (resource->scores[i] < 0 ||
            !mu_node_state_is_available(&sched->nodes[i])) {
            continue;
        }
        has_any = has_any || has_room(&sched->nodes[i], &needs);
        if (roomiest == MU_STATE_NONE ||
            mu_assign_room_cmp(sched, i, roomiest) > 0) {
            roomiest = i;
        }
    }
    if (has_any) {
        room_ban(sched, resource, &needs);
        return MU_STATE_NONE;
    }
    room_ban(sched, resource, &resource->traits->utilization);
    return roomiest;
}

/* Among nodes that are equally good, and better than indifferent, a resource
 * stays where it is. Unique instances were given their places before. */
static uint32_t
best_stay(struct mu_sched *sched, const struct mu_sched_resource *resource,
          uint32_t best)
{
    uint32_t running = mu_state_current_node(sched, resource);
    bool is_unique_instance = resource->parent &&
                              mu_state_is_clone(resource->parent) &&
                              resource->parent->is_unique;

    if (is_unique_instance || resource->scores[best] <= 0 ||
        !mu_node_state_is_available(&sched->nodes[best]) ||
        running == MU_STATE_NONE ||
        resource->scores[running] != resource->scores[best] ||
        !mu_node_state_is_available(&sched->nodes[running])) {
        return best;
    }
    return running;
}

/* A shortcut for the most frequent result of mu_assign_nodes_cmp() among many nodes. Returns true
 * only if 'node', which has no greater score, does not beat 'best'. */
static inline bool
loses_tie(const struct mu_sched *sched, uint32_t node, uint32_t best, uint32_t current)
{
    const struct mu_sched_tiebreak *one = &sched->tiebreaks[node];
    const struct mu_sched_tiebreak *other = &sched->tiebreaks[best];

    return !sched->is_balanced && !sched->is_minimal && !sched->is_updating && node != current &&
           (one->assigned_count == other->assigned_count
                ? best == current || one->name_rank > other->name_rank
                : one->assigned_count > other->assigned_count);
}

/* Notes which node is the next best one, and what decided between the two. */
static void
choice_note(struct mu_sched *sched, struct mu_sched_resource *resource,
            uint32_t best)
{
    const int32_t *scores = resource->scores;
    uint32_t current = mu_state_current_node(sched, resource);
    uint32_t next = MU_STATE_NONE;
    enum mu_choice choice = MU_CHOICE_NAME;

    if (best == current && !resource->is_unique) {
        /* Which instance is where makes no difference: there is no next. */
        mu_explain_record_node_choice(sched, resource, MU_CHOICE_STAYS, MU_STATE_NONE);
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (i == best || scores[i] < 0 ||
            (next != MU_STATE_NONE &&
             (scores[i] < scores[next] ||
              (scores[i] == scores[next] && loses_tie(sched, i, next, current)))) ||
            !mu_node_state_is_available(&sched->nodes[i])) {
            continue;
        }
        if (next == MU_STATE_NONE ||
            mu_assign_nodes_cmp(sched, scores, current,
                                (uint32_t[2]){next, i}) > 0) {
            next = i;
        }
    }
    if (mu_assign_usable_score(sched, scores, best) < 0) {
        choice = MU_CHOICE_NOWHERE;
    } else if (next == MU_STATE_NONE) {
        choice = MU_CHOICE_ONLY;
    } else if (scores[best] != scores[next]) {
        choice = MU_CHOICE_SCORE;
    } else if (best == current) {
        choice = MU_CHOICE_STAYS;
    } else if (sched->nodes[best].is_updated && !sched->nodes[next].is_updated) {
        choice = MU_CHOICE_UPDATED;
    } else if (sched->is_balanced &&
               mu_assign_room_cmp(sched, best, next) != 0) {
        choice = MU_CHOICE_ROOM;
    } else if (!sched->is_minimal && sched->tiebreaks[best].assigned_count !=
                                         sched->tiebreaks[next].assigned_count) {
        choice = MU_CHOICE_FEWER;
    }
    mu_explain_record_node_choice(sched, resource, choice, next);
}

static uint32_t
best_find(const struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t current)
{
    uint32_t best = MU_STATE_NONE;
    int32_t least = MU_SCORE_ABSENT + 1; /* What a node needs to be a match for the best. */

    /* Stickiness makes this the usual case. */
    if (current != MU_STATE_NONE && mu_assign_usable_score(sched, resource->scores, current) >= 0 &&
        mu_score_is_sole_maximum(sched, resource->scores, current)) {
        return current;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (resource->scores[i] < least ||
            (best != MU_STATE_NONE && resource->scores[i] == least &&
             loses_tie(sched, i, best, current))) {
            continue;
        }
        if (best == MU_STATE_NONE ||
            mu_assign_nodes_cmp(sched, resource->scores, current, (uint32_t[2]){best, i}) > 0) {
            best = i;
            least = mu_assign_usable_score(sched, resource->scores, i);
        }
    }
    return best;
}

static bool
has_attribute(const struct mu_sched_node *node, const char *name)
{
    return mu_pair_find(node->status->attributes, node->status->attributes_count, name);
}

/* A node without a schedule's program is the last resort, because the program might still be
 * installed. A mandatory preference of the operator is obeyed. */
static void
missing_program_ban(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct mu_plan_reason reason = {.kind = MU_REASON_HEALTH};
    const char *name;

    if (resource->parent || resource->config == MU_STATE_NONE ||
        !mu_series_is_schedule(&sched->config->resources[resource->config])) {
        return;
    }
    name = mu_text_make(sched->arena, MU_MISSING_PROGRAM_PREFIX "%s", resource->id);
    if (!MU_ANY(node, sched->nodes, sched->nodes_count,
                mu_assign_usable_score(sched, resource->scores, node->index) >= 0 &&
                    !has_attribute(node, name))) {
        return;
    }
    reason.detail = "the schedule's program is missing";
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (resource->scores[i] >= 0 && resource->scores[i] < MU_SCORE_INFINITY &&
            has_attribute(&sched->nodes[i], name)) {
            mu_score_give(sched, resource, i, -MU_SCORE_INFINITY, &reason);
        }
    }
}

bool
mu_place_is_pinned(const struct mu_sched *sched)
{
    return !sched->is_quorate && sched->quorum_policy == MU_QUORUM_FREEZE &&
           !(sched->flags & MU_SCHED_BARE);
}

static void
best_assign(struct mu_sched *sched, struct mu_sched_resource *resource,
            uint32_t preferred, bool stops_if_nowhere)
{
    uint32_t roomiest = utilization_ban(sched, resource);
    uint32_t best;

    missing_program_ban(sched, resource);
    best = best_find(sched, resource, mu_state_current_node(sched, resource));
    if (preferred == MU_STATE_NONE && mu_place_is_pinned(sched)) {
        preferred = mu_state_current_node(sched, resource);
    }
    if (preferred == MU_STATE_NONE) {
        preferred = roomiest;
    }
    if (best == MU_STATE_NONE) {
        mu_explain_record_node_choice(sched, resource, MU_CHOICE_NOWHERE, MU_STATE_NONE);
        (void)mu_assign_node(sched, resource, MU_STATE_NONE, false,
                             stops_if_nowhere);
        return;
    }
    if (preferred != MU_STATE_NONE && resource->scores[preferred] >= 0 &&
        resource->scores[preferred] >= resource->scores[best] &&
        mu_node_state_is_available(&sched->nodes[preferred])) {
        best = preferred;
    } else {
        best = best_stay(sched, resource, best);
    }
    if (sched->annotator) {
        choice_note(sched, resource, best);
    }
    (void)mu_assign_node(sched, resource, best, false, stops_if_nowhere);
    if (resource->choice != MU_CHOICE_STAYS || resource->assigned == MU_STATE_NONE) {
        mu_explain_record_unconnected_nodes(sched, resource, 0);
    }
}

static enum mu_reason_kind
stop_reason(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    if (resource->is_target_stopped) {
        return MU_REASON_STOPPED;
    }
    if (resource->failed_op) {
        return MU_REASON_ON_FAIL_STOP;
    }
    /* An earlier attempt to place its clone instance has fixed its role. */
    if (!resource->is_managed && resource->running_on.count == 0 && resource->parent) {
        return MU_REASON_UNMANAGED;
    }
    return resource->remote_node != MU_STATE_NONE &&
                   sched->nodes[resource->remote_node].is_shutting_down
               ? MU_REASON_LEAVING
               : MU_REASON_NONE;
}

/* Places what is around the resource first. A resource that is being placed
 * already is not placed again: a loop of colocations ends there. */
static uint32_t
primitive_assign(struct mu_sched *sched, struct mu_sched_resource *resource,
                 uint32_t preferred, bool stops_if_nowhere)
{
    if (resource->parent && !resource->parent->is_assigning) {
        (void)mu_place_assign(sched, resource->parent, MU_STATE_NONE, true);
    }
    if (!resource->is_unassigned) {
        return resource->assigned;
    }
    if (resource->is_assigning) {
        return MU_STATE_NONE;
    }
    resource->is_assigning = true;
    colocations_apply(sched, resource);

    if (resource->next_role == MU_ROLE_STOPPED) {
        /* Only on-fail=block keeps the role after a failed demote. */
        const bool is_demote_blocked = resource->role == MU_ROLE_PROMOTED && resource->failed_op &&
                                       resource->failed_op->task == MU_OP_TASK_DEMOTE;
        const struct mu_plan_reason stopped = {
            .kind = stop_reason(sched, resource),
            .numbers = {0, resource->is_blocked || is_demote_blocked},
            .op = resource->failed_op};

        mu_score_give(sched, resource, MU_STATE_NONE, -MU_SCORE_INFINITY,
                      &stopped);
    } else if (resource->next_role > resource->role && !sched->is_quorate &&
               sched->quorum_policy == MU_QUORUM_FREEZE) {
        resource->next_role = resource->role;
    }
    if (resource->remote_node != MU_STATE_NONE) {
        mu_remote_place_narrow_hosts(sched, resource);
    }
    scores_note(sched, resource);
    if (sched->is_fencing_enabled && !sched->has_fence_device &&
        !resource->traits->is_stateless &&
        !(mu_remote_has_reported_state(sched, resource) && !resource->container)) {
        resource->is_managed = false; /* Nothing is safe to start. */
    }
    if (!resource->is_managed) {
        resource->next_role = resource->role;
        mu_explain_record_node_choice(
            sched, resource, resource->is_frozen ? MU_CHOICE_LEFT : MU_CHOICE_KEPT, MU_STATE_NONE);
        (void)mu_assign_node(sched, resource,
                             mu_state_current_node(sched, resource), true,
                             stops_if_nowhere);
    } else if (mu_remote_place_force_assign(sched, resource)) {
        mu_explain_record_node_choice(sched, resource, MU_CHOICE_STRANDED, MU_STATE_NONE);
    } else if (sched->options->stop_all_resources) {
        mu_explain_record_node_choice(sched, resource, MU_CHOICE_STOP_ALL, MU_STATE_NONE);
        (void)mu_assign_node(sched, resource, MU_STATE_NONE, true,
                             stops_if_nowhere);
    } else if (resource->is_unassigned) {
        mu_remote_place_allow_awaited(sched, resource, true);
        best_assign(sched, resource, preferred, stops_if_nowhere);
        mu_remote_place_allow_awaited(sched, resource, false);
    }
    mu_outline_record_assignment(sched, resource);
    if (resource->remote_node != MU_STATE_NONE) {
        mu_remote_place_update_node(sched, resource);
    }
    resource->is_assigning = false;
    return resource->assigned;
}

/* Places the members in order. Returns the node of the first. */
static uint32_t
group_assign(struct mu_sched *sched, struct mu_sched_resource *group,
             uint32_t preferred, bool stops_if_nowhere)
{
    uint32_t first = MU_STATE_NONE;

    if (!group->is_unassigned) {
        return group->assigned;
    }
    if (group->is_assigning) {
        return MU_STATE_NONE;
    }
    if (group->children_count == 0) {
        group->is_unassigned = false;
        return MU_STATE_NONE;
    }
    group->is_assigning = true;
    group->role = group->children[0]->role;
    group->has_loose = false;
    mu_outline_record_scores(sched, group, MU_SCORE_GROUP);
    for (uint32_t i = 0; i < group->children_count; i++) {
        uint32_t node = mu_place_assign(sched, group->children[i], preferred,
                                        stops_if_nowhere);

        if (first == MU_STATE_NONE) {
            first = node;
        }
        group->has_loose = group->has_loose || !group->children[i]->is_managed;
    }
    group->next_role = group->children[0]->next_role;
    group->is_assigning = false;
    group->is_unassigned = false;
    group->assigned = first;
    return first;
}

uint32_t
mu_place_assign(struct mu_sched *sched, struct mu_sched_resource *resource,
                uint32_t preferred, bool stops_if_nowhere)
{
    if (resource->bundle) {
        mu_bundle_plan_assign(sched, resource->bundle);
    }
    switch (resource->kind) {
    case MU_RESOURCE_PRIMITIVE:
        return primitive_assign(sched, resource, preferred, stops_if_nowhere);
    case MU_RESOURCE_GROUP:
        return group_assign(sched, resource, preferred, stops_if_nowhere);
    case MU_RESOURCE_CLONE:
        return mu_clone_assign(sched, resource, stops_if_nowhere);
    case MU_RESOURCE_BUNDLE:
        mu_bundle_plan_assign(sched, resource);
        break;
    }
    return MU_STATE_NONE;
}

void
mu_place_run(struct mu_sched *sched)
{
    if (sched->has_utilization) {
        placement_sort(sched);
    }
    if (sched->has_remote) {
        struct mu_sched_resource **connections;
        uint32_t count = mu_remote_place_list_connections(sched, &connections);

        for (uint32_t i = 0; i < count; i++) {
            (void)mu_place_assign(sched, connections[i], connections[i]->migrate_target, true);
        }
        mu_remote_place_finish(sched);
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        if (!sched->top.items[i]->bundle) {
            (void)mu_place_assign(sched, sched->top.items[i], MU_STATE_NONE, true);
        }
    }
}

static struct mu_sched_action *
load_stopped(struct mu_sched *sched, uint32_t node)
{
    struct mu_sched_node *found = &sched->nodes[node];

    if (!found->load_stopped) {
        found->load_stopped = mu_action_get_point(
            sched, mu_text_make(sched->arena, "load_stopped_%s", found->name));
        found->load_stopped->node = node;
        mu_action_require(found->load_stopped);
    }
    return found->load_stopped;
}

void
mu_place_order(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    if (!sched->has_utilization || resource->traits->utilization.count == 0) {
        return;
    }
    for (size_t i = 0; i < resource->running_on.count; i++) {
        mu_order_after(sched, load_stopped(sched, resource->running_on.items[i]), resource,
                       MU_VERB_STOP, MU_ORDER_ON_TARGET);
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_action *action;

        if (resource->scores[i] == MU_SCORE_ABSENT) {
            continue;
        }
        action = load_stopped(sched, i);
        mu_order_before(sched, action, resource, MU_VERB_START, MU_ORDER_ON_TARGET);
        mu_order_before(sched, action, resource, MU_VERB_MIGRATE_TO, MU_ORDER_ON_TARGET);
    }
}
