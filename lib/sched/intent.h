/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_INTENT_H
#define MU_SCHED_INTENT_H

/* Intent: determines whether a requested move or restart is complete.
 *
 * It evaluates such an override against a plan that was computed with it. The request is complete
 * when the resource is in the requested state and has no actions left. Time and other cluster
 * activity are ignored. */

#include <stdbool.h>

#include "model/override.h"
#include "sched/plan.h"

/* Returns whether the intention 'override' is complete; false for other overrides. 'plan' is the
 * one for 'snapshot'. */
bool mu_intent_is_met(const struct mu_override *override, const struct mu_snapshot *snapshot,
                      const struct mu_plan *plan);

enum mu_intent_progress {
    MU_INTENT_PENDING,
    MU_INTENT_COMPLETE,
    MU_INTENT_FAILED, /* The cluster has become idle without completing it. */
};

/* Returns whether the intention 'override' is over. 'is_idle': no earlier plan is still running. */
enum mu_intent_progress mu_intent_evaluate(struct mu_arena *arena,
                                           const struct mu_override *override,
                                           const struct mu_snapshot *snapshot,
                                           const struct mu_plan *plan, bool is_idle);

/* Returns whether 'override' is a move that should stay, because 'plan' has yet to begin a change
 * of any resource, or to finish that of a tied one. Its removal causes a new plan, which would
 * depend on the speed of the agents, and could abort a live migration. A restart never waits,
 * because its resource is down. */
bool mu_intent_awaits_plan(struct mu_arena *arena, const struct mu_override *override,
                           const struct mu_config *config, const struct mu_plan *plan);

/* Returns the node of 'one', which is among the placements 'all'; for a part of a bundle, the node
 * of its container. */
uint32_t mu_intent_find_host_node(const struct mu_snapshot *snapshot,
                                  const struct mu_plan_placement *all, uint32_t count,
                                  const struct mu_plan_placement *one);

/* Returns whether 'resource' is, or is in, a clone or a bundle of several replicas. */
bool mu_intent_is_multi_instance(const struct mu_config *config, uint32_t resource);

#endif /* MU_SCHED_INTENT_H */
