/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --list-operations: the recorded operations, in the order and
 * with the values of the CIB's status section. */

#include <stdlib.h>
#include <string.h>

#include "base/value.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/pending.h"
#include "tools/pcmk/result.h"

struct entry {
    const struct mu_doc_element *op;
    int64_t call; /* A pending operation has the highest. */
    int64_t time_s;
    size_t position; /* In the document. */
};

struct history {
    const char *node;
    const char *resource;
    MU_VEC(struct entry) entries;
};

static const char *
op_attribute_text(const struct mu_doc_element *op, const char *name)
{
    return mu_doc_get(op, name) ? mu_doc_get(op, name) : "(null)";
}

static int
entry_cmp(const void *left, const void *right)
{
    const struct entry *a = left;
    const struct entry *b = right;

    return a->call != b->call          ? (a->call < b->call ? -1 : 1)
           : a->time_s != b->time_s    ? (a->time_s < b->time_s ? -1 : 1)
           : a->position > b->position ? -1
                                       : 1;
}

/* Returns the entry with which the present activity began; the count if the
 * resource has stopped since. */
static size_t
last_start_find(const struct history *history)
{
    ptrdiff_t start = -1;
    ptrdiff_t stop = -1;
    ptrdiff_t monitor = -1;
    ptrdiff_t role_change = -1;

    for (ptrdiff_t i = 0; i < (ptrdiff_t)history->entries.count; i++) {
        const struct mu_doc_element *op = history->entries.items[i].op;
        const char *task = op_attribute_text(op, "operation");

        if (strcmp(task, "stop") == 0 && mu_value_number(mu_doc_get(op, "op-status"), -1) == 0) {
            stop = i;
        } else if (mu_names_is_among(task, "start migrate_from")) {
            start = i;
        } else if (monitor <= stop && strcmp(task, "monitor") == 0 &&
                   mu_names_is_among(op_attribute_text(op, "rc-code"), "0 8")) {
            monitor = i;
        } else if (mu_names_is_among(task, "promote demote")) {
            role_change = i;
        }
    }
    start = start >= 0 ? start : role_change >= 0 ? role_change : monitor;
    return start < stop ? history->entries.count : start < 0 ? 0 : (size_t)start;
}

/* Of an anonymous clone, the history names no instance: the first one stands
 * for all. */
static const struct mu_tree_item *
history_resource_find(const struct mu_pcmk_context *ctx, const struct history *history)
{
    return mu_pcmk_context_find_resource(ctx, history->resource, false);
}

static const char *
entry_xml(const struct mu_pcmk_context *ctx, const struct history *history,
          const struct entry *entry, const char *const *words)
{
    const struct mu_tree_item *item = history_resource_find(ctx, history);
    const char *agent = item ? item->agent : NULL;
    const char *colon = agent ? strchr(agent, ':') : NULL;

    if (colon && strncmp(agent, "ocf:", 4) != 0) {
        agent = mu_text_make(ctx->arena, "%.*s:%s", (int)(colon - agent), agent, colon);
    }
    return mu_pcmk_xml_wrap(
        ctx->arena, 2, "operation",
        (const char *[]){"op", words[0], "node", history->node, "call",
                         mu_doc_get(entry->op, "call-id"), "rc", mu_doc_get(entry->op, "rc-code"),
                         "status", words[1], "rsc", item ? item->id : NULL, "agent", agent,
                         "last-rc-change", words[2], "exec-time",
                         words[2] ? mu_doc_get(entry->op, "exec-time") : NULL, NULL},
        NULL);
}

static const char *
entry_text(const struct mu_pcmk_context *ctx, const struct history *history,
           const struct entry *entry)
{
    const struct mu_tree_item *item = history_resource_find(ctx, history);
    const struct mu_doc_element *op = entry->op;
    const char *const words[] = {
        op_attribute_text(op, mu_doc_get(op, "operation_key") ? "operation_key" : "id"),
        mu_pcmk_dialect_format_status(
            (enum mu_op_status)mu_value_number(mu_doc_get(op, "op-status"), -2)),
        entry->time_s < 0 ? NULL : mu_classic_words_time(ctx->arena, entry->time_s * 1000)};
    struct mu_text_buffer text;

    if (ctx->is_xml) {
        return entry_xml(ctx, history, entry, words);
    }
    mu_text_buffer_init(&text, ctx->arena);
    if (item && item->kind == MU_RESOURCE_PRIMITIVE) {
        mu_classic_resources_write_state(&ctx->classic, item, false, &text);
    } else {
        mu_text_buffer_add(&text, "Unknown resource %s", history->resource);
    }
    mu_text_buffer_add(&text, ": %s (node=%s, call=%s, rc=%s", words[0], history->node,
                       op_attribute_text(op, "call-id"), op_attribute_text(op, "rc-code"));
    if (words[2]) {
        mu_text_buffer_add(&text, ", last-rc-change='%s', exec=%sms", words[2],
                           op_attribute_text(op, "exec-time"));
    }
    mu_text_buffer_add(&text, "): %s", words[1]);
    return text.data;
}

static void
history_add(const struct mu_pcmk_context *ctx, const char *node,
            const struct mu_doc_element *resource, struct mu_pcmk_list *list)
{
    struct history history = {.node = node, .resource = op_attribute_text(resource, "id")};
    const struct mu_doc_element *op = mu_doc_first_named(resource, "lrm_rsc_op");

    if (!op ||
        (ctx->call->resource && mu_text_casecmp(ctx->call->resource, history.resource) != 0)) {
        return;
    }
    for (size_t i = 0; op; op = mu_doc_next_named(op, "lrm_rsc_op")) {
        int64_t call = mu_value_number(mu_doc_get(op, "call-id"), -1);

        *mu_vec_add(ctx->arena, &history.entries) =
            (struct entry){op, call < 0 ? INT64_MAX : call,
                           mu_value_number(mu_doc_get(op, "last-rc-change"), -1), i++};
    }
    qsort(history.entries.items, history.entries.count, sizeof(struct entry), entry_cmp);
    for (size_t i = ctx->call->what == 'O' ? last_start_find(&history) : 0;
         i < history.entries.count; i++) {
        *mu_vec_add(ctx->arena, &list->items) =
            entry_text(ctx, &history, &history.entries.items[i]);
    }
}

/* Without fencing, the history of a node that is down does not count. */
static bool
is_node_selected(const struct mu_pcmk_context *ctx, const char *name)
{
    uint32_t node = name ? mu_pcmk_context_find_node(ctx, name) : MU_CONFIG_NONE;

    return node != MU_CONFIG_NONE && (ctx->node == MU_CONFIG_NONE || ctx->node == node) &&
           (ctx->config->options.fencing_enabled ||
            ctx->classic.plan->nodes_before[node].is_online);
}

int
mu_pcmk_operations_run(struct mu_pcmk_context *ctx)
{
    const struct mu_doc_element *status = mu_doc_first_named(mu_pcmk_context_cib(ctx), "status");
    struct mu_pcmk_list list = {.title = "Resource Operations"};
    const char *node = NULL;

    mu_pcmk_pending_record(ctx->arena, ctx->doc);
    MU_DOC_FOREACH_IN_TREE(one, status)
    {
        if (mu_doc_is(one, "node_state")) {
            node = mu_doc_get(one, "uname");
            node = is_node_selected(ctx, node) ? node : NULL;
        } else if (node && mu_doc_is(one, "lrm_resource")) {
            history_add(ctx, node, one, &list);
        }
    }
    if (list.items.count > 0 && ctx->is_xml) {
        mu_output_xml("  <operations>\n");
        for (size_t i = 0; i < list.items.count; i++) {
            mu_output_xml(list.items.items[i]);
        }
        mu_output_xml("  </operations>\n");
    } else if (list.items.count > 0) {
        mu_pcmk_list_print(ctx->tool, &list);
    }
    return MU_PCMK_OK;
}
