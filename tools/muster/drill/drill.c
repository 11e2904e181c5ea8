/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster drill": tests whether the standby nodes could take over, and publishes the results. */

#include "tools/muster/drill/drill.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "api/fence_answers.h"
#include "base/size.h"
#include "base/text.h"
#include "drill/collect.h"
#include "drill/json.h"
#include "model/stateless.h"
#include "sched/replication.h"
#include "show/show.h"
#include "sys/clock.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/replica_wait.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/local_daemon.h"
#include "tools/muster/commands.h"
#include "tools/muster/drill/drill_text.h"
#include "tools/muster/drill/live_drill.h"

struct drill {
    struct mu_tool *tool;
    const struct mu_snapshot *snapshot;
    struct mu_drill_collector collector;
    struct mu_connection *connection;
    struct mu_instant deadline;
    struct mu_tool scratch; /* Its arena has the newest snapshot. */
};

/* A remote node has the name of its connection, so nodes come first. */
static int
resource_or_node_select(struct drill *drill, const char *name)
{
    struct mu_drill_collector *run = &drill->collector;
    const struct mu_config *config = drill->snapshot->config;
    const struct mu_status *status = drill->snapshot->status;
    struct mu_arena *arena = &drill->tool->arena;
    uint32_t outer = mu_config_find_resource(config, name);
    bool is_covered = false;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (mu_text_casecmp(status->nodes[i].name, name) == 0) {
            run->nodes = run->nodes ? run->nodes : mu_arena_new(arena, bool, status->nodes_count);
            run->nodes[i] = true;
            return MU_TOOL_OK;
        }
    }
    if (outer == MU_CONFIG_NONE) {
        return mu_error_not_found(drill->tool, "resource or node", name, NULL, "status");
    }
    if (!run->resources) {
        run->resources = mu_arena_new(arena, bool, config->resources_count);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_drill_covers_resource(config, i) && (mu_config_is_descendant(config, i, outer) ||
                                                    mu_config_is_descendant(config, outer, i))) {
            run->resources[i] = true;
            is_covered = true;
        }
    }
    return is_covered ? MU_TOOL_OK
                      : mu_tool_fail(drill->tool,
                                     "cannot drill resource \"%s\": it is not a service; to test "
                                     "a fence device, run \"muster fence check\"",
                                     name);
}

static int
on_node_query(void *user, const char *node, const json_t *document, json_t **ret_reply)
{
    const struct drill *drill = user;
    char *text = json_dumps(document, JSON_COMPACT);
    struct mu_node_query query = {.type = node ? MU_NODE_QUERY_DRILL : MU_NODE_QUERY_DRILL_RESULTS,
                                  .text = text};
    json_t *machines = NULL;
    int code;

    (void)mu_text_format(query.node, sizeof(query.node), "%s", node ? node : "");
    code = mu_machines_ask(drill->tool, drill->connection, &query, &machines);
    *ret_reply = json_incref(json_object_get(mu_field_find(machines, "node", query.node), "facts"));
    json_decref(machines);
    free(text);
    return code;
}

static int
on_state_fetch(void *user, const struct mu_snapshot **ret_snapshot)
{
    struct drill *drill = user;

    mu_arena_reset(&drill->scratch.arena);
    return mu_snapshot_get(&drill->scratch, ret_snapshot);
}

static bool
on_pause(void *user, int ms)
{
    const struct drill *drill = user;

    (void)poll(NULL, 0, ms);
    return !mu_instant_is_due(drill->deadline, mu_clock_now());
}

/* 'check_result' is the node's entry of "muster fence check". */
static json_t *
fencing_result_build(struct mu_arena *arena, const char *node, const json_t *check_result)
{
    const json_t *devices = json_object_get(check_result, "devices");
    bool can_be_fenced = mu_field_is_true(check_result, "can_be_fenced");
    const char *text = can_be_fenced ? NULL : "no fence device was found for this node";
    const char *result = "failed";

    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);

        if (!mu_field_is_true(device, "good")) {
            text = mu_text_make(arena, "%s: %s; for details, run \"muster fence check\"",
                                mu_drill_get_text(device, "device"),
                                mu_drill_get_text(device, "text"));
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
    const struct mu_drill_collector *run = &drill->collector;
    const struct mu_snapshot *snapshot = drill->snapshot;
    const char *obstacle = drill->tool->is_dry_run ? "dry run" : NULL;
    json_t *fencing = json_object_get(drill->collector.report, "fencing");
    json_t *machines = NULL;
    json_t *nodes;
    int code = MU_TOOL_OK;

    if (mu_stateless_applies_to_all(snapshot->config, snapshot->now_ms)) {
        return MU_TOOL_OK;
    }
    if (!snapshot->config->options.fencing_enabled) {
        obstacle = "fencing is disabled";
    } else if (!obstacle) {
        code = mu_machines_ask(drill->tool, drill->connection,
                               &(struct mu_node_query){.type = MU_NODE_QUERY_FENCING}, &machines);
    }
    nodes = mu_fence_answers_evaluate(machines);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const char *name = snapshot->status->nodes[i].name;
        const json_t *check_result = mu_field_find(nodes, "node", name);

        if (!run->is_active[i] && (run->nodes ? !run->nodes[i] : run->resources != NULL)) {
            continue;
        }
        if (obstacle) {
            (void)json_array_append_new(fencing,
                                        json_pack("{s:s, s:s, s:s}", "node", name, "result",
                                                  "not tested", "text", obstacle));
        } else if (check_result) {
            (void)json_array_append_new(
                fencing, fencing_result_build(&drill->tool->arena, name, check_result));
        }
    }
    json_decref(nodes);
    json_decref(machines);
    return code;
}

static void
results_count(const json_t *results, json_t *counts)
{
    for (size_t i = 0; i < json_array_size(results); i++) {
        const char *result = mu_drill_get_text(json_array_get(results, i), "result");

        mu_field_set(counts, result, json_integer(mu_field_number(counts, result) + 1));
    }
}

static int
report_print(const struct drill *drill)
{
    json_t *counts = json_pack("{s:i, s:i, s:i, s:i, s:i}", "failed", 0, "warning", 0, "not tested",
                               0, "partly tested", 0, "passed", 0);
    bool has_findings;

    results_count(json_object_get(drill->collector.report, "tests"), counts);
    results_count(json_object_get(drill->collector.report, "fencing"), counts);
    has_findings = mu_field_number(counts, "failed") + mu_field_number(counts, "warning") > 0;
    mu_field_set(drill->collector.report, "counts", counts);
    if (!mu_tool_answer(drill->tool, json_incref(drill->collector.report))) {
        mu_drill_text_print(drill->tool, drill->collector.report);
    }
    return has_findings || drill->collector.is_incomplete ? MU_TOOL_WARNED : MU_TOOL_OK;
}

static int
tests_run(struct drill *drill)
{
    struct mu_tool *tool = drill->tool;
    struct mu_state *state;
    uint32_t coordinator;
    int code = mu_snapshot_get_state(tool, &state, &coordinator);

    if (code) {
        return code;
    }
    drill->collector.scope = mu_drill_scope_make(&tool->arena, drill->snapshot);
    drill->collector.is_dry_run = tool->is_dry_run;
    drill->collector.id =
        mu_text_make(&tool->arena, "%d-%lld", (int)getpid(), (long long)mu_clock_monotonic_us());
    drill->deadline = mu_instant_after(mu_clock_now(), tool->timeout_ms >= 0 ? tool->timeout_ms
                                                                             : MU_DRILL_TIMEOUT_MS);
    drill->scratch = *tool;
    mu_arena_init(&drill->scratch.arena, MU_SIZE_GIB(4));
    code = mu_drill_collect_results(&drill->collector, state);
    mu_arena_done(&drill->scratch.arena);
    return code;
}

int
mu_muster_drill_compare(struct mu_tool *tool, const char *name)
{
    json_auto_t *report = json_pack("{s:[], s:[]}", "tests", "without_standby");
    struct drill drill = {.tool = tool,
                          .collector = {.io = {on_node_query, on_state_fetch, on_pause, &drill},
                                        .is_comparison = true,
                                        .report = report}};
    int code = mu_client_open(tool, &drill.connection);

    code = code ? code : mu_snapshot_get(tool, &drill.snapshot);
    code = code ? code : resource_or_node_select(&drill, name);
    code = code ? code : tests_run(&drill);
    mu_connection_close(drill.connection);
    return code;
}

/* Gives a restarted standby the time to catch up. A long copy is reported instead. */
static int
snapshot_await(struct drill *drill)
{
    enum { REJOIN_MS = 30000 };
    struct mu_tool *tool = drill->tool;
    const int64_t half_ms = mu_tool_timeout_ms(tool, MU_DRILL_TIMEOUT_MS) / 2;
    int code = mu_snapshot_get(tool, &drill->snapshot);

    if (code || tool->is_dry_run ||
        mu_replication_list(&tool->arena, drill->snapshot, NULL).count == 0) {
        return code;
    }
    code = mu_replica_wait_run(tool, half_ms < REJOIN_MS ? half_ms : REJOIN_MS);
    return code ? code : mu_snapshot_get(tool, &drill->snapshot);
}

int
mu_muster_drill_run(struct mu_tool *tool, int argc, char **argv)
{
    struct drill drill = {.tool = tool,
                          .collector.io = {on_node_query, on_state_fetch, on_pause, &drill}};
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
    code = mu_client_open(tool, &drill.connection);
    if (code) {
        return code;
    }
    code = mu_drill_collect_publish(&drill.collector.io, NULL);
    code = code ? code : snapshot_await(&drill);
    for (int i = 0; !code && i < argc; i++) {
        code = resource_or_node_select(&drill, argv[i]);
    }
    drill.collector.report =
        json_pack("{s:s, s:o, s:[], s:[], s:[]}", "format", "drill-1", "at",
                  mu_show_time(mu_tool_now_ms()), "tests", "without_standby", "fencing");
    code = code ? code : tests_run(&drill);
    code = code ? code : fencing_test(&drill);
    code = code ? code : report_print(&drill);
    mu_connection_close(drill.connection);
    json_decref(drill.collector.report);
    return code;
}
