/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_SIMULATE_OUTCOME_H
#define MU_TOOLS_MUSTER_SIMULATE_OUTCOME_H

/* Simulate outcome: summarizes what a simulated event does to each instance.
 *
 * It compares the state before the event with the state in which the cluster settles, so it
 * also covers resources for which no action is planned, such as those on an unfenced node.
 *
 * Invariant: an instance has at most one outcome, under the name that it had before the event. */

#include <jansson.h>

#include "base/index.h"
#include "base/vec.h"
#include "whatif/downtime.h"

/* The downtimes of consecutive plans, on one time axis. */
struct mu_simulate_timeline {
    struct mu_arena *arena;
    struct mu_index services; /* Service names to 'items'. */
    MU_VEC(struct mu_downtime) items;
    int64_t elapsed_ms; /* The duration of the plans that were added. */
    bool is_assumed;    /* 'elapsed_ms' contains a timeout in place of a measured time. */
};

/* The plans of one step. All are annotated, and for the configuration of 'snapshot'. */
struct mu_simulate_course {
    const struct mu_snapshot *snapshot; /* The state in which the cluster settles. */
    const struct mu_plan *before;       /* The plan before the event. */
    const struct mu_plan *first;        /* The plan right after the event. */
    const struct mu_plan *last;         /* The plan for 'snapshot'. */
    const char *const *obstacles;       /* By instance of 'last': what blocks its start, or null. */
    const struct mu_simulate_timeline *timeline;
};

void mu_simulate_timeline_init(struct mu_simulate_timeline *timeline, struct mu_arena *arena);

/* Appends the downtimes of the plan that is carried out next. */
void mu_simulate_timeline_add(struct mu_simulate_timeline *timeline,
                              const struct mu_downtimes *downtimes);

/* Returns the array "outcomes" of muster(8); the caller owns it. */
json_t *mu_simulate_outcomes_build(struct mu_arena *arena, const struct mu_simulate_course *course);

#endif /* MU_TOOLS_MUSTER_SIMULATE_OUTCOME_H */
