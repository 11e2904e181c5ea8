/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_query.h"

#include <errno.h>
#include <stdlib.h>

#include "base/name_ranges.h"
#include "base/text.h"
#include "job/job.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_text.h"

enum { NODES_NAMED_MAX = 8, RANGES_LENGTH_MAX = 40 };
enum { RUNNING_MS = 10000, ANSWER_MS = 30000 };

bool
mu_job_query_parse_id(const char *text, uint64_t *ret_id, int64_t *ret_task)
{
    char *end = NULL;
    unsigned long long id = text[0] >= '1' && text[0] <= '9' ? strtoull(text, &end, 10) : 0;
    long long task = -1;

    if (id == 0 || id > INT64_MAX) {
        return false;
    }
    if (*end == '.' && ret_task && end[1] >= '0' && end[1] <= '9') {
        task = strtoll(end + 1, &end, 10);
    }
    if (*end || task > MU_JOB_INDEX_MAX) {
        return false;
    }
    *ret_id = id;
    if (ret_task) {
        *ret_task = task;
    }
    return true;
}

int
mu_job_query_parse_argument(struct mu_tool *tool, int argc, char **argv,
                            struct mu_job_task *ret_task)
{
    if (argc != 1) {
        return argc == 0 ? mu_error_missing_argument(tool, "JOB")
                         : mu_error_unexpected_argument(tool, argv[1]);
    }
    if (!mu_job_query_parse_id(argv[0], &ret_task->id, &ret_task->index)) {
        return mu_error_invalid_value(tool, argv[0], "JOB",
                                      "a job or task, such as 4711 or 4711.17");
    }
    return tool->file ? mu_error_needs_cluster(tool) : MU_TOOL_OK;
}

json_t *
mu_job_query_make_request(const char *name, uint64_t id)
{
    return json_pack("{s:s, s:I}", "request", name, "id", (json_int_t)id);
}

/* Asks for one page of the job table. A daemon of release 0.2 sends all jobs at once. */
static int
page_fetch(struct mu_tool *tool, int64_t above, bool is_all, json_t **ret_answer)
{
    struct mu_client_answer answer = {.takes_refusal = true};
    int code = mu_client_call(
        tool,
        json_pack("{s:s, s:b, s:I}", "request", "jobs", "all", is_all, "above", (json_int_t)above),
        mu_tool_timeout_ms(tool, ANSWER_MS), &answer);

    if (answer.error == -EINVAL) {
        return mu_client_ask(tool, json_pack("{s:s, s:b}", "request", "jobs", "all", is_all),
                             ret_answer);
    }
    *ret_answer = answer.result;
    return answer.error ? mu_tool_fail(tool, "%s", answer.text) : code;
}

json_t *
mu_job_query_list_active(struct mu_tool *tool)
{
    struct mu_client_answer answer = {.takes_refusal = true};
    json_t *jobs;

    if (tool->file ||
        mu_client_call(tool, json_pack("{s:s}", "request", "jobs"), RUNNING_MS, &answer)) {
        return NULL; /* The daemon's version does not support jobs. */
    }
    jobs = json_incref(json_object_get(answer.result, "jobs"));
    json_decref(answer.result);
    return jobs;
}

static void
write_node_ranges(struct mu_arena *arena, json_t *counts, struct mu_text_buffer *text)
{
    const char **names = mu_arena_new(arena, const char *, json_object_size(counts));
    size_t count = 0;

    for (void *at = json_object_iter(counts); at; at = json_object_iter_next(counts, at)) {
        names[count++] = json_object_iter_key(at);
    }
    mu_text_buffer_add(text, "on %zu nodes: %s", count,
                       mu_name_ranges_format(arena, names, count, RANGES_LENGTH_MAX));
}

/* "on n1 (3), n2", with how many parts are there if these are several. */
static void
write_nodes(struct mu_arena *arena, const json_t *runs, struct mu_text_buffer *text)
{
    json_auto_t *counts = json_object();
    const char *between = "on ";
    const char *node;
    json_t *count;

    mu_field_foreach_in(run, runs)
    {
        node = mu_field_text(run, "node");
        if (node) {
            (void)json_object_set_new(counts, node,
                                      json_integer(mu_field_number(counts, node) + 1));
        }
    }
    if (json_object_size(counts) > NODES_NAMED_MAX) {
        write_node_ranges(arena, counts, text);
        json_object_clear(counts);
    }
    json_object_foreach(counts, node, count)
    {
        mu_text_buffer_add(text, "%s%s", between, node);
        if (json_integer_value(count) > 1) {
            mu_text_buffer_add(text, " (%lld)", (long long)json_integer_value(count));
        }
        between = ", ";
    }
}

/* Where it runs, and why it waits or has failed. */
static const char *
location_text(struct mu_tool *tool, const json_t *job)
{
    const char *reason = mu_job_text_reason(tool, job);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    write_nodes(&tool->arena, json_object_get(job, "runs"), &text);
    if (reason) {
        mu_text_buffer_add(&text, "%s%s", text.data ? "; " : "", reason);
    }
    return text.data;
}

void
mu_job_query_print_table(struct mu_tool *tool, const json_t *jobs, const char *heading)
{
    struct mu_table table = {.arena = &tool->arena,
                             .columns_count = 6,
                             .dispensable = 2,
                             .width = tool->width,
                             .is_color = tool->is_color};

    mu_table_add_heading(
        &table, 0, (const char *[]){"Job", "Name", "User", heading, "Tasks", "Node or reason"});
    mu_field_foreach_in(job, jobs)
    {
        enum mu_table_color color;
        const char *state = mu_job_text_state(job, &color);

        *mu_table_add(&table) = (struct mu_table_row){
            .cells = {
                {.text = mu_text_make(&tool->arena, "%lld", (long long)mu_field_number(job, "id"))},
                {.text = mu_field_text(job, "name")},
                {.text = mu_field_text(job, "user")},
                {.text = state, .color = color},
                {.text = mu_job_text_progress(tool, job)},
                {.text = location_text(tool, job)}}};
    }
    mu_table_print(&table);
}

/* Returns the rows of two lists, each sorted by ID, as one; of two rows for one job, that of
 * 'archived' counts. Takes both references. */
static json_t *
rows_merge(json_t *table, json_t *archived)
{
    json_t *all = json_array();
    size_t at = 0;
    json_t *row;
    size_t i;

    json_array_foreach(archived, i, row)
    {
        for (json_t *other; (other = json_array_get(table, at)) &&
                            mu_field_number(other, "id") <= mu_field_number(row, "id");
             at++) {
            if (mu_field_number(other, "id") < mu_field_number(row, "id")) {
                (void)json_array_append(all, other);
            }
        }
        (void)json_array_append(all, row);
    }
    for (; at < json_array_size(table); at++) {
        (void)json_array_append(all, json_array_get(table, at));
    }
    json_decref(table);
    json_decref(archived);
    return all;
}

/* Adds the archived jobs with IDs up to 'highest' to '*jobs'. The newest page comes first. */
static int
archived_add(struct mu_tool *tool, int64_t highest, json_t **jobs)
{
    json_auto_t *pages = json_array();
    json_t *rows = json_array();
    const char *unanswered = NULL;
    int code = MU_TOOL_OK;

    while (!code && highest > 0) {
        json_t *answer = NULL;

        code = mu_client_ask(
            tool, json_pack("{s:s, s:I}", "request", "jobs", "archive", (json_int_t)highest),
            &answer);
        (void)json_array_append(pages, json_object_get(answer, "jobs"));
        highest = mu_field_number(answer, "archive");
        if (!unanswered) {
            unanswered = mu_arena_strdup(&tool->arena, mu_field_text(answer, "unanswered"));
        }
        json_decref(answer);
    }
    for (size_t i = json_array_size(pages); i-- > 0;) {
        (void)json_array_extend(rows, json_array_get(pages, i));
    }
    *jobs = rows_merge(*jobs, rows);
    if (unanswered && !code) {
        mu_tool_warn(tool, "older jobs might be missing: node \"%s\" has not answered", unanswered);
    }
    return code;
}

/* Sets '*ret_jobs' to a new array, also on failure. */
static int
jobs_fetch(struct mu_tool *tool, bool is_all, json_t **ret_jobs)
{
    int64_t above = 0;
    int64_t highest;
    int code;

    *ret_jobs = json_array();
    do {
        json_t *answer = NULL;

        code = page_fetch(tool, above, is_all, &answer);
        (void)json_array_extend(*ret_jobs, json_object_get(answer, "jobs"));
        above = mu_field_number(answer, "above");
        highest = mu_field_number(answer, "archive");
        json_decref(answer);
    } while (!code && above > 0);
    return code ? code : archived_add(tool, highest, ret_jobs);
}

/* Returns the jobs that --user, --name and --failed select. Takes the reference. */
static json_t *
jobs_select(struct mu_tool *tool, json_t *jobs)
{
    const char *user = mu_arguments_text(tool, "--user");
    const char *name = mu_arguments_text(tool, "--name");
    bool needs_failure = mu_arguments_has(tool, "--failed");
    json_t *selected = json_array();
    json_t *job;
    size_t i;

    json_array_foreach(jobs, i, job)
    {
        const json_t *parts = json_object_get(job, "parts");
        bool has_failed = mu_field_number(parts, "failed") + mu_field_number(parts, "lost") > 0 ||
                          mu_field_is_true(job, "expired");

        if ((!user || mu_field_text_equals(job, "user", user)) &&
            (!name || mu_field_text_equals(job, "name", name)) && (!needs_failure || has_failed)) {
            (void)json_array_append(selected, job);
        }
    }
    json_decref(jobs);
    return selected;
}

int
mu_muster_job_list(struct mu_tool *tool, int argc, char **argv)
{
    bool is_all = mu_arguments_has(tool, "--all") || mu_arguments_has(tool, "--failed");
    json_auto_t *jobs = NULL;
    size_t count;
    int code;

    if (argc > 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; to show one "
                             "job, run \"muster job show JOB\"",
                             argv[0]);
    }
    code = tool->file ? mu_error_needs_cluster(tool) : jobs_fetch(tool, is_all, &jobs);
    count = json_array_size(jobs);
    jobs = jobs_select(tool, jobs);
    if (code || mu_tool_answer(tool, json_pack("{s:O}", "jobs", jobs))) {
        ; /* Nothing more to print. */
    } else if (json_array_size(jobs) > 0) {
        mu_job_query_print_table(tool, jobs, "State");
    } else if (count > 0) {
        mu_output_line(is_all ? "No job matches."
                              : "No waiting or running job matches. To include finished jobs, "
                                "add --all.");
    } else {
        mu_output_line(is_all ? "No jobs."
                              : "No jobs are waiting or running. To include "
                                "finished jobs, run \"muster job list --all\".");
    }
    return code;
}

static void
queue_filters_print(const json_t *answer)
{
    mu_field_foreach(queue, answer, "queues")
    {
        if (mu_field_text(queue, "constraint")) {
            mu_output_format("Queue %s uses only nodes with: %s\n", mu_field_text(queue, "name"),
                             mu_field_text(queue, "constraint"));
        }
        if (mu_field_text(queue, "exclude")) {
            mu_output_format("Queue %s excludes: %s\n", mu_field_text(queue, "name"),
                             mu_field_text(queue, "exclude"));
        }
    }
}

int
mu_muster_job_queues(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_table table = mu_table_make(tool, 5);
    json_t *answer = NULL;
    const json_t *queue;
    size_t i;
    int code;

    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
    }
    code = tool->file ? mu_error_needs_cluster(tool) : page_fetch(tool, INT64_MAX, false, &answer);
    if (code) {
        return code;
    }
    if (mu_tool_answer(tool, json_pack("{s:O}", "queues", json_object_get(answer, "queues")))) {
        json_decref(answer);
        return MU_TOOL_OK;
    }
    mu_table_add_heading(&table, 0,
                         (const char *[]){"Queue", "At once", "Per node", "Running", "Waiting"});
    json_array_foreach(json_object_get(answer, "queues"), i, queue)
    {
        static const char *const names[] = {"at_once", "per_node", "running", "waiting"};
        struct mu_table_row *row = mu_table_add(&table);

        row->cells[0].text = mu_field_text(queue, "name");
        for (size_t k = 0; k < sizeof(names) / sizeof(names[0]); k++) {
            int64_t number = mu_field_number(queue, names[k]);

            row->cells[k + 1].text = k < 2 && number == 0
                                         ? "no limit"
                                         : mu_text_make(&tool->arena, "%lld", (long long)number);
        }
    }
    if (i > 0) {
        mu_table_print(&table);
        queue_filters_print(answer);
    } else {
        mu_output_line("No queues are configured. To create one, run: muster "
                       "configure property job-queue-NAME=\"at-once=4 "
                       "per-node=1\"");
    }
    json_decref(answer);
    return MU_TOOL_OK;
}
