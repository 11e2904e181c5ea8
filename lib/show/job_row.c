/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/job_row.h"

#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "job/spec.h"
#include "replica/old_reason.h"
#include "show/show.h"

enum { RANGES_COUNT_MAX = 1000 };

json_t *
mu_show_job_sanitize_text(const char *text, struct mu_arena *scratch)
{
    return text[0] ? json_string(mu_text_clean(scratch, text, MU_TEXT_LINE)) : json_null();
}

void
mu_show_job_add_filter(json_t *object, const struct mu_job_filter *filter, struct mu_arena *scratch)
{
    if (!mu_job_filter_is_empty(filter)) {
        mu_field_set(object, "constraint", mu_show_job_sanitize_text(filter->constraint, scratch));
        mu_field_set(object, "exclude", mu_show_job_sanitize_text(filter->excluded, scratch));
    }
}

static json_t *
task_counts_json(const struct mu_job *job)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "all", (json_int_t)job->parts,
                     "waiting", (json_int_t)mu_job_count_waiting_tasks(job), "running",
                     (json_int_t)job->running, "ok", (json_int_t)job->counts.ok, "failed",
                     (json_int_t)job->counts.failed, "lost", (json_int_t)job->counts.lost,
                     "cancelled", (json_int_t)job->counts.cancelled);
}

static json_t *
summary_json(const struct mu_job *job, struct mu_arena *scratch)
{
    const char *state = job->running > 0 ? "running" : "waiting";
    json_t *row = json_object();

    mu_field_set(row, "id", json_integer((json_int_t)job->id));
    mu_field_set(row, "name", mu_show_job_sanitize_text(job->name, scratch));
    mu_field_set(row, "user", mu_show_job_sanitize_text(job->user, scratch));
    mu_field_set(row, "state", json_string(job->ended_ms ? "ended" : state));
    mu_field_set(row, "outcome", json_pack("s?", mu_job_outcome_name(mu_job_outcome(job))));
    mu_field_set(row, "held", json_boolean(job->is_held));
    mu_field_set(row, "reason", json_null());
    mu_field_set(row, "queue", mu_show_job_sanitize_text(job->queue, scratch));
    mu_field_set(row, "priority", json_integer(job->priority));
    mu_field_set(row, "schedule", mu_show_job_sanitize_text(job->series, scratch));
    mu_field_set(row, "submitted", mu_show_time(job->submitted_ms));
    mu_field_set(row, "ended", mu_show_time(job->ended_ms));
    mu_field_set(row, "parts", task_counts_json(job));
    mu_field_set(row, "runs", json_array());
    mu_field_set(row, "node", mu_show_job_sanitize_text(job->node, scratch));
    mu_field_set(row, "resource", mu_show_job_sanitize_text(job->resource, scratch));
    mu_field_set(row, "once", json_boolean(job->is_once));
    if (job->kind != MU_JOB_KIND_ARRAY) {
        mu_field_set(row, "kind", json_string(mu_job_kind_name(job->kind)));
    }
    if (job->unmet != 0 && job->ended_ms != 0) {
        mu_field_set(row, "unmet", json_integer((json_int_t)job->unmet));
    }
    if (job->has_expired && job->ended_ms != 0) {
        mu_field_set(row, "expired", json_true());
    }
    return row;
}

static void
spec_fields_add(json_t *row, const struct mu_job *job, struct mu_arena *scratch)
{
    json_t *words = json_array();
    json_t *names = json_array();
    struct mu_job_spec spec;

    if (mu_job_spec_read(job->spec, scratch, &spec) == 0) {
        for (uint32_t i = 0; i < spec.words_count; i++) {
            (void)json_array_append_new(
                words, json_string(mu_show_clean(mu_arena_strdup(scratch, spec.words[i]))));
        }
        for (uint32_t i = 0; i < spec.environment_count; i++) {
            (void)json_array_append_new(
                names, mu_show_job_sanitize_text(spec.environment[i].name, scratch));
        }
        mu_field_set(row, "folder", mu_show_job_sanitize_text(spec.folder, scratch));
        mu_field_set(row, "output", mu_show_job_sanitize_text(spec.output, scratch));
        mu_field_set(row, "output_pattern", json_boolean(spec.is_output_pattern));
        mu_field_set(row, "script_size", json_integer((json_int_t)strlen(spec.script)));
    }
    mu_field_set(row, "command", words);
    mu_field_set(row, "environment", names);
}

static void
dependency_fields_add(json_t *row, const struct mu_job *job)
{
    static const char *const keys[] = {[MU_JOB_AFTER_SUCCESS] = "after",
                                       [MU_JOB_AFTER_FAILURE] = "after_failure",
                                       [MU_JOB_AFTER_ANY] = "after_any"};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        mu_field_set(row, keys[i], json_array());
    }
    for (uint32_t i = 0; i < job->after_count; i++) {
        (void)json_array_append_new(json_object_get(row, keys[job->after_kinds[i]]),
                                    json_integer((json_int_t)job->after[i]));
    }
}

/* The table keeps ranges apart that differ in their number of tries. */
static void
failed_task_ranges_add(json_t *row, const struct mu_job *job)
{
    const struct mu_job_ranges *failed = &job->failed;
    json_t *ranges = json_array();
    uint32_t at = 0;

    while (at < failed->count && json_array_size(ranges) < RANGES_COUNT_MAX) {
        uint32_t first = failed->items[at].first;
        uint32_t end = first;

        for (; at < failed->count && failed->items[at].first == end; at++) {
            end += failed->items[at].count;
        }
        (void)json_array_append_new(ranges,
                                    json_pack("[I, I]", (json_int_t)mu_job_task_index(job, first),
                                              (json_int_t)mu_job_task_index(job, end - 1)));
    }
    mu_field_set(row, "unsuccessful", ranges);
    mu_field_set(row, "unsuccessful_truncated", json_boolean(at < failed->count));
}

static void
detail_fields_add(json_t *row, const struct mu_job *job, struct mu_arena *scratch)
{
    json_t *needs = json_object();

    for (uint32_t i = 0; i < job->needs_count; i++) {
        mu_field_set(needs, mu_text_clean(scratch, job->needs[i].name, MU_TEXT_LINE),
                     json_integer(job->needs[i].amount));
    }
    spec_fields_add(row, job, scratch);
    mu_field_set(row, "needs", needs);
    mu_show_job_add_filter(row, &job->filter, scratch);
    dependency_fields_add(row, job);
    mu_field_set(row, "first_index", json_integer(mu_job_task_index(job, 1)));
    mu_field_set(row, "index_step", json_integer(job->index_step > 0 ? job->index_step : 1));
    mu_field_set(row, "at_once", json_integer(job->at_once));
    mu_field_set(row, "retries", json_integer(job->retries));
    mu_field_set(row, "retry_delay_ms", json_integer(job->retry_delay_ms));
    mu_field_set(row, "limit_ms", json_integer(job->limit_ms));
    mu_field_set(row, "not_before", mu_show_time(job->not_before_ms));
    mu_field_set(row, "begin_by", mu_show_time(job->begin_by_ms));
    mu_field_set(row, "due", mu_show_time(job->due_ms));
    mu_field_set(row, "manual", json_boolean(job->is_manual));
    failed_task_ranges_add(row, job);
}

json_t *
mu_show_job_row(const struct mu_job *job, bool has_details, struct mu_arena *scratch)
{
    json_t *row = summary_json(job, scratch);

    if (has_details) {
        detail_fields_add(row, job, scratch);
    }
    return row;
}

/* Takes the reference. */
static const char *
json_to_string(json_t *json, struct mu_arena *arena)
{
    char *text = json_dumps(json, JSON_COMPACT);
    const char *copy = mu_arena_strdup(arena, text ? text : "");

    free(text);
    json_decref(json);
    return copy;
}

void
mu_show_job_store_row(struct mu_job_results *results, const struct mu_job *job,
                      struct mu_arena *arena)
{
    json_t *details = json_object();

    detail_fields_add(details, job, arena);
    results->ended_ms = job->ended_ms;
    results->is_ok = mu_job_outcome(job) == MU_JOB_OUTCOME_OK;
    results->summary = json_to_string(summary_json(job, arena), arena);
    results->details = json_to_string(details, arena);
}

json_t *
mu_show_job_load_row(const struct mu_job_results *results)
{
    json_t *row = results && results->ended_ms != 0
                      ? json_loadb(results->summary, strlen(results->summary), 0, NULL)
                      : NULL;
    json_t *details;

    if (!json_is_object(row)) {
        json_decref(row);
        return NULL;
    }
    details = json_loadb(results->details, strlen(results->details), 0, NULL);
    (void)json_object_update(row, details);
    json_decref(details);
    return row;
}

void
mu_show_job_redact(json_t *row)
{
    (void)json_object_del(row, "folder");
    (void)json_object_del(row, "output");
    (void)json_object_del(row, "output_pattern");
    (void)json_object_del(row, "script_size");
    mu_field_set(row, "command", json_array());
    mu_field_set(row, "environment", json_array());
}

json_t *
mu_show_job_finished_run(const struct mu_state *state, const struct mu_job_end *end,
                         struct mu_arena *scratch)
{
    static const char *const hows[] = {
        [MU_JOB_EXITED] = "exited",   [MU_JOB_SIGNALLED] = "signalled", [MU_JOB_LATE] = "late",
        [MU_JOB_REFUSED] = "refused", [MU_JOB_STOPPED] = "stopped",     [MU_JOB_LOST] = "lost"};

    return json_pack(
        "{s:I, s:I, s:s?, s:s, s:i, s:o, s:I, s:b, s:o, s:o}", "part", (json_int_t)end->part, "run",
        (json_int_t)end->number, "node", mu_show_node(state, end->node_id), "how", hows[end->how],
        "code", (int)end->rc, "text",
        mu_show_job_sanitize_text(mu_old_reason_reword_prefix(scratch, end->text), scratch),
        "tries", (json_int_t)end->tries, "final", end->is_final, "since",
        mu_show_time(end->granted_ms), "ended", mu_show_time(end->ended_ms));
}

/* A node that was away can hold a failure of a task that has succeeded since. */
static bool
might_be_unsuccessful(const json_t *row, uint32_t index)
{
    const json_t *ranges = json_object_get(row, "unsuccessful");

    for (size_t i = 0; i < json_array_size(ranges); i++) {
        const json_t *range = json_array_get(ranges, i);

        if (index <= json_integer_value(json_array_get(range, 1))) {
            return index >= json_integer_value(json_array_get(range, 0));
        }
    }
    return !ranges || mu_field_is_true(row, "unsuccessful_truncated");
}

const struct mu_job_end *
mu_show_job_find_first_failure(const json_t *row, const struct mu_job_results *results)
{
    const struct mu_job_end *first = NULL;

    if (mu_field_number(json_object_get(row, "parts"), "failed") == 0) {
        return NULL;
    }
    for (size_t i = 0; i < results->ends.count; i++) {
        const struct mu_job_end *end = &results->ends.items[i];

        if (mu_job_results_is_failure(results, i) &&
            (!first || mu_job_results_compare_age(&end, &first) < 0) &&
            might_be_unsuccessful(row, end->part)) {
            first = end;
        }
    }
    return first;
}
