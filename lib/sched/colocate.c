/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/colocate.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/instance.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/score.h"
#include "sched/setup.h"

static bool
influence_read(const struct mu_config_colocation *config,
               const struct mu_sched_resource *dependent)
{
    return config->has_influence ? config->influence
                                 : dependent->traits->is_critical;
}

/* The more important resource first: by priority, then clones before groups
 * before primitives, promotable clones before others, then by id. */
static int
resources_cmp(const struct mu_sched_resource *a,
              const struct mu_sched_resource *b)
{
    static const int ranks[] = {
        [MU_RESOURCE_PRIMITIVE] = 0,
        [MU_RESOURCE_GROUP] = 1,
        [MU_RESOURCE_CLONE] = 2,
        [MU_RESOURCE_BUNDLE] = 3,
    };

    if (a->priority != b->priority) {
        return a->priority > b->priority ? -1 : 1;
    }
    if (a->kind != b->kind) {
        return ranks[a->kind] > ranks[b->kind] ? -1 : 1;
    }
    if (mu_state_is_clone(a) &&
        a->traits->is_promotable != b->traits->is_promotable) {
        return a->traits->is_promotable ? -1 : 1;
    }
    return strcmp(a->id, b->id);
}

/* Of equals the newest comes first. */
static void
sorted_insert(struct mu_sched *sched, struct mu_colocations *list,
              struct mu_colocation *colocation, bool is_by_dependent)
{
    size_t at = MU_LOWER_BOUND(other, list->list.items, list->list.count,
                               is_by_dependent
                                   ? resources_cmp(colocation->dependent, (*other)->dependent) > 0
                                   : resources_cmp(colocation->primary, (*other)->primary) > 0);

    (void)mu_vec_add(sched->arena, &list->list);
    memmove(&list->list.items[at + 1], &list->list.items[at],
            (list->list.count - 1 - at) * sizeof(*list->list.items));
    list->list.items[at] = colocation;
}

/* Those that must keep apart: the one that leaves goes first. */
static void
exclude(struct mu_sched *sched, struct mu_colocation *colocation,
        bool is_reversed)
{
    struct mu_sched_resource *first =
        is_reversed ? colocation->primary : colocation->dependent;
    struct mu_sched_resource *then =
        is_reversed ? colocation->dependent : colocation->primary;
    enum mu_role first_role =
        is_reversed ? colocation->primary_role : colocation->dependent_role;
    enum mu_role then_role =
        is_reversed ? colocation->dependent_role : colocation->primary_role;
    enum mu_verb lose[2] = {MU_VERB_STOP, MU_VERB_NONE};
    enum mu_verb gain[2] = {MU_VERB_START, MU_VERB_NONE};

    if (first_role == MU_ROLE_PROMOTED) {
        lose[0] = MU_VERB_DEMOTE;
    } else if (first_role == MU_ROLE_UNPROMOTED) {
        lose[1] = MU_VERB_PROMOTE;
    }
    if (then_role == MU_ROLE_PROMOTED) {
        gain[0] = MU_VERB_PROMOTE;
    } else if (then_role == MU_ROLE_UNPROMOTED) {
        gain[1] = MU_VERB_DEMOTE;
    }
    for (unsigned i = 0; i < 2 && lose[i] != MU_VERB_NONE; i++) {
        for (unsigned j = 0; j < 2 && gain[j] != MU_VERB_NONE; j++) {
            mu_order_ends(sched, mu_order_end(first, lose[i]),
                          mu_order_end(then, gain[j]),
                          MU_ORDER_SAME_NODE_REQUIRED);
        }
    }
}

/* Adds a colocation; 'colocation' is copied. */
void
mu_colocate_add(struct mu_sched *sched, const struct mu_colocation *colocation)
{
    struct mu_colocation *made =
        mu_arena_new(sched->arena, struct mu_colocation, 1);

    *made = *colocation;
    sorted_insert(sched, &made->dependent->this_with, made, false);
    sorted_insert(sched, &made->primary->with_this, made, true);
    *mu_vec_add(sched->arena, &sched->colocations) = made;
    if (made->score <= -MU_SCORE_INFINITY) {
        exclude(sched, made, false);
        exclude(sched, made, true);
    }
}

/* Returns the group that keeps 'resource' on one node with its other members, or null. */
static const struct mu_sched_resource *
binding_group_of(const struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *group =
        resource->kind == MU_RESOURCE_GROUP ? resource : resource->parent;

    return group && group->kind == MU_RESOURCE_GROUP && !group->traits->is_uncolocated ? group : NULL;
}

static void
pair_read(struct mu_sched *sched, const struct mu_config_colocation *config,
          struct mu_colocation *pair)
{
    if (!pair->dependent || !pair->primary || pair->score == 0 ||
        pair->dependent == pair->primary) {
        return;
    }
    /* The bare plan splits the group, which separates a service from its files. */
    if (pair->score < 0 && !(sched->flags & MU_SCHED_BARE) && binding_group_of(pair->dependent) &&
        binding_group_of(pair->dependent) == binding_group_of(pair->primary)) {
        mu_explain_warn(sched,
                        mu_text_make(sched->arena,
                                     "constraint \"%s\" cannot keep \"%s\" and \"%s\" apart, because a "
                                     "group keeps them on the same node; change the constraint or the group",
                                     config->id, pair->dependent->id, pair->primary->id));
        return;
    }
    pair->id = config->id;
    pair->attribute = config->node_attribute;
    if (pair->attribute && strcmp(pair->attribute, "#uname") == 0) {
        pair->attribute = NULL;
    }
    if (pair->dependent_role == MU_ROLE_STARTED) {
        pair->dependent_role = MU_ROLE_UNKNOWN;
    }
    if (pair->primary_role == MU_ROLE_STARTED) {
        pair->primary_role = MU_ROLE_UNKNOWN;
    }
    pair->has_influence = influence_read(config, pair->dependent);
    pair->is_explicit = true;
    mu_colocate_add(sched, pair);
}

/* Inside a set each member is with the one listed before it; members of a set
 * that must keep apart avoid all those before. */
static void
set_read(struct mu_sched *sched, const struct mu_config_colocation *config,
         const struct mu_config_set *set)
{
    int32_t score = set->has_score ? set->score : config->score;

    uint64_t count = set->resources_count;

    if (!set->is_sequential || score == 0 ||
        !mu_setup_may_pair(sched, config->id,
                           score > 0 ? count : count * count / 2)) {
        return;
    }
    for (uint32_t i = 1; i < set->resources_count; i++) {
        uint32_t begin = score > 0 ? i - 1 : 0;

        for (uint32_t j = begin; j < i; j++) {
            bool is_next = score > 0 && set->is_listed;
            struct mu_colocation pair = {
                .score = score,
                .dependent_role = set->role,
                .primary_role = set->role,
                .dependent = sched->named[set->resources[is_next ? j : i]],
                .primary = sched->named[set->resources[is_next ? i : j]],
            };

            pair_read(sched, config, &pair);
        }
    }
}

static void
sets_read(struct mu_sched *sched, const struct mu_config_colocation *config,
          const struct mu_config_set *dependents,
          const struct mu_config_set *primaries)
{
    uint32_t dependents_end =
        dependents->is_sequential && dependents->resources_count > 1
            ? 1
            : dependents->resources_count;
    uint32_t primaries_begin =
        primaries->is_sequential && primaries->resources_count > 1
            ? primaries->resources_count - 1
            : 0;

    if (!mu_setup_may_pair(
            sched, config->id,
            (uint64_t)dependents_end *
                (primaries->resources_count - primaries_begin))) {
        return;
    }
    for (uint32_t i = 0; i < dependents_end; i++) {
        for (uint32_t j = primaries_begin; j < primaries->resources_count;
             j++) {
            struct mu_colocation pair = {
                .score = config->score,
                .dependent_role = dependents->role,
                .primary_role = primaries->role,
                .dependent = sched->named[dependents->resources[i]],
                .primary = sched->named[primaries->resources[j]],
            };

            pair_read(sched, config, &pair);
        }
    }
}

static void
config_read(struct mu_sched *sched, const struct mu_config_colocation *config)
{
    if (config->sets_count == 0) {
        struct mu_colocation pair = {
            .score = config->score,
            .dependent_role = config->dependent_role,
            .primary_role = config->primary_role,
        };

        if (config->dependent == MU_CONFIG_NONE ||
            config->primary == MU_CONFIG_NONE) {
            return;
        }
        pair.dependent = sched->named[config->dependent];
        pair.primary = sched->named[config->primary];
        pair_read(sched, config, &pair);
        return;
    }
    for (uint32_t i = 0; i < config->sets_count; i++) {
        set_read(sched, config, &config->sets[i]);
        if (i > 0) {
            sets_read(sched, config, &config->sets[i - 1], &config->sets[i]);
        }
    }
}

void
mu_colocate_make(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->config->colocations_count; i++) {
        config_read(sched, &sched->config->colocations[i]);
    }
}

/* Returns what 'resource' inherits colocations from on behalf of 'origin', or null. Those of a
 * bundle count for the clone inside it only when roles are chosen. */
static const struct mu_sched_resource *
outer_of(const struct mu_sched_resource *resource, const struct mu_sched_resource *origin)
{
    if (resource->bundle && resource->traits->is_promotable &&
        (origin == resource ? resource->is_casting : !origin->is_unassigned)) {
        return resource->bundle;
    }
    return resource->parent;
}

/* Own colocations, those of the group for its first member, those of the
 * clone for every instance. Other members follow the first, unless one before
 * them stays where it is. A group's inner members bind the whole group where a
 * constraint names them and cannot be bent. Three levels deep. */
static void
this_with_add(struct mu_sched *sched, const struct mu_sched_resource *resource,
              const struct mu_sched_resource *origin,
              struct mu_colocations *found)
{
    bool is_member =
        resource->kind == MU_RESOURCE_PRIMITIVE && resource != origin;
    bool is_group = resource->kind == MU_RESOURCE_GROUP;
    bool is_whole =
        is_group && (resource == origin || resource->children[0] == origin);

    if (is_group && !is_whole && !resource->has_loose) {
        return;
    }
    for (size_t i = resource->this_with.list.count; i > 0; i--) {
        struct mu_colocation *colocation =
            resource->this_with.list.items[i - 1];

        if (!is_member || (colocation->score >= MU_SCORE_INFINITY &&
                           colocation->is_explicit)) {
            sorted_insert(sched, found, colocation, false);
        }
    }
    if (is_member) {
        return;
    }
    if (outer_of(resource, origin)) {
        this_with_add(sched, outer_of(resource, origin), origin, found);
    }
    for (uint32_t i = 0; is_whole && i < resource->children_count; i++) {
        if (resource->children[i] != origin) {
            this_with_add(sched, resource->children[i], origin, found);
        }
    }
}

void
mu_colocate_this_with(struct mu_sched *sched,
                      const struct mu_sched_resource *resource,
                      struct mu_colocations *ret_found)
{
    this_with_add(sched, resource, resource, ret_found);
}

/* As above; a group's dependents bind its last member. */
static void
with_this_add(struct mu_sched *sched, const struct mu_sched_resource *resource,
              const struct mu_sched_resource *origin,
              struct mu_colocations *found)
{
    bool is_member =
        resource->kind == MU_RESOURCE_PRIMITIVE && resource != origin;

    if (resource->kind == MU_RESOURCE_GROUP && resource != origin &&
        origin != resource->children[resource->children_count - 1]) {
        return;
    }
    for (size_t i = resource->with_this.list.count; i > 0; i--) {
        struct mu_colocation *colocation =
            resource->with_this.list.items[i - 1];

        if (!is_member || (colocation->score >= MU_SCORE_INFINITY &&
                           colocation->is_explicit)) {
            sorted_insert(sched, found, colocation, true);
        }
    }
    if (is_member) {
        return;
    }
    if (outer_of(resource, origin)) {
        with_this_add(sched, outer_of(resource, origin), origin, found);
    }
    if (resource->kind == MU_RESOURCE_GROUP) {
        for (uint32_t i = 0; i < resource->children_count; i++) {
            if (resource->children[i] != origin) {
                with_this_add(sched, resource->children[i], origin, found);
            }
        }
    }
}

void
mu_colocate_with_this(struct mu_sched *sched,
                      const struct mu_sched_resource *resource,
                      struct mu_colocations *ret_found)
{
    with_this_add(sched, resource, resource, ret_found);
}

enum mu_colocate_effect
mu_colocate_affects(const struct mu_sched_resource *dependent,
                    const struct mu_sched_resource *primary,
                    const struct mu_colocation *colocation, bool is_preview)
{
    const struct mu_sched_resource *holder = mu_bundle_role_resource(dependent);
    const struct mu_sched_resource *top = holder;

    while (top->parent) {
        top = top->parent;
    }
    if (!is_preview && primary->is_unassigned) {
        return MU_COLOCATE_NOTHING;
    }
    if (colocation->dependent_role >= MU_ROLE_UNPROMOTED &&
        mu_state_is_clone(top) && top->traits->is_promotable &&
        !holder->is_unassigned) {
        return MU_COLOCATE_ROLE;
    }
    if (!is_preview && !dependent->is_unassigned) {
        return MU_COLOCATE_NOTHING;
    }
    if ((colocation->dependent_role != MU_ROLE_UNKNOWN &&
         colocation->dependent_role != holder->next_role) ||
        (colocation->primary_role != MU_ROLE_UNKNOWN &&
         colocation->primary_role != mu_bundle_role_resource(primary)->next_role)) {
        return MU_COLOCATE_NOTHING;
    }
    return MU_COLOCATE_LOCATION;
}

bool
mu_colocate_has_influence(const struct mu_colocation *colocation,
                          const struct mu_sched_resource *primary)
{
    if (!primary) {
        primary = colocation->primary;
    }
    if (mu_bundle_is_connection(colocation->dependent) && !primary->is_failed &&
        primary->running_on.count == 1) {
        return false; /* It moves without harm: no healthy container moves for its sake. */
    }
    return colocation->has_influence || primary->running_on.count == 0;
}

/* Returns the value of the colocation's attribute on 'node'; null for NONE. */
static const char *
colocate_value(struct mu_sched *sched, uint32_t node,
               const struct mu_colocation *colocation)
{
    if (node == MU_STATE_NONE) {
        return NULL;
    }
    return colocation && colocation->attribute
               ? mu_node_state_attribute(sched, node, colocation->attribute)
               : sched->nodes[node].name;
}

/* Compares values of an attribute, without regard to case; null is a value of
 * its own. */
static bool
colocate_values_equal(const char *a, const char *b)
{
    if (!a || !b) {
        return a == b;
    }
    return a == b || mu_text_casecmp(a, b) == 0;
}

bool
mu_colocate_has_node(const struct mu_sched *sched, const int32_t *scores)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (scores[i] >= 0 && mu_node_state_is_available(&sched->nodes[i])) {
            return true;
        }
    }
    return false;
}

static void
scores_apply(struct mu_sched *sched, struct mu_sched_resource *dependent,
             const struct mu_sched_resource *primary,
             const struct mu_colocation *colocation)
{
    int32_t *work;
    const char *value = NULL;

    if (primary->assigned == MU_STATE_NONE && colocation->score < 0) {
        return; /* What runs nowhere is in nobody's way. */
    }
    if (primary->assigned != MU_STATE_NONE) {
        value = colocate_value(sched, mu_bundle_colocated_node(sched, primary, primary->assigned),
                               colocation);
    }
    work = mu_arena_copy(sched->arena, dependent->scores,
                         sched->nodes_count * sizeof(*work));
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        bool is_match;

        if (work[i] == MU_SCORE_ABSENT) {
            continue;
        }
        if (primary->assigned == MU_STATE_NONE) {
            work[i] = mu_score_add(-colocation->score, work[i]);
            continue;
        }
        is_match = colocate_values_equal(
            colocate_value(sched, mu_bundle_colocated_node(sched, dependent, i), colocation),
            value);
        if (is_match && colocation->score < MU_SCORE_INFINITY) {
            work[i] = mu_score_add(colocation->score, work[i]);
        } else if (!is_match && colocation->score >= MU_SCORE_INFINITY) {
            work[i] = -MU_SCORE_INFINITY;
        }
    }
    if (!mu_state_is_infinite(colocation->score) &&
        !mu_colocate_has_node(sched, work)) {
        return; /* A wish that leaves no node is not granted. */
    }
    mu_score_replace(sched, dependent, work, MU_SCORE_TOLD);
}

bool
mu_colocate_nodes_match(struct mu_sched *sched, uint32_t a, uint32_t b,
                        const struct mu_colocation *colocation)
{
    return colocation->attribute
               ? colocate_values_equal(colocate_value(sched, a, colocation),
                                       colocate_value(sched, b, colocation))
               : a == b;
}

/* Both are placed: the colocation now weighs on the promotion. */
static int32_t
role_apply(struct mu_sched *sched, const struct mu_sched_resource *dependent,
           const struct mu_sched_resource *primary,
           const struct mu_colocation *colocation)
{
    if (primary->assigned == MU_STATE_NONE ||
        dependent->assigned == MU_STATE_NONE) {
        return 0;
    }
    if (!mu_colocate_nodes_match(
            sched, mu_bundle_colocated_node(sched, dependent, dependent->assigned),
            mu_bundle_colocated_node(sched, primary, primary->assigned), colocation)) {
        if (colocation->score >= MU_SCORE_INFINITY &&
            colocation->dependent_role == MU_ROLE_PROMOTED) {
            return -MU_SCORE_INFINITY;
        }
    } else if (colocation->primary_role == MU_ROLE_UNKNOWN ||
               colocation->primary_role == mu_bundle_role_resource(primary)->next_role) {
        return colocation->dependent_role == MU_ROLE_UNPROMOTED
                   ? -colocation->score
                   : colocation->score;
    }
    return 0;
}

static int32_t
primitive_apply(struct mu_sched *sched, struct mu_sched_resource *dependent,
                struct mu_sched_resource *primary,
                const struct mu_colocation *colocation)
{
    switch (mu_colocate_affects(dependent, primary, colocation, false)) {
    case MU_COLOCATE_NOTHING:
        break;
    case MU_COLOCATE_LOCATION:
        scores_apply(sched, dependent, primary, colocation);
        break;
    case MU_COLOCATE_ROLE:
        return role_apply(sched, dependent, primary, colocation);
    }
    return 0;
}

/* A group as dependent stands for its first member, as primary for its last
 * (if the colocation is mandatory) or first one. The recursion ends at
 * primitives. */
int32_t
mu_colocate_apply(struct mu_sched *sched, struct mu_sched_resource *dependent,
                  struct mu_sched_resource *primary,
                  const struct mu_colocation *colocation)
{
    int32_t added = 0;

    if (dependent->kind == MU_RESOURCE_GROUP && dependent->children_count) {
        uint32_t count =
            dependent->traits->is_uncolocated ? dependent->children_count : 1;

        for (uint32_t i = 0; i < count; i++) {
            added = mu_score_add(
                added, mu_colocate_apply(sched, dependent->children[i], primary,
                                         colocation));
        }
        return added;
    }
    switch (primary->kind) {
    case MU_RESOURCE_PRIMITIVE:
        return primitive_apply(sched, dependent, primary, colocation);
    case MU_RESOURCE_GROUP:
        if (!primary->is_unassigned && primary->children_count > 0) {
            uint32_t member = colocation->score >= MU_SCORE_INFINITY
                                  ? primary->children_count - 1
                                  : 0;

            return mu_colocate_apply(sched, dependent,
                                     primary->children[member], colocation);
        }
        break;
    case MU_RESOURCE_CLONE:
    case MU_RESOURCE_BUNDLE:
        return mu_instance_colocate(sched, dependent, primary, colocation);
    }
    return 0;
}

/* Where a member must go the whole group goes: what the others think of a node
 * counts as well. */
static bool
takes_group_along(const struct mu_sched_resource *source,
                  const struct mu_colocate_merge *merge)
{
    const struct mu_sched_resource *group = source->parent;

    return !merge->is_this_with && merge->target && merge->colocation &&
           merge->colocation->is_explicit && group &&
           group->kind == MU_RESOURCE_GROUP && !group->is_merging &&
           merge->target->parent != group;
}

/* Wishes go along every way there is: where everything is colocated with
 * everything there are more ways than time. */
static bool
may_go_on(struct mu_sched *sched)
{
    uint32_t most = MU_WISHES_COUNT_MAX + 16 * (uint32_t)sched->resources.count;

    if (sched->wishes_count > most ||
        sched->wishes_depth >= MU_WISHES_DEPTH_MAX) {
        return false;
    }
    if (++sched->wishes_count > most) {
        mu_explain_warn(sched,
                        "colocation constraints are too complex: some "
                        "preferences of dependent resources are ignored");
    }
    return true;
}

/* What others hear of the wishes of 'resource': once a clone knows where it
 * would be promoted, that is what it speaks for. */
static const int32_t *
scores_heard(const struct mu_sched_resource *resource)
{
    return resource->role_scores ? resource->role_scores : resource->scores;
}

static int32_t
best_matching(struct mu_sched *sched, const struct mu_sched_resource *source,
              const struct mu_colocation *colocation, uint32_t node)
{
    const int32_t *scores = scores_heard(source);
    int32_t best = -MU_SCORE_INFINITY;
    const char *value;

    if (!colocation->attribute && !mu_state_is_contents(source) &&
        (!source->traits->has_host_attributes || source->kind == MU_RESOURCE_BUNDLE ||
         source->bundle)) { /* Only the node itself matches. */
        return node != MU_STATE_NONE && scores[node] != MU_SCORE_ABSENT && scores[node] > best &&
                       mu_node_state_is_available(&sched->nodes[node])
                   ? scores[node]
                   : best;
    }
    value = colocate_value(sched, node, colocation);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (scores[i] != MU_SCORE_ABSENT && scores[i] > best &&
            mu_node_state_is_available(&sched->nodes[i]) &&
            colocate_values_equal(
                value,
                colocate_value(sched, mu_bundle_colocated_node(sched, source, i), colocation))) {
            best = scores[i];
        }
    }
    return best;
}

static bool
is_allowed_on_one(const struct mu_sched *sched,
                  const struct mu_sched_resource *resource)
{
    const int32_t *scores = scores_heard(resource);
    uint32_t count = 0;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        count += scores[i] >= 0 ? 1 : 0;
    }
    return count == 1;
}

/* Marks a node as unusable while scores are merged. */
#define SCORE_UNUSABLE (-100 * MU_SCORE_INFINITY)

static void
merge_own(struct mu_sched *sched, const struct mu_sched_resource *source,
          const struct mu_colocate_merge *merge, int32_t *scores)
{
    const struct mu_colocation *colocation = merge->colocation;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        int32_t score;
        int32_t sum;

        if (scores[i] == MU_SCORE_ABSENT) {
            continue;
        }
        score = best_matching(sched, source, colocation,
                              mu_bundle_colocated_node(sched, merge->target, i));
        if (merge->factor < 0.0F && score < 0 &&
            (colocation->primary->stickiness >= -score ||
             !mu_colocate_has_influence(colocation, NULL) ||
             !is_allowed_on_one(sched, colocation->dependent))) {
            continue; /* Not to be drawn to what another avoids. */
        }
        if (scores[i] == SCORE_UNUSABLE) {
            continue;
        }
        sum = mu_score_add(mu_score_attenuate(score, merge->factor), scores[i]);
        if (merge->is_nonnegative && sum < 0 && scores[i] > 0) {
            scores[i] = SCORE_UNUSABLE;
            continue;
        }
        if (merge->is_nonnegative && sum < 0 && scores[i] == 0) {
            continue;
        }
        scores[i] = sum;
    }
}

static void
merge_others(struct mu_sched *sched, struct mu_sched_resource *source,
             const struct mu_colocate_merge *merge, int32_t *scores)
{
    struct mu_colocations found = {0};

    if (merge->is_this_with) {
        mu_colocate_this_with(sched, source, &found);
    } else {
        mu_colocate_with_this(sched, source, &found);
    }
    for (size_t i = 0; i < found.list.count; i++) {
        struct mu_colocation *colocation = found.list.items[i];
        struct mu_colocate_merge next = {
            .target = merge->target ? merge->target : source,
            .scores = scores,
            .colocation = colocation,
            .factor = merge->factor * (float)colocation->score /
                      (float)MU_SCORE_INFINITY,
            .is_nonnegative = merge->is_nonnegative,
            .is_active = true,
            .is_this_with = merge->is_this_with,
        };

        if (!merge->is_this_with &&
            !mu_colocate_has_influence(colocation, NULL)) {
            continue;
        }
        mu_colocate_merge(sched,
                          merge->is_this_with ? colocation->primary
                                              : colocation->dependent,
                          &next);
    }
}

/* Recurses through colocations; a resource that is being looked at already is
 * skipped, so it ends. */
void
mu_colocate_merge(struct mu_sched *sched, struct mu_sched_resource *source,
                  const struct mu_colocate_merge *merge)
{
    int32_t *work;

    if (takes_group_along(source, merge)) {
        source = source->parent;
    }
    if (source->is_merging || !may_go_on(sched)) {
        return;
    }
    source->is_merging = true;
    sched->wishes_depth++;
    if (source->kind == MU_RESOURCE_GROUP) {
        if (source->children_count > 0) {
            mu_colocate_merge(sched,
                              source->children[merge->is_this_with
                                                   ? source->children_count - 1
                                                   : 0],
                              merge);
        }
        source->is_merging = false;
        sched->wishes_depth--;
        return;
    }
    work = mu_arena_copy(sched->arena, merge->scores,
                         sched->nodes_count * sizeof(*work));
    if (work && merge->target) {
        merge_own(sched, source, merge, work);
    }
    if (work && mu_colocate_has_node(sched, work)) {
        merge_others(sched, source, merge, work);
    } else if (merge->is_active) {
        source->is_merging = false; /* As if it had no wishes. */
        sched->wishes_depth--;
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        merge->scores[i] =
            merge->is_nonnegative && work[i] == SCORE_UNUSABLE ? 1 : work[i];
    }
    source->is_merging = false;
    sched->wishes_depth--;
}

void
mu_colocate_add_dependent(struct mu_sched *sched,
                          struct mu_sched_resource *target,
                          const struct mu_colocation *colocation)
{
    const struct mu_plan_reason why = {.kind = MU_REASON_DEPENDENT,
                                       .is_apart = colocation->score < 0,
                                       .source = colocation->id,
                                       .numbers[0] = colocation->score,
                                       .other = colocation->dependent->index};
    struct mu_colocate_merge merge = {
        .target = target,
        .colocation = colocation,
        .factor = mu_score_factor(colocation->score),
        .is_nonnegative = mu_state_is_clone(target),
        .is_active = true,
    };

    if (mu_colocate_has_influence(colocation, NULL)) {
        merge.scores = mu_arena_copy(sched->arena, target->scores,
                                     sched->nodes_count * sizeof(int32_t));
        mu_colocate_merge(sched, colocation->dependent, &merge);
        /* Instances get the wishes once more, as their own. */
        mu_score_replace(sched, target, merge.scores,
                         mu_state_is_clone(target) ? MU_SCORE_TOLD : &why);
    }
}

void
mu_colocate_group(struct mu_sched *sched, struct mu_sched_resource *group)
{
    for (uint32_t i = 1;
         i < group->children_count && !group->traits->is_uncolocated; i++) {
        struct mu_sched_resource *member = group->children[i];

        mu_colocate_add(sched, &(struct mu_colocation){
                                   .id = group->id,
                                   .dependent = member,
                                   .primary = group->children[i - 1],
                                   .score = MU_SCORE_INFINITY,
                                   .has_influence = member->traits->is_critical,
                               });
    }
}

/* Returns the node on which the cluster will run a primitive, or the head of a group, in 'role';
 * or none. */
static uint32_t
chosen_node_of(const struct mu_sched_resource *resource, enum mu_role role)
{
    if (resource == binding_group_of(resource) && resource->children_count > 0) {
        resource = resource->children[0];
    }
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->is_managed &&
                   resource->next_role > MU_ROLE_STOPPED &&
                   (role == MU_ROLE_UNKNOWN || role == resource->next_role)
               ? resource->assigned
               : MU_STATE_NONE;
}

static bool
is_placed_on(const struct mu_sched_resource *resource, enum mu_role role, uint32_t node)
{
    return node != MU_STATE_NONE &&
           (mu_state_is_clone(resource) ? MU_ANY(child, resource->children, resource->children_count,
                                                 chosen_node_of(*child, role) == node)
                                        : chosen_node_of(resource, role) == node);
}

static bool
shares_node(const struct mu_colocation *one)
{
    const struct mu_sched_resource *dependent = one->dependent;

    if (!mu_state_is_clone(dependent)) {
        return is_placed_on(one->primary, one->primary_role,
                            chosen_node_of(dependent, one->dependent_role));
    }
    return MU_ANY(child, dependent->children, dependent->children_count,
                  is_placed_on(one->primary, one->primary_role,
                               chosen_node_of(*child, one->dependent_role)));
}

/* With clones or roles, a dependent can be alone for reasons other than a conflict. */
static bool
is_separated(const struct mu_colocation *one)
{
    const uint32_t dependent = chosen_node_of(one->dependent, MU_ROLE_UNKNOWN);
    const uint32_t primary = chosen_node_of(one->primary, MU_ROLE_UNKNOWN);

    return dependent != MU_STATE_NONE && primary != MU_STATE_NONE && dependent != primary &&
           one->dependent_role == MU_ROLE_UNKNOWN && one->primary_role == MU_ROLE_UNKNOWN &&
           !mu_state_clone_of(one->dependent) && !mu_state_clone_of(one->primary);
}

void
mu_colocate_warn_of_conflicts(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->colocations.count; i++) {
        const struct mu_colocation *one = sched->colocations.items[i];

        if (abs(one->score) >= MU_SCORE_INFINITY && !one->attribute &&
            (one->score > 0 ? is_separated(one) : shares_node(one))) {
            mu_explain_warn(
                sched, mu_text_make(sched->arena,
                                    "the mandatory colocation \"%s\" is ignored: resources \"%s\" "
                                    "and \"%s\" are placed on %s; this typically means that "
                                    "colocations conflict, so correct those of both resources",
                                    one->id, one->dependent->id, one->primary->id,
                                    one->score < 0 ? "the same node" : "different nodes"));
            return;
        }
    }
}
