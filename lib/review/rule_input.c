/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules against a configuration that the cluster can read, but not run.
 *
 * Invariant: a fault that the current configuration already has does not prevent a change. */

#include <string.h>

#include "base/array.h"
#include "base/index.h"
#include "base/text.h"
#include "crm/agent_check.h"
#include "job/schedule_config.h"
#include "model/pattern.h"
#include "replica/feature.h"
#include "replica/state.h"
#include "review/rule.h"
#include "sched/plan_limit.h"

/* execve(2) accepts 32 pages for a string, and by default 2 MiB for all strings and pointers. */
static const size_t VARIABLE_KIB_MAX = 128;
static const size_t ENVIRONMENT_KIB_MAX = 1536;
static const size_t KIB = 1024;

void
mu_rule_check_schedule_value(struct mu_review *review)
{
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {
        .arena = review->arena, .zones = review->host.zones, .err = &err};

    if (mu_schedule_config_check_change(&reader, review->config, review->former) < 0) {
        mu_rule_report(review, NULL, err.text)->field = err.field;
    }
}

void
mu_rule_check_agent_value(struct mu_review *review)
{
    struct mu_report report;

    mu_report_init(&report, review->arena);
    for (uint32_t i = 0; i < review->config->resources_count && report.count == 0; i++) {
        mu_agent_check_values(review->config, i, review->former, &review->host, &report);
        if (report.count > 0) {
            mu_rule_report(review, review->config->resources[i].id, report.items[0].message)
                ->field = report.items[0].field;
        }
    }
}

/* What an agent can get in its environment, under any rule. */
struct environment {
    size_t size;
    size_t longest;
};

static void
blocks_measure(const struct mu_config_blocks *sets, struct environment *sum)
{
    for (uint32_t i = 0; i < sets->count; i++) {
        for (uint32_t k = 0; k < sets->blocks[i].pairs_count; k++) {
            const struct mu_pair *pair = &sets->blocks[i].pairs[k];
            const size_t size = sizeof("OCF_RESKEY_CRM_meta_=") + strlen(pair->name) +
                                (pair->value ? strlen(pair->value) : 0);

            sum->size += size;
            sum->longest = size > sum->longest ? size : sum->longest;
        }
    }
}

/* Returns the size of the environment of resource 'index' if it exceeds a limit, or else 0. */
static size_t
environment_find_excess(const struct mu_config *config, uint32_t index)
{
    const struct mu_config_resource *resource = &config->resources[index];
    struct environment sum = {0};

    if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class != MU_AGENT_OCF) {
        return 0;
    }
    blocks_measure(&config->op_defaults, &sum);
    for (uint32_t i = 0; i < resource->ops_count; i++) {
        blocks_measure(&resource->ops[i].params, &sum);
        blocks_measure(&resource->ops[i].meta, &sum);
    }
    for (; index != MU_CONFIG_NONE; index = config->resources[index].parent) {
        blocks_measure(&config->resources[index].params, &sum);
    }
    return sum.longest > VARIABLE_KIB_MAX * KIB || sum.size > ENVIRONMENT_KIB_MAX * KIB ? sum.size
                                                                                        : 0;
}

/* Such an agent could not even stop its resource, so every node would be fenced in turn. */
void
mu_rule_check_environment(struct mu_review *review)
{
    for (uint32_t i = 0; i < review->config->resources_count; i++) {
        const char *id = review->config->resources[i].id;
        const size_t excess = environment_find_excess(review->config, i);
        const uint32_t old = excess > 0 && review->former
                                 ? mu_config_find_resource(review->former, id)
                                 : MU_CONFIG_NONE;

        if (excess > (old == MU_CONFIG_NONE ? 0 : environment_find_excess(review->former, old))) {
            const char *message = mu_text_make(
                review->arena,
                "the agent of resource \"%s\" could not run: its parameters exceed %zu KiB each or %zu KiB in all",
                id, VARIABLE_KIB_MAX, ENVIRONMENT_KIB_MAX);

            mu_rule_report(review, id, message)->remedies.advice = "put large values in a file";
            return;
        }
    }
}

static const struct mu_diagnostic *
excess_find(struct mu_review *review)
{
    const struct mu_snapshot *before = review->outcome->before;
    const struct mu_plan_estimate then =
        mu_plan_limit_estimate(review->arena, review->outcome->after);
    const struct mu_diagnostic *excess;

    if (then.excess &&
        (!before || then.size > mu_plan_limit_estimate(review->arena, before).size)) {
        return then.excess;
    }
    if (review->obstacle) {
        return NULL;
    }
    /* A change that crashes the scheduler ends the reviewing process here, and not a daemon. */
    excess = mu_outcome_get_plan(review->outcome)->suspension;
    return excess && before && mu_rule_get_former_plan(review)->suspension ? NULL : excess;
}

static bool
has_pattern(const struct mu_config *config, const char *pattern)
{
    return config && MU_ANY(one, config->locations, config->locations_count,
                            mu_text_equal_or_null(one->pattern, pattern));
}

/* An older member asks for the submatches of every pattern, and could hang. */
static void
submatches_check(struct mu_review *review)
{
    const struct mu_state *state = review->outcome->state;

    if (!state || mu_state_level(state) >= MU_FEATURE_SAFE_SUBMATCHES) {
        return;
    }
    for (uint32_t i = 0; i < review->config->locations_count; i++) {
        const struct mu_config_location *new = &review->config->locations[i];

        if (new->pattern && mu_pattern_has_unsafe_submatches(new->pattern) &&
            !has_pattern(review->former, new->pattern)) {
            const char *message = mu_text_make(
                review->arena,
                "the regular expression of constraint \"%s\" could hang a node with an older release",
                new->id);

            mu_rule_report(review, new->id, message)->remedies.advice =
                "repeat no group that can be empty, or upgrade all nodes first";
        }
    }
}

void
mu_rule_check_limit(struct mu_review *review)
{
    const struct mu_diagnostic *excess = review->outcome->after ? excess_find(review) : NULL;

    if (excess) {
        mu_rule_report(review, excess->object, excess->message)->remedies = excess->remedies;
    } else {
        submatches_check(review);
    }
}

/* Only a plan shows these faults, so the validation of the input has not reported them. The rule
 * is not advisory, because it also applies to the first configuration, which has no former plan. */
void
mu_rule_check_ignored(struct mu_review *review)
{
    const struct mu_plan *plan = review->stage == MU_REVIEW_LAST ? review->outcome->plan : NULL;
    const struct mu_plan *former;
    struct mu_index reported;

    if (review->obstacle || !plan || plan->suspension ||
        plan->warnings_count == plan->known_warnings_count) {
        return;
    }
    former = review->outcome->before ? mu_rule_get_former_plan(review) : NULL;
    mu_index_init(&reported, review->arena);
    for (uint32_t i = 0; former && i < former->warnings_count; i++) {
        (void)mu_index_add(&reported, former->warnings[i], 0);
    }
    for (uint32_t i = plan->known_warnings_count; i < plan->warnings_count; i++) {
        if (mu_index_add(&reported, plan->warnings[i], 0)) {
            (void)mu_rule_report(review, NULL, plan->warnings[i]);
        }
    }
}
