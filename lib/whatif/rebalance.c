/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/rebalance.h"

#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "base/vec.h"
#include "explain/why.h"
#include "whatif/downtime.h"

static bool
is_node_available(const struct mu_plan *plan, uint32_t node)
{
    const struct mu_plan_node *one = &plan->nodes_before[node];

    return one->is_online && !one->is_unclean && !one->is_standby && !one->is_standby_on_fail &&
           !one->is_shutting_down && !one->is_in_maintenance;
}

/* Returns the instance's target node, or NONE. */
static uint32_t
instance_target_node(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    uint32_t next = MU_PLAN_NONE;

    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (plan->after[i].index != place->index) {
            continue;
        }
        if (plan->after[i].node == place->node) {
            return MU_PLAN_NONE;
        }
        next = plan->after[i].node;
    }
    return next;
}

/* Returns the stickiness that would keep it on 'from', or 0 if the move is mandatory. */
static int32_t
stickiness_needed_to_stay(const struct mu_why *why, uint32_t instance, uint32_t from, uint32_t to)
{
    const int32_t *scores = why->plan->instances[instance].scores;
    struct mu_why_reasons reasons;
    int64_t needed;

    if (!scores || scores[from] < 0 || scores[to] >= MU_SCORE_INFINITY) {
        return 0;
    }
    mu_why_list(why, instance, to, &reasons);
    for (uint32_t i = 0; i < reasons.count; i++) {
        if (reasons.items[i]->kind == MU_REASON_FAILBACK) {
            return 0; /* That score grows with the stickiness. */
        }
    }
    needed = (int64_t)scores[to] - scores[from] + 1;
    mu_why_list(why, instance, from, &reasons);
    for (uint32_t i = 0; i < reasons.count; i++) {
        if (reasons.items[i]->kind == MU_REASON_STICKINESS) {
            needed += mu_why_score(reasons.items[i], from);
        }
    }
    return needed > 0 && needed < MU_SCORE_INFINITY ? (int32_t)needed : 0;
}

static const char *
top_level_resource_id(const struct mu_plan *plan, uint32_t instance)
{
    while (plan->instances[instance].parent != MU_PLAN_NONE) {
        instance = plan->instances[instance].parent;
    }
    return plan->instances[instance].id;
}

static const char *
move_downtime_text(const struct mu_why *why, const struct mu_downtimes *downtimes,
                   const char *instance)
{
    for (uint32_t i = 0; i < downtimes->count; i++) {
        if (!downtimes->items[i].is_promotion &&
            strcmp(downtimes->items[i].service, instance) == 0) {
            return mu_downtime_text(why->arena, why->snapshot, why->plan, &downtimes->items[i]);
        }
    }
    return "it is restarted";
}

struct mu_rebalances
mu_rebalance_list_moves(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                        const struct mu_plan *plan)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_why why = {arena, snapshot, plan};
    struct mu_rebalances rebalances = {0};
    const struct mu_downtimes *downtimes = NULL;
    MU_VEC(struct mu_rebalance) list = {0};

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];
        struct mu_rebalance rebalance = {.from = place->node};

        if (place->node == MU_PLAN_NONE || place->primitive == MU_PLAN_NONE ||
            place->role < MU_ROLE_STARTED || place->is_failed ||
            !is_node_available(plan, place->node) ||
            config->resources[place->primitive].agent_class == MU_AGENT_FENCE ||
            config->resources[place->primitive].remote_node != MU_CONFIG_NONE) {
            continue;
        }
        rebalance.to = instance_target_node(plan, place);
        if (rebalance.to == MU_PLAN_NONE) {
            continue;
        }
        rebalance.stickiness =
            stickiness_needed_to_stay(&why, place->index, rebalance.from, rebalance.to);
        if (rebalance.stickiness == 0) {
            continue;
        }
        if (!downtimes) {
            downtimes = mu_downtime_estimate(arena, snapshot, plan);
        }
        rebalance.instance = plan->instances[place->index].id;
        rebalance.service = top_level_resource_id(plan, place->index);
        rebalance.cost = move_downtime_text(&why, downtimes, rebalance.instance);
        if (rebalance.stickiness > rebalances.stickiness) {
            rebalances.stickiness = rebalance.stickiness;
        }
        rebalances.services_count +=
            list.count == 0 || strcmp(list.items[list.count - 1].service, rebalance.service) != 0;
        *mu_vec_add(arena, &list) = rebalance;
    }
    rebalances.items = list.items;
    rebalances.count = (uint32_t)list.count;
    return rebalances;
}

enum { NAMES_MAX = 4 };

const char *
mu_rebalance_format_names(struct mu_arena *arena, const struct mu_rebalances *rebalances)
{
    struct mu_text_buffer text;
    const char *last = "";
    uint32_t named = 0;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < rebalances->count && named < NAMES_MAX; i++) {
        if (strcmp(rebalances->items[i].service, last) != 0) {
            last = rebalances->items[i].service;
            mu_text_buffer_add(&text, "%s%s", named > 0 ? ", " : "", last);
            named++;
        }
    }
    if (rebalances->services_count > named) {
        mu_text_buffer_add(&text, " and %u more", rebalances->services_count - named);
    }
    return text.data;
}

const char *
mu_rebalance_remedy(struct mu_arena *arena, int32_t stickiness)
{
    return mu_text_make(arena, "muster configure rsc_defaults resource-stickiness=%d", stickiness);
}
