/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_JOB_STATUS_H
#define MU_SHOW_JOB_STATUS_H

/* Job status: builds the fields "jobs" and "schedules" of the status; see muster-api(7). */

#include "show/status_context.h"

/* Returns the numbers of tasks and of recent failures; JSON's null if all are zero. */
json_t *mu_job_status_count_tasks(const struct mu_status_context *context);

/* Returns an array with the next run, the last result and the lateness of each schedule. */
json_t *mu_job_status_list_schedules(const struct mu_status_context *context,
                                     struct mu_arena *arena);

#endif /* MU_SHOW_JOB_STATUS_H */
