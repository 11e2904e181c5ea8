/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/delay_check.h"

#include "base/array.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/status.h"

static bool
has_delay(const struct mu_params_context *device, struct mu_arena *scratch, const char *target)
{
    return mu_device_delay_ms(scratch, device, "pcmk_delay_base", target) > 0 ||
           mu_device_delay_ms(scratch, device, "pcmk_delay_max", target) > 0;
}

/* Returns the device that is tried first for 'target', or MU_CONFIG_NONE if the configuration does
 * not tell. Levels that select nodes by an attribute depend on the status. */
static uint32_t
first_device_find(struct mu_params_context context, struct mu_arena *scratch, const char *target)
{
    const struct mu_config *config = context.config;
    const struct mu_status_node node = {.name = target};
    const struct mu_config_level *topology;
    const struct mu_config_level *first = NULL;

    if (MU_ANY(level, config->levels, config->levels_count, level->target_attribute)) {
        return MU_CONFIG_NONE;
    }
    context.node = &node;
    topology = mu_device_topology_find(&context);
    context.node = NULL;
    for (uint32_t i = 0; topology && i < config->levels_count; i++) {
        const struct mu_config_level *level = &config->levels[i];

        if (mu_device_level_belongs(level, topology) && (!first || level->level < first->level) &&
            level->devices_count > 0 && mu_device_level_works(scratch, &context, level, target)) {
            first = level;
        }
    }
    for (uint32_t i = 0; !topology && i < config->devices_count; i++) {
        context.resource = config->devices[i];
        if (mu_device_is_enabled(config, context.resource) &&
            !mu_lease_is_device(config, context.resource) &&
            mu_device_knows(scratch, &context, target, NULL)) {
            return context.resource;
        }
    }
    return first ? mu_config_find_resource(config, first->devices[0]) : MU_CONFIG_NONE;
}

/* The same delay on each of a node's devices is common, and does what the user has meant. */
static void
order_check(const struct mu_params_context *device, struct mu_arena *scratch,
            struct mu_report *report)
{
    const struct mu_config *config = device->config;

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const char *target = config->nodes[i].name;
        struct mu_params_context first = *device;

        if (!has_delay(device, scratch, target) ||
            !mu_device_knows(scratch, device, target, NULL)) {
            continue;
        }
        first.resource = first_device_find(*device, scratch, target);
        if (first.resource != MU_CONFIG_NONE && !has_delay(&first, scratch, target)) {
            mu_report_warning(report, NULL, NULL,
                              "fence device \"%.80s\": the delay for \"%.80s\" has no effect, "
                              "because only the first device that is tried waits; set the delay "
                              "on \"%.80s\"",
                              config->resources[device->resource].id, target,
                              config->resources[first.resource].id);
            return;
        }
    }
}

void
mu_delay_check(const struct mu_params_context *device, struct mu_arena *scratch,
               struct mu_report *report)
{
    const char *name = mu_device_find_unknown_delay_target(scratch, device);

    if (name) {
        mu_report_warning(report, NULL, NULL,
                          "fence device \"%.80s\": the delay for \"%.80s\" has no effect, because "
                          "the cluster has no such node; correct the name in pcmk_delay_base",
                          device->config->resources[device->resource].id, name);
    }
    if (mu_device_is_enabled(device->config, device->resource) &&
        (mu_device_param(device, "pcmk_delay_base") || mu_device_param(device, "pcmk_delay_max"))) {
        order_check(device, scratch, report);
    }
}
