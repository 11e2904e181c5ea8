/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_drill.h"

#include "cts/sim/sim.h"
#include "procedure/drill_override.h"
#include "procedure/drill_step.h"
#include "replica/feature.h"
#include "sched/intent.h"
#include "sched/sched.h"

enum { POLL_US = 500000 };

static int64_t
draw(struct mu_sim *sim, int64_t min, int64_t max)
{
    return mu_sim_world_draw(&sim->drill.prng, min, max);
}

static bool
has_override(const struct mu_sim *sim, const struct mu_state *state, bool includes_late)
{
    struct mu_overrides overrides;
    struct mu_arena arena;
    bool is_found = false;

    if (sim->drill.expiries.count == 0 || !state->config) {
        return false;
    }
    mu_arena_init(&arena, 1 << 24);
    overrides = mu_override_list(&arena, state->config);
    for (uint32_t i = 0; i < overrides.count; i++) {
        for (size_t k = 0; k < sim->drill.expiries.count; k++) {
            const struct mu_sim_drill_expiry *expiry = &sim->drill.expiries.items[k];

            is_found |= overrides.items[i].until_ms == expiry->until_ms &&
                        (includes_late || !expiry->is_late);
        }
    }
    mu_arena_done(&arena);
    return is_found;
}

bool
mu_sim_drill_awaits_expiry(const struct mu_sim *sim, const struct mu_state *state)
{
    return has_override(sim, state, false);
}

/* A move or a ban gets the first resource that can leave the origin. Returns whether any service
 * is tested. */
static bool
services_list(struct mu_arena *arena, const struct mu_snapshot *snapshot,
              struct mu_drill_record *drill)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_plan *plan = mu_sched_plan(arena, snapshot, MU_SCHED_STATE);
    bool has_test = false;

    drill->services = mu_arena_new(arena, struct mu_drill_service, 2 * config->resources_count + 1);
    for (uint32_t i = 0; i < 2 * config->resources_count; i++) {
        const bool is_promoted = i % 2 == 1;
        struct mu_drill_service one = {
            .id = config->resources[i / 2].id,
            .top = config->resources[mu_config_outermost(config, i / 2)].id,
            .is_promoted = is_promoted,
            .needs_stop = is_promoted,
            .has_copies = !is_promoted && mu_intent_is_multi_instance(config, i / 2)};

        one.home = mu_drill_step_list_service_nodes(arena, snapshot, plan, &one, false);
        if (one.id[0] != 'p' || one.home.count == 0) {
            continue;
        }
        one.is_tested = mu_drill_record_find_host(one.home, drill->origin) &&
                        (drill->method > MU_DRILL_BAN || (!has_test && !one.has_copies));
        if (one.is_tested && drill->method <= MU_DRILL_BAN) {
            drill->resource = one.top;
            drill->is_promotable = is_promoted;
        }
        has_test |= one.is_tested;
        drill->services[drill->services_count++] = one;
    }
    return has_test;
}

static void
request_submit(struct mu_sim *sim, uint32_t node, struct mu_procedure_request request)
{
    struct mu_job_entry entry;

    request.kind = MU_PROCEDURE_DRILL;
    request.owner = sim->drill.owner;
    request.duration_ms = MU_DRILL_LIFETIME_MS / 2;
    entry = mu_procedure_make_entry(request, &sim->world.arena);
    mu_sim_procedure_submit(sim, node, &entry);
}

static void
drill_start(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    struct mu_arena *arena = &sim->checks.scratch;
    const uint32_t count = sim->options.nodes_count;
    const uint32_t origin = (uint32_t)draw(sim, 1, count);
    struct mu_drill_record drill = {.owner = sim->drill.owner + 1,
                                    .origin = sim->nodes[origin].name,
                                    .target = sim->nodes[origin % count + 1].name,
                                    .user = "root",
                                    .message = "of a live drill"};
    const bool may_fence = !sim->drill.has_run_last && origin != node &&
                           state->members_count == count && mu_sim_votes_tolerates(sim, origin);
    struct mu_doc *cib;

    drill.method =
        (enum mu_drill_method)draw(sim, 0, may_fence ? MU_DRILL_FENCE : MU_DRILL_STANDBY);
    drill.timeout_ms = draw(sim, 2000, 20000);
    mu_arena_reset(arena);
    if (!services_list(arena, mu_core_make_snapshot(sim->nodes[node].core, arena, state->wall_ms),
                       &drill) ||
        mu_doc_parse(state->config_xml, &cib, NULL) < 0) {
        return;
    }
    drill.listed = mu_drill_override_list_remotes(arena, cib);
    mu_doc_free(cib);
    sim->drill.owner = drill.owner;
    sim->drill.serial = 0;
    sim->drill.fence_target = drill.method == MU_DRILL_FENCE ? origin : 0;
    mu_sim_story_tell(sim, node, "starts a live drill of %s, method %d", drill.origin,
                      (int)drill.method);
    request_submit(sim, node, (struct mu_procedure_request){.node = drill.origin, .drill = drill});
}

void
mu_sim_drill_start(struct mu_sim *sim, uint32_t node, uint32_t origin)
{
    const struct mu_drill_record drill = {.owner = ++sim->drill.owner,
                                          .method = MU_DRILL_STANDBY,
                                          .origin = sim->nodes[origin].name,
                                          .timeout_ms = MU_DRILL_LIFETIME_MS,
                                          .user = "root",
                                          .message = "of a live drill"};

    mu_sim_procedure_init(sim);
    sim->drill.serial = 0;
    request_submit(sim, node, (struct mu_procedure_request){.node = drill.origin, .drill = drill});
}

void
mu_sim_drill_abort(struct mu_sim *sim, uint32_t node)
{
    request_submit(sim, node, (struct mu_procedure_request){.action = MU_PROCEDURE_CANCEL});
}

/* The command is killed when the faults end, at the latest. */
static void
on_poll(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const uint32_t node = mu_sim_procedure_draw_node(sim);
    const struct mu_state *state = node ? mu_core_get_state(sim->nodes[node].core) : NULL;
    const struct mu_drill_progress *progress;

    if (sim->world.now_us >= sim->options.faults_us || sim->world.now_us >= sim->options.heal_us) {
        return;
    }
    mu_sim_world_after(&sim->world, POLL_US, *event);
    if (!state || !state->config || mu_state_level(state) < MU_FEATURE_PROCEDURE) {
        return;
    }
    progress = &state->jobs.procedures.drill.progress;
    if (!mu_procedure_has_drill(&state->jobs.procedures)) {
        if (mu_procedure_find_active(&state->jobs, state->wall_ms).kind == MU_PROCEDURE_NONE &&
            (mu_core_is_idle(sim->nodes[node].core) || draw(sim, 0, 7) == 0) &&
            !has_override(sim, state, true) && draw(sim, 0, 2 * (int64_t)sim->drill.owner) == 0) {
            drill_start(sim, node, state);
        }
    } else if (draw(sim, 0, 60) == 0) {
        mu_sim_drill_abort(sim, node);
    } else if (sim->drill.fence_target && sim->drill.fence_target != node &&
               progress->stage == MU_DRILL_LEAVING && progress->is_applied) {
        mu_sim_client_fence(sim, node, sim->drill.fence_target, NULL);
        sim->drill.fence_target = 0;
    }
}

void
mu_sim_drill_init(struct mu_sim *sim)
{
    mu_sim_procedure_init(sim);
    mu_sim_feature_init_prng(&sim->drill.prng, sim->options.seed, MU_SIM_DRILL);
    mu_sim_world_after(&sim->world, POLL_US, (struct mu_sim_event){.handler = on_poll});
}

bool
mu_sim_drill_advance(struct mu_sim *sim, const struct mu_state *state)
{
    const uint64_t owner = sim->drill.owner;

    if (!mu_sim_has(&sim->options, MU_SIM_DRILL) || sim->drill.has_run_last ||
        sim->drill.expiries.count > 0 || mu_state_level(state) < MU_FEATURE_PROCEDURE) {
        return false;
    }
    sim->drill.has_run_last = true;
    for (uint32_t i = 0; i < sim->options.nodes_count && sim->drill.owner == owner; i++) {
        drill_start(sim, mu_check_live_observer(sim), state);
    }
    return true;
}

void
mu_sim_drill_check(struct mu_sim *sim, const struct mu_state *state)
{
    const struct mu_drill_progress *progress = &state->jobs.procedures.drill.progress;
    const struct mu_drill_outcome *outcomes = progress->outcomes;
    const int64_t true_ms = mu_sim_node_wall_ms(sim, 1) - sim->nodes[1].wall_skew_ms;

    if (state->jobs.procedures.drill.owner != sim->drill.owner ||
        progress->serial <= sim->drill.serial) {
        return;
    }
    sim->drill.serial = progress->serial;
    *mu_vec_add(&sim->world.arena, &sim->drill.expiries) = (struct mu_sim_drill_expiry){
        .until_ms = progress->until_ms,
        .is_late =
            sim->jobs.has_clock_jumped && progress->until_ms > true_ms + MU_DRILL_LIFETIME_MS};
    mu_check_repeats_note_change(sim);
    mu_sim_story_tell(sim, 0, "the live drill is in stage %d; causes %d %d %d %d",
                      (int)progress->stage, (int)outcomes[MU_DRILL_LEAVING].cause,
                      (int)outcomes[MU_DRILL_AWAY].cause, (int)outcomes[MU_DRILL_RETURNING].cause,
                      (int)outcomes[MU_DRILL_RELEASING].cause);
    if (progress->stage == MU_DRILL_LEAVING && progress->is_applied) {
        mu_sim_feature_note(sim, MU_SIM_DRILL);
    }
    if (progress->stage == MU_DRILL_DONE &&
        outcomes[MU_DRILL_RELEASING].cause != MU_DRILL_CAUSE_REFUSED &&
        has_override(sim, state, true)) {
        mu_sim_fail(sim, "P4: a live drill has ended, and has left an override behind");
    }
}
