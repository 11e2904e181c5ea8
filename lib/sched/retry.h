/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_RETRY_H
#define MU_SCHED_RETRY_H

/* Retry: obeys failure-backoff. If failures leave a resource without a node, it clears them on one
 * node after a delay, so that the next plan starts the resource there.
 *
 * Invariants: nothing is cleared for a service that is complete and has its links. A replica is
 * retried only beside an instance with the newest data, which it does not displace, unless the user
 * has set retry-any-replica. A failed stop is never cleared, nor is a failure whose on-fail forbids
 * a restart. */

#include "sched/state.h"

/* Call it after the placement. */
void mu_retry_run(struct mu_sched *sched);

/* Returns the failure that bans 'part' from 'node', or null. A ban does not count if it needs a
 * cleanup, or if a location constraint excludes the node anyway. */
const struct mu_status_op *mu_retry_find_ban(struct mu_sched *sched, struct mu_sched_resource *part,
                                             uint32_t node);

#endif /* MU_SCHED_RETRY_H */
