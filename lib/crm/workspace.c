/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/workspace.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "doc/doc_query.h"
#include "model/names.h"

enum {
    PROPOSALS_COUNT_MAX = 512,
    SCHEMA_PROMOTED_MINOR = 7, /* pacemaker-3.7 knows the new role names. */
};

static const struct mu_doc_element *
configuration_find(const struct mu_doc *cib)
{
    const struct mu_doc_element *root = mu_doc_root(cib);

    if (mu_doc_is(root, "configuration")) {
        return root;
    }
    return mu_doc_is(root, "cib") ? mu_doc_first_named(root, "configuration")
                                  : NULL;
}

/* An absent or unknown schema is taken for a new one. */
static bool
schema_has_promoted(const char *schema)
{
    static const char prefix[] = "pacemaker-";
    int64_t major;
    int64_t minor;
    const char *dot;
    char digits[8];

    if (!schema || strncmp(schema, prefix, sizeof(prefix) - 1) != 0) {
        return true;
    }
    schema += sizeof(prefix) - 1;
    dot = strchr(schema, '.');
    if (!dot || dot == schema || (size_t)(dot - schema) >= sizeof(digits)) {
        return true;
    }
    (void)mu_text_format(digits, sizeof(digits), "%.*s", (int)(dot - schema),
                         schema);
    if (mu_text_parse_int64(digits, &major) < 0 ||
        mu_text_parse_int64(dot + 1, &minor) < 0) {
        return true;
    }
    return major > 3 || (major == 3 && minor >= SCHEMA_PROMOTED_MINOR);
}

int
mu_workspace_open(struct mu_workspace *workspace, struct mu_arena *arena,
                  const struct mu_doc *cib, struct mu_report *report)
{
    const struct mu_doc_element *configuration = configuration_find(cib);

    *workspace = (struct mu_workspace){.arena = arena, .report = report};
    if (!configuration) {
        mu_report_error(report, MU_CODE_VALUE, NULL,
                        "expected a <cib> document with a <configuration> "
                        "element");
        return -EBADMSG;
    }
    workspace->doc = mu_doc_new("configuration");
    workspace->configuration = mu_doc_make_copy(workspace->doc, configuration);
    mu_doc_set_root(workspace->doc, workspace->configuration);
    workspace->has_promoted =
        schema_has_promoted(mu_doc_get(mu_doc_root(cib), "validate-with"));
    mu_index_init(&workspace->index, arena);
    mu_workspace_enter(workspace, workspace->configuration);
    return 0;
}

void
mu_workspace_save(const struct mu_workspace *workspace, struct mu_doc *cib)
{
    struct mu_doc_element *old = mu_doc_edit(cib, configuration_find(cib));
    struct mu_doc_element *copy =
        mu_doc_make_copy(cib, workspace->configuration);

    mu_assert(old);
    if (old == mu_doc_root(cib)) {
        mu_doc_set_root(cib, copy);
        return;
    }
    mu_doc_insert_before(old, copy);
    mu_doc_remove(old);
}

void
mu_workspace_close(struct mu_workspace *workspace)
{
    mu_doc_free(workspace->doc);
    workspace->doc = NULL;
}

struct mu_doc_element *
mu_workspace_section_get(struct mu_workspace *workspace, const char *name)
{
    static const char *const order[] = {
        "crm_config",   "nodes",      "resources",        "constraints",
        "tags",         "acls",       "fencing-topology", "alerts",
        "rsc_defaults", "op_defaults"};
    struct mu_doc_element *section = mu_workspace_section_find(workspace, name);
    size_t place = 0;

    if (section) {
        return section;
    }
    section = mu_doc_make(workspace->doc, name);
    while (place < sizeof(order) / sizeof(order[0]) &&
           strcmp(order[place], name) != 0) {
        place++;
    }
    while (++place < sizeof(order) / sizeof(order[0])) {
        struct mu_doc_element *later =
            mu_workspace_section_find(workspace, order[place]);

        if (later) {
            mu_doc_insert_before(later, section);
            return section;
        }
    }
    mu_doc_append(workspace->configuration, section);
    return section;
}

struct mu_doc_element *
mu_workspace_section_find(const struct mu_workspace *workspace,
                          const char *name)
{
    return mu_doc_first_named(workspace->configuration, name);
}

struct mu_doc_element *
mu_workspace_find(const struct mu_workspace *workspace, const char *id)
{
    uint32_t position = mu_index_find(&workspace->index, id);

    return position == MU_INDEX_NONE ? NULL : workspace->owners.items[position];
}

/* References carry an attribute of the same name that is no id of theirs. */
static bool
has_xml_id(const struct mu_doc_element *element)
{
    static const char *const others[] = {"node",   "resource_ref", "obj_ref",
                                         "role",   "acl_target",   "acl_group",
                                         "#member"};

    return !MU_ANY(other, others, MU_COUNT(others), strcmp(mu_doc_name(element), *other) == 0);
}

struct mu_doc_element *
mu_workspace_object(const struct mu_workspace *workspace, const char *name)
{
    struct mu_doc_element *element = mu_workspace_find(workspace, name);
    static const char *const sections[] = {"nodes", "acls"};

    if (element && mu_kinds_of(element) != MU_KIND_NONE) {
        return element;
    }
    if (mu_kinds_by_keyword(name) == MU_KIND_FENCING) {
        return mu_workspace_section_find(workspace, "fencing-topology");
    }
    for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
        struct mu_doc_element *section =
            mu_workspace_section_find(workspace, sections[i]);

        for (element = section ? mu_doc_first(section) : NULL; element;
             element = mu_doc_next(element)) {
            const char *own =
                mu_doc_name(element) ? mu_kinds_name_of(element) : NULL;

            if (own && strcmp(own, name) == 0 && !has_xml_id(element)) {
                return element;
            }
        }
    }
    return NULL;
}

struct mu_doc_element *
mu_workspace_resource(const struct mu_workspace *workspace, const char *id)
{
    struct mu_doc_element *element = mu_workspace_find(workspace, id);

    return element && mu_kinds_is_resource(mu_kinds_of(element)) ? element
                                                                 : NULL;
}

struct mu_doc_element *
mu_workspace_next(const struct mu_workspace *workspace,
                  struct mu_doc_element *object)
{
    struct mu_doc_element *element = object ? object : workspace->configuration;

    do {
        element = mu_doc_walk(element, workspace->configuration);
    } while (element && mu_kinds_of(element) == MU_KIND_NONE);
    return element;
}

void
mu_workspace_enter(struct mu_workspace *workspace,
                   struct mu_doc_element *element)
{
    MU_DOC_FOREACH_IN_TREE (each, element) {
        const char *id = has_xml_id(each) ? mu_doc_get(each, "id") : NULL;

        if (id) {
            (void)mu_workspace_claim(workspace, each, id);
        }
    }
}

void
mu_workspace_leave(struct mu_workspace *workspace,
                   struct mu_doc_element *element)
{
    MU_DOC_FOREACH_IN_TREE (each, element) {
        const char *id = has_xml_id(each) ? mu_doc_get(each, "id") : NULL;
        uint32_t position =
            id ? mu_index_find(&workspace->index, id) : MU_INDEX_NONE;

        if (position != MU_INDEX_NONE &&
            workspace->owners.items[position] == each) {
            workspace->owners.items[position] = NULL;
        }
    }
}

bool
mu_workspace_claim(struct mu_workspace *workspace,
                   struct mu_doc_element *element, const char *id)
{
    uint32_t position = mu_index_find(&workspace->index, id);
    struct mu_doc_element **owner;

    if (position == MU_INDEX_NONE) {
        position = (uint32_t)workspace->owners.count;
        owner = mu_vec_add(workspace->arena, &workspace->owners);
        mu_index_add(&workspace->index, id, position);
    } else {
        owner = &workspace->owners.items[position];
        if (*owner && *owner != element) {
            return false;
        }
    }
    *owner = element;
    if (mu_doc_get(element, "id") != id) {
        mu_doc_set_from(element, "id", id, mu_doc_origin(element, "id"));
    }
    mu_doc_lead(element, "id"); /* As people expect it. */
    return true;
}

void
mu_workspace_release(struct mu_workspace *workspace, const char *id)
{
    uint32_t position = mu_index_find(&workspace->index, id);

    if (position != MU_INDEX_NONE) {
        workspace->owners.items[position] = NULL;
    }
}

void
mu_workspace_claim_new(struct mu_workspace *workspace,
                       struct mu_doc_element *element, const char *base)
{
    const char *id = base;

    for (unsigned i = 0; !mu_workspace_claim(workspace, element, id); i++) {
        id = mu_text_make(workspace->arena, "%s-%u", base, i);
    }
}

void
mu_workspace_drop(struct mu_workspace *workspace, struct mu_doc_element *object)
{
    mu_workspace_leave(workspace, object);
    mu_doc_remove(object);
}

size_t
mu_workspace_names(const struct mu_workspace *workspace, const char **names,
                   size_t names_max)
{
    size_t count = 0;
    struct mu_doc_element *object = mu_workspace_next(workspace, NULL);

    for (; object && count < names_max;
         object = mu_workspace_next(workspace, object)) {
        const char *name = mu_kinds_name_of(object);

        if (name) {
            names[count++] = name;
        }
    }
    return count;
}

/* Returns the bundle whose implied resources have names like 'name', or null. */
static const char *
bundle_of_part(struct mu_workspace *workspace, const char *name)
{
    char *id = mu_arena_strdup(workspace->arena, name);

    for (size_t at = strlen(id); at-- > 0;) {
        if (id[at] != '-' && id[at] != ':') {
            continue;
        }
        id[at] = '\0';
        if (mu_doc_is(mu_workspace_find(workspace, id), "bundle")) {
            return id;
        }
    }
    return NULL;
}

int
mu_workspace_missing(struct mu_workspace *workspace, const struct mu_word *word,
                     const char *what, const char *name)
{
    const char **names;
    size_t count;
    const char *bundle = strcmp(what, "resource") == 0 ? bundle_of_part(workspace, name) : NULL;
    int r;

    if (bundle) {
        return mu_report_error(workspace->report, MU_CODE_MISSING, word,
                               "resource \"%.80s\" not found in the configuration: the parts of "
                               "a bundle are implied; specify the bundle \"%.80s\", or restart "
                               "one replica with \"muster node fence %.80s-N\"",
                               name, bundle, bundle);
    }
    r = mu_report_error(workspace->report, MU_CODE_MISSING, word,
                        "%s \"%.80s\" not found%s", what, name,
                        mu_names_is_among(name, "then with and")
                            ? "; separate resource names with spaces only"
                            : "");

    /* Looking at all names for each of thousands would take minutes. */
    if (workspace->report->errors_count > MU_REPORT_TOLD_MAX) {
        return r;
    }
    names = mu_arena_new(workspace->arena, const char *, PROPOSALS_COUNT_MAX);
    count = mu_workspace_names(workspace, names, PROPOSALS_COUNT_MAX);
    mu_report_suggest(workspace->report, name, names, count);
    return r;
}
