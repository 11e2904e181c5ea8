/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/acl_view.h"

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "doc/doc_pattern.h"
#include "model/inactive.h"
#include "model/names.h"
#include "show/acl_status.h"
#include "show/show.h"

#define ARENA_SIZE_MAX ((size_t)1 << 30)

/* The limits of a frugal view. */
enum { FRUGAL_WEIGHT_MAX = 256, FRUGAL_OPS_MAX = 800, FRUGAL_STATUS_SIZE_MAX = 384 << 10 };

void
mu_acl_view_init(struct mu_acl_view *view)
{
    mu_arena_init(&view->arena, ARENA_SIZE_MAX);
}

static void
view_clear(struct mu_acl_view *view)
{
    mu_doc_free(view->cib);
    view->cib = NULL;
    view->acl = NULL;
    view->is_made = false;
    mu_arena_reset(&view->arena);
}

void
mu_acl_view_done(struct mu_acl_view *view)
{
    view_clear(view);
    mu_arena_done(&view->arena);
}

static bool
is_number(const char *text)
{
    return strspn(text, "0123456789") == strlen(text);
}

static void
name_add(struct mu_acl_view *view, const char *name, bool is_hidden)
{
    if (name && !is_number(name) && mu_index_find(&view->visible, name) == MU_INDEX_NONE) {
        (void)mu_index_add(is_hidden ? &view->hidden : &view->visible, name, 0);
    }
}

/* Returns whether a visible node or resource would appear to be down without 'element'. */
static bool
is_needed_status(const struct mu_acl_view *view, const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");

    return mu_doc_is(element, "node_state") || (mu_doc_is(element, "lrm_resource") && id &&
                                                mu_index_find(&view->visible, id) != MU_INDEX_NONE);
}

/* Collects the hidden names, except those shared with a visible object, which are collected
 * first. */
static void
hidden_names_collect(struct mu_acl_view *view)
{
    const struct mu_doc_element *root = mu_doc_root(view->cib);

    view->is_all_hidden = true;
    view->is_status_hidden = false;
    mu_index_init(&view->visible, &view->arena);
    mu_index_init(&view->hidden, &view->arena);
    mu_index_init(&view->attributes, &view->arena);
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        if (mu_acl_get_access(view->acl, one, NULL) != MU_ACL_HIDDEN) {
            view->is_all_hidden = false;
            name_add(view, mu_doc_get(one, "id"), false);
            name_add(view, mu_doc_get(one, "uname"), false);
        }
    }
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        const char *name = mu_doc_get(one, "name");

        if (mu_acl_get_access(view->acl, one, NULL) == MU_ACL_HIDDEN) {
            view->is_status_hidden |= is_needed_status(view, one);
            name_add(view, mu_doc_get(one, "id"), true);
            name_add(view, mu_doc_get(one, "uname"), true);
            if (name && mu_doc_is(one, "nvpair")) {
                (void)mu_index_add(&view->attributes, name, 0);
            }
        }
    }
}

/* Whether 'pair' is a hidden parameter of a resource that has a visible name: exit
 * reasons and explanations of that resource can quote its value. */
static bool
may_leak_in_messages(const struct mu_acl_view *view, const struct mu_doc_element *pair)
{
    const struct mu_doc_element *set = mu_doc_parent(pair);
    const char *value = mu_doc_get(pair, "value");
    const char *id;

    if (!value || !mu_doc_is(set, "instance_attributes") ||
        !mu_doc_is(mu_doc_parent(set), "primitive") ||
        mu_acl_get_access(view->acl, pair, NULL) != MU_ACL_HIDDEN) {
        return false;
    }
    id = mu_doc_get(mu_doc_parent(set), "id");
    return id && mu_index_find(&view->visible, id) != MU_INDEX_NONE &&
           mu_index_find(&view->visible, value) == MU_INDEX_NONE && !is_number(value);
}

static void
secrets_collect(struct mu_acl_view *view)
{
    const struct mu_doc_element *root = mu_doc_root(view->cib);

    view->is_writer = true;
    memset(&view->secrets, 0, sizeof(view->secrets));
    for (const struct mu_doc_element *one = root; one; one = mu_doc_walk(one, root)) {
        if (mu_acl_get_access(view->acl, one, NULL) == MU_ACL_WRITE) {
            continue;
        }
        view->is_writer = false;
        for (unsigned i = 0; i < mu_doc_attributes_count(one); i++) {
            (void)mu_secret_mask_attribute(&view->arena, one, i, &view->secrets);
        }
        if (may_leak_in_messages(view, one)) {
            mu_secret_values_add(&view->arena, &view->secrets, mu_doc_get(one, "value"));
        }
    }
}

/* Returns whether only a root-equivalent user can write 'element'. A password is often also a
 * login name or a part of a path there. */
static bool
is_agent_input(const struct mu_doc_element *element)
{
    for (; element && !mu_doc_is(element, "meta_attributes") && !mu_doc_is(element, "utilization");
         element = mu_doc_parent(element)) {
        if (mu_names_is_among(mu_doc_name(element), "primitive template bundle alerts acls")) {
            return true;
        }
    }
    return false;
}

static void
visible_values_collect(struct mu_acl_view *view)
{
    const struct mu_doc_element *top = mu_doc_first_named(mu_doc_root(view->cib), "configuration");

    view->literals = (mu_secret_values){0};
    if (view->secrets.count == 0 ||
        !mu_value_bool(mu_config_option(view->state->config, "enable-acl"), false)) {
        return;
    }
    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        enum mu_acl_access access =
            is_agent_input(one) ? MU_ACL_HIDDEN : mu_acl_get_access(view->acl, one, NULL);

        for (unsigned i = 0; access != MU_ACL_HIDDEN && i < mu_doc_attributes_count(one); i++) {
            const char *value = access == MU_ACL_WRITE
                                    ? mu_doc_attribute_value(one, i)
                                    : mu_secret_mask_attribute(&view->arena, one, i, NULL);

            if (mu_state_find_resource(view->state->config, value) == MU_CONFIG_NONE) {
                *mu_vec_add(&view->arena, &view->literals) = value;
            }
        }
    }
    for (uint32_t i = 0; i < view->state->user_values_count; i++) {
        const struct mu_pair *pair = &view->state->user_values[i];

        if (!mu_names_is_secret(pair->name, strlen(pair->name))) {
            *mu_vec_add(&view->arena, &view->literals) = mu_arena_strdup(&view->arena, pair->value);
        }
    }
}

static size_t
ops_count(const struct mu_status *status)
{
    size_t count = status->flights_count;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        for (uint32_t k = 0; k < status->nodes[i].resources_count; k++) {
            count += status->nodes[i].resources[k].ops_count;
        }
    }
    return count;
}

/* Returns false if the status cannot be read, or is too expensive for a frugal view. */
static bool
status_add(struct mu_acl_view *view, const char *resource)
{
    struct mu_arena *arena = &view->arena;
    const struct mu_status *whole;
    const struct mu_status *status;
    struct mu_doc_element *element;
    struct mu_text_buffer text;
    struct mu_span xml;
    struct mu_doc *doc;

    if (view->is_frugal &&
        mu_acl_estimate_cost(arena, view->cib, &view->user) > FRUGAL_WEIGHT_MAX) {
        return false;
    }
    whole = mu_inactive_expand(arena, mu_state_make_status(view->state, arena));
    status = mu_acl_status_deduplicate(arena, whole, view->cib, &view->user, resource);
    if (view->is_frugal && ops_count(status) > FRUGAL_OPS_MAX) {
        return false;
    }
    mu_text_buffer_init(&text, arena);
    mu_cib_status_write(status == whole ? status : mu_acl_status_strip_histories(arena, status), 0,
                        &text);
    xml = (struct mu_span){(const unsigned char *)text.data, text.length};
    if ((view->is_frugal && xml.size > FRUGAL_STATUS_SIZE_MAX) ||
        mu_doc_parse(xml, &doc, NULL) < 0) {
        return false;
    }
    element = mu_doc_make_copy(view->cib, mu_doc_root(doc));
    mu_doc_append(mu_doc_edit(view->cib, mu_doc_root(view->cib)), element);
    if (status != whole) {
        mu_acl_status_add_histories(element, status);
    }
    mu_doc_free(doc);
    return !view->is_frugal || mu_doc_pattern_supports_doc(view->cib);
}

/* The CIB as the state has it, without the status. */
static struct mu_doc *
cib_make(const struct mu_state *state, int64_t wall_ms, struct mu_arena *arena)
{
    const struct mu_status_context context = {
        .state = state, .phase = MU_CORE_ACTIVE, .wall_ms = wall_ms};
    struct mu_span xml = {0};
    struct mu_doc *cib = NULL;

    json_decref(mu_show_cib_apart(&context, false, arena, &xml));
    return xml.data && mu_doc_parse(xml, &cib, NULL) == 0 ? cib : NULL;
}

/* Evaluates the ACLs for 'view->cib', which has no status yet. */
static void
view_evaluate_acls(struct mu_acl_view *view, const char *resource)
{
    view->is_made = view->cib && (view->is_reader || status_add(view, resource));
    if (!view->is_made) {
        /* A user whose access cannot be evaluated sees nothing. */
        mu_doc_free(view->cib);
        view->cib = NULL;
        view->is_all_hidden = true;
        view->is_open = view->is_writer = false;
        return;
    }
    view->acl =
        mu_acl_evaluate(&view->arena, view->is_reader ? NULL : view->cib, view->cib, &view->user);
    view->is_open = mu_acl_can_read_all(view->acl);
    hidden_names_collect(view);
    secrets_collect(view);
    visible_values_collect(view);
}

void
mu_acl_view_add_resource_history(struct mu_acl_view *view, const char *resource)
{
    if (view->cib && !view->is_reader) {
        mu_doc_remove(mu_doc_edit(view->cib, mu_doc_first_named(mu_doc_root(view->cib), "status")));
        view_evaluate_acls(view, resource);
        view->is_made = false; /* A cached view would grow with every call. */
    }
}

static uint64_t
state_version_get(const struct mu_state *state, bool is_reader)
{
    return is_reader ? state->config_index : state->position;
}

bool
mu_acl_view_is_current(const struct mu_acl_view *view, const struct mu_state *state,
                       const struct mu_acl_user *user, bool is_reader)
{
    return view->is_made && view->is_reader == is_reader && view->state == state &&
           view->position == state_version_get(state, is_reader) &&
           strcmp(view->user.name, user->name) == 0 && strcmp(view->user.groups, user->groups) == 0;
}

struct mu_acl_view *
mu_acl_view_make(struct mu_acl_view *view, const struct mu_state *state,
                 const struct mu_acl_user *user, bool is_reader, int64_t wall_ms)
{
    if (mu_acl_view_is_current(view, state, user, is_reader)) {
        return view->is_asked ? view : NULL;
    }
    view_clear(view);
    view->state = state;
    view->position = state_version_get(state, is_reader);
    view->is_reader = is_reader;
    view->user = (struct mu_acl_user){mu_arena_strdup(&view->arena, user->name),
                                      mu_arena_strdup(&view->arena, user->groups)};
    view->cib = cib_make(state, wall_ms, &view->arena);
    view->is_asked = is_reader || !view->cib || mu_acl_is_enforced(view->cib, &view->user);
    if (!view->is_asked) {
        view->is_made = true;
        return NULL;
    }
    view_evaluate_acls(view, NULL);
    return view;
}
