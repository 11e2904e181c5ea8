/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/vacancy.h"

#include <string.h>

#include "base/text.h"
#include "explain/why.h"
#include "model/lookup.h"

static bool
has_instances(const struct mu_tree_item *item)
{
    return item->kind == MU_RESOURCE_CLONE || item->kind == MU_RESOURCE_BUNDLE;
}

static bool
is_within(const struct mu_tree_item *item, const struct mu_tree_item *clone)
{
    if (clone->kind == MU_RESOURCE_BUNDLE && item->part != MU_TREE_PART_PRIMITIVE) {
        return false;
    }
    while (item && item != clone) {
        item = item->parent;
    }
    return item != NULL;
}

bool
mu_vacancy_exists(const struct mu_status_context *context, const struct mu_tree *tree,
                  const struct mu_tree_item *clone)
{
    const char *wanted;
    bool has_instance = false;

    /* What is no longer configured has no options. */
    if (clone->index == MU_CONFIG_NONE || !has_instances(clone) || !clone->is_promotable ||
        !clone->is_managed || clone->target == MU_ROLE_STOPPED ||
        clone->target == MU_ROLE_UNPROMOTED) {
        return false;
    }
    wanted = mu_lookup_meta(context->state->config, clone->index, context->wall_ms, "promoted-max");
    if (wanted && strcmp(wanted, "0") == 0) {
        return false;
    }
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (!is_within(one, clone)) {
            continue;
        }
        if (one->role == MU_ROLE_PROMOTED || !one->is_managed || one->is_disabled) {
            return false;
        }
        has_instance = has_instance || (one->nodes_count > 0 && !one->is_unknown);
    }
    return has_instance;
}

bool
mu_vacancy_has_planned_promotion(const struct mu_tree *tree, const struct mu_tree_item *clone)
{
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (one->after && one->after->role == MU_ROLE_PROMOTED && is_within(one, clone)) {
            return true;
        }
    }
    return false;
}

bool
mu_vacancy_is_blocked(const struct mu_status_context *context, const struct mu_tree *tree,
                      const struct mu_tree_item *clone)
{
    const struct mu_plan *plan = context->plan;

    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (one->after && one->after->index < plan->instances_count && is_within(one, clone) &&
            plan->instances[one->after->index].role_after == MU_ROLE_PROMOTED) {
            return true;
        }
    }
    return false;
}

const char *
mu_vacancy_explain(struct mu_arena *arena, const struct mu_status_context *context,
                   const struct mu_tree *tree, const struct mu_tree_item *clone)
{
    const struct mu_why why = {arena, context->snapshot, context->plan};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0, count = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (one->nodes_count == 0 || !one->after || !is_within(one, clone) ||
            one->after->index >= context->plan->instances_count) {
            continue;
        }
        mu_text_buffer_add(&text, "%s%s: %s", count++ == 0 ? "" : "; ",
                           context->snapshot->status->nodes[one->nodes[0]].name,
                           mu_why_promotion(&why, one->after->index));
    }
    return text.data ? text.data : "";
}

bool
mu_vacancy_is_unmanaged(const struct mu_tree *tree, const struct mu_tree_item *clone)
{
    bool is_managed = clone->is_managed;

    if (!has_instances(clone) || !clone->is_promotable || clone->target == MU_ROLE_STOPPED ||
        clone->target == MU_ROLE_UNPROMOTED) {
        return false;
    }
    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];

        if (is_within(one, clone)) {
            if (one->role == MU_ROLE_PROMOTED) {
                return false;
            }
            is_managed = is_managed && one->is_managed;
        }
    }
    return !is_managed;
}
