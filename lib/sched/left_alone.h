/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_LEFT_ALONE_H
#define MU_SCHED_LEFT_ALONE_H

/* Left alone: lets a member shut down while connections and bundles are not run.
 *
 * The rules of release 0.2 hold back a shutdown until every primitive has been probed on the
 * member, and no removed one is presumed active there. While such a member is present, those rules
 * cannot change, so the plan satisfies them. It starts and stops nothing. */

#include "sched/state.h"

/* Plans the probes, and the deletion of the history of removed connections. */
void mu_left_alone_run(struct mu_sched *sched);

#endif /* MU_SCHED_LEFT_ALONE_H */
