/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_LOOKUP_H
#define MU_MODEL_LOOKUP_H

/* Lookup: reads single values of a resource or node, without resolving all its parameters. */

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "model/names.h"
#include "model/params.h"

/* Returns a meta attribute as it applies without regard to a node, or null. */
static inline const char *
mu_lookup_meta(const struct mu_config *config, uint32_t resource, int64_t now_ms, const char *name)
{
    struct mu_params_context context = {.config = config, .resource = resource, .now_ms = now_ms};

    return mu_params_meta(&context, name, NULL);
}

/* Returns the clone that is or contains 'resource', or MU_CONFIG_NONE. */
static inline uint32_t
mu_lookup_clone(const struct mu_config *config, uint32_t resource)
{
    while (resource != MU_CONFIG_NONE && config->resources[resource].kind != MU_RESOURCE_CLONE) {
        resource = config->resources[resource].parent;
    }
    return resource;
}

/* Returns the clone-max of that clone. The result is negative if there is no clone, or if the clone
 * has the default of one instance for each node. */
static inline int32_t
mu_lookup_clone_max(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    const uint32_t clone = mu_lookup_clone(config, resource);

    return clone == MU_CONFIG_NONE
               ? -1
               : mu_value_score(mu_lookup_meta(config, clone, now_ms, "clone-max"), -1);
}

/* Returns whether the target-role of 'resource' is Stopped. */
static inline bool
mu_lookup_is_disabled(const struct mu_config *config, uint32_t resource, int64_t now_ms)
{
    const char *text = mu_lookup_meta(config, resource, now_ms, "target-role");
    enum mu_role role;

    return text && mu_names_parse_role(text, &role) && role == MU_ROLE_STOPPED;
}

/* Returns a transient attribute, or null. The attributes of a node are sorted by name. */
static inline const struct mu_pair *
mu_lookup_transient(const struct mu_status_node *node, const char *name)
{
    const struct mu_pair *pairs = node->attributes;
    uint32_t at = MU_LOWER_BOUND(pair, pairs, node->attributes_count, strcmp(pair->name, name) < 0);

    return at < node->attributes_count && mu_text_equal(pairs[at].name, name) ? &pairs[at] : NULL;
}

#endif /* MU_MODEL_LOOKUP_H */
