/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/check/tolerance_watch.h"

#include "base/size.h"
#include "show/hazard.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/snapshot.h"

static uint32_t
tolerance_read(const json_t *cluster)
{
    return mu_field_text(cluster, "verdict") ? (uint32_t)mu_field_number(cluster, "tolerates")
                                             : UINT32_MAX;
}

const char *
mu_tolerance_watch_find_loss(struct mu_tool *tool, struct mu_tolerance_watch *watch,
                             const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster");
    struct mu_verdict now = {.tolerates = tolerance_read(cluster),
                             .text = mu_field_text(cluster, "verdict")};
    struct mu_tool scratch = *tool;
    const struct mu_snapshot *snapshot;
    const char *loss = NULL;

    if (watch->baseline == 0 || !mu_field_is_true(cluster, "idle")) {
        return NULL;
    }
    mu_arena_init(&scratch.arena, MU_SIZE_GIB(4));
    if (!now.text && mu_snapshot_get(&scratch, &snapshot) == MU_TOOL_OK) {
        const struct mu_audit_facts facts = mu_hazard_read_audit_facts(cluster, &scratch.arena);

        now = *mu_tolerance_measure(&scratch.arena, snapshot, &facts, NULL);
    }
    if (now.tolerates < watch->baseline && watch->snapshot) {
        const uint32_t planned =
            mu_tolerance_measure(&scratch.arena, watch->snapshot, &watch->facts, NULL)->tolerates;

        watch->baseline = planned < watch->baseline ? planned : watch->baseline;
        watch->snapshot = NULL;
    }
    if (now.tolerates < watch->baseline) {
        loss = mu_tolerance_describe_loss(&tool->arena, watch->baseline, now.text);
    }
    mu_arena_done(&scratch.arena);
    return loss;
}
