/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_TASK_LIST_H
#define MU_JOB_TASK_LIST_H

/* Task list: parses task indexes as users write them, such as "7" or "0-99:2,150". */

#include "job/job.h"

/* Reads up to MU_JOB_SPANS_MAX ranges INDEX or FIRST-LAST[:STEP], separated by commas, onto
 * 'arena'. Returns their number; 0: 'text' is no such list. */
uint32_t mu_job_task_list_read(const char *text, struct mu_arena *arena,
                               struct mu_job_span **ret_spans);

#endif /* MU_JOB_TASK_LIST_H */
