/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/health.h"

#include "base/array.h"
#include "base/text.h"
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

bool
mu_health_is_recovering(const struct mu_state *state, const char *resource)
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

/* Returns whether 'one' has the 'wanted' role, or is getting it, on a node that is not unclean. */
static bool
is_up(const struct mu_status_context *context, const struct mu_tree_item *one, enum mu_role wanted)
{
    return one->nodes_count > 0 && !one->is_unknown && !one->is_failed &&
           has_carrier(context, one) &&
           (wanted != MU_ROLE_PROMOTED || one->role == MU_ROLE_PROMOTED);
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
        MU_ANY(copy, copies, count, mu_health_is_recovering(context->state, (*copy)->resource));
    bool is_placed = false;
    bool is_paused = false;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_tree_item *one = copies[i];

        if (is_up(context, one, wanted) && !(awaits_check && mu_health_is_in_transition(one))) {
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

/* What clients get of a service, from best to worst. */
enum service { SERVICE_UP, SERVICE_PENDING, SERVICE_UNKNOWN, SERVICE_DOWN };

/* Unlike is_down(), this gives no credit for a recovery that is in progress. */
static enum service
service_of(const struct mu_status_context *context, struct mu_tree_item *const *copies,
           uint32_t count, enum mu_role wanted, bool is_listed_down)
{
    /* Another partition might run the service, and without a plan nothing is probed. */
    bool is_unknown = !context->is_quorate || context->plan->suspension;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_tree_item *one = copies[i];

        if (!is_listed_down && is_up(context, one, wanted) && !one->is_held &&
            !mu_health_is_in_transition(one) &&
            !(wanted == MU_ROLE_PROMOTED && mu_text_equal_or_null(one->pending, "promote"))) {
            return SERVICE_UP;
        }
        is_unknown |= one->is_unknown || one->is_held || one->is_unseen;
    }
    return is_unknown ? SERVICE_UNKNOWN : is_listed_down ? SERVICE_DOWN : SERVICE_PENDING;
}

struct listing {
    const struct mu_status_context *context;
    struct mu_history_index histories;
    const enum mu_role *roles; /* As mu_wanted_roles() returns them. */
    enum service *services;    /* By top-level resource: the worst of its parts. */
    json_t *down;
};

static void
service_record(struct listing *listing, uint32_t index, enum service service, bool is_listed_down)
{
    const struct mu_config *config = listing->context->snapshot->config;
    const uint32_t top = mu_config_outermost(config, index);

    if (is_listed_down) {
        (void)json_array_append_new(listing->down, json_string(config->resources[index].id));
    }
    if (service > listing->services[top]) {
        listing->services[top] = service;
    }
}

/* The service of a bundle without a primitive is its containers. */
static void
bundle_record(struct listing *listing, const struct mu_tree_item *bundle)
{
    const struct mu_status_context *context = listing->context;
    enum service best = SERVICE_DOWN;
    bool has_wanted = false;
    bool are_down = true;

    if (bundle->kind != MU_RESOURCE_BUNDLE ||
        mu_config_bundle_primitive(context->snapshot->config, bundle->index) != MU_CONFIG_NONE) {
        return;
    }
    for (size_t i = 0; i < bundle->children.count; i++) {
        struct mu_tree_item *const *part = &bundle->children.items[i];

        if ((*part)->part == MU_TREE_PART_CONTAINER &&
            listing->roles[(*part)->index] > MU_ROLE_STOPPED) {
            bool is_part_down = is_down(context, &listing->histories, part, 1, MU_ROLE_STARTED);
            enum service service = service_of(context, part, 1, MU_ROLE_STARTED, is_part_down);

            best = service < best ? service : best;
            are_down = are_down && is_part_down;
            has_wanted = true;
        }
    }
    if (has_wanted) {
        service_record(listing, bundle->index, best, are_down);
    }
}

static void
primitive_record(struct listing *listing, const mu_replications *replicas,
                 struct mu_tree_item *const *copies, uint32_t count)
{
    const struct mu_status_context *context = listing->context;
    const struct mu_tree_item *first = copies[0];
    const uint32_t index = first->index;
    enum mu_role wanted;
    bool is_listed;

    if (index == MU_CONFIG_NONE || first->is_connection ||
        context->snapshot->config->resources[index].is_implied) {
        return;
    }
    wanted = listing->roles[index];
    /* The plan does not manage what waits for a paused fencing, or for a connection. */
    if (wanted == MU_ROLE_STOPPED && first->is_managed && !first->is_disabled) {
        if (first->is_unknown && context->snapshot->status->nodes[first->nodes[0]].is_remote) {
            wanted = MU_ROLE_STARTED;
        } else if (first->is_held) {
            service_record(listing, index,
                           service_of(context, copies, count, MU_ROLE_STARTED, false), false);
        }
    }
    if (wanted > MU_ROLE_STOPPED) {
        is_listed = mu_replication_is_blocked(replicas, index) ||
                    is_down(context, &listing->histories, copies, count, wanted);
        service_record(listing, index, service_of(context, copies, count, wanted, is_listed),
                       is_listed);
    }
}

struct mu_health_lists
mu_health_list_resources(const struct mu_status_context *context, const struct mu_tree *tree,
                         struct mu_arena *arena)
{
    static const char *const names[] = {
        [SERVICE_PENDING] = "pending",
        [SERVICE_UNKNOWN] = "unknown",
        [SERVICE_DOWN] = "down",
    };
    const struct mu_health_lists lists = {json_array(), json_array()};
    struct listing listing = {.context = context,
                              .histories = {.state = context->state, .arena = arena},
                              .down = lists.down};
    const struct mu_config *config;
    mu_replications replicas;

    if (!context->snapshot) {
        return lists;
    }
    config = context->snapshot->config;
    replicas = mu_replication_list(arena, context->snapshot, context->plan);
    listing.roles = mu_wanted_roles(arena, context->snapshot, context->plan);
    listing.services = mu_arena_new(arena, enum service, (size_t)config->resources_count + 1);
    for (uint32_t i = 0, end; i < tree->instances_count; i = end) {
        end = i + 1;
        while (end < tree->instances_count &&
               tree->instances[end]->index == tree->instances[i]->index) {
            end++;
        }
        primitive_record(&listing, &replicas, &tree->instances[i], end - i);
    }
    for (size_t i = 0; i < tree->items.count; i++) {
        bundle_record(&listing, tree->items.items[i]);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (listing.services[i] != SERVICE_UP) {
            (void)json_array_append_new(lists.unserved,
                                        json_pack("{s:s, s:s}", "id", config->resources[i].id,
                                                  "state", names[listing.services[i]]));
        }
    }
    return lists;
}
