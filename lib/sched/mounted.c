/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/mounted.h"

#include "base/array.h"
#include "base/text.h"
#include "sched/score.h"

static bool
is_unmanaged_volume(const struct mu_config *config, const struct mu_sched_resource *resource)
{
    return !resource->is_managed && resource->config != MU_STATE_NONE &&
           mu_text_equal_or_null(config->resources[resource->config].provider, "muster") &&
           mu_text_equal_or_null(config->resources[resource->config].type, "volume");
}

static bool
needs_promoted(const struct mu_config *config, uint32_t volume, uint32_t device)
{
    return MU_ANY(
        one, config->colocations, config->colocations_count,
        one->score == MU_SCORE_INFINITY && one->primary_role == MU_ROLE_PROMOTED &&
            one->primary == mu_config_outermost(config, device) &&
            (one->dependent == volume || one->dependent == mu_config_outermost(config, volume)));
}

static void
devices_keep(struct mu_sched *sched, const struct mu_sched_node *node, uint32_t volume)
{
    static const struct mu_plan_reason reason = {.kind = MU_REASON_UNMANAGED};

    for (size_t i = 0; i < node->running.count; i++) {
        struct mu_sched_resource *one = node->running.items[i];

        if (one->is_managed && one->role == MU_ROLE_PROMOTED && one->config != MU_STATE_NONE &&
            needs_promoted(sched->config, volume, one->config)) {
            one->is_managed = false;
            mu_score_give(sched, one, node->index, MU_SCORE_INFINITY, &reason);
        }
    }
}

void
mu_mounted_keep_devices(struct mu_sched *sched)
{
    for (uint32_t i = 0; sched->config->colocations_count > 0 && i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        for (size_t k = 0; mu_state_is_well(node) && k < node->running.count; k++) {
            if (is_unmanaged_volume(sched->config, node->running.items[k])) {
                devices_keep(sched, node, node->running.items[k]->config);
            }
        }
    }
}
