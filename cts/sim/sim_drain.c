/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_drain.h"

#include "base/array.h"
#include "cts/sim/sim.h"
#include "model/override.h"
#include "procedure/drain_director.h"
#include "replica/feature.h"

enum { POLL_US = 1000000, TIMEOUT_MS = 10000, STANDBY_MS = 20000 };

static int64_t
draw(struct mu_sim *sim, int64_t min, int64_t max)
{
    return mu_sim_world_draw(&sim->drain.prng, min, max);
}

bool
mu_sim_drain_has_standby(const struct mu_sim *sim, const struct mu_state *state)
{
    struct mu_overrides overrides;
    struct mu_arena arena;
    bool is_found;

    if (sim->drain.owner == 0 || !state->config) {
        return false;
    }
    mu_arena_init(&arena, 1 << 24);
    overrides = mu_override_list(&arena, state->config);
    is_found = MU_ANY(one, overrides.items, overrides.count,
                      one->kind == MU_OVERRIDE_STANDBY && one->is_ours && one->until_ms != 0);
    mu_arena_done(&arena);
    return is_found;
}

static void
request_submit(struct mu_sim *sim, uint32_t node, struct mu_procedure_request request)
{
    const struct mu_job_entry entry = mu_procedure_make_entry(request, &sim->world.arena);

    mu_sim_procedure_submit(sim, node, &entry);
}

/* The other checks expect the standby of each configuration to stay, and a drain would replace it.
 */
static bool
has_configured_standby(const struct mu_sim *sim, uint32_t node)
{
    return MU_ANY(one, sim->configs.versions, sim->configs.versions_count,
                  one->wishes.standby == node);
}

static bool
drain_start(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    struct mu_sim_drain *self = &sim->drain;
    const uint32_t target = (uint32_t)draw(sim, 1, sim->options.nodes_count);
    /* A date from a clock that is ahead would outlast the run after that clock is corrected. */
    const int64_t true_ms = mu_sim_node_wall_ms(sim, node) - sim->nodes[node].wall_skew_ms;
    const int64_t now_ms = state->wall_ms < true_ms ? state->wall_ms : true_ms;
    struct mu_drain_record drain = {.owner = self->owner + 1,
                                    .node = sim->nodes[target].name,
                                    .timeout_ms = TIMEOUT_MS,
                                    .standby_end_ms = now_ms + STANDBY_MS,
                                    .needs_same_config = !self->is_last,
                                    .user = "root",
                                    .message = "of a drain"};

    self->owner++;
    if (mu_state_level(state) < MU_FEATURE_DIRECTED_DRAIN || has_configured_standby(sim, target)) {
        return false;
    }
    drain.is_strict = !self->is_last && draw(sim, 0, 3) == 0;
    self->target = target;
    self->serial = 0;
    self->is_killed = draw(sim, 0, 1) == 0;
    mu_sim_story_tell(sim, node, "starts a drain of %s", drain.node);
    request_submit(sim, node, mu_drain_director_make_start(state, drain));
    return true;
}

static void
on_poll(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const uint32_t node = mu_sim_procedure_draw_node(sim);
    const struct mu_state *state = node ? mu_core_get_state(sim->nodes[node].core) : NULL;
    const struct mu_drain_record *drain;

    if (sim->world.now_us >= sim->options.faults_us || sim->world.now_us >= sim->options.heal_us) {
        return;
    }
    mu_sim_world_after(&sim->world, POLL_US, *event);
    if (!state || !state->config) {
        return;
    }
    drain = mu_procedure_find_drain(&state->jobs.procedures, sim->drain.owner);
    if (!drain || sim->drain.is_killed) {
        if (draw(sim, 0, 2 * (int64_t)sim->drain.owner) == 0) {
            (void)drain_start(sim, node, state);
        }
    } else if (!mu_drain_record_is_open(drain) || draw(sim, 0, 5) == 0) {
        request_submit(sim, node,
                       (struct mu_procedure_request){.action = mu_drain_record_is_open(drain)
                                                                   ? MU_PROCEDURE_CANCEL
                                                                   : MU_PROCEDURE_FINISH,
                                                     .kind = MU_PROCEDURE_DRAIN,
                                                     .owner = drain->owner,
                                                     .node = drain->node});
    }
}

void
mu_sim_drain_init(struct mu_sim *sim)
{
    mu_sim_procedure_init(sim);
    mu_sim_feature_init_prng(&sim->drain.prng, sim->options.seed, MU_SIM_DRAIN);
    mu_sim_world_after(&sim->world, POLL_US, (struct mu_sim_event){.handler = on_poll});
}

bool
mu_sim_drain_advance(struct mu_sim *sim, const struct mu_state *state)
{
    if (!mu_sim_has(&sim->options, MU_SIM_DRAIN) || sim->drain.is_last) {
        return false;
    }
    sim->drain.is_last = true;
    return drain_start(sim, mu_check_live_observer(sim), state);
}

void
mu_sim_drain_check(struct mu_sim *sim, const struct mu_state *state)
{
    struct mu_sim_drain *self = &sim->drain;
    const struct mu_drain_record *drain =
        mu_procedure_find_drain(&state->jobs.procedures, self->owner);
    const char *stage;

    if (!drain || drain->progress.serial <= self->serial) {
        return;
    }
    self->serial = drain->progress.serial;
    stage = mu_drain_record_stage_name(drain->progress.stage);
    mu_sim_feature_note(sim, MU_SIM_DRAIN);
    mu_sim_story_tell(sim, 0, "the drain is %s %s%s", stage, drain->progress.obstacle,
                      drain->progress.incident);
    if (!self->is_last || mu_drain_record_is_open(drain)) {
        return;
    }
    if (drain->progress.stage > MU_DRAIN_OCCUPIED || !mu_sim_drain_has_standby(sim, state)) {
        mu_sim_fail(sim, "P5: a drain without faults is %s, or has set no standby", stage);
    }
    for (uint32_t i = 0; drain->progress.stage == MU_DRAIN_EMPTY && i < sim->agents.names_count;
         i++) {
        if (sim->agents.instances[self->target][i].is_active) {
            mu_sim_fail(sim, "P5: %s is drained, but runs %s", drain->node, sim->agents.names[i]);
        }
    }
}
