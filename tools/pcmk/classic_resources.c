/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic resources: the lists of resources, with groups, clones and bundles.
 */

#include <stdlib.h>
#include <string.h>

#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"

static bool
is_disabled(const struct mu_tree_item *item)
{
    return item->target == MU_ROLE_STOPPED ||
           (item->target == MU_ROLE_UNPROMOTED && item->is_promotable);
}

static bool
is_managed(const struct mu_tree_item *item)
{
    return item->is_managed && !item->is_in_maintenance;
}

static const struct mu_tree_item *const *
children_of(const struct mu_tree_item *item)
{
    return (const struct mu_tree_item *const *)item->children.items;
}

/* Returns " (DESCRIPTION)" or "". */
static const char *
description_text(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const char *description = mu_classic_get_description(writer, item);

    return mu_classic_words_flags(writer->arena, &description, 1);
}

/* Returns what follows the name of a group or clone. The first two flags may be null. */
static const char *
heading_flags(const struct mu_classic_writer *writer, const struct mu_tree_item *item,
              const char *first, const char *second)
{
    const char *unmanaged = mu_classic_get_unmanaged_flag(writer, item);
    const char *disabled = is_disabled(item) ? "disabled" : NULL;
    const char *flags[] = {first, second, mu_pcmk_dialect_choose(unmanaged, disabled),
                           mu_pcmk_dialect_choose(disabled, unmanaged)};

    return mu_text_make(writer->arena, "%s%s", mu_classic_words_flags(writer->arena, flags, 4),
                        description_text(writer, item));
}

static void
group_heading_open(const struct mu_classic_writer *writer, const struct mu_tree_item *group)
{
    const char *flag = NULL;
    size_t inactive = 0;

    for (size_t i = 0; i < group->children.count; i++) {
        inactive += group->children.items[i]->nodes_count == 0;
    }
    if (!writer->view.has_inactive && inactive > 0 && inactive < group->children.count) {
        flag = mu_text_make(writer->arena, "%zu member%s inactive", inactive,
                            inactive == 1 ? "" : "s");
    }
    mu_classic_page_open_list(
        writer->page,
        mu_text_make(writer->arena, "Resource Group: %s%s", group->id,
                     heading_flags(writer, group, flag, NULL)),
        "group",
        MU_XML_PAIRS("id", group->id, "number_resources",
                     mu_classic_number(writer->arena, (int64_t)group->children.count),
                     "maintenance", mu_classic_get_maintenance(writer, group), "managed",
                     mu_classic_bool_text(is_managed(group)), "disabled",
                     mu_classic_bool_text(is_disabled(group)), "description",
                     mu_classic_get_description(writer, group)));
}

static void
group_write(const struct mu_classic_writer *writer, const struct mu_tree_item *group)
{
    bool is_whole = mu_classic_filter_matches_item(writer, group);

    group_heading_open(writer, group);
    if (writer->view.is_brief && !writer->is_xml) {
        mu_classic_primitive_write_counts(writer, children_of(group), group->children.count, true);
    } else {
        for (size_t i = 0; i < group->children.count; i++) {
            const struct mu_tree_item *member = group->children.items[i];

            if ((writer->items.is_set && mu_classic_filter_matches_item(writer, member)) ||
                (is_whole && (member->nodes_count > 0 || writer->view.has_inactive))) {
                mu_classic_primitive_write(writer, member);
            }
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}

/* Returns the one node on which all of an instance is active and healthy, or
 * NONE: then the instance needs lines of its own. */
static uint32_t
healthy_instance_node(const struct mu_classic *classic, const struct mu_tree_item *instance)
{
    bool is_group = instance->kind == MU_RESOURCE_GROUP;
    const struct mu_tree_item *const *parts = is_group ? children_of(instance) : &instance;
    uint32_t place = MU_CONFIG_NONE;

    for (size_t i = 0; i < (is_group ? instance->children.count : 1); i++) {
        const struct mu_tree_item *part = parts[i];

        if (part->nodes_count != 1 || part->is_removed || part->is_failed || !part->is_managed ||
            (i > 0 && part->nodes[0] != place)) {
            return MU_CONFIG_NONE;
        }
        place = part->nodes[0];
    }
    return place != MU_CONFIG_NONE && !classic->plan->nodes_before[place].is_online ? MU_CONFIG_NONE
                                                                                    : place;
}

/* Returns whether an instance is written out, and not only counted under its
 * role. */
static bool
is_listed_separately(const struct mu_classic_writer *writer, const struct mu_tree_item *instance)
{
    if (writer->is_xml || writer->view.is_detailed || instance->parent->is_unique ||
        (instance->pending && !writer->view.hides_pending &&
         strcmp(instance->pending, "probe") != 0)) {
        return true;
    }
    return mu_classic_is_active(instance, false) &&
           healthy_instance_node(writer->classic, instance) == MU_CONFIG_NONE;
}

/* Returns the clone, or its first instance if only that has a target-role. */
static const struct mu_tree_item *
target_role_holder(const struct mu_tree_item *clone)
{
    return clone->wanted || clone->children.count == 0 ? clone : clone->children.items[0];
}

static const char *
child_id(const struct mu_classic *classic, const struct mu_tree_item *clone)
{
    const struct mu_config_resource *resources = classic->snapshot->config->resources;
    uint32_t child = resources[clone->index].first_child;

    return child == MU_CONFIG_NONE ? "" : resources[child].id;
}

static bool
has_history(const struct mu_status_node *node, const char *id)
{
    for (uint32_t i = 0; i < node->resources_count; i++) {
        if (strcmp(node->resources[i].id, id) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns how a node without an instance is listed; null if it is not. */
static const char *
stopped_label(const struct mu_classic_writer *writer, const struct mu_tree_item *clone,
              uint32_t node)
{
    const struct mu_classic *classic = writer->classic;
    const char *child = child_id(classic, clone);
    const struct mu_status_op *probe = mu_classic_failed_probe(classic, child, node);

    if (!mu_classic_filter_has_node(writer, node) || mu_classic_runs_on(clone, node) ||
        mu_classic_remote_is_replica(classic, node) ||
        (!classic->snapshot->config->options.symmetric_cluster &&
         !has_history(&classic->snapshot->status->nodes[node], child))) {
        return NULL;
    }
    if (probe) {
        return mu_text_make(writer->arena, "Stopped (%s)", mu_pcmk_dialect_format_rc(probe->rc));
    }
    return target_role_holder(clone)->target == MU_ROLE_STOPPED ? "Stopped (disabled)" : "Stopped";
}

/* Lists the nodes that have a label, one line for each label, in ascending
 * order. */
static void
nodes_by_label_write(const struct mu_classic_writer *writer, const char **labels)
{
    uint32_t count = writer->classic->snapshot->status->nodes_count;

    for (;;) {
        const char *least = NULL;
        struct mu_text_buffer names;

        for (uint32_t i = 0; i < count; i++) {
            if (labels[i] && (!least || strcmp(labels[i], least) < 0)) {
                least = labels[i];
            }
        }
        if (!least) {
            return;
        }
        mu_text_buffer_init(&names, writer->arena);
        for (uint32_t i = 0; i < count; i++) {
            if (mu_text_equal_or_null(labels[i], least)) {
                mu_text_buffer_add(&names, " %s", mu_classic_node_name(writer->classic, i));
                labels[i] = NULL;
            }
        }
        mu_classic_page_add_entry(
            writer->page, mu_text_make(writer->arena, "%s: [%s ]", least, names.data), NULL, NULL);
    }
}

static const char *
role_label(const struct mu_tree_item *clone, const struct mu_tree_item *instance)
{
    return instance->role == MU_ROLE_PROMOTED                        ? "Promoted"
           : !clone->is_promotable                                   ? "Started"
           : target_role_holder(clone)->target == MU_ROLE_UNPROMOTED ? "Unpromoted (target-role)"
                                                                     : "Unpromoted";
}

static void
clone_heading_open(const struct mu_classic_writer *writer, const struct mu_tree_item *clone)
{
    /* Only instances have failures in this format. */
    mu_classic_page_open_list(
        writer->page,
        mu_text_make(writer->arena, "Clone Set: %s [%s]%s", clone->id,
                     child_id(writer->classic, clone),
                     heading_flags(writer, clone, clone->is_promotable ? "promotable" : NULL,
                                   clone->is_unique ? "unique" : NULL)),
        "clone",
        MU_XML_PAIRS("id", clone->id, "multi_state", mu_classic_bool_text(clone->is_promotable),
                     "unique", mu_classic_bool_text(clone->is_unique), "maintenance",
                     mu_classic_get_maintenance(writer, clone), "managed",
                     mu_classic_bool_text(is_managed(clone)), "disabled",
                     mu_classic_bool_text(is_disabled(clone)), "failed", "false", "failure_ignored",
                     "false", "target_role", target_role_holder(clone)->wanted, "description",
                     mu_classic_get_description(writer, clone)));
}

static void
clone_write(const struct mu_classic_writer *writer, const struct mu_tree_item *clone)
{
    uint32_t nodes_count = writer->classic->snapshot->status->nodes_count;
    const char **labels = mu_arena_new(writer->arena, const char *, (size_t)nodes_count + 1);
    bool is_whole = mu_classic_filter_matches_item(writer, clone);
    struct mu_classic_writer unfiltered = *writer;
    int64_t listed = 0;

    unfiltered.items = (struct mu_classic_filter){0};
    clone_heading_open(writer, clone);
    for (size_t i = 0; i < clone->children.count; i++) {
        const struct mu_tree_item *instance = clone->children.items[i];

        if (mu_classic_filter_hides_by_node(writer, instance) ||
            (!is_whole && !mu_classic_filter_matches_subtree(writer, instance))) {
            continue;
        }
        if (is_listed_separately(writer, instance)) {
            mu_classic_page_flush_headings(writer->page);
            (instance->kind == MU_RESOURCE_GROUP ? group_write : mu_classic_primitive_write)(
                &unfiltered, instance);
        } else if (mu_classic_is_active(instance, false)) {
            labels[healthy_instance_node(writer->classic, instance)] = role_label(clone, instance);
            listed++;
        }
    }
    nodes_by_label_write(writer, labels);
    if (writer->view.has_inactive && !writer->is_xml && !writer->view.is_detailed) {
        for (uint32_t i = 0; !clone->is_unique && clone->copies_max > listed && i < nodes_count;
             i++) {
            labels[i] = stopped_label(writer, clone, i);
        }
        nodes_by_label_write(writer, labels);
        mu_classic_page_flush_headings(writer->page);
    }
    (void)mu_classic_page_close_list(writer->page);
}

/* The one line that stands for all parts of a replica. */
static const char *
replica_line(const struct mu_classic_writer *writer, const struct mu_classic_replica *replica)
{
    const struct mu_tree_item *container = replica->parts[MU_CLASSIC_CONTAINER];
    const struct mu_tree_item *child = replica->parts[MU_CLASSIC_CHILD];
    const struct mu_tree_item *connection = replica->parts[MU_CLASSIC_CONNECTION];
    const char *name = connection ? connection->id : container->id;

    return mu_classic_primitive_line(
        writer, child ? child : container,
        replica->address ? mu_text_make(writer->arena, "%s (%s)", name, replica->address) : name,
        container->nodes_count > 0 ? container->nodes[0] : MU_CONFIG_NONE);
}

static void
replica_write(const struct mu_classic_writer *writer, const struct mu_classic_replica *replica,
              bool is_one_of_many)
{
    bool is_whole = mu_classic_filter_matches_item(writer, replica->bundle);
    struct mu_classic_writer inner = *writer;
    const struct mu_tree_item *parts[MU_CLASSIC_PARTS_COUNT];
    size_t count = 0;

    for (size_t i = 0; i < MU_CLASSIC_PARTS_COUNT; i++) {
        if (replica->parts[i] &&
            (is_whole || mu_classic_filter_matches_item(writer, replica->parts[i]))) {
            parts[count++] = replica->parts[i];
        }
    }
    if (is_whole && !writer->is_xml && !writer->view.has_implicit) {
        mu_classic_page_add_entry(writer->page, replica_line(writer, replica), NULL, NULL);
        return;
    }
    if (is_one_of_many && (count > 0 || writer->view.has_implicit)) {
        mu_classic_page_add_entry(
            writer->page, mu_text_make(writer->arena, "Replica[%u]", replica->number), NULL, NULL);
    }
    inner.view.has_implicit = true;
    mu_classic_page_open_list(
        writer->page, NULL, "replica",
        MU_XML_PAIRS("id", mu_classic_number(writer->arena, replica->number)));
    for (size_t i = 0; i < count; i++) {
        mu_classic_primitive_write(&inner, parts[i]);
    }
    (void)mu_classic_page_close_list(writer->page);
}

static void
bundle_write(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const struct mu_classic *classic = writer->classic;
    const struct mu_config_bundle *bundle =
        classic->snapshot->config->resources[item->index].bundle;
    const char *image = bundle->image ? bundle->image : "";
    const char *unmanaged = mu_classic_get_unmanaged_flag(writer, item);
    bool is_unique = bundle->replicas_per_host > 1;

    mu_classic_page_open_list(
        writer->page,
        mu_text_make(writer->arena, "Container bundle%s: %s [%s]%s%s%s",
                     bundle->replicas > 1 ? " set" : "", item->id, image,
                     is_unique ? " (unique)" : "", description_text(writer, item),
                     mu_classic_words_flags(writer->arena, &unmanaged, 1)),
        "bundle",
        MU_XML_PAIRS("id", item->id, "type", bundle->runtime, "image", image, "unique",
                     mu_classic_bool_text(is_unique), "maintenance",
                     mu_classic_get_maintenance(writer, item), "managed",
                     mu_classic_bool_text(is_managed(item)), "failed", "false", "description",
                     mu_classic_get_description(writer, item)));
    for (size_t i = 0; i < classic->replicas.count; i++) {
        const struct mu_classic_replica *replica = &classic->replicas.items[i];

        if (replica->bundle == item &&
            !mu_classic_filter_hides_by_node(writer, replica->parts[MU_CLASSIC_CONTAINER])) {
            replica_write(writer, replica, bundle->replicas > 1);
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}

static void
item_write(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    static void (*const writers[])(const struct mu_classic_writer *,
                                   const struct mu_tree_item *) = {
        [MU_RESOURCE_PRIMITIVE] = mu_classic_primitive_write,
        [MU_RESOURCE_GROUP] = group_write,
        [MU_RESOURCE_CLONE] = clone_write,
        [MU_RESOURCE_BUNDLE] = bundle_write,
    };

    if (mu_classic_filter_shows_resource(writer, item)) {
        writers[item->kind](writer, item);
    }
}

/* Returns whether a top-level resource belongs in the list, --resource aside. */
static bool
is_listed(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    if (item->index == MU_CONFIG_NONE && item->nodes_count == 0) {
        return false;
    }
    if (writer->view.is_by_node) {
        return !mu_classic_is_active(item, true);
    }
    if (writer->view.is_brief && !writer->is_xml && item->kind == MU_RESOURCE_PRIMITIVE) {
        return false;
    }
    return mu_classic_is_active(item, false) ? !mu_classic_filter_hides_by_node(writer, item)
                                             : writer->view.has_inactive;
}

/* Fills the open list; returns whether any resource was written. */
static bool
list_write(const struct mu_classic_writer *writer)
{
    const struct mu_tree *tree = &writer->classic->tree;
    const struct mu_classic_view *view = &writer->view;
    size_t length;

    if (!writer->is_xml) {
        mu_classic_page_flush_headings(writer->page);
    }
    length = writer->page->text->length;
    if (view->is_brief && !view->is_by_node && !writer->is_xml) {
        mu_classic_primitive_write_counts(writer,
                                          (const struct mu_tree_item *const *)tree->items.items,
                                          tree->items.count, view->has_inactive);
    }
    for (size_t i = 0; i < tree->items.count; i++) {
        if (is_listed(writer, tree->items.items[i])) {
            mu_classic_page_flush_headings(writer->page);
            item_write(writer, tree->items.items[i]);
        }
    }
    if (writer->page->text->length > length) {
        return true;
    }
    mu_classic_page_add_entry(writer->page,
                              view->is_by_node     ? "No inactive resources"
                              : view->has_inactive ? "No resources"
                                                   : "No active resources",
                              NULL, NULL);
    return false;
}

void
mu_classic_resources_write_section(const struct mu_classic_writer *writer)
{
    const struct mu_classic_view *view = &writer->view;
    bool had_section = writer->page->has_section;

    if (view->is_by_node && !view->has_inactive) {
        return;
    }
    mu_classic_page_open_section(writer->page,
                                 view->is_by_node     ? "Inactive Resources"
                                 : view->has_inactive ? "Full List of Resources"
                                                      : "Active Resources",
                                 "resources");
    writer->page->has_section = list_write(writer) || had_section;
    (void)mu_classic_page_close_list(writer->page);
}

void
mu_classic_resources_write(const struct mu_classic *classic, const struct mu_classic_view *view,
                           struct mu_text_buffer *text)
{
    struct mu_classic_page page = {.text = text, .indent = 1};
    const struct mu_classic_writer writer = mu_classic_filter_init(classic, view, &page);

    (void)list_write(&writer);
}

void
mu_classic_xml_write_item(const struct mu_classic *classic, const struct mu_tree_item *item,
                          unsigned depth, struct mu_text_buffer *text)
{
    struct mu_classic_page page = {.text = text, .form = MU_CLASSIC_XML, .indent = depth};
    const struct mu_classic_writer writer =
        mu_classic_filter_init(classic, &(struct mu_classic_view){.has_inactive = true}, &page);

    if (item->index != MU_CONFIG_NONE || item->nodes_count > 0) {
        item_write(&writer, item);
    }
}

/* A primitive on a node, with the place of its history there. */
struct running {
    const struct mu_tree_item *item;
    uint32_t listed;
};

static int
running_resource_cmp(const void *a, const void *b)
{
    const struct running *x = a;
    const struct running *y = b;

    return x->listed != y->listed ? (x->listed > y->listed) - (x->listed < y->listed)
                                  : mu_text_natural_cmp(x->item->name, y->item->name);
}

void
mu_classic_resources_write_node(const struct mu_classic_writer *writer, uint32_t node)
{
    const struct mu_tree *tree = &writer->classic->tree;
    const struct mu_status_node *host = &writer->classic->snapshot->status->nodes[node];
    size_t max = (size_t)tree->running_counts[node] + 1;
    struct running *running = mu_arena_new(writer->arena, struct running, max);
    const struct mu_tree_item **items =
        mu_arena_new(writer->arena, const struct mu_tree_item *, max);
    struct mu_classic_writer inner = *writer;
    size_t count = 0;

    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *item = tree->instances[i];

        if (!mu_classic_runs_on(item, node)) {
            continue;
        }
        running[count] = (struct running){item, UINT32_MAX};
        for (uint32_t j = 0; j < host->resources_count; j++) {
            if (strcmp(host->resources[j].id, item->id) == 0) {
                running[count].listed = host->resources[j].listed;
            }
        }
        count++;
    }
    qsort(running, count, sizeof(*running), running_resource_cmp);
    inner.view.is_placeless = true;
    for (size_t i = 0; i < count; i++) {
        items[i] = running[i].item;
    }
    if (writer->view.is_brief && !writer->is_xml) {
        mu_classic_primitive_write_counts(&inner, items, count, false);
        return;
    }
    mu_classic_page_flush_headings(writer->page);
    for (size_t i = 0; i < count; i++) {
        mu_classic_primitive_write(&inner, items[i]);
    }
}
