/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/migrate.h"

#include <string.h>

#include "base/array.h"
#include "sched/action.h"
#include "sched/explain.h"
#include "sched/order.h"
#include "sched/recurring.h"

void
mu_migrate_abort_dangling(struct mu_sched *sched,
                          struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; resource->dangling && i < sched->nodes_count; i++) {
        struct mu_sched_action *stop;

        if (!mu_state_has_node(resource->dangling, i)) {
            continue;
        }
        stop = mu_action_of(sched, resource, MU_VERB_STOP, i, true);
        stop->flags |= MU_FLAG_DANGLING;
        mu_explain_set_cause(sched, stop, "it has migrated to another node");
        if (sched->options->remove_after_stop) {
            mu_recurring_delete_history(sched, resource, i, true);
        }
    }
}

static bool
is_present_on(const struct mu_sched_resource *resource, uint32_t node)
{
    return mu_state_runs_on(resource, node) ||
           mu_action_find(resource, mu_key(MU_VERB_STOP), node) ||
           (resource->dangling && mu_state_has_node(resource->dangling, node));
}

/* The agent cannot tell anonymous instances apart, and a live migration reverses the order of stop
 * and start. Its stop would hit an instance that has started on the source, and the stop of an
 * instance on the target would hit the one that has arrived. */
static bool
meets_other_instance(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                     uint32_t source)
{
    return !(sched->flags & MU_SCHED_BARE) && !resource->is_unique &&
           MU_ANY(other, sched->resources.items, sched->resources.count,
                  *other != resource && (*other)->config == resource->config &&
                      ((*other)->assigned == source || is_present_on(*other, resource->assigned)));
}

bool
mu_migrate_is_possible(const struct mu_sched *sched,
                       const struct mu_sched_resource *resource,
                       uint32_t current)
{
    return resource->traits->allows_migrate && !resource->may_not_migrate &&
           resource->is_managed && !resource->is_failed &&
           !resource->is_start_pending && !sched->nodes[current].is_unclean &&
           !sched->nodes[resource->assigned].is_unclean &&
           !meets_other_instance(sched, resource, current);
}

void
mu_migrate_act(struct mu_sched *sched, struct mu_sched_resource *resource,
               uint32_t current)
{
    bool is_going_on = resource->migrate_target != MU_STATE_NONE;
    struct mu_sched_action *start =
        mu_action_of(sched, resource, MU_VERB_START, resource->assigned, false);
    struct mu_sched_action *stop =
        mu_action_of(sched, resource, MU_VERB_STOP, current, false);
    struct mu_sched_action *from = mu_action_of(
        sched, resource, MU_VERB_MIGRATE_FROM, resource->assigned, false);

    start->flags |= MU_FLAG_MIGRATABLE | MU_FLAG_PSEUDO;
    stop->flags |= MU_FLAG_MIGRATABLE;
    from->flags |= MU_FLAG_MIGRATABLE;
    from->migrate_source = current;
    from->migrate_target = resource->assigned;
    if (is_going_on) {
        mu_explain_set_cause(sched, from,
                         "its live migration to this node is in "
                         "progress");
        /* What has arrived there by now is stopped only if it has to be started
         * after all. */
        mu_action_of(sched, resource, MU_VERB_STOP, resource->assigned, false)
            ->flags |= MU_FLAG_MIGRATABLE | MU_FLAG_PSEUDO;
        mu_order_ends(sched, mu_order_end(resource, MU_VERB_MIGRATE_FROM),
                      mu_order_end(resource, MU_VERB_STOP),
                      MU_ORDER_FIRST_ELSE_THEN);
        mu_order_ends(sched, mu_order_end(resource, MU_VERB_MONITOR),
                      mu_order_end(resource, MU_VERB_MIGRATE_FROM),
                      MU_ORDER_ORDERED);
    } else {
        struct mu_sched_action *to =
            mu_action_of(sched, resource, MU_VERB_MIGRATE_TO, current, false);

        to->flags |= MU_FLAG_MIGRATABLE;
        to->migrate_source = current;
        to->migrate_target = resource->assigned;
        mu_explain_blame_placement(sched, to);
        mu_explain_blame_ordering(sched, from, to, NULL, false);
        mu_order_ends(sched, mu_order_end(resource, MU_VERB_MONITOR),
                      mu_order_end(resource, MU_VERB_MIGRATE_TO),
                      MU_ORDER_ORDERED);
        mu_order_ends(sched, mu_order_end(resource, MU_VERB_MIGRATE_TO),
                      mu_order_end(resource, MU_VERB_MIGRATE_FROM),
                      MU_ORDER_ORDERED | MU_ORDER_UNMIGRATABLE_BLOCKS);
    }
    mu_order_ends(sched, mu_order_end(resource, MU_VERB_MIGRATE_FROM),
                  mu_order_end(resource, MU_VERB_STOP),
                  MU_ORDER_ORDERED | MU_ORDER_UNMIGRATABLE_BLOCKS);
    mu_order_ends(sched, mu_order_end(resource, MU_VERB_MIGRATE_FROM),
                  mu_order_end(resource, MU_VERB_START),
                  MU_ORDER_ORDERED | MU_ORDER_UNMIGRATABLE_BLOCKS |
                      MU_ORDER_FIRST_ELSE_THEN);
}

static void
ordering_extend(struct mu_sched *sched, const struct mu_ordering *ordering)
{
    struct mu_sched_resource *first = ordering->first_resource;
    struct mu_sched_resource *then = ordering->then_resource;
    bool may_first = first->traits->allows_migrate;
    bool may_then = then->traits->allows_migrate;
    enum mu_verb first_verb = ordering->first
                                  ? ordering->first->verb
                                  : mu_key_verb(ordering->first_key);
    enum mu_verb then_verb =
        ordering->then ? ordering->then->verb : mu_key_verb(ordering->then_key);
    uint32_t flags = MU_ORDER_ORDERED;

    if (first_verb == MU_VERB_START && then_verb == MU_VERB_START) {
        if (may_first && may_then) {
            mu_order_ends(sched, mu_order_end(first, MU_VERB_MIGRATE_FROM),
                          mu_order_end(then, MU_VERB_MIGRATE_TO), flags);
        }
        if (may_then) {
            mu_order_ends(sched, mu_order_end(first, MU_VERB_START),
                          mu_order_end(then, MU_VERB_MIGRATE_TO),
                          flags | (may_first ? MU_ORDER_IF_UNMIGRATABLE : 0));
        }
    } else if (may_then && first_verb == MU_VERB_STOP &&
               then_verb == MU_VERB_STOP) {
        flags |= may_first ? MU_ORDER_IF_UNMIGRATABLE : 0;
        mu_order_ends(sched, mu_order_end(first, MU_VERB_STOP),
                      mu_order_end(then, MU_VERB_MIGRATE_TO), flags);
        if (then->migrate_target != MU_STATE_NONE) {
            mu_order_ends(sched, mu_order_end(first, MU_VERB_STOP),
                          mu_order_end(then, MU_VERB_MIGRATE_FROM), flags);
        }
    } else if (may_then && first_verb == MU_VERB_PROMOTE &&
               then_verb == MU_VERB_START) {
        mu_order_ends(sched, mu_order_end(first, MU_VERB_PROMOTE),
                      mu_order_end(then, MU_VERB_MIGRATE_TO), flags);
    } else if (may_then && first_verb == MU_VERB_DEMOTE &&
               then_verb == MU_VERB_STOP) {
        mu_order_ends(sched, mu_order_end(first, MU_VERB_DEMOTE),
                      mu_order_end(then, MU_VERB_MIGRATE_TO), flags);
        if (then->migrate_target != MU_STATE_NONE) {
            mu_order_ends(sched, mu_order_end(first, MU_VERB_DEMOTE),
                          mu_order_end(then, MU_VERB_MIGRATE_FROM), flags);
        }
    }
}

void
mu_migrate_order(struct mu_sched *sched)
{
    size_t count = sched->orderings.count;

    for (size_t i = 0; i < count; i++) {
        struct mu_ordering ordering = sched->orderings.items[i];

        if (ordering.first_resource && ordering.then_resource &&
            ordering.first_resource != ordering.then_resource &&
            (ordering.first_resource->traits->allows_migrate ||
             ordering.then_resource->traits->allows_migrate) &&
            !mu_order_is_inside(ordering.first_resource,
                                ordering.then_resource) &&
            !mu_order_is_inside(ordering.then_resource,
                                ordering.first_resource)) {
            ordering_extend(sched, &ordering);
        }
    }
}
