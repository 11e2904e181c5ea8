/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariant V1: a failure that the verdict calls tolerated is recovered from.
 *
 * A cluster that is well may first lose its quorum device, its fencing or a
 * state disk. Then nodes crash permanently, for as long as the verdict allows it,
 * without an administrator. */

#include <inttypes.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "model/stateless.h"
#include "replica/state.h"
#include "whatif/verdict.h"

enum { POLL_US = 500000, CALM_US = 3000000 };

/* The verdict learns from the guards that a lost node no longer grants leases. They notice that
 * after 1 s, and their daemons publish it 2 s later, which CALM_US alone does not cover. */
enum { GUARD_REPORT_US = 500000 };

static void on_evaluate(struct mu_sim *sim, const struct mu_sim_event *event);

static uint32_t
draw_node(struct mu_sim *sim)
{
    uint32_t count = sim->options.nodes_count;
    uint32_t node = (uint32_t)mu_sim_world_draw(&sim->prng, 1, count);

    while (sim->nodes[node].is_dead) {
        node = node % count + 1;
    }
    return node;
}

const struct mu_audit_facts *
mu_check_verdict_make_facts(struct mu_sim *sim, uint32_t judge, struct mu_arena *arena)
{
    struct mu_audit_facts *facts = mu_arena_new(arena, struct mu_audit_facts, 1);
    struct mu_audit_fault *faults =
        mu_arena_new(arena, struct mu_audit_fault, sim->options.nodes_count);
    bool is_broken =
        sim->checks.verdict.is_fencing_broken || sim->options.device != MU_SIM_LEASE_DEVICE_WORKS;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        faults[node - 1] = (struct mu_audit_fault){
            .node = sim->nodes[node].name,
            .fencing = is_broken ? "its check fails" : NULL,
            .disk = sim->nodes[node].disk.is_failed ? "its disk has failed" : NULL};
    }
    facts->votes = mu_sim_votes_report(sim, judge, arena);
    facts->faults = faults;
    facts->faults_count = sim->options.nodes_count;
    return facts;
}

/* Bits of the resources that are active, or promoted, somewhere. */
static uint64_t
running_mask(const struct mu_sim *sim, bool is_promoted)
{
    uint64_t mask = 0;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        for (uint32_t i = 0; i < sim->agents.names_count; i++) {
            const struct mu_sim_instance *instance = &sim->agents.instances[node][i];

            if (!sim->agents.is_device[i] &&
                (is_promoted ? instance->is_promoted : instance->is_active)) {
                mask |= UINT64_C(1) << i;
            }
        }
    }
    return mask;
}

/* If all resources are stateless, the verdict promises their recovery, but no fencing. */
static bool
is_recovery_complete(struct mu_sim *sim, uint32_t node)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);

    return mu_core_is_at_rest(sim->nodes[node].core) ||
           (state->config && state->is_quorate && state->fences_count > 0 &&
            state->pending_ops_count == 0 &&
            mu_stateless_applies_to_all(state->config, mu_sim_node_wall_ms(sim, node)));
}

static void
on_poll(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_check_verdict *self = &sim->checks.verdict;
    uint64_t lost = (self->active_mask & ~running_mask(sim, false)) |
                    (self->promoted_mask & ~running_mask(sim, true));
    uint32_t node = draw_node(sim);
    bool is_settled = mu_sim_node_is_active(sim, node) && is_recovery_complete(sim, node) &&
                      mu_core_get_state(sim->nodes[node].core)->members_count == event->tag;

    if (lost != 0 || !is_settled) {
        self->bad_us = sim->world.now_us;
    }
    if (sim->world.now_us - self->bad_us >=
        CALM_US + (sim->options.has_guards ? GUARD_REPORT_US : 0)) {
        on_evaluate(sim, event);
    } else if (self->bad_us - self->crashed_us > sim->options.bound_us) {
        mu_sim_fail(sim, "V1: the verdict tolerated the failure, but %s does not recover",
                    lost ? sim->agents.names[__builtin_ctzll(lost)] : "the cluster");
    } else {
        mu_sim_world_after(&sim->world, POLL_US, *event);
    }
}

/* Returns the nodes to crash: a set as large as 'verdict' allows, or one that
 * it names. */
static uint32_t
draw_victims(struct mu_sim *sim, const struct mu_verdict *verdict, const struct mu_status *status)
{
    uint32_t count = (uint32_t)mu_sim_world_draw(&sim->prng, 1, verdict->tolerates + 1);
    uint32_t mask = 0;

    for (uint32_t i = 0; i < count && i < verdict->tolerates; i++) {
        mask |= 1U << draw_node(sim);
    }
    for (uint32_t i = 0; mask == 0 && i < status->nodes_count; i++) {
        for (uint32_t node = 1; !verdict->causes[i] && node <= sim->options.nodes_count; node++) {
            if (!sim->nodes[node].is_dead &&
                strcmp(sim->nodes[node].name, status->nodes[i].name) == 0) {
                mask = 1U << node;
            }
        }
    }
    return mask;
}

static void
on_evaluate(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_check_verdict *self = &sim->checks.verdict;
    struct mu_arena *arena = &sim->checks.scratch;
    uint32_t judge = draw_node(sim);
    const struct mu_snapshot *snapshot;
    const struct mu_audit_facts *facts;
    const struct mu_verdict *verdict;
    uint32_t victims;
    uint32_t left = 0;

    (void)event;
    if (!mu_sim_node_is_active(sim, judge)) {
        sim->is_finished = true; /* No node gives a verdict. */
        return;
    }
    mu_arena_reset(arena);
    snapshot =
        mu_core_make_snapshot(sim->nodes[judge].core, arena, mu_sim_node_wall_ms(sim, judge));
    facts = mu_check_verdict_make_facts(sim, judge, arena);
    verdict = mu_verdict_assess(arena, mu_audit_make_with(arena, snapshot, facts)).verdict;
    mu_sim_story_tell(sim, judge, "verdict: %s", verdict->text);
    mu_sim_feature_note(sim, MU_SIM_VERDICT);
    victims = draw_victims(sim, verdict, snapshot->status);
    self->active_mask = running_mask(sim, false);
    self->promoted_mask = running_mask(sim, true);
    self->crashed_us = self->bad_us = sim->world.now_us;
    sim->ring.votes.before_mask = 0;
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        sim->ring.votes.before_mask |= (uint32_t)!sim->nodes[node].is_dead << node;
        if (victims >> node & 1) {
            mu_sim_node_destroy(sim, node);
        }
        left += !sim->nodes[node].is_dead;
    }
    if (left == 0) {
        mu_sim_fail(sim, "V1: the verdict tolerated the failure of the last node");
    }
    sim->is_finished = victims == 0;
    mu_sim_world_after(&sim->world, POLL_US,
                       (struct mu_sim_event){.handler = on_poll, .tag = left});
}

void
mu_check_verdict_begin(struct mu_sim *sim)
{
    if (mu_sim_world_chance(&sim->prng, 250)) {
        mu_sim_story_tell(sim, 0, "the quorum device, if any, fails for good");
        sim->ring.options.votes.outage_us = sim->world.now_us;
        sim->ring.options.votes.outage_end_us = INT64_MAX;
    }
    if (mu_sim_world_chance(&sim->prng, 100)) {
        mu_sim_story_tell(sim, 0, "fencing fails for good");
        sim->checks.verdict.is_fencing_broken = true;
        mu_sim_agent_trouble(sim, &(struct mu_sim_trouble){.until_us = INT64_MAX,
                                                           .kind = MU_SIM_TROUBLE_FAIL,
                                                           .resource = UINT32_MAX,
                                                           .op_name = "fence"});
    }
    if (mu_sim_world_chance(&sim->prng, 200)) {
        uint32_t node = draw_node(sim);

        mu_sim_story_tell(sim, node, "its disk fails for good");
        sim->nodes[node].disk.is_failed = true;
    }
    mu_sim_world_after(&sim->world, CALM_US, (struct mu_sim_event){.handler = on_evaluate});
}
