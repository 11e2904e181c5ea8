/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_JOB_PROBLEMS_H
#define MU_SHOW_JOB_PROBLEMS_H

/* Lists the lost jobs and the overdue or failed schedules, as problems of the status. */

#include "base/diagnostic.h"
#include "show/status_context.h"

/* 'context' has a state. The result is on 'arena'. */
struct mu_diagnostics mu_job_problems_list(const struct mu_status_context *context,
                                           struct mu_arena *arena);

#endif /* MU_SHOW_JOB_PROBLEMS_H */
