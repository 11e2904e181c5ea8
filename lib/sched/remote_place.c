/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/remote_place.h"

#include "base/text.h"
#include "sched/assign.h"
#include "sched/colocate.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/remote.h"
#include "sched/score.h"

/* A replica can be reached from any member, but best from its host. */
enum { REPLICA_CONNECTION_SCORE = 10000 };

static void
restrict_to_cluster_nodes(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    if (!sched->remote_bans) {
        sched->remote_bans = mu_arena_new(sched->arena, int32_t, sched->nodes_count + 1);
        for (uint32_t i = 0; i < sched->nodes_count; i++) {
            sched->remote_bans[i] =
                sched->nodes[i].connection ? -MU_SCORE_INFINITY : MU_SCORE_ABSENT;
        }
    }
    mu_score_overwrite(
        sched, resource,
        &(struct mu_plan_reason){.kind = MU_REASON_MEMBERS_ONLY, .scores = sched->remote_bans});
}

static void
restrict_to_node(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    int32_t *before = mu_explain_save_scores(sched, resource->scores);

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (i != node && resource->scores[i] != MU_SCORE_ABSENT) {
            mu_score_set(sched, resource, i, -MU_SCORE_INFINITY, MU_SCORE_TOLD);
        }
    }
    mu_explain_record_score_change(
        sched, resource, before, resource->scores,
        &(struct mu_plan_reason){.kind = MU_REASON_CONTAINER, .other_node = node});
}

static void
container_constraints_add(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct mu_sched_resource *container = resource->container;
    bool is_of_replica = mu_remote_is_replica_connection(sched, resource);
    uint32_t node = container->is_connection ? container->remote_node : container->guest_node;

    if (resource->is_connection) {
        if (!is_of_replica) {
            restrict_to_cluster_nodes(sched, container);
        }
        /* A container whose history was cleaned up may turn out to be running. */
        mu_order_ends(sched, mu_order_end(container, MU_VERB_MONITOR),
                      mu_order_end(resource, MU_VERB_STOP), MU_ORDER_ORDERED);
    } else if (node != MU_STATE_NONE) {
        restrict_to_node(sched, resource, node);
        return;
    }
    mu_order_ends(sched, mu_order_end(container, MU_VERB_START),
                  mu_order_end(resource, MU_VERB_START),
                  MU_ORDER_FIRST_IMPLIES_THEN | MU_ORDER_UNRUNNABLE_BLOCKS);
    mu_order_ends(sched, mu_order_end(resource, MU_VERB_STOP),
                  mu_order_end(container, MU_VERB_STOP), MU_ORDER_THEN_IMPLIES_FIRST);
    mu_colocate_add(sched,
                    &(struct mu_colocation){
                        .id = resource->bundle ? resource->bundle->id : container->id,
                        .dependent = resource,
                        .primary = container,
                        .score = is_of_replica ? REPLICA_CONNECTION_SCORE : MU_SCORE_INFINITY,
                        .has_influence = true,
                    });
}

void
mu_remote_place_add_constraints(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    if (resource->container) {
        container_constraints_add(sched, resource);
    }
    if (sched->has_remote && (resource->is_connection || resource->is_fence_device)) {
        restrict_to_cluster_nodes(sched, resource);
    }
}

/* Returns whether a constraint restarts its second resource whenever the first one starts. */
static bool
is_dependency(const struct mu_ordering *ordering)
{
    return ordering->id && ordering->first_resource && ordering->then_resource &&
           (ordering->flags & MU_ORDER_FIRST_IMPLIES_THEN) &&
           (ordering->flags & MU_ORDER_UNRUNNABLE_BLOCKS) &&
           ordering->then_key == mu_key(MU_VERB_START);
}

/* A move for balance alone would disconnect the node, whose absence then undoes the move. */
static void
prerequisite_keep(struct mu_sched *sched, struct mu_sched_resource *top)
{
    struct mu_sched_resource **members = top->kind == MU_RESOURCE_GROUP ? top->children : &top;
    const uint32_t count = top->kind == MU_RESOURCE_GROUP ? top->children_count : 1;

    for (uint32_t i = 0; i < count; i++) {
        struct mu_sched_resource *one = members[i];

        if (one->is_managed && one->stickiness == 0 && one->running_on.count == 1 &&
            one->scores[one->running_on.items[0]] != MU_SCORE_ABSENT) {
            mu_score_give(sched, one, one->running_on.items[0], 1,
                          &(struct mu_plan_reason){.kind = MU_REASON_STICKINESS});
        }
    }
}

/* 'needed_by' has, for each resource, the last node that was found to need it. */
static void
prerequisites_ban(struct mu_sched *sched, const struct mu_sched_node *node,
                  const struct mu_sched_node **needed_by)
{
    struct mu_sched_resource *container = node->connection->container;

    needed_by[mu_state_top(node->connection)->index] = node;
    needed_by[mu_state_top(container ? container : node->connection)->index] = node;
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (size_t i = 0; i < sched->orderings.count; i++) {
            const struct mu_ordering *ordering = &sched->orderings.items[i];
            struct mu_sched_resource *first =
                is_dependency(ordering) ? mu_state_top(ordering->first_resource) : NULL;
            bool is_banned;

            if (!first || needed_by[first->index] == node ||
                needed_by[mu_state_top(ordering->then_resource)->index] != node) {
                continue;
            }
            /* Moving it away would restart the node. A clone has other instances to go first. */
            is_banned = !mu_state_has_instances(first) && !mu_state_runs_on(first, node->index);
            if (is_banned && !needed_by[first->index] && !first->is_connection) {
                prerequisite_keep(sched, first);
            }
            if (is_banned) {
                mu_score_give(sched, first, node->index, -MU_SCORE_INFINITY,
                              &(struct mu_plan_reason){.kind = MU_REASON_PREREQUISITE,
                                                       .source = ordering->id});
            }
            needed_by[first->index] = node;
            has_grown = true;
        }
    }
}

void
mu_remote_place_ban_prerequisites(struct mu_sched *sched)
{
    const struct mu_sched_node **needed_by;

    if (!sched->has_remote || sched->orderings.count == 0 || (sched->flags & MU_SCHED_BARE)) {
        return;
    }
    needed_by = mu_arena_new(sched->arena, const struct mu_sched_node *, sched->resources.count);
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (sched->nodes[i].connection && !sched->nodes[i].replica) {
            prerequisites_ban(sched, &sched->nodes[i], needed_by);
        }
    }
}

/* A member keeps its connections unless it has a quarter more than its share. */
static uint32_t
connections_per_member_max(const struct mu_sched *sched)
{
    uint32_t members = 0;
    uint32_t connections = 0;
    uint32_t share;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        members += !node->is_remote && mu_node_state_is_available(node) ? 1 : 0;
        connections += node->connection && !node->is_guest ? 1 : 0;
    }
    share = members > 0 ? (connections + members - 1) / members : connections;
    return share + share / 4 + 1;
}

/* Returns the member that has 'connection' or is about to get it, or NONE. */
static uint32_t
connection_host(const struct mu_sched *sched, const struct mu_sched_resource *connection)
{
    return connection->migrate_target != MU_STATE_NONE ? connection->migrate_target
                                                       : mu_state_current_node(sched, connection);
}

/* Returns whether 'connection' is to stay where it is if nothing else favors another member. */
static bool
should_connection_stay(const struct mu_sched *sched, const struct mu_sched_resource *connection,
                       uint32_t *room)
{
    uint32_t host = connection_host(sched, connection);

    if (host == MU_STATE_NONE || connection->container ||
        !mu_remote_has_reported_state(sched, connection)) {
        return false;
    }
    if (room[host] > 0) {
        room[host]--;
        return true;
    }
    return connection->pending_task || connection->is_half_moved ||
           sched->nodes[connection->remote_node].status->avoid;
}

/* A live node is settled once its connection is placed. Only clones undo a placement. */
static void
unsettled_nodes_update(struct mu_sched *sched)
{
    sched->unsettled.count = 0;
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_resource *connection = sched->nodes[i].connection;

        if (connection &&
            (!sched->nodes[i].is_live || connection->is_unassigned || connection->parent)) {
            *mu_vec_add(sched->arena, &sched->unsettled) = i;
        }
    }
}

uint32_t
mu_remote_place_list_connections(struct mu_sched *sched,
                                 struct mu_sched_resource ***ret_connections)
{
    struct mu_sched_resource **list =
        mu_arena_new(sched->arena, struct mu_sched_resource *, sched->top.count + 1);
    uint32_t *room = mu_arena_new(sched->arena, uint32_t, sched->nodes_count + 1);
    uint32_t share = connections_per_member_max(sched);
    uint32_t count = 0;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        room[i] = share;
    }
    unsettled_nodes_update(sched);
    /* Those that stay come first, so that the others go where the fewest are. */
    for (size_t i = 0; i < sched->top.count; i++) {
        struct mu_sched_resource *resource = sched->top.items[i];

        resource->is_settled =
            resource->is_connection && should_connection_stay(sched, resource, room);
        if (resource->is_settled) {
            list[count++] = resource;
        }
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        if (sched->top.items[i]->is_connection && !sched->top.items[i]->is_settled &&
            !sched->top.items[i]->bundle) {
            list[count++] = sched->top.items[i];
        }
    }
    *ret_connections = list;
    return count;
}

static bool
has_other_node(const struct mu_sched *sched, const int32_t *scores, uint32_t node)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (i != node && mu_assign_usable_score(sched, scores, i) >= 0) {
            return true;
        }
    }
    return false;
}

void
mu_remote_place_narrow_hosts(struct mu_sched *sched, struct mu_sched_resource *connection)
{
    const struct mu_status_node *status = sched->nodes[connection->remote_node].status;
    uint32_t host = connection_host(sched, connection);
    uint32_t avoided = mu_state_find_node(sched, status->avoid);

    if (!mu_remote_has_reported_state(sched, connection)) {
        return;
    }
    /* The restart of a guest's container ends the delay. */
    if (host == MU_STATE_NONE && status->is_reconnect_delayed &&
        !(connection->container && sched->nodes[connection->remote_node].needs_reset)) {
        mu_score_ban(sched, connection, &(struct mu_plan_reason){.kind = MU_REASON_RECONNECT});
        return;
    }
    if (avoided != MU_STATE_NONE && avoided != host &&
        has_other_node(sched, connection->scores, avoided)) {
        mu_score_set(sched, connection, avoided, -MU_SCORE_INFINITY,
                     &(struct mu_plan_reason){.kind = MU_REASON_AVOIDED});
    }
    if (connection->is_settled && connection->stickiness == 0 &&
        connection->scores[host] != MU_SCORE_ABSENT) {
        mu_score_give(sched, connection, host, 1,
                      &(struct mu_plan_reason){.kind = MU_REASON_STICKINESS});
    }
}

static bool
is_connection_stranded(const struct mu_sched *sched, const struct mu_sched_resource *connection)
{
    const struct mu_sched_node *node = &sched->nodes[connection->remote_node];

    if (node->status->remote_state != MU_REMOTE_STATE_HELD || !node->is_held ||
        node->status->expected == MU_EXPECTED_DOWN || !connection->is_managed ||
        (connection->is_removed && !node->status->is_orphaned) || connection->is_blocked ||
        (connection_host(sched, connection) == MU_STATE_NONE &&
         node->status->is_reconnect_delayed) ||
        (connection->container && connection->container->running_on.count != 1)) {
        return false;
    }
    return sched->options->stop_all_resources || connection->next_role == MU_ROLE_STOPPED ||
           !has_other_node(sched, connection->scores, MU_STATE_NONE);
}

/* Returns how well 'member' suits a stranded connection; 0: not at all. On a member in
 * maintenance the connection stays, and so do the resources of its node. */
static int
fallback_node_rank(const struct mu_sched *sched, const struct mu_sched_resource *connection,
                   uint32_t member)
{
    enum { USABLE = 1, UNTRIED = 2, MAINTAINED = 4, ALLOWED = 8, HOST = 16, STARTING = 32 };
    const struct mu_sched_node *node = &sched->nodes[member];
    const char *avoid = sched->nodes[connection->remote_node].status->avoid;
    bool is_host = connection->container && mu_state_runs_on(connection->container, member);

    /* A member without a lease might have been fenced. */
    if (node->is_remote || !mu_state_is_well(node) || node->is_pending || node->is_held ||
        node->has_no_lease) {
        return 0;
    }
    return USABLE + (mu_text_equal_or_null(avoid, node->name) ? 0 : UNTRIED) +
           (node->is_in_maintenance ? MAINTAINED : 0) +
           (connection->scores[member] >= 0 ? ALLOWED : 0) + (is_host ? HOST : 0) +
           (connection_host(sched, connection) == member ? STARTING : 0);
}

bool
mu_remote_place_force_assign(struct mu_sched *sched, struct mu_sched_resource *connection)
{
    uint32_t best = MU_STATE_NONE;
    int best_rank = 0;

    if (!mu_remote_has_reported_state(sched, connection) ||
        !is_connection_stranded(sched, connection)) {
        return false;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        int rank = fallback_node_rank(sched, connection, i);

        if (rank > best_rank) {
            best = i;
            best_rank = rank;
        }
    }
    if (best == MU_STATE_NONE) {
        return false;
    }
    connection->next_role = MU_ROLE_STARTED;
    connection->is_restored = true;
    (void)mu_assign_node(sched, connection, best, true, true);
    return true;
}

/* A node is not awaited if its connection might wait for anything in turn. */
static bool
is_node_awaited(const struct mu_sched *sched, const struct mu_sched_resource *connection,
                const bool *is_ordered)
{
    const struct mu_status_node *status = sched->nodes[connection->remote_node].status;

    return status->remote_state == MU_REMOTE_STATE_DOWN && !status->avoid && !status->is_fenced &&
           !connection->container && connection->is_managed && sched->is_quorate &&
           connection->traits->requires <= MU_REQUIRES_QUORUM &&
           connection->this_with.list.count == 0 && !is_ordered[connection->index];
}

void
mu_remote_place_finish(struct mu_sched *sched)
{
    bool *is_ordered = mu_arena_new(sched->arena, bool, sched->resources.count + 1);

    unsettled_nodes_update(sched);
    for (size_t i = 0; i < sched->orderings.count; i++) {
        const struct mu_ordering *ordering = &sched->orderings.items[i];

        if (ordering->id && ordering->then_resource &&
            mu_key_verb(ordering->then_key) == MU_VERB_START) {
            is_ordered[ordering->then_resource->index] = true;
        }
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        const struct mu_sched_resource *resource = sched->top.items[i];

        if (!mu_remote_has_reported_state(sched, resource) || resource->assigned == MU_STATE_NONE) {
            continue;
        }
        sched->tiebreaks[resource->assigned].assigned_count--;
        if (is_node_awaited(sched, resource, is_ordered)) {
            *mu_vec_add(sched->arena, &sched->awaited) = resource->remote_node;
        }
    }
}

void
mu_remote_place_allow_awaited(struct mu_sched *sched, const struct mu_sched_resource *resource,
                              bool is_open)
{
    const struct mu_sched_resource *top = resource->parent ? resource->parent : resource;

    /* Nothing that runs is to stop for a node that may never come. */
    if (top->running_on.count > 0 || resource->running_on.count > 0) {
        return;
    }
    for (size_t i = 0; i < sched->awaited.count; i++) {
        sched->nodes[sched->awaited.items[i]].is_online = is_open;
    }
}

void
mu_remote_place_update_node(struct mu_sched *sched, const struct mu_sched_resource *connection)
{
    struct mu_sched_node *node = &sched->nodes[connection->remote_node];

    if (connection->assigned == MU_STATE_NONE || connection->next_role == MU_ROLE_STOPPED) {
        node->is_shutting_down |= !node->is_live || (node->is_online && !node->is_held);
        return;
    }
    /* A live cluster plans again once it has reached a machine: if that fails, nothing has waited
     * for it. What is in a container is planned together with it. */
    if (node->is_live && !node->is_guest) {
        return;
    }
    if (node->is_live && node->needs_reset && !connection->container->is_managed) {
        return; /* Without a fence device its container is not restarted. */
    }
    node->is_online = true;
    if (node->is_unseen) {
        node->is_unclean = false;
    }
}
