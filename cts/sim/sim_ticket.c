/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_ticket.h"

#include "cts/sim/sim.h"
#include "replica/feature.h"
#include "replica/state.h"

/* The operator waits for each answer, so the requests have an order. */
static void
on_request(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_tickets *self = &sim->tickets;
    uint32_t count = self->requests_count;
    uint32_t index = sim->clients.requests_count;

    (void)event;
    if (!sim->clients.is_configured || sim->faults.is_healed ||
        (count > 0 && self->requests[count - 1]->state == MU_SIM_REQUEST_OPEN)) {
        return;
    }
    mu_sim_client_ticket(sim, "site", count % 2 == 0 ? "grant" : "revoke");
    if (sim->clients.requests_count > index) {
        self->requests[self->requests_count++] = &sim->clients.requests[index];
    }
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        if (sim->nodes[node].feature_level == MU_FEATURE_LEVEL_MIN) {
            self->mixed_count = self->requests_count;
        }
    }
}

void
mu_sim_ticket_init(struct mu_sim *sim)
{
    struct mu_prng prng;

    mu_sim_feature_init_prng(&prng, sim->options.seed, MU_SIM_TICKETS);
    for (int64_t left = mu_sim_world_draw(&prng, 2, MU_SIM_TICKET_REQUESTS_MAX); left > 0; left--) {
        mu_sim_world_after(&sim->world,
                           mu_sim_world_draw_wide(&prng, 3000000, sim->options.faults_us),
                           (struct mu_sim_event){.handler = on_request});
    }
}

void
mu_sim_ticket_write_resources(const struct mu_sim *sim, struct mu_text_buffer *text)
{
    if (mu_sim_has(&sim->options, MU_SIM_TICKETS)) {
        mu_text_buffer_add(text, "<primitive id=\"" MU_SIM_TICKET_RESOURCE "\" class=\"ocf\" "
                                 "provider=\"sim\" type=\"Work\"/>");
    }
}

void
mu_sim_ticket_write_constraints(const struct mu_sim *sim, struct mu_text_buffer *text)
{
    if (mu_sim_has(&sim->options, MU_SIM_TICKETS)) {
        mu_text_buffer_add(text, "<rsc_ticket id=\"on-site\" rsc=\"" MU_SIM_TICKET_RESOURCE "\" "
                                 "ticket=\"site\" loss-policy=\"stop\"/>");
    }
}

/* A forced start can lose any request; see sim_survivor.h. */
static bool
is_explained(struct mu_sim *sim, bool is_granted)
{
    bool is_possible = !is_granted;

    for (uint32_t i = 0; i < sim->tickets.requests_count; i++) {
        if (sim->tickets.requests[i]->state == MU_SIM_REQUEST_DONE) {
            mu_sim_feature_note(sim, MU_SIM_TICKETS);
            is_possible &= i < sim->tickets.mixed_count;
        }
        is_possible |= is_granted == (i % 2 == 0);
    }
    return is_possible || sim->survivor.is_forced;
}

const char *
mu_sim_ticket_check(struct mu_sim *sim, const struct mu_state *state)
{
    bool is_granted = state->tickets_count > 0 && state->tickets[0].is_granted;
    uint32_t active_count = 0;
    uint32_t resource;

    if (!mu_sim_has(&sim->options, MU_SIM_TICKETS)) {
        return NULL;
    }
    if (!is_explained(sim, is_granted)) {
        mu_sim_fail(sim, "T1: the ticket is %s, contrary to the answers to its requests",
                    is_granted ? "granted" : "revoked");
    }
    resource = mu_sim_agent_resource(sim, MU_SIM_TICKET_RESOURCE);
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        active_count += sim->agents.instances[node][resource].is_active;
    }
    return active_count == is_granted ? NULL : MU_SIM_TICKET_RESOURCE " to follow its ticket";
}
