/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster drill": tests whether the standby nodes could take over, and publishes the results. */

#include <stdlib.h>

#include "api/fence_answers.h"
#include "base/text.h"
#include "drill/json.h"
#include "drill/results.h"
#include "model/override.h"
#include "show/show.h"
#include "sys/clock.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/local_daemon.h"
#include "tools/muster/commands.h"
#include "tools/muster/drill/drill_collect.h"
#include "tools/muster/drill/drill_text.h"
#include "tools/muster/drill/live_drill.h"

enum { TIMEOUT_MS = 3600000, BATCH_ROWS_COUNT = 200 };

struct drill {
    struct mu_tool *tool;
    const struct mu_snapshot *snapshot;
    struct mu_drill_collector collector;
    struct mu_overrides overrides;
    bool *resources; /* Those that the arguments select; null: all. */
    bool *nodes;     /* Those that the arguments select; null: all. */
    bool *is_active; /* By node: it runs a resource that is tested. */
    json_t *report;
    json_t *rows; /* Results that are not published yet. */
};

/* A remote node has the name of its connection, so nodes come first. */
static int
argument_select(struct drill *drill, const char *name)
{
    const struct mu_config *config = drill->snapshot->config;
    const struct mu_status *status = drill->snapshot->status;
    struct mu_arena *arena = &drill->tool->arena;
    uint32_t outer = mu_config_find_resource(config, name);
    bool is_covered = false;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (mu_text_casecmp(status->nodes[i].name, name) == 0) {
            drill->nodes =
                drill->nodes ? drill->nodes : mu_arena_new(arena, bool, status->nodes_count);
            drill->nodes[i] = true;
            return MU_TOOL_OK;
        }
    }
    if (outer == MU_CONFIG_NONE) {
        return mu_error_not_found(drill->tool, "resource or node", name, NULL, "status");
    }
    if (!drill->resources) {
        drill->resources = mu_arena_new(arena, bool, config->resources_count);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_drill_is_covered(config, i) &&
            (mu_drill_is_within(config, i, outer) || mu_drill_is_within(config, outer, i))) {
            drill->resources[i] = true;
            is_covered = true;
        }
    }
    return is_covered ? MU_TOOL_OK
                      : mu_tool_fail(drill->tool,
                                     "cannot drill resource \"%s\": it is not a service; to test "
                                     "a fence device, run \"muster fence check\"",
                                     name);
}

/* Without rows, this only checks the user's permission. */
static int
rows_publish(struct drill *drill)
{
    json_t *document = json_pack("{s:i, s:O*}", "format", 1, "rows",
                                 json_object_size(drill->rows) > 0 ? drill->rows : NULL);
    char *text = json_dumps(document, JSON_COMPACT);
    json_t *machines = NULL;
    int code = mu_machines_ask(
        drill->tool, drill->collector.connection,
        &(struct mu_node_query){.type = MU_NODE_QUERY_DRILL_RESULTS, .text = text}, &machines);

    (void)json_object_clear(drill->rows);
    json_decref(machines);
    json_decref(document);
    free(text);
    return code;
}

static json_t *
untested_build(const char *resource, const char *node, const char *result, const char *cause)
{
    return json_pack("{s:s, s:s, s:n, s:s, s:s?, s:[]}", "resource", resource, "node", node,
                     "compared_with", "result", result, "text", cause, "checks");
}

/* Reports the bans of users that leave a resource without a standby. They are not published,
 * because the status shows a ban for exactly as long as it lasts. */
static void
bans_report(const struct drill *drill, uint32_t resource, json_t *tests)
{
    const struct mu_snapshot *snapshot = drill->snapshot;
    const struct mu_config *config = snapshot->config;

    for (uint32_t i = 0; i < drill->overrides.count; i++) {
        const struct mu_override *ban = &drill->overrides.items[i];
        const uint32_t node =
            ban->node ? mu_status_find_node(snapshot->status, ban->node) : MU_CONFIG_NONE;

        if (ban->kind == MU_OVERRIDE_BAN && node != MU_CONFIG_NONE &&
            (!drill->nodes || drill->nodes[node]) &&
            mu_drill_is_within(config, resource, ban->resource)) {
            const char *text = mu_text_make(
                &drill->tool->arena,
                "a ban excludes this node; if it is left over, run \"muster resource clear %s\"",
                config->resources[ban->resource].id);

            (void)json_array_append_new(
                tests, untested_build(config->resources[resource].id, ban->node, "warning", text));
        }
    }
}

static int
resource_test(struct drill *drill, uint32_t resource)
{
    const struct mu_snapshot *snapshot = drill->snapshot;
    const struct mu_config_resource *one = &snapshot->config->resources[resource];
    struct mu_arena *arena = &drill->tool->arena;
    bool *is_tested = mu_arena_new(arena, bool, snapshot->status->nodes_count + 1);
    uint32_t active = mu_drill_find_reference(drill->collector.scope, resource);
    json_t *tests = json_object_get(drill->report, "tests");
    size_t first = json_array_size(tests);
    int code;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const char *node = snapshot->status->nodes[i].name;

        if (!mu_drill_is_candidate(drill->collector.scope, resource, i)) {
            json_t *none = untested_build(one->id, node, "none", NULL);

            mu_drill_results_add(drill->rows, none, snapshot, arena);
            json_decref(none);
        } else if (drill->nodes && !drill->nodes[i]) {
            continue;
        } else if (one->bundle || drill->tool->is_dry_run) {
            (void)json_array_append_new(
                tests, untested_build(one->id, node, "not tested",
                                      one->bundle ? "bundles are not supported" : "dry run"));
        } else {
            is_tested[i] = true;
        }
    }
    code = mu_drill_collect(&drill->collector, resource, is_tested, tests);
    for (size_t i = first; i < json_array_size(tests); i++) {
        mu_drill_results_add(drill->rows, json_array_get(tests, i), snapshot, arena);
    }
    if (first == json_array_size(tests) && !drill->nodes) {
        (void)json_array_append_new(json_object_get(drill->report, "without_standby"),
                                    json_string(one->id));
    }
    if (first == json_array_size(tests) && !drill->tool->is_dry_run) {
        bans_report(drill, resource, tests);
    }
    if (active != MU_CONFIG_NONE) {
        drill->is_active[active] = true;
    }
    return code;
}

/* 'judged' is the node's entry of "muster fence check". */
static json_t *
fencing_build(struct mu_arena *arena, const char *node, const json_t *judged)
{
    const json_t *devices = json_object_get(judged, "devices");
    bool can_be_fenced = mu_field_is_true(judged, "can_be_fenced");
    const char *text = can_be_fenced ? NULL : "no fence device was found for this node";
    const char *result = "failed";

    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);

        if (!mu_field_is_true(device, "good")) {
            text = mu_text_make(arena, "%s: %s; for details, run \"muster fence check\"",
                                mu_drill_text(device, "device"), mu_drill_text(device, "text"));
        }
    }
    if (can_be_fenced) {
        result = text ? "warning" : "passed";
    }
    return json_pack("{s:s, s:s, s:s?}", "node", node, "result", result, "text", text);
}

/* A takeover waits for the fencing of the active node. A guest is fenced by its container. */
static int
fencing_test(struct drill *drill)
{
    const struct mu_snapshot *snapshot = drill->snapshot;
    const char *obstacle = drill->tool->is_dry_run ? "dry run" : NULL;
    json_t *fencing = json_object_get(drill->report, "fencing");
    json_t *machines = NULL;
    json_t *nodes;
    int code = MU_TOOL_OK;

    if (!snapshot->config->options.fencing_enabled) {
        obstacle = "fencing is disabled";
    } else if (!obstacle) {
        code = mu_machines_ask(drill->tool, drill->collector.connection,
                               &(struct mu_node_query){.type = MU_NODE_QUERY_FENCING}, &machines);
    }
    nodes = mu_fence_answers_judge(machines);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const char *name = snapshot->status->nodes[i].name;
        const json_t *judged = mu_field_find(nodes, "node", name);

        if (!drill->is_active[i] && (drill->nodes ? !drill->nodes[i] : drill->resources != NULL)) {
            continue;
        }
        if (obstacle) {
            (void)json_array_append_new(fencing,
                                        json_pack("{s:s, s:s, s:s}", "node", name, "result",
                                                  "not tested", "text", obstacle));
        } else if (judged) {
            (void)json_array_append_new(fencing, fencing_build(&drill->tool->arena, name, judged));
        }
    }
    json_decref(nodes);
    json_decref(machines);
    return code;
}

static int
tests_run(struct drill *drill)
{
    const struct mu_config *config = drill->snapshot->config;
    bool is_real = !drill->tool->is_dry_run;
    int code = MU_TOOL_OK;

    for (uint32_t i = 0; !code && i < config->resources_count; i++) {
        if (drill->resources ? !drill->resources[i] : !mu_drill_is_covered(config, i)) {
            continue;
        }
        code = resource_test(drill, i);
        if (!code && is_real && json_object_size(drill->rows) >= BATCH_ROWS_COUNT) {
            code = rows_publish(drill);
        }
    }
    if (!code && is_real) {
        code = rows_publish(drill);
    }
    return code ? code : fencing_test(drill);
}

static void
results_count(const json_t *results, json_t *counts)
{
    for (size_t i = 0; i < json_array_size(results); i++) {
        const char *result = mu_drill_text(json_array_get(results, i), "result");

        mu_field_set(counts, result, json_integer(mu_field_number(counts, result) + 1));
    }
}

static int
report_print(const struct drill *drill)
{
    json_t *counts = json_pack("{s:i, s:i, s:i, s:i, s:i}", "failed", 0, "warning", 0, "not tested",
                               0, "partly tested", 0, "passed", 0);
    bool has_findings;

    results_count(json_object_get(drill->report, "tests"), counts);
    results_count(json_object_get(drill->report, "fencing"), counts);
    has_findings = mu_field_number(counts, "failed") + mu_field_number(counts, "warning") > 0;
    mu_field_set(drill->report, "counts", counts);
    if (!mu_tool_answer(drill->tool, json_incref(drill->report))) {
        mu_drill_text_print(drill->tool, drill->report);
    }
    return has_findings || drill->collector.is_incomplete ? MU_TOOL_WARNED : MU_TOOL_OK;
}

static int
drill_prepare(struct drill *drill)
{
    struct mu_tool *tool = drill->tool;
    const struct mu_status *status = drill->snapshot->status;
    struct mu_state *state;
    uint32_t coordinator;
    int code = mu_snapshot_get_state(tool, &state, &coordinator);

    if (code) {
        return code;
    }
    drill->overrides = mu_override_list(&tool->arena, drill->snapshot->config);
    drill->is_active = mu_arena_new(&tool->arena, bool, status->nodes_count + 1);
    drill->collector = (struct mu_drill_collector){
        .tool = tool,
        .connection = drill->collector.connection,
        .scope = mu_drill_scope_make(&tool->arena, drill->snapshot),
        .deadline =
            mu_instant_after(mu_clock_now(), tool->timeout_ms >= 0 ? tool->timeout_ms : TIMEOUT_MS),
        .absences = mu_arena_new(&tool->arena, const char *, status->nodes_count + 1)};
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_state_node *node = mu_state_find_node_by_name(state, status->nodes[i].name);

        if (!node || node->state != MU_NODE_STATE_ACTIVE) {
            drill->collector.absences[i] = "the node is offline";
        }
    }
    return MU_TOOL_OK;
}

int
mu_muster_drill_run(struct mu_tool *tool, int argc, char **argv)
{
    struct drill drill = {.tool = tool};
    int code;

    if (mu_local_daemon_is_remote()) {
        return mu_tool_fail(tool, MU_LOCAL_DAEMON_MEMBERS_ONLY);
    }
    if (mu_live_drill_is_requested(tool)) {
        return mu_live_drill_run(tool, argc, argv);
    }
    if (tool->is_full && tool->is_quiet) {
        return mu_tool_usage(tool, "options \"--full\" and \"--quiet\" cannot be used together");
    }
    if (tool->file || tool->draft) {
        return mu_error_needs_cluster(tool);
    }
    code = mu_client_open(tool, &drill.collector.connection);
    if (code) {
        return code;
    }
    drill.rows = json_object();
    code = rows_publish(&drill);
    code = code ? code : mu_snapshot_get(tool, &drill.snapshot);
    for (int i = 0; !code && i < argc; i++) {
        code = argument_select(&drill, argv[i]);
    }
    code = code ? code : drill_prepare(&drill);
    drill.report = json_pack("{s:s, s:o, s:[], s:[], s:[]}", "format", "drill-1", "at",
                             mu_show_time(mu_tool_now_ms()), "tests", "without_standby", "fencing");
    code = code ? code : tests_run(&drill);
    code = code ? code : report_print(&drill);
    mu_connection_close(drill.collector.connection);
    json_decref(drill.rows);
    json_decref(drill.report);
    return code;
}
