/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/fence.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "model/device.h"
#include "model/replication_mark.h"
#include "sched/action.h"
#include "sched/explain.h"
#include "sched/linbit.h"
#include "sched/node_state.h"
#include "sched/notify.h"
#include "sched/order.h"
#include "sched/remote.h"
#include "sched/ties.h"

/* Sets 'fence->in_flight' if that node is being fenced already. */
static void
flight_mark_fence(struct mu_sched *sched, struct mu_sched_action *fence)
{
    for (uint32_t i = 0; i < sched->status->flights_count; i++) {
        const struct mu_status_flight *flight = &sched->status->flights[i];

        if (!flight->op.resource && flight->node == fence->node &&
            mu_action_verb_of(flight->op.name) == fence->verb) {
            fence->in_flight = flight->op_id;
            fence->is_fence_off = strcmp(flight->op.name, "off") == 0;
            return;
        }
    }
}

/* Returns the action that fences 'node', making it at need. */
static struct mu_sched_action *
fence_get(struct mu_sched *sched, uint32_t node)
{
    struct mu_sched_node *found = &sched->nodes[node];
    const char *action = sched->options->fencing_action;

    if (!found->fence) {
        const char *requested = mu_node_state_attribute(sched, node, MU_DEVICE_REQUESTED_ACTION);

        if (requested && mu_node_state_is_to_end(sched, node)) {
            action = requested;
        }
        found->fence = mu_action_new(sched, NULL, mu_key(MU_VERB_FENCE), node);
        found->fence->kind = MU_ACTION_FENCE;
        found->fence->flags |= MU_FLAG_OPTIONAL;
        found->fence->is_fence_off =
            action && mu_text_casecmp(action, "off") == 0;
        flight_mark_fence(sched, found->fence);
    }
    if (sched->annotator && found->unclean_cause) {
        mu_explain_set_cause(sched, found->fence,
                         found->unclean_cause);
    }
    return found->fence;
}

void
mu_fence_before(struct mu_sched *sched, uint32_t node, struct mu_sched_action *action)
{
    (void)mu_order_edge(sched, fence_get(sched, node), action, MU_ORDER_FIRST_IMPLIES_THEN);
}

/* A migration goes before the start that it stands for. */
static enum mu_requires
requires_of(const struct mu_sched_action *action)
{
    return action->verb == MU_VERB_MIGRATE_TO
               ? action->resource->traits->requires
               : mu_action_requires(action);
}

/* What is known of one instance of an anonymous clone is known of all; of a
 * cloned group it may be some members only. */
static bool
is_known(const struct mu_sched_resource *resource, uint32_t node)
{
    return mu_state_has_node(resource->known, node) ||
           (!resource->is_unique && resource->parent &&
            mu_state_is_clone(resource->parent) &&
            mu_state_has_node(resource->parent->known, node));
}

static void
starts_order(struct mu_sched *sched, struct mu_sched_resource *resource,
             struct mu_sched_action *fence)
{
    for (struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        switch (requires_of(action)) {
        case MU_REQUIRES_FENCING:
        case MU_REQUIRES_UNFENCING:
            (void)mu_order_edge(sched, fence, action, MU_ORDER_ORDERED);
            break;
        case MU_REQUIRES_QUORUM:
            if (action->verb == MU_VERB_START &&
                resource->scores[fence->node] != MU_SCORE_ABSENT &&
                !is_known(resource, fence->node)) {
                /* It may run there, for all that is known. */
                (void)mu_order_edge(sched, fence, action,
                                    MU_ORDER_ORDERED |
                                        MU_ORDER_UNRUNNABLE_BLOCKS);
            }
            break;
        case MU_REQUIRES_NOTHING:
            break;
        }
    }
}

/* The fencing of a guest is the stop of a resource: everything waits for that. */
static bool
requires_fencing(const struct mu_sched_resource *resource, const struct mu_sched_node *target)
{
    return target->is_guest || resource->traits->requires == MU_REQUIRES_FENCING ||
           resource->traits->requires == MU_REQUIRES_UNFENCING;
}

/* What runs on a node that is fenced will not answer: it is stopped by the
 * fencing. */
static void
stops_imply(struct mu_sched *sched, struct mu_sched_resource *resource,
            struct mu_sched_action *fence)
{
    struct mu_sched_resource *top = mu_state_top(resource);
    struct mu_sched_action *parent_stop =
        mu_action_find(top, mu_key(MU_VERB_STOP), MU_STATE_NONE);
    /* A guest whose container cannot be stopped still runs its resources. */
    const uint32_t flags = sched->nodes[fence->node].is_guest && !(sched->flags & MU_SCHED_BARE)
                               ? MU_ORDER_ORDERED | MU_ORDER_UNRUNNABLE_BLOCKS
                               : MU_ORDER_ORDERED;

    for (struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        if (action->verb != MU_VERB_STOP || action->node != fence->node) {
            continue;
        }
        action->flags |= MU_FLAG_PSEUDO | MU_FLAG_RUNNABLE;
        mu_explain_blame_ordering(sched, action, fence, NULL, false);
        mu_notify_after_fencing(sched, action, fence);
        if (requires_fencing(resource, &sched->nodes[fence->node])) {
            /* In a bundle that could close a loop; the stop of its clone comes before anyway. */
            if (!mu_state_is_contents(resource)) {
                (void)mu_order_edge(sched, fence, action, flags);
            }
            if (parent_stop && parent_stop != action) {
                (void)mu_order_edge(sched, fence, parent_stop,
                                    MU_ORDER_ORDERED);
            }
        }
    }
}

static void
demotes_imply(struct mu_sched *sched, struct mu_sched_resource *resource,
              struct mu_sched_action *fence)
{
    for (struct mu_sched_action *action = resource->actions; action;
         action = action->next) {
        const struct mu_sched_node *node;

        if (action->verb != MU_VERB_DEMOTE || action->node != fence->node) {
            continue;
        }
        node = &sched->nodes[action->node];
        if (!node->is_online || node->is_unclean || resource->is_failed) {
            action->flags |= MU_FLAG_PSEUDO | MU_FLAG_RUNNABLE;
            if (requires_fencing(resource, &sched->nodes[fence->node]) && !resource->bundle) {
                (void)mu_order_edge(sched, fence, action, MU_ORDER_ORDERED);
            }
        }
    }
}

/* Tells whether the starts of 'resource' have to wait for the fencing of 'target'. In a live
 * cluster one remote node holds up only what may be active there, and no node a connection. */
static bool
may_be_on(const struct mu_sched *sched, struct mu_sched_resource *resource,
          const struct mu_sched_node *target)
{
    const struct mu_sched_resource *top = mu_state_top(resource);
    enum mu_discovery discovery =
        resource->discovery ? (enum mu_discovery)resource->discovery[target->index]
                            : MU_DISCOVERY_ALWAYS;

    if (mu_remote_has_reported_state(sched, resource)) {
        return false;
    }
    if (!target->is_live) {
        return !resource->traits->is_stateless || target->is_online || target->is_remote;
    }
    /* The primitive of a bundle is where its containers are. It is never probed on their hosts. */
    if (mu_state_is_contents(resource) &&
        !(target->replica && target->replica->container->bundle == resource->bundle)) {
        return MU_ANY(container, resource->bundle->children, resource->bundle->children_count,
                      may_be_on(sched, *container, target));
    }
    /* Unlike the container of a guest, that of a replica can run on a remote or guest node. */
    if (resource->is_fence_device ||
        (resource->guest_node != MU_STATE_NONE && (!resource->bundle || target->replica))) {
        return top->fenced_on == target->index + 1;
    }
    if (top->fenced_on == target->index + 1) {
        return true;
    }
    return target->discovers && !is_known(resource, target->index) &&
           (resource->has_exclusive_discovery || top->has_exclusive_discovery
                ? discovery == MU_DISCOVERY_EXCLUSIVE
                : discovery != MU_DISCOVERY_NEVER);
}

/* Groups in clones are the deepest: the recursion is three deep. */
static void
resource_order(struct mu_sched *sched, struct mu_sched_resource *resource,
               struct mu_sched_action *fence)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        resource_order(sched, resource->children[i], fence);
    }
    if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->is_managed) {
        if (may_be_on(sched, resource, &sched->nodes[fence->node])) {
            starts_order(sched, resource, fence);
        }
        stops_imply(sched, resource, fence);
        demotes_imply(sched, resource, fence);
    }
}

static void
resources_order(struct mu_sched *sched, struct mu_sched_action *fence)
{
    const struct mu_sched_node *target = &sched->nodes[fence->node];

    for (size_t i = 0; i < target->running.count; i++) {
        mu_state_top(target->running.items[i])->fenced_on = fence->node + 1;
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        resource_order(sched, sched->top.items[i], fence);
    }
}

static const char *
report_read(struct mu_sched *sched, const struct mu_sched_resource *primary, const char *prefix)
{
    const char *id = sched->config->resources[primary->config].id;

    return mu_node_state_attribute(sched, primary->running_on.items[0],
                                   mu_text_make(sched->arena, "%s%s", prefix, id));
}

/* Writes hang as soon as the peer is lost, which is before the agent can report them as blocked. */
static bool
is_frozen_primary(struct mu_sched *sched, const struct mu_sched_resource *resource,
                  const struct mu_sched_node *target)
{
    bool is_peer_lost;

    if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->config == MU_STATE_NONE ||
        resource->role != MU_ROLE_PROMOTED || resource->running_on.count != 1 ||
        !mu_state_is_well(&sched->nodes[resource->running_on.items[0]])) {
        return false;
    }
    is_peer_lost =
        !target->status->is_member && MU_ANY(peer, target->running.items, target->running.count,
                                             (*peer)->config == resource->config);
    if (!mu_value_bool(report_read(sched, resource, MU_REPLICATION_MARK_FREEZES), false)) {
        return is_peer_lost && !(sched->flags & MU_SCHED_BARE) &&
               mu_linbit_may_freeze(sched->config, resource->config);
    }
    return is_peer_lost || mu_text_equal_or_null(
                               report_read(sched, resource, MU_REPLICATION_MARK_STATE), "blocked");
}

static void
tied_stops_defer(struct mu_sched *sched, const struct mu_sched_resource *primary,
                 const uint32_t *ties, struct mu_sched_action *fence)
{
    const uint32_t tie = ties[primary->config];

    /* The site that gets a ticket does not wait for this fencing. */
    if (mu_ties_have_ticket(sched->config, ties, primary->config)) {
        return;
    }
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];
        const struct mu_sched_resource *owner = action->resource;

        if ((action->verb == MU_VERB_STOP || action->verb == MU_VERB_DEMOTE) &&
            action->node == primary->running_on.items[0] && owner &&
            owner->kind == MU_RESOURCE_PRIMITIVE && !owner->is_fence_device &&
            owner->config != MU_STATE_NONE && ties[owner->config] == tie) {
            (void)mu_order_edge(sched, fence, action, MU_ORDER_ORDERED);
        }
    }
}

/* A stop on storage that is frozen until 'fence' succeeds would fail, and have the healthy node
 * fenced too. Without quorum, that is the right outcome. */
static void
frozen_stops_defer(struct mu_sched *sched, struct mu_sched_action *fence)
{
    const struct mu_sched_node *target = &sched->nodes[fence->node];
    const uint32_t *ties = NULL;

    if (target->is_remote || (!sched->is_quorate && sched->quorum_policy != MU_QUORUM_IGNORE)) {
        return;
    }
    for (size_t i = 0; i < sched->resources.count; i++) {
        if (is_frozen_primary(sched, sched->resources.items[i], target)) {
            ties = ties ? ties : mu_ties_find(sched->arena, sched->config);
            tied_stops_defer(sched, sched->resources.items[i], ties, fence);
        }
    }
}

/* Pacemaker takes nodes in the order of their names. A guest that comes before its host does not
 * see the host's fencing, and waits for the stop that it implies: later, but as safe. */
static bool
is_host_known(const struct mu_sched *sched, const struct mu_sched_node *guest, uint32_t host)
{
    return !(sched->flags & MU_SCHED_BARE) ||
           mu_text_natural_cmp(sched->nodes[host].name, guest->name) < 0;
}

/* What cannot be stopped on a remote node, nor by fencing it, must not start elsewhere. */
static void
actions_block(const struct mu_sched_node *node)
{
    for (size_t i = 0; i < node->running.count; i++) {
        for (struct mu_sched_action *action = node->running.items[i]->actions; action;
             action = action->next) {
            if (action->node == node->index) {
                mu_action_clear(action, MU_FLAG_RUNNABLE);
            }
        }
    }
}

/* A point of order: the container has been stopped, or its host fenced. */
static void
guest_fence(struct mu_sched *sched, struct mu_sched_node *guest)
{
    const uint32_t flags = MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_FIRST_IMPLIES_THEN;
    const struct mu_sched_resource *container = guest->connection->container;
    struct mu_sched_action *stop = mu_action_find(container, mu_key(MU_VERB_STOP), MU_STATE_NONE);
    struct mu_sched_action *fence = fence_get(sched, guest->index);

    fence->flags |= MU_FLAG_PSEUDO | MU_FLAG_RUNNABLE;
    fence->is_fence_off = !mu_action_find(container, mu_key(MU_VERB_START), MU_STATE_NONE);
    fence->name = mu_text_make(sched->arena, "stonith-%s-%s", guest->name,
                               fence->is_fence_off ? "off" : "reboot");
    mu_action_require(fence);
    if (!guest->unclean_cause) {
        mu_explain_set_cause(sched, fence, "the resource that runs the node has failed or is lost");
    }
    if (stop && mu_action_has(stop, MU_FLAG_PSEUDO) && stop->node != MU_STATE_NONE &&
        sched->nodes[stop->node].fence && is_host_known(sched, guest, stop->node)) {
        (void)mu_order_edge(sched, sched->nodes[stop->node].fence, fence, flags);
    } else if (stop) {
        (void)mu_order_edge(sched, stop, fence, flags);
    } else {
        /* Its history may only have been cleaned up: the connection's stop waits for probes. */
        stop = mu_action_find(guest->connection, mu_key(MU_VERB_STOP), MU_STATE_NONE);
        if (stop) {
            (void)mu_order_edge(sched, stop, fence, MU_ORDER_NEEDED);
        }
    }
    resources_order(sched, fence);
}

static void
guests_fence(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];

        if (node->is_guest && node->needs_reset &&
            !(node->is_in_maintenance && (node->is_live || node->replica)) &&
            mu_node_state_may_fence(sched, i)) {
            guest_fence(sched, node);
        }
    }
}

static struct mu_sched_action *
shutdown_make(struct mu_sched *sched, uint32_t node)
{
    struct mu_sched_action *shutdown =
        mu_action_new(sched, NULL, mu_key(MU_VERB_SHUTDOWN), node);

    mu_explain_set_cause(sched, shutdown, "the node requested a shutdown");
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];
        const struct mu_sched_resource *resource = action->resource;

        if (action->node != node || action->verb != MU_VERB_STOP || !resource ||
            resource->is_in_maintenance ||
            sched->nodes[node].is_in_maintenance ||
            (!resource->is_managed && !resource->is_blocked)) {
            continue;
        }
        mu_action_require(action);
        mu_explain_blame_ordering(sched, action, shutdown, NULL, true);
        mu_order_add(
            sched, &(struct mu_ordering){.first = action,
                                         .then = shutdown,
                                         .flags = MU_ORDER_ORDERED |
                                                  MU_ORDER_UNRUNNABLE_BLOCKS});
    }
    return shutdown;
}

/* When no side has a majority, the side with less important work is shot
 * first: shooting nodes with the most important of all is delayed. */
static void
delays_set(struct mu_sched *sched)
{
    int64_t delay_ms = sched->options->priority_fencing_delay_ms;
    uint32_t online = 0;
    uint32_t total = 0;
    int32_t lowest = INT32_MAX;
    int32_t highest = INT32_MIN;

    if (delay_ms <= 0) {
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        if (node->is_remote) {
            continue;
        }
        total++;
        online += node->is_online ? 1 : 0;
        lowest = node->priority < lowest ? node->priority : lowest;
        highest = node->priority > highest ? node->priority : highest;
    }
    if (online > total / 2 || lowest == highest) {
        return; /* The majority need not hesitate, nor do equals. */
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_node *node = &sched->nodes[i];

        if (node->fence && !node->is_remote && !node->is_online &&
            node->priority == highest) {
            node->fence->fence_delay_ms = delay_ms;
        }
    }
}

/* A guest whose connection is gone rarely has a fence device. Its fencing ends when its container
 * is known to be stopped, which can take the fencing of a host: that must not wait for it. */
static bool
is_former_guest(struct mu_sched *sched, uint32_t node)
{
    return sched->nodes[node].is_live && mu_node_state_attribute(sched, node, "#container");
}

void
mu_fence_run(struct mu_sched *sched)
{
    struct mu_sched_action *coordinator_down = NULL;
    MU_VEC(struct mu_sched_action *) shutdowns = {0};
    bool may_fence = mu_node_state_may_fence_any(sched);

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];
        struct mu_sched_action *action;

        if (node->is_guest) {
            continue;
        }
        if (may_fence && node->is_unclean &&
            mu_node_state_may_fence(sched, i)) {
            action = fence_get(sched, i);
            if (node->is_remote && node->is_unseen) {
                mu_explain_set_cause(sched, action,
                                     "its state is unknown, and its connection cannot start");
            }
            mu_action_require(action);
            resources_order(sched, action);
            frozen_stops_defer(sched, action);
            if (i == sched->coordinator) {
                coordinator_down = action;
                continue;
            }
            if (is_former_guest(sched, i)) {
                continue;
            }
            if (!sched->options->concurrent_fencing &&
                sched->fences.count > 0) {
                (void)mu_order_edge(
                    sched, sched->fences.items[sched->fences.count - 1], action,
                    MU_ORDER_ORDERED);
            }
            *mu_vec_add(sched->arena, &sched->fences) = action;
        } else if (node->is_remote && node->is_unclean) {
            actions_block(node);
        } else if (node->is_online && node->is_shutting_down && !node->is_remote) {
            action = shutdown_make(sched, i);
            if (i == sched->coordinator) {
                coordinator_down = action;
            } else {
                *mu_vec_add(sched->arena, &shutdowns) = action;
            }
        }
    }
    if (may_fence) {
        guests_fence(sched);
    }
    delays_set(sched);
    if (!coordinator_down) {
        return;
    }
    for (size_t i = 0;
         coordinator_down->verb == MU_VERB_SHUTDOWN && i < shutdowns.count;
         i++) {
        (void)mu_order_edge(sched, shutdowns.items[i], coordinator_down,
                            MU_ORDER_ORDERED);
    }
    for (size_t i = 0; i < sched->fences.count; i++) {
        (void)mu_order_edge(sched, sched->fences.items[i], coordinator_down,
                            MU_ORDER_ORDERED);
    }
}

/* Optional at first: a new resource alone is no reason to cut off, and by that
 * to stop, what runs on the node. */
static struct mu_sched_action *
unfence_get(struct mu_sched *sched, uint32_t node)
{
    struct mu_sched_node *found = &sched->nodes[node];

    if (!found->unfence) {
        found->unfence =
            mu_action_new(sched, NULL, mu_key(MU_VERB_UNFENCE), node);
        found->unfence->kind = MU_ACTION_FENCE;
        found->unfence->flags |= MU_FLAG_OPTIONAL;
        flight_mark_fence(sched, found->unfence);
    }
    return found->unfence;
}

/* The attribute holds when it was done, and goes when the node does. */
static bool
is_unfenced(struct mu_sched *sched, uint32_t node)
{
    const char *value = mu_node_state_attribute(sched, node, "#node-unfenced");

    return value && strcmp(value, "0") != 0;
}

static bool
is_usable(const struct mu_sched_node *node)
{
    return node->is_online && !node->is_unclean &&
           !node->is_shutting_down;
}

static void
unfence_require(struct mu_sched *sched, uint32_t node, const char *why)
{
    struct mu_sched_action *unfence = unfence_get(sched, node);

    if (mu_action_has(unfence, MU_FLAG_OPTIONAL)) {
        mu_action_require(unfence);
        mu_explain_set_cause(sched, unfence, why);
    }
}

void
mu_fence_unfence_before(struct mu_sched *sched,
                        const struct mu_sched_resource *resource, uint32_t node,
                        struct mu_sched_action *action, uint32_t flags)
{
    if (!sched->has_unfencing ||
        (!resource->is_fence_device &&
         resource->traits->requires != MU_REQUIRES_UNFENCING)) {
        return;
    }
    (void)mu_order_edge(sched, unfence_get(sched, node), action, flags);
    if (!is_unfenced(sched, node) && is_usable(&sched->nodes[node])) {
        unfence_require(sched, node,
                        "it has not been unfenced since it joined");
    }
}

void
mu_fence_unfence_order(struct mu_sched *sched,
                       struct mu_sched_resource *resource)
{
    if (!sched->has_unfencing || resource->is_fence_device ||
        resource->traits->requires != MU_REQUIRES_UNFENCING) {
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_action *unfence;

        if (resource->scores[i] == MU_SCORE_ABSENT) {
            continue;
        }
        unfence = unfence_get(sched, i);
        mu_order_after(sched, unfence, resource, MU_VERB_STOP,
                       MU_ORDER_ORDERED | MU_ORDER_SAME_NODE);
        mu_order_before(sched, unfence, resource, MU_VERB_START,
                        MU_ORDER_FIRST_IMPLIES_SAME_NODE_THEN | MU_ORDER_SAME_NODE);
    }
}

void
mu_fence_unfence_again(struct mu_sched *sched,
                       const struct mu_sched_resource *device, uint32_t node,
                       const char *why)
{
    if (!sched->has_unfencing || !device->is_fence_device) {
        return;
    }
    /* An unmanaged device keeps its outdated history, so every plan would unfence again. */
    if (!device->is_managed && !(sched->flags & MU_SCHED_BARE)) {
        return;
    }
    if (is_usable(&sched->nodes[node])) {
        unfence_require(sched, node, why);
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (device->scores[i] != MU_SCORE_ABSENT &&
            is_usable(&sched->nodes[i])) {
            unfence_require(sched, i, why);
        }
    }
}

void
mu_fence_keep_replacements(struct mu_sched *sched)
{
    for (size_t i = 0; !(sched->flags & MU_SCHED_BARE) && i < sched->resources.count; i++) {
        struct mu_sched_resource *one = sched->resources.items[i];

        /* Connections, containers and migrations can also fail without a failed operation. */
        if (one->has_fence_failure && !one->has_other_failure && !one->is_connection &&
            one->launched.count == 0 && !one->may_not_migrate && one->running_on.count > 1 &&
            one->traits->requires < MU_REQUIRES_FENCING &&
            MU_ANY(node, one->running_on.items, one->running_on.count,
                   mu_state_is_well(&sched->nodes[*node]))) {
            one->is_failed = false;
        }
    }
}
