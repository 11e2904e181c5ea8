/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_RESTORED_H
#define MU_NODE_RESTORED_H

/* Removes what no longer applies from the status that a cold start has read from disk. Only the
 * source does so; the other members receive the result with its state. */

#include "node/core.h"
#include "replica/state.h"

/* 'boot_id' is that of the stored status, or null. */
void mu_restored_expire_tickets(struct mu_core *core, const char *boot_id);

void mu_restored_drop_orphaned_locks(struct mu_state *state);

#endif /* MU_NODE_RESTORED_H */
