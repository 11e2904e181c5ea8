/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic remote: the containers of guest nodes, and the replicas of bundles. */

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
bundle_arrange(struct mu_classic *classic, const struct mu_tree_item *bundle)
{
    struct mu_classic_replica replica = {0};

    for (size_t i = 0; i < bundle->children.count; i++) {
        struct mu_tree_item *item = bundle->children.items[i];
        const struct mu_tree_item *next =
            i + 1 < bundle->children.count ? bundle->children.items[i + 1] : NULL;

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
        if (next && next->part != MU_TREE_PART_NONE && next->replica == item->replica) {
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
        }
    }
    for (size_t i = 0; i < tree->items.count; i++) {
        if (tree->items.items[i]->kind == MU_RESOURCE_BUNDLE) {
            bundle_arrange(classic, tree->items.items[i]);
        }
    }
}

bool
mu_classic_remote_is_replica(const struct mu_classic *classic, uint32_t node)
{
    return classic->containers[node] && classic->containers[node]->part == MU_TREE_PART_CONTAINER;
}
