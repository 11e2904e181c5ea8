/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits a protected service to the nodes of --nodes. The constraint also turns the probes off, so
 * neither the command nor the cluster touches an instance on another node. */

#include "base/array.h"
#include "doc/doc_query.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/muster/protect/protect.h"

/* Returns the constraint of the resource 'id', unless it is absent or an administrator's own. */
static const struct mu_doc_element *
limit_find(const struct mu_protect *protect, const struct mu_doc *cib, const char *id)
{
    const struct mu_doc_element *limit =
        mu_protect_find_object(cib, mu_text_make(&protect->tool->arena, "%s-only-nodes", id));

    return limit && mu_doc_attribute_equals(limit, "resource-discovery", "never") ? limit : NULL;
}

/* Returns the names as a new array, or null for all nodes. */
static json_t *
limit_read(const struct mu_doc_element *limit)
{
    json_t *names = NULL;

    MU_DOC_FOREACH_IN_TREE(one, limit)
    {
        if (mu_doc_attribute_equals(one, "attribute", "#uname") &&
            mu_doc_attribute_equals(one, "operation", "ne")) {
            names = names ? names : json_array();
            (void)json_array_append_new(names, json_string(mu_doc_get(one, "value")));
        }
    }
    return names;
}

/* The names get the cluster's spelling and order, so that a repeated command changes nothing. */
static int
option_parse(struct mu_protect *protect)
{
    const struct mu_status *status = protect->snapshot->status;
    char *rest = mu_arena_strdup(&protect->tool->arena, protect->nodes_option);
    bool *is_named = mu_arena_new(&protect->tool->arena, bool, status->nodes_count);

    if (mu_text_equal(rest, "all") && mu_status_find_node(status, rest) == MU_CONFIG_NONE) {
        protect->nodes = NULL;
        return MU_TOOL_OK;
    }
    for (const char *name; (name = strsep(&rest, ", "));) {
        const uint32_t index = mu_status_find_node(status, name);

        if (index != MU_CONFIG_NONE) {
            is_named[index] = true;
        } else if (*name) {
            return mu_error_invalid_value(protect->tool, name, "--nodes",
                                          "a node that \"muster status\" lists, or all");
        }
    }
    protect->nodes = mu_protect_keep_json(protect, json_array());
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (is_named[i]) {
            (void)json_array_append_new(protect->nodes, json_string(status->nodes[i].name));
        }
    }
    if (json_array_size(protect->nodes) == 1) {
        mu_takeover_add_finding(&protect->takeover, MU_TAKEOVER_WARNING, "--nodes",
                                "--nodes lists only one node, so the service cannot fail over");
    }
    return json_array_size(protect->nodes) > 0
               ? MU_TOOL_OK
               : mu_error_invalid_value(protect->tool, protect->nodes_option, "--nodes",
                                        "nodes separated by commas, or all");
}

int
mu_protect_limit_nodes(struct mu_protect *protect, const struct mu_doc *cib)
{
    struct mu_takeover *takeover = &protect->takeover;
    json_t *configured =
        mu_protect_keep_json(protect, limit_read(limit_find(protect, cib, protect->name)));
    int code;

    protect->nodes = configured;
    code = protect->nodes_option ? option_parse(protect) : MU_TOOL_OK;
    MU_KEEP_IF(node, takeover->nodes.items, takeover->nodes.count,
               !protect->nodes || mu_field_contains(protect->nodes, node->name));
    for (size_t i = 0; configured && i < takeover->nodes.count; i++) {
        takeover->nodes.items[i].was_outside =
            !mu_field_contains(configured, takeover->nodes.items[i].name);
    }
    return code;
}

int
mu_protect_write_limit(struct mu_cib_edit *edit, const struct mu_protect *protect, const char *id)
{
    const struct mu_doc_element *limit = limit_find(protect, edit->doc, id);
    json_auto_t *configured = limit_read(limit);
    struct mu_text_buffer rule;

    if (!mu_protect_find_object(edit->doc, id) || json_equal(configured, protect->nodes)) {
        return MU_TOOL_OK;
    }
    if (configured) {
        mu_doc_remove(mu_doc_edit(edit->doc, limit));
    }
    mu_text_buffer_init(&rule, &edit->tool->arena);
    mu_field_foreach_in(name, protect->nodes)
    {
        mu_text_buffer_add(&rule, "%s #uname ne \"%s\"", rule.length > 0 ? " and" : "",
                           json_string_value(name));
    }
    return protect->nodes
               ? mu_protect_apply_crm(
                     edit, "location %s-only-nodes %s resource-discovery=never rule -inf:%s", id,
                     id, rule.data)
               : MU_TOOL_OK;
}
