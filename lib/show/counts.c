/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/counts.h"

#include <stdbool.h>
#include <string.h>

#include "base/field.h"
#include "base/text.h"

static const int64_t steps_ms[MU_COUNTS_STEPS_COUNT] = {
    5, 20, 50, 100, 300, 1000, 3000, 10000, 30000, 60000, 300000, 1200000,
};

static struct mu_counts_row *
counter_row_ensure(struct mu_counts *counts, const char *kind, const char *task, bool is_good)
{
    const char *result = is_good ? "ok" : "failed";
    struct mu_counts_row *row;

    for (uint32_t i = 0; i < counts->rows_count; i++) {
        row = &counts->rows[i];
        if (strcmp(row->kind, kind) == 0 && strcmp(row->task, task) == 0 &&
            strcmp(row->result, result) == 0) {
            return row;
        }
    }
    if (counts->rows_count == MU_COUNTS_ROWS_COUNT) {
        return NULL; /* There are not so many tasks. */
    }
    row = &counts->rows[counts->rows_count++];
    mu_text_format(row->kind, sizeof(row->kind), "%s", kind);
    mu_text_format(row->task, sizeof(row->task), "%s", task);
    mu_text_format(row->result, sizeof(row->result), "%s", result);
    return row;
}

static void
histogram_add_duration(struct mu_counts_row *row, int64_t ms)
{
    if (!row || ms < 0) {
        return;
    }
    row->count++;
    row->sum_ms += (uint64_t)ms;
    for (unsigned i = 0; i < MU_COUNTS_STEPS_COUNT; i++) {
        row->steps[i] += ms <= steps_ms[i] ? 1 : 0;
    }
}

void
mu_counts_add_events(struct mu_counts *counts, const json_t *notes)
{
    const json_t *note;
    size_t i;

    json_array_foreach(notes, i, note)
    {
        const json_t *operation = json_object_get(note, "operation");
        const char *kind = mu_field_text(note, "kind");
        const char *task = mu_field_text(operation, "task");

        if (kind && task) {
            histogram_add_duration(
                counter_row_ensure(counts, strcmp(kind, "fencing") == 0 ? kind : "operation", task,
                                   mu_field_is_true(operation, "ok")),
                mu_field_number(operation, "ms"));
        }
    }
}

void
mu_counts_add_failovers(struct mu_counts *counts, const json_t *failovers)
{
    const json_t *one;
    size_t i;

    json_array_foreach(failovers, i, one)
    {
        const json_t *settled = json_object_get(one, "settled_after_ms");

        if (json_is_integer(settled)) {
            histogram_add_duration(counter_row_ensure(counts, "failover", "", true),
                                   json_integer_value(settled));
        }
    }
}

void
mu_counts_add_jobs(struct mu_counts *counts, const struct mu_job_finish *first)
{
    for (const struct mu_job_finish *one = first; one; one = one->next) {
        int64_t ms = one->job.ended_ms - one->job.submitted_ms;

        if (!one->end) {
            counts->jobs[mu_job_outcome(&one->job)].count++;
            counts->jobs[mu_job_outcome(&one->job)].sum_ms += ms > 0 ? (uint64_t)ms : 0;
        }
    }
}

void
mu_counts_add_plan(struct mu_counts *counts, int64_t ms)
{
    histogram_add_duration(counter_row_ensure(counts, "plan", "", true), ms);
}

json_t *
mu_counts_to_json(const struct mu_counts *counts)
{
    json_t *limits = json_array();
    json_t *rows = json_array();
    json_t *jobs = json_object();

    for (unsigned i = MU_JOB_OUTCOME_OK; i <= MU_JOB_OUTCOME_CANCELLED; i++) {
        (void)json_object_set_new(jobs, mu_job_outcome_name((enum mu_job_outcome)i),
                                  json_pack("{s:I, s:I}", "count",
                                            (json_int_t)counts->jobs[i].count, "sum_ms",
                                            (json_int_t)counts->jobs[i].sum_ms));
    }
    for (unsigned i = 0; i < MU_COUNTS_STEPS_COUNT; i++) {
        (void)json_array_append_new(limits, json_integer(steps_ms[i]));
    }
    for (uint32_t i = 0; i < counts->rows_count; i++) {
        const struct mu_counts_row *row = &counts->rows[i];
        json_t *steps = json_array();

        for (unsigned j = 0; j < MU_COUNTS_STEPS_COUNT; j++) {
            (void)json_array_append_new(steps, json_integer((json_int_t)row->steps[j]));
        }
        (void)json_array_append_new(
            rows, json_pack("{s:s, s:s, s:s, s:o, s:I, s:I}", "kind", row->kind, "task", row->task,
                            "result", row->result, "steps", steps, "count", (json_int_t)row->count,
                            "sum_ms", (json_int_t)row->sum_ms));
    }
    return json_pack("{s:o, s:o, s:o}", "steps_ms", limits, "rows", rows, "jobs", jobs);
}
