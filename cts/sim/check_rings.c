/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One ring, one cluster: a living state is not thrown away for what a disk holds
 * or what somebody made of it without quorum, nobody begins a cluster beside one
 * that lives, and one node coordinates. */

#include <inttypes.h>

#include "base/array.h"
#include "cts/sim/sim.h"
#include "replica/body.h"
#include "replica/state.h"
#include "wire/msg.h"

enum {
    POLL_US = 1000000,
    TRANSIT_US = 20000,
    RIVALS_US = 8000000, /* So long two may coordinate: a view that was lost is
                            announced again, a silent one is left out. */
};

static void on_poll(struct mu_sim *sim, const struct mu_sim_event *event);

/* The newest state of a quorate cluster that anybody has had. Few members begin an
 * epoch, too, and may lack what a majority has changed in the one before. */
static void
note_newest(struct mu_check *checks, const struct mu_state *state)
{
    uint64_t index = mu_state_sequence(state);
    bool is_same = mu_state_epoch_known(state->epoch) == mu_state_epoch_known(checks->newest_epoch);

    if (state->is_complete && state->config_view_epoch > checks->commit_epoch) {
        checks->commit_epoch = state->config_view_epoch;
    }
    if (state->epoch > checks->newest_epoch) {
        checks->newest_epoch = state->epoch;
        checks->newest_index =
            is_same && checks->newest_index > index ? checks->newest_index : index;
    } else if (is_same && index > checks->newest_index) {
        checks->newest_index = index;
    }
}

/* Whether both daemons work, are in one ring, and hear each other. */
static bool
are_together(const struct mu_sim *sim, uint32_t a, uint32_t b)
{
    const struct mu_sim_node *left = &sim->nodes[a];
    const struct mu_sim_node *right = &sim->nodes[b];

    return left->core && right->core && !left->is_frozen && !right->is_frozen &&
           left->ring_number != 0 && left->ring_number == right->ring_number &&
           mu_sim_ring_is_stable(sim, a) && mu_sim_ring_is_stable(sim, b);
}

/* A state that was given up has no view. An epoch that was never committed can equal or exceed
 * that of another history, whose committed changes are then the newest. */
static bool
has_newest(const struct mu_sim *sim, uint32_t node)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    const struct mu_check *checks = &sim->checks;
    const bool is_superseded = state->complete_epoch < checks->commit_epoch &&
                               state->config_view_epoch < checks->commit_epoch &&
                               mu_state_level(state) >= MU_FEATURE_RESERVATION;

    return state->view > 0 && !is_superseded && state->epoch >= checks->newest_epoch &&
           mu_state_sequence(state) >= checks->newest_index;
}

static bool
is_quorate(const struct mu_sim *sim, uint32_t node)
{
    return mu_core_get_state(sim->nodes[node].core)->is_quorate;
}

/* Whether 'node' has a state with quorum, and takes part in the choice of one: it
 * has spoken, and was not left out because nobody heard it. */
static bool
is_choosing(const struct mu_sim *sim, uint32_t node)
{
    /* W12: Corosync has not accepted its HELLO yet. */
    if (sim->ring.nodes[node].refuses_until_us > sim->world.now_us &&
        sim->nodes[node].lanes[MU_LANE_VIEW]) {
        return false;
    }
    return is_quorate(sim, node) && !mu_sim_node_is_active(sim, node) &&
           sim->checks.spoken_rings[node] == sim->nodes[node].ring_number;
}

/* Whether 'node' knows of something in force that 'other' does not know, or of a
 * proposal that it has never heard of, be it on its disk: somebody may have taken it
 * for accepted. */
static bool
has_received_more(const struct mu_sim *sim, uint32_t node, uint32_t other)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    const struct mu_state *less = mu_core_get_state(sim->nodes[other].core);
    /* One of two nodes learns nothing about its peer's disk in an epoch that it cannot commit. */
    const bool is_alone = mu_state_count_voters(less) == 2 && !less->is_complete &&
                          mu_state_level(less) >= MU_FEATURE_MISSED_BOOT;
    const uint64_t epoch = is_alone ? less->complete_epoch : less->epoch;

    return mu_state_sequence(state) > mu_state_sequence(less) ||
           (sim->checks.stored[node].index > mu_state_sequence(less) &&
            sim->checks.stored[node].epoch >= mu_state_epoch_known(epoch)) ||
           (state->proposal.is_present && !less->proposal.is_present &&
            state->proposal.index > mu_state_sequence(less));
}

/* A cold start that lost quorum before it was confirmed might have loaded a mere proposal. The disk
 * of 'node' can hold the committed rival, and no HELLO shows whether the two are the same. Any node
 * that shares the state of 'other' can have been the source of that cold start. The same doubt
 * applies to a proposal that 'other' has carried into an epoch that it could not reserve. */
static bool
may_have_rival(const struct mu_sim *sim, uint32_t node, uint32_t other)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[other].core);
    const struct mu_check_stored *stored = sim->checks.stored;

    if (state->proposal.is_present && stored[node].index == state->proposal.index &&
        MU_ANY(member, state->members, state->members_count,
               stored[member->node_id].index == stored[node].index &&
                   stored[member->node_id].epoch < stored[node].epoch &&
                   stored[member->node_id].epoch < mu_state_epoch_known(state->epoch))) {
        return true;
    }
    return state->is_unconfirmed && !state->is_quorate &&
           stored[node].index == mu_state_sequence(state) &&
           MU_ANY(member, state->members, state->members_count,
                  stored[node].epoch > stored[member->node_id].epoch);
}

/* A joiner can receive the state of a dead daemon while its own HELLO is in transit. No peer can
 * know of that state, and the result is the same as if the daemon had died a moment earlier. */
static bool
has_just_received_state(const struct mu_sim *sim, uint32_t node)
{
    return sim->world.now_us - sim->checks.empty_hello_us[node] < TRANSIT_US;
}

static void
note_speech(struct mu_sim *sim, uint32_t node, const struct mu_msg *msg)
{
    struct mu_body_exclude exclude = {0};
    struct mu_body_hello hello = {0};

    if (msg->type == MU_MSG_HELLO) {
        (void)mu_body_decode(&sim->checks.scratch, msg->body, mu_body_hello, &hello);
        sim->checks.spoken_rings[node] = sim->nodes[node].ring_number;
        sim->checks.stored[node] =
            (struct mu_check_stored){hello.durable_epoch, hello.durable_index};
        if (mu_core_get_state(sim->nodes[node].core)->view == 0) {
            sim->checks.empty_hello_us[node] = sim->world.now_us;
        }
    } else if (msg->type == MU_MSG_EXCLUDE &&
               mu_body_decode(&sim->checks.scratch, msg->body, mu_body_exclude, &exclude) &&
               exclude.node_id <= sim->options.nodes_count) {
        sim->checks.spoken_rings[exclude.node_id] = 0;
    }
}

void
mu_check_rings_sent(struct mu_sim *sim, uint32_t node, struct mu_span bytes)
{
    struct mu_check_cold *cold = &sim->checks.colds[node];
    struct mu_body_view view = {0};
    struct mu_msg msg;

    if (mu_msg_decode(bytes, &msg) < 0) {
        return;
    }
    mu_arena_reset(&sim->checks.scratch);
    note_speech(sim, node, &msg);
    if (msg.type != MU_MSG_VIEW) {
        return;
    }
    *cold = (struct mu_check_cold){0};
    if (!mu_body_decode(&sim->checks.scratch, msg.body, mu_body_view, &view) ||
        (!view.is_cold && (is_quorate(sim, node) || mu_sim_node_is_active(sim, node)))) {
        return; /* A view that follows the sender's own needs no choice. */
    }
    cold->epoch = view.epoch;
    cold->view = view.number;
    cold->is_cold = view.is_cold;
    /* Whose joining was not delivered yet nobody can wait for: it has not heard
     * the others either, and the first view in the ring counts for it, too. */
    for (uint32_t other = 1; other <= sim->options.nodes_count; other++) {
        bool is_known = (sim->nodes[node].group & 1U << other) != 0;

        if (is_known && are_together(sim, node, other) && has_newest(sim, other) &&
            !has_just_received_state(sim, other) && (view.is_cold || is_choosing(sim, other)) &&
            !has_received_more(sim, node, other) && !may_have_rival(sim, node, other)) {
            cold->victim = other;
        }
    }
}

void
mu_check_rings_step(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    const struct mu_check_cold *cold = &sim->checks.colds[node];

    if ((state->position == 1 || !cold->is_cold) && cold->victim != 0 &&
        state->view == cold->view && state->epoch == cold->epoch) {
        mu_sim_fail(sim,
                    "S5: n%" PRIu32 " starts the cluster from its %s, but n%" PRIu32
                    " has the newest state and is in the same ring",
                    node, cold->is_cold ? "disk" : "time without quorum", cold->victim);
        return;
    }
    if (state->is_quorate) {
        note_newest(&sim->checks, state);
    }
}

static bool
is_coordinating(const struct mu_sim *sim, uint32_t node)
{
    const struct mu_core *core = sim->nodes[node].core;

    return mu_sim_node_is_active(sim, node) && mu_core_is_quorate(core) &&
           mu_core_get_coordinator(core) == node;
}

void
mu_check_rings_begin(struct mu_sim *sim)
{
    mu_sim_world_after(&sim->world, POLL_US, (struct mu_sim_event){.handler = on_poll});
}

static void
on_poll(struct mu_sim *sim, const struct mu_sim_event *event)
{
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        int64_t *since_us = &sim->checks.rivals_us[node];
        uint32_t rival = 0;

        for (uint32_t other = 1; is_coordinating(sim, node) && other < node; other++) {
            if (is_coordinating(sim, other) && are_together(sim, node, other)) {
                rival = other;
            }
        }
        if (rival == 0) {
            *since_us = 0;
        } else if (*since_us == 0) {
            *since_us = sim->world.now_us;
        } else if (sim->world.now_us - *since_us >= RIVALS_US) {
            mu_sim_fail(sim,
                        "S5: n%" PRIu32 " and n%" PRIu32
                        " have both coordinated one ring for %" PRId64 " s",
                        rival, node, (sim->world.now_us - *since_us) / 1000000);
            return;
        }
    }
    mu_sim_world_after(&sim->world, POLL_US, *event);
}
