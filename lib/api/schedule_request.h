/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_SCHEDULE_REQUEST_H
#define MU_API_SCHEDULE_REQUEST_H

/* Schedule request: encodes the job of a schedule as a request of muster-api(7).
 *
 * The agent and "muster schedule run" both use it, so a manual run is the same job as a due
 * one. A parameter that is not set adds no field that release 0.2 would refuse. */

#include <jansson.h>

#include "job/schedule.h"

/* Who submits, and for where. Strings are never null. */
struct mu_schedule_origin {
    const char *id;       /* The id of the resource. */
    const char *series;   /* 'id', or ID@NODE for an instance of a clone. */
    const char *resource; /* The job runs only where this resource is active; or empty. */
    const char *node;     /* The job runs only there; or empty. */
    uint32_t uid;         /* The uid of the schedule's user. */
};

/* Returns the origin of schedule 'id'. 'clone_node' is empty unless it is cloned. */
struct mu_schedule_origin mu_schedule_request_origin(struct mu_arena *arena,
                                                     const struct mu_schedule *schedule,
                                                     const char *id, const char *clone_node);

/* Returns a new "job-submit" request without a due time, or null if a parameter is not
 * UTF-8. */
json_t *mu_schedule_request_make(const struct mu_schedule *schedule,
                                 const struct mu_schedule_origin *origin);

#endif /* MU_API_SCHEDULE_REQUEST_H */
