/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the host of a placement. Unlike intent.c, this is below the stages of the scheduler. */

#include "model/config_bundle.h"
#include "sched/intent.h"

uint32_t
mu_intent_find_host_node(const struct mu_snapshot *snapshot, const struct mu_plan_placement *all,
                         uint32_t count, const struct mu_plan_placement *one)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_config_node *node;
    uint32_t container;

    if (one->node == MU_PLAN_NONE || one->primitive == MU_PLAN_NONE ||
        mu_config_bundle_of(config, one->primitive) == MU_CONFIG_NONE) {
        return one->node;
    }
    node = mu_config_find_node(config, snapshot->status->nodes[one->node].name);
    container = node && node->remote_kind == MU_REMOTE_KIND_BUNDLE
                    ? node->container
                    : config->resources[one->primitive].container;
    for (uint32_t i = 0; i < count && container != MU_CONFIG_NONE; i++) {
        if (all[i].primitive == container && all[i].node != MU_PLAN_NONE) {
            return all[i].node;
        }
    }
    return one->node;
}
