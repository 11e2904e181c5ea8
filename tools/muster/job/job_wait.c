/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_wait.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "client/connection.h"
#include "job/job.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_query.h"
#include "tools/muster/job/job_text.h"

enum {
    POLL_FIRST_MS = 20, /* Without notification: the first pause, which doubles. */
    POLL_LAST_MS = 1000,
    ANSWER_MS = 30000,  /* The deadline of one request. */
    RESTART_MS = 10000, /* How long the daemon may be away. */
    RECONNECT_MS = 100,
};

static void
pause_ms(int64_t span_ms)
{
    (void)nanosleep(
        &(struct timespec){.tv_sec = span_ms / 1000, .tv_nsec = span_ms % 1000 * 1000000}, NULL);
}

/* Sends 'request' and prints nothing. Returns 0 with a new reference to the result, or the
 * negative errno of the connection or of the refusal; a missing socket is -ECONNREFUSED. */
static int
request_quietly(const json_t *request, int64_t timeout_ms, json_t **ret_result)
{
    struct mu_connection *ipc = NULL;
    struct mu_errbuf err = {0};
    json_auto_t *answer = NULL;
    int error = mu_connection_open(NULL, timeout_ms, &ipc, &err);

    error = error == -ENOENT ? -ECONNREFUSED : error;
    error = error ? error : mu_connection_request_json(ipc, request, timeout_ms, &answer, &err);
    *ret_result = error ? NULL : json_incref(json_object_get(answer, "result"));
    if (!error && !*ret_result) {
        error = (int)mu_field_number(json_object_get(answer, "error"), "code");
        error = error ? error : -EPROTO;
    }
    mu_connection_close(ipc);
    return error;
}

static bool
is_daemon_unavailable(int error)
{
    return error == -ECONNRESET || error == -EPIPE || error == -ECONNREFUSED || error == -EAGAIN;
}

static int64_t
minimum(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* The time for one request: not much more than is left, but enough for a healthy daemon. */
static int64_t
request_timeout_ms(const struct mu_job_wait_limit *wait_limit)
{
    int64_t left_ms = wait_limit->until_ms - mu_tool_now_ms();

    return left_ms < RESTART_MS ? RESTART_MS : minimum(left_ms, ANSWER_MS);
}

/* A daemon that starts has no socket at first, which may last RESTART_MS, and then is not ready.
 * Any other failure is repeated once, to report it as all commands do. */
int
mu_job_wait_request_with_retry(struct mu_tool *tool, struct mu_job_wait_limit *wait_limit,
                               json_t *request, struct mu_client_answer *answer)
{
    bool is_newly_away = wait_limit->has_answered; /* The request may have waited long before. */
    int64_t give_up_ms = 0;
    int error;
    int code;

    while (is_daemon_unavailable(
        error = request_quietly(request, request_timeout_ms(wait_limit), &answer->result))) {
        give_up_ms = is_newly_away || error == -EAGAIN ? mu_tool_now_ms() + RESTART_MS : give_up_ms;
        is_newly_away = false;
        if (mu_tool_now_ms() >= minimum(give_up_ms, wait_limit->until_ms)) {
            break;
        }
        pause_ms(RECONNECT_MS);
    }
    wait_limit->has_answered |= !is_daemon_unavailable(error);
    if (error == -ETIMEDOUT && answer->takes_refusal) {
        json_decref(request);
        answer->error = error;
        answer->text = "timed out waiting for an answer from the cluster; run \"muster status\"";
        return MU_TOOL_FAILED;
    }
    code = error
               ? mu_client_call(tool, json_incref(request), request_timeout_ms(wait_limit), answer)
               : MU_TOOL_OK;
    json_decref(request);
    return code;
}

/* Returns the exit status of a finished job; see job_query.h. Warns unless it is 0. */
static int
exit_status_report(struct mu_tool *tool, const json_t *job)
{
    const json_t *parts = json_object_get(job, "parts");
    const char *reason = mu_job_text_reason(tool, job);
    long long id = mu_field_number(job, "id");
    int status = (int)mu_field_number(job, "exit_status");
    enum mu_table_color color;

    if (mu_field_number(parts, "ok") == mu_field_number(parts, "all")) {
        return MU_TOOL_OK;
    }
    if (status == 0) {
        reason = "failed, but its exit status is not available";
    }
    mu_tool_warn(tool, "job %lld (%s): %s; run \"muster job show %lld\"", id,
                 mu_field_text(job, "name"), reason ? reason : mu_job_text_state(job, &color), id);
    return status != 0 ? status : MU_TOOL_FAILED;
}

/* A daemon of release 0.2 sends only the runs. */
static void
exit_status_from_runs(json_t *job)
{
    int32_t status = MU_JOB_STATUS_NO_OUTCOME;
    json_t *end;
    size_t i;

    json_array_foreach(json_object_get(job, "ends"), i, end)
    {
        enum mu_job_end_cause how = mu_field_text_equals(end, "how", "exited") ? MU_JOB_EXITED
                                    : mu_field_text_equals(end, "how", "signalled")
                                        ? MU_JOB_SIGNALLED
                                    : mu_field_text_equals(end, "how", "late") ? MU_JOB_LATE
                                                                               : MU_JOB_LOST;
        int32_t own = mu_job_run_exit_status(how, (int32_t)mu_field_number(end, "code"));

        if (mu_field_is_true(end, "final") && own != 0) {
            (void)json_object_set(job, "failure", end);
            status = own;
            break;
        }
    }
    (void)json_object_set_new(job, "exit_status", json_integer(status));
}

/* Blocks until the job has finished, the time is over, or the daemon cannot notify us. Returns
 * whether the job has succeeded. The daemon does nothing for this while the job runs. */
static bool
await_success(uint64_t id, struct mu_job_wait_limit *wait_limit)
{
    json_auto_t *request = mu_job_query_make_request("job-wait", id);
    int64_t poll_ms = POLL_FIRST_MS;
    json_auto_t *result = NULL;

    for (int64_t left_ms; (left_ms = wait_limit->until_ms - mu_tool_now_ms()) > 0;) {
        int error = request_quietly(request, minimum(left_ms, ANSWER_MS), &result);

        wait_limit->has_answered |= error != -ECONNREFUSED;
        if (error == -EBUSY) {
            pause_ms(minimum(poll_ms, left_ms));
            poll_ms = minimum(2 * poll_ms, POLL_LAST_MS);
        } else if (error != -ETIMEDOUT) {
            break;
        }
    }
    return mu_field_text_equals(result, "outcome", mu_job_outcome_name(MU_JOB_OUTCOME_OK));
}

/* Waits for one job; '*ret_status' is its exit status. */
static int
wait_for_job(struct mu_tool *tool, uint64_t id, struct mu_job_wait_limit *wait_limit,
             int *ret_status)
{
    for (int64_t poll_ms = POLL_FIRST_MS; !await_success(id, wait_limit);
         poll_ms = minimum(2 * poll_ms, POLL_LAST_MS)) {
        struct mu_client_answer answer = {0};
        int code = mu_job_wait_request_with_retry(tool, wait_limit,
                                                  mu_job_query_make_request("jobs", id), &answer);
        json_t *job = json_array_get(json_object_get(answer.result, "jobs"), 0);
        bool has_ended = mu_field_text_equals(job, "state", "ended");

        if (has_ended && !json_object_get(job, "exit_status")) {
            exit_status_from_runs(job);
        }
        *ret_status = has_ended ? exit_status_report(tool, job) : MU_TOOL_OK;
        json_decref(answer.result);
        if (code || has_ended) {
            return code;
        }
        if (mu_tool_now_ms() >= wait_limit->until_ms) {
            return mu_tool_fail(tool,
                                "timed out waiting for job %llu to "
                                "finish; run \"muster job show %llu\"",
                                (unsigned long long)id, (unsigned long long)id);
        }
        pause_ms(poll_ms);
    }
    return MU_TOOL_OK;
}

int
mu_job_query_wait(struct mu_tool *tool, const uint64_t *ids, size_t ids_count)
{
    struct mu_job_wait_limit wait_limit = {
        .until_ms = tool->timeout_ms >= 0 ? mu_tool_now_ms() + tool->timeout_ms : INT64_MAX};
    int first = MU_TOOL_OK;

    (void)fflush(stdout); /* An ID that was printed must survive an interrupt. */
    for (size_t i = 0; i < ids_count; i++) {
        int status = MU_TOOL_OK;
        int code = wait_for_job(tool, ids[i], &wait_limit, &status);

        if (code) {
            return code;
        }
        first = first ? first : status;
    }
    return first;
}

int
mu_muster_job_wait(struct mu_tool *tool, int argc, char **argv)
{
    uint64_t *ids = mu_arena_new(&tool->arena, uint64_t, (size_t)argc + 1);

    if (argc == 0) {
        return mu_error_missing_argument(tool, "JOB");
    }
    for (int i = 0; i < argc; i++) {
        if (!mu_job_query_parse_id(argv[i], &ids[i], NULL)) {
            return mu_error_invalid_value(tool, argv[i], "JOB", "a job ID");
        }
    }
    return tool->file ? mu_error_needs_cluster(tool) : mu_job_query_wait(tool, ids, (size_t)argc);
}
