/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --digests: the hashes by which a change of parameters is
 * detected. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/hash_order.h"
#include "tools/pcmk/result.h"

static const char timeout_name[] = "CRM_meta_timeout";

struct digest {
    const char *type;    /* For XML. */
    const char *words;   /* For text. */
    const char *only;    /* Space-separated names of its parameters, or null. */
    const char *without; /* Space-separated names that it omits, or null. */
};

static bool
op_records_parameters(const struct mu_status_op *op)
{
    return op->key.interval_ms == 0 &&
           mu_names_is_among(op->key.name, "monitor start promote migrate_from");
}

/* Returns whether 'op', which is newer, describes the parameters at least as well
 * as 'best'. */
static bool
is_preferred_op(const struct mu_status_op *op, const struct mu_status_op *best)
{
    if (!op_records_parameters(op) &&
        (op_records_parameters(best) || (best->key.interval_ms != 0 && op->key.interval_ms == 0))) {
        return false;
    }
    return (best->is_failure || !op->is_failure) && (!best->digest_restart || op->digest_restart);
}

static const struct mu_status_op *
history_op_find(const struct mu_status_node *node, const char *resource)
{
    const struct mu_status_op *best = NULL;

    for (uint32_t i = 0; i < node->resources_count; i++) {
        const struct mu_status_resource *one = &node->resources[i];

        for (uint32_t j = 0; j < one->ops_count && strcmp(one->id, resource) == 0; j++) {
            best = !best || is_preferred_op(&one->ops[j], best) ? &one->ops[j] : best;
        }
    }
    return best;
}

static int
pair_cmp(const void *a, const void *b)
{
    return strcmp(((const struct mu_pair *)a)->name, ((const struct mu_pair *)b)->name);
}

/* Adds those of 'pairs' that are not there yet, in Pacemaker's order. */
static void
pairs_merge(struct mu_arena *arena, struct mu_pcmk_pairs *all, const struct mu_pair *pairs,
            size_t count)
{
    struct mu_pair *ordered = mu_arena_new(arena, struct mu_pair, count + 1);

    for (size_t i = 0; i < count; i++) {
        ordered[i] = pairs[i];
    }
    mu_pcmk_hash_order(arena, ordered, count);
    for (size_t i = 0; i < count; i++) {
        if (!mu_pcmk_pairs_get(all, ordered[i].name) &&
            strncmp(ordered[i].name, "CRM_meta_", 9) != 0) {
            *mu_vec_add(arena, &all->all) = ordered[i];
        }
    }
}

static bool
is_parameter_in_digest(const struct digest *digest, const char *name)
{
    return (!digest->only || mu_names_is_among(name, digest->only)) &&
           (!digest->without || !mu_names_is_among(name, digest->without));
}

/* Returns the line or the element for one digest of 'whole'. */
static const char *
digest_make(const struct mu_pcmk_context *ctx, const struct digest *digest,
            const struct mu_params *whole)
{
    struct mu_arena *arena = ctx->arena;
    struct mu_pair *pairs = mu_arena_new(arena, struct mu_pair, whole->params_count + 1);
    const char **attributes =
        mu_arena_new(arena, const char *, 2 * (size_t)whole->params_count + 3);
    struct mu_params params = {.params = pairs, .timeout_ms = whole->timeout_ms};
    char hash[MU_DIGEST_TEXT_SIZE];
    size_t at = 0;

    for (uint32_t i = 0; i < whole->params_count; i++) {
        if (is_parameter_in_digest(digest, whole->params[i].name)) {
            pairs[params.params_count++] = whole->params[i];
            attributes[at++] = whole->params[i].name;
            attributes[at++] = whole->params[i].value;
        }
    }
    if (whole->interval_ms > 0 && strcmp(digest->type, "all") == 0) {
        params.interval_ms = whole->interval_ms;
        attributes[at++] = timeout_name;
        attributes[at] = mu_text_make(arena, "%" PRId64, whole->timeout_ms);
    }
    qsort(pairs, params.params_count, sizeof(*pairs), pair_cmp);
    mu_params_digest(&params, hash);
    if (!ctx->is_xml) {
        return mu_text_make(arena, "%s (%s parameters)", hash, digest->words);
    }
    return mu_pcmk_xml_wrap(arena, 2, "digest",
                            (const char *[]){"type", digest->type, "hash", hash, NULL},
                            mu_pcmk_xml_wrap(arena, 3, "parameters", attributes, NULL));
}

static int64_t
override_ms(const struct mu_pcmk_context *ctx, const char *name, int64_t instead)
{
    const char *text = mu_pcmk_pairs_get(&ctx->call->overrides, name);
    int64_t ms;

    return text && mu_text_parse_int64(text, &ms) == 0 && ms >= 0 ? ms : instead;
}

static void
digests_print(const struct mu_pcmk_context *ctx, const char *task, int64_t interval_ms,
              struct mu_pcmk_list *list)
{
    const char *node = mu_pcmk_context_node_name(ctx, ctx->node);
    const char *interval = mu_text_make(ctx->arena, "%" PRId64 "ms", interval_ms);
    struct mu_text_buffer inner;

    if (!ctx->is_xml) {
        list->title = mu_text_make(ctx->arena, "Digests for %s %s action on %s", ctx->item->name,
                                   interval_ms > 0
                                       ? mu_text_make(ctx->arena, "%s-interval %s", interval, task)
                                   : strcmp(task, "monitor") == 0 ? "probe"
                                                                  : task,
                                   node);
        mu_pcmk_list_print(ctx->tool, list);
        return;
    }
    mu_text_buffer_init(&inner, ctx->arena);
    for (size_t i = 0; i < list->items.count; i++) {
        mu_text_buffer_add(&inner, "%s", list->items.items[i]);
    }
    mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "digests",
                                   (const char *[]){"resource", ctx->item->name, "node", node,
                                                    "task", task, "interval", interval, NULL},
                                   inner.data));
}

int
mu_pcmk_digest_run(struct mu_pcmk_context *ctx)
{
    const struct mu_pcmk_pairs *overrides = &ctx->call->overrides;
    const struct mu_params_context context =
        mu_pcmk_context_for_params(ctx, ctx->item->index, ctx->node);
    const struct mu_status_op *last = history_op_find(context.node, ctx->item->name);
    const struct digest digests[] = {
        {"all", "all", NULL, NULL},
        {"nonprivate", "non-private", NULL, last ? last->private_params : "passwd password user"},
        {"nonreloadable", "non-reloadable", last ? last->restart_params : NULL, NULL}};
    const char *task = last ? last->key.name : "start";
    struct mu_params params = {
        .interval_ms = override_ms(ctx, "CRM_meta_interval", last ? last->key.interval_ms : 0)};
    struct mu_pcmk_pairs all = {0};
    struct mu_pcmk_list list = {0};

    if (ctx->item->kind != MU_RESOURCE_PRIMITIVE) {
        return MU_PCMK_UNIMPLEMENTED;
    }
    if (context.resource != MU_CONFIG_NONE) {
        mu_params_resolve_values(ctx->arena, &context, task, params.interval_ms, &params);
    }
    pairs_merge(ctx->arena, &all, overrides->all.items, overrides->all.count);
    pairs_merge(ctx->arena, &all, params.params, params.params_count);
    params.params = all.all.items;
    params.params_count = (uint32_t)all.all.count;
    params.timeout_ms = override_ms(ctx, timeout_name, params.timeout_ms - params.extension_ms);
    params.extension_ms = 0;
    for (size_t i = 0; i < (last && last->digest_restart ? 3U : 2U); i++) {
        *mu_vec_add(ctx->arena, &list.items) = digest_make(ctx, &digests[i], &params);
    }
    digests_print(ctx, task, params.interval_ms, &list);
    return MU_PCMK_OK;
}
