/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic primitive: the line and the element of one primitive. */

#include <stdlib.h>
#include <string.h>

#include "model/names.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"

/* Returns the word for the operation in flight, or null. */
static const char *
pending_op_label(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const char *word = mu_classic_words_pending(item->pending);

    return writer->view.hides_pending || word == item->pending ? NULL : word;
}

static bool
is_monitoring(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    return mu_text_equal_or_null(pending_op_label(writer, item), "Monitoring");
}

/* Returns the role, or the operation that is changing it. */
static const char *
role_or_pending_label(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const char *word = pending_op_label(writer, item);

    return word && !is_monitoring(writer, item) ? word : mu_names_role(item->role);
}

const char *
mu_classic_get_description(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const struct mu_classic_view *view = &writer->view;
    bool is_shown =
        view->has_descriptions || (mu_pcmk_is_v3() && (view->is_detailed || view->is_placeless));

    return is_shown && item->index != MU_CONFIG_NONE ? writer->classic->descriptions[item->index]
                                                     : NULL;
}

/* The maintenance of the cluster, or of a node that runs a primitive, counts too. */
static bool
is_in_maintenance(const struct mu_classic *classic, const struct mu_tree_item *item)
{
    for (uint32_t i = 0; item->kind == MU_RESOURCE_PRIMITIVE && i < item->nodes_count; i++) {
        if (classic->plan->nodes_before[item->nodes[i]].is_in_maintenance) {
            return true;
        }
    }
    return item->is_in_maintenance || classic->snapshot->config->options.maintenance_mode;
}

const char *
mu_classic_get_unmanaged_flag(const struct mu_classic_writer *writer,
                              const struct mu_tree_item *item)
{
    if (mu_pcmk_is_v3() && is_in_maintenance(writer->classic, item)) {
        return "maintenance";
    }
    return item->is_managed && !item->is_in_maintenance ? NULL : "unmanaged";
}

const char *
mu_classic_get_maintenance(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    return mu_pcmk_dialect_choose(NULL,
                                  mu_classic_bool_text(is_in_maintenance(writer->classic, item)));
}

static void
flags_write(const struct mu_classic_writer *writer, const struct mu_tree_item *item, uint32_t node,
            struct mu_text_buffer *text)
{
    const struct mu_plan_node *host =
        node == MU_CONFIG_NONE ? NULL : &writer->classic->plan->nodes_before[node];
    const char *flags[] = {
        host && !host->is_online && host->is_unclean ? "UNCLEAN" : NULL,
        host && node == item->locked_to ? "LOCKED" : NULL,
        is_monitoring(writer, item) ? "Monitoring" : NULL,
        item->target == MU_ROLE_STOPPED ? "disabled"
        : item->target == MU_ROLE_UNPROMOTED && item->is_promotable
            ? mu_text_make(writer->arena, "target-role:%s", item->wanted)
            : NULL,
        item->is_blocked    ? "blocked"
        : !item->is_managed ? mu_classic_get_unmanaged_flag(writer, item)
                            : NULL,
        item->is_failure_ignored ? "failure ignored" : NULL,
    };

    mu_text_buffer_add(
        text, "%s", mu_classic_words_flags(writer->arena, flags, sizeof(flags) / sizeof(flags[0])));
}

const char *
mu_classic_primitive_line(const struct mu_classic_writer *writer, const struct mu_tree_item *item,
                          const char *name, uint32_t node)
{
    const struct mu_classic *classic = writer->classic;
    bool has_one_place = !writer->view.is_placeless && item->nodes_count <= 1;
    const struct mu_status_op *probe;
    struct mu_text_buffer text;

    node = !has_one_place ? MU_CONFIG_NONE : node == MU_CONFIG_NONE ? item->locked_to : node;
    probe = item->role == MU_ROLE_STOPPED ? mu_classic_failed_probe(classic, item->id, node) : NULL;
    mu_text_buffer_init(&text, writer->arena);
    mu_text_buffer_add(&text, "%s\t(%s):\t%s %s%s", name, item->agent,
                       item->is_removed ? " ORPHANED" : "",
                       item->is_failed ? "FAILED" : role_or_pending_label(writer, item),
                       item->is_failed && item->role == MU_ROLE_PROMOTED ? " Promoted" : "");
    if (node != MU_CONFIG_NONE) {
        mu_text_buffer_add(&text, " %s", mu_classic_node_name(classic, node));
    }
    if (probe) {
        mu_text_buffer_add(&text, " (%s) ", mu_pcmk_dialect_format_rc(probe->rc));
    }
    flags_write(writer, item, node, &text);
    if (mu_classic_get_description(writer, item)) {
        mu_text_buffer_add(&text, " (%s)", mu_classic_get_description(writer, item));
    } else if (!has_one_place && item->index != MU_CONFIG_NONE &&
               classic->descriptions[item->index]) {
        mu_text_buffer_add(&text, mu_pcmk_is_v3() ? " (%s)" : " %s",
                           classic->descriptions[item->index]);
    }
    for (uint32_t i = 0; !has_one_place && !writer->view.is_placeless && i < item->nodes_count;
         i++) {
        mu_text_buffer_add(&text, "%s %s%s", i == 0 ? " [" : "",
                           mu_classic_node_name(classic, item->nodes[i]),
                           i + 1 == item->nodes_count ? " ]" : "");
    }
    return text.data;
}

static void
primitive_xml_write(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    const struct mu_classic *classic = writer->classic;

    mu_classic_page_open_list(
        writer->page, NULL, "resource",
        MU_XML_PAIRS(
            "id", item->id, "resource_agent", item->agent, "role",
            role_or_pending_label(writer, item), "target_role", item->wanted, "active",
            mu_classic_bool_text(mu_classic_is_active(item, false)), "orphaned",
            mu_classic_bool_text(item->is_removed), "blocked",
            mu_classic_bool_text(item->is_blocked), "maintenance",
            mu_classic_get_maintenance(writer, item), "managed",
            mu_classic_bool_text(item->is_managed), "failed", mu_classic_bool_text(item->is_failed),
            "failure_ignored", mu_classic_bool_text(item->is_failure_ignored), "nodes_running_on",
            mu_classic_number(writer->arena, item->nodes_count), "pending",
            is_monitoring(writer, item) ? "Monitoring" : NULL, "locked_to",
            item->locked_to == MU_CONFIG_NONE ? NULL
                                              : mu_classic_node_name(classic, item->locked_to),
            "description", mu_classic_get_description(writer, item)));
    mu_classic_page_flush_headings(writer->page);
    for (uint32_t i = 0; i < item->nodes_count; i++) {
        const struct mu_status_node *node = &classic->snapshot->status->nodes[item->nodes[i]];

        mu_classic_page_add_entry(
            writer->page, NULL, "node",
            MU_XML_PAIRS(
                "name", node->name, "id", node->id ? node->id : node->name, "cached",
                mu_classic_bool_text(classic->plan->nodes_before[item->nodes[i]].is_online)));
    }
    (void)mu_classic_page_close_list(writer->page);
}

static const char *
item_line(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    return mu_classic_primitive_line(writer, item, item->id,
                                     item->nodes_count > 0 ? item->nodes[0]
                                     : item->pending       ? item->pending_node
                                                           : MU_CONFIG_NONE);
}

void
mu_classic_primitive_write(const struct mu_classic_writer *writer, const struct mu_tree_item *item)
{
    if (!mu_classic_filter_shows_resource(writer, item)) {
        return;
    }
    if (writer->is_xml) {
        primitive_xml_write(writer, item);
    } else if (writer->view.has_implicit || !mu_classic_remote_container(writer->classic, item)) {
        mu_classic_page_add_entry(writer->page, item_line(writer, item), NULL, NULL);
    }
}

void
mu_classic_resources_write_state(const struct mu_classic *classic, const struct mu_tree_item *item,
                                 bool has_places, struct mu_text_buffer *text)
{
    const struct mu_classic_writer writer = mu_classic_filter_init(
        classic, &(struct mu_classic_view){.is_placeless = !has_places}, NULL);

    mu_text_buffer_add(text, "%s", item_line(&writer, item));
}

/* Writes the lines for 'count' primitives of one agent. */
static void
agent_counts_write(const struct mu_classic_writer *writer, const struct mu_tree_item *const *items,
                   size_t count, bool has_totals)
{
    uint32_t nodes_count = writer->classic->snapshot->status->nodes_count;
    unsigned *active = mu_arena_new(writer->arena, unsigned, (size_t)nodes_count + 1);
    const char *total = has_totals ? mu_text_make(writer->arena, "/%zu", count) : "";
    bool is_active = false;

    for (size_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j < items[i]->nodes_count; j++) {
            active[items[i]->nodes[j]]++;
            is_active = true;
        }
    }
    for (uint32_t i = 0; i < nodes_count; i++) {
        if (active[i] > 0) {
            mu_classic_page_add_entry(
                writer->page,
                mu_text_make(
                    writer->arena, "%u%s\t(%s):\tActive %s", active[i], total, items[0]->agent,
                    writer->view.is_placeless ? "" : mu_classic_node_name(writer->classic, i)),
                NULL, NULL);
        }
    }
    if (!is_active && has_totals) {
        mu_classic_page_add_entry(
            writer->page, mu_text_make(writer->arena, "0%s\t(%s):\tActive", total, items[0]->agent),
            NULL, NULL);
    }
}

static int
agent_cmp(const void *a, const void *b)
{
    return strcmp((*(const struct mu_tree_item *const *)a)->agent,
                  (*(const struct mu_tree_item *const *)b)->agent);
}

void
mu_classic_primitive_write_counts(const struct mu_classic_writer *writer,
                                  const struct mu_tree_item *const *items, size_t count,
                                  bool has_totals)
{
    const struct mu_tree_item **sorted =
        mu_arena_new(writer->arena, const struct mu_tree_item *, count + 1);
    size_t kept = 0;

    for (size_t i = 0; i < count; i++) {
        const struct mu_tree_item *item = items[i];

        if (item->kind == MU_RESOURCE_PRIMITIVE &&
            (mu_classic_filter_has_id(writer, item->id) ||
             (item->parent &&
              mu_classic_filter_has_id(
                  writer, mu_classic_filter_base_id(writer->classic, item->parent))))) {
            sorted[kept++] = item;
        }
    }
    qsort((void *)sorted, kept, sizeof(const struct mu_tree_item *), agent_cmp);
    for (size_t begin = 0, end = 1; begin < kept; end++) {
        if (end == kept || agent_cmp(&sorted[begin], &sorted[end]) != 0) {
            agent_counts_write(writer, &sorted[begin], end - begin, has_totals);
            begin = end;
        }
    }
}
