/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/lease_preview.h"

#include "replica/state.h"
#include "show/hazard.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/read_cib.h"
#include "whatif/lease_change.h"

enum { STATE_WAIT_MS = 2000 };

const char *
mu_lease_preview_change(struct mu_tool *tool, struct mu_span before,
                        const struct mu_snapshot *after)
{
    struct mu_arena *arena = &tool->arena;
    const struct mu_leases *leases = mu_leases_make(arena, after, NULL);
    struct mu_snapshot *without;
    bool has_reports = false;

    /* The second CIB is read only if self-fencing is on, or was. */
    for (uint32_t i = 0; i < after->status->nodes_count; i++) {
        has_reports |= mu_lease_read_status(&after->status->nodes[i]).state != MU_LEASE_UNKNOWN;
    }
    if ((!leases && !has_reports) ||
        mu_read_cib(arena, before, after->now_ms, MU_CONFIG_LENIENT, &without, NULL)) {
        return NULL;
    }
    return mu_lease_change_describe(mu_leases_make(arena, without, NULL), leases, arena);
}

const char *
mu_lease_preview_node_stop(struct mu_tool *tool)
{
    const struct mu_snapshot *snapshot;
    const struct mu_leases *leases;
    const char *text = NULL;
    const json_t *cluster;
    struct mu_state *state;
    uint32_t coordinator;
    json_auto_t *status = NULL;

    if (!mu_snapshot_try(tool, STATE_WAIT_MS, &state, &coordinator) || !state->config ||
        mu_live_status(tool, &status) != MU_TOOL_OK) {
        return NULL;
    }
    cluster = json_object_get(status, "cluster");
    snapshot = mu_state_make_snapshot(state, coordinator, mu_tool_now_ms(), &tool->arena);
    leases = mu_leases_make(&tool->arena, snapshot,
                            mu_hazard_read_audit_facts(cluster, &tool->arena).votes);
    for (uint32_t i = 0; leases && i < snapshot->status->nodes_count; i++) {
        if (mu_field_text_equals(cluster, "local", snapshot->status->nodes[i].name)) {
            text = mu_lease_change_describe_stop(leases, i, &tool->arena);
        }
    }
    return text;
}
