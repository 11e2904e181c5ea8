/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "cts/sim/sim.h"
#include "procedure/procedure_step.h"
#include "replica/fence.h"
#include "replica/remotes.h"

enum { LOOK_US = 500000, CALM_US = 3000000, OVERDUE_US = 5000000, LOCKED_US = 30000000 };

static void on_look(struct mu_sim *sim, const struct mu_sim_event *event);

static bool
wait_for(struct mu_sim *sim, uint32_t node, const char *what)
{
    sim->checks.waits_for = what;
    sim->checks.waits_node = node;
    return false;
}

static uint32_t
living_count(const struct mu_sim *sim)
{
    uint32_t count = 0;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        count += !sim->nodes[node].is_dead;
    }
    return count;
}

uint32_t
mu_check_live_observer(const struct mu_sim *sim)
{
    uint32_t node = sim->survivor.node != 0 ? sim->survivor.node : 1;

    return sim->nodes[node].is_dead ? node % sim->options.nodes_count + 1 : node;
}

/* Operators switch on what a fencing has switched off, and start what has
 * stopped in order. */
static void
tend(struct mu_sim *sim, uint32_t node)
{
    struct mu_sim_node *self = &sim->nodes[node];

    mu_sim_node_power_on(sim, node);
    if (!self->core && self->is_ended) {
        mu_sim_node_start(sim, node);
    }
}

/* A cleanup of all nodes keeps the block on a node that is down; the operator has to name it. A
 * cleanup in the losing half of a split is lost, and has to be repeated. */
static void
blocks_clean_up(struct mu_sim *sim, const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->unproven.blocks_count; i++) {
        const struct mu_state_node *node =
            mu_state_find_node(state, state->unproven.blocks[i].node_id);

        if (node && (node->state == MU_NODE_STATE_DOWN || node->state == MU_NODE_STATE_ACTIVE)) {
            struct mu_event event = {
                .request = {.type = MU_REQUEST_CLEANUP,
                            .node = mu_arena_strdup(&sim->world.arena, node->name)}};

            (void)mu_sim_client_ask(sim, state->members[0].node_id, &event);
            return;
        }
    }
}

/* What waits for a node that has left in order waits for ever when that node is
 * on standby now: operators end that. */
static void
unlock(struct mu_sim *sim)
{
    const struct mu_state *state = NULL;

    for (uint32_t node = 1; !state && node <= sim->options.nodes_count;
         node++) {
        state = mu_sim_node_is_active(sim, node)
                    ? mu_core_get_state(sim->nodes[node].core)
                    : NULL;
    }
    if (state && state->locks_count == 0) {
        blocks_clean_up(sim, state);
    }
    for (uint32_t i = 0; state && i < state->locks_count; i++) {
        struct mu_event event = {.request = {.type = MU_REQUEST_CLEANUP, .is_all = true}};

        if (state->locks[i].node_id <= MU_SIM_NODES_MAX) {
            mu_sim_client_refresh(sim, state->locks[i].resource, state->locks[i].node_id);
            continue;
        }
        event.request.resource = mu_arena_strdup(&sim->world.arena, state->locks[i].resource);
        event.request.node = mu_arena_strdup(
            &sim->world.arena, mu_state_find_node(state, state->locks[i].node_id)->name);
        (void)mu_sim_client_ask(sim, state->members[0].node_id, &event);
    }
}

static bool
is_fencing(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->fences_count; i++) {
        if (state->fences[i].state == MU_FENCE_RUNNING ||
            state->fences[i].state == MU_FENCE_PAUSING) {
            return true;
        }
    }
    return false;
}

/* One node alone. */
static bool
is_node_well(struct mu_sim *sim, uint32_t node)
{
    const struct mu_sim_node *self = &sim->nodes[node];
    const struct mu_state *state;

    if (!mu_sim_node_is_active(sim, node) || self->is_frozen) {
        return wait_for(sim, node, "an active daemon");
    }
    state = mu_core_get_state(self->core);
    if (state->members_count != living_count(sim)) {
        return wait_for(sim, node, "a view of all nodes");
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (mu_state_is_voter(&state->nodes[i]) && state->nodes[i].state != MU_NODE_STATE_ACTIVE &&
            !sim->nodes[state->nodes[i].id].is_dead) {
            return wait_for(sim, node, "every node to be active");
        }
    }
    if (!state->is_quorate || !mu_core_is_quorate(self->core)) {
        return wait_for(sim, node, "quorum");
    }
    /* A minority that a node has joined is forced again only when a change asks for it. */
    if (!state->is_complete &&
        (state->members_count == 1 || 2 * state->members_count >= mu_state_count_voters(state))) {
        return wait_for(sim, node, "a complete view");
    }
    if (state->proposal.is_present) {
        return wait_for(sim, node, "a proposal");
    }
    if (is_fencing(state)) {
        return wait_for(sim, node, "a fencing");
    }
    if (mu_procedure_is_in_progress(state) || mu_sim_update_is_staged(sim) || self->downtime_us != 0) {
        return wait_for(sim, node, "a procedure");
    }
    if (mu_sim_drill_awaits_expiry(sim, state)) {
        return wait_for(sim, node, "the end of a drill's override (P4)");
    }
    if (mu_sim_drain_has_standby(sim, state)) {
        return wait_for(sim, node, "the end of a drain's standby");
    }
    if (mu_sim_lease_is_arming(sim, node)) {
        return wait_for(sim, node, "its guard to be armed");
    }
    if (mu_check_jobs_end(sim, node)) {
        return wait_for(sim, node, mu_check_jobs_end(sim, node));
    }
    if (!mu_core_is_idle(self->core)) {
        return wait_for(sim, node, "an empty plan");
    }
    if (mu_sim_alert_is_missing(sim, node)) {
        return wait_for(sim, node, "an alert about the membership (A1)");
    }
    return true;
}

static uint32_t
wanted_count(const struct mu_sim *sim, const struct mu_sim_version *version,
             uint32_t index)
{
    const struct mu_sim_primitive *primitive =
        &version->wishes.primitives[index];
    uint32_t standby = version->wishes.standby;
    uint32_t usable = living_count(sim) - (standby && !sim->nodes[standby].is_dead);

    if (!(version->wanted_mask >> index & 1)) {
        return 0;
    }
    if (primitive->clones) {
        return primitive->clones < usable ? primitive->clones : usable;
    }
    return 1;
}

struct census { /* Of the instances of one primitive. */
    uint32_t active;
    uint32_t promoted;
    uint32_t scored;    /* Active where their agent has said that they would do. */
    uint32_t unwatched; /* Active, and the next run of their monitor is overdue. */
};

static struct census
census_take(struct mu_sim *sim, const char *name, int32_t monitor_s)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[mu_check_live_observer(sim)].core);
    uint32_t resource = mu_sim_agent_resource(sim, name);
    int64_t due_us = sim->world.now_us - monitor_s * INT64_C(1000000) - OVERDUE_US;
    struct census census = {0};
    char score[32];

    (void)mu_text_format(score, sizeof(score), "master-%s", name);
    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node)) {
        const struct mu_sim_instance *instance =
            &sim->agents.instances[node->id][resource];

        if (instance->is_active) {
            census.active++;
            census.promoted += instance->is_promoted;
            census.scored += mu_state_get_attribute(node, score) != NULL;
            census.unwatched += monitor_s > 0 && instance->watched_us < due_us;
        }
    }
    return census;
}

/* What really runs is what is wanted, in the role that is wanted, and is watched. */
static bool
is_truth_well(struct mu_sim *sim, const struct mu_sim_version *version)
{
    static char text[64];
    const char *wrong;

    for (uint32_t i = 0; i < MU_SIM_PRIMITIVES_MAX; i++) {
        const struct mu_sim_primitive *primitive = &version->wishes.primitives[i];
        char name[16];
        struct census census;

        (void)mu_text_format(name, sizeof(name), "p%" PRIu32, i);
        census = census_take(sim, name, primitive->monitor_s);
        if (census.active != wanted_count(sim, version, i)) {
            (void)mu_text_format(text, sizeof(text),
                                 "%s: %" PRIu32 " active, not %" PRIu32, name,
                                 census.active, wanted_count(sim, version, i));
        } else if (primitive->promoted && census.promoted != 1 &&
                   (primitive->is_scored ? census.scored : census.active) > 0) {
            (void)mu_text_format(text, sizeof(text), "%s: %" PRIu32 " promoted, not 1",
                                 name, census.promoted);
        } else if (census.unwatched > 0) {
            (void)mu_text_format(text, sizeof(text), "a monitor of %s", name);
        } else {
            continue;
        }
        return wait_for(sim, 0, text);
    }
    wrong = mu_sim_partial_find_wrong(sim, &version->wishes);
    return !wrong || wait_for(sim, 0, wrong);
}

static bool
is_well(struct mu_sim *sim)
{
    const struct mu_state *state;
    const char *wrong;
    uint32_t version;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (!sim->nodes[node].is_dead && !is_node_well(sim, node)) {
            return false;
        }
    }
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (!sim->nodes[node].is_dead && mu_core_get_coordinator(sim->nodes[node].core) !=
            mu_core_get_coordinator(sim->nodes[mu_check_live_observer(sim)].core)) {
            return wait_for(sim, node, "one coordinator");
        }
    }
    if (!sim->clients.is_configured || mu_sim_survivor_is_changing(sim)) {
        return wait_for(sim, 0, "an acknowledged configuration");
    }
    if (!sim->clients.has_cleaned) {
        return wait_for(sim, 0, "an acknowledged cleanup");
    }
    state = mu_core_get_state(sim->nodes[mu_check_live_observer(sim)].core);
    version = mu_sim_config_recognise(sim, state->config_xml);
    if (version == 0) {
        return wait_for(sim, mu_check_live_observer(sim), "a known configuration");
    }
    wrong = mu_check_remote_end(sim, state, &sim->configs.versions[version - 1].wishes.remote);
    wrong = wrong ? wrong : mu_sim_ticket_check(sim, state);
    if (wrong) {
        return wait_for(sim, 0, wrong);
    }
    return is_truth_well(sim, &sim->configs.versions[version - 1]);
}

void
mu_check_live_lost(struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (mu_sim_node_is_active(sim, node)) {
            return;
        }
    }
    sim->checks.was_state_lost = true;
}

void
mu_check_live_begin(struct mu_sim *sim)
{
    mu_sim_client_clean(sim);
    mu_sim_world_after(&sim->world, CALM_US,
                       (struct mu_sim_event){.handler = on_look});
}

static bool
is_at_batch_limit(const struct mu_sim *sim)
{
    uint32_t node = mu_check_live_observer(sim);
    const struct mu_state *state =
        mu_sim_node_is_active(sim, node) ? mu_core_get_state(sim->nodes[node].core) : NULL;
    int32_t limit = state && state->config ? state->config->options.batch_limit : 0;

    return limit > 0 && state->pending_ops_count >= (uint32_t)limit;
}

/* One node may have to work through the jobs of all: no part hangs while others
 * succeed. Agents that may only run one after the other need the sum of their times. */
static int64_t
get_deadline(const struct mu_sim *sim)
{
    int64_t since_us = sim->options.heal_us;

    if (sim->jobs.succeeded_us > since_us) {
        since_us = sim->jobs.succeeded_us;
    }
    return since_us + sim->options.bound_us + sim->checks.limited_us;
}

/* A device that acts after the proof of a lease would be taken for the effect of a change. */
static bool
awaits_device(const struct mu_state *state)
{
    return MU_ANY(fence, state->fences, state->fences_count, mu_fence_is_overtaken(fence));
}

/* Starts the next stage. Each needs the nodes that the previous ones have left. */
static bool
has_next_stage(struct mu_sim *sim)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[mu_check_live_observer(sim)].core);

    if (sim->survivor.node == 0) {
        mu_sim_survivor_check_kept(sim, state);
    }
    if (mu_sim_survivor_is_active(sim) && mu_sim_survivor_advance(sim)) {
        return true;
    }
    if (mu_check_live_needs_all_nodes(sim) && sim->world.now_us < sim->options.calm_us + CALM_US) {
        return true;
    }
    return mu_sim_drill_advance(sim, state) || mu_sim_drain_advance(sim, state) ||
           mu_sim_update_advance(sim) ||
           (sim->remotes.machines && mu_check_remote_advance(sim, state)) ||
           (mu_sim_has(&sim->options, MU_SIM_NODE_LOSS) && mu_sim_lease_advance(sim)) ||
           (mu_sim_has(&sim->options, MU_SIM_PREVIEW) &&
            (awaits_device(state) || mu_check_preview_repair(sim)));
}

bool
mu_check_live_needs_all_nodes(const struct mu_sim *sim)
{
    return mu_sim_has(&sim->options, MU_SIM_REMOTE) || mu_sim_has(&sim->options, MU_SIM_LOST_VOTER) ||
           mu_sim_has(&sim->options, MU_SIM_NODE_LOSS) || mu_sim_has(&sim->options, MU_SIM_VERDICT);
}

static void
stage_end(struct mu_sim *sim)
{
    if (has_next_stage(sim)) {
        sim->options.heal_us = sim->world.now_us;
        sim->checks.well_us = 0;
        mu_sim_world_after(&sim->world, CALM_US, (struct mu_sim_event){.handler = on_look});
    } else if (mu_sim_has(&sim->options, MU_SIM_VERDICT)) {
        mu_check_verdict_begin(sim);
    } else if (mu_sim_has(&sim->options, MU_SIM_PREVIEW)) {
        mu_check_preview_begin(sim);
    } else {
        sim->is_finished = true;
    }
}

static void
on_look(struct mu_sim *sim, const struct mu_sim_event *event)
{
    if (is_well(sim)) {
        /* It must stay so for a moment. */
        if (sim->checks.well_us == 0) {
            sim->checks.well_us = sim->world.now_us;
        } else if (sim->world.now_us - sim->checks.well_us >= 4 * LOOK_US) {
            stage_end(sim);
            return;
        }
    } else {
        sim->checks.well_us = 0;
        if (sim->checks.limited_us < sim->options.bound_us && is_at_batch_limit(sim)) {
            sim->checks.limited_us += LOOK_US;
        }
        for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
            tend(sim, node);
        }
        mu_check_remote_tend(sim);
        if (mu_sim_survivor_is_active(sim)) {
            mu_sim_survivor_tend(sim);
        }
        if (sim->world.now_us > sim->options.heal_us + LOCKED_US &&
            sim->world.now_us % 10000000 < LOOK_US) {
            unlock(sim);
        }
    }
    if (sim->world.now_us > get_deadline(sim)) {
        mu_sim_fail(sim,
                    "%s: %" PRId64 " s after everything was put right n%" PRIu32
                    " still waits for %s",
                    mu_sim_survivor_is_active(sim) ? "F1" : "I6",
                    sim->options.bound_us / 1000000, sim->checks.waits_node,
                    sim->checks.waits_for ? sim->checks.waits_for : "calm");
        return;
    }
    mu_sim_world_after(&sim->world, LOOK_US, *event);
}
