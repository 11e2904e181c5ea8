/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_TICKET_H
#define MU_REPLICA_TICKET_H

/* Ticket: applies changes of tickets, commits them, and revokes a ticket at the end of its lease.
 *
 * A change takes effect at once, so that a slow disk delays neither a revocation nor a renewal.
 * It is then committed by a write barrier: an empty entry in the sequence of configurations and
 * job batches. A node stores its tickets before anything of that sequence (node/storage.c), and a
 * cold start uses the disk that is furthest in it.
 *
 * Invariant: a change is acknowledged only when its barrier is committed. Before the first
 * configuration nothing depends on a ticket, and that configuration is the barrier. */

#include "replica/apply.h"

/* Changes a ticket. After an error the state is unchanged. */
MU_NODISCARD int mu_ticket_apply(struct mu_apply *apply, const struct mu_body_request *body,
                                 struct mu_errbuf *err);

/* Answers the applied 'request' when the tickets are stored, or cannot be. */
void mu_ticket_commit(struct mu_apply *apply, uint64_t request);

/* Returns the error message for a change whose barrier has failed because of 'cause'. */
const char *mu_ticket_describe_unstored(struct mu_arena *arena, const char *cause);

/* Revokes the tickets whose lease has ended at 'wall_ms'. */
void mu_ticket_expire(struct mu_apply *apply, int64_t wall_ms);

/* Returns booth's attribute "expires" in seconds since 1970, or INT64_MAX. */
int64_t mu_ticket_expiry_s(const struct mu_status_ticket *ticket);

/* Returns whether 'ticket' was granted with a lease that has ended at 'wall_ms'. */
bool mu_ticket_has_expired(const struct mu_status_ticket *ticket, int64_t wall_ms);

/* Returns an upper bound of the bytes that 'ticket' needs on disk. */
size_t mu_ticket_size(const struct mu_status_ticket *ticket);

#endif /* MU_REPLICA_TICKET_H */
