/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic filter: what --node and --resource select. */

#include <string.h>

#include "tools/pcmk/classic_writer.h"

const char *
mu_classic_filter_base_id(const struct mu_classic *classic, const struct mu_tree_item *item)
{
    return item->kind == MU_RESOURCE_GROUP && !item->is_unique
               ? classic->snapshot->config->resources[item->index].id
               : item->id;
}

static void
nodes_resolve(struct mu_classic_writer *writer, const char *name)
{
    const struct mu_classic *classic = writer->classic;
    const struct mu_status *status = classic->snapshot->status;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (mu_text_casecmp(status->nodes[i].name, name) == 0) {
            *mu_vec_add(writer->arena, &writer->nodes.names) = status->nodes[i].name;
            return;
        }
    }
    for (size_t i = 0; i < classic->tags.count; i++) {
        const struct mu_pair *tag = &classic->tags.items[i];

        for (uint32_t j = 0; j < status->nodes_count; j++) {
            if (strcmp(tag->name, name) == 0 &&
                mu_text_equal_or_null(status->nodes[j].id, tag->value)) {
                *mu_vec_add(writer->arena, &writer->nodes.names) = status->nodes[j].name;
            }
        }
    }
}

/* Adds 'id' if it names a resource or an instance; returns whether it does. */
static bool
item_add(struct mu_classic_writer *writer, const char *id)
{
    const struct mu_tree *tree = &writer->classic->tree;

    for (size_t i = 0; i < tree->rows.count; i++) {
        const struct mu_tree_item *item = tree->rows.items[i];

        if (strcmp(item->name, id) == 0 ||
            strcmp(mu_classic_filter_base_id(writer->classic, item), id) == 0) {
            *mu_vec_add(writer->arena, &writer->items.names) = id;
            return true;
        }
        if (item->index != MU_CONFIG_NONE &&
            strcmp(writer->classic->snapshot->config->resources[item->index].id, id) == 0) {
            /* The id of a unique resource stands for its first instance. */
            *mu_vec_add(writer->arena, &writer->items.names) = item->name;
            return true;
        }
    }
    return false;
}

static void
items_resolve(struct mu_classic_writer *writer, const char *id)
{
    const struct mu_classic *classic = writer->classic;

    if (item_add(writer, id)) {
        return;
    }
    for (size_t i = 0; i < classic->tags.count; i++) {
        if (strcmp(classic->tags.items[i].name, id) == 0) {
            (void)item_add(writer, classic->tags.items[i].value);
        }
    }
}

struct mu_classic_writer
mu_classic_filter_init(const struct mu_classic *classic, const struct mu_classic_view *view,
                       struct mu_classic_page *page)
{
    struct mu_classic_writer writer = {
        .classic = classic,
        .arena = classic->arena,
        .view = *view,
        .page = page,
        .is_xml = page && page->form == MU_CLASSIC_XML,
        .nodes.is_set = view->only_node && strcmp(view->only_node, "*") != 0,
        .items.is_set = view->only_item && strcmp(view->only_item, "*") != 0,
    };

    if (view->only_node && writer.nodes.is_set) {
        nodes_resolve(&writer, view->only_node);
    }
    if (view->only_item && writer.items.is_set) {
        items_resolve(&writer, view->only_item);
    }
    return writer;
}

static bool
filter_matches(const struct mu_classic_filter *filter, const char *name)
{
    for (size_t i = 0; i < filter->names.count; i++) {
        if (strcmp(filter->names.items[i], name) == 0) {
            return true;
        }
    }
    return !filter->is_set;
}

bool
mu_classic_filter_has_node(const struct mu_classic_writer *writer, uint32_t node)
{
    return mu_classic_has_node(writer->classic, node) &&
           filter_matches(&writer->nodes, mu_classic_node_name(writer->classic, node));
}

bool
mu_classic_filter_has_id(const struct mu_classic_writer *writer, const char *id)
{
    return filter_matches(&writer->items, id);
}

bool
mu_classic_filter_matches_item(const struct mu_classic_writer *writer,
                               const struct mu_tree_item *item)
{
    return filter_matches(&writer->items, mu_classic_filter_base_id(writer->classic, item)) ||
           filter_matches(&writer->items, item->name);
}

/* NOLINTBEGIN(misc-no-recursion): at most a clone of a group of primitives. */

bool
mu_classic_filter_matches_subtree(const struct mu_classic_writer *writer,
                                  const struct mu_tree_item *item)
{
    for (size_t i = 0; i < item->children.count; i++) {
        if (mu_classic_filter_matches_subtree(writer, item->children.items[i])) {
            return true;
        }
    }
    return mu_classic_filter_matches_item(writer, item);
}

static bool
is_on_wanted_node(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    for (uint32_t i = 0; i < item->nodes_count; i++) {
        if (mu_classic_filter_has_node(writer, item->nodes[i])) {
            return true;
        }
    }
    for (size_t i = 0; i < item->children.count; i++) {
        if (is_on_wanted_node(writer, item->children.items[i])) {
            return true;
        }
    }
    return false;
}

/* NOLINTEND(misc-no-recursion) */

bool
mu_classic_filter_shows_resource(const struct mu_classic_writer *writer,
                                 const struct mu_tree_item *item)
{
    const struct mu_tree_item *top = item;

    while (top->parent) {
        top = top->parent;
    }
    if (item->kind == MU_RESOURCE_PRIMITIVE) {
        return mu_classic_filter_matches_subtree(writer, top);
    }
    return mu_classic_filter_matches_item(writer, top) ||
           mu_classic_filter_matches_subtree(writer, item);
}

bool
mu_classic_filter_hides_by_node(const struct mu_classic_writer *writer,
                                const struct mu_tree_item *item)
{
    return writer->nodes.is_set && mu_classic_is_active(item, false) &&
           !is_on_wanted_node(writer, item);
}
