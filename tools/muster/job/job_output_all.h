/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_OUTPUT_ALL_H
#define MU_TOOLS_MUSTER_JOB_OUTPUT_ALL_H

/* Job output of all tasks: prints the output of a job array in index order.
 *
 * Invariants: a task is printed only once it has finished, because until then a new run can
 * replace its output. Standard output gets nothing but the bytes of the tasks. Whatever is
 * missing is named on standard error. Memory does not grow with the number of tasks. */

#include "tools/muster/job/job_query.h"

/* Runs "muster job output --all", and obeys tool->is_following. Returns an exit code, which is 0
 * only if every task has succeeded and all output was printed. */
MU_NODISCARD int mu_job_output_all_print(struct mu_tool *tool, const struct mu_job_task *job);

#endif /* MU_TOOLS_MUSTER_JOB_OUTPUT_ALL_H */
