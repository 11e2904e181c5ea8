/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/pairs.h"

#include <string.h>

#include "base/text.h"
#include "doc/doc_child.h"
#include "model/option.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/dialect.h"

static const struct {
    const char *name;
    const char *parent; /* Null: <cib>. */
    const char *set;
    const char *set_id; /* Null: made from the node's id. */
    enum mu_option_scope scope;
} sections[] = {
    [MU_PCMK_SECTION_CLUSTER] = {"crm_config", "configuration", "cluster_property_set",
                                 "cib-bootstrap-options", MU_SCOPE_CLUSTER},
    [MU_PCMK_SECTION_TICKETS] = {"tickets", "status", "instance_attributes", "status-tickets",
                                 MU_SCOPE_NODE},
    [MU_PCMK_SECTION_RSC_DEFAULTS] = {"rsc_defaults", "configuration", "meta_attributes",
                                      "rsc_defaults-options", MU_SCOPE_RESOURCE},
    [MU_PCMK_SECTION_OP_DEFAULTS] = {"op_defaults", "configuration", "meta_attributes",
                                     "op_defaults-options", MU_SCOPE_OPERATION},
    [MU_PCMK_SECTION_NODES] = {"nodes", "configuration", "instance_attributes", NULL,
                               MU_SCOPE_NODE},
    [MU_PCMK_SECTION_STATUS] = {"status", NULL, "instance_attributes", NULL, MU_SCOPE_NODE},
};

enum mu_pcmk_section
mu_pcmk_pairs_parse_section(const char *type)
{
    enum mu_pcmk_section section = MU_PCMK_SECTION_CLUSTER;

    if (mu_text_casecmp(type, "reboot") == 0) {
        return MU_PCMK_SECTION_STATUS;
    }
    if (mu_text_casecmp(type, "forever") == 0) {
        return MU_PCMK_SECTION_NODES;
    }
    while (section < MU_PCMK_SECTION_UNKNOWN && strcmp(sections[section].name, type) != 0) {
        section++;
    }
    return section;
}

const char *
mu_pcmk_pairs_section_name(enum mu_pcmk_section section)
{
    return sections[section].name;
}

const char *
mu_pcmk_pairs_node_name(const struct mu_doc_element *element, const char **ret_type)
{
    *ret_type = NULL;
    if (mu_doc_is(element, "node")) {
        if (!mu_doc_attribute_equals(element, "type", "remote") &&
            !mu_doc_attribute_equals(element, "type", "ping")) {
            *ret_type = "cluster";
        }
        return mu_doc_get(element, "uname");
    }
    if (mu_doc_is(element, "nvpair") && mu_doc_attribute_equals(element, "name", "remote-node") &&
        mu_doc_is(mu_doc_parent(element), "meta_attributes")) {
        *ret_type = "guest";
        return mu_doc_get(element, "value");
    }
    if (mu_doc_is(element, "primitive") && mu_doc_attribute_equals(element, "type", "remote") &&
        mu_doc_attribute_equals(element, "provider", "pacemaker")) {
        *ret_type = "remote";
        return mu_doc_get(element, "id");
    }
    return mu_doc_is(element, "node_state") &&
                   mu_doc_attribute_equals(element, "remote_node", "true")
               ? mu_doc_get(element, "id")
               : NULL;
}

bool
mu_pcmk_pairs_select_node(struct mu_pcmk_pairs *pairs, const struct mu_doc *doc, const char *name)
{
    const struct mu_doc_element *found = NULL;
    const char *type;

    /* Of names that differ only in case, the exact one wins. */
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc))
    {
        const char *own = mu_pcmk_pairs_node_name(one, &type);

        if (own && strcmp(own, name) == 0) {
            found = one;
            break;
        }
        if (own && !found && mu_text_casecmp(own, name) == 0) {
            found = one;
        }
    }
    if (!found) {
        return false;
    }
    pairs->is_remote =
        !mu_doc_is(found, "node") || mu_doc_attribute_equals(found, "type", "remote");
    pairs->node_id =
        pairs->is_remote ? mu_pcmk_pairs_node_name(found, &type) : mu_doc_get(found, "id");
    return pairs->node_id != NULL;
}

/* Returns the element that holds the section, or null. */
static const struct mu_doc_element *
section_parent(const struct mu_pcmk_pairs *pairs, const struct mu_doc *doc)
{
    const struct mu_doc_element *root = mu_doc_root(doc);
    const char *parent = sections[pairs->section].parent;

    return parent && !mu_doc_is(root, parent) ? mu_doc_first_named(root, parent) : root;
}

static const struct mu_doc_element *
section_find(const struct mu_pcmk_pairs *pairs, const struct mu_doc *doc)
{
    const struct mu_doc_element *parent = section_parent(pairs, doc);

    return mu_doc_first_named(parent, sections[pairs->section].name);
}

static bool
is_node_section(const struct mu_pcmk_pairs *pairs)
{
    return !sections[pairs->section].set_id;
}

/* Returns the section, or the node's entry in it; or null. */
static const struct mu_doc_element *
section_or_node_find(const struct mu_pcmk_pairs *pairs, const struct mu_doc *doc)
{
    const struct mu_doc_element *section = section_find(pairs, doc);

    if (!section || !is_node_section(pairs)) {
        return section;
    }
    return mu_doc_first_with(section,
                             pairs->section == MU_PCMK_SECTION_NODES ? "node" : "node_state", "id",
                             pairs->node_id);
}

static const char *
nvset_element_name(const struct mu_pcmk_pairs *pairs)
{
    return pairs->is_utilization && is_node_section(pairs) ? "utilization"
                                                           : sections[pairs->section].set;
}

static bool
is_selected(const struct mu_pcmk_pairs *pairs, const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");

    return mu_doc_is(pair, "nvpair") &&
           (!pairs->id || mu_doc_attribute_equals(pair, "id", pairs->id)) &&
           (!pairs->name ||
            (name && mu_option_is_same(sections[pairs->section].scope, name, pairs->name)));
}

const struct mu_doc_element *
mu_pcmk_pairs_next(const struct mu_pcmk_pairs *pairs, const struct mu_doc *doc,
                   const struct mu_doc_element *pair)
{
    const struct mu_doc_element *top = section_or_node_find(pairs, doc);

    for (pair = pair ? mu_doc_walk(pair, top) : top; pair; pair = mu_doc_walk(pair, top)) {
        const struct mu_doc_element *set = mu_doc_parent(pair);

        if (is_selected(pairs, pair) &&
            (pairs->section == MU_PCMK_SECTION_STATUS ||
             mu_doc_is(set, nvset_element_name(pairs))) &&
            (!pairs->set || mu_doc_attribute_equals(set, "id", pairs->set))) {
            return pair;
        }
    }
    return NULL;
}

const struct mu_doc_element *
mu_pcmk_pairs_by_id(const struct mu_pcmk_pairs *pairs, const struct mu_doc *doc)
{
    const struct mu_doc_element *top = section_find(pairs, doc);
    const struct mu_doc_element *pair = top;

    while (pair && !is_selected(pairs, pair)) {
        pair = mu_doc_walk(pair, top);
    }
    return pair;
}

const char *
mu_pcmk_pairs_nvset_id(const struct mu_pcmk_pairs *pairs, struct mu_arena *arena)
{
    if (pairs->set || !is_node_section(pairs)) {
        return pairs->set ? pairs->set : sections[pairs->section].set_id;
    }
    return mu_text_make(arena, "%s-%s%s", sections[pairs->section].name, pairs->node_id,
                        pairs->is_utilization ? "-utilization" : "");
}

/* Returns the element that holds the sets, or null. */
static struct mu_doc_element *
nvset_parent_ensure(const struct mu_pcmk_pairs *pairs, struct mu_doc *doc)
{
    struct mu_doc_element *owner = mu_doc_edit(doc, section_or_node_find(pairs, doc));
    struct mu_doc_element *parent = mu_doc_edit(doc, section_parent(pairs, doc));

    if (pairs->section == MU_PCMK_SECTION_STATUS) {
        return owner ? mu_doc_ensure_child(owner, "transient_attributes", pairs->node_id) : NULL;
    }
    if (owner || !parent || (is_node_section(pairs) && !pairs->is_remote)) {
        return owner;
    }
    owner = mu_doc_ensure_child(parent, sections[pairs->section].name, NULL);
    if (is_node_section(pairs)) {
        owner = mu_xml_add(
            owner, "node",
            MU_XML_PAIRS("type", "remote", "id", pairs->node_id, "uname", pairs->node_id));
    }
    return owner;
}

struct mu_doc_element *
mu_pcmk_pairs_add(const struct mu_pcmk_pairs *pairs, struct mu_doc *doc, struct mu_arena *arena)
{
    struct mu_doc_element *holder = nvset_parent_ensure(pairs, doc);
    const char *set_id = mu_pcmk_pairs_nvset_id(pairs, arena);
    const char *name = pairs->name ? pairs->name : pairs->id;
    const char *invalid = mu_pcmk_is_v3() && pairs->section == MU_PCMK_SECTION_STATUS ? "#" : ":#";
    char *id = mu_text_make(arena, "%s-%s", set_id, name);
    struct mu_doc_element *pair;

    if (!holder) {
        return NULL;
    }
    for (char *at = strpbrk(id, invalid); at; at = strpbrk(at, invalid)) {
        *at = '.';
    }
    pair = mu_doc_ensure_child(mu_doc_ensure_child(holder, nvset_element_name(pairs), set_id),
                               "nvpair", pairs->id ? pairs->id : id);
    mu_doc_set(pair, "name", name);
    return pair;
}
