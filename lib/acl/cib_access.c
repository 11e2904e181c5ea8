/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/cib_access.h"

#include <string.h>

#include "base/map.h"
#include "base/text.h"
#include "base/vec.h"
#include "doc/doc_match.h"
#include "doc/doc_path.h"
#include "doc/doc_query.h"
#include "model/names.h"

enum mark { MARK_READ = 1, MARK_WRITE = 2, MARK_DENY = 4 };

struct permission {
    const char *xpath;
    enum mark mark;
};

struct mu_cib_access {
    struct mu_arena *arena;
    const struct mu_doc *cib;
    MU_VEC(struct permission) permissions;
    struct mu_map marks; /* By element, of any document. */
    bool is_replacement;
};

/* Whether an element could be written before a change, and can be after it. */
struct rights {
    bool before, after;
};

static void
permission_add(struct mu_cib_access *access, const struct mu_doc_element *one)
{
    const char *kind = mu_doc_get(one, "kind");
    const char *xpath = mu_doc_get(one, "xpath");
    const char *type = mu_doc_get_or(one, "object-type", mu_doc_get(one, "tag"));
    const char *id = mu_doc_get_or(one, "reference", mu_doc_get(one, "ref"));
    const char *attribute = mu_doc_get(one, "attribute");

    kind = kind ? kind : mu_doc_name(one);
    if (!mu_names_is_among(kind, "read write deny") || !(xpath || type || id)) {
        return;
    }
    if (!xpath) {
        xpath = mu_text_make(access->arena, "//%s%s%s", type ? type : "*",
                             id ? mu_text_make(access->arena, "[@id='%s']", id) : "",
                             attribute ? mu_text_make(access->arena, "[@%s]", attribute) : "");
    }
    *mu_vec_add(access->arena, &access->permissions) =
        (struct permission){xpath, *kind == 'r'   ? MARK_READ
                                   : *kind == 'w' ? MARK_WRITE
                                                  : MARK_DENY};
}

static void
target_permissions_add(struct mu_cib_access *access, const struct mu_doc_element *holder)
{
    MU_DOC_FOREACH(one, holder)
    {
        const char *id = mu_doc_get(one, "id");
        const struct mu_doc_element *role =
            id && mu_names_is_among(mu_doc_name(one), "role role_ref")
                ? mu_doc_first_with(mu_doc_parent(holder), "acl_role", "id", id)
                : NULL;

        permission_add(access, one);
        for (role = role ? mu_doc_first(role) : NULL; role; role = mu_doc_next(role)) {
            permission_add(access, role);
        }
    }
}

static struct mu_doc_path
xpath_select(const struct mu_cib_access *access, const struct mu_doc *doc,
             const struct permission *permission)
{
    struct mu_doc_path found;

    return mu_doc_path_find(doc, permission->xpath, access->arena, &found, NULL)
               ? (struct mu_doc_path){.count = 0}
               : found;
}

static void
access_marks_apply(struct mu_cib_access *access, const struct mu_doc *doc)
{
    for (size_t i = 0; i < access->permissions.count; i++) {
        const struct permission *permission = &access->permissions.items[i];
        struct mu_doc_path found = xpath_select(access, doc, permission);

        for (size_t k = 0; k < found.count; k++) {
            *mu_map_at(&access->marks, (uintptr_t)found.items[k]) |= permission->mark;
        }
    }
}

struct mu_cib_access *
mu_cib_access_make(struct mu_arena *arena, const struct mu_doc *cib, const struct mu_acl_user *user)
{
    struct mu_cib_access *access = mu_arena_new(arena, struct mu_cib_access, 1);
    const struct mu_doc_element *one = mu_doc_first_named(mu_doc_root(cib), "configuration");

    *access = (struct mu_cib_access){.arena = arena, .cib = cib};
    mu_map_init(&access->marks, arena);
    one = one ? mu_doc_first_named(one, "acls") : NULL;
    for (one = one ? mu_doc_first(one) : NULL; one; one = mu_doc_next(one)) {
        const char *name = mu_doc_get_or(one, "name", mu_doc_get(one, "id"));

        if (name && (mu_doc_is(one, "acl_group")
                         ? mu_acl_is_group_member(user, name)
                         : !mu_doc_is(one, "acl_role") && strcmp(name, user->name) == 0)) {
            target_permissions_add(access, one);
        }
    }
    access_marks_apply(access, cib);
    return access;
}

bool
mu_cib_access_has_permissions(const struct mu_cib_access *access)
{
    return access->permissions.count > 0;
}

static unsigned
access_marks_get(const struct mu_cib_access *access, const struct mu_doc_element *element)
{
    return mu_map_find(&access->marks, (uintptr_t)element);
}

enum mu_acl_access
mu_cib_access_get_for_element(const struct mu_cib_access *access,
                              const struct mu_doc_element *element)
{
    unsigned marks = 0;

    for (; element && !(access_marks_get(access, element) & MARK_DENY);
         element = mu_doc_parent(element)) {
        marks |= access_marks_get(access, element);
    }
    if (marks & MARK_WRITE) {
        return MU_ACL_WRITE;
    }
    return marks ? MU_ACL_READ : MU_ACL_HIDDEN;
}

/* Reduces 'node' to what is readable in it, and the ids on the way there.
 * Returns false if that is nothing. Depth is bounded by the parser. */
static bool
/* NOLINTNEXTLINE(misc-no-recursion) */
purge_unreadable(const struct mu_cib_access *access, struct mu_doc_element *node)
{
    unsigned marks = access_marks_get(access, node);
    struct mu_doc_element *next;
    bool is_kept = false;

    if (marks && !(marks & MARK_DENY)) {
        return true;
    }
    for (unsigned i = mu_doc_attributes_count(node); i > 0; i--) {
        if (strcmp(mu_doc_attribute_name(node, i - 1), "id") != 0) {
            mu_doc_unset(node, mu_doc_attribute_name(node, i - 1));
        }
    }
    for (struct mu_doc_element *child = mu_doc_first_node(node); child; child = next) {
        next = mu_doc_next_node(child);
        if (purge_unreadable(access, child)) {
            is_kept = true;
        } else {
            mu_doc_remove(child);
        }
    }
    return is_kept;
}

struct mu_doc *
mu_cib_access_filter_readable(const struct mu_cib_access *access)
{
    struct mu_doc *copy = mu_doc_copy(access->cib);
    struct mu_cib_access own = *access;

    mu_map_init(&own.marks, own.arena);
    access_marks_apply(&own, copy);
    for (size_t i = 0; i < own.permissions.count; i++) {
        struct mu_doc_path found = {.count = 0};

        if (own.permissions.items[i].mark == MARK_DENY) {
            found = xpath_select(&own, copy, &own.permissions.items[i]);
        }
        for (size_t k = 0; k < found.count; k++) {
            struct mu_doc_element *one = mu_doc_edit(copy, found.items[k]);

            if (!purge_unreadable(&own, one) && mu_doc_parent(one)) {
                mu_doc_remove(one);
            }
        }
    }
    if (!purge_unreadable(&own, mu_doc_edit(copy, mu_doc_root(copy)))) {
        mu_doc_free(copy);
        return NULL;
    }
    return copy;
}

static bool
is_writable(unsigned marks, bool is_parent_writable)
{
    return !(marks & MARK_DENY) && ((marks & MARK_WRITE) || is_parent_writable);
}

/* Any user may create an element that has only an id, except among the ACLs. */
static bool
is_plain_container(const struct mu_doc_element *element)
{
    unsigned count = mu_doc_attributes_count(element);

    for (const struct mu_doc_element *outer = mu_doc_parent(element); outer;
         outer = mu_doc_parent(outer)) {
        if (mu_doc_is(outer, "acls")) {
            return false;
        }
    }
    return count == 0 || (count == 1 && mu_doc_get(element, "id"));
}

/* 'before' is null for a new element. Depth is bounded by the parser. */
static bool
/* NOLINTNEXTLINE(misc-no-recursion) */
is_change_allowed(const struct mu_cib_access *access, const struct mu_doc_element *before,
                  const struct mu_doc_element *after, struct rights outer)
{
    unsigned marks = access_marks_get(access, before);
    struct rights own = {
        is_writable(marks, outer.before),
        is_writable((access->is_replacement ? 0 : marks) | access_marks_get(access, after),
                    outer.after)};

    if (!after) {
        return own.before;
    }
    if (before ? !mu_doc_match_attributes(before, after) &&
                     !(access->is_replacement ? own.after : own.before)
               : !is_plain_container(after) && !own.after) {
        return false;
    }
    for (const struct mu_doc_element *one = before ? mu_doc_first(before) : NULL; one;
         one = mu_doc_next(one)) {
        if (!mu_doc_match_find_counterpart(after, one) &&
            !is_change_allowed(access, one, NULL, own)) {
            return false;
        }
    }
    for (const struct mu_doc_element *one = mu_doc_first(after); one; one = mu_doc_next(one)) {
        if (!is_change_allowed(access, before ? mu_doc_match_find_counterpart(before, one) : NULL,
                               one, own)) {
            return false;
        }
    }
    return true;
}

bool
mu_cib_access_allows_change(struct mu_cib_access *access, const struct mu_doc *after,
                            bool is_replacement)
{
    if (access->permissions.count == 0) {
        return mu_doc_match_trees(mu_doc_root(access->cib), mu_doc_root(after), false);
    }
    access->is_replacement = is_replacement;
    access_marks_apply(access, after);
    return is_change_allowed(access, mu_doc_root(access->cib), mu_doc_root(after),
                             (struct rights){false, false});
}
