/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/forecast.h"

#include <string.h>

#include "explain/why.h"
#include "sched/intent.h"

static bool
is_active(const struct mu_forecast *forecast, const struct mu_plan_placement *placement)
{
    return placement->node != MU_PLAN_NONE && placement->primitive != MU_PLAN_NONE &&
           (forecast->is_promoted ? placement->role == MU_ROLE_PROMOTED
                                  : placement->role > MU_ROLE_STOPPED);
}

static bool
is_of(const struct mu_forecast *forecast, const struct mu_plan_placement *placement, const char *id)
{
    const struct mu_config *config = forecast->snapshot->config;
    uint32_t resource = mu_config_find_resource(config, id);

    return resource != MU_CONFIG_NONE &&
           mu_config_is_descendant(config, placement->primitive, resource);
}

const char *
mu_forecast_place(const struct mu_forecast *forecast, const char *id, bool is_after)
{
    const struct mu_plan *plan = forecast->plan;
    const struct mu_plan_placement *all = is_after ? plan->after : plan->before;
    uint32_t count = is_after ? plan->after_count : plan->before_count;

    for (uint32_t i = 0; i < count; i++) {
        if (is_active(forecast, &all[i]) && is_of(forecast, &all[i], id)) {
            return forecast->snapshot->status
                ->nodes[mu_intent_find_host_node(forecast->snapshot, all, count, &all[i])]
                .name;
        }
    }
    return NULL;
}

size_t
mu_forecast_count_nodes(const struct mu_forecast *forecast, const char *id)
{
    const struct mu_plan *plan = forecast->plan;
    bool *is_counted =
        mu_arena_new(forecast->arena, bool, forecast->snapshot->status->nodes_count + 1);
    size_t count = 0;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (is_active(forecast, one) && is_of(forecast, one, id)) {
            uint32_t host =
                mu_intent_find_host_node(forecast->snapshot, plan->before, plan->before_count, one);

            count += !is_counted[host];
            is_counted[host] = true;
        }
    }
    return count;
}

bool
mu_forecast_is_at(const struct mu_forecast *forecast, const char *id, const char *node,
                  bool is_after)
{
    const struct mu_config *config = forecast->snapshot->config;
    const struct mu_plan *plan = forecast->plan;
    const struct mu_plan_placement *all = is_after ? plan->after : plan->before;
    uint32_t count = is_after ? plan->after_count : plan->before_count;
    bool is_there = false;
    bool is_elsewhere = false;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t host;

        if (!is_active(forecast, &all[i]) || !is_of(forecast, &all[i], id)) {
            continue;
        }
        host = mu_intent_find_host_node(forecast->snapshot, all, count, &all[i]);
        if (strcmp(forecast->snapshot->status->nodes[host].name, node) == 0) {
            is_there = true;
        } else if (!mu_intent_is_multi_instance(config, all[i].primitive)) {
            is_elsewhere = true;
        }
    }
    return is_there && !is_elsewhere;
}

bool
mu_forecast_is_frozen(const struct mu_forecast *forecast, const char *id, bool is_running)
{
    for (uint32_t i = 0; i < forecast->plan->after_count; i++) {
        const struct mu_plan_placement *one = &forecast->plan->after[i];

        if (!one->is_managed && one->primitive != MU_PLAN_NONE &&
            is_active(forecast, one) == is_running && is_of(forecast, one, id)) {
            return true;
        }
    }
    return false;
}

/* Returns why a node accepts no resource, or null. */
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

/* Returns why 'resource' does not run on the node 'place', or null. If an instance runs there, only
 * the reason against its promotion is of interest. */
static const char *
there_text(const struct mu_forecast *forecast, uint32_t resource, uint32_t place)
{
    const struct mu_plan *plan = forecast->plan;
    const struct mu_why why = {forecast->arena, forecast->snapshot, plan};
    const char *not_there = NULL;

    for (uint32_t i = 0; i < plan->instances_count; i++) {
        uint32_t config = plan->instances[i].config;

        if (config == MU_CONFIG_NONE ||
            !mu_config_is_descendant(forecast->snapshot->config, config, resource)) {
            continue;
        }
        if (forecast->is_promoted && plan->instances[i].node == place) {
            return mu_why_promotion(&why, i);
        }
        not_there = not_there ? not_there : mu_why_not(&why, i, place);
    }
    return not_there;
}

const char *
mu_forecast_reason(const struct mu_forecast *forecast, const char *id, const char *node)
{
    const struct mu_plan *plan = forecast->plan;
    const struct mu_status *status = forecast->snapshot->status;
    uint32_t resource = mu_config_find_resource(forecast->snapshot->config, id);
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
        const char *text = there_text(forecast, resource, place);

        if (text) {
            return text;
        }
    }
    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (plan->after[i].reason && is_of(forecast, &plan->after[i], id)) {
            return plan->after[i].reason;
        }
    }
    return NULL;
}
