/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "client/connection.h"
#include "ring/ringconf.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/tool_past.h"
#include "tools/common/client/live.h"
#include "tools/common/host/local_daemon.h"
#include "tools/common/host/local_settings.h"
#include "tools/common/status/new_failures.h"

enum {
    TIMEOUT_MS = 30000,
    SETTLE_MS = 300000,
};

/* Notes whether it was the user who was refused: the daemon is there then,
 * which status has to tell from an outage. */
static int
connection_failed(struct mu_tool *tool, int error, const struct mu_errbuf *err)
{
    tool->is_refused = error == -EACCES || error == -EPERM;
    (void)mu_tool_fail(tool, "%s", err->text);
    return mu_client_exit(error);
}

int
mu_client_exit(int error)
{
    return error == -EACCES || error == -EPERM || error == -ETIMEDOUT ||
                   error == -E2BIG
               ? MU_TOOL_FAILED
               : MU_TOOL_NO_DAEMON;
}

/* Corosync's packages bring an example of one node, which nobody else can join.
 */
static bool
is_alone(struct mu_tool *tool)
{
    struct mu_ringconf conf;

    return !getenv("MUSTER_SOCKET") && mu_local_settings_read_corosync(tool, &conf) &&
           mu_ringconf_is_example(&conf);
}

int
mu_client_refuse_file(const struct mu_tool *tool)
{
    return tool->file && !tool->shadow && !tool->is_peer
               ? mu_error_needs_cluster(tool)
               : MU_TOOL_OK;
}

/* systemd keeps this link while the unit is active, but none for an alias. */
static bool
is_pacemaker_active(void)
{
    char target;

    return readlink("/run/systemd/units/invocation:pacemaker.service", &target, 1) > 0;
}

int
mu_client_open(struct mu_tool *tool, struct mu_connection **ret_ipc)
{
    struct mu_errbuf err = {0};
    bool is_absent;
    int error;

    if (mu_client_refuse_file(tool)) {
        return MU_TOOL_FAILED;
    }
    error = mu_connection_open(NULL, TIMEOUT_MS, ret_ipc, &err);
    is_absent = error == -ENOENT || error == -ECONNREFUSED;
    if (is_absent && !getenv("MUSTER_SOCKET") && mu_local_daemon_is_remote()) {
        mu_errbuf_set(&err, "%s", mu_local_daemon_explain_absence());
    } else if (is_absent && !getenv("MUSTER_SOCKET") && is_pacemaker_active()) {
        mu_errbuf_set(&err, "musterd is not running, and its start would stop Pacemaker; run "
                            "\"muster cluster adopt\" to take over that cluster, or \"muster "
                            "cluster init\" if it is a package's empty example");
    } else if (is_absent && is_alone(tool)) {
        mu_errbuf_set(&err, "musterd is not running, and corosync.conf lists "
                            "no other nodes; run \"muster cluster init\" to "
                            "create a cluster, \"muster cluster join\" to join "
                            "one, or \"systemctl start musterd\" to run a "
                            "single node; if it keeps failing, see DAEMON CANNOT START in "
                            "muster-recovery(7)");
    }
    return error ? connection_failed(tool, error, &err) : MU_TOOL_OK;
}

int
mu_client_call(struct mu_tool *tool, json_t *request, int64_t timeout_ms,
               struct mu_client_answer *answer)
{
    struct mu_connection *ipc = NULL;
    int code = mu_client_open(tool, &ipc);

    if (code) {
        json_decref(request);
        return code;
    }
    code = mu_client_ask_on(tool, ipc, request, timeout_ms, answer);
    mu_connection_close(ipc);
    return code;
}

int
mu_client_subscribe(struct mu_tool *tool, int64_t timeout_ms, struct mu_connection **ret_ipc)
{
    struct mu_client_answer answer = {0};
    int code = mu_client_open(tool, ret_ipc);

    if (code) {
        return code;
    }
    code = mu_client_ask_on(tool, *ret_ipc, json_pack("{s:s}", "request", "events"), timeout_ms,
                            &answer);
    json_decref(answer.result);
    if (code) {
        mu_connection_close(*ret_ipc);
    }
    return code;
}

int
mu_client_get(struct mu_tool *tool, const char *name, json_t **ret_result)
{
    return mu_client_ask(tool, json_pack("{s:s}", "request", name), ret_result);
}

int
mu_client_ask(struct mu_tool *tool, json_t *request, json_t **ret_result)
{
    struct mu_client_answer answer = {0};
    int code;

    if (tool->past) {
        code = tool->past->ask(tool, mu_field_text(request, "request"), ret_result);
        json_decref(request);
        return code;
    }
    code = mu_client_call(tool, request, mu_tool_timeout_ms(tool, TIMEOUT_MS), &answer);
    if (!code) {
        *ret_result = answer.result;
    }
    return code;
}

/* Reads what the daemon said, and takes the reference. Returns an exit code. */
static int
read_answer(struct mu_tool *tool, json_t *json, struct mu_client_answer *answer)
{
    const json_t *error = json_object_get(json, "error");

    if (error) {
        const char *said = mu_field_text(error, "text");
        char *findings = json_dumps(json_object_get(error, "diagnostics"), JSON_COMPACT);

        answer->diagnostics = mu_arena_strdup(&tool->arena, findings);
        free(findings);
        answer->error = (int)mu_field_number(error, "code");
        tool->is_refused = answer->error == -EACCES || answer->error == -EPERM;
        answer->text = mu_arena_strdup(&tool->arena, said ? said : "refused");
        json_decref(json);
        return answer->takes_refusal ? MU_TOOL_FAILED
                                     : mu_tool_fail(tool, "%s", answer->text);
    }
    answer->result = json_incref(json_object_get(json, "result"));
    json_decref(json);
    if (!answer->result) {
        return mu_tool_fail(tool, "unexpected reply from musterd; run \"muster "
                                  "version\" to check that muster and musterd "
                                  "have the same version");
    }
    return MU_TOOL_OK;
}

int
mu_client_ask_on(struct mu_tool *tool, struct mu_connection *ipc,
                 json_t *request, int64_t timeout_ms,
                 struct mu_client_answer *answer)
{
    struct mu_errbuf err = {0};
    json_t *received = NULL;
    int error = mu_connection_request_json(ipc, request, timeout_ms, &received, &err);

    json_decref(request);
    if (error == -ETIMEDOUT && answer->takes_refusal) {
        answer->error = error;
        answer->text = mu_arena_strdup(&tool->arena, err.text);
        return MU_TOOL_FAILED;
    }
    if (error == -EINVAL || error == -EPROTO) {
        return mu_tool_fail(tool, "%s", err.text);
    }
    if (error) {
        return connection_failed(tool, error, &err);
    }
    return read_answer(tool, received, answer);
}

void
mu_client_sign(const struct mu_tool *tool, json_t *request)
{
    const char *message = tool->message ? tool->message : tool->line;

    (void)json_object_set_new(request, "program",
                              json_string(tool->is_continuing ? MU_CLIENT_CONTINUED : tool->program));
    if (message) {
        json_t *text = json_string(message);
        struct mu_arena arena;

        /* JSON holds only UTF-8: other bytes are replaced, so that the rest is kept. */
        mu_arena_init(&arena, ((size_t)1 << 20) + 32 * strlen(message));
        text = text ? text : json_string(mu_text_clean(&arena, message, MU_TEXT_LINES));
        (void)json_object_set_new(request, "message", text);
        mu_arena_done(&arena);
    }
}

json_t *
mu_client_try_status(void)
{
    return mu_client_try("status");
}

int
mu_client_exchange_within(json_t *request, int64_t timeout_ms, json_t **ret_response)
{
    struct mu_connection *ipc = NULL;
    struct mu_errbuf err = {0};
    int error = mu_connection_open(NULL, timeout_ms, &ipc, &err);

    if (error == 0) {
        error = mu_connection_request_json(ipc, request, timeout_ms, ret_response, &err);
    }
    mu_connection_close(ipc);
    json_decref(request);
    return error;
}

json_t *
mu_client_exchange(json_t *request)
{
    json_t *answer = NULL;

    return mu_client_exchange_within(request, TIMEOUT_MS, &answer) < 0 ? NULL : answer;
}

json_t *
mu_client_try(const char *name)
{
    return mu_client_try_request(json_pack("{s:s}", "request", name));
}

json_t *
mu_client_try_request(json_t *request)
{
    json_auto_t *answer = mu_client_exchange(request);

    return json_incref(json_object_get(answer, "result"));
}

bool
mu_client_authorize(struct mu_tool *tool, json_t *change, const char **ret_refusal)
{
    json_auto_t *answer =
        mu_client_exchange(json_pack("{s:s, s:o}", "request", "authorize", "change", change));
    const json_t *error = json_object_get(answer, "error");
    json_int_t code = mu_field_number(error, "code");
    bool is_permitted = json_object_get(answer, "result") != NULL;

    *ret_refusal = code == -EACCES || code == -EPERM
                       ? mu_arena_strdup(&tool->arena, mu_field_text(error, "text"))
                       : NULL;
    return is_permitted;
}

int
mu_client_settle(struct mu_tool *tool)
{
    bool is_idle = false;
    int code;

    if (!tool->is_waiting || tool->is_dry_run || tool->file) {
        return MU_TOOL_OK;
    }
    code = mu_client_wait_idle(tool, &is_idle);
    if (!code) { /* Even an idle cluster may have given up. */
        json_auto_t *status = mu_client_try_status();

        mu_new_failures_warn(tool, status, MU_NEW_FAILURES_ALL);
    }
    if (!code && !is_idle) {
        return mu_tool_fail(tool, "timed out waiting for the cluster to become "
                                  "idle; run \"muster plan\" to see the "
                                  "pending actions");
    }
    return code;
}

static int
idle_wait_within(struct mu_tool *tool, int64_t timeout_ms, struct mu_client_answer *answer,
                 bool *ret_is_idle)
{
    struct mu_connection *ipc;
    int code = mu_client_open(tool, &ipc);

    *answer = (struct mu_client_answer){.takes_refusal = true};
    if (code) {
        return code;
    }
    code = mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "wait"), timeout_ms, answer);
    mu_connection_close(ipc);
    json_decref(answer->result);
    *ret_is_idle = code == MU_TOOL_OK;
    return code == MU_TOOL_FAILED ? MU_TOOL_OK : code;
}

int
mu_client_wait_idle(struct mu_tool *tool, bool *ret_is_idle)
{
    const int64_t timeout_ms = mu_tool_timeout_ms(tool, SETTLE_MS);
    const bool is_silent = tool->is_peer || tool->is_quiet || tool->is_json ||
                           timeout_ms <= (int64_t)2 * MU_LIVE_SILENCE_MS;
    struct mu_client_answer answer;
    int code = idle_wait_within(tool, is_silent ? timeout_ms : MU_LIVE_SILENCE_MS, &answer,
                                ret_is_idle);

    if (!code && !is_silent && answer.error == -ETIMEDOUT) {
        json_auto_t *status = mu_client_try_status();

        mu_live_announce_wait(tool, status, "its pending actions");
        code = idle_wait_within(tool, timeout_ms - MU_LIVE_SILENCE_MS, &answer, ret_is_idle);
    }
    return code;
}
