/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/active.h"

#include "base/array.h"
#include "sched/score.h"

/* A live migration is active on its source and its target. */
static bool
is_arriving(const struct mu_sched_resource *resource)
{
    unsigned found = 0;

    for (size_t i = 0; i < resource->running_on.count; i++) {
        uint32_t node = resource->running_on.items[i];

        found += node == resource->migrate_source || node == resource->migrate_target;
    }
    return found == 2 && resource->running_on.count == 2;
}

bool
mu_active_is_duplicated(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    return resource->running_on.count > 1 && !is_arriving(resource) && !resource->is_failed &&
           !resource->is_removed && !resource->is_presumed && !resource->traits->is_stateless &&
           MU_ALL(node, resource->running_on.items, resource->running_on.count,
                  mu_state_is_well(&sched->nodes[*node]) && !sched->nodes[*node].is_held);
}

void
mu_active_block(struct mu_sched_resource *resource)
{
    resource->is_managed = false;
    resource->is_blocked = true;
}

static void
multiply_active(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    switch (resource->traits->multiple_active) {
    case MU_MULTIPLE_STOP_ONLY:
        mu_score_ban(sched, resource, &(struct mu_plan_reason){.kind = MU_REASON_MULTIPLE_ACTIVE});
        break;
    case MU_MULTIPLE_BLOCK:
        mu_active_block(resource);
        if (resource->parent && resource->parent->kind == MU_RESOURCE_GROUP &&
            resource->parent->traits->multiple_active == MU_MULTIPLE_BLOCK) {
            for (uint32_t i = 0; i < resource->parent->children_count; i++) {
                mu_active_block(resource->parent->children[i]);
            }
        }
        break;
    case MU_MULTIPLE_STOP_UNEXPECTED:
        resource->is_stop_unexpected = true;
        break;
    case MU_MULTIPLE_STOP_START:
        break;
    }
}

/* What runs in a guest counts for its host too. */
static void
priority_add(struct mu_sched *sched, struct mu_sched_node *node, int32_t priority)
{
    const struct mu_sched_resource *container = node->is_guest ? node->connection->container : NULL;

    node->priority += priority;
    for (size_t i = 0; container && i < container->running_on.count; i++) {
        sched->nodes[container->running_on.items[i]].priority += priority;
    }
}

/* The stop of a removed resource does not wait for a node that might never be connected in time:
 * removed remote nodes are connected only to be emptied, and unclean ones can stay unreachable. */
static bool
is_kept_by_held_node(const struct mu_sched_resource *resource, const struct mu_sched_node *node)
{
    return node->is_held &&
           !(resource->config == MU_STATE_NONE &&
             (node->status->is_orphaned || node->status->remote_state == MU_REMOTE_STATE_UNCLEAN));
}

void /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
mu_active_add(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node,
              bool has_failed)
{
    if (mu_state_runs_on(resource, node)) {
        return;
    }
    *mu_vec_add(sched->arena, &resource->running_on) = node;
    if (resource->kind == MU_RESOURCE_PRIMITIVE) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers. */
        *mu_vec_add(sched->arena, &sched->nodes[node].running) = resource;
        if (resource->priority != 0 && !has_failed) {
            priority_add(sched, &sched->nodes[node],
                         resource->priority + (resource->role == MU_ROLE_PROMOTED ? 1 : 0));
        }
        if (sched->nodes[node].is_in_maintenance) {
            resource->is_managed = false;
            resource->is_in_maintenance = true;
        } else if (is_kept_by_held_node(resource, &sched->nodes[node])) {
            resource->is_managed = false; /* Kept until its daemon is back. */
        }
    }
    if (!resource->is_managed) {
        static const struct mu_plan_reason unmanaged = {.kind = MU_REASON_UNMANAGED};

        mu_score_give(sched, resource, node, MU_SCORE_INFINITY, &unmanaged);
        for (struct mu_sched_resource *parent = resource->parent;
             parent && sched->nodes[node].is_online; parent = parent->parent) {
            *mu_vec_add(sched->arena, &parent->running_on) = node;
        }
        return;
    }
    if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->running_on.count > 1 &&
        !is_arriving(resource)) {
        multiply_active(sched, resource);
    }
    if (resource->parent) {
        mu_active_add(sched, resource->parent, node, false);
    }
}

/* Only one side of a split learns how a running promotion ends, so both count it as done. */
void
mu_active_promote(struct mu_sched *sched, struct mu_sched_resource *resource, uint32_t node)
{
    if (resource->role != MU_ROLE_PROMOTED && resource->priority != 0 && !resource->is_failed &&
        mu_state_runs_on(resource, node)) {
        priority_add(sched, &sched->nodes[node], 1);
    }
    resource->role = MU_ROLE_PROMOTED;
}

void
mu_active_add_known(struct mu_sched_resource *resource, uint32_t node)
{
    for (; resource; resource = resource->parent) {
        mu_state_add_node(resource->known, node);
        if (resource->is_unique) {
            break;
        }
    }
}
