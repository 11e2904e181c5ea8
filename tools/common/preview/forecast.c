/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/forecast.h"

#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "crm/edit.h"
#include "explain/annotate.h"
#include "explain/why.h"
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

static bool
is_active(const struct mu_forecast *foresee,
          const struct mu_plan_placement *placement)
{
    return placement->node != MU_PLAN_NONE &&
           placement->primitive != MU_PLAN_NONE &&
           (foresee->is_promoted ? placement->role == MU_ROLE_PROMOTED
                                 : placement->role > MU_ROLE_STOPPED);
}

static bool
is_of(const struct mu_forecast *foresee,
      const struct mu_plan_placement *placement, const char *id)
{
    const struct mu_config *config = foresee->snapshot->config;
    uint32_t resource = mu_config_find_resource(config, id);

    return resource != MU_CONFIG_NONE &&
           mu_intent_is_descendant(config, placement->primitive, resource);
}

const char *
mu_forecast_place(const struct mu_forecast *foresee, const char *id,
                  bool is_after)
{
    const struct mu_plan *plan = foresee->plan;
    const struct mu_plan_placement *all = is_after ? plan->after : plan->before;
    uint32_t count = is_after ? plan->after_count : plan->before_count;

    for (uint32_t i = 0; i < count; i++) {
        if (is_active(foresee, &all[i]) && is_of(foresee, &all[i], id)) {
            return foresee->snapshot->status
                ->nodes[mu_intent_find_host_node(foresee->snapshot, all, count, &all[i])]
                .name;
        }
    }
    return NULL;
}

size_t
mu_forecast_count_nodes(const struct mu_forecast *foresee, const char *id)
{
    const struct mu_plan *plan = foresee->plan;
    bool *is_counted = mu_arena_new(foresee->arena, bool, foresee->snapshot->status->nodes_count + 1);
    size_t count = 0;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (is_active(foresee, one) && is_of(foresee, one, id)) {
            uint32_t host = mu_intent_find_host_node(foresee->snapshot, plan->before, plan->before_count, one);

            count += !is_counted[host];
            is_counted[host] = true;
        }
    }
    return count;
}

bool
mu_forecast_is_at(const struct mu_forecast *foresee, const char *id,
                  const char *node, bool is_after)
{
    const struct mu_config *config = foresee->snapshot->config;
    const struct mu_plan *plan = foresee->plan;
    const struct mu_plan_placement *all = is_after ? plan->after : plan->before;
    uint32_t count = is_after ? plan->after_count : plan->before_count;
    bool is_there = false;
    bool is_elsewhere = false;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t host;

        if (!is_active(foresee, &all[i]) || !is_of(foresee, &all[i], id)) {
            continue;
        }
        host = mu_intent_find_host_node(foresee->snapshot, all, count, &all[i]);
        if (strcmp(foresee->snapshot->status->nodes[host].name, node) == 0) {
            is_there = true;
        } else if (!mu_intent_is_multi_instance(config, all[i].primitive)) {
            is_elsewhere = true;
        }
    }
    return is_there && !is_elsewhere;
}

bool
mu_forecast_is_frozen(const struct mu_forecast *foresee, const char *id, bool is_running)
{
    for (uint32_t i = 0; i < foresee->plan->after_count; i++) {
        const struct mu_plan_placement *one = &foresee->plan->after[i];

        if (!one->is_managed && one->primitive != MU_PLAN_NONE &&
            is_active(foresee, one) == is_running && is_of(foresee, one, id)) {
            return true;
        }
    }
    return false;
}

/* Why a node takes nothing; null when it does. */
static const char *
node_fault(const struct mu_plan_node *node)
{
    if (!node->is_online) {
        return "the node is not online";
    }
    if (node->is_unclean) {
        return "the node is unclean";
    }
    if (node->is_standby || node->is_standby_on_fail) {
        return "the node is in standby";
    }
    if (node->is_in_maintenance) {
        return "the node is in maintenance";
    }
    if (node->is_shutting_down) {
        return "the node is shutting down";
    }
    return node->is_pending ? "the node is joining" : NULL;
}

/* What speaks against 'resource' at 'place', or null. Of a copy that is there it is why
 * it is not promoted; why others have no room beside it is no answer. */
static const char *
there_text(const struct mu_forecast *foresee, uint32_t resource, uint32_t place)
{
    const struct mu_plan *plan = foresee->plan;
    const struct mu_why why = {foresee->arena, foresee->snapshot, plan};
    const char *not_there = NULL;

    for (uint32_t i = 0; i < plan->instances_count; i++) {
        uint32_t config = plan->instances[i].config;

        if (config == MU_CONFIG_NONE ||
            !mu_intent_is_descendant(foresee->snapshot->config, config, resource)) {
            continue;
        }
        if (foresee->is_promoted && plan->instances[i].node == place) {
            return mu_why_promotion(&why, i);
        }
        not_there = not_there ? not_there : mu_why_not(&why, i, place);
    }
    return not_there;
}

const char *
mu_forecast_reason(const struct mu_forecast *foresee, const char *id,
                   const char *node)
{
    const struct mu_plan *plan = foresee->plan;
    const struct mu_status *status = foresee->snapshot->status;
    uint32_t resource = mu_config_find_resource(foresee->snapshot->config, id);
    uint32_t place = MU_PLAN_NONE;

    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        const struct mu_plan_node *one = &plan->nodes_after[i];

        if (strcmp(status->nodes[i].name, node) != 0) {
            continue;
        }
        place = i;
        if (node_fault(one)) {
            return node_fault(one);
        }
    }
    if (resource == MU_CONFIG_NONE) {
        return NULL;
    }
    if (place != MU_PLAN_NONE) {
        const char *text = there_text(foresee, resource, place);

        if (text) {
            return text;
        }
    }
    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (plan->after[i].reason && is_of(foresee, &plan->after[i], id)) {
            return plan->after[i].reason;
        }
    }
    return NULL;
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
            mu_intent_is_descendant(
                snapshot->config, one->primitive,
                mu_config_find_resource(snapshot->config, id))) {
            *ret_why = one->cause;
        }
    }
    return MU_TOOL_OK;
}
