/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/switchover.h"

#include "base/array.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/drain_mark.h"
#include "model/override.h"
#include "model/params.h"
#include "model/update_mark.h"
#include "sched/intent.h"

struct switchover {
    uint32_t primitive;
    bool *may_run;    /* For each node: it gets no ban. */
    bool has_demoted; /* A former primary is still to be stopped. */
    bool has_stopped; /* The start of a stopped instance is deferred. */
    bool is_blocked;  /* The former primary cannot stop yet, so the promotion is banned instead. */
};

static bool
any_node_has_attribute(const struct mu_snapshot *snapshot, const char *name)
{
    return MU_ANY(node, snapshot->status->nodes, snapshot->status->nodes_count,
                  mu_pair_find(node->attributes, node->attributes_count, name));
}

static bool
needs_stop_before_promote(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                          uint32_t primitive)
{
    const struct mu_params_context context = {
        .config = snapshot->config, .resource = primitive, .now_ms = snapshot->now_ms};
    const char *mark =
        mu_text_make(arena, MU_DRAIN_MARK "%s", snapshot->config->resources[primitive].id);

    return mu_drain_mark_needs_stop(&context, any_node_has_attribute(snapshot, MU_UPDATE_MARK) ||
                                                  any_node_has_attribute(snapshot, mark));
}

/* A 'node' of MU_PLAN_NONE matches any node. */
static bool
is_planned(const struct mu_plan *plan, enum mu_task task, uint32_t primitive, uint32_t node)
{
    return MU_ANY(one, plan->actions, plan->actions_count,
                  one->kind == MU_ACTION_RESOURCE && one->task == task &&
                      one->primitive == primitive && (node == MU_PLAN_NONE || one->node == node));
}

/* Returns whether an earlier plan has demoted an instance, and has not stopped it. The record of a
 * failed stop replaces that of the demotion. An instance that has had a successor is a replica. */
static bool
was_demoted(struct mu_arena *arena, const struct mu_snapshot *snapshot,
            const struct mu_plan_placement *place)
{
    const struct mu_status_node *node = &snapshot->status->nodes[place->node];
    const char *id = snapshot->config->resources[place->primitive].id;
    const struct mu_status_op *last = NULL;
    const char *last_id = id;

    for (uint32_t i = 0; i < node->resources_count; i++) {
        const struct mu_status_resource *history = &node->resources[i];

        for (uint32_t k = 0; k < history->ops_count && mu_text_is_instance(history->id, id); k++) {
            const struct mu_status_op *op = &history->ops[k];

            if (op->task == MU_OP_TASK_START || op->task == MU_OP_TASK_STOP ||
                op->task == MU_OP_TASK_PROMOTE || op->task == MU_OP_TASK_DEMOTE) {
                last = op;
                last_id = history->id;
            }
        }
    }
    if (last && last->task == MU_OP_TASK_DEMOTE &&
        mu_pair_find(node->attributes, node->attributes_count,
                     mu_text_make(arena, MU_DRAIN_MARK_REPLACED "%s", last_id))) {
        last = NULL;
    }
    return (last && (last->task == MU_OP_TASK_DEMOTE ||
                     (last->task == MU_OP_TASK_STOP && last->rc != MU_RC_OK))) ||
           any_node_has_attribute(snapshot,
                                  mu_drain_mark_demoted_attribute_name(arena, id, node->name));
}

/* Returns whether the instance at 'place' has at least 'role' before the plan. */
static bool
has_role(const struct mu_plan *plan, const struct mu_plan_placement *place, enum mu_role role)
{
    return MU_ANY(item, plan->before, plan->before_count,
                  item->primitive == place->primitive && item->node == place->node &&
                      item->role >= role);
}

/* Returns for each node whether 'primitive' is promoted there before the plan. */
static bool *
primaries_mark(struct mu_arena *arena, const struct mu_snapshot *snapshot,
               const struct mu_plan *plan, uint32_t primitive)
{
    bool *marks = mu_arena_new(arena, bool, snapshot->status->nodes_count);

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];

        if (place->primitive == primitive && place->node != MU_PLAN_NONE &&
            place->role == MU_ROLE_PROMOTED) {
            marks[mu_intent_find_host_node(snapshot, plan->before, plan->before_count, place)] =
                true;
        }
    }
    return marks;
}

static bool
is_starting(const struct mu_plan *plan, uint32_t primitive, uint32_t node)
{
    return MU_ANY(item, plan->before, plan->before_count,
                  item->primitive == primitive && item->pending_node == node &&
                      mu_text_equal_or_null(item->pending_task, "start")) ||
           is_planned(plan, MU_TASK_START, primitive, node);
}

static struct switchover
switchover_find(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                const struct mu_plan *plan, const struct mu_action *promotion)
{
    const uint32_t primitive = promotion->primitive;
    /* When the whole clone starts, its agent might need all instances for the promotion. */
    const bool is_cold = is_starting(plan, primitive, promotion->node);
    struct switchover found = {.primitive = primitive,
                               .may_run = mu_arena_new(arena, bool, snapshot->status->nodes_count)};

    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];
        const bool is_replica = place->role != MU_ROLE_PROMOTED;

        if (place->primitive != primitive || place->node == MU_PLAN_NONE ||
            place->role <= MU_ROLE_STOPPED) {
            continue;
        }
        if (is_replica && has_role(plan, place, MU_ROLE_STARTED) &&
            (was_demoted(arena, snapshot, place) ||
             is_planned(plan, MU_TASK_DEMOTE, primitive, place->node))) {
            found.has_demoted = true;
            /* A successor that is still starting needs the primary in order to catch up. */
            found.is_blocked |= !place->is_managed || is_cold;
        } else if (is_replica && !is_cold && !has_role(plan, place, MU_ROLE_STARTED)) {
            found.has_stopped = true;
        } else {
            found.may_run[mu_intent_find_host_node(snapshot, plan->after, plan->after_count,
                                                   place)] = true;
        }
    }
    if (found.is_blocked) {
        found.may_run = primaries_mark(arena, snapshot, plan, primitive);
    }
    return found;
}

/* Nodes without an instance are banned too, so that the stopped instance does not move. */
static const struct mu_snapshot *
bans_add(struct mu_arena *arena, const struct mu_snapshot *snapshot,
         const struct switchover *switchover)
{
    struct mu_snapshot *banned = mu_arena_copy(arena, snapshot, sizeof(*snapshot));
    struct mu_config *config = mu_arena_copy(arena, snapshot->config, sizeof(*config));
    const uint32_t top = mu_config_outermost(config, switchover->primitive);
    /* Only a constraint on its primitive decides where a bundle is promoted. */
    const bool is_inner = switchover->is_blocked && config->resources[top].bundle;
    MU_VEC(struct mu_config_location) locations = {0};

    for (uint32_t i = 0; i < config->locations_count; i++) {
        *mu_vec_add(arena, &locations) = config->locations[i];
    }
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        if (!switchover->may_run[i] &&
            (node->config_node == MU_CONFIG_NONE ||
             config->nodes[node->config_node].remote_kind != MU_REMOTE_KIND_BUNDLE)) {
            *mu_vec_add(arena, &locations) = (struct mu_config_location){
                .id = MU_OVERRIDE_STOP_FIRST,
                .resource = is_inner ? switchover->primitive : top,
                .node = node->name,
                .score = -MU_SCORE_INFINITY,
                .role = switchover->is_blocked ? MU_ROLE_PROMOTED : MU_ROLE_STARTED};
        }
    }
    config->locations = locations.items;
    config->locations_count = (uint32_t)locations.count;
    banned->config = config;
    return banned;
}

struct mu_switchover_bans
mu_switchover_find_bans(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                        const struct mu_plan *plan)
{
    struct mu_switchover_bans bans = {.stopping = snapshot, .all = snapshot};

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        struct switchover found;

        if (action->kind != MU_ACTION_RESOURCE || action->task != MU_TASK_PROMOTE ||
            action->primitive == MU_PLAN_NONE ||
            !needs_stop_before_promote(arena, snapshot, action->primitive)) {
            continue;
        }
        found = switchover_find(arena, snapshot, plan, action);
        if (found.has_demoted) {
            bans.stopping = bans_add(arena, bans.stopping, &found);
        } else if (found.has_stopped) {
            *mu_vec_add(arena, &bans.deferred) = action->primitive;
        } else {
            continue;
        }
        bans.all = bans_add(arena, bans.all, &found);
    }
    return bans;
}

bool
mu_switchover_keeps_promotions(const struct mu_switchover_bans *bans, const struct mu_plan *plan)
{
    return MU_ALL(primitive, bans->deferred.items, bans->deferred.count,
                  is_planned(plan, MU_TASK_PROMOTE, *primitive, MU_PLAN_NONE));
}
