/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/remote.h"

#include "model/lookup.h"
#include "sched/action.h"
#include "sched/active.h"
#include "sched/bundle.h"
#include "sched/explain.h"
#include "sched/node_state.h"
#include "sched/score.h"
#include "sched/setup.h"

static void
container_link(struct mu_sched *sched, struct mu_sched_resource *resource,
               struct mu_sched_resource *container)
{
    if (container && container != resource && container->kind == MU_RESOURCE_PRIMITIVE) {
        resource->container = container;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
        *mu_vec_add(sched->arena, &container->launched) = resource;
    }
}

static void
node_link(struct mu_sched *sched, struct mu_sched_resource *connection)
{
    uint32_t index = mu_state_find_node(sched, connection->id);
    struct mu_sched_node *node = index == MU_STATE_NONE ? NULL : &sched->nodes[index];

    if (!node || !node->is_remote) {
        return;
    }
    connection->remote_node = index;
    node->connection = connection;
    node->is_guest = connection->container != NULL;
    if (node->is_guest) {
        connection->container->guest_node = index;
    } else if (!node->is_live) {
        node->is_unseen = true;
        if (sched->is_fencing_enabled && sched->options->startup_fencing) {
            node->is_unclean = true;
            node->unclean_kind = MU_UNCLEAN_UNSEEN;
        }
    }
}

/* Returns the configured resource in which the guest still runs, although the configuration has
 * given it another container; or null. */
static struct mu_sched_resource *
replaced_container_find(const struct mu_sched *sched, uint32_t node)
{
    const struct mu_pair *mark =
        node != MU_STATE_NONE && sched->nodes[node].is_live
            ? mu_lookup_transient(sched->nodes[node].status, MU_STATUS_FORMER_CONTAINER)
            : NULL;
    uint32_t index = mark ? mu_config_find_primitive(sched->config, mark->value) : MU_CONFIG_NONE;

    return index != MU_CONFIG_NONE ? sched->by_config[index] : NULL;
}

void
mu_remote_link(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];
        const struct mu_config_resource *config = &sched->config->resources[resource->config];

        if (config->container != MU_CONFIG_NONE && resource->kind == MU_RESOURCE_PRIMITIVE) {
            struct mu_sched_resource *replaced =
                replaced_container_find(sched, mu_state_find_node(sched, resource->id));

            container_link(sched, resource,
                           replaced ? replaced : sched->by_config[config->container]);
        }
        if (config->remote_node != MU_CONFIG_NONE) {
            node_link(sched, resource);
        }
    }
}

void
mu_remote_link_removed(struct mu_sched *sched, struct mu_sched_resource *resource,
                       const struct mu_status_resource *known)
{
    resource->former_container = known->container;
    if (resource->is_connection) {
        node_link(sched, resource);
        if (!known->container) {
            resource->former_container = mu_bundle_former_container(sched, known->id);
        }
    }
    if (resource->remote_node != MU_STATE_NONE) {
        sched->nodes[resource->remote_node].is_shutting_down = true;
    }
}

/* What has left the configuration is still stopped before what it is in. */
static void
former_container_link(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    uint32_t found = mu_index_find(&sched->by_id, resource->former_container);

    if (found == MU_INDEX_NONE || resource->container) {
        return;
    }
    container_link(sched, resource, sched->resources.items[found]);
    if (resource->container && resource->remote_node != MU_STATE_NONE) {
        resource->container->guest_node = resource->remote_node;
        sched->nodes[resource->remote_node].is_guest = true;
    }
}

bool
mu_remote_can_evaluate_node(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    const struct mu_sched_resource *connection = node->connection;

    if (!connection) {
        return false;
    }
    if (node->is_guest) {
        return connection->role == MU_ROLE_STARTED &&
               connection->container->role == MU_ROLE_STARTED;
    }
    return connection->role == MU_ROLE_STARTED || sched->options->shutdown_lock;
}

/* Returns the one node that 'resource' is active on, if that is to be fenced; or null. */
static const struct mu_sched_node *
unclean_host(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const struct mu_sched_node *host =
        resource->running_on.count == 1 ? &sched->nodes[resource->running_on.items[0]] : NULL;

    return host && host->is_unclean ? host : NULL;
}

static void
derived_state_evaluate(struct mu_sched *sched, struct mu_sched_node *node)
{
    const struct mu_sched_resource *connection = node->connection;
    const struct mu_sched_resource *container = connection->container;
    const struct mu_sched_node *host = unclean_host(sched, connection);
    const struct mu_sched_node *under = container ? unclean_host(sched, container) : NULL;

    node->is_online = false;
    /* A host whose loss is stated, as in a simulation, cannot come back by a new connection. */
    if (container && (container->is_failed || (under && under->is_live))) {
        node->needs_reset = true;
        return;
    }
    if (connection->is_failed) {
        return;
    }
    if (connection->role == MU_ROLE_STOPPED || (container && container->role == MU_ROLE_STOPPED)) {
        node->needs_reset = false;
    } else if (container && host && !host->is_online) {
        node->needs_reset = true;
    } else {
        node->is_online = connection->role == MU_ROLE_STARTED;
    }
}

static void
node_mark_held(struct mu_sched_node *node)
{
    node->is_online = true;
    node->is_held = true;
    node->is_pending = true;
    node->is_standby = true;
}

/* Returns whether the scheduler may do something about a node that is unreachable. One in
 * maintenance may have been disconnected on purpose. */
static bool
may_recover(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    if (node->is_in_maintenance) {
        return false;
    }
    if (node->connection && node->connection->container) {
        return node->connection->container->is_managed;
    }
    return !sched->status->is_remote_fencing_paused &&
           (!node->connection || node->connection->is_managed);
}

static void
reported_state_evaluate(struct mu_sched *sched, struct mu_sched_node *node)
{
    const struct mu_sched_resource *container =
        node->connection ? node->connection->container : NULL;
    enum mu_remote_state state = node->status->remote_state;

    node->is_online = node->is_pending = false;
    if (state == MU_REMOTE_STATE_DOWN) {
        return;
    }
    /* A new connection might reach the other container, which would pass for a reboot. */
    if (state == MU_REMOTE_STATE_HELD && container && replaced_container_find(sched, node->index)) {
        state = MU_REMOTE_STATE_UNCLEAN;
    }
    if (container && container->is_managed &&
        (container->is_failed || unclean_host(sched, container))) {
        node->needs_reset = true;
    } else if (container && container->is_managed && mu_node_state_is_to_end(sched, node->index)) {
        mu_node_state_set_requested(sched, node->index);
    } else if (state == MU_REMOTE_STATE_UNCLEAN && may_recover(sched, node)) {
        /* A request for fencing makes a connected node unclean too, and is then the cause. */
        if (container || !mu_node_state_is_to_end(sched, node->index)) {
            mu_node_state_set_unreachable(sched, node->index);
        }
    } else if (state == MU_REMOTE_STATE_ONLINE) {
        node->is_online = true;
    } else {
        node_mark_held(node);
    }
    if (!container && mu_node_state_is_to_end(sched, node->index)) {
        node->is_held = false;
        mu_node_state_read_modes(sched, node);
        mu_node_state_set_requested(sched, node->index);
    }
}

static void
online_evaluate(struct mu_sched *sched, struct mu_sched_node *node)
{
    const struct mu_sched_resource *connection = node->connection;

    node->is_judged = true;
    if (node->is_live) {
        reported_state_evaluate(sched, node);
    } else if (connection) {
        derived_state_evaluate(sched, node);
    }
    if (connection && connection->role == MU_ROLE_STARTED &&
        connection->next_role == MU_ROLE_STOPPED) {
        node->is_shutting_down = true;
    }
}

void
mu_remote_presume_node_states(struct mu_sched *sched)
{
    for (uint32_t i = 0; sched->has_remote && i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];

        if (node->is_live && node->status->remote_state != MU_REMOTE_STATE_DOWN) {
            node->is_online = true;
            node->is_pending = node->status->remote_state != MU_REMOTE_STATE_ONLINE;
        }
    }
}

/* A removed connection that is lost has no history. */
static void
orphan_connection_link(struct mu_sched *sched, const struct mu_sched_node *node)
{
    const struct mu_status_resource known = {
        .id = node->name, .class_name = "ocf", .provider = "pacemaker", .type = "remote"};

    if (!node->connection && node->status->is_orphaned && sched->options->stop_removed_resources) {
        mu_remote_link_removed(sched, mu_setup_removed(sched, &known), &known);
    }
}

void
mu_remote_evaluate_node(struct mu_sched *sched, struct mu_sched_node *node)
{
    bool is_leaving;

    orphan_connection_link(sched, node);
    is_leaving = node->is_shutting_down;
    if (node->connection && !node->is_live) {
        former_container_link(sched, node->connection);
    }
    mu_node_state_read_flags(sched, node);
    node->is_shutting_down |= is_leaving;
    online_evaluate(sched, node);
    if (!node->is_live && !node->needs_reset) {
        node->is_unclean = false;
        node->is_unseen = false;
    }
    if (node->connection && !node->connection->is_managed) {
        node->is_in_maintenance = true;
    }
}

void
mu_remote_schedule_fencing(struct mu_sched *sched, struct mu_sched_resource *connection)
{
    if (sched->is_fencing_enabled && !sched->nodes[connection->remote_node].status->is_fenced) {
        mu_node_state_set_unreachable(sched, connection->remote_node);
    }
    if (connection->traits->reconnect_ms > 0) {
        connection->next_role = MU_ROLE_STOPPED;
    }
}

/* If a removed guest cannot be asked to stop what it runs, the stop of its container does that. */
static void
former_guest_evaluate(struct mu_sched *sched, const struct mu_sched_resource *connection)
{
    struct mu_sched_node *node = &sched->nodes[connection->remote_node];
    struct mu_sched_resource *container = connection->container;

    if (container->is_managed && (container->running_on.count > 0 || node->running.count > 0) &&
        node->status->remote_state != MU_REMOTE_STATE_DOWN &&
        (container->is_failed || unclean_host(sched, container) ||
         (connection->is_failed &&
          (node->is_live || (!node->is_online && node->running.count > 0))))) {
        node->is_online = false;
        node->needs_reset = true;
        container->is_failed = true;
    }
}

/* The lease of a node ends without a connection, and what runs there goes unwatched: so it is
 * restored even while nothing is managed. */
static void
live_connection_finalize(struct mu_sched_node *node)
{
    struct mu_sched_resource *connection = node->connection;

    if (connection->running_on.count == 0 && !connection->is_managed && !connection->is_blocked &&
        !connection->is_removed && node->status->remote_state != MU_REMOTE_STATE_DOWN) {
        connection->is_managed = true;
        connection->is_in_maintenance = false;
        connection->is_restored = true;
    }
}

/* An unmanaged resource would stay behind, and the guest would then be recovered as lost. */
static bool
must_leave_container(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    return node->is_guest && replaced_container_find(sched, node->index) &&
           !MU_ANY(one, node->running.items, node->running.count, !(*one)->is_managed);
}

/* A member has one history for each ID. So a service that has taken the ID of the removed
 * 'connection' is neither probed on a member nor started while the connection is needed. */
static void
successor_defer(struct mu_sched *sched, const struct mu_sched_resource *connection)
{
    const uint32_t config = mu_config_find_primitive(sched->config, connection->id);

    for (size_t i = 0; config != MU_CONFIG_NONE && i < sched->resources.count; i++) {
        struct mu_sched_resource *service = sched->resources.items[i];

        if (service->config != config) {
            continue;
        }
        mu_score_ban(sched, service, &(struct mu_plan_reason){.kind = MU_REASON_LEAVING});
        for (uint32_t node = 0; node < sched->nodes_count; node++) {
            if (!sched->nodes[node].is_remote) {
                mu_active_add_known(service, node);
            }
        }
    }
}

static void
node_state_finalize(struct mu_sched *sched, struct mu_sched_node *node)
{
    struct mu_sched_resource *connection = node->connection;

    /* What runs on a node that is leaving and out of reach can be stopped only by reaching it. */
    if (connection && (node->is_shutting_down || must_leave_container(sched, node)) &&
        !(node->is_held && !connection->is_removed)) {
        connection->next_role = MU_ROLE_STOPPED;
    }
    if (!node->is_judged) {
        mu_node_state_read_modes(sched, node);
        online_evaluate(sched, node);
    }
    if (connection && node->is_live) {
        live_connection_finalize(node);
    }
    if (connection && node->is_live && connection->is_removed) {
        successor_defer(sched, connection);
    }
    node->was_online = node->is_online;
    node->was_unclean = node->is_unclean;
    node->was_shutting_down = node->is_shutting_down;
}

/* A node whose history is not read is down. Its transient attributes, fail counts among them, are
 * left over, and are deleted when it connects. */
static void
stale_attributes_clear(struct mu_sched *sched)
{
    struct mu_status *status = NULL;

    for (uint32_t i = 0; sched->has_remote && i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];

        if (!node->is_remote || node->is_judged || node->status->attributes_count == 0) {
            continue;
        }
        if (!status) {
            struct mu_snapshot *snapshot =
                mu_arena_copy(sched->arena, sched->snapshot, sizeof(*snapshot));

            status = mu_arena_copy(sched->arena, sched->status, sizeof(*status));
            status->nodes = mu_arena_copy(sched->arena, status->nodes,
                                          status->nodes_count * sizeof(*status->nodes));
            sched->status = snapshot->status = status;
            sched->snapshot = snapshot;
        }
        status->nodes[i].attributes_count = 0;
        node->status = &status->nodes[i];
        sched->failcounts[i].count = 0;
    }
}

/* Returns where 'container' is to be stopped for a failure inside it, or NONE. Without a history
 * it is presumed to be where the failure was. */
static uint32_t
container_stop_node(const struct mu_sched *sched, const struct mu_sched_resource *container)
{
    if (container->running_on.count > 0) {
        return mu_state_current_node(sched, container);
    }
    for (size_t i = 0; i < container->launched.count && !container->bundle; i++) {
        const struct mu_sched_resource *inner = container->launched.items[i];
        uint32_t host = mu_state_current_node(sched, inner);

        if (inner->is_failed && !mu_remote_has_reported_state(sched, inner) &&
            host != MU_STATE_NONE && !sched->nodes[host].is_remote &&
            !mu_state_has_node(container->known, host)) {
            return host;
        }
    }
    return MU_STATE_NONE;
}

void
mu_remote_finalize_node_states(struct mu_sched *sched)
{
    for (size_t i = 0; sched->has_removed && i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];

        former_container_link(sched, resource);
        if (resource->former_container && resource->container &&
            resource->remote_node != MU_STATE_NONE) {
            former_guest_evaluate(sched, resource);
        }
    }
    stale_attributes_clear(sched);
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *container = sched->resources.items[i];
        uint32_t host =
            container->must_restart ? container_stop_node(sched, container) : MU_STATE_NONE;

        if (host != MU_STATE_NONE) {
            /* Its own failure becomes the cause later, but only where it is active. */
            bool has_own_cause = container->is_failed && mu_state_runs_on(container, host);

            mu_explain_set_cause(sched, mu_action_of(sched, container, MU_VERB_STOP, host, true),
                                 has_own_cause ? NULL : "a resource in it has failed");
        }
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (sched->nodes[i].is_remote) {
            node_state_finalize(sched, &sched->nodes[i]);
        }
    }
}
