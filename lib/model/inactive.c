/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/inactive.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/vec.h"

bool
mu_inactive_applies(const struct mu_config *config, const char *id,
                    const struct mu_agent_spec *agent)
{
    const uint32_t index = config ? mu_config_find_resource(config, id) : MU_CONFIG_NONE;
    const struct mu_config_resource *resource =
        index == MU_CONFIG_NONE ? NULL : &config->resources[index];

    if (!resource || resource->kind != MU_RESOURCE_PRIMITIVE || resource->is_implied ||
        resource->guest_node != MU_CONFIG_NONE || resource->remote_node != MU_CONFIG_NONE) {
        return false;
    }
    for (uint32_t at = resource->parent; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        if (config->resources[at].kind != MU_RESOURCE_GROUP) {
            return false;
        }
    }
    return mu_text_equal_or_null(resource->class_name, agent->class_name) &&
           mu_text_equal_or_null(resource->type, agent->type) &&
           strcmp(resource->provider ? resource->provider : "",
                  agent->provider ? agent->provider : "") == 0;
}

struct mu_status_inactive *
mu_inactive_find(const struct mu_status *status, const char *id)
{
    struct mu_status_inactive *all = status->inactive;
    const uint32_t at =
        MU_LOWER_BOUND(one, all, status->inactive_count, strcmp(one->history.id, id) < 0);

    return at < status->inactive_count && strcmp(all[at].history.id, id) == 0 ? &all[at] : NULL;
}

/* Merges the records of 'sets' into the history of the node 'index'. Both are sorted by id. */
static void
history_merge(struct mu_arena *arena, struct mu_status_node *node, uint32_t index,
              const struct mu_status_inactive *sets, size_t count)
{
    struct mu_status_resource *merged;
    uint32_t merged_count = 0;
    uint32_t added = 0;
    uint32_t at = 0;

    for (size_t i = 0; i < count; i++) {
        added += mu_node_set_has(&sets[i].nodes, index);
    }
    if (added == 0) {
        return;
    }
    merged = mu_arena_new(arena, struct mu_status_resource, node->resources_count + added);
    for (size_t i = 0; i < count; i++) {
        while (at < node->resources_count &&
               strcmp(node->resources[at].id, sets[i].history.id) < 0) {
            merged[merged_count++] = node->resources[at++];
        }
        if (mu_node_set_has(&sets[i].nodes, index)) {
            merged[merged_count++] = sets[i].history;
        }
    }
    while (at < node->resources_count) {
        merged[merged_count++] = node->resources[at++];
    }
    node->resources = merged;
    node->resources_count = merged_count;
}

/* Returns a copy of 'status' that has histories for 'sets', and no set. */
static struct mu_status *
status_merge(struct mu_arena *arena, const struct mu_status *status,
             const struct mu_status_inactive *sets, size_t count)
{
    struct mu_status *copy = mu_arena_copy(arena, status, sizeof(*status));

    copy->nodes = mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*copy->nodes));
    copy->inactive = NULL;
    copy->inactive_count = 0;
    for (uint32_t i = 0; i < copy->nodes_count; i++) {
        history_merge(arena, &copy->nodes[i], i, sets, count);
    }
    return copy;
}

static bool
is_applicable(const struct mu_config *config, const struct mu_status_resource *history)
{
    return mu_inactive_applies(config, history->id,
                               &(struct mu_agent_spec){.class_name = history->class_name,
                                                       .provider = history->provider,
                                                       .type = history->type});
}

const struct mu_status *
mu_inactive_adapt(struct mu_arena *arena, const struct mu_status *status,
                  const struct mu_config *config)
{
    MU_VEC(struct mu_status_inactive) expanded = {0};
    MU_VEC(struct mu_status_inactive) kept = {0};
    struct mu_status *copy;

    if (!MU_ANY(one, status->inactive, status->inactive_count,
                !is_applicable(config, &one->history))) {
        return status;
    }
    for (uint32_t i = 0; i < status->inactive_count; i++) {
        const struct mu_status_inactive *one = &status->inactive[i];

        if (is_applicable(config, &one->history)) {
            *mu_vec_add(arena, &kept) = *one;
        } else if (mu_config_find_primitive(config, one->history.id) != MU_CONFIG_NONE) {
            *mu_vec_add(arena, &expanded) = *one;
        }
    }
    copy = status_merge(arena, status, expanded.items, expanded.count);
    copy->inactive = kept.items;
    copy->inactive_count = (uint32_t)kept.count;
    return copy;
}

const struct mu_status *
mu_inactive_expand(struct mu_arena *arena, const struct mu_status *status)
{
    size_t probes = 0;

    if (status->inactive_count == 0) {
        return status;
    }
    for (uint32_t i = 0; i < status->inactive_count; i++) {
        probes += mu_node_set_count(&status->inactive[i].nodes);
    }
    return status_merge(arena, status, status->inactive,
                        probes <= MU_INACTIVE_LISTED_MAX ? status->inactive_count : 0);
}

const struct mu_status *
mu_inactive_inherit(struct mu_arena *arena, const struct mu_status *status,
                    const struct mu_status *former)
{
    struct mu_status *copy = mu_arena_copy(arena, status, sizeof(*status));

    copy->has_probe_sets = former->has_probe_sets;
    copy->inactive_count = former->inactive_count;
    copy->inactive = mu_arena_new(arena, struct mu_status_inactive, former->inactive_count + 1);
    for (uint32_t i = 0; i < former->inactive_count; i++) {
        copy->inactive[i].history = former->inactive[i].history;
    }
    for (uint32_t at = 0; former->inactive_count > 0 && at < former->nodes_count; at++) {
        const uint32_t node = mu_status_find_node(status, former->nodes[at].name);

        for (uint32_t i = 0; node < status->nodes_count && i < former->inactive_count; i++) {
            if (mu_node_set_has(&former->inactive[i].nodes, at)) {
                mu_node_set_add(&copy->inactive[i].nodes, node);
            }
        }
    }
    return copy;
}

void
mu_inactive_clear_history(struct mu_arena *arena, struct mu_status *status, uint32_t node)
{
    status->nodes[node].resources_count = 0;
    if (MU_ANY(one, status->inactive, status->inactive_count, mu_node_set_has(&one->nodes, node))) {
        status->inactive = mu_arena_copy(arena, status->inactive,
                                         status->inactive_count * sizeof(*status->inactive));
        for (uint32_t i = 0; i < status->inactive_count; i++) {
            mu_node_set_remove(&status->inactive[i].nodes, node);
        }
    }
}
