/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster job output": prints, or follows, the output of one task. */
#include "tools/muster/job/job_output.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "job/spec.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_output_all.h"
#include "tools/muster/job/job_query.h"
#include "tools/muster/job/job_text.h"
#include "tools/muster/job/job_wait.h"

enum {
    PAUSE_FIRST_MS = 50, /* Between two checks for new output; doubles while there is none. */
    PAUSE_LAST_MS = 1000,
    READY_MS = 30000, /* For a daemon that starts, unless the output is followed. */
    /* More than a node keeps. A task that prints faster than we read has no end to reach. */
    PASS_SIZE_MAX = 24 << 20,
};

struct reader {
    struct mu_tool *tool;
    struct mu_job_task task;
    struct mu_job_wait_limit wait_limit;
    struct mu_text_buffer collected; /* Hexadecimal digits, for one JSON answer. */
    json_t *job;                     /* As seen last, with the runs of the task. */
    int64_t run;                     /* That is being read; 0: none yet. */
    const char *node;                /* Only its runs count; or null. */
    int64_t offset;
    bool is_old_daemon;  /* Release 0.2 knows no run numbers. */
    bool has_new_output; /* Something was printed since the last pause. */
    bool is_truncated;
    bool has_exited; /* The command has ended by itself. */
};

static int
hex_digit_value(char one)
{
    return one >= 'a' ? one - 'a' + 10 : one - '0';
}

/* A JSON answer includes 'complete' unless that is null. */
static void
output_write(const struct mu_tool *tool, const char *digits, json_t *complete)
{
    size_t size = digits ? strlen(digits) / 2 : 0;
    struct mu_arena arena;
    char *bytes;

    mu_arena_init(&arena, ((size_t)1 << 20) + 2 * size);
    bytes = mu_arena_new(&arena, char, size + 1);
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (char)(hex_digit_value(digits[2 * i]) << 4 | hex_digit_value(digits[2 * i + 1]));
    }
    if (tool->is_json) {
        json_t *text = memchr(bytes, '\0', size) ? NULL : json_stringn(bytes, size);
        json_t *answer =
            text ? json_pack("{s:o, s:o*}", "output", text, "complete", complete)
                 : json_pack("{s:n, s:s, s:o*}", "output", "hex", digits, "complete", complete);
        char *line = json_dumps(answer, JSON_COMPACT);

        mu_output_line(line);
        free(line);
        json_decref(answer);
    } else if (isatty(STDOUT_FILENO) == 1) {
        for (size_t at = 0; at < size; at += strlen(bytes + at) + 1) {
            mu_output_print(bytes + at);
        }
    } else {
        (void)fwrite(bytes, 1, size, stdout);
    }
    (void)fflush(stdout);
    mu_arena_done(&arena);
}

void
mu_job_output_write(const struct mu_tool *tool, const char *digits)
{
    output_write(tool, digits, NULL);
}

static void
emit_output(struct reader *reader, const char *digits)
{
    if (reader->tool->is_json && !reader->tool->is_following) {
        mu_text_buffer_append(&reader->collected, digits, strlen(digits));
    } else {
        mu_job_output_write(reader->tool, digits);
    }
    reader->has_new_output = true;
}

static void
emit_omission_notice(struct reader *reader, int64_t size)
{
    char text[64];
    char digits[2 * sizeof(text)] = "";

    mu_text_format(text, sizeof(text), "\n[muster: %" PRId64 " bytes omitted]\n", size);
    for (size_t i = 0; text[i]; i++) {
        mu_text_format(digits + 2 * i, 3, "%02x", (unsigned char)text[i]);
    }
    emit_output(reader, digits);
    if (!reader->is_truncated) {
        mu_tool_warn(reader->tool,
                     "the output is truncated: only its beginning and its end are kept; to keep "
                     "all of a large output, submit the job with --output FILE");
    }
    reader->is_truncated = true;
}

/* ---- The task and its runs ------------------------------------------------------------ */

static int
job_fetch(struct reader *reader)
{
    json_t *request = mu_job_query_make_request("jobs", reader->task.id);
    struct mu_client_answer answer = {.takes_refusal = !reader->is_old_daemon};
    int code;

    if (!reader->is_old_daemon) {
        /* The range that ends at 0 is the first task, whatever its index. */
        (void)json_object_set_new(request, reader->task.index < 0 ? "last_task" : "task",
                                  json_integer(reader->task.index < 0 ? 0 : reader->task.index));
    }
    code = mu_job_wait_request_with_retry(reader->tool, &reader->wait_limit, request, &answer);
    json_decref(reader->job);
    reader->job = json_incref(json_array_get(json_object_get(answer.result, "jobs"), 0));
    json_decref(answer.result);
    if (answer.takes_refusal && answer.error == -EINVAL) {
        reader->is_old_daemon = true;
        return MU_TOOL_OK;
    }
    return answer.takes_refusal && answer.error ? mu_tool_fail(reader->tool, "%s", answer.text)
                                                : code;
}

static bool
is_in_state(const struct reader *reader, const char *state)
{
    const json_t *task = json_object_get(reader->job, "task");

    return mu_field_text_equals(task ? task : reader->job, "state", state);
}

/* Returns the run with the lowest number above 'above', or with 'is_newest' the highest. */
static const json_t *
run_find(const struct reader *reader, int64_t above, bool is_newest)
{
    static const char *const lists[] = {"ends", "runs"};
    const json_t *found = NULL;

    for (size_t k = 0; k < sizeof(lists) / sizeof(lists[0]); k++) {
        mu_field_foreach(run, reader->job, lists[k])
        {
            int64_t number = mu_field_number(run, "run");

            if (number > above &&
                (!reader->node || mu_field_text_equals(run, "node", reader->node)) &&
                (!found || is_newest == (number > mu_field_number(found, "run")))) {
                found = run;
            }
        }
    }
    return found;
}

static const char *
task_name(const struct reader *reader)
{
    return reader->task.index < 0 ? mu_text_make(&reader->tool->arena, "%" PRIu64, reader->task.id)
                                  : mu_text_make(&reader->tool->arena, "%" PRIu64 ".%" PRId64,
                                                 reader->task.id, reader->task.index);
}

/* Whether it is normal that the node has no output of the run: it has not started yet, never
 * did, or went down with its node. */
static bool
may_lack_output(const struct reader *reader)
{
    const json_t *run = run_find(reader, reader->run - 1, false);

    return is_in_state(reader, "running") ||
           (reader->tool->is_following &&
            (!is_in_state(reader, "ended") || run != run_find(reader, 0, true)));
}

static int
fail_output_missing(const struct reader *reader, const char *node)
{
    const json_t *run = run_find(reader, reader->run - 1, false);

    if (mu_field_text_equals(run, "how", "refused") ||
        mu_field_text_equals(run, "how", "stopped") || mu_field_text_equals(run, "how", "lost")) {
        return mu_tool_fail(reader->tool,
                            "job %s has left no output on node \"%s\"; run \"muster job show %s\"",
                            task_name(reader), node, task_name(reader));
    }
    return mu_tool_fail(reader->tool,
                        "output of job %s not found on node \"%s\": output is kept for seven "
                        "days, or less if the node runs out of space for it; see muster-job(8)",
                        task_name(reader), node);
}

/* ---- Reading -------------------------------------------------------------------------- */

/* Prints one chunk. '*ret_size' is 0 if there is no more for now. */
static int
chunk_print(struct reader *reader, int64_t *ret_size)
{
    json_t *request = mu_job_query_make_request("job-output", reader->task.id);
    struct mu_client_answer answer = {.takes_refusal = true};
    const json_t *facts;
    const char *digits;
    int code;

    (void)json_object_set_new(request, "part", json_integer(reader->task.index));
    (void)json_object_set_new(request, "offset", json_integer(reader->offset));
    if (reader->run > 0) {
        (void)json_object_set_new(request, "run", json_integer(reader->run));
    }
    code = mu_job_wait_request_with_retry(reader->tool, &reader->wait_limit, request, &answer);
    facts = json_object_get(answer.result, "facts");
    digits = mu_field_text(facts, "data");
    *ret_size = digits ? (int64_t)strlen(digits) / 2 : 0;
    if (answer.error) {
        bool is_passing =
            answer.error == -EHOSTDOWN || answer.error == -ETIMEDOUT || answer.error == -ENODATA;

        code = is_passing && reader->tool->is_following && may_lack_output(reader)
                   ? MU_TOOL_OK
                   : mu_tool_fail(reader->tool, "%s", answer.text);
    } else if (mu_field_number(facts, "size") < 0 && !may_lack_output(reader)) {
        code = fail_output_missing(reader, mu_field_text(answer.result, "node"));
    } else if (*ret_size > 0) {
        if (mu_field_number(facts, "offset") > reader->offset) {
            emit_omission_notice(reader, mu_field_number(facts, "offset") - reader->offset);
            reader->offset = mu_field_number(facts, "offset");
        }
        emit_output(reader, digits);
        reader->offset += *ret_size;
    } else if (mu_field_number(facts, "offset") > reader->offset) {
        mu_tool_warn(
            reader->tool,
            "the output is truncated: its node could not store the rest; run \"muster job show %s\"",
            task_name(reader));
        reader->offset = mu_field_number(facts, "offset");
        reader->is_truncated = true;
    }
    json_decref(answer.result);
    if (!code && ferror(stdout)) {
        code = mu_tool_fail(reader->tool, "cannot write to standard output");
    }
    return code;
}

/* Prints the present run up to its present end. */
static int
run_output_print(struct reader *reader)
{
    int64_t total = 0;
    int64_t size;
    int code;

    do {
        code = chunk_print(reader, &size);
        total += size;
    } while (!code && size > 0 && total < PASS_SIZE_MAX);
    return code;
}

bool
mu_job_output_sleep(int64_t span_ms)
{
    struct pollfd output = {.fd = STDOUT_FILENO};

    return poll(&output, 1, (int)span_ms) <= 0;
}

/* The state of the task is always older than what is read of its output, so nothing is missed
 * at its end. */
static int
follow(struct reader *reader)
{
    int64_t timeout_ms = reader->tool->timeout_ms;
    int64_t start_by_ms = timeout_ms >= 0 ? mu_tool_now_ms() + timeout_ms : INT64_MAX;
    int64_t pause_ms = PAUSE_FIRST_MS;
    int code = MU_TOOL_OK;

    reader->wait_limit.until_ms = INT64_MAX;
    while (!code) {
        bool has_ended = is_in_state(reader, "ended");
        const json_t *next = run_find(reader, reader->run, false);

        if (reader->run > 0 || reader->is_old_daemon || (has_ended && !next)) {
            code = run_output_print(reader);
        }
        if (code || (has_ended && !next)) {
            break;
        }
        if (next) {
            if (reader->run > 0) {
                mu_tool_warn(reader->tool, "job %s was restarted on node \"%s\"", task_name(reader),
                             mu_field_text(next, "node"));
            }
            reader->run = mu_field_number(next, "run");
            reader->offset = 0;
            reader->is_truncated = false;
            continue;
        }
        if (reader->run == 0 && !reader->is_old_daemon && mu_tool_now_ms() >= start_by_ms) {
            return mu_tool_fail(reader->tool,
                                "timed out waiting for job %s to start; run \"muster job show %s\"",
                                task_name(reader), task_name(reader));
        }
        pause_ms = reader->has_new_output ? PAUSE_FIRST_MS : 2 * pause_ms;
        pause_ms = pause_ms < PAUSE_LAST_MS ? pause_ms : PAUSE_LAST_MS;
        reader->has_new_output = false;
        if (!mu_job_output_sleep(pause_ms)) {
            break;
        }
        code = job_fetch(reader);
    }
    return code;
}

/* Returns the name of the job's output file for 'run'. */
static const char *
output_file_name(const struct reader *reader, const json_t *run)
{
    const struct mu_job_order order = {
        .job = reader->task.id,
        .index = (uint32_t)mu_field_number(run, "part"),
        .name = mu_field_text_or(reader->job, "name", ""),
        .node = mu_field_text(run, "node"),
        .spec = {.output = mu_field_text(reader->job, "output"),
                 .is_output_pattern = mu_field_is_true(reader->job, "output_pattern")}};

    return mu_job_order_output_path(&order, &reader->tool->arena);
}

/* Shows where output is that this command does not print. */
static void
hints_print(const struct reader *reader)
{
    const json_t *job = reader->job;
    long long tasks = mu_field_number(json_object_get(job, "parts"), "all");
    const json_t *run = run_find(reader, 0, true);

    if (mu_field_text_equals(run, "how", "refused") && mu_field_text(run, "text") &&
        is_in_state(reader, "ended")) {
        mu_tool_warn(reader->tool, "job %s could not start: %s", task_name(reader),
                     mu_field_text(run, "text"));
    } else if (mu_field_text(job, "output") && mu_field_text(run, "node")) {
        mu_tool_warn(reader->tool, "job %s writes its output to \"%s\" on node \"%s\"",
                     task_name(reader), output_file_name(reader, run), mu_field_text(run, "node"));
    } else if (mu_field_text(job, "output")) {
        mu_tool_warn(reader->tool, "job %s writes its output to \"%s\" on the node that runs it",
                     task_name(reader), mu_field_text(job, "output"));
    } else if (mu_field_text_equals(job, "kind", "map")) {
        mu_tool_warn(reader->tool,
                     "job %s is a map, whose output only \"muster job map\" has printed",
                     task_name(reader));
    } else if (tasks > 1 && reader->task.index < 0 && !mu_field_text(job, "kind")) {
        mu_tool_warn(reader->tool,
                     "job %s has %lld tasks, and this is the output of the first; for another, "
                     "specify %s.TASK, or --all for every task",
                     task_name(reader), tasks, task_name(reader));
    }
}

static int
task_output_print(struct reader *reader)
{
    struct mu_tool *tool = reader->tool;
    int code = job_fetch(reader);

    if (code) {
        return code;
    }
    hints_print(reader);
    reader->run = mu_field_number(run_find(reader, 0, true), "run");
    if (reader->node && reader->run == 0) {
        return mu_tool_fail(tool, "job %s has no run on node \"%s\"; see \"muster job show %s\"",
                            task_name(reader), reader->node, task_name(reader));
    }
    if (tool->is_following) {
        return follow(reader);
    }
    if (reader->run == 0 && is_in_state(reader, "waiting")) {
        return mu_tool_fail(tool,
                            "no output is available: job %s has not run yet; to wait for it, "
                            "add --follow",
                            task_name(reader));
    }
    if (is_in_state(reader, "running")) {
        mu_tool_warn(tool,
                     "job %s is still running, so its output can be incomplete; to wait for "
                     "the rest, add --follow",
                     task_name(reader));
    }
    return run_output_print(reader);
}

/* Returns the end that decides the attempt of the wide job to which 'run' belongs, or else 'run'.
 * The runs of an attempt are numbered consecutively, in the order of their tasks. */
static const json_t *
decisive_end_find(const json_t *job, const json_t *run)
{
    const int64_t attempt = mu_field_number(run, "run") - mu_field_number(run, "part");
    const json_t *found = run;

    mu_field_foreach(end, job, "ends")
    {
        if (mu_field_number(end, "run") - mu_field_number(end, "part") != attempt) {
            continue;
        }
        if (mu_field_is_true(end, "final")) {
            return end;
        }
        found = mu_field_text_equals(end, "how", "lost") ? end : found;
    }
    return found;
}

/* Reports a run that was cut short. That is a failure only if output might be missing, which for a
 * wide job the loss of any of its nodes can cause. Returns an exit code. */
static int
end_report(struct reader *reader)
{
    struct mu_tool *tool = reader->tool;
    const char *name = task_name(reader);
    const json_t *end = run_find(reader, 0, true);
    const json_t *job = reader->job;
    json_auto_t *all_tasks = NULL;

    if (end && mu_field_text_equals(job, "kind", "wide")) {
        struct mu_client_answer answer = {0};
        const int code = mu_job_wait_request_with_retry(
            tool, &reader->wait_limit, mu_job_query_make_request("jobs", reader->task.id), &answer);

        all_tasks = answer.result;
        if (code) {
            return code;
        }
        job = json_array_get(json_object_get(all_tasks, "jobs"), 0);
        end = decisive_end_find(job, end);
    }
    if (mu_field_text_equals(end, "how", "lost")) {
        mu_tool_warn(tool,
                     "the output can be incomplete: job %s was lost with node \"%s\"; run "
                     "\"muster job show %s\"",
                     name, mu_field_text_or(end, "node", "unknown"), name);
        return MU_TOOL_FAILED;
    }
    /* The failure of another task of a wide job ends the command, which the first one runs. */
    if (mu_tool_is_one_of(mu_field_text_or(end, "how", "running"), "stopped late signalled") ||
        (all_tasks && mu_field_number(end, "part") > 1 && mu_field_number(end, "code") != 0)) {
        mu_tool_warn(tool,
                     "job %s did not run to completion (%s), so its output can be incomplete; run "
                     "\"muster job show %s\"",
                     name, mu_job_text_run_result(tool, job, end), name);
    } else {
        reader->has_exited = mu_field_text_equals(end, "how", "exited");
    }
    return MU_TOOL_OK;
}

int
mu_muster_job_output(struct mu_tool *tool, int argc, char **argv)
{
    int64_t ready_ms = mu_tool_timeout_ms(tool, READY_MS);
    struct reader reader = {.tool = tool, .wait_limit.until_ms = mu_tool_now_ms() + ready_ms};
    int code = mu_job_query_parse_argument(tool, argc, argv, &reader.task);

    reader.node = mu_arguments_text(tool, "--node");
    if (!code && reader.node && (tool->is_following || mu_arguments_has(tool, "--all"))) {
        return mu_tool_usage(tool, "--node selects one run of one task; omit --all and --follow");
    }
    if (!code && mu_arguments_has(tool, "--all")) {
        return mu_job_output_all_print(tool, &reader.task);
    }
    if (!code && mu_arguments_has(tool, "--recompute")) {
        return mu_tool_usage(tool, "--recompute has no effect without --all; add that");
    }
    mu_text_buffer_init(&reader.collected, &tool->arena);
    code = code ? code : task_output_print(&reader);
    if (!code) {
        code = end_report(&reader);
        if (tool->is_json && !tool->is_following) {
            output_write(tool, reader.collected.data,
                         json_boolean(!code && reader.has_exited && !reader.is_truncated &&
                                      is_in_state(&reader, "ended") &&
                                      !mu_field_text(reader.job, "output")));
        }
    }
    json_decref(reader.job);
    return !code && reader.is_truncated ? MU_TOOL_FAILED : code;
}
