/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_PROVISIONAL_H
#define MU_NODE_PROVISIONAL_H

/* Provisional view: lets one daemon of a stateless pair run the stored configuration while it waits
 * for the other one.
 *
 * Invariants: the view has no quorum and no epoch, so nothing is stored or acknowledged in it. It
 * is never sent, and HELLO reports no state, so it has no effect on the choice of a source. It ends
 * before a message of another daemon can arrive. */

#include "node/core.h"
#include "replica/body.h"

/* Returns when the waiting daemon enters the view, or MU_INSTANT_NEVER. */
struct mu_instant mu_provisional_get_deadline(const struct mu_core *core);

/* Call it while no node can be the source of a view. */
void mu_provisional_enter_if_due(struct mu_core *core);

/* Returns whether the current view is provisional. */
bool mu_provisional_is_active(const struct mu_core *core);

/* Stops the resources of a provisional view if 'peer' has a newer configuration. That one might
 * lack them or have other parameters, and then no probe would find them. The view can be that of
 * an earlier daemon. 'peer' is null if its configuration is unknown. */
void mu_provisional_stop_if_outdated(struct mu_core *core, const struct mu_body_hello *peer);

#endif /* MU_NODE_PROVISIONAL_H */
