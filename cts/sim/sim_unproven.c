/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_unproven.h"

#include "base/array.h"
#include "base/text.h"
#include "cts/sim/sim.h"
#include "replica/feature.h"
#include "replica/state.h"

void
mu_sim_unproven_init(struct mu_sim *sim)
{
    struct mu_sim_trouble trouble = {.until_us = INT64_MAX, .kind = MU_SIM_TROUBLE_FAIL};
    struct mu_prng prng;

    mu_sim_feature_init_prng(&prng, sim->options.seed, MU_SIM_TYPO);
    trouble.resource = mu_sim_agent_resource(
        sim, mu_text_make(&sim->world.arena, "p%d", (int)mu_sim_world_draw(&prng, 0, 3)));
    (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), "start");
    mu_sim_agent_trouble(sim, &trouble);
    if (mu_sim_world_chance(&prng, 500)) {
        (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), "monitor");
        mu_sim_agent_trouble(sim, &trouble);
    }
    trouble.kind = mu_sim_world_chance(&prng, 300) ? MU_SIM_TROUBLE_HANG : MU_SIM_TROUBLE_FAIL;
    (void)mu_text_format(trouble.op_name, sizeof(trouble.op_name), "stop");
    mu_sim_agent_trouble(sim, &trouble);
}

/* Deleting a resource that has never run is the documented way out of its failed stop. */
static void
forget_deleted(struct mu_sim *sim, const struct mu_state *state)
{
    struct mu_sim_agents *agents = &sim->agents;

    for (uint32_t k = 0; state->config && k < agents->names_count; k++) {
        if (!agents->has_stop_failed[k] || agents->was_active[k] || !state->is_complete ||
            mu_config_find_resource(state->config, agents->names[k]) != MU_CONFIG_NONE) {
            continue;
        }
        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            struct mu_sim_instance *instance = &agents->instances[node][k];

            instance->may_be_known_active &= instance->is_active || instance->is_starting;
        }
    }
}

void
mu_sim_unproven_check(struct mu_sim *sim, const struct mu_state *state)
{
    const struct mu_sim_agents *agents = &sim->agents;

    if (state->unproven.blocks_count > 0) {
        mu_sim_feature_note(sim, MU_SIM_TYPO);
    }
    forget_deleted(sim, state);
    sim->checks.was_level_old |= mu_state_level(state) < MU_FEATURE_UNPROVEN;
    if (sim->checks.was_level_old || sim->checks.was_state_lost) {
        return;
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const char *cause = state->fences[i].cause_resource;

        for (uint32_t k = 0; cause && *cause && k < agents->names_count; k++) {
            /* The real stop of a fence device runs no agent, so a broken one cannot fail it. */
            if (agents->has_stop_failed[k] && !agents->was_active[k] && !agents->is_device[k] &&
                mu_text_is_instance(cause, agents->names[k])) {
                mu_sim_fail(sim, "N1: a node is fenced for %s, which has never run", cause);
            }
        }
    }
}
