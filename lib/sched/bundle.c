/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/bundle.h"

#include <string.h>

#include "base/text.h"
#include "model/config_bundle.h"
#include "sched/score.h"

void
mu_bundle_read_traits(struct mu_sched *sched, uint32_t index)
{
    const struct mu_config_bundle *bundle = sched->config->resources[index].bundle;
    uint32_t primitive = mu_config_bundle_primitive(sched->config, index);
    struct mu_traits *traits = &sched->traits[index];

    traits->clone_max = bundle->replicas;
    traits->clone_node_max = bundle->replicas_per_host;
    if (primitive != MU_CONFIG_NONE) {
        /* Users cannot write to the clone: they set these on the primitive. */
        traits = &sched->traits[mu_config_bundle_clone(sched->config, index)];
        traits->is_notify = traits->is_notify || sched->traits[primitive].is_notify;
        traits->has_host_attributes = sched->traits[primitive].has_host_attributes;
    }
}

/* Makes the resource configured at 'index' (or NONE) a part of 'replica'. */
static struct mu_sched_resource *
part_link(struct mu_sched *sched, struct mu_sched_resource *bundle,
          struct mu_sched_replica *replica, uint32_t index)
{
    struct mu_sched_resource *part = index == MU_CONFIG_NONE ? NULL : sched->by_config[index];

    if (part) {
        part->bundle = bundle;
        part->replica = replica;
        if (!part->parent) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
            *mu_vec_add(sched->arena, &bundle->parts) = part;
        }
    }
    return part;
}

static void
instance_link(struct mu_sched *sched, struct mu_sched_resource *instance,
              struct mu_sched_replica *replica)
{
    replica->instance = instance;
    instance->replica = replica;
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        instance->scores[i] = i == replica->node ? 0 : MU_SCORE_ABSENT;
    }
}

/* Makes the node of 'replica' its own. Its connection does not run on a removed node. */
static void
connection_link(struct mu_sched *sched, struct mu_sched_replica *replica)
{
    replica->node = replica->connection->remote_node;
    if (replica->node != MU_STATE_NONE) {
        sched->nodes[replica->node].replica = replica;
        sched->nodes[replica->node].score = -MU_SCORE_INFINITY;
        sched->initial_scores = NULL;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (sched->nodes[i].is_remote && !sched->nodes[i].connection &&
            replica->connection->scores[i] != MU_SCORE_ABSENT) {
            replica->connection->scores[i] = -MU_SCORE_INFINITY;
        }
    }
}

static void
bundle_link(struct mu_sched *sched, struct mu_sched_resource *bundle)
{
    struct mu_sched_resource *contents;

    bundle->replicas =
        mu_arena_new(sched->arena, struct mu_sched_replica, (size_t)bundle->children_count + 1);
    for (uint32_t i = 0; i < bundle->children_count; i++) {
        struct mu_config_replica parts = mu_config_bundle_replica(sched->config, bundle->config, i);
        struct mu_sched_replica *replica = &bundle->replicas[i];

        replica->container = part_link(sched, bundle, replica, parts.container);
        replica->container->number = i;
        replica->address = part_link(sched, bundle, replica, parts.address);
        replica->connection = part_link(sched, bundle, replica, parts.connection);
        replica->node = MU_STATE_NONE;
        if (replica->connection) {
            connection_link(sched, replica);
        }
    }
    contents =
        part_link(sched, bundle, NULL, mu_config_bundle_clone(sched->config, bundle->config));
    bundle->contents = contents;
    for (uint32_t i = 0; contents && i < contents->children_count; i++) {
        contents->children[i]->bundle = bundle;
        if (i < bundle->children_count) {
            instance_link(sched, contents->children[i], &bundle->replicas[i]);
        }
    }
}

/* Other resources have no score for a replica's node, so none waits for its fencing because it
 * might run there. Pacemaker has -INFINITY instead for what comes before the replica's
 * connection, if the node has a <node> element. */
static void
replica_node_exclude_others(struct mu_sched *sched, const struct mu_sched_replica *replica)
{
    const struct mu_sched_node *node = &sched->nodes[replica->node];

    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];
        bool is_known = resource->config < replica->connection->config &&
                        resource != replica->container->bundle && !node->config->is_implied;

        if (resource == replica->container->bundle->contents) {
            resource->scores[node->index] = -MU_SCORE_INFINITY;
        } else if (resource != replica->instance &&
                   resource->scores[node->index] != MU_SCORE_ABSENT) {
            resource->scores[node->index] = is_known ? -MU_SCORE_INFINITY : MU_SCORE_ABSENT;
        }
    }
}

void
mu_bundle_build_replicas(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->top.count; i++) {
        if (sched->top.items[i]->kind == MU_RESOURCE_BUNDLE) {
            bundle_link(sched, sched->top.items[i]);
        }
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (sched->nodes[i].replica) {
            replica_node_exclude_others(sched, sched->nodes[i].replica);
        }
    }
}

/* Pacemaker accepts two kinds of location constraint without effect. Imported clusters must not
 * change for them, so they only get a warning. */
static void
ineffective_location_warn(struct mu_sched *sched, const struct mu_location *location)
{
    const struct mu_sched_resource *resource = location->resource;
    bool is_promoted = location->role == MU_ROLE_PROMOTED;
    bool has_host = false;

    if (location->kind == MU_REASON_HEALTH ||
        !(is_promoted ? resource->contents != NULL : mu_state_is_contents(resource))) {
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (location->scores[i] != MU_SCORE_ABSENT && sched->nodes[i].replica && is_promoted) {
            return;
        }
        has_host = has_host || location->scores[i] != MU_SCORE_ABSENT;
    }
    if (has_host && (!is_promoted || resource->contents->children_count > 0)) {
        const char *remedy = is_promoted ? "a bundle is not promoted; specify its primitive"
                                         : "a primitive runs in its bundle; specify the bundle";
        uint32_t meant = (is_promoted ? resource->contents->children[0] : resource->bundle)->config;

        mu_explain_warn(
            sched, mu_text_make(sched->arena, "location \"%s\" has no effect: %s \"%s\" instead",
                                location->id, remedy, sched->config->resources[meant].id));
    }
}

void
mu_bundle_reserve_nodes(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->locations.count; i++) {
        ineffective_location_warn(sched, sched->locations.items[i]);
    }
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct mu_sched_replica *replica = sched->nodes[node].replica;

        for (size_t i = 0; replica && i < sched->resources.count; i++) {
            struct mu_sched_resource *resource = sched->resources.items[i];
            const struct mu_sched_resource *bundle = replica->container->bundle;

            if (resource != replica->instance && resource != bundle->contents &&
                resource->scores[node] != MU_SCORE_ABSENT) {
                mu_score_set(
                    sched, resource, node, -MU_SCORE_INFINITY,
                    &(struct mu_plan_reason){.kind = MU_REASON_REPLICA, .other = bundle->index});
            }
        }
    }
}

static bool
has_history(const struct mu_sched *sched, const char *id, const char *type)
{
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct mu_status_node *status = sched->nodes[node].status;

        for (uint32_t k = 0; k < status->resources_count; k++) {
            if (strcmp(status->resources[k].id, id) == 0 &&
                mu_text_equal_or_null(status->resources[k].type, type)) {
                return true;
            }
        }
    }
    return false;
}

const char *
mu_bundle_former_container(struct mu_sched *sched, const char *connection)
{
    static const char *const runtimes[] = {"podman", "docker"};
    const char *number = strrchr(connection, '-');

    for (size_t i = 0; number && i < sizeof(runtimes) / sizeof(runtimes[0]); i++) {
        const char *id = mu_text_make(sched->arena, "%.*s-%s%s", (int)(number - connection),
                                      connection, runtimes[i], number);

        if (has_history(sched, id, runtimes[i])) {
            return id;
        }
    }
    return NULL;
}

const char *
mu_bundle_removal_cause(struct mu_sched *sched, const struct mu_sched_resource *removed)
{
    const char *id =
        mu_text_make(sched->arena, "%.*s", (int)strcspn(removed->name, ":"), removed->name);
    uint32_t index = mu_config_find_primitive(sched->config, id);
    uint32_t bundle = index == MU_CONFIG_NONE ? index : mu_config_bundle_of(sched->config, index);

    return bundle == MU_CONFIG_NONE
               ? "it is no longer in the configuration"
               : mu_text_make(sched->arena, "the replicas of bundle %s have changed",
                              sched->config->resources[bundle].id);
}

static uint32_t
guest_host_node(const struct mu_sched *sched, uint32_t node, bool is_current)
{
    const struct mu_sched_resource *connection = sched->nodes[node].connection;

    if (!connection || !connection->container) {
        return node;
    }
    return is_current ? mu_state_current_node(sched, connection->container)
                      : connection->container->assigned;
}

uint32_t
mu_bundle_attribute_node(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                         uint32_t node, bool is_current)
{
    return resource->traits->has_host_attributes ? guest_host_node(sched, node, is_current) : node;
}

uint32_t
mu_bundle_colocated_node(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                         uint32_t node)
{
    if (!resource || node == MU_STATE_NONE) {
        return node;
    }
    return sched->nodes[node].replica && mu_state_is_contents(resource)
               ? guest_host_node(sched, node, false)
               : mu_bundle_attribute_node(sched, resource, node, false);
}

const char *
mu_bundle_host_name(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *container;
    uint32_t host;

    if (!mu_bundle_needs_host_address(resource)) {
        return NULL;
    }
    container = resource->replica->container;
    host = container->assigned != MU_STATE_NONE ? container->assigned
                                                : mu_state_current_node(sched, container);
    return host == MU_STATE_NONE ? NULL : sched->nodes[host].name;
}

const struct mu_params *
mu_bundle_params_with_host(struct mu_sched *sched, const struct mu_sched_resource *resource,
                           const struct mu_params *params)
{
    const char *host = mu_bundle_host_name(sched, resource);
    struct mu_params *copy;
    struct mu_pair *pairs;

    if (!host) {
        return params;
    }
    copy = mu_arena_copy(sched->arena, params, sizeof(*params));
    pairs = mu_arena_copy(sched->arena, params->params, params->params_count * sizeof(*pairs));
    for (uint32_t i = 0; i < params->params_count; i++) {
        if (mu_text_equal(pairs[i].value, MU_BUNDLE_HOST_ADDRESS)) {
            pairs[i].value = host;
        }
    }
    copy->params = pairs;
    return copy;
}
