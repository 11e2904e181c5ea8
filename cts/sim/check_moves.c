/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A healthy service is down for its own move only: it is not stopped while its start
 * elsewhere has to wait for a fencing. */

#include <inttypes.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "replica/safety.h"
#include "replica/state.h"

/* Returns the fencing of a lost voter that the plan waits for, or null. */
static const struct mu_state_action *
fencing_find(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        if (action->kind == MU_ACTION_FENCE && action->run == MU_RUN_RUNNING &&
            action->node_id <= MU_SIM_NODES_MAX) {
            return action;
        }
    }
    return NULL;
}

static bool
is_started_elsewhere(const struct mu_state *state, const struct mu_pending_op *stop)
{
    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        if (action->kind == MU_ACTION_RESOURCE && action->task == MU_TASK_START &&
            action->node_id != stop->node_id &&
            strcmp(action->op.resource, stop->op.resource) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether it could just as well run on: it does its work, there alone, on a node
 * that stays. */
static bool
is_healthy(struct mu_sim *sim, const struct mu_state *state, const struct mu_pending_op *stop)
{
    uint32_t resource = mu_sim_agent_resource(sim, stop->op.resource);
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->id == stop->node_id
                ? node->state != MU_NODE_STATE_ACTIVE || mu_state_get_attribute(node, "shutdown")
                : mu_safety_hold(state, node, stop->op.resource) == MU_HOLD_YES) {
            return false;
        }
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot == MU_SLOT_FAILURE && row->rc != MU_RC_OK &&
            strcmp(row->op.resource, stop->op.resource) == 0) {
            return false;
        }
    }
    return sim->agents.instances[stop->node_id][resource].is_active &&
           !sim->agents.has_op_failed[stop->node_id] && mu_sim_config_is_independent(sim, resource);
}

void
mu_check_moves(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    struct mu_check_released *before = &sim->checks.released[node];
    bool is_next = state->position == before->position + 1;

    for (uint32_t i = 0; is_next && i < state->pending_ops_count; i++) {
        const struct mu_pending_op *stop = &state->pending_ops[i];
        bool is_new = stop->task == MU_TASK_STOP && stop->node_id == node &&
                      stop->op.resource[0] == 'p' && stop->op_id >= before->next_op_id;
        const struct mu_state_action *fencing = is_new ? fencing_find(state) : NULL;

        if (fencing && !mu_sim_config_is_stateless(sim, stop->op.resource) &&
            is_started_elsewhere(state, stop) && is_healthy(sim, state, stop)) {
            mu_sim_fail(sim,
                        "L2: n%" PRIu32 " stops %s for a move that has to wait for the "
                        "fencing of n%" PRIu32,
                        node, stop->op.resource, fencing->node_id);
        }
    }
    *before = (struct mu_check_released){state->position, state->next_op_id};
}
