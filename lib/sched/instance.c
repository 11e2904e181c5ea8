/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/instance.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "sched/assign.h"
#include "sched/bundle.h"
#include "sched/colocate.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/promote.h"
#include "sched/score.h"

void
mu_instance_sort_by_number(struct mu_sched_resource *clone)
{
    MU_INSERTION_SORT(left, right, clone->children, clone->children_count,
                      left->number > right->number);
    mu_state_note_place(clone); /* Their order counts as well. */
}

/* Negative when only 'a' has the good property, positive when only 'b'. */
static int
prefer(bool a, bool b)
{
    return (int)b - (int)a;
}

/* An instance that must leave its node comes later, and counts as inactive. */
static int
by_allowed(const struct mu_sched_resource *a, const struct mu_sched_resource *b,
           uint32_t nodes[2])
{
    bool is_allowed_a = nodes[0] == MU_STATE_NONE || a->scores[nodes[0]] >= 0;
    bool is_allowed_b = nodes[1] == MU_STATE_NONE || b->scores[nodes[1]] >= 0;

    if (!is_allowed_a) {
        nodes[0] = MU_STATE_NONE;
    }
    if (!is_allowed_b) {
        nodes[1] = MU_STATE_NONE;
    }
    return prefer(is_allowed_a, is_allowed_b);
}

static bool
has_failed(const struct mu_sched_resource *resource)
{
    if (resource->is_failed) {
        return true;
    }
    return MU_ANY(child, resource->children, resource->children_count, (*child)->is_failed);
}

static int
by_node(struct mu_sched *sched, const struct mu_sched_resource *a,
        const struct mu_sched_resource *b, const uint32_t nodes[2])
{
    const struct mu_sched_resource *clone = a->parent;
    int order = prefer(mu_node_state_is_available(&sched->nodes[nodes[0]]),
                       mu_node_state_is_available(&sched->nodes[nodes[1]]));
    bool is_known_a = clone->scores[nodes[0]] != MU_SCORE_ABSENT;
    bool is_known_b = clone->scores[nodes[1]] != MU_SCORE_ABSENT;

    if (order != 0) {
        return order;
    }
    if (!is_known_a || !is_known_b) {
        return prefer(is_known_a, is_known_b);
    }
    if (clone->counts[nodes[0]] != clone->counts[nodes[1]]) {
        return clone->counts[nodes[0]] < clone->counts[nodes[1]] ? -1 : 1;
    }
    return prefer(!has_failed(a), !has_failed(b));
}

/* What everything around the clone thinks of 'node', beside the node's own
 * score. */
static int32_t
colocated_score(struct mu_sched *sched, const struct mu_sched_resource *instance,
                const struct mu_colocations lists[2], uint32_t node)
{
    int32_t own = mu_node_state_score(&sched->nodes[node]);
    int32_t *scores;

    if (lists[0].list.count == 0 && lists[1].list.count == 0) {
        return own;
    }
    scores = mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        scores[i] = i == node ? own : MU_SCORE_ABSENT;
    }
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < lists[side].list.count; i++) {
            struct mu_colocation *colocation = lists[side].list.items[i];
            struct mu_colocate_merge merge = {
                .target = instance->parent,
                .scores = scores,
                .colocation = colocation,
                .factor = mu_score_factor(colocation->score),
                .is_nonnegative = side == 1,
            };

            if (side == 1 && !mu_colocate_has_influence(colocation, instance)) {
                continue;
            }
            mu_colocate_merge(
                sched, side == 0 ? colocation->primary : colocation->dependent,
                &merge);
        }
    }
    return scores[node];
}

static int
by_colocation(struct mu_sched *sched, const struct mu_sched_resource *a,
              const struct mu_sched_resource *b, const uint32_t nodes[2])
{
    struct mu_colocations lists[2] = {0};
    int32_t score_a;
    int32_t score_b;

    mu_colocate_this_with(sched, a, &lists[0]);
    mu_colocate_with_this(sched, a, &lists[1]);
    score_a = colocated_score(sched, a, lists, nodes[0]);
    if (b->bundle) { /* Each replica has colocations of its own. */
        lists[0].list.count = 0;
        lists[1].list.count = 0;
        mu_colocate_this_with(sched, b, &lists[0]);
        mu_colocate_with_this(sched, b, &lists[1]);
    }
    score_b = colocated_score(sched, b, lists, nodes[1]);
    if (score_a != score_b) {
        return score_a > score_b ? -1 : 1;
    }
    return 0;
}

int
mu_instance_cmp(struct mu_sched *sched, const struct mu_sched_resource *a,
                const struct mu_sched_resource *b, const int32_t promotions[2])
{
    size_t count_a = a->running_on.count;
    size_t count_b = b->running_on.count;
    uint32_t nodes[2] = {mu_state_current_node(sched, a),
                         mu_state_current_node(sched, b)};
    int order;

    if (count_a > 0 && count_b > 0 && count_a != count_b) {
        return count_a < count_b ? -1 : 1;
    }
    order = by_allowed(a, b, nodes);
    if (order != 0) {
        return order;
    }
    if (promotions[0] != promotions[1]) {
        return promotions[0] > promotions[1] ? -1 : 1;
    }
    if (nodes[0] == MU_STATE_NONE && nodes[1] == MU_STATE_NONE) {
        return 0;
    }
    if (nodes[0] == MU_STATE_NONE || nodes[1] == MU_STATE_NONE) {
        return nodes[0] == MU_STATE_NONE ? 1 : -1;
    }
    order = by_node(sched, a, b, nodes);
    if (order != 0) {
        return order;
    }
    order = by_colocation(sched, a, b, nodes);
    if (order != 0) {
        return order;
    }
    if (a->number != b->number) {
        return a->number < b->number ? -1 : 1;
    }
    return 0;
}

static int
placed_cmp(struct mu_sched *sched, const struct mu_sched_resource *a,
           const struct mu_sched_resource *b)
{
    return mu_instance_cmp(sched, a, b,
                           (int32_t[2]){a->promotion_best, b->promotion_best});
}

/* Binary insertion would save comparisons, but the order is nearly right from
 * the start: a plain insertion sort is stable and linear then. */
void
mu_instance_sort(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    mu_instance_sort_by_number(clone);
    MU_INSERTION_SORT(previous, instance, clone->children, clone->children_count,
                      placed_cmp(sched, previous, instance) > 0);
    mu_state_note_place(clone); /* Their order counts as well. */
}

/* Instances have a parent that is a clone; what is in a cloned group hangs
 * one level lower. */
uint32_t
mu_instance_node_of(const struct mu_sched_resource *instance)
{
    uint32_t node = MU_STATE_NONE;

    if (instance->children_count == 0) {
        return instance->assigned;
    }
    for (uint32_t i = 0; i < instance->children_count; i++) {
        uint32_t other = instance->children[i]->assigned;

        if (other != MU_STATE_NONE && node != MU_STATE_NONE && other != node) {
            return MU_STATE_NONE;
        }
        node = other != MU_STATE_NONE ? other : node;
    }
    return node;
}

/* Likewise the one node that it is active on. */
static uint32_t
clone_current_node_of(const struct mu_sched_resource *instance)
{
    uint32_t node = MU_STATE_NONE;

    if (instance->children_count == 0) {
        return instance->running_on.count == 1 ? instance->running_on.items[0]
                                               : MU_STATE_NONE;
    }
    for (uint32_t i = 0; i < instance->children_count; i++) {
        const struct mu_sched_resource *member = instance->children[i];

        for (size_t j = 0; j < member->running_on.count; j++) {
            if (node != MU_STATE_NONE && node != member->running_on.items[j]) {
                return MU_STATE_NONE;
            }
            node = member->running_on.items[j];
        }
    }
    return node;
}

/* An instance, where partners are looked for. */
struct mu_partner {
    struct mu_sched_resource *instance;
    struct mu_partner *next; /* On the same node. */
};

/* The instances of a clone by node. */
struct mu_partners {
    uint32_t places;          /* Good while the clone has this number. */
    struct mu_partner *items; /* One for each instance. */
    struct mu_partner **on;   /* By node, in order; or null. */
};

/* Every instance of one clone asks another clone for all of its nodes. */
static const struct mu_partners *
partners_read(struct mu_sched *sched, struct mu_sched_resource *clone,
              bool is_current)
{
    struct mu_partners **kept = &clone->partners[is_current];
    struct mu_partners *partners = *kept;

    if (partners && partners->places == clone->places) {
        return partners;
    }
    if (!partners) {
        partners = mu_arena_new(sched->arena, struct mu_partners, 1);
        partners->items = mu_arena_new(sched->arena, struct mu_partner,
                                       clone->children_count + 1);
        partners->on = mu_arena_new(sched->arena, struct mu_partner *,
                                    sched->nodes_count + 1);
        *kept = partners;
    }
    memset(partners->on, 0, sched->nodes_count * sizeof(*partners->on));
    for (uint32_t i = clone->children_count; i > 0; i--) {
        struct mu_sched_resource *instance = clone->children[i - 1];
        uint32_t node = is_current ? clone_current_node_of(instance)
                                   : mu_instance_node_of(instance);

        if (node != MU_STATE_NONE) {
            partners->items[i - 1] =
                (struct mu_partner){instance, partners->on[node]};
            partners->on[node] = &partners->items[i - 1];
        }
    }
    partners->places = clone->places;
    return partners;
}

/* Tells whether anything of 'instance' is blocked. */
static bool
clone_is_blocked(const struct mu_sched_resource *instance)
{
    if (instance->is_blocked) {
        return true;
    }
    return MU_ANY(child, instance->children, instance->children_count, clone_is_blocked(*child));
}

static struct mu_sched_resource *
partner_on(const struct mu_partners *partners, uint32_t node, enum mu_role role,
           bool is_current)
{
    for (struct mu_partner *partner = partners->on[node]; partner;
         partner = partner->next) {
        if (!clone_is_blocked(partner->instance) &&
            (role == MU_ROLE_UNKNOWN ||
             role == mu_order_state_of(partner->instance, is_current))) {
            return partner->instance;
        }
    }
    return NULL;
}

struct mu_sched_resource *
mu_instance_find_partner(struct mu_sched *sched,
                         const struct mu_sched_resource *resource,
                         struct mu_sched_resource *clone, enum mu_role role,
                         bool is_current)
{
    uint32_t node = is_current ? clone_current_node_of(resource)
                               : mu_instance_node_of(resource);
    const struct mu_partners *partners =
        partners_read(sched, clone, is_current);
    struct mu_sched_resource *found = NULL;
    uint32_t *nodes;
    uint32_t count;

    if (node != MU_STATE_NONE) {
        return partner_on(partners, node, role, is_current);
    }
    nodes = mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1);
    count = mu_assign_sort_nodes(sched, resource->scores, MU_STATE_NONE, nodes);
    for (uint32_t i = 0; i < count && !found; i++) {
        found = partner_on(partners, nodes[i], role, is_current);
    }
    return found;
}

struct mu_sched_resource *
mu_instance_find_colocated(struct mu_sched *sched, const struct mu_sched_resource *resource,
                           struct mu_sched_resource *clone, enum mu_role role)
{
    const struct mu_sched_resource *seeker = resource;
    struct mu_sched_resource *partner;

    if (resource->replica && resource->replica->instance == resource) {
        seeker = resource->replica->container; /* It is with what its host runs. */
        if (seeker->assigned == MU_STATE_NONE) {
            return NULL;
        }
    }
    if (!mu_state_is_contents(clone)) {
        return mu_instance_find_partner(sched, seeker, clone, role, false);
    }
    partner = mu_instance_find_partner(sched, seeker, clone->bundle, MU_ROLE_UNKNOWN, false);
    partner = partner ? partner->replica->instance : NULL;
    return partner && (role == MU_ROLE_UNKNOWN || role == partner->next_role) ? partner : NULL;
}

/* Only instances pair up, to be together and not to be apart: always with a replica, and with an
 * instance of a clone if the dependent wants it. */
static bool
may_pair(const struct mu_colocation *colocation)
{
    const struct mu_sched_resource *dependent = colocation->dependent;

    if (colocation->primary->kind == MU_RESOURCE_BUNDLE) {
        /* What is to run with one role must look beyond the replica on its own node. */
        return colocation->score > 0 && mu_state_has_instances(dependent) &&
               (colocation->primary_role == MU_ROLE_UNKNOWN ||
                colocation->dependent_role != MU_ROLE_UNKNOWN);
    }
    return colocation->score > 0 && mu_state_has_instances(dependent) &&
           dependent->traits->is_interleave &&
           (!mu_state_is_clone(colocation->primary) ||
            dependent->traits->clone_node_max ==
                colocation->primary->traits->clone_node_max);
}

/* Tells whether a replica will have the role that 'colocation' asks of its bundle. */
static bool
replica_has_role(const struct mu_sched_resource *container, const struct mu_colocation *colocation)
{
    return colocation->primary_role == MU_ROLE_UNKNOWN ||
           (colocation->primary_role == MU_ROLE_PROMOTED) ==
               (mu_bundle_role_resource(container)->next_role == MU_ROLE_PROMOTED);
}

/* Only where the clone will have instances. */
static void
nodes_intersect(struct mu_sched *sched, struct mu_sched_resource *dependent,
                const struct mu_sched_resource *primary,
                const struct mu_colocation *colocation)
{
    if (dependent->replica && !dependent->is_unassigned) {
        return; /* Only its role is still open. */
    }
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        uint32_t here = mu_bundle_colocated_node(sched, dependent, node);
        bool has_instance = false;

        for (uint32_t i = 0; i < primary->children_count && !has_instance;
             i++) {
            const struct mu_sched_resource *instance = primary->children[i];
            uint32_t where = mu_instance_node_of(instance);

            has_instance =
                where != MU_STATE_NONE && !clone_is_blocked(instance) &&
                (primary->kind != MU_RESOURCE_BUNDLE || replica_has_role(instance, colocation)) &&
                mu_colocate_nodes_match(
                    sched, here, mu_bundle_colocated_node(sched, instance, where), colocation);
        }
        if (!has_instance && dependent->scores[node] != MU_SCORE_ABSENT) {
            mu_score_set(sched, dependent, node, -MU_SCORE_INFINITY,
                         MU_SCORE_TOLD);
        }
    }
}

/* Tells whether 'colocation' only limits where 'dependent' is promoted. Pacemaker stops an instance
 * that has no replica beside it even then. */
static bool
is_for_promotion(const struct mu_sched_resource *dependent, const struct mu_colocation *colocation)
{
    const struct mu_sched_replica *replica = dependent->replica;

    return colocation->primary->kind == MU_RESOURCE_BUNDLE &&
           colocation->dependent_role == MU_ROLE_PROMOTED &&
           !(replica && replica->instance == dependent &&
             replica->container->assigned == MU_STATE_NONE);
}

const struct mu_colocation *
mu_instance_find_unmet(struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    uint32_t host = mu_bundle_colocated_node(sched, instance, mu_instance_node_of(instance));
    struct mu_colocations found = {0};

    mu_colocate_this_with(sched, instance, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        const struct mu_colocation *colocation = found.list.items[i];
        const struct mu_sched_resource *bundle = colocation->primary;
        bool is_met = colocation->score < MU_SCORE_INFINITY || bundle->is_unassigned ||
                      !is_for_promotion(instance, colocation);

        for (uint32_t k = 0; !is_met && k < bundle->children_count; k++) {
            const struct mu_sched_resource *container = bundle->children[k];

            is_met = container->assigned != MU_STATE_NONE &&
                     replica_has_role(container, colocation) &&
                     mu_colocate_nodes_match(sched, host, container->assigned, colocation);
        }
        if (!is_met) {
            return colocation;
        }
    }
    return NULL;
}

int32_t
mu_instance_colocate(struct mu_sched *sched,
                     struct mu_sched_resource *dependent,
                     struct mu_sched_resource *primary,
                     const struct mu_colocation *colocation)
{
    int32_t added = 0;

    if (primary->is_unassigned) {
        return 0;
    }
    if (primary->traits->is_promotable &&
        colocation->primary_role != MU_ROLE_UNKNOWN) {
        if (dependent->is_unassigned) {
            mu_promote_bind(sched, dependent, primary, colocation);
            return 0;
        }
        if (colocation->dependent_role == MU_ROLE_PROMOTED) {
            return mu_promote_weigh(sched, dependent, primary, colocation);
        }
    }
    if (may_pair(colocation)) {
        struct mu_sched_resource *partner =
            mu_instance_find_colocated(sched, dependent, primary, MU_ROLE_UNKNOWN);

        if (partner) {
            return mu_colocate_apply(sched, dependent, partner, colocation);
        }
        if (colocation->score >= MU_SCORE_INFINITY && !is_for_promotion(dependent, colocation)) {
            (void)mu_assign_node(sched, dependent, MU_STATE_NONE, true, true);
        }
        return 0;
    }
    if (colocation->score >= MU_SCORE_INFINITY) {
        nodes_intersect(sched, dependent, primary, colocation);
        return 0;
    }
    for (uint32_t i = 0; i < primary->children_count; i++) {
        added = mu_score_add(added, mu_colocate_apply(sched, dependent,
                                                      primary->children[i],
                                                      colocation));
    }
    return added;
}
