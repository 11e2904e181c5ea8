/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/panic.h"
#include "model/config_bundle.h"

uint32_t
mu_config_bundle_of(const struct mu_config *config, uint32_t index)
{
    uint32_t top = mu_config_outermost(config, index);

    return config->resources[top].kind == MU_RESOURCE_BUNDLE ? top : MU_CONFIG_NONE;
}

uint32_t
mu_config_bundle_clone(const struct mu_config *config, uint32_t bundle)
{
    const struct mu_config_resource *resource = &config->resources[bundle];
    uint32_t last = resource->first_child + resource->children_count - 1;

    return resource->children_count > 0 && config->resources[last].kind == MU_RESOURCE_CLONE
               ? last
               : MU_CONFIG_NONE;
}

uint32_t
mu_config_bundle_primitive(const struct mu_config *config, uint32_t bundle)
{
    uint32_t clone = mu_config_bundle_clone(config, bundle);

    return clone == MU_CONFIG_NONE ? MU_CONFIG_NONE : config->resources[clone].first_child;
}

/* How many resources each replica has. */
static uint32_t
resources_per_replica(const struct mu_config *config, uint32_t bundle)
{
    return 1U + (config->resources[bundle].bundle->ip_range_start ? 1U : 0U) +
           (mu_config_bundle_clone(config, bundle) != MU_CONFIG_NONE ? 1U : 0U);
}

struct mu_config_replica
mu_config_bundle_replica(const struct mu_config *config, uint32_t bundle, uint32_t number)
{
    const struct mu_config_resource *resource = &config->resources[bundle];
    uint32_t count = resources_per_replica(config, bundle);
    uint32_t first = resource->first_child + number * count;

    mu_assert(number < (uint32_t)resource->bundle->replicas);
    return (struct mu_config_replica){
        .container = first,
        .address = resource->bundle->ip_range_start ? first + 1 : MU_CONFIG_NONE,
        .connection = mu_config_bundle_clone(config, bundle) != MU_CONFIG_NONE ? first + count - 1
                                                                               : MU_CONFIG_NONE,
    };
}

uint32_t
mu_config_bundle_number(const struct mu_config *config, uint32_t index)
{
    uint32_t parent = config->resources[index].parent;

    if (parent == MU_CONFIG_NONE || config->resources[parent].kind != MU_RESOURCE_BUNDLE ||
        config->resources[index].kind != MU_RESOURCE_PRIMITIVE) {
        return MU_CONFIG_NONE;
    }
    return (index - config->resources[parent].first_child) / resources_per_replica(config, parent);
}
