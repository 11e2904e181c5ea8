/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --why: whether resources run, and what keeps them stopped. */

#include <string.h>

#include "base/value.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"

struct checks {
    bool remains_stopped;
    bool is_unpromotable;
    bool is_unmanaged;
    bool is_unhealthy;
    const char *locked_to; /* Name of a node, or null. */
};

static bool
is_node_unhealthy(const struct mu_pcmk_context *ctx, uint32_t node)
{
    const char *strategy = ctx->config->options.node_health_strategy;
    const char *health = mu_classic_health(&ctx->classic, node);

    return strategy && ((strcmp(strategy, "migrate-on-red") == 0 && strcmp(health, "red") == 0) ||
                        (strcmp(strategy, "only-green") == 0 && strcmp(health, "green") != 0));
}

static struct checks
stop_reasons_find(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    const char *managed = mu_pcmk_context_meta(ctx, item, "is-managed");
    const char *role = mu_pcmk_context_meta(ctx, item, "target-role");
    struct checks checks = {
        .remains_stopped = role && mu_text_casecmp(role, "Stopped") == 0,
        .is_unpromotable =
            role && mu_pcmk_context_top_parent(item)->is_promotable &&
            (mu_text_casecmp(role, "Unpromoted") == 0 || mu_text_casecmp(role, "Slave") == 0),
        .is_unhealthy = ctx->node != MU_CONFIG_NONE ||
                        (ctx->config->options.symmetric_cluster && ctx->status->nodes_count > 0)};

    checks.is_unmanaged = managed && !mu_value_bool(managed, false);
    if (item->kind == MU_RESOURCE_PRIMITIVE && item->locked_to != MU_CONFIG_NONE) {
        checks.locked_to = mu_pcmk_context_node_name(ctx, item->locked_to);
    }
    for (uint32_t i = 0; i < ctx->status->nodes_count; i++) {
        if (ctx->node == MU_CONFIG_NONE || ctx->node == i) {
            checks.is_unhealthy &= is_node_unhealthy(ctx, i);
        }
    }
    return checks;
}

static const char *
stop_reasons_xml(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item, unsigned depth)
{
    const struct checks checks = stop_reasons_find(ctx, item);

    return mu_pcmk_xml_wrap(
        ctx->arena, depth, "check",
        (const char *[]){"id", mu_pcmk_context_top_parent(item)->name, "remain_stopped",
                         checks.remains_stopped ? "true" : NULL, "promotable",
                         checks.is_unpromotable ? "false" : NULL, "unmanaged",
                         checks.is_unmanaged ? "true" : NULL, "locked-to", checks.locked_to,
                         "unhealthy", checks.is_unhealthy ? "true" : NULL, NULL},
        NULL);
}

static void
stop_reasons_print(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                   unsigned depth)
{
    const struct checks checks = stop_reasons_find(ctx, item);
    const char *id = mu_pcmk_context_top_parent(item)->name;
    struct mu_arena *arena = ctx->arena;
    struct mu_pcmk_list list = {.title = "Resource Checks", .label = "check", .depth = depth};

    if (checks.remains_stopped) {
        *mu_vec_add(arena, &list.items) =
            mu_text_make(arena, "Configuration specifies '%s' should remain stopped", id);
    }
    if (checks.is_unpromotable) {
        *mu_vec_add(arena, &list.items) =
            mu_text_make(arena, "Configuration specifies '%s' should not be promoted", id);
    }
    if (checks.is_unmanaged) {
        *mu_vec_add(arena, &list.items) =
            mu_text_make(arena,
                         "Configuration prevents cluster from stopping or "
                         "starting unmanaged '%s'",
                         id);
    }
    if (checks.locked_to) {
        *mu_vec_add(arena, &list.items) =
            mu_text_make(arena, "'%s' is locked to node %s due to shutdown", id, checks.locked_to);
    }
    if (checks.is_unhealthy) {
        *mu_vec_add(arena, &list.items) =
            mu_text_make(arena,
                         "'%s' cannot run on unhealthy nodes due to "
                         "node-health-strategy='%s'",
                         id, ctx->config->options.node_health_strategy);
    }
    if (list.items.count > 0) {
        mu_pcmk_list_print(ctx->tool, &list);
    }
}

void
mu_pcmk_why_print_stop_reasons(struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    if (ctx->is_xml) {
        mu_output_xml(stop_reasons_xml(ctx, item, 1));
    } else {
        stop_reasons_print(ctx, item, 0);
    }
}

struct subject {
    const struct mu_tree_item *item;
};

struct subjects {
    MU_VEC(struct subject) all;
};

/* Adds the instances with the history 'id' that are active on the call's node.
 */
static void
active_instances_add(const struct mu_pcmk_context *ctx, const char *id, struct subjects *subjects)
{
    const struct mu_tree *tree = &ctx->classic.tree;

    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (mu_text_equal_or_null(one->resource, id) && mu_pcmk_is_active_on(one, ctx->node)) {
            mu_vec_add(ctx->arena, &subjects->all)->item = one;
        }
    }
}

/* With a node and no resource, the question is about what runs there, in the
 * order of its history. */
static struct subjects
resources_to_explain_find(struct mu_pcmk_context *ctx, const char *node)
{
    const struct mu_tree *tree = &ctx->classic.tree;
    const struct mu_doc_element *state;
    struct subjects subjects = {0};

    if (ctx->item) {
        mu_vec_add(ctx->arena, &subjects.all)->item = ctx->item;
        return subjects;
    }
    for (size_t i = 0; i < tree->items.count && !node; i++) {
        mu_vec_add(ctx->arena, &subjects.all)->item = tree->items.items[i];
    }
    state = node ? mu_doc_first_named(mu_pcmk_context_cib(ctx), "status") : NULL;
    state = mu_doc_first_with(state, "node_state", "uname", node);
    MU_DOC_FOREACH_IN_TREE(one, state)
    {
        if (mu_doc_is(one, "lrm_resource")) {
            active_instances_add(ctx, mu_doc_get(one, "id"), &subjects);
        }
    }
    return subjects;
}

static void
reasons_print_xml(const struct mu_pcmk_context *ctx, const char *node,
                  const struct subjects *subjects)
{
    struct mu_text_buffer items;

    if (ctx->item) {
        bool is_on = mu_pcmk_is_active_on(ctx->item, ctx->node);
        const char *running = is_on ? "true" : "false";

        mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "reason",
                                       (const char *[]){"running", node ? NULL : running,
                                                        "running_on", is_on ? node : NULL, NULL},
                                       stop_reasons_xml(ctx, ctx->item, 2)));
        return;
    }
    mu_text_buffer_init(&items, ctx->arena);
    for (size_t i = 0; i < subjects->all.count; i++) {
        const struct mu_tree_item *one = subjects->all.items[i].item;
        const char *running = mu_pcmk_is_active_on(one, ctx->node) ? "true" : "false";

        mu_text_buffer_add(&items, "%s",
                           mu_pcmk_xml_wrap(ctx->arena, 3, "resource",
                                            (const char *[]){"id", one->name, "running", running,
                                                             "host", node, NULL},
                                            stop_reasons_xml(ctx, one, 4)));
    }
    mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "reason", NULL,
                                   mu_pcmk_xml_wrap(ctx->arena, 2, "resources", NULL, items.data)));
}

int
mu_pcmk_why_run(struct mu_pcmk_context *ctx)
{
    const char *node = ctx->call->node ? mu_pcmk_context_node_name(ctx, ctx->node) : NULL;
    const struct subjects subjects = resources_to_explain_find(ctx, node);

    if (ctx->is_xml) {
        reasons_print_xml(ctx, node, &subjects);
        return MU_PCMK_OK;
    }
    mu_pcmk_list_print(ctx->tool, &(struct mu_pcmk_list){.title = "Resource Reasons"});
    for (size_t i = 0; i < subjects.all.count; i++) {
        const struct mu_tree_item *one = subjects.all.items[i].item;
        struct mu_pcmk_list list = {.label = "reason"};

        *mu_vec_add(ctx->arena, &list.items) =
            mu_text_make(ctx->arena, "Resource %s is %srunning%s%s", one->name,
                         mu_pcmk_is_active_on(one, ctx->node) ? "" : "not ",
                         node ? " on host " : "", node ? node : "");
        mu_pcmk_list_print(ctx->tool, &list);
        stop_reasons_print(ctx, one, 1);
    }
    return MU_PCMK_OK;
}
