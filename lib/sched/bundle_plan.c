/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/bundle_plan.h"

#include "base/text.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/change.h"
#include "sched/clone.h"
#include "sched/colocate.h"
#include "sched/failure.h"
#include "sched/instance.h"
#include "sched/order.h"
#include "sched/place.h"
#include "sched/recurring.h"
#include "sched/score.h"

/* A container on a remote node is reached from the member that reaches that node. */
static void
connection_assign(struct mu_sched *sched, const struct mu_sched_replica *replica)
{
    uint32_t host = replica->container->assigned;

    if (host != MU_STATE_NONE && sched->nodes[host].connection) {
        mu_colocate_add(sched, &(struct mu_colocation){
                                   .id = replica->container->bundle->id,
                                   .dependent = replica->connection,
                                   .primary = sched->nodes[host].connection,
                                   .score = MU_SCORE_INFINITY,
                                   .has_influence = true,
                               });
    }
    (void)mu_place_assign(sched, replica->connection, MU_STATE_NONE, true);
    if (mu_bundle_needs_host_address(replica->connection)) {
        mu_change_check_connection(sched, replica->connection);
    }
}

/* Such an instance is stopped, and starts under its new name once its history is deleted. */
static bool
has_former_name(const struct mu_sched *sched, const struct mu_sched_resource *instance)
{
    const char *primitive = sched->config->resources[instance->config].id;

    return !mu_text_equal(instance->name, instance->is_unique ? instance->id : primitive);
}

/* Only its own failures, or a block of all instances, keep an instance from its node: where it runs
 * is its container's business. */
static void
instance_assign(struct mu_sched *sched, const struct mu_sched_replica *replica)
{
    struct mu_sched_resource *instance = replica->instance;
    struct mu_plan_reason own = {
        .kind = MU_REASON_REPLICA, .is_instead = true, .other = replica->container->bundle->index};

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (i != replica->node && instance->scores[i] != MU_SCORE_ABSENT) {
            mu_score_set(sched, instance, i, -MU_SCORE_INFINITY, &own);
        }
    }
    if (has_former_name(sched, instance)) {
        mu_score_ban(sched, instance, &(struct mu_plan_reason){.kind = MU_REASON_REMOVED});
    } else if (replica->node != MU_STATE_NONE && !instance->traits->is_start_blocked &&
               !mu_failure_is_at_threshold(sched, instance, replica->node)) {
        mu_score_set(sched, instance, replica->node, MU_SCORE_INFINITY, &own);
    }
    instance->parent->is_assigning = true;
    (void)mu_place_assign(sched, instance, replica->node, true);
    instance->parent->is_assigning = false;
}

/* All instances have their nodes: this chooses their roles. */
static void
inner_clone_assign(struct mu_sched *sched, struct mu_sched_resource *bundle)
{
    struct mu_sched_resource *contents = bundle->contents;

    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        const struct mu_sched_replica *replica = sched->nodes[i].replica;

        if (contents->scores[i] != MU_SCORE_ABSENT) {
            contents->scores[i] =
                replica && replica->container->bundle == bundle ? 0 : -MU_SCORE_INFINITY;
        }
    }
    (void)mu_clone_assign(sched, contents, true);
}

void
mu_bundle_plan_assign(struct mu_sched *sched, struct mu_sched_resource *bundle)
{
    if (!bundle->is_unassigned || bundle->is_assigning) {
        return;
    }
    bundle->is_assigning = true;
    mu_clone_assign_instances(sched, bundle);
    mu_instance_sort_by_number(bundle);
    for (uint32_t i = 0; i < bundle->children_count; i++) {
        const struct mu_sched_replica *replica = &bundle->replicas[i];

        if (replica->address) {
            (void)mu_place_assign(sched, replica->address, MU_STATE_NONE, true);
        }
        if (replica->connection) {
            connection_assign(sched, replica);
        }
        if (replica->instance) {
            instance_assign(sched, replica);
        }
    }
    if (bundle->contents) {
        inner_clone_assign(sched, bundle);
    }
    bundle->is_unassigned = false;
    bundle->is_assigning = false;
}

/* The address of a connection is unknown until its container runs. */
static void
connection_probes_order(struct mu_sched *sched, const struct mu_sched_replica *replica)
{
    for (struct mu_sched_action *probe = replica->connection->probes; probe; probe = probe->next) {
        mu_order_after(sched, probe, replica->container, MU_VERB_START,
                       MU_ORDER_UNRUNNABLE_BLOCKS | MU_ORDER_UNLESS_STOPPING);
    }
}

/* With one replica per host, a container starts only where no other turns out to run: they would
 * share their ports. A stop or restart also waits for the probes on other nodes. */
static void
container_probes_order(struct mu_sched *sched, struct mu_sched_resource *container)
{
    const struct mu_sched_resource *bundle = container->bundle;
    struct mu_sched_action *start = mu_action_find(container, mu_key(MU_VERB_START), MU_STATE_NONE);

    if (!start && container->running_on.count == 0) {
        return;
    }
    for (uint32_t i = 0; i < bundle->children_count; i++) {
        for (struct mu_sched_action *probe = bundle->children[i]->probes;
             probe && bundle->children[i] != container; probe = probe->next) {
            if (!start) {
                mu_order_before(sched, probe, container, MU_VERB_START, MU_ORDER_ORDERED);
            } else if (probe->node == start->node || container->running_on.count > 0) {
                (void)mu_order_edge(sched, probe, start, MU_ORDER_ORDERED | MU_ORDER_SAME_NODE);
            }
        }
    }
}

void
mu_bundle_plan_create_actions(struct mu_sched *sched, struct mu_sched_resource *bundle)
{
    mu_clone_act(sched, bundle);
    if (bundle->contents && bundle->contents->traits->is_promotable) {
        (void)mu_action_get_pseudo(sched, bundle, mu_key(MU_VERB_PROMOTE), false);
        mu_action_get_pseudo(sched, bundle, mu_key(MU_VERB_PROMOTED), false)->priority =
            MU_SCORE_INFINITY;
        (void)mu_action_get_pseudo(sched, bundle, mu_key(MU_VERB_DEMOTE), false);
        mu_action_get_pseudo(sched, bundle, mu_key(MU_VERB_DEMOTED), false)->priority =
            MU_SCORE_INFINITY;
    }
    for (uint32_t i = 0; i < bundle->children_count; i++) {
        struct mu_sched_resource *instance = bundle->replicas[i].instance;

        if (instance && instance->running_on.count == 0 && has_former_name(sched, instance)) {
            mu_recurring_delete_history(sched, instance, bundle->replicas[i].node, true);
        }
        if (bundle->replicas[i].connection) {
            connection_probes_order(sched, &bundle->replicas[i]);
        }
        if (bundle->traits->clone_node_max == 1) {
            container_probes_order(sched, bundle->children[i]);
        }
    }
}
