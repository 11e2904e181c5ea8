/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_EARLY_CONNECTION_H
#define MU_REPLICA_EARLY_CONNECTION_H

/* Early connection: ends the deadlock of a connection whose prerequisite waits for its remote node.
 *
 * The connection is tried first, and the next plan restores the order.
 *
 * Invariant: only the start of a connection loses inputs, and only those that wait for a
 * disconnected remote node. */

#include "replica/apply.h"

/* Call it with a new plan, and after the safety check has held actions. Returns whether it has
 * changed the plan and rebuilt the queues. */
bool mu_early_connection_unblock(struct mu_apply *apply);

#endif /* MU_REPLICA_EARLY_CONNECTION_H */
