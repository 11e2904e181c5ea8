/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_TICKET_EDIT_H
#define MU_MODEL_TICKET_EDIT_H

/* Ticket edit: what becomes of a ticket by a wish.
 *
 * A wish is text, a change in each line: grant, revoke, standby, activate,
 * NAME=VALUE for what its keeper (booth) wants to find there again, or -NAME to
 * forget that. All of it comes about, or nothing. */

#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "model/status.h"

/* Changes '*ticket'; new texts live on the arena. 'now_ms' counts from 1970. Returns
 * 0, or -EBADMSG with the ticket as it was. */
MU_NODISCARD int mu_ticket_edit(struct mu_arena *arena,
                                struct mu_status_ticket *ticket,
                                const char *changes, int64_t now_ms,
                                struct mu_errbuf *err);

/* Returns the value of the attribute 'name', or null. */
const char *mu_ticket_get_attribute(const struct mu_status_ticket *ticket, const char *name);

/* Returns the ticket with 'id', or null. */
const struct mu_status_ticket *mu_ticket_find(const struct mu_status *status, const char *id);

#endif /* MU_MODEL_TICKET_EDIT_H */
