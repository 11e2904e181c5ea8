/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/forecast.h"

#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "crm/edit.h"
#include "explain/annotate.h"
#include "sched/intent.h"
#include "tools/common/client/snapshot.h"
#include "whatif/inject.h"

int
mu_forecast_make(struct mu_tool *tool, const struct mu_doc *cib,
                 struct mu_forecast *ret_foresee)
{
    return mu_forecast_make_at(tool, cib, mu_tool_now_ms(), ret_foresee);
}

int
mu_forecast_make_at(struct mu_tool *tool, const struct mu_doc *cib,
                    int64_t when_ms, struct mu_forecast *ret_foresee)
{
    struct mu_snapshot *snapshot;
    int code = mu_snapshot_foretell(tool, cib, &snapshot);

    if (code) {
        return code;
    }
    snapshot->now_ms = when_ms;
    ret_foresee->is_promoted = false;
    ret_foresee->arena = &tool->arena;
    ret_foresee->snapshot = snapshot;
    ret_foresee->plan =
        mu_annotate_plan(&tool->arena, snapshot, MU_SCHED_AHEAD);
    return MU_TOOL_OK;
}

int
mu_forecast_return(struct mu_tool *tool, const struct mu_doc *cib,
                   const struct mu_forecast *foresee, const char *id,
                   const char *node, const char **ret_back,
                   const char **ret_why)
{
    struct mu_forecast later = {0};
    struct mu_report report;
    struct mu_snapshot *snapshot;
    struct mu_doc *cleared = mu_doc_copy(cib);
    int code;

    *ret_back = NULL;
    *ret_why = NULL;
    mu_report_init(&report, &tool->arena);
    code = mu_edit_clear(cleared, id, NULL, &report)
               ? mu_tool_fail(tool, "%s: %s", id,
                              report.count ? report.items[0].message
                                           : "cannot remove its move and ban "
                                             "constraints")
               : mu_forecast_make(tool, cleared, &later);
    mu_doc_free(cleared);
    if (code) {
        return code;
    }
    mu_assert(later.snapshot);
    /* The nodes are the same ones, so their numbers fit. */
    snapshot = mu_inject_plan(&tool->arena, foresee->snapshot, foresee->plan);
    snapshot->config = later.snapshot->config;
    later.snapshot = snapshot;
    later.plan = mu_annotate_plan(&tool->arena, snapshot, MU_SCHED_AHEAD);
    if (mu_forecast_is_at(&later, id, node, true)) {
        return MU_TOOL_OK;
    }
    *ret_back = mu_forecast_place(&later, id, true);
    *ret_back = *ret_back ? *ret_back : "no node";
    for (uint32_t i = 0; i < later.plan->actions_count; i++) {
        const struct mu_action *one = &later.plan->actions[i];

        if (!*ret_why && one->cause && one->op.resource &&
            (one->task == MU_TASK_STOP || one->task == MU_TASK_MIGRATE_TO) &&
            mu_config_is_descendant(
                snapshot->config, one->primitive,
                mu_config_find_resource(snapshot->config, id))) {
            *ret_why = one->cause;
        }
    }
    return MU_TOOL_OK;
}
