/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/stateless_check.h"

#include "model/stateless.h"

static const char *
conflict_describe(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    switch (mu_stateless_find_conflict(config, resource, now_ms)) {
    case MU_STATELESS_PROMOTABLE:
        return "it is promotable, and two promoted instances lose data";
    case MU_STATELESS_NODE:
        return "remote nodes, guests and bundles are always fenced";
    case MU_STATELESS_REQUIRES:
        return "its meta attribute \"requires\" asks for fencing";
    case MU_STATELESS_STORAGE:
        return "its agent uses storage, which two active instances can corrupt";
    case MU_STATELESS_NO_CONFLICT:
        break;
    }
    return NULL;
}

bool
mu_stateless_check(const struct mu_config *config, int64_t now_ms, struct mu_report *report)
{
    bool is_valid = true;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const char *cause;

        if ((resource->kind != MU_RESOURCE_PRIMITIVE && !resource->bundle) ||
            resource->is_implied || !mu_stateless_is_declared(config, i, now_ms)) {
            continue;
        }
        cause = conflict_describe(config, i, now_ms);
        if (cause) {
            is_valid &= mu_report_error(report, MU_CODE_VALUE, NULL,
                                        "resource \"%.80s\" cannot be stateless: %s; set "
                                        "stateless=false on it",
                                        resource->id, cause) >= 0;
        }
    }
    return is_valid;
}
