/* SPDX-License-Identifier: GPL-2.0-or-later */

/* Config implied: the nodes and connections that a configuration has without listing them.
 *
 * A primitive ocf:pacemaker:remote implies a node of its name. The meta attribute "remote-node"
 * implies such a primitive, whose container is the resource that has the attribute. Rules do not
 * count for either: which nodes exist cannot depend on the time or on a node. */

#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/config_read.h"

struct implied {
    struct mu_config_reader *reader;
    struct mu_config_resource *resources; /* With room for every guest's connection. */
    uint32_t count;
};

static const char *
meta_find(const struct mu_config_resource *resource, const char *name)
{
    for (uint32_t i = 0; i < resource->meta.count; i++) {
        const struct mu_config_block *block = &resource->meta.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count && !block->rule; k++) {
            if (mu_text_equal(block->pairs[k].name, name)) {
                return block->pairs[k].value;
            }
        }
    }
    return NULL;
}

/* Returns the element to name in a message about resource 'index'. */
static const struct mu_doc_element *
resource_element_find(const struct implied *implied, uint32_t index)
{
    const struct mu_config_reader *reader = implied->reader;

    for (; index != MU_CONFIG_NONE; index = implied->resources[index].parent) {
        uint32_t found = mu_index_find(&reader->elements_index, implied->resources[index].id);

        if (found != MU_INDEX_NONE) {
            return reader->elements.items[found];
        }
    }
    return reader->root;
}

/* Returns whether there may be several of resource 'index'. */
static bool
is_cloned(const struct implied *implied, uint32_t index)
{
    for (; index != MU_CONFIG_NONE; index = implied->resources[index].parent) {
        if (implied->resources[index].kind == MU_RESOURCE_CLONE) {
            return true;
        }
    }
    return false;
}

static struct mu_config_op
op_make(struct mu_arena *arena, const char *id, const char *name, int64_t interval_ms,
        const char *timeout)
{
    return (struct mu_config_op){
        .id = mu_text_make(arena, "%s-%s-interval-%s", id, name, interval_ms > 0 ? "30s" : "0"),
        .name = name,
        .interval_ms = interval_ms,
        .meta = mu_config_blocks_make(arena, &(struct mu_pair){"timeout", timeout}, 1),
    };
}

static struct mu_config_resource
connection_make(struct mu_arena *arena, const struct mu_config_resource *container,
                const char *name)
{
    const char *timeout = meta_find(container, "remote-connect-timeout");
    const struct mu_pair params[] = {
        {"addr", meta_find(container, "remote-addr")},
        {"port", meta_find(container, "remote-port")},
    };
    const struct mu_pair meta[] = {
        {"container", container->id},
        {"allow-migrate", meta_find(container, "remote-allow-migrate")},
        {"is-managed", meta_find(container, "is-managed")},
    };
    struct mu_config_op *ops = mu_arena_new(arena, struct mu_config_op, 2);

    ops[0] = op_make(arena, name, "monitor", 30000, "30s");
    ops[1] = op_make(arena, name, "start", 0, timeout ? timeout : "60s");
    return (struct mu_config_resource){
        .id = name,
        .kind = MU_RESOURCE_PRIMITIVE,
        .parent = MU_CONFIG_NONE,
        .first_child = MU_CONFIG_NONE,
        .agent_class = MU_AGENT_OCF,
        .class_name = "ocf",
        .provider = "pacemaker",
        .type = "remote",
        .params = mu_config_blocks_make(arena, params, sizeof(params) / sizeof(params[0])),
        .meta = mu_config_blocks_make(arena, meta, sizeof(meta) / sizeof(meta[0])),
        .ops = ops,
        .ops_count = 2,
        .is_implied = true,
        .is_only_kept = true,
    };
}

static bool
is_cluster_node(const struct mu_config_reader *reader, const char *name)
{
    uint32_t index = mu_index_find(&reader->config->nodes_index, name);

    return index != MU_INDEX_NONE && reader->nodes.items[index].kind != MU_NODE_REMOTE;
}

/* What is wrong here only warns: release 0.2 accepts it, and every member of a cluster must come
 * to the same verdict on a configuration. */
static void
guest_connection_add(struct implied *implied, uint32_t index)
{
    struct mu_config_reader *reader = implied->reader;
    const struct mu_config_resource *container = &implied->resources[index];
    const char *name = meta_find(container, "remote-node");
    const char *fault = NULL;

    if (!name || !*name || container->kind != MU_RESOURCE_PRIMITIVE) {
        return;
    }
    if (is_cloned(implied, index)) {
        fault = "a guest node cannot be cloned; use a bundle, or one resource for each guest";
    } else if (strlen(name) >= MU_NAME_SIZE_MAX || implied->count >= MU_RESOURCES_COUNT_MAX) {
        fault = "the name is too long, or there are too many resources";
    } else if (is_cluster_node(reader, name)) {
        fault = "a cluster node has this name; choose another name";
    } else if (!mu_index_add(&reader->config->resources_index, name, implied->count)) {
        fault = "a resource or another guest node has this name; choose another name";
    }
    if (fault) {
        mu_config_reader_warn(reader, resource_element_find(implied, index),
                              "remote-node \"%s\" is ignored: %s", name, fault);
        return;
    }
    implied->resources[implied->count++] = connection_make(reader->arena, container, name);
}

static uint32_t
container_find(const struct implied *implied, uint32_t index)
{
    const char *id = NULL;
    uint32_t found;

    for (uint32_t at = index; at != MU_CONFIG_NONE && !id; at = implied->resources[at].parent) {
        id = meta_find(&implied->resources[at], "container");
    }
    found = mu_config_find_resource(implied->reader->config, id);
    if (id && found == MU_CONFIG_NONE) {
        mu_config_reader_warn(implied->reader, resource_element_find(implied, index),
                              "container \"%s\" not found%s", id,
                              mu_config_reader_hint(implied->reader, id));
    }
    return found == index ? MU_CONFIG_NONE : found;
}

static void
remote_node_add(struct implied *implied, uint32_t index)
{
    struct mu_config_reader *reader = implied->reader;
    struct mu_config_resource *connection = &implied->resources[index];
    struct mu_index *names = &reader->config->nodes_index;
    struct mu_config_node *node;

    if (is_cloned(implied, index) || is_cluster_node(reader, connection->id)) {
        mu_config_reader_warn(
            reader, resource_element_find(implied, index), "this connection is never started: %s",
            is_cloned(implied, index) ? "it cannot be cloned; create one for each remote node"
                                      : "a cluster node has its name; rename the resource");
        return;
    }
    if (mu_index_add(names, connection->id, (uint32_t)reader->nodes.count)) {
        *mu_vec_add(reader->arena, &reader->nodes) = (struct mu_config_node){
            .id = connection->id,
            .name = connection->id,
            .kind = MU_NODE_REMOTE,
            .is_implied = true,
        };
    }
    connection->remote_node = mu_index_find(names, connection->id);
    node = &reader->nodes.items[connection->remote_node];
    node->connection = index;
    node->container = connection->container;
    node->remote_kind = MU_REMOTE_KIND_REMOTE;
    if (connection->container != MU_CONFIG_NONE) {
        bool is_replica = connection->parent != MU_CONFIG_NONE &&
                          implied->resources[connection->parent].kind == MU_RESOURCE_BUNDLE;

        node->remote_kind = is_replica ? MU_REMOTE_KIND_BUNDLE : MU_REMOTE_KIND_GUEST;
        implied->resources[connection->container].guest_node = connection->remote_node;
    }
}

void
mu_config_implied_add(struct mu_config_reader *reader)
{
    struct mu_config *config = reader->config;
    uint32_t listed = config->resources_count;
    struct implied implied = {.reader = reader, .count = listed};
    uint32_t guests = 0;

    if (reader->result < 0 || listed == 0) {
        return;
    }
    for (uint32_t i = 0; i < listed; i++) {
        guests += meta_find(&config->resources[i], "remote-node") ? 1 : 0;
    }
    /* The array is still the reader's. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    implied.resources = (struct mu_config_resource *)(uintptr_t)config->resources;
    if (guests > 0) {
        implied.resources = mu_arena_new(reader->arena, struct mu_config_resource, listed + guests);
        memcpy(implied.resources, config->resources, listed * sizeof(implied.resources[0]));
        config->resources = implied.resources;
    }
    for (uint32_t i = 0; i < listed && guests > 0 && mu_config_reader_may_go_on(reader); i++) {
        guest_connection_add(&implied, i);
    }
    config->resources_count = implied.count;
    for (uint32_t i = 0; i < implied.count; i++) {
        implied.resources[i].remote_node = MU_CONFIG_NONE;
        implied.resources[i].guest_node = MU_CONFIG_NONE;
        implied.resources[i].container = container_find(&implied, i);
    }
    for (uint32_t i = 0; i < implied.count && mu_config_reader_may_go_on(reader); i++) {
        if (mu_config_is_connection(implied.resources[i].provider, implied.resources[i].type)) {
            remote_node_add(&implied, i);
        }
    }
    config->nodes = reader->nodes.items;
    config->nodes_count = (uint32_t)reader->nodes.count;
}
