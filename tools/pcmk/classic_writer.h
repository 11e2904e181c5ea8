/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_CLASSIC_WRITER_H
#define MU_TOOLS_PCMK_CLASSIC_WRITER_H

/* Classic writer: what the files that write the sections of crm_mon share,
 * including the filters --node and --resource. */

#include "tools/pcmk/classic.h"
#include "tools/pcmk/dialect.h"

struct mu_classic_filter {
    bool is_set; /* Otherwise everything passes. */
    MU_VEC(const char *) names;
};

struct mu_classic_writer {
    const struct mu_classic *classic;
    struct mu_arena *arena;
    struct mu_classic_view view;
    struct mu_classic_page *page;
    bool is_xml;
    struct mu_classic_filter nodes;
    struct mu_classic_filter items;
};

/* Resolves the names and tags in the filters of 'view'. */
struct mu_classic_writer mu_classic_filter_init(const struct mu_classic *classic,
                                                const struct mu_classic_view *view,
                                                struct mu_classic_page *page);

bool mu_classic_filter_has_node(const struct mu_classic_writer *writer, uint32_t node);

/* Returns whether --resource admits the id. */
bool mu_classic_filter_has_id(const struct mu_classic_writer *writer, const char *id);

/* Returns whether --resource names the item, with or without its instance number.
 */
bool mu_classic_filter_matches_item(const struct mu_classic_writer *writer,
                                    const struct mu_tree_item *item);

/* Returns whether --resource names the item or anything in it. */
bool mu_classic_filter_matches_subtree(const struct mu_classic_writer *writer,
                                       const struct mu_tree_item *item);

/* Returns whether --resource admits the item, counting its outermost parent too.
 */
bool mu_classic_filter_shows_resource(const struct mu_classic_writer *writer,
                                      const struct mu_tree_item *item);

/* Returns whether the item is active, and only on nodes that --node excludes. */
bool mu_classic_filter_hides_by_node(const struct mu_classic_writer *writer,
                                     const struct mu_tree_item *item);

/* Returns the id of an item without the number of an anonymous instance. */
const char *mu_classic_filter_base_id(const struct mu_classic *classic,
                                      const struct mu_tree_item *item);

/* Returns the name of a node; with details, its host and id follow. */
const char *mu_classic_nodes_label(const struct mu_classic_writer *writer, uint32_t node);

/* Opens the list of what belongs to one node. */
void mu_classic_nodes_open_sublist(const struct mu_classic_writer *writer, uint32_t node);

/* The sections. */
void mu_classic_nodes_write(const struct mu_classic_writer *writer);
void mu_classic_nodes_write_attributes(const struct mu_classic_writer *writer);
void mu_classic_resources_write_section(const struct mu_classic_writer *writer);
void mu_classic_history_write(const struct mu_classic_writer *writer);
void mu_classic_history_write_failures(const struct mu_classic_writer *writer);

/* Writes what is active on a node into the list that is open for it. */
void mu_classic_resources_write_node(const struct mu_classic_writer *writer, uint32_t node);

/* Writes a primitive if the filter admits it. */
void mu_classic_primitive_write(const struct mu_classic_writer *writer,
                                const struct mu_tree_item *item);

/* Returns the line of a primitive, shown under 'name' and on 'node' (or NONE).
 */
const char *mu_classic_primitive_line(const struct mu_classic_writer *writer,
                                      const struct mu_tree_item *item, const char *name,
                                      uint32_t node);

/* Counts the primitives among 'items' by agent and node, a line for each. */
void mu_classic_primitive_write_counts(const struct mu_classic_writer *writer,
                                       const struct mu_tree_item *const *items, size_t count,
                                       bool has_totals);

static inline const char *
mu_classic_bool_text(bool value)
{
    return value ? "true" : "false";
}

static inline const char *
mu_classic_number(struct mu_arena *arena, int64_t value)
{
    return mu_text_make(arena, "%lld", (long long)value);
}

static inline const char *
mu_classic_node_name(const struct mu_classic *classic, uint32_t node)
{
    return classic->snapshot->status->nodes[node].name;
}

/* Returns the description of a resource if the view shows descriptions, else null. */
const char *mu_classic_get_description(const struct mu_classic_writer *writer,
                                       const struct mu_tree_item *item);

/* Returns "maintenance", "unmanaged" or null. */
const char *mu_classic_get_unmanaged_flag(const struct mu_classic_writer *writer,
                                          const struct mu_tree_item *item);

/* Returns the XML attribute "maintenance", which only Pacemaker 3 has; else null. */
const char *mu_classic_get_maintenance(const struct mu_classic_writer *writer,
                                       const struct mu_tree_item *item);

#endif /* MU_TOOLS_PCMK_CLASSIC_WRITER_H */
