/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/acl.h"

#include <errno.h>
#include <string.h>

#include "base/index.h"
#include "base/map.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "doc/doc_path.h"
#include "doc/doc_pattern.h"
#include "model/config.h"
#include "model/names.h"
#include "model/secret.h"

enum { NAMESAKES_MAX = 64 };

enum mark { /* In the order in which they decide about one element. */
            MARK_NONE,
            MARK_READ,
            MARK_WRITE,
            MARK_DENY,
};

struct row {
    const struct mu_doc_element *element;
    uint32_t parent; /* Its row. */
    enum mark mark;
    const char *rule; /* Which permission gave the mark. */
};

struct mu_acl {
    struct mu_arena *arena;
    const struct mu_doc *doc;
    const struct mu_acl_user *user;
    struct mu_map places; /* Rows, counted from 1. */
    struct row *rows;     /* In the order of the document. */
    uint32_t rows_count;
    struct mu_text_buffer unmatched; /* See mu_acl_list_unmatched_xpaths(). */
    struct mu_doc_path_finder finder;
};

struct permission {
    const struct mu_doc_element *element;
    const char *role;
};
typedef MU_VEC(struct permission) permission_vec;

static const struct mu_doc_element *
section_find(const struct mu_doc *cib, const char *name)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(cib), "configuration");

    return configuration ? mu_doc_first_named(configuration, name) : NULL;
}

const struct mu_doc_element *
mu_acl_first_entry(const struct mu_doc *cib)
{
    const struct mu_doc_element *acls = section_find(cib, "acls");

    return acls ? mu_doc_first(acls) : NULL;
}

bool
mu_acl_is_exempt(const char *user)
{
    return strcmp(user, "root") == 0 || strcmp(user, "hacluster") == 0;
}

bool
mu_acl_restricts_user(const struct mu_config *config, const char *user)
{
    return config && user && *user && !mu_acl_is_exempt(user) && strcmp(user, "musterd") != 0 &&
           mu_value_bool(mu_config_option(config, "enable-acl"), false);
}

bool
mu_acl_is_enforced(const struct mu_doc *cib, const struct mu_acl_user *user)
{
    const struct mu_doc_element *options = section_find(cib, "crm_config");
    bool is_enabled = false;

    for (const struct mu_doc_element *one = options; one; one = mu_doc_walk(one, options)) {
        const char *name = mu_doc_get(one, "name");
        const char *value = mu_doc_get(one, "value");

        if (name && value && strcmp(name, "enable-acl") == 0) {
            bool is_true = false;

            /* Any occurrence counts: it is safer to enforce ACLs too often. */
            (void)(mu_text_parse_bool(value, &is_true) != 0);
            is_enabled = is_enabled || is_true;
        }
    }
    return is_enabled && !mu_acl_is_exempt(user->name);
}

/* ---- What is permitted ------------------------------------------------------- */

static void
element_access_mark(struct mu_acl *acl, const struct mu_doc_element *element, enum mark mark,
                    const char *rule)
{
    uint32_t place = mu_map_find(&acl->places, (uintptr_t)element);

    mu_assert(acl->rows);
    if (place > 0 && acl->rows[place - 1].mark < mark) {
        acl->rows[place - 1].mark = mark;
        acl->rows[place - 1].rule = rule;
    }
}

/* Returns an attribute by its current name, otherwise by its old name. */
static const char *
attribute_or_alias(const struct mu_doc_element *element, const char *name, const char *old_name)
{
    const char *value = mu_doc_get(element, name);

    return value ? value : mu_doc_get(element, old_name);
}

static bool
permission_matches(const struct mu_doc_element *permission, const struct mu_doc_element *element)
{
    const char *reference = attribute_or_alias(permission, "reference", "ref");
    const char *type = attribute_or_alias(permission, "object-type", "tag");
    const char *attribute = mu_doc_get(permission, "attribute");

    return (reference || type || attribute) &&
           (!reference || mu_text_equal_or_null(mu_doc_get(element, "id"), reference)) &&
           (!type || strcmp(type, "*") == 0 || mu_doc_is(element, type)) &&
           (!attribute || mu_doc_get(element, attribute));
}

static enum mark
permission_access_mark(const struct mu_doc_element *permission)
{
    /* Before schema 2.0 the element was called like its kind. */
    const char *kind = mu_doc_is(permission, "acl_permission") ? mu_doc_get(permission, "kind")
                                                               : mu_doc_name(permission);

    return !kind                        ? MARK_NONE
           : strcmp(kind, "read") == 0  ? MARK_READ
           : strcmp(kind, "write") == 0 ? MARK_WRITE
           : strcmp(kind, "deny") == 0  ? MARK_DENY
                                        : MARK_NONE;
}

static void
permission_apply(struct mu_acl *acl, const struct mu_doc_element *permission, const char *role)
{
    const char *xpath = mu_doc_get(permission, "xpath");
    const char *id = mu_doc_get(permission, "id");
    enum mark mark = permission_access_mark(permission);
    const char *rule =
        mu_text_make(acl->arena, "%s in role \"%s\"", id ? id : "a permission", role);
    struct mu_errbuf err = {.text = ""};
    struct mu_doc_path found = {0};

    if (mark == MARK_NONE) {
        return;
    }
    if (xpath && mu_doc_path_finder_run(&acl->finder, xpath, acl->arena, &found, &err) < 0 &&
        mark == MARK_DENY) {
        element_access_mark(acl, mu_doc_root(acl->doc), mark, rule);
    }
    if (xpath && mark == MARK_WRITE && found.count == 0) {
        mu_text_buffer_add(&acl->unmatched, "%s%s", acl->unmatched.data ? ", " : "", xpath);
    }
    for (size_t i = 0; i < found.count; i++) {
        element_access_mark(acl, found.items[i], mark, rule);
    }
    for (uint32_t i = 0; !xpath && i < acl->rows_count; i++) {
        if (permission_matches(permission, acl->rows[i].element)) {
            element_access_mark(acl, acl->rows[i].element, mark, rule);
        }
    }
}

static void
role_permissions_add(struct mu_arena *arena, const struct mu_doc_element *acls, const char *id,
                     permission_vec *permissions)
{
    const struct mu_doc_element *role = mu_doc_first_named(acls, "acl_role");

    for (; role && id; role = mu_doc_next_named(role, "acl_role")) {
        const struct mu_doc_element *one = mu_doc_first(role);

        for (; one && mu_text_equal_or_null(mu_doc_get(role, "id"), id); one = mu_doc_next(one)) {
            *mu_vec_add(arena, permissions) = (struct permission){one, id};
        }
    }
}

bool
mu_acl_is_group_member(const struct mu_acl_user *user, const char *name)
{
    for (const char *group = user->groups; *group;) {
        size_t length = strcspn(group, "\n");

        if (length == strlen(name) && memcmp(group, name, length) == 0) {
            return true;
        }
        group += length + (group[length] ? 1 : 0);
    }
    return false;
}

static bool
applies_to_user(const struct mu_doc_element *holder, const struct mu_acl_user *user)
{
    const char *name = attribute_or_alias(holder, "name", "id");

    if (!name) {
        return false;
    }
    return mu_doc_is(holder, "acl_group")
               ? mu_acl_is_group_member(user, name)
               : (mu_doc_is(holder, "acl_target") || mu_doc_is(holder, "acl_user")) &&
                     strcmp(name, user->name) == 0;
}

static bool
has_deny(const struct mu_doc_element *parent)
{
    const struct mu_doc_element *one = parent ? mu_doc_first(parent) : NULL;

    while (one && permission_access_mark(one) != MARK_DENY) {
        one = mu_doc_next(one);
    }
    return one != NULL;
}

bool
mu_acl_might_deny(const struct mu_doc *cib, const struct mu_acl_user *user, bool is_unnamed)
{
    const struct mu_doc_element *acls = section_find(cib, "acls");
    const struct mu_doc_element *holder = acls ? mu_doc_first(acls) : NULL;

    for (; holder; holder = mu_doc_next(holder)) {
        if (mu_doc_is(holder, "acl_role") || applies_to_user(holder, user) ||
            (!is_unnamed && !mu_doc_is(holder, "acl_group"))) {
            continue;
        }
        for (const struct mu_doc_element *one = mu_doc_first(holder); one; one = mu_doc_next(one)) {
            const char *id = mu_doc_get(one, "id");

            if (permission_access_mark(one) == MARK_DENY ||
                (id && has_deny(mu_doc_first_with(acls, "acl_role", "id", id)))) {
                return true;
            }
        }
    }
    return false;
}

static void
element_table_build(struct mu_acl *acl)
{
    const struct mu_doc_element *root = mu_doc_root(acl->doc);
    MU_VEC(struct row) rows = {0};

    mu_map_init(&acl->places, acl->arena);
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        uint32_t parent = mu_map_find(&acl->places, (uintptr_t)mu_doc_parent(one));

        *mu_vec_add(acl->arena, &rows) =
            (struct row){.element = one, .parent = parent > 0 ? parent - 1 : 0};
        *mu_map_at(&acl->places, (uintptr_t)one) = (uint32_t)rows.count;
    }
    acl->rows = rows.items;
    acl->rows_count = (uint32_t)rows.count;
}

static permission_vec
permissions_list(struct mu_arena *arena, const struct mu_doc *cib, const struct mu_acl_user *user)
{
    const struct mu_doc_element *holder = cib ? mu_acl_first_entry(cib) : NULL;
    permission_vec permissions = {0};

    for (; holder; holder = mu_doc_next(holder)) {
        const struct mu_doc_element *one = mu_doc_first(holder);

        for (; one && applies_to_user(holder, user); one = mu_doc_next(one)) {
            if (mu_doc_is(one, "role") || mu_doc_is(one, "role_ref")) {
                role_permissions_add(arena, mu_doc_parent(holder), mu_doc_get(one, "id"),
                                     &permissions);
            } else {
                *mu_vec_add(arena, &permissions) = (struct permission){one, user->name};
            }
        }
    }
    return permissions;
}

static bool
xpath_step_collect_ids(const struct mu_doc_pattern_step *step, const char *types,
                       struct mu_index *named)
{
    if (step->name && !mu_names_is_among(step->name, types)) {
        return true;
    }
    for (size_t i = 0; i < step->tests.count; i++) {
        const struct mu_doc_pattern_test *test = &step->tests.items[i];

        if (!test->value || !mu_names_is_among(test->attribute, "id uname")) {
            return false;
        }
        (void)mu_index_add(named, test->value, 0);
    }
    return true;
}

static bool
permission_collect_ids(struct mu_arena *arena, const struct mu_doc_element *permission,
                       const char *types, struct mu_index *named)
{
    const char *reference = attribute_or_alias(permission, "reference", "ref");
    const char *type = attribute_or_alias(permission, "object-type", "tag");
    const char *xpath = mu_doc_get(permission, "xpath");
    struct mu_doc_pattern pattern;
    bool is_complete;

    if (!xpath) {
        if (reference) {
            (void)mu_index_add(named, reference, 0);
        }
        return !mu_doc_get(permission, "attribute") ||
               (type && strcmp(type, "*") != 0 && !mu_names_is_among(type, types));
    }
    is_complete = mu_doc_pattern_parse(arena, xpath, &pattern);
    for (size_t i = 0; is_complete && i < pattern.steps.count; i++) {
        is_complete = xpath_step_collect_ids(&pattern.steps.items[i], types, named);
    }
    return is_complete;
}

bool
mu_acl_list_selected_ids(struct mu_arena *arena, const struct mu_doc *cib,
                         const struct mu_acl_user *user, const char *types,
                         struct mu_index *ret_named)
{
    const permission_vec permissions = permissions_list(arena, cib, user);
    bool is_complete = true;

    mu_index_init(ret_named, arena);
    for (size_t i = 0; is_complete && i < permissions.count; i++) {
        is_complete = permission_collect_ids(arena, permissions.items[i].element, types, ret_named);
    }
    return is_complete;
}

uint32_t
mu_acl_estimate_cost(struct mu_arena *arena, const struct mu_doc *cib,
                     const struct mu_acl_user *user)
{
    const permission_vec permissions = permissions_list(arena, cib, user);
    uint32_t weight = 0;

    for (size_t i = 0; i < permissions.count; i++) {
        const char *xpath = mu_doc_get(permissions.items[i].element, "xpath");
        struct mu_doc_pattern pattern = {0};

        if (weight > UINT16_MAX || (xpath && !mu_doc_pattern_parse(arena, xpath, &pattern))) {
            return UINT32_MAX;
        }
        weight++;
        for (size_t k = 0; k < pattern.steps.count; k++) {
            weight += 1 + (uint32_t)pattern.steps.items[k].tests.count;
        }
    }
    return weight;
}

const struct mu_acl *
mu_acl_evaluate(struct mu_arena *arena, const struct mu_doc *cib, const struct mu_doc *doc,
                const struct mu_acl_user *user)
{
    struct mu_acl *acl = mu_arena_new(arena, struct mu_acl, 1);
    const permission_vec permissions = permissions_list(arena, cib, user);

    *acl = (struct mu_acl){.arena = arena, .doc = doc, .user = user, .finder.doc = doc};
    mu_text_buffer_init(&acl->unmatched, arena);
    element_table_build(acl);
    if (!cib) {
        element_access_mark(acl, mu_doc_root(doc), MARK_READ, NULL);
    }
    for (size_t i = 0; i < permissions.count; i++) {
        permission_apply(acl, permissions.items[i].element, permissions.items[i].role);
    }
    mu_doc_path_finder_done(&acl->finder);
    for (uint32_t i = 1; i < acl->rows_count; i++) {
        struct row *row = &acl->rows[i];

        if (row->mark == MARK_NONE) {
            row->mark = acl->rows[row->parent].mark;
            row->rule = acl->rows[row->parent].rule;
        }
    }
    return acl;
}

static enum mu_acl_access
row_access_level(const struct row *row)
{
    switch (row->mark) {
    case MARK_READ:
        return MU_ACL_READ;
    case MARK_WRITE:
        return MU_ACL_WRITE;
    case MARK_NONE:
    case MARK_DENY:
        break;
    }
    return MU_ACL_HIDDEN;
}

enum mu_acl_access
mu_acl_get_access(const struct mu_acl *acl, const struct mu_doc_element *element,
                  const char **ret_rule)
{
    uint32_t place = mu_map_find(&acl->places, (uintptr_t)element);

    if (ret_rule) {
        *ret_rule = place > 0 ? acl->rows[place - 1].rule : NULL;
    }
    return place > 0 ? row_access_level(&acl->rows[place - 1]) : MU_ACL_HIDDEN;
}

const char *
mu_acl_list_unmatched_xpaths(const struct mu_acl *acl)
{
    return acl->unmatched.data;
}

bool
mu_acl_can_read_all(const struct mu_acl *acl)
{
    for (uint32_t i = 0; i < acl->rows_count; i++) {
        if (row_access_level(&acl->rows[i]) == MU_ACL_HIDDEN) {
            return false;
        }
    }
    return true;
}

/* ---- What is seen -------------------------------------------------------------- */

static void
secrets_mask(struct mu_doc_element *element, struct mu_arena *scratch)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        const char *masked = mu_secret_mask_attribute(scratch, element, i, NULL);

        if (masked != mu_doc_attribute_value(element, i)) {
            mu_doc_set(element, mu_doc_attribute_name(element, i), masked);
        }
    }
}

/* Removes the comments and the text of an element; with 'has_secret_only', only those
 * with a secret. */
static void
comments_and_text_remove(struct mu_doc_element *element, bool has_secret_only,
                         struct mu_arena *scratch)
{
    struct mu_doc_element *next;

    for (struct mu_doc_element *node = mu_doc_first_node(element); node; node = next) {
        const char *text = mu_doc_kind(node) == MU_DOC_ELEMENT ? NULL : mu_doc_text(node);

        next = mu_doc_next_node(node);
        if (text &&
            (!has_secret_only || mu_secret_mask(scratch, text, MU_SECRET_URL_TOKENS) != text)) {
            mu_doc_remove(node);
        }
    }
}

/* Keeps only the id, and the version attributes of the root. */
static void
attributes_strip(struct mu_doc_element *element)
{
    const char *kept = mu_doc_is(element, "cib") ? "id admin_epoch epoch num_updates validate-with "
                                                   "crm_feature_set have-quorum execution-date"
                                                 : "id";

    for (unsigned i = mu_doc_attributes_count(element); i > 0; i--) {
        const char *name = mu_doc_attribute_name(element, i - 1);

        if (!mu_names_is_among(name, kept)) {
            mu_doc_unset(element, name);
        }
    }
}

struct mu_doc *
mu_acl_filter_cib(const struct mu_acl *acl, struct mu_arena *scratch)
{
    struct mu_doc *copy = mu_doc_copy(acl->doc);
    const struct mu_doc_element *root = mu_doc_root(copy);
    bool *is_kept = mu_arena_new(scratch, bool, acl->rows_count);
    struct mu_doc_element **elements =
        mu_arena_new(scratch, struct mu_doc_element *, acl->rows_count);
    uint32_t i = 0;

    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        elements[i++] = mu_doc_edit(copy, one);
    }
    is_kept[0] = true;
    for (i = acl->rows_count; i > 0; i--) {
        is_kept[i - 1] |= row_access_level(&acl->rows[i - 1]) != MU_ACL_HIDDEN;
        is_kept[acl->rows[i - 1].parent] |= is_kept[i - 1];
    }
    for (i = acl->rows_count; i > 0; i--) {
        if (!is_kept[i - 1]) {
            mu_doc_remove(elements[i - 1]);
        } else if (row_access_level(&acl->rows[i - 1]) == MU_ACL_HIDDEN) {
            attributes_strip(elements[i - 1]);
            comments_and_text_remove(elements[i - 1], false, scratch);
        } else if (row_access_level(&acl->rows[i - 1]) == MU_ACL_READ) {
            secrets_mask(elements[i - 1], scratch);
            comments_and_text_remove(elements[i - 1], true, scratch);
        }
    }
    return copy;
}

/* ---- What is changed ------------------------------------------------------------ */

int
mu_acl_check_write(const struct mu_acl *acl, const struct mu_doc_element *element, const char *what,
                   struct mu_errbuf *err)
{
    const char *id = mu_doc_get(element, "id");
    const char *rule = NULL;

    if (mu_acl_get_access(acl, element, &rule) == MU_ACL_WRITE) {
        return 0;
    }
    mu_errbuf_set(err,
                  "permission denied: user \"%s\" may not %s %.64s%s%.80s%s: %s%s; "
                  "root can grant access with \"muster configure edit "
                  "type:role type:acl_target\"",
                  acl->user->name, what, mu_doc_name(element), id ? " \"" : "", id ? id : "",
                  id ? "\"" : "", rule ? "restricted by " : "no role permits it", rule ? rule : "");
    return -EACCES;
}

/* Elements are the same if their names and ids are, on all the way down, and their
 * numbers among those of this name and id. */
static const char **
element_paths_make(const struct mu_acl *acl, struct mu_index *index)
{
    const char **paths = mu_arena_new(acl->arena, const char *, acl->rows_count);

    mu_index_init(index, acl->arena);
    for (uint32_t i = 0; i < acl->rows_count; i++) {
        const struct mu_doc_element *element = acl->rows[i].element;
        const char *id = mu_doc_get(element, "id");
        unsigned number = 0;

        do {
            /* Limits the work that an excessive number of duplicates can cause. */
            paths[i] =
                mu_text_make(acl->arena, "%s/%s %s %u", i > 0 ? paths[acl->rows[i].parent] : "",
                             mu_doc_name(element), id ? id : "",
                             number < NAMESAKES_MAX ? number : NAMESAKES_MAX + i);
            number++;
        } while (!mu_index_add(index, paths[i], i));
    }
    return paths;
}

static bool
has_same_attributes(const struct mu_doc_element *a, const struct mu_doc_element *b)
{
    unsigned count = mu_doc_attributes_count(a);

    if (count != mu_doc_attributes_count(b)) {
        return false;
    }
    for (unsigned i = 0; i < count; i++) {
        const char *value = mu_doc_get(b, mu_doc_attribute_name(a, i));

        if (!value || strcmp(value, mu_doc_attribute_value(a, i)) != 0) {
            return false;
        }
    }
    return mu_text_equal_or_null(mu_doc_text(a), mu_doc_text(b));
}

/* Any user may create an element that has at most an id, except within the ACLs. Some of them take
 * effect by themselves, such as a resource_ref, so they must hold something that the user may
 * write. */
static bool
is_plain_container(const struct mu_acl *acl, const struct mu_doc_element *element)
{
    bool is_harmless = mu_names_is_among(
        mu_doc_name(element),
        "crm_config nodes resources constraints rsc_defaults op_defaults fencing-topology tags alerts "
        "cluster_property_set instance_attributes meta_attributes utilization operations");

    if (mu_doc_attributes_count(element) != (mu_doc_get(element, "id") ? 1U : 0U)) {
        return false;
    }
    for (const struct mu_doc_element *one = element; one; one = mu_doc_parent(one)) {
        if (mu_doc_is(one, "acls")) {
            return false;
        }
    }
    for (const struct mu_doc_element *one = element; one && !is_harmless;
         one = mu_doc_walk(one, element)) {
        is_harmless = mu_acl_get_access(acl, one, NULL) == MU_ACL_WRITE;
    }
    return is_harmless;
}

struct change {
    const struct mu_acl *from;
    const struct mu_acl *to;
    const uint32_t *was; /* For each row of 'to' that of 'from'; or NONE. */
    struct mu_errbuf *err;
};

/* Checks an element that is in both documents, and its position. Reordering two elements requires
 * write access to both. */
static int
common_element_check(const struct change *change, uint32_t at, uint32_t *newest)
{
    const struct row *to = &change->to->rows[at];
    const struct row *from = &change->from->rows[change->was[at]];
    uint32_t before = newest[to->parent];
    int rc = 0;

    if (!has_same_attributes(from->element, to->element)) {
        rc = mu_acl_check_write(change->from, from->element, "change", change->err);
        rc = rc ? rc : mu_acl_check_write(change->to, to->element, "change", change->err);
    }
    if (rc == 0 && before > change->was[at]) {
        rc = mu_acl_check_write(change->from, from->element, "move", change->err);
        rc = rc ? rc
                : mu_acl_check_write(change->from, change->from->rows[before].element, "move",
                                     change->err);
    }
    if (change->was[at] > before) {
        newest[to->parent] = change->was[at];
    }
    return rc;
}

static int
changes_check(const struct change *change, const bool *is_there, struct mu_arena *scratch)
{
    uint32_t *newest = mu_arena_new(scratch, uint32_t, change->to->rows_count);
    int rc = 0;

    mu_assert(change->from->rows && change->to->rows);
    for (uint32_t i = 0; i < change->from->rows_count && rc == 0; i++) {
        if (!is_there[i]) {
            rc = mu_acl_check_write(change->from, change->from->rows[i].element, "delete",
                                    change->err);
        }
    }
    for (uint32_t i = 0; i < change->to->rows_count && rc == 0; i++) {
        const struct mu_doc_element *element = change->to->rows[i].element;

        if (change->was[i] != MU_INDEX_NONE) {
            rc = common_element_check(change, i, newest);
        } else if (!is_plain_container(change->to, element)) {
            rc = mu_acl_check_write(change->to, element, "create", change->err);
        }
    }
    return rc;
}

int
mu_acl_check_change(struct mu_arena *scratch, const struct mu_doc *from, const struct mu_doc *to,
                    const struct mu_acl_user *user, struct mu_errbuf *err)
{
    const struct mu_acl *old = mu_acl_evaluate(scratch, from, from, user);
    const struct mu_acl *new = mu_acl_evaluate(scratch, from, to, user);
    bool *is_there = mu_arena_new(scratch, bool, old->rows_count);
    uint32_t *was = mu_arena_new(scratch, uint32_t, new->rows_count);
    struct mu_index old_index;
    struct mu_index new_index;
    const char **paths;

    (void)element_paths_make(old, &old_index);
    paths = element_paths_make(new, &new_index);
    for (uint32_t i = 0; i < new->rows_count; i++) {
        was[i] = mu_index_find(&old_index, paths[i]);
        if (was[i] != MU_INDEX_NONE) {
            is_there[was[i]] = true;
        }
    }
    return changes_check(&(struct change){old, new, was, err}, is_there, scratch);
}

static bool
has_secret_guess(const struct row *row, const struct mu_doc_element *sent, struct mu_arena *scratch)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(row->element); i++) {
        const char *name = mu_doc_attribute_name(row->element, i);
        const char *value = mu_doc_get(sent, name);
        const char *shown = row_access_level(row) == MU_ACL_HIDDEN && strcmp(name, "id") != 0
                                ? MU_NAMES_HIDDEN
                                : mu_secret_mask_attribute(scratch, row->element, i, NULL);

        if (value && shown != mu_doc_attribute_value(row->element, i) &&
            strcmp(value, shown) != 0 && strcmp(value, MU_NAMES_HIDDEN) != 0) {
            return true;
        }
    }
    return false;
}

int
mu_acl_check_secret_guesses(const struct mu_acl *acl, const struct mu_doc *sent,
                            struct mu_arena *scratch, struct mu_errbuf *err)
{
    const struct mu_acl *new = mu_acl_evaluate(scratch, NULL, sent, acl->user);
    struct mu_acl old = *acl;
    struct mu_index old_index;
    struct mu_index new_index;
    const char **paths = element_paths_make(new, &new_index);

    old.arena = scratch;
    (void)element_paths_make(&old, &old_index);
    for (uint32_t i = 0; i < new->rows_count; i++) {
        uint32_t at = mu_index_find(&old_index, paths[i]);

        if (at != MU_INDEX_NONE && row_access_level(&old.rows[at]) != MU_ACL_WRITE &&
            has_secret_guess(&old.rows[at], new->rows[i].element, scratch)) {
            return mu_acl_check_write(acl, old.rows[at].element, "change", err);
        }
    }
    return 0;
}
