/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_survivor.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "cts/sim/sim.h"
#include "node/core_private.h"
#include "replica/fence_lease.h"
#include "replica/state.h"

enum { PATIENCE_US = 8000000, FENCE_PATIENCE_US = 40000000 };

/* An intact disk is one with a configuration, if there is any. */
static uint32_t
draw_survivor(struct mu_sim *sim)
{
    uint32_t count = sim->options.nodes_count;
    uint32_t node = (uint32_t)mu_sim_world_draw(&sim->prng, 1, count);

    for (uint32_t i = 0; i < count && sim->nodes[node].disk.configs_count == 0; i++) {
        node = node % count + 1;
    }
    return node;
}

static bool
has_left_in_maintenance(const struct mu_sim *sim, uint32_t id)
{
    const struct mu_core *core = sim->nodes[sim->survivor.node].core;
    const struct mu_state_node *node =
        core ? mu_state_find_node(mu_core_get_state(core), id) : NULL;

    return node && mu_state_is_left_alone(node);
}

void
mu_sim_survivor_begin(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;
    uint32_t count = sim->options.nodes_count;
    uint32_t room_count = mu_sim_has(&sim->options, MU_SIM_ROOM) ? count / 2 : 1;

    self->node = draw_survivor(sim);
    self->asked_us = sim->world.now_us;
    for (uint32_t node = 1; node <= count; node++) {
        if (node != self->node && (node + count - self->node) % count >= room_count) {
            self->disarmed_mask |= has_left_in_maintenance(sim, node) ? 1U << node : 0;
            mu_sim_node_destroy(sim, node);
        }
    }
    for (uint32_t node = 1; node <= count; node++) {
        if (!sim->nodes[node].is_dead && mu_sim_world_chance(&sim->prng, 600)) {
            mu_sim_story_tell(sim, node, "loses power, too");
            mu_sim_node_power_off(sim, node);
        }
    }
}

/* A disk that has not stored a rejection cannot distinguish the change from a committed one. */
static void
reopen_unstored_rejections(struct mu_sim *sim)
{
    uint64_t oldest_epoch = UINT64_MAX;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const struct mu_core *core = sim->nodes[node].core;

        if (core && core->storage.covered_rank < oldest_epoch) {
            oldest_epoch = core->storage.covered_rank;
        }
    }
    for (uint32_t i = 0; i < sim->clients.requests_count; i++) {
        if (sim->clients.requests[i].rejected_epoch > oldest_epoch) {
            sim->clients.requests[i].state = MU_SIM_REQUEST_UNKNOWN;
        }
    }
}

void
mu_sim_survivor_fork(struct mu_sim *sim)
{
    struct mu_check *checks = &sim->checks;

    sim->survivor.is_forced = true;
    mu_sim_job_fork(sim);
    reopen_unstored_rejections(sim);
    sim->survivor.acked_version = checks->acked.version;
    sim->survivor.acked_ring = checks->acked.ring;
    checks->acked = (struct mu_check_acked){0};
    checks->newest_epoch = checks->newest_index = 0;
    checks->passed_over = 0;
    memset(checks->versions, 0, sizeof(checks->versions));
    memset(checks->revisions, 0, sizeof(checks->revisions));
}

void
mu_sim_survivor_note_confirmation(struct mu_sim *sim, const struct mu_state *state)
{
    const struct mu_check_acked *acked = &sim->checks.acked;

    if (state->config_index >= acked->index || state->is_forced ||
        2 * state->members_count != mu_state_count_voters(state) ||
        mu_state_epoch_generation(state->epoch) <= mu_state_epoch_generation(acked->epoch)) {
        return;
    }
    if (MU_ANY(node, state->nodes, state->nodes_count, node->is_confirmed_off)) {
        mu_sim_survivor_fork(sim);
    }
}

/* Returns whether a node of the newest complete view has fenced this boot of 'target' by lease. */
static bool
has_outlived_lease(const struct mu_sim *sim, uint32_t target)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const struct mu_sim_lease_request *request = &sim->lease.requests[node][target];

        if ((sim->survivor.complete.mask >> node & 1) && request->is_proven &&
            request->boots_count == sim->nodes[target].boots_count) {
            return true;
        }
    }
    return false;
}

/* Returns whether the guard of 'node' runs, and has reached the disks or the witness of late. */
static bool
reaches_third_voter(const struct mu_sim *sim, uint32_t node)
{
    const struct mu_sim_guard *guard = &sim->guards.items[node];
    const int64_t since_ms = sim->world.now_us / 1000 - 2000;

    if (!guard->logic || guard->link == 0) {
        return false;
    }
    if (sim->options.disks_count == 0) {
        return sim->guards.items[MU_SIM_WITNESS].logic && guard->lossy_until_us < since_ms * 1000 &&
               guard->remote_until_us < since_ms * 1000;
    }
    return !MU_ANY(path, guard->paths, sim->options.disks_count,
                   path->slow_ms > since_ms || path->hung_ms > since_ms ||
                       path->failing_ms > since_ms);
}

void
mu_sim_survivor_note_ack(struct mu_sim *sim, uint32_t node)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    struct mu_sim_survivor *self = &sim->survivor;

    if (state->members_count == 1 && mu_state_count_voters(state) == 2 &&
        (self->sole_ack.node != node || self->sole_ack.epoch != state->epoch)) {
        self->sole_ack.node = node;
        self->sole_ack.epoch = state->epoch;
        self->sole_ack.at_us = sim->world.now_us;
    }
}

/* A claim takes at most one renewal to be written, and one to be read. */
static bool
is_claim_due(const struct mu_sim *sim, uint32_t node)
{
    const struct mu_sim_survivor *self = &sim->survivor;
    const struct mu_core *core = sim->nodes[node].core;

    return core && mu_core_is_quorate(core) && core->state.is_complete &&
           self->sole_ack.node == node && self->sole_ack.epoch == core->state.epoch &&
           (sim->world.now_us - self->sole_ack.at_us) / 1000 >= 2 * (int64_t)MU_GUARD_PERIOD_MS;
}

void
mu_sim_survivor_note_fencing(struct mu_sim *sim, uint32_t node, uint32_t target)
{
    const struct mu_core *loser = sim->nodes[node].core;

    if (target > sim->options.nodes_count) {
        return;
    }
    sim->survivor.is_fork_needless =
        loser && mu_state_level(&loser->state) >= MU_FEATURE_DEFERRED_FENCING &&
        has_outlived_lease(sim, node) && is_claim_due(sim, target) &&
        reaches_third_voter(sim, node) && reaches_third_voter(sim, target);
}

void
mu_sim_survivor_note_complete_view(struct mu_sim *sim, const struct mu_state *state)
{
    struct mu_sim_survivor *self = &sim->survivor;
    bool has_outlived = false;
    uint32_t mask = 0;

    for (uint32_t i = 0; i < state->members_count; i++) {
        mask |= 1U << state->members[i].node_id;
        has_outlived |= has_outlived_lease(sim, state->members[i].node_id);
    }
    if (has_outlived && !self->is_forced && !self->is_fork_needless &&
        (mask & self->complete.mask) == 0 &&
        2 * state->members_count == mu_state_count_voters(state) &&
        mu_state_sequence(state) < self->complete.sequence &&
        MU_ANY(node, state->nodes, state->nodes_count,
               mu_state_is_voter(node) && node->was_fenced)) {
        mu_sim_story_tell(sim, 0, "an outdated half continues without the other half's changes");
        mu_sim_survivor_fork(sim);
    }
    if (state->epoch >= self->complete.epoch &&
        mu_state_sequence(state) >= self->complete.sequence) {
        self->complete.mask = mask;
        self->complete.epoch = state->epoch;
        self->complete.sequence = mu_state_sequence(state);
    }
}

static bool
is_waiting_for_others(const struct mu_sim *sim)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[sim->survivor.node].core);

    return !mu_sim_node_is_active(sim, sim->survivor.node) || !state->is_quorate ||
           !state->is_complete;
}

/* muster-protocol(7), FORCED OPERATION: a minority whose quorum was interrupted stores no changes.
 */
static bool
has_device_returned(const struct mu_sim *sim)
{
    const struct mu_sim_votes_options *votes = &sim->ring.options.votes;
    const struct mu_state *state = mu_core_get_state(sim->nodes[sim->survivor.node].core);

    return votes->kind == MU_SIM_QUORUM_LMS && votes->outage_end_us > sim->options.heal_us &&
           sim->world.now_us > votes->outage_end_us &&
           2 * state->members_count < sim->options.nodes_count;
}

/* muster-recovery(7), SELF-FENCING: a member has no lease, and the missing voters are off. */
static bool
is_waiting_for_lease(const struct mu_sim *sim)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[sim->survivor.node].core);
    bool is_lapsed = false;
    bool is_any_dead = false;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        is_any_dead |= sim->nodes[node].is_dead;
        is_lapsed |=
            mu_state_find_member(state, node) &&
            mu_fence_lease_status(mu_state_find_node(state, node)).state == MU_LEASE_LAPSED;
    }
    return is_lapsed && is_any_dead;
}

/* muster-recovery(7), SELF-FENCING: only a device can fence a forced node or the only member. */
static bool
reset_unfenceable_member(struct mu_sim *sim)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[sim->survivor.node].core);

    if (sim->options.device == MU_SIM_LEASE_DEVICE_WORKS ||
        !(sim->survivor.is_forced || state->is_forced || state->members_count == 1) ||
        sim->world.now_us < sim->options.heal_us + FENCE_PATIENCE_US) {
        return false;
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        const uint32_t node = fence->target_id;

        if (fence->ended_wall_ms == 0 && fence->rounds > 0 && mu_state_find_member(state, node) &&
            (state->members_count == 1 ||
             mu_fence_lease_status(mu_state_find_node(state, node)).state != MU_LEASE_ARMED)) {
            mu_sim_story_tell(sim, node, "is reset by the operator");
            mu_sim_node_power_off(sim, node);
            return true;
        }
    }
    return false;
}

/* doc/self-fencing.md: a node that leaves resources in maintenance behind is disarmed. If it does
 * not return, and no device can fence it, the operator confirms that it is off. */
static void
confirm_disarmed_nodes(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;
    const struct mu_state *state = mu_core_get_state(sim->nodes[self->node].core);

    if (sim->options.device == MU_SIM_LEASE_DEVICE_WORKS) {
        return;
    }
    for (uint32_t id = 1; id <= sim->options.nodes_count; id++) {
        const struct mu_state_fence *fence = mu_state_find_fence(state, id);
        struct mu_event event = {
            .request = {.type = MU_REQUEST_CONFIRM, .node = sim->nodes[id].name}};

        if (sim->nodes[id].is_dead && (self->disarmed_mask >> id & 1) && fence &&
            fence->rounds > 0) {
            self->disarmed_mask &= ~(1U << id);
            (void)mu_sim_client_ask(sim, self->node, &event);
        }
    }
}

/* muster-recovery(7): before a forced start, the operator powers off each remote node that was
 * added after the survivor's last change. */
static void
power_off_added_remote(struct mu_sim *sim)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[sim->survivor.node].core);
    uint32_t version = mu_sim_config_recognise(sim, state->config_xml);
    uint32_t machine = version > 0 ? sim->configs.versions[version - 1].wishes.remote.removed : 0;

    for (uint32_t i = version; machine != 0 && i < sim->survivor.acked_version; i++) {
        if (sim->configs.versions[i].wishes.remote.removed != machine) {
            mu_sim_remote_power_off(sim, machine);
            return;
        }
    }
}

static void
configure(struct mu_sim *sim, uint32_t version)
{
    if (version > 0) {
        mu_sim_client_configure(sim, sim->survivor.node, sim->configs.versions[version - 1].xml);
    }
}

bool
mu_sim_survivor_is_active(const struct mu_sim *sim)
{
    return sim->survivor.node != 0 && !sim->survivor.is_over;
}

bool
mu_sim_survivor_is_changing(const struct mu_sim *sim)
{
    return sim->clients.acked_count < sim->survivor.acked_count;
}

void
mu_sim_survivor_drop_refused_changes(struct mu_sim *sim, uint32_t node)
{
    const uint32_t version =
        mu_sim_config_recognise(sim, mu_core_get_state(sim->nodes[node].core)->config_xml);

    if (version > 0 && sim->survivor.is_forced &&
        MU_ANY(request, sim->clients.requests, sim->clients.requests_count,
               request->must_stay_stateless && request->version == sim->configs.versions_count)) {
        sim->configs.wishes = sim->configs.versions[version - 1].wishes;
    }
}

/* A node that is shutting down refuses requests, and refers the operator to another node. */
static uint32_t
choose_node_to_ask(const struct mu_sim *sim)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[sim->survivor.node].core);
    const struct mu_state_node *own = mu_state_find_node(state, sim->survivor.node);

    for (uint32_t i = 0; own && own->state == MU_NODE_STATE_LEAVING && i < state->members_count;
         i++) {
        const uint32_t id = state->members[i].node_id;

        if (sim->nodes[id].core && mu_state_find_node(state, id)->state == MU_NODE_STATE_ACTIVE) {
            return id;
        }
    }
    return sim->survivor.node;
}

void
mu_sim_survivor_tend(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;
    const struct mu_core *core = sim->nodes[self->node].core;
    uint32_t version;

    if (core) {
        confirm_disarmed_nodes(sim);
    }
    if (!core || sim->world.now_us - self->asked_us < PATIENCE_US) {
        return;
    }
    self->asked_us = sim->world.now_us;
    if ((self->running_version == 0 || self->has_restart || has_device_returned(sim)) &&
        (is_waiting_for_others(sim) || is_waiting_for_lease(sim))) {
        if (!self->has_forced_start) {
            self->has_forced_start = true;
            mu_sim_survivor_fork(sim);
            power_off_added_remote(sim);
        }
        (void)mu_sim_client_ask(sim, choose_node_to_ask(sim),
                                &(struct mu_event){.request.type = MU_REQUEST_FORCE_START});
        mu_sim_client_clean(sim);
        return;
    }
    if (self->running_version > 0 || reset_unfenceable_member(sim)) {
        return;
    }
    /* A disk without a configuration gets it from a backup; a standby is ended.
     */
    version = mu_sim_config_recognise(sim, mu_core_get_state(core)->config_xml);
    if (version == 0 || sim->configs.versions[version - 1].wishes.standby == self->node ||
        mu_sim_survivor_is_changing(sim)) {
        mu_sim_survivor_drop_refused_changes(sim, self->node);
        sim->configs.wishes.standby = 0;
        configure(sim, mu_sim_config_end_maintenance(sim));
    }
}

/* An earlier request that was still open can have replaced the acknowledged version. */
static bool
was_overtaken(const struct mu_sim *sim, uint32_t version)
{
    return MU_ANY(request, sim->clients.requests, sim->clients.requests_count,
                  request->type == MU_REQUEST_CONFIG && request->version == version &&
                      request->state == MU_SIM_REQUEST_UNKNOWN &&
                      request->ended_ring >= sim->survivor.acked_ring);
}

/* Each version builds on those before it: a later one that is kept has the
 * change. */
static bool
is_in_log(struct mu_sim *sim, const struct mu_state *state, uint32_t version)
{
    for (uint32_t i = 0; i < state->revisions.count; i++) {
        struct mu_span xml;

        mu_arena_reset(&sim->checks.scratch);
        if (mu_revision_content(state, &state->revisions.items[i], &sim->checks.scratch, &xml)) {
            continue;
        }
        const uint32_t found = mu_sim_config_recognise(sim, xml);

        if (found == version ||
            (strcmp(state->revisions.items[i].author.program, MU_REVISION_KEPT) == 0 &&
             (found > version || was_overtaken(sim, found)))) {
            return true;
        }
    }
    return false;
}

void
mu_sim_survivor_check_kept(struct mu_sim *sim, const struct mu_state *state)
{
    const uint32_t version = sim->survivor.acked_version;

    if (version > 0 && !is_in_log(sim, state, version)) {
        mu_sim_fail(sim, "F2: version %" PRIu32 " was acknowledged, and is not kept", version);
    }
}

/* The exception to S1; see sim_survivor.h. */
static void
boot_blind_majority(struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (sim->nodes[node].is_dead) {
            mu_sim_ring_link(sim, node, sim->survivor.node, false);
            mu_sim_ring_link(sim, sim->survivor.node, node, false);
            sim->nodes[node].is_dead = false;
            mu_sim_node_power_on(sim, node);
        }
    }
}

static bool
repair_one(struct mu_sim *sim)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (sim->nodes[node].is_dead) {
            if (mu_sim_has(&sim->options, MU_SIM_BLIND_MAJORITY)) {
                boot_blind_majority(sim);
            }
            sim->nodes[node].is_dead = false;
            mu_sim_node_power_on(sim, node);
            return true;
        }
    }
    return false;
}

/* A returning node can complete the majority for which a client is still waiting. */
static bool
was_acknowledged_since_return(const struct mu_sim *sim, uint32_t version)
{
    return MU_ANY(request, sim->clients.requests, sim->clients.requests_count,
                  request->type == MU_REQUEST_CONFIG && request->version == version &&
                      request->state == MU_SIM_REQUEST_DONE &&
                      request->ended_ring > sim->survivor.running_ring);
}

bool
mu_sim_survivor_advance(struct mu_sim *sim)
{
    struct mu_sim_survivor *self = &sim->survivor;
    const struct mu_state *state = mu_core_get_state(sim->nodes[self->node].core);
    uint32_t version = mu_sim_config_recognise(sim, state->config_xml);

    if (!self->has_changed) {
        self->has_changed = true;
        if (mu_sim_world_chance(&sim->prng, 500)) {
            self->acked_count = sim->clients.acked_count + 1;
            return true;
        }
    }
    if (self->running_version == 0 && mu_sim_world_chance(&sim->prng, 500) &&
        !mu_check_live_needs_all_nodes(sim)) {
        return false;
    }
    if (self->running_version > 0 && self->running_version != version &&
        !was_acknowledged_since_return(sim, version)) {
        mu_sim_fail(
            sim, "F2: a node has returned, and version %" PRIu32 " has replaced version %" PRIu32,
            version, self->running_version);
    }
    self->running_version = version;
    self->running_ring = mu_sim_ring_newest(sim);
    if (repair_one(sim)) {
        self->asked_us = sim->world.now_us;
        return true;
    }
    self->is_over = true;
    mu_sim_survivor_check_kept(sim, state);
    return false;
}
