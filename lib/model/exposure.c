/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/exposure.h"

#include "model/config_bundle.h"
#include "model/device.h"
#include "model/names.h"
#include "model/secret.h"

bool
mu_exposure_may_run_on_remote(const struct mu_params_context *context)
{
    const struct mu_config *config = context->config;
    const struct mu_config_resource *resource = &config->resources[context->resource];
    const struct mu_config_node *node =
        context->node ? mu_config_find_node(config, context->node->name) : NULL;
    uint32_t bundle = mu_config_bundle_of(config, context->resource);
    bool is_contained =
        bundle != MU_CONFIG_NONE && mu_config_bundle_primitive(config, bundle) == context->resource;

    if (!node || resource->agent_class == MU_AGENT_FENCE ||
        resource->remote_node != MU_CONFIG_NONE) {
        return false;
    }
    if (node->remote_kind == MU_REMOTE_KIND_BUNDLE || is_contained) {
        return is_contained && node->connection != MU_CONFIG_NONE &&
               mu_config_bundle_of(config, node->connection) == bundle;
    }
    return !mu_device_is_banned(context) &&
           (config->options.symmetric_cluster || mu_device_is_opted_in(context));
}

const struct mu_pair *
mu_exposure_mask_secrets(struct mu_arena *arena, const struct mu_pair *params, uint32_t count)
{
    struct mu_pair *masked = NULL;

    for (uint32_t i = 0; i < count; i++) {
        const char *value = mu_names_is_secret(params[i].name, strlen(params[i].name))
                                ? MU_NAMES_HIDDEN
                                : mu_secret_mask(arena, params[i].value, MU_SECRET_URL_TOKENS);

        if (value != params[i].value) {
            masked = masked ? masked : mu_arena_copy(arena, params, count * sizeof(*params));
            masked[i].value = value;
        }
    }
    return masked ? masked : params;
}
