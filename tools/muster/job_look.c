/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job_look.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "base/time.h"
#include "client/connection.h"
#include "tools/common/arguments.h"
#include "tools/common/client.h"
#include "tools/common/error.h"
#include "tools/common/field.h"
#include "tools/common/output.h"
#include "tools/common/table.h"
#include "tools/muster/commands.h"

enum {
    CODE_LATE = 124,
    CODE_NO_OUTCOME = 125,
    CODE_SIGNAL = 128,
    RUNNING_MS = 10000,
    POLL_FIRST_MS = 20, /* Without notification: the first pause, which doubles. */
    POLL_LAST_MS = 1000,
    FOLLOW_MS = 1000,   /* Between two checks for new output. */
    WAIT_MS = 30000,    /* The deadline of one "job-wait" request. */
    RESTART_MS = 10000, /* How long the daemon may be away. */
    RECONNECT_MS = 100,
    ENDS_SHOWN_MAX = 20, /* Without --full. */
    REASONS_MAX = 50,    /* Failed jobs whose reason the list shows. */
};

bool
mu_job_look_id(const char *text, uint64_t *ret_id, uint32_t *ret_part)
{
    char *end = NULL;
    unsigned long long id = text[0] >= '1' && text[0] <= '9' ? strtoull(text, &end, 10) : 0;
    unsigned long part = 0;

    if (id == 0 || id > INT64_MAX) {
        return false;
    }
    if (*end == '.' && ret_part && end[1] >= '1' && end[1] <= '9') {
        part = strtoul(end + 1, &end, 10);
    }
    if (*end || part > UINT32_MAX) {
        return false;
    }
    *ret_id = id;
    if (ret_part) {
        *ret_part = (uint32_t)part;
    }
    return true;
}

/* Asks for all jobs, or with an id for all about one. */
static int
ask(struct mu_tool *tool, uint64_t id, bool is_all, json_t **ret_answer)
{
    json_t *request = json_pack("{s:s, s:b}", "request", "jobs", "all", is_all);

    if (id > 0) {
        (void)json_object_set_new(request, "id", json_integer((json_int_t)id));
    }
    return mu_client_ask(tool, request, ret_answer);
}

json_t *
mu_job_look_running(struct mu_tool *tool)
{
    struct mu_client_answer answer = {.takes_refusal = true};
    struct mu_connection *ipc = NULL;
    json_t *jobs;

    if (tool->file || mu_client_open(tool, &ipc) != MU_TOOL_OK) {
        return NULL;
    }
    if (mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "jobs"),
                         RUNNING_MS, &answer) != MU_TOOL_OK) {
        answer.result = NULL; /* Of a version that knows no jobs. */
    }
    mu_connection_close(ipc);
    jobs = json_incref(json_object_get(answer.result, "jobs"));
    json_decref(answer.result);
    return jobs;
}

/* ---- All ------------------------------------------------------------------------------ */

/* "ended" says little. */
static const char *
state_of(const json_t *job, enum mu_table_color *ret_color)
{
    const json_t *parts = json_object_get(job, "parts");

    *ret_color = MU_TABLE_PLAIN;
    if (!mu_field_is(job, "state", "ended")) {
        const char *state = mu_field_text(job, "state");

        return mu_field_is_true(job, "held") && mu_field_is(job, "state", "waiting")
                   ? "held"
                   : state;
    }
    *ret_color = MU_TABLE_RED;
    if (mu_field_number(parts, "failed") > 0) {
        return "failed";
    }
    if (mu_field_number(parts, "lost") > 0) {
        return "lost";
    }
    *ret_color = MU_TABLE_DIM;
    return mu_field_number(parts, "cancelled") > 0 ? "cancelled" : "done";
}

/* "99 ok, 1 failed of 500". */
static const char *
progress_of(struct mu_tool *tool, const json_t *job)
{
    static const char *const names[] = {"running", "waiting", "ok",
                                        "failed",  "lost",    "cancelled"};
    const json_t *parts = json_object_get(job, "parts");
    struct mu_text_buffer text;
    const char *between = "";

    if (mu_field_number(parts, "all") == 1) {
        return "";
    }
    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        int64_t count = mu_field_number(parts, names[i]);

        if (count > 0) {
            mu_text_buffer_add(&text, "%s%lld %s", between, (long long)count, names[i]);
            between = ", ";
        }
    }
    return text.data;
}

/* "on n1 (3), n2", with how many parts are there if these are several. */
static void
write_nodes(const json_t *runs, struct mu_text_buffer *text)
{
    json_t *counts = json_object();
    const char *between = "on ";
    const json_t *run;
    const char *node;
    json_t *count;
    size_t i;

    json_array_foreach(runs, i, run)
    {
        node = mu_field_text(run, "node");
        if (node) {
            (void)json_object_set_new(counts, node,
                                      json_integer(mu_field_number(counts, node) + 1));
        }
    }
    json_object_foreach(counts, node, count)
    {
        mu_text_buffer_add(text, "%s%s", between, node);
        if (json_integer_value(count) > 1) {
            mu_text_buffer_add(text, " (%lld)", (long long)json_integer_value(count));
        }
        between = ", ";
    }
    json_decref(counts);
}

/* Where it runs, and why what waits does. */
static const char *
place_of(struct mu_tool *tool, const json_t *job)
{
    const char *reason = mu_field_text(job, "reason");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    write_nodes(json_object_get(job, "runs"), &text);
    if (reason) {
        mu_text_buffer_add(&text, "%s%s", text.data ? "; " : "", reason);
    }
    return text.data;
}

static void
write_table(const struct mu_table *table)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, table->arena);
    mu_table_write(table, &text);
    mu_output_print(text.data);
}

void
mu_job_look_write(struct mu_tool *tool, const json_t *jobs, const char *heading)
{
    struct mu_table table = {.arena = &tool->arena,
                             .columns_count = 6,
                             .dispensable = 2,
                             .width = tool->width,
                             .is_color = tool->is_color};
    const json_t *job;
    size_t i;

    *mu_table_add(&table) =
        (struct mu_table_row){.is_heading = true,
                              .cells = {{.text = "Job"},
                                        {.text = "Name"},
                                        {.text = "User"},
                                        {.text = heading},
                                        {.text = "Tasks"},
                                        {.text = "Node or reason"}}};
    json_array_foreach(jobs, i, job)
    {
        enum mu_table_color color;
        const char *state = state_of(job, &color);

        *mu_table_add(&table) = (struct mu_table_row){
            .cells = {{.text = mu_text_make(&tool->arena, "%lld",
                                            (long long)mu_field_number(job, "id"))},
                      {.text = mu_field_text(job, "name")},
                      {.text = mu_field_text(job, "user")},
                      {.text = state, .color = color},
                      {.text = progress_of(tool, job)},
                      {.text = place_of(tool, job)}}};
    }
    write_table(&table);
}

static const char *
end_of(struct mu_tool *tool, const json_t *end)
{
    const char *text = mu_field_text(end, "text");
    long long code = mu_field_number(end, "code");
    const char *how = "lost when its node failed";

    if (mu_field_is(end, "how", "exited")) {
        how = code == 0 ? "done"
                        : mu_text_make(&tool->arena,
                                       "failed with exit status %lld", code);
    } else if (mu_field_is(end, "how", "signalled")) {
        how = mu_text_make(&tool->arena, "killed by signal %lld", code);
    } else if (mu_field_is(end, "how", "late")) {
        how = "killed at its time limit";
    } else if (mu_field_is(end, "how", "refused")) {
        how = "could not start";
    } else if (mu_field_is(end, "how", "stopped")) {
        how = "stopped";
    }
    return mu_text_make(
        &tool->arena, "%s%s%s%s", how, text ? ": " : "", text ? text : "",
        mu_field_is_true(end, "final")       ? ""
        : mu_field_is(end, "how", "refused") ? "; trying other nodes"
                                             : "; will be restarted");
}

static int
end_code(const json_t *end)
{
    int code = (int)mu_field_number(end, "code");

    if (mu_field_is(end, "how", "exited")) {
        return code;
    }
    if (mu_field_is(end, "how", "signalled")) {
        return CODE_SIGNAL + code;
    }
    return mu_field_is(end, "how", "late") ? CODE_LATE : CODE_NO_OUTCOME;
}

/* Returns the result of the first task that failed for good, or null. */
static const json_t *
failed_end(const json_t *job)
{
    const json_t *end;
    size_t i;

    json_array_foreach(json_object_get(job, "ends"), i, end)
    {
        if (mu_field_is_true(end, "final") && end_code(end) != 0) {
            return end;
        }
    }
    return NULL;
}

/* The list has no results of tasks, so each failed job takes a request. */
static void
reasons_add(struct mu_tool *tool, const json_t *jobs)
{
    size_t count = 0;

    for (size_t i = json_array_size(jobs); i-- > 0 && count < REASONS_MAX;) {
        json_t *job = json_array_get(jobs, i);
        json_t *answer = NULL;
        const json_t *end;

        if (!mu_field_is(job, "state", "ended") ||
            mu_field_number(json_object_get(job, "parts"), "failed") == 0) {
            continue;
        }
        count++;
        if (ask(tool, (uint64_t)mu_field_number(job, "id"), true, &answer)) {
            return;
        }
        end = failed_end(json_array_get(json_object_get(answer, "jobs"), 0));
        if (end) {
            (void)json_object_set_new(job, "reason", json_string(end_of(tool, end)));
        }
        json_decref(answer);
    }
}

int
mu_muster_job_list(struct mu_tool *tool, int argc, char **argv)
{
    bool is_all = mu_arguments_has(tool, "--all");
    json_t *answer = NULL;
    const json_t *jobs;
    int code;

    if (argc > 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; to show one "
                             "job, run \"muster job show JOB\"",
                             argv[0]);
    }
    code = tool->file ? mu_error_needs_cluster(tool) : ask(tool, 0, is_all, &answer);
    if (code) {
        return code;
    }
    jobs = json_object_get(answer, "jobs");
    if (mu_tool_answer(tool, json_pack("{s:O}", "jobs", jobs))) {
        ; /* All is said. */
    } else if (json_array_size(jobs) > 0) {
        reasons_add(tool, jobs);
        mu_job_look_write(tool, jobs, "State");
    } else {
        mu_output_line(is_all
                           ? "No jobs."
                           : "No jobs are waiting or running. To include "
                             "finished jobs, run \"muster job list --all\".");
    }
    json_decref(answer);
    return MU_TOOL_OK;
}

int
mu_muster_job_queues(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_table table = {.arena = &tool->arena,
                             .columns_count = 5,
                             .dispensable = 5,
                             .width = tool->width,
                             .is_color = tool->is_color};
    json_t *answer = NULL;
    const json_t *queue;
    size_t i;
    int code;

    if (argc > 0) {
        return mu_error_unexpected(tool, argv[0]);
    }
    code = tool->file ? mu_error_needs_cluster(tool) : ask(tool, 0, false, &answer);
    if (code) {
        return code;
    }
    if (mu_tool_answer(tool, json_pack("{s:O}", "queues",
                                       json_object_get(answer, "queues")))) {
        json_decref(answer);
        return MU_TOOL_OK;
    }
    *mu_table_add(&table) = (struct mu_table_row){
        .is_heading = true,
        .cells = {{.text = "Queue"}, {.text = "At once"}, {.text = "Per node"},
                  {.text = "Running"}, {.text = "Waiting"}}};
    json_array_foreach(json_object_get(answer, "queues"), i, queue)
    {
        static const char *const names[] = {"at_once", "per_node", "running", "waiting"};
        struct mu_table_row *row = mu_table_add(&table);

        row->cells[0].text = mu_field_text(queue, "name");
        for (size_t k = 0; k < sizeof(names) / sizeof(names[0]); k++) {
            int64_t number = mu_field_number(queue, names[k]);

            row->cells[k + 1].text =
                k < 2 && number == 0
                    ? "no limit"
                    : mu_text_make(&tool->arena, "%lld", (long long)number);
        }
    }
    if (i > 0) {
        write_table(&table);
    } else {
        mu_output_line("No queues are configured. To create one, run: muster "
                       "configure property job-queue-NAME=\"at-once=4 "
                       "per-node=1\"");
    }
    json_decref(answer);
    return MU_TOOL_OK;
}

/* ---- One ------------------------------------------------------------------------------ */

static void
write_field(const char *name, const char *text)
{
    if (text && text[0]) {
        mu_output_format("  %-11s %s\n", name, text);
    }
}

static const char *
joined(struct mu_tool *tool, const json_t *texts)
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
            mu_text_buffer_add(&text, "%s%lld", i ? " " : "",
                               (long long)json_integer_value(one));
        }
    }
    return text.data;
}

static const char *
needs_of(struct mu_tool *tool, json_t *needs)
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

static void
write_runs(struct mu_tool *tool, const json_t *job)
{
    const json_t *ends = json_object_get(job, "ends");
    size_t count = json_array_size(ends);
    size_t first = tool->is_full || count < ENDS_SHOWN_MAX ? 0 : count - ENDS_SHOWN_MAX;
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(job, "runs"), i, one)
    {
        mu_output_format(
            "  task %lld running on %s since %s%s\n",
            (long long)mu_field_number(one, "part"), mu_field_text(one, "node"),
            mu_field_text(one, "since"),
            mu_field_is_true(one, "stopping") ? " (stopping)" : "");
    }
    if (first > 0) {
        mu_output_format("  %zu older results are hidden; use --full to show "
                         "them\n",
                         first);
    }
    for (i = first; i < count; i++) {
        one = json_array_get(ends, i);
        mu_output_format("  task %lld on %s at %s: %s\n",
                         (long long)mu_field_number(one, "part"),
                         mu_field_text(one, "node"),
                         mu_field_text(one, "ended"), end_of(tool, one));
    }
}

static void
write_job(struct mu_tool *tool, const json_t *job)
{
    enum mu_table_color color;
    int64_t limit_ms = mu_field_number(job, "limit_ms");
    char limit[MU_TIME_SIZE] = "";

    if (limit_ms > 0) {
        mu_time_span(limit_ms, limit);
    }
    mu_output_format("Job %lld (%s), user %s: %s\n",
                     (long long)mu_field_number(job, "id"),
                     mu_field_text(job, "name"), mu_field_text(job, "user"),
                     state_of(job, &color));
    write_field("reason", mu_field_text(job, "reason"));
    write_field("tasks", progress_of(tool, job));
    write_field("command", joined(tool, json_object_get(job, "command")));
    write_field("directory", mu_field_text(job, "folder"));
    write_field("output", mu_field_text(job, "output"));
    write_field("environment", joined(tool, json_object_get(job, "environment")));
    write_field("needs", needs_of(tool, json_object_get(job, "needs")));
    write_field("queue", mu_field_text(job, "queue"));
    write_field("only on", mu_field_text(job, "node"));
    write_field("with", mu_field_text(job, "resource"));
    write_field("after", joined(tool, json_object_get(job, "after")));
    write_field("time limit", limit);
    write_field("not before", mu_field_text(job, "not_before"));
    write_field("start by", mu_field_text(job, "begin_by"));
    write_field("schedule", mu_field_text(job, "schedule"));
    write_field("due", mu_field_text(job, "due"));
    write_field("submitted", mu_field_text(job, "submitted"));
    write_field("finished", mu_field_text(job, "ended"));
    write_runs(tool, job);
}

int
mu_muster_job_show(struct mu_tool *tool, int argc, char **argv)
{
    json_t *answer = NULL;
    json_t *job;
    uint64_t id;
    int code;

    if (argc != 1 || !mu_job_look_id(argv[0], &id, NULL)) {
        return argc == 0 ? mu_error_missing(tool, "JOB")
               : argc > 1
                   ? mu_error_unexpected(tool, argv[1])
                   : mu_error_invalid(tool, argv[0], "JOB", "a job ID");
    }
    code = tool->file ? mu_error_needs_cluster(tool) : ask(tool, id, true, &answer);
    if (code) {
        return code;
    }
    job = json_array_get(json_object_get(answer, "jobs"), 0);
    if (!mu_tool_answer(tool, json_incref(job))) {
        write_job(tool, job);
    }
    json_decref(answer);
    return MU_TOOL_OK;
}

/* ---- Its end --------------------------------------------------------------------------- */

/* What a job that has ended returns, see job_look.h. Warns unless that is 0. */
static int
outcome_of(struct mu_tool *tool, const json_t *job)
{
    const json_t *parts = json_object_get(job, "parts");
    const json_t *end = failed_end(job);
    long long id = mu_field_number(job, "id");
    enum mu_table_color color;

    if (mu_field_number(parts, "ok") == mu_field_number(parts, "all")) {
        return MU_TOOL_OK;
    }
    mu_tool_warn(tool, "job %lld (%s): %s; run \"muster job show %lld\"", id,
                 mu_field_text(job, "name"), end ? end_of(tool, end) : state_of(job, &color),
                 id);
    return end ? end_code(end) : CODE_NO_OUTCOME;
}

static void
pause_ms(int64_t span_ms)
{
    (void)nanosleep(
        &(struct timespec){.tv_sec = span_ms / 1000, .tv_nsec = span_ms % 1000 * 1000000},
        NULL);
}

/* Sends the request 'name' about a job and prints nothing. Returns 0, or the negative errno
 * of the connection or of the refusal; a missing socket is -ECONNREFUSED. */
static int
request_quietly(const char *name, uint64_t id, int64_t timeout_ms)
{
    json_t *request = json_pack("{s:s, s:I}", "request", name, "id", (json_int_t)id);
    struct mu_connection *ipc = NULL;
    struct mu_errbuf err = {0};
    json_t *answer = NULL;
    int error = mu_connection_open(NULL, timeout_ms, &ipc, &err);

    error = error == -ENOENT ? -ECONNREFUSED : error;
    error = error ? error : mu_connection_ask(ipc, request, timeout_ms, &answer, &err);
    if (!error && !json_object_get(answer, "result")) {
        error = (int)mu_field_number(json_object_get(answer, "error"), "code");
        error = error ? error : -EPROTO;
    }
    mu_connection_close(ipc);
    json_decref(answer);
    json_decref(request);
    return error;
}

static bool
is_daemon_away(int error)
{
    return error == -ECONNRESET || error == -EPIPE || error == -ECONNREFUSED ||
           error == -EAGAIN;
}

/* Blocks until the daemon answers for the job, at most until 'until_ms'. A daemon that
 * starts has no socket at first, which may last RESTART_MS, and then is not ready. */
static void
await_daemon(uint64_t id, int64_t until_ms)
{
    int64_t give_up_ms = mu_tool_now_ms() + RESTART_MS;
    int error;

    do {
        pause_ms(RECONNECT_MS);
        error = request_quietly("jobs", id, POLL_LAST_MS);
        if (error == -EAGAIN) {
            give_up_ms = mu_tool_now_ms() + RESTART_MS;
        }
    } while (error && mu_tool_now_ms() < (give_up_ms < until_ms ? give_up_ms : until_ms));
}

/* Blocks until the job has ended, for at most 'span_ms'. If the daemon cannot notify us
 * (release 0.2, or too many clients wait), sleeps for 'poll_ms' instead. The caller checks
 * the job afterwards, and thereby reports a daemon that stays away for RESTART_MS or
 * until 'until_ms'. */
static void
await_end(uint64_t id, int64_t span_ms, int64_t poll_ms, int64_t until_ms)
{
    int error = request_quietly("job-wait", id, span_ms);

    if (error && error != -ETIMEDOUT && !is_daemon_away(error)) {
        pause_ms(poll_ms < span_ms ? poll_ms : span_ms);
        error = request_quietly("jobs", id, POLL_LAST_MS);
    }
    if (is_daemon_away(error)) {
        await_daemon(id, until_ms);
    }
}

/* Waits for the end of one; '*ret_outcome' is what it returned. */
static int
wait_for(struct mu_tool *tool, uint64_t id, int64_t until_ms, int *ret_outcome)
{
    int64_t poll_ms = POLL_FIRST_MS;

    for (;;) {
        json_t *answer = NULL;
        const json_t *job;
        int64_t left_ms;
        int code = ask(tool, id, true, &answer);

        if (code) {
            return code;
        }
        job = json_array_get(json_object_get(answer, "jobs"), 0);
        if (mu_field_is(job, "state", "ended")) {
            *ret_outcome = outcome_of(tool, job);
            json_decref(answer);
            return MU_TOOL_OK;
        }
        json_decref(answer);
        left_ms = until_ms - mu_tool_now_ms();
        if (left_ms <= 0) {
            return mu_tool_fail(tool,
                                "timed out waiting for job %llu to "
                                "finish; run \"muster job show %llu\"",
                                (unsigned long long)id, (unsigned long long)id);
        }
        await_end(id, left_ms < WAIT_MS ? left_ms : WAIT_MS, poll_ms, until_ms);
        poll_ms = 2 * poll_ms < POLL_LAST_MS ? 2 * poll_ms : POLL_LAST_MS;
    }
}

int
mu_job_look_wait(struct mu_tool *tool, const uint64_t *ids, size_t ids_count)
{
    int64_t until_ms =
        tool->timeout_ms >= 0 ? mu_tool_now_ms() + tool->timeout_ms : INT64_MAX;
    int first = MU_TOOL_OK;

    for (size_t i = 0; i < ids_count; i++) {
        int outcome = MU_TOOL_OK;
        int code = wait_for(tool, ids[i], until_ms, &outcome);

        if (code) {
            return code;
        }
        first = first ? first : outcome;
    }
    return first;
}

int
mu_muster_job_wait(struct mu_tool *tool, int argc, char **argv)
{
    uint64_t *ids = mu_arena_new(&tool->arena, uint64_t, (size_t)argc + 1);

    if (argc == 0) {
        return mu_error_missing(tool, "JOB");
    }
    for (int i = 0; i < argc; i++) {
        if (!mu_job_look_id(argv[i], &ids[i], NULL)) {
            return mu_error_invalid(tool, argv[i], "JOB", "a job ID");
        }
    }
    return tool->file ? mu_error_needs_cluster(tool)
                      : mu_job_look_wait(tool, ids, (size_t)argc);
}

/* ---- What it prints -------------------------------------------------------------------- */

static int
digit(char one)
{
    return one >= 'a' ? one - 'a' + 10 : one - '0';
}

/* As it is into files and pipes; a terminal is not steered by it. Returns how many bytes
 * there were. */
static void
write_bytes(const struct mu_tool *tool, const char *digits, bool is_terminal)
{
    size_t size = digits ? strlen(digits) / 2 : 0;
    struct mu_arena arena;
    char *bytes;

    mu_arena_init(&arena, ((size_t)1 << 20) + 2 * size);
    bytes = mu_arena_new(&arena, char, size + 1);
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (char)(digit(digits[2 * i]) << 4 | digit(digits[2 * i + 1]));
    }
    if (tool->is_json) {
        json_t *text = memchr(bytes, '\0', size) ? NULL : json_stringn(bytes, size);
        json_t *answer = text ? json_pack("{s:o}", "output", text)
                              : json_pack("{s:n, s:s}", "output", "hex", digits);
        char *line = json_dumps(answer, JSON_COMPACT);

        mu_output_line(line);
        free(line);
        json_decref(answer);
    } else if (is_terminal) {
        for (size_t at = 0; at < size; at += strlen(bytes + at) + 1) {
            mu_output_print(bytes + at);
        }
    } else {
        (void)fwrite(bytes, 1, size, stdout);
    }
    (void)fflush(stdout);
    mu_arena_done(&arena);
}

static bool
has_ended(struct mu_tool *tool, uint64_t id)
{
    json_t *answer = NULL;
    bool is_over = ask(tool, id, true, &answer) != MU_TOOL_OK ||
                   mu_field_is(json_array_get(json_object_get(answer, "jobs"), 0), "state",
                               "ended");

    json_decref(answer);
    return is_over;
}

int
mu_muster_job_output(struct mu_tool *tool, int argc, char **argv)
{
    bool is_terminal = isatty(STDOUT_FILENO) == 1;
    bool is_over = !tool->is_following;
    bool is_collected = tool->is_json && !tool->is_following;
    struct mu_text_buffer all;
    uint64_t offset = 0;
    uint64_t id;
    uint32_t part;
    int code = MU_TOOL_OK;

    if (argc != 1 || !mu_job_look_id(argv[0], &id, &part)) {
        return argc == 0 ? mu_error_missing(tool, "JOB")
               : argc > 1
                   ? mu_error_unexpected(tool, argv[1])
                   : mu_error_invalid(tool, argv[0], "JOB",
                                      "a job or task, such as 4711 or 4711.17");
    }
    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    mu_text_buffer_init(&all, &tool->arena);
    while (!code) {
        json_t *answer = NULL;
        const json_t *facts;
        const char *digits;
        size_t size;

        code = mu_client_ask(tool,
                             json_pack("{s:s, s:I, s:I, s:I}", "request", "job-output",
                                       "id", (json_int_t)id, "part", (json_int_t)part,
                                       "offset", (json_int_t)offset),
                             &answer);
        if (code) {
            break;
        }
        facts = json_object_get(answer, "facts");
        if (mu_field_number(facts, "size") < 0) {
            code = mu_tool_fail(tool,
                                "output of job %s not found on node "
                                "\"%s\": output is kept for seven days, "
                                "and is not kept if the job was "
                                "submitted with --output",
                                argv[0], mu_field_text(answer, "node"));
        }
        digits = mu_field_text(facts, "data");
        size = digits ? strlen(digits) / 2 : 0;
        if (size > 0 && is_collected) {
            mu_text_buffer_append(&all, digits, 2 * size);
        } else if (size > 0) {
            write_bytes(tool, digits, is_terminal);
        }
        json_decref(answer);
        offset += size;
        if (size == 0 && is_over) {
            break;
        }
        if (size == 0) {
            await_end(id, FOLLOW_MS, FOLLOW_MS, INT64_MAX);
            is_over = has_ended(tool, id);
        }
    }
    if (!code && is_collected) {
        write_bytes(tool, all.data, is_terminal);
    }
    return code;
}
