/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_SCHEDULE_LOOP_H
#define MU_AGENTS_SCHEDULE_LOOP_H

/* Schedule loop: the process that waits for the due times of a schedule and submits their jobs.
 *
 * job/schedule_timer.h decides; this module has the clock and the connection to the daemon.
 * It repeats a request until the cluster has taken it, because the daemon can be away or
 * without quorum; the stop of the resource ends that. The cluster takes a due time only once. */

#include <jansson.h>

#include "job/schedule_timer.h"

/* A schedule as a clone instance, or as a plain resource. */
struct mu_schedule_form {
    const char *series;
    const json_t *request; /* The submission of a job, without a due time. */
};

enum { MU_SCHEDULE_FORMS_COUNT = 2 };

/* Starts in the first form, and changes to the other when the configuration has changed. */
_Noreturn void mu_schedule_loop_run(struct mu_schedule_timer *timer,
                                    const struct mu_schedule_form forms[MU_SCHEDULE_FORMS_COUNT]);

void mu_schedule_loop_sleep(int64_t span_ms);

#endif /* MU_AGENTS_SCHEDULE_LOOP_H */
