/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/edit.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/panic.h"
#include "base/value.h"
#include "base/vec.h"
#include "crm/edit_private.h"
#include "crm/refs.h"
#include "crm/values.h"
#include "doc/doc_query.h"
#include "model/health_check.h"

/* Where a new attribute goes: the ids of its set and of itself. */
struct place {
    const char *tag;    /* Of the set. */
    const char *set_id; /* The pair is SET-NAME. */
    bool is_any;        /* Any set of that tag will do. */
};

int
mu_edit_begin(struct mu_edit *edit, struct mu_doc *cib,
              struct mu_report *report)
{
    mu_assert(cib);
    mu_assert(report->arena);
    mu_arena_init(&edit->arena, SIZE_MAX);
    edit->cib = cib;
    edit->config = NULL;
    return mu_workspace_open(&edit->workspace, &edit->arena, cib, report);
}

int
mu_edit_end(struct mu_edit *edit, int r)
{
    if (r == 0) {
        mu_workspace_save(&edit->workspace, edit->cib);
    }
    mu_workspace_close(&edit->workspace);
    mu_arena_done(&edit->arena);
    return r;
}

/* Returns the pair 'name' in a set of 'object' that has no rule; an option by
 * its other name, if need be. */
static struct mu_doc_element *
pair_find(struct mu_doc_element *object, const char *tag, const char *name)
{
    struct mu_doc_element *found = NULL;

    MU_DOC_FOREACH (set, object) {
        struct mu_doc_element *pair =
            mu_doc_is(set, tag) && !mu_doc_first_named(set, "rule")
                ? mu_values_find(set, name)
                : NULL;

        if (pair && strcmp(mu_doc_get(pair, "name"), name) == 0) {
            return pair;
        }
        found = found ? found : pair;
    }
    return found;
}

/* Removes a meta attribute, and its set with the last pair. */
static void
pair_remove(struct mu_edit *edit, struct mu_doc_element *object,
            const char *name)
{
    struct mu_doc_element *pair;

    while ((pair = pair_find(object, "meta_attributes", name))) {
        struct mu_doc_element *set = mu_doc_parent(pair);

        mu_workspace_drop(&edit->workspace, pair);
        if (!mu_doc_first_node(set)) {
            mu_workspace_drop(&edit->workspace, set);
        }
    }
}

/* Removes the attribute 'name' of 'resource', if it has one and 'meta' permits that. */
static bool
pair_remove_asking(struct mu_edit *edit, struct mu_doc_element *resource, const char *name,
                   const struct mu_edit_meta *meta)
{
    bool is_cloned = mu_edit_topmost(resource) != resource && strcmp(name, meta->name) == 0;

    if (!pair_find(resource, "meta_attributes", name) ||
        (!is_cloned && meta->may_remove &&
         !meta->may_remove(meta->context, mu_doc_get(resource, "id"), name))) {
        return false;
    }
    pair_remove(edit, resource, name);
    return true;
}

/* Removes what would win over 'meta' of 'container': the conflicting attribute, and the same
 * attribute of everything inside. */
static void
rivals_remove(struct mu_edit *edit, struct mu_doc_element *container,
              const struct mu_edit_meta *meta)
{
    const char *conflict = strcmp(meta->name, "maintenance") == 0  ? "is-managed"
                           : strcmp(meta->name, "is-managed") == 0 ? "maintenance"
                                                                   : NULL;

    MU_DOC_FOREACH_IN_TREE (one, container) {
        const char *id = mu_doc_get(one, "id");
        /* A member's protection ends only with consent. */
        bool may_conflict =
            one == container || (meta->may_remove && mu_doc_is(mu_doc_parent(one), "group"));

        if (!mu_kinds_is_resource(mu_kinds_of(one))) {
            continue;
        }
        if (conflict && may_conflict && pair_remove_asking(edit, one, conflict, meta)) {
            mu_report_info(edit->workspace.report, id,
                           "removed the conflicting attribute %s from resource \"%.80s\"", conflict,
                           id);
        }
        if (one != container && pair_remove_asking(edit, one, meta->name, meta)) {
            mu_report_info(edit->workspace.report, id,
                           "removed %s from resource \"%.80s\"; the resource "
                           "now inherits the value from \"%.80s\"",
                           meta->name, id, mu_doc_get(container, "id"));
        }
    }
}

static void
value_add(struct mu_edit *edit, struct mu_doc_element *object,
          const struct place *place, const char *name, const char *value)
{
    struct mu_doc_element *set = mu_doc_first_named(object, place->tag);
    struct mu_doc_element *pair;

    for (; set; set = mu_doc_next(set)) {
        const char *id = mu_doc_get(set, "id");

        if (mu_doc_is(set, place->tag) && id &&
            !mu_doc_first_named(set, "rule") &&
            (place->is_any || strcmp(id, place->set_id) == 0)) {
            break;
        }
    }
    if (!set) {
        set = mu_edit_set_add(edit, object, place->tag);
        mu_workspace_claim_new(&edit->workspace, set, place->set_id);
    }
    pair = mu_doc_add(set, "nvpair");
    mu_workspace_claim_new(
        &edit->workspace, pair,
        mu_workspace_usual_id(
            &edit->arena,
            mu_text_make(&edit->arena, "%s-%s", mu_doc_get(set, "id"), name)));
    mu_doc_set(pair, "name", name);
    mu_doc_set(pair, "value", value);
}

static int
value_change(struct mu_edit *edit, struct mu_doc_element *object,
             const struct place *place, const char *name, const char *value)
{
    struct mu_doc_element *pair = pair_find(object, place->tag, name);
    const char *object_name = mu_kinds_name_of(object);

    if (!*name || (value && !mu_doc_can_hold(value)) ||
        !mu_doc_can_hold(name)) {
        return mu_report_error(edit->workspace.report, MU_CODE_VALUE,
                               NULL,
                               "%s: a name or value contains invalid "
                               "characters",
                               mu_doc_name(object));
    }
    value = mu_values_convert(&edit->arena, place->tag, name, value);
    if (value && strcmp(place->tag, "meta_attributes") == 0 &&
        mu_values_check_one(edit->workspace.report, MU_SCOPE_RESOURCE, name,
                            value, NULL) < 0) {
        return -EBADMSG;
    }
    if (value && strcmp(place->tag, "cluster_property_set") == 0 &&
        mu_values_check_one(edit->workspace.report, MU_SCOPE_CLUSTER, name,
                            value, NULL) < 0) {
        return -EBADMSG;
    }
    if (value && strcmp(place->tag, "instance_attributes") == 0 &&
        mu_values_check_one(edit->workspace.report, MU_SCOPE_DEVICE, name,
                            value, NULL) < 0) {
        return -EBADMSG;
    }
    if (pair && value) {
        mu_doc_set(pair, "value", value);
    } else if (pair) {
        mu_workspace_drop(&edit->workspace, pair);
    } else if (value) {
        value_add(edit, object, place, name, value);
    } else {
        return mu_report_error(edit->workspace.report, MU_CODE_MISSING,
                               NULL, "%s \"%.80s\" has no attribute \"%.80s\"",
                               mu_doc_name(object),
                               object_name ? object_name : "", name);
    }
    return 0;
}

static int
target_meta_set(struct mu_edit *edit, struct mu_doc_element *resource,
                const char *name, const char *value)
{
    const struct place place = {
        .tag = "meta_attributes",
        .set_id = mu_text_make(&edit->arena, "%s-meta_attributes",
                               mu_doc_get(resource, "id")),
        .is_any = true,
    };

    return value_change(edit, resource, &place, name, value);
}

int
mu_edit_meta(struct mu_doc *cib, const char *id, const struct mu_edit_meta *meta,
             struct mu_report *report)
{
    const char *value = strcmp(meta->value, "Promoted") == 0     ? "Master"
                        : strcmp(meta->value, "Unpromoted") == 0 ? "Slave"
                                                                 : meta->value;
    struct mu_edit edit;
    MU_VEC(struct mu_doc_element *) targets = {0};
    struct mu_doc_element *object;
    int r = mu_edit_begin(&edit, cib, report);

    if (r < 0) {
        return mu_edit_end(&edit, r);
    }
    object = mu_workspace_find(&edit.workspace, id);
    if (mu_doc_is(object, "tag")) {
        MU_DOC_FOREACH (child, object) {
            const char *member = mu_doc_get(child, "id");
            struct mu_doc_element *resource =
                member ? mu_workspace_resource(&edit.workspace, member) : NULL;

            if (resource) {
                *mu_vec_add(&edit.arena, &targets) = resource;
            }
        }
    } else if (mu_workspace_resource(&edit.workspace, id)) {
        *mu_vec_add(&edit.arena, &targets) = object;
    }
    if (targets.count == 0) {
        r = mu_workspace_missing(&edit.workspace, NULL, "resource", id);
    }
    for (size_t i = 0; i < targets.count && r == 0; i++) {
        struct mu_doc_element *target = mu_edit_topmost(targets.items[i]);

        rivals_remove(&edit, target, meta);
        r = target_meta_set(&edit, target, meta->name, value);
    }
    return mu_edit_end(&edit, r);
}

int
mu_edit_target_role(struct mu_doc *cib, const char *id, const char *role,
                    struct mu_report *report)
{
    const struct mu_edit_meta meta = {.name = "target-role", .value = role};

    return mu_edit_meta(cib, id, &meta, report);
}

int
mu_edit_maintenance(struct mu_doc *cib, const char *id, bool is_on,
                    struct mu_report *report)
{
    const struct mu_edit_meta meta = {.name = "maintenance", .value = is_on ? "true" : "false"};

    return mu_edit_meta(cib, id, &meta, report);
}

struct mu_doc_element *
mu_edit_topmost(struct mu_doc_element *resource)
{
    while (mu_kinds_is_container(mu_kinds_of(mu_doc_parent(resource))) &&
           !mu_doc_is(mu_doc_parent(resource), "group")) {
        resource = mu_doc_parent(resource);
    }
    return resource;
}

/* The attributes of a container stand in front of its members. */
struct mu_doc_element *
mu_edit_set_add(struct mu_edit *edit, struct mu_doc_element *object,
                const char *tag)
{
    struct mu_doc_element *set = mu_doc_make(edit->workspace.doc, tag);
    struct mu_doc_element *before = mu_doc_first(object);

    while (before && (!mu_kinds_is_container(mu_kinds_of(object)) ||
                      mu_kinds_of(before) == MU_KIND_NONE)) {
        before = mu_doc_next(before);
    }
    if (before) {
        mu_doc_insert_before(before, set);
    } else {
        mu_doc_append(object, set);
    }
    return set;
}

static const char *
set_tag(enum mu_edit_set set)
{
    switch (set) {
    case MU_EDIT_PARAMS:
        return "instance_attributes";
    case MU_EDIT_META:
        return "meta_attributes";
    case MU_EDIT_UTILIZATION:
        return "utilization";
    }
    mu_unreachable();
}

int
mu_edit_resource(struct mu_doc *cib, const char *id,
                 const struct mu_edit_value *value, struct mu_report *report)
{
    const char *tag = set_tag(value->set);
    struct mu_edit edit;
    struct mu_doc_element *object;
    int r = mu_edit_begin(&edit, cib, report);

    if (r < 0) {
        return mu_edit_end(&edit, r);
    }
    object = mu_workspace_find(&edit.workspace, id);
    if (!object || (!mu_kinds_is_resource(mu_kinds_of(object)) &&
                    mu_kinds_of(object) != MU_KIND_TEMPLATE)) {
        r = mu_workspace_missing(&edit.workspace, NULL, "resource", id);
    } else {
        const struct place place = {
            .tag = tag,
            .set_id = mu_text_make(&edit.arena, "%s-%s", id, tag),
            .is_any = true,
        };

        r = value_change(&edit, object, &place, value->name, value->value);
    }
    return mu_edit_end(&edit, r);
}

static bool
is_clone(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "clone") || mu_doc_is(element, "master");
}

const char *
mu_edit_meta_holder(const struct mu_doc *cib, const char *id, const char *name)
{
    const struct mu_doc_element *object = mu_doc_find(mu_doc_root(cib), id);
    const struct mu_doc_element *child =
        is_clone(object) ? mu_doc_first_named(object, "primitive") : object;

    if (!child || !mu_kinds_is_resource(mu_kinds_of(child)) || !is_clone(mu_doc_parent(child))) {
        return id;
    }
    /* A clone cannot have a health check. */
    if (mu_health_check_is_option(name) && !mu_edit_get_in(mu_doc_parent(child), MU_EDIT_META, name)) {
        return mu_doc_get(child, "id");
    }
    return mu_doc_get(mu_edit_get_in(child, MU_EDIT_META, name) ? child : mu_doc_parent(child), "id");
}

int
mu_edit_resource_meta(struct mu_doc *cib, const char *id, const struct mu_edit_value *value,
                      struct mu_report *report)
{
    const char *holder = mu_arena_strdup(report->arena, mu_edit_meta_holder(cib, id, value->name));
    struct mu_doc_element *group;
    struct mu_edit edit;
    bool has_member = false;
    int r;

    if (strcmp(holder, id) != 0) {
        mu_report_info(report, holder, "%.80s of \"%.80s\" is an attribute of resource \"%.80s\"",
                       value->name, id, holder);
    }
    if (!mu_doc_is(mu_doc_find(mu_doc_root(cib), holder), "group")) {
        return mu_edit_resource(cib, holder, value, report);
    }
    r = mu_edit_begin(&edit, cib, report);
    group = r == 0 ? mu_workspace_find(&edit.workspace, holder) : NULL;
    for (struct mu_doc_element *one = group ? mu_doc_first(group) : NULL; one && r == 0;
         one = mu_doc_next(one)) {
        if (pair_find(one, "meta_attributes", value->name)) {
            mu_report_info(report, mu_doc_get(one, "id"), "also changed %.80s of member \"%.80s\"",
                           value->name, mu_doc_get(one, "id"));
            has_member = true;
            r = target_meta_set(&edit, one, value->name, value->value);
        }
    }
    if (r == 0 && (value->value || !has_member || pair_find(group, "meta_attributes", value->name))) {
        r = target_meta_set(&edit, group, value->name, value->value);
    }
    return mu_edit_end(&edit, r);
}

static int
node_change(struct mu_edit *edit, const char *uname, const struct mu_edit_value *value)
{
    int r = 0;
    struct mu_doc_element *node = mu_edit_node_find_or_add(edit, uname, &r);

    mu_assert(value->set != MU_EDIT_META);
    if (node) {
        bool is_utilization = value->set == MU_EDIT_UTILIZATION;
        /* As crm_attribute names them. */
        const struct place place = {
            .tag = set_tag(value->set),
            .set_id =
                mu_text_make(&edit->arena, "nodes-%s%s", mu_doc_get(node, "id"),
                             is_utilization ? "-utilization" : ""),
        };

        r = value_change(edit, node, &place, value->name, value->value);
    }
    return r;
}

int
mu_edit_node(struct mu_doc *cib, const char *uname,
             const struct mu_edit_value *value, struct mu_report *report)
{
    struct mu_edit edit;
    int r = mu_edit_begin(&edit, cib, report);

    return mu_edit_end(&edit, r < 0 ? r : node_change(&edit, uname, value));
}

const char *
mu_edit_get_in(const struct mu_doc_element *object, enum mu_edit_set set, const char *name)
{
    const struct mu_doc_element *child = mu_doc_first_named(object, set_tag(set));
    const char *value = NULL;

    for (; child; child = mu_doc_next_named(child, set_tag(set))) {
        MU_DOC_FOREACH_NAMED (pair, child, "nvpair") {
            const char *pair_name = mu_doc_get(pair, "name");

            if (pair_name && strcmp(pair_name, name) == 0) {
                return mu_doc_get(pair, "value");
            }
            if (pair_name && !value && set == MU_EDIT_META &&
                mu_option_is_same(MU_SCOPE_RESOURCE, pair_name, name)) {
                value = mu_doc_get(pair, "value");
            }
        }
    }
    return value;
}

const char *
mu_edit_get_of_node(const struct mu_doc *cib, const char *uname, enum mu_edit_set set,
                    const char *name)
{
    const struct mu_doc_element *root = mu_doc_root(cib);

    MU_DOC_FOREACH_IN_TREE (one, root) {
        if (mu_doc_is(one, "node") && mu_text_equal_or_null(mu_doc_get(one, "uname"), uname)) {
            return mu_edit_get_in(one, set, name);
        }
    }
    return NULL;
}

const char *
mu_edit_get(const struct mu_doc *cib, const char *name_of_object,
            enum mu_edit_set set, const char *name)
{
    const struct mu_doc_element *root = mu_doc_root(cib);

    MU_DOC_FOREACH_IN_TREE (one, root) {
        if (mu_kinds_is_resource(mu_kinds_of(one)) &&
            mu_text_equal_or_null(mu_doc_get(one, "id"), name_of_object)) {
            return mu_edit_get_in(one, set, name);
        }
    }
    MU_DOC_FOREACH_IN_TREE (one, root) {
        const char *own = mu_doc_get(one, mu_doc_is(one, "node") ? "uname" : "id");
        const char *value =
            mu_text_equal_or_null(own, name_of_object) ? mu_edit_get_in(one, set, name) : NULL;

        if (value) {
            return value;
        }
    }
    return NULL;
}

int
mu_edit_node_standby_in(struct mu_edit *edit, const char *uname, bool is_on)
{
    int r = 0;
    struct mu_doc_element *node = mu_edit_node_find_or_add(edit, uname, &r);

    if (node) {
        const char *id = mu_doc_get(node, "id");
        bool is_number = !id[strspn(id, "0123456789")];
        const struct place place = {
            .tag = "instance_attributes",
            /* The usual id would be that of the connection's parameters. */
            .set_id = mu_text_equal_or_null(mu_doc_get(node, "type"), "remote")
                          ? mu_text_make(&edit->arena, "nodes-%s", id)
                          : mu_text_make(&edit->arena, "%s%s-instance_attributes",
                                         is_number ? "num-" : "", id),
            .is_any = true,
        };

        r = value_change(edit, node, &place, "standby", is_on ? "on" : "off");
    }
    return r;
}

int
mu_edit_node_maintenance_in(struct mu_edit *edit, const char *uname, bool is_on)
{
    return node_change(edit, uname,
                       &(struct mu_edit_value){
                           .set = MU_EDIT_PARAMS,
                           .name = "maintenance",
                           .value = is_on ? "true" : "off",
                       });
}

int
mu_edit_node_maintenance(struct mu_doc *cib, const char *uname, bool is_on,
                         struct mu_report *report)
{
    struct mu_edit edit;
    int r = mu_edit_begin(&edit, cib, report);

    return mu_edit_end(&edit, r < 0 ? r : mu_edit_node_maintenance_in(&edit, uname, is_on));
}

/* Tells whether 'object' is a bundle with a positive promoted-max. */
static bool
has_promoted_replicas(const struct mu_doc_element *object)
{
    for (const struct mu_doc_element *child = mu_doc_first(object);
         child && mu_doc_is(object, "bundle"); child = mu_doc_next(child)) {
        const char *most = mu_doc_get(child, "promoted-max");

        most = most ? most : mu_doc_get(child, "masters");
        if (mu_value_number(most, 0) > 0) {
            return true;
        }
    }
    return false;
}

const char *
mu_edit_promotable(const struct mu_doc *cib, const char *resource)
{
    const struct mu_doc_element *object =
        mu_doc_find(mu_doc_root(cib), resource);

    for (; object; object = mu_doc_parent(object)) {
        const char *id = mu_doc_get(object, "id");
        const char *text =
            id && (mu_doc_is(object, "clone") || mu_doc_is(object, "bundle"))
                ? mu_edit_get(cib, id, MU_EDIT_META, "promotable")
                : NULL;
        bool is_promotable = mu_doc_is(object, "master") || has_promoted_replicas(object);
        const struct mu_doc_element *inside = mu_doc_first_named(object, "primitive");

        if (is_promotable ||
            (text && mu_text_parse_bool(text, &is_promotable) == 0 &&
             is_promotable)) {
            /* Only a constraint on its primitive decides where a bundle is promoted. */
            return !mu_doc_is(object, "bundle") ? id : inside ? mu_doc_get(inside, "id") : NULL;
        }
    }
    return NULL;
}

/* Checks resource and node, and finds what the constraint is to name. */
static int
place_begin(struct mu_edit *edit, const struct mu_edit_place *place,
            const char **ret_resource)
{
    struct mu_doc_element *resource =
        mu_workspace_resource(&edit->workspace, place->resource);
    int r = 0;

    if (!resource) {
        return mu_workspace_missing(&edit->workspace, NULL, "resource",
                                    place->resource);
    }
    r = mu_edit_node_refuse_replica(edit, place->node);
    if (r || !mu_edit_node_find_or_add(edit, place->node, &r)) {
        return r;
    }
    if (place->until && !mu_doc_can_hold(place->until)) {
        return mu_report_error(edit->workspace.report, MU_CODE_VALUE,
                               NULL, "invalid expiry date for the move or ban");
    }
    *ret_resource = mu_doc_get(mu_edit_topmost(resource), "id");
    return 0;
}

/* Returns the node that a preference or ban names, itself or in its rule. */
static const char *
place_node(const struct mu_doc_element *location)
{
    const char *node = mu_doc_get(location, "node");
    const struct mu_doc_element *rule = mu_doc_first_named(location, "rule");
    const struct mu_doc_element *expression =
        rule ? mu_doc_first_with(rule, "expression", "attribute", "#uname")
             : NULL;

    if (node) {
        return node;
    }
    return expression ? mu_doc_get(expression, "value") : NULL;
}

static bool
is_place_of(const struct mu_doc_element *location, const char *resource,
            const char *node, bool with_bans)
{
    const char *id = mu_doc_get(location, "id");
    const char *named;

    if (!id || !mu_doc_is(location, "rsc_location") || !mu_doc_attribute_equals(location, "rsc", resource)) {
        return false;
    }
    if (strncmp(id, "cli-prefer-", 11) != 0 &&
        !(with_bans && strncmp(id, "cli-ban-", 8) == 0)) {
        return false;
    }
    named = place_node(location);
    return !node || (named && mu_text_casecmp(named, node) == 0);
}

/* Removes preferences of 'resource', and bans if 'with_bans'; for one node
 * when 'node' is not null. */
static void
places_remove(struct mu_edit *edit, const char *resource, const char *node,
              bool with_bans)
{
    struct mu_doc_element *constraints =
        mu_workspace_section_find(&edit->workspace, "constraints");

    MU_DOC_FOREACH_SAFE (location, constraints) {
        if (is_place_of(location, resource, node, with_bans)) {
            mu_workspace_drop(&edit->workspace, location);
        }
    }
}

/* What ends by itself is a rule: it has room for the date, and for the name
 * that tells an intention. */
static bool
has_rule(const struct mu_edit_place *place)
{
    return place->until || place->is_once;
}

static struct mu_doc_element *
place_add(struct mu_edit *edit, const struct mu_edit_place *place,
          const char *resource, const char *id, const char *score)
{
    struct mu_doc_element *location =
        mu_doc_add(mu_workspace_section_get(&edit->workspace, "constraints"),
                   "rsc_location");

    mu_workspace_claim_new(&edit->workspace, location, id);
    mu_doc_set(location, "rsc", resource);
    mu_doc_set(location, "role",
               !place->is_promoted            ? "Started"
               : edit->workspace.has_promoted ? "Promoted"
                                              : "Master");
    if (!has_rule(place)) {
        mu_doc_set(location, "node", place->node);
        mu_doc_set(location, "score", score);
    }
    return location;
}

/* Adds the rule that ends by itself; 'ids' are those of rule, expression and
 * date. */
static void
place_limit(struct mu_edit *edit, struct mu_doc_element *location,
            const struct mu_edit_place *place, const char *const ids[3],
            const char *score)
{
    struct mu_doc_element *rule;
    struct mu_doc_element *expression;
    struct mu_doc_element *date;

    if (!has_rule(place)) {
        return;
    }
    rule = mu_doc_add(location, "rule");
    mu_workspace_claim_new(&edit->workspace, rule, ids[0]);
    mu_doc_set(rule, "score", score);
    mu_doc_set(rule, "boolean-op", "and");
    expression = mu_doc_add(rule, "expression");
    mu_workspace_claim_new(&edit->workspace, expression, ids[1]);
    mu_doc_set(expression, "attribute", "#uname");
    mu_doc_set(expression, "operation", "eq");
    mu_doc_set(expression, "value", place->node);
    mu_doc_set(expression, "type", "string");
    if (!place->until) {
        return;
    }
    date = mu_doc_add(rule, "date_expression");
    mu_workspace_claim_new(&edit->workspace, date, ids[2]);
    mu_doc_set(date, "operation", "lt");
    mu_doc_set(date, "end", place->until);
}

int
mu_edit_move(struct mu_doc *cib, const struct mu_edit_place *wanted,
             struct mu_report *report)
{
    const char *promotable = mu_edit_promotable(cib, wanted->resource);
    struct mu_edit_place where = *wanted;
    const struct mu_edit_place *place = &where;
    struct mu_edit edit;
    const char *resource;
    int r = mu_edit_begin(&edit, cib, report);

    /* Its instances are on the other nodes already: what moves is the role. */
    where.is_promoted = !wanted->is_plain && (wanted->is_promoted || promotable);
    if (r == 0) {
        r = place_begin(&edit, place, &resource);
    }
    if (r == 0 && promotable) {
        places_remove(&edit, resource, place->node, true);
        resource = mu_arena_strdup(&edit.arena, promotable);
    }
    if (r == 0) {
        struct mu_doc_element *location;
        const char *const ids[3] = {
            mu_text_make(&edit.arena, "cli-prefer-%s-%s",
                         place->is_once ? "once" : "rule", resource),
            mu_text_make(&edit.arena, "cli-prefer-expr-%s", resource),
            mu_text_make(&edit.arena, "cli-prefer-lifetime-end-%s", resource),
        };

        places_remove(&edit, resource, NULL, false);
        places_remove(&edit, resource, place->node, true);
        location = place_add(
            &edit, place, resource,
            mu_text_make(&edit.arena, "cli-prefer-%s", resource), "INFINITY");
        place_limit(&edit, location, place, ids, "INFINITY");
    }
    return mu_edit_end(&edit, r);
}

int
mu_edit_ban(struct mu_doc *cib, const struct mu_edit_place *place,
            struct mu_report *report)
{
    struct mu_edit edit;
    const char *resource;
    int r = mu_edit_begin(&edit, cib, report);

    if (r == 0) {
        r = place_begin(&edit, place, &resource);
    }
    if (r == 0) {
        const char *id = mu_text_make(&edit.arena, "cli-ban-%s-on-%s", resource,
                                      place->node);
        const char *const ids[3] = {
            mu_text_make(&edit.arena, "%s-rule", id),
            mu_text_make(&edit.arena, "%s-expr", id),
            mu_text_make(&edit.arena, "%s-lifetime", id),
        };
        struct mu_doc_element *location;

        /* An older ban or preference of this node would contradict. */
        places_remove(&edit, resource, place->node, true);
        location = place_add(&edit, place, resource, id, "-INFINITY");
        place_limit(&edit, location, place, ids, "-INFINITY");
    }
    return mu_edit_end(&edit, r);
}

int
mu_edit_clear(struct mu_doc *cib, const char *resource, const char *node,
              struct mu_report *report)
{
    const char *promotable = mu_edit_promotable(cib, resource);
    struct mu_edit edit;
    struct mu_doc_element *object;
    int r = mu_edit_begin(&edit, cib, report);

    object = r == 0 ? mu_workspace_resource(&edit.workspace, resource) : NULL;
    if (r == 0 && !object) {
        r = mu_workspace_missing(&edit.workspace, NULL, "resource", resource);
    }
    if (r == 0) {
        places_remove(&edit, mu_doc_get(mu_edit_topmost(object), "id"), node,
                      true);
        places_remove(&edit, resource, node, true);
        if (promotable) {
            places_remove(&edit, promotable, node, true);
        }
    }
    if (r == 0 && promotable && !node) {
        const struct mu_edit_timed drill = {.kind = MU_EDIT_TIMED_DRILL, .resource = promotable};
        bool was_set;

        r = mu_edit_timed_in(&edit, &drill, &was_set);
    }
    return mu_edit_end(&edit, r);
}

int
mu_edit_property(struct mu_doc *cib, const char *name, const char *value,
                 struct mu_report *report)
{
    const struct place place = {.tag = "cluster_property_set",
                                .set_id = "cib-bootstrap-options"};
    struct mu_edit edit;
    int r = mu_edit_begin(&edit, cib, report);

    if (r == 0) {
        r = value_change(
            &edit, mu_workspace_section_get(&edit.workspace, "crm_config"),
            &place, name, value);
    }
    return mu_edit_end(&edit, r);
}
