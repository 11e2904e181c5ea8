/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_TICKET_TIMERS_H
#define MU_NODE_TICKET_TIMERS_H

/* Ticket timers: measures each ticket's lease on the monotonic clock, and requests its revocation.
 *
 * The replicas end a lease by the wall clock (replica/ticket.h). That fails if the clock is set
 * back, or if a member runs a release before 0.4. Each TICK checks the timers.
 *
 * Invariant: a node whose state might lack a renewal revokes nothing. */

#include "base/vec.h"
#include "node/core.h"
#include "replica/ticket.h"

struct mu_ticket_timer {
    struct mu_digest name; /* Digest of the ticket's id. */
    struct mu_ticket_record record;
    struct mu_instant due;
    bool is_current; /* The state still has this ticket. */
};

struct mu_core_ticket_timers {
    MU_VEC(struct mu_ticket_timer) all; /* On the boot arena. */
};

/* Called after every event. */
void mu_ticket_timers_check_expiry(struct mu_core *core);

#endif /* MU_NODE_TICKET_TIMERS_H */
