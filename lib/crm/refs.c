/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/refs.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "doc/doc_query.h"

/* What a reference may lead to. */
enum target {
    TARGET_RESOURCE, /* A resource, template or tag. */
    TARGET_TEMPLATE,
    TARGET_OBJECT, /* Anything with an XML id. */
    TARGET_ROLE,
};

static const struct reference {
    const char *tag;
    const char *attribute;
    enum target target;
} references[] = {
    {"rsc_location", "rsc", TARGET_RESOURCE},
    {"rsc_colocation", "rsc", TARGET_RESOURCE},
    {"rsc_colocation", "with-rsc", TARGET_RESOURCE},
    {"rsc_order", "first", TARGET_RESOURCE},
    {"rsc_order", "then", TARGET_RESOURCE},
    {"rsc_ticket", "rsc", TARGET_RESOURCE},
    {"resource_ref", "id", TARGET_RESOURCE},
    {"primitive", "template", TARGET_TEMPLATE},
    {"obj_ref", "id", TARGET_OBJECT},
    {"acl_permission", "reference", TARGET_OBJECT},
    {"role", "id", TARGET_ROLE},
};

enum { REFERENCES_COUNT = sizeof(references) / sizeof(references[0]) };

static int
reference_check(struct mu_workspace *workspace,
                const struct mu_doc_element *object,
                const struct mu_doc_element *element,
                const struct reference *reference)
{
    const char *id = mu_doc_get(element, reference->attribute);
    const struct mu_word *word = mu_doc_origin(element, reference->attribute);
    const struct mu_doc_element *target;
    enum mu_kind kind;
    const char *what = "object";
    bool is_good = false;

    if (!id) {
        return 0;
    }
    target = mu_workspace_find(workspace, id);
    kind = target ? mu_kinds_of(target) : MU_KIND_NONE;
    switch (reference->target) {
    case TARGET_RESOURCE:
        what = "resource";
        is_good = mu_kinds_is_resource(kind) || kind == MU_KIND_TAG ||
                  kind == MU_KIND_TEMPLATE;
        break;
    case TARGET_TEMPLATE:
        what = "resource template";
        is_good = kind == MU_KIND_TEMPLATE;
        break;
    case TARGET_ROLE:
        what = "role";
        is_good = kind == MU_KIND_ROLE;
        break;
    case TARGET_OBJECT:
        is_good = target != NULL;
        break;
    }
    if (is_good) {
        return 0;
    }
    if (!word) {
        return mu_report_error(workspace->report, MU_CODE_MISSING,
                               NULL,
                               "object \"%.80s\" refers to %s \"%.80s\", which "
                               "would no longer exist",
                               mu_kinds_name_of(object), what, id);
    }
    return mu_workspace_missing(workspace, word, what, id);
}

/* Returns the first set called 'tag' that 'object' itself holds. */
static struct mu_doc_element *
descendant_find(struct mu_doc_element *object, const char *tag)
{
    MU_DOC_FOREACH_IN_TREE (element, object) {
        if (mu_doc_is(element, tag) && !mu_doc_get(element, "id-ref")) {
            return element;
        }
    }
    return NULL;
}

static int
set_reference_check(struct mu_workspace *workspace,
                    struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id-ref");
    const struct mu_word *word = mu_doc_origin(element, "id-ref");
    struct mu_doc_element *target = mu_workspace_find(workspace, id);

    if (!target) {
        target = mu_workspace_object(workspace, id);
    }
    if (target && !mu_doc_is(target, mu_doc_name(element))) {
        target = descendant_find(target, mu_doc_name(element));
    }
    if (!target || target == element) {
        return mu_report_error(workspace->report, MU_CODE_MISSING,
                               word,
                               "object \"%.80s\" is not a set of type %s and "
                               "does not contain such a set",
                               id, mu_doc_name(element));
    }
    if (!mu_doc_get(target, "id")) {
        const char *prefix = mu_doc_parent(target)
                                 ? mu_kinds_name_of(mu_doc_parent(target))
                                 : NULL;

        mu_workspace_claim_new(workspace, target,
                               mu_text_make(workspace->arena, "%s-%s",
                                            prefix ? prefix : id,
                                            mu_doc_name(target)));
    }
    mu_doc_set_from(element, "id-ref", mu_doc_get(target, "id"), word);
    return 0;
}

int
mu_refs_check(struct mu_workspace *workspace, struct mu_doc_element *object)
{
    int result = 0;

    MU_DOC_FOREACH_IN_TREE (element, object) {
        if (element != object && mu_kinds_of(element) != MU_KIND_NONE) {
            continue; /* A member is checked as an object of its own. */
        }
        for (size_t i = 0; i < REFERENCES_COUNT; i++) {
            if (mu_doc_is(element, references[i].tag) &&
                reference_check(workspace, object, element, &references[i]) <
                    0) {
                result = -ENOENT;
            }
        }
        if (mu_doc_get(element, "id-ref") &&
            set_reference_check(workspace, element) < 0) {
            result = -ENOENT;
        }
    }
    return result;
}

static bool
references_replace(struct mu_doc_element *object, const char *from,
                   const char *to)
{
    bool is_changed = false;

    MU_DOC_FOREACH_IN_TREE (element, object) {
        for (size_t i = 0; i < REFERENCES_COUNT; i++) {
            if (mu_doc_is(element, references[i].tag) &&
                mu_doc_attribute_equals(element, references[i].attribute, from)) {
                mu_doc_set(element, references[i].attribute, to);
                is_changed = true;
            }
        }
    }
    return is_changed;
}

/* Tells whether the simple form says the same as two references in 'sets'. */
static bool
is_pair(const struct mu_doc_element *const sets[2])
{
    /* Members of an unordered set do not depend on each other. */
    return sets[0] != sets[1] || !mu_doc_attribute_equals(sets[0], "sequential", "false");
}

static void
pair_write(struct mu_workspace *workspace, struct mu_doc_element *constraint,
           const struct mu_doc_element *const references_two[2])
{
    bool is_order = mu_doc_is(constraint, "rsc_order");
    static const char *const names[2][4] = {
        {"rsc", "rsc-role", "with-rsc", "with-rsc-role"},
        {"first", "first-action", "then", "then-action"}};
    const struct mu_doc_element *pair[2] = {references_two[0],
                                            references_two[1]};

    if (!is_order && mu_doc_parent(pair[0]) == mu_doc_parent(pair[1])) {
        /* Inside a colocation set the later one follows the earlier, between
         * sets it is the other way round. */
        pair[0] = references_two[1];
        pair[1] = references_two[0];
    }
    for (size_t i = 0; i < 2; i++) {
        const char *value =
            mu_doc_get(mu_doc_parent(pair[i]), is_order ? "action" : "role");

        mu_doc_set(constraint, names[is_order][i * 2],
                   mu_doc_get(pair[i], "id"));
        if (value) {
            mu_doc_set(constraint, names[is_order][i * 2 + 1], value);
        }
    }
    for (;;) {
        struct mu_doc_element *set =
            mu_doc_first_named(constraint, "resource_set");

        if (!set) {
            break;
        }
        mu_workspace_drop(workspace, set);
    }
}

/* Makes a constraint that lost references smaller, simple, or removes it. */
static void
constraint_simplify(struct mu_workspace *workspace,
                    struct mu_doc_element *constraint)
{
    const struct mu_doc_element *members[2] = {NULL, NULL};
    const struct mu_doc_element *sets[2] = {NULL, NULL};
    enum mu_kind kind = mu_kinds_of(constraint);
    size_t needed = kind == MU_KIND_COLOCATION || kind == MU_KIND_ORDER ? 2 : 1;
    size_t count = 0;

    MU_DOC_FOREACH_SAFE (set, constraint) {
        if (mu_doc_is(set, "resource_set")) {
            MU_DOC_FOREACH (member, set) {
                if (count < 2) {
                    members[count] = member;
                    sets[count] = set;
                }
                count++;
            }
            if (!mu_doc_first(set)) {
                mu_workspace_drop(workspace, set);
            }
        }
    }
    if (count < needed) {
        const char *id = mu_doc_get(constraint, "id");

        mu_report_info(workspace->report, id,
                       "constraint \"%.80s\" is removed, because it refers to "
                       "a deleted resource",
                       id);
        mu_workspace_drop(workspace, constraint);
        return;
    }
    if (count == 2 && needed == 2 && is_pair(sets)) {
        pair_write(workspace, constraint, members);
    }
}

/* Removes what redirecting made senseless: a set that names 'id' twice, and a
 * constraint between 'id' and itself. */
static void
constraint_tidy(struct mu_workspace *workspace,
                struct mu_doc_element *constraint, const char *id)
{
    static const char *const pairs[][2] = {{"rsc", "with-rsc"},
                                           {"first", "then"}};
    bool is_seen = false;
    bool is_changed = false;
    struct mu_doc_element *element = constraint;

    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
        if (mu_doc_attribute_equals(constraint, pairs[i][0], id) && mu_doc_attribute_equals(constraint, pairs[i][1], id)) {
            mu_report_info(workspace->report, mu_doc_get(constraint, "id"),
                           "constraint \"%.80s\" is removed: \"%.80s\" cannot "
                           "depend on itself",
                           mu_doc_get(constraint, "id"), id);
            mu_workspace_drop(workspace, constraint);
            return;
        }
    }
    while ((element = mu_doc_walk(element, constraint))) {
        struct mu_doc_element *set = mu_doc_parent(element);

        if (!mu_doc_is(element, "resource_ref") ||
            strcmp(mu_doc_get(element, "id"), id) != 0) {
            continue;
        }
        if (!is_seen) {
            is_seen = true;
            continue;
        }
        mu_doc_remove(element);
        if (!mu_doc_first(set)) {
            mu_workspace_drop(workspace, set);
        }
        element = constraint;
        is_seen = false;
        is_changed = true;
    }
    if (is_changed) {
        constraint_simplify(workspace, constraint);
    }
}

void
mu_refs_redirect(struct mu_workspace *workspace, const char *from,
                 const char *to)
{
    struct mu_doc_element *section =
        mu_workspace_section_find(workspace, "constraints");

    MU_DOC_FOREACH_SAFE (constraint, section) {
        const char *id = mu_doc_get(constraint, "id");

        if (id && references_replace(constraint, from, to)) {
            mu_report_info(workspace->report, id,
                           "constraint \"%.80s\" now refers to \"%.80s\" "
                           "instead of \"%.80s\"",
                           id, to, from);
            constraint_tidy(workspace, constraint, to);
        }
    }
}

/* Replaces one name in a list with commas; a null 'to' removes it. */
static const char *
devices_replace(struct mu_arena *arena, const char *devices, const char *from,
                const char *to)
{
    struct mu_text_buffer list;

    mu_text_buffer_init(&list, arena);
    mu_text_buffer_append(&list, "", 0);
    while (*devices) {
        size_t length = strcspn(devices, ",");
        bool is_it =
            strlen(from) == length && strncmp(devices, from, length) == 0;

        if (length > 0 && (!is_it || to)) {
            mu_text_buffer_add(&list, "%s%.*s", list.length > 0 ? "," : "",
                               is_it ? (int)strlen(to) : (int)length,
                               is_it ? to : devices);
        }
        devices += length + (devices[length] == ',');
    }
    return list.data;
}

/* Renames a device in all fencing levels. A null 'to' removes it, and the levels that are empty. */
static void
devices_rename(struct mu_workspace *workspace, const char *from, const char *to)
{
    struct mu_doc_element *topology =
        mu_workspace_section_find(workspace, "fencing-topology");

    MU_DOC_FOREACH_SAFE (level, topology) {
        const char *devices = mu_doc_get(level, "devices");

        if (devices) {
            devices = devices_replace(workspace->arena, devices, from, to);
            mu_doc_set(level, "devices", devices);
            if (!to && !*devices) {
                mu_workspace_drop(workspace, level);
            }
        }
    }
}

void
mu_refs_rename(struct mu_workspace *workspace, const char *from, const char *to)
{
    (void)references_replace(workspace->configuration, from, to);
    devices_rename(workspace, from, to);
}

/* Removes the elements below 'object' that are references to 'id', or marks
 * simple constraints by removing the attribute. Returns whether there were
 * any. */
static bool
references_forget(struct mu_doc_element *object, const char *id)
{
    bool is_changed = false;
    struct mu_doc_element *element = object;

    while (element) {
        struct mu_doc_element *next = mu_doc_walk(element, object);

        for (size_t i = 0; i < REFERENCES_COUNT; i++) {
            if (!mu_doc_is(element, references[i].tag) ||
                !mu_doc_attribute_equals(element, references[i].attribute, id)) {
                continue;
            }
            is_changed = true;
            if (element == object) {
                mu_doc_unset(element, references[i].attribute);
            } else {
                mu_doc_remove(element);
                break;
            }
        }
        element = next;
    }
    return is_changed;
}

/* Returns the id of 'object' when it was a tag that is empty now, and gone. */
static const char *
object_forget(struct mu_workspace *workspace, struct mu_doc_element *object,
              const char *id)
{
    enum mu_kind kind = mu_kinds_of(object);

    if (kind == MU_KIND_PRIMITIVE || kind == MU_KIND_NONE ||
        !references_forget(object, id)) {
        return NULL;
    }
    if (mu_kinds_is_constraint(kind)) {
        constraint_simplify(workspace, object);
    } else if (kind == MU_KIND_TAG && !mu_doc_first_named(object, "obj_ref")) {
        const char *tag = mu_doc_get(object, "id");

        mu_report_info(workspace->report, tag,
                       "tag \"%.80s\" is removed because it is empty", tag);
        mu_workspace_drop(workspace, object);
        return tag;
    }
    return NULL;
}

void
mu_refs_remove(struct mu_workspace *workspace, const char *id)
{
    /* A tag that becomes empty goes as well, and so on: no recursion, as tags
     * may hold tags. */
    MU_VEC(const char *) gone = {0};

    *mu_vec_add(workspace->arena, &gone) = id;
    for (size_t i = 0; i < gone.count; i++) {
        struct mu_doc_element *object = mu_workspace_next(workspace, NULL);

        while (object) {
            struct mu_doc_element *next = mu_workspace_next(workspace, object);
            const char *tag = object_forget(workspace, object, gone.items[i]);

            if (tag) {
                *mu_vec_add(workspace->arena, &gone) = tag;
            }
            object = next;
        }
        devices_rename(workspace, gone.items[i], NULL);
    }
}

void
mu_refs_remove_node(struct mu_workspace *workspace, struct mu_doc_element *node)
{
    const char *uname = mu_kinds_name_of(node);
    struct mu_doc_element *object;

    mu_workspace_drop(workspace, node);
    object = mu_workspace_next(workspace, NULL);
    while (object) {
        struct mu_doc_element *next = mu_workspace_next(workspace, object);
        const char *id = mu_doc_get(object, "id");
        const char *named = mu_doc_get(object, "node");
        struct mu_doc_element *level =
            mu_doc_first_with(object, "fencing-level", "target", uname);

        if (mu_doc_is(object, "rsc_location") && named &&
            mu_text_casecmp(named, uname) == 0) {
            mu_report_info(workspace->report, id,
                           "constraint \"%.80s\" is removed, because it refers "
                           "to a deleted node",
                           id ? id : "");
            mu_workspace_drop(workspace, object);
        } else if (level) {
            mu_workspace_drop(workspace, level);
            next = object; /* Its other levels. */
        }
        object = next;
    }
}

const struct mu_doc_element *
mu_refs_holder(const struct mu_workspace *workspace,
               const struct mu_doc_element *object)
{
    struct mu_doc_element *element = workspace->configuration;

    while ((element = mu_doc_walk(element, workspace->configuration))) {
        const char *id = mu_doc_get(element, "id-ref");
        const struct mu_doc_element *target =
            id ? mu_workspace_find(workspace, id) : NULL;
        const struct mu_doc_element *holder = element;

        while (target && target != object) {
            target = mu_doc_parent(target);
        }
        if (!target) {
            continue;
        }
        while (holder && holder != object &&
               mu_kinds_of(holder) == MU_KIND_NONE) {
            holder = mu_doc_parent(holder);
        }
        if (holder && holder != object) {
            return holder;
        }
    }
    return NULL;
}
