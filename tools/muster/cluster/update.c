/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster cluster update: starts, previews and controls a rolling update. The cluster runs it. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/job_request.h"
#include "api/update_request.h"
#include "model/names.h"
#include "procedure/update_forecast.h"
#include "procedure/update_review.h"
#include "procedure/update_step.h"
#include "replica/state_dump.h"
#include "show/hazard.h"
#include "show/update.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/local_daemon.h"
#include "tools/muster/cluster/update_preview.h"
#include "tools/muster/cluster/update_progress.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_options.h"
#include "tools/muster/node/drain_role.h"

#define ACTION_OPTIONS "--status --pause --resume --skip --abort"
#define START_OPTIONS \
    "--reboot --reboot-command --batch --node --at --hold --allow-stop --no-failback --message --force"
#define TIMEOUT_OPTIONS "--drain-timeout --command-timeout --reboot-timeout --wait-timeout"

/* Returns the first option among 'names' that was given and is not 'except', or null. */
static const char *
option_find(const struct mu_tool *tool, const char *names, const char *except)
{
    for (size_t i = 0; i < tool->given.count; i++) {
        const char *name = tool->given.items[i].option->name;

        if (mu_names_is_among(name, names) && strcmp(name, except) != 0) {
            return name;
        }
    }
    return NULL;
}

static int
usage_check(struct mu_tool *tool, const char *action, int argc, char **argv)
{
    const char *other = action ? option_find(tool, ACTION_OPTIONS " " START_OPTIONS, action) : NULL;
    const char *reboot = option_find(tool, "--reboot-command --reboot-timeout", "");
    const char *reboot_command = mu_arguments_text(tool, "--reboot-command");

    if (action && !other && strcmp(action, "--resume") != 0) {
        other = option_find(tool, TIMEOUT_OPTIONS, "");
    }
    if (other) {
        return mu_tool_usage(tool, "cannot combine %s with %s", action, other);
    }
    if (mu_arguments_has(tool, "--detach") && (tool->is_following || tool->is_waiting)) {
        return mu_tool_usage(tool, "cannot combine --detach with --follow or --wait");
    }
    if (action) {
        return argc > 0 ? mu_error_unexpected_argument(tool, argv[0]) : MU_TOOL_OK;
    }
    /* Otherwise "muster cluster update status" would drain a node. */
    if (argc == 0 || argc > tool->rest_count) {
        return mu_tool_usage(tool, "expected \"--\" followed by the command, or one of --status, "
                                   "--pause, --resume, --skip and --abort");
    }
    if (reboot && !mu_arguments_has(tool, "--reboot")) {
        return mu_tool_usage(tool, "option \"%s\" requires --reboot", reboot);
    }
    return reboot_command && !*reboot_command
               ? mu_error_invalid_value(tool, "", "--reboot-command", "a shell command")
               : MU_TOOL_OK;
}

static json_t *
sanitized_json_string(struct mu_tool *tool, const char *text)
{
    return json_string(mu_text_clean(&tool->arena, text, MU_TEXT_LINE));
}

static void
number_option_pack(const struct mu_tool *tool, const char *option, json_t *update,
                   const char *field)
{
    if (mu_arguments_has(tool, option)) {
        (void)json_object_set_new(update, field,
                                  json_integer(mu_arguments_number(tool, option, 0)));
    }
}

static void
timeouts_pack(const struct mu_tool *tool, json_t *update)
{
    number_option_pack(tool, "--drain-timeout", update, "drain_timeout_ms");
    number_option_pack(tool, "--command-timeout", update, "command_timeout_ms");
    number_option_pack(tool, "--reboot-timeout", update, "reboot_timeout_ms");
    number_option_pack(tool, "--wait-timeout", update, "wait_timeout_ms");
}

static const char *
action_name(const struct mu_tool *tool)
{
    return mu_arguments_has(tool, "--pause")    ? "pause"
           : mu_arguments_has(tool, "--resume") ? "resume"
           : mu_arguments_has(tool, "--skip")   ? "skip"
           : mu_arguments_has(tool, "--abort")  ? "abort"
                                                : "start";
}

/* Fills the field "update" of the request. The daemon has the defaults and the limits. */
static int
options_pack(struct mu_tool *tool, int argc, char **argv, json_t *update)
{
    const char *reboot = mu_arguments_text(tool, "--reboot-command");
    json_t *command = json_array();
    const char *node;
    size_t cursor = 0;

    for (int i = 0; i < argc; i++) {
        (void)json_array_append_new(command, mu_job_request_encode_bytes(argv[i], &tool->arena));
    }
    (void)json_object_set_new(update, "command", command);
    (void)json_object_set_new(update, "allow_stop",
                              json_boolean(mu_arguments_has(tool, "--allow-stop")));
    (void)json_object_set_new(update, "failback",
                              json_boolean(!mu_arguments_has(tool, "--no-failback")));
    (void)json_object_set_new(update, "message",
                              sanitized_json_string(tool, tool->message ? tool->message : ""));
    if (mu_arguments_has(tool, "--reboot")) {
        (void)json_object_set_new(
            update, "reboot",
            json_pack(
                "[s, s, o]", "/bin/sh", "-c",
                mu_job_request_encode_bytes(reboot ? reboot : "systemctl reboot", &tool->arena)));
    }
    if (mu_arguments_has(tool, "--node")) {
        (void)json_object_set_new(update, "nodes", json_array());
    }
    while ((node = mu_arguments_next_value(tool, "--node", &cursor)) != NULL) {
        (void)json_array_append_new(json_object_get(update, "nodes"),
                                    sanitized_json_string(tool, node));
    }
    number_option_pack(tool, "--batch", update, "batch");
    number_option_pack(tool, "--hold", update, "hold_ms");
    timeouts_pack(tool, update);
    return mu_job_options_read_time(tool, "--at", update, "start_ms");
}

static bool
is_running_inside_job(void)
{
    return getenv("MUSTER_JOB") != NULL;
}

/* Refuses an update that would stop half way. If no user is there to try again, the update starts
 * and waits for the obstacle to pass. */
static int
forecast_check(struct mu_tool *tool, const struct mu_update_plan_input *pending)
{
    const struct mu_update_forecast *forecast = mu_update_forecast_make(&tool->arena, pending);
    const bool is_later = mu_arguments_has(tool, "--at");

    for (size_t i = 0; i < forecast->warnings.count; i++) {
        mu_tool_warn(tool, "%s", forecast->warnings.items[i]);
    }
    if (pending->nodes_count == 0 && !is_later) {
        return mu_tool_fail(tool, "cannot start the update: every node would be skipped");
    }
    if (forecast->obstacle && !is_later && !tool->is_forced && !is_running_inside_job()) {
        return mu_tool_fail(tool,
                            "cannot start the update: %s; to start it anyway and let it "
                            "wait, use --force",
                            forecast->obstacle);
    }
    if (forecast->obstacle) {
        mu_tool_warn(tool, "the update cannot finish as the cluster is now: %s",
                     forecast->obstacle);
    }
    return MU_TOOL_OK;
}

static void
disabled_at_boot_warn(struct mu_tool *tool, const struct mu_update *update)
{
    struct mu_connection *ipc;
    json_t *machines = NULL;

    if (mu_client_open(tool, &ipc)) {
        return;
    }
    machines = mu_machines_ask(tool, ipc, NULL, &machines) ? NULL : machines;
    mu_connection_close(ipc);
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        const char *name = update->nodes[i].name;
        const json_t *facts = json_object_get(mu_field_find(machines, "node", name), "facts");

        if (json_is_false(json_object_get(facts, "starts_at_boot"))) {
            mu_tool_warn(tool,
                         "node \"%s\" would not rejoin after its reboot, because Muster does "
                         "not start at boot; run \"muster cluster enable\" on that node",
                         name);
        }
    }
    json_decref(machines);
}

/* Names what no update can prevent; see RISKS in muster-update(8). */
static void
risks_warn(const struct mu_tool *tool)
{
    mu_tool_warn(
        tool,
        "if your command starts a clustered service, that service runs twice; disable its systemd unit first");
    mu_tool_warn(
        tool,
        "no service can fail over to a node while the command runs there; in an emergency, run \"muster cluster update --abort\"");
}

/* 'state' has the new update, before its first step. */
static int
new_update_preview(struct mu_tool *tool, const struct mu_state *state, uint32_t coordinator)
{
    struct mu_arena *arena = &tool->arena;
    const struct mu_update update = mu_update_step_select_nodes(arena, state);
    struct mu_procedure_input input = {
        .state = state,
        .snapshot = mu_state_make_snapshot(state, coordinator, mu_tool_now_ms(), arena)};
    struct mu_update_plan_input pending;
    json_t *status = NULL;
    int code = mu_live_status(tool, &status);

    if (code) {
        return code;
    }
    for (uint32_t i = 0; i < update.nodes_count; i++) {
        if (update.nodes[i].phase == MU_UPDATE_NODE_SKIPPED) {
            mu_tool_warn(tool, "node \"%s\" would be skipped: %s", update.nodes[i].name,
                         update.nodes[i].reason);
        } else if (tool->is_dry_run &&
                   mu_field_number(mu_live_node(status, update.nodes[i].name), "tasks") > 0) {
            mu_tool_warn(tool,
                         "job tasks would delay the drain of node \"%s\"; see \"muster job "
                         "list\"",
                         update.nodes[i].name);
        }
    }
    if (update.options.batch_size > 1 && state->remotes_count == 0) {
        mu_tool_warn(tool, "option \"--batch\" has no effect without remote nodes, because members "
                           "are updated one at a time; omit it");
    }
    if (update.options.reboot.size > 0) {
        disabled_at_boot_warn(tool, &update);
    }
    if (!tool->is_quiet && !tool->is_json &&
        json_array_size(json_object_get(status, "resources")) > 0) {
        risks_warn(tool);
    }
    if (mu_update_review_find_warning(state)) {
        mu_tool_warn(tool, "%s", mu_update_review_find_warning(state));
    }
    mu_drain_role_warn_old_members(tool, true);
    input.facts = mu_hazard_read_audit_facts(json_object_get(status, "cluster"), arena);
    pending = mu_update_step_list_pending(arena, &input, &update);
    code = (tool->is_dry_run ? mu_update_preview_print : forecast_check)(tool, &pending);
    json_decref(status);
    return code;
}

/* Applies the request to a copy of the cluster state. */
static int
request_preview(struct mu_tool *tool, const json_t *request)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_job_answer answer;
    struct mu_job_entry entry;
    struct mu_state *state;
    uint32_t coordinator;
    const int code = mu_snapshot_get_state(tool, &state, &coordinator);
    int error;

    if (code) {
        return code;
    }
    error = mu_update_request_read(request, state, &tool->arena, &entry, &err);
    if (error) {
        return error == -EINVAL ? mu_tool_usage(tool, "%s", err.text)
                                : mu_tool_fail(tool, "%s", err.text);
    }
    answer = mu_state_dump_change_job(state, &entry, &tool->arena);
    if (answer.error < 0) {
        return mu_tool_fail(tool, "%s", answer.text);
    }
    if (entry.action == MU_UPDATE_START) {
        return new_update_preview(tool, state, coordinator);
    }
    if (!mu_tool_answer(tool, mu_show_update(&state->jobs.update, &tool->arena))) {
        mu_output_format("the result would be: %s\n", answer.text);
    }
    return MU_TOOL_OK;
}

static int
request_send(struct mu_tool *tool, json_t *request)
{
    const bool is_pause = mu_field_text_equals(request, "action", "pause");
    const bool is_abort = mu_field_text_equals(request, "action", "abort");
    const bool is_asked_to_follow = tool->is_following || tool->is_waiting;
    json_t *result = NULL;
    int code;

    if (is_running_inside_job() && is_asked_to_follow) {
        return mu_tool_usage(tool, "a job cannot wait for an update, because the update waits for "
                                   "the jobs of each node; omit --follow and --wait");
    }
    code = mu_client_ask(tool, json_incref(request), &result);
    json_decref(result);
    if (code) {
        return code;
    }
    if (!is_asked_to_follow &&
        (is_running_inside_job() || is_pause || option_find(tool, "--detach --at", ""))) {
        return mu_update_progress_print(tool);
    }
    if (is_pause || is_abort) {
        return mu_update_progress_follow(tool, is_pause ? "paused" : "aborted");
    }
    mu_tool_say(tool, "the update continues if this command is interrupted; to follow it again, "
                      "run \"muster cluster update --status --follow\" on any member");
    return mu_update_progress_follow(tool, "done");
}

int
mu_muster_cluster_update(struct mu_tool *tool, int argc, char **argv)
{
    const char *action = option_find(tool, ACTION_OPTIONS, "");
    int code = usage_check(tool, action, argc, argv);
    const char *refusal = NULL;
    json_t *request;

    if (code || tool->file) {
        return code ? code : mu_tool_fail(tool, MU_MUSTER_LIVE_ONLY);
    }
    if (mu_arguments_has(tool, "--status")) {
        return tool->is_following || tool->is_waiting ? mu_update_progress_follow(tool, "done")
                                                      : mu_update_progress_print(tool);
    }
    if (mu_local_daemon_is_remote()) {
        return mu_tool_fail(tool, MU_LOCAL_DAEMON_MEMBERS_ONLY);
    }
    request = json_pack("{s:s, s:s, s:o*}", "request", "update-control", "action",
                        action_name(tool), "update", action ? NULL : json_object());
    if (!action) {
        code = options_pack(tool, argc, argv, json_object_get(request, "update"));
    } else if (option_find(tool, TIMEOUT_OPTIONS, "")) {
        (void)json_object_set_new(request, "update", json_object());
        timeouts_pack(tool, json_object_get(request, "update"));
    }
    if (!code && !mu_client_authorize(tool, json_incref(request), &refusal) && refusal) {
        code = mu_tool_fail(tool, "%s", refusal);
    }
    if (!code && (tool->is_dry_run || !action)) {
        code = request_preview(tool, request);
    }
    if (!code && !tool->is_dry_run) {
        code = request_send(tool, request);
    }
    json_decref(request);
    return code;
}
