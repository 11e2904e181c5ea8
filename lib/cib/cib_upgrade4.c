/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The conversion from schema 3.10 to 4.0. New elements get the ids that Pacemaker gives them.
 * A setting that Muster obeys and 4.0 cannot express is kept, so the conversion fails. */

#include <string.h>

#include "base/value.h"
#include "base/vec.h"
#include "cib/cib_pin.h"
#include "cib/cib_request.h"
#include "cib/cib_schema.h"
#include "cib/cib_upgrade.h"
#include "doc/doc_query.h"
#include "model/names.h"

#define NEW_ID "pcmk__3_10_upgrade-"

struct upgrade {
    struct mu_arena *arena;
    struct mu_doc *doc;
};

typedef void conversion(const struct upgrade *upgrade, struct mu_doc_element *element);

static bool
is_set(const struct mu_doc_element *element)
{
    return mu_names_is_among(
        mu_doc_name(element),
        "cluster_property_set instance_attributes meta_attributes utilization");
}

static const struct mu_doc_element *
reference_resolve(const struct upgrade *upgrade, const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id-ref");

    return id ? mu_doc_find(mu_doc_root(upgrade->doc), id) : element;
}

static int32_t
set_rank(const struct upgrade *upgrade, const struct mu_doc_element *set)
{
    return mu_doc_is(set, "cluster_property_set") &&
                   mu_doc_attribute_equals(set, "id", "cib-bootstrap-options")
               ? INT32_MAX
               : mu_value_score(mu_doc_get(reference_resolve(upgrade, set), "score"), 0);
}

/* Moves the sets of 'owner' behind its other children, in a stable order by score. */
static void
sets_sort(const struct upgrade *upgrade, struct mu_doc_element *owner)
{
    const struct mu_doc_element *sorted = NULL;

    for (;;) {
        struct mu_doc_element *best = NULL;

        for (struct mu_doc_element *one = mu_doc_first(owner); one != sorted;
             one = mu_doc_next(one)) {
            if (is_set(one) && (!best || set_rank(upgrade, one) > set_rank(upgrade, best))) {
                best = one;
            }
        }
        if (!best) {
            return;
        }
        mu_doc_append(owner, best);
        sorted = sorted ? sorted : best;
    }
}

static void
pair_convert(const struct upgrade *upgrade, struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(reference_resolve(upgrade, pair), "value");

    if (!value) {
        mu_doc_remove(pair);
        return;
    }
    if (name && mu_doc_get(pair, "id-ref")) {
        mu_doc_set(pair, "id",
                   mu_text_make(upgrade->arena, NEW_ID "%s-%s", mu_doc_get(pair, "id-ref"), name));
        mu_doc_set(pair, "value", value);
        mu_doc_unset(pair, "id-ref");
    }
    if (!name || !mu_cib_schema_is_option_removed(pair, MU_CIB_SCHEMA_4_0)) {
        return;
    }
    if (strcmp(name, "stonith-action") == 0) {
        mu_doc_set(pair, "value", "off");
    } else if (strncmp(name, "crmd-", strlen("crmd-")) == 0) {
        mu_doc_set(pair, "name",
                   mu_text_make(upgrade->arena, "%s%s", strstr(name, "timeout") ? "join-" : "",
                                name + strlen("crmd-")));
    } else if (strcmp(name, "remove-after-stop") != 0 || !mu_value_bool(value, false)) {
        mu_doc_remove(pair);
    }
}

static void
master_convert(const struct upgrade *upgrade, struct mu_doc_element *master)
{
    const char *id = mu_text_make(upgrade->arena, NEW_ID "promotable-legacy-%s-meta_attributes",
                                  mu_doc_get(master, "id"));
    struct mu_doc_element *clone = mu_doc_make(upgrade->doc, "clone");
    struct mu_doc_element *set = mu_doc_add(clone, "meta_attributes");
    struct mu_doc_element *pair = mu_doc_add(set, "nvpair");

    mu_doc_copy_attributes(clone, master);
    mu_doc_set(set, "id", id);
    mu_doc_set(set, "score", "INFINITY");
    mu_doc_set(pair, "id", mu_text_make(upgrade->arena, "%s-promotable", id));
    mu_doc_set(pair, "name", "promotable");
    mu_doc_set(pair, "value", "true");
    while (mu_doc_first_node(master)) {
        mu_doc_append(clone, mu_doc_first_node(master));
    }
    mu_doc_insert_before(master, clone);
    mu_doc_remove(master);
}

static void
ping_node_convert(const struct upgrade *upgrade, struct mu_doc_element *node)
{
    const char *name = mu_doc_get(node, "uname");
    struct mu_doc_element *ban = mu_doc_add(
        mu_doc_edit(upgrade->doc, mu_cib_request_find_section(upgrade->doc, "constraints")),
        "rsc_location");

    mu_doc_set(node, "type", "member");
    mu_doc_set(ban, "id", mu_text_make(upgrade->arena, NEW_ID "ping-node-ban-%s", name));
    mu_doc_set(ban, "rsc-pattern", ".*");
    mu_doc_set(ban, "node", name);
    mu_doc_set(ban, "score", "-INFINITY");
    mu_doc_set(ban, "resource-discovery", "never");
}

/* Gives each rule a constraint of its own. The later ones refer to the sets of the first. */
static void
location_split(const struct upgrade *upgrade, struct mu_doc_element *location)
{
    struct mu_doc_element *rule = mu_doc_first_named(location, "rule");

    if (!rule || !mu_doc_next_named(rule, "rule") || mu_doc_first_named(location, "lifetime")) {
        return;
    }
    for (unsigned number = 1; rule; number++, rule = mu_doc_first_named(location, "rule")) {
        struct mu_doc_element *part = mu_doc_make(upgrade->doc, "rsc_location");

        mu_doc_copy_attributes(part, location);
        mu_doc_set(
            part, "id",
            mu_text_make(upgrade->arena, NEW_ID "%s-%u", mu_doc_get(location, "id"), number));
        MU_DOC_FOREACH_NAMED(set, location, "resource_set")
        {
            if (number > 1 && mu_doc_get(set, "id")) {
                mu_doc_set(mu_doc_add(part, "resource_set"), "id-ref", mu_doc_get(set, "id"));
            } else {
                mu_doc_append(part, mu_doc_make_copy(upgrade->doc, set));
            }
        }
        mu_doc_append(part, rule);
        mu_doc_insert_before(location, part);
    }
    mu_doc_remove(location);
}

static void
element_convert(const struct upgrade *upgrade, struct mu_doc_element *element)
{
    if (mu_doc_is(element, "nvpair")) {
        pair_convert(upgrade, element);
    } else if (mu_doc_is(element, "master")) {
        master_convert(upgrade, element);
    } else if (mu_doc_is(element, "node") && mu_doc_attribute_equals(element, "type", "ping")) {
        ping_node_convert(upgrade, element);
    } else if (mu_doc_is(element, "rsc_location")) {
        location_split(upgrade, element);
    } else if (mu_doc_get(element, "masters")) {
        mu_doc_set(element, "promoted-max", mu_doc_get(element, "masters"));
        mu_doc_unset(element, "masters");
    }
}

/* Conversions move elements, so the walk is finished first. */
static void
configuration_convert(const struct upgrade *upgrade, conversion *convert)
{
    struct mu_doc_element *top = mu_doc_edit(upgrade->doc, mu_doc_first(mu_doc_root(upgrade->doc)));
    MU_VEC(struct mu_doc_element *) elements = {0};

    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
        *mu_vec_add(upgrade->arena, &elements) = one;
    }
    for (size_t i = 0; i < elements.count; i++) {
        convert(upgrade, elements.items[i]);
    }
}

bool
mu_cib_upgrade_convert_to_4(struct mu_arena *scratch, struct mu_doc *doc)
{
    const struct upgrade upgrade = {scratch, mu_doc_copy(doc)};
    struct mu_doc_element *old = mu_doc_edit(doc, mu_doc_first(mu_doc_root(doc)));
    bool is_valid;

    (void)mu_cib_pin_anonymous(scratch, upgrade.doc);
    /* As in Pacemaker, a configuration that is valid already keeps its order. */
    if (mu_cib_schema_check(scratch, doc, MU_CIB_SCHEMA_4_0, NULL)) {
        configuration_convert(&upgrade, sets_sort);
        configuration_convert(&upgrade, element_convert);
    }
    is_valid = mu_cib_schema_check(scratch, upgrade.doc, MU_CIB_SCHEMA_4_0, NULL) == 0;
    if (is_valid) {
        mu_doc_insert_before(old, mu_doc_make_copy(doc, mu_doc_first(mu_doc_root(upgrade.doc))));
        mu_doc_remove(old);
    }
    mu_doc_free(upgrade.doc);
    return is_valid;
}
