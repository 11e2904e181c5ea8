/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_INACTIVE_HISTORY_H
#define MU_SCHED_INACTIVE_HISTORY_H

/* Inactive history: the part of history.h that replays the sets of model/inactive.h.
 *
 * Invariant: the result is that of the histories for which the sets stand. */

#include "sched/state.h"

/* Gives each resource its set. */
void mu_inactive_history_attach(struct mu_sched *sched);

/* Replays the probes of that set on the nodes that the history has passed since the last call. They
 * all have the same effect, so one step stands for any number. Returns whether there was one. */
bool mu_inactive_history_replay(const struct mu_sched *sched, struct mu_sched_resource *resource);

#endif /* MU_SCHED_INACTIVE_HISTORY_H */
