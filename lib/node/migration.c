/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The handshake before a live migration; see agents.h. */

#include "node/core_private.h"

static const struct mu_state_node *
target_find(const struct mu_core *core, const struct mu_pending_op *pending)
{
    return pending->task == MU_TASK_MIGRATE_TO
               ? mu_state_find_node_by_name(&core->state, pending->migrate_target)
               : NULL;
}

/* A node that is joining was lost in the meantime. A plan takes it for empty, and would not look
 * for what arrives there. */
static bool
is_lost(const struct mu_core *core, const struct mu_state_node *target)
{
    return !target || !mu_state_is_reachable(&core->state, target->id) ||
           target->state == MU_NODE_STATE_PENDING;
}

void
mu_migration_acknowledge(struct mu_core *core, const struct mu_pending_op *pending)
{
    const struct mu_state_node *target = target_find(core, pending);
    struct mu_agents *agents = target ? mu_agents_find_for_node(core, target->id) : NULL;
    struct mu_body_synced synced = {.view = MU_SYNCED_MOVE | pending->op_id};

    if (!agents || pending->remote_id != 0) {
        return;
    }
    if (agents->link ? !mu_link_lease_admit_migration(core, agents->link)
                     : !mu_arming_admit_work(core)) {
        mu_agents_add_op_id(core, &agents->arrivals, pending->op_id);
        return;
    }
    (void)mu_outbox_enqueue(core, MU_MSG_SYNCED, MU_LANE_RESULT,
                            mu_body_encode(&core->scratch, mu_body_synced, &synced));
}

void
mu_migration_acknowledge_all(struct mu_core *core, uint32_t node_id)
{
    for (uint32_t i = 0; i < core->state.pending_ops_count; i++) {
        const struct mu_pending_op *pending = &core->state.pending_ops[i];
        const struct mu_state_node *target = target_find(core, pending);

        if (target && (node_id == 0 || node_id == target->id || node_id == pending->node_id)) {
            mu_migration_acknowledge(core, pending);
        }
    }
}

void
mu_migration_receive_ack(struct mu_core *core, uint32_t sender_id, uint64_t op_id)
{
    const struct mu_pending_op *pending = mu_state_find_pending_op(&core->state, op_id);
    const struct mu_state_node *target = pending ? target_find(core, pending) : NULL;
    struct mu_agents *agents = target ? mu_agents_find_for_node(core, pending->node_id) : NULL;

    if (!agents || is_lost(core, target) ||
        sender_id != (target->is_remote ? target->executor_id : target->id)) {
        return;
    }
    for (size_t i = 0; i < agents->unheard.count; i++) {
        if (agents->unheard.items[i] == op_id) {
            agents->unheard.items[i] = agents->unheard.items[--agents->unheard.count];
            mu_execution_start(core, agents, pending);
            return;
        }
    }
}

/* Returns whether the migration goes on waiting. Only the source can give it back, and does so when
 * the target has published that it has no lease. */
static bool
outgoing_wait_or_abort(struct mu_core *core, struct mu_agents *agents,
                       const struct mu_pending_op *pending)
{
    const struct mu_state_node *target = target_find(core, pending);

    if (mu_execution_is_inherited(agents, pending) &&
        (is_lost(core, target) || mu_lease_report_is_lapsed(core, pending->migrate_target))) {
        mu_execution_fail(core, pending, "the target was lost during the migration");
    } else if (is_lost(core, target)) {
        mu_execution_fail(core, pending,
                          "the target node was lost before the live migration started");
    } else if (mu_lease_report_is_lapsed(core, pending->migrate_target)) {
        mu_execution_refuse(core, pending->op_id);
    } else {
        return true;
    }
    return false;
}

void
mu_migration_retry_or_abort(struct mu_core *core, struct mu_agents *agents)
{
    size_t count = agents->arrivals.count;
    size_t kept = 0;

    agents->arrivals.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct mu_pending_op *pending =
            mu_state_find_pending_op(&core->state, agents->arrivals.items[i]);

        if (pending) {
            mu_migration_acknowledge(core, pending);
        }
    }
    for (size_t i = 0; i < agents->unheard.count; i++) {
        const struct mu_pending_op *pending =
            mu_state_find_pending_op(&core->state, agents->unheard.items[i]);

        if (pending && outgoing_wait_or_abort(core, agents, pending)) {
            agents->unheard.items[kept++] = pending->op_id;
        }
    }
    agents->unheard.count = kept;
}
