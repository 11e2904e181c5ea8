/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DRILL_DRILL_H
#define MU_DRILL_DRILL_H

/* Drill scope: decides which nodes could take over a resource, and what the cluster itself would
 * provide there before the start.
 *
 * Standby, maintenance, failures and capacity are temporary, and exclude no node. */

#include <jansson.h>

#include "base/text.h"
#include "base/vec.h"
#include "sched/plan.h"

struct mu_drill_edge {
    uint32_t dependent; /* Index into config->resources. */
    uint32_t primary;   /* Index into config->resources. */
    bool is_colocated;  /* Both must run on the same node. */
    bool is_ordered;    /* The primary starts first. */
};

struct mu_drill_scope {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    MU_VEC(struct mu_drill_edge) edges;
    enum mu_role *roles; /* By resource, then by node. */
    bool *is_banned;     /* By resource, then by node. */
};

/* What a node lacks only because the resource's dependencies are not active there. */
struct mu_drill_site {
    MU_VEC(const char *) mounts; /* Paths that other resources provide. */
    MU_VEC(const char *)
    addresses;            /* IP addresses that other resources provide. */
    const char *supplier; /* A resource that provides devices or interfaces first, or null. */
    const char *accepted; /* The value of drill-accept; never null. */
    const char *node;
    bool is_active; /* An instance of the resource runs on the node. */
    bool is_stateless;
};

/* Returns whether 'path' is 'directory' or below it. The root directory contains only itself. */
static inline bool
mu_drill_is_within(const char *path, const char *directory)
{
    size_t length = strlen(directory);

    while (length > 1 && directory[length - 1] == '/') {
        length--;
    }
    return strncmp(path, directory, length) == 0 && (path[length] == '/' || !path[length]);
}

static inline bool
mu_drill_is_volume(const char *provider, const char *type)
{
    return mu_text_equal_or_null(provider, "muster") && mu_text_equal_or_null(type, "volume");
}

/* Returns whether 'resource' is a service or the volume of a group as "muster protect" writes it.
 */
bool mu_drill_is_protected(const struct mu_config *config, uint32_t resource);

struct mu_drill_scope *mu_drill_scope_make(struct mu_arena *arena,
                                           const struct mu_snapshot *snapshot);

/* Returns null if 'resource' is in 'now' where it is in 'scope', and is not starting or stopping.
 * Otherwise returns why it cannot be tested, with the remedy. */
const char *mu_drill_describe_change(const struct mu_drill_scope *scope, uint32_t resource,
                                     const struct mu_snapshot *now, struct mu_arena *arena);

/* Returns whether a drill has results for 'resource': a bundle, or a primitive outside of one
 * that is neither a fence device nor a connection. */
bool mu_drill_covers_resource(const struct mu_config *config, uint32_t resource);

/* Returns the node that the others are compared with: the first one with the highest role. It is
 * MU_CONFIG_NONE if the resource is stopped. */
uint32_t mu_drill_find_reference_node(const struct mu_drill_scope *scope, uint32_t resource);

/* Returns whether 'node' could start or promote 'resource', and has not done so. */
bool mu_drill_is_standby_candidate(const struct mu_drill_scope *scope, uint32_t resource,
                                   uint32_t node);

struct mu_drill_site mu_drill_node_context_make(const struct mu_drill_scope *scope,
                                                uint32_t resource, uint32_t node,
                                                struct mu_arena *arena);

/* Returns the agent, parameters and timeout of the primitive 'resource' on 'node', as the helper
 * of daemon/drill reads them; a new reference. It contains secrets. */
json_t *mu_drill_resource_to_json(const struct mu_snapshot *snapshot, uint32_t resource,
                                  uint32_t node, struct mu_arena *arena);

/* Returns the interval of scheduled drills, or 0 if there are none. */
int64_t mu_drill_interval_ms(const struct mu_config *config);

#endif /* MU_DRILL_DRILL_H */
