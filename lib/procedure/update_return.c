/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/update_return.h"

#include <string.h>

#include "base/text.h"
#include "model/failcount.h"
#include "model/names.h"
#include "model/params.h"
#include "procedure/update_failback.h"
#include "procedure/update_replica.h"
#include "sched/sched.h"

/* Returns the name of an operation of resource 'id' that has failed on 'node', or null. Unless
 * 'since_ms' is 0, only a later failure counts. */
static const char *
failed_op_find(struct mu_arena *arena, const struct mu_status_node *node, const char *id,
               int64_t since_ms)
{
    for (uint32_t i = 0; i < node->attributes_count; i++) {
        struct mu_failcount_key key;
        int64_t seconds;

        if (mu_failcount_parse_name(node->attributes[i].name, &key) && key.op &&
            key.is_time == (since_ms != 0) &&
            (!key.is_time || (mu_text_parse_int64(node->attributes[i].value, &seconds) == 0 &&
                              seconds > since_ms / 1000)) &&
            key.resource_length == strlen(id) && memcmp(key.resource, id, strlen(id)) == 0) {
            return mu_arena_strndup(arena, key.op, key.op_length);
        }
    }
    return NULL;
}

static bool
is_failure_ignored(const struct mu_plan *plan, uint32_t node, const char *id)
{
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].node == node && strcmp(plan->before[i].resource, id) == 0) {
            return plan->before[i].is_failure_ignored;
        }
    }
    return false;
}

/* Connections and the monitors of fence devices also fail because of other machines. */
static const char *
failure_describe(const struct mu_update_replicas *now, uint32_t index,
                 const struct mu_status_resource *row, int64_t since_ms)
{
    const struct mu_config *config = now->snapshot->config;
    const struct mu_status_node *node = &now->snapshot->status->nodes[index];
    const char *name = failed_op_find(now->arena, node, row->id, since_ms);
    const uint32_t primitive = name ? mu_config_find_primitive(config, row->id) : MU_CONFIG_NONE;
    const char *reason = "";

    if (!name || is_failure_ignored(now->plan, index, row->id)) {
        return NULL;
    }
    if (primitive != MU_CONFIG_NONE &&
        (config->resources[primitive].remote_node != MU_CONFIG_NONE ||
         (config->resources[primitive].agent_class == MU_AGENT_FENCE &&
          strcmp(name, "start") != 0))) {
        return NULL;
    }
    for (uint32_t i = 0; i < row->ops_count; i++) {
        const struct mu_status_op *op = &row->ops[i];
        const char *text =
            mu_names_exit_reason(now->arena, op->status == MU_OP_STATUS_TIMEOUT, op->exit_reason);

        if (strcmp(op->key.name, name) == 0 && *text) {
            reason = mu_text_make(now->arena, " (%s)", text);
        }
    }
    return mu_text_make(now->arena,
                        "resource \"%s\" failed %s %s on node \"%s\"%s; fix the cause, and run "
                        "\"muster resource cleanup %s %s\"",
                        row->id, strcmp(name, "monitor") == 0 ? "its" : "to", name, node->name,
                        reason, row->id, node->name);
}

/* The update has cleared the fail counts, so each is newer than the command. */
static const char *
operation_failure_describe(const struct mu_update_replicas *now, uint32_t index,
                           const struct mu_status_resource *row)
{
    return failure_describe(now, index, row, 0);
}

const char *
mu_update_return_find_failure(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                              int64_t since_ms)
{
    const struct mu_update_replicas now = {arena, snapshot,
                                           mu_sched_plan(arena, snapshot, MU_SCHED_STATE)};
    const struct mu_status *status = snapshot->status;
    const char *text = NULL;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];
        const char *mark = mu_pair_find(node->attributes, node->attributes_count, MU_UPDATE_MARK);

        if (mu_update_mark_is_drained(mark)) {
            continue; /* The update clears its failures, and probes it. */
        }
        for (uint32_t k = 0; !text && k < node->resources_count; k++) {
            text = failure_describe(&now, i, &node->resources[k], since_ms);
        }
    }
    return text;
}

/* The node has been in standby since its history was cleared, so only a probe can have caused a
 * stop. A probe that has failed proves nothing. */
static bool
was_found_active(const struct mu_status_resource *row)
{
    bool is_stopped = false;

    for (uint32_t i = 0; i < row->ops_count; i++) {
        if (row->ops[i].is_failure) {
            return false;
        }
        is_stopped |= row->ops[i].task == MU_OP_TASK_STOP;
    }
    return is_stopped;
}

/* A further instance of a clone is harmless, unless it might have been promoted. */
static const char *
unexpected_active_describe(const struct mu_update_replicas *now, uint32_t index,
                           const struct mu_status_resource *row)
{
    const struct mu_config *config = now->snapshot->config;
    const uint32_t primitive =
        was_found_active(row) ? mu_config_find_primitive(config, row->id) : MU_CONFIG_NONE;

    if (primitive == MU_CONFIG_NONE ||
        !(mu_update_failback_is_movable(config, primitive) ||
          mu_params_is_promotable(config, primitive, now->snapshot->now_ms))) {
        return NULL;
    }
    for (uint32_t i = 0; i < now->plan->after_count; i++) {
        const struct mu_plan_placement *place = &now->plan->after[i];

        if (place->primitive == primitive && place->role >= MU_ROLE_STARTED) {
            return mu_text_make(now->arena,
                                "resource \"%s\" was found active on node \"%s\" too; check its "
                                "data, and keep the command and the boot from starting it",
                                row->id, now->snapshot->status->nodes[index].name);
        }
    }
    return NULL;
}

/* A virtual machine that migrates brings along failures that its host has not caused. */
static bool
is_hosted_guest(const struct mu_update_replicas *now, const bool *is_checked, uint32_t node)
{
    const uint32_t host = mu_update_replica_host(now, node);
    const uint32_t index = now->snapshot->status->nodes[node].config_node;

    return host != node && is_checked[host] &&
           now->snapshot->config->nodes[index].remote_kind == MU_REMOTE_KIND_GUEST;
}

static const char *
failure_find(const struct mu_update_replicas *now, const bool *is_checked,
             const char *(*examine)(const struct mu_update_replicas *now, uint32_t index,
                                    const struct mu_status_resource *row))
{
    const struct mu_status *status = now->snapshot->status;
    const char *text = NULL;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (!is_checked[i] || is_hosted_guest(now, is_checked, i)) {
            continue;
        }
        for (uint32_t k = 0; !text && k < status->nodes[i].resources_count; k++) {
            text = examine(now, i, &status->nodes[i].resources[k]);
        }
    }
    return text;
}

static const char *
unfinished_action_find(const struct mu_update_replicas *now, const bool *is_checked)
{
    for (uint32_t i = 0; i < now->plan->actions_count; i++) {
        const struct mu_action *action = &now->plan->actions[i];
        uint32_t node = action->node;

        while (action->nodes && node != MU_NODE_SET_END && !is_checked[node]) {
            node = mu_node_set_find_next(action->nodes, node + 1);
        }
        if (action->kind == MU_ACTION_RESOURCE && node != MU_NODE_SET_END && is_checked[node]) {
            return mu_text_make(now->arena, "%s of resource \"%s\" on node \"%s\" has not finished",
                                mu_plan_word(action->task, action->op.name), action->op.resource,
                                now->snapshot->status->nodes[node].name);
        }
    }
    return NULL;
}

static const char *
lagging_replica_find(const struct mu_update_replicas *now, const bool *is_checked)
{
    for (uint32_t i = 0; i < now->plan->before_count; i++) {
        const struct mu_plan_placement *place = &now->plan->before[i];
        const char *text = place->node != MU_PLAN_NONE && is_checked[place->node]
                               ? mu_update_replica_describe_lag(now, place)
                               : NULL;

        if (text) {
            return text;
        }
    }
    return NULL;
}

static const char *
blocked_resource_find(const struct mu_update_replicas *now, const bool *is_checked)
{
    for (uint32_t i = 0; i < now->plan->before_count; i++) {
        const struct mu_plan_placement *place = &now->plan->before[i];

        if (place->node != MU_PLAN_NONE && is_checked[place->node] && place->is_blocked) {
            return mu_text_make(
                now->arena, "resource \"%s\" is blocked on node \"%s\"; run \"muster why %s\"",
                place->resource, now->snapshot->status->nodes[place->node].name, place->resource);
        }
    }
    return NULL;
}

/* Marks 'nodes' and their guests in 'is_checked'. Returns why one is not usable, or null. */
static const char *
nodes_select(const struct mu_update_replicas *now, const char *const *nodes, uint32_t count,
             bool *is_checked)
{
    const struct mu_status *status = now->snapshot->status;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t node = mu_status_find_node(status, nodes[i]);
        const struct mu_plan_node *state =
            node == MU_CONFIG_NONE ? NULL : &now->plan->nodes_before[node];

        if (!state || !state->is_online || state->is_unclean || state->is_pending ||
            state->is_shutting_down || state->has_no_lease) {
            return mu_text_make(now->arena, "node \"%s\" %s", nodes[i],
                                state && state->has_no_lease ? "has no lease" : "is not online");
        }
        is_checked[node] = true;
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        is_checked[i] |= is_checked[mu_update_replica_host(now, i)];
    }
    return NULL;
}

static struct mu_update_plan_check
nodes_check(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char *const *nodes,
            uint32_t count, bool is_drained)
{
    const struct mu_update_replicas now = {arena, snapshot, mu_sched_plan(arena, snapshot, 0)};
    bool *is_checked = mu_arena_new(arena, bool, snapshot->status->nodes_count + 1);
    const char *text = nodes_select(&now, nodes, count, is_checked);

    if (text) {
        return (struct mu_update_plan_check){MU_UPDATE_PLAN_WAITING, text};
    }
    /* The recovery from a failure can go on forever, so it is not awaited. */
    text = failure_find(&now, is_checked,
                        is_drained ? unexpected_active_describe : operation_failure_describe);
    text = text ? text : blocked_resource_find(&now, is_checked);
    if (text) {
        return (struct mu_update_plan_check){MU_UPDATE_PLAN_FAILED, text};
    }
    text = unfinished_action_find(&now, is_checked);
    text = text || is_drained ? text : lagging_replica_find(&now, is_checked);
    return (struct mu_update_plan_check){text ? MU_UPDATE_PLAN_WAITING : MU_UPDATE_PLAN_READY,
                                         text};
}

struct mu_update_plan_check
mu_update_return_check_probes(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                              const char *const *nodes, uint32_t count)
{
    return nodes_check(arena, snapshot, nodes, count, true);
}

struct mu_update_plan_check
mu_update_return_check(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                       const char *const *nodes, uint32_t count)
{
    return nodes_check(arena, snapshot, nodes, count, false);
}
