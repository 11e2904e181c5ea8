/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/acl_root.h"

#include <errno.h>
#include <string.h>

#include "base/index.h"
#include "doc/doc_child.h"
#include "model/health_check.h"
#include "model/names.h"

enum privilege {
    POWER_NONE,
    POWER_AGENT,
    POWER_PARAMETERS,
    POWER_ALERTS,
    POWER_ACLS,
};

static bool
has_tag_among(const struct mu_doc_element *element, const char *names)
{
    return mu_names_is_among(mu_doc_name(element), names);
}

/* Returns 'element' or its nearest ancestor with one of 'names', or null. */
static const struct mu_doc_element *
ancestor_find(const struct mu_doc_element *element, const char *names)
{
    while (element && !has_tag_among(element, names)) {
        element = mu_doc_parent(element);
    }
    return element;
}

static bool
affects_enable_acl(const struct mu_doc_element *element)
{
    const struct mu_doc_element *set = ancestor_find(element, "cluster_property_set");

    if (mu_doc_is(element, "nvpair") && !mu_doc_get(element, "id-ref")) {
        return set && mu_text_equal_or_null(mu_doc_get(element, "name"), "enable-acl");
    }
    return set && (mu_doc_get(element, "id-ref") ||
                   mu_doc_first_with(set, "nvpair", "name", "enable-acl"));
}

/* What the attributes of 'element' itself control. */
static enum privilege
privilege_of_attributes(const struct mu_doc_element *element)
{
    const struct mu_doc_element *part;

    if (ancestor_find(element, "acls") || affects_enable_acl(element)) {
        return POWER_ACLS;
    }
    if (ancestor_find(element, "alerts")) {
        return POWER_ALERTS;
    }
    if (!ancestor_find(element, "resources")) {
        return POWER_NONE;
    }
    if (has_tag_among(element, "primitive template bundle")) {
        return POWER_AGENT;
    }
    part = ancestor_find(element, "instance_attributes meta_attributes primitive bundle");
    return mu_doc_is(part, "instance_attributes") || mu_doc_is(part, "bundle") ? POWER_PARAMETERS
                                                                               : POWER_NONE;
}

/* What can be created inside 'element'. */
static enum privilege
privilege_of_new_children(const struct mu_doc_element *element)
{
    if (has_tag_among(element, "cib configuration resources group clone master")) {
        return POWER_AGENT;
    }
    if (has_tag_among(element, "operations op") && ancestor_find(element, "resources")) {
        return POWER_PARAMETERS;
    }
    return mu_doc_is(element, "crm_config") ? POWER_ACLS : POWER_NONE;
}

/* Like privilege_of_attributes(), and follows id-refs: 'referenced' has their targets. */
static enum privilege
privilege_of_element(const struct mu_doc_element *element, const struct mu_index *referenced)
{
    enum privilege privilege = privilege_of_attributes(element);

    for (; element && privilege == POWER_NONE; element = mu_doc_parent(element)) {
        const char *id = mu_doc_get(element, "id");

        if (id && mu_index_find(referenced, id) != MU_INDEX_NONE) {
            privilege = (enum privilege)mu_index_find(referenced, id);
        }
    }
    return privilege;
}

static void
references_collect(struct mu_arena *arena, const struct mu_doc *cib, struct mu_index *referenced)
{
    const struct mu_doc_element *root = mu_doc_root(cib);
    bool has_grown = true;

    mu_index_init(referenced, arena);
    while (has_grown) {
        has_grown = false;
        for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
            const char *target = mu_doc_get(one, "id-ref");
            enum privilege privilege = target ? privilege_of_element(one, referenced) : POWER_NONE;

            has_grown |= privilege != POWER_NONE && mu_index_add(referenced, target, privilege);
        }
    }
}

/* Returns a copy with the elements that a role usually names before they exist. */
static struct mu_doc *
cib_copy_with_placeholders(const struct mu_doc *cib)
{
    struct mu_doc *copy = mu_doc_copy(cib);
    struct mu_doc_element *configuration =
        mu_doc_ensure_child(mu_doc_edit(copy, mu_doc_root(copy)), "configuration", NULL);
    struct mu_doc_element *resources = mu_doc_ensure_child(configuration, "resources", NULL);

    (void)mu_doc_ensure_child(mu_doc_ensure_child(configuration, "alerts", NULL), "alert", NULL);
    (void)mu_doc_ensure_child(resources, "primitive", NULL);
    for (struct mu_doc_element *one = resources; one; one = mu_doc_walk(one, resources)) {
        if (mu_doc_is(one, "primitive")) {
            (void)mu_doc_ensure_child(one, "instance_attributes", NULL);
        }
    }
    return copy;
}

static const char *
privilege_describe(struct mu_arena *arena, enum privilege privilege,
                   const struct mu_doc_element *element)
{
    const struct mu_doc_element *resource =
        ancestor_find(element, "primitive template bundle group clone master");
    const char *id = resource ? mu_doc_get(resource, "id") : NULL;

    if (privilege == POWER_ACLS) {
        return "may change the ACLs or enable-acl";
    }
    if (privilege == POWER_ALERTS) {
        return "may change alerts, whose agents run as hacluster";
    }
    return mu_text_make(arena, "may change the %s of %s",
                        privilege == POWER_AGENT ? "agent" : "parameters", id ? id : "a resource");
}

const char *
mu_acl_root_explain_equivalence(struct mu_arena *arena, const struct mu_doc *cib,
                                const struct mu_acl_user *user)
{
    struct mu_doc *doc = cib_copy_with_placeholders(cib);
    const struct mu_doc_element *root = mu_doc_root(doc);
    const struct mu_acl *acl = mu_acl_evaluate(arena, cib, doc, user);
    const char *reason = NULL;
    struct mu_index referenced;

    references_collect(arena, doc, &referenced);
    for (const struct mu_doc_element *one = root; one && !reason; one = mu_doc_walk(one, root)) {
        if (mu_acl_get_access(acl, one, NULL) == MU_ACL_WRITE && !ancestor_find(one, "status")) {
            enum privilege privilege = privilege_of_element(one, &referenced);

            privilege = privilege == POWER_NONE ? privilege_of_new_children(one) : privilege;
            reason = privilege == POWER_NONE ? NULL : privilege_describe(arena, privilege, one);
        }
    }
    mu_doc_free(doc);
    return reason;
}

/* Returns all attributes of 'cib' that control what runs as root, as one string. */
static const char *
privileged_attributes_join(struct mu_arena *arena, const struct mu_doc *cib)
{
    const struct mu_doc_element *root = mu_doc_root(cib);
    struct mu_text_buffer text;
    struct mu_index referenced;

    references_collect(arena, cib, &referenced);
    mu_text_buffer_init(&text, arena);
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        unsigned count = mu_doc_attributes_count(one);

        if (count == (mu_doc_get(one, "id") ? 1U : 0U) ||
            privilege_of_element(one, &referenced) == POWER_NONE) {
            continue;
        }
        mu_text_buffer_add(&text, "<%s", mu_doc_name(one));
        for (unsigned i = 0; i < count; i++) {
            mu_text_buffer_add(&text, " %s=\"", mu_doc_attribute_name(one, i));
            mu_doc_write_value(mu_doc_attribute_value(one, i), &text);
            mu_text_buffer_add(&text, "\"");
        }
    }
    return text.data;
}

static const char *
nvpair_resolve(const struct mu_doc_element *root, const struct mu_doc_element *nvpair)
{
    const char *target = mu_doc_get(nvpair, "id-ref");
    const char *value = mu_doc_get(nvpair, "value");

    for (const struct mu_doc_element *one = root; target && one; one = mu_doc_walk(one, root)) {
        if (mu_doc_is(one, "nvpair") && mu_text_equal_or_null(mu_doc_get(one, "id"), target)) {
            value = mu_doc_get(one, "value");
        }
    }
    return value ? value : "";
}

/* The parsed configuration has resolved every id-ref, but lacks what no resource uses yet, such as
 * a template. Returns null if it cannot be read. */
static const char *
health_checks_join(struct mu_arena *arena, const struct mu_doc *cib)
{
    const struct mu_doc_element *root = mu_doc_root(cib);
    const struct mu_config *config;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        const char *name = mu_doc_get(one, "name");

        if (name && mu_names_is_among(name, MU_HEALTH_PRIVILEGED_OPTIONS)) {
            const char *value = nvpair_resolve(root, one);

            mu_text_buffer_add(&text, "%s %zu %s\n", name, strlen(value), value);
        }
    }
    if (text.length == 0) {
        return "";
    }
    if (mu_config_read(arena, cib, MU_CONFIG_LENIENT, &config, NULL) != 0) {
        return NULL;
    }
    mu_text_buffer_add(&text, "%s", mu_health_check_join_privileged(arena, config));
    return text.data;
}

int
mu_acl_root_check_escalation(struct mu_arena *scratch, const struct mu_doc *from,
                             const struct mu_doc *to, const struct mu_acl_user *user,
                             struct mu_errbuf *err)
{
    const char *checks;

    if (mu_acl_root_explain_equivalence(scratch, from, user)) {
        return 0;
    }
    checks = health_checks_join(scratch, to);
    if (!checks || !mu_text_equal_or_null(checks, health_checks_join(scratch, from))) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" may not change health-check, "
                      "health-check-address, -ca or -text, because a check runs as root; "
                      "see muster-security(7)",
                      user->name);
        return -EACCES;
    }
    if (mu_text_equal_or_null(privileged_attributes_join(scratch, from),
                              privileged_attributes_join(scratch, to)) &&
        !mu_acl_root_explain_equivalence(scratch, to, user)) {
        return 0;
    }
    mu_errbuf_set(err,
                  "permission denied: user \"%s\" may not create a resource "
                  "that uses an agent, or create a parameter, an alert or an "
                  "ACL, because that amounts to root access; ask root to "
                  "create the object first; see muster-security(7)",
                  user->name);
    return -EACCES;
}
