/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/address_target.h"

#include "base/text.h"
#include "model/config_bundle.h"

static const char *
param_get(const struct mu_params *params, const char *name)
{
    return mu_pair_find(params->params, params->params_count, name);
}

static bool
is_in_other_namespace(const struct mu_params_context *context, const struct mu_params *params)
{
    const uint32_t bundle = mu_config_bundle_of(context->config, context->resource);
    const char *name = param_get(params, "network_namespace");

    return (name && *name) ||
           (bundle != MU_CONFIG_NONE &&
            mu_config_bundle_primitive(context->config, bundle) == context->resource);
}

/* The agent reports invalid parameters. */
static void
target_add(struct mu_arena *arena, struct mu_address_targets *all,
           const struct mu_params_context *context)
{
    struct mu_address_target one = {
        .kind = mu_address_link_classify(context->config, context->resource)};
    struct mu_params params;
    const char *nic;

    if (one.kind == MU_ADDRESS_NONE) {
        return;
    }
    mu_params_resolve_values(arena, context, "start", 0, &params);
    all->has_node_rules |= params.needs_node;
    all->next_change = mu_instant_min(all->next_change, params.next);
    if (is_in_other_namespace(context, &params) ||
        (!mu_ip_parse(param_get(&params, "ip"), &one.ip) &&
         !mu_ip_parse(param_get(&params, "ipv6addr"), &one.ip))) {
        return;
    }
    nic = param_get(&params, "nic");
    one.nic = nic ? nic : "";
    one.resource = context->config->resources[context->resource].id;
    one.prefix = mu_ip_parse_prefix(&one.ip, param_get(&params, "cidr_netmask"));
    if (one.kind == MU_ADDRESS_FOLLOWING &&
        !mu_ip_parse(param_get(&params, "gateway"), &one.gateway)) {
        one.has_auto_gateway = mu_text_equal_or_null(param_get(&params, "gateway"), "auto");
    }
    *mu_vec_add(arena, &all->list) = one;
}

struct mu_address_targets
mu_address_target_list(struct mu_arena *arena, struct mu_params_context context)
{
    struct mu_address_targets all = {.next_change = MU_INSTANT_NEVER};

    for (context.resource = 0; context.config && context.resource < context.config->resources_count;
         context.resource++) {
        target_add(arena, &all, &context);
    }
    return all;
}

bool
mu_address_target_is_unmonitored(const struct mu_snapshot *snapshot, uint32_t resource,
                                 uint32_t node)
{
    const struct mu_status_node *one = &snapshot->status->nodes[node];
    const char *report =
        mu_pair_find(one->attributes, one->attributes_count, MU_ADDRESS_LINK_ATTRIBUTE);

    return one->is_remote && (mu_text_equal_or_null(report, MU_ADDRESS_LINK_UNMONITORED) ||
                              mu_config_bundle_of(snapshot->config, resource) != MU_CONFIG_NONE);
}
