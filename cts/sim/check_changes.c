/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What clients have heard of a change is true permanently: one that was refused is
 * never in force, on no node; one of which nobody has heard the end may be in
 * force or not, but once a quorate cluster has gone on without it, it does not
 * come back. (That none is lost which was acknowledged: see check_state.c.) */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cts/sim/sim.h"
#include "replica/state.h"

/* Versions of the configuration, as bits from 0. */
struct fates {
    uint64_t refused; /* Every client that asked for it was refused. */
    uint64_t dead;    /* Nobody asks for it any more, nobody has got it. */
};

static uint64_t
bit_of(unsigned long version)
{
    return version > 0 && version <= MU_SIM_VERSIONS_MAX ? UINT64_C(1) << (version - 1) : 0;
}

void
mu_check_changes_asked(struct mu_sim *sim, uint32_t version)
{
    sim->checks.passed_over &= ~bit_of(version);
}

/* What was asked for in a ring older than 'ring' cannot be on its way in it. */
static struct fates
find_fates(const struct mu_sim *sim, uint64_t ring)
{
    uint64_t asked = 0;
    uint64_t alive = 0;
    uint64_t not_refused = 0;

    for (uint32_t i = 0; i < sim->clients.requests_count; i++) {
        const struct mu_sim_request *request = &sim->clients.requests[i];
        uint64_t bit = bit_of(request->version);
        bool is_over =
            request->state == MU_SIM_REQUEST_REFUSED || request->state == MU_SIM_REQUEST_UNKNOWN;

        asked |= bit;
        not_refused |= request->state == MU_SIM_REQUEST_REFUSED ? 0 : bit;
        alive |= is_over && request->ended_ring < ring ? 0 : bit;
    }
    return (struct fates){.refused = asked & ~not_refused, .dead = asked & ~alive};
}

/* The versions that 'state' knows as accepted. */
static uint64_t
find_accepted(const struct mu_sim *sim, const struct mu_state *state)
{
    uint64_t accepted = bit_of(mu_sim_config_recognise(sim, state->config_xml));

    for (uint32_t i = 0; i < state->revisions.count; i++) {
        const struct mu_revision_author *author = &state->revisions.items[i].author;

        if (strcmp(author->user, "sim") == 0) {
            accepted |= bit_of(strtoul(author->message, NULL, 10));
        }
    }
    return accepted;
}

bool
mu_check_changes_has(const struct mu_sim *sim, const struct mu_state *state, uint32_t version)
{
    return (find_accepted(sim, state) & bit_of(version)) != 0;
}

void
mu_check_changes(struct mu_sim *sim, uint32_t node, const struct mu_state *state)
{
    struct mu_check *checks = &sim->checks;
    struct mu_check_log *log = &checks->changes[node];
    bool is_cluster = state->is_complete && state->is_quorate;
    const struct mu_check_log now = {.epoch = state->epoch,
                                     .view = state->view << 1 | is_cluster,
                                     .index =
                                         state->config_index << 32 | sim->clients.refused_count};
    uint64_t accepted;
    uint64_t wrong;
    bool is_decided;
    struct fates fates;

    if (log->epoch == now.epoch && log->view == now.view && log->index == now.index) {
        return;
    }
    *log = now;
    fates = find_fates(sim, sim->nodes[node].ring_number);
    accepted = find_accepted(sim, state);
    /* A disk does not show whether its last change was committed. A cold start loads that change,
     * and only its first complete view decides it. */
    is_decided = state->is_complete || state->complete_epoch != 0;
    wrong = accepted & (fates.refused | (is_decided ? checks->passed_over : 0));
    if (wrong) {
        int version = __builtin_ctzll(wrong) + 1;

        mu_sim_fail(sim, "S3: version %d is in force on n%" PRIu32 ", but %s", version, node,
                    fates.refused & wrong & -wrong ? "every client that asked for it was refused"
                                                   : "a quorate cluster has gone on without it");
        return;
    }
    if (is_cluster) {
        uint64_t proposed = state->proposal.is_present
                                ? bit_of(mu_sim_config_recognise(sim, state->proposal.xml))
                                : 0;

        checks->passed_over |= fates.dead & ~accepted & ~proposed;
    }
}
