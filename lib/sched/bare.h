/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_BARE_H
#define MU_SCHED_BARE_H

/* Runs the stages that compute the bare plan: the transition that Pacemaker's scheduler
 * would compute. Private to lib/sched; the entry point is sched.h.
 *
 * Invariant: each action of a bare plan is listed after all that it waits for. */

#include "sched/sched.h"

const struct mu_plan *mu_bare_plan(struct mu_arena *arena,
                                   const struct mu_snapshot *snapshot, unsigned flags,
                                   const struct mu_sched_annotator *annotator);

#endif /* MU_SCHED_BARE_H */
