/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/lease.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "model/device.h"
#include "model/names.h"
#include "model/option.h"
#include "model/witness.h"

enum mu_lease_agent
mu_lease_classify_agent(const char *type)
{
    if (strcmp(type, "fence_watchdog") == 0) {
        return MU_LEASE_AGENT_WATCHDOG;
    }
    return strcmp(type, "fence_sbd") == 0 || strcmp(type, "external/sbd") == 0
               ? MU_LEASE_AGENT_SBD
               : MU_LEASE_AGENT_NONE;
}

bool
mu_lease_is_device(const struct mu_config *config, uint32_t index)
{
    const struct mu_config_resource *resource = &config->resources[index];

    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class == MU_AGENT_FENCE &&
           mu_lease_classify_agent(resource->type) != MU_LEASE_AGENT_NONE;
}

static bool
is_enabled_device(const struct mu_config *config, uint32_t index)
{
    return mu_lease_is_device(config, index) && mu_device_is_enabled(config, index);
}

uint32_t
mu_lease_list_disks(struct mu_arena *arena, const struct mu_params_context *device,
                    const char ***ret_disks)
{
    static const char separators[] = ",; \t\n";
    const char *list = mu_device_param(device, "devices");
    MU_VEC(const char *) disks = {0};

    list = list ? list : mu_device_param(device, "sbd_device");
    while (list && *(list += strspn(list, separators))) {
        size_t length = strcspn(list, separators);

        *mu_vec_add(arena, &disks) = mu_arena_strndup(arena, list, length);
        list += length;
    }
    *ret_disks = disks.items;
    return (uint32_t)disks.count;
}

static bool
is_witness_configured(const char *value)
{
    return value && *value && strcmp(value, "none") != 0;
}

struct mu_lease_policy
mu_lease_read_policy(struct mu_arena *arena, const struct mu_config *config, int64_t now_ms)
{
    struct mu_lease_policy policy = {.disk_device = MU_CONFIG_NONE};
    struct mu_config_options options;

    mu_config_options_at(config, now_ms, &options, NULL);
    /* A watchdog counts seconds, and the outage is a promise: it is rounded up. */
    policy.outage_ms = (options.self_fencing_outage_ms + 999) / 1000 * 1000;
    policy.least_ms =
        options.fencing_watchdog_timeout_ms < 0 ? -1 : options.fencing_watchdog_timeout_ms;
    if (is_witness_configured(options.self_fencing_witness)) {
        policy.witness = options.self_fencing_witness;
    }
    policy.is_on = options.self_fencing || policy.least_ms != 0;
    for (uint32_t at = 0; at < config->devices_count; at++) {
        const uint32_t i = config->devices[at];
        const struct mu_params_context device = {.config = config, .resource = i, .now_ms = now_ms};
        const char **disks;
        uint32_t count;

        if (!is_enabled_device(config, i)) {
            continue;
        }
        policy.is_on = true;
        if (policy.disk_device != MU_CONFIG_NONE ||
            mu_lease_classify_agent(config->resources[i].type) != MU_LEASE_AGENT_SBD) {
            continue;
        }
        policy.disk_device = i;
        count = mu_lease_list_disks(arena, &device, &disks);
        for (uint32_t k = 0; k < count && k < MU_LEASE_DISKS_MAX; k++) {
            policy.disks[policy.disks_count++] = disks[k];
        }
    }
    policy.is_on &= options.fencing_enabled;
    return policy;
}

bool
mu_lease_has_arbiter(const struct mu_lease_policy *policy)
{
    return policy->witness || policy->disk_device != MU_CONFIG_NONE;
}

bool
mu_lease_is_property(const char *name)
{
    return mu_names_is_among(name, "self-fencing self-fencing-outage self-fencing-witness");
}

const char *
mu_lease_validate_property(struct mu_arena *arena, const char *name, const char *value)
{
    const struct mu_option *option = mu_option_find(MU_SCOPE_CLUSTER, name);
    struct mu_witness_address address;
    const char *fault;
    int64_t ms;

    if (!mu_lease_is_property(name) || strcmp(value, "#default") == 0) {
        return NULL;
    }
    if (option->type == MU_OPTION_TEXT) {
        return is_witness_configured(value) ? mu_witness_parse(value, &address) : NULL;
    }
    fault = mu_option_judge(option, value, arena);
    if (!fault && option->type == MU_OPTION_DURATION && mu_text_parse_duration(value, &ms) == 0 &&
        ms % 1000 != 0) {
        return mu_text_make(arena,
                            "is not a whole number of seconds, as the timeout of a watchdog "
                            "must be; specify %" PRId64 "s",
                            ms / 1000 + 1);
    }
    return fault;
}

const char *
mu_lease_validate_change(struct mu_arena *arena, const struct mu_config *config,
                         const struct mu_config *former)
{
    for (uint32_t i = 0; i < config->properties.count; i++) {
        const struct mu_config_block *block = &config->properties.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const struct mu_pair *pair = &block->pairs[k];
            const char *fault =
                pair->value ? mu_lease_validate_property(arena, pair->name, pair->value) : NULL;

            if (fault && !(former && mu_text_equal_or_null(mu_config_option(former, pair->name),
                                                           pair->value))) {
                return mu_text_make(arena, "%s=%.80s %s", pair->name, pair->value, fault);
            }
        }
    }
    return NULL;
}

bool
mu_lease_allows_target(struct mu_arena *arena, const struct mu_params_context *context,
                       const char *target, uint32_t *ret_device)
{
    const struct mu_lease_policy policy =
        mu_lease_read_policy(arena, context->config, context->now_ms);
    struct mu_params_context device = *context;
    bool has_device = false;

    *ret_device = MU_CONFIG_NONE;
    for (uint32_t at = 0; policy.is_on && at < context->config->devices_count; at++) {
        const uint32_t i = context->config->devices[at];

        if (!is_enabled_device(context->config, i)) {
            continue;
        }
        has_device = true;
        device.resource = i;
        if ((*ret_device == MU_CONFIG_NONE || i == policy.disk_device) &&
            mu_device_knows(arena, &device, target, NULL)) {
            *ret_device = i;
        }
    }
    return policy.is_on && (!has_device || *ret_device != MU_CONFIG_NONE);
}

bool
mu_lease_is_device_name(const struct mu_config *config, const char *name)
{
    uint32_t index = mu_config_find_resource(config, name);

    if (index != MU_CONFIG_NONE && config->resources[index].kind == MU_RESOURCE_PRIMITIVE &&
        config->resources[index].agent_class == MU_AGENT_FENCE) {
        return mu_lease_is_device(config, index);
    }
    return strcmp(name, MU_LEASE_DEVICE) == 0;
}

bool
mu_lease_level_works(struct mu_arena *arena, const struct mu_params_context *context,
                     const struct mu_config_level *level, const char *target)
{
    for (uint32_t i = 0; i < level->devices_count; i++) {
        const struct mu_config_level one = {.devices = &level->devices[i], .devices_count = 1};
        uint32_t index = mu_config_find_resource(context->config, level->devices[i]);
        bool is_builtin = mu_lease_is_device_name(context->config, level->devices[i]) &&
                          (index == MU_CONFIG_NONE || !mu_lease_is_device(context->config, index));

        if (is_builtin ? !mu_lease_allows_target(arena, context, target, &index)
                       : !mu_device_level_works(arena, context, &one, target)) {
            return false;
        }
    }
    return level->devices_count > 0;
}

bool
mu_lease_covers_node(struct mu_arena *arena, const struct mu_params_context *context)
{
    const struct mu_config *config = context->config;
    const struct mu_config_level *first = mu_device_topology_find(context);
    uint32_t device;

    if (!mu_lease_allows_target(arena, context, context->node->name, &device)) {
        return false;
    }
    for (uint32_t i = 0; first && i < config->levels_count; i++) {
        const struct mu_config_level *level = &config->levels[i];

        for (uint32_t k = 0; k < level->devices_count; k++) {
            if (mu_lease_is_device_name(config, level->devices[k]) &&
                mu_device_level_belongs(level, first) &&
                mu_lease_level_works(arena, context, level, context->node->name)) {
                return true;
            }
        }
    }
    return !first;
}
