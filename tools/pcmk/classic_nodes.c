/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic nodes: the node list and the node attributes. */

#include <string.h>

#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"

const char *
mu_classic_nodes_label(const struct mu_classic_writer *writer, uint32_t node)
{
    const struct mu_classic *classic = writer->classic;
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    const struct mu_tree_item *container = classic->containers[node];
    const char *label = one->name;

    if (!writer->view.is_detailed) {
        return label;
    }
    if (container) {
        label = mu_text_make(
            writer->arena, "%s@%s", label,
            container->nodes_count > 0 ? mu_classic_node_name(classic, container->nodes[0]) : "");
    }
    return one->id && mu_text_casecmp(one->id, one->name) != 0
               ? mu_text_make(writer->arena, "%s (%s)", label, one->id)
               : label;
}

void
mu_classic_nodes_open_sublist(const struct mu_classic_writer *writer, uint32_t node)
{
    mu_classic_page_open_list(
        writer->page, mu_text_make(writer->arena, "Node: %s", mu_classic_nodes_label(writer, node)),
        "node", MU_XML_PAIRS("name", mu_classic_node_name(writer->classic, node)));
}

static void
node_xml_write(const struct mu_classic_writer *writer, uint32_t node)
{
    const struct mu_classic *classic = writer->classic;
    const struct mu_status_node *one = &classic->snapshot->status->nodes[node];
    const struct mu_plan_node *state = &classic->plan->nodes_before[node];

    mu_classic_page_open_list(
        writer->page, NULL, "node",
        MU_XML_PAIRS("name", one->name, "id", one->id ? one->id : one->name, "online",
                     mu_classic_bool_text(state->is_online), "standby",
                     mu_classic_bool_text(state->is_standby), "standby_onfail",
                     mu_classic_bool_text(state->is_standby_on_fail), "maintenance",
                     mu_classic_bool_text(state->is_in_maintenance), "pending",
                     mu_classic_bool_text(state->is_pending), "unclean",
                     mu_classic_bool_text(state->is_unclean), "health",
                     mu_classic_health(classic, node), "feature_set",
                     mu_classic_feature_set(classic, node), "shutdown",
                     mu_classic_bool_text(state->is_shutting_down), "expected_up",
                     mu_classic_bool_text(!one->is_remote && one->expected == MU_EXPECTED_MEMBER &&
                                          !state->is_shutting_down),
                     "is_dc", mu_classic_bool_text(node == classic->snapshot->coordinator),
                     "resources_running",
                     mu_classic_number(writer->arena, classic->tree.running_counts[node]), "type",
                     one->is_remote ? "remote" : "member", "id_as_resource",
                     classic->containers[node] ? classic->containers[node]->id : NULL));
    mu_classic_page_flush_headings(writer->page);
    if (writer->view.is_by_node) {
        mu_classic_resources_write_node(writer, node);
    }
    (void)mu_classic_page_close_list(writer->page);
}

static const char *
node_type_prefix(const struct mu_classic *classic, uint32_t node)
{
    return classic->containers[node]                          ? "Guest"
           : classic->snapshot->status->nodes[node].is_remote ? "Remote"
                                                              : "";
}

static void
node_text_write(const struct mu_classic_writer *writer, uint32_t node)
{
    const struct mu_classic *classic = writer->classic;
    const char *health = mu_classic_health(classic, node);
    const char *features = writer->view.is_detailed ? mu_classic_feature_set(classic, node) : NULL;
    const char *line =
        mu_text_make(writer->arena, "%sNode %s: %s%s%s%s", node_type_prefix(classic, node),
                     mu_classic_nodes_label(writer, node), mu_classic_node_state(classic, node),
                     strcmp(health, "red") == 0      ? " (health is RED)"
                     : strcmp(health, "yellow") == 0 ? " (health is YELLOW)"
                                                     : "",
                     features ? ", feature set " : "", features ? features : "");

    if (!writer->view.is_by_node) {
        mu_classic_page_add_entry(writer->page, line, NULL, NULL);
        return;
    }
    mu_classic_page_open_list(writer->page, line, NULL, NULL);
    mu_classic_page_open_list(writer->page, "Resources", NULL, NULL);
    mu_classic_resources_write_node(writer, node);
    (void)mu_classic_page_close_list(writer->page);
    (void)mu_classic_page_close_list(writer->page);
}

/* Returns whether a node only appears in a list of nodes in the same state. */
static bool
is_listed_briefly(const struct mu_classic_writer *writer, uint32_t node)
{
    const char *state = mu_classic_node_state(writer->classic, node);

    return !writer->is_xml && !writer->view.is_detailed && !writer->view.is_by_node &&
           (strcmp(state, "online") == 0 || strcmp(state, "OFFLINE") == 0) &&
           strcmp(mu_classic_health(writer->classic, node), "green") == 0;
}

static void
nodes_by_state_write(const struct mu_classic_writer *writer, const char *kind, bool is_online)
{
    const struct mu_classic *classic = writer->classic;
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, writer->arena);
    for (uint32_t i = 0; i < classic->snapshot->status->nodes_count; i++) {
        if (classic->plan->nodes_before[i].is_online == is_online &&
            strcmp(node_type_prefix(classic, i), kind) == 0 &&
            mu_classic_filter_has_node(writer, i) && is_listed_briefly(writer, i)) {
            mu_text_buffer_add(&names, " %s", mu_classic_node_name(classic, i));
        }
    }
    if (names.length > 0) {
        mu_classic_page_add_labeled(
            writer->page,
            mu_text_make(writer->arena, "%s%s", kind, is_online ? "Online" : "OFFLINE"),
            mu_text_make(writer->arena, "[%s ]", names.data));
    }
}

void
mu_classic_nodes_write(const struct mu_classic_writer *writer)
{
    mu_classic_page_open_section(writer->page, "Node List", "nodes");
    if (writer->is_xml) {
        mu_classic_page_flush_headings(writer->page);
    }
    for (uint32_t i = 0; i < writer->classic->snapshot->status->nodes_count; i++) {
        if (!mu_classic_filter_has_node(writer, i)) {
            continue;
        }
        mu_classic_page_flush_headings(writer->page);
        if (!is_listed_briefly(writer, i)) {
            (writer->is_xml ? node_xml_write : node_text_write)(writer, i);
        }
    }
    nodes_by_state_write(writer, "", true);
    nodes_by_state_write(writer, "", false);
    nodes_by_state_write(writer, "Remote", true);
    nodes_by_state_write(writer, "Remote", false);
    nodes_by_state_write(writer, "Guest", true);
    (void)mu_classic_page_close_list(writer->page);
}

static void
attribute_write(const struct mu_classic_writer *writer, uint32_t node, const char *name)
{
    const char *value = mu_classic_attribute(writer->classic, node, name);
    int32_t expected = mu_classic_facts_ping_expected(writer->classic, node, name);
    const char *remark = "";
    int64_t number = 0;

    if (expected >= 0 && (mu_text_parse_int64(value, &number) || number <= 0)) {
        remark = "\t: Connectivity is lost";
    } else if (expected >= 0 && number < expected) {
        remark = mu_text_make(writer->arena, "\t: Connectivity is degraded (Expected=%d)",
                              (int)expected);
    }
    mu_classic_page_add_entry(
        writer->page, mu_text_make(writer->arena, "%-32s\t: %-10s%s", name, value, remark),
        "attribute",
        MU_XML_PAIRS("name", name, "value", value, "expected",
                     expected < 0 ? NULL : mu_classic_number(writer->arena, expected)));
}

void
mu_classic_nodes_write_attributes(const struct mu_classic_writer *writer)
{
    const struct mu_classic *classic = writer->classic;

    mu_classic_page_open_section(writer->page, "Node Attributes", "node_attributes");
    for (uint32_t i = 0; i < classic->snapshot->status->nodes_count; i++) {
        const char *const *names;
        size_t count;

        if (!classic->plan->nodes_before[i].is_online || !mu_classic_filter_has_node(writer, i)) {
            continue;
        }
        names = mu_classic_facts_names(classic, i, &count);
        mu_classic_nodes_open_sublist(writer, i);
        for (size_t j = 0; j < count; j++) {
            attribute_write(writer, i, names[j]);
        }
        (void)mu_classic_page_close_list(writer->page);
    }
    (void)mu_classic_page_close_list(writer->page);
}
