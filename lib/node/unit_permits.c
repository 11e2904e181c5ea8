/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/unit_permits.h"

#include "model/discovery.h"
#include "model/lookup.h"
#include "replica/safety.h"

bool
mu_unit_permits_refresh(struct mu_unit_permits_source *source, const struct mu_state *state,
                        const struct mu_state_node *node)
{
    bool is_changed =
        !source->is_valid || !mu_digest_is_equal(source->config_digest, state->config_digest);
    const struct mu_pending_op *op = NULL;
    uint64_t sum = 0;

    if (is_changed) {
        *source = (struct mu_unit_permits_source){.is_valid = true,
                                                  .config_digest = state->config_digest};
        for (uint32_t i = 0; state->config && i < state->config->resources_count; i++) {
            source->has_units |= mu_exclusive_unit_applies(state->config, i, state->wall_ms);
        }
    }
    if (!source->has_units) {
        return is_changed;
    }
    while ((op = mu_state_next_pending_op(state, node, op))) {
        sum += op->op_id;
    }
    is_changed |= source->version != state->version || source->op_ids_sum != sum;
    source->version = state->version;
    source->op_ids_sum = sum;
    return is_changed;
}

static bool
is_probed_on(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive)
{
    const char *id = state->config->resources[primitive].id;

    /* A node that was excluded later still has the result of its probe. */
    if (mu_discovery_excludes_node(state->config, primitive, node->name, state->wall_ms)) {
        return mu_safety_hold(state, node, id) == MU_HOLD_YES;
    }
    return mu_safety_hold(state, node, id) != MU_HOLD_UNKNOWN ||
           mu_safety_is_probed_everywhere(state->config, primitive) ||
           MU_ANY(op, state->pending_ops, state->pending_ops_count,
                  op->node_id == node->id && mu_text_equal(op->op.resource, id));
}

/* Neither a failed operation nor a lost node is a reason to stop another instance. */
static bool
is_running_on(const struct mu_state *state, const struct mu_state_node *node, const char *id)
{
    const struct mu_state_history *row = mu_evidence_find_last_op(state, node->id, id);

    return node->state == MU_NODE_STATE_ACTIVE && row && row->status == MU_OP_STATUS_DONE &&
           row->rc == MU_RC_OK && !mu_evidence_is_presumed(state, row) &&
           mu_evidence_get_activity(state, row) == MU_HOLD_YES;
}

static bool
group_has_hold(const struct mu_state *state, const struct mu_state_node *node,
               const struct mu_config_resource *own, enum mu_hold hold)
{
    const struct mu_config_resource *first = own;
    uint32_t count = 1;

    if (own->parent != MU_CONFIG_NONE) {
        first = &state->config->resources[own->parent + 1];
        count = state->config->resources[own->parent].children_count;
    }
    return MU_ANY(member, first, count,
                  member->agent_class == MU_AGENT_SYSTEMD &&
                      mu_safety_hold(state, node, member->id) == hold);
}

static enum mu_unit_permission
permission_find(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive)
{
    const struct mu_config_resource *own = &state->config->resources[primitive];
    const char *policy;

    if (!mu_safety_is_managed(state, own->id) || mu_safety_is_said_of(state, node, "maintenance")) {
        return MU_UNIT_UNMANAGED;
    }
    if (group_has_hold(state, node, own, MU_HOLD_YES)) {
        return MU_UNIT_PLACED;
    }
    if (!group_has_hold(state, node, own, MU_HOLD_UNKNOWN)) {
        return MU_UNIT_STANDBY;
    }
    policy = mu_lookup_meta(state->config, primitive, state->wall_ms, "multiple-active");
    return (!policy || mu_text_equal(policy, "stop_unexpected")) &&
                   MU_ANY(other, state->nodes, state->nodes_count,
                          is_running_on(state, other, own->id))
               ? MU_UNIT_ELSEWHERE
               : MU_UNIT_UNPROBED;
}

/* Two resources can name one unit, for example after a rename. Neither may then stop it. */
static bool
is_shared(const struct mu_state *state, const struct mu_state_node *node,
          const struct mu_config_resource *own)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    return MU_ANY(row, history->rows, history->count,
                  row->slot == MU_SLOT_LAST && mu_text_equal_or_null(row->agent.type, own->type) &&
                      mu_evidence_get_activity(state, row) == MU_HOLD_YES) ||
           MU_ANY(op, state->pending_ops, state->pending_ops_count,
                  op->node_id == node->id && op->task == MU_TASK_START &&
                      mu_text_equal_or_null(op->agent.type, own->type));
}

const struct mu_unit_permit *
mu_unit_permits_list(struct mu_arena *arena, const struct mu_state *state,
                     const struct mu_state_node *node, size_t *ret_count)
{
    const uint32_t count = state->config ? state->config->resources_count : 0;
    struct mu_unit_permit *permits = mu_arena_new(arena, struct mu_unit_permit, count + 1);

    *ret_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_config_resource *own = &state->config->resources[i];

        if (mu_exclusive_unit_applies(state->config, i, state->wall_ms) &&
            is_probed_on(state, node, i)) {
            enum mu_unit_permission permission = permission_find(state, node, i);

            if (permission == MU_UNIT_STANDBY && is_shared(state, node, own)) {
                permission = MU_UNIT_PLACED;
            }
            permits[(*ret_count)++] = (struct mu_unit_permit){own->type, permission};
        }
    }
    return permits;
}
