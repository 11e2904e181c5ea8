/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules against a configuration that the cluster can read, but not run.
 *
 * Invariant: a fault that the current configuration already has does not prevent a change. */

#include "crm/agent_check.h"
#include "job/schedule_config.h"
#include "review/rule.h"
#include "sched/plan_limit.h"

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

void
mu_rule_check_limit(struct mu_review *review)
{
    const struct mu_diagnostic *excess = review->outcome->after ? excess_find(review) : NULL;

    if (excess) {
        mu_rule_report(review, excess->object, excess->message)->remedies = excess->remedies;
    }
}
