/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_LINK_LOSS_H
#define MU_WHATIF_LINK_LOSS_H

/* Link loss: finds the IP addresses that a plan leaves active on a node without a link.
 *
 * Such an address serves no client, so no what-if may count it as running. */

#include "model/address_link.h"
#include "sched/plan.h"

/* Returns why the address 'primitive' is unreachable after 'plan', or null. */
const char *mu_link_loss_explain(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                 const struct mu_plan *plan, uint32_t primitive);

/* Returns which address of 'kind' the standby of 'node' would move from a working link to a lost
 * one, and why; or null. 'snapshot' can be null. */
const char *mu_link_loss_check_drain(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                     const char *node, enum mu_address_kind kind);

#endif /* MU_WHATIF_LINK_LOSS_H */
