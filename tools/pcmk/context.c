/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/context.h"

#include <string.h>

#include "tools/common/cli/output.h"
#include "tools/pcmk/result.h"

const char *
mu_pcmk_pairs_get(const struct mu_pcmk_pairs *pairs, const char *name)
{
    return mu_pair_find(pairs->all.items, (uint32_t)pairs->all.count, name);
}

void
mu_pcmk_pairs_put(struct mu_arena *arena, struct mu_pcmk_pairs *pairs, struct mu_pair pair)
{
    for (size_t i = 0; i < pairs->all.count; i++) {
        if (strcmp(pairs->all.items[i].name, pair.name) == 0) {
            pairs->all.items[i] = pair;
            return;
        }
    }
    *mu_vec_add(arena, &pairs->all) = pair;
}

int
mu_pcmk_context_fail(struct mu_pcmk_context *ctx, int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    ctx->problem = mu_text_vmake(ctx->arena, format, args);
    va_end(args);
    return code;
}

const struct mu_doc_element *
mu_pcmk_context_cib(struct mu_pcmk_context *ctx)
{
    if (!ctx->doc && mu_doc_parse(ctx->classic.origin.xml, &ctx->doc, NULL)) {
        ctx->doc = mu_doc_new("cib");
    }
    return mu_doc_root(ctx->doc);
}

const struct mu_doc_element *
mu_pcmk_context_resource_xml(const struct mu_doc_element *cib, const char *id)
{
    const struct mu_doc_element *top = mu_doc_first_named(cib, "configuration");

    return mu_doc_find(mu_doc_first_named(top ? top : cib, "resources"), id);
}

const struct mu_tree_item *
mu_pcmk_context_next_in_subtree(const struct mu_tree_item *item, const struct mu_tree_item *top)
{
    if (item->children.count > 0) {
        return item->children.items[0];
    }
    for (; item != top; item = item->parent) {
        for (size_t i = 1; i < item->parent->children.count; i++) {
            if (item->parent->children.items[i - 1] == item) {
                return item->parent->children.items[i];
            }
        }
    }
    return NULL;
}

const struct mu_tree_item *
mu_pcmk_context_next_resource(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                              size_t *at)
{
    const struct mu_tree *tree = &ctx->classic.tree;

    item = item ? mu_pcmk_context_next_in_subtree(item, tree->items.items[*at - 1]) : NULL;
    return !item && *at < tree->items.count ? tree->items.items[(*at)++] : item;
}

const struct mu_tree_item *
mu_pcmk_context_find_resource(const struct mu_pcmk_context *ctx, const char *id, bool is_any)
{
    const struct mu_tree_item *one = NULL;
    size_t length = strlen(id);
    size_t at = 0;

    while ((one = mu_pcmk_context_next_resource(ctx, one, &at))) {
        if (strncmp(one->name, id, length) == 0 &&
            (one->name[length] == '\0' ||
             (one->name[length] == ':' &&
              (is_any || !mu_pcmk_context_top_parent(one)->is_unique)))) {
            return one;
        }
    }
    return NULL;
}

const char *
mu_pcmk_context_base_name(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    return mu_arena_strndup(ctx->arena, item->name, strcspn(item->name, ":"));
}

const struct mu_tree_item *
mu_pcmk_context_top_parent(const struct mu_tree_item *item)
{
    while (item->parent && item->parent->kind != MU_RESOURCE_BUNDLE) {
        item = item->parent;
    }
    return item;
}

uint32_t
mu_pcmk_context_find_node(const struct mu_pcmk_context *ctx, const char *name)
{
    for (uint32_t i = 0; i < ctx->status->nodes_count; i++) {
        if (mu_text_casecmp(ctx->status->nodes[i].name, name) == 0) {
            return i;
        }
    }
    return MU_CONFIG_NONE;
}

const char *
mu_pcmk_context_node_name(const struct mu_pcmk_context *ctx, uint32_t node)
{
    return ctx->status->nodes[node].name;
}

struct mu_pcmk_nodes
mu_pcmk_context_active_nodes(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    bool *is_listed = mu_arena_new(ctx->arena, bool, ctx->status->nodes_count + 1);
    struct mu_pcmk_nodes nodes = {0};

    for (const struct mu_tree_item *one = item; one;
         one = mu_pcmk_context_next_in_subtree(one, item)) {
        for (uint32_t i = 0; i < one->nodes_count; i++) {
            if (!is_listed[one->nodes[i]]) {
                is_listed[one->nodes[i]] = true;
                *mu_vec_add(ctx->arena, &nodes.all) = one->nodes[i];
            }
        }
    }
    return nodes;
}

bool
mu_pcmk_is_active_on(const struct mu_tree_item *item, uint32_t node)
{
    for (const struct mu_tree_item *one = item; one;
         one = mu_pcmk_context_next_in_subtree(one, item)) {
        for (uint32_t i = 0; i < one->nodes_count; i++) {
            if (node == MU_CONFIG_NONE || one->nodes[i] == node) {
                return true;
            }
        }
    }
    return false;
}

struct mu_params_context
mu_pcmk_context_for_params(const struct mu_pcmk_context *ctx, uint32_t index, uint32_t node)
{
    const struct mu_snapshot *snapshot = ctx->classic.snapshot;
    bool has_node = node != MU_CONFIG_NONE;

    return (struct mu_params_context){.config = ctx->config,
                                      .resource = index,
                                      .node = has_node ? &ctx->status->nodes[node] : NULL,
                                      .is_coordinator = has_node && node == snapshot->coordinator,
                                      .now_ms = snapshot->now_ms};
}

const char *
mu_pcmk_context_meta(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                     const char *name)
{
    const struct mu_params_context context =
        mu_pcmk_context_for_params(ctx, item->index, MU_CONFIG_NONE);
    struct mu_instant next = MU_INSTANT_NEVER;

    return item->index == MU_CONFIG_NONE ? NULL : mu_params_meta(&context, name, &next);
}

void
mu_pcmk_context_print_info(const struct mu_pcmk_context *ctx, const char *format, ...)
{
    va_list args;

    if (!ctx->call->is_quiet) {
        va_start(args, format);
        mu_pcmk_result_info(ctx->tool, "%s", mu_text_vmake(ctx->arena, format, args));
        va_end(args);
    }
}

static void
list_print_xml(struct mu_arena *arena, const struct mu_pcmk_list *list)
{
    char *name = mu_arena_strdup(arena, list->title);
    struct mu_text_buffer items;

    for (char *c = name; *c; c++) {
        *c = (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c);
    }
    mu_text_buffer_init(&items, arena);
    for (size_t i = 0; i < list->items.count; i++) {
        mu_pcmk_result_add_element(&items, 2, "item", (const char *[]){"name", list->label, NULL},
                                   list->items.items[i]);
    }
    mu_output_xml(
        mu_pcmk_xml_wrap(arena, 1, "list",
                         (const char *[]){"name", name, "count",
                                          mu_text_make(arena, "%zu", list->items.count), NULL},
                         items.data));
}

void
mu_pcmk_list_print(struct mu_tool *tool, const struct mu_pcmk_list *list)
{
    bool is_fancy = mu_pcmk_result_is_fancy();
    int indent = (int)list->depth * 2;

    if (mu_pcmk_result_wants_xml()) {
        list_print_xml(&tool->arena, list);
        return;
    }
    if (is_fancy && list->title) {
        mu_output_format("%*s%s%s:\n", indent, "", indent > 0 ? "* " : "", list->title);
    }
    for (size_t i = 0; i < list->items.count; i++) {
        if (is_fancy) {
            mu_output_format("%*s  * %s%s", indent, "", list->label ? list->label : "",
                             list->label ? ": " : "");
        }
        mu_output_line(list->items.items[i]);
    }
}

const char *
mu_pcmk_xml_wrap(struct mu_arena *arena, unsigned depth, const char *tag, const char *const *pairs,
                 const char *inner)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    if (inner && *inner) {
        mu_pcmk_result_open_element(&text, depth, tag, pairs);
        mu_text_buffer_add(&text, "\n%s%*s</%s>\n", inner, (int)depth * 2, "", tag);
    } else {
        mu_pcmk_result_add_element(&text, depth, tag, pairs, NULL);
    }
    return text.data;
}

const char *
mu_pcmk_xml_cdata(struct mu_arena *arena, unsigned depth, const char *tag, const char *text)
{
    struct mu_text_buffer xml;
    const char *end;

    mu_text_buffer_init(&xml, arena);
    mu_text_buffer_add(&xml, "%*s<%s><![CDATA[", (int)depth * 2, "", tag);
    for (; (end = strstr(text, "]]>")); text = end + 2) {
        mu_text_buffer_add(&xml, "%.*s]]]]><![CDATA[", (int)(end - text), text);
    }
    mu_text_buffer_add(&xml, "%s]]></%s>\n", text, tag);
    return xml.data;
}

const char *
mu_pcmk_xml_command_output(struct mu_arena *arena, int code, const char *output, const char *errors)
{
    const char *const streams[][2] = {{"stdout", output}, {"stderr", errors}};
    struct mu_text_buffer items;

    mu_text_buffer_init(&items, arena);
    for (size_t i = 0; i < 2; i++) {
        if (streams[i][1]) {
            mu_pcmk_result_add_element(&items, 3, "output",
                                       (const char *[]){"source", streams[i][0], NULL},
                                       streams[i][1]);
        }
    }
    return mu_pcmk_xml_wrap(arena, 2, "command",
                            (const char *[]){"code", mu_text_make(arena, "%d", code), NULL},
                            items.data);
}
