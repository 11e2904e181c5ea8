/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/configure/xml_merge.h"

#include <stdint.h>
#include <string.h>

#include "base/index.h"
#include "base/vec.h"
#include "doc/doc_child.h"
#include "model/cib_pacemaker3.h"
#include "cib/cib_pin.h"
#include "cib/cib_request.h"
#include "tools/common/config/xml.h"

/* Which element of a section has an id. */
struct owners {
    struct mu_arena *arena;
    struct mu_index index;                 /* Id to position in 'items'. */
    MU_VEC(struct mu_doc_element *) items; /* Null: it has gone. */
};

static const char *const sections[] = {
    "crm_config",       "nodes",        "resources", "constraints",
    "fencing-topology", "acls",         "tags",      "alerts",
    "op_defaults",      "rsc_defaults", NULL,
};

/* Notes the ids in and below 'top': it stands for them from now on. */
static void
owners_note(struct owners *owners, struct mu_doc *doc,
            const struct mu_doc_element *top)
{
    MU_DOC_FOREACH_IN_TREE(element, top) {
        const char *id = mu_doc_get(element, "id");
        uint32_t at = id ? mu_index_find(&owners->index, id) : MU_INDEX_NONE;

        if (id && at == MU_INDEX_NONE) {
            at = (uint32_t)owners->items.count;
            (void)mu_index_add(&owners->index, id, at);
            (void)mu_vec_add(owners->arena, &owners->items);
        }
        /* The first one counts, as everywhere. */
        if (id && !owners->items.items[at]) {
            owners->items.items[at] = mu_doc_edit(doc, element);
        }
    }
}

/* Options merge pair by pair. */
static void
update_set(struct mu_doc *doc, struct mu_doc_element *old,
           const struct mu_doc_element *source)
{
    MU_DOC_FOREACH(one, source) {
        const char *name = mu_doc_get(one, "name");
        const char *value = mu_doc_get(one, "value");
        struct mu_doc_element *there =
            name ? mu_doc_edit(doc, mu_doc_first_with(old, "nvpair", "name", name)) : NULL;

        if (there && value) {
            mu_doc_set(there, "value", value);
        } else if (!there) {
            mu_doc_append(old, mu_doc_make_copy(doc, one));
        }
    }
}

static void
owners_forget(struct owners *owners, const struct mu_doc_element *top)
{
    MU_DOC_FOREACH_IN_TREE(element, top) {
        const char *id = mu_doc_get(element, "id");
        uint32_t at = id ? mu_index_find(&owners->index, id) : MU_INDEX_NONE;

        if (at != MU_INDEX_NONE && owners->items.items[at] == element) {
            owners->items.items[at] = NULL;
        }
    }
}

static void
update_section(struct mu_doc *doc, struct mu_doc_element *configuration,
               const struct mu_doc_element *source)
{
    struct mu_doc_element *section = mu_doc_ensure_child(configuration, mu_doc_name(source), NULL);
    struct mu_arena arena;
    struct owners owners = {.arena = &arena};

    mu_arena_init(&arena, SIZE_MAX);
    mu_index_init(&owners.index, &arena);
    owners_note(&owners, doc, section);
    MU_DOC_FOREACH(one, source) {
        const char *id = mu_doc_get(one, "id");
        uint32_t at = id ? mu_index_find(&owners.index, id) : MU_INDEX_NONE;
        struct mu_doc_element *old =
            at == MU_INDEX_NONE ? NULL : owners.items.items[at];
        struct mu_doc_element *new = NULL;

        if (old && (mu_doc_is(one, "cluster_property_set") ||
                    mu_doc_is(one, "meta_attributes"))) {
            update_set(doc, old, one);
            continue;
        }
        new = mu_doc_make_copy(doc, one);
        if (old) {
            mu_doc_insert_before(old, new);
            owners_forget(&owners, old);
            mu_doc_remove(old);
        } else {
            mu_doc_append(section, new);
        }
        owners_note(&owners, doc, new);
    }
    mu_arena_done(&arena);
}

static void
replace_section(struct mu_doc *doc, struct mu_doc_element *configuration,
                const struct mu_doc_element *source)
{
    struct mu_doc_element *old;

    /* A text without nodes says nothing about nodes. */
    if (mu_doc_is(source, "nodes") && !mu_doc_first(source)) {
        return;
    }
    old = mu_doc_edit(doc,
                      mu_doc_first_named(configuration, mu_doc_name(source)));
    if (old) {
        mu_xml_replace(doc, old, source);
    } else {
        mu_doc_append(configuration, mu_doc_make_copy(doc, source));
    }
}

static bool
is_section(const char *name)
{
    for (unsigned i = 0; sections[i]; i++) {
        if (strcmp(sections[i], name) == 0) {
            return true;
        }
    }
    return false;
}

int
mu_xml_merge(struct mu_cib_edit *edit, const char *thing, const char *text,
             size_t size, const char *mode)
{
    struct mu_tool *tool = edit->tool;
    bool is_update = strcmp(mode, "update") == 0;
    const struct mu_doc_element *root = mu_doc_root(edit->doc);
    const struct mu_doc_element *source;
    struct mu_doc_element *target;
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *given = NULL;
    int code = MU_TOOL_OK;

    if (mu_doc_parse(mu_tool_span(text, size), &given, &err)) {
        return mu_tool_fail_errbuf(tool, thing, &err);
    }
    target = mu_doc_edit(edit->doc, mu_cib_request_find_section(edit->doc, "configuration"));
    if (!target) {
        target = mu_doc_add(mu_doc_edit(edit->doc, root), "configuration");
    }
    if (!mu_cib_pacemaker3_is_required(root) &&
        mu_cib_pin_defaults(&tool->arena, given) > 0) {
        mu_tool_warn(tool, "adding globally-unique=true to the clones with clone-node-max above 1, "
                           "because that is the default in a CIB of Pacemaker 3");
    }
    source = mu_doc_root(given);
    if (mu_doc_is(source, "cib")) {
        source = mu_doc_first_named(source, "configuration");
    }
    if (source && mu_doc_is(source, "configuration")) {
        /* Judged as it stands, so that errors have the lines of this text. */
        if (!is_update) {
            code = mu_cib_edit_validate(tool, thing, given);
        }
        for (unsigned i = 0; !is_update && !code && sections[i]; i++) {
            const struct mu_doc_element *old =
                mu_doc_first_named(target, sections[i]);

            if (old && !mu_doc_first_named(source, sections[i]) &&
                strcmp(sections[i], "nodes") != 0) {
                mu_doc_remove(mu_doc_edit(edit->doc, old));
            }
        }
        for (source = mu_doc_first(source); source && !code;
             source = mu_doc_next(source)) {
            (is_update ? update_section : replace_section)(edit->doc, target, source);
        }
    } else if (source && is_section(mu_doc_name(source))) {
        (is_update ? update_section : replace_section)(edit->doc, target, source);
    } else {
        code = mu_tool_fail(
            tool,
            "%s%sline %u: unexpected element <%s>: expected <cib>, "
            "<configuration> or a configuration section; nothing was changed",
            thing, *thing ? ": " : "", mu_doc_line(mu_doc_root(given)),
            mu_doc_name(mu_doc_root(given)));
    }
    return code;
}
