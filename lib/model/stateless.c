/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/stateless.h"

#include "base/value.h"
#include "model/config_bundle.h"
#include "model/lookup.h"
#include "model/params.h"

static bool
is_fence_device(const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class == MU_AGENT_FENCE;
}

static bool
writes_shared_data(const struct mu_config_resource *resource)
{
    static const char *const agents[] = {
        "Filesystem", "LVM",  "LVM-activate",     "Raid1",  "VirtualDomain", "Xen",
        "ZFS",        "drbd", "iSCSILogicalUnit", "mdraid", "volume",
    };

    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class == MU_AGENT_OCF &&
           MU_ANY(agent, agents, sizeof(agents) / sizeof(agents[0]),
                  mu_text_equal(*agent, resource->type));
}

bool
mu_stateless_is_declared(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    return !is_fence_device(&config->resources[resource]) &&
           mu_value_bool(mu_lookup_meta(config, resource, now_ms, "stateless"), false);
}

enum mu_stateless_conflict
mu_stateless_find_conflict(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    const struct mu_config_resource *own = &config->resources[resource];
    const char *condition = mu_lookup_meta(config, resource, now_ms, "requires");

    if (own->remote_node != MU_CONFIG_NONE || own->guest_node != MU_CONFIG_NONE || own->bundle ||
        mu_config_bundle_of(config, resource) != MU_CONFIG_NONE) {
        return MU_STATELESS_NODE;
    }
    if (writes_shared_data(own)) {
        return MU_STATELESS_STORAGE;
    }
    for (uint32_t at = resource; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        if (config->resources[at].kind == MU_RESOURCE_CLONE &&
            (config->resources[at].is_legacy_master ||
             mu_value_bool(mu_lookup_meta(config, at, now_ms, "promotable"), false))) {
            return MU_STATELESS_PROMOTABLE;
        }
    }
    return mu_text_equal_or_null(condition, "fencing") ||
                   mu_text_equal_or_null(condition, "unfencing")
               ? MU_STATELESS_REQUIRES
               : MU_STATELESS_NO_CONFLICT;
}

bool
mu_stateless_applies(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    return resource != MU_CONFIG_NONE && mu_stateless_is_declared(config, resource, now_ms) &&
           mu_stateless_find_conflict(config, resource, now_ms) == MU_STATELESS_NO_CONFLICT;
}

bool
mu_stateless_applies_to_all(const struct mu_config *config, int64_t now_ms)
{
    bool has_service = false;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (config->resources[i].kind != MU_RESOURCE_PRIMITIVE ||
            is_fence_device(&config->resources[i])) {
            continue;
        }
        if (!mu_stateless_applies(config, i, now_ms)) {
            return false;
        }
        has_service = true;
    }
    return has_service;
}

bool
mu_stateless_retries_stop(const struct mu_config *config, uint32_t resource, int64_t now_ms,
                          struct mu_arena *scratch)
{
    const struct mu_params_context context = {
        .config = config, .resource = resource, .now_ms = now_ms};
    struct mu_params params;

    if (!mu_stateless_applies(config, resource, now_ms)) {
        return false;
    }
    mu_params_resolve_values(scratch, &context, "stop", 0, &params);
    return params.on_fail != MU_ON_FAIL_BLOCK;
}
