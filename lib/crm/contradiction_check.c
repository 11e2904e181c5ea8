/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/contradiction_check.h"

#include <stdlib.h>

#include "base/index.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/union_find.h"
#include "base/value.h"
#include "model/lookup.h"

static bool
is_mandatory_colocation(const struct mu_config_colocation *one)
{
    return one->dependent != MU_CONFIG_NONE && one->primary != MU_CONFIG_NONE &&
           one->dependent_role == MU_ROLE_UNKNOWN && one->primary_role == MU_ROLE_UNKNOWN &&
           !one->node_attribute && abs(one->score) >= MU_SCORE_INFINITY;
}

/* The direction is irrelevant: two resources either share a node or do not. Returns, by colocation,
 * whether a warning names it. */
static const bool *
colocations_check(const struct mu_config *config, struct mu_report *report)
{
    struct mu_index pairs;
    bool *is_reported = mu_arena_new(report->arena, bool, (size_t)config->colocations_count + 1);

    mu_index_init(&pairs, report->arena);
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];
        const struct mu_config_colocation *other;
        bool is_turned = one->dependent > one->primary;
        const char *key;

        if (!is_mandatory_colocation(one)) {
            continue;
        }
        key = mu_text_make(report->arena, "%u %u", is_turned ? one->primary : one->dependent,
                           is_turned ? one->dependent : one->primary);
        if (mu_index_add(&pairs, key, i)) {
            continue;
        }
        other = &config->colocations[mu_index_find(&pairs, key)];
        if ((other->score > 0) != (one->score > 0)) {
            mu_report_warning(report, NULL, one->id,
                              "constraints \"%.80s\" and \"%.80s\" conflict: one keeps "
                              "\"%.80s\" and \"%.80s\" on the same node, the other keeps "
                              "them apart; remove one of the constraints",
                              other->id, one->id, config->resources[one->dependent].id,
                              config->resources[one->primary].id);
            is_reported[i] = is_reported[other - config->colocations] = true;
        }
    }
    return is_reported;
}

static bool
is_single(const struct mu_config *config, uint32_t resource)
{
    const struct mu_config_resource *top =
        &config->resources[mu_config_outermost(config, resource)];

    return top->kind == MU_RESOURCE_PRIMITIVE || top->kind == MU_RESOURCE_GROUP;
}

/* A chain ends at a clone, because two resources can be with different instances. */
static void
chains_check(const struct mu_config *config, const bool *is_reported, struct mu_report *report)
{
    uint32_t *links = mu_union_find_new(report->arena, config->resources_count);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const uint32_t parent = config->resources[i].parent;

        if (parent != MU_CONFIG_NONE && is_single(config, i) &&
            mu_value_bool(mu_lookup_meta(config, parent, 0, "collocated"), true)) {
            mu_union_find_join(links, i, parent);
        }
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (is_mandatory_colocation(one) && one->score > 0 && is_single(config, one->dependent) &&
            is_single(config, one->primary)) {
            mu_union_find_join(links, one->dependent, one->primary);
        }
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (!is_reported[i] && is_mandatory_colocation(one) && one->score < 0 &&
            one->dependent != one->primary &&
            mu_union_find_get(links, one->dependent) == mu_union_find_get(links, one->primary)) {
            mu_report_warning(
                report, NULL, one->id,
                "constraint \"%.80s\" cannot be obeyed: it keeps \"%.80s\" and \"%.80s\" apart, but a group or a chain of other colocations keeps them on the same node; remove one of these constraints",
                one->id, config->resources[one->dependent].id, config->resources[one->primary].id);
        }
    }
}

static bool
is_mandatory_order(const struct mu_config_order *one)
{
    return one->first != MU_CONFIG_NONE && one->then != MU_CONFIG_NONE &&
           one->kind == MU_ORDER_MANDATORY && !one->first_action && !one->then_action;
}

static void
orders_check(const struct mu_config *config, struct mu_report *report)
{
    struct mu_index pairs;

    mu_index_init(&pairs, report->arena);
    for (uint32_t i = 0; i < config->orders_count; i++) {
        const struct mu_config_order *one = &config->orders[i];
        uint32_t other;

        if (!is_mandatory_order(one)) {
            continue;
        }
        (void)mu_index_add(&pairs, mu_text_make(report->arena, "%u %u", one->first, one->then), i);
        other = mu_index_find(&pairs, mu_text_make(report->arena, "%u %u", one->then, one->first));
        if (other != MU_INDEX_NONE) {
            mu_report_warning(report, NULL, one->id,
                              "constraints \"%.80s\" and \"%.80s\" conflict: "
                              "\"%.80s\" and \"%.80s\" would wait for each "
                              "other; remove one of the constraints",
                              config->orders[other].id, one->id, config->resources[one->first].id,
                              config->resources[one->then].id);
        }
    }
}

void
mu_contradiction_check_constraints(const struct mu_config *config, struct mu_report *report)
{
    chains_check(config, colocations_check(config, report), report);
    orders_check(config, report);
}
