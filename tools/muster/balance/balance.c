/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster balance": lists the moves that would relieve overloaded nodes. The decision is made
 * here, with the same function that the daemon uses. */

#include "tools/muster/balance/balance.h"

#include <errno.h>
#include <string.h>

#include "crm/edit.h"
#include "procedure/balance_auto.h"
#include "procedure/balance_trial.h"
#include "show/balance.h"
#include "show/hazard.h"
#include "show/loads.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/cli/tool_past.h"
#include "tools/common/client/admission.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/status/load_text.h"
#include "tools/muster/commands.h"

enum { INDENT = 2, OBSTACLES_SHOWN_MAX = 12, NODES_SHOWN_MAX = 32 };

int
mu_muster_balance_fetch_loads(struct mu_tool *tool, struct mu_loads *ret_loads)
{
    json_t *result = NULL;
    int code = mu_client_ask(tool, json_pack("{s:s}", "request", "load"), &result);

    *ret_loads = mu_show_loads_read(json_object_get(result, "nodes"), &tool->arena);
    json_decref(result);
    return code;
}

int
mu_muster_balance_fetch_history(struct mu_tool *tool, struct mu_balance_history *ret_history)
{
    json_t *result = NULL;
    int code = mu_client_ask(tool, json_pack("{s:s}", "request", "revisions"), &result);

    *ret_history = mu_show_balance_read_history(result, &tool->arena);
    json_decref(result);
    return code;
}

const char *
mu_muster_balance_explain_last_move(struct mu_tool *tool, const struct mu_balance_history *history,
                                    const char *id, const char *node)
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct mu_balance_record *one = &history->items[i];

        if (!mu_balance_has_member(&one->move, id)) {
            continue;
        }
        if (strcmp(one->move.to.node, node) != 0) {
            return NULL;
        }
        return mu_text_make(
            &tool->arena,
            "load balancing moved %s to %s %s ago (revision %s), because %s used "
            "%d%% of its %s",
            id, node,
            mu_balance_format_duration(&tool->arena, mu_tool_past_or_now_ms(tool) - one->wall_ms),
            one->revision, one->move.from.node, one->move.from.before,
            mu_balance_metric_name(one->move.metric));
    }
    return NULL;
}

static int
input_get(struct mu_tool *tool, struct mu_balance_input *input)
{
    json_t *status = NULL;
    int code = mu_snapshot_get(tool, &input->snapshot);

    if (!code && tool->is_partial) {
        return mu_tool_fail(tool, "permission denied: your roles hide part of the cluster, so "
                                  "moves cannot be evaluated; run the command as root");
    }
    code = code ? code : mu_live_status(tool, &status);
    input->facts = mu_hazard_read_audit_facts(json_object_get(status, "cluster"), &tool->arena);
    input->procedure = mu_admission_describe_current(status, &tool->arena);
    json_decref(status);
    code = code ? code : mu_muster_balance_fetch_loads(tool, &input->loads);
    return code ? code : mu_muster_balance_fetch_history(tool, &input->history);
}

static const char *
percent_text(struct mu_tool *tool, int32_t percent)
{
    return percent < 0 ? "unknown" : mu_text_make(&tool->arena, "%d%%", percent);
}

static void
nodes_write(struct mu_tool *tool, const struct mu_balance *balance, const struct mu_loads *loads,
            struct mu_text_buffer *text)
{
    struct mu_table table = {.arena = &tool->arena,
                             .columns_count = 5,
                             .dispensable = 5,
                             .width = tool->width,
                             .is_color = tool->is_color};
    const bool is_brief = balance->nodes_count > NODES_SHOWN_MAX && !tool->is_full;
    unsigned hidden = 0;

    *mu_table_add(&table) = (struct mu_table_row){.is_heading = true,
                                                  .cells = {{.text = "NODE"},
                                                            {.text = "CPU"},
                                                            {.text = "MEMORY"},
                                                            {.text = "CPU PRESSURE"},
                                                            {.text = "STATE"}}};
    for (uint32_t i = 0; i < balance->nodes_count; i++) {
        const struct mu_balance_node *node = &balance->nodes[i];
        const struct mu_load *load;
        struct mu_table_row *row;

        if (node->is_bundle || (is_brief && node->overloaded_ms == 0)) {
            hidden += !node->is_bundle;
            continue;
        }
        load = node->is_online ? mu_loads_find(loads, node->name) : NULL;
        row = mu_table_add(&table);
        row->cells[0].text = node->name;
        row->cells[1].text = percent_text(tool, node->percent[MU_BALANCE_CPU]);
        row->cells[2].text = percent_text(tool, node->percent[MU_BALANCE_MEMORY]);
        row->cells[3].text = percent_text(tool, load ? load->pressure_cpu : MU_LOAD_UNKNOWN);
        row->cells[4].text = node->state;
        if (node->overloaded_ms > 0) {
            row->cells[4].color = MU_TABLE_YELLOW;
            row->cells[4].text = mu_text_make(
                &tool->arena, "short of %s for %s", mu_balance_metric_name(node->metric),
                mu_balance_format_duration(&tool->arena, node->overloaded_ms));
        }
    }
    mu_text_buffer_add(text, "Load without jobs (balance=%s, threshold %d%%, hold %s)\n",
                       mu_balance_mode_name(balance->policy.mode), balance->policy.threshold,
                       mu_balance_format_duration(&tool->arena, balance->policy.hold_ms));
    if (table.rows.count > 1) {
        mu_table_write(&table, text);
    }
    if (hidden > 0) {
        mu_text_buffer_add(text, "%u nodes report no overload; use -v to show them\n", hidden);
    }
}

static void
top_consumers_write(struct mu_tool *tool, const struct mu_balance *balance,
                    const struct mu_loads *loads, struct mu_text_buffer *text)
{
    for (uint32_t i = 0; i < balance->nodes_count; i++) {
        const struct mu_balance_node *node = &balance->nodes[i];

        if (node->overloaded_ms > 0) {
            mu_text_buffer_add(text, "\nWhat uses the %s of %s\n%*s",
                               mu_balance_metric_name(node->metric), node->name, INDENT, "");
            mu_table_wrap(mu_load_text_top_consumers(mu_loads_find(loads, node->name),
                                                     node->metric == MU_BALANCE_MEMORY,
                                                     &tool->arena),
                          INDENT, INDENT, tool->width, text);
            mu_text_buffer_add(text, "\n");
        }
    }
}

static void
obstacle_write(struct mu_tool *tool, const struct mu_diagnostic *obstacle,
               struct mu_text_buffer *text)
{
    bool names_resource =
        obstacle->code == MU_CODE_NOT_MOVABLE || obstacle->code == MU_CODE_RESTING ||
        obstacle->code == MU_CODE_NOT_ALLOWED || obstacle->code == MU_CODE_CONSTRAINT;

    mu_diagnostic_write(obstacle, names_resource ? NULL : obstacle->object, tool->width, text);
}

static void
obstacles_write(struct mu_tool *tool, const struct mu_balance *balance, struct mu_text_buffer *text)
{
    uint32_t shown = 0;

    for (uint32_t i = 0; i < balance->obstacles_count; i++) {
        const struct mu_diagnostic *one = &balance->obstacles[i];

        if (i == 0 || !mu_text_equal_or_null(one->node, one[-1].node)) {
            mu_text_buffer_add(
                text, "\nNo %smove%s%s\n", balance->moves_count > 0 ? "further " : "",
                one->node ? " away from " : " is possible now", one->node ? one->node : "");
            shown = 0;
        }
        if (shown++ < OBSTACLES_SHOWN_MAX || tool->is_full) {
            obstacle_write(tool, one, text);
        } else if (shown == OBSTACLES_SHOWN_MAX + 1) {
            mu_text_buffer_add(text, "%*smore resources cannot move; use -v to show them\n", INDENT,
                               "");
        }
    }
}

static const char *
no_move_text(const struct mu_balance *balance)
{
    const char *text = "No node is overloaded.";

    for (uint32_t i = 0; i < balance->nodes_count; i++) {
        const struct mu_balance_node *node = &balance->nodes[i];

        if (node->overloaded_ms > 0) {
            return "No move is needed: the load has just fallen below the limit.";
        }
        if (node->is_online && !node->is_bundle &&
            (node->percent[MU_BALANCE_CPU] < 0 || node->percent[MU_BALANCE_MEMORY] < 0)) {
            text = "No node is known to be overloaded.";
        }
    }
    return text;
}

static void
text_print(struct mu_tool *tool, const struct mu_balance *balance, const struct mu_loads *loads,
           const struct mu_diagnostic *delay)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    nodes_write(tool, balance, loads, &text);
    top_consumers_write(tool, balance, loads, &text);
    for (uint32_t i = 0; i < balance->moves_count; i++) {
        const struct mu_balance_move *move = &balance->moves[i];

        mu_text_buffer_add(&text, "\nMove %s from %s to %s by %s\n  reason: %s\n  expected: %s\n",
                           mu_balance_format_members(&tool->arena, move), move->from.node,
                           move->to.node, move->is_live ? "live migration" : "stop and start",
                           mu_show_balance_reason(balance, move, &tool->arena),
                           mu_show_balance_gain(move, &tool->arena));
    }
    obstacles_write(tool, balance, &text);
    if (balance->moves_count == 0 && balance->obstacles_count == 0) {
        mu_text_buffer_add(&text, "\n%s\n", no_move_text(balance));
    }
    if (delay) {
        mu_text_buffer_add(&text, "\nNo automatic move now\n");
        obstacle_write(tool, delay, &text);
    } else if (balance->moves_count > 0 && !mu_arguments_has(tool, "--apply")) {
        mu_text_buffer_add(&text, "\n%s\n",
                           balance->policy.mode == MU_BALANCE_AUTO
                               ? "The cluster makes these moves by itself, one at a time."
                               : "To make these moves, run: muster balance --apply");
    }
    mu_output_print(text.data);
}

static int
moves_propose_or_apply(struct mu_tool *tool)
{
    const bool is_applied = mu_arguments_has(tool, "--apply");
    const struct mu_diagnostic *delay = NULL;
    const struct mu_balance *balance;
    struct mu_balance_input input = {0};
    json_t *answer;
    int code = input_get(tool, &input);

    if (code) {
        return code;
    }
    balance = mu_balance_choose_moves(&tool->arena, &input);
    if (balance->policy.mode == MU_BALANCE_AUTO && !is_applied &&
        (balance->moves_count > 0 || balance->policy.paused_until_ms != 0)) {
        delay = mu_balance_find_auto_obstacle(&tool->arena, &input);
    }
    answer = mu_show_balance(balance, delay, &tool->arena);
    if (!tool->is_json) {
        text_print(tool, balance, &input.loads, delay);
    }
    if (is_applied) {
        code = mu_muster_balance_apply(tool, &input, balance, answer);
    }
    (void)mu_tool_answer(tool, answer);
    return code;
}

static int
pause_property_delete(struct mu_cib_edit *edit, void *context)
{
    struct mu_report report;
    int error;

    mu_report_init(&report, &edit->tool->arena);
    error = mu_edit_property(edit->doc, MU_BALANCE_PAUSE_PROPERTY, NULL, &report);
    if (error == -ENOENT) {
        return MU_TOOL_OK; /* There is no pause. */
    }
    mu_diagnostic_report(edit->tool, NULL, "", &report, error != 0);
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}

int
mu_muster_balance_run(struct mu_tool *tool, int argc, char **argv)
{
    const bool is_applied = mu_arguments_has(tool, "--apply");

    if (argc > 0 && strcmp(argv[0], "needs") != 0 && strcmp(argv[0], "resume") != 0) {
        return mu_tool_usage(tool, "unexpected argument \"%s\"; expected needs or resume", argv[0]);
    }
    if (argc > 0 && is_applied) {
        return mu_tool_usage(tool, "--apply cannot be combined with \"%s\"%s", argv[0],
                             strcmp(argv[0], "needs") == 0
                                 ? "; save the output in a file and run \"muster apply FILE\""
                                 : "");
    }
    if (argc > 0 && strcmp(argv[0], "resume") == 0) {
        return mu_cib_edit_run(tool, pause_property_delete, NULL);
    }
    if (tool->file || tool->draft) {
        return mu_error_needs_cluster(tool);
    }
    if (!is_applied && (tool->message || tool->is_waiting)) {
        mu_tool_warn(tool, "%s has no effect without --apply",
                     tool->message ? "--message" : "--wait");
    }
    return argc > 0 ? mu_muster_balance_needs(tool) : moves_propose_or_apply(tool);
}
