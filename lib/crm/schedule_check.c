/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/schedule_check.h"

#include <string.h>

#include "base/text.h"

static bool
is_schedule(const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->provider &&
           strcmp(resource->provider, "muster") == 0 && resource->type &&
           strcmp(resource->type, "schedule") == 0;
}

static bool
is_critical(const struct mu_config_resource *resource)
{
    for (uint32_t i = 0; i < resource->meta.count; i++) {
        const struct mu_config_block *block = &resource->meta.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            bool is_true;

            if (strcmp(block->pairs[k].name, "critical") == 0 &&
                mu_text_parse_bool(block->pairs[k].value, &is_true) == 0) {
                return is_true;
            }
        }
    }
    return true;
}

/* Returns what a schedule that fails takes along, or null. */
static const char *
companion_of(const struct mu_config *config, uint32_t index)
{
    uint32_t parent = config->resources[index].parent;

    if (parent != MU_CONFIG_NONE && config->resources[parent].kind == MU_RESOURCE_GROUP &&
        config->resources[parent].children_count > 1) {
        uint32_t first = config->resources[parent].first_child;

        return config->resources[first == index ? first + 1 : first].id;
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (one->dependent == index && one->primary != MU_CONFIG_NONE && one->score > 0 &&
            (!one->has_influence || one->influence)) {
            return config->resources[one->primary].id;
        }
    }
    return NULL;
}

void
mu_schedule_check(const struct mu_config *config, struct mu_report *report)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const char *companion = is_schedule(resource) && is_critical(resource)
                                    ? companion_of(config, i)
                                    : NULL;

        if (companion) {
            mu_report_warning(report, NULL, resource->id,
                              "schedule \"%.80s\": a failure of the schedule "
                              "also moves resource \"%.80s\" to another node; "
                              "add \"meta critical=false\"",
                              resource->id, companion);
        }
    }
}
