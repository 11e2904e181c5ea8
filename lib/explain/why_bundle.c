/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "explain/why_bundle.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/config_bundle.h"

const char *
mu_why_bundle_find_id(const struct mu_why *why, uint32_t instance)
{
    const struct mu_config *config = why->snapshot->config;
    uint32_t index = why->plan->instances[instance].config;
    uint32_t bundle = index == MU_PLAN_NONE ? MU_CONFIG_NONE : mu_config_bundle_of(config, index);

    return bundle == MU_CONFIG_NONE ? NULL : config->resources[bundle].id;
}

const char *
mu_why_bundle_explain_exclusion(const struct mu_why *why, uint32_t instance, uint32_t node)
{
    const struct mu_config *config = why->snapshot->config;
    const struct mu_plan_instance *about = &why->plan->instances[instance];
    const struct mu_config_node *there =
        mu_config_find_node(config, why->snapshot->status->nodes[node].name);
    bool is_replica = there && there->remote_kind == MU_REMOTE_KIND_BUNDLE;
    uint32_t bundle =
        about->config == MU_PLAN_NONE ? MU_CONFIG_NONE : mu_config_bundle_of(config, about->config);
    const char *colon = strrchr(about->id, ':');
    int64_t number;

    if (bundle == MU_CONFIG_NONE || mu_config_bundle_primitive(config, bundle) != about->config) {
        return is_replica ? "the node is inside a bundle and runs only the bundle's primitive"
                          : NULL;
    }
    if (is_replica && config->resources[there->connection].parent == bundle && colon &&
        mu_text_parse_int64(colon + 1, &number) == 0 &&
        number == mu_config_bundle_number(config, there->connection)) {
        return NULL;
    }
    return mu_text_make(why->arena, "it runs only inside its replica of bundle %s",
                        config->resources[bundle].id);
}

uint32_t
mu_why_bundle_find_placed_instance(const struct mu_why *why, uint32_t instance, bool is_inside)
{
    const struct mu_config *config = why->snapshot->config;
    const struct mu_plan_instance *all = why->plan->instances;
    uint32_t bundle = all[instance].config;
    uint32_t inner;

    if (bundle == MU_PLAN_NONE || !config->resources[bundle].bundle) {
        return MU_PLAN_NONE;
    }
    inner = is_inside ? mu_config_bundle_primitive(config, bundle) : MU_CONFIG_NONE;
    return MU_FIND_INDEX(
        item, all, why->plan->instances_count, MU_PLAN_NONE,
        item->node != MU_PLAN_NONE && item->role_after >= MU_ROLE_STARTED &&
            (inner == MU_CONFIG_NONE ? item->parent == instance : item->config == inner));
}
