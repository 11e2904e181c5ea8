/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/config_partial.h"

#include "base/index.h"
#include "base/text.h"
#include "base/vec.h"
#include "doc/doc.h"
#include "doc/doc_query.h"
#include "model/names.h"

static const char DETAILS[] =
    "alerts constraints fencing-topology op_defaults operations tags utilization";

/* These define guest nodes, say where instances might be, or keep the cluster away from them. */
static const char KEPT_META[] = "allow-migrate clone-max clone-node-max container globally-unique "
                                "is-managed maintenance remote-addr remote-node remote-port";

static bool
is_inside(const struct mu_doc_element *element, const char *name)
{
    while (element && !mu_doc_is(element, name)) {
        element = mu_doc_parent(element);
    }
    return element != NULL;
}

static bool
is_detail(const struct mu_doc_element *element, bool has_levels)
{
    const char *name = mu_doc_get(element, "name");

    if (mu_doc_is(mu_doc_parent(element), "meta_attributes")) {
        return !name || !mu_names_is_among(name, KEPT_META);
    }
    /* Without the levels, one of two power supplies would pass for a complete fencing. */
    if (mu_text_equal_or_null(mu_doc_get(element, "class"), "stonith")) {
        return has_levels;
    }
    return mu_names_is_among(mu_doc_name(element), DETAILS) || mu_doc_get(element, "id-ref") ||
           mu_doc_first_named(element, "rule");
}

/* Moves the rules and pairs to which 'properties' refer out of the 'removed' elements. Each one
 * changes places with its first reference, so the document does not grow, even with a cycle. */
static void
references_restore(struct mu_arena *arena, struct mu_doc_element *properties,
                   struct mu_doc_element *removed)
{
    MU_VEC(struct mu_doc_element *) targets = {0};
    struct mu_index ids;

    mu_index_init(&ids, arena);
    MU_DOC_FOREACH_IN_TREE(element, removed)
    {
        const char *id = mu_doc_get(element, "id");

        if (id && mu_names_is_among(mu_doc_name(element), "nvpair rule") &&
            !mu_doc_get(element, "id-ref") && mu_index_add(&ids, id, (uint32_t)targets.count)) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers. */
            *mu_vec_add(arena, &targets) = element;
        }
    }
    for (struct mu_doc_element *at = properties; at; at = mu_doc_walk(at, properties)) {
        const uint32_t index = mu_index_find(&ids, mu_doc_get(at, "id-ref"));
        struct mu_doc_element *target = index < targets.count ? targets.items[index] : NULL;

        if (target && mu_doc_is(target, mu_doc_name(at)) && !is_inside(target, "crm_config")) {
            struct mu_doc_element *owner = mu_doc_parent(target);

            mu_doc_insert_before(at, target);
            mu_doc_append(owner, at);
            at = target;
        }
    }
}

void
mu_config_partial_strip(struct mu_doc *doc)
{
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));
    struct mu_doc_element *removed = mu_doc_make(doc, "removed");
    struct mu_doc_element *properties = NULL;
    struct mu_arena scratch;
    bool has_levels = false;

    MU_DOC_FOREACH_IN_TREE(element, root)
    {
        has_levels |= mu_doc_is(element, "fencing-level");
        if (!properties && mu_doc_is(element, "crm_config")) {
            properties = element;
        }
    }
    MU_DOC_FOREACH_IN_TREE(parent, root)
    {
        MU_DOC_FOREACH_SAFE(child, parent)
        {
            /* All replicas must obey the same options. */
            if (is_detail(child, has_levels) && !is_inside(child, "crm_config")) {
                mu_doc_append(removed, child);
            }
        }
    }
    mu_arena_init(&scratch, SIZE_MAX / 2);
    references_restore(&scratch, properties, removed);
    mu_arena_done(&scratch);
}
