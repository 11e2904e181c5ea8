/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Service: the daemon of this node as a service of the operating system. */

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/field.h"
#include "explain/annotate.h"
#include "replica/failure_record.h"
#include "review/outcome.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/local_daemon.h"
#include "tools/common/client/review.h"
#include "tools/common/preview/preview.h"
#include "tools/muster/commands.h"
#include "whatif/inject.h"

enum { STARTUP_MS = 60000, PAUSE_US = 200000, FETCH_MS = 2000, STATE_SIZE_MAX = 64 };

static mu_tool_function startup_wait;

/* Otherwise systemctl would wait for shutdown-escalation without a message. */
static void
block_warn(struct mu_tool *tool)
{
    const struct mu_state_node *node;
    json_auto_t *nodes = NULL;
    struct mu_state *state;
    uint32_t coordinator;
    const char *text;

    if (!mu_snapshot_try(tool, FETCH_MS, &state, &coordinator) ||
        !MU_ANY(one, state->nodes, state->nodes_count, mu_failure_record_find_block(&tool->arena, state, one)) ||
        mu_client_get(tool, "nodes", &nodes)) {
        return;
    }
    node = MU_FIND(one, state->nodes, state->nodes_count, mu_field_text_equals(nodes, "local", one->name));
    text = node ? mu_failure_record_find_block(&tool->arena, state, node) : NULL;
    if (text) {
        mu_tool_warn(tool, "%s; during the shutdown, use another node for that", text);
    }
}

/* Returns whether "systemctl VERB UNIT" is known to have no effect. */
static bool
is_done_already(struct mu_tool *tool, const char *verb, const char *unit)
{
    static const struct {
        const char *verb, *query, *state;
    } rows[] = {{"start", "is-active", "active\n"},
                {"stop", "is-active", "inactive\n"},
                {"stop", "is-active", "failed\n"},
                {"enable", "is-enabled", "enabled\n"},
                {"disable", "is-enabled", "disabled\n"}};
    const struct mu_spawn_limits limits = {.timeout_ms = STARTUP_MS, .size_max = STATE_SIZE_MAX};

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        const struct mu_spawn query = {
            .argv = (const char *[]){"systemctl", rows[i].query, unit, NULL},
            .options.stderr_fd = MU_SPAWN_NULL};
        struct mu_text_buffer state;

        mu_text_buffer_init(&state, &tool->arena);
        if (strcmp(verb, rows[i].verb) == 0 && mu_spawn_capture(&query, &limits, &state) >= 0 &&
            state.length > 0 && strcmp(state.data, rows[i].state) == 0) {
            return true;
        }
    }
    return false;
}

/* The units conflict. With muster-pacemaker-compat, they are one unit. */
static int
pacemaker_check(struct mu_tool *tool, const char *verb, const char *unit, const char *other)
{
    const bool is_enabling = strcmp(verb, "enable") == 0;
    const bool is_running = (is_enabling || strstr(verb, "start")) &&
                            is_done_already(tool, "start", other) &&
                            !is_done_already(tool, "start", unit);

    if (is_enabling && (is_running || is_done_already(tool, "enable", other))) {
        mu_tool_warn(tool,
                     "%s is running or enabled, and conflicts with %s at the next boot; to "
                     "take its resources over, run \"muster cluster adopt\"; to keep it, run "
                     "\"muster cluster disable\"",
                     other, unit);
    }
    if (is_enabling || !is_running) {
        return MU_TOOL_OK;
    }
    mu_result_set_changed(tool, false);
    return mu_tool_fail(tool,
                        "this machine runs Pacemaker, whose resources would stop; to take them "
                        "over, run \"muster cluster adopt\" on the cluster nodes; to abandon "
                        "them, first run \"systemctl disable --now %s\"",
                        other);
}

static void
shutdown_preview(struct mu_tool *tool, const char *node)
{
    struct mu_arena *arena = &tool->arena;
    struct mu_state *state;
    uint32_t coordinator;
    const struct mu_snapshot *before = mu_snapshot_try(tool, FETCH_MS, &state, &coordinator);
    const uint32_t index = before ? mu_status_find_node(before->status, node) : MU_CONFIG_NONE;
    struct mu_review_outcome outcome = {.arena = arena, .before = before};
    struct mu_text_buffer text;

    if (index == MU_CONFIG_NONE) {
        mu_tool_warn(tool, "cannot preview the shutdown: the cluster state is not available; "
                           "run \"muster status\" to see the resources on this node");
        return;
    }
    outcome.xml = state->config_xml;
    outcome.after = mu_inject_attribute(arena, before, index, "shutdown",
                                        mu_text_make(arena, "%lld", (long long)(before->now_ms / 1000)));
    outcome.plan = mu_annotate_plan(arena, outcome.after, MU_SCHED_AHEAD);
    mu_text_buffer_init(&text, arena);
    mu_preview_add_outcome(tool, &outcome, NULL, NULL, &text);
    mu_output_print(text.data);
}

/* A daemon that does not run moves nothing, and '*ret_node' is then null. */
static int
shutdown_review(struct mu_tool *tool, const char **ret_node)
{
    json_auto_t *nodes = NULL;
    int error = mu_client_exchange_within(json_pack("{s:s}", "request", "nodes"), FETCH_MS, &nodes);
    const char *local = mu_field_text(json_object_get(nodes, "result"), "local");

    if (error == -ETIMEDOUT) {
        mu_tool_warn(tool, "cannot review the effects of the shutdown: musterd did not respond; "
                           "check \"muster status\" on another node");
    }
    *ret_node = mu_arena_strdup(&tool->arena, local);
    return local ? mu_review_check_departure(tool, MU_REVIEW_SHUTDOWN, local) : MU_TOOL_OK;
}

static int
service_control(struct mu_tool *tool, int argc, char **argv)
{
    const char *verb = tool->datum;
    bool is_leaving = strcmp(verb, "stop") == 0 || strcmp(verb, "restart") == 0;
    const char *unit = mu_local_daemon_name();
    const char *const systemctl[] = {"systemctl", verb, unit, NULL};
    const char *leaving = NULL;
    int code;

    if (mu_arguments_has(tool, "--all")) {
        return mu_muster_setup_run_program(tool, argc, argv);
    }
    if (argc > 0) {
        return mu_tool_fail(tool,
                            "cannot control node \"%s\" remotely; run the "
                            "command on that node: ssh %s %s cluster %s",
                            argv[0], argv[0], tool->program, verb);
    }
    code = pacemaker_check(tool, verb, unit, "pacemaker");
    if (!code && mu_local_daemon_is_remote()) {
        code = pacemaker_check(tool, verb, unit, "pacemaker_remote");
    }
    if (!code && is_leaving) {
        block_warn(tool);
        code = shutdown_review(tool, &leaving);
    }
    if (code) {
        return code;
    }
    if (tool->is_collected) {
        mu_result_set_changed(tool, !is_done_already(tool, verb, unit));
    }
    if (tool->is_dry_run) {
        mu_output_format("systemctl %s %s\n", verb, unit);
        if (leaving && !tool->file) {
            shutdown_preview(tool, leaving);
        }
        return MU_TOOL_OK;
    }
    if (mu_spawn_run(&(struct mu_spawn){.argv = systemctl}, MU_SPAWN_NO_TIMEOUT) != 0) {
        return mu_tool_fail(tool, "\"systemctl %s %s\" failed; run \"systemctl status %s\"", verb,
                            unit, unit);
    }
    if (tool->is_waiting && strstr(verb, "start")) {
        code = startup_wait(tool, 0, argv);
        return code ? code : mu_client_settle(tool);
    }
    return MU_TOOL_OK;
}

int
mu_muster_service_run(struct mu_tool *tool, int argc, char **argv)
{
    return mu_muster_setup_run_and_log(tool, service_control, argc, argv);
}

static int
startup_wait(struct mu_tool *tool, int argc, char **argv)
{
    int64_t wait_ms = mu_tool_timeout_ms(tool, STARTUP_MS);
    int64_t end_ms;
    struct mu_connection *ipc;

    if (argc > 1 || (argc == 1 && mu_text_parse_user_duration(argv[0], &wait_ms))) {
        return argc > 1 ? mu_error_unexpected_argument(tool, argv[1])
                        : mu_error_invalid_value(tool, argv[0], "the timeout",
                                           "a duration such as 30 or 2min");
    }
    mu_result_set_changed(tool, false);
    end_ms = mu_tool_now_ms() + wait_ms;
    while (mu_tool_now_ms() < end_ms) {
        struct mu_client_answer answer = {.takes_refusal = true};
        bool is_up = false;

        if (mu_connection_open(NULL, PAUSE_US / 1000, &ipc, NULL) == 0) {
            is_up = mu_client_ask_on(tool, ipc,
                                     json_pack("{s:s}", "request", "status"),
                                     PAUSE_US / 100, &answer) == MU_TOOL_OK;
            json_decref(answer.result);
            mu_connection_close(ipc);
        }
        if (is_up) {
            return MU_TOOL_OK;
        }
        (void)usleep(PAUSE_US);
    }
    return mu_tool_fail(tool,
                        "timed out after %lld s waiting for the cluster to "
                        "start; run \"systemctl status %s\"",
                        (long long)(wait_ms / 1000),
                        mu_local_daemon_is_remote() ? mu_local_daemon_name() : "musterd corosync");
}

int
mu_muster_service_wait(struct mu_tool *tool, int argc, char **argv)
{
    return mu_muster_setup_run_and_log(tool, startup_wait, argc, argv);
}
