/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_METRICS_JOB_H
#define MU_TOOLS_COMMON_METRICS_JOB_H

/* Job metrics: writes the metrics of jobs and schedules. What is unknown has no sample. */

#include <jansson.h>

#include "base/text.h"

/* Appends the gauges, from the answer to "status". */
void mu_metrics_job_add_status(const json_t *status, struct mu_text_buffer *text);

/* Appends the numbers of finished jobs, from the answer to "counts". */
void mu_metrics_job_add_counts(const json_t *counts, struct mu_text_buffer *text);

#endif /* MU_TOOLS_COMMON_METRICS_JOB_H */
