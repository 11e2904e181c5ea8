/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource: sets and deletes the attributes of resources, and deletes
 * resources. */

#include <string.h>

#include "cib/cib_update.h"
#include "doc/doc_child.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/resource_change.h"
#include "tools/pcmk/result.h"

/* Which nvpair of a resource is meant; each member may be null. */
struct selector {
    const char *set_tag;
    const char *set_id;
    const char *pair_id;
};

/* A resource whose attribute is to change. */
struct target {
    const struct mu_tree_item *item;
    bool is_dependent; /* Reached by --recursive; its own targets are not known
                          yet. */
};

struct targets {
    MU_VEC(struct target) all;
};

static bool
value_matches(const char *wanted, const char *value)
{
    return !wanted || mu_text_equal_or_null(wanted, value);
}

static bool
nvpair_matches(const struct mu_doc_element *pair, const struct mu_doc_element *owner,
               const struct selector *selector, const char *name)
{
    const struct mu_doc_element *set = mu_doc_parent(pair);

    return mu_doc_is(pair, "nvpair") && value_matches(name, mu_doc_get(pair, "name")) &&
           value_matches(selector->pair_id, mu_doc_get(pair, "id")) &&
           (!selector->set_tag ||
            (mu_doc_parent(set) == owner && mu_doc_is(set, selector->set_tag) &&
             value_matches(selector->set_id, mu_doc_get(set, "id"))));
}

/* Finds the one nvpair of the call's name; without a kind of set, anywhere in
 * the resource. Lists them if there are several. Returns an exit code. */
static int
pair_find(struct mu_pcmk_change *change, const struct mu_tree_item *item,
          const struct selector *selector, struct mu_doc_element **ret_pair)
{
    const char *name = change->ctx->call->argument;
    struct mu_doc_element *owner =
        mu_pcmk_change_get_resource_xml(change, mu_pcmk_context_base_name(change->ctx, item));
    MU_VEC(struct mu_pair) found = {0}; /* IDs and values. */

    *ret_pair = NULL;
    for (struct mu_doc_element *one = owner; one; one = mu_doc_walk(one, owner)) {
        if (nvpair_matches(one, owner, selector, name)) {
            *ret_pair = one;
            *mu_vec_add(change->ctx->arena, &found) =
                (struct mu_pair){mu_doc_get(one, "id"), mu_doc_get(one, "value")};
        }
    }
    if (found.count <= 1) {
        return *ret_pair ? MU_PCMK_OK : MU_PCMK_NOT_THERE;
    }
    mu_pcmk_change_add_message(change, "Multiple attributes match name=%s", name);
    for (size_t i = 0; i < found.count; i++) {
        mu_pcmk_change_add_message(change, "  Value: %s \t(id=%s)",
                                   found.items[i].value ? found.items[i].value : "(null)",
                                   found.items[i].name);
    }
    mu_pcmk_change_add_message(change, "%s", "");
    return MU_PCMK_MULTIPLE;
}

static bool
has_pair(struct mu_pcmk_change *change, const struct mu_tree_item *item,
         const struct selector *selector)
{
    struct mu_doc_element *pair;

    return pair_find(change, item, selector, &pair) == MU_PCMK_OK;
}

/* Warns the user if the name occurs more than once around 'item'. */
static void
ambiguity_report(struct mu_pcmk_change *change, const struct mu_tree_item *item,
                 const struct selector *selector)
{
    if (!selector->pair_id && !change->ctx->call->is_forced) {
        (void)has_pair(change, mu_pcmk_context_top_parent(item), &(struct selector){0});
    }
}

/* Adds the members that have a value of their own, which would override that of
 * 'item'. */
static void
overriding_members_add(struct mu_pcmk_change *change, const struct mu_tree_item *item,
                       const struct selector *selector, struct targets *targets)
{
    for (size_t i = 0; i < item->children.count; i++) {
        const struct mu_tree_item *member = item->children.items[i];
        bool is_copy = item->kind == MU_RESOURCE_BUNDLE && member->number != MU_CONFIG_NONE &&
                       member->number > 0;

        if (!is_copy && has_pair(change, member, selector)) {
            mu_vec_add(change->ctx->arena, &targets->all)->item = member;
        }
    }
}

/* Returns the resources whose attribute changes when that of 'item' is to. The
 * last one is the only one that might not have it yet. */
static struct targets
resources_to_edit_find(struct mu_pcmk_change *change, const struct mu_tree_item *item,
                       const struct selector *selector, const char *verb)
{
    const struct mu_pcmk_context *ctx = change->ctx;
    const char *name = ctx->call->argument;
    const char *asked = item == ctx->item ? ctx->call->resource : item->name;
    const struct mu_tree_item *child = item->children.count > 0 ? item->children.items[0] : NULL;
    struct targets targets = {0};

    if (ctx->call->is_forced) {
        mu_vec_add(ctx->arena, &targets.all)->item = item;
        return targets;
    }
    if (item->parent && item->parent->kind == MU_RESOURCE_CLONE) {
        if (strchr(asked, ':') || !has_pair(change, item, selector)) {
            item = item->parent;
            mu_pcmk_change_add_message(change, "Performing %s of '%s' on '%s', the parent of '%s'",
                                       verb, name, item->name, asked);
        }
    } else if (item->kind == MU_RESOURCE_CLONE && child) {
        if (child->kind == MU_RESOURCE_PRIMITIVE && has_pair(change, child, selector)) {
            item = child;
            mu_pcmk_change_add_message(change,
                                       "A value for '%s' already exists in child '%s', "
                                       "performing %s on that instead of '%s'",
                                       name, mu_pcmk_context_base_name(ctx, child), verb, asked);
        }
    } else {
        overriding_members_add(change, item, selector, &targets);
        (void)has_pair(change, item, selector);
    }
    mu_vec_add(ctx->arena, &targets.all)->item = item;
    return targets;
}

static void
setting_xml_add(struct mu_pcmk_change *change, const struct mu_tree_item *item,
                const struct mu_doc_element *pair)
{
    struct mu_arena *arena = change->ctx->arena;
    const struct mu_doc_element *set = mu_doc_parent(pair);
    const char *xml =
        mu_pcmk_xml_wrap(arena, 4, "nvpair",
                         MU_XML_PAIRS("id", mu_doc_get(pair, "id"), "value",
                                      mu_doc_get(pair, "value"), "name", mu_doc_get(pair, "name")),
                         NULL);

    xml = mu_pcmk_xml_wrap(arena, 3, mu_doc_name(set), MU_XML_PAIRS("id", mu_doc_get(set, "id")),
                           xml);
    mu_text_buffer_add(&change->settings, "%s",
                       mu_pcmk_xml_wrap(arena, 2, mu_doc_name(mu_doc_parent(set)),
                                        MU_XML_PAIRS("id", item->name), xml));
}

static int
pair_set(struct mu_pcmk_change *change, const struct mu_tree_item *item,
         const struct selector *selector)
{
    const struct mu_pcmk_resource *call = change->ctx->call;
    struct mu_arena *arena = change->ctx->arena;
    const char *id = mu_pcmk_context_base_name(change->ctx, item);
    struct mu_doc_element *owner = mu_pcmk_change_get_resource_xml(change, id);
    const char *set_id = selector->set_id;
    struct mu_doc_element *pair;
    int code = pair_find(change, item, selector, &pair);

    if (code == MU_PCMK_MULTIPLE || !owner || item->index == MU_CONFIG_NONE) {
        return code ? code : MU_PCMK_NOT_THERE;
    }
    if (!pair) {
        set_id = set_id ? set_id : mu_text_make(arena, "%s-%s", id, selector->set_tag);
        pair = mu_doc_ensure_child(mu_doc_ensure_child(owner, selector->set_tag, set_id), "nvpair",
                                   selector->pair_id
                                       ? selector->pair_id
                                       : mu_text_make(arena, "%s-%s", set_id, call->argument));
        mu_doc_set(pair, "name", call->argument);
    }
    mu_cib_update_set_attribute(pair, "value", call->value);
    if (mu_pcmk_is_v3() && change->ctx->is_xml) {
        setting_xml_add(change, item, pair);
    }
    /* Pacemaker does not repeat the ID that was given for a new nvpair. */
    id = mu_text_make(arena, "'%s' option: id=%s", id,
                      code && selector->pair_id ? "(null)" : mu_doc_get(pair, "id"));
    code = mu_pcmk_change_commit_if_file(change);
    if (!code) {
        mu_pcmk_change_add_message(change, "Set %s%s%s name=%s value=%s", id, set_id ? " set=" : "",
                                   set_id ? set_id : "", call->argument, call->value);
    }
    return code;
}

/* A parameter with the name of a meta attribute is most likely a mistake. */
static int
meta_clash_check(struct mu_pcmk_change *change, const struct selector *selector)
{
    const struct mu_pcmk_context *ctx = change->ctx;
    const struct mu_tree_item *top = mu_pcmk_context_top_parent(ctx->item);
    const struct selector meta = {"meta_attributes", selector->set_id, selector->pair_id};
    struct mu_doc_element *pair;

    if (ctx->call->is_forced || pair_find(change, top, &meta, &pair)) {
        return MU_PCMK_OK;
    }
    if (!ctx->call->is_quiet) {
        mu_pcmk_result_error_unprefixed(ctx->tool,
                                        "WARNING: There is already a meta attribute for "
                                        "'%s' called '%s' (id=%s)",
                                        top->name, ctx->call->argument, mu_doc_get(pair, "id"));
        mu_pcmk_result_error_unprefixed(
            ctx->tool, "         Delete '%s' first or use the force option to override",
            mu_doc_get(pair, "id"));
    }
    return MU_PCMK_MULTIPLE;
}

/* Puts the targets for 'item' on the stack, the first one on top. With IDs in
 * 'selector' there is only one. */
static void
resources_to_edit_push(struct mu_pcmk_change *change, const struct mu_tree_item *item,
                       const struct selector *selector, struct targets *stack)
{
    struct targets targets;

    ambiguity_report(change, item, selector);
    targets = resources_to_edit_find(change, item, selector, "update");
    for (size_t i = targets.all.count; i-- > 0;) {
        *mu_vec_add(change->ctx->arena, &stack->all) = targets.all.items[i];
        if (selector->set_id || selector->pair_id) {
            break;
        }
    }
}

/* Likewise what is colocated with 'item'. */
static void
dependents_push(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                struct targets *stack)
{
    const struct mu_pcmk_colocations pairs =
        mu_pcmk_constraints_colocations(ctx, item->index, true);

    for (size_t i = pairs.all.count; i-- > 0;) {
        const struct mu_tree_item *dependent = mu_pcmk_context_find_resource(
            ctx, ctx->config->resources[pairs.all.items[i].dependent].id, true);

        if (dependent && pairs.all.items[i].score > 0) {
            *mu_vec_add(ctx->arena, &stack->all) = (struct target){dependent, true};
        }
    }
}

static int
parameter_set(struct mu_pcmk_change *change)
{
    const struct mu_pcmk_context *ctx = change->ctx;
    const struct mu_pcmk_resource *call = ctx->call;
    struct selector selector = {call->set_tag, call->set_id, call->pair_id};
    bool *is_done = mu_arena_new(ctx->arena, bool, ctx->config->resources_count + 1);
    struct targets stack = {0};
    int code = MU_PCMK_OK;

    if (strcmp(call->set_tag, "instance_attributes") == 0) {
        ambiguity_report(change, ctx->item, &selector);
        code = meta_clash_check(change, &selector);
        return code ? code : pair_set(change, ctx->item, &selector);
    }
    resources_to_edit_push(change, ctx->item, &selector, &stack);
    while (stack.all.count > 0 && !code) {
        const struct target target = stack.all.items[--stack.all.count];

        if (!target.is_dependent) {
            code = pair_set(change, target.item, &selector);
            selector = (struct selector){.set_tag = call->set_tag};
            if (!code && call->is_recursive && strcmp(call->set_tag, "meta_attributes") == 0) {
                is_done[target.item->index] = true;
                dependents_push(ctx, target.item, &stack);
            }
        } else if (!is_done[target.item->index]) {
            is_done[target.item->index] = true;
            resources_to_edit_push(change, target.item, &selector, &stack);
        }
    }
    return code;
}

/* --element: sets or deletes an attribute of the resource's own element. */
static int
element_attribute_change(struct mu_pcmk_change *change)
{
    const struct mu_pcmk_resource *call = change->ctx->call;
    struct mu_doc_element *element = mu_pcmk_change_get_resource_xml(
        change, mu_pcmk_context_base_name(change->ctx, change->ctx->item));
    int code;

    /* Pacemaker finds the element by its id, which therefore cannot change. */
    if (!element || strcmp(call->argument, "id") == 0) {
        return MU_PCMK_NOT_THERE;
    }
    if (call->what == 'd') {
        mu_doc_unset(element, call->argument);
    } else if (mu_text_is_id(call->argument) && mu_doc_can_hold(call->value)) {
        mu_doc_set(element, call->argument, call->value);
    } else {
        return MU_PCMK_INVALID;
    }
    change->edit->touched = MU_CIB_EDIT_CONFIGURATION;
    code = mu_pcmk_change_commit_if_file(change);
    if (!code && call->what == 'd') {
        mu_pcmk_change_add_message(change, "Deleted attribute: %s", call->argument);
    } else if (!code) {
        mu_pcmk_change_add_message(change, "Set attribute: name=%s value=%s", call->argument,
                                   call->value);
    }
    return code;
}

int
mu_pcmk_parameter_set(struct mu_pcmk_context *ctx)
{
    return ctx->call->value && *ctx->call->value
               ? mu_pcmk_change_run(
                     ctx, ctx->call->set_tag ? parameter_set : element_attribute_change, NULL)
               : mu_pcmk_context_fail(ctx, MU_PCMK_USAGE,
                                      "You need to supply a value with the -v option");
}

static int
pair_delete(struct mu_pcmk_change *change, const struct mu_tree_item *item,
            const struct selector *selector)
{
    struct mu_doc_element *pair;
    int code = pair_find(change, item, selector, &pair);
    const char *id;

    if (code) {
        return code == MU_PCMK_NOT_THERE && !mu_pcmk_dialect_is_forced_v3() ? MU_PCMK_OK : code;
    }
    id = mu_arena_strdup(change->ctx->arena, mu_doc_get(pair, "id"));
    mu_doc_remove(pair);
    code = mu_pcmk_change_commit_if_file(change);
    if (!code) {
        mu_pcmk_change_add_message(
            change, "Deleted '%s' option: id=%s%s%s name=%s",
            mu_pcmk_context_base_name(change->ctx, item), id, selector->set_id ? " set=" : "",
            selector->set_id ? selector->set_id : "", change->ctx->call->argument);
    }
    return code;
}

static int
parameter_delete(struct mu_pcmk_change *change)
{
    const struct mu_pcmk_context *ctx = change->ctx;
    const struct selector selector = {ctx->call->set_tag, ctx->call->set_id, ctx->call->pair_id};
    struct targets targets;
    int code = MU_PCMK_OK;

    ambiguity_report(change, ctx->item, &selector);
    if (strcmp(selector.set_tag, "meta_attributes") != 0) {
        return pair_delete(change, ctx->item, &selector);
    }
    targets = resources_to_edit_find(change, ctx->item, &selector, "delete");
    for (size_t i = 0; i < targets.all.count && (!code || code == MU_PCMK_NOT_THERE); i++) {
        code = pair_delete(change, targets.all.items[i].item, &selector);
    }
    /* A failure would discard what was deleted from the members in a cluster. */
    return code == MU_PCMK_NOT_THERE && targets.all.count > 1 && !ctx->tool->file ? MU_PCMK_OK
                                                                                  : code;
}

int
mu_pcmk_parameter_delete(struct mu_pcmk_context *ctx)
{
    return mu_pcmk_change_run(ctx, ctx->call->set_tag ? parameter_delete : element_attribute_change,
                              NULL);
}

static int
element_change(struct mu_pcmk_change *change)
{
    const struct mu_pcmk_resource *call = change->ctx->call;
    struct mu_doc_element *element = mu_pcmk_change_get_resource_xml(change, call->resource);

    if (!element || mu_text_casecmp(mu_doc_name(element), call->element) != 0) {
        return call->what == 'D' ? MU_PCMK_OK : MU_PCMK_NOT_THERE;
    }
    if (call->what == 'D') {
        mu_doc_remove(element);
    } else {
        mu_cib_update_set_attribute(element, call->argument, call->value);
    }
    return mu_pcmk_change_commit_if_file(change);
}

int
mu_pcmk_element_set(struct mu_pcmk_context *ctx)
{
    const struct mu_pcmk_resource *call = ctx->call;

    if (!call->element || !call->value || !*call->value) {
        return mu_pcmk_context_fail(ctx, MU_PCMK_NOT_THERE, "%s",
                                    call->element ? "Must supply -v with new value"
                                                  : "Must specify -t with resource type");
    }
    return mu_text_is_id(call->argument) ? mu_pcmk_change_run(ctx, element_change, NULL)
                                         : MU_PCMK_INVALID;
}

int
mu_pcmk_element_delete(struct mu_pcmk_context *ctx)
{
    return ctx->call->element
               ? mu_pcmk_change_run(ctx, element_change, NULL)
               : mu_pcmk_context_fail(ctx, mu_pcmk_is_v3() ? MU_PCMK_USAGE : MU_PCMK_NOT_THERE,
                                      "You need to specify a resource type with -t");
}
