/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/ip_check.h"

#include "base/text.h"
#include "model/ip_params.h"
#include "model/names.h"

/* The parameters on a node where the rule of the set 'first' is true. */
struct variant {
    const struct mu_config_blocks *sets;
    uint32_t first;
};

static const char *
value_lookup(const void *context, const char *name)
{
    const struct variant *variant = context;
    const char *value = NULL;

    for (uint32_t i = 0; i < variant->sets->count; i++) {
        const struct mu_config_block *set = &variant->sets->blocks[i];

        if (!value && (i == variant->first || !set->rule)) {
            value = mu_pair_find(set->pairs, set->pairs_count, name);
        }
    }
    return mu_text_equal_or_null(value, "lrm://") ||
                   mu_text_equal_or_null(value, MU_NAMES_HIDDEN) ||
                   mu_text_equal_or_null(value, "#default")
               ? NULL
               : value;
}

void
mu_ip_check_values(const struct mu_config *config, uint32_t index, struct mu_report *report)
{
    const struct mu_config_resource *resource = &config->resources[index];
    struct variant variant = {.sets = &resource->params};
    struct mu_errbuf err = {.text = ""};
    const struct mu_ip_params_reader reader = {value_lookup, &variant, &err};
    struct mu_ip_params params;

    if (!mu_ip_params_is_agent(resource->provider, resource->type)) {
        return;
    }
    for (; variant.first < resource->params.count; variant.first++) {
        /* A missing value can be a secret, or come from another set or from a group. */
        if (!mu_ip_params_read(&reader, &params) && value_lookup(&variant, err.field)) {
            (void)mu_report_error(report, MU_CODE_VALUE, NULL, "resource \"%.80s\": %s",
                                  resource->id, err.text);
            mu_report_set_name(report, report->count - 1, err.field);
            return;
        }
    }
}
