/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_TICKET_LOSS_H
#define MU_SHOW_TICKET_LOSS_H

/* Ticket loss: finds resources that stay active without their ticket, because they are unmanaged,
 * in maintenance or frozen. */

#include "show/tree.h"

/* Returns the ticket that 'instance' lacks in this way, or null. */
const char *mu_show_find_lost_ticket(const struct mu_snapshot *snapshot,
                                     const struct mu_tree_item *instance);

#endif /* MU_SHOW_TICKET_LOSS_H */
