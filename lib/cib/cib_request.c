/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/cib_request.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "cib/cib_schema.h"
#include "cib/cib_update.h"
#include "cib/cib_upgrade.h"
#include "doc/doc_patch.h"
#include "doc/doc_path.h"
#include "doc/doc_query.h"
#include "model/names.h"

static const struct {
    const char *name;
    const char *members;
} sections[] = {
    {"crm_config", "cluster_property_set"},
    {"nodes", "node"},
    {"resources", "primitive group clone master bundle template"},
    {"constraints", "rsc_location rsc_colocation rsc_order rsc_ticket"},
    {"rsc_defaults", ""},
    {"op_defaults", ""},
    {"fencing-topology", "fencing-level"},
    {"tags", "tag"},
    {"alerts", "alert"},
    {"acls", "acl_role acl_target acl_group"},
};
enum { REQUIRED_SECTIONS_COUNT = 4 };

/* A request in progress. */
struct work {
    struct mu_arena *arena;
    struct mu_doc *doc;
    struct mu_cib_request *request;
    const char *scope;
    const struct mu_doc_element *input;
};

/* Returns the section of the configuration that is called 'name' or, with
 * 'has_members', that holds such elements; or null. */
static const char *
section_name(const char *name, bool has_members)
{
    for (size_t i = 0; name && i < sizeof(sections) / sizeof(sections[0]); i++) {
        if (strcmp(name, sections[i].name) == 0 ||
            (has_members && mu_names_is_among(name, sections[i].members))) {
            return sections[i].name;
        }
    }
    return NULL;
}

static void
empty_sections_add(struct mu_doc_element *configuration)
{
    for (size_t i = 0; i < REQUIRED_SECTIONS_COUNT; i++) {
        (void)mu_doc_add(configuration, sections[i].name);
    }
}

struct mu_doc *
mu_cib_request_make_empty_cib(int64_t epoch)
{
    struct mu_doc *doc = mu_doc_new("cib");
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    mu_doc_set(root, "crm_feature_set", MU_CIB_UPDATE_FEATURE_SET);
    mu_doc_set(root, "validate-with", MU_CIB_SCHEMA_LATEST_NAME);
    mu_cib_update_counter_set(root, "epoch", epoch);
    mu_doc_set(root, "num_updates", "0");
    mu_doc_set(root, "admin_epoch", "0");
    empty_sections_add(mu_doc_add(root, "configuration"));
    (void)mu_doc_add(root, "status");
    return doc;
}

const struct mu_doc_element *
mu_cib_request_find_section(const struct mu_doc *doc, const char *scope)
{
    const struct mu_doc_element *root = mu_doc_root(doc);
    const struct mu_doc_element *configuration =
        mu_doc_is(root, "configuration") ? root : mu_doc_first_named(root, "configuration");

    if (section_name(scope, false)) {
        return configuration ? mu_doc_first_named(configuration, scope) : NULL;
    }
    if (mu_text_equal_or_null(scope, "status")) {
        return mu_doc_first_named(root, scope);
    }
    return mu_text_equal_or_null(scope, "configuration") ? configuration : root;
}

static struct mu_doc_element *
section_get(const struct work *work, bool may_create)
{
    const struct mu_doc_element *found = mu_cib_request_find_section(work->doc, work->scope);
    const struct mu_doc_element *configuration =
        mu_cib_request_find_section(work->doc, "configuration");

    if (!found && may_create && configuration && section_name(work->scope, false)) {
        return mu_doc_add(mu_doc_edit(work->doc, configuration), work->scope);
    }
    return mu_doc_edit(work->doc, found);
}

static bool
has_name(const struct mu_doc_element *element, const char *name)
{
    return name && mu_text_casecmp(mu_doc_name(element), name) == 0;
}

static bool
is_match(const struct mu_doc_element *element, const struct mu_doc_element *pattern,
         bool by_attributes)
{
    const char *id = mu_doc_get(pattern, "id");

    if (!has_name(element, mu_doc_name(pattern)) ||
        (id && !mu_text_equal_or_null(id, mu_doc_get(element, "id")))) {
        return false;
    }
    for (unsigned i = 0; by_attributes && i < mu_doc_attributes_count(pattern); i++) {
        const char *value = mu_doc_get(element, mu_doc_attribute_name(pattern, i));

        if (!value || mu_text_casecmp(value, mu_doc_attribute_value(pattern, i)) != 0) {
            return false;
        }
    }
    return true;
}

/* 'top' itself never matches. */
static const struct mu_doc_element *
match_find(const struct mu_doc_element *top, const struct mu_doc_element *pattern,
           bool by_attributes)
{
    const struct mu_doc_element *one = top ? mu_doc_walk(top, top) : NULL;

    while (one && !is_match(one, pattern, by_attributes)) {
        one = mu_doc_walk(one, top);
    }
    return one;
}

const struct mu_doc_element *
mu_cib_request_find_to_delete(const struct mu_doc_element *top,
                              const struct mu_doc_element *pattern)
{
    return match_find(top, pattern, true);
}

/* Merges the input into the first element in or below 'top' with its name and
 * id. */
static int
input_merge_into_match(const struct work *work, struct mu_doc_element *top)
{
    const char *id = mu_doc_get(work->input, "id");

    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if (mu_doc_is(one, mu_doc_name(work->input)) &&
            mu_text_equal_or_null(mu_doc_get(one, "id"), id)) {
            mu_cib_update_merge(work->doc, one, work->input);
            if (work->request->is_v3 && work->request->kind == MU_CIB_REQUEST_CREATE) {
                mu_doc_copy_attributes(one, work->input); /* Only --modify expands NAME++. */
            }
            return 0;
        }
    }
    return -ENXIO;
}

static void
input_append(const struct work *work, struct mu_doc_element *parent)
{
    mu_doc_append(parent, mu_doc_make_copy(work->doc, work->input));
    work->request->touched = parent;
}

static void
element_replace_with_input(const struct work *work, const struct mu_doc_element *old)
{
    /* So an identical <configuration> keeps the epoch, but an identical part of it does not. */
    work->request->touched = work->request->is_v3 ? mu_doc_parent(old) : NULL;
    mu_doc_insert_before(mu_doc_edit(work->doc, old), mu_doc_make_copy(work->doc, work->input));
    mu_doc_remove(mu_doc_edit(work->doc, old));
}

static int
xpath_delete(const struct work *work, const struct mu_doc_path *found)
{
    for (size_t i = 0; i < found->count && (i == 0 || work->request->is_multiple); i++) {
        if (found->items[i] == mu_doc_root(work->doc)) {
            return -EINVAL;
        }
        mu_doc_remove(mu_doc_edit(work->doc, found->items[i]));
    }
    return 0;
}

static int
xpath_apply(const struct work *work)
{
    enum mu_cib_request_kind kind = work->request->kind;
    struct mu_doc_path found = {.count = 0};
    struct mu_doc_element *first;

    if (mu_doc_path_find(work->doc, work->scope, work->arena, &found, NULL)) {
        return kind == MU_CIB_REQUEST_DELETE && !work->request->is_live ? 0 : -ENXIO;
    }
    if (kind == MU_CIB_REQUEST_DELETE) {
        return xpath_delete(work, &found);
    }
    if (found.count == 0 || !work->input) {
        return -ENXIO;
    }
    first = mu_doc_edit(work->doc, found.items[0]);
    if (kind == MU_CIB_REQUEST_CREATE) {
        input_append(work, first);
    } else if (kind == MU_CIB_REQUEST_MODIFY && work->request->is_live &&
               mu_doc_is(first, mu_doc_name(work->input))) {
        mu_cib_update_merge(work->doc, first, work->input);
    } else if (kind == MU_CIB_REQUEST_MODIFY) {
        return input_merge_into_match(work, first);
    } else if (!mu_doc_parent(first)) {
        mu_doc_set_root(work->doc, mu_doc_make_copy(work->doc, work->input));
        work->request->touched = mu_cib_request_find_section(work->doc, "configuration");
    } else if (work->request->is_live) {
        element_replace_with_input(work, first);
    } else {
        input_append(work, mu_doc_parent(first));
        mu_doc_remove(first);
    }
    return 0;
}

static int
modify_apply(struct work *work)
{
    struct mu_doc_element *top = section_get(work, true);

    if (!top) {
        return -EINVAL;
    }
    if (input_merge_into_match(work, top) == 0) {
        return 0;
    }
    if (!work->request->allows_create) {
        return -ENXIO;
    }
    if (work->request->is_live && !work->scope) {
        work->scope = section_name(mu_doc_name(work->input), true);
        top = section_get(work, true);
    }
    if (top && input_merge_into_match(work, top)) {
        input_append(work, top);
    }
    return 0;
}

static int
create_apply(struct work *work)
{
    bool is_live = work->request->is_live;
    struct mu_doc_element *section;
    bool is_section;

    if (is_live && !work->scope) {
        work->scope = section_name(mu_doc_name(work->input), true);
    }
    if (!work->scope || mu_names_is_among(work->scope, "all cib") ||
        mu_doc_is(work->input, "cib")) {
        work->scope = NULL;
        return modify_apply(work);
    }
    section = section_get(work, is_live);
    is_section = has_name(work->input, work->scope);
    for (const struct mu_doc_element *one = is_section ? mu_doc_first(work->input) : work->input;
         one; one = is_section ? mu_doc_next(one) : NULL) {
        const char *name = mu_doc_name(one);
        const char *id = mu_doc_get(one, "id");

        work->request->subject = one;
        if (!section) {
            return -EINVAL;
        }
        if (id ? mu_doc_first_with(section, name, "id", id) : mu_doc_first_named(section, name)) {
            return -EEXIST;
        }
        mu_cib_update_merge(work->doc, mu_doc_add(section, name), one);
    }
    return 0;
}

static int
replace_whole_cib(struct work *work)
{
    struct mu_doc_element *root = mu_doc_edit(work->doc, mu_doc_root(work->doc));
    bool is_live = work->request->is_live;

    if ((!is_live || mu_doc_get(work->input, "epoch")) &&
        mu_cib_update_version_cmp(work->input, root, 3) < 0) {
        return -ESTALE;
    }
    if (is_live) {
        work->input = mu_doc_first_named(work->input, "configuration");
        if (!work->input || !mu_doc_first(root)) {
            return -EINVAL;
        }
        element_replace_with_input(work, mu_doc_first(root));
        return 0;
    }
    root = mu_doc_make_copy(work->doc, work->input);
    mu_doc_set_root(work->doc, root);
    if (!mu_doc_first_named(root, "status")) {
        (void)mu_doc_add(root, "status");
    }
    return 0;
}

static int
replace_apply(struct work *work)
{
    const char *name = mu_doc_name(work->input);
    const struct mu_doc_element *found;

    if (mu_doc_is(work->input, "cib")) {
        return replace_whole_cib(work);
    }
    if (has_name(work->input, work->scope)) {
        work->scope = NULL;
    }
    found = match_find(section_get(work, false), work->input, false);
    if (!found && work->request->is_live && !work->scope && section_name(name, false)) {
        work->scope = name;
        found = section_get(work, true);
    }
    if (!found) {
        return work->request->is_v3 && !section_get(work, false) ? -EINVAL : -ENXIO;
    }
    element_replace_with_input(work, found);
    return 0;
}

/* A missing element counts as deleted. */
static int
delete_matches(const struct work *work)
{
    const struct mu_doc_element *top = section_get(work, false);
    bool is_section = has_name(work->input, work->scope);

    for (const struct mu_doc_element *one = is_section ? mu_doc_first(work->input) : work->input;
         one; one = is_section ? mu_doc_next(one) : NULL) {
        const struct mu_doc_element *found = mu_cib_request_find_to_delete(top, one);

        if (found) {
            mu_doc_remove(mu_doc_edit(work->doc, found));
        }
    }
    return 0;
}

int
mu_cib_request_patch_check_version(const struct mu_doc *cib, const struct mu_doc *patch,
                                   bool is_live)
{
    const struct mu_doc_element *version = mu_doc_first_named(mu_doc_root(patch), "version");
    const struct mu_doc_element *source = version ? mu_doc_first_named(version, "source") : NULL;
    const struct mu_doc_element *target = version ? mu_doc_first_named(version, "target") : NULL;
    int order;

    if (!source || (is_live && !mu_doc_get(source, "epoch"))) {
        return 0;
    }
    /* In a cluster, num_updates moves with every change of the status. */
    order = mu_cib_update_version_cmp(source, mu_doc_root(cib), is_live ? 2 : 3);
    if (order > 0) {
        return -EAGAIN;
    }
    return order < 0 || (!is_live && target && mu_cib_update_version_cmp(target, source, 3) <= 0)
               ? -ESTALE
               : 0;
}

static int
patch_apply(const struct work *work)
{
    const struct mu_doc *input = work->request->input;
    int rc = mu_cib_request_patch_check_version(work->doc, input, work->request->is_live);

    if (rc == 0 && !mu_text_equal_or_null(mu_doc_get(work->input, "format"), "2")) {
        return -EBADMSG;
    }
    if (rc == 0 && mu_doc_patch_apply_exact(work->arena, work->doc, input, NULL)) {
        return -EBADMSG;
    }
    return rc;
}

static void
version_counter_increment(struct mu_doc_element *root, const char *name)
{
    mu_cib_update_counter_set(root, name, mu_cib_update_counter_get(root, name, 0) + 1);
}

static void
erase_cib(struct mu_doc_element *root, bool is_live)
{
    while (mu_doc_first_node(root)) {
        mu_doc_remove(mu_doc_first_node(root));
    }
    empty_sections_add(mu_doc_add(root, "configuration"));
    if (!is_live) {
        (void)mu_doc_add(root, "status");
        version_counter_increment(root, "admin_epoch");
    }
}

static void
upgrade_schema(const struct work *work, struct mu_doc_element *root)
{
    if (mu_cib_upgrade_to(work->arena, work->doc,
                          work->request->is_v3 ? MU_CIB_SCHEMA_4_0 : MU_CIB_SCHEMA_LATEST)) {
        version_counter_increment(root, "admin_epoch");
        mu_doc_set(root, "epoch", "1");
        mu_doc_set(root, "num_updates", "1");
    }
}

int
mu_cib_request_apply(struct mu_arena *arena, struct mu_doc *doc, struct mu_cib_request *request)
{
    struct work work = {arena, doc, request, request->scope,
                        request->input ? mu_doc_root(request->input) : NULL};
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    request->subject = request->touched = NULL;
    if (work.scope && mu_doc_is(work.input, "cib")) {
        work.input = mu_cib_request_find_section(request->input, work.scope);
    }
    if (request->is_xpath && request->kind <= MU_CIB_REQUEST_DELETE &&
        (request->kind != MU_CIB_REQUEST_CREATE || request->is_live)) {
        return xpath_apply(&work);
    }
    if (!work.input && request->kind <= MU_CIB_REQUEST_PATCH) {
        return -EINVAL;
    }
    switch (request->kind) {
    case MU_CIB_REQUEST_CREATE:
        return create_apply(&work);
    case MU_CIB_REQUEST_MODIFY:
        return modify_apply(&work);
    case MU_CIB_REQUEST_REPLACE:
        return replace_apply(&work);
    case MU_CIB_REQUEST_DELETE:
        return delete_matches(&work);
    case MU_CIB_REQUEST_PATCH:
        return patch_apply(&work);
    case MU_CIB_REQUEST_ERASE:
        erase_cib(root, request->is_live);
        break;
    case MU_CIB_REQUEST_BUMP:
        version_counter_increment(root, "epoch");
        break;
    case MU_CIB_REQUEST_UPGRADE:
        upgrade_schema(&work, root);
        break;
    }
    return 0;
}
