/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_REMOTE_THROTTLE_H
#define MU_API_REMOTE_THROTTLE_H

/* Remote throttle: limits how fast a remote node changes the status.
 *
 * Each change discards the plan that the coordinator is computing. A node that sent changes faster
 * than plans are made would therefore stop all fencing and recovery.
 *
 * Invariant: after a burst, a node waits until a plan has been installed. The wait is bounded,
 * because there are times without plans. */

#include "base/instant.h"
#include "replica/state.h"

enum { MU_REMOTE_THROTTLE_BURST = 16, MU_REMOTE_THROTTLE_WAIT_MS = 3000 };

/* Of one node. Starts zeroed. */
struct mu_remote_throttle {
    uint64_t plan_number;   /* Of the state at the newest change. */
    uint32_t count;         /* The changes for which no plan has been installed. */
    struct mu_instant last; /* When the newest was admitted. */
};

/* Returns whether the node may submit a change now, and counts it if so. */
bool mu_remote_throttle_admit_change(struct mu_remote_throttle *throttle,
                                     const struct mu_state *state, struct mu_instant now);

#endif /* MU_API_REMOTE_THROTTLE_H */
