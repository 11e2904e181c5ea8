/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster job show": the details of one job or task. */

#include "base/text.h"
#include "base/time.h"
#include "job/shell_words.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_query.h"
#include "tools/muster/job/job_text.h"

enum { ACTIVE_SHOWN_MAX = 40 }; /* Running tasks, and their nodes. */
enum {
    ENDS_SHOWN_MAX = 20, /* Without --full. */
    TASKS_PER_REQUEST = 1000,
};

static void
write_field(const char *name, const char *text)
{
    if (text && text[0]) {
        mu_output_format("  %-11s %s\n", name, text);
    }
}

static const char *
strings_join(struct mu_tool *tool, const json_t *texts)
{
    struct mu_text_buffer text;
    const json_t *one;
    size_t i;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    json_array_foreach(texts, i, one)
    {
        if (json_is_string(one)) {
            mu_text_buffer_add(&text, "%s%s", i ? " " : "", json_string_value(one));
        } else {
            mu_text_buffer_add(&text, "%s%lld", i ? " " : "", (long long)json_integer_value(one));
        }
    }
    return text.data;
}

/* As a shell would read it, so that the limits of each argument are visible. */
static const char *
quoted_command_text(struct mu_tool *tool, const json_t *words)
{
    struct mu_text_buffer text;
    const json_t *word;
    size_t i;

    mu_text_buffer_init(&text, &tool->arena);
    json_array_foreach(words, i, word)
    {
        if (json_is_string(word)) {
            mu_text_buffer_add(&text, "%s%s", i ? " " : "",
                               mu_shell_words_quote(&tool->arena, json_string_value(word)));
        }
    }
    return text.data;
}

static const char *
needs_text(struct mu_tool *tool, json_t *needs)
{
    struct mu_text_buffer text;
    const char *name;
    json_t *amount;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    json_object_foreach(needs, name, amount)
    {
        mu_text_buffer_add(&text, "%s%s=%lld", text.data[0] ? " " : "", name,
                           (long long)json_integer_value(amount));
    }
    return text.data;
}

/* "2h 30m", where mu_time_span() would round to "2h". Null for 0. */
static const char *
duration_text(struct mu_tool *tool, int64_t span_ms)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{.ms = 86400000, .name = "d"},
                 {.ms = 3600000, .name = "h"},
                 {.ms = 60000, .name = "m"},
                 {.ms = 1000, .name = "s"},
                 {.ms = 1, .name = "ms"}};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (span_ms >= units[i].ms) {
            mu_text_buffer_add(&text, "%s%lld%s", text.data ? " " : "",
                               (long long)(span_ms / units[i].ms), units[i].name);
            span_ms %= units[i].ms;
        }
    }
    return text.data;
}

/* Empty for 0. */
static const char *
nonzero_field_text(struct mu_tool *tool, const json_t *job, const char *name)
{
    long long number = mu_field_number(job, name);

    return number != 0 ? mu_text_make(&tool->arena, "%lld", number) : "";
}

static int64_t
last_task_index(const json_t *job)
{
    return mu_field_number(job, "first_index") +
           (mu_field_number(json_object_get(job, "parts"), "all") - 1) *
               mu_field_number(job, "index_step");
}

/* As "muster job submit --array" takes it. */
static void
task_range_append(struct mu_text_buffer *text, int64_t first, int64_t last, const json_t *job)
{
    mu_text_buffer_add(text, "%s%lld", text->data ? "," : "", (long long)first);
    if (last > first) {
        mu_text_buffer_add(text, "-%lld", (long long)last);
    }
    if (last > first && mu_field_number(job, "index_step") > 1) {
        mu_text_buffer_add(text, ":%lld", (long long)mu_field_number(job, "index_step"));
    }
}

static void
write_task_array(struct mu_tool *tool, const json_t *job)
{
    const json_t *ranges = json_object_get(job, "unsuccessful");
    struct mu_text_buffer text;
    size_t i;

    if (mu_field_number(json_object_get(job, "parts"), "all") == 1 || !ranges) {
        return;
    }
    mu_text_buffer_init(&text, &tool->arena);
    task_range_append(&text, mu_field_number(job, "first_index"), last_task_index(job), job);
    if (mu_field_number(job, "at_once") > 0) {
        mu_text_buffer_add(&text, "%%%s", nonzero_field_text(tool, job, "at_once"));
    }
    write_field("array", text.data);
    mu_text_buffer_init(&text, &tool->arena);
    for (i = 0; i < json_array_size(ranges) && (tool->is_full || i < ENDS_SHOWN_MAX); i++) {
        const json_t *range = json_array_get(ranges, i);

        task_range_append(&text, json_integer_value(json_array_get(range, 0)),
                          json_integer_value(json_array_get(range, 1)), job);
    }
    if (i < json_array_size(ranges) || mu_field_is_true(job, "unsuccessful_truncated")) {
        mu_text_buffer_add(&text, ",...");
    }
    write_field("not ok", text.data);
}

static const char *
containment_text(const json_t *usage)
{
    if (mu_field_text_equals(usage, "containment", "none")) {
        return "no cgroup, so its needs are not enforced";
    }
    if (mu_field_text_equals(usage, "containment", "scope")) {
        return "in a systemd scope";
    }
    return mu_field_text_equals(usage, "containment", "cgroup") ? "in a cgroup"
                                                                : "containment unknown";
}

static void
write_cpu_memory_usage(struct mu_tool *tool, const json_t *job)
{
    const json_t *usage;
    size_t i;

    json_array_foreach(json_object_get(job, "usage"), i, usage)
    {
        const char *cpu = "CPU unknown";
        const char *memory = "memory unknown";

        if (i == ACTIVE_SHOWN_MAX && !tool->is_full) {
            write_field("", mu_text_make(&tool->arena, "%zu more nodes; use --full to show them",
                                         json_array_size(json_object_get(job, "usage")) - i));
            break;
        }
        if (json_is_integer(json_object_get(usage, "cpu_milli"))) {
            cpu = mu_text_make(&tool->arena, "%.2f CPUs",
                               (double)mu_field_number(usage, "cpu_milli") / 1000);
        }
        if (json_is_integer(json_object_get(usage, "memory_mib"))) {
            memory = mu_text_make(&tool->arena, "%lld MiB",
                                  (long long)mu_field_number(usage, "memory_mib"));
        }
        write_field(i == 0 ? "usage" : "",
                    mu_text_make(&tool->arena, "%s: %s, %s; %s", mu_field_text(usage, "node"), cpu,
                                 memory, containment_text(usage)));
    }
}

/* The run that decides a wide job is listed again, as final, when the others have ended. */
static bool
is_listed_again(const json_t *job, const json_t *end)
{
    if (mu_field_is_true(end, "final") || !mu_field_text_equals(job, "kind", "wide")) {
        return false;
    }
    mu_field_foreach(other, job, "ends")
    {
        if (other != end && mu_field_number(other, "run") == mu_field_number(end, "run")) {
            return true;
        }
    }
    return false;
}

static const char *
task_noun(const json_t *job)
{
    return mu_field_text_equals(job, "kind", "map") ? "slot" : "task";
}

static void
write_run_result(struct mu_tool *tool, const json_t *job, const json_t *end)
{
    if (is_listed_again(job, end)) {
        return;
    }
    mu_output_format("  %s %lld on %s at %s: %s\n", task_noun(job),
                     (long long)mu_field_number(end, "part"),
                     mu_field_text_or(end, "node", "a removed node"), mu_field_text(end, "ended"),
                     mu_job_text_run_result(tool, job, end));
}

static bool
is_unsuccessful(const json_t *end)
{
    return mu_field_is_true(end, "final") &&
           (!mu_field_text_equals(end, "how", "exited") || mu_field_number(end, "code") != 0);
}

/* Without --full: the first failures, however long ago, and the newest results. */
static void
write_runs(struct mu_tool *tool, const json_t *job)
{
    const json_t *ends = json_object_get(job, "ends");
    size_t count = json_array_size(ends);
    size_t first = tool->is_full || count < ENDS_SHOWN_MAX ? 0 : count - ENDS_SHOWN_MAX;
    size_t hidden = first + (size_t)mu_field_number(job, "ends_omitted");
    size_t failures = 0;
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(job, "runs"), i, one)
    {
        if (i == ACTIVE_SHOWN_MAX && !tool->is_full) {
            mu_output_format("  %zu more tasks are running; use --full to show them\n",
                             json_array_size(json_object_get(job, "runs")) - i);
            break;
        }
        if (mu_field_is_true(one, "finished")) {
            mu_output_format("  task %lld has finished on %s; its result is not stored yet\n",
                             (long long)mu_field_number(one, "part"), mu_field_text(one, "node"));
            continue;
        }
        mu_output_format("  %s %lld running on %s since %s%s\n", task_noun(job),
                         (long long)mu_field_number(one, "part"), mu_field_text(one, "node"),
                         mu_field_text(one, "since"),
                         mu_field_is_true(one, "stopping") ? " (stopping)" : "");
    }
    for (i = 0; i < first && failures < ENDS_SHOWN_MAX; i++) {
        if (is_unsuccessful(json_array_get(ends, i))) {
            write_run_result(tool, job, json_array_get(ends, i));
            failures++;
        }
    }
    if (hidden > failures) {
        mu_output_format("  %zu older results are hidden%s\n", hidden - failures,
                         tool->is_full ? "" : "; use --full to show them");
    }
    for (i = first; i < count; i++) {
        write_run_result(tool, job, json_array_get(ends, i));
    }
}

static const char *
state_reason_text(struct mu_tool *tool, const json_t *job)
{
    if (mu_field_text_equals(job, "outcome", "failed") &&
        json_is_null(json_object_get(job, "exit_status"))) {
        return "unknown: the result of the task that failed is not available";
    }
    return mu_job_text_reason(tool, job);
}

/* Of the last run, if the answer is about one task. The table's clock ticks once a second. */
static const char *
run_time_text(struct mu_tool *tool, const json_t *job)
{
    const json_t *ends = json_object_get(job, "ends");
    const json_t *end = json_array_get(ends, json_array_size(ends) - 1);
    const char *since = mu_field_text(end, "since");
    const char *ended = mu_field_text(end, "ended");
    int64_t since_ms;
    int64_t ended_ms;

    if ((!json_object_get(job, "task") &&
         mu_field_number(json_object_get(job, "parts"), "all") > 1) ||
        !mu_field_is_true(end, "final") || mu_field_text_equals(end, "how", "refused") ||
        mu_field_text_equals(end, "how", "lost") ||
        json_array_size(json_object_get(job, "runs")) > 0 || !since || !ended ||
        mu_time_parse(since, &since_ms) < 0 || mu_time_parse(ended, &ended_ms) < 0) {
        return NULL;
    }
    return ended_ms - since_ms < 1500
               ? "about 1s or less"
               : duration_text(tool, (ended_ms - since_ms + 500) / 1000 * 1000);
}

static void
write_job(struct mu_tool *tool, const json_t *job)
{
    const json_t *task = json_object_get(job, "task");
    enum mu_table_color color;

    mu_output_format("Job %lld (%s), user %s: %s\n", (long long)mu_field_number(job, "id"),
                     mu_field_text(job, "name"), mu_field_text(job, "user"),
                     mu_job_text_state(job, &color));
    write_field("reason", state_reason_text(tool, job));
    write_field("tasks", mu_job_text_progress(tool, job));
    if (mu_field_text(job, "kind")) {
        write_field("kind",
                    mu_field_text_equals(job, "kind", "map")
                        ? "map; each slot runs many inputs, and ends with the status of the map"
                        : "wide; one task on each node, of which the first runs the command");
    } else {
        write_task_array(tool, job);
    }
    write_field("command", quoted_command_text(tool, json_object_get(job, "command")));
    if (mu_field_number(job, "script_size") > 0) {
        write_field("script", mu_text_make(&tool->arena, "%s bytes",
                                           nonzero_field_text(tool, job, "script_size")));
    }
    write_field("directory", mu_field_text(job, "folder"));
    write_field("output", mu_field_text(job, "output"));
    write_field("environment", strings_join(tool, json_object_get(job, "environment")));
    write_field("needs", needs_text(tool, json_object_get(job, "needs")));
    write_cpu_memory_usage(tool, job);
    write_field("priority", nonzero_field_text(tool, job, "priority"));
    write_field("queue", mu_field_text(job, "queue"));
    write_field("only on", mu_field_text(job, "node"));
    write_field("constraint", mu_field_text(job, "constraint"));
    write_field("not on", mu_field_text(job, "exclude"));
    write_field("with", mu_field_text(job, "resource"));
    write_field("after", strings_join(tool, json_object_get(job, "after")));
    write_field("on failure", strings_join(tool, json_object_get(job, "after_failure")));
    write_field("after any", strings_join(tool, json_object_get(job, "after_any")));
    write_field("time limit", duration_text(tool, mu_field_number(job, "limit_ms")));
    write_field("retries", nonzero_field_text(tool, job, "retries"));
    write_field("retry delay", duration_text(tool, mu_field_number(job, "retry_delay_ms")));
    write_field("not before", mu_field_text(job, "not_before"));
    write_field("start by", mu_field_text(job, "begin_by"));
    write_field("schedule", mu_field_text(job, "schedule"));
    write_field("due",
                mu_field_is_true(job, "manual") ? "run manually" : mu_field_text(job, "due"));
    write_field("submitted", mu_field_text(job, "submitted"));
    write_field("finished", mu_field_text(job, "ended"));
    write_field("run time", run_time_text(tool, job));
    write_runs(tool, job);
    if (mu_field_text_equals(task, "state", "waiting")) {
        mu_output_format("  task %lld waiting\n", (long long)mu_field_number(task, "index"));
    } else if (mu_field_text_equals(task, "state", "ended") &&
               json_array_size(json_object_get(job, "ends")) == 0) {
        mu_output_format("  task %lld has no result: it never ran, or its result is not "
                         "available\n",
                         (long long)mu_field_number(task, "index"));
    }
}

/* Replaces the selection of results in 'job' by those of all tasks, in the order of the tasks. */
static int
all_results_fetch(struct mu_tool *tool, json_t *job)
{
    int64_t stride = TASKS_PER_REQUEST * mu_field_number(job, "index_step");
    int64_t last = last_task_index(job);
    json_t *ends = json_array();
    int64_t omitted = 0;
    int code = MU_TOOL_OK;

    for (int64_t at = mu_field_number(job, "first_index"); !code && at <= last; at += stride) {
        json_t *request = mu_job_query_make_request("jobs", (uint64_t)mu_field_number(job, "id"));
        json_t *answer = NULL;
        const json_t *page;

        (void)json_object_set_new(request, "task", json_integer(at));
        (void)json_object_set_new(request, "last_task",
                                  json_integer(at + stride > last ? last : at + stride - 1));
        code = mu_client_ask(tool, request, &answer);
        page = json_array_get(json_object_get(answer, "jobs"), 0);
        (void)json_array_extend(ends, json_object_get(page, "ends"));
        omitted += mu_field_number(page, "ends_omitted");
        json_decref(answer);
    }
    (void)json_object_set_new(job, "ends", ends);
    (void)json_object_set_new(job, "ends_omitted", json_integer(omitted));
    return code;
}

int
mu_muster_job_show(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_job_task task = {0};
    json_auto_t *answer = NULL;
    json_t *request;
    json_t *job;
    int code = mu_job_query_parse_argument(tool, argc, argv, &task);

    if (code) {
        return code;
    }
    request = mu_job_query_make_request("jobs", task.id);
    if (task.index >= 0) {
        (void)json_object_set_new(request, "task", json_integer(task.index));
    }
    code = mu_client_ask(tool, request, &answer);
    job = json_array_get(json_object_get(answer, "jobs"), 0);
    if (tool->is_full && task.index < 0 && mu_field_number(job, "ends_omitted") > 0) {
        code = all_results_fetch(tool, job);
    }
    if (!code && !mu_tool_answer(tool, json_incref(job))) {
        write_job(tool, job);
    }
    return code;
}
