/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/wanted.h"

#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/config_bundle.h"
#include "model/names.h"
#include "model/params.h"
#include "model/ticket_edit.h"

struct wanted {
    const struct mu_snapshot *snapshot;
    const struct mu_config *config;
    enum mu_role *roles;
    bool has_changed;
};

/* A resource in a role, as a constraint names it. */
struct side {
    uint32_t resource;
    bool is_promoted;
};

/* Keeps a resource, and all in it, out of the role. */
static void
/* NOLINTNEXTLINE(misc-no-recursion): a clone of a group is the deepest. */
role_exclude(struct wanted *wanted, struct side side)
{
    const struct mu_config_resource *one = &wanted->config->resources[side.resource];
    enum mu_role most = side.is_promoted ? MU_ROLE_STARTED : MU_ROLE_STOPPED;

    if (wanted->roles[side.resource] > most) {
        wanted->roles[side.resource] = most;
        wanted->has_changed = true;
    }
    for (uint32_t i = 0; i < one->children_count; i++) {
        role_exclude(wanted, (struct side){one->first_child + i, side.is_promoted});
    }
}

static bool
/* NOLINTNEXTLINE(misc-no-recursion): as above. */
is_role_excluded(const struct wanted *wanted, struct side side)
{
    const struct mu_config_resource *one = &wanted->config->resources[side.resource];
    uint32_t clone = one->bundle && side.is_promoted
                         ? mu_config_bundle_clone(wanted->config, side.resource)
                         : MU_CONFIG_NONE;

    if (clone != MU_CONFIG_NONE) { /* The other parts are never promoted. */
        return is_role_excluded(wanted, (struct side){clone, true});
    }
    for (uint32_t i = 0; i < one->children_count; i++) {
        if (is_role_excluded(wanted, (struct side){one->first_child + i, side.is_promoted})) {
            return true;
        }
    }
    return one->kind == MU_RESOURCE_PRIMITIVE &&
           wanted->roles[side.resource] < (side.is_promoted ? MU_ROLE_PROMOTED : MU_ROLE_STARTED);
}

static void
dependency_propagate(struct wanted *wanted, struct side dependent, struct side primary)
{
    if (dependent.resource != MU_CONFIG_NONE && primary.resource != MU_CONFIG_NONE &&
        is_role_excluded(wanted, primary)) {
        role_exclude(wanted, dependent);
    }
}

static bool
is_promote(const char *action)
{
    return action && strcmp(action, "promote") == 0;
}

static bool
is_start_or_promote(const char *action)
{
    return !action || strcmp(action, "start") == 0 || is_promote(action);
}

static struct side
set_member_with_role(const struct mu_config_set *set, uint32_t member)
{
    return (struct side){set->resources[member],
                         set->role == MU_ROLE_PROMOTED || is_promote(set->action)};
}

static void
set_dependency_propagate(struct wanted *wanted, const struct mu_config_set *dependent,
                         const struct mu_config_set *primary)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < primary->resources_count; i++) {
        count += is_role_excluded(wanted, set_member_with_role(primary, i));
    }
    if (count == 0 || (!primary->requires_all && count < primary->resources_count)) {
        return;
    }
    for (uint32_t i = 0; i < dependent->resources_count; i++) {
        role_exclude(wanted, set_member_with_role(dependent, i));
    }
}

/* In an ordering a set depends on the one before it, in a colocation on the one
 * after it. */
static void
resource_sets_propagate(struct wanted *wanted, const struct mu_config_set *sets, uint32_t count,
                        bool is_order)
{
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 1; sets[i].is_sequential && k < sets[i].resources_count; k++) {
            dependency_propagate(wanted, set_member_with_role(&sets[i], k),
                                 set_member_with_role(&sets[i], k - 1));
        }
        if (i > 0) {
            set_dependency_propagate(wanted, &sets[is_order ? i : i - 1],
                                     &sets[is_order ? i - 1 : i]);
        }
    }
}

static void
all_dependencies_propagate(struct wanted *wanted)
{
    const struct mu_config *config = wanted->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];

        for (uint32_t k = 1; k < one->children_count; k++) {
            dependency_propagate(wanted, (struct side){one->first_child + k, false},
                                 (struct side){one->first_child + k - 1, false});
        }
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (one->score >= MU_SCORE_INFINITY) {
            dependency_propagate(
                wanted, (struct side){one->dependent, one->dependent_role == MU_ROLE_PROMOTED},
                (struct side){one->primary, one->primary_role == MU_ROLE_PROMOTED});
            resource_sets_propagate(wanted, one->sets, one->sets_count, false);
        }
    }
    for (uint32_t i = 0; i < config->orders_count; i++) {
        const struct mu_config_order *one = &config->orders[i];
        const char *then = one->then_action ? one->then_action : one->first_action;

        if (one->kind == MU_ORDER_MANDATORY && is_start_or_promote(one->first_action) &&
            is_start_or_promote(then)) {
            dependency_propagate(wanted, (struct side){one->then, is_promote(then)},
                                 (struct side){one->first, is_promote(one->first_action)});
            resource_sets_propagate(wanted, one->sets, one->sets_count, true);
        }
    }
}

static bool
is_ticket_usable(const struct mu_status *status, const char *id)
{
    const struct mu_status_ticket *ticket = mu_ticket_find(status, id);

    return ticket && ticket->is_granted && !ticket->is_standby;
}

static void
missing_tickets_apply(struct wanted *wanted)
{
    for (uint32_t i = 0; i < wanted->config->tickets_count; i++) {
        const struct mu_config_ticket *one = &wanted->config->tickets[i];

        if (is_ticket_usable(wanted->snapshot->status, one->ticket)) {
            continue;
        }
        if (one->resource != MU_CONFIG_NONE) {
            role_exclude(wanted, (struct side){one->resource, one->role == MU_ROLE_PROMOTED});
        }
        for (uint32_t j = 0; j < one->sets_count; j++) {
            for (uint32_t k = 0; k < one->sets[j].resources_count; k++) {
                role_exclude(wanted, set_member_with_role(&one->sets[j], k));
            }
        }
    }
}

static enum mu_role
configured_role(const struct wanted *wanted, uint32_t primitive)
{
    /* In a bundle that is the implied clone, or for a container the bundle itself. */
    const struct mu_params_context clone = {
        .config = wanted->config,
        .resource = mu_config_bundle_of(wanted->config, primitive) != MU_CONFIG_NONE
                        ? wanted->config->resources[primitive].parent
                        : mu_config_outermost(wanted->config, primitive),
        .now_ms = wanted->snapshot->now_ms};
    const struct mu_config_resource *outer = &wanted->config->resources[clone.resource];
    const char *promotable = mu_params_meta(&clone, "promotable", NULL);
    const char *target = mu_params_meta(&clone, "target-role", NULL);
    const char *most = mu_params_meta(&clone, "promoted-max", NULL);
    const char *copies = mu_params_meta(&clone, "clone-max", NULL);
    bool is_promotable = outer->is_legacy_master;
    enum mu_role role;

    if (outer->kind != MU_RESOURCE_CLONE) {
        return MU_ROLE_STARTED;
    }
    if (copies && strcmp(copies, "0") == 0) {
        return MU_ROLE_STOPPED;
    }
    if ((promotable && mu_text_parse_bool(promotable, &is_promotable) != 0) || !is_promotable ||
        (most && strcmp(most, "0") == 0) ||
        (target && mu_names_parse_role(target, &role) && role == MU_ROLE_UNPROMOTED)) {
        return MU_ROLE_STARTED;
    }
    return MU_ROLE_PROMOTED;
}

const enum mu_role *
mu_wanted_roles(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                const struct mu_plan *plan)
{
    const struct mu_config *config = snapshot->config;
    struct wanted wanted = {
        .snapshot = snapshot,
        .config = config,
        .roles = mu_arena_new(arena, enum mu_role, (size_t)config->resources_count + 1)};

    for (uint32_t i = 0; i < config->resources_count; i++) {
        wanted.roles[i] = MU_ROLE_STOPPED;
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        /* A failure that blocks a resource also makes it unmanaged. */
        if (one->primitive != MU_PLAN_NONE && !one->is_disabled &&
            !config->options.stop_all_resources &&
            (one->is_managed || (one->is_failed && one->is_blocked))) {
            wanted.roles[one->primitive] = configured_role(&wanted, one->primitive);
        }
    }
    missing_tickets_apply(&wanted);
    do {
        wanted.has_changed = false;
        all_dependencies_propagate(&wanted);
    } while (wanted.has_changed);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (config->resources[i].agent_class == MU_AGENT_FENCE) {
            wanted.roles[i] = MU_ROLE_STOPPED;
        }
    }
    return wanted.roles;
}
