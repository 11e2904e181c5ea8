/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>

#include "base/limits.h"
#include "cts/sim/sim.h"
#include "cts/sim/sim_unproven.h"
#include "replica/state.h"

/* Digests cost more than everything else here: one position in so many. */
enum { POSITIONS_STRIDE = 64, ANEW_STRIDE = 256 };

static uint64_t
mix(uint64_t a, uint64_t b)
{
    a = (a ^ b) * UINT64_C(0x9e3779b97f4a7c15);
    return a ^ (a >> 31);
}

/* Where two encoded states begin to differ, with what is there. */
static void
tell_difference(struct mu_sim *sim, const struct mu_check_digest *slot,
                uint32_t node, struct mu_span bytes)
{
    size_t at = 0;

    while (at < bytes.size && at < slot->bytes.size &&
           bytes.data[at] == slot->bytes.data[at]) {
        at++;
    }
    mu_sim_story_tell(sim, 0, "states of %zu and %zu bytes differ at %zu",
                      slot->bytes.size, bytes.size, at);
    for (unsigned which = 0; which < 2; which++) {
        struct mu_span span = which ? bytes : slot->bytes;
        char text[161];
        size_t count = 0;

        for (size_t i = at > 80 ? at - 80 : 0; i < at + 80 && i < span.size;
             i++) {
            bool is_plain = span.data[i] > ' ' && span.data[i] < 127;

            text[count++] = is_plain ? (char)span.data[i] : '.';
        }
        text[count] = '\0';
        mu_sim_story_tell(sim, which ? node : slot->node, "%s", text);
    }
}

/* The digest of a state that remembers none of its parts. */
static struct mu_digest
digest_anew(const struct mu_state *state, struct mu_arena *scratch)
{
    struct mu_state copy = *state;
    struct mu_jobs *jobs = &copy.jobs;

    if (state->config_xml.size > 0) {
        copy.config_digest =
            mu_digest_of(state->config_xml.data, state->config_xml.size);
    }
    jobs->jobs =
        mu_arena_copy(scratch, jobs->jobs, jobs->jobs_count * sizeof(*jobs->jobs));
    jobs->ends =
        mu_arena_copy(scratch, jobs->ends, jobs->ends_count * sizeof(*jobs->ends));
    for (uint32_t i = 0; i < jobs->jobs_count; i++) {
        jobs->jobs[i].digest = (struct mu_digest){0};
    }
    for (uint32_t i = 0; i < jobs->ends_count; i++) {
        jobs->ends[i].digest = (struct mu_digest){0};
    }
    return mu_state_digest(&copy, scratch);
}

/* Members of one ring that are active, in one view, at one position. */
static void
compare_digest(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    const struct mu_sim_node *self = &sim->nodes[node];
    uint64_t key =
        mix(mix(mix(mix(mix(1, self->ring.node), self->ring.seq), state->view),
                state->epoch),
            state->position);
    struct mu_check_digest *slot;
    struct mu_digest digest;

    /* When all daemons die in one ring, the next ones count views anew. */
    for (uint32_t i = 0; i < state->members_count; i++) {
        key = mix(key, state->members[i].incarnation);
    }
    /* After a skipped message, the same position follows other messages. */
    key = mix(key, mu_sim_ring_branch(sim, node, self->ring_number));
    slot = &sim->checks.digests[key % MU_CHECK_DIGESTS];
    mu_arena_reset(&sim->checks.scratch);
    digest = mu_state_digest(state, &sim->checks.scratch);
    sim->checks.digests_count++;
    if (state->position % ANEW_STRIDE == 0 &&
        !mu_digest_is_equal(digest, digest_anew(state, &sim->checks.scratch))) {
        mu_sim_fail(sim,
                    "S4: n%" PRIu32 " remembers a digest at position %" PRIu64
                    " that is not that of its state",
                    node, state->position);
    }
    mu_sim_story_mix(&sim->story, digest.low);
    if (slot->key == key) {
        if (slot->node != node && !mu_digest_is_equal(slot->digest, digest)) {
            tell_difference(sim, slot, node,
                            mu_state_encode(state, &sim->checks.scratch));
            mu_sim_fail(sim,
                        "S4: n%" PRIu32 " and n%" PRIu32
                        " differ at position %" PRIu64 " of view %" PRIu64,
                        node, slot->node, state->position, state->view);
        }
        return;
    }
    *slot =
        (struct mu_check_digest){.key = key, .node = node, .digest = digest};
    /* With 1,000 nodes, the copies would exhaust the arena. */
    if (sim->story.file && !mu_sim_has(&sim->options, MU_SIM_THOUSAND)) {
        struct mu_span bytes = mu_state_encode(state, &sim->checks.scratch);

        slot->bytes.size = bytes.size;
        slot->bytes.data =
            mu_arena_copy(&sim->world.arena, bytes.data, bytes.size);
    }
}

/* Who answered may have been cut off as it did, with the last vote: the others still
 * have the change as a proposal, which every disk says anew in their epoch. */
static bool
is_being_accepted(struct mu_sim *sim, const struct mu_state *state)
{
    const struct mu_check_acked *acked = &sim->checks.acked;
    const struct mu_state_proposal *proposal = &state->proposal;

    return state->config_index + 1 == acked->index && proposal->is_present &&
           !proposal->is_jobs && !proposal->is_refused &&
           mu_sim_config_recognise(sim, proposal->xml) == acked->version;
}

/* Everything acknowledged is in every complete view that comes later (S3). The exception is a
 * majority that boots without reaching a forced node ("blind majority" in sim_survivor.h). */
static void
check_acked(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    const struct mu_check_acked *acked = &sim->checks.acked;
    bool is_later =
        sim->nodes[node].ring_number > acked->ring ||
        state->epoch > acked->epoch ||
        (state->epoch == acked->epoch && state->view == acked->view &&
         state->position >= acked->position);
    uint32_t version;

    if (acked->version == 0 || !is_later) {
        return;
    }
    if (is_being_accepted(sim, state)) {
        return;
    }
    if (state->config_index < acked->index) {
        mu_sim_fail(sim,
                    "S3: n%" PRIu32 " is in the complete view %" PRIu64
                    " with configuration %" PRIu64 ", but %" PRIu64
                    " (version %" PRIu32 ") was acknowledged",
                    node, state->view, state->config_index, acked->index,
                    acked->version);
        return;
    }
    version = mu_sim_config_recognise(sim, state->config_xml);
    if (state->config_index < MU_CHECK_INDEXES &&
        sim->checks.versions[state->config_index] != 0 &&
        sim->checks.versions[state->config_index] != version) {
        mu_sim_fail(sim,
                    "S3: n%" PRIu32 " has version %" PRIu32
                    " as configuration %" PRIu64 ", but version %" PRIu32
                    " was acknowledged",
                    node, version, state->config_index,
                    sim->checks.versions[state->config_index]);
    }
}

void
mu_check_state_step(struct mu_sim *sim, uint32_t node)
{
    const struct mu_core *core = sim->nodes[node].core;
    const struct mu_state *state;

    /* Another node's view has come first. It can have the number and the epoch of this node's. */
    if (mu_core_get_phase(core) == MU_CORE_SYNCING) {
        sim->checks.colds[node].victim = 0;
    }
    if (mu_core_get_phase(core) != MU_CORE_ACTIVE) {
        sim->checks.positions[node] = UINT64_MAX;
        return;
    }
    state = mu_core_get_state(core);
    if (state->position == sim->checks.positions[node]) {
        return;
    }
    sim->checks.positions[node] = state->position;
    mu_sim_story_detail(sim, node, "at position %" PRIu64 " of view %" PRIu64,
                        state->position, state->view);
    /* A cluster that begins once more from a disk has no state of before: it was
     * given up for one that was newer, and is gone, too. */
    sim->checks.was_state_lost |=
        state->position == 1 && sim->checks.newest_epoch > 0;
    mu_sim_survivor_note_confirmation(sim, state);
    mu_check_rings_step(sim, node, state);
    mu_sim_unproven_check(sim, state);
    mu_check_repeats_plan(sim, node, state);
    mu_check_changes(sim, node, state);
    mu_check_moves(sim, node, state);
    mu_sim_partial_check(sim, node);
    mu_sim_balance_check(sim, state);
    mu_sim_drain_check(sim, state);
    mu_sim_drill_check(sim, state);
    if (state->position % POSITIONS_STRIDE == 0) {
        compare_digest(sim, node, state);
    }
    if (state->is_complete && state->is_quorate) {
        mu_sim_survivor_note_complete_view(sim, state);
        check_acked(sim, node, state);
        mu_check_revisions(sim, node, state);
    }
}

void
mu_check_state_acked(struct mu_sim *sim, uint32_t node, uint32_t version)
{
    const struct mu_state *state = mu_core_get_state(sim->nodes[node].core);
    struct mu_check_acked *acked = &sim->checks.acked;
    uint64_t index = state->config_index;
    uint32_t applied = mu_sim_config_recognise(sim, state->config_xml);

    /* Who was away when the change was accepted hears of it late: by now another
     * one may have replaced it. */
    if (applied != version && mu_check_changes_has(sim, state, version)) {
        return;
    }
    if (applied != version) {
        mu_sim_fail(sim,
                    "S3: n%" PRIu32 " acknowledges version %" PRIu32
                    ", but has applied version %" PRIu32,
                    node, version, applied);
        return;
    }
    if (index < MU_CHECK_INDEXES) {
        if (sim->checks.versions[index] != 0 &&
            sim->checks.versions[index] != version) {
            mu_sim_fail(sim,
                        "S3: versions %" PRIu32 " and %" PRIu32
                        " are acknowledged as configuration %" PRIu64,
                        sim->checks.versions[index], version, index);
            return;
        }
        sim->checks.versions[index] = version;
    }
    if (index >= acked->index) {
        *acked =
            (struct mu_check_acked){state->epoch, state->position,
                                    state->view,  index,
                                    mu_sim_ring_newest(sim), version};
    }
}
