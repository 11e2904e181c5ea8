/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --constraints: the location and colocation constraints that
 * apply to a resource, with sets, patterns and rules expanded. */

#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/value.h"
#include "model/names.h"
#include "model/rule.h"
#include "tools/common/cli/output.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"

/* Collects the colocations of one resource in one direction. */
struct collector {
    const struct mu_pcmk_context *ctx;
    uint32_t index;
    bool of_dependents;
    struct mu_pcmk_colocations found;
};

struct page {
    const struct mu_pcmk_context *ctx;
    struct mu_text_buffer text;
    bool *is_seen; /* By resource: its partners are listed already. */
    bool of_dependents;
};

/* A constraint that names a part of a clone applies to the clone. */
static uint32_t
resource_or_its_clone(const struct mu_config *config, uint32_t index)
{
    uint32_t top = mu_config_outermost(config, index);

    return config->resources[top].kind == MU_RESOURCE_CLONE ? top : index;
}

static int32_t
priority_of(const struct mu_pcmk_context *ctx, uint32_t index)
{
    const struct mu_params_context context = mu_pcmk_context_for_params(ctx, index, MU_CONFIG_NONE);
    struct mu_instant next = MU_INSTANT_NEVER;
    const char *text = mu_params_meta(&context, "priority", &next);

    return mu_value_score(text, 0);
}

static bool
resource_sorts_before(const struct mu_pcmk_context *ctx, uint32_t a, uint32_t b)
{
    const struct mu_config_resource *resources = ctx->config->resources;
    int64_t now_ms = ctx->classic.snapshot->now_ms;
    bool is_promotable = mu_params_is_promotable(ctx->config, a, now_ms);

    if (priority_of(ctx, a) != priority_of(ctx, b)) {
        return priority_of(ctx, a) > priority_of(ctx, b);
    }
    if (resources[a].kind != resources[b].kind) {
        return resources[a].kind > resources[b].kind;
    }
    if (is_promotable != mu_params_is_promotable(ctx->config, b, now_ms)) {
        return is_promotable;
    }
    return strcmp(resources[a].id, resources[b].id) <= 0;
}

static uint32_t
colocation_other_resource(const struct mu_pcmk_colocation *pair, bool of_dependents)
{
    return of_dependents ? pair->dependent : pair->primary;
}

static void
colocation_add(struct collector *collector, struct mu_pcmk_colocation pair)
{
    const struct mu_pcmk_context *ctx = collector->ctx;
    bool of_dependents = collector->of_dependents;
    size_t at = collector->found.all.count;
    struct mu_pcmk_colocation *items;

    pair.dependent = resource_or_its_clone(ctx->config, pair.dependent);
    pair.primary = resource_or_its_clone(ctx->config, pair.primary);
    if (pair.score == 0 || colocation_other_resource(&pair, !of_dependents) != collector->index) {
        return;
    }
    (void)mu_vec_add(ctx->arena, &collector->found.all);
    items = collector->found.all.items;
    for (;
         at > 0 && resource_sorts_before(ctx, colocation_other_resource(&pair, of_dependents),
                                         colocation_other_resource(&items[at - 1], of_dependents));
         at--) {
        items[at] = items[at - 1];
    }
    items[at] = pair;
}

/* Members follow their predecessor, or avoid all before them. */
static void
set_colocations_add(struct collector *collector, const struct mu_config_set *set, int32_t score)
{
    score = set->has_score ? set->score : score;
    for (uint32_t i = 1; i < set->resources_count && set->is_sequential; i++) {
        bool is_reversed = set->is_listed && score > 0;

        for (uint32_t j = score > 0 ? i - 1 : 0; j < i; j++) {
            colocation_add(collector,
                           (struct mu_pcmk_colocation){set->id, set->resources[is_reversed ? j : i],
                                                       set->resources[is_reversed ? i : j],
                                                       set->role, set->role, score, NULL});
        }
    }
}

/* A sequential set is linked by its first member as the dependent, and by its
 * last as the primary. */
static void
inter_set_colocations_add(struct collector *collector, const struct mu_config_colocation *one,
                          const struct mu_config_set *dependents)
{
    const struct mu_config_set *primaries = dependents + 1;

    for (uint32_t i = 0; i < dependents->resources_count; i++) {
        for (uint32_t j = 0; j < primaries->resources_count; j++) {
            if ((!dependents->is_sequential || i == 0) &&
                (!primaries->is_sequential || j + 1 == primaries->resources_count)) {
                colocation_add(collector,
                               (struct mu_pcmk_colocation){
                                   one->id, dependents->resources[i], primaries->resources[j],
                                   dependents->role, primaries->role, one->score, NULL});
            }
        }
    }
}

struct mu_pcmk_colocations
mu_pcmk_constraints_colocations(const struct mu_pcmk_context *ctx, uint32_t index,
                                bool of_dependents)
{
    struct collector collector = {.ctx = ctx, .index = index, .of_dependents = of_dependents};

    for (uint32_t i = 0; i < ctx->config->colocations_count; i++) {
        const struct mu_config_colocation *one = &ctx->config->colocations[i];

        if (one->dependent != MU_CONFIG_NONE && one->primary != MU_CONFIG_NONE) {
            colocation_add(&collector,
                           (struct mu_pcmk_colocation){one->id, one->dependent, one->primary,
                                                       one->dependent_role, one->primary_role,
                                                       one->score, one->node_attribute});
        }
        for (uint32_t j = 0; j < one->sets_count; j++) {
            set_colocations_add(&collector, &one->sets[j], one->score);
            if (j > 0) {
                inter_set_colocations_add(&collector, one, &one->sets[j - 1]);
            }
        }
    }
    return collector.found;
}

static const char *
score_text(const struct mu_pcmk_context *ctx, int32_t score)
{
    return score >= MU_SCORE_INFINITY    ? "INFINITY"
           : score <= -MU_SCORE_INFINITY ? "-INFINITY"
                                         : mu_text_make(ctx->arena, "%" PRId32, score);
}

static const char *
role_text(enum mu_role role)
{
    return role == MU_ROLE_PROMOTED     ? "Promoted"
           : role == MU_ROLE_UNPROMOTED ? "Unpromoted"
           : role == MU_ROLE_STOPPED    ? "Stopped"
                                        : NULL;
}

/* Begins a line within 'depth' lists. */
static void
bullet_write(struct page *page, unsigned depth)
{
    mu_text_buffer_add(&page->text, "%*s%s", (int)depth * 2, "", depth > 0 ? "* " : "");
}

/* The score that one constraint or rule gives a resource on a node. */
struct preference {
    const char *id;
    uint32_t node;
    int32_t score;
};

struct preferences {
    MU_VEC(struct preference) all;
};

static void
rule_scores_add(const struct mu_pcmk_context *ctx, const struct mu_config_location_rule *rule,
                const struct mu_config_match *match, struct preferences *found)
{
    uint32_t count = ctx->status->nodes_count;

    for (uint32_t at = 0; at < count; at++) {
        uint32_t i = mu_rule_is_or(rule->rule) ? at : count - 1 - at;
        const struct mu_params_context context =
            mu_pcmk_context_for_params(ctx, match->resource, i);
        const struct mu_rule_input input = {.now_ms = context.now_ms,
                                            .node_lookup = mu_params_lookup_node,
                                            .node_context = &context,
                                            .params_lookup = mu_params_lookup_param,
                                            .meta_lookup = mu_params_lookup_meta,
                                            .resource_context = &context,
                                            .matches = match->submatches,
                                            .matches_count = match->submatches[0] ? 10 : 0};
        int32_t score = rule->score;

        if (rule->score_attribute) {
            const char *text = mu_params_lookup_node(&context, rule->score_attribute);

            if (!text || mu_text_parse_score(text, &score)) {
                score = text ? 0 : -MU_SCORE_INFINITY;
            }
        }
        if (mu_rule_is_true(rule->rule, &input, NULL)) {
            *mu_vec_add(ctx->arena, &found->all) =
                (struct preference){rule->id ? rule->id : "", i, score};
        }
    }
}

static bool
location_applies_to(const struct mu_config *config, const struct mu_config_location *location,
                    struct mu_config_match *match)
{
    for (uint32_t i = 0; i < location->matches_count; i++) {
        if (location->matches[i].resource == match->resource) {
            *match = location->matches[i];
            return true;
        }
    }
    for (uint32_t i = 0; i < location->sets_count; i++) {
        for (uint32_t j = 0; j < location->sets[i].resources_count; j++) {
            if (resource_or_its_clone(config, location->sets[i].resources[j]) == match->resource) {
                return true;
            }
        }
    }
    return location->resource != MU_CONFIG_NONE &&
           resource_or_its_clone(config, location->resource) == match->resource;
}

/* The last constraint and the last rule come first. */
static struct preferences
location_scores_list(const struct mu_pcmk_context *ctx, uint32_t index)
{
    struct preferences found = {0};

    for (uint32_t i = ctx->config->locations_count; i-- > 0;) {
        const struct mu_config_location *one = &ctx->config->locations[i];
        struct mu_config_match match = {.resource = index};
        uint32_t node = one->node ? mu_pcmk_context_find_node(ctx, one->node) : MU_CONFIG_NONE;

        if (!location_applies_to(ctx->config, one, &match)) {
            continue;
        }
        if (node != MU_CONFIG_NONE) {
            *mu_vec_add(ctx->arena, &found.all) = (struct preference){one->id, node, one->score};
        }
        for (uint32_t j = one->rules_count; j-- > 0;) {
            rule_scores_add(ctx, &one->rules[j], &match, &found);
        }
    }
    return found;
}

static void
locations_write(struct page *page, uint32_t index, unsigned depth)
{
    const struct mu_pcmk_context *ctx = page->ctx;
    const struct preferences found = location_scores_list(ctx, index);
    const char *rsc = ctx->config->resources[index].id;

    if (found.all.count > 0 && !ctx->is_xml) {
        bullet_write(page, depth);
        mu_text_buffer_add(&page->text, "Locations:\n");
    }
    for (size_t i = 0; i < found.all.count; i++) {
        const struct preference *one = &found.all.items[i];
        const char *node = mu_pcmk_context_node_name(ctx, one->node);
        const char *score = score_text(ctx, one->score);

        if (ctx->is_xml) {
            mu_pcmk_result_add_element(
                &page->text, 2, "rsc_location",
                (const char *[]){"node", node, "rsc", rsc, "id", one->id, "score", score, NULL},
                NULL);
        } else {
            bullet_write(page, depth + 1);
            mu_text_buffer_add(&page->text, "Node %s (score=%s, id=%s, rsc=%s)\n", node, score,
                               one->id, rsc);
        }
    }
}

static void
colocation_write(struct page *page, const struct mu_pcmk_colocation *pair, unsigned depth)
{
    const struct mu_config_resource *resources = page->ctx->config->resources;
    uint32_t partner = colocation_other_resource(pair, page->of_dependents);
    const char *score = score_text(page->ctx, pair->score);

    if (page->ctx->is_xml) {
        mu_pcmk_result_add_element(
            &page->text, 2, "rsc_colocation",
            (const char *[]){"id", pair->id, "rsc", resources[pair->dependent].id, "with-rsc",
                             resources[pair->primary].id, "score", score, "node-attribute",
                             pair->node_attribute, "rsc-role", role_text(pair->dependent_role),
                             "with-rsc-role", role_text(pair->primary_role), NULL},
            NULL);
        return;
    }
    bullet_write(page, depth);
    mu_text_buffer_add(&page->text, "%s (", resources[partner].id);
    if (page->is_seen[partner]) {
        mu_text_buffer_add(&page->text, "id=%s - loop)\n", pair->id);
        return;
    }
    mu_text_buffer_add(&page->text, "score=%s, ", score);
    if (pair->primary_role > MU_ROLE_STARTED) {
        mu_text_buffer_add(&page->text, "%s role=%s, ", page->of_dependents ? "needs" : "with",
                           role_text(pair->primary_role));
    }
    mu_text_buffer_add(&page->text, "id=%s)\n", pair->id);
}

/* A resource whose partners are being listed. */
struct level {
    struct mu_pcmk_colocations pairs;
    size_t next;
};

static struct level
colocation_list_start(struct page *page, uint32_t index, unsigned depth)
{
    const struct mu_pcmk_context *ctx = page->ctx;
    const struct level level = {
        .pairs = mu_pcmk_constraints_colocations(ctx, index, page->of_dependents)};

    page->is_seen[index] = true;
    if (level.pairs.all.count > 0 && !ctx->is_xml) {
        bullet_write(page, depth);
        mu_text_buffer_add(&page->text,
                           page->of_dependents ? "Resources colocated with %s:\n"
                                               : "Resources %s is colocated with:\n",
                           ctx->config->resources[index].id);
    }
    return level;
}

/* Lists the partners of each resource at most once. */
static void
colocation_tree_write(struct page *page, uint32_t index)
{
    const struct mu_pcmk_context *ctx = page->ctx;
    struct level *levels = mu_arena_new(ctx->arena, struct level, ctx->config->resources_count);
    unsigned count = 1;

    levels[0] = colocation_list_start(page, index, 0);
    while (count > 0) {
        struct level *level = &levels[count - 1];
        const struct mu_pcmk_colocation *pair;
        uint32_t partner;

        if (level->next == level->pairs.all.count) {
            count--;
            continue;
        }
        pair = &level->pairs.all.items[level->next++];
        partner = colocation_other_resource(pair, page->of_dependents);
        colocation_write(page, pair, 2 * count - 1);
        if (page->is_seen[partner]) {
            continue;
        }
        locations_write(page, partner, 2 * count);
        if (ctx->call->is_recursive || ctx->call->what == 'A') {
            levels[count] = colocation_list_start(page, partner, 2 * count);
            count++;
        }
    }
}

int
mu_pcmk_constraints_run(struct mu_pcmk_context *ctx)
{
    uint32_t index =
        (ctx->call->is_forced ? ctx->item : mu_pcmk_context_top_parent(ctx->item))->index;
    struct page page = {.ctx = ctx};

    mu_text_buffer_init(&page.text, ctx->arena);
    if (index != MU_CONFIG_NONE) {
        locations_write(&page, index, 0);
        for (int pass = 0; pass < 2; pass++) {
            page.of_dependents = pass == 0;
            page.is_seen = mu_arena_new(ctx->arena, bool, ctx->config->resources_count);
            colocation_tree_write(&page, index);
        }
    }
    if (ctx->is_xml) {
        mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "constraints", NULL, page.text.data));
    } else {
        mu_output_print(page.text.data);
    }
    return MU_PCMK_OK;
}
