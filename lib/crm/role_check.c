/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/role_check.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "model/names.h"
#include "model/params.h"

#define REMEDY "remove the role, or clone the resource with promotable=true"

struct check {
    const struct mu_config *config;
    int64_t now_ms;
    struct mu_report *report;
};

/* Returns whether the operation recurs, and in which role. */
static bool
recurring_op_role_get(const struct check *check, uint32_t index, const struct mu_config_op *op,
                      enum mu_role *ret_role)
{
    struct mu_params_context context = {
        .config = check->config,
        .resource = index,
        .now_ms = check->now_ms,
    };
    struct mu_params params;

    mu_params_resolve_values(check->report->arena, &context, op->name, op->interval_ms, &params);
    *ret_role = params.role;
    return op->interval_ms > 0 && params.is_enabled;
}

static void
unpromotable_ops_check(const struct check *check, uint32_t index)
{
    const struct mu_config_resource *resource = &check->config->resources[index];

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        enum mu_role role;

        if (recurring_op_role_get(check, index, &resource->ops[i], &role) &&
            role >= MU_ROLE_UNPROMOTED) {
            mu_report_warning(check->report, NULL, resource->id,
                              "resource \"%.80s\": the %.80s operation for "
                              "role %s never runs, because the resource is not "
                              "promotable; " REMEDY,
                              resource->id, resource->ops[i].name, mu_names_role(role));
        }
    }
}

/* One without a role watches copies that are not promoted. */
static void
promotable_ops_check(const struct check *check, uint32_t index)
{
    const struct mu_config_resource *resource = &check->config->resources[index];
    const char *clone = check->config->resources[mu_config_outermost(check->config, index)].id;
    int64_t interval_max_ms = 0;
    bool has_promoted = false;

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        const struct mu_config_op *op = &resource->ops[i];
        enum mu_role role;

        if (!recurring_op_role_get(check, index, op, &role)) {
            continue;
        }
        if (role == MU_ROLE_STARTED) {
            mu_report_warning(check->report, NULL, resource->id,
                              "resource \"%.80s\": the %.80s operation for "
                              "role Started never runs, because the resource "
                              "is promotable; use role=Unpromoted or "
                              "role=Promoted",
                              resource->id, op->name);
        }
        if (strcmp(op->name, "monitor") == 0) {
            has_promoted |= role == MU_ROLE_PROMOTED;
            interval_max_ms = op->interval_ms > interval_max_ms ? op->interval_ms : interval_max_ms;
        }
    }
    if (interval_max_ms > 0 && !has_promoted) {
        mu_report_warning(check->report, NULL, clone,
                          "clone \"%.80s\": failures of the promoted instance "
                          "of \"%.80s\" will not be detected; run \"muster "
                          "configure monitor %.80s:Promoted %" PRId64 "s\"",
                          clone, resource->id, resource->id, interval_max_ms / 1000 + 1);
    }
}

/* Returns whether a set of meta attributes asks for the role Promoted. */
static bool
has_target_role_promoted(const struct mu_config_block *block)
{
    enum mu_role role = MU_ROLE_UNKNOWN;

    for (uint32_t i = 0; i < block->pairs_count; i++) {
        const struct mu_pair *pair = &block->pairs[i];

        if (pair->value && strcmp(pair->name, "target-role") == 0) {
            (void)mu_names_parse_role(pair->value, &role);
        }
    }
    return role == MU_ROLE_PROMOTED;
}

static void
target_role_check(const struct check *check, uint32_t index)
{
    const struct mu_config_resource *resource = &check->config->resources[index];

    for (uint32_t i = 0; i < resource->meta.count; i++) {
        if (has_target_role_promoted(&resource->meta.blocks[i])) {
            mu_report_warning(check->report, NULL, resource->id,
                              "resource \"%.80s\" has target-role=Promoted but is not "
                              "promotable; " REMEDY,
                              resource->id);
        }
    }
}

/* 'resource' may be none. */
static void
constraint_role_check(const struct check *check, const char *constraint, uint32_t resource,
                      enum mu_role role)
{
    if (resource != MU_CONFIG_NONE && role >= MU_ROLE_UNPROMOTED &&
        !mu_params_is_promotable(check->config, resource, check->now_ms)) {
        mu_report_warning(check->report, NULL, constraint,
                          "constraint \"%.80s\" applies to role %s of resource "
                          "\"%.80s\", which is not promotable; " REMEDY,
                          constraint, mu_names_role(role), check->config->resources[resource].id);
    }
}

static void
order_action_check(const struct check *check, const char *order, uint32_t resource,
                   const char *action)
{
    if (resource != MU_CONFIG_NONE && action && mu_names_is_among(action, "promote demote") &&
        !mu_params_is_promotable(check->config, resource, check->now_ms)) {
        const char *id = check->config->resources[resource].id;

        mu_report_warning(check->report, NULL, order,
                          "constraint \"%.80s\" orders the %s action of "
                          "resource \"%.80s\", which is not promotable; did "
                          "you mean \"%.80s:%s\"?",
                          order, action, id, id, strcmp(action, "promote") == 0 ? "start" : "stop");
    }
}

static void
resource_sets_check(const struct check *check, const char *constraint,
                    const struct mu_config_set *sets, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < sets[i].resources_count; k++) {
            constraint_role_check(check, constraint, sets[i].resources[k], sets[i].role);
            order_action_check(check, constraint, sets[i].resources[k], sets[i].action);
        }
    }
}

static void
constraints_check(const struct check *check)
{
    const struct mu_config *config = check->config;

    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *one = &config->locations[i];

        constraint_role_check(check, one->id, one->resource, one->role);
        for (uint32_t k = 0; k < one->rules_count; k++) {
            constraint_role_check(check, one->id, one->resource, one->rules[k].role);
        }
        resource_sets_check(check, one->id, one->sets, one->sets_count);
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        constraint_role_check(check, one->id, one->dependent, one->dependent_role);
        constraint_role_check(check, one->id, one->primary, one->primary_role);
        resource_sets_check(check, one->id, one->sets, one->sets_count);
    }
    for (uint32_t i = 0; i < config->orders_count; i++) {
        const struct mu_config_order *one = &config->orders[i];

        order_action_check(check, one->id, one->first, one->first_action);
        order_action_check(check, one->id, one->then,
                           one->then_action ? one->then_action : one->first_action);
        resource_sets_check(check, one->id, one->sets, one->sets_count);
    }
    for (uint32_t i = 0; i < config->tickets_count; i++) {
        const struct mu_config_ticket *one = &config->tickets[i];

        constraint_role_check(check, one->id, one->resource, one->role);
        resource_sets_check(check, one->id, one->sets, one->sets_count);
    }
}

void
mu_role_check(const struct mu_config *config, int64_t now_ms, struct mu_report *report)
{
    struct check check = {config, now_ms, report};

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_params_is_promotable(config, i, now_ms)) {
            promotable_ops_check(&check, i);
        } else {
            unpromotable_ops_check(&check, i);
            target_role_check(&check, i);
        }
    }
    constraints_check(&check);
}
