/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource: lists resources, and shows their location, XML and values. */

#include <inttypes.h>
#include <string.h>

#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"

static bool
is_listed(const struct mu_tree_item *item)
{
    return !item->is_removed || mu_classic_is_active(item, true);
}

int
mu_pcmk_query_list(struct mu_pcmk_context *ctx)
{
    const struct mu_classic_view view = {.has_inactive = true, .is_placeless = true};
    const struct mu_tree *tree = &ctx->classic.tree;
    struct mu_text_buffer text;
    size_t count = 0;

    mu_text_buffer_init(&text, ctx->arena);
    for (size_t i = 0; i < tree->items.count; i++) {
        if (is_listed(tree->items.items[i])) {
            count++;
            if (ctx->is_xml) {
                mu_classic_xml_write_item(&ctx->classic, tree->items.items[i], 2, &text);
            }
        }
    }
    if (ctx->is_xml) {
        if (count == 0) {
            mu_pcmk_result_add_element(&text, 2, "item", NULL, "No resources");
        }
        mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "resources", NULL, text.data));
    } else {
        mu_classic_resources_write(&ctx->classic, &view, &text);
        mu_output_line("Full List of Resources:");
        mu_output_print(count > 0 ? text.data : "  * No resources\n");
    }
    return count > 0 ? MU_PCMK_OK : MU_PCMK_NOT_THERE;
}

/* Pacemaker lists container, address and connection of each replica, and then the instances. */
static void
bundle_part_names_add(struct mu_pcmk_context *ctx, const struct mu_tree_item *bundle,
                      struct mu_pcmk_list *list)
{
    static const unsigned order[] = {MU_TREE_PART_CONTAINER, MU_TREE_PART_ADDRESS,
                                     MU_TREE_PART_CONNECTION};

    for (size_t i = 0; i < ctx->classic.replicas.count; i++) {
        const struct mu_classic_replica *replica = &ctx->classic.replicas.items[i];

        for (size_t k = 0; replica->bundle == bundle && k < sizeof(order) / sizeof(*order); k++) {
            const struct mu_tree_item *part = replica->parts[order[k] - MU_TREE_PART_ADDRESS];

            if (part) {
                *mu_vec_add(ctx->arena, &list->items) = part->name;
            }
        }
    }
}

int
mu_pcmk_query_names(struct mu_pcmk_context *ctx)
{
    struct mu_pcmk_list list = {.title = "Resource Names", .label = "resource"};
    const struct mu_tree_item *one = NULL;
    size_t at = 0;

    while ((one = mu_pcmk_context_next_resource(ctx, one, &at))) {
        if (one->kind == MU_RESOURCE_BUNDLE && one->children.count > 0) {
            bundle_part_names_add(ctx, one, &list);
        } else if (one->children.count == 0 &&
                   (one->part == MU_TREE_PART_NONE || one->part == MU_TREE_PART_PRIMITIVE)) {
            *mu_vec_add(ctx->arena, &list.items) = one->name;
        }
    }
    if (list.items.count == 0) {
        mu_pcmk_result_error_unprefixed(ctx->tool, "NO resources configured\n");
        return MU_PCMK_NOT_THERE;
    }
    mu_pcmk_list_print(ctx->tool, &list);
    return MU_PCMK_OK;
}

/* Adds the nodes of 'item', the last one first. */
static void
locations_add(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
              struct mu_pcmk_list *list, struct mu_text_buffer *xml)
{
    struct mu_pcmk_nodes nodes = mu_pcmk_context_active_nodes(ctx, item);
    bool is_promoted = item->role == MU_ROLE_PROMOTED;

    for (size_t i = nodes.all.count; i-- > 0;) {
        const char *node = mu_pcmk_context_node_name(ctx, nodes.all.items[i]);

        mu_pcmk_result_add_element(
            xml, 2, "node", (const char *[]){"state", is_promoted ? "promoted" : NULL, NULL}, node);
        *mu_vec_add(ctx->arena, &list->items) =
            ctx->call->is_quiet
                ? node
                : mu_text_make(ctx->arena, "resource %s is running on: %s%s", ctx->call->resource,
                               node, is_promoted ? " Promoted" : "");
    }
}

int
mu_pcmk_query_locate(struct mu_pcmk_context *ctx)
{
    const char *id = ctx->call->resource;
    const struct mu_tree_item *top = mu_pcmk_context_top_parent(ctx->item);
    struct mu_pcmk_list list = {.title = "Nodes", .label = "node"};
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, ctx->arena);
    if (top->kind == MU_RESOURCE_CLONE && (top == ctx->item || strcmp(ctx->item->name, id) != 0)) {
        for (size_t i = top->children.count; i-- > 0;) {
            locations_add(ctx, top->children.items[i], &list, &xml);
        }
    } else {
        locations_add(ctx, ctx->item, &list, &xml);
    }
    if (ctx->is_xml) {
        mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "nodes",
                                       (const char *[]){"resource", id, NULL}, xml.data));
    } else if (list.items.count > 0) {
        mu_pcmk_list_print(ctx->tool, &list);
    } else if (!ctx->call->is_quiet) {
        mu_pcmk_result_error_unprefixed(ctx->tool, "resource %s is NOT running", id);
    }
    return MU_PCMK_OK;
}

/* Operations of a template and of a resource are the same if name and role
 * are. */
static bool
has_matching_op(const struct mu_doc_element *operations, const struct mu_doc_element *op)
{
    static const char promoted[] = "Promoted Master";
    const char *role = mu_doc_get(op, "role");

    MU_DOC_FOREACH(one, operations)
    {
        const char *own = mu_doc_get(one, "role");

        if (mu_text_equal_or_null(mu_doc_get(one, "name"), mu_doc_get(op, "name")) &&
            (own && mu_names_is_among(own, promoted)) ==
                (role && mu_names_is_among(role, promoted))) {
            return true;
        }
    }
    return false;
}

static struct mu_doc_element *
template_expand(struct mu_doc *doc, const struct mu_doc_element *resource,
                const struct mu_doc_element *template)
{
    struct mu_doc_element *whole = mu_doc_make(doc, mu_doc_name(resource));
    const struct mu_doc_element *inherited = mu_doc_first_named(resource, "operations")
                                                 ? mu_doc_first_named(template, "operations")
                                                 : NULL;
    const struct mu_doc_element *one;

    mu_doc_copy_attributes(whole, template);
    mu_doc_set(whole, "id", mu_doc_get(resource, "id"));
    for (one = mu_doc_first_node(template); one; one = mu_doc_next_node(one)) {
        if (one != inherited) {
            mu_doc_append(whole, mu_doc_make_copy(doc, one));
        }
    }
    for (one = mu_doc_first(resource); one; one = mu_doc_next(one)) {
        struct mu_doc_element *copy = mu_doc_make_copy(doc, one);
        const struct mu_doc_element *op =
            inherited && mu_doc_is(one, "operations") ? mu_doc_first(inherited) : NULL;

        mu_doc_append(whole, copy);
        for (; op; op = mu_doc_next(op)) {
            if (!has_matching_op(one, op)) {
                mu_doc_append(copy, mu_doc_make_copy(doc, op));
            }
        }
    }
    return whole;
}

/* An orphan has the attributes of its history, if any. */
static const struct mu_doc_element *
orphan_xml_make(struct mu_pcmk_context *ctx)
{
    const struct mu_doc_element *status = mu_doc_first_named(mu_pcmk_context_cib(ctx), "status");
    const struct mu_doc_element *history = mu_doc_find(status, ctx->item->name);
    struct mu_doc_element *element = mu_doc_make(ctx->doc, "primitive");

    mu_doc_set(element, "id", ctx->item->name);
    if (history) {
        mu_doc_copy_attributes(element, history);
    }
    return element;
}

/* Returns a copy of the element of the call's resource; an instance has its
 * number in it. */
static const struct mu_doc_element *
resource_xml_copy(struct mu_pcmk_context *ctx, bool is_raw)
{
    const struct mu_doc_element *cib = mu_pcmk_context_cib(ctx);
    const struct mu_doc_element *own =
        mu_pcmk_context_resource_xml(cib, mu_pcmk_context_base_name(ctx, ctx->item));
    const char *name = own && !is_raw ? mu_doc_get(own, "template") : NULL;
    const struct mu_doc_element *template = name ? mu_pcmk_context_resource_xml(cib, name) : NULL;
    const char *number = strchr(ctx->item->name, ':');
    struct mu_doc_element *copy;

    if (!own) {
        return orphan_xml_make(ctx);
    }
    copy = template ? template_expand(ctx->doc, own, template) : mu_doc_make_copy(ctx->doc, own);
    for (struct mu_doc_element *one = copy; one && number; one = mu_doc_walk(one, copy)) {
        if (one == copy || mu_doc_is(one, "primitive")) {
            mu_doc_set(one, "clone", number + 1);
        }
    }
    return copy;
}

/* Prints the lines that crm_mon has for the resource, without titles and
 * bullets. */
static void
state_print(const struct mu_pcmk_context *ctx)
{
    const struct mu_classic_view view = {.has_inactive = false};
    struct mu_tree_item item = *ctx->item;
    struct mu_tree_item *items[] = {&item};
    struct mu_classic classic = ctx->classic;
    struct mu_text_buffer text;
    char *rest = NULL;

    classic.tree.items.items = items;
    classic.tree.items.count = 1;
    mu_text_buffer_init(&text, ctx->arena);
    if (item.kind == MU_RESOURCE_PRIMITIVE) {
        mu_classic_resources_write_state(&classic, ctx->item, true, &text);
    } else if (mu_pcmk_is_active_on(ctx->item, MU_CONFIG_NONE)) {
        mu_classic_resources_write(&classic, &view, &text);
    }
    for (char *line = text.data ? strtok_r(text.data, "\n", &rest) : NULL; line;
         line = strtok_r(NULL, "\n", &rest)) {
        if (line[strlen(line) - 1] != ':') {
            mu_output_line(line + strspn(line, " *"));
        }
    }
}

int
mu_pcmk_query_xml(struct mu_pcmk_context *ctx)
{
    struct mu_text_buffer element;
    struct mu_text_buffer inner;

    mu_text_buffer_init(&element, ctx->arena);
    mu_text_buffer_init(&inner, ctx->arena);
    mu_doc_write_pretty(resource_xml_copy(ctx, ctx->call->what == 'w'), 0, &element);
    if (!ctx->is_xml) {
        state_print(ctx);
        mu_output_line("Resource XML:");
        mu_output_xml(element.data);
        return MU_PCMK_OK;
    }
    if (ctx->item->kind != MU_RESOURCE_GROUP || mu_pcmk_is_active_on(ctx->item, MU_CONFIG_NONE)) {
        mu_classic_xml_write_item(&ctx->classic, ctx->item, 2, &inner);
    }
    mu_text_buffer_add(&inner, "%s", mu_pcmk_xml_cdata(ctx->arena, 2, "xml", element.data));
    mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "resource_config", NULL, inner.data));
    return MU_PCMK_OK;
}

static void
value_print(const struct mu_pcmk_context *ctx, const char *title, const char *value)
{
    struct mu_pcmk_list list = {.title = title, .label = ctx->call->argument};

    if (ctx->is_xml) {
        *mu_vec_add(ctx->arena, &list.items) = value;
        mu_pcmk_list_print(ctx->tool, &list);
    } else {
        mu_output_line(value);
    }
}

/* The attributes of the element count as meta attributes, and a clone hands
 * some defaults down. */
static const char *
meta_get(struct mu_pcmk_context *ctx, const struct mu_params_context *context, const char *name)
{
    const struct mu_tree_item *top = mu_pcmk_context_top_parent(ctx->item);
    const char *value = mu_doc_get(resource_xml_copy(ctx, false), name);
    struct mu_instant next = MU_INSTANT_NEVER;

    value = value ? value : mu_params_meta(context, name, &next);
    if (value || top == ctx->item || top->kind != MU_RESOURCE_CLONE) {
        return value;
    }
    return strcmp(name, "resource-stickiness") == 0 ? "1"
           : strcmp(name, "globally-unique") == 0   ? (top->is_unique ? "true" : "false")
                                                    : NULL;
}

static const char *
value_get(struct mu_pcmk_context *ctx, uint32_t node)
{
    const struct mu_config_resource *resources = ctx->config->resources;
    const char *name = ctx->call->argument;
    struct mu_params_context context = mu_pcmk_context_for_params(ctx, ctx->item->index, node);
    const struct mu_rule_input input = {.now_ms = context.now_ms,
                                        .node_lookup = context.node ? mu_params_lookup_node : NULL,
                                        .node_context = &context};
    struct mu_instant next = MU_INSTANT_NEVER;
    const char *value = NULL;

    if (!ctx->call->set_tag) {
        return mu_doc_get(resource_xml_copy(ctx, false), name);
    }
    if (strcmp(ctx->call->set_tag, "meta_attributes") == 0) {
        return meta_get(ctx, &context, name);
    }
    if (strcmp(ctx->call->set_tag, "utilization") == 0) {
        return mu_config_lookup(&resources[context.resource].utilization, name, &input, &next);
    }
    for (uint32_t i = context.resource; i != MU_CONFIG_NONE && !value; i = resources[i].parent) {
        value = mu_config_lookup(&resources[i].params, name, &input, &next);
    }
    return value;
}

int
mu_pcmk_query_parameter(struct mu_pcmk_context *ctx)
{
    const char *name = ctx->call->argument;
    struct mu_pcmk_nodes nodes = mu_pcmk_context_active_nodes(ctx, ctx->item);
    const char *value = NULL;

    if (nodes.all.count > 1) {
        mu_pcmk_result_error_unprefixed(ctx->tool,
                                        "%s is active on more than one node, returning "
                                        "the default value for %s",
                                        ctx->item->name, name);
    }
    if (ctx->item->index != MU_CONFIG_NONE) {
        value = value_get(ctx, nodes.all.count == 1 ? nodes.all.items[0] : MU_CONFIG_NONE);
    }
    if (value) {
        value_print(ctx, "Attributes", value);
    } else {
        mu_pcmk_result_error_unprefixed(ctx->tool, "Attribute '%s' not found for '%s'", name,
                                        ctx->item->name);
    }
    return MU_PCMK_OK;
}

int
mu_pcmk_query_property(struct mu_pcmk_context *ctx)
{
    const char *value = mu_doc_get(resource_xml_copy(ctx, false), ctx->call->argument);

    if (value) {
        value_print(ctx, "Properties", value);
    }
    return MU_PCMK_OK;
}
