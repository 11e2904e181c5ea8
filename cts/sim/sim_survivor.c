/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_survivor.h"

#include <inttypes.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "replica/state.h"

enum { PATIENCE_US = 8000000 };

/* An intact disk is one with a configuration, if there is any. */
static uint32_t
draw_survivor(struct mu_sim *sim)
{
    uint32_t count = sim->options.nodes_count;
    uint32_t node = (uint32_t)mu_sim_world_draw(&sim->prng, 1, count);

    for (uint32_t i = 0; i < count && sim->nodes[node].disk.configs_count == 0;
         i++) {
        node = node % count + 1;
    }
    return node;
}

void
mu_sim_survivor_begin(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;

    self->node = draw_survivor(sim);
    self->asked_us = sim->world.now_us;
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (node != self->node) {
            mu_sim_node_destroy(sim, node);
        }
    }
    if (mu_sim_world_chance(&sim->prng, 600)) {
        mu_sim_story_tell(sim, self->node, "loses power, too");
        mu_sim_node_power_off(sim, self->node);
    }
}

/* The operator accepts that the cluster continues from this disk, without what
 * only the others know. R1 takes over from the checks of a single history. */
static void
history_fork(struct mu_sim *sim)
{
    struct mu_check *checks = &sim->checks;

    sim->survivor.is_forced = true;
    sim->survivor.acked_version = checks->acked.version;
    checks->acked = (struct mu_check_acked){0};
    checks->newest_epoch = checks->newest_index = 0;
    checks->passed_over = 0;
    memset(checks->versions, 0, sizeof(checks->versions));
    memset(checks->revisions, 0, sizeof(checks->revisions));
}

static bool
is_waiting_for_others(const struct mu_sim *sim)
{
    const struct mu_state *state =
        mu_core_get_state(sim->nodes[sim->survivor.node].core);

    return !mu_sim_node_is_active(sim, sim->survivor.node) ||
           !state->is_quorate || !state->is_complete;
}

static void
configure(struct mu_sim *sim, uint32_t version)
{
    if (version > 0) {
        mu_sim_client_configure(sim, sim->survivor.node,
                                sim->configs.versions[version - 1].xml);
    }
}

bool
mu_sim_survivor_is_changing(const struct mu_sim *sim)
{
    return sim->clients.acked_count < sim->survivor.acked_count;
}

void
mu_sim_survivor_tend(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;
    const struct mu_core *core = sim->nodes[self->node].core;
    uint32_t version;

    if (!core || self->running_version > 0 ||
        sim->world.now_us - self->asked_us < PATIENCE_US) {
        return;
    }
    self->asked_us = sim->world.now_us;
    if (is_waiting_for_others(sim)) {
        if (!self->is_forced) {
            history_fork(sim);
        }
        (void)mu_sim_client_ask(
            sim, self->node,
            &(struct mu_event){.request.type = MU_REQUEST_FORCE_START});
        mu_sim_client_clean(sim);
        return;
    }
    /* A disk without a configuration gets it from a backup; a standby is ended.
     */
    version = mu_sim_config_recognise(sim, mu_core_get_state(core)->config_xml);
    if (version == 0 ||
        sim->configs.versions[version - 1].wishes.standby == self->node ||
        mu_sim_survivor_is_changing(sim)) {
        sim->configs.wishes.standby = 0;
        configure(sim, mu_sim_config_end_maintenance(sim));
    }
}

/* Each version builds on those before it: a later one that is kept has the
 * change. */
static bool
is_in_log(struct mu_sim *sim, const struct mu_state *state, uint32_t version)
{
    for (uint32_t i = 0; i < state->revisions.count; i++) {
        struct mu_span xml;

        mu_arena_reset(&sim->checks.scratch);
        if (mu_revision_content(state, &state->revisions.items[i],
                                &sim->checks.scratch, &xml) == 0 &&
            mu_sim_config_recognise(sim, xml) >= version &&
            (mu_sim_config_recognise(sim, xml) == version ||
             strcmp(state->revisions.items[i].author.program,
                    MU_REVISION_KEPT) == 0)) {
            return true;
        }
    }
    return false;
}

static bool
repair_one(struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (sim->nodes[node].is_dead) {
            sim->nodes[node].is_dead = false;
            mu_sim_node_power_on(sim, node);
            return true;
        }
    }
    return false;
}

bool
mu_sim_survivor_advance(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;
    const struct mu_state *state =
        mu_core_get_state(sim->nodes[self->node].core);
    uint32_t version = mu_sim_config_recognise(sim, state->config_xml);

    if (!self->has_changed) {
        self->has_changed = true;
        if (mu_sim_world_chance(&sim->prng, 500)) {
            self->acked_count = sim->clients.acked_count + 1;
            return true;
        }
    }
    if (self->running_version == 0 && mu_sim_world_chance(&sim->prng, 500)) {
        return false;
    }
    if (self->running_version > 0 && self->running_version != version) {
        mu_sim_fail(sim,
                    "R1: a node has returned, and version %" PRIu32
                    " has replaced version %" PRIu32,
                    version, self->running_version);
    }
    self->running_version = version;
    if (repair_one(sim)) {
        return true;
    }
    if (self->acked_version > 0 &&
        !is_in_log(sim, state, self->acked_version)) {
        mu_sim_fail(sim,
                    "R1: version %" PRIu32 " was acknowledged, and is not kept",
                    self->acked_version);
    }
    return false;
}
