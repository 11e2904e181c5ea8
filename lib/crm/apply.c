/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/apply.h"

#include <errno.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "crm/grammar.h"
#include "crm/refs.h"
#include "crm/values.h"
#include "doc/doc_query.h"

/* Returns the set with 'id'. When the text names none, an option that another
 * set without rules holds is changed there, where it has effect. */
static struct mu_doc_element *
options_find(struct mu_workspace *workspace, struct mu_doc_element *section,
             const struct mu_doc_element *object, const char *id)
{
    struct mu_doc_element *set = mu_workspace_find(workspace, id);
    const struct mu_doc_element *pair = mu_doc_first_named(object, "nvpair");
    const char *name = pair ? mu_doc_get(pair, "name") : NULL;

    if (set && mu_doc_parent(set) == section) {
        return set;
    }
    if (mu_doc_get(object, "id") || !name || mu_doc_next(pair)) {
        return NULL;
    }
    for (set = mu_doc_first(section); set; set = mu_doc_next(set)) {
        if (!mu_doc_first_named(set, "rule") && mu_values_find(set, name)) {
            return set;
        }
    }
    return NULL;
}

/* Tells whether an old child of a set goes before 'from' is taken in: new rules
 * and new comments replace the old ones. */
static bool
merge_drops(const struct mu_doc_element *child,
            const struct mu_doc_element *from, bool is_exact)
{
    const struct mu_doc_element *first = mu_doc_first_node(from);
    const char *name;

    if (mu_doc_kind(child) == MU_DOC_COMMENT) {
        return first && mu_doc_kind(first) == MU_DOC_COMMENT;
    }
    if (mu_doc_is(child, "rule")) {
        return is_exact || mu_doc_first_named(from, "rule");
    }
    name = mu_doc_get(child, "name");
    return is_exact && name && !mu_doc_first_with(from, "nvpair", "name", name);
}

/* An option that is there by its other name keeps that one: both would have a
 * value, and the old one might count. Where the text has both, it is left as it
 * is. */
static void
names_keep(struct mu_workspace *workspace, struct mu_doc_element *set,
           struct mu_doc_element *from)
{
    MU_DOC_FOREACH (child, from) {
        const char *name =
            mu_doc_is(child, "nvpair") ? mu_doc_get(child, "name") : NULL;
        struct mu_doc_element *pair = name ? mu_values_find(set, name) : NULL;
        const char *kept = pair ? mu_doc_get(pair, "name") : name;

        if (pair && strcmp(kept, name) != 0 &&
            !mu_doc_first_with(from, "nvpair", "name", kept)) {
            mu_report_info(workspace->report, mu_doc_get(set, "id"),
                           "%s is stored under its equivalent name %s", name,
                           kept);
            mu_doc_set(child, "name", kept);
        }
    }
}

/* Takes pairs, rules, score and comments of 'from' into 'set'. An exact merge
 * drops the pairs and rules that 'from' lacks. */
static void
set_merge(struct mu_workspace *workspace, struct mu_doc_element *set,
          struct mu_doc_element *from, bool is_exact)
{
    const char *score = mu_doc_get(from, "score");
    struct mu_doc_element *child = mu_doc_first_node(set);

    if (score) {
        mu_doc_set(set, "score", score);
    }
    while (child) {
        struct mu_doc_element *next = mu_doc_next_node(child);

        if (merge_drops(child, from, is_exact)) {
            mu_workspace_drop(workspace, child);
        }
        child = next;
    }
    names_keep(workspace, set, from);
    while ((child = mu_doc_first_node(from))) {
        const char *name = mu_doc_get(child, "name");
        const char *value = mu_doc_get(child, "value");
        struct mu_doc_element *pair =
            name ? mu_doc_first_with(set, "nvpair", "name", name) : NULL;
        struct mu_doc_element *first = mu_doc_first_named(set, "nvpair");

        if (pair) {
            mu_doc_remove(child);
            if (value) {
                mu_doc_set(pair, "value", value);
            } else {
                mu_doc_unset(pair, "value");
            }
        } else if (first && !mu_doc_is(child, "nvpair")) {
            mu_doc_insert_before(first, child);
        } else {
            mu_doc_append(set, child);
        }
    }
}

/* Sets of options are merged pair by pair. */
static int
options_apply(struct mu_apply *apply, enum mu_kind kind,
              struct mu_doc_element *object)
{
    struct mu_workspace *workspace = apply->workspace;
    struct mu_doc_element *section =
        mu_workspace_section_get(workspace, mu_kinds_info(kind)->section);
    const char *id = mu_doc_get(object, "id");
    const struct mu_word *word = mu_doc_origin(object, "id");
    struct mu_doc_element *set;

    if (mu_doc_get(object, "id-ref")) {
        mu_doc_append(section, object);
        return 0;
    }
    set = options_find(workspace, section, object,
                       id ? id : mu_apply_default_id(kind));
    if (set) {
        set_merge(workspace, set, object, apply->is_exact);
        return mu_workspace_identify(workspace, set, NULL);
    }
    id = id ? id : mu_apply_default_id(kind);
    mu_doc_append(section, object);
    if (!mu_workspace_claim(workspace, object, id)) {
        return mu_report_error(workspace->report, MU_CODE_NAME, word,
                               "id \"%.80s\" is already in use", id);
    }
    return mu_workspace_identify(workspace, object, NULL);
}

static struct mu_doc_element *
node_find(const struct mu_workspace *workspace, const char *attribute,
          const char *value)
{
    struct mu_doc_element *nodes =
        mu_workspace_section_find(workspace, "nodes");

    return nodes ? mu_doc_first_with(nodes, "node", attribute, value) : NULL;
}

/* Tells whether one name is the other with its domain. */
static bool
is_same_host(const char *a, const char *b)
{
    size_t length = strcspn(a, ".");

    return length == strcspn(b, ".") && strncmp(a, b, length) == 0 &&
           (a[length] == '\0' || b[length] == '\0');
}

/* Finds the node that a statement is about. In another letter case it would be
 * a second one, which is nowhere and would have to be fenced. */
static struct mu_doc_element *
node_named(const struct mu_workspace *workspace, struct mu_doc_element *object)
{
    const char *uname = mu_doc_get(object, "uname");
    struct mu_doc_element *node = node_find(workspace, "uname", uname);
    struct mu_doc_element *nodes =
        mu_workspace_section_find(workspace, "nodes");

    if (node || !nodes) {
        return node;
    }
    for (node = mu_doc_first(nodes); node; node = mu_doc_next(node)) {
        const char *name = mu_doc_get(node, "uname");

        if (name && mu_text_casecmp(name, uname) == 0) {
            mu_report_warning(workspace->report, mu_doc_origin(object, "uname"),
                              name,
                              "node name \"%.80s\" is treated as the existing "
                              "node \"%.80s\", because node names are not "
                              "case-sensitive",
                              uname, name);
            mu_doc_set(object, "uname", name);
            return node;
        }
        if (name && is_same_host(name, uname)) {
            mu_report_warning(workspace->report, mu_doc_origin(object, "uname"),
                              name,
                              "node \"%.80s\" is added as a new node; did you "
                              "mean the existing node \"%.80s\"?",
                              uname, name);
        }
    }
    return NULL;
}

/* At the prompt the attributes given are set and the others stay. */
static void
node_merge(struct mu_workspace *workspace, struct mu_doc_element *node,
           struct mu_doc_element *from)
{
    struct mu_doc_element *child;

    mu_doc_copy_attributes(node, from);
    while ((child = mu_doc_first(from))) {
        struct mu_doc_element *set = NULL;
        const char *id;

        id = mu_doc_get(child, "id");
        if (id) {
            set = mu_doc_first_with(node, mu_doc_name(child), "id", id);
        } else if (!mu_doc_get(child, "id-ref")) {
            set = mu_doc_first_named(node, mu_doc_name(child));
        }
        if (set && !mu_doc_get(set, "id-ref")) {
            mu_doc_remove(child);
            set_merge(workspace, set, child, false);
        } else {
            mu_doc_append(node, child);
        }
    }
}

static int
node_apply(struct mu_apply *apply, struct mu_doc_element *object)
{
    struct mu_workspace *workspace = apply->workspace;
    struct mu_doc_element *old = node_named(workspace, object);
    const char *uname = mu_doc_get(object, "uname");
    const char *id = mu_doc_get(object, "id");
    const char *old_id = old ? mu_doc_get(old, "id") : NULL;
    const char *new_id = id ? id : old_id ? old_id : uname;
    struct mu_doc_element *other = node_find(workspace, "id", new_id);

    if (other && other != old) {
        return mu_report_error(
            workspace->report, MU_CODE_NAME,
            mu_doc_origin(object, id ? "id" : "uname"),
            "node id %.80s is already used by node \"%.80s\"", new_id,
            mu_kinds_name_of(other));
    }
    if (old_id && id && strcmp(id, old_id) != 0) {
        mu_report_warning(workspace->report, mu_doc_origin(object, "id"), uname,
                          "node \"%.80s\" keeps its existing id %.80s; the id "
                          "that you specified is ignored",
                          uname, old_id);
    }
    mu_doc_set(object, "id", old_id ? old_id : id ? id : uname);
    if (old && apply->is_typed) {
        node_merge(workspace, old, object);
        return mu_workspace_identify(workspace, old, NULL);
    }
    if (old) {
        mu_workspace_leave(workspace, old);
        mu_doc_insert_before(old, object);
        mu_doc_remove(old);
    } else {
        mu_doc_append(mu_workspace_section_get(workspace, "nodes"), object);
    }
    return mu_workspace_identify(workspace, object, old);
}

/* Finds the object that 'object' replaces, and refuses a name that is taken. */
static int
name_check(struct mu_apply *apply, enum mu_kind kind,
           const struct mu_doc_element *object, const struct mu_word *word,
           struct mu_doc_element **ret_old)
{
    const char *id = mu_doc_get(object, "id");
    bool is_acl = kind == MU_KIND_TARGET || kind == MU_KIND_ACL_GROUP;
    struct mu_doc_element *acls =
        mu_workspace_section_find(apply->workspace, "acls");
    struct mu_doc_element *old;
    const char *what;

    /* Users and groups of the system have names of their own. */
    if (!is_acl) {
        old = mu_workspace_find(apply->workspace, id);
    } else {
        old = acls ? mu_doc_first_with(acls, mu_kinds_info(kind)->tag, "id", id)
                   : NULL;
    }
    if (!old) {
        return 0;
    }
    if (!apply->is_typed && mu_kinds_of(old) == kind) {
        *ret_old = old;
        return 0;
    }
    what = mu_kinds_of(old) == MU_KIND_NONE
               ? "object's child element"
               : mu_kinds_info(mu_kinds_of(old))->keyword;
    return mu_report_error(apply->workspace->report, MU_CODE_NAME,
                           word, "id \"%.80s\" is already in use by an existing %s",
                           id, what);
}

static int
member_check(struct mu_apply *apply, const struct mu_doc_element *container,
             const struct mu_doc_element *member,
             const struct mu_doc_element *old, const struct mu_word *word)
{
    struct mu_report *report = apply->workspace->report;
    const struct mu_doc_element *parent = mu_doc_parent(member);
    const char *id = mu_doc_get(member, "id");
    bool may_be_group =
        mu_doc_is(container, "clone") || mu_doc_is(container, "master");
    const struct mu_doc_element *above = container;

    while (above && above != member) {
        above = mu_doc_parent(above);
    }
    if (above || (!mu_doc_is(member, "primitive") &&
                  !(may_be_group && mu_doc_is(member, "group")))) {
        return mu_report_error(report, MU_CODE_VALUE, word,
                               "\"%.80s\" is a %s, but a member of a %s must "
                               "be %s",
                               id, mu_doc_name(member), mu_doc_name(container),
                               may_be_group ? "a primitive or a group"
                                            : "primitives");
    }
    if (parent == old || mu_doc_is(parent, "resources")) {
        return 0;
    }
    if (parent == container) {
        return mu_report_error(report, MU_CODE_SYNTAX, word,
                               "resource \"%.80s\" is already a member; list "
                               "each member only once",
                               id);
    }
    /* A file may bring another layout, but not two at once. */
    if (apply->is_typed || mu_doc_origin(parent, "id")) {
        return mu_report_error(report, MU_CODE_USED, word,
                               "resource \"%.80s\" is already in %s \"%.80s\"",
                               id, mu_doc_name(parent),
                               mu_doc_get(parent, "id"));
    }
    mu_report_warning(report, word, id,
                      "resource \"%.80s\" is moved out of %s \"%.80s\"", id,
                      mu_doc_name(parent), mu_doc_get(parent, "id"));
    return 0;
}

/* Replaces the place holders in 'container' by the objects they name. */
static int
members_take(struct mu_apply *apply, struct mu_doc_element *container,
             const struct mu_doc_element *old)
{
    struct mu_workspace *workspace = apply->workspace;
    struct mu_doc_element *holder;

    while ((holder = mu_doc_first_named(container, MU_GRAMMAR_MEMBER))) {
        const struct mu_word *word = mu_doc_origin(holder, "id");
        const char *id = mu_doc_get(holder, "id");
        struct mu_doc_element *member = mu_workspace_resource(workspace, id);
        int r;

        if (!member) {
            return mu_workspace_missing(workspace, word, "resource", id);
        }
        r = member_check(apply, container, member, old, word);
        if (r < 0) {
            return r;
        }
        mu_doc_insert_before(holder, member);
        mu_doc_remove(holder);
        /* A container that is there already may have been named beside its
         * new member on purpose. */
        if (!old) {
            mu_refs_redirect(workspace, id, mu_doc_get(container, "id"));
        }
    }
    return 0;
}

/* Puts 'object' into its section, or into the place of 'old'. */
static int
object_put(struct mu_apply *apply, enum mu_kind kind,
           struct mu_doc_element *object, struct mu_doc_element *old)
{
    struct mu_workspace *workspace = apply->workspace;
    const char *id = mu_doc_get(object, "id");
    bool has_id = kind != MU_KIND_FENCING && kind != MU_KIND_TARGET &&
                  kind != MU_KIND_ACL_GROUP;
    int r;

    if (old) {
        r = members_take(apply, object, old);
        if (r < 0) {
            return r;
        }
        mu_apply_free_members(workspace, old);
        mu_workspace_leave(workspace, old);
        mu_doc_insert_before(old, object);
        mu_doc_remove(old);
    } else {
        if (kind == MU_KIND_FENCING) {
            struct mu_doc_element *section =
                mu_workspace_section_get(workspace, "fencing-topology");

            mu_doc_insert_before(section, object);
            mu_doc_remove(section);
        } else {
            mu_doc_append(mu_workspace_section_get(
                              workspace, mu_kinds_info(kind)->section),
                          object);
        }
        r = members_take(apply, object, NULL);
        if (r < 0) {
            return r;
        }
    }
    if (has_id && !mu_workspace_claim(workspace, object, id)) {
        return mu_report_error(workspace->report, MU_CODE_NAME,
                               mu_doc_origin(object, "id"),
                               "id \"%.80s\" is already in use", id);
    }
    return mu_workspace_identify(workspace, object, old);
}

int
mu_apply_object(struct mu_apply *apply, enum mu_kind kind,
                struct mu_doc_element *object, const struct mu_word *word)
{
    struct mu_doc_element *old = NULL;
    int r;

    if (mu_kinds_is_options(kind)) {
        return options_apply(apply, kind, object);
    }
    if (kind == MU_KIND_NODE) {
        return node_apply(apply, object);
    }
    if (kind == MU_KIND_FENCING) {
        old = mu_workspace_section_find(apply->workspace, "fencing-topology");
    } else {
        r = name_check(apply, kind, object, word, &old);
        if (r < 0) {
            return r;
        }
    }
    return object_put(apply, kind, object, old);
}

void
mu_apply_free_members(struct mu_workspace *workspace,
                      struct mu_doc_element *container)
{
    struct mu_doc_element *child = mu_doc_first(container);

    if (!mu_kinds_is_container(mu_kinds_of(container))) {
        return;
    }
    while (child) {
        struct mu_doc_element *next = mu_doc_next(child);

        if (mu_kinds_of(child) != MU_KIND_NONE) {
            mu_doc_append(mu_workspace_section_get(workspace, "resources"),
                          child);
        }
        child = next;
    }
}

int
mu_apply_check_containers(struct mu_workspace *workspace)
{
    struct mu_doc_element *object = mu_workspace_next(workspace, NULL);
    int result = 0;

    for (; object; object = mu_workspace_next(workspace, object)) {
        enum mu_kind kind = mu_kinds_of(object);
        const struct mu_doc_element *child = mu_doc_first(object);

        if (!mu_kinds_is_container(kind) || kind == MU_KIND_BUNDLE) {
            continue;
        }
        while (child && mu_kinds_of(child) == MU_KIND_NONE) {
            child = mu_doc_next(child);
        }
        if (!child) {
            result = mu_report_error(
                workspace->report, MU_CODE_USED, NULL,
                "%s \"%.80s\" would have no members; delete it, or add another "
                "member",
                mu_kinds_info(kind)->keyword, mu_doc_get(object, "id"));
        }
    }
    return result;
}

const char *
mu_apply_default_id(enum mu_kind kind)
{
    if (kind == MU_KIND_PROPERTY) {
        return "cib-bootstrap-options";
    }
    return kind == MU_KIND_RSC_DEFAULTS ? "rsc-options" : "op-options";
}

/* Members that come along replace the objects of the same name. */
static int
xml_members_free(struct mu_apply *apply, struct mu_doc_element *object)
{
    struct mu_workspace *workspace = apply->workspace;
    struct mu_doc_element *element = object;

    while ((element = mu_doc_walk(element, object))) {
        const char *id;
        struct mu_doc_element *other;
        int r;

        if (mu_kinds_of(element) == MU_KIND_NONE) {
            continue;
        }
        id = mu_doc_get(element, "id");
        if (!id) {
            return mu_report_error(workspace->report, MU_CODE_SYNTAX,
                                   NULL, "<%.80s> needs an id",
                                   mu_doc_name(element));
        }
        other = mu_workspace_resource(workspace, id);
        if (other && mu_kinds_of(other) == mu_kinds_of(element)) {
            mu_apply_free_members(workspace, other);
            mu_workspace_drop(workspace, other);
        }
        if (!mu_workspace_claim(workspace, element, id)) {
            return mu_report_error(workspace->report, MU_CODE_NAME,
                                   NULL, "id \"%.80s\" is already in use", id);
        }
        r = mu_workspace_identify(workspace, element, NULL);
        if (r < 0) {
            return r;
        }
    }
    return 0;
}

int
mu_apply_xml(struct mu_apply *apply, struct mu_doc_element *object,
             const struct mu_word *word)
{
    struct mu_workspace *workspace = apply->workspace;
    enum mu_kind kind = mu_kinds_by_tag(mu_doc_name(object));
    struct mu_doc_element *old = NULL;
    int r;

    if (mu_doc_is(object, "rsc_defaults") || mu_doc_is(object, "op_defaults")) {
        kind = mu_kinds_by_keyword(mu_doc_name(object));
        object = mu_doc_first_named(object, "meta_attributes");
        if (!object) {
            return mu_report_error(workspace->report, MU_CODE_SYNTAX,
                                   word,
                                   "expected a <meta_attributes> child "
                                   "element");
        }
        mu_doc_remove(object);
    }
    if (kind == MU_KIND_NONE || kind == MU_KIND_USER) {
        return mu_report_error(workspace->report, MU_CODE_SYNTAX, word,
                               "<%.80s> is no object of a configuration",
                               mu_doc_name(object));
    }
    if (kind == MU_KIND_NODE && mu_doc_get(object, "uname")) {
        return node_apply(apply, object);
    }
    if (kind != MU_KIND_FENCING && !mu_doc_get(object, "id")) {
        return mu_report_error(workspace->report, MU_CODE_SYNTAX, word,
                               "<%.80s> needs an id", mu_doc_name(object));
    }
    if (kind == MU_KIND_FENCING) {
        old = mu_workspace_section_find(workspace, "fencing-topology");
    } else {
        struct mu_apply whole = *apply;

        /* XML says all of an object, sets of options included. */
        whole.is_typed = apply->is_typed && !mu_kinds_is_options(kind);
        r = name_check(&whole, kind, object, word, &old);
        if (r < 0) {
            return r;
        }
    }
    r = xml_members_free(apply, object);
    if (r < 0) {
        return r;
    }
    return object_put(apply, kind, object, old);
}
