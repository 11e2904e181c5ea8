/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_TICKET_EDIT_H
#define MU_MODEL_TICKET_EDIT_H

/* Ticket edit: applies a request to a ticket.
 *
 * A request has one change per line: grant, revoke, standby, activate, NAME=VALUE to set an
 * attribute for the ticket manager (booth), or -NAME to delete one. It is applied atomically. */

#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "model/status.h"

/* Changes '*ticket'; new texts live on the arena. 'now_ms' counts from 1970. Returns
 * 0, or -EBADMSG with the ticket as it was. */
MU_NODISCARD int mu_ticket_edit(struct mu_arena *arena, struct mu_status_ticket *ticket,
                                const char *changes, int64_t now_ms, struct mu_errbuf *err);

/* Returns the value of the attribute 'name', or null. */
const char *mu_ticket_get_attribute(const struct mu_status_ticket *ticket, const char *name);

/* Returns the ticket with 'id', or null. */
const struct mu_status_ticket *mu_ticket_find(const struct mu_status *status, const char *id);

#endif /* MU_MODEL_TICKET_EDIT_H */
