/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/former_agent.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/status_edit.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/removed.h"
#include "replica/runner.h"

static bool
is_probe(enum mu_task task, struct mu_op op)
{
    return task == MU_TASK_MONITOR && op.interval_ms == 0;
}

bool
mu_former_agent_is_probe(const struct mu_state *state, const struct mu_pending_op *pending)
{
    return state->removed_count > 0 && is_probe(pending->task, pending->op) &&
           mu_evidence_is_other_agent(state->config, pending->op.resource, &pending->agent) &&
           mu_evidence_find_last_op(state, pending->node_id, pending->op.resource) &&
           mu_state_level(state) >= MU_FEATURE_FORMER_AGENT;
}

bool
mu_former_agent_found_running(const struct mu_op_result *probe)
{
    return probe->end == MU_OP_END_EXITED && mu_status_rc_is_running(probe->rc);
}

/* Returns the former agent that follows the agent of 'ended' in the list, or else the first. */
static const struct mu_state_removed *
next_agent_find(const struct mu_state *state, const struct mu_pending_op *ended)
{
    const struct mu_state_removed *next = NULL;

    for (uint32_t i = 0; i < state->removed_count; i++) {
        const struct mu_state_removed *former = &state->removed[i];

        if (!mu_text_is_instance(ended->op.resource, former->resource) ||
            !mu_removed_is_former_agent(state, former)) {
            continue;
        }
        if (strcmp(former->type, ended->agent.type) == 0 &&
            strcmp(former->provider, ended->agent.provider) == 0 &&
            strcmp(former->class_name, ended->agent.class_name) == 0) {
            next = NULL;
        } else if (!next) {
            next = former;
        }
    }
    return next;
}

void
mu_former_agent_probe_next(struct mu_apply *apply, const struct mu_pending_op *ended,
                           const struct mu_op_result *result)
{
    const struct mu_state *state = apply->state;
    const struct mu_state_removed *former;
    struct mu_pending_op probe;

    if (!is_probe(ended->task, ended->op) || ended->remote_id != 0 ||
        mu_former_agent_found_running(result)) {
        return;
    }
    former = next_agent_find(state, ended);
    if (former && mu_state_level(state) >= MU_FEATURE_FORMER_AGENT) {
        probe = *ended;
        probe.agent = mu_removed_get_agent(former);
        mu_apply_touch(apply);
        mu_runner_launch_unplanned(apply, &probe);
    }
}

void
mu_former_agent_abandon_probe(struct mu_state *state, const struct mu_pending_op *pending)
{
    struct mu_state_node *node = mu_state_get_node(state, pending->node_id);

    if (node && mu_former_agent_is_probe(state, pending)) {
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

void
mu_former_agent_drop_stopped(struct mu_state *state)
{
    if (state->removed_count > 0 && mu_state_level(state) >= MU_FEATURE_FORMER_AGENT) {
        MU_KEEP_IF(former, state->removed, state->removed_count,
                   !mu_removed_is_former_agent(state, former) ||
                       may_still_run(state, former->resource));
    }
}
