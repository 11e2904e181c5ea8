/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/probe_set.h"

#include "model/inactive.h"
#include "sched/action.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/remote_order.h"

/* All sets wait for all connections that are being made. One that waits for a resource could close
 * a cycle. */
static bool *
ordered_resources_mark(struct mu_sched *sched)
{
    bool *is_ordered = mu_arena_new(sched->arena, bool, sched->resources.count + 1);

    for (size_t i = 0; i < sched->orderings.count; i++) {
        const struct mu_ordering *ordering = &sched->orderings.items[i];

        if (ordering->then_resource && ordering->first_resource != ordering->then_resource &&
            (ordering->id || ordering->first_resource)) {
            is_ordered[ordering->then_resource->index] = true;
        }
    }
    return is_ordered;
}

struct mu_probe_set_nodes
mu_probe_set_classify_nodes(struct mu_sched *sched, const bool *probed)
{
    struct mu_probe_set_nodes nodes = {0};
    const bool *is_ordered;

    if (!sched->has_remote || !sched->status->has_probe_sets) {
        return nodes;
    }
    is_ordered = ordered_resources_mark(sched);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];
        const struct mu_sched_resource *connection = node->connection;

        if (!probed[i] || !node->is_live || node->is_guest || node->is_pending || !connection) {
            continue;
        }
        if (mu_remote_order_is_connected(sched, node)) {
            mu_node_set_add(&nodes.connected, i);
        } else if (mu_remote_order_is_connecting(sched, node) && !connection->parent &&
                   !is_ordered[connection->index]) {
            mu_node_set_add(&nodes.connecting, i);
        }
    }
    nodes.is_any =
        !mu_node_set_is_empty(&nodes.connected) || !mu_node_set_is_empty(&nodes.connecting);
    return nodes;
}

bool
mu_probe_set_applies(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_agent_spec agent = {
        .class_name = resource->class_name, .provider = resource->provider, .type = resource->type};

    return !resource->is_removed && !resource->is_fence_device && !resource->container &&
           !resource->discovery && !resource->has_exclusive_discovery &&
           !mu_state_top(resource)->has_exclusive_discovery &&
           !(sched->has_unfencing && resource->traits->requires == MU_REQUIRES_UNFENCING) &&
           mu_inactive_applies(sched->config, resource->name, &agent);
}

struct mu_node_set
mu_probe_set_find_unknown(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                          const struct mu_node_set *nodes)
{
    struct mu_node_set unknown = {0};

    for (uint32_t i = 0; i < sched->words; i++) {
        unknown.words[i] = nodes->words[i] & ~resource->known[i];
    }
    return unknown;
}

struct mu_sched_action *
mu_probe_set_get_gate(struct mu_sched *sched, const struct mu_node_set *connecting)
{
    struct mu_sched_action *gate = sched->probe_set_gate;

    if (gate) {
        return gate;
    }
    gate = mu_action_get_point(sched, "remote_nodes_connected");
    mu_action_require(gate);
    MU_NODE_SET_FOREACH(node, connecting) {
        mu_order_after(sched, gate, sched->nodes[node].connection, MU_VERB_START, MU_ORDER_ORDERED);
    }
    sched->probe_set_gate = gate;
    return gate;
}

static bool
is_reachable(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    if (!mu_state_is_well(node) || !node->connection) {
        return false;
    }
    MU_ACTION_FOREACH(start, node->connection, mu_key(MU_VERB_START), MU_STATE_NONE)
    {
        if (mu_action_is_in_plan(sched, start)) {
            return true;
        }
    }
    return node->connection->running_on.count > 0;
}

void
mu_probe_set_prune(struct mu_sched *sched)
{
    struct mu_node_set unreachable = {0};
    bool is_gate_used = false;

    for (uint32_t i = 0; sched->probe_sets.count > 0 && i < sched->nodes_count; i++) {
        if (!is_reachable(sched, &sched->nodes[i])) {
            mu_node_set_add(&unreachable, i);
        }
    }
    for (size_t i = 0; i < sched->probe_sets.count; i++) {
        struct mu_sched_action *probe = sched->probe_sets.items[i];

        *probe->nodes = mu_node_set_subtract(probe->nodes, &unreachable);
        if (mu_node_set_is_empty(probe->nodes)) {
            mu_action_clear(probe, MU_FLAG_RUNNABLE);
        } else {
            probe->node = mu_node_set_find_next(probe->nodes, 0);
        }
    }
    for (const struct mu_edge *edge = sched->probe_set_gate ? sched->probe_set_gate->after : NULL;
         edge; edge = edge->next_after) {
        is_gate_used |= mu_action_is_in_plan(sched, edge->then);
    }
    if (sched->probe_set_gate && !is_gate_used) {
        mu_action_clear(sched->probe_set_gate, MU_FLAG_RUNNABLE);
    }
}
