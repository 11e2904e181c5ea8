/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_TICKET_H
#define MU_REPLICA_TICKET_H

/* Ticket: applies changes of tickets, and revokes a ticket at the end of its lease.
 *
 * The sender of a change commits it; see node/ticket_commit.h. */

#include "base/digest.h"
#include "replica/apply.h"

#define MU_TICKET_EXPIRED_FORMAT \
    "ticket \"%s\" is revoked: its lease has expired; check that boothd is running at this site"

/* What booth has recorded in a ticket. It has no pointers, so it can outlive the state. */
struct mu_ticket_record {
    struct mu_digest owner;
    int64_t term; /* -1: unknown. */
    int64_t granted_s;
    int64_t expiry_s;
    bool is_granted;
    bool was_leased; /* The last grant had a lease. */
};

/* Returns the record of 'ticket'. */
struct mu_ticket_record mu_ticket_get_record(const struct mu_status_ticket *ticket);

/* Returns whether 'next', which follows 'former', grants a lease that has already ended. */
bool mu_ticket_is_late_grant(struct mu_ticket_record former, struct mu_ticket_record next);

/* Changes a ticket. After an error the state is unchanged. */
MU_NODISCARD int mu_ticket_apply(struct mu_apply *apply, const struct mu_body_request *body,
                                 struct mu_errbuf *err);

/* Returns the change that would withdraw 'body' if that grants or activates a ticket, or null. */
const char *mu_ticket_find_undo(const struct mu_state *state, const struct mu_body_request *body,
                                struct mu_arena *arena);

/* Returns whether another change has reversed the applied 'body'. The grant of a ticket that has
 * booth's attribute "expires" never counts as reversed. */
bool mu_ticket_is_reversed(const struct mu_state *state, const struct mu_body_request *body,
                           struct mu_arena *arena);

/* Returns whether the members accept a write barrier. Releases before 0.4 need a configuration. */
bool mu_ticket_supports_barrier(const struct mu_state *state);

/* Returns whether 'ticket' is granted with a lease. */
bool mu_ticket_has_lease(const struct mu_status_ticket *ticket);

/* Revokes the tickets whose lease has ended at 'wall_ms'. */
void mu_ticket_expire(struct mu_apply *apply, int64_t wall_ms);

/* Returns booth's attribute "expires" in seconds since 1970, or INT64_MAX. */
int64_t mu_ticket_expiry_s(const struct mu_status_ticket *ticket);

/* Returns whether 'ticket' was granted with a lease that has ended at 'wall_ms'. */
bool mu_ticket_has_expired(const struct mu_status_ticket *ticket, int64_t wall_ms);

/* Returns an upper bound of the bytes that 'ticket' needs on disk. */
size_t mu_ticket_size(const struct mu_status_ticket *ticket);

#endif /* MU_REPLICA_TICKET_H */
