/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_FORECAST_H
#define MU_WHATIF_FORECAST_H

/* Forecast: reads from a plan where a resource, group or clone runs, and why not elsewhere.
 *
 * Invariant: an instance in a bundle counts as running on the host of its container. */

#include "sched/plan.h"

struct mu_forecast {
    struct mu_arena *arena; /* For messages. */
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan; /* mu_forecast_reason() requires a plan with reasons. */
    bool is_promoted;           /* Only the promoted role counts as active. */
};

/* Returns the node where the resource 'id' is active before or after the plan
 * (the first one), or null. */
const char *mu_forecast_place(const struct mu_forecast *forecast, const char *id, bool is_after);

/* Returns on how many nodes the resource 'id' is active before the plan. */
size_t mu_forecast_count_nodes(const struct mu_forecast *forecast, const char *id);

/* Returns whether the resource 'id' is active on 'node', and, unless it is a
 * clone, nowhere else. */
bool mu_forecast_is_at(const struct mu_forecast *forecast, const char *id, const char *node,
                       bool is_after);

/* Returns whether an unmanaged instance of 'id' stays active or, without 'is_running', stopped. */
bool mu_forecast_is_frozen(const struct mu_forecast *forecast, const char *id, bool is_running);

/* Returns why the resource 'id' does not run on 'node', or
 * null. */
const char *mu_forecast_reason(const struct mu_forecast *forecast, const char *id,
                               const char *node);

#endif /* MU_WHATIF_FORECAST_H */
