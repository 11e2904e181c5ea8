/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "acl/acl_override.h"

#include <string.h>

#include "base/index.h"
#include "base/vec.h"
#include "model/drain_mark.h"
#include "model/names.h"

/* A set that is left out of the check if the user may write 'pair'. */
struct candidate {
    struct mu_doc_element *set;
    const struct mu_doc_element *pair; /* The plain attribute, in a copy. */
};

static const char *
attribute_of_timed_set(const struct mu_doc_element *set)
{
    const struct mu_doc_element *rule = mu_doc_first(set);
    const struct mu_doc_element *date = rule ? mu_doc_first(rule) : NULL;
    const struct mu_doc_element *pair = rule ? mu_doc_next(rule) : NULL;
    const char *id = mu_doc_get(set, "id");
    const char *name = pair ? mu_doc_get(pair, "name") : NULL;
    const char *names = "";

    if (mu_doc_is(set, "meta_attributes")) {
        names = "target-role maintenance";
    } else if (mu_doc_is(set, "cluster_property_set")) {
        names = "maintenance-mode";
    } else if (mu_doc_is(set, "instance_attributes") && mu_doc_is(mu_doc_parent(set), "node")) {
        names = "standby maintenance";
    }
    return id && strncmp(id, "cli-", 4) == 0 && name && mu_names_is_among(name, names) &&
                   mu_doc_is(rule, "rule") && mu_doc_is(date, "date_expression") &&
                   !mu_doc_next(date) && !mu_doc_first(date) && mu_doc_is(pair, "nvpair") &&
                   !mu_doc_next(pair) && !mu_doc_first(pair)
               ? name
               : NULL;
}

const struct mu_doc_element *
mu_acl_override_ensure_nvpair(struct mu_doc_element *object, const char *tag, const char *name)
{
    struct mu_doc_element *first = NULL;
    struct mu_doc_element *pair;

    for (struct mu_doc_element *set = mu_doc_first_named(object, tag); set;
         set = mu_doc_next_named(set, tag)) {
        if (!attribute_of_timed_set(set)) {
            pair = mu_doc_first_with(set, "nvpair", "name", name);
            if (pair) {
                return pair;
            }
            first = first ? first : set;
        }
    }
    pair = mu_doc_add(first ? first : mu_doc_add(object, tag), "nvpair");
    mu_doc_set(pair, "name", name);
    return pair;
}

/* Returns a copy of 'doc' without the timed sets that 'cib' lets 'user' write. */
static struct mu_doc *
timed_sets_strip(struct mu_arena *scratch, const struct mu_doc *cib, const struct mu_doc *doc,
                 const struct mu_acl_user *user)
{
    struct mu_doc *result = mu_doc_copy(doc);
    struct mu_doc *trial = mu_doc_copy(doc);
    const struct mu_doc_element *counterpart = mu_doc_root(trial);
    MU_VEC(struct candidate) candidates = {0};
    const struct mu_acl *acl;

    for (const struct mu_doc_element *one = mu_doc_root(result); one;
         one = mu_doc_walk(one, mu_doc_root(result))) {
        if (attribute_of_timed_set(one)) {
            *mu_vec_add(scratch, &candidates) =
                (struct candidate){mu_doc_edit(result, one), mu_doc_parent(counterpart)};
        }
        counterpart = mu_doc_walk(counterpart, mu_doc_root(trial));
    }
    for (size_t i = 0; i < candidates.count; i++) {
        struct candidate *one = &candidates.items[i];

        one->pair = mu_acl_override_ensure_nvpair(
            mu_doc_edit(trial, one->pair), mu_doc_name(one->set), attribute_of_timed_set(one->set));
    }
    acl = mu_acl_evaluate(scratch, cib, trial, user);
    for (size_t i = 0; i < candidates.count; i++) {
        if (mu_acl_get_access(acl, candidates.items[i].pair, NULL) == MU_ACL_WRITE) {
            mu_doc_remove(candidates.items[i].set);
        }
    }
    mu_doc_free(trial);
    return result;
}

static bool
may_empty_set(const struct mu_acl *acl, const struct mu_doc_element *set)
{
    const struct mu_doc_element *pair = mu_doc_first(set);

    if (!pair || mu_doc_attributes_count(set) != 1 ||
        !mu_names_is_among(mu_doc_name(set),
                           "meta_attributes instance_attributes cluster_property_set")) {
        return false;
    }
    while (pair && !mu_doc_first(pair) && mu_acl_get_access(acl, pair, NULL) == MU_ACL_WRITE) {
        pair = mu_doc_next(pair);
    }
    return !pair;
}

/* Removes from 'from' the sets that 'to' lacks and that hold only what 'user' may write:
 * any user may create such a set. */
static void
emptied_sets_strip(struct mu_arena *scratch, struct mu_doc *from, const struct mu_doc *to,
                   const struct mu_acl_user *user)
{
    const struct mu_acl *acl = mu_acl_evaluate(scratch, from, from, user);
    MU_VEC(struct candidate) sets = {0};
    struct mu_index ids;

    mu_index_init(&ids, scratch);
    for (const struct mu_doc_element *one = mu_doc_root(to); one;
         one = mu_doc_walk(one, mu_doc_root(to))) {
        if (mu_doc_get(one, "id")) {
            (void)mu_index_add(&ids, mu_doc_get(one, "id"), 0);
        }
    }
    for (const struct mu_doc_element *one = mu_doc_root(from); one;
         one = mu_doc_walk(one, mu_doc_root(from))) {
        const char *id = mu_doc_get(one, "id");

        if (id && mu_index_find(&ids, id) == MU_INDEX_NONE && may_empty_set(acl, one)) {
            mu_vec_add(scratch, &sets)->set = mu_doc_edit(from, one);
        }
    }
    for (size_t i = 0; i < sets.count; i++) {
        mu_doc_remove(sets.items[i].set);
    }
}

int
mu_acl_override_check(struct mu_arena *scratch, const struct mu_doc *from, const struct mu_doc *to,
                      const struct mu_acl_user *user, struct mu_errbuf *err)
{
    struct mu_doc *before;
    struct mu_doc *after;
    int rc;

    if (mu_acl_check_change(scratch, from, to, user, NULL) == 0) {
        return 0;
    }
    before = timed_sets_strip(scratch, from, from, user);
    after = timed_sets_strip(scratch, from, to, user);
    emptied_sets_strip(scratch, before, after, user);
    rc = mu_acl_check_change(scratch, before, after, user, err);
    mu_doc_free(after);
    mu_doc_free(before);
    return rc;
}

bool
mu_acl_override_may_set(struct mu_arena *scratch, const struct mu_doc *cib,
                        const struct mu_acl_user *user, const char *node, const char *name)
{
    const struct mu_doc_element *pair = NULL;
    struct mu_doc *trial;
    bool may_set;

    name = strncmp(name, MU_DRAIN_MARK, strlen(MU_DRAIN_MARK)) == 0 ? "standby" : name;
    if (!mu_names_is_among(name, "standby maintenance")) {
        return false;
    }
    trial = mu_doc_copy(cib);
    for (const struct mu_doc_element *one = mu_doc_root(trial); one && !pair;
         one = mu_doc_walk(one, mu_doc_root(trial))) {
        const char *uname = mu_doc_is(one, "node") ? mu_doc_get(one, "uname") : NULL;

        if (uname && mu_text_casecmp(uname, node) == 0) {
            pair =
                mu_acl_override_ensure_nvpair(mu_doc_edit(trial, one), "instance_attributes", name);
        }
    }
    may_set = pair && mu_acl_get_access(mu_acl_evaluate(scratch, cib, trial, user), pair, NULL) ==
                          MU_ACL_WRITE;
    mu_doc_free(trial);
    return may_set;
}
