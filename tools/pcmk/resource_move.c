/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --move, --ban and --clear: the location constraints whose IDs
 * begin with "cli-prefer-" and "cli-ban-". */

#include <stdlib.h>
#include <string.h>

#include "cib/cib_request.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/date.h"
#include "tools/pcmk/resource_change.h"
#include "tools/pcmk/result.h"

struct placement {
    const char *resource;
    const char *prefer; /* The node to move to, or null. */
    const char *ban;    /* The node to keep the resource off, or null. */
    const char *until;  /* Or null. */
    bool is_promoted;
};

/* Where a resource is active, or promoted. */
struct presence {
    uint32_t node; /* One of them, or MU_CONFIG_NONE. */
    size_t count;
};

static struct mu_doc_element *
constraints_section(struct mu_pcmk_change *change)
{
    struct mu_doc *doc = change->edit->doc;
    struct mu_doc_element *section =
        mu_doc_edit(doc, mu_cib_request_find_section(doc, "constraints"));

    /* A user may be denied the section; the commit then refuses the change. */
    return section ? section : mu_doc_make(doc, "constraints");
}

static const char *
constraint_id_make(struct mu_arena *arena, const char *resource, const char *banned)
{
    return banned ? mu_text_make(arena, "cli-ban-%s-on-%s", resource, banned)
                  : mu_text_make(arena, "cli-prefer-%s", resource);
}

static struct mu_doc_element *
location_find(struct mu_pcmk_change *change, const char *resource, const char *banned)
{
    return mu_doc_first_with(constraints_section(change), "rsc_location", "id",
                             constraint_id_make(change->ctx->arena, resource, banned));
}

static void
rule_add(struct mu_arena *arena, struct mu_doc_element *location, const struct placement *placement,
         bool is_ban)
{
    static const char *const parts[][2] = {
        {"rule", "rule"}, {"expr", "expr"}, {"lifetime", "lifetime-end"}};
    struct mu_doc_element *rule;
    const char *ids[3];

    for (size_t i = 0; i < 3; i++) {
        ids[i] = is_ban ? mu_text_make(arena, "%s-%s", mu_doc_get(location, "id"), parts[i][0])
                        : mu_text_make(arena, "cli-prefer-%s-%s", parts[i][1], placement->resource);
    }
    rule = mu_xml_add(location, "rule",
                      (const char *[]){"id", ids[0], "score", is_ban ? "-INFINITY" : "INFINITY",
                                       "boolean-op", "and", NULL});
    mu_xml_add(rule, "expression",
               (const char *[]){"id", ids[1], "attribute", "#uname", "operation", "eq", "value",
                                is_ban ? placement->ban : placement->prefer, "type", "string",
                                NULL});
    mu_xml_add(rule, "date_expression",
               (const char *[]){"id", ids[2], "operation", "lt", "end", placement->until, NULL});
}

/* Creates a constraint, in the place of one with its ID. */
static int
location_put(struct mu_pcmk_change *change, const struct placement *placement, bool is_ban)
{
    struct mu_arena *arena = change->ctx->arena;
    const char *banned = is_ban ? placement->ban : NULL;
    struct mu_doc_element *old = location_find(change, placement->resource, banned);
    struct mu_doc_element *location =
        mu_xml_add(constraints_section(change), "rsc_location",
                   (const char *[]){"id", constraint_id_make(arena, placement->resource, banned),
                                    "rsc", placement->resource, "role",
                                    placement->is_promoted ? "Promoted" : "Started", NULL});

    if (!mu_doc_parent(constraints_section(change))) {
        return MU_PCMK_NO_RIGHT;
    }
    if (placement->until) {
        rule_add(arena, location, placement, is_ban);
    } else {
        mu_doc_set(location, "node", is_ban ? banned : placement->prefer);
        mu_doc_set(location, "score", is_ban ? "-INFINITY" : "INFINITY");
    }
    if (old) {
        mu_doc_insert_before(old, location);
        mu_doc_remove(old);
    }
    return mu_pcmk_change_commit_if_file(change);
}

/* Returns whether a constraint names 'node', by itself or in a rule. */
static bool
constraint_names_node(const struct mu_doc_element *location, const char *node)
{
    MU_DOC_FOREACH_IN_TREE(one, location)
    {
        const char *name = mu_doc_attribute_equals(one, "attribute", "#uname")
                               ? mu_doc_get(one, "value")
                               : mu_doc_get(one, "node");

        if (name && mu_text_casecmp(name, node) == 0) {
            return true;
        }
    }
    return false;
}

/* Removes the preference of 'resource' for 'node' (with --force: for any), and
 * its ban from there if 'with_ban'. */
static int
node_constraints_clear(struct mu_pcmk_change *change, const char *resource, const char *node,
                       bool with_ban)
{
    struct mu_doc_element *prefer = location_find(change, resource, NULL);
    struct mu_doc_element *ban;
    int code = MU_PCMK_OK;

    if (prefer && mu_doc_first(prefer) && constraint_names_node(prefer, node)) {
        mu_doc_remove(prefer);
        code = mu_pcmk_change_commit_if_file(change);
    }
    prefer = location_find(change, resource, NULL);
    ban = with_ban ? location_find(change, resource, node) : NULL;
    if (prefer && !change->ctx->call->is_forced && !constraint_names_node(prefer, node)) {
        prefer = NULL;
    }
    if (code || (!prefer && !ban)) {
        return code;
    }
    if (prefer) {
        mu_doc_remove(prefer);
    }
    if (ban) {
        mu_doc_remove(ban);
    }
    return mu_pcmk_change_commit_if_file(change);
}

static int
all_nodes_constraints_clear(struct mu_pcmk_change *change, const char *resource, bool with_bans)
{
    int code = MU_PCMK_OK;

    for (uint32_t i = 0; i < change->ctx->status->nodes_count && !code; i++) {
        code = node_constraints_clear(change, resource, mu_pcmk_context_node_name(change->ctx, i),
                                      with_bans);
    }
    return code;
}

static void
lifetime_print(struct mu_pcmk_change *change, const struct placement *placement)
{
    if (placement->until) {
        mu_pcmk_change_add_message(change, "Migration will take effect until: %s",
                                   placement->until);
    }
}

static int
move_or_ban_create(struct mu_pcmk_change *change)
{
    const struct placement *placement = change->context;
    const char *resource = placement->resource;
    const char *ban = placement->ban;
    int code = MU_PCMK_OK;

    if (placement->prefer) {
        code = all_nodes_constraints_clear(change, resource, false);
        code = code ? code : node_constraints_clear(change, resource, placement->prefer, true);
        lifetime_print(change, placement);
        code = code ? code : location_put(change, placement, false);
    }
    if (code || !ban) {
        return code;
    }
    lifetime_print(change, placement);
    mu_pcmk_change_add_message(
        change,
        "WARNING: Creating rsc_location constraint '%s' with a score of "
        "-INFINITY "
        "for resource %s on %s.\n\tThis will prevent %s from %s on %s until "
        "the "
        "constraint is removed using the clear option or by editing the CIB "
        "with "
        "an appropriate tool%s\n\tThis will be the case even if %s is the last "
        "node "
        "in the cluster",
        constraint_id_make(change->ctx->arena, resource, ban), resource, ban, resource,
        placement->is_promoted ? "being promoted" : "running", ban, mu_pcmk_dialect_choose("", "."),
        ban);
    return location_put(change, placement, true);
}

static const char *
date_text(struct mu_tool *tool, struct mu_pcmk_date date)
{
    const char *text = mu_moment_text(tool, (date.at_s + date.offset_s) * 1000);
    long long minutes = llabs(date.offset_s) / 60;

    return date.offset_s == 0
               ? text
               : mu_text_make(&tool->arena, "%.19s %c%02lld:%02lld", text,
                              date.offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static int
move_or_ban_run(struct mu_pcmk_context *ctx, struct placement *placement)
{
    const char *lifetime = ctx->call->lifetime;
    struct mu_rule_duration duration;

    if (lifetime && mu_pcmk_date_parse_duration(lifetime, &duration)) {
        placement->until = date_text(ctx->tool, mu_pcmk_date_add(mu_pcmk_date_now(), &duration));
    } else if (lifetime &&
               (mu_timespec_read(ctx->tool, lifetime, &placement->until) || !placement->until)) {
        mu_pcmk_result_error_unprefixed(
            ctx->tool,
            "Invalid duration specified: %s\nPlease refer to "
            "https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of "
            "valid durations",
            lifetime);
        return MU_PCMK_USAGE;
    }
    return mu_pcmk_change_run(ctx, move_or_ban_create, placement);
}

static struct presence
active_nodes_find(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    const struct mu_pcmk_nodes nodes = mu_pcmk_context_active_nodes(ctx, item);

    return (struct presence){nodes.all.count > 0 ? nodes.all.items[0] : MU_CONFIG_NONE,
                             nodes.all.count};
}

static bool
is_promotable(const struct mu_tree_item *item)
{
    return item->kind == MU_RESOURCE_CLONE && item->is_promotable;
}

static struct presence
promoted_nodes_find(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item)
{
    struct presence promoted = {.node = MU_CONFIG_NONE};

    for (size_t i = 0; i < item->children.count && is_promotable(item); i++) {
        if (item->children.items[i]->role == MU_ROLE_PROMOTED) {
            promoted.node = active_nodes_find(ctx, item->children.items[i]).node;
            promoted.count++;
        }
    }
    return promoted;
}

/* Without a node, a resource is banned from the one where it runs. */
static int
ban_from_current_node(struct mu_pcmk_context *ctx, struct placement *placement)
{
    const char *id = placement->resource;
    const struct presence active = active_nodes_find(ctx, ctx->item);
    const struct presence promoted = promoted_nodes_find(ctx, ctx->item);
    bool has_roles = is_promotable(ctx->item);

    if (active.count == 1 || (promoted.count == 1 && promoted.node != MU_CONFIG_NONE)) {
        placement->ban =
            mu_pcmk_context_node_name(ctx, active.count == 1 ? active.node : promoted.node);
        return move_or_ban_run(ctx, placement);
    }
    return mu_pcmk_context_fail(
        ctx, MU_PCMK_USAGE,
        "Resource '%s' not moved: active in %zu locations%s.\nTo prevent '%s' "
        "from running on a specific location, specify a node.%s",
        id, active.count,
        has_roles ? mu_text_make(ctx->arena, " (promoted in %zu)", promoted.count) : "", id,
        has_roles ? mu_text_make(ctx->arena,
                                 "To prevent '%s' from being promoted at a "
                                 "specific location, specify a node and the "
                                 "--promoted option.",
                                 id)
                  : "");
}

/* Returns what is moved: only a promotable clone has a promoted role. */
static const struct mu_tree_item *
resource_to_move_find(const struct mu_pcmk_context *ctx, struct placement *placement)
{
    const struct mu_tree_item *top = mu_pcmk_context_top_parent(ctx->item);

    if (!placement->is_promoted || is_promotable(ctx->item)) {
        return ctx->item;
    }
    if (is_promotable(top)) {
        mu_pcmk_context_print_info(ctx, "Using parent '%s' for move instead of '%s'.",
                                   ctx->item->name, placement->resource);
        placement->resource = top->name;
        return top;
    }
    mu_pcmk_context_print_info(ctx, "Ignoring --promoted option: %s is not promotable",
                               placement->resource);
    placement->is_promoted = false;
    return ctx->item;
}

static int
move(struct mu_pcmk_context *ctx, struct placement *placement)
{
    const struct mu_tree_item *item = resource_to_move_find(ctx, placement);
    const struct presence promoted = promoted_nodes_find(ctx, item);
    const struct presence now =
        placement->is_promoted || promoted.count > 0 ? promoted : active_nodes_find(ctx, item);
    const char *state = placement->is_promoted ? "promoted" : "active";
    bool is_forced = ctx->call->is_forced;
    int code;

    if (now.count > 1 && (item->kind != MU_RESOURCE_CLONE || promoted.count > 0)) {
        return MU_PCMK_MULTIPLE;
    }
    if (now.count == 1 && now.node == ctx->node && !is_forced) {
        return MU_PCMK_EXISTS;
    }
    placement->prefer = mu_pcmk_context_node_name(ctx, ctx->node);
    if (is_forced && now.count == 1 && now.node != ctx->node && now.node != MU_CONFIG_NONE) {
        placement->ban = mu_pcmk_context_node_name(ctx, now.node);
    }
    code = move_or_ban_run(ctx, placement);
    if (is_forced && now.count > 1) {
        mu_pcmk_context_print_info(ctx,
                                   "Resource '%s' is currently %s in %zu locations. One "
                                   "may now move to %s\nTo prevent '%s' from being %s at a "
                                   "specific location, specify a node.",
                                   placement->resource, state, now.count, placement->prefer,
                                   placement->resource, state);
    }
    return code;
}

int
mu_pcmk_move_run(struct mu_pcmk_context *ctx)
{
    struct placement placement = {.resource = ctx->call->resource,
                                  .is_promoted = ctx->call->is_promoted};

    if (ctx->node == MU_CONFIG_NONE) {
        return ban_from_current_node(ctx, &placement);
    }
    if (ctx->call->what == 'M') {
        return move(ctx, &placement);
    }
    placement.ban = mu_pcmk_context_node_name(ctx, ctx->node);
    return move_or_ban_run(ctx, &placement);
}

/* Returns whether a move or ban has ended, and is among those of the call. */
static bool
is_expired(const struct mu_pcmk_context *ctx, const struct mu_doc_element *location)
{
    const struct mu_pcmk_resource *call = ctx->call;
    const char *id = mu_doc_get(location, "id");
    const char *rsc = mu_doc_get(location, "rsc");
    const char *role = mu_doc_get(location, "role");
    const struct mu_doc_element *date;
    struct mu_pcmk_date end;

    if (!id || !rsc || (strncmp(id, "cli-ban-", 8) != 0 && strncmp(id, "cli-prefer-", 11) != 0) ||
        (call->resource && strcmp(call->resource, rsc) != 0) ||
        (call->node && !constraint_names_node(location, call->node)) ||
        (call->is_promoted && !mu_text_equal_or_null(role, "Promoted") &&
         !mu_text_equal_or_null(role, "Master"))) {
        return false;
    }
    date = mu_doc_first_named(location, "rule");
    date = mu_doc_first_named(date, "date_expression");
    return date && mu_doc_get(date, "end") &&
           mu_pcmk_date_parse(ctx->arena, mu_doc_get(date, "end"), &end) &&
           end.at_s < mu_pcmk_date_now().at_s;
}

static int
expired_clear(struct mu_pcmk_change *change)
{
    struct mu_doc_element *one = mu_doc_first_named(constraints_section(change), "rsc_location");
    int code = MU_PCMK_OK;

    while (one && !code) {
        struct mu_doc_element *next = mu_doc_next_named(one, "rsc_location");

        if (is_expired(change->ctx, one)) {
            mu_doc_remove(one);
            code = mu_pcmk_change_commit_if_file(change);
        }
        one = next;
    }
    return code;
}

static int
id_cmp(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int
constraints_clear(struct mu_pcmk_change *change)
{
    const struct mu_pcmk_context *ctx = change->ctx;
    const char *resource = ctx->call->resource;
    MU_VEC(const char *) ids = {0};
    int code;

    MU_DOC_FOREACH(one, constraints_section(change))
    {
        const char *id = mu_doc_get(one, "id");

        if (id && strncmp(id, "cli-", 4) == 0) {
            *mu_vec_add(ctx->arena, &ids) = mu_arena_strdup(ctx->arena, id);
        }
    }
    code = ctx->call->is_expired ? expired_clear(change)
           : ctx->node == MU_CONFIG_NONE
               ? all_nodes_constraints_clear(change, resource, true)
               : node_constraints_clear(change, resource, mu_pcmk_context_node_name(ctx, ctx->node),
                                        true);
    if (ids.count > 1) {
        qsort(ids.items, ids.count, sizeof(*ids.items), id_cmp);
    }
    for (size_t i = 0; i < ids.count && !code; i++) {
        if (!mu_doc_find(constraints_section(change), ids.items[i])) {
            mu_pcmk_change_add_message(change, "Removing constraint: %s", ids.items[i]);
        }
    }
    return code;
}

int
mu_pcmk_move_clear_constraints(struct mu_pcmk_context *ctx)
{
    return mu_pcmk_change_run(ctx, constraints_clear, NULL);
}

static int
temporary_ban_edit(struct mu_pcmk_change *change)
{
    const struct placement *placement = change->context;
    struct mu_doc_element *ban = location_find(change, placement->resource, placement->ban);

    if (placement->until) {
        return location_put(change, placement, true);
    }
    if (ban) {
        mu_doc_remove(ban);
    }
    return mu_pcmk_change_commit_if_file(change);
}

int
mu_pcmk_move_set_temporary_ban(struct mu_pcmk_context *ctx, const char *id, int64_t ms)
{
    const struct placement placement = {
        .resource = id,
        .ban = mu_pcmk_context_node_name(ctx, ctx->node),
        .until = ms > 0 ? mu_moment_text(ctx->tool, mu_tool_now_ms() + ms) : NULL};

    return mu_pcmk_change_run(ctx, temporary_ban_edit, &placement);
}
