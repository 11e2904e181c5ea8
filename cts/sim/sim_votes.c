/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_votes.h"

#include "base/array.h"
#include "cts/sim/sim.h"
#include "cts/sim/sim_cpg.h"

enum {
    REVIEW_US = 500000,
    WINDOW_US = 10000000, /* last_man_standing_window */
    UNBLOCK_US = 20000,
    ONCE = 1, /* The tag of a review that is not repeated. */
    LOWEST_NODE = 1,
};

void
mu_sim_votes_draw(struct mu_sim_options *options, bool has_device)
{
    struct mu_sim_votes_options *votes = &options->ring.votes;
    struct mu_prng prng;

    mu_prng_init(&prng, ~options->seed);
    do {
        *votes = (struct mu_sim_votes_options){
            .kind = (enum mu_sim_quorum)mu_sim_world_draw(&prng, MU_SIM_QUORUM_TWO_NODE,
                                                          MU_SIM_QUORUM_LAST_MAN_STANDING)};
    } while (has_device !=
             (votes->kind == MU_SIM_QUORUM_FFSPLIT || votes->kind == MU_SIM_QUORUM_LMS));
    if (votes->kind == MU_SIM_QUORUM_TWO_NODE) {
        options->nodes_count = 2;
    } else if (votes->kind == MU_SIM_QUORUM_FFSPLIT || votes->kind == MU_SIM_QUORUM_TIE_BREAKER) {
        options->nodes_count = mu_sim_world_chance(&prng, 700) ? 2 : 4;
    } else {
        options->nodes_count = (uint32_t)mu_sim_world_draw(&prng, 2, 5);
    }
    if (votes->kind == MU_SIM_QUORUM_UNEQUAL) {
        int64_t node = mu_sim_world_draw(&prng, 1, options->nodes_count);

        votes->extra[node] = (uint32_t)mu_sim_world_draw(&prng, 1, options->nodes_count);
    }
    if (mu_sim_world_chance(&prng, 500)) {
        votes->outage_us = mu_sim_world_draw(&prng, 0, options->faults_us);
        votes->outage_end_us = mu_sim_world_draw(&prng, votes->outage_us, options->heal_us);
    }
}

const char *
mu_sim_votes_name(enum mu_sim_quorum kind)
{
    static const char *const names[] = {[MU_SIM_QUORUM_MAJORITY] = "majority",
                                        [MU_SIM_QUORUM_TWO_NODE] = "two_node",
                                        [MU_SIM_QUORUM_FFSPLIT] = "ffsplit",
                                        [MU_SIM_QUORUM_LMS] = "lms",
                                        [MU_SIM_QUORUM_UNEQUAL] = "unequal votes",
                                        [MU_SIM_QUORUM_TIE_BREAKER] = "auto_tie_breaker",
                                        [MU_SIM_QUORUM_LAST_MAN_STANDING] = "last_man_standing"};

    return names[kind];
}

static uint32_t
node_votes(const struct mu_sim *sim, uint32_t mask)
{
    uint32_t votes = 0;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        votes += (mask >> node & 1) * (1 + sim->ring.options.votes.extra[node]);
    }
    return votes;
}

static uint32_t
device_votes(const struct mu_sim *sim)
{
    enum mu_sim_quorum kind = sim->ring.options.votes.kind;

    return kind == MU_SIM_QUORUM_LMS ? sim->options.nodes_count - 1 : kind == MU_SIM_QUORUM_FFSPLIT;
}

static bool
is_device_up(const struct mu_sim *sim)
{
    const struct mu_sim_votes_options *votes = &sim->ring.options.votes;

    return device_votes(sim) > 0 &&
           (sim->world.now_us < votes->outage_us || sim->world.now_us >= votes->outage_end_us);
}

/* The ring that has the votes keeps them while it lasts. Then the largest gets
 * them, of equal ones that with the lowest node id. ffsplit gives none to less
 * than half. */
static void
device_decide(struct mu_sim *sim)
{
    const struct mu_sim_totem *best = NULL;
    bool is_ffsplit = sim->ring.options.votes.kind == MU_SIM_QUORUM_FFSPLIT;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        const struct mu_sim_corosync *corosync = &sim->ring.nodes[node];
        const struct mu_sim_totem *ring = corosync->ring;

        if (!corosync->is_up || corosync->is_paused || !ring ||
            (is_ffsplit && 2 * node_votes(sim, ring->mask) < sim->options.nodes_count)) {
            continue;
        }
        if (ring == sim->ring.votes.holder) {
            return;
        }
        if (!best || node_votes(sim, ring->mask) > node_votes(sim, best->mask)) {
            best = ring;
        }
    }
    sim->ring.votes.holder = best;
}

/* Corosync gives a tie to the lowest node of the last quorate membership, and
 * takes half of an odd number, rounded down, for a tie unless those who left
 * could be quorate. That is played where nodes only crash. Among random faults
 * the tie goes to the first node: sides that remember different memberships
 * could both be quorate. */
static bool
wins_tie(const struct mu_sim *sim, uint32_t mask, uint32_t expected)
{
    uint32_t before_mask = sim->ring.votes.before_mask;

    if (before_mask == 0) {
        return 2 * node_votes(sim, mask) == expected && mask >> LOWEST_NODE & 1;
    }
    return node_votes(sim, mask) == expected / 2 &&
           node_votes(sim, before_mask & ~mask) <= expected / 2 &&
           mask >> __builtin_ctz(before_mask) & 1;
}

static bool
is_quorate(const struct mu_sim *sim, uint32_t node, const struct mu_sim_totem *totem)
{
    enum mu_sim_quorum kind = sim->ring.options.votes.kind;
    bool is_shrinking = kind == MU_SIM_QUORUM_LAST_MAN_STANDING;
    uint32_t votes = node_votes(sim, totem->mask);
    uint32_t expected = node_votes(sim, UINT32_MAX) + device_votes(sim);

    if (totem->mask & sim->ring.votes.unblocked_mask) {
        return true;
    }
    if (kind == MU_SIM_QUORUM_TWO_NODE) {
        return sim->ring.nodes[node].has_seen_all;
    }
    if (is_shrinking && sim->ring.votes.expected[node] > 0) {
        expected = sim->ring.votes.expected[node];
    } else if (is_shrinking && !sim->ring.nodes[node].has_seen_all) {
        return false;
    }
    if (totem == sim->ring.votes.holder && is_device_up(sim)) {
        votes += device_votes(sim);
    }
    return 2 * votes > expected || ((is_shrinking || kind == MU_SIM_QUORUM_TIE_BREAKER) &&
                                    wins_tie(sim, totem->mask, expected));
}

bool
mu_sim_votes_tolerates(const struct mu_sim *sim, uint32_t victim)
{
    enum mu_sim_quorum kind = sim->ring.options.votes.kind;
    uint32_t mask = ~(1U << victim);
    uint32_t expected = node_votes(sim, UINT32_MAX);

    return kind == MU_SIM_QUORUM_TWO_NODE || is_device_up(sim) ||
           2 * node_votes(sim, mask) > expected + device_votes(sim) ||
           ((kind == MU_SIM_QUORUM_TIE_BREAKER || kind == MU_SIM_QUORUM_LAST_MAN_STANDING) &&
            wins_tie(sim, mask, expected));
}

/* A node that joins takes over the lowered expected votes; they cover all
 * members. */
static void
expected_adopt(struct mu_sim *sim, const struct mu_sim_totem *totem)
{
    uint32_t *expected = sim->ring.votes.expected;
    uint32_t present = node_votes(sim, totem->mask);
    uint32_t lowest = UINT32_MAX;

    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (totem->mask >> node & 1 && expected[node] > 0 && expected[node] < lowest) {
            lowest = expected[node];
        }
    }
    for (uint32_t node = 1; lowest != UINT32_MAX && node <= sim->options.nodes_count; node++) {
        if (totem->mask >> node & 1) {
            expected[node] = lowest > present ? lowest : present;
        }
    }
}

bool
mu_sim_votes_activate(struct mu_sim *sim, uint32_t node, const struct mu_sim_totem *totem)
{
    if (node_votes(sim, totem->mask) == node_votes(sim, UINT32_MAX)) {
        sim->ring.nodes[node].has_seen_all = true;
        sim->ring.votes.unblocked_mask = 0;
    }
    sim->ring.votes.changed_us[node] = sim->world.now_us;
    device_decide(sim);
    expected_adopt(sim, totem);
    return is_quorate(sim, node, totem);
}

/* A quorate member ends the wait_for_all of the others. */
static bool
is_wait_for_all_ended(const struct mu_sim *sim, const struct mu_sim_totem *totem)
{
    return sim->ring.options.votes.kind == MU_SIM_QUORUM_LAST_MAN_STANDING &&
           MU_ANY(one, totem->is_quorate + 1, sim->options.nodes_count, *one);
}

static void
on_review(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_votes *votes = &sim->ring.votes;

    device_decide(sim);
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        struct mu_sim_corosync *corosync = &sim->ring.nodes[node];
        struct mu_sim_totem *totem = corosync->ring;

        if (!corosync->is_up || corosync->is_paused || !mu_sim_cpg_is_active(corosync)) {
            continue;
        }
        if (sim->ring.options.votes.kind == MU_SIM_QUORUM_LAST_MAN_STANDING &&
            totem->is_quorate[node] && sim->world.now_us - votes->changed_us[node] >= WINDOW_US) {
            votes->expected[node] = node_votes(sim, totem->mask);
        }
        corosync->has_seen_all |= is_wait_for_all_ended(sim, totem);
        if (totem->is_quorate[node] != is_quorate(sim, node, totem)) {
            totem->is_quorate[node] = !totem->is_quorate[node];
            if (corosync->pid) {
                mu_sim_cpg_quorum(sim, node, totem);
            }
        }
    }
    if (event->tag != ONCE) {
        mu_sim_world_after(&sim->world, REVIEW_US, *event);
    }
}

void
mu_sim_votes_unblock(struct mu_sim *sim, uint32_t node)
{
    sim->ring.votes.unblocked_mask |= 1U << node;
    mu_sim_world_after(&sim->world, UNBLOCK_US,
                       (struct mu_sim_event){.handler = on_review, .tag = ONCE});
}

void
mu_sim_votes_init(struct mu_sim *sim)
{
    if (device_votes(sim) > 0 || sim->ring.options.votes.kind == MU_SIM_QUORUM_LAST_MAN_STANDING) {
        mu_sim_world_after(&sim->world, REVIEW_US, (struct mu_sim_event){.handler = on_review});
    }
}

const struct mu_votes *
mu_sim_votes_report(const struct mu_sim *sim, uint32_t node, struct mu_arena *arena)
{
    enum mu_sim_quorum kind = sim->ring.options.votes.kind;
    const struct mu_sim_totem *ring = sim->ring.nodes[node].ring;
    uint32_t lowered = sim->ring.votes.expected[node];
    struct mu_votes *votes = mu_arena_new(arena, struct mu_votes, 1);
    struct mu_votes_node *nodes =
        mu_arena_new(arena, struct mu_votes_node, sim->options.nodes_count);

    for (uint32_t id = 1; id <= sim->options.nodes_count; id++) {
        bool is_member = ring && ring->mask >> id & 1;

        nodes[id - 1] = (struct mu_votes_node){
            .name = sim->nodes[id].name,
            .id = id,
            .votes = node_votes(sim, 1U << id),
            .is_member = is_member,
            .has_device_vote = is_member && ring == sim->ring.votes.holder && is_device_up(sim)};
    }
    votes->nodes = nodes;
    votes->nodes_count = sim->options.nodes_count;
    votes->expected = lowered ? lowered : node_votes(sim, UINT32_MAX) + device_votes(sim);
    votes->is_two_node = kind == MU_SIM_QUORUM_TWO_NODE;
    if (kind == MU_SIM_QUORUM_TIE_BREAKER || kind == MU_SIM_QUORUM_LAST_MAN_STANDING) {
        votes->tie_breaker = MU_VOTES_TIE_LOWEST;
    }
    if (device_votes(sim) > 0) {
        votes->device.algorithm = kind == MU_SIM_QUORUM_LMS ? MU_VOTES_LMS : MU_VOTES_FFSPLIT;
        votes->device.votes = device_votes(sim);
    }
    return votes;
}
