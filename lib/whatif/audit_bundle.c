/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/audit_bundle.h"

#include "model/config_bundle.h"

bool
mu_audit_bundle_is_service(const struct mu_config *config, uint32_t index)
{
    const struct mu_config_resource *resource = &config->resources[index];

    if (resource->kind == MU_RESOURCE_BUNDLE) {
        return mu_config_bundle_primitive(config, index) == MU_CONFIG_NONE;
    }
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class != MU_AGENT_FENCE &&
           resource->remote_node == MU_CONFIG_NONE && !resource->is_implied;
}

uint32_t
mu_audit_bundle_of_container(const struct mu_config *config, uint32_t index)
{
    uint32_t number = mu_config_bundle_number(config, index);
    uint32_t bundle = config->resources[index].parent;

    return number != MU_CONFIG_NONE &&
                   mu_config_bundle_replica(config, bundle, number).container == index
               ? bundle
               : MU_CONFIG_NONE;
}
