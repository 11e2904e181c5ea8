/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_FENCE_SCHEDULE_H
#define MU_NODE_FENCE_SCHEDULE_H

/* Fence schedule: decides when the fence devices are checked.
 *
 * The coordinator has them checked at an interval, and soon after a change to a device or
 * to the nodes that run it. No check starts while the cluster is busy. */

#include <stdbool.h>

#include "base/digest.h"
#include "base/instant.h"
#include "node/core.h"

struct mu_fence_schedule {
    struct mu_instant checked; /* When the last check started, or NEVER. */
    struct mu_digest devices;  /* The devices at the last scheduled check. */
    bool has_fault;            /* By the results, some node cannot be fenced. */
};

struct mu_fence_schedule_step {
    bool is_due;            /* Check the devices now. */
    struct mu_instant next; /* When to call again. */
};

/* Returns whether this node schedules checks. */
bool mu_fence_schedule_runs_device_checks(const struct mu_core *core);

/* Call only while the schedule is active. */
struct mu_fence_schedule_step mu_fence_schedule_step(struct mu_fence_schedule *schedule,
                                                     const struct mu_state *state, bool is_idle,
                                                     struct mu_instant now);

/* Records that a check of the devices in 'state' has begun, scheduled or not. */
void mu_fence_schedule_record_check(struct mu_fence_schedule *schedule,
                                    const struct mu_state *state, struct mu_instant now);

/* Returns when a step is due at the latest, after a change of the state at 'now'. */
struct mu_instant mu_fence_schedule_due_after_change(const struct mu_fence_schedule *schedule,
                                                     struct mu_instant now);

#endif /* MU_NODE_FENCE_SCHEDULE_H */
