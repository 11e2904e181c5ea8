/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_DAMPING_H
#define MU_NODE_DAMPING_H

/* Damping: passes the coordinator's plans through sched/damper.h, and publishes a postponement in
 * MU_DAMPER_ATTRIBUTE, so that the status of every node can report it.
 *
 * Invariant: the attribute does not change during a new attempt, which it would interrupt. */

#include "node/core.h"
#include "sched/damper.h"

struct mu_core_damping {
    struct mu_damper *damper;
    uint64_t revision;     /* A digest of the resources and their constraints, */
    uint64_t config_index; /* in this configuration. */
};

/* Returns the plan to execute for 'snapshot', on 'arena'. */
const struct mu_plan *mu_damping_make_plan(struct mu_core *core, struct mu_arena *arena,
                                           const struct mu_snapshot *snapshot);

/* Sets or deletes the attribute. Call it after sending the plan, which it would otherwise outdate.
 */
void mu_damping_publish(struct mu_core *core);

#endif /* MU_NODE_DAMPING_H */
