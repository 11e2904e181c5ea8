/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --cleanup, --refresh and --fail: requests about the history of
 * resources. For a file, they only report what a cluster would be asked. */

#include <string.h>

#include "model/failcount.h"
#include "tools/common/client/request.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/hash_order.h"
#include "tools/pcmk/result.h"

enum { REPLY_MS = 60000 };

static int
request_send(struct mu_pcmk_context *ctx, const char *request, const char *resource, uint32_t node)
{
    ctx->tool->timeout_ms = ctx->call->timeout_ms > 0 ? ctx->call->timeout_ms : REPLY_MS;
    return mu_pcmk_exit_of(mu_request_send(
        ctx->tool, request,
        (const char *[]){"resource", resource, "node",
                         node == MU_CONFIG_NONE ? NULL : mu_pcmk_context_node_name(ctx, node),
                         NULL}));
}

/* Returns whether the history on 'node' is that of 'item'. */
static bool
has_history_on_node(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                    uint32_t node)
{
    const struct mu_status_node *one = &ctx->status->nodes[node];

    if (strcmp(item->name, item->resource) != 0) {
        return mu_pcmk_is_active_on(item, node);
    }
    for (uint32_t i = 0; i < one->resources_count; i++) {
        if (strcmp(one->resources[i].id, item->resource) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns IDs and names of the nodes where 'item' is cleaned up: that of the
 * call, or those that have its history, or else all. */
static struct mu_pcmk_pairs
cleanup_nodes_list(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    struct mu_pcmk_pairs nodes = {0};
    bool has_history = false;

    for (uint32_t i = 0; i < ctx->status->nodes_count; i++) {
        has_history |= has_history_on_node(ctx, item, i);
    }
    for (uint32_t i = 0; i < ctx->status->nodes_count; i++) {
        const struct mu_status_node *node = &ctx->status->nodes[i];

        if (ctx->node != MU_CONFIG_NONE
                ? ctx->node == i
                : ctx->classic.plan->nodes_before[i].is_online &&
                      (has_history
                           ? has_history_on_node(ctx, item, i)
                           : ctx->call->is_forced || ctx->config->options.symmetric_cluster)) {
            *mu_vec_add(ctx->arena, &nodes.all) =
                (struct mu_pair){node->id ? node->id : node->name, node->name};
        }
    }
    if (has_history || !ctx->call->is_forced) {
        mu_pcmk_hash_order(ctx->arena, nodes.all.items, nodes.all.count);
    }
    return nodes;
}

static void
cleanup_result_print(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    const struct mu_pcmk_pairs nodes = cleanup_nodes_list(ctx, item);

    for (size_t i = nodes.all.count; i-- > 0;) {
        const char *node = ctx->call->node ? ctx->call->node : nodes.all.items[i].value;

        if (ctx->tool->file) {
            mu_pcmk_result_error_unprefixed(
                ctx->tool, "Dry run: skipping clean-up of %s on %s due to CIB_file", item->name,
                node);
        } else {
            mu_pcmk_context_print_info(ctx, "Cleaned up %s on %s", item->name, node);
        }
    }
}

/* Clears the failures of the call's operation of one resource on a node. The
 * daemon clears all of that resource there, so nothing else may have failed. */
static int
operation_failures_clear(struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                         uint32_t node, int64_t interval_ms)
{
    const struct mu_status_node *one = &ctx->status->nodes[node];
    const struct mu_op any = {item->resource, NULL, -1};
    const struct mu_op meant = {item->resource, ctx->call->operation, interval_ms};
    const char *other = NULL;
    bool has_failed = false;

    for (uint32_t i = 0; i < one->attributes_count; i++) {
        struct mu_failcount_key key;

        if (!mu_failcount_parse_name(one->attributes[i].name, &key) || key.is_time) {
            continue;
        }
        if (mu_failcount_matches_op(&key, &meant)) {
            has_failed = true;
        } else if (mu_failcount_matches_op(&key, &any)) {
            other = one->attributes[i].name;
        }
    }
    if (has_failed && other) {
        return mu_pcmk_context_fail(ctx, MU_PCMK_ERROR,
                                    "%s on node %s would be cleared as well; omit "
                                    "--operation to clear all failures",
                                    other, one->name);
    }
    return has_failed ? request_send(ctx, "cleanup", item->id, node) : MU_PCMK_OK;
}

static int
subtree_op_failures_clear(struct mu_pcmk_context *ctx, const struct mu_tree_item *top)
{
    const struct mu_tree *tree = &ctx->classic.tree;
    int64_t interval_ms = 0;
    int code = MU_PCMK_OK;

    if (ctx->call->interval && mu_text_parse_user_duration(ctx->call->interval, &interval_ms)) {
        return mu_pcmk_context_fail(ctx, MU_PCMK_USAGE,
                                    "Invalid interval '%s'; expected a duration "
                                    "such as 10s",
                                    ctx->call->interval);
    }
    for (size_t i = 0; i < tree->rows.count; i++) {
        const struct mu_tree_item *item = tree->rows.items[i];
        const struct mu_tree_item *around = item;

        while (top && around && around != top) {
            around = around->parent;
        }
        if (!around || item->kind != MU_RESOURCE_PRIMITIVE) {
            continue;
        }
        for (uint32_t j = 0; j < ctx->status->nodes_count && !code; j++) {
            if (ctx->node == MU_CONFIG_NONE || ctx->node == j) {
                code = operation_failures_clear(ctx, item, j, interval_ms);
            }
        }
    }
    return code;
}

int
mu_pcmk_cleanup_run(struct mu_pcmk_context *ctx)
{
    const struct mu_pcmk_resource *call = ctx->call;
    const struct mu_tree_item *item =
        ctx->item && !call->is_forced ? mu_pcmk_context_top_parent(ctx->item) : ctx->item;
    const char *nodes = call->node ? call->node : "all nodes";
    int code = MU_PCMK_OK;

    if (!ctx->tool->file) {
        code = call->what == 'C' && call->operation && (item || !call->resource)
                   ? subtree_op_failures_clear(ctx, item)
                   : request_send(ctx, call->what == 'C' ? "cleanup" : "refresh",
                                  item ? item->id : call->resource, ctx->node);
    }
    if (code == MU_PCMK_ERROR && call->resource && !item) {
        return mu_pcmk_context_fail(ctx, MU_PCMK_NOT_THERE, "Resource '%s' not found",
                                    call->resource);
    }
    if (code) {
        return code;
    }
    if (item) {
        for (const struct mu_tree_item *one = item; one;
             one = mu_pcmk_context_next_in_subtree(one, item)) {
            if (one->kind == MU_RESOURCE_PRIMITIVE) {
                cleanup_result_print(ctx, one);
            }
        }
        if (!call->is_quiet) {
            mu_pcmk_why_print_stop_reasons(ctx, item);
        }
    } else if (ctx->tool->file) {
        mu_pcmk_context_print_info(ctx, "Dry run: skipping clean-up of %s due to CIB_file", nodes);
    } else {
        mu_pcmk_context_print_info(ctx, "Cleaned up %s on %s",
                                   call->resource ? call->resource : "all resources", nodes);
    }
    return MU_PCMK_OK;
}

int
mu_pcmk_resource_fail_run(struct mu_pcmk_context *ctx)
{
    return ctx->tool->file ? mu_pcmk_context_fail(ctx, MU_PCMK_NOT_CONNECTED,
                                                  "--fail requires a cluster; unset CIB_file "
                                                  "and CIB_shadow")
                           : request_send(ctx, "fail", ctx->call->resource, ctx->node);
}
