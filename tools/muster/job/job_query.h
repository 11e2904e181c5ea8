/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_QUERY_H
#define MU_TOOLS_MUSTER_JOB_QUERY_H

/* Job query: fetches and prints the state and the results of jobs. */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "tools/common/cli/tool.h"

struct mu_job_task {
    uint64_t id;
    int64_t index; /* Negative: no task was named. */
};

/* Reads "4711", and "4711.17" unless 'ret_task' is null; the task is -1 if none was named. */
bool mu_job_query_parse_id(const char *text, uint64_t *ret_id, int64_t *ret_task);

/* Reads the only argument of a command, JOB[.TASK]. Returns an exit code. */
MU_NODISCARD int mu_job_query_parse_argument(struct mu_tool *tool, int argc, char **argv,
                                             struct mu_job_task *ret_task);

/* Returns a new request 'name' about job 'id'. */
json_t *mu_job_query_make_request(const char *name, uint64_t id);

/* Prints a table of 'jobs', an array of muster-api(7); 'heading' is above their states. */
void mu_job_query_print_table(struct mu_tool *tool, const json_t *jobs, const char *heading);

/* Waits until all jobs of 'ids' have ended, at most the tool's time-out. Returns what the
 * first command that failed has returned, 128 more than the signal that ended it, 124 when
 * it was over its limit, 125 when it was cancelled, lost or never started. */
MU_NODISCARD int mu_job_query_wait(struct mu_tool *tool, const uint64_t *ids, size_t ids_count);

/* Returns the jobs that wait or run now, as a new reference; null for a file, or if the daemon
 * reports none. */
json_t *mu_job_query_list_active(struct mu_tool *tool);

#endif /* MU_TOOLS_MUSTER_JOB_QUERY_H */
