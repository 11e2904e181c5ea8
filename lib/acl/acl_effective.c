/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/acl_effective.h"

#include <errno.h>

#include "acl/acl_override.h"
#include "base/array.h"
#include "base/vec.h"
#include "cib/cib_request.h"
#include "doc/doc_query.h"
#include "model/config.h"
#include "model/names.h"
#include "model/secret.h"

/* References can multiply a document, and can form a cycle. */
enum { RESOLVED_COUNT_MAX = 20000 };

/* The alternatives in the XML, in the order in which config_*.c, device.c and the scheduler prefer
 * them. */
static const struct alternative {
    const char *element;
    const char *child;     /* If the element has this child, */
    const char *attribute; /* or this attribute, */
    const char *ignored;   /* these attributes have no effect. */
} alternatives[] = {
    {"rsc_location", "resource_set", NULL, "rsc rsc-pattern role"},
    {"rsc_location", NULL, "rsc", "rsc-pattern"},
    {"rsc_location", "rule", NULL, "node score"},
    {"rsc_colocation", "resource_set", NULL, "rsc with-rsc rsc-role with-rsc-role"},
    {"rsc_order", "resource_set", NULL, "first then first-action then-action"},
    {"rsc_order", NULL, "kind", "score"},
    {"rsc_ticket", "resource_set", NULL, "rsc rsc-role"},
    {"rule", NULL, "score-attribute", "score"},
    {"fencing-level", NULL, "target", "target-pattern target-attribute target-value"},
};

/* A failed resource restarts its container, and a guest node takes the place of a tag or template
 * of its name. So these meta attributes give control over another object. */
#define CONTROLLING_NAMES "container remote-node"

struct target {
    const struct mu_doc_element *element;
};

/* The elements of a document that an id can refer to. */
struct targets {
    struct mu_index ids;
    MU_VEC(struct target) elements;
};

struct check {
    struct mu_arena *scratch;
    const struct mu_acl_user *user;
    struct mu_index known;                  /* The keys of the references in the old document. */
    const struct mu_doc_element *resources; /* Of the new document, like the next two. */
    const struct mu_acl *acl;
    struct targets targets;
    unsigned resolved_count;
    struct mu_errbuf *err;
};

static bool
is_ignored(const struct mu_doc_element *element, const char *name)
{
    if (mu_doc_get(element, "id-ref")) {
        return !mu_names_is_among(name, "id id-ref name");
    }
    if (mu_doc_is(element, "primitive") && mu_doc_get(element, "template")) {
        return !mu_doc_get(element, "class") && mu_names_is_among(name, "provider type");
    }
    if (mu_doc_is(element, "fencing-level") && !mu_doc_get(element, "target")) {
        return mu_names_is_among(name, mu_doc_get(element, "target-attribute") &&
                                               mu_doc_get(element, "target-value")
                                           ? "target-pattern"
                                           : "target-attribute target-value");
    }
    return MU_ANY(row, alternatives, MU_COUNT(alternatives),
                  mu_doc_is(element, row->element) && mu_names_is_among(name, row->ignored) &&
                      (row->child ? mu_doc_first_named(element, row->child) != NULL
                                  : mu_doc_get(element, row->attribute) != NULL));
}

static void
targets_collect(struct mu_arena *arena, const struct mu_doc *doc, struct targets *targets)
{
    mu_index_init(&targets->ids, arena);
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc))
    {
        if (mu_doc_get(one, "id") &&
            !mu_names_is_among(mu_doc_name(one), "node resource_ref obj_ref role role_ref") &&
            mu_index_add(&targets->ids, mu_doc_get(one, "id"), (uint32_t)targets->elements.count)) {
            mu_vec_add(arena, &targets->elements)->element = one;
        }
    }
}

static const struct mu_doc_element *
target_find(const struct targets *targets, const char *id)
{
    uint32_t index = id ? mu_index_find(&targets->ids, id) : MU_INDEX_NONE;

    return index < targets->elements.count ? targets->elements.items[index].element : NULL;
}

/* The value is null unless 'element' is a meta attribute with one of CONTROLLING_NAMES. */
static struct mu_pair
control_read(const struct targets *targets, const struct mu_doc_element *element)
{
    const struct mu_doc_element *target = target_find(targets, mu_doc_get(element, "id-ref"));
    const struct mu_doc_element *real = target ? target : element;
    const char *name = mu_doc_get_or(element, "name", mu_doc_get_or(real, "name", "-"));
    bool is_control = mu_doc_is(mu_doc_parent(element), "meta_attributes") &&
                      mu_names_is_among(name, CONTROLLING_NAMES);

    return (struct mu_pair){name, is_control ? mu_doc_get(real, "value") : NULL};
}

static bool
is_read_as_written(const struct mu_doc *doc)
{
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc))
    {
        if (mu_doc_get(one, "id-ref") ||
            mu_names_is_among(mu_doc_get_or(one, "name", "-"), CONTROLLING_NAMES)) {
            return false;
        }
        for (unsigned i = 0; i < mu_doc_attributes_count(one); i++) {
            if (is_ignored(one, mu_doc_attribute_name(one, i))) {
                return false;
            }
        }
    }
    return true;
}

static void
ignored_parts_remove(struct mu_doc_element *element)
{
    for (unsigned i = mu_doc_attributes_count(element); i > 0; i--) {
        if (is_ignored(element, mu_doc_attribute_name(element, i - 1))) {
            mu_doc_unset(element, mu_doc_attribute_name(element, i - 1));
        }
    }
    while (mu_doc_get(element, "id-ref") && mu_doc_first(element)) {
        mu_doc_remove(mu_doc_first(element));
    }
}

/* Identifies a reference of 'element' in both documents. */
static const char *
reference_key_make(struct check *check, const struct mu_doc_element *element,
                   struct mu_pair reference)
{
    const struct mu_doc_element *parent = mu_doc_parent(element);
    const struct mu_doc_element *owner =
        mu_doc_is(element, "nvpair") ? mu_doc_parent(parent) : NULL;

    return mu_text_make(check->scratch, "%s %s %s %s %s",
                        owner ? mu_doc_get_or(owner, "id", "") : "",
                        mu_doc_get_or(parent, "id", mu_doc_name(parent)), reference.name,
                        reference.value, mu_doc_get_or(element, "name", ""));
}

static bool
is_new(struct check *check, const struct mu_doc_element *element, struct mu_pair reference)
{
    return reference.value &&
           mu_index_find(&check->known, reference_key_make(check, element, reference)) ==
               MU_INDEX_NONE;
}

static bool
is_readable(const struct check *check, const struct mu_doc_element *element)
{
    enum mu_acl_access access = mu_acl_get_access(check->acl, element, NULL);

    for (unsigned i = 0; access == MU_ACL_READ && i < mu_doc_attributes_count(element); i++) {
        if (mu_secret_mask_attribute(check->scratch, element, i, NULL) !=
            mu_doc_attribute_value(element, i)) {
            return false;
        }
    }
    return access != MU_ACL_HIDDEN;
}

/* Gives 'element', which is in 'doc', the content of 'target'. */
static int
reference_resolve(struct check *check, struct mu_doc *doc, struct mu_doc_element *element,
                  const struct mu_doc_element *target)
{
    MU_DOC_FOREACH_IN_TREE(one, target)
    {
        if (++check->resolved_count > RESOLVED_COUNT_MAX || !is_readable(check, one)) {
            mu_errbuf_set(check->err,
                          "permission denied: user \"%s\" may not refer to \"%.80s\": %s; write "
                          "the values instead of an id-ref",
                          check->user->name, mu_doc_get(target, "id"),
                          is_readable(check, one) ? "the new references cover too many elements"
                                                  : "it has a hidden part or a secret");
            return -EACCES;
        }
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(target); i++) {
        const char *name = mu_doc_attribute_name(target, i);

        if (!mu_text_equal(name, "id") && !mu_doc_get(element, name)) {
            mu_doc_set(element, name, mu_doc_attribute_value(target, i));
        }
    }
    MU_DOC_FOREACH(child, target)
    {
        mu_doc_append(element, mu_doc_make_copy(doc, child));
    }
    return 0;
}

static bool
is_resolvable(const struct mu_doc_element *element, const struct mu_doc_element *target)
{
    unsigned depth = 0;

    for (const struct mu_doc_element *one = element; one; one = mu_doc_parent(one)) {
        depth += mu_doc_get(one, "id-ref") != NULL;
    }
    /* Outside rules, the longest valid chain is operations, attribute set, attribute. */
    return mu_doc_is(target, mu_doc_name(element)) && depth <= 3;
}

static int
new_element_rewrite(struct check *check, struct mu_doc *doc, struct mu_doc_element *element)
{
    const struct mu_pair control = control_read(&check->targets, element);
    const struct mu_pair reference = {"id-ref", mu_doc_get(element, "id-ref")};
    const struct mu_doc_element *target = target_find(&check->targets, control.value);

    /* An implied resource, such as the container of a bundle, has no element. */
    if (mu_text_equal(control.name, "container") && !mu_doc_is(target, "primitive")) {
        target = check->resources;
    }
    if (target && is_new(check, element, control) &&
        mu_acl_check_write(check->acl, target, "control", check->err) < 0) {
        return -EACCES;
    }
    target =
        is_new(check, element, reference) ? target_find(&check->targets, reference.value) : NULL;
    ignored_parts_remove(element);
    return target && is_resolvable(element, target) ? reference_resolve(check, doc, element, target)
                                                    : 0;
}

static int
copies_rewrite(struct check *check, const struct targets *old, struct mu_doc *before,
               struct mu_doc *after)
{
    struct mu_doc_element *root = mu_doc_edit(before, mu_doc_root(before));
    int rc = 0;

    mu_index_init(&check->known, check->scratch);
    for (struct mu_doc_element *one = mu_doc_first(root); one; one = mu_doc_walk(one, root)) {
        const struct mu_pair references[] = {{"id-ref", mu_doc_get(one, "id-ref")},
                                             control_read(old, one)};

        for (size_t i = 0; i < MU_COUNT(references); i++) {
            if (references[i].value) {
                (void)mu_index_add(&check->known, reference_key_make(check, one, references[i]), 0);
            }
        }
        ignored_parts_remove(one);
    }
    root = mu_doc_edit(after, mu_doc_root(after));
    for (struct mu_doc_element *one = mu_doc_first(root); one && rc == 0;
         one = mu_doc_walk(one, root)) {
        rc = new_element_rewrite(check, after, one);
    }
    return rc;
}

int
mu_acl_effective_check(struct mu_arena *scratch, const struct mu_doc *from, const struct mu_doc *to,
                       const struct mu_acl_user *user, struct mu_errbuf *err)
{
    struct check check = {.scratch = scratch, .user = user, .err = err};
    struct targets old = {0};
    struct mu_errbuf cause;
    struct mu_doc *before;
    struct mu_doc *after;
    int rc;

    if (is_read_as_written(from) && is_read_as_written(to)) {
        return 0;
    }
    check.acl = mu_acl_evaluate(scratch, from, to, user);
    check.resources = mu_cib_request_find_section(to, "resources");
    targets_collect(scratch, from, &old);
    targets_collect(scratch, to, &check.targets);
    before = mu_doc_copy(from);
    after = mu_doc_copy(to);
    rc = copies_rewrite(&check, &old, before, after);
    if (rc == 0 && mu_acl_override_check(scratch, before, after, user, &cause) < 0) {
        mu_errbuf_set(err, "%s; ignored XML, such as rsc beside a resource set, grants no access",
                      cause.text);
        rc = -EACCES;
    }
    mu_doc_free(after);
    mu_doc_free(before);
    return rc;
}
