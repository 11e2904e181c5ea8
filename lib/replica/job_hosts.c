/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/job_hosts.h"

#include "base/vec.h"
#include "model/rule.h"
#include "replica/remotes.h"

uint32_t
mu_job_hosts_list_attributes(const struct mu_state *state, const struct mu_state_node *node,
                             int64_t wall_ms, struct mu_arena *arena,
                             const struct mu_pair **ret_attributes)
{
    const struct mu_config_node *configured =
        state->config ? mu_config_find_node(state->config, node->name) : NULL;
    const struct mu_rule_input input = {.now_ms = wall_ms};
    MU_VEC(struct mu_pair) pairs = {0};

    *mu_vec_add(arena, &pairs) = (struct mu_pair){"#uname", node->name};
    for (uint32_t i = 0; i < node->attributes_count; i++) {
        *mu_vec_add(arena, &pairs) =
            (struct mu_pair){node->attributes[i].name, node->attributes[i].value};
    }
    for (uint32_t i = 0; configured && i < configured->attributes.count; i++) {
        const struct mu_config_block *block = &configured->attributes.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const char *name = block->pairs[k].name;

            *mu_vec_add(arena, &pairs) = (struct mu_pair){
                name, mu_config_lookup(&configured->attributes, name, &input, NULL)};
        }
    }
    *ret_attributes = pairs.items;
    return (uint32_t)pairs.count;
}

/* A remote node has the address of its connection. The name of a member must resolve. */
static const char *
node_address(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *configured =
        node->is_remote ? mu_remotes_find_config(state, node) : NULL;
    const struct mu_rule_input input = {.now_ms = state->wall_ms};
    const char *const names[] = {"addr", "server"};

    for (size_t i = 0; configured && i < sizeof(names) / sizeof(names[0]); i++) {
        const char *address = mu_config_lookup(
            &state->config->resources[configured->connection].params, names[i], &input, NULL);

        if (address && *address) {
            return address;
        }
    }
    return node->name;
}

uint32_t
mu_job_hosts_list(const struct mu_state *state, const struct mu_job *job, struct mu_arena *arena,
                  struct mu_pair **ret_hosts)
{
    MU_VEC(struct mu_pair) hosts = {0};

    for (uint32_t i = 0; i < state->jobs.runs_count; i++) {
        const struct mu_job_run *run = &state->jobs.runs[i];
        const struct mu_state_node *node =
            run->job == job->id ? mu_state_find_node(state, run->node_id) : NULL;

        if (node) {
            *mu_vec_add(arena, &hosts) = (struct mu_pair){node->name, node_address(state, node)};
        }
    }
    *ret_hosts = hosts.items;
    return (uint32_t)hosts.count;
}
