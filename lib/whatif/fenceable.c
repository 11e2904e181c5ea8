/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/fenceable.h"

#include "base/array.h"
#include "base/text.h"
#include "model/device.h"

static bool
is_device_broken(const struct mu_fenceable *means, uint32_t device)
{
    return device != MU_CONFIG_NONE && means->broken && means->broken[device];
}

static bool
is_level_usable(const struct mu_fenceable *means, const struct mu_config_level *level,
                bool has_lease)
{
    const struct mu_config *config = means->snapshot->config;

    return !MU_ANY(device, level->devices, level->devices_count,
                   mu_lease_is_device_name(config, *device)
                       ? !has_lease
                       : means->is_every_device_broken ||
                             is_device_broken(means, mu_config_find_resource(config, *device)));
}

bool
mu_fenceable_can_fence_node(const struct mu_fenceable *means, uint32_t node, struct mu_arena *arena)
{
    const struct mu_snapshot *snapshot = means->snapshot;
    const struct mu_config *config = snapshot->config;
    const struct mu_params_context context = {
        .config = config, .node = &snapshot->status->nodes[node], .now_ms = snapshot->now_ms};
    const char *name = context.node->name;
    const struct mu_config_level *topology = mu_device_topology_find(&context);
    bool has_lease = means->leases && !mu_leases_explain_unfenceable(means->leases, node, arena);

    for (uint32_t i = 0; topology && i < config->levels_count; i++) {
        const struct mu_config_level *level = &config->levels[i];

        if (mu_device_level_belongs(level, topology) && is_level_usable(means, level, has_lease) &&
            mu_lease_level_works(arena, &context, level, name)) {
            return true;
        }
    }
    for (uint32_t i = 0; !topology && !means->is_every_device_broken && i < config->resources_count;
         i++) {
        const struct mu_params_context device = {
            .config = config, .resource = i, .now_ms = snapshot->now_ms};

        if (!is_device_broken(means, i) && mu_device_is_enabled(config, i) &&
            !mu_lease_is_device(config, i) && mu_device_knows(arena, &device, name, NULL)) {
            return true;
        }
    }
    return !topology && has_lease;
}

const char *
mu_fenceable_explain(const struct mu_fenceable *means, uint32_t node, const char *device_fault,
                     const char *broken_text, struct mu_arena *arena)
{
    const struct mu_fenceable devices = {.snapshot = means->snapshot};
    bool is_covered = means->leases && (means->leases->nodes[node].is_covered ||
                                        means->snapshot->status->nodes[node].is_remote);
    const char *lease_fault =
        is_covered ? mu_leases_explain_unfenceable(means->leases, node, arena) : NULL;
    struct mu_fenceable known = *means;
    const char *cause;

    known.is_every_device_broken = device_fault != NULL;
    if (mu_fenceable_can_fence_node(&known, node, arena)) {
        return NULL;
    }
    if (!mu_fenceable_can_fence_node(&devices, node, arena) && (lease_fault || !is_covered)) {
        return lease_fault ? lease_fault : "no fence device is configured for the node";
    }
    known.is_every_device_broken = false;
    cause = mu_fenceable_can_fence_node(&known, node, arena) ? device_fault : broken_text;
    return lease_fault ? mu_text_make(arena, "%s, and %s", cause, lease_fault) : cause;
}
