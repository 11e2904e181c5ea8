/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/mounted.h"

#include "base/array.h"
#include "base/text.h"
#include "sched/score.h"

static bool
is_volume(const struct mu_config *config, uint32_t index)
{
    return mu_text_equal_or_null(config->resources[index].provider, "muster") &&
           mu_text_equal_or_null(config->resources[index].type, "volume");
}

/* Returns 'user' or an earlier member of its group, or MU_CONFIG_NONE. Members have consecutive
 * indices. */
static uint32_t
volume_find(const struct mu_config *config, uint32_t user)
{
    const uint32_t parent = config->resources[user].parent;

    for (uint32_t i = user; config->resources[i].parent == parent; i--) {
        if (is_volume(config, i)) {
            return i;
        }
        if (i == 0 || parent == MU_CONFIG_NONE) {
            break;
        }
    }
    return MU_CONFIG_NONE;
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

bool
mu_mounted_depends_on(const struct mu_config *config, uint32_t user, uint32_t base)
{
    const uint32_t volume = user == MU_CONFIG_NONE || base == MU_CONFIG_NONE
                                ? MU_CONFIG_NONE
                                : volume_find(config, user);

    return volume != MU_CONFIG_NONE &&
           ((volume <= base && base < user) || needs_promoted(config, volume, base));
}

static void
bases_keep(struct mu_sched *sched, const struct mu_sched_node *node, uint32_t user)
{
    static const struct mu_plan_reason reason = {.kind = MU_REASON_UNMANAGED};

    for (size_t i = 0; i < node->running.count; i++) {
        struct mu_sched_resource *one = node->running.items[i];

        if (one->is_managed && one->role != MU_ROLE_UNPROMOTED &&
            mu_mounted_depends_on(sched->config, user, one->config)) {
            one->is_managed = false;
            mu_score_give(sched, one, node->index, MU_SCORE_INFINITY, &reason);
        }
    }
}

void
mu_mounted_keep_bases(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        for (size_t k = 0; mu_state_is_well(node) && k < node->running.count; k++) {
            const struct mu_sched_resource *one = node->running.items[k];

            if (!one->is_managed && one->config != MU_STATE_NONE &&
                volume_find(sched->config, one->config) != MU_CONFIG_NONE) {
                bases_keep(sched, node, one->config);
            }
        }
    }
}
