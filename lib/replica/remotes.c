/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/remotes.h"

enum { PAUSE_PART = 5 }; /* More than one in so many. */

bool
mu_remotes_is_unreachable(const struct mu_state_node *node)
{
    const struct mu_state_remote *remote = &node->remote;

    return remote->kind == MU_REMOTE_KIND_REMOTE && node->executor_id == 0 &&
           node->state != MU_NODE_STATE_DOWN && !remote->is_released && !remote->is_condemned &&
           (node->state == MU_NODE_STATE_UNCLEAN || remote->silences + remote->attempts > 0);
}

struct mu_remotes_census
mu_remotes_count_unreachable(const struct mu_state *state)
{
    struct mu_remotes_census census = {0};

    for (uint32_t i = 0; state->remotes_count > 0 && i < state->nodes_count; i++) {
        census.total += state->nodes[i].remote.kind == MU_REMOTE_KIND_REMOTE;
        census.unreachable += mu_remotes_is_unreachable(&state->nodes[i]);
    }
    census.is_paused = census.unreachable >= MU_REMOTES_PAUSE_COUNT_MIN &&
                       census.unreachable * PAUSE_PART > census.total;
    return census;
}

const struct mu_config_node *
mu_remotes_find_config(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *entry =
        state->config && node->is_remote ? mu_config_find_node(state->config, node->name) : NULL;

    return entry && entry->connection != MU_CONFIG_NONE ? entry : NULL;
}

const struct mu_state_node *
mu_remotes_find_by_connection(const struct mu_state *state, const char *resource)
{
    const struct mu_config *config = state->config;
    uint32_t index = config && state->remotes_count > 0 ? mu_config_find_resource(config, resource)
                                                        : MU_CONFIG_NONE;
    const struct mu_state_node *node;

    if (index == MU_CONFIG_NONE || config->resources[index].remote_node == MU_CONFIG_NONE) {
        return NULL;
    }
    node = mu_state_find_node(
        state, mu_state_remote_id(config->nodes[config->resources[index].remote_node].name));
    return node && node->is_remote ? node : NULL;
}

bool
mu_remotes_has_link(const struct mu_state_node *node, struct mu_state_link link)
{
    return node->executor_id != 0 && node->remote.link.epoch == link.epoch &&
           node->remote.link.op_id == link.op_id;
}
