/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_balance.h"

#include "cts/sim/sim.h"
#include "load/report.h"
#include "procedure/balance_step.h"

enum {
    MEASURE_US = 1000000,
    LINGER_US = 10000000, /* Of the overload, after the faults. */
    CAPACITY = 1000,      /* Of CPU and of memory. */
    OTHER_MILLI = 600,
    HEAVY_MILLI = 300,
    LIGHT_MILLI = 2,
};

static void
overload_draw(struct mu_sim *sim)
{
    struct mu_sim_balance *self = &sim->balance;
    int64_t count = 0;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        for (uint32_t i = 0; i < sim->agents.names_count; i++) {
            if (sim->agents.instances[node][i].is_active &&
                mu_sim_config_instances_max(sim, i) == 1 &&
                mu_sim_world_draw(&self->prng, 0, count++) == 0) {
                self->node = node;
                self->resource = i;
            }
        }
    }
    if (count > 0) {
        self->until_us = sim->world.now_us + mu_sim_world_draw(&self->prng, 4000000, 25000000);
    }
}

/* As in the daemon, a report is sent for a change, and as a heartbeat. */
static void
load_report(struct mu_sim *sim, uint32_t node)
{
    struct mu_sim_balance *self = &sim->balance;
    struct mu_sim_balance_report *last = &self->reports[node];
    struct mu_load_resource *resources =
        mu_arena_new(&sim->world.arena, struct mu_load_resource, sim->agents.names_count + 1);
    struct mu_load load = {.cpu_capacity_milli = CAPACITY,
                           .cpu_used_milli = node == self->node ? OTHER_MILLI : 0,
                           .memory_total_mib = CAPACITY,
                           .memory_available_mib = CAPACITY,
                           .resources = resources};

    for (uint32_t i = 0; i < sim->agents.names_count; i++) {
        const int32_t milli = i == self->resource ? HEAVY_MILLI : LIGHT_MILLI;

        if (sim->agents.instances[node][i].is_active) {
            resources[load.resources_count++] =
                (struct mu_load_resource){.id = sim->agents.names[i], .cpu_milli = milli};
            load.cpu_used_milli += milli;
        }
    }
    if (last->generation == sim->nodes[node].generation &&
        last->used_milli == load.cpu_used_milli &&
        (sim->world.now_us - last->sent_us) / 1000 < MU_LOAD_HEARTBEAT_MS) {
        return;
    }
    *last = (struct mu_sim_balance_report){sim->nodes[node].generation, load.cpu_used_milli,
                                           sim->world.now_us};
    *(load.cpu_used_milli >= OTHER_MILLI + HEAVY_MILLI ? &load.cpu_short_ms : &load.calm_ms) =
        MEASURE_US / 1000;
    mu_sim_node_push(sim, node, &(struct mu_event){.type = MU_EVENT_LOAD, .load = &load});
}

/* The later stages require that no resource moves without a failure. */
static void
on_measure(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (sim->checks.well_us != 0 || sim->world.now_us > sim->options.calm_us + LINGER_US) {
        sim->balance.node = 0;
        sim->balance.until_us = INT64_MAX;
    } else if (sim->world.now_us >= sim->balance.until_us) {
        overload_draw(sim);
    }
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (mu_sim_node_is_active(sim, node) && !sim->nodes[node].is_frozen) {
            load_report(sim, node);
        }
    }
    mu_sim_world_after(&sim->world, MEASURE_US, *event);
}

void
mu_sim_balance_init(struct mu_sim *sim)
{
    mu_sim_procedure_init(sim);
    mu_sim_feature_init_prng(&sim->balance.prng, sim->options.seed, MU_SIM_BALANCE);
    mu_sim_world_after(&sim->world, MEASURE_US, (struct mu_sim_event){.handler = on_measure});
}

void
mu_sim_balance_check(struct mu_sim *sim, const struct mu_state *state)
{
    const struct mu_procedure *current = &state->jobs.procedures.current;

    if (current->kind != MU_PROCEDURE_BALANCE || state->wall_ms >= current->until_ms) {
        return;
    }
    if (mu_balance_step_is_committed(state)) {
        mu_sim_feature_note(sim, MU_SIM_BALANCE);
    }
    if (mu_update_is_unfinished(&state->jobs.update) &&
        mu_update_has_active_node(&state->jobs.update)) {
        mu_sim_fail(sim, "P3: load balancing moves a resource during an update");
    }
}
