/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/former_agent.h"

#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "base/text.h"
#include "model/status_edit.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/removed.h"
#include "replica/runner.h"
#include "replica/safety.h"

static bool
is_probe(enum mu_task task, struct mu_op op)
{
    return task == MU_TASK_MONITOR && op.interval_ms == 0;
}

static bool
is_agent_of(const struct mu_state_removed *former, const struct mu_pending_op *pending)
{
    return mu_text_is_instance(pending->op.resource, former->resource) &&
           mu_removed_has_agent(former, &pending->agent);
}

bool
mu_former_agent_is_probe(const struct mu_state *state, const struct mu_pending_op *pending)
{
    return is_probe(pending->task, pending->op) &&
           MU_ANY(former, state->removed, state->removed_count,
                  is_agent_of(former, pending) && mu_removed_is_former_agent(state, former)) &&
           mu_state_level(state) >= MU_FEATURE_FORMER_AGENT;
}

/* An agent that cannot work with its parameters has started nothing with them. */
bool
mu_former_agent_probe_found_inactive(const struct mu_op_result *probe)
{
    return probe->end == MU_OP_END_NOT_INSTALLED ||
           (probe->end == MU_OP_END_EXITED &&
            (probe->rc == MU_RC_NOT_RUNNING || probe->rc == MU_RC_NOT_INSTALLED ||
             probe->rc == MU_RC_INVALID_PARAM || probe->rc == MU_RC_NOT_CONFIGURED));
}

bool
mu_former_agent_is_exempt(const struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    return !node ||
           MU_ANY(pair, state->exempt_nodes, state->exempt_nodes_count,
                  strcmp(pair->name, resource) == 0 && strcmp(pair->value, node->name) == 0);
}

void
mu_former_agent_exempt_from_probe(struct mu_state *state, uint32_t node_id, const char *resource)
{
    if (mu_state_level(state) >= MU_FEATURE_FORMER_AGENT &&
        !mu_former_agent_is_exempt(state, node_id, resource)) {
        MU_ROWS_ROOM(state->arena, state->exempt_nodes, state->exempt_nodes_count,
                     state->exempt_nodes_capacity);
        state->exempt_nodes[state->exempt_nodes_count++] =
            (struct mu_pair){.name = mu_state_text(state, resource),
                             .value = mu_state_find_node(state, node_id)->name};
    }
}

/* The former agent's probe can still show whether the instance has survived such a stop. */
static bool
is_failed_stop(const struct mu_state *state, const struct mu_state_history *last)
{
    return mu_state_level(state) >= MU_FEATURE_FORMER_STOP && strcmp(last->op.name, "stop") == 0 &&
           mu_evidence_get_activity(state, last) == MU_HOLD_YES;
}

void
mu_former_agent_on_refresh(struct mu_state *state, uint32_t node_id, const char *resource)
{
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node_id, resource);

    if (last && last->call_id >= state->agent_change_call_id && mu_evidence_is_failure(last) &&
        mu_evidence_runs_former_agent(state, node_id, resource) &&
        !(is_failed_stop(state, last) && mu_safety_is_managed(state, resource))) {
        mu_former_agent_exempt_from_probe(state, node_id, resource);
    }
}

void
mu_former_agent_on_fenced(struct mu_state *state, uint32_t node_id)
{
    for (uint32_t i = 0; i < state->removed_count; i++) {
        if (mu_removed_is_former_agent(state, &state->removed[i])) {
            mu_former_agent_exempt_from_probe(state, node_id, state->removed[i].resource);
        }
    }
}

void
mu_former_agent_reset_nodes(struct mu_state *state, const char *resource)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    if (mu_state_level(state) < MU_FEATURE_FORMER_AGENT) {
        return;
    }
    state->agent_change_op_id = state->next_op_id;
    state->agent_change_call_id = state->next_call_id;
    MU_KEEP_IF(pair, state->exempt_nodes, state->exempt_nodes_count,
               !mu_text_is_instance(pair->name, resource));
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (state->nodes[i].state == MU_NODE_STATE_DOWN &&
            mu_safety_hold(state, &state->nodes[i], resource) != MU_HOLD_YES) {
            mu_former_agent_exempt_from_probe(state, state->nodes[i].id, resource);
        }
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot == MU_SLOT_LAST && mu_text_is_instance(row->op.resource, resource) &&
            mu_state_is_reachable(state, row->node_id) &&
            mu_safety_hold(state, mu_state_find_node(state, row->node_id), row->op.resource) ==
                MU_HOLD_NO) {
            mu_former_agent_exempt_from_probe(state, row->node_id, row->op.resource);
        }
    }
}

/* Returns the former agent that follows the agent of 'ended' in the list, or else the first. */
static const struct mu_state_removed *
next_agent_find(const struct mu_state *state, const struct mu_pending_op *ended)
{
    const struct mu_state_removed *next = NULL;

    for (uint32_t i = 0; i < state->removed_count; i++) {
        const struct mu_state_removed *former = &state->removed[i];

        if (is_agent_of(former, ended)) {
            next = NULL;
        } else if (!next && mu_text_is_instance(ended->op.resource, former->resource) &&
                   mu_removed_is_former_agent(state, former)) {
            next = former;
        }
    }
    return next;
}

void
mu_former_agent_before_result(struct mu_state *state, const struct mu_pending_op *ended)
{
    const struct mu_state_history *last =
        ended->task == MU_TASK_STOP && state->removed_count > 0
            ? mu_evidence_find_last_op(state, ended->node_id, ended->op.resource)
            : NULL;

    if (last && mu_state_level(state) >= MU_FEATURE_FORMER_STOP &&
        mu_evidence_is_other_agent(state->config, ended->op.resource, &ended->agent) &&
        last->call_id >= state->agent_change_call_id && strcmp(last->op.name, "monitor") == 0 &&
        !mu_status_rc_is_running(last->rc)) {
        mu_former_agent_exempt_from_probe(state, ended->node_id, ended->op.resource);
    }
}

void
mu_former_agent_on_result(struct mu_apply *apply, const struct mu_pending_op *ended,
                          const struct mu_op_result *result)
{
    struct mu_state *state = apply->state;
    const char *resource = ended->op.resource;
    const struct mu_state_history *last =
        state->removed_count > 0 ? mu_evidence_find_last_op(state, ended->node_id, resource) : NULL;
    const struct mu_state_removed *next;
    bool is_former;

    /* Without a history, the agent was replaced during its probe, and the next plan starts over. */
    if (!last || ended->remote_id != 0 || mu_state_level(state) < MU_FEATURE_FORMER_AGENT) {
        return;
    }
    is_former = mu_evidence_is_other_agent(state->config, resource, &ended->agent);
    if (is_former && ended->op_id < state->agent_change_op_id) {
        state->agent_change_call_id = state->next_call_id;
    }
    if (is_former && ended->task == MU_TASK_STOP && !is_failed_stop(state, last)) {
        mu_former_agent_exempt_from_probe(state, ended->node_id, resource);
    }
    if (!is_probe(ended->task, ended->op) ||
        mu_former_agent_is_exempt(state, ended->node_id, resource) ||
        (is_former ? !mu_former_agent_probe_found_inactive(result)
                   : result->end == MU_OP_END_EXITED && mu_status_rc_is_running(result->rc))) {
        return;
    }
    next = next_agent_find(state, ended);
    if (next) {
        struct mu_pending_op probe = *ended;

        probe.agent = mu_removed_get_agent(next);
        mu_apply_touch(apply);
        mu_runner_launch_unplanned(apply, &probe);
    } else if (is_former) {
        mu_former_agent_exempt_from_probe(state, ended->node_id, resource);
    }
}

void
mu_former_agent_abandon_probe(struct mu_state *state, const struct mu_pending_op *pending)
{
    struct mu_state_node *node = mu_state_get_node(state, pending->node_id);

    if (node && mu_former_agent_is_probe(state, pending) &&
        !mu_evidence_runs_former_agent(state, node->id, pending->op.resource)) {
        (void)mu_state_forget(state, &(struct mu_state_filter){.node_id = node->id,
                                                               .resource = pending->op.resource});
        node->remote.is_unprobed |= node->is_remote;
    }
}

static bool
may_still_run(const struct mu_state *state, const char *resource)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        if (mu_text_is_instance(row->op.resource, resource) &&
            mu_evidence_has_former_agent(state, row)) {
            return true;
        }
    }
    /* A plan has no probes for a node that it fences. */
    return !state->is_quorate ||
           MU_ANY(node, state->nodes, state->nodes_count,
                  node->state != MU_NODE_STATE_ACTIVE && node->state != MU_NODE_STATE_DOWN) ||
           MU_ANY(pending, state->pending_ops, state->pending_ops_count,
                  mu_text_is_instance(pending->op.resource, resource)) ||
           MU_ANY(action, state->actions, state->actions_count,
                  action->kind == MU_ACTION_FENCE ||
                      (is_probe(action->task, action->op) &&
                       mu_text_is_instance(action->op.resource, resource)));
}

static bool
is_listed(const struct mu_state *state, const char *resource)
{
    return MU_ANY(former, state->removed, state->removed_count,
                  mu_text_is_instance(resource, former->resource));
}

void
mu_former_agent_drop_stopped(struct mu_state *state)
{
    if (mu_state_level(state) < MU_FEATURE_FORMER_AGENT) {
        return;
    }
    MU_KEEP_IF(former, state->removed, state->removed_count,
               !mu_removed_is_former_agent(state, former) ||
                   may_still_run(state, former->resource));
    MU_KEEP_IF(pair, state->exempt_nodes, state->exempt_nodes_count, is_listed(state, pair->name));
}

void
mu_former_agent_on_arrival(struct mu_state *state, const struct mu_state_node *target,
                           const char *resource)
{
    if (mu_state_level(state) < MU_FEATURE_TARGET_REPROBE) {
        return;
    }
    MU_KEEP_IF(pair, state->exempt_nodes, state->exempt_nodes_count,
               strcmp(pair->name, resource) != 0 || strcmp(pair->value, target->name) != 0);
}
