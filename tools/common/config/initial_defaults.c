/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/initial_defaults.h"

#include <string.h>

#include "model/cib_request.h"
#include "tools/common/config/xml.h"

/* Distinguishes the initial default from a value that a user has set. */
#define INITIAL_ID "new-cluster-resource-stickiness"
#define INITIAL_VALUE "1"

static bool
has_children(const struct mu_doc *doc, const char *section)
{
    return mu_doc_first(mu_cib_request_find_section(doc, section));
}

/* A set with a rule does not always hold. */
static struct mu_doc_element *
rsc_defaults_set_get(struct mu_doc *doc)
{
    const struct mu_doc_element *section = mu_cib_request_find_section(doc, "rsc_defaults");
    const struct mu_doc_element *set = mu_doc_first_named(section, "meta_attributes");
    struct mu_doc_element *made;

    while (set && mu_doc_first_named(set, "rule")) {
        set = mu_doc_next_named(set, "meta_attributes");
    }
    if (set) {
        return mu_doc_edit(doc, set);
    }
    made = section
               ? mu_doc_edit(doc, section)
               : mu_doc_add(
                     mu_doc_edit(doc, mu_doc_parent(mu_cib_request_find_section(doc, "resources"))),
                     "rsc_defaults");
    return mu_xml_add(made, "meta_attributes", MU_XML_PAIRS("id", "rsc-options"));
}

/* A default that a user has changed is not added again. */
static void
edited_stickiness_rename(struct mu_doc *doc)
{
    static const char plain_id[] = "rsc-options-resource-stickiness";
    const struct mu_doc_element *root = mu_doc_root(doc);
    const struct mu_doc_element *pair = mu_doc_find(root, INITIAL_ID);
    const char *value = mu_doc_get(pair, "value");

    if (value && strcmp(value, INITIAL_VALUE) != 0 && !mu_doc_find(root, plain_id)) {
        mu_doc_set(mu_doc_edit(doc, pair), "id", plain_id);
    }
}

void
mu_initial_defaults_add(struct mu_cib_edit *edit, bool is_whole)
{
    MU_XML_AUTO struct mu_doc *before = NULL;
    bool is_new;
    bool had_default;

    edited_stickiness_rename(edit->doc);
    if (!edit->base || edit->tool->file || !has_children(edit->doc, "resources") ||
        mu_xml_search(mu_cib_request_find_section(edit->doc, "rsc_defaults"), "nvpair", "name",
                      "resource-stickiness") ||
        mu_doc_parse(mu_cib_edit_before(edit), &before, NULL)) {
        return;
    }
    is_new = !has_children(before, "resources") && !has_children(before, "constraints") &&
             !has_children(before, "rsc_defaults");
    had_default = mu_doc_find(mu_doc_root(before), INITIAL_ID);
    if (!is_new && !(is_whole && had_default)) {
        return;
    }
    mu_xml_add_nvpair(rsc_defaults_set_get(edit->doc), INITIAL_ID, "resource-stickiness",
                      INITIAL_VALUE);
    if (is_new) {
        mu_tool_say(edit->tool, "new cluster: added rsc_defaults resource-stickiness=1, so "
                                "that resources stay where they are running; set "
                                "resource-stickiness=0 to spread them whenever a node joins");
    }
}
