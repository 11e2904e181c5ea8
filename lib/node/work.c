/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/work.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/config_bundle.h"
#include "model/lookup.h"
#include "model/params.h"
#include "replica/evidence.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/unproven.h"

/* A connection needs no fencing of its executor before it starts elsewhere. */
static bool
is_fence_or_connection_agent(const struct mu_agent_spec *agent)
{
    return strcmp(agent->class_name, "stonith") == 0 ||
           mu_config_is_connection(agent->provider, agent->type);
}

bool
mu_work_is_activating_op(const struct mu_pending_op *op)
{
    return (op->task == MU_TASK_START || op->task == MU_TASK_PROMOTE ||
            op->task == MU_TASK_MIGRATE_TO || op->task == MU_TASK_MIGRATE_FROM) &&
           !is_fence_or_connection_agent(&op->agent);
}

/* SOME outweighs UNKNOWN, which outweighs NONE. */
static enum mu_guard_work
workloads_combine(enum mu_guard_work a, enum mu_guard_work b)
{
    return a == MU_GUARD_WORK_NONE || b == MU_GUARD_WORK_SOME ? b : a;
}

static enum mu_guard_work
workload_of_pending_ops(const struct mu_state *state, const struct mu_state_node *node)
{
    enum mu_guard_work work = MU_GUARD_WORK_NONE;

    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *op = &state->pending_ops[i];

        if (op->task == MU_TASK_MIGRATE_TO && !is_fence_or_connection_agent(&op->agent) &&
            strcmp(op->migrate_target, node->name) == 0) {
            return MU_GUARD_WORK_SOME;
        }
        if (op->node_id == node->id && !is_fence_or_connection_agent(&op->agent)) {
            work = workloads_combine(work, mu_work_is_activating_op(op) ? MU_GUARD_WORK_SOME
                                                                        : MU_GUARD_WORK_UNKNOWN);
        }
    }
    for (uint32_t i = 0; i < state->moves_count; i++) {
        if (state->moves[i].target_id == node->id) {
            return MU_GUARD_WORK_SOME;
        }
    }
    return work;
}

/* A live migration leaves its row on the source, so the rows of all nodes count. */
static enum mu_guard_work
workload_of_history(const struct mu_state *state, const struct mu_state_node *node)
{
    struct mu_state_history_cursor cursor = {0};
    enum mu_guard_work work = MU_GUARD_WORK_NONE;
    const struct mu_state_history *row;

    while (work != MU_GUARD_WORK_SOME && (row = mu_state_next_history(state, &cursor))) {
        enum mu_hold hold = MU_HOLD_NO;

        if (row->slot != MU_SLOT_LAST) {
            continue;
        }
        if (row->node_id == node->id && !is_fence_or_connection_agent(&row->agent)) {
            hold = mu_evidence_get_activity(state, row);
        } else if (*row->migrate_target && !is_fence_or_connection_agent(&row->agent) &&
                   strcmp(row->migrate_target, node->name) == 0) {
            hold = mu_safety_hold(state, node, row->op.resource);
        }
        if (hold != MU_HOLD_NO) {
            work = hold == MU_HOLD_YES ? MU_GUARD_WORK_SOME : MU_GUARD_WORK_UNKNOWN;
        }
    }
    return work;
}

/* Compares the start of 'resource' with "ID:". */
static int
instance_compare(const char *resource, const char *id, size_t length)
{
    int order = strncmp(resource, id, length);

    return order != 0 ? order : (unsigned char)resource[length] - ':';
}

/* The rows are sorted, so those of the instances "ID:N" are found by bisection too. */
static bool
has_history(const struct mu_state *state, uint32_t node_id, const char *id)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    size_t length = strlen(id);
    uint32_t at = MU_LOWER_BOUND(row, history->rows, history->count,
                                 instance_compare(row->op.resource, id, length) < 0);

    return (at < history->count &&
            instance_compare(history->rows[at].op.resource, id, length) == 0) ||
           mu_evidence_find_last_op(state, node_id, id) != NULL;
}

/* Only the scheduler knows where resource-discovery allows a probe. */
static bool
might_probe_be_pending(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    if (mu_runner_is_outdated(state)) {
        return true;
    }
    return MU_ANY(action, state->actions, state->actions_count,
                  mu_state_is_probe(action) && action->run != MU_RUN_DONE &&
                      (action->nodes && node
                           ? mu_node_set_has(action->nodes, (uint32_t)(node - state->nodes))
                           : action->node_id == node_id));
}

/* Returns whether the scheduler probes the primitive on every member; see sched/probe.c. To wait
 * for a probe that never comes would keep an empty node from being armed, or have it reset. */
static bool
is_probed_on_every_member(const struct mu_state *state, uint32_t primitive)
{
    const struct mu_config *config = state->config;
    uint32_t bundle = mu_config_bundle_of(config, primitive);

    return config->resources[primitive].container == MU_CONFIG_NONE &&
           (bundle == MU_CONFIG_NONE || mu_config_bundle_primitive(config, bundle) != primitive) &&
           mu_lookup_clone_max(config, primitive, state->wall_ms) != 0 &&
           mu_safety_is_probed_everywhere(config, primitive);
}

static bool
are_all_resources_probed(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_config *config = state->config;
    bool is_probe_due = might_probe_be_pending(state, node_id);

    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class == MU_AGENT_FENCE ||
            mu_config_is_connection(resource->provider, resource->type) ||
            has_history(state, node_id, resource->id)) {
            continue;
        }
        if (is_probe_due || is_probed_on_every_member(state, i)) {
            return false;
        }
    }
    return true;
}

enum mu_guard_work
mu_work_assess_node(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    enum mu_guard_work work;

    /* A request to fence this node implies a reset. */
    if (node && node->state == MU_NODE_STATE_UNCLEAN) {
        return MU_GUARD_WORK_SOME;
    }
    if (!node || (node->state != MU_NODE_STATE_ACTIVE && node->state != MU_NODE_STATE_LEAVING)) {
        return MU_GUARD_WORK_UNKNOWN;
    }
    /* A blocked resource might run. It does not prevent a shutdown, which the block outlasts. */
    if (node->state == MU_NODE_STATE_ACTIVE && mu_unproven_has_block_on(state, node_id)) {
        return MU_GUARD_WORK_SOME;
    }
    work = mu_safety_has_runs(state, node_id) ? MU_GUARD_WORK_SOME
                                              : workload_of_pending_ops(state, node);
    if (work != MU_GUARD_WORK_SOME) {
        work = workloads_combine(work, workload_of_history(state, node));
    }
    return work == MU_GUARD_WORK_NONE && !are_all_resources_probed(state, node_id)
               ? MU_GUARD_WORK_UNKNOWN
               : work;
}

bool
mu_work_is_remote_idle(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    for (uint32_t i = 0; i < history->count; i++) {
        if (history->rows[i].slot == MU_SLOT_LAST &&
            mu_evidence_get_activity(state, &history->rows[i]) != MU_HOLD_NO) {
            return false;
        }
    }
    return !mu_state_next_pending_op(state, node, NULL);
}

bool
mu_work_awaits_remote_probe(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->remote.is_unprobed && might_probe_be_pending(state, node->id);
}

bool
mu_work_is_remote_probed(struct mu_arena *scratch, const struct mu_state *state,
                         const struct mu_state_node *node)
{
    bool *is_probed;

    if (!node->remote.is_unprobed) {
        return true;
    }
    /* A plan has no probes for a node that it fences. */
    if (might_probe_be_pending(state, node->id) ||
        MU_ANY(action, state->actions, state->actions_count,
               action->node_id == node->id && action->kind == MU_ACTION_FENCE)) {
        return false;
    }
    is_probed = mu_arena_new(scratch, bool, state->nodes_count);
    is_probed[node - state->nodes] = true;
    mu_safety_keep_probed(state, is_probed);
    return is_probed[node - state->nodes];
}

const struct mu_map *
mu_work_list_busy_nodes(struct mu_arena *arena, const struct mu_state *state)
{
    struct mu_map *engaged = mu_arena_new(arena, struct mu_map, 1);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;
    const struct mu_state_node *node;

    mu_map_init(engaged, arena);
    for (uint32_t i = 0; i < state->jobs.runs_count; i++) {
        *mu_map_at(engaged, state->jobs.runs[i].node_id) = 1;
    }
    for (uint32_t i = 0; i < state->moves_count; i++) {
        *mu_map_at(engaged, state->moves[i].target_id) = 1;
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        if (state->pending_ops[i].task == MU_TASK_MIGRATE_TO &&
            (node = mu_state_find_node_by_name(state, state->pending_ops[i].migrate_target))) {
            *mu_map_at(engaged, node->id) = 1;
        }
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot == MU_SLOT_LAST && *row->migrate_target &&
            !is_fence_or_connection_agent(&row->agent) &&
            (node = mu_state_find_node_by_name(state, row->migrate_target)) &&
            mu_safety_hold(state, node, row->op.resource) != MU_HOLD_NO) {
            *mu_map_at(engaged, node->id) = 1;
        }
    }
    return engaged;
}

static bool
meta_bool_equals(const struct mu_params_context *context, const char *name, bool wanted)
{
    const char *text = mu_params_meta(context, name, NULL);
    bool value;

    return text && mu_text_parse_bool(text, &value) == 0 && value == wanted;
}

bool
mu_work_has_unmanaged(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    struct mu_params_context context = {.config = state->config, .now_ms = state->wall_ms};
    struct mu_config_options options;
    bool is_all;

    if (!node || !state->config) {
        return false;
    }
    mu_config_options_at(state->config, state->wall_ms, &options, NULL);
    is_all = options.maintenance_mode || mu_safety_is_said_of(state, node, "maintenance");
    for (; context.resource < state->config->resources_count; context.resource++) {
        const struct mu_config_resource *resource = &state->config->resources[context.resource];

        if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class != MU_AGENT_FENCE &&
            (is_all || meta_bool_equals(&context, "is-managed", false) ||
             meta_bool_equals(&context, "maintenance", true))) {
            return true;
        }
    }
    return false;
}
