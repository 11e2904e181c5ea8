/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence: checks whether each node could be fenced now, and lists past fencing.
 *
 * Without a check, a broken device is found only when it is needed. The nodes query the devices,
 * and lib/api/fence_answers evaluates the replies. */

#include <jansson.h>
#include <string.h>

#include "api/fence_answers.h"
#include "base/name_ranges.h"
#include "base/seconds.h"
#include "base/time.h"
#include "guard/test_record.h"
#include "show/fence_event.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/self_fencing_text.h"
#include "tools/common/status/status_cause.h"
#include "tools/muster/commands.h"
#include "whatif/leases.h"

enum { NODES_LISTED_MAX = 32, NAMES_LENGTH_MAX = 240 };

static void
print_list(const json_t *list, const char *title)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        mu_output_format("    %s%s\n", title, json_string_value(json_array_get(list, i)));
    }
}

static void
print_lease(struct mu_arena *arena, const json_t *way, const json_t *lease)
{
    const char *fault = mu_field_text(way, "text");
    const char *problem = mu_field_text(lease, "problem");
    const char *test = mu_field_text(lease, "last_test");
    const struct mu_leases_advice advice =
        mu_leases_advise_on_watchdog(mu_guard_parse_timing(mu_field_text(lease, "timing")),
                                     mu_field_number(lease, "wait_ms"), arena);
    bool is_old =
        !mu_field_is_true(lease, "online") && !mu_field_text_equals(lease, "state", "unknown");

    mu_output_format("  %s (lease%s): ", mu_field_text(way, "device"),
                     is_old ? ", before the node went offline" : "");
    if (fault) {
        mu_output_line(fault);
    } else {
        mu_output_format("armed%s%s\n"
                         "    if lost, the node counts as fenced after %s; it survives a network "
                         "outage of %s\n",
                         problem ? ", but cannot start resources: " : "", problem ? problem : "",
                         mu_seconds_format(arena, mu_field_number(lease, "wait_ms")),
                         mu_seconds_format(arena, mu_field_number(lease, "outage_ms")));
    }
    if (mu_field_text(lease, "watchdog")) {
        mu_output_format("    watchdog %s, last test: %s\n", mu_field_text(lease, "watchdog"),
                         test ? mu_test_record_decode(test).text : "none");
    }
    if (advice.text) {
        mu_output_format("    %s\n    %s\n", advice.text, advice.remedy);
    }
    if (mu_field_text(lease, "witness")) {
        mu_output_format("    witness %s\n", mu_field_text(lease, "witness"));
    }
    print_list(json_object_get(lease, "disks"), "disk ");
    print_list(json_object_get(lease, "missing"), "no lease from ");
    print_list(json_object_get(lease, "silent_links"), "no lease on a link to ");
}

static void
print_node(struct mu_arena *arena, const json_t *node)
{
    const json_t *ways = json_object_get(node, "devices");

    mu_output_format("%s: %s\n", mu_field_text(node, "node"),
                     mu_field_is_true(node, "can_be_fenced") ? "can be fenced"
                                                             : "CANNOT be fenced now");
    mu_field_foreach_in(way, ways)
    {
        if (json_object_get(way, "lease")) {
            print_lease(arena, way, json_object_get(way, "lease"));
            continue;
        }
        mu_output_format("  %s (checked from %s): %s\n", mu_field_text(way, "device"),
                         mu_field_text(way, "by"), mu_field_text_or(way, "text", "ok"));
    }
    if (json_array_size(ways) == 0) {
        mu_output_line("  no fence device was found for this node");
    }
    if (mu_field_text(node, "hint")) {
        mu_output_format("  %s\n", mu_field_text(node, "hint"));
    }
}

/* Asks all devices; '*ret_nodes' is what mu_fence_answers_evaluate() returns. */
static int
devices_query(struct mu_tool *tool, json_t **ret_nodes)
{
    json_t *machines = NULL;
    int code;

    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (mu_tool_timeout_ms(tool, MU_MACHINES_DEVICES_MS) < MU_MACHINES_DEVICES_MS) {
        mu_tool_warn(tool,
                     "option \"--timeout\" cannot shorten the wait of %d s for the fence "
                     "devices; set pcmk_status_timeout on a device instead",
                     MU_MACHINES_DEVICES_MS / 1000);
    }
    code =
        mu_machines_query(tool, &(struct mu_node_query){.type = MU_NODE_QUERY_FENCING}, &machines);
    if (!code) {
        *ret_nodes = mu_fence_answers_evaluate(machines);
        json_decref(machines);
    }
    return code;
}

/* Leaves only the nodes that were asked for. */
static int
nodes_filter_by_arguments(struct mu_tool *tool, int argc, char **argv, json_t **nodes)
{
    json_t *picked = json_array();
    int code = MU_TOOL_OK;

    for (int i = 0; i < argc && !code; i++) {
        const json_t *node = mu_field_find(*nodes, "node", argv[i]);

        code = node ? MU_TOOL_OK : mu_error_no_node(tool, argv[i]);
        (void)json_array_append_new(picked, json_deep_copy(node));
    }
    json_decref(*nodes);
    *nodes = picked;
    return code;
}

static bool
are_devices_healthy(const json_t *node)
{
    mu_field_foreach(way, node, "devices")
    {
        const json_t *lease = json_object_get(way, "lease");

        if (!mu_field_is_true(way, "good") || mu_field_text(lease, "problem") ||
            json_array_size(json_object_get(lease, "missing")) > 0 ||
            json_array_size(json_object_get(lease, "silent_links")) > 0) {
            return false;
        }
    }
    return mu_field_is_true(node, "can_be_fenced");
}

/* Of many nodes, only those with a problem are described. */
static void
print_nodes(struct mu_tool *tool, const json_t *nodes, bool is_brief)
{
    const char **good = mu_arena_new(&tool->arena, const char *, json_array_size(nodes) + 1);
    size_t count = 0;

    mu_field_foreach_in(node, nodes)
    {
        if (is_brief && are_devices_healthy(node) && mu_field_text(node, "node")) {
            good[count++] = mu_field_text(node, "node");
        } else {
            print_node(&tool->arena, node);
        }
    }
    if (count > 0) {
        mu_output_format("%s: can be fenced\n",
                         mu_name_ranges_format(&tool->arena, good, count, NAMES_LENGTH_MAX));
    }
}

/* A device that answers might still be unable to power a node off. */
static void
failed_fencings_apply(struct mu_arena *arena, const json_t *status, json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        const char *name = mu_field_text_or(node, "node", "");
        const char *error = mu_field_text(mu_status_cause_find_fencing(status, name), "reason");

        if (error && mu_field_is_true(node, "can_be_fenced")) {
            const char *hint = mu_text_make(
                arena, "the device answers, but the actual fencing is failing: %s", error);

            (void)json_object_set_new(node, "can_be_fenced", json_false());
            (void)json_object_set_new(node, "hint", json_string(hint));
        }
    }
}

/* Working devices must not suggest that a partition without quorum will use them. */
static void
quorum_warn(const struct mu_tool *tool, const json_t *status)
{
    if (json_is_false(json_object_get(json_object_get(status, "cluster"), "quorate"))) {
        mu_tool_warn(tool, "only the fence devices were checked: this partition has no quorum, so "
                           "it might not fence lost nodes until quorum returns; see \"muster "
                           "status\"");
    }
}

static int
devices_check(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *nodes = NULL;
    json_auto_t *status = NULL;
    int code = devices_query(tool, &nodes);

    if (!code && argc > 0) {
        code = nodes_filter_by_arguments(tool, argc, argv, &nodes);
    }
    if (code) {
        return code;
    }
    status = mu_client_try_status();
    failed_fencings_apply(&tool->arena, status, nodes);
    mu_field_foreach_in(node, nodes)
    {
        code = are_devices_healthy(node) ? code : MU_TOOL_WARNED;
    }
    if (!mu_tool_answer(tool, json_pack("{s:O}", "nodes", nodes))) {
        print_nodes(tool, nodes, argc == 0 && json_array_size(nodes) > NODES_LISTED_MAX);
    }
    quorum_warn(tool, status);
    return code;
}

int
mu_muster_fence_check(struct mu_tool *tool, int argc, char **argv)
{
    if (!mu_arguments_has(tool, "--watchdog")) {
        return devices_check(tool, argc, argv);
    }
    if (argc != 1) {
        return argc == 0 ? mu_error_missing_argument(tool, "NODE")
                         : mu_error_unexpected_argument(tool, argv[1]);
    }
    return mu_muster_fence_watchdog_test(tool, argc, argv);
}

static void
print_field_if_set(const json_t *row, const char *field, const char *before, const char *after)
{
    const char *text = mu_field_text(row, field);

    if (text) {
        mu_output_format("%s%s%s", before, text, after);
    }
}

static void
print_time(const json_t *row, const char *field, const char *before, const char *after)
{
    const char *text = mu_field_text(row, field);
    char time[MU_TIME_SIZE];

    if (text) {
        mu_output_format("%s%s%s", before, mu_timespec_localize(text, time), after);
    }
}

static void
print_history_entry(const json_t *row)
{
    print_time(row, "asked", "", "  ");
    mu_output_format("%s of %s: %s", mu_field_text(row, "action"),
                     mu_field_text_or(row, "target", "a removed node"),
                     mu_field_text(row, "state"));
    if (mu_field_is_true(row, "by_lease")) {
        mu_output_format(", by self-fencing%s", mu_self_fencing_text_power_note(row));
    } else {
        print_field_if_set(
            row, "device",
            mu_fence_event_is_confirmation(mu_field_text(row, "device")) ? ", " : ", device ", "");
    }
    print_field_if_set(row, "by", ", executed by ", "");
    if (mu_field_number(row, "attempt") > 1) {
        mu_output_format(", attempt %lld", (long long)mu_field_number(row, "attempt"));
    }
    print_time(row, "ended", ", finished ", "");
    mu_output_line("");
    print_field_if_set(row, "cause", "  cause: ", "\n");
    print_field_if_set(row, "waiting_for", "  waiting for: ", "\n");
    if (!mu_text_equal_or_null(mu_field_text(row, "reason"), mu_field_text(row, "cause"))) {
        print_field_if_set(row, "reason", "  last error: ", "\n");
    }
}

int
mu_muster_fence_history(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *status = NULL;
    json_auto_t *rows = NULL;
    json_t *row;
    size_t i;
    int code = tool->file ? mu_error_needs_cluster(tool) : mu_live_status(tool, &status);

    if (!code && argc > 0 && !mu_live_node(status, argv[0])) {
        code = mu_error_no_node(tool, argv[0]);
    }
    if (code) {
        return code;
    }
    rows = json_array();
    json_array_foreach(json_object_get(status, "fencing"), i, row)
    {
        if (argc == 0 || mu_field_text_equals(row, "target", argv[0])) {
            (void)json_array_append(rows, row);
        }
    }
    if (!mu_tool_answer(tool, json_pack("{s:O}", "fencing", rows))) {
        json_array_foreach(rows, i, row)
        {
            print_history_entry(row);
        }
        if (json_array_size(rows) == 0) {
            mu_output_line("No recent fencing operations; for earlier ones, run "
                           "\"muster history\".");
        }
    }
    return MU_TOOL_OK;
}
