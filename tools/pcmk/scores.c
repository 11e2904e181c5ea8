/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scores and the utilization that crm_simulate lists. */

#include <string.h>

#include "base/value.h"
#include "base/vec.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/plan_names.h"
#include "tools/pcmk/dialect.h"
#include "tools/pcmk/hash_order.h"
#include "tools/pcmk/simulate.h"

struct scores {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_classic_page *page;
};

struct amounts {
    MU_VEC(struct mu_pair) list;
};

static void
score_write(const struct scores *scores, const struct mu_plan_score *one)
{
    const char *node = mu_plan_names_node(scores->snapshot, one->node);
    const char *score = mu_plan_names_score(scores->arena, one->score);
    const char *function =
        one->kind == MU_SCORE_GROUP ? "pcmk__group_assign"
        : one->kind == MU_SCORE_CLONE
            ? mu_pcmk_dialect_choose("pcmk__clone_allocate", "pcmk__clone_assign")
            : "pcmk__primitive_assign";

    if (one->kind == MU_SCORE_PROMOTION) {
        mu_classic_page_add_entry(scores->page,
                                  mu_text_make(scores->arena, "%s promotion score on %s: %s",
                                               one->instance, node ? node : "none", score),
                                  "promotion_score",
                                  MU_XML_PAIRS("id", one->instance, "score", score, "node", node));
        return;
    }
    mu_classic_page_add_entry(
        scores->page,
        mu_text_make(scores->arena, "%s: %s allocation score on %s: %s", function, one->instance,
                     node, score),
        "node_weight",
        MU_XML_PAIRS("function", function, "node", node, "score", score, "id", one->instance));
}

static const char *
utilization_value(const struct scores *scores, const struct mu_config_blocks *blocks,
                  const char *name)
{
    const struct mu_rule_input input = {.now_ms = scores->snapshot->now_ms};

    return mu_config_lookup(blocks, name, &input, NULL);
}

/* Returns the values in 'blocks' (or null) that hold now, in Pacemaker's order.
 */
static struct amounts
utilization_read(const struct scores *scores, const struct mu_config_blocks *blocks)
{
    struct amounts amounts = {0};
    struct mu_index known;

    mu_index_init(&known, scores->arena);
    for (uint32_t i = 0; blocks && i < blocks->count; i++) {
        for (uint32_t j = 0; j < blocks->blocks[i].pairs_count; j++) {
            const char *name = blocks->blocks[i].pairs[j].name;
            const char *value = utilization_value(scores, blocks, name);

            if (value && mu_index_add(&known, name, 0)) {
                *mu_vec_add(scores->arena, &amounts.list) = (struct mu_pair){name, value};
            }
        }
    }
    mu_pcmk_hash_order(scores->arena, amounts.list.items, amounts.list.count);
    return amounts;
}

/* Writes 'amounts' behind 'line', or into the element that is open, and closes
 * it. */
static void
utilization_write(const struct scores *scores, const char *line, const struct amounts *amounts)
{
    for (size_t i = 0; i < amounts->list.count; i++) {
        const struct mu_pair *pair = &amounts->list.items[i];

        line = mu_text_make(scores->arena, "%s %s=%s", line, pair->name, pair->value);
        mu_classic_page_add_xml_text(scores->page, pair->name, pair->value);
    }
    if (scores->page->form == MU_CLASSIC_XML) {
        mu_classic_page_flush_headings(scores->page);
    }
    (void)mu_classic_page_close_list(scores->page);
    mu_classic_page_add_entry(scores->page, line, NULL, NULL);
}

static const struct mu_config_blocks *
resource_utilization(const struct scores *scores, const struct mu_plan_score *assigned)
{
    return assigned->primitive == MU_PLAN_NONE
               ? NULL
               : &scores->snapshot->config->resources[assigned->primitive].utilization;
}

static void
assignment_write(const struct scores *scores, const struct mu_plan_score *one)
{
    const char *function =
        mu_pcmk_dialect_choose("pcmk__finalize_assignment", "pcmk__assign_resource");
    const char *node = scores->snapshot->status->nodes[one->node].name;
    const struct amounts amounts = utilization_read(scores, resource_utilization(scores, one));

    mu_classic_page_open_list(
        scores->page, NULL, "utilization",
        MU_XML_PAIRS("resource", one->instance, "node", node, "function", function));
    utilization_write(
        scores,
        mu_text_make(scores->arena, "%s: %s utilization on %s:", function, one->instance, node),
        &amounts);
}

/* Returns what is left of 'capacity' after the assignments to a node. */
static const char *
remaining_capacity(const struct scores *scores, uint32_t node, const struct mu_pair *capacity)
{
    int64_t rest = mu_value_score(capacity->value, 0);

    for (uint32_t i = 0; i < scores->plan->scores_count; i++) {
        const struct mu_plan_score *one = &scores->plan->scores[i];

        if (one->kind == MU_SCORE_ASSIGNED && one->node == node &&
            resource_utilization(scores, one)) {
            rest -= mu_value_score(
                utilization_value(scores, resource_utilization(scores, one), capacity->name), 0);
        }
    }
    return mu_text_make(scores->arena, "%lld", (long long)rest);
}

/* Adds what the resources on a node need and the node does not have, as 0. */
static void
missing_capacities_add(const struct scores *scores, uint32_t node, struct amounts *amounts)
{
    struct mu_index known;

    mu_index_init(&known, scores->arena);
    for (size_t i = 0; i < amounts->list.count; i++) {
        (void)mu_index_add(&known, amounts->list.items[i].name, 0);
    }
    for (uint32_t i = 0; i < scores->plan->scores_count; i++) {
        const struct mu_plan_score *one = &scores->plan->scores[i];
        const struct amounts needs =
            utilization_read(scores, one->kind == MU_SCORE_ASSIGNED && one->node == node
                                         ? resource_utilization(scores, one)
                                         : NULL);

        for (size_t j = 0; j < needs.list.count; j++) {
            if (mu_index_add(&known, needs.list.items[j].name, 0)) {
                *mu_vec_add(scores->arena, &amounts->list) =
                    (struct mu_pair){needs.list.items[j].name, "0"};
            }
        }
    }
}

static void
capacities_write(const struct scores *scores, bool is_remaining)
{
    const struct mu_snapshot *snapshot = scores->snapshot;
    const char *comment = is_remaining ? "Remaining" : "Original";

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];
        struct amounts amounts =
            utilization_read(scores, node->config_node == MU_CONFIG_NONE
                                         ? NULL
                                         : &snapshot->config->nodes[node->config_node].utilization);

        for (size_t j = 0; is_remaining && j < amounts.list.count; j++) {
            amounts.list.items[j].value = remaining_capacity(scores, i, &amounts.list.items[j]);
        }
        if (is_remaining) {
            missing_capacities_add(scores, i, &amounts);
        }
        mu_classic_page_open_list(scores->page, NULL, "capacity",
                                  MU_XML_PAIRS("node", node->name, "comment", comment));
        utilization_write(
            scores, mu_text_make(scores->arena, "%s: %s capacity:", comment, node->name), &amounts);
    }
}

void
mu_pcmk_scores_write(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                     bool has_scores, bool has_utilization, struct mu_classic_page *page)
{
    const struct scores scores = {page->text->arena, snapshot, plan, page};

    if (has_utilization) {
        capacities_write(&scores, false);
    }
    for (uint32_t i = 0; i < plan->scores_count; i++) {
        const struct mu_plan_score *one = &plan->scores[i];

        if (one->kind == MU_SCORE_ASSIGNED ? has_utilization : has_scores) {
            (one->kind == MU_SCORE_ASSIGNED ? assignment_write : score_write)(&scores, one);
        }
    }
    if (has_utilization) {
        capacities_write(&scores, true);
    }
}
