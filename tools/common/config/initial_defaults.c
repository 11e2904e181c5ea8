/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/initial_defaults.h"

#include <string.h>

#include "cib/cib_request.h"
#include "tools/common/config/xml.h"

#define NAMES(name) name, "new-cluster-" name, "rsc-options-" name, "default-" name

static const struct initial {
    const char *name;
    const char *id;       /* Distinguishes the initial default from a value that a user has set. */
    const char *plain_id; /* Replaces 'id' when a user changes the value. */
    const char *property; /* The deprecated form, which the default would overrule. */
    const char *value;
    const char *purpose;
} DEFAULTS[] = {
    {NAMES("resource-stickiness"), "1",
     "resources stay where they are running; set resource-stickiness=0 to spread them whenever a "
     "node joins"},
    {NAMES("migration-threshold"), "3", "a resource that keeps failing moves"},
    {NAMES("failure-backoff"), "10s", "a resource that fails on all nodes is retried"},
    {0},
};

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
edited_default_rename(struct mu_doc *doc, const struct initial *one)
{
    const struct mu_doc_element *root = mu_doc_root(doc);
    const struct mu_doc_element *pair = mu_doc_find(root, one->id);
    const char *value = mu_doc_get(pair, "value");

    if (value && strcmp(value, one->value) != 0 && !mu_doc_find(root, one->plain_id)) {
        mu_doc_set(mu_doc_edit(doc, pair), "id", one->plain_id);
    }
}

static bool
is_set(const struct mu_doc *doc, const struct initial *one)
{
    return mu_xml_search(mu_cib_request_find_section(doc, "rsc_defaults"), "nvpair", "name",
                         one->name) ||
           mu_xml_search(mu_cib_request_find_section(doc, "crm_config"), "nvpair", "name",
                         one->property);
}

void
mu_initial_defaults_add(struct mu_cib_edit *edit, bool is_whole)
{
    MU_XML_AUTO struct mu_doc *before = NULL;
    bool is_complete = true;
    bool is_new;

    for (const struct initial *one = DEFAULTS; one->name; one++) {
        edited_default_rename(edit->doc, one);
        is_complete &= is_set(edit->doc, one);
    }
    if (!edit->base || edit->tool->file || !has_children(edit->doc, "resources") || is_complete ||
        mu_doc_parse(mu_cib_edit_before(edit), &before, NULL)) {
        return;
    }
    is_new = !has_children(before, "resources") && !has_children(before, "constraints") &&
             !has_children(before, "rsc_defaults");
    for (const struct initial *one = DEFAULTS; one->name; one++) {
        if (is_set(edit->doc, one) ||
            (!is_new && !(is_whole && mu_doc_find(mu_doc_root(before), one->id)))) {
            continue;
        }
        mu_xml_add_nvpair(rsc_defaults_set_get(edit->doc), one->id, one->name, one->value);
        if (is_new) {
            mu_tool_say(edit->tool, "new cluster: added rsc_defaults %s=%s, so that %s", one->name,
                        one->value, one->purpose);
        }
    }
}
