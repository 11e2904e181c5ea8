/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/repair.h"

#include "base/array.h"
#include "sched/action.h"
#include "sched/explain.h"
#include "sched/order.h"

static bool
is_planned(const struct mu_sched_action *action, enum mu_verb verb)
{
    return action->verb == verb && action->resource &&
           action->resource->kind == MU_RESOURCE_PRIMITIVE && mu_action_will_run(action);
}

static bool
is_role_change(const struct mu_sched_action *action)
{
    return is_planned(action, MU_VERB_START) || is_planned(action, MU_VERB_DEMOTE) ||
           is_planned(action, MU_VERB_STOP) ||
           (is_planned(action, MU_VERB_PROMOTE) &&
            (action->in_flight || action->resource->role != MU_ROLE_PROMOTED ||
             action->resource->is_failed));
}

bool
mu_repair_restore_promotions(struct mu_sched *sched)
{
    bool is_changed = false;

    for (size_t i = 0; i < sched->actions.count; i++) {
        const struct mu_sched_action *down = sched->actions.items[i];
        /* The stop does not wait for a demotion that another ordering blocks. */
        const bool ends_role =
            is_planned(down, MU_VERB_DEMOTE) ||
            (is_planned(down, MU_VERB_STOP) && down->node == down->resource->assigned);
        struct mu_sched_action *promote =
            ends_role && down->resource->next_role == MU_ROLE_PROMOTED
                ? mu_action_find(down->resource, mu_key(MU_VERB_PROMOTE), down->resource->assigned)
                : NULL;

        if (promote && mu_action_has(promote, MU_FLAG_OPTIONAL)) {
            mu_action_require(promote);
            mu_explain_set_cause(sched, promote, "it was promoted before, and keeps that role");
            is_changed = true;
        }
    }
    return is_changed;
}

static bool
is_cancelled_in_vain(const struct mu_sched_action *reload)
{
    bool is_cancelled = false;

    for (const struct mu_edge *edge = reload->after; edge; edge = edge->next_after) {
        if ((edge->flags & MU_ORDER_THEN_CANCELS_FIRST) &&
            !mu_action_has(edge->then, MU_FLAG_OPTIONAL)) {
            if (mu_action_has(edge->then, MU_FLAG_RUNNABLE)) {
                return false;
            }
            is_cancelled = true;
        }
    }
    return is_cancelled;
}

bool
mu_repair_restore_reloads(struct mu_sched *sched)
{
    bool is_changed = false;

    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *reload = sched->actions.items[i];

        if (reload->verb != MU_VERB_RELOAD || !is_cancelled_in_vain(reload)) {
            continue;
        }
        for (struct mu_edge *edge = reload->after; edge; edge = edge->next_after) {
            edge->flags &= ~(uint32_t)MU_ORDER_THEN_CANCELS_FIRST;
        }
        mu_action_require(reload);
        reload->resource->is_reload = is_changed = true;
    }
    return is_changed;
}

void
mu_repair_drop_repeated_promotions(struct mu_sched *sched)
{
    if (MU_ANY(one, sched->actions.items, sched->actions.count, is_role_change(*one))) {
        return;
    }
    for (size_t i = 0; i < sched->actions.count; i++) {
        if (is_planned(sched->actions.items[i], MU_VERB_PROMOTE)) {
            sched->actions.items[i]->flags |= MU_FLAG_OPTIONAL;
        }
    }
}

/* Orders 'promote' after the actions that end the promoted role of 'resource' or its children. */
static void /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
demotions_await(struct mu_sched *sched, const struct mu_sched_resource *resource,
                struct mu_sched_action *promote)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        demotions_await(sched, resource->children[i], promote);
    }
    for (struct mu_sched_action *down = resource->actions; down; down = down->next) {
        if (resource->role == MU_ROLE_PROMOTED &&
            (is_planned(down, MU_VERB_DEMOTE) || is_planned(down, MU_VERB_STOP))) {
            (void)mu_order_edge(sched, down, promote, MU_ORDER_ORDERED);
        }
    }
}

void
mu_repair_order_promotions(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *promote = sched->actions.items[i];
        const struct mu_sched_resource *clone =
            is_planned(promote, MU_VERB_PROMOTE) && !promote->in_flight ? promote->resource : NULL;

        while (clone && clone->kind != MU_RESOURCE_CLONE) {
            clone = clone->parent;
        }
        if (clone &&
            !mu_action_will_run(mu_action_find(clone, mu_key(MU_VERB_PROMOTE), MU_STATE_NONE))) {
            demotions_await(sched, clone, promote);
        }
    }
}
