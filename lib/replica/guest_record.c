/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/guest_record.h"

#include "replica/evidence.h"
#include "replica/remotes.h"
#include "replica/safety.h"

enum { RC_ERROR = 1 }; /* OCF_ERR_GENERIC */

static const char REQUEST[] = "terminate";

bool
mu_guest_record_is_unresolved(const struct mu_state_node *guest)
{
    return guest->state != MU_NODE_STATE_DOWN || mu_state_get_attribute(guest, REQUEST);
}

const char *
mu_guest_record_find_unmanaged(const struct mu_state *state, const struct mu_state_node *guest)
{
    const char *container = mu_remotes_find_container(state, guest);

    if (!container || !mu_safety_is_managed(state, container)) {
        return container;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *last =
            mu_evidence_find_last_op(state, state->nodes[i].id, container);

        if (last && mu_evidence_get_activity(state, last) == MU_HOLD_YES &&
            mu_safety_is_said_of(state, &state->nodes[i], "maintenance")) {
            return container;
        }
    }
    return NULL;
}

void
mu_guest_record_fencing(struct mu_apply *apply, struct mu_state_node *guest, const char *how)
{
    struct mu_state *state = apply->state;
    const struct mu_trace about = {.node = guest->name, .kind = MU_LOG_FENCING_SUCCEEDED};
    struct mu_state_fence *fence;

    if (!mu_state_get_attribute(guest, REQUEST)) {
        return;
    }
    (void)mu_state_set_attribute(state, guest, REQUEST, NULL);
    fence = mu_state_add_fence(state, state->next_op_id++);
    fence->target_id = guest->id;
    fence->action = "reboot";
    fence->action_index = MU_PLAN_NONE;
    fence->state = MU_FENCE_DONE;
    fence->device = mu_state_text(state, how);
    fence->asked_wall_ms = fence->ended_wall_ms = state->wall_ms;
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_FENCE, &about,
                   "fencing (%s) of node \"%s\" succeeded: %s", fence->action, guest->name, how);
}

/* Returns the container of a replica, or null. The on-fail of a guest's own monitor is not meant
 * for the loss of its connection. */
static const struct mu_config_resource *
container_find(const struct mu_state *state, const char *resource)
{
    uint32_t index = state->remotes_count > 0 ? mu_state_find_primitive(state->config, resource)
                                              : MU_CONFIG_NONE;
    const struct mu_config_resource *found =
        index != MU_CONFIG_NONE ? &state->config->resources[index] : NULL;

    return found && found->is_implied && found->guest_node != MU_CONFIG_NONE ? found : NULL;
}

bool
mu_guest_record_has_container_failed(const struct mu_state *state, uint32_t node_id,
                                     const char *resource)
{
    const struct mu_state_history key = {
        .node_id = node_id, .op.resource = resource, .slot = MU_SLOT_FAILURE};
    const struct mu_state_history *failure =
        container_find(state, resource) ? mu_state_find_history(state, &key) : NULL;
    const struct mu_state_history *last =
        failure ? mu_evidence_find_last_op(state, node_id, resource) : NULL;

    return last && failure->call_id > last->call_id;
}

bool
mu_guest_record_find_crash(const struct mu_state *state, uint32_t node_id, const char *resource,
                           struct mu_state_history *ret_failure)
{
    const struct mu_config_resource *container = container_find(state, resource);
    struct mu_state_history key = {.node_id = node_id, .slot = MU_SLOT_RECURRING};
    const struct mu_state_history *monitor;
    const struct mu_state_node *replica;

    if (!container || mu_guest_record_has_container_failed(state, node_id, resource)) {
        return false;
    }
    key.op = (struct mu_op){
        .resource = resource, .name = "monitor", .interval_ms = container->ops[0].interval_ms};
    monitor = mu_state_find_history(state, &key);
    replica = mu_state_find_node(
        state, mu_state_remote_id(state->config->nodes[container->guest_node].name));
    if (!monitor || !replica || replica->state != MU_NODE_STATE_UNCLEAN ||
        mu_state_get_attribute(replica, REQUEST)) {
        return false;
    }
    /* With the monitor's digest, only a change of the bundle clears the fail count. */
    *ret_failure = *monitor;
    ret_failure->status = MU_OP_STATUS_DONE;
    ret_failure->rc = RC_ERROR;
    ret_failure->changed_ms = state->wall_ms;
    ret_failure->exec_ms = 0;
    ret_failure->exit_reason = "the replica is unreachable";
    return true;
}
