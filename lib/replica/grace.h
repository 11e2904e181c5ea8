/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_GRACE_H
#define MU_REPLICA_GRACE_H

/* Grace: how long the cluster waits for a node that is probably healthy, before it fences it.
 *
 * Invariant: a wait only delays a fencing. It permits no start, so safety does not depend on it. */

#include "replica/state.h"

/* Returns how long a daemon may be away while its machine answers. */
int64_t mu_grace_daemon_ms(const struct mu_state *state);

/* Returns how much longer a cluster that has regained quorum waits for 'node', or 0. The ports of
 * a rebooted switch come up one after another. Accepts null. */
int64_t mu_grace_rejoin_ms(const struct mu_state *state, const struct mu_state_node *node);

#endif /* MU_REPLICA_GRACE_H */
