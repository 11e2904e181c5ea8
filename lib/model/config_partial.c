/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/config_partial.h"

#include "base/text.h"
#include "doc/doc.h"
#include "doc/doc_query.h"
#include "model/names.h"

static const char DETAILS[] =
    "alerts constraints fencing-topology op_defaults operations tags utilization";

/* These define guest nodes, or keep the cluster away from a resource. */
static const char KEPT_META[] =
    "container is-managed maintenance remote-addr remote-node remote-port";

/* All replicas must obey the same options, so a property set keeps its rule. A rule with a
 * reference is the exception, because it would have another meaning without the reference. */
static bool
is_rule_kept(const struct mu_doc_element *rule)
{
    const struct mu_doc_element *owner = rule;

    while (mu_doc_is(owner, "rule")) {
        owner = mu_doc_parent(owner);
    }
    MU_DOC_FOREACH_IN_TREE(element, rule)
    {
        if (mu_doc_get(element, "id-ref")) {
            return false;
        }
    }
    return mu_doc_is(owner, "cluster_property_set");
}

static bool
is_detail(const struct mu_doc_element *element, bool has_levels)
{
    const char *name = mu_doc_get(element, "name");
    const struct mu_doc_element *rule = mu_doc_first_named(element, "rule");

    if (mu_doc_is(mu_doc_parent(element), "meta_attributes")) {
        return !name || !mu_names_is_among(name, KEPT_META);
    }
    /* Without the levels, one of two power supplies would pass for a complete fencing. */
    if (mu_text_equal_or_null(mu_doc_get(element, "class"), "stonith")) {
        return has_levels;
    }
    return mu_names_is_among(mu_doc_name(element), DETAILS) || mu_doc_get(element, "id-ref") ||
           (rule && !is_rule_kept(rule));
}

void
mu_config_partial_strip(struct mu_doc *doc)
{
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));
    bool has_levels = false;

    MU_DOC_FOREACH_IN_TREE(element, root)
    {
        has_levels |= mu_doc_is(element, "fencing-level");
    }
    MU_DOC_FOREACH_IN_TREE(parent, root)
    {
        MU_DOC_FOREACH_SAFE(child, parent)
        {
            if (is_detail(child, has_levels)) {
                mu_doc_remove(child);
            }
        }
    }
}
