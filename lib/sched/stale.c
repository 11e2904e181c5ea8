/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/stale.h"

#include "base/array.h"
#include "base/value.h"
#include "sched/bundle.h"
#include "sched/instance.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/score.h"

struct mu_failure_mark
mu_stale_find_series(const struct mu_sched *sched, const struct mu_sched_resource *part,
                     uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;

    return mu_failure_mark_find(status->attributes, status->attributes_count, MU_MARK_SERIES,
                                part->name);
}

const char *
mu_stale_make_score_name(struct mu_sched *sched, const struct mu_sched_resource *part)
{
    return mu_text_make(sched->arena, "master-%s", part->name);
}

int32_t /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
mu_stale_get_agent_score(struct mu_sched *sched, const struct mu_sched_resource *part,
                         uint32_t node)
{
    const uint32_t owner =
        node == MU_STATE_NONE ? node : mu_bundle_attribute_node(sched, part, node, false);
    int32_t sum =
        owner == MU_STATE_NONE
            ? 0
            : mu_value_score(
                  mu_node_state_attribute(sched, owner, mu_stale_make_score_name(sched, part)), 0);

    for (uint32_t i = 0; i < part->children_count; i++) {
        sum = mu_score_add(sum, mu_stale_get_agent_score(sched, part->children[i], node));
    }
    return sum;
}

static bool
is_stale(const struct mu_sched *sched, const struct mu_sched_resource *part)
{
    return part->assigned != MU_STATE_NONE && part->config != MU_STATE_NONE &&
           mu_stale_find_series(sched, part, part->assigned).is_stale &&
           mu_failure_backoff_ms(sched->config, part->config, sched->now_ms) > 0 &&
           !mu_failure_retries_any_replica(sched->config, part->config, sched->now_ms);
}

bool
mu_stale_bars_promotion(struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    const struct mu_sched_resource *clone = instance->parent;
    int32_t score;

    if (!(is_stale(sched, instance) ||
          MU_ANY(part, instance->children, instance->children_count, is_stale(sched, *part)) ||
          (instance->replica && is_stale(sched, instance->replica->container))) ||
        mu_order_state_of(instance, true) == MU_ROLE_PROMOTED) {
        return false;
    }
    score = mu_stale_get_agent_score(sched, instance, mu_instance_node_of(instance));
    return score <= 0 || mu_order_state_of(instance, true) <= MU_ROLE_STOPPED ||
           (clone->traits->promoted_max == 1 &&
            MU_ANY(other, clone->children, clone->children_count,
                   mu_order_state_of(*other, true) == MU_ROLE_PROMOTED && !(*other)->is_failed &&
                       mu_stale_get_agent_score(sched, *other, mu_instance_node_of(*other)) >
                           score));
}
