/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_TICKET_H
#define MU_SIM_TICKET_H

/* Sim ticket: grants and revokes a ticket during the faults. One resource depends on it.
 *
 * Invariant (T1): after the faults, the ticket is as the last acknowledged request or a later one
 * has set it, and the resource runs exactly if the ticket is granted. A request that fails can be
 * in effect, as its message states. Release 0.3 acknowledges a request before it is stored. */

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

struct mu_sim;
struct mu_sim_request;
struct mu_state;

#define MU_SIM_TICKET_RESOURCE "t0"
enum { MU_SIM_TICKET_REQUESTS_MAX = 5 };

struct mu_sim_tickets {
    /* Grants and revocations alternate, starting with a grant. */
    const struct mu_sim_request *requests[MU_SIM_TICKET_REQUESTS_MAX];
    uint32_t requests_count;
    uint32_t mixed_count; /* The first ones, which were made beside release 0.3. */
};

/* Queues the requests. */
void mu_sim_ticket_init(struct mu_sim *sim);

void mu_sim_ticket_write_resources(const struct mu_sim *sim, struct mu_text_buffer *text);
void mu_sim_ticket_write_constraints(const struct mu_sim *sim, struct mu_text_buffer *text);

/* Checks the state of an idle cluster. Returns what is still missing, or null. */
const char *mu_sim_ticket_check(struct mu_sim *sim, const struct mu_state *state);

#endif /* MU_SIM_TICKET_H */
