/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_JOB_PROBLEMS_H
#define MU_SHOW_JOB_PROBLEMS_H

/* Lists the lost jobs and the overdue or failed schedules, as problems of the status. */

#include "base/diagnostic.h"
#include "show/sight.h"

/* 'sight' has a state. The result is on 'arena'. */
struct mu_diagnostics mu_job_problems_list(const struct mu_sight *sight, struct mu_arena *arena);

#endif /* MU_SHOW_JOB_PROBLEMS_H */
