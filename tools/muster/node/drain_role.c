/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/node/drain_role.h"

#include <string.h>

#include "model/drain_mark.h"
#include "procedure/drain_step.h"
#include "replica/feature.h"
#include "replica/state.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"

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

void
mu_drain_role_mark_all_displaced(struct mu_tool *tool, const char *node,
                                 const struct mu_snapshot *snapshot, const json_t *status)
{
    mu_drain_roles roles =
        snapshot ? mu_drain_step_list_displaced(&tool->arena, snapshot, node) : (mu_drain_roles){0};

    mu_field_foreach(one, status, "resources")
    {
        const char *home = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));
        const char *id = mu_field_text(one, "id");

        if (!snapshot && home && id && mu_field_text_equals(one, "kind", "primitive") &&
            (mu_field_text_equals(one, "role", "Promoted") ||
             mu_field_text_equals(one, "pending", "promote"))) {
            id = mu_arena_strndup(&tool->arena, id, strcspn(id, ":"));
            *mu_vec_add(&tool->arena, &roles) = (struct mu_pair){id, home};
        }
    }
    for (size_t i = 0; i < roles.count; i++) {
        mu_drain_role_mark_displaced(tool, node, roles.items[i].name, roles.items[i].value);
    }
    if (roles.count > 0) {
        mu_drain_role_warn_old_members(tool, true);
    }
}
