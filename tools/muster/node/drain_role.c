/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/node/drain_role.h"

#include <string.h>

#include "crm/edit.h"
#include "model/drain_mark.h"
#include "replica/feature.h"
#include "replica/state.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/preview/forecast.h"

void
mu_drain_role_warn_old_members(struct mu_tool *tool, bool is_displaced)
{
    enum { WAIT_MS = 2000 };
    struct mu_state *state;
    uint32_t coordinator;

    if (tool->file || tool->draft || !mu_snapshot_try(tool, WAIT_MS, &state, &coordinator) ||
        mu_state_level(state) >= MU_FEATURE_DRAINED_ROLE) {
        return;
    }
    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        const struct mu_params_context context = {
            .config = state->config, .resource = i, .now_ms = state->wall_ms};

        if (state->config->resources[i].kind == MU_RESOURCE_PRIMITIVE &&
            mu_params_is_promotable(state->config, i, state->wall_ms) &&
            mu_drain_mark_needs_stop(&context, is_displaced)) {
            mu_tool_warn(
                tool,
                "the former primary of resource \"%s\" might not be stopped when the role "
                "moves or returns, because a node runs a version before 0.4; if a demotion "
                "does not stop writes, move the role with \"muster resource move %s force\" "
                "and keep its ban until all nodes are upgraded",
                state->config->resources[i].id, state->config->resources[i].id);
        }
    }
}

void
mu_drain_role_mark_displaced(struct mu_tool *tool, const char *node, const char *primitive,
                             const char *home)
{
    json_t *request = json_pack("{s:s, s:s, s:s+, s:s}", "request", "attribute", "node", node,
                                "name", MU_DRAIN_MARK, primitive, "value", home);
    json_t *result;

    mu_client_sign(tool, request);
    result = mu_client_try_request(request);
    if (!result) {
        mu_tool_warn(tool,
                     "cannot record that the promoted role of resource \"%s\" is displaced; if its "
                     "demotion does not stop writes, set the meta attribute stop-before-promote",
                     primitive);
    }
    json_decref(result);
}

/* Returns the forecast for the standby of 'node'. It has no plan if ACLs hide part of the CIB. */
static struct mu_forecast
standby_predict(struct mu_tool *tool, const char *node)
{
    const struct mu_edit_switch standby = {.nodes = &node, .nodes_count = 1, .is_on = true};
    struct mu_forecast forecast = {0};
    struct mu_cib_edit edit;
    struct mu_report report;

    if (mu_cib_edit_open(tool, true, &edit)) {
        return forecast;
    }
    mu_report_init(&report, &tool->arena);
    if (tool->is_partial || tool->is_status_hidden ||
        mu_edit_nodes_switch(edit.doc, &standby, &report) ||
        mu_forecast_make(tool, edit.doc, &forecast)) {
        forecast.plan = NULL;
    }
    mu_cib_edit_close(&edit);
    return forecast;
}

static bool
may_demote(const struct mu_forecast *forecast, const char *id)
{
    const struct mu_plan *plan = forecast->plan;

    for (uint32_t i = 0; plan && i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (one->kind == MU_ACTION_RESOURCE && one->task == MU_TASK_DEMOTE &&
            one->primitive == mu_config_find_resource(forecast->snapshot->config, id)) {
            return true;
        }
    }
    return !plan;
}

void
mu_drain_role_mark_all_displaced(struct mu_tool *tool, const char *node, const json_t *status)
{
    struct mu_forecast forecast = {0};
    bool is_predicted = false;
    bool is_displaced = false;
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(status, "resources"), i, one)
    {
        const char *home = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));
        const char *id = mu_field_text(one, "id");

        if (!home || !id || !mu_field_text_equals(one, "kind", "primitive") ||
            (!mu_field_text_equals(one, "role", "Promoted") &&
             !mu_field_text_equals(one, "pending", "promote"))) {
            continue;
        }
        /* Constraints and utilization can also displace a role on another node. */
        if (mu_text_casecmp(home, node) != 0 && !is_predicted) {
            forecast = standby_predict(tool, node);
            is_predicted = true;
        }
        id = mu_arena_strndup(&tool->arena, id, strcspn(id, ":"));
        if (mu_text_casecmp(home, node) == 0 || may_demote(&forecast, id)) {
            mu_drain_role_mark_displaced(tool, node, id, home);
            is_displaced = true;
        }
    }
    if (is_displaced) {
        mu_drain_role_warn_old_members(tool, true);
    }
}
