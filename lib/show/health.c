/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/health.h"

#include "base/array.h"
#include "model/address_link.h"
#include "model/config_bundle.h"
#include "model/failure_mark.h"
#include "model/health_check.h"
#include "model/names.h"
#include "replica/doubt.h"
#include "sched/replication.h"
#include "show/history_index.h"
#include "whatif/wanted.h"

/* Returns whether a pending fencing has failed with every device, or waits for a user. */
static bool
is_fencing_stuck(const struct mu_state *state)
{
    return MU_ANY(one, state->fences, state->fences_count,
                  one->ended_wall_ms == 0 && one->rounds > 0) ||
           MU_ANY(node, state->nodes, state->nodes_count, mu_doubt_defers_fencing(state, node));
}

/* Without its gateway, an address still serves its own subnet. */
static bool
has_carrier(const struct mu_status_context *context, const struct mu_tree_item *active)
{
    return mu_address_link_get(context->snapshot, active->index, active->nodes[0]).state <
           MU_ADDRESS_LINK_NO_CARRIER;
}

static bool
has_check(const struct mu_config *config, const struct mu_tree_item *item)
{
    return item->index != MU_CONFIG_NONE && mu_health_check_is_set(&config->resources[item->index]);
}

bool
mu_health_is_in_transition(const struct mu_tree_item *item)
{
    /* After a live migration, the stop runs on the node that the instance has left. */
    return item->pending && item->nodes_count == 1 && item->pending_node == item->nodes[0] &&
           mu_names_is_among(item->pending, "start stop");
}

/* Returns whether no start has succeeded since the last failure. */
static bool
is_recovering(const struct mu_state *state, const char *resource)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        const struct mu_failure_mark mark = mu_failure_mark_find(
            node->attributes, node->attributes_count, MU_MARK_SERIES, resource);

        if (mark.count > 0 && mark.phase == MU_SERIES_FAILED) {
            return true;
        }
    }
    return false;
}

/* 'copies' are all instances of one primitive. A busy cluster might yet place a
 * resource that the current plan does not, as after a probe or a promotion;
 * that is not assumed for a resource that has failed. */
static bool
is_down(const struct mu_status_context *context, struct mu_history_index *histories,
        struct mu_tree_item *const *copies, uint32_t count, enum mu_role wanted)
{
    const struct mu_config *config = context->snapshot->config;
    bool awaits_check =
        has_check(config, copies[0]) &&
        MU_ANY(copy, copies, count, is_recovering(context->state, (*copy)->resource));
    bool is_placed = false;
    bool is_paused = false;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_tree_item *one = copies[i];

        if (one->nodes_count > 0 && !one->is_unknown && !one->is_failed &&
            has_carrier(context, one) &&
            !(awaits_check && mu_health_is_in_transition(one)) &&
            (wanted != MU_ROLE_PROMOTED || one->role == MU_ROLE_PROMOTED)) {
            return false;
        }
        is_paused |= one->is_unknown && context->snapshot->status->is_remote_fencing_paused;
        is_placed =
            is_placed || (one->after && one->after->role > MU_ROLE_STOPPED && !one->is_blocked);
    }
    return context->is_idle || context->plan->suspension || awaits_check || is_paused ||
           is_fencing_stuck(context->state) ||
           (!is_placed && mu_history_index_find(histories, copies[0]->resource).has_failed);
}

/* The service of a bundle without a primitive is its containers. */
static bool
is_bundle_down(const struct mu_status_context *context, struct mu_history_index *histories,
               const struct mu_tree_item *bundle, const enum mu_role *roles)
{
    bool has_wanted = false;

    if (bundle->kind != MU_RESOURCE_BUNDLE ||
        mu_config_bundle_primitive(context->snapshot->config, bundle->index) != MU_CONFIG_NONE) {
        return false;
    }
    for (size_t i = 0; i < bundle->children.count; i++) {
        struct mu_tree_item *const *part = &bundle->children.items[i];

        if ((*part)->part == MU_TREE_PART_CONTAINER && roles[(*part)->index] > MU_ROLE_STOPPED) {
            if (!is_down(context, histories, part, 1, MU_ROLE_STARTED)) {
                return false;
            }
            has_wanted = true;
        }
    }
    return has_wanted;
}

json_t *
mu_health_list_down_resources(const struct mu_status_context *context, const struct mu_tree *tree,
                              struct mu_arena *arena)
{
    struct mu_history_index histories = {.state = context->state, .arena = arena};
    json_t *down = json_array();
    const enum mu_role *roles;
    mu_replications replicas;

    if (!context->snapshot) {
        return down;
    }
    replicas = mu_replication_list(arena, context->snapshot, context->plan);
    roles = mu_wanted_roles(arena, context->snapshot, context->plan);
    for (uint32_t i = 0, end; i < tree->instances_count; i = end) {
        const struct mu_tree_item *first = tree->instances[i];
        uint32_t index = first->index;
        enum mu_role wanted = index == MU_CONFIG_NONE ? MU_ROLE_STOPPED : roles[index];

        /* The plan does not manage what waits for a paused fencing. */
        if (index != MU_CONFIG_NONE && wanted == MU_ROLE_STOPPED && first->is_unknown &&
            first->is_managed && !first->is_disabled &&
            context->snapshot->status->nodes[first->nodes[0]].is_remote) {
            wanted = MU_ROLE_STARTED;
        }
        end = i + 1;
        while (end < tree->instances_count && tree->instances[end]->index == index) {
            end++;
        }
        if (wanted > MU_ROLE_STOPPED && !first->is_connection &&
            !context->snapshot->config->resources[index].is_implied &&
            (mu_replication_is_blocked(&replicas, index) ||
             is_down(context, &histories, &tree->instances[i], end - i, wanted))) {
            (void)json_array_append_new(
                down, json_string(context->snapshot->config->resources[index].id));
        }
    }
    for (size_t i = 0; i < tree->items.count; i++) {
        if (is_bundle_down(context, &histories, tree->items.items[i], roles)) {
            (void)json_array_append_new(down, json_string(tree->items.items[i]->id));
        }
    }
    return down;
}
