/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_output_all.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/map.h"
#include "base/text.h"
#include "client/connection.h"
#include "job/job.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/muster/job/job_output.h"
#include "tools/muster/job/job_wait.h"

enum {
    PAGE_SIZE = 500,      /* Tasks. An answer holds 2,000 runs, which leaves space for retries. */
    PAUSE_FIRST_MS = 100, /* Between two checks; doubles while no task is printed. */
    PAUSE_LAST_MS = 1000,
    ANSWER_MS = 30000,
    /* Below any chunk, and what a power loss leaves of a longer output: a first chunk of fewer
     * bytes is the whole output, unless the run has reported a problem. */
    SHORT_OUTPUT_SIZE = 2048,
    PROBLEM_SIZE = 512,
};

enum task_state {
    TASK_UNFINISHED,
    TASK_SUCCEEDED,
    TASK_FAILED,  /* Also lost or cancelled. */
    TASK_UNKNOWN, /* It has finished, but its last run is not on record. */
};

/* What is known of the tasks 'first' to 'first + count - 1', counted from 0. */
struct page {
    json_t *job;
    int64_t first;
    int64_t count;
    const json_t *ends[PAGE_SIZE]; /* The newest finished run of each task, or null. */
    bool is_running[PAGE_SIZE];
    char offline_node[PROBLEM_SIZE]; /* Is not asked again for this page; or empty. */
    char offline_text[PROBLEM_SIZE]; /* The refusal for 'offline_node'. */
};

/* Consecutive tasks with the same problem share a message. */
struct problem {
    int64_t first;
    int64_t last;
    char text[PROBLEM_SIZE]; /* Empty: nothing is left to report. */
};

struct reader {
    struct mu_tool *tool;
    uint64_t id;
    struct mu_connection *connection; /* Or null. */
    struct mu_job_wait_limit wait_limit;
    int64_t tasks_count;
    int64_t first_index;
    int64_t index_step;
    int64_t task;        /* The next to print, counted from 0. */
    int64_t progress_ms; /* When the last task was completed. */
    int64_t pause_ms;
    struct page page;
    struct problem problem;
    bool has_output;
    bool has_problem;
    bool may_recompute;
    struct mu_map replaced_runs; /* Those whose tasks were asked to run again. */
    unsigned reruns_count;       /* Of the present task. */
    char refusal[PROBLEM_SIZE];  /* The text of the last refused request. */
};

static int64_t
task_index(const struct reader *reader, int64_t task)
{
    return reader->first_index + task * reader->index_step;
}

/* ---- Problems ------------------------------------------------------------------------- */

static void
problem_flush(struct reader *reader)
{
    struct problem *problem = &reader->problem;

    if (problem->text[0] && problem->first == problem->last) {
        (void)mu_tool_fail(reader->tool, "task %" PRIu64 ".%" PRId64 ": %s", reader->id,
                           task_index(reader, problem->first), problem->text);
    } else if (problem->text[0]) {
        (void)mu_tool_fail(reader->tool, "tasks %" PRIu64 ".%" PRId64 "-%" PRId64 ": %s",
                           reader->id, task_index(reader, problem->first),
                           task_index(reader, problem->last), problem->text);
    }
    problem->text[0] = '\0';
}

/* Records a problem of the present task. */
static void
problem_add(struct reader *reader, const char *text)
{
    struct problem *problem = &reader->problem;

    if (problem->last + 1 != reader->task || strcmp(problem->text, text) != 0) {
        problem_flush(reader);
        problem->first = reader->task;
        mu_text_format(problem->text, sizeof(problem->text), "%s", text);
    }
    problem->last = reader->task;
    reader->has_problem = true;
}

/* Pauses before the next attempt. Returns an exit code. */
static int
progress_await(struct reader *reader, const char *what)
{
    int64_t timeout_ms = reader->tool->timeout_ms;

    problem_flush(reader);
    if (timeout_ms >= 0 && mu_tool_now_ms() - reader->progress_ms >= timeout_ms) {
        return mu_tool_fail(reader->tool,
                            "timed out waiting for %s %" PRIu64 ".%" PRId64
                            "; run \"muster job show %" PRIu64 "\"",
                            what, reader->id, task_index(reader, reader->task), reader->id);
    }
    if (!mu_job_output_sleep(reader->pause_ms)) {
        reader->tasks_count = 0; /* No output is wanted any more, and no message. */
        return MU_TOOL_FAILED;
    }
    reader->pause_ms = 2 * reader->pause_ms < PAUSE_LAST_MS ? 2 * reader->pause_ms : PAUSE_LAST_MS;
    return MU_TOOL_OK;
}

/* ---- Requests ------------------------------------------------------------------------- */

/* Sends 'request', whose reference is taken. A refusal is no failure: it is left in 'answer'.
 * Returns an exit code. */
static int
request_send(struct reader *reader, json_t *request, struct mu_client_answer *answer)
{
    json_auto_t *response = NULL;
    struct mu_errbuf err = {0};
    const json_t *refusal;
    int code;

    *answer = (struct mu_client_answer){.takes_refusal = true, .text = reader->refusal};
    if ((!reader->connection &&
         mu_connection_open(NULL, ANSWER_MS, &reader->connection, &err) < 0) ||
        mu_connection_request_json(reader->connection, request, ANSWER_MS, &response, &err) < 0) {
        mu_connection_close(reader->connection);
        reader->connection = NULL;
    }
    refusal = json_object_get(response, "error");
    answer->result = json_incref(json_object_get(response, "result"));
    answer->error = (int)mu_field_number(refusal, "code");
    if (answer->result || (answer->error && answer->error != -EAGAIN)) {
        mu_text_format(reader->refusal, sizeof(reader->refusal), "%s",
                       mu_field_text_or(refusal, "text", ""));
        reader->wait_limit.has_answered = true;
        json_decref(request);
        return MU_TOOL_OK;
    }
    /* The daemon is restarting or busy. */
    answer->error = 0;
    reader->wait_limit.until_ms =
        reader->tool->is_following && reader->tool->timeout_ms < 0
            ? INT64_MAX
            : mu_tool_now_ms() + mu_tool_timeout_ms(reader->tool, ANSWER_MS);
    code = mu_job_wait_request_with_retry(reader->tool, &reader->wait_limit, request, answer);
    return answer->error ? MU_TOOL_OK : code;
}

/* Fetches the job with the runs of the indexes 'first' to 'last'. Returns an exit code. */
static int
job_fetch(struct reader *reader, int64_t first, int64_t last)
{
    json_t *request = mu_job_query_make_request("jobs", reader->id);
    struct mu_client_answer answer;
    int code;

    (void)json_object_set_new(request, "task", json_integer(first));
    (void)json_object_set_new(request, "last_task", json_integer(last));
    code = request_send(reader, request, &answer);
    json_decref(reader->page.job);
    memset(&reader->page, 0, sizeof(reader->page));
    reader->page.job = json_incref(json_array_get(json_object_get(answer.result, "jobs"), 0));
    json_decref(answer.result);
    if (answer.error == -EINVAL) {
        return mu_tool_fail(reader->tool, "--all is not supported by the musterd of this node; "
                                          "upgrade the node, or specify JOB.TASK without --all");
    }
    return answer.error ? mu_tool_fail(reader->tool, "%s", answer.text) : code;
}

/* Returns the position in the page of the task of 'run', or -1. */
static int64_t
run_position(const struct reader *reader, const json_t *run)
{
    int64_t position = (mu_field_number(run, "part") - reader->first_index) / reader->index_step -
                       reader->page.first;

    return position >= 0 && position < reader->page.count ? position : -1;
}

/* Fetches at most 'count' tasks, starting with the present one. Returns an exit code. */
static int
page_fetch(struct reader *reader, int64_t count)
{
    struct page *page = &reader->page;
    int code;

    count = count < reader->tasks_count - reader->task ? count : reader->tasks_count - reader->task;
    for (;; count /= 2) {
        code = job_fetch(reader, task_index(reader, reader->task),
                         task_index(reader, reader->task + count - 1));
        if (code || count == 1 || mu_field_number(page->job, "ends_omitted") == 0) {
            break;
        }
    }
    page->first = reader->task;
    page->count = count;
    mu_field_foreach(run, page->job, "ends")
    {
        int64_t at = run_position(reader, run);

        if (at >= 0 && mu_field_number(run, "run") > mu_field_number(page->ends[at], "run")) {
            page->ends[at] = run;
        }
    }
    mu_field_foreach(run, page->job, "runs")
    {
        if (run_position(reader, run) >= 0) {
            page->is_running[run_position(reader, run)] = true;
        }
    }
    return code;
}

/* ---- One task ------------------------------------------------------------------------- */

/* Returns 1 if the job lists the present task as unsuccessful, 0 if not, and -1 if its list is cut
 * off before the task. */
static int
failure_find(const struct reader *reader)
{
    int64_t index = task_index(reader, reader->task);

    mu_field_foreach(range, reader->page.job, "unsuccessful")
    {
        if (index <= json_integer_value(json_array_get(range, 1))) {
            return index >= json_integer_value(json_array_get(range, 0));
        }
    }
    return mu_field_is_true(reader->page.job, "unsuccessful_truncated") ? -1 : 0;
}

static bool
is_success(const json_t *end)
{
    return mu_field_text_equals(end, "how", "exited") && mu_field_number(end, "code") == 0;
}

static bool
is_replaced(const struct reader *reader, const json_t *end)
{
    return end && mu_map_find(&reader->replaced_runs, (uint64_t)mu_field_number(end, "run")) != 0;
}

/* The newest finished run does not decide alone: a failed task can be waiting for a retry. */
static enum task_state
task_state_find(const struct reader *reader)
{
    const struct page *page = &reader->page;
    const json_t *end = page->ends[reader->task - page->first];
    int failure = failure_find(reader);

    if (page->is_running[reader->task - page->first]) {
        return TASK_UNFINISHED;
    }
    if (failure > 0) {
        return TASK_FAILED;
    }
    if (is_replaced(reader, end) && !mu_field_text_equals(page->job, "state", "ended")) {
        return TASK_UNFINISHED;
    }
    if (is_success(end) && mu_field_is_true(end, "final")) {
        return TASK_SUCCEEDED;
    }
    if (mu_field_text_equals(page->job, "state", "ended") ||
        mu_field_text_equals(json_object_get(page->job, "task"), "state", "ended")) {
        return failure < 0 ? TASK_FAILED : TASK_UNKNOWN;
    }
    return TASK_UNFINISHED;
}

static void
failure_report(struct reader *reader, const json_t *end)
{
    char text[PROBLEM_SIZE];
    char cause[64];

    if (mu_field_text_equals(end, "how", "exited") && !is_success(end)) {
        mu_text_format(cause, sizeof(cause), "failed with exit status %d",
                       (int)mu_field_number(end, "code"));
    } else {
        mu_text_format(cause, sizeof(cause), "%s",
                       !end ? "no output: cancelled, or the result is no longer kept"
                       : mu_field_text_equals(end, "how", "refused")
                           ? "could not start"
                           : "did not run to completion, so the output might be incomplete");
    }
    mu_text_format(text, sizeof(text), "%s; run \"muster job show %" PRIu64 "\"", cause,
                   reader->id);
    problem_add(reader, text);
}

/* A node stores both streams of a task as one, in their order. That suits a log, but not data. */
static void
mixture_warn(struct reader *reader, const char *digits)
{
    struct stat output;
    bool is_data;

    if (reader->has_output || !*digits) {
        return;
    }
    reader->has_output = true;
    is_data = fstat(STDOUT_FILENO, &output) == 0 && S_ISREG(output.st_mode);
    for (; !is_data && digits[0] && digits[1]; digits += 2) {
        is_data = digits[0] == '0' && digits[1] == '0';
    }
    if (is_data) {
        mu_tool_warn(
            reader->tool,
            "the output combines standard output and standard error; if the tasks write to standard error, redirect it in the job, or use \"muster job map\"");
    }
}

/* Prints a chunk and advances '*offset'. Returns whether more might follow. */
static bool
chunk_print(struct reader *reader, const json_t *result, int64_t *offset)
{
    const json_t *facts = json_object_get(result, "facts");
    int64_t size = mu_field_number(facts, "size");
    int64_t start = mu_field_number(facts, "offset");
    char text[PROBLEM_SIZE];

    if (size < 0 || !facts) {
        mu_text_format(text, sizeof(text),
                       "output not found on node \"%s\": it has expired, or was lost with the "
                       "node; see muster-job(8)",
                       mu_field_text_or(result, "node", "unknown"));
        problem_add(reader, text);
        return false;
    }
    if (start > *offset && size == 0) {
        mu_text_format(text, sizeof(text),
                       "output is truncated: its node could store only %" PRId64
                       " bytes; run \"muster job show %" PRIu64 "\"",
                       *offset, reader->id);
        problem_add(reader, text);
    } else if (start > *offset) {
        mu_text_format(text, sizeof(text),
                       "output is truncated: %" PRId64 " bytes are missing at offset %" PRId64
                       "; submit jobs with so much output with --output FILE",
                       start - *offset, *offset);
        problem_add(reader, text);
        *offset = start;
    }
    mixture_warn(reader, mu_field_text_or(facts, "data", ""));
    mu_job_output_write(reader->tool, mu_field_text(facts, "data"));
    *offset += size;
    return size > 0;
}

static json_t *
chunk_request_make(const struct reader *reader, const json_t *end, int64_t offset)
{
    return json_pack("{s:s, s:I, s:O, s:O, s:I}", "request", "job-output", "id",
                     (json_int_t)reader->id, "part", json_object_get(end, "part"), "run",
                     json_object_get(end, "run"), "offset", (json_int_t)offset);
}

/* Has the present task run again, and if its node is offline, the next tasks of that node too. The
 * page is fetched anew. Returns an exit code. */
static int
tasks_rerun(struct reader *reader, const json_t *end, bool is_offline)
{
    struct page *page = &reader->page;
    const char *node = mu_field_text_or(end, "node", "");
    struct mu_client_answer answer;
    struct mu_text_buffer tasks;
    int count = 0;
    int code;

    mu_text_buffer_init(&tasks, &reader->tool->arena);
    for (int64_t at = reader->task - page->first;
         at < page->count && count < (is_offline ? MU_JOB_SPANS_MAX : 1); at++) {
        const json_t *one = page->ends[at];

        if (one == end || (is_success(one) && mu_field_text_equals(one, "node", node) &&
                           !is_replaced(reader, one))) {
            *mu_map_at(&reader->replaced_runs, (uint64_t)mu_field_number(one, "run")) = 1;
            mu_text_buffer_add(&tasks, "%s%" PRId64, count++ > 0 ? "," : "",
                               task_index(reader, page->first + at));
        }
    }
    problem_flush(reader);
    mu_tool_warn(reader->tool, "running %d task%s again: node \"%s\" %s", count,
                 count == 1 ? "" : "s", node, is_offline ? "is offline" : "has lost the output");
    code = request_send(reader,
                        json_pack("{s:s, s:I, s:s, s:s}", "request", "job-word", "id",
                                  (json_int_t)reader->id, "word", "rerun", "tasks", tasks.data),
                        &answer);
    json_decref(answer.result);
    reader->reruns_count++;
    page->count = 0;
    /* Another reader might have asked first. */
    return answer.error && answer.error != -EALREADY ? mu_tool_fail(reader->tool, "%s", answer.text)
                                                     : code;
}

/* Whether the task of 'end' must run again, given the answer to the request for its first chunk. */
static bool
needs_rerun(const struct reader *reader, const json_t *end, const struct mu_client_answer *answer)
{
    const json_t *facts = json_object_get(answer->result, "facts");
    const bool is_lost =
        answer->result &&
        (mu_field_number(facts, "size") < 0 ||
         (mu_field_number(facts, "size") == 0 && mu_field_number(facts, "offset") > 0));

    return reader->may_recompute && is_success(end) && reader->reruns_count < MU_JOB_LOSSES_MAX &&
           (is_lost || answer->error == -EHOSTDOWN);
}

/* Prints the output of the finished run 'end', or has its task run again. Returns an exit code. */
static int
run_print(struct reader *reader, const json_t *end)
{
    struct page *page = &reader->page;
    bool has_warned = false;
    bool has_more = true;
    int64_t offset = 0;
    int code = MU_TOOL_OK;

    if (!reader->may_recompute && mu_field_text_equals(end, "node", page->offline_node)) {
        problem_add(reader, page->offline_text);
        return MU_TOOL_OK;
    }
    while (!code && has_more && !ferror(stdout)) {
        struct mu_client_answer answer;

        code = request_send(reader, chunk_request_make(reader, end, offset), &answer);
        if (offset == 0 && needs_rerun(reader, end, &answer)) {
            json_decref(answer.result);
            return tasks_rerun(reader, end, answer.error != 0);
        }
        if (answer.result) {
            has_more = chunk_print(reader, answer.result, &offset) &&
                       (offset >= SHORT_OUTPUT_SIZE || mu_field_text(end, "text"));
            json_decref(answer.result);
        } else if (answer.error == -EACCES) {
            code = mu_tool_fail(reader->tool, "%s", answer.text);
        } else if (reader->tool->is_following && (is_success(end) || !reader->may_recompute) &&
                   (answer.error == -EHOSTDOWN || answer.error == -ETIMEDOUT)) {
            if (!has_warned) {
                mu_tool_warn(reader->tool,
                             "waiting for node \"%s\", which has the output of task %" PRIu64
                             ".%" PRId64 "%s",
                             mu_field_text_or(end, "node", "unknown"), reader->id,
                             task_index(reader, reader->task),
                             reader->may_recompute ? "; to recompute it, run this command again"
                                                   : "; if it may run again, use --recompute");
            }
            has_warned = true;
            code = progress_await(reader, "the output of task");
        } else if (!code) {
            problem_add(reader, answer.text);
            if (answer.error == -EHOSTDOWN) {
                mu_text_format(page->offline_node, sizeof(page->offline_node), "%s",
                               mu_field_text_or(end, "node", ""));
                mu_text_format(page->offline_text, sizeof(page->offline_text), "%s", answer.text);
            }
            has_more = false;
        }
    }
    return code;
}

/* Prints or reports the present task, and advances to the next. Returns an exit code. */
static int
task_print(struct reader *reader, enum task_state state)
{
    const json_t *end = reader->page.ends[reader->task - reader->page.first];
    int code = MU_TOOL_OK;

    if (state == TASK_UNFINISHED) {
        problem_add(reader, "not finished, so no output is printed; to wait, add --follow");
    } else if (state == TASK_UNKNOWN) {
        problem_add(reader, "output is not available: the result has expired, or is kept on a "
                            "node that is offline; try again when all nodes are online");
    } else if (end && !mu_field_text_equals(end, "how", "refused")) {
        code = run_print(reader, end);
    }
    if (!code && ferror(stdout)) {
        code = mu_tool_fail(reader->tool, "cannot write to standard output");
    }
    if (code || reader->page.count == 0) {
        return code;
    }
    if (state == TASK_FAILED) {
        failure_report(reader, end);
    }
    reader->task++;
    reader->reruns_count = 0;
    reader->progress_ms = mu_tool_now_ms();
    reader->pause_ms = PAUSE_FIRST_MS;
    return MU_TOOL_OK;
}

/* ---- All tasks ------------------------------------------------------------------------ */

static int
tasks_print(struct reader *reader)
{
    const struct page *page = &reader->page;
    int code = MU_TOOL_OK;

    while (!code && reader->task < reader->tasks_count) {
        enum task_state state;

        if (reader->task >= page->first + page->count) {
            code = page_fetch(reader, PAGE_SIZE);
            continue;
        }
        state = task_state_find(reader);
        if (state == TASK_UNFINISHED && page->count > 1 && failure_find(reader) < 0 &&
            page->ends[reader->task - page->first]) {
            code = page_fetch(reader, 1); /* Only the answer for one task has its state. */
        } else if (state == TASK_UNFINISHED && reader->tool->is_following) {
            code = progress_await(reader, "task");
            reader->page.count = 0;
        } else {
            code = task_print(reader, state);
        }
    }
    return code;
}

/* Learns the indexes of the tasks. Returns an exit code. */
static int
array_read(struct reader *reader)
{
    int code = job_fetch(reader, 0, 0);
    const json_t *job = reader->page.job;

    if (code) {
        return code;
    }
    if (mu_field_text(job, "kind")) {
        return mu_tool_fail(reader->tool, "job %" PRIu64 " is not an array job: %s", reader->id,
                            mu_field_text_equals(job, "kind", "map")
                                ? "the output of a map is not kept; run \"muster job map\" again"
                                : "it has only one output for all its nodes; omit --all");
    }
    if (mu_field_text(job, "output")) {
        return mu_tool_fail(reader->tool,
                            "cannot print the output of job %" PRIu64 ": its tasks write to \"%s\" "
                            "on their nodes; read the files, or submit the job without --output",
                            reader->id, mu_field_text(job, "output"));
    }
    if (reader->may_recompute && mu_field_is_true(job, "once")) {
        return mu_tool_fail(reader->tool,
                            "job %" PRIu64 " was submitted to run at most once; omit --recompute",
                            reader->id);
    }
    if (mu_field_number(job, "index_step") < 1) {
        return mu_tool_fail(reader->tool,
                            "the tasks of job %" PRIu64
                            " are unknown; run \"muster job show %" PRIu64 "\"",
                            reader->id, reader->id);
    }
    reader->tasks_count = mu_field_number(json_object_get(job, "parts"), "all");
    reader->first_index = mu_field_number(job, "first_index");
    reader->index_step = mu_field_number(job, "index_step");
    return MU_TOOL_OK;
}

int
mu_job_output_all_print(struct mu_tool *tool, const struct mu_job_task *job)
{
    struct reader *reader = mu_arena_new(&tool->arena, struct reader, 1);
    int code;

    if (job->index >= 0) {
        return mu_tool_usage(tool, "--all cannot be combined with JOB.TASK; specify only the job, "
                                   "or omit --all");
    }
    if (tool->is_json) {
        return mu_tool_usage(tool, "--all does not support --format json; specify JOB.TASK for "
                                   "each task, or omit --format");
    }
    reader->may_recompute = mu_arguments_has(tool, "--recompute");
    if (reader->may_recompute && tool->is_dry_run) {
        return mu_tool_usage(
            tool,
            "--recompute has no preview; without it, --all names the tasks whose output is missing");
    }
    tool->is_following |= reader->may_recompute;
    mu_map_init(&reader->replaced_runs, &tool->arena);
    reader->tool = tool;
    reader->id = job->id;
    reader->progress_ms = mu_tool_now_ms();
    reader->pause_ms = PAUSE_FIRST_MS;
    code = array_read(reader);
    code = code ? code : tasks_print(reader);
    problem_flush(reader);
    if (code && reader->task < reader->tasks_count) {
        (void)mu_tool_fail(tool,
                           "the output of job %" PRIu64 " is incomplete from task %" PRId64 " on",
                           reader->id, task_index(reader, reader->task));
    }
    mu_connection_close(reader->connection);
    json_decref(reader->page.job);
    return code ? code : reader->has_problem ? MU_TOOL_FAILED : MU_TOOL_OK;
}
