/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/exclusive_unit.h"

#include "base/limits.h"
#include "base/value.h"
#include "model/lookup.h"

/* Release 0.4 wrote no mark into the groups of "muster protect", so their shape identifies them. */
static bool
is_protected_group(const struct mu_config *config, uint32_t group, int64_t now_ms)
{
    const struct mu_rule_input input = {.now_ms = now_ms};
    const struct mu_config_resource *own = &config->resources[group];
    char id[MU_NAME_SIZE_MAX];

    return mu_config_lookup(&own->meta, "failure-backoff", &input, NULL) &&
           mu_text_format(id, sizeof(id), "%s-service", own->id) &&
           MU_ANY(member, own + 1, own->children_count,
                  member->agent_class == MU_AGENT_SYSTEMD && mu_text_equal(member->id, id));
}

bool
mu_exclusive_unit_applies(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    const struct mu_config_resource *own = &config->resources[resource];

    if (own->kind != MU_RESOURCE_PRIMITIVE || own->agent_class != MU_AGENT_SYSTEMD) {
        return false;
    }
    for (uint32_t at = own->parent; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        if (config->resources[at].kind != MU_RESOURCE_GROUP) {
            return false;
        }
    }
    return mu_value_bool(mu_lookup_meta(config, resource, now_ms, "exclusive-unit"),
                         own->parent != MU_CONFIG_NONE &&
                             is_protected_group(config, own->parent, now_ms));
}
