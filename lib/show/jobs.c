/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Renders the answer to the request "jobs": a list of jobs, or all details of one. */

#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "base/map.h"
#include "base/text.h"
#include "load/load.h"
#include "replica/job_context.h"
#include "replica/job_health.h"
#include "show/job_row.h"
#include "show/show.h"

/* So many rows take a few milliseconds, during which the daemon does nothing else. */
enum { PAGE_SIZE = 500 };

/* What all rows of an answer need. */
struct view {
    const struct mu_state *state;
    const struct mu_show_jobs_call *call;
    struct mu_arena *scratch;
    struct mu_job_context context;
    const char *why_unstored; /* Why the job table cannot change, or null. */
};

static json_t *
number_json(int64_t number, bool is_known)
{
    return is_known ? json_integer(number) : json_null();
}

static bool
is_owned_by_caller(const struct mu_show_jobs_call *call, const struct mu_job_results *results)
{
    return !call->user || results->owner == mu_job_results_hash_owner(call->user);
}

static bool
ranges_contain_task(const struct mu_job_ranges *ranges, uint32_t part)
{
    for (uint32_t i = 0; i < ranges->count && ranges->items[i].first <= part; i++) {
        if (part - ranges->items[i].first < ranges->items[i].count) {
            return true;
        }
    }
    return false;
}

/* Adds the running tasks with indexes from 'first' to 'last'. */
static void
running_tasks_add(const struct view *view, const struct mu_job *job, json_t *row, uint32_t first,
                  uint32_t last)
{
    const struct mu_jobs *jobs = &view->state->jobs;

    for (uint32_t i = 0; job->running > 0 && i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];
        uint32_t index = run->job == job->id ? mu_job_task_index(job, run->part) : 0;

        if (run->job == job->id && index >= first && index <= last) {
            json_t *one =
                json_pack("{s:I, s:I, s:s?, s:o, s:I, s:b, s:b}", "part", (json_int_t)index, "run",
                          (json_int_t)run->number, "node", mu_show_node(view->state, run->node_id),
                          "since", mu_show_time(run->granted_ms), "tries", (json_int_t)run->tries,
                          "stopping", run->stop != MU_JOB_STOP_NONE, "finished",
                          view->why_unstored && view->call->core &&
                              mu_core_has_run_ended(view->call->core, run));

            if (job->kind == MU_JOB_KIND_MAP) {
                mu_field_set(one, "draining",
                             json_boolean(job->is_held || mu_job_context_is_node_draining(
                                                              view->state, run->node_id)));
            }
            (void)json_array_append_new(json_object_get(row, "runs"), one);
        }
    }
}

/* Returns an unclean node on which a task of 'job' counts as running, or null. */
static const struct mu_state_node *
unclean_node_find(const struct mu_state *state, const struct mu_job *job)
{
    for (uint32_t i = 0; job->running > 0 && i < state->jobs.runs_count; i++) {
        const struct mu_job_run *run = &state->jobs.runs[i];
        const struct mu_state_node *node =
            run->job == job->id ? mu_state_find_node(state, run->node_id) : NULL;

        if (node && node->state == MU_NODE_STATE_UNCLEAN) {
            return node;
        }
    }
    return NULL;
}

static void
wait_reason_add(const struct view *view, const struct mu_job *job, json_t *row)
{
    const char *why =
        job->ended_ms ? NULL : mu_job_explain_wait(&view->context, job, view->scratch);
    const struct mu_state_node *unclean = unclean_node_find(view->state, job);

    if (unclean) {
        why =
            mu_text_make(view->scratch,
                         "its state on node \"%s\" is unknown until the node is fenced or returns",
                         unclean->name);
    } else if (job->running > 0 && view->why_unstored) {
        why = mu_text_make(view->scratch, "no result can be stored: %s", view->why_unstored);
    }
    if (why) {
        mu_field_set(row, "reason", mu_show_job_sanitize_text(why, view->scratch));
    }
}

/* ---- A list --------------------------------------------------------------------------- */

/* Returns for each job of the table the newest run that has failed it, or null. */
static const struct mu_job_end **
failures_find(const struct view *view)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    const struct mu_job_end **failures =
        mu_arena_new(view->scratch, const struct mu_job_end *, jobs->jobs_count + 1);

    for (uint32_t i = view->call->is_all ? jobs->ends_count : 0; i-- > 0;) {
        const struct mu_job_end *end = &jobs->ends[i];
        const struct mu_job *job =
            mu_job_end_is_failure(end) ? mu_job_table_find(jobs, end->job) : NULL;

        if (job && mu_job_outcome(job) == MU_JOB_OUTCOME_FAILED && !failures[job - jobs->jobs] &&
            ranges_contain_task(&job->failed, end->part)) {
            failures[job - jobs->jobs] = end;
        }
    }
    return failures;
}

/* Returns the 'above' of the next page, or 0. */
static uint64_t
current_jobs_list(const struct view *view, json_t *rows)
{
    const struct mu_show_jobs_call *call = view->call;
    const struct mu_job_end **failures = failures_find(view);

    for (uint32_t i = 0; i < view->state->jobs.jobs_count; i++) {
        const struct mu_job *job = &view->state->jobs.jobs[i];
        json_t *row;

        if (job->id <= call->above || (job->ended_ms != 0 && !call->is_all) ||
            (call->is_own_only && call->user && strcmp(job->user, call->user) != 0) ||
            (call->schedule && strcmp(call->schedule, job->series) != 0)) {
            continue;
        }
        if (call->is_paged && json_array_size(rows) == PAGE_SIZE) {
            return job->id - 1;
        }
        row = mu_show_job_row(job, false, view->scratch);
        wait_reason_add(view, job, row);
        running_tasks_add(view, job, row, 0, UINT32_MAX);
        if (failures[i]) {
            struct mu_job_end end = *failures[i];

            end.part = mu_job_task_index(job, end.part);
            mu_field_set(row, "failure",
                         mu_show_job_finished_run(view->state, &end, view->scratch));
        }
        (void)json_array_append_new(rows, row);
    }
    return 0;
}

/* The jobs that the table has dropped, and those whose failure it might have dropped. */
static void
archived_jobs_list(const struct view *view, json_t *rows)
{
    const struct mu_show_jobs_call *call = view->call;

    for (uint64_t id = mu_job_results_page_start(call->query); id <= call->query->id; id++) {
        const struct mu_job *job = mu_job_table_find(&view->state->jobs, id);
        const struct mu_job_results *results =
            mu_job_results_find(call->found, id, job ? job->submitted_ms : 0);
        const struct mu_job_end *failure;
        const char *schedule;
        json_t *row;

        if (!results || (job && mu_job_outcome(job) != MU_JOB_OUTCOME_FAILED) ||
            (call->is_own_only && !is_owned_by_caller(call, results))) {
            continue;
        }
        row = job ? mu_show_job_row(job, false, view->scratch) : mu_show_job_load_row(results);
        schedule = mu_field_text(row, "schedule");
        if (!row || (call->schedule && !mu_text_equal_or_null(call->schedule, schedule))) {
            json_decref(row);
            continue;
        }
        failure = mu_show_job_find_first_failure(row, results);
        if (failure) {
            mu_field_set(row, "failure",
                         mu_show_job_finished_run(view->state, failure, view->scratch));
        }
        (void)json_array_append_new(rows, row);
    }
}

/* ---- One job -------------------------------------------------------------------------- */

static void
finished_runs_put(const struct view *view, const struct mu_job_results *results, json_t *row)
{
    size_t count = results->ends.count;
    const struct mu_job_end **by_age =
        mu_arena_new(view->scratch, const struct mu_job_end *, count + 1);
    json_t *ends = json_array();

    for (size_t i = 0; i < count; i++) {
        by_age[i] = &results->ends.items[i];
    }
    qsort((void *)by_age, count, sizeof(const struct mu_job_end *), mu_job_results_compare_age);
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(
            ends, mu_show_job_finished_run(view->state, by_age[i], view->scratch));
    }
    mu_field_set(row, "ends", ends);
    mu_field_set(row, "ends_omitted", json_integer((json_int_t)(results->ends_total - count)));
}

/* The exit status is null while the job has not finished, and if the run that failed is unknown. */
static void
exit_status_add(const struct view *view, const struct mu_job_results *results, json_t *row)
{
    const char *outcome = mu_field_text(row, "outcome");
    const struct mu_job_end *failure = mu_show_job_find_first_failure(row, results);
    json_t *status = json_null();

    if (mu_text_equal_or_null(outcome, mu_job_outcome_name(MU_JOB_OUTCOME_OK))) {
        status = json_integer(0);
    } else if (mu_text_equal_or_null(outcome, mu_job_outcome_name(MU_JOB_OUTCOME_FAILED))) {
        status = failure ? json_integer(mu_job_run_exit_status(failure->how, failure->rc)) : status;
    } else if (outcome) {
        status = json_integer(MU_JOB_STATUS_NO_OUTCOME);
    }
    mu_field_set(row, "exit_status", status);
    if (failure) {
        mu_field_set(row, "failure", mu_show_job_finished_run(view->state, failure, view->scratch));
    }
}

/* One entry for each node that runs a task of 'job', which may be null. */
static json_t *
usage_json(const struct view *view, const struct mu_job *job)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    json_t *nodes = json_array();
    struct mu_map tasks; /* By node ID. */

    mu_map_init(&tasks, view->scratch);
    for (uint32_t i = 0; job && job->running > 0 && i < jobs->runs_count; i++) {
        *mu_map_at(&tasks, jobs->runs[i].node_id) += jobs->runs[i].job == job->id;
    }
    for (uint32_t i = 0; job && i < view->state->nodes_count; i++) {
        const struct mu_state_node *node = &view->state->nodes[i];
        const struct mu_load *load = mu_loads_find_id(view->call->loads, node->id);
        const struct mu_load_job *used = mu_load_find_job(load, job->id);
        int32_t cpu = used ? used->cpu_milli : MU_LOAD_UNKNOWN;
        int32_t memory = used ? used->memory_mib : MU_LOAD_UNKNOWN;

        if (mu_map_find(&tasks, node->id) > 0) {
            (void)json_array_append_new(
                nodes, json_pack("{s:s, s:o, s:o, s:s?}", "node", node->name, "cpu_milli",
                                 number_json(cpu, cpu != MU_LOAD_UNKNOWN), "memory_mib",
                                 number_json(memory, memory != MU_LOAD_UNKNOWN), "containment",
                                 load ? load->containment : NULL));
        }
    }
    return nodes;
}

static json_t *
task_json(const struct mu_job *job, const json_t *row, uint32_t index)
{
    uint32_t part = job ? mu_job_task_number_from_index(job, index) : 0;
    const char *state = "ended";

    if (json_array_size(json_object_get(row, "runs")) > 0) {
        state = "running";
    } else if (part > 0 && (part >= job->next || ranges_contain_task(&job->again, part))) {
        state = "waiting";
    }
    return json_pack("{s:I, s:s}", "index", (json_int_t)index, "state", state);
}

static void
queried_job_row_add(const struct view *view, json_t *rows)
{
    const struct mu_show_jobs_call *call = view->call;
    const struct mu_job_results_query *query = call->query;
    const struct mu_job *job = mu_job_table_find(&view->state->jobs, query->id);
    const struct mu_job_results *results =
        mu_job_results_find(call->found, query->id, job ? job->submitted_ms : 0);
    json_t *row = job ? mu_show_job_row(job, true, view->scratch) : mu_show_job_load_row(results);
    uint32_t last;

    if (!row || !results) {
        json_decref(row);
        return;
    }
    last = query->last > results->first_index ? query->last : results->first_index;
    if (job) {
        running_tasks_add(view, job, row, query->first, last);
    }
    /* A reason costs a trial placement, and "job output --follow" polls its running task. */
    if (job && (query->first != query->last || view->why_unstored ||
                !json_array_size(json_object_get(row, "runs")))) {
        wait_reason_add(view, job, row);
    }
    if (!is_owned_by_caller(call, results)) {
        mu_show_job_redact(row);
    }
    mu_field_set(row, "usage", usage_json(view, job));
    if (query->first == query->last) {
        mu_field_set(row, "task", task_json(job, row, last));
    } else if (query->first == 0 && query->last == UINT32_MAX) {
        exit_status_add(view, results, row);
    }
    finished_runs_put(view, results, row);
    (void)json_array_append_new(rows, row);
}

/* ---- Queues and schedules ------------------------------------------------------------- */

static json_t *
queues_json(const struct view *view)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    json_t *queues = json_array();

    for (uint32_t i = 0; i < view->context.queues_count; i++) {
        const struct mu_job_queue *queue = &view->context.queues[i];
        json_int_t waiting = 0;
        json_int_t running = 0;

        for (uint32_t j = 0; j < jobs->jobs_count; j++) {
            if (strcmp(jobs->jobs[j].queue, queue->name) == 0) {
                waiting += mu_job_count_waiting_tasks(&jobs->jobs[j]);
                running += jobs->jobs[j].running;
            }
        }
        (void)json_array_append_new(
            queues, json_pack("{s:o, s:I, s:I, s:I, s:I}", "name",
                              mu_show_job_sanitize_text(queue->name, view->scratch), "at_once",
                              (json_int_t)queue->at_once, "per_node", (json_int_t)queue->per_node,
                              "waiting", waiting, "running", running));
        mu_show_job_add_filter(json_array_get(queues, i), &queue->filter, view->scratch);
    }
    return queues;
}

static json_t *
series_json(const struct view *view, const struct mu_job_series *series)
{
    json_t *one = json_object();

    mu_field_set(one, "name", mu_show_job_sanitize_text(series->name, view->scratch));
    mu_field_set(one, "newest_due_ms",
                 number_json(series->newest_due_ms, series->newest_due_ms != INT64_MIN));
    mu_field_set(one, "next_due_ms", number_json(series->next_due_ms, series->next_due_ms != 0));
    mu_field_set(
        one, "calendar",
        mu_show_job_sanitize_text(series->calendar ? series->calendar : "", view->scratch));
    mu_field_set(one, "last_job", number_json((int64_t)series->last_job, series->last_job != 0));
    mu_field_set(one, "last_outcome", json_pack("s?", mu_job_outcome_name(series->last_outcome)));
    mu_field_set(one, "last_status", number_json(series->last_status, series->last_job != 0));
    mu_field_set(one, "last_ended_ms",
                 number_json(series->last_ended_ms, series->last_ended_ms != 0));
    mu_field_set(one, "last_success_ms",
                 number_json(series->last_success_ms, series->last_success_ms != 0));
    return one;
}

static void
schedules_add(const struct view *view, json_t *answer)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    const char *name = view->call->schedule;
    const struct mu_job_series *named = name ? mu_job_table_find_series(jobs, name) : NULL;
    json_t *all = json_array();

    for (uint32_t i = 0; !view->call->is_own_only && i < jobs->series_count; i++) {
        if (!name || named == &jobs->series[i]) {
            (void)json_array_append_new(all, series_json(view, &jobs->series[i]));
        }
    }
    mu_field_set(answer, "series", all);
    if (name) {
        mu_field_set(answer, "newest_due_ms",
                     named ? number_json(named->newest_due_ms, named->newest_due_ms != INT64_MIN)
                           : json_null());
        mu_field_set(answer, "superseded",
                     json_boolean(!view->call->is_own_only &&
                                  mu_job_health_is_superseded(view->state, name)));
    }
}

json_t *
mu_show_jobs(const struct mu_state *state, const struct mu_show_jobs_call *call, int64_t wall_ms,
             struct mu_arena *scratch)
{
    const struct view view = {.state = state,
                              .call = call,
                              .scratch = scratch,
                              .why_unstored = mu_job_context_explain_read_only(state, scratch),
                              .context = mu_job_context_make(state, call->loads, wall_ms, scratch)};
    json_t *rows = json_array();
    json_t *answer = json_pack("{s:O, s:o}", "jobs", rows, "queues", queues_json(&view));

    if (!call->query) {
        mu_field_set(answer, "above", json_integer((json_int_t)current_jobs_list(&view, rows)));
    } else if (call->query->is_page) {
        archived_jobs_list(&view, rows);
    } else {
        queried_job_row_add(&view, rows);
    }
    if (!call->query || call->schedule) {
        schedules_add(&view, answer);
    }
    json_decref(rows);
    return answer;
}
