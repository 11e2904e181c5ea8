/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_UPDATE_FORECAST_H
#define MU_PROCEDURE_UPDATE_FORECAST_H

/* Simulates a whole cluster update: its steps, and the downtime of each service.
 *
 * Each step comes from update_plan.h and each move from the scheduler. Every node is assumed to
 * return, and its replicas to catch up. A service is a primitive, or the promoted role of one;
 * a clone is up while any of its instances is. A stop that has never been measured is assumed to
 * take as long as the start, and a demotion as long as the promotion. */

#include "base/vec.h"
#include "procedure/update_plan.h"
#include "whatif/downtime.h"

enum { MU_UPDATE_FORECAST_UNKNOWN = -1 };

struct mu_update_forecast_downtime {
    int64_t expected_ms; /* Or MU_UPDATE_FORECAST_UNKNOWN. */
    int64_t limit_ms;    /* With its timeout for each unmeasured operation; or UNKNOWN. */
    const char *doubt;   /* Why the time is unknown or rests on an assumption; or null. */
};

struct mu_update_forecast_move {
    const char *service;
    bool is_promotion;
    bool is_return; /* It happens when the step's nodes are back, not when they are drained. */
    enum mu_downtime_kind kind;
    const char *from; /* Null if the service starts. */
    const char *to;   /* Null if the service stops. */
    struct mu_update_forecast_downtime downtime;
};

struct mu_update_forecast_step {
    struct mu_update_plan_step plan;
    MU_VEC(struct mu_update_forecast_move) moves;
};

struct mu_update_forecast_service {
    const char *name;
    bool is_promotion;
    uint32_t moves_count; /* Restarts and stops included. */
    struct mu_update_forecast_downtime downtime;
};

struct mu_update_forecast {
    MU_VEC(struct mu_update_forecast_step) steps;
    const char *obstacle;               /* That of the last step; null if the update finishes. */
    struct mu_update_forecast_step end; /* What moves when the update ends; it has no nodes. */
    MU_VEC(struct mu_update_forecast_service) services; /* All that run at the start. */
    MU_VEC(const char *) warnings;
};

/* Returns the forecast on 'arena'. It borrows names from 'input'. */
const struct mu_update_forecast *mu_update_forecast_make(struct mu_arena *arena,
                                                         const struct mu_update_plan_input *input);

#endif /* MU_PROCEDURE_UPDATE_FORECAST_H */
