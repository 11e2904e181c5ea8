/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/metrics/metrics_job.h"

#include "tools/common/cli/field.h"
#include "tools/common/metrics/metric.h"

enum { NO_SAMPLE = -1 };

static int64_t
read_overdue(const json_t *schedule, const char *field)
{
    return mu_field_text(schedule, field) != NULL;
}

static int64_t
read_failure(const json_t *schedule, const char *field)
{
    if (!mu_field_text(schedule, field)) {
        return NO_SAMPLE;
    }
    return mu_field_text_equals(schedule, field, "failed") ||
           mu_field_text_equals(schedule, field, "lost");
}

static int64_t
read_seconds(const json_t *schedule, const char *field)
{
    int64_t wall_ms = mu_field_time_or(schedule, field, INT64_MIN);

    return wall_ms == INT64_MIN ? NO_SAMPLE : wall_ms / 1000;
}

static const struct {
    const char *name;
    const char *help;
    const char *field;
    int64_t (*read)(const json_t *schedule, const char *field);
    bool needs_quorum; /* Without it, the job table can be outdated, and the value is unknown. */
} gauges[] = {
    {"muster_schedule_overdue", "Whether a run of a schedule is overdue", "overdue", read_overdue,
     true},
    {"muster_schedule_last_run_failed", "Whether the last run of a schedule failed or was lost",
     "last_outcome", read_failure, false},
    {"muster_schedule_last_success_timestamp_seconds",
     "When the last successful run of a schedule finished", "last_success", read_seconds, false},
    {"muster_schedule_next_run_timestamp_seconds", "When the next run of a schedule is due", "next",
     read_seconds, true},
};

void
mu_metrics_job_add_status(const json_t *status, struct mu_text_buffer *text)
{
    const json_t *jobs = json_object_get(status, "jobs");
    const json_t *schedules = json_object_get(status, "schedules");
    bool lacks_quorum =
        json_is_false(json_object_get(json_object_get(status, "cluster"), "quorate"));

    if (jobs) {
        mu_metric_write_header(text, "muster_job_tasks", "gauge",
                               "Number of tasks of jobs that are running or waiting");
        mu_metric_sample(text, "muster_job_tasks", "state", "running",
                         mu_field_number(jobs, "running"));
        mu_metric_sample(text, "muster_job_tasks", "state", "waiting",
                         mu_field_number(jobs, "waiting"));
        mu_metric_gauge(text, "muster_job_tasks_unknown",
                        "Number of running tasks that are on an unclean node",
                        mu_field_number(jobs, "unknown"));
    }
    for (size_t k = 0; json_array_size(schedules) > 0 && k < sizeof(gauges) / sizeof(gauges[0]);
         k++) {
        mu_metric_write_header(text, gauges[k].name, "gauge", gauges[k].help);
        mu_field_foreach_in(schedule, schedules)
        {
            int64_t value = gauges[k].read(schedule, gauges[k].field);

            if (value != NO_SAMPLE && !(gauges[k].needs_quorum && lacks_quorum)) {
                mu_metric_sample(text, gauges[k].name, "schedule", mu_field_text(schedule, "name"),
                                 value);
            }
        }
    }
}

void
mu_metrics_job_add_counts(const json_t *counts, struct mu_text_buffer *text)
{
    json_t *jobs = json_object_get(counts, "jobs");
    const char *outcome;
    const json_t *row;

    if (jobs) {
        mu_metric_write_header(text, "muster_job_seconds", "summary",
                               "Time from the submission of a job until it has finished");
    }
    json_object_foreach(jobs, outcome, row)
    {
        mu_metric_sample(text, "muster_job_seconds_count", "outcome", outcome,
                         mu_field_number(row, "count"));
        mu_metric_sample(text, "muster_job_seconds_sum", "outcome", outcome,
                         mu_field_number(row, "sum_ms") / 1000);
    }
}
