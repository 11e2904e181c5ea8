/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence devices: lists each device with the nodes that the configuration lets it fence.
 * No device is contacted; "fence check" does that. */

#include <jansson.h>

#include "model/device.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/commands.h"

static json_t *
device_to_json(struct mu_arena *arena, const struct mu_snapshot *snapshot, uint32_t index)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_params_context device = {
        .config = config, .resource = index, .now_ms = snapshot->now_ms};
    /* No list names the empty node, so only a device without a list accepts it. */
    bool is_dynamic = mu_device_knows(arena, &device, "", NULL);
    json_t *targets = json_array();

    for (uint32_t i = 0; !is_dynamic && i < snapshot->status->nodes_count; i++) {
        const char *name = snapshot->status->nodes[i].name;

        if (mu_device_knows(arena, &device, name, NULL)) {
            (void)json_array_append_new(targets, json_string(name));
        }
    }
    return json_pack("{s:s, s:s?, s:b, s:b, s:o}", "id", config->resources[index].id, "agent",
                     config->resources[index].type, "enabled", mu_device_is_enabled(config, index),
                     "dynamic", is_dynamic, "targets", targets);
}

static void
device_print(const json_t *device)
{
    const json_t *targets = json_object_get(device, "targets");

    mu_output_format("%s (%s%s):", mu_field_text(device, "id"), mu_field_text(device, "agent"),
                     mu_field_is_true(device, "enabled") ? "" : ", disabled");
    for (size_t i = 0; i < json_array_size(targets); i++) {
        mu_output_format(" %s", json_string_value(json_array_get(targets, i)));
    }
    mu_output_line(mu_field_is_true(device, "dynamic") ? " the nodes that the device reports"
                   : json_array_size(targets) == 0     ? " no node"
                                                       : "");
}

int
mu_muster_fence_devices(struct mu_tool *tool, int argc, char **argv)
{
    const struct mu_snapshot *snapshot;
    json_auto_t *devices = NULL;
    int code = mu_snapshot_get(tool, &snapshot);

    if (code) {
        return code;
    }
    devices = json_array();
    for (uint32_t i = 0; i < snapshot->config->resources_count; i++) {
        const struct mu_config_resource *resource = &snapshot->config->resources[i];

        if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class == MU_AGENT_FENCE) {
            (void)json_array_append_new(devices, device_to_json(&tool->arena, snapshot, i));
        }
    }
    if (!mu_tool_answer(tool, json_pack("{s:O}", "devices", devices))) {
        for (size_t i = 0; i < json_array_size(devices); i++) {
            device_print(json_array_get(devices, i));
        }
        if (json_array_size(devices) == 0) {
            mu_output_line("No fence device is configured.");
        }
    }
    return MU_TOOL_OK;
}
