/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/cib_facts.h"

#include "cib/cib_request.h"
#include "tools/common/config/xml.h"

#define SET "cluster_property_set"
#define SET_ID "cib-bootstrap-options"

static void
property_add_if_missing(struct mu_cib_edit *edit, struct mu_doc_element *section, const char *name,
                        const char *value)
{
    const char *id = mu_text_make(&edit->tool->arena, SET_ID "-%s", name);
    struct mu_doc_element *set = mu_doc_first_with(section, SET, "id", SET_ID);
    struct mu_doc_element *added;

    MU_DOC_FOREACH(one, section)
    {
        if (mu_doc_first_with(one, "nvpair", "name", name) || mu_doc_find(one, id)) {
            return;
        }
    }
    added = mu_doc_edit(edit->facts, mu_doc_root(edit->facts));
    if (!set) {
        set = mu_doc_add(section, SET);
        mu_doc_set(set, "id", SET_ID);
        mu_doc_set(added, "id", SET_ID);
    }
    mu_xml_add_nvpair(set, id, name, value);
    mu_xml_add_nvpair(added, id, name, value);
}

static struct mu_doc_element *
crm_config_section(const struct mu_cib_edit *edit)
{
    return mu_doc_edit(edit->doc, mu_cib_request_find_section(edit->doc, "crm_config"));
}

void
mu_cib_facts_add(struct mu_cib_edit *edit, const char *cluster_name)
{
    struct mu_doc_element *section = crm_config_section(edit);

    if (!section) {
        return;
    }
    edit->facts = mu_doc_new(SET);
    property_add_if_missing(edit, section, "dc-version", MU_CIB_FACTS_VERSION);
    property_add_if_missing(edit, section, "cluster-infrastructure", "corosync");
    if (cluster_name) {
        property_add_if_missing(edit, section, "cluster-name", cluster_name);
    }
}

void
mu_cib_facts_remove(struct mu_cib_edit *edit)
{
    struct mu_doc_element *section = edit->facts ? crm_config_section(edit) : NULL;
    struct mu_doc_element *set = mu_doc_first_with(section, SET, "id", SET_ID);

    if (!set) {
        return;
    }
    MU_DOC_FOREACH(fact, mu_doc_root(edit->facts))
    {
        const struct mu_doc_element *pair = mu_cib_request_find_to_delete(set, fact);

        if (pair) {
            mu_doc_remove(mu_doc_edit(edit->doc, pair));
        }
    }
    if (!mu_doc_first_node(set) && mu_doc_get(mu_doc_root(edit->facts), "id")) {
        mu_doc_remove(set);
    }
}
