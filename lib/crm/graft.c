/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/graft.h"

#include "base/text.h"
#include "doc/doc_query.h"

void
mu_graft_remove_cib_entry(const struct mu_graft *graft, const struct mu_cib_entry *entry)
{
    for (; entry; entry = entry->next) {
        struct mu_doc_element *element = mu_doc_edit(graft->workspace->doc, entry->element);
        struct mu_doc_element *parent = mu_doc_parent(element);

        mu_workspace_drop(graft->workspace, element);
        if (parent != entry->holder && !mu_doc_first(parent)) {
            mu_workspace_drop(graft->workspace, parent);
        }
    }
}

static struct mu_doc_element *
element_shallow_copy(struct mu_doc *doc, const struct mu_doc_element *original)
{
    struct mu_doc_element *copy = mu_doc_make(doc, mu_doc_name(original));

    mu_doc_copy_attributes(copy, original);
    return copy;
}

/* A part that a text gives no id can have inherited this one; it gets its usual id instead. */
static void
id_collision_resolve(struct mu_workspace *workspace, struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");
    struct mu_doc_element *other = id ? mu_workspace_find(workspace, id) : NULL;
    const char *prefix = other ? mu_doc_get(mu_doc_parent(other), "id") : NULL;

    if (prefix && mu_kinds_of(other) == MU_KIND_NONE) {
        const char *name = mu_doc_get(other, "name");
        const char *usual = mu_text_make(workspace->arena, "%s%s-%s",
                                         mu_doc_is(mu_doc_parent(other), "node") ? "nodes-" : "",
                                         prefix, name ? name : mu_doc_name(other));

        mu_workspace_claim_new(workspace, other, mu_workspace_usual_id(workspace->arena, usual));
        mu_workspace_release(workspace, id);
    }
    if (id) {
        mu_workspace_claim_new(workspace, element, id);
    }
}

/* Returns the child of 'parent' that has the tag and the id of 'original', or null. */
static struct mu_doc_element *
counterpart_find(const struct mu_workspace *workspace, const struct mu_doc_element *parent,
                 const struct mu_doc_element *original)
{
    const char *id = mu_doc_get(original, "id");
    struct mu_doc_element *found = id ? mu_workspace_find(workspace, id) : NULL;

    return mu_doc_is(found, mu_doc_name(original)) && mu_doc_parent(found) == parent ? found : NULL;
}

/* The copy gets the position of the original, which can decide between duplicates. */
static void
copy_insert(struct mu_workspace *workspace, struct mu_doc_element *parent,
            struct mu_doc_element *copy, const struct mu_doc_element *original)
{
    struct mu_doc_element *next = NULL;

    MU_DOC_FOREACH_IN_TREE(one, copy)
    {
        id_collision_resolve(workspace, one);
    }
    while (!next && (original = mu_doc_next(original))) {
        next = mu_doc_get(original, "id") ? counterpart_find(workspace, parent, original)
                                          : mu_doc_first_named(parent, mu_doc_name(original));
    }
    if (next) {
        mu_doc_insert_before(next, copy);
    } else {
        mu_doc_append(parent, copy);
    }
}

static struct mu_doc_element *
parent_element_ensure(const struct mu_graft *graft, const struct mu_doc_element *original)
{
    struct mu_workspace *workspace = graft->workspace;
    struct mu_doc_element *holder =
        mu_doc_edit(workspace->doc, mu_cib_entry_find_holder(graft->entries, original));
    const char *name = mu_doc_get(original, "uname");
    struct mu_doc_element *nodes;

    if (holder || !mu_doc_is(original, "node")) {
        return holder ? holder : mu_workspace_section_get(workspace, mu_doc_name(original));
    }
    nodes = mu_workspace_section_get(workspace, "nodes");
    holder = name ? mu_doc_first_with(nodes, "node", "uname", name) : NULL;
    if (!holder) {
        holder = element_shallow_copy(workspace->doc, original);
        mu_doc_append(nodes, holder);
    }
    return holder;
}

/* Property sets have names that agents use. Any other plain set will do, because a second set
 * would appear in the next saved file. */
static struct mu_doc_element *
attribute_set_ensure(struct mu_workspace *workspace, struct mu_doc_element *holder,
                     const struct mu_doc_element *original)
{
    struct mu_doc_element *set = counterpart_find(workspace, holder, original);

    if (!set && !mu_doc_is(holder, "crm_config") && !mu_doc_get(original, "score") &&
        original == mu_doc_first_named(mu_doc_parent(original), mu_doc_name(original))) {
        set = mu_doc_first_named(holder, mu_doc_name(original));
    }
    if (!set || mu_doc_first_named(set, "rule") || mu_doc_get(set, "id-ref")) {
        set = element_shallow_copy(workspace->doc, original);
        copy_insert(workspace, holder, set, original);
    }
    return set;
}

void
mu_graft_copy_cib_entry(const struct mu_graft *graft, const struct mu_cib_entry *entry)
{
    struct mu_workspace *workspace = graft->workspace;

    for (; entry; entry = entry->next) {
        struct mu_doc_element *parent = parent_element_ensure(graft, entry->holder);

        if (mu_doc_parent(entry->element) != entry->holder) {
            parent = attribute_set_ensure(workspace, parent, mu_doc_parent(entry->element));
        }
        copy_insert(workspace, parent, mu_doc_make_copy(workspace->doc, entry->element),
                    entry->element);
    }
}
