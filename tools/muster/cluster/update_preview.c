/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cluster/update_preview.h"

#include "base/name_ranges.h"
#include "base/seconds.h"
#include "procedure/update_forecast.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"

enum { SECOND_MS = 1000 };

static const char *
action_name(const struct mu_update_forecast_move *move)
{
    if (move->kind == MU_DOWNTIME_MIGRATES) {
        return "migrate";
    }
    if (!move->from) {
        return move->is_promotion ? "promote" : "start";
    }
    if (!move->to) {
        return move->is_promotion ? "demote" : "stop";
    }
    if (move->from == move->to) {
        return "restart";
    }
    return move->is_promotion ? "switchover" : "move";
}

static json_t *
time_json(int64_t ms)
{
    return ms == MU_UPDATE_FORECAST_UNKNOWN ? json_null() : json_integer(ms);
}

/* Adds the fields of 'downtime' to 'object', and returns 'object'. */
static json_t *
downtime_add(json_t *object, const struct mu_update_forecast_downtime *downtime)
{
    (void)json_object_set_new(object, "downtime_ms", time_json(downtime->expected_ms));
    (void)json_object_set_new(object, "downtime_limit_ms", time_json(downtime->limit_ms));
    (void)json_object_set_new(object, "note", json_pack("s?", downtime->doubt));
    return object;
}

static json_t *
moves_json(const struct mu_update_forecast_step *step)
{
    json_t *moves = json_array();

    for (size_t i = 0; i < step->moves.count; i++) {
        const struct mu_update_forecast_move *move = &step->moves.items[i];
        json_t *one = json_pack("{s:s, s:s, s:s, s:s?, s:s?}", "resource", move->service, "action",
                                action_name(move), "phase", move->is_return ? "return" : "drain",
                                "from", move->from, "to", move->to);

        (void)json_array_append_new(moves, downtime_add(one, &move->downtime));
    }
    return moves;
}

static json_t *
strings_json(const char *const *strings, size_t count)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(array, json_string(strings[i]));
    }
    return array;
}

static json_t *
forecast_json(const struct mu_update_forecast *forecast)
{
    json_t *steps = json_array();
    json_t *services = json_array();

    for (size_t i = 0; i < forecast->steps.count; i++) {
        const struct mu_update_forecast_step *step = &forecast->steps.items[i];

        (void)json_array_append_new(
            steps,
            json_pack("{s:o, s:o}", "nodes", strings_json(step->plan.nodes, step->plan.nodes_count),
                      "moves", moves_json(step)));
    }
    for (size_t i = 0; !forecast->obstacle && i < forecast->services.count; i++) {
        const struct mu_update_forecast_service *service = &forecast->services.items[i];
        json_t *one = json_pack("{s:s, s:b, s:I}", "resource", service->name, "promoted",
                                service->is_promotion, "moves", (json_int_t)service->moves_count);

        (void)json_array_append_new(services, downtime_add(one, &service->downtime));
    }
    return json_pack("{s:b, s:o, s:o, s:o, s:s?, s:o}", "dry_run", 1, "steps", steps, "final_moves",
                     moves_json(&forecast->end), "services", services, "obstacle",
                     forecast->obstacle, "warnings",
                     strings_json(forecast->warnings.items, forecast->warnings.count));
}

static const char *
time_text(struct mu_arena *arena, int64_t ms)
{
    if (ms == MU_UPDATE_FORECAST_UNKNOWN) {
        return "unknown";
    }
    return ms < SECOND_MS ? mu_text_make(arena, "%lld ms", (long long)ms)
                          : mu_seconds_format(arena, ms);
}

static const char *
downtime_text(struct mu_arena *arena, const struct mu_update_forecast_downtime *downtime)
{
    const char *expected = time_text(arena, downtime->expected_ms);

    if (!downtime->doubt) {
        return downtime->expected_ms == 0 ? "none" : expected;
    }
    if (downtime->limit_ms == MU_UPDATE_FORECAST_UNKNOWN) {
        return mu_text_make(arena, "%s (%s)", expected, downtime->doubt);
    }
    return mu_text_make(arena, "%s%s (%s; timeouts allow %s)",
                        downtime->expected_ms == MU_UPDATE_FORECAST_UNKNOWN ? "" : "roughly ",
                        expected, downtime->doubt, time_text(arena, downtime->limit_ms));
}

static void
moves_print(const struct mu_update_forecast_step *step)
{
    for (size_t i = 0; i < step->moves.count; i++) {
        const struct mu_update_forecast_move *move = &step->moves.items[i];
        const char *when = move->is_return && step->plan.nodes_count > 0 ? " afterwards" : "";

        if (move->from && move->to && move->from != move->to) {
            mu_output_format("  %s: %s from %s to %s%s\n", move->service, action_name(move),
                             move->from, move->to, when);
        } else {
            mu_output_format("  %s: %s on %s%s\n", move->service, action_name(move),
                             move->to ? move->to : move->from, when);
        }
    }
}

static void
services_print(struct mu_tool *tool, const struct mu_update_forecast *forecast)
{
    struct mu_arena *arena = &tool->arena;
    struct mu_table table = {
        .arena = arena, .columns_count = 3, .dispensable = 3, .width = tool->width};
    struct mu_text_buffer text;

    *mu_table_add(&table) = (struct mu_table_row){
        .is_heading = true,
        .cells = {{.text = "SERVICE"}, {.text = "MOVES"}, {.text = "EXPECTED DOWNTIME"}}};
    for (size_t i = 0; i < forecast->services.count; i++) {
        const struct mu_update_forecast_service *service = &forecast->services.items[i];
        struct mu_table_cell *cells = mu_table_add(&table)->cells;

        cells[0].text =
            mu_text_make(arena, "%s%s", service->name, service->is_promotion ? " (promoted)" : "");
        cells[1].text = mu_text_make(arena, "%u", service->moves_count);
        cells[2].text = downtime_text(arena, &service->downtime);
    }
    mu_text_buffer_init(&text, arena);
    mu_table_write(&table, &text);
    mu_output_line("");
    mu_output_print(text.data);
}

static void
forecast_print(struct mu_tool *tool, const struct mu_update_forecast *forecast)
{
    for (size_t i = 0; i < forecast->steps.count; i++) {
        const struct mu_update_plan_step *plan = &forecast->steps.items[i].plan;

        mu_output_format(
            "Step %zu: %s %s\n", i + 1, plan->obstacle ? "cannot update" : "would update",
            mu_name_ranges_format(&tool->arena, plan->nodes, plan->nodes_count, SIZE_MAX));
        moves_print(&forecast->steps.items[i]);
    }
    if (forecast->end.moves.count > 0) {
        mu_output_line("After the update, by the configured preferences and stickiness:");
        moves_print(&forecast->end);
    }
    if (!forecast->obstacle && forecast->services.count > 0) {
        services_print(tool, forecast);
    }
    for (size_t i = 0; i < forecast->warnings.count; i++) {
        mu_tool_warn(tool, "%s", forecast->warnings.items[i]);
    }
}

int
mu_update_preview_print(struct mu_tool *tool, const struct mu_update_plan_input *input)
{
    const struct mu_update_forecast *forecast = mu_update_forecast_make(&tool->arena, input);

    if (!mu_tool_answer(tool, forecast_json(forecast))) {
        forecast_print(tool, forecast);
    }
    return forecast->obstacle ? mu_tool_fail(tool, "the update would stop at step %zu: %s",
                                             forecast->steps.count, forecast->obstacle)
                              : MU_TOOL_OK;
}
