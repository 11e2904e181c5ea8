/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/cib_upgrade.h"

#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "cib/cib_schema.h"
#include "doc/doc_child.h"
#include "doc/doc_query.h"
#include "model/names.h"

#define NEW_ID "_2TO3_"

struct upgrade {
    struct mu_arena *arena;
    struct mu_doc *doc;
    struct mu_doc_element *configuration;
};

/* Cluster properties, written with hyphens, whose name or place changed. */
static const struct {
    const char *old_name;
    const char *name;    /* Null: it is dropped. */
    const char *section; /* Null: it stays a property. */
} properties[] = {
    {"default-action-timeout", "timeout", "op"},
    {"default-migration-threshold", "migration-threshold", "rsc"},
    {"default-resource-failure-stickiness", "migration-threshold", "rsc"},
    {"default-resource-stickiness", "resource-stickiness", "rsc"},
    {"is-managed-default", "is-managed", "rsc"},
    {"transition-idle-timeout", "cluster-delay", NULL},
    {"expected-quorum-votes", NULL, NULL},
    {"notification-agent", NULL, NULL},
    {"notification-recipient", NULL, NULL},
    {"cluster-infrastructure", NULL, NULL},
};

static void
attribute_copy(struct mu_doc_element *to, const char *name, const struct mu_doc_element *from,
               const char *old_name)
{
    if (mu_doc_get(from, old_name)) {
        mu_doc_set(to, name, mu_doc_get(from, old_name));
    }
}

static void
permission_add(const struct upgrade *upgrade, struct mu_doc_element *role,
               const struct mu_doc_element *old)
{
    struct mu_doc_element *permission = mu_doc_add(role, "acl_permission");
    const char *attribute = mu_doc_get(old, "attribute");
    const char *xpath = mu_doc_get(old, "xpath");

    attribute_copy(permission, "id", old, "id");
    mu_doc_set(permission, "kind", mu_doc_name(old));
    if (mu_doc_get(old, "ref")) {
        attribute_copy(permission, "reference", old, "ref");
    } else if (xpath) {
        mu_doc_set(permission, "xpath",
                   attribute ? mu_text_make(upgrade->arena, "%s[@%s]", xpath, attribute) : xpath);
    } else {
        attribute_copy(permission, "object-type", old, "tag");
        attribute_copy(permission, "attribute", old, "attribute");
    }
}

static struct mu_doc_element *
sibling_add(const struct upgrade *upgrade, struct mu_doc_element *next, const char *name,
            const char *id)
{
    struct mu_doc_element *element = mu_doc_make(upgrade->doc, name);

    mu_doc_set(element, "id", id);
    mu_doc_insert_before(next, element);
    return element;
}

/* A user's own permissions move to a role called auto-USER. */
static void
acl_entry_convert(const struct upgrade *upgrade, struct mu_doc_element *old)
{
    const char *id = mu_doc_get(old, "id");
    bool is_user = mu_doc_is(old, "acl_user");
    struct mu_doc_element *holder =
        sibling_add(upgrade, old, is_user ? "acl_target" : "acl_role", id);
    struct mu_doc_element *role = is_user ? NULL : holder;

    MU_DOC_FOREACH(one, old)
    {
        if (mu_doc_is(one, "role_ref")) {
            attribute_copy(mu_doc_add(holder, "role"), "id", one, "id");
            continue;
        }
        if (!role) {
            role =
                sibling_add(upgrade, old, "acl_role", mu_text_make(upgrade->arena, "auto-%s", id));
            attribute_copy(mu_doc_add(holder, "role"), "id", role, "id");
        }
        permission_add(upgrade, role, one);
    }
    mu_doc_remove(old);
}

static void
acls_convert(const struct upgrade *upgrade)
{
    struct mu_doc_element *acls = mu_doc_first_named(upgrade->configuration, "acls");
    struct mu_doc_element *next;

    for (struct mu_doc_element *one = acls ? mu_doc_first(acls) : NULL; one; one = next) {
        next = mu_doc_next(one);
        acl_entry_convert(upgrade, one);
    }
}

/* Returns the meta_attributes that the upgrade adds to 'owner'. */
static struct mu_doc_element *
meta_set_ensure(const struct upgrade *upgrade, struct mu_doc_element *owner, const char *stem,
                const char *suffix)
{
    return mu_doc_ensure_child(owner, "meta_attributes",
                               mu_text_make(upgrade->arena, NEW_ID "%s%s", stem, suffix));
}

/* Moves 'pair' into 'set' of 'owner', or into a set of its own if a rule
 * applies to it. A null 'set' is the one called after 'stem'. */
static void
pair_move(const struct upgrade *upgrade, struct mu_doc_element *pair, struct mu_doc_element *owner,
          struct mu_doc_element *set, const char *stem)
{
    const struct mu_doc_element *rule = mu_doc_first_named(mu_doc_parent(pair), "rule");

    if (rule) {
        struct mu_doc_element *copy = mu_doc_make_copy(upgrade->doc, rule);

        set = meta_set_ensure(upgrade, owner, mu_doc_get(pair, "id"), "");
        MU_DOC_FOREACH_IN_TREE(one, copy)
        {
            if (mu_doc_get(one, "id")) {
                mu_doc_set(one, "id",
                           mu_text_make(upgrade->arena, "%s-%s", mu_doc_get(set, "id"),
                                        mu_doc_get(one, "id")));
            }
        }
        mu_doc_append(set, copy);
    }
    mu_doc_append(set ? set : meta_set_ensure(upgrade, owner, stem, ""), pair);
}

static void
property_move_to_defaults(const struct upgrade *upgrade, struct mu_doc_element *pair,
                          const char *kind)
{
    const char *name = mu_text_make(upgrade->arena, "%s_defaults", kind);
    struct mu_doc_element *section = mu_doc_first_named(upgrade->configuration, name);
    struct mu_doc_element *later = mu_doc_first_named(upgrade->configuration, "rsc_defaults");
    struct mu_doc_element *set;

    if (!section) {
        section = mu_doc_add(upgrade->configuration, name);
        if (later && mu_doc_first_with(later, "meta_attributes", "id", NEW_ID "-rsc-defaults")) {
            mu_doc_insert_before(later, section);
        }
    }
    set = mu_doc_first(section);
    while (set && (!mu_doc_get(set, "id") || mu_doc_first_named(set, "rule"))) {
        set = mu_doc_next(set);
    }
    pair_move(upgrade, pair, section, set, mu_text_make(upgrade->arena, "-%s-defaults", kind));
}

static void
property_convert(const struct upgrade *upgrade, struct mu_doc_element *pair)
{
    char *name = mu_arena_strdup(upgrade->arena, mu_doc_get(pair, "name"));

    for (char *at = strchr(name, '_'); at; at = strchr(at, '_')) {
        *at = '-';
    }
    mu_doc_set(pair, "name", name);
    for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++) {
        bool is_failure = strstr(name, "failure") != NULL;

        if (strcmp(name, properties[i].old_name) != 0) {
            continue;
        }
        if (!properties[i].name ||
            (is_failure && !mu_text_equal_or_null(mu_doc_get(pair, "value"), "-INFINITY"))) {
            mu_doc_remove(pair);
            return;
        }
        mu_doc_set(pair, "name", properties[i].name);
        if (is_failure) {
            mu_doc_set(pair, "value", "1");
        }
        if (properties[i].section) {
            property_move_to_defaults(upgrade, pair, properties[i].section);
        }
    }
}

/* Returns the resource of an operation whose "requires" counts, or null. */
static struct mu_doc_element *
op_requires_resource_find(struct mu_doc_element *op)
{
    return mu_names_is_among(mu_doc_get(op, "name"), "start promote")
               ? mu_doc_parent(mu_doc_parent(op))
               : NULL;
}

static void
pair_convert(const struct upgrade *upgrade, struct mu_doc_element *pair)
{
    struct mu_doc_element *set = mu_doc_parent(pair);
    struct mu_doc_element *op = mu_doc_is(mu_doc_parent(set), "op") ? mu_doc_parent(set) : NULL;
    const char *name = mu_doc_get(pair, "name");

    if (mu_doc_is(set, "cluster_property_set")) {
        property_convert(upgrade, pair);
    } else if (op && strcmp(name, "requires") != 0) {
        pair_move(upgrade, pair, op, NULL,
                  mu_text_make(upgrade->arena, "%s-meta", mu_doc_get(op, "id")));
    } else if (op && op_requires_resource_find(op)) {
        pair_move(upgrade, pair, op_requires_resource_find(op), NULL, mu_doc_get(set, "id"));
    } else if (op || strcmp(name, "pcmk_arg_map") == 0) {
        mu_doc_remove(pair);
    } else if (mu_doc_is(set, "instance_attributes")) {
        mu_doc_set(
            pair, "name",
            mu_text_make(upgrade->arena, "%.*saction", (int)(strlen(name) - strlen("cmd")), name));
    } else { /* Without its isolation, the resource must not run. */
        mu_doc_set(pair, "name", "target-role");
        mu_doc_set(pair, "value", "Stopped");
    }
    if (!mu_doc_first_named(set, "nvpair")) {
        mu_doc_remove(set);
    }
}

static void
element_convert(const struct upgrade *upgrade, struct mu_doc_element *element)
{
    if (mu_doc_is(element, "nvpair") &&
        mu_cib_schema_is_option_removed(element, MU_CIB_SCHEMA_SUPPORTED)) {
        pair_convert(upgrade, element);
    } else if (mu_doc_is(element, "node") &&
               mu_text_equal_or_null(mu_doc_get(element, "type"), "normal")) {
        mu_doc_set(element, "type", "member");
    } else if (mu_doc_is(element, "rsc_colocation")) {
        mu_doc_unset(element, "score-attribute");
        mu_doc_unset(element, "score-attribute-mangle");
    } else if (mu_doc_is(element, "op") && mu_doc_get(element, "requires")) {
        struct mu_doc_element *resource = op_requires_resource_find(element);

        if (resource) {
            struct mu_doc_element *pair = mu_doc_add(
                meta_set_ensure(upgrade, resource, mu_doc_get(resource, "id"), "-meta"), "nvpair");

            mu_doc_set(
                pair, "id",
                mu_text_make(upgrade->arena, NEW_ID "%s-meta-requires", mu_doc_get(element, "id")));
            mu_doc_set(pair, "name", "requires");
            attribute_copy(pair, "value", element, "requires");
        }
        mu_doc_unset(element, "requires");
    }
}

static void
options_convert(const struct upgrade *upgrade)
{
    MU_VEC(struct mu_doc_element *) elements = {0};

    /* Conversions move elements, so the walk is finished first. */
    MU_DOC_FOREACH_IN_TREE(one, upgrade->configuration)
    {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
        *mu_vec_add(upgrade->arena, &elements) = one;
    }
    for (size_t i = 0; i < elements.count; i++) {
        element_convert(upgrade, elements.items[i]);
    }
}

bool
mu_cib_upgrade(struct mu_arena *scratch, struct mu_doc *doc)
{
    return mu_cib_upgrade_to(scratch, doc, MU_CIB_SCHEMA_LATEST);
}

bool
mu_cib_upgrade_to(struct mu_arena *scratch, struct mu_doc *doc, int target)
{
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));
    struct upgrade upgrade = {scratch, doc, mu_doc_first(root)};
    const int first = mu_cib_schema_doc_version(doc);
    int version = first;

    if (first >= target || mu_cib_schema_check(scratch, doc, first, NULL)) {
        return false;
    }
    for (int next = mu_cib_schema_next_version(first); next && next <= target;
         next = mu_cib_schema_next_version(next)) {
        if (next == MU_CIB_SCHEMA_4_0 && !mu_cib_upgrade_convert_to_4(scratch, doc)) {
            break;
        }
        if (next % 100 == 0 && mu_cib_schema_check(scratch, doc, next, NULL)) {
            (next == MU_CIB_SCHEMA_SUPPORTED ? options_convert : acls_convert)(&upgrade);
            if (mu_cib_schema_check(scratch, doc, next, NULL)) {
                break;
            }
        }
        version = next;
    }
    mu_doc_set(root, "validate-with", mu_cib_schema_name(scratch, version));
    return version > first;
}
