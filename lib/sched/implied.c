/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/implied.h"

#include "sched/colocate.h"
#include "sched/fence.h"
#include "sched/instance.h"
#include "sched/order.h"
#include "sched/place.h"
#include "sched/remote_place.h"

/* Whose step it is. */
enum who {
    WHOLE,       /* The group or clone, or a primitive. */
    PART,        /* Its member or instance. */
    LAST,        /* The one before that. */
    LAST_ACTIVE, /* The one before that was active; perhaps none. */
    WHO_COUNT,
};

/* The conditions of a rule, all of which must hold. */
enum {
    PRIMITIVE = 1 << 0,
    GROUP = 1 << 1,
    MEMBER = 1 << 2, /* With its group. */
    CLONE = 1 << 3,
    INSTANCE = 1 << 4, /* With its clone. */
    ROLES = 1 << 5,    /* A promotable clone, of its roles. */
    ROLE = 1 << 6,     /* Likewise an instance, with its clone. */
    PROMOTABLE = 1 << 7,
    HEAD = 1 << 8,      /* It is the first of those that follow each other, ... */
    REST = 1 << 9,      /* ... or it is not. */
    CHAINED = 1 << 10,  /* It follows the one before it, ... */
    LOOSE = 1 << 11,    /* ... or the members are in no order. */
    CONTENTS = 1 << 13, /* The clone inside a bundle, with the bundle. */
    INSIDE = 1 << 14,   /* An instance of that clone, with the bundle. */
    ADDRESS = 1 << 15,  /* A container (PART), with its address (LAST). */
    GAP = 1 << 12,      /* It is active, and the one before it is not. */
};

static const struct rule {
    uint32_t when;
    enum who first;
    enum mu_verb first_verb;
    enum who then;
    enum mu_verb then_verb;
    uint32_t flags; /* MU_ORDER_* */
} rules[] = {
    {PRIMITIVE, WHOLE, MU_VERB_STOP, WHOLE, MU_VERB_START,
     MU_ORDER_ORDERED | MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_RESTART},
    {PRIMITIVE | PROMOTABLE, WHOLE, MU_VERB_DEMOTE, WHOLE, MU_VERB_STOP,
     MU_ORDER_PROMOTED_IMPLIES_FIRST},
    {PRIMITIVE | PROMOTABLE, WHOLE, MU_VERB_START, WHOLE, MU_VERB_PROMOTE,
     MU_ORDER_UNRUNNABLE_BLOCKS},
    {PRIMITIVE, WHOLE, MU_VERB_DELETE, WHOLE, MU_VERB_MONITOR,
     MU_ORDER_SAME_NODE | MU_ORDER_THEN_CANCELS_FIRST},

    {GROUP, WHOLE, MU_VERB_STOP, WHOLE, MU_VERB_STOPPED, MU_ORDER_UNRUNNABLE_BLOCKS},
    {GROUP, WHOLE, MU_VERB_STOPPED, WHOLE, MU_VERB_START, MU_ORDER_ORDERED},
    {GROUP, WHOLE, MU_VERB_START, WHOLE, MU_VERB_RUNNING, MU_ORDER_UNRUNNABLE_BLOCKS},

    {MEMBER | PROMOTABLE | HEAD, WHOLE, MU_VERB_DEMOTE, PART, MU_VERB_DEMOTE,
     MU_ORDER_THEN_GRAPHS_FIRST | MU_ORDER_ORDERED},
    {MEMBER | PROMOTABLE | REST, WHOLE, MU_VERB_DEMOTE, PART, MU_VERB_DEMOTE,
     MU_ORDER_THEN_GRAPHS_FIRST},
    {MEMBER | PROMOTABLE | HEAD, PART, MU_VERB_DEMOTE, WHOLE, MU_VERB_DEMOTED,
     MU_ORDER_FIRST_GRAPHS_THEN | MU_ORDER_FIRST_IMPLIES_THEN},
    {MEMBER | PROMOTABLE | REST, PART, MU_VERB_DEMOTE, WHOLE, MU_VERB_DEMOTED,
     MU_ORDER_FIRST_GRAPHS_THEN},
    {MEMBER | PROMOTABLE, PART, MU_VERB_PROMOTE, WHOLE, MU_VERB_PROMOTED,
     MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_FIRST_GRAPHS_THEN},
    {MEMBER | PROMOTABLE, WHOLE, MU_VERB_PROMOTE, PART, MU_VERB_PROMOTE,
     MU_ORDER_THEN_GRAPHS_FIRST},
    {MEMBER | PROMOTABLE | LOOSE, WHOLE, MU_VERB_PROMOTE, PART, MU_VERB_PROMOTE,
     MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_THEN_GRAPHS_FIRST},
    {MEMBER | PROMOTABLE | CHAINED, LAST, MU_VERB_PROMOTE, PART, MU_VERB_PROMOTE,
     MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS},
    {MEMBER | PROMOTABLE | CHAINED, PART, MU_VERB_DEMOTE, LAST, MU_VERB_DEMOTE, MU_ORDER_ORDERED},
    {MEMBER | HEAD, WHOLE, MU_VERB_STOP, PART, MU_VERB_STOP,
     MU_ORDER_THEN_GRAPHS_FIRST | MU_ORDER_ORDERED},
    {MEMBER | REST, WHOLE, MU_VERB_STOP, PART, MU_VERB_STOP, MU_ORDER_THEN_GRAPHS_FIRST},
    {MEMBER | HEAD, PART, MU_VERB_STOP, WHOLE, MU_VERB_STOPPED,
     MU_ORDER_FIRST_GRAPHS_THEN | MU_ORDER_FIRST_IMPLIES_THEN},
    {MEMBER | REST, PART, MU_VERB_STOP, WHOLE, MU_VERB_STOPPED, MU_ORDER_FIRST_GRAPHS_THEN},
    {MEMBER, WHOLE, MU_VERB_START, PART, MU_VERB_START, MU_ORDER_THEN_GRAPHS_FIRST},
    {MEMBER, PART, MU_VERB_START, WHOLE, MU_VERB_RUNNING,
     MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_FIRST_GRAPHS_THEN},
    {MEMBER | LOOSE, WHOLE, MU_VERB_START, PART, MU_VERB_START,
     MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_THEN_GRAPHS_FIRST},
    {MEMBER | CHAINED, LAST, MU_VERB_START, PART, MU_VERB_START,
     MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS},
    {MEMBER | CHAINED, PART, MU_VERB_STOP, LAST, MU_VERB_STOP, MU_ORDER_ORDERED | MU_ORDER_RESTART},
    /* A new member was put in front of an active one. */
    {MEMBER | CHAINED | GAP, PART, MU_VERB_STOP, LAST, MU_VERB_START,
     MU_ORDER_THEN_IMPLIES_FIRST | MU_ORDER_UNRUNNABLE_BLOCKS},
    /* Groups that run in part stop in order. */
    {MEMBER | CHAINED | GAP, PART, MU_VERB_STOP, LAST_ACTIVE, MU_VERB_STOP, MU_ORDER_ORDERED},

    {CLONE, WHOLE, MU_VERB_STOPPED, WHOLE, MU_VERB_START, MU_ORDER_ORDERED},
    {CLONE, WHOLE, MU_VERB_START, WHOLE, MU_VERB_RUNNING, MU_ORDER_UNRUNNABLE_BLOCKS},
    {CLONE, WHOLE, MU_VERB_STOP, WHOLE, MU_VERB_STOPPED, MU_ORDER_UNRUNNABLE_BLOCKS},
    {CLONE | PROMOTABLE, WHOLE, MU_VERB_DEMOTED, WHOLE, MU_VERB_STOP, MU_ORDER_ORDERED},
    {CLONE | PROMOTABLE, WHOLE, MU_VERB_RUNNING, WHOLE, MU_VERB_PROMOTE,
     MU_ORDER_UNRUNNABLE_BLOCKS},

    {INSTANCE, WHOLE, MU_VERB_START, PART, MU_VERB_START,
     MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_THEN_GRAPHS_FIRST},
    {INSTANCE, PART, MU_VERB_START, WHOLE, MU_VERB_RUNNING, MU_ORDER_FIRST_GRAPHS_THEN},
    {INSTANCE, WHOLE, MU_VERB_STOP, PART, MU_VERB_STOP, MU_ORDER_THEN_GRAPHS_FIRST},
    {INSTANCE, PART, MU_VERB_STOP, WHOLE, MU_VERB_STOPPED, MU_ORDER_FIRST_GRAPHS_THEN},
    {INSTANCE | CHAINED, LAST, MU_VERB_START, PART, MU_VERB_START, MU_ORDER_ORDERED},
    {INSTANCE | CHAINED, PART, MU_VERB_STOP, LAST, MU_VERB_STOP, MU_ORDER_ORDERED},

    {ROLES, WHOLE, MU_VERB_STOPPED, WHOLE, MU_VERB_START, MU_ORDER_ORDERED},
    {ROLES, WHOLE, MU_VERB_STOPPED, WHOLE, MU_VERB_PROMOTE, MU_ORDER_ORDERED},
    {ROLES, WHOLE, MU_VERB_DEMOTED, WHOLE, MU_VERB_STOP, MU_ORDER_ORDERED},
    {ROLES, WHOLE, MU_VERB_DEMOTED, WHOLE, MU_VERB_START, MU_ORDER_ORDERED},
    {ROLES, WHOLE, MU_VERB_DEMOTED, WHOLE, MU_VERB_PROMOTE, MU_ORDER_ORDERED},
    {ROLES, WHOLE, MU_VERB_RUNNING, WHOLE, MU_VERB_PROMOTE, MU_ORDER_ORDERED},
    {ROLES, WHOLE, MU_VERB_DEMOTE, WHOLE, MU_VERB_DEMOTED, MU_ORDER_ORDERED},

    {ROLE, PART, MU_VERB_DEMOTE, PART, MU_VERB_PROMOTE, MU_ORDER_ORDERED},
    {ROLE, WHOLE, MU_VERB_PROMOTE, PART, MU_VERB_PROMOTE, MU_ORDER_ORDERED},
    {ROLE, PART, MU_VERB_PROMOTE, WHOLE, MU_VERB_PROMOTED, MU_ORDER_ORDERED},
    {ROLE, WHOLE, MU_VERB_DEMOTE, PART, MU_VERB_DEMOTE, MU_ORDER_THEN_GRAPHS_FIRST},
    {ROLE, PART, MU_VERB_DEMOTE, WHOLE, MU_VERB_DEMOTED, MU_ORDER_FIRST_GRAPHS_THEN},
    {ROLE | CHAINED, LAST, MU_VERB_PROMOTE, PART, MU_VERB_PROMOTE, MU_ORDER_ORDERED},
    {ROLE | CHAINED, PART, MU_VERB_DEMOTE, LAST, MU_VERB_DEMOTE, MU_ORDER_ORDERED},

    {INSIDE, WHOLE, MU_VERB_STOP, PART, MU_VERB_STOP, MU_ORDER_THEN_GRAPHS_FIRST},
    {ADDRESS, LAST, MU_VERB_START, PART, MU_VERB_START, MU_ORDER_UNRUNNABLE_BLOCKS},
    {ADDRESS, PART, MU_VERB_STOP, LAST, MU_VERB_STOP, MU_ORDER_THEN_IMPLIES_FIRST},
    {CONTENTS, WHOLE, MU_VERB_START, PART, MU_VERB_START, MU_ORDER_THEN_GRAPHS_FIRST},
    {CONTENTS, PART, MU_VERB_RUNNING, WHOLE, MU_VERB_RUNNING, MU_ORDER_FIRST_GRAPHS_THEN},
    {CONTENTS, WHOLE, MU_VERB_STOP, PART, MU_VERB_STOP, MU_ORDER_THEN_GRAPHS_FIRST},
    {CONTENTS, PART, MU_VERB_STOPPED, WHOLE, MU_VERB_STOPPED, MU_ORDER_FIRST_GRAPHS_THEN},
    {CONTENTS | PROMOTABLE, WHOLE, MU_VERB_DEMOTE, PART, MU_VERB_DEMOTE,
     MU_ORDER_THEN_GRAPHS_FIRST},
    {CONTENTS | PROMOTABLE, PART, MU_VERB_DEMOTED, WHOLE, MU_VERB_DEMOTED,
     MU_ORDER_FIRST_GRAPHS_THEN},
    {CONTENTS | PROMOTABLE, WHOLE, MU_VERB_PROMOTE, PART, MU_VERB_PROMOTE,
     MU_ORDER_THEN_GRAPHS_FIRST},
    {CONTENTS | PROMOTABLE, PART, MU_VERB_PROMOTED, WHOLE, MU_VERB_PROMOTED,
     MU_ORDER_FIRST_GRAPHS_THEN},
};

/* Adds the constraints that the rules define for 'who' (WHO_COUNT of them) when 'facts' hold. */
static void
ordering_rules_apply(struct mu_sched *sched, struct mu_sched_resource *const *who, uint32_t facts)
{
    for (unsigned i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        const struct rule *rule = &rules[i];

        if ((facts & rule->when) == rule->when && who[rule->first] && who[rule->then]) {
            mu_order_ends(sched, mu_order_end(who[rule->first], rule->first_verb),
                          mu_order_end(who[rule->then], rule->then_verb), rule->flags);
        }
    }
}

static bool
is_promotable(struct mu_sched_resource *resource)
{
    struct mu_sched_resource *clone = mu_state_clone_of(resource);

    return clone && clone->traits->is_promotable;
}

static void
primitive_orderings_add(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct mu_sched_resource *who[WHO_COUNT] = {[WHOLE] = resource};
    bool has_roles = is_promotable(resource) || resource->role > MU_ROLE_UNPROMOTED;

    if (resource->is_managed) {
        ordering_rules_apply(sched, who, PRIMITIVE | (has_roles ? PROMOTABLE : 0));
        mu_fence_unfence_order(sched, resource);
        mu_place_order(sched, resource);
        mu_remote_place_add_constraints(sched, resource);
    }
}

/* Groups hold primitives only. */
static void
group_orderings_add(struct mu_sched *sched, struct mu_sched_resource *group)
{
    struct mu_sched_resource *who[WHO_COUNT] = {[WHOLE] = group};
    uint32_t all = MEMBER | (is_promotable(group) ? PROMOTABLE : 0) |
                   (group->traits->is_unchained ? LOOSE | REST : 0);

    ordering_rules_apply(sched, who, GROUP);
    for (uint32_t i = 0; i < group->children_count; i++) {
        struct mu_sched_resource *member = group->children[i];
        bool is_active = member->running_on.count > 0;
        uint32_t facts = all;

        if (!(all & LOOSE)) {
            facts |= who[LAST] ? CHAINED | REST : HEAD;
        }
        if (is_active && who[LAST] && who[LAST]->running_on.count == 0) {
            facts |= GAP;
        }
        who[PART] = member;
        primitive_orderings_add(sched, member);
        ordering_rules_apply(sched, who, facts);
        who[LAST] = member;
        who[LAST_ACTIVE] = is_active ? member : who[LAST_ACTIVE];
    }
}

static void
clone_orderings_add(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    bool is_ordered = clone->traits->is_ordered;
    struct mu_sched_resource *who[WHO_COUNT] = {[WHOLE] = clone};

    ordering_rules_apply(sched, who, CLONE | (clone->traits->is_promotable ? PROMOTABLE : 0));
    if (is_ordered) {
        mu_instance_sort_by_number(clone);
    }
    for (uint32_t i = 0; i < clone->children_count; i++) {
        who[PART] = clone->children[i];
        if (who[PART]->kind == MU_RESOURCE_GROUP) {
            group_orderings_add(sched, who[PART]);
        } else {
            primitive_orderings_add(sched, who[PART]);
        }
        ordering_rules_apply(sched, who, INSTANCE | (is_ordered && i > 0 ? CHAINED : 0));
        who[LAST] = who[PART];
    }
    if (!clone->traits->is_promotable) {
        return;
    }
    ordering_rules_apply(sched, who, ROLES);
    for (uint32_t i = 0; i < clone->children_count; i++) {
        who[PART] = clone->children[i];
        ordering_rules_apply(sched, who, ROLE | (is_ordered && i > 0 ? CHAINED : 0));
        who[LAST] = who[PART];
    }
}

/* Its addresses, connections and contents get their own orderings as top-level resources. */
static void
bundle_orderings_add(struct mu_sched *sched, struct mu_sched_resource *bundle)
{
    struct mu_sched_resource *who[WHO_COUNT] = {[WHOLE] = bundle};

    for (uint32_t i = 0; i < bundle->children_count; i++) {
        const struct mu_sched_replica *replica = &bundle->replicas[i];

        who[PART] = replica->container;
        who[LAST] = replica->address;
        primitive_orderings_add(sched, replica->container);
        ordering_rules_apply(sched, who, INSTANCE | ADDRESS);
        who[PART] = replica->instance;
        ordering_rules_apply(sched, who, INSIDE);
        if (replica->address) {
            mu_colocate_add(sched, &(struct mu_colocation){.id = bundle->id,
                                                           .dependent = replica->address,
                                                           .primary = replica->container,
                                                           .score = MU_SCORE_INFINITY,
                                                           .has_influence = true});
        }
    }
    who[PART] = bundle->contents;
    if (bundle->contents) {
        ordering_rules_apply(
            sched, who,
            CONTENTS | (bundle->contents->traits->is_promotable ? PROMOTABLE | ROLES : 0));
    }
}

void
mu_implied_add_orderings(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *resource = sched->top.items[i];

        switch (resource->kind) {
        case MU_RESOURCE_PRIMITIVE:
            primitive_orderings_add(sched, resource);
            break;
        case MU_RESOURCE_GROUP:
            group_orderings_add(sched, resource);
            break;
        case MU_RESOURCE_CLONE:
            clone_orderings_add(sched, resource);
            break;
        case MU_RESOURCE_BUNDLE:
            bundle_orderings_add(sched, resource);
            break;
        }
    }
}
