/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/left_alone.h"

#include "sched/action.h"
#include "sched/explain.h"
#include "sched/history.h"
#include "sched/recurring.h"
#include "sched/setup.h"

/* The plan has no resource for what is left alone, but an action needs one. */
static struct mu_sched_resource *
stand_in_get(struct mu_sched *sched, const struct mu_status_resource *known)
{
    uint32_t index = mu_index_find(&sched->by_id, known->id);

    return index != MU_INDEX_NONE ? sched->resources.items[index] : mu_setup_removed(sched, known);
}

/* No connection has ever run, so none needs a stop. */
static void
removed_forget(struct mu_sched *sched, uint32_t node)
{
    const struct mu_status_node *status = sched->nodes[node].status;

    for (uint32_t i = 0; i < status->resources_count; i++) {
        const struct mu_status_resource *known = &status->resources[i];

        if (known->ops_count > 0 && mu_config_is_connection(known->provider, known->type) &&
            mu_config_find_resource(sched->config, known->id) == MU_CONFIG_NONE) {
            mu_recurring_delete_history(sched, stand_in_get(sched, known), node, true);
        }
    }
}

static bool
has_discovery_limit(const struct mu_config *config, uint32_t primitive)
{
    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *location = &config->locations[i];

        for (uint32_t at = primitive;
             location->discovery != MU_DISCOVERY_ALWAYS && at != MU_CONFIG_NONE;
             at = config->resources[at].parent) {
            if (location->resource == at) {
                return true;
            }
        }
    }
    return false;
}

static void
probes_make(struct mu_sched *sched, uint32_t node)
{
    const struct mu_config *config = sched->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];
        const struct mu_status_resource known = {.id = one->id,
                                                 .class_name = one->class_name,
                                                 .provider = one->provider,
                                                 .type = one->type};
        struct mu_sched_action *probe;

        if (one->kind != MU_RESOURCE_PRIMITIVE || one->is_implied ||
            one->agent_class == MU_AGENT_FENCE ||
            !config->resources[mu_config_outermost(config, i)].is_only_kept ||
            mu_history_find(sched->nodes[node].status, one->id) || has_discovery_limit(config, i)) {
            continue;
        }
        probe = mu_action_new_probe(sched, stand_in_get(sched, &known), node);
        probe->expected_rc = MU_RC_NOT_RUNNING;
        mu_explain_cause(sched, probe, "its state on this node is unknown");
    }
}

void
mu_left_alone_run(struct mu_sched *sched)
{
    for (uint32_t i = 0; sched->status->is_without_remote && i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        if (!node->is_online || node->is_unclean || node->is_remote) {
            continue;
        }
        removed_forget(sched, i);
        if (node->is_shutting_down && sched->options->enable_startup_probes) {
            probes_make(sched, i);
        }
    }
}
