/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/diagnostic.h"

#include "base/time.h"

const char *const mu_diagnostic_risks[] = {"high", "medium", "low"};

static json_t *
position_to_json(unsigned number)
{
    return number > 0 ? json_integer(number) : json_null();
}

static json_t *
input_error_to_json(const struct mu_diagnostic *one)
{
    static const char *const severities[] = {"error", "warning", "info"};

    return json_pack("{s:s, s:s, s:o, s:o, s:o, s:s?, s:s?, s:s?, s:s*, s:s*}", "severity",
                     severities[one->severity], "text", one->message, "line",
                     position_to_json(one->line), "column", position_to_json(one->column), "width",
                     position_to_json(one->width), "object", one->object, "name", one->field,
                     "suggestion", one->remedies.suggestion, "operation", one->operation, "value",
                     one->value);
}

static json_t *
problem_to_json(const struct mu_diagnostic *one)
{
    static const char *const severities[] = {"error", "warning", "notice"};
    char since[MU_TIME_SIZE];

    mu_time_format(one->since_ms, since);
    return json_pack("{s:s, s:s?, s:s, s:s, s:s?, s:s?, s:s*, s:s?, s:s*}", "what", one->object,
                     "node", one->node, "severity", severities[one->severity], "text", one->message,
                     "next", one->detail ? one->detail : one->remedies.advice, "clear",
                     one->remedies.command, "remedy", one->remedies.action, "since",
                     one->since_ms != 0 ? since : NULL, "attribute", one->field);
}

static json_t *
finding_to_json(const struct mu_diagnostic *one)
{
    json_t *nodes = json_array();

    for (size_t i = 0; i < one->nodes.count; i++) {
        (void)json_array_append_new(nodes, json_string(one->nodes.items[i]));
    }
    return json_pack("{s:s, s:s, s:s, s:s, s:s*, s:o}", "risk", mu_diagnostic_risks[one->severity],
                     "what", one->object, "text", one->message, "remedy",
                     mu_diagnostic_get_remedy(one), "command", one->remedies.command, "nodes",
                     nodes);
}

json_t *
mu_diagnostic_to_json(const struct mu_diagnostic *one, enum mu_diagnostic_layout layout)
{
    json_t *object = layout == MU_DIAGNOSTIC_INPUT     ? input_error_to_json(one)
                     : layout == MU_DIAGNOSTIC_PROBLEM ? problem_to_json(one)
                                                       : finding_to_json(one);

    (void)json_object_set_new(object, "code", json_pack("s?", mu_diagnostic_code_name(one->code)));
    return object;
}

json_t *
mu_diagnostic_list_to_json(const struct mu_diagnostic *items, size_t count,
                           enum mu_diagnostic_layout layout)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(array, mu_diagnostic_to_json(&items[i], layout));
    }
    return array;
}
