/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/propagate.h"

#include "base/array.h"
#include "sched/action.h"
#include "sched/assign.h"
#include "sched/bundle.h"
#include "sched/colocate.h"
#include "sched/explain.h"
#include "sched/flight.h"
#include "sched/instance.h"
#include "sched/order.h"
#include "sched/probe.h"
#include "sched/remote_order.h"
#include "sched/repair.h"

/* An action that is not there yet is made to hold the orderings, unless it is
 * clear that it is not needed. All are made before any ordering is expanded, so
 * that it does not matter which comes first. */
static void
first_make(struct mu_sched *sched, const struct mu_ordering *ordering)
{
    struct mu_sched_resource *resource = ordering->first_resource;
    enum mu_verb verb = mu_key_verb(ordering->first_key);

    if (ordering->first || resource == ordering->then_resource ||
        mu_action_find(resource, ordering->first_key, MU_STATE_NONE) ||
        (verb == MU_VERB_STOP &&
         mu_order_state_of(resource, true) == MU_ROLE_STOPPED) ||
        (verb == MU_VERB_DEMOTE &&
         mu_order_state_of(resource, true) <= MU_ROLE_UNPROMOTED)) {
        return;
    }
    (void)mu_action_get(sched, resource, ordering->first_key, MU_STATE_NONE,
                        false);
}

static void
ordering_expand_then(struct mu_sched *sched, const struct mu_ordering *ordering,
                     struct mu_sched_action *first)
{
    uint32_t flags = ordering->flags;
    struct mu_sched_action *then = ordering->then;

    if (then) {
        (void)mu_order_edge_of(sched,
                               (struct mu_sched_action *[2]){first, then},
                               flags, ordering->id);
        return;
    }
    if (!ordering->then_resource) {
        return;
    }
    if (first->resource == ordering->then_resource &&
        mu_action_has(first, MU_FLAG_DANGLING)) {
        flags &= ~(uint32_t)MU_ORDER_FIRST_IMPLIES_THEN;
    }
    for (then = mu_action_find(ordering->then_resource, ordering->then_key,
                               MU_STATE_NONE);
         then; then = mu_action_find_next(then)) {
        (void)mu_order_edge_of(sched,
                               (struct mu_sched_action *[2]){first, then},
                               flags, ordering->id);
    }
}

static void
ordering_expand(struct mu_sched *sched, const struct mu_ordering *ordering)
{
    struct mu_sched_action *first = ordering->first;

    if (first) {
        ordering_expand_then(sched, ordering, first);
        return;
    }
    for (first = mu_action_find(ordering->first_resource, ordering->first_key,
                                MU_STATE_NONE);
         first; first = mu_action_find_next(first)) {
        ordering_expand_then(sched, ordering, first);
    }
}

static void
queue_add(struct mu_sched *sched, struct mu_sched_action *action)
{
    if (!mu_action_has(action, MU_FLAG_QUEUED)) {
        action->flags |= MU_FLAG_QUEUED;
        *mu_vec_add(sched->arena, &sched->queue) = action;
    }
}

static void
queue_add_after(struct mu_sched *sched, const struct mu_sched_action *action)
{
    for (const struct mu_edge *edge = action->after; edge;
         edge = edge->next_after) {
        queue_add(sched, edge->then);
    }
}

/* Looks again at what 'action' depends on, and what depends on it. */
static void
propagate_from(struct mu_sched *sched, struct mu_sched_action *action)
{
    queue_add(sched, action);
    queue_add_after(sched, action);
}

static void colocate_block_dependents(struct mu_sched *sched,
                                      struct mu_sched_action *action);

/* Blocks the action of a resource and of all that is inside it. An action is
 * blocked once: the recursion ends. */
static void
action_block(struct mu_sched *sched, struct mu_sched_resource *resource,
             const struct mu_sched_action *blocker,
             const struct mu_colocation *colocation)
{
    enum mu_verb verb = colocation->dependent_role == MU_ROLE_PROMOTED
                            ? MU_VERB_PROMOTE
                            : MU_VERB_START;

    if (mu_remote_order_must_reconnect(sched, resource)) {
        return;
    }
    MU_ACTION_FOREACH (action, resource, mu_key(verb), MU_STATE_NONE) {
        if (mu_action_has(action, MU_FLAG_RUNNABLE)) {
            mu_action_clear(action, MU_FLAG_RUNNABLE);
            mu_explain_record_blocker(sched, action, blocker, colocation->id, true);
            colocate_block_dependents(sched, action);
            propagate_from(sched, action);
        }
    }
    for (uint32_t i = 0; i < resource->children_count; i++) {
        action_block(sched, resource->children[i], blocker, colocation);
    }
    for (size_t i = 0; i < resource->parts.count; i++) {
        action_block(sched, resource->parts.items[i], blocker, colocation);
    }
}

/* Makes unrunnable what must be with the resource of an action that cannot
 * run. */
static void
colocate_block_dependents(struct mu_sched *sched,
                          struct mu_sched_action *action)
{
    struct mu_sched_resource *top;
    struct mu_colocations found = {0};

    if (!action->resource || mu_action_has(action, MU_FLAG_RUNNABLE) ||
        (action->verb != MU_VERB_START && action->verb != MU_VERB_PROMOTE)) {
        return;
    }
    top = action->resource->bundle ? action->resource->bundle : mu_state_top(action->resource);
    for (uint32_t i = 0; i < top->children_count + top->parts.count; i++) {
        struct mu_sched_action *other = mu_action_find(
            i < top->children_count ? top->children[i] : top->parts.items[i - top->children_count],
            action->key, MU_STATE_NONE);

        if (!other || mu_action_has(other, MU_FLAG_RUNNABLE)) {
            return; /* Part of it can still reach the role. */
        }
    }
    mu_colocate_with_this(sched, top, &found);
    for (size_t i = 0; i < found.list.count; i++) {
        struct mu_colocation *colocation = found.list.items[i];

        if (colocation->score < MU_SCORE_INFINITY ||
            (action->verb != MU_VERB_START &&
             colocation->primary_role != MU_ROLE_PROMOTED)) {
            continue;
        }
        action_block(sched, colocation->dependent, action, colocation);
    }
}

/* Every flag of an action changes once or twice, and every change makes its
 * neighbours look again: far beyond that there is no end. */
enum { STEPS_PER_ACTION_MAX = 2000 };

/* Whether enough is left of what something waits for is seen when all of it is
 * known. */
static bool
comes_up(const struct mu_sched_action *action)
{
    enum mu_verb verb = mu_action_member_verb(mu_key_about(action->key));

    return (verb == MU_VERB_START || verb == MU_VERB_PROMOTE) &&
           !mu_action_has(action, MU_FLAG_ANY_RUNNABLE);
}

/* By which it is carried that something cannot be done. */
enum { BLOCKING = MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_RESTART };

/* What can be done blocks nothing; of groups and clones the parts are asked. */
static bool
may_block(const struct mu_edge *edge)
{
    const struct mu_sched_resource *resource = edge->first->resource;

    return (edge->flags & BLOCKING) &&
           (!mu_action_has(edge->first, MU_FLAG_RUNNABLE) ||
            (resource && resource->kind != MU_RESOURCE_PRIMITIVE));
}

/* A group starts on one node: what happens elsewhere does not matter to it. */
static uint32_t
where_of(const struct mu_sched_action *action)
{
    return action->verb == MU_VERB_START && action->resource &&
                   action->resource->kind == MU_RESOURCE_GROUP
               ? mu_instance_node_of(action->resource)
               : action->node;
}

/* How an edge acts on one pair of actions. */
struct mu_pull {
    struct mu_sched_action *first;
    struct mu_sched_action *then;
    uint32_t node;
    uint32_t flags;     /* Those of 'first' that count. */
    uint32_t filter;    /* Which flags are carried. */
    uint32_t type;      /* MU_ORDER_* */
    const char *source; /* Of the edge. */
};

/* "start" of a group or clone, seen from outside, is its "running"; with
 * notifications it is the end of those about it. */
static struct mu_sched_action *
first_expand(const struct mu_sched *sched, struct mu_sched_action *action)
{
    struct mu_sched_resource *resource = action->resource;
    struct mu_sched_action *found = NULL;
    enum mu_verb done = mu_action_done_verb(action->verb);

    if (resource->kind == MU_RESOURCE_PRIMITIVE ||
        mu_action_member_verb(done) == done) {
        return action;
    }
    if (resource->traits->has_unused_notify && (sched->flags & MU_SCHED_BARE)) {
        /* Pacemaker looks for notifications of the bundle, finds none, and does not wait for
         * the bundle to finish. The plan that the cluster runs does wait. */
        return action;
    }
    if (resource->traits->is_notify && mu_state_is_clone(resource)) {
        found = mu_action_find(resource,
                               mu_key_notify(MU_NOTIFY_CONFIRMED_POST, done),
                               MU_STATE_NONE);
    }
    if (!found) {
        found = mu_action_find(resource, mu_key(done), MU_STATE_NONE);
    }
    return found ? found : action;
}

enum changed {
    CHANGED_FIRST = 1 << 0,
    CHANGED_THEN = 1 << 1,
};

static struct mu_part *
part_of(struct mu_sched *sched, struct mu_sched_action *action, uint32_t node)
{
    struct mu_parts *parts = action->parts;

    if (!parts) {
        parts = mu_arena_new(sched->arena, struct mu_parts, 1);
        action->parts = parts;
    }
    if (node == MU_STATE_NONE) {
        return &parts->all;
    }
    if (!parts->by_node) {
        parts->by_node =
            mu_arena_new(sched->arena, struct mu_part, sched->nodes_count);
    }
    return &parts->by_node[node];
}

/* The flags of a clone's action that has no parts. */
enum { PARTS_NONE = MU_FLAG_OPTIONAL | MU_FLAG_PSEUDO };

static uint32_t
group_read(struct mu_sched_action *action, uint32_t node)
{
    uint32_t flags = MU_FLAG_OPTIONAL | MU_FLAG_RUNNABLE | MU_FLAG_PSEUDO;
    const struct mu_sched_resource *group = action->resource;
    enum mu_verb verb = mu_action_member_verb(action->verb);

    for (uint32_t i = 0; i < group->children_count; i++) {
        struct mu_sched_action *other =
            mu_action_find(group->children[i], mu_key(verb), node);

        if (!other) {
            if (verb != MU_VERB_STOP && verb != MU_VERB_DEMOTE) {
                flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
            }
            continue;
        }
        if (!mu_action_has(other, MU_FLAG_OPTIONAL)) {
            flags &= ~(uint32_t)MU_FLAG_OPTIONAL;
            mu_action_clear(action, MU_FLAG_OPTIONAL);
        }
        if (verb != action->verb && !mu_action_has(other, MU_FLAG_RUNNABLE)) {
            flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
            mu_action_clear(action, MU_FLAG_RUNNABLE);
        }
    }
    return flags;
}

static uint32_t
group_flags(struct mu_sched *sched, struct mu_sched_action *action,
            uint32_t node)
{
    struct mu_part *part = part_of(sched, action, node);

    if (part->changes != action->resource->changes) {
        part->flags = group_read(action, node);
        part->changes = action->resource->changes;
    }
    return part->flags;
}

static bool
has_groups(const struct mu_sched_resource *clone)
{
    return clone->children_count > 0 &&
           clone->children[0]->kind == MU_RESOURCE_GROUP;
}

/* A notification can be what it is about can be. A group has a "running" of
 * its own, of a primitive it is the start. */
static enum mu_verb
instances_verb(const struct mu_sched_action *action)
{
    enum mu_verb verb = mu_key_about(action->key);

    return has_groups(action->resource) ? verb : mu_action_member_verb(verb);
}

/* One required part makes the whole required, one that can be done makes it
 * possible. What cannot be done asks for nothing, unless the part changes all
 * the same: what follows the whole would be done again for it in each plan. */
static void
flags_add(uint32_t *flags, uint32_t part, bool is_leaving)
{
    if (!(part & MU_FLAG_OPTIONAL) &&
        ((part & MU_FLAG_RUNNABLE) || is_leaving)) {
        *flags &= ~(uint32_t)MU_FLAG_OPTIONAL;
    }
    *flags |= part & MU_FLAG_RUNNABLE;
}

/* Tells whether an instance that cannot come up is up now, and goes down. */
static bool
is_left(const struct mu_sched_resource *instance, enum mu_verb verb)
{
    const struct mu_sched_action *down;

    verb = mu_action_member_verb(verb);
    if (verb != MU_VERB_START && verb != MU_VERB_PROMOTE) {
        return false;
    }
    if (MU_ANY(child, instance->children, instance->children_count, is_left(*child, verb))) {
        return true;
    }
    for (down = mu_action_find(
             instance,
             mu_key(verb == MU_VERB_START ? MU_VERB_STOP : MU_VERB_DEMOTE),
             MU_STATE_NONE);
         down && instance->is_managed; down = mu_action_find_next(down)) {
        if (mu_action_has(down, MU_FLAG_RUNNABLE)) {
            return true;
        }
    }
    return false;
}

static uint32_t
groups_read(struct mu_sched *sched, struct mu_sched_action *action,
            uint32_t node)
{
    const struct mu_sched_resource *clone = action->resource;
    uint32_t flags = PARTS_NONE;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_action *other = mu_action_find(
            clone->children[i], mu_key(instances_verb(action)), MU_STATE_NONE);

        if (other) {
            flags_add(&flags, group_flags(sched, other, node),
                      is_left(clone->children[i], action->verb));
        }
    }
    return flags;
}

/* Only what is inside a bundle has roles. */
static bool
is_about_role(enum mu_verb verb)
{
    verb = mu_action_member_verb(verb);
    return verb == MU_VERB_PROMOTE || verb == MU_VERB_DEMOTE;
}

/* Reads the flags of all instances, for all nodes at once. */
static void
instances_read(struct mu_sched *sched, struct mu_sched_action *action)
{
    const struct mu_sched_resource *whole = action->resource;
    const struct mu_sched_resource *clone =
        whole->contents && is_about_role(action->verb) ? whole->contents : whole;
    uint64_t key = mu_key(instances_verb(action));
    struct mu_part *all = part_of(sched, action, MU_STATE_NONE);
    struct mu_part *by_node = part_of(sched, action, 0);

    *all = (struct mu_part){whole->changes, PARTS_NONE};
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        by_node[node] = *all;
    }
    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_action *other =
            mu_action_find(clone->children[i], key, MU_STATE_NONE);
        bool is_leaving = is_left(clone->children[i], action->verb);

        if (other) {
            flags_add(&all->flags, other->flags, is_leaving);
        }
        for (; other; other = mu_action_find_next(other)) {
            if (other->node != MU_STATE_NONE &&
                mu_action_find(clone->children[i], key, other->node) == other) {
                flags_add(&by_node[other->node].flags, other->flags,
                          is_leaving);
            }
        }
    }
}

static uint32_t
clone_flags(struct mu_sched *sched, struct mu_sched_action *action,
            uint32_t node)
{
    struct mu_part *part = part_of(sched, action, node);

    if (part->changes != action->resource->changes) {
        if (has_groups(action->resource)) {
            part->flags = groups_read(sched, action, node);
            part->changes = action->resource->changes;
        } else {
            instances_read(sched, action);
        }
    }
    /* No change that others must hear of: it is concluded from theirs. */
    if (!(part->flags & MU_FLAG_OPTIONAL)) {
        action->flags &= ~(uint32_t)MU_FLAG_OPTIONAL;
    }
    if (!(part->flags & MU_FLAG_RUNNABLE) && node == MU_STATE_NONE) {
        action->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
    }
    return part->flags;
}

/* Returns the flags of 'action': of a group or clone from those of its parts on
 * 'node' (NONE: on all nodes), else its own. Every member and every instance
 * asks it of its group or clone, so what was concluded is kept until a flag of
 * a part changes. */
static uint32_t
flags_of_parts(struct mu_sched *sched, struct mu_sched_action *action,
               uint32_t node)
{
    if (!action->resource) {
        return action->flags;
    }
    switch (action->resource->kind) {
    case MU_RESOURCE_GROUP:
        return group_flags(sched, action, node);
    case MU_RESOURCE_CLONE:
    case MU_RESOURCE_BUNDLE:
        return clone_flags(sched, action, node);
    case MU_RESOURCE_PRIMITIVE:
        break;
    }
    return action->flags;
}

/* Whether a clone's action must happen is asked for one node, whether it can
 * for all of them. */
static uint32_t
flags_for_ordering(struct mu_sched *sched, struct mu_sched_action *action,
                   uint32_t node)
{
    uint32_t flags = flags_of_parts(sched, action, MU_STATE_NONE);
    uint32_t runnable = flags & MU_FLAG_RUNNABLE;

    if (!action->resource || node == MU_STATE_NONE ||
        !mu_state_is_clone(action->resource)) {
        return flags;
    }
    return flags_of_parts(sched, action, node) | runnable;
}

/* Two clones whose instances pair up node by node? */
static bool
may_interleave(const struct mu_pull *pull)
{
    const struct mu_sched_resource *first = pull->first->resource;
    const struct mu_sched_resource *then = pull->then->resource;

    if (!first || !then || first == then || !mu_state_has_instances(first) ||
        !mu_state_has_instances(then)) {
        return false;
    }
    if (pull->then->verb == MU_VERB_STOP ||
        pull->then->verb == MU_VERB_DEMOTE) {
        return first->traits->is_interleave;
    }
    return then->traits->is_interleave;
}

static uint32_t pull_resource(struct mu_sched *sched,
                              struct mu_sched_resource *resource,
                              const struct mu_pull *pull);

/* Returns the action 'verb' of an instance on 'node'; with 'is_inside', that of what runs inside
 * it if it is a container. */
static struct mu_sched_action *
paired_find(const struct mu_sched_resource *instance, enum mu_verb verb, uint32_t node,
            bool is_inside)
{
    const struct mu_sched_resource *actor = is_inside ? mu_bundle_role_resource(instance) : instance;

    return mu_action_find(actor, mu_key(verb), actor == instance ? node : MU_STATE_NONE);
}

/* The bare plan omits this, and so starts a resource without the clone that it must be with. */
static void
unpaired_block_dependents(struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    struct mu_sched_action *start = mu_action_find(instance, mu_key(MU_VERB_START), MU_STATE_NONE);

    if (start && !(sched->flags & MU_SCHED_BARE)) {
        colocate_block_dependents(sched, start);
    }
}

static uint32_t
pull_interleaved(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_resource *clone = pull->then->resource;
    enum mu_verb about = mu_key_about(pull->first->key);
    enum mu_verb first_verb = mu_action_member_verb(about);
    bool is_current = about == MU_VERB_STOPPED || about == MU_VERB_DEMOTED;
    uint32_t changed = 0;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        struct mu_sched_resource *partner =
            mu_instance_find_partner(sched, instance, pull->first->resource,
                                     MU_ROLE_UNKNOWN, is_current);
        struct mu_pull inner = *pull;

        if (!partner) {
            /* Going down needs no partner, coming up does. */
            if (!is_current &&
                (pull->type &
                 (MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_FIRST_IMPLIES_THEN)) &&
                mu_assign_node(sched, instance, MU_STATE_NONE, true, true)) {
                mu_explain_record_unpaired_instance(sched, instance, pull->first->resource,
                                    pull->source);
                unpaired_block_dependents(sched, instance);
                changed |= CHANGED_THEN;
            }
            continue;
        }
        /* A replica is up when its service is, and down when its container is. */
        inner.first = paired_find(partner, first_verb, pull->node, first_verb != MU_VERB_STOP);
        inner.then =
            paired_find(instance, pull->then->verb, pull->node, is_about_role(pull->then->verb));
        if (!inner.first || !inner.then) {
            continue;
        }
        if (mu_order_edge(sched, inner.first, inner.then, pull->type)) {
            changed |= CHANGED_FIRST | CHANGED_THEN;
        }
        inner.flags = flags_of_parts(sched, inner.first, pull->node);
        changed |= pull_resource(sched, instance, &inner);
    }
    return changed;
}

/* Most find everything as it should be already: there is no need to look at
 * all that is inside a group or clone then. */
static bool
may_change(const struct mu_pull *pull)
{
    bool is_required =
        (pull->filter & MU_FLAG_OPTIONAL) && !(pull->flags & MU_FLAG_OPTIONAL);

    switch (pull->type) {
    case MU_ORDER_ORDERED:
    case MU_ORDER_MIN_RUNNABLE:
        return false;
    case MU_ORDER_FIRST_IMPLIES_THEN:
        return is_required;
    case MU_ORDER_THEN_IMPLIES_FIRST:
        return is_required || (pull->flags & MU_FLAG_MIGRATABLE);
    case MU_ORDER_UNRUNNABLE_BLOCKS:
        return !(pull->flags & MU_FLAG_RUNNABLE);
    case MU_ORDER_ASYMMETRICAL:
        return !mu_action_has(pull->first, MU_FLAG_RUNNABLE);
    default: /* The rest depends on each of the parts. */
        return true;
    }
}

/* One way only: what cannot be done still blocks what comes after, unless that
 * is there already. */
static void
one_way_pull(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_action *then = pull->then;

    if (!then->resource || mu_action_has(pull->first, MU_FLAG_RUNNABLE)) {
        return;
    }
    if (mu_action_has(then, MU_FLAG_OPTIONAL)) {
        enum mu_role role = mu_order_state_of(then->resource, true);

        if ((role == MU_ROLE_STOPPED && then->verb == MU_VERB_STOP) ||
            (role >= MU_ROLE_STARTED && then->verb == MU_VERB_START)) {
            return;
        }
    }
    mu_action_clear(then, MU_FLAG_OPTIONAL | MU_FLAG_RUNNABLE);
    mu_explain_record_blocker(sched, then, pull->first, pull->source, false);
}

/* A live migration in progress is given up only for what would restart the resource on its target.
 * Pacemaker also gives it up if an instance of a prerequisite stops on any other node. */
static bool
is_arriving(const struct mu_sched *sched, const struct mu_sched_action *action)
{
    return action->resource && action->resource->migrate_target != MU_STATE_NONE &&
           action->resource->pending_task && sched->status->flights_count > 0;
}

/* The start that stands for a live migration is required already. Returns whether 'first', which
 * would restart the resource on the target, makes it a real one. */
static bool
ends_migration(const struct mu_sched *sched, const struct mu_sched_action *first,
               const struct mu_sched_action *then)
{
    return then->verb == MU_VERB_START && first->resource && then->node != MU_STATE_NONE &&
           (first->resource->guest_node == then->node ||
            (is_arriving(sched, then) && mu_state_has_instances(first->resource)));
}

/* What 'then' being required, or impossible, means for 'first'. */
static void
first_pull(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_action *first = pull->first;
    struct mu_sched_action *then = pull->then;

    if ((pull->type & MU_ORDER_THEN_IMPLIES_FIRST) &&
        !mu_action_has(then, MU_FLAG_OPTIONAL)) {
        if ((pull->filter & MU_FLAG_OPTIONAL) &&
            !(pull->flags & MU_FLAG_OPTIONAL) &&
            mu_action_has(first, MU_FLAG_OPTIONAL)) {
            mu_action_require(first);
            mu_explain_blame_ordering(sched, first, then, pull->source, true);
        }
        if ((pull->flags & MU_FLAG_MIGRATABLE) && !mu_action_has(then, MU_FLAG_MIGRATABLE) &&
            !(is_arriving(sched, first) && then->resource && mu_state_has_instances(then->resource))) {
            mu_action_clear(first, MU_FLAG_MIGRATABLE);
        }
    }
    if ((pull->type & MU_ORDER_PROMOTED_IMPLIES_FIRST) && then->resource &&
        then->resource->role == MU_ROLE_PROMOTED &&
        (pull->filter & MU_FLAG_OPTIONAL) &&
        !mu_action_has(then, MU_FLAG_OPTIONAL)) {
        mu_action_require(first);
        mu_explain_blame_ordering(sched, first, then, pull->source, true);
        if (mu_action_has(first, MU_FLAG_MIGRATABLE) &&
            !mu_action_has(then, MU_FLAG_MIGRATABLE)) {
            mu_action_clear(first, MU_FLAG_MIGRATABLE);
        }
    }
    if ((pull->type & MU_ORDER_UNMIGRATABLE_BLOCKS) &&
        (pull->filter & MU_FLAG_OPTIONAL)) {
        if (!mu_action_has(then, MU_FLAG_MIGRATABLE | MU_FLAG_RUNNABLE)) {
            mu_action_clear(first, MU_FLAG_RUNNABLE);
        }
        if (!mu_action_has(then, MU_FLAG_OPTIONAL)) {
            mu_action_require(first);
        }
    }
}

/* A required start needs the stop; a start that cannot be is a stop, too. */
static void
restart_pull(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_action *first = pull->first;
    struct mu_sched_action *then = pull->then;
    bool is_required = (pull->filter & MU_FLAG_OPTIONAL) &&
                       !mu_action_has(then, MU_FLAG_OPTIONAL);
    bool is_lost = (pull->filter & MU_FLAG_RUNNABLE) &&
                   !mu_action_has(then, MU_FLAG_RUNNABLE) &&
                   then->resource->is_managed &&
                   first->resource == then->resource;

    if (!is_required && !is_lost) {
        return;
    }
    if (mu_action_has(first, MU_FLAG_RUNNABLE) ||
        !mu_action_has(then, MU_FLAG_OPTIONAL)) {
        if (mu_action_has(first, MU_FLAG_OPTIONAL)) {
            mu_action_require(first);
            mu_explain_blame_ordering(sched, first, then, pull->source, true);
        }
    }
    if (!mu_action_has(then, MU_FLAG_MIGRATABLE)) {
        mu_action_clear(first, MU_FLAG_MIGRATABLE);
    }
}

/* What cannot be stopped is not started anew. */
static void
restart_block(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_action *first = pull->first;
    struct mu_sched_action *then = pull->then;

    if (!mu_action_has(then, MU_FLAG_OPTIONAL) &&
        !mu_action_has(first, MU_FLAG_OPTIONAL) &&
        !mu_action_has(first, MU_FLAG_RUNNABLE)) {
        mu_action_clear(then, MU_FLAG_RUNNABLE);
        mu_explain_record_blocker(sched, then, first, pull->source, false);
    }
}

/* What one ordering means for the two actions that it joins: one may have to
 * happen since the other must, or cannot since the other cannot. Changes the
 * flags of both. */
static void
pull_apply(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_action *first = pull->first;
    struct mu_sched_action *then = pull->then;

    if (pull->type & MU_ORDER_ASYMMETRICAL) {
        one_way_pull(sched, pull);
    }
    first_pull(sched, pull);
    if ((pull->type & MU_ORDER_FIRST_IMPLIES_THEN) &&
        (pull->filter & MU_FLAG_OPTIONAL) &&
        !(pull->flags & MU_FLAG_OPTIONAL) &&
        !mu_action_has(first, MU_FLAG_MIGRATABLE)) {
        if (mu_action_has(then, MU_FLAG_OPTIONAL)) {
            mu_action_require(then);
            mu_explain_blame_ordering(sched, then, first, pull->source, false);
        } else if (ends_migration(sched, first, then)) {
            mu_action_clear(then, MU_FLAG_MIGRATABLE);
        }
    }
    if ((pull->type & MU_ORDER_UNRUNNABLE_BLOCKS) &&
        (pull->filter & MU_FLAG_RUNNABLE) &&
        mu_action_has(then, MU_FLAG_RUNNABLE) &&
        !(pull->flags & MU_FLAG_RUNNABLE)) {
        mu_action_clear(then, MU_FLAG_RUNNABLE | MU_FLAG_MIGRATABLE);
        mu_explain_record_blocker(sched, then, first, pull->source, false);
    }
    if (pull->type & MU_ORDER_RESTART) {
        if (!sched->is_blocking_only) {
            restart_pull(sched, pull);
        }
        restart_block(sched, pull);
    }
}

/* An asymmetrical ordering spares a member or an instance only while its action is optional.
 * The edge ends at the group or clone, so that is updated again when the action is required. */
static void
queue_add_blocked_parents(struct mu_sched *sched, const struct mu_sched_action *action,
                          uint32_t old_flags)
{
    if (!action->resource || !(old_flags & ~action->flags & MU_FLAG_OPTIONAL)) {
        return;
    }
    for (const struct mu_sched_resource *parent = action->resource->parent; parent;
         parent = parent->parent) {
        struct mu_sched_action *whole = mu_action_find(parent, action->key, MU_STATE_NONE);

        for (const struct mu_edge *edge = whole ? whole->before : NULL; edge;
             edge = edge->next_before) {
            if ((edge->flags & MU_ORDER_ASYMMETRICAL) &&
                !mu_action_has(edge->first, MU_FLAG_RUNNABLE)) {
                queue_add(sched, whole);
            }
        }
    }
}

static uint32_t
pull_primitive(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_action *first = pull->first;
    struct mu_sched_action *then = pull->then;
    const uint32_t told = ~(uint32_t)MU_FLAG_QUEUED;
    uint32_t first_flags = first->flags & told;
    uint32_t then_flags = then->flags & told;
    uint32_t changed = 0;

    pull_apply(sched, pull);
    if (then_flags != (then->flags & told)) {
        changed |= CHANGED_THEN;
        if (then->resource && then->resource->parent) {
            queue_add(sched, then);
            queue_add_after(sched, then);
        }
    }
    if (first_flags != (first->flags & told)) {
        changed |= CHANGED_FIRST;
        queue_add(sched, first);
        queue_add_after(sched, first);
    }
    queue_add_blocked_parents(sched, first, first_flags);
    queue_add_blocked_parents(sched, then, then_flags);
    return changed;
}

static uint32_t
pull_clone(struct mu_sched *sched, const struct mu_pull *pull)
{
    struct mu_sched_resource *clone = pull->then->resource;
    /* Pacemaker skips a stop that another ordering has blocked first, so their order matters. */
    const bool reaches_blocked = pull->type == MU_ORDER_ASYMMETRICAL &&
                                 pull->then->verb == MU_VERB_STOP && !(sched->flags & MU_SCHED_BARE);
    uint32_t changed;

    if (!clone) {
        return 0;
    }
    if (may_interleave(pull)) {
        return pull_interleaved(sched, pull);
    }
    if (!may_change(pull)) {
        return 0;
    }
    changed = pull_primitive(sched, pull);
    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_pull inner = *pull;

        inner.then = mu_action_find(clone->children[i],
                                    mu_key(pull->then->verb), pull->node);
        if (inner.then &&
            (reaches_blocked || (flags_of_parts(sched, inner.then, pull->node) & MU_FLAG_RUNNABLE))) {
            changed |= pull_resource(sched, clone->children[i], &inner);
        }
    }
    return changed;
}

/* What acts on a group or clone acts on what is inside it as well. Three
 * levels deep. */
static uint32_t
pull_resource(struct mu_sched *sched, struct mu_sched_resource *resource,
              const struct mu_pull *pull)
{
    uint32_t changed;

    if (mu_state_has_instances(resource)) {
        return pull_clone(sched, pull);
    }
    if (!may_change(pull)) {
        return 0;
    }
    changed = pull_primitive(sched, pull);
    if (resource->kind != MU_RESOURCE_GROUP ||
        mu_action_member_verb(pull->then->verb) != pull->then->verb) {
        return changed; /* Only the whole has a "running". */
    }
    for (uint32_t i = 0; i < resource->children_count; i++) {
        struct mu_pull inner = *pull;

        inner.then = mu_action_find(resource->children[i],
                                    mu_key(pull->then->verb), pull->node);
        if (inner.then && inner.then != pull->then) {
            changed |= pull_resource(sched, resource->children[i], &inner);
        }
    }
    return changed;
}

static uint32_t
pull_with(struct mu_sched *sched, struct mu_sched_resource *resource,
          const struct mu_pull *base, uint32_t flags,
          const uint32_t filter_and_type[2])
{
    struct mu_pull pull = *base;

    pull.flags = flags;
    pull.filter = filter_and_type[0];
    pull.type = filter_and_type[1];
    return pull_resource(sched, resource, &pull);
}

static uint32_t
restart_carry(struct mu_sched *sched, const struct mu_edge *edge,
              const struct mu_pull *base)
{
    struct mu_sched_resource *resource = base->then->resource;

    return (edge->flags & MU_ORDER_RESTART) && resource
               ? pull_with(sched, resource, base, base->flags,
                           (uint32_t[2]){MU_FLAG_OPTIONAL | MU_FLAG_RUNNABLE,
                                         MU_ORDER_RESTART})
               : 0;
}

static uint32_t
unrunnable_carry(struct mu_sched *sched, const struct mu_edge *edge,
                 const struct mu_pull *base)
{
    struct mu_sched_action *then = base->then;

    if (!(edge->flags & MU_ORDER_UNRUNNABLE_BLOCKS)) {
        return 0;
    }
    if (then->resource) {
        return pull_with(
            sched, then->resource, base, base->flags,
            (uint32_t[2]){MU_FLAG_RUNNABLE, MU_ORDER_UNRUNNABLE_BLOCKS});
    }
    if (!(base->flags & MU_FLAG_RUNNABLE) &&
        mu_action_has(then, MU_FLAG_RUNNABLE)) {
        mu_action_clear(then, MU_FLAG_RUNNABLE);
        return CHANGED_THEN;
    }
    return 0;
}

static uint32_t
edge_apply_more(struct mu_sched *sched, struct mu_edge *edge,
                const struct mu_pull *base)
{
    struct mu_sched_action *then = base->then;
    struct mu_sched_resource *resource = then->resource;
    uint32_t type = edge->flags;
    uint32_t changed = 0;

    if ((type & MU_ORDER_PROMOTED_IMPLIES_FIRST) && resource) {
        changed |= pull_with(
            sched, resource, base, base->flags & MU_FLAG_OPTIONAL,
            (uint32_t[2]){MU_FLAG_OPTIONAL, MU_ORDER_PROMOTED_IMPLIES_FIRST});
    }
    if (type & MU_ORDER_MIN_RUNNABLE) {
        if (resource) {
            changed |= pull_with(
                sched, resource, base, base->flags,
                (uint32_t[2]){MU_FLAG_RUNNABLE, MU_ORDER_MIN_RUNNABLE});
        } else if (base->flags & MU_FLAG_RUNNABLE) {
            then->runnable_before++;
            if (then->runnable_before >= then->required_before &&
                !mu_action_has(then, MU_FLAG_RUNNABLE)) {
                mu_action_set(then, MU_FLAG_RUNNABLE);
                changed |= CHANGED_THEN;
            }
        }
    }
    changed |= unrunnable_carry(sched, edge, base);
    if ((type & MU_ORDER_UNMIGRATABLE_BLOCKS) && resource) {
        changed |= pull_with(
            sched, resource, base, base->flags,
            (uint32_t[2]){MU_FLAG_OPTIONAL, MU_ORDER_UNMIGRATABLE_BLOCKS});
    }
    if ((type & MU_ORDER_FIRST_ELSE_THEN) &&
        !(base->flags & MU_FLAG_RUNNABLE) &&
        mu_action_has(then, MU_FLAG_PSEUDO)) {
        mu_action_clear(then, MU_FLAG_PSEUDO | MU_FLAG_MIGRATABLE);
        changed |= CHANGED_THEN;
    }
    if ((type & MU_ORDER_ORDERED) && resource) {
        changed |= pull_with(sched, resource, base, base->flags,
                             (uint32_t[2]){MU_FLAG_RUNNABLE, MU_ORDER_ORDERED});
    }
    if ((type & MU_ORDER_ASYMMETRICAL) && resource) {
        changed |=
            pull_with(sched, resource, base, base->flags,
                      (uint32_t[2]){MU_FLAG_RUNNABLE, MU_ORDER_ASYMMETRICAL});
    }
    return changed;
}

static uint32_t
edge_apply(struct mu_sched *sched, struct mu_edge *edge,
           const struct mu_pull *base, uint32_t then_flags)
{
    struct mu_sched_action *first = base->first;
    struct mu_sched_action *then = base->then;
    struct mu_pull work = *base;
    uint32_t changed = 0;
    uint32_t type = edge->flags;

    if (sched->is_blocking_only) {
        return restart_carry(sched, edge, base) |
               unrunnable_carry(sched, edge, base);
    }
    if (type & MU_ORDER_FIRST_IMPLIES_SAME_NODE_THEN) {
        type &= ~(uint32_t)MU_ORDER_FIRST_IMPLIES_SAME_NODE_THEN;
        type |= MU_ORDER_FIRST_IMPLIES_THEN;
        work.node = first->node;
    }
    if (type & MU_ORDER_FIRST_IMPLIES_THEN) {
        if (then->resource) {
            changed |= pull_with(
                sched, then->resource, &work, base->flags & MU_FLAG_OPTIONAL,
                (uint32_t[2]){MU_FLAG_OPTIONAL, MU_ORDER_FIRST_IMPLIES_THEN});
        } else if (!(base->flags & MU_FLAG_OPTIONAL) &&
                   mu_action_has(then, MU_FLAG_OPTIONAL)) {
            mu_action_require(then);
            changed |= CHANGED_THEN;
        }
    }
    changed |= restart_carry(sched, edge, &work);
    if (type & MU_ORDER_THEN_IMPLIES_FIRST) {
        if (first->resource) {
            changed |= pull_with(
                sched, first->resource, &work, base->flags,
                (uint32_t[2]){MU_FLAG_OPTIONAL, MU_ORDER_THEN_IMPLIES_FIRST});
        } else if (!(base->flags & MU_FLAG_OPTIONAL) &&
                   mu_action_has(first, MU_FLAG_RUNNABLE)) {
            mu_action_clear(first, MU_FLAG_RUNNABLE);
            changed |= CHANGED_FIRST;
        }
    }
    changed |= edge_apply_more(sched, edge, &work);
    if (mu_action_has(first, MU_FLAG_RUNNABLE) &&
        (edge->flags & MU_ORDER_FIRST_GRAPHS_THEN) &&
        !(base->flags & MU_FLAG_OPTIONAL)) {
        then->flags |= MU_FLAG_ALWAYS;
    }
    if ((edge->flags & MU_ORDER_THEN_GRAPHS_FIRST) &&
        !(then_flags & MU_FLAG_OPTIONAL)) {
        first->flags |= MU_FLAG_ALWAYS;
    }
    /* What must be stopped and may not be touched is in the way. */
    if ((type & (MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_THEN_IMPLIES_FIRST |
                 MU_ORDER_RESTART)) &&
        first->resource && first->verb == MU_VERB_STOP &&
        !first->resource->is_managed && first->resource->is_blocked &&
        !mu_action_has(first, MU_FLAG_RUNNABLE) &&
        mu_action_has(then, MU_FLAG_RUNNABLE)) {
        mu_action_clear(then, MU_FLAG_RUNNABLE);
        mu_explain_record_blocker(sched, then, first, edge->source, false);
        changed |= CHANGED_THEN;
    }
    return changed;
}

static uint32_t
edge_update(struct mu_sched *sched, struct mu_edge *edge,
            struct mu_sched_action *then)
{
    struct mu_sched_action *first = edge->first;
    const uint32_t nodes[2] = {where_of(first), where_of(then)};
    struct mu_pull base;
    uint32_t then_flags;

    if ((edge->flags & MU_ORDER_SAME_NODE) && nodes[0] != MU_STATE_NONE &&
        nodes[1] != MU_STATE_NONE && nodes[0] != nodes[1] && !first->nodes) {
        edge->flags = 0;
        return 0;
    }
    if (edge->source && first->resource && then->node != MU_STATE_NONE &&
        first->resource->guest_node == then->node) {
        edge->flags = 0; /* How a container and what is in it are ordered is not up to the user. */
        return 0;
    }
    if ((edge->flags & MU_ORDER_UNLESS_STOPPING) && !mu_action_has(first, MU_FLAG_RUNNABLE) &&
        first->resource->running_on.count > 0) {
        edge->flags = 0;
        return 0;
    }
    if (first->resource && (edge->flags & MU_ORDER_THEN_CANCELS_FIRST) &&
        !mu_action_has(then, MU_FLAG_OPTIONAL) && !sched->is_blocking_only) {
        mu_action_set(first, MU_FLAG_OPTIONAL);
        if (first->verb == MU_VERB_RELOAD) {
            first->resource->is_reload = false;
        }
    }
    if (first->resource && then->resource &&
        first->resource != then->resource &&
        !mu_order_is_inside(then->resource, first->resource)) {
        first = first_expand(sched, first);
    }
    if (first != edge->first) {
        /* What waits for a group or clone waits until all of it is done. */
        uint32_t flags = edge->flags;

        edge->flags = 0;
        return mu_order_edge_of(sched,
                                (struct mu_sched_action *[2]){first, then},
                                flags, edge->source)
                   ? CHANGED_FIRST | CHANGED_THEN
                   : 0;
    }
    then_flags = flags_for_ordering(sched, then, nodes[0]);
    base = (struct mu_pull){
        .first = first,
        .then = then,
        .node = then->node,
        .flags = flags_for_ordering(sched, first, nodes[1]),
        .source = edge->source,
    };
    return edge_apply(sched, edge, &base, then_flags);
}

static void
action_update(struct mu_sched *sched, struct mu_sched_action *then)
{
    uint32_t changed = 0;
    uint32_t last_flags = then->flags & ~(uint32_t)MU_FLAG_QUEUED;

    if (then->in_flight) {
        return; /* It was begun: nothing that comes before counts. */
    }
    if (sched->is_blocking_only && !comes_up(then)) {
        return;
    }
    if (mu_action_has(then, MU_FLAG_ANY_RUNNABLE)) {
        then->runnable_before = 0;
        if (then->required_before == 0) {
            then->required_before = 1;
        }
        mu_action_clear(then, MU_FLAG_RUNNABLE);
    }
    for (struct mu_edge *edge = then->before; edge; edge = edge->next_before) {
        uint32_t edge_changed;

        if (edge->flags == 0 || (sched->is_blocking_only && !may_block(edge))) {
            continue;
        }
        edge_changed = edge_update(sched, edge, then);
        if (edge_changed & CHANGED_FIRST) {
            queue_add(sched, edge->first);
            queue_add_after(sched, edge->first);
        }
        changed |= edge_changed & CHANGED_THEN;
    }
    if (mu_action_has(then, MU_FLAG_ANY_RUNNABLE)) {
        changed = last_flags == (then->flags & ~(uint32_t)MU_FLAG_QUEUED)
                      ? 0
                      : CHANGED_THEN;
    }
    if (changed) {
        if ((last_flags & MU_FLAG_RUNNABLE) &&
            !mu_action_has(then, MU_FLAG_RUNNABLE)) {
            colocate_block_dependents(sched, then);
        }
        queue_add_after(sched, then);
        queue_add(sched, then);
    }
}

static void
queue_drain(struct mu_sched *sched)
{
    size_t steps_max = STEPS_PER_ACTION_MAX * (sched->actions.count + 1);

    while (sched->queue.count > 0) {
        struct mu_sched_action *action =
            sched->queue.items[--sched->queue.count];

        action->flags &= ~(uint32_t)MU_FLAG_QUEUED;
        if (sched->steps > steps_max) {
            continue; /* It goes round in circles: the flags stay as is. */
        }
        if (++sched->steps > steps_max) {
            mu_explain_warn(sched, "order constraints contradict each other; "
                                   "some of them are ignored");
        }
        action_update(sched, action);
    }
}

static void
everything_update(struct mu_sched *sched)
{
    for (size_t i = sched->actions.count; i > 0; i--) {
        queue_add(sched, sched->actions.items[i - 1]);
        queue_drain(sched);
    }
}

/* The demotion of what is to be demoted and cannot, or null. What is on a node
 * that is not trusted counts for those that ask for fencing only. */
static struct mu_sched_action *
lost_find(const struct mu_sched *sched, struct mu_sched_resource *resource)
{
    enum mu_requires requires = resource->traits->requires;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        struct mu_sched_action *lost = lost_find(sched, resource->children[i]);

        if (lost) {
            return lost;
        }
    }
    for (struct mu_sched_action *demote =
             mu_action_find(resource, mu_key(MU_VERB_DEMOTE), MU_STATE_NONE);
         resource->role == MU_ROLE_PROMOTED &&
         resource->next_role < MU_ROLE_PROMOTED && demote;
         demote = mu_action_find_next(demote)) {
        bool is_trusted = demote->node != MU_STATE_NONE &&
                          mu_state_is_well(&sched->nodes[demote->node]) &&
                          !sched->nodes[demote->node].is_pending;

        if (demote->node != MU_STATE_NONE && !mu_action_will_run(demote) &&
            !mu_action_will_run(
                mu_action_find(resource, mu_key(MU_VERB_STOP), demote->node)) &&
            (is_trusted || requires == MU_REQUIRES_FENCING ||
             requires == MU_REQUIRES_UNFENCING)) {
            return demote;
        }
    }
    return NULL;
}

/* A promotion of an instance, or of a part of it, that can be taken back. */
static struct mu_sched_action *
promote_find(struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        struct mu_sched_action *found = promote_find(resource->children[i]);

        if (found) {
            return found;
        }
    }
    MU_ACTION_FOREACH (promote, resource, mu_key(MU_VERB_PROMOTE), MU_STATE_NONE) {
        if (mu_action_will_run(promote) && !promote->in_flight && resource->is_managed) {
            return promote;
        }
    }
    return NULL;
}

static void
promotes_block(struct mu_sched *sched, struct mu_sched_resource *resource,
               const struct mu_sched_action *blocker)
{
    struct mu_sched_action *promote;

    for (uint32_t i = 0; i < resource->children_count; i++) {
        promotes_block(sched, resource->children[i], blocker);
    }
    for (promote =
             mu_action_find(resource, mu_key(MU_VERB_PROMOTE), MU_STATE_NONE);
         promote; promote = mu_action_find_next(promote)) {
        if (mu_action_will_run(promote) && !promote->in_flight) {
            mu_action_clear(promote, MU_FLAG_RUNNABLE);
            mu_explain_record_blocker(sched, promote, blocker, NULL, false);
            colocate_block_dependents(sched, promote);
            propagate_from(sched, promote);
        }
    }
}

static bool
clone_look(struct mu_sched *sched, struct mu_sched_resource *clone)
{
    struct mu_sched_action *lost = NULL;
    struct mu_sched_resource *worst = NULL;
    int32_t count = 0;

    for (uint32_t i = 0; i < clone->children_count; i++) {
        struct mu_sched_resource *instance = clone->children[i];
        struct mu_sched_action *demote = lost_find(sched, instance);

        if (demote) {
            lost = demote;
            count++;
        } else if (promote_find(instance)) {
            count++;
            if (!worst || instance->promotion < worst->promotion ||
                (instance->promotion == worst->promotion &&
                 instance->number > worst->number)) {
                worst = instance;
            }
        } else if (mu_order_state_of(instance, false) == MU_ROLE_PROMOTED &&
                   mu_order_state_of(instance, true) == MU_ROLE_PROMOTED) {
            count++;
        }
    }
    if (!lost || !worst || count <= clone->traits->promoted_max) {
        return false;
    }
    promotes_block(sched, worst, lost);
    return true;
}

/* Takes back the promotions that are too many, the worst first; returns whether
 * there are any.
 *
 * Instances are chosen to be promoted in the belief that all others can be
 * demoted. Where one of these turns out to be out of reach, as the orderings
 * will have it or since its node is not ready, it may stay promoted: then so
 * many fewer may be promoted. Afterwards no more can be than may be. */
static bool
promotions_withhold(struct mu_sched *sched)
{
    bool is_changed = false;

    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *clone = sched->top.items[i];

        if (mu_state_is_clone(clone) && clone->traits->is_promotable &&
            clone_look(sched, clone)) {
            is_changed = true;
        }
    }
    return is_changed;
}

/* Returns whether it has blocked an action, given that the queue was empty. An instance without a
 * node is blocked from the start, and would be named as a cause that misleads. */
static bool
placed_dependents_block(struct mu_sched *sched)
{
    for (size_t i = sched->actions.count; i > 0; i--) {
        if (sched->actions.items[i - 1]->node != MU_STATE_NONE) {
            colocate_block_dependents(sched, sched->actions.items[i - 1]);
        }
    }
    return sched->queue.count > 0;
}

void
mu_propagate_run(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->orderings.count; i++) {
        if (sched->orderings.items[i].id) {
            first_make(sched, &sched->orderings.items[i]);
        }
    }
    for (size_t i = 0; i < sched->orderings.count; i++) {
        first_make(sched, &sched->orderings.items[i]);
        ordering_expand(sched, &sched->orderings.items[i]);
    }
    for (size_t i = sched->actions.count; i > 0; i--) {
        colocate_block_dependents(sched, sched->actions.items[i - 1]);
    }
    mu_probe_order(sched);
    /* What cannot come up is known first: nothing is to be done for it. */
    sched->is_blocking_only = true;
    everything_update(sched);
    /* A clone's start can be blocked before those of its instances, which notify no dependent. */
    while (!(sched->flags & MU_SCHED_BARE) && placed_dependents_block(sched)) {
        queue_drain(sched);
    }
    sched->is_blocking_only = false;
    everything_update(sched);
    /* A restored promotion can restart what is in flight, and a kept flight can imply a demotion. */
    while ((!(sched->flags & MU_SCHED_BARE) && mu_repair_restore_promotions(sched)) ||
           mu_flight_act_on_kept(sched)) {
        everything_update(sched);
    }
    if (!(sched->flags & MU_SCHED_BARE) && mu_repair_restore_reloads(sched)) {
        everything_update(sched);
    }
    while (promotions_withhold(sched)) {
        queue_drain(sched);
    }
    if (!(sched->flags & MU_SCHED_BARE)) {
        mu_repair_drop_repeated_promotions(sched);
    }
    mu_repair_order_promotions(sched);
}
