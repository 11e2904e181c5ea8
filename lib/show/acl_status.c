/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/acl_status.h"

#include "base/index.h"
#include "base/vec.h"

struct abridger {
    struct mu_arena *arena;
    const char *resource;
    struct mu_index ids;                    /* Positions in 'kept'. */
    MU_VEC(struct mu_status_resource) kept; /* The last one for each id. */
};

static bool
has_same_op_text(const struct mu_status_op *a, const struct mu_status_op *b)
{
    return mu_text_equal_or_null(a->id, b->id) && mu_text_equal_or_null(a->key.name, b->key.name) &&
           mu_text_equal_or_null(a->exit_reason, b->exit_reason) &&
           mu_text_equal_or_null(a->restart_params, b->restart_params) &&
           mu_text_equal_or_null(a->private_params, b->private_params) &&
           mu_text_equal_or_null(a->migrate_source, b->migrate_source) &&
           mu_text_equal_or_null(a->migrate_target, b->migrate_target);
}

static bool
has_same_text(const struct mu_status_resource *a, const struct mu_status_resource *b)
{
    bool is_same = a->ops_count == b->ops_count && mu_text_equal_or_null(a->type, b->type) &&
                   mu_text_equal_or_null(a->class_name, b->class_name) &&
                   mu_text_equal_or_null(a->provider, b->provider) &&
                   mu_text_equal_or_null(a->container, b->container);

    for (uint32_t i = 0; is_same && i < a->ops_count; i++) {
        is_same = has_same_op_text(&a->ops[i], &b->ops[i]);
    }
    return is_same;
}

/* Returns false if an equivalent history has been kept. */
static bool
history_add_unique(struct abridger *abridger, const struct mu_status_resource *history)
{
    uint32_t at = mu_index_find(&abridger->ids, history->id);

    if (at >= abridger->kept.count) {
        (void)mu_index_add(&abridger->ids, history->id, (uint32_t)abridger->kept.count);
        *mu_vec_add(abridger->arena, &abridger->kept) = *history;
    } else if (has_same_text(&abridger->kept.items[at], history)) {
        return false;
    } else {
        abridger->kept.items[at] = *history;
    }
    return true;
}

static void
node_histories_deduplicate(struct abridger *abridger, struct mu_status_node *node)
{
    MU_VEC(struct mu_status_resource) histories = {0};

    for (uint32_t i = 0; i < node->resources_count; i++) {
        /* Without any history, the node would lose its <lrm>. */
        if (history_add_unique(abridger, &node->resources[i]) ||
            mu_text_equal_or_null(node->resources[i].id, abridger->resource) ||
            (histories.count == 0 && i + 1 == node->resources_count)) {
            *mu_vec_add(abridger->arena, &histories) = node->resources[i];
        }
    }
    node->resources = histories.items;
    node->resources_count = (uint32_t)histories.count;
}

static struct mu_status *
status_copy(struct mu_arena *arena, const struct mu_status *status)
{
    struct mu_status *result = mu_arena_copy(arena, status, sizeof(*status));

    result->nodes =
        mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*status->nodes));
    return result;
}

const struct mu_status *
mu_acl_status_deduplicate(struct mu_arena *arena, const struct mu_status *status,
                          const struct mu_doc *cib, const struct mu_acl_user *user,
                          const char *resource)
{
    struct abridger abridger = {.arena = arena, .resource = resource};
    struct mu_status *result = status_copy(arena, status);
    struct mu_index named;

    if (!mu_acl_list_selected_ids(arena, cib, user, MU_ACL_STATUS_TYPES, &named)) {
        return status;
    }
    mu_index_init(&abridger.ids, arena);
    for (uint32_t i = 0; i < result->nodes_count; i++) {
        struct mu_status_node *node = &result->nodes[i];

        if (node->is_seen && mu_index_find(&named, node->id) == MU_INDEX_NONE &&
            mu_index_find(&named, node->name) == MU_INDEX_NONE) {
            node_histories_deduplicate(&abridger, node);
        }
    }
    return result;
}

const struct mu_status *
mu_acl_status_strip_histories(struct mu_arena *arena, const struct mu_status *status)
{
    struct mu_status *result = status_copy(arena, status);

    for (uint32_t i = 0; i < result->nodes_count; i++) {
        result->nodes[i].resources_count = 0;
    }
    return result;
}

static void
attribute_set_nonempty(struct mu_doc_element *element, const char *name, const char *value)
{
    if (value && *value) {
        mu_doc_set(element, name, value);
    }
}

/* Has the text that has_same_text() compares. */
static void
history_add(struct mu_doc_element *parent, const struct mu_status_resource *history)
{
    struct mu_doc_element *resource = mu_doc_add(parent, "lrm_resource");

    attribute_set_nonempty(resource, "id", history->id);
    attribute_set_nonempty(resource, "class", history->class_name);
    attribute_set_nonempty(resource, "provider", history->provider);
    attribute_set_nonempty(resource, "type", history->type);
    attribute_set_nonempty(resource, "container", history->container);
    for (uint32_t i = history->ops_count; i > 0; i--) {
        const struct mu_status_op *op = &history->ops[i - 1];
        struct mu_doc_element *element = mu_doc_add(resource, "lrm_rsc_op");

        attribute_set_nonempty(element, "id", op->id);
        attribute_set_nonempty(element, "operation", op->key.name);
        attribute_set_nonempty(element, "exit-reason", op->exit_reason);
        attribute_set_nonempty(element, "op-force-restart", op->restart_params);
        attribute_set_nonempty(element, "op-secure-params", op->private_params);
        attribute_set_nonempty(element, "migrate_source", op->migrate_source);
        attribute_set_nonempty(element, "migrate_target", op->migrate_target);
    }
}

void
mu_acl_status_add_histories(struct mu_doc_element *element, const struct mu_status *status)
{
    struct mu_doc_element *state = mu_doc_first(element);

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];

        if (node->is_seen && node->resources_count > 0) {
            struct mu_doc_element *lrm = mu_doc_add(state, "lrm");
            struct mu_doc_element *histories = mu_doc_add(lrm, "lrm_resources");

            attribute_set_nonempty(lrm, "id", node->id);
            for (uint32_t k = 0; k < node->resources_count; k++) {
                history_add(histories, &node->resources[k]);
            }
        }
        state = node->is_seen ? mu_doc_next(state) : state;
    }
}
