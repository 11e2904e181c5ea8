/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster schedule run": submits the job of a schedule now. No due time is affected. */

#include <string.h>
#include <unistd.h>

#include "api/schedule_request.h"
#include "base/text.h"
#include "model/series_name.h"
#include "sys/nss.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_preview.h"
#include "tools/muster/job/job_query.h"
#include "tools/muster/schedule/schedule.h"

struct run {
    struct mu_tool *tool;
    const struct mu_snapshot *snapshot;
    uint32_t resource;
    const char *id;
    const char *node; /* From --node, or null. */
    json_t *status;
    json_t *requests;
};

static bool
is_started_on(const struct run *run, const char *node)
{
    return mu_schedule_is_started(mu_schedule_find_instance(run->status, run->id, node));
}

static int
overlap_check(struct mu_tool *tool, const char *series)
{
    json_auto_t *answer = NULL;
    int code = mu_client_ask(tool, json_pack("{s:s, s:s}", "request", "jobs", "schedule", series),
                             &answer);
    long long job = mu_field_number(json_array_get(json_object_get(answer, "jobs"), 0), "id");

    if (code || job == 0 || tool->is_forced) {
        return code;
    }
    return mu_tool_fail(tool,
                        "cannot run schedule \"%s\": its job %lld has not finished; run \"muster "
                        "job wait %lld\" first, or use --force to run both",
                        series, job, job);
}

static int
not_started_fail(const struct run *run)
{
    const json_t *instance = mu_schedule_find_instance(run->status, run->id, NULL);
    const char *node = json_string_value(json_array_get(json_object_get(instance, "nodes"), 0));
    const char *cleanup = mu_schedule_cleanup_command(run->status, run->id, NULL);
    struct mu_arena *arena = &run->tool->arena;
    const char *cause = "it is not started on any node";
    const char *remedy = mu_text_make(arena, "run \"muster why %s\"", run->id);

    if (node && mu_field_text_equals(instance, "state", "unknown")) {
        cause = mu_text_make(arena, "its state on node \"%s\" is unknown", node);
        remedy = "see \"muster status\" and wait until that node is back or fenced";
    } else if (mu_field_text_equals(instance, "target_role", "Stopped")) {
        remedy = mu_text_make(arena, "run \"muster resource start %s\"", run->id);
    } else if (cleanup) {
        cause = "it has failed";
        remedy = mu_text_make(arena, "fix the cause that \"muster status\" shows and run \"%s\"",
                              cleanup);
    }
    return mu_tool_fail(run->tool,
                        "cannot run schedule \"%s\": %s; %s, or choose a node with --node", run->id,
                        cause, remedy);
}

/* Adds the request for the instance on 'node', which is null if no node is involved. */
static int
request_add(struct run *run, const struct mu_status_node *node)
{
    struct mu_tool *tool = run->tool;
    const struct mu_schedule_place place = {.config = run->snapshot->config,
                                            .resource = run->resource,
                                            .node = node,
                                            .now_ms = mu_tool_now_ms()};
    bool is_cloned = node && mu_schedule_is_cloned(place.config, run->resource);
    struct mu_schedule_origin origin;
    struct mu_schedule schedule;
    struct mu_nss_user user;
    const char *invalid = mu_schedule_read_parameters(tool, &place, &schedule);
    json_t *request;

    if (invalid) {
        return mu_tool_fail(tool, "cannot run schedule \"%s\": %s", run->id, invalid);
    }
    if (!node && !schedule.is_anywhere) {
        return not_started_fail(run);
    }
    if (!mu_nss_find_user(schedule.user, &user)) {
        return mu_tool_fail(tool,
                            "cannot run schedule \"%s\": user \"%s\" not found on this node; "
                            "repeat the command on a node that has the user",
                            run->id, schedule.user);
    }
    origin =
        mu_schedule_request_origin(&tool->arena, &schedule, run->id, is_cloned ? node->name : "");
    origin.uid = user.uid;
    if (node && run->node) {
        origin.node = node->name;
        origin.resource = is_started_on(run, node->name) ? origin.resource : "";
    }
    request = mu_schedule_request_make(&schedule, &origin);
    (void)json_object_set_new(json_object_get(request, "job"), "manual", json_true());
    (void)json_array_append_new(run->requests, request);
    return overlap_check(tool, origin.series);
}

static int
requests_make(struct run *run)
{
    const struct mu_status *status = run->snapshot->status;
    int code = MU_TOOL_OK;

    /* Elsewhere it would run beside the wrong services. */
    if (run->node && !mu_schedule_is_cloned(run->snapshot->config, run->resource) &&
        is_started_on(run, NULL) && !is_started_on(run, run->node) && !run->tool->is_forced) {
        return mu_tool_fail(run->tool,
                            "cannot run schedule \"%s\" on node \"%s\": it is started on another "
                            "node; omit --node, or use --force",
                            run->id, run->node);
    }
    for (uint32_t i = 0; !code && i < status->nodes_count; i++) {
        const char *name = status->nodes[i].name;

        if (run->node ? strcmp(name, run->node) == 0 : is_started_on(run, name)) {
            code = request_add(run, &status->nodes[i]);
        }
    }
    if (code || json_array_size(run->requests) > 0) {
        return code;
    }
    return request_add(run, NULL);
}

static int
requests_submit(struct mu_tool *tool, const json_t *requests)
{
    uint64_t *ids = mu_arena_new(&tool->arena, uint64_t, json_array_size(requests));
    json_auto_t *list = json_array();
    int code = MU_TOOL_OK;
    size_t count = 0;

    while (!code && count < json_array_size(requests)) {
        json_t *answer = NULL;

        code = mu_client_ask(tool, json_incref(json_array_get(requests, count)), &answer);
        if (!code) {
            ids[count++] = (uint64_t)mu_field_number(answer, "job");
            (void)json_array_append(list, json_object_get(answer, "job"));
        }
        json_decref(answer);
    }
    if (count > 0 &&
        !mu_tool_answer(tool, json_pack("{s:I, s:O}", "id", (json_int_t)ids[0], "ids", list))) {
        for (size_t i = 0; i < count; i++) {
            mu_output_format("%llu\n", (unsigned long long)ids[i]);
        }
    }
    return code || !tool->is_waiting ? code : mu_job_query_wait(tool, ids, count);
}

/* Finds the schedule and the node that "NAME", "NAME@NODE" and --node specify. */
static int
run_init(struct run *run, const char *argument)
{
    struct mu_tool *tool = run->tool;
    const struct mu_series_name name = mu_series_name_split(argument);
    const char *node = mu_arguments_text(tool, "--node");
    int code = mu_snapshot_get(tool, &run->snapshot);

    if (!code && name.node && node) {
        code = mu_tool_usage(tool, "\"%s\" already names a node; omit --node", argument);
    }
    code =
        code ? code : mu_schedule_find(tool, run->snapshot->config, name.resource, &run->resource);
    code = code ? code : mu_client_get(tool, "status", &run->status);
    if (code) {
        return code;
    }
    node = name.node ? name.node : node;
    run->id = run->snapshot->config->resources[run->resource].id;
    if (node) {
        run->node = mu_field_text(
            mu_field_find_any_case(json_object_get(run->status, "nodes"), "name", node), "name");
    }
    return node && !run->node ? mu_error_no_node(tool, node) : MU_TOOL_OK;
}

int
mu_muster_schedule_run(struct mu_tool *tool, int argc, char **argv)
{
    struct run run = {.tool = tool};
    int code;

    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (geteuid() != 0) {
        return mu_tool_fail(tool, "permission denied: running a schedule requires root");
    }
    run.requests = json_array();
    code = run_init(&run, argv[0]);
    code = code ? code : requests_make(&run);
    if (!code) {
        code = tool->is_dry_run ? mu_job_preview_show(tool, run.requests)
                                : requests_submit(tool, run.requests);
    }
    json_decref(run.requests);
    json_decref(run.status);
    return code;
}
