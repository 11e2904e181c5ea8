/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/discovery.h"

#include "base/array.h"
#include "base/limits.h"
#include "model/config_bundle.h"
#include "model/params.h"
#include "model/rule.h"

static bool
is_about(const struct mu_config *config, const struct mu_config_location *location,
         uint32_t primitive)
{
    if (location->resource != MU_CONFIG_NONE &&
        mu_config_is_descendant(config, primitive, location->resource)) {
        return true;
    }
    for (uint32_t i = 0; i < location->matches_count; i++) {
        if (mu_config_is_descendant(config, primitive, location->matches[i].resource)) {
            return true;
        }
    }
    for (uint32_t i = 0; i < location->sets_count; i++) {
        for (uint32_t k = 0; k < location->sets[i].resources_count; k++) {
            if (mu_config_is_descendant(config, primitive, location->sets[i].resources[k])) {
                return true;
            }
        }
    }
    return false;
}

bool
mu_discovery_is_disabled(const struct mu_config *config, uint32_t primitive, const char *node)
{
    bool is_disabled = false;

    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *location = &config->locations[i];
        const bool is_exclusive = location->discovery == MU_DISCOVERY_EXCLUSIVE;
        const bool is_named = mu_text_equal_or_null(location->node, node);

        if (location->discovery == MU_DISCOVERY_ALWAYS || !is_about(config, location, primitive)) {
            continue;
        }
        if (is_exclusive && (is_named || !location->node)) {
            return false;
        }
        /* The scheduler can ignore a constraint for a role or for an unknown node. */
        is_disabled |= location->role == MU_ROLE_UNKNOWN && location->sets_count == 0 &&
                       ((is_named && location->score <= -MU_SCORE_INFINITY) ||
                        (is_exclusive && mu_config_find_node(config, location->node)));
    }
    return is_disabled;
}

bool
mu_discovery_has_limits(const struct mu_config *config)
{
    return MU_ANY(location, config->locations, config->locations_count,
                  location->discovery != MU_DISCOVERY_ALWAYS);
}

bool
mu_discovery_is_limited(const struct mu_config *config, uint32_t primitive)
{
    return MU_ANY(location, config->locations, config->locations_count,
                  location->discovery != MU_DISCOVERY_ALWAYS &&
                      is_about(config, location, primitive));
}

struct name_context {
    const char *node;
    const char *kind; /* Null if it is not to be read. */
    bool *needs_more; /* Set if the rule reads any other value. */
};

static const char *
name_lookup(const void *context, const char *attribute)
{
    const struct name_context *name = context;

    if (mu_text_equal(attribute, "#uname")) {
        return name->node;
    }
    if (name->kind && mu_text_equal(attribute, "#kind")) {
        return name->kind;
    }
    *name->needs_more = true;
    return NULL;
}

static bool
bans_by_name(const struct mu_config_location_rule *rule, struct name_context context,
             int64_t now_ms)
{
    bool needs_more = false;
    const struct mu_rule_input input = {.now_ms = now_ms,
                                        .node_lookup = name_lookup,
                                        .node_context = &context,
                                        .params_lookup = name_lookup,
                                        .meta_lookup = name_lookup,
                                        .resource_context = &context};
    struct mu_instant next = MU_INSTANT_NEVER;

    context.needs_more = &needs_more;
    return rule->role == MU_ROLE_UNKNOWN && !rule->score_attribute &&
           rule->score <= -MU_SCORE_INFINITY && mu_rule_is_true(rule->rule, &input, &next) &&
           !needs_more && next.ms == MU_INSTANT_NEVER.ms;
}

static bool
has_ban_rule(const struct mu_config_location *location, struct name_context node, int64_t now_ms)
{
    return location->role == MU_ROLE_UNKNOWN && location->sets_count == 0 &&
           MU_ANY(rule, location->rules, location->rules_count, bans_by_name(rule, node, now_ms));
}

bool
mu_discovery_is_ban(const struct mu_config *config, const struct mu_config_location *location,
                    const char *node)
{
    const struct mu_config_node *entry;

    if (location->node) {
        return location->score <= -MU_SCORE_INFINITY && mu_text_equal(location->node, node) &&
               (location->role == MU_ROLE_UNKNOWN || location->role == MU_ROLE_STARTED) &&
               location->sets_count == 0;
    }
    entry = mu_config_find_node(config, node);
    /* A rule that does not change after the time 0 has always had this result. */
    return has_ban_rule(
        location,
        (struct name_context){node, .kind = entry ? mu_config_node_kind(entry, false) : NULL}, 0);
}

bool
mu_discovery_is_banned(const struct mu_config *config, uint32_t primitive, const char *node)
{
    return MU_ANY(one, config->locations, config->locations_count,
                  is_about(config, one, primitive) && mu_discovery_is_ban(config, one, node));
}

bool
mu_discovery_excludes_node(const struct mu_config *config, uint32_t primitive, const char *node,
                           int64_t now_ms)
{
    bool is_banned = false;

    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *location = &config->locations[i];

        if (location->discovery == MU_DISCOVERY_ALWAYS || !is_about(config, location, primitive)) {
            continue;
        }
        /* For the scheduler, "exclusive" overrides "never". */
        if (location->discovery == MU_DISCOVERY_EXCLUSIVE) {
            return mu_discovery_is_disabled(config, primitive, node);
        }
        is_banned |= has_ban_rule(location, (struct name_context){.node = node}, now_ms);
    }
    return is_banned || mu_discovery_is_disabled(config, primitive, node);
}

/* The scheduler ignores the discovery of a constraint for the other roles. */
static bool
is_for_start(enum mu_role role)
{
    return role != MU_ROLE_PROMOTED && role != MU_ROLE_STOPPED;
}

/* With 'is_ban', only a score of -INFINITY counts. */
static bool
selects_node(const struct mu_config_location *location, const struct mu_params_context *at,
             bool is_ban)
{
    const struct mu_config_match *match =
        MU_FIND(one, location->matches, location->matches_count,
                mu_config_is_descendant(at->config, at->resource, one->resource));
    const struct mu_rule_input input = {.now_ms = at->now_ms,
                                        .node_lookup = mu_params_lookup_node,
                                        .node_context = at,
                                        .params_lookup = mu_params_lookup_param,
                                        .meta_lookup = mu_params_lookup_meta,
                                        .resource_context = at,
                                        .matches = match ? match->submatches : NULL,
                                        .matches_count = match ? MU_COUNT(match->submatches) : 0};

    if (location->node) {
        return is_for_start(location->role) && (!is_ban || location->score <= -MU_SCORE_INFINITY) &&
               mu_text_casecmp(location->node, at->node->name) == 0;
    }
    return MU_ANY(rule, location->rules, location->rules_count,
                  is_for_start(rule->role != MU_ROLE_UNKNOWN ? rule->role : location->role) &&
                      (!is_ban || (!rule->score_attribute && rule->score <= -MU_SCORE_INFINITY)) &&
                      mu_rule_is_true(rule->rule, &input, NULL));
}

static bool
forbids_probe(const struct mu_params_context *at, bool is_ban)
{
    const struct mu_config *config = at->config;
    const struct mu_config_resource *resource = &config->resources[at->resource];
    const uint32_t bundle = mu_config_bundle_of(config, at->resource);
    bool is_forbidden = false;

    /* The constraints of a bundle concern its hosts, and not what runs in its containers. */
    if (resource->agent_class == MU_AGENT_FENCE || resource->remote_node != MU_CONFIG_NONE ||
        (bundle != MU_CONFIG_NONE && mu_config_bundle_primitive(config, bundle) == at->resource)) {
        return false;
    }
    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *one = &config->locations[i];
        const bool is_exclusive = one->discovery == MU_DISCOVERY_EXCLUSIVE;

        if (one->discovery == MU_DISCOVERY_ALWAYS || !is_about(config, one, at->resource)) {
            continue;
        }
        if (is_exclusive && selects_node(one, at, false)) {
            return false;
        }
        is_forbidden |= is_exclusive || selects_node(one, at, is_ban);
    }
    return is_forbidden;
}

bool
mu_discovery_forbids_probe(const struct mu_params_context *at)
{
    return forbids_probe(at, false);
}

bool
mu_discovery_forbids_start(const struct mu_params_context *at)
{
    return forbids_probe(at, true);
}
