/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/schedule/schedule.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "crm/report.h"
#include "model/series_name.h"
#include "sys/zone.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/cib_edit.h"

int
mu_schedule_get_config(struct mu_tool *tool, const struct mu_config **ret_config)
{
    struct mu_errbuf err = {.text = ""};
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, false, &edit);

    if (code) {
        return code;
    }
    mu_cib_edit_prune(&edit);
    if (mu_config_read(&tool->arena, edit.doc, MU_CONFIG_LENIENT, ret_config, &err) < 0) {
        code = mu_tool_fail_errbuf(tool, "configuration", &err);
    }
    return code;
}

int
mu_schedule_find(struct mu_tool *tool, const struct mu_config *config, const char *name,
                 uint32_t *ret_resource)
{
    uint32_t index = mu_config_find_resource(config, name);
    MU_VEC(const char *) names = {0};

    if (index != MU_CONFIG_NONE && config->resources[index].kind == MU_RESOURCE_CLONE &&
        config->resources[index].children_count > 0) {
        index = config->resources[index].first_child;
    }
    if (index != MU_CONFIG_NONE && mu_series_is_schedule(&config->resources[index])) {
        *ret_resource = index;
        return MU_TOOL_OK;
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_series_is_schedule(&config->resources[i])) {
            *mu_vec_add(&tool->arena, &names) = config->resources[i].id;
        }
    }
    return mu_error_not_found(tool, "schedule", name,
                              mu_report_nearest(name, names.items, names.count), "schedule list");
}

const char *
mu_schedule_read_parameters(struct mu_tool *tool, const struct mu_schedule_place *place,
                            struct mu_schedule *ret_schedule)
{
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {
        .arena = &tool->arena, .zones = &mu_zone_database, .err = &err};

    return mu_schedule_config_read(&reader, place, ret_schedule) < 0
               ? mu_arena_strdup(&tool->arena, err.text)
               : NULL;
}

bool
mu_schedule_is_cloned(const struct mu_config *config, uint32_t resource)
{
    return config->resources[mu_config_outermost(config, resource)].kind == MU_RESOURCE_CLONE;
}

const json_t *
mu_schedule_find_instance(const json_t *status, const char *id, const char *node)
{
    mu_field_foreach(instance, status, "resources")
    {
        const char *name = mu_field_text(instance, "id");
        const json_t *nodes = json_object_get(instance, "nodes");
        const char *place = json_string_value(json_array_get(nodes, 0));

        if (name && mu_text_is_instance(name, id) &&
            (!node || mu_text_equal_or_null(place, node))) {
            return instance;
        }
    }
    return NULL;
}

bool
mu_schedule_is_started(const json_t *instance)
{
    /* The daemon of release 0.2 reports no state. */
    return mu_field_text(instance, "state") ? mu_field_text_equals(instance, "state", "started")
                                            : mu_field_text_equals(instance, "role", "Started") &&
                                                  !mu_field_is_true(instance, "failed");
}

const char *
mu_schedule_cleanup_command(const json_t *status, const char *id, const char *node)
{
    mu_field_foreach(problem, status, "problems")
    {
        const char *what = mu_field_text(problem, "what");
        const char *command = mu_field_text(problem, "clear");

        if (what && command && mu_text_is_instance(what, id) &&
            (!node || mu_field_text_equals(problem, "node", node)) &&
            (mu_field_text_equals(problem, "remedy", "cleanup") ||
             mu_field_text_equals(problem, "code", "resource"))) {
            return command;
        }
    }
    return NULL;
}

const char *
mu_schedule_time_text(struct mu_tool *tool, int64_t at_s, int32_t offset_s)
{
    static const char *const weekdays[] = {"Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"};
    int64_t wall_s = at_s + offset_s > 0 ? at_s + offset_s : 0;
    char text[MU_TIME_SIZE];

    mu_time_format(wall_s * 1000, text);
    return mu_text_make(&tool->arena, "%s %.10s %.8s %c%02d:%02d", weekdays[wall_s / 86400 % 7],
                        text, text + 11, offset_s < 0 ? '-' : '+', abs(offset_s) / 3600,
                        abs(offset_s) / 60 % 60);
}

const char *
mu_schedule_relative_time_text(struct mu_tool *tool, int64_t wall_ms)
{
    int64_t span_ms = wall_ms - mu_tool_now_ms();
    char span[MU_TIME_SIZE];

    mu_time_span(span_ms > 0 ? span_ms : -span_ms, span);
    return mu_text_make(&tool->arena, span_ms > 0 ? "in %s" : "%s ago", span);
}
