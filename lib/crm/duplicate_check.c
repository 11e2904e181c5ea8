/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/duplicate_check.h"

#include <string.h>

#include "base/limits.h"
#include "model/option.h"

struct place {
    const struct mu_config_block *block;
    const struct mu_pair *pair;
};

static bool
is_unconditional(const struct mu_config_block *block)
{
    return !block->rule && (block->score == 0 || block->score == MU_SCORE_INFINITY);
}

/* Returns whether 'pair' is 'option' with another value than 'first'. One name in several sets of a
 * resource, which has an owner, is reported with these sets. */
static bool
has_conflicting_value(const struct mu_option *option, const char *owner,
                      const struct mu_pair *first, const struct mu_pair *pair)
{
    return pair->value && mu_option_is(option, pair->name) &&
           strcmp(pair->value, first->value) != 0 &&
           (!owner || strcmp(pair->name, first->name) != 0);
}

static const char *
attribute_set_kind_name(enum mu_option_scope scope)
{
    return scope == MU_SCOPE_CLUSTER     ? "property set"
           : scope == MU_SCOPE_OPERATION ? "op_defaults set"
                                         : "rsc_defaults set";
}

/* Reports two values of an option; 'first' comes before 'second' in the order of precedence. */
static void
conflicting_values_report(struct mu_report *report, const struct mu_option *option,
                          const char *owner, struct place first, struct place second)
{
    bool is_second = option->scope != MU_SCOPE_CLUSTER &&
                     strcmp(first.pair->name, second.pair->name) != 0 &&
                     strcmp(second.pair->name, option->name) == 0;
    struct place winner = is_second ? second : first;
    struct place loser = is_second ? first : second;

    if (!has_conflicting_value(option, owner, first.pair, second.pair)) {
        return;
    }
    mu_report_warning(report, NULL, owner ? owner : loser.block->id,
                      "%s \"%.80s\": %s=%.80s has no effect, because "
                      "%s=%.80s%s%.80s sets the same option and takes "
                      "precedence; remove one of the two settings",
                      owner ? "resource" : attribute_set_kind_name(option->scope),
                      owner ? owner : loser.block->id, loser.pair->name, loser.pair->value,
                      winner.pair->name, winner.pair->value,
                      owner || winner.block == loser.block ? "" : " in ",
                      owner || winner.block == loser.block ? "" : winner.block->id);
}

/* Looks behind 'place' for its option with another value. */
static void
duplicates_find(struct mu_report *report, enum mu_option_scope scope, const char *owner,
                const struct mu_config_blocks *blocks, struct place place)
{
    const struct mu_option *option = mu_option_find(scope, place.pair->name);
    const struct mu_config_block *end = blocks->blocks + blocks->count;

    if (!option || !place.pair->value) {
        return;
    }
    for (const struct mu_config_block *block = place.block; block < end; block++) {
        const struct mu_pair *pair = block == place.block ? place.pair + 1 : block->pairs;

        for (; is_unconditional(block) && pair < block->pairs + block->pairs_count; pair++) {
            conflicting_values_report(report, option, owner, place, (struct place){block, pair});
        }
    }
}

/* 'owner' is null for options that stand alone. */
static void
attribute_sets_check(struct mu_report *report, enum mu_option_scope scope, const char *owner,
                     const struct mu_config_blocks *blocks)
{
    for (uint32_t i = 0; i < blocks->count; i++) {
        const struct mu_config_block *block = &blocks->blocks[i];

        for (uint32_t k = 0; is_unconditional(block) && k < block->pairs_count; k++) {
            duplicates_find(report, scope, owner, blocks, (struct place){block, &block->pairs[k]});
        }
    }
}

void
mu_duplicate_check_options(const struct mu_config *config, struct mu_report *report)
{
    attribute_sets_check(report, MU_SCOPE_CLUSTER, NULL, &config->properties);
    attribute_sets_check(report, MU_SCOPE_RESOURCE, NULL, &config->resource_defaults);
    attribute_sets_check(report, MU_SCOPE_OPERATION, NULL, &config->op_defaults);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        attribute_sets_check(report, MU_SCOPE_RESOURCE, config->resources[i].id,
                             &config->resources[i].meta);
    }
}
