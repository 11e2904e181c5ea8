/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/balance.h"

#include <string.h>

#include "base/field.h"
#include "base/text.h"
#include "base/time.h"
#include "cib/writers.h"
#include "procedure/balance_needs.h"

static struct mu_balance_end
move_endpoint_read(const json_t *json, struct mu_arena *arena)
{
    return (struct mu_balance_end){mu_arena_strdup(arena, mu_field_text_or(json, "node", "")),
                                   (int16_t)mu_field_number(json, "percent"),
                                   (int16_t)mu_field_number(json, "expected_percent")};
}

struct mu_balance_change
mu_show_balance_read_change(const json_t *json, struct mu_arena *arena)
{
    const json_t *members = json_object_get(json, "resources");
    struct mu_balance_move move = {0};

    if (json_array_size(members) == 0) {
        return (struct mu_balance_change){
            .action = json_object_get(json, "pause") ? MU_BALANCE_PAUSE : MU_BALANCE_WAIT};
    }
    move.members = mu_arena_new(arena, const char *, json_array_size(members));
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *id = json_string_value(json_array_get(members, i));

        move.members[move.members_count++] = mu_arena_strdup(arena, id ? id : "");
    }
    move.resource = move.members[0];
    move.metric = strcmp(mu_field_text_or(json, "metric", ""),
                         mu_balance_utilization_name(MU_BALANCE_CPU)) == 0
                      ? MU_BALANCE_CPU
                      : MU_BALANCE_MEMORY;
    move.from = move_endpoint_read(json_object_get(json, "from"), arena);
    move.to = move_endpoint_read(json_object_get(json, "to"), arena);
    move.is_live = json_is_true(json_object_get(json, "live"));
    return (struct mu_balance_change){MU_BALANCE_MOVE, move};
}

struct mu_balance_history
mu_show_balance_read_history(const json_t *revisions, struct mu_arena *arena)
{
    struct mu_balance_history history = {0};
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(revisions, "revisions"), i, one)
    {
        const enum mu_writer_kind writer = mu_writers_parse(mu_field_text_or(one, "writer", ""));
        struct mu_balance_revision revision = {
            .name = mu_field_text_or(one, "revision", ""),
            .user = mu_field_text_or(one, "by", ""),
            .legacy_message =
                writer == MU_WRITER_UNKNOWN ? mu_field_text_or(one, "message", "") : NULL,
            .change = mu_show_balance_read_change(json_object_get(one, "balance"), arena)};

        if (mu_time_parse(mu_field_text_or(one, "at", ""), &revision.wall_ms) < 0) {
            revision.wall_ms = 0;
        }
        if (writer != MU_WRITER_AGENT) {
            mu_balance_record_add_revision(arena, &history, &revision);
        }
    }
    return history;
}

const char *
mu_show_balance_reason(const struct mu_balance *balance, const struct mu_balance_move *move,
                       struct mu_arena *arena)
{
    char span[MU_TIME_SIZE] = "";

    for (uint32_t i = 0; i < balance->nodes_count; i++) {
        if (strcmp(balance->nodes[i].name, move->from.node) == 0) {
            mu_time_span(balance->nodes[i].overloaded_ms, span);
        }
    }
    return mu_text_make(arena, "%s uses %d%% of its %s and has been overloaded for %s",
                        move->from.node, move->from.before, mu_balance_metric_name(move->metric),
                        span);
}

const char *
mu_show_balance_gain(const struct mu_balance_move *move, struct mu_arena *arena)
{
    return mu_text_make(arena, "%s from %d%% to %d%%, %s from %d%% to %d%%; gain: %d points",
                        move->from.node, move->from.before, move->from.after, move->to.node,
                        move->to.before, move->to.after, mu_balance_gain(move));
}

json_t *
mu_show_balance_metric_json(int32_t figure)
{
    return figure < 0 ? json_null() : json_integer(figure);
}

static json_t *
move_endpoint_to_json(const struct mu_balance_end *end)
{
    return json_pack("{s:s, s:i, s:i}", "node", end->node, "percent", end->before,
                     "expected_percent", end->after);
}

json_t *
mu_show_balance_change_json(const struct mu_balance_change *change)
{
    const struct mu_balance_move *move = &change->move;
    json_t *members;

    if (change->action != MU_BALANCE_MOVE) {
        return json_pack("{s:b}", "pause", true);
    }
    members = json_array();
    for (uint32_t i = 0; i < move->members_count; i++) {
        (void)json_array_append_new(members, json_string(move->members[i]));
    }
    return json_pack("{s:s, s:o, s:o, s:o, s:s, s:b, s:i}", "resource", move->resource, "resources",
                     members, "from", move_endpoint_to_json(&move->from), "to",
                     move_endpoint_to_json(&move->to), "metric",
                     mu_balance_utilization_name(move->metric), "live", move->is_live, "gain",
                     mu_balance_gain(move));
}

static json_t *
move_to_json(const struct mu_balance *balance, const struct mu_balance_move *move,
             struct mu_arena *arena)
{
    json_t *json = mu_show_balance_change_json(&(struct mu_balance_change){MU_BALANCE_MOVE, *move});

    (void)json_object_set_new(json, "reason",
                              json_string(mu_show_balance_reason(balance, move, arena)));
    return json;
}

static json_t *
obstacle_to_json(const struct mu_diagnostic *obstacle)
{
    return json_pack("{s:s, s:s?, s:s?, s:s, s:s?}", "condition",
                     mu_diagnostic_code_name(obstacle->code), "node", obstacle->node, "resource",
                     obstacle->object, "text", obstacle->message, "remedy",
                     obstacle->remedies.advice);
}

static json_t *
node_to_json(const struct mu_balance_node *node)
{
    return json_pack("{s:s, s:b, s:o, s:o, s:I}", "name", node->name, "online", node->is_online,
                     "cpu_percent", mu_show_balance_metric_json(node->percent[MU_BALANCE_CPU]),
                     "memory_percent",
                     mu_show_balance_metric_json(node->percent[MU_BALANCE_MEMORY]), "overloaded_ms",
                     (json_int_t)node->overloaded_ms);
}

json_t *
mu_show_balance(const struct mu_balance *balance, const struct mu_diagnostic *delay,
                struct mu_arena *arena)
{
    json_t *nodes = json_array();
    json_t *moves = json_array();
    json_t *obstacles = json_array();

    for (uint32_t i = 0; i < balance->nodes_count; i++) {
        if (!balance->nodes[i].is_bundle) {
            (void)json_array_append_new(nodes, node_to_json(&balance->nodes[i]));
        }
    }
    for (uint32_t i = 0; i < balance->moves_count; i++) {
        (void)json_array_append_new(moves, move_to_json(balance, &balance->moves[i], arena));
    }
    for (uint32_t i = 0; i < balance->obstacles_count; i++) {
        (void)json_array_append_new(obstacles, obstacle_to_json(&balance->obstacles[i]));
    }
    return json_pack("{s:s, s:i, s:I, s:o, s:o, s:o, s:o?}", "mode",
                     mu_balance_mode_name(balance->policy.mode), "threshold",
                     balance->policy.threshold, "hold_ms", (json_int_t)balance->policy.hold_ms,
                     "nodes", nodes, "moves", moves, "obstacles", obstacles, "auto_delay",
                     delay ? obstacle_to_json(delay) : NULL);
}
