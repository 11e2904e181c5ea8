/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/link_loss.h"

#include "base/text.h"
#include "model/address_link.h"
#include "sched/sched.h"
#include "whatif/inject.h"

const char *
mu_link_loss_explain(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                     const struct mu_plan *plan, uint32_t primitive)
{
    const char *text = NULL;

    if (mu_address_link_classify(snapshot->config, primitive) == MU_ADDRESS_NONE) {
        return NULL;
    }
    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];
        struct mu_address_link link;

        if (place->primitive != primitive || place->node == MU_PLAN_NONE) {
            continue;
        }
        link = mu_address_link_get(snapshot, primitive, place->node);
        if (!mu_address_link_is_lost(link.state)) {
            return NULL;
        }
        text = mu_text_make(arena, "on %s, %s", snapshot->status->nodes[place->node].name,
                            mu_address_link_describe(arena, &link));
    }
    return text;
}

const char *
mu_link_loss_check_drain(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                         const char *node, enum mu_address_kind kind)
{
    const uint32_t index = snapshot ? mu_status_find_node(snapshot->status, node) : MU_CONFIG_NONE;
    const struct mu_plan *plan;

    if (index == MU_CONFIG_NONE || !mu_address_link_has_reports(snapshot->status)) {
        return NULL;
    }
    snapshot = mu_inject_node_standby(arena, snapshot, index);
    plan = mu_sched_plan(arena, snapshot, MU_SCHED_AHEAD);
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *place = &plan->before[i];
        const char *cause = place->node == index && mu_address_link_classify(
                                                        snapshot->config, place->primitive) == kind
                                ? mu_link_loss_explain(arena, snapshot, plan, place->primitive)
                                : NULL;

        if (cause && !mu_address_link_is_lost(
                         mu_address_link_get(snapshot, place->primitive, index).state)) {
            return mu_text_make(arena, "resource \"%s\" would be unreachable: %s", place->resource,
                                cause);
        }
    }
    return NULL;
}
