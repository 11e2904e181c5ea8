/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic remote: the containers of guest nodes, and the replicas of bundles. */

#include "base/text.h"
#include "tools/pcmk/classic.h"

const char *
mu_classic_remote_container(const struct mu_classic *classic, const struct mu_tree_item *item)
{
    const struct mu_config_resource *resources = classic->snapshot->config->resources;

    return item->is_connection && resources[item->index].container != MU_CONFIG_NONE
               ? resources[resources[item->index].container].id
               : NULL;
}

static void
bundle_replicas_build(struct mu_classic *classic, const struct mu_tree_item *bundle)
{
    struct mu_classic_replica replica = {0};

    for (size_t i = 0; i < bundle->children.count; i++) {
        struct mu_tree_item *item = bundle->children.items[i];

        if (item->part == MU_TREE_PART_NONE) {
            break;
        }
        if (item->part == MU_TREE_PART_PRIMITIVE && !item->is_unique) {
            item->name = mu_text_make(classic->arena, "%s:%u", item->id, (unsigned)item->replica);
        }
        replica.parts[item->part - MU_TREE_PART_ADDRESS] = item;
        if (item->part == MU_TREE_PART_ADDRESS) {
            replica.address = mu_tree_get_address(classic->snapshot->config, item);
        }
        if (i + 1 < bundle->children.count &&
            bundle->children.items[i + 1]->part != MU_TREE_PART_NONE &&
            bundle->children.items[i + 1]->replica == item->replica) {
            continue;
        }
        replica.bundle = bundle;
        replica.number = item->replica;
        if (replica.parts[MU_CLASSIC_CONTAINER]) {
            *mu_vec_add(classic->arena, &classic->replicas) = replica;
        }
        replica = (struct mu_classic_replica){0};
    }
}

/* Of a guest node that is no longer configured, the history of its connection knows it. */
static const struct mu_tree_item *
removed_container_find(const struct mu_classic *classic, const char *name)
{
    const struct mu_tree_item *connection = mu_classic_find(classic, name);
    const struct mu_status_node *host =
        connection && connection->nodes_count > 0
            ? &classic->snapshot->status->nodes[connection->nodes[0]]
            : NULL;

    for (uint32_t i = 0; host && i < host->resources_count; i++) {
        if (mu_text_equal(host->resources[i].id, name)) {
            return mu_classic_find(classic, host->resources[i].container);
        }
    }
    return NULL;
}

void
mu_classic_remote_arrange(struct mu_classic *classic)
{
    const struct mu_config *config = classic->snapshot->config;
    const struct mu_status *status = classic->snapshot->status;
    const struct mu_tree *tree = &classic->tree;

    classic->containers =
        mu_arena_new(classic->arena, const struct mu_tree_item *, (size_t)status->nodes_count + 1);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        uint32_t node = status->nodes[i].config_node;
        uint32_t container = node == MU_CONFIG_NONE ? node : config->nodes[node].container;

        if (container != MU_CONFIG_NONE) {
            classic->containers[i] = mu_classic_find(classic, config->resources[container].id);
        } else if (node == MU_CONFIG_NONE && status->nodes[i].is_remote) {
            classic->containers[i] = removed_container_find(classic, status->nodes[i].name);
        }
    }
    for (size_t i = 0; i < tree->items.count; i++) {
        if (tree->items.items[i]->kind == MU_RESOURCE_BUNDLE) {
            bundle_replicas_build(classic, tree->items.items[i]);
        }
    }
}

bool
mu_classic_remote_is_replica(const struct mu_classic *classic, uint32_t node)
{
    return classic->containers[node] && classic->containers[node]->part == MU_TREE_PART_CONTAINER;
}
