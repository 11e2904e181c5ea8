/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/assign.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/rule.h"
#include "sched/action.h"
#include "sched/explain.h"
#include "sched/node_state.h"

struct mu_amount *
mu_assign_amount_find(const struct mu_amounts *amounts, const char *name)
{
    return MU_FIND(amount, amounts->items, amounts->count, strcmp(amount->name, name) == 0);
}

/* Books 'resource' onto 'node' (or, with 'is_release', off it again). */
static void
utilization_book(struct mu_sched *sched,
                 const struct mu_sched_resource *resource, uint32_t node,
                 bool is_release)
{
    const struct mu_amounts *needs = &resource->traits->utilization;

    if (!sched->has_utilization) {
        return;
    }
    for (uint32_t i = 0; i < needs->count; i++) {
        struct mu_amount *left = mu_assign_amount_find(
            &sched->nodes[node].utilization, needs->items[i].name);

        if (left) {
            left->value +=
                is_release ? needs->items[i].value : -needs->items[i].value;
        }
    }
}

void
mu_assign_undo(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        mu_assign_undo(sched, resource->children[i]);
    }
    mu_state_note_place(resource);
    resource->is_unassigned = true;
    if (resource->assigned != MU_STATE_NONE &&
        resource->kind == MU_RESOURCE_PRIMITIVE) {
        sched->tiebreaks[resource->assigned].assigned_count--;
        utilization_book(sched, resource, resource->assigned, true);
    }
    resource->assigned = MU_STATE_NONE;
}

/* What has no node is stopped; nothing of it can start. */
static void
nowhere_set(struct mu_sched *sched, struct mu_sched_resource *resource,
            bool stops_if_nowhere)
{
    if (stops_if_nowhere) {
        resource->next_role = MU_ROLE_STOPPED;
    }
    for (struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        if (action->verb == MU_VERB_STOP) {
            mu_action_require(action);
            mu_explain_blame_placement(sched, action);
        } else if (action->verb == MU_VERB_START ||
                   action->verb == MU_VERB_CANCEL || /* The stop does that. */
                   (action->verb == MU_VERB_MONITOR &&
                    mu_key_interval_ms(action->key) != 0 &&
                    action->expected_rc != 7)) {
            mu_action_clear(action, MU_FLAG_RUNNABLE);
        }
    }
}

/* A guest whose connection is placed later may still come up. An instance keeps the node of
 * its replica even if that stops: it cannot run there, but has a role to give up. */
static bool
may_take(const struct mu_sched_node *node)
{
    return mu_node_state_is_available(node) ||
           (node->is_guest && !node->is_standby && !node->is_in_maintenance &&
            (!node->is_shutting_down || node->replica));
}

/* Groups in clones are the deepest: the recursion is three deep. */
bool
mu_assign_node(struct mu_sched *sched, struct mu_sched_resource *resource,
               uint32_t node, bool is_forced, bool stops_if_nowhere)
{
    bool has_changed = false;
    uint32_t before = resource->assigned;

    if (resource->children_count > 0) {
        for (uint32_t i = 0; i < resource->children_count; i++) {
            has_changed = mu_assign_node(sched, resource->children[i], node,
                                         is_forced, stops_if_nowhere) ||
                          has_changed;
        }
        resource->is_unassigned = false;
        return has_changed;
    }
    if (!is_forced && node != MU_STATE_NONE &&
        (resource->scores[node] < 0 || !may_take(&sched->nodes[node]))) {
        if (stops_if_nowhere) {
            resource->next_role = MU_ROLE_STOPPED;
        }
        node = MU_STATE_NONE;
    }
    mu_assign_undo(sched, resource);
    resource->is_unassigned = false;
    resource->assigned = node;
    if (node == MU_STATE_NONE) {
        nowhere_set(sched, resource, stops_if_nowhere);
        return before != MU_STATE_NONE;
    }
    sched->tiebreaks[node].assigned_count++;
    utilization_book(sched, resource, node, false);
    return before != node;
}

int32_t
mu_assign_usable_score(const struct mu_sched *sched, const int32_t *scores,
                       uint32_t node)
{
    return scores[node] != MU_SCORE_ABSENT &&
                   mu_node_state_is_available(&sched->nodes[node])
               ? scores[node]
               : -MU_SCORE_INFINITY;
}

int
mu_assign_room_cmp(const struct mu_sched *sched, uint32_t a, uint32_t b)
{
    const struct mu_amounts *left = &sched->nodes[a].utilization;
    const struct mu_amounts *right = &sched->nodes[b].utilization;
    int result = 0;

    for (uint32_t i = 0; i < left->count; i++) {
        const struct mu_amount *other =
            mu_assign_amount_find(right, left->items[i].name);
        int32_t value = other ? other->value : 0;

        if (left->items[i].value != value) {
            result += left->items[i].value > value ? 1 : -1;
        }
    }
    for (uint32_t i = 0; i < right->count; i++) {
        if (!mu_assign_amount_find(left, right->items[i].name) &&
            right->items[i].value != 0) {
            result += right->items[i].value > 0 ? -1 : 1;
        }
    }
    return result;
}

int
mu_assign_nodes_cmp(const struct mu_sched *sched, const int32_t *scores,
                    uint32_t active, const uint32_t pair[2])
{
    const struct mu_sched_tiebreak *left = &sched->tiebreaks[pair[0]];
    const struct mu_sched_tiebreak *right = &sched->tiebreaks[pair[1]];
    int32_t left_score = mu_assign_usable_score(sched, scores, pair[0]);
    int32_t right_score = mu_assign_usable_score(sched, scores, pair[1]);

    if (left_score != right_score) {
        return left_score > right_score ? -1 : 1;
    }
    if (sched->is_updating && (active == pair[0] || active == pair[1])) {
        return active == pair[0] ? -1 : 1;
    }
    if (sched->nodes[pair[0]].is_updated != sched->nodes[pair[1]].is_updated) {
        return sched->nodes[pair[0]].is_updated ? -1 : 1;
    }
    if (!sched->is_minimal) {
        if (sched->is_balanced) {
            int order = mu_assign_room_cmp(sched, pair[0], pair[1]);

            if (order != 0) {
                return order > 0 ? -1 : 1;
            }
        }
        if (left->assigned_count != right->assigned_count) {
            return left->assigned_count < right->assigned_count ? -1 : 1;
        }
        if (active == pair[0]) {
            return -1;
        }
        if (active == pair[1]) {
            return 1;
        }
    }
    return (left->name_rank > right->name_rank) - (left->name_rank < right->name_rank);
}

uint32_t
mu_assign_sort_nodes(struct mu_sched *sched, const int32_t *scores,
                     uint32_t active, uint32_t *ret_nodes)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        uint32_t at = count;

        if (scores[i] == MU_SCORE_ABSENT) {
            continue;
        }
        while (at > 0 &&
               mu_assign_nodes_cmp(sched, scores, active,
                                   (uint32_t[2]){ret_nodes[at - 1], i}) > 0) {
            ret_nodes[at] = ret_nodes[at - 1];
            at--;
        }
        ret_nodes[at] = i;
        count++;
    }
    return count;
}

void
mu_assign_amount_set(struct mu_sched *sched, struct mu_amounts *amounts,
                     const char *name, int32_t value, bool is_override)
{
    struct mu_amount *amount = mu_assign_amount_find(amounts, name);
    struct mu_amount *grown;

    if (amount) {
        if (is_override) {
            amount->value = value;
        }
        return;
    }
    grown = mu_arena_new(sched->arena, struct mu_amount, amounts->count + 1);
    if (amounts->count > 0) {
        memcpy(grown, amounts->items, amounts->count * sizeof(*grown));
    }
    grown[amounts->count] = (struct mu_amount){name, value};
    amounts->items = grown;
    amounts->count++;
}
