/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/delay_check.h"

#include "model/device.h"

static bool
has_delay(const struct mu_params_context *device, struct mu_arena *scratch, const char *target)
{
    return mu_device_delay_ms(scratch, device, "pcmk_delay_base", target) > 0 ||
           mu_device_delay_ms(scratch, device, "pcmk_delay_max", target) > 0;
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
        first.resource = mu_device_find_first(scratch, *device, target);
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
