/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_TEXT_H
#define MU_TOOLS_MUSTER_JOB_TEXT_H

/* Job text: describes the jobs and runs of muster-api(7) in a few words, on the tool's arena. */

#include <jansson.h>

#include "tools/common/cli/table.h"
#include "tools/common/cli/tool.h"

/* "waiting", "held", "running", "done", "failed", "lost" or "cancelled". */
const char *mu_job_text_state(const json_t *job, enum mu_table_color *ret_color);

/* "99 ok, 1 failed"; empty for a job with one task. */
const char *mu_job_text_progress(struct mu_tool *tool, const json_t *job);

/* How a run of 'job' finished, such as "failed with exit status 7". */
const char *mu_job_text_run_result(struct mu_tool *tool, const json_t *job, const json_t *end);

/* Why a job waits, has failed or was cancelled; null if there is no reason. */
const char *mu_job_text_reason(struct mu_tool *tool, const json_t *job);

#endif /* MU_TOOLS_MUSTER_JOB_TEXT_H */
