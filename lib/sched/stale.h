/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_STALE_H
#define MU_SCHED_STALE_H

/* Stale: keeps a replica that was retried after a ban (retry.h) from being promoted.
 *
 * Invariant: only its agent's score lifts that restriction; no constraint does. */

#include "model/failure_mark.h"
#include "sched/state.h"

struct mu_failure_mark mu_stale_find_series(const struct mu_sched *sched,
                                            const struct mu_sched_resource *part, uint32_t node);
const char *mu_stale_make_score_name(struct mu_sched *sched, const struct mu_sched_resource *part);

/* Sums the promotion scores that the agents of 'part' have set on 'node'. */
int32_t mu_stale_get_agent_score(struct mu_sched *sched, const struct mu_sched_resource *part,
                                 uint32_t node);

/* Returns whether the placed 'instance' is a retried replica that might not have caught up. */
bool mu_stale_bars_promotion(struct mu_sched *sched, const struct mu_sched_resource *instance);

#endif /* MU_SCHED_STALE_H */
