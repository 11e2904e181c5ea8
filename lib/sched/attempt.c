/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/attempt.h"

#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/text.h"
#include "sched/converge.h"
#include "sched/history.h"

static uint64_t
name_digest(const char *name)
{
    return mu_digest_of(name, strlen(name)).low;
}

/* An old history numbers the instances of an anonymous clone, on each node in its own way. */
static const struct mu_status_resource *
history_find(const struct mu_snapshot *snapshot, const struct mu_action *action)
{
    const struct mu_status_node *node = &snapshot->status->nodes[action->node];
    const struct mu_status_resource *history = mu_history_find(node, action->op.resource);

    if (history || action->primitive == MU_PLAN_NONE) {
        return history;
    }
    return MU_FIND(one, node->resources, node->resources_count,
                   mu_text_is_instance(one->id, snapshot->config->resources[action->primitive].id));
}

static int32_t
last_call_find(const struct mu_snapshot *snapshot, const struct mu_action *action)
{
    const struct mu_status_resource *history = history_find(snapshot, action);
    int32_t call_id = 0;

    for (uint32_t i = 0; history && i < history->ops_count; i++) {
        if (history->ops[i].key.interval_ms == 0 && history->ops[i].call_id > call_id) {
            call_id = history->ops[i].call_id;
        }
    }
    return call_id;
}

static bool
is_deactivation(const struct mu_action *action)
{
    return action->task == MU_TASK_STOP || action->task == MU_TASK_DEMOTE;
}

/* An unavoidable stop that has run, and is needed again, has a new cause. */
static uint64_t
action_digest(const struct mu_snapshot *snapshot, const struct mu_action *action)
{
    const uint64_t fields[] = {
        action->task,
        action->op.resource ? name_digest(action->op.resource) : 0,
        action->node == MU_PLAN_NONE ? 0 : name_digest(snapshot->status->nodes[action->node].name),
        action->is_unavoidable,
        action->is_unavoidable && is_deactivation(action)
            ? (uint64_t)last_call_find(snapshot, action)
            : 0,
    };

    return mu_digest_of(fields, sizeof(fields)).low;
}

uint64_t
mu_attempt_digest_permissions(const struct mu_snapshot *snapshot)
{
    uint64_t digest = snapshot->is_quorate;

    for (uint32_t i = 0; i < snapshot->status->tickets_count; i++) {
        const struct mu_status_ticket *ticket = &snapshot->status->tickets[i];

        digest += ticket->is_granted && !ticket->is_standby ? name_digest(ticket->id) : 0;
    }
    return digest;
}

/* Returns for each action a digest of it and of its successors. */
static const uint64_t *
consequences_digest(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const struct mu_plan *plan)
{
    uint64_t *digests = mu_arena_new(arena, uint64_t, plan->actions_count + 1);

    for (uint32_t i = plan->actions_count; i-- > 0;) {
        const struct mu_action *action = &plan->actions[i];

        digests[i] += mu_converge_is_state_change(action) ? action_digest(snapshot, action) : 0;
        for (uint32_t k = 0; k < action->after_count; k++) {
            digests[action->after[k]] += digests[i];
        }
    }
    return digests;
}

const struct mu_attempt *
mu_attempt_list(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                const struct mu_plan *plan, const uint32_t *ties)
{
    const struct mu_config *config = snapshot->config;
    struct mu_attempt *all = mu_arena_new(arena, struct mu_attempt, config->resources_count + 1);
    const uint64_t *digests = consequences_digest(arena, snapshot, plan);

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        struct mu_attempt *one;

        if (action->primitive == MU_PLAN_NONE || action->kind == MU_ACTION_PSEUDO) {
            continue;
        }
        one = &all[ties[action->primitive]];
        one->service = name_digest(config->resources[ties[action->primitive]].id);
        if (mu_converge_is_state_change(action)) {
            one->work += digests[i];
        } else if (is_deactivation(action)) {
            one->active_count--;
        }
        if (mu_converge_is_avoidable(action)) {
            one->disruption = one->disruption ? one->disruption : action;
            one->call_sum += last_call_find(snapshot, action);
        }
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].primitive != MU_PLAN_NONE) {
            all[ties[plan->before[i].primitive]].active_count +=
                mu_converge_weigh(&plan->before[i]);
        }
    }
    return all;
}
