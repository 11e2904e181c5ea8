/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_lease.h"

#include <inttypes.h>

#include "cts/sim/sim.h"
#include "model/lease.h"
#include "replica/state.h"

void
mu_sim_lease_draw(struct mu_prng *prng, struct mu_sim_options *options)
{
    static const uint8_t counts[] = {2, 2, 2, 3, 3, 3, 3, 4, 5, 5};
    static const enum mu_sim_lease_device devices[] = {
        MU_SIM_LEASE_DEVICE_NONE,  MU_SIM_LEASE_DEVICE_NONE,  MU_SIM_LEASE_DEVICE_NONE,
        MU_SIM_LEASE_DEVICE_FAILS, MU_SIM_LEASE_DEVICE_HANGS, MU_SIM_LEASE_DEVICE_WORKS};

    options->has_guards = true;
    options->nodes_count = counts[mu_prng_below(prng, sizeof(counts))];
    options->ring.votes.kind =
        options->nodes_count == 2 ? MU_SIM_QUORUM_TWO_NODE : MU_SIM_QUORUM_MAJORITY;
    options->has_witness = options->nodes_count == 2 || mu_sim_world_chance(prng, 200);
    options->device = devices[mu_prng_below(prng, sizeof(devices) / sizeof(devices[0]))];
    options->outage_s = mu_sim_world_chance(prng, 300) ? (int32_t)mu_sim_world_draw(prng, 1, 8) : 0;
    options->loss_chance = mu_sim_world_chance(prng, 500) ? 10 : 0;
    options->watchdog_ms = 0;
}

void
mu_sim_lease_draw_voters(struct mu_sim_options *options)
{
    struct mu_prng prng;

    mu_sim_feature_init_prng(&prng, ~options->seed + 1, MU_SIM_SBD);
    if (mu_sim_has(options, MU_SIM_SBD)) {
        options->disks_count = (uint32_t)mu_sim_world_draw(&prng, 1, MU_GUARD_DISKS_MAX);
        options->has_witness &= mu_sim_world_chance(&prng, 300);
        return;
    }
    options->has_witness |= options->nodes_count == 2;
    /* The product refuses last_man_standing without an SBD disk. */
    if (options->ring.votes.kind == MU_SIM_QUORUM_LAST_MAN_STANDING) {
        options->ring.votes.kind = MU_SIM_QUORUM_TIE_BREAKER;
    }
}

void
mu_sim_lease_write_resources(const struct mu_sim *sim, struct mu_text_buffer *text)
{
    static const char *const lists[] = {"/d0", "/d0,/d1", "/d0,/d1,/d2"};

    if (sim->options.disks_count > 0) {
        mu_text_buffer_add(text,
                           "<primitive id=\"sbd\" class=\"stonith\" type=\"fence_sbd\">"
                           "<instance_attributes id=\"sbd-params\"><nvpair id=\"sbd-devices\" "
                           "name=\"devices\" value=\"%s\"/></instance_attributes></primitive>",
                           lists[sim->options.disks_count - 1]);
    }
}

static void
draw_disk_faults(struct mu_sim *sim)
{
    struct mu_prng prng;

    mu_sim_feature_init_prng(&prng, sim->options.seed, MU_SIM_SBD);
    for (int64_t left = mu_sim_world_draw(&prng, 0, 3); left > 0; left--) {
        struct mu_sim_fault fault = {.kind = MU_SIM_FAULT_SBD};

        fault.at_us = mu_sim_world_draw(&prng, 2000000, sim->options.faults_us);
        fault.duration_us = mu_sim_world_draw_wide(&prng, 100000, 14000000);
        fault.node = (uint32_t)mu_sim_world_draw(&prng, 0, sim->options.nodes_count);
        fault.mask = (uint32_t)mu_sim_world_draw(&prng, 1, (1 << sim->options.disks_count) - 1);
        fault.random = mu_prng_next(&prng);
        mu_sim_faults_add(sim, &fault);
    }
}

/* The mask selects the disks. Node 0 stands for all nodes. */
static void
start_disk_fault(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        for (uint32_t disk = 0; disk < sim->options.disks_count; disk++) {
            if ((fault->node == 0 || fault->node == node) && fault->mask >> disk & 1) {
                trouble_start(&sim->guards.items[node].paths[disk], (uint32_t)fault->random,
                              (sim->world.now_us + fault->duration_us) / 1000);
            }
        }
    }
}

static void
draw_drift(struct mu_sim *sim)
{
    struct mu_prng prng;

    mu_sim_feature_init_prng(&prng, sim->options.seed, MU_SIM_DRIFT);
    for (uint32_t node = MU_SIM_WITNESS; node <= sim->options.nodes_count; node++) {
        struct mu_sim_guard *guard = &sim->guards.items[node];

        guard->drift_ppm = mu_sim_world_draw(&prng, -1, 1) * HARDWARE_CLOCK_PPM_MAX;
        guard->late_permille = mu_sim_world_draw(&prng, -1, 1) * HARDWARE_WATCHDOG_PERMILLE_MAX;
    }
}

static void
device_break(struct mu_sim *sim)
{
    bool is_hung = sim->options.device == MU_SIM_LEASE_DEVICE_HANGS;
    const struct mu_sim_trouble trouble = {.until_us = INT64_MAX,
                                           .kind =
                                               is_hung ? MU_SIM_TROUBLE_HANG : MU_SIM_TROUBLE_FAIL,
                                           .resource = UINT32_MAX,
                                           .op_name = "fence"};

    if (is_hung || sim->options.device == MU_SIM_LEASE_DEVICE_FAILS) {
        mu_sim_agent_trouble(sim, &trouble);
    }
}

void
mu_sim_lease_init(struct mu_sim *sim)
{
    struct mu_prng *prng = &sim->guards.prng;

    mu_prng_init(prng, sim->options.seed ^ 0x6c65617365);
    if (mu_sim_has(&sim->options, MU_SIM_SBD)) {
        draw_disk_faults(sim);
    }
    if (mu_sim_has(&sim->options, MU_SIM_DRIFT)) {
        draw_drift(sim);
    }
    device_break(sim);
    for (int64_t left = mu_sim_world_draw(prng, 0, 3); left > 0; left--) {
        struct mu_sim_fault fault = {0};

        fault.kind = (enum mu_sim_fault_kind)mu_sim_world_draw(prng, MU_SIM_FAULT_GUARD_KILL,
                                                               MU_SIM_FAULT_WITNESS_CUT);
        fault.at_us = mu_sim_world_draw(prng, 2000000, sim->options.faults_us);
        fault.duration_us = mu_sim_world_draw_wide(prng, 100000, 14000000);
        fault.node = (uint32_t)mu_sim_world_draw(prng, 1, sim->options.nodes_count);
        mu_sim_faults_add(sim, &fault);
    }
}

void
mu_sim_lease_begin_fault(struct mu_sim *sim, const struct mu_sim_fault *fault)
{
    struct mu_sim_guard *guard = &sim->guards.items[fault->node];

    if (fault->kind == MU_SIM_FAULT_GUARD_KILL) {
        mu_sim_guard_kill(sim, fault->node, fault->duration_us);
    } else if (fault->kind == MU_SIM_FAULT_GUARD_RESTART) {
        mu_sim_guard_restart(sim, fault->node);
    } else if (fault->kind == MU_SIM_FAULT_GUARD_LOSS) {
        guard->lossy_until_us = sim->world.now_us + fault->duration_us;
    } else if (fault->kind == MU_SIM_FAULT_SBD) {
        start_disk_fault(sim, fault);
    } else if (fault->kind == MU_SIM_FAULT_WITNESS_KILL) {
        mu_sim_guard_kill(sim, MU_SIM_WITNESS, fault->duration_us);
    } else {
        guard->remote_until_us = sim->world.now_us + fault->duration_us;
    }
}

void
mu_sim_lease_heal(struct mu_sim *sim)
{
    sim->options.loss_chance = 0;
    device_break(sim);
}

void
mu_sim_lease_note_order(struct mu_sim *sim, uint32_t node, const struct mu_guard_order *order)
{
    for (uint32_t i = 0; i < order->revocations_count; i++) {
        const struct mu_guard_revocation *revocation = &order->revocations[i];
        const struct mu_sim_node *target = &sim->nodes[revocation->target_id];
        struct mu_sim_lease_request *request = &sim->lease.requests[node][revocation->target_id];

        if (request->op_id != revocation->op_id) {
            *request = (struct mu_sim_lease_request){revocation->op_id, target->boots_count,
                                                     !target->is_powered, false};
        }
    }
}

/* An empty node stays on, so the proof is how the others learn what it has stopped. */
static void
proof_check(struct mu_sim *sim, uint32_t node, uint32_t target)
{
    const struct mu_sim_lease_request *request = &sim->lease.requests[node][target];

    if (request->was_off || request->boots_count != sim->nodes[target].boots_count) {
        return;
    }
    for (uint32_t i = 0; i < sim->agents.names_count; i++) {
        struct mu_sim_instance *instance = &sim->agents.instances[target][i];

        if (!sim->agents.is_device[i] && (instance->is_active || instance->is_starting)) {
            mu_sim_fail(sim, "G1: n%" PRIu32 " proves that n%" PRIu32 " is empty, but %s runs",
                        node, target, sim->agents.names[i]);
        }
        instance->may_be_known_active = false;
        instance->undone_us = -1;
    }
}

void
mu_sim_lease_note_proof(struct mu_sim *sim, uint32_t node, uint64_t op_id)
{
    for (uint32_t target = 1; target <= sim->options.nodes_count; target++) {
        struct mu_sim_lease_request *request = &sim->lease.requests[node][target];

        if (request->op_id == op_id && !request->is_proven) {
            request->is_proven = true;
            sim->lease.proofs_count++;
            mu_sim_story_tell(sim, node, "proves that the lease of n%" PRIu32 " has expired",
                              target);
            proof_check(sim, node, target);
        }
    }
}

void
mu_sim_lease_check_launch(struct mu_sim *sim, uint32_t node, uint32_t resource)
{
    const struct mu_sim_guard *guard = &sim->guards.items[node];

    if (guard->record.size > 0 && mu_guard_is_record_armed(guard->record) &&
        !sim->agents.is_device[resource] && !(guard->has_memory && guard->memory.is_holding)) {
        mu_sim_fail(sim, "G3: n%" PRIu32 " starts %s, but its guard holds no work", node,
                    sim->agents.names[resource]);
    }
}

bool
mu_sim_lease_is_arming(struct mu_sim *sim, uint32_t node)
{
    const struct mu_state_node *self =
        mu_state_find_node(mu_core_get_state(sim->nodes[node].core), node);
    const struct mu_status_node status = {.attributes = self->attributes,
                                          .attributes_count = self->attributes_count};
    enum mu_lease_state lease = mu_lease_read_status(&status).state;
    bool is_any_dead = false;

    for (uint32_t other = 1; other <= sim->options.nodes_count; other++) {
        is_any_dead |= sim->nodes[other].is_dead;
    }
    /* The others cannot confirm the expiry of a node that has the deciding votes. */
    return mu_sim_has(&sim->options, MU_SIM_NODE_LOSS) && !is_any_dead && lease != MU_LEASE_ARMED &&
           (lease != MU_LEASE_DEGRADED || mu_sim_votes_tolerates(sim, node));
}

bool
mu_sim_lease_advance(struct mu_sim *sim)
{
    const struct mu_state *state;
    uint64_t resets_count = 0;
    uint32_t standby;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        resets_count += sim->guards.items[node].resets_count;
    }
    if (sim->lease.victim != 0) {
        if (resets_count != sim->lease.resets_count) {
            mu_sim_fail(sim, "G2: the loss of n%" PRIu32 " has reset another node",
                        sim->lease.victim);
        }
        return false;
    }
    /* A node that is left alone must be able to run everything. */
    state = mu_core_get_state(sim->nodes[1].core);
    standby =
        sim->configs.versions[mu_sim_config_recognise(sim, state->config_xml) - 1].wishes.standby;
    sim->lease.victim =
        standby ? standby
                : (uint32_t)mu_sim_world_draw(&sim->guards.prng, 1, sim->options.nodes_count);
    sim->lease.resets_count = resets_count;
    if (!mu_sim_votes_tolerates(sim, sim->lease.victim)) {
        return false;
    }
    mu_sim_node_destroy(sim, sim->lease.victim);
    return true;
}
