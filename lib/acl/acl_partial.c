/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/acl_partial.h"

#include <string.h>

#include "base/index.h"
#include "base/text.h"
#include "model/cib_status.h"
#include "model/names.h"
#include "model/params.h"

/* One resource on one node, in the whole CIB and in the filtered one. */
struct contexts {
    struct mu_params_context whole;
    struct mu_params_context seen;
};

static const struct mu_doc_element *
resources_find(const struct mu_doc *cib)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(cib), "configuration");

    return configuration ? mu_doc_first_named(configuration, "resources") : NULL;
}

/* Returns the element after 'one' and its descendants, within 'top'. */
static struct mu_doc_element *
subtree_skip(struct mu_doc_element *one, const struct mu_doc_element *top)
{
    while (one != top && !mu_doc_next(one)) {
        one = mu_doc_parent(one);
    }
    return one == top ? NULL : mu_doc_next(one);
}

static const struct mu_snapshot *
snapshot_read(struct mu_arena *arena, const struct mu_doc *cib)
{
    struct mu_snapshot *snapshot;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_doc_write_line(mu_doc_root(cib), &text);
    return mu_cib_status_read_cib(arena,
                                  (struct mu_span){(const unsigned char *)text.data, text.length},
                                  0, MU_CONFIG_LENIENT, &snapshot, NULL) < 0
               ? NULL
               : snapshot;
}

static void
digests_replace(struct mu_arena *arena, const struct contexts *contexts, struct mu_doc_element *op)
{
    const char *restart = mu_doc_get(op, "op-force-restart");
    const char *interval = mu_doc_get(op, "interval");
    const char *name = mu_doc_get(op, "operation");
    char digest[MU_DIGEST_TEXT_SIZE];
    struct mu_params whole;
    struct mu_params seen;
    int64_t interval_ms = 0;

    if (!name || (interval && mu_text_parse_int64(interval, &interval_ms) < 0)) {
        return;
    }
    /* The scheduler compares the other operations with a start. */
    name = interval_ms > 0 || strcmp(name, "demote") == 0 ? name : "start";
    mu_params_resolve_values(arena, &contexts->whole, name, interval_ms, &whole);
    mu_params_resolve_values(arena, &contexts->seen, name, interval_ms, &seen);
    mu_params_digest(&whole, digest);
    if (mu_text_equal_or_null(mu_doc_get(op, "op-digest"), digest)) {
        mu_params_digest(&seen, digest);
        mu_doc_set(op, "op-digest", digest);
    }
    if (!restart) {
        return;
    }
    mu_params_digest_restart(&whole, restart, digest);
    if (mu_text_equal_or_null(mu_doc_get(op, "op-restart-digest"), digest)) {
        mu_params_digest_restart(&seen, restart, digest);
        mu_doc_set(op, "op-restart-digest", digest);
    }
}

static struct mu_params_context
params_context_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const struct mu_doc_element *history)
{
    const char *id = mu_doc_get(history, "id");
    struct mu_params_context context = {
        .config = snapshot->config,
        .resource = mu_config_find_resource(snapshot->config,
                                            mu_arena_strndup(arena, id, strcspn(id, ":"))),
        .now_ms = snapshot->now_ms};

    while (history && !mu_doc_is(history, "node_state")) {
        history = mu_doc_parent(history);
    }
    for (uint32_t i = 0; history && i < snapshot->status->nodes_count; i++) {
        if (mu_text_equal_or_null(mu_doc_get(history, "uname"), snapshot->status->nodes[i].name)) {
            context.node = &snapshot->status->nodes[i];
            context.is_coordinator = i == snapshot->coordinator;
        }
    }
    return context;
}

static bool
is_primitive(const struct mu_params_context *context)
{
    return context->resource != MU_CONFIG_NONE &&
           context->config->resources[context->resource].kind == MU_RESOURCE_PRIMITIVE;
}

void
mu_acl_partial_adapt_history(struct mu_arena *scratch, const struct mu_doc *whole,
                             struct mu_doc *seen)
{
    struct mu_doc_element *status =
        mu_doc_first_named(mu_doc_edit(seen, mu_doc_root(seen)), "status");
    const struct mu_snapshot *real;
    const struct mu_snapshot *visible;

    if (!status || !resources_find(seen) ||
        mu_digest_is_equal(mu_doc_digest(resources_find(whole)),
                           mu_doc_digest(resources_find(seen)))) {
        return;
    }
    real = snapshot_read(scratch, whole);
    visible = real ? snapshot_read(scratch, seen) : NULL;
    for (struct mu_doc_element *one = visible ? status : NULL; one;) {
        struct mu_doc_element *history = one;
        struct contexts contexts;

        if (!mu_doc_is(one, "lrm_resource") || !mu_doc_get(one, "id")) {
            one = mu_doc_walk(one, status);
            continue;
        }
        one = subtree_skip(one, status);
        contexts = (struct contexts){params_context_make(scratch, real, history),
                                     params_context_make(scratch, visible, history)};
        if (!is_primitive(&contexts.whole)) {
            continue;
        }
        if (!is_primitive(&contexts.seen)) {
            mu_doc_remove(history);
            continue;
        }
        for (struct mu_doc_element *op = mu_doc_first(history); op; op = mu_doc_next(op)) {
            digests_replace(scratch, &contexts, op);
        }
    }
}

/* These elements have no id of their own: theirs names another element. */
static bool
is_reference(const struct mu_doc_element *element)
{
    return mu_names_is_among(mu_doc_name(element), "resource_ref obj_ref role");
}

static bool
has_missing_id(struct mu_arena *arena, const struct mu_index *ids, const char *list)
{
    for (const char *at = list; at && *at; at += strspn(at, ", ")) {
        size_t length = strcspn(at, ", ");
        const char *id = mu_arena_strndup(arena, at, strcspn(at, ":, "));

        if (mu_index_find(ids, id) == MU_INDEX_NONE && strcmp(id, "watchdog") != 0) {
            return true;
        }
        at += length;
    }
    return false;
}

static bool
is_dangling(struct mu_arena *arena, const struct mu_index *ids,
            const struct mu_doc_element *element)
{
    static const char *const references[] = {"rsc",    "with-rsc", "first",     "then",
                                             "id-ref", "template", "reference", "devices"};
    const char *name = mu_doc_name(element);

    for (size_t i = 0; i < sizeof(references) / sizeof(references[0]); i++) {
        if (has_missing_id(arena, ids, mu_doc_get(element, references[i]))) {
            return true;
        }
    }
    if (mu_names_is_among(name, "rsc_location rsc_colocation rsc_order rsc_ticket")) {
        return !mu_doc_get(element, "rsc") && !mu_doc_get(element, "first") &&
               !mu_doc_get(element, "rsc-pattern") && !mu_doc_first_named(element, "resource_set");
    }
    if (mu_names_is_among(name, "group clone master")) {
        return !mu_doc_first_named(element, "primitive") && !mu_doc_first_named(element, "group");
    }
    if (mu_names_is_among(name, "resource_set tag")) {
        return !mu_doc_first(element) && !mu_doc_get(element, "id-ref");
    }
    return is_reference(element) && has_missing_id(arena, ids, mu_doc_get(element, "id"));
}

void
mu_acl_partial_prune_dangling(struct mu_arena *scratch, struct mu_doc *seen)
{
    struct mu_doc_element *top =
        mu_doc_first_named(mu_doc_edit(seen, mu_doc_root(seen)), "configuration");

    /* A removal can leave a set empty, or another reference without its target. */
    for (bool has_removed = top != NULL; has_removed;) {
        struct mu_index ids;

        has_removed = false;
        mu_index_init(&ids, scratch);
        for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
            if (mu_doc_get(one, "id") && !is_reference(one)) {
                (void)mu_index_add(&ids, mu_arena_strdup(scratch, mu_doc_get(one, "id")), 0);
            }
        }
        for (struct mu_doc_element *one = top; one;) {
            struct mu_doc_element *dangling = is_dangling(scratch, &ids, one) ? one : NULL;

            one = dangling ? subtree_skip(one, top) : mu_doc_walk(one, top);
            if (dangling) {
                mu_doc_remove(dangling);
                has_removed = true;
            }
        }
    }
}
