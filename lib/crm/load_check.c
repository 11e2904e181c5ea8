/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/load_check.h"

#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "base/value.h"
#include "doc/doc_query.h"
#include "load/level.h"

static bool
is_percentage(const char *value)
{
    int64_t number;

    return mu_text_parse_int64(value, &number) == 0 && number >= 0 && number <= 100;
}

/* Returns a score as a number, or 0 if it is not valid. */
static int64_t
score_read(const char *score)
{
    if (score && mu_text_casecmp(score + (score[0] == '+'), "INFINITY") == 0) {
        return INT64_MAX;
    }
    return mu_value_number(score, 0);
}

/* Returns whether 'score' exceeds every stickiness in the configuration of 'location'. It is
 * false for a group, in which the stickiness of the members adds up. */
static bool
beats_stickiness(const struct mu_doc_element *location, int64_t score)
{
    const struct mu_doc_element *top = location;

    while (mu_doc_parent(top)) {
        top = mu_doc_parent(top);
    }
    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if (mu_text_equal_or_null(mu_doc_get(one, "name"), "resource-stickiness") &&
            score_read(mu_doc_get(one, "value")) >= score) {
            return false;
        }
        if (mu_doc_is(one, "group") &&
            mu_text_equal_or_null(mu_doc_get(one, "id"), mu_doc_get(location, "rsc"))) {
            return false;
        }
    }
    return score > 0;
}

/* Returns what is wrong with the use of a load attribute in 'expression', or null. */
static const char *
expression_problem_find(const struct mu_doc_element *expression, const char *name)
{
    const char *value = mu_doc_get(expression, "value");
    const struct mu_doc_element *rule = mu_doc_parent(expression);
    const char *score;

    if (mu_load_level_find(name) == MU_LOAD_LEVELS_COUNT) {
        return "is not a built-in node attribute; use #load-cpu, #load-memory or #load-io";
    }
    if (value && !mu_doc_get(expression, "value-source") && !is_percentage(value)) {
        return "is a whole number of per cent; compare it with a value from 0 to 100, such as 80";
    }
    while (mu_doc_is(mu_doc_parent(rule), "rule")) {
        rule = mu_doc_parent(rule);
    }
    if (mu_doc_is(mu_doc_parent(rule), "instance_attributes") &&
        mu_doc_is(mu_doc_parent(mu_doc_parent(rule)), "primitive")) {
        return "selects parameters, so a change of load restarts the resource; use it in a "
               "location rule instead";
    }
    score = mu_doc_get(rule, "score");
    if (score && score[0] == '-' && mu_doc_is(mu_doc_parent(rule), "rsc_location")) {
        return "is in a rule with a negative score, so the resource can stop if that rule holds "
               "on every node; give the nodes with a low load a positive score instead";
    }
    if (mu_doc_is(mu_doc_parent(rule), "rsc_location") &&
        beats_stickiness(mu_doc_parent(rule), score_read(score))) {
        return "is in a rule whose score exceeds resource-stickiness, so a resource that causes "
               "the load can move back and forth; lower the score, and see muster-balance(8)";
    }
    return NULL;
}

static void
balance_pause_time_check(const struct mu_doc_element *pair, const char *id,
                         struct mu_report *report)
{
    const char *value = mu_doc_get(pair, "value");
    int64_t wall_ms;

    if (mu_text_equal_or_null(mu_doc_get(pair, "name"), "balance-paused-until") && value &&
        *value && mu_time_parse(value, &wall_ms) < 0) {
        mu_report_warning(report, NULL, id,
                          "balance-paused-until=%.40s is not a time such as 2027-01-31T18:00:00Z, "
                          "so the pause lasts until you run \"muster balance resume\"",
                          value);
    }
}

void
mu_load_check_rules(const struct mu_doc_element *object, const char *subject,
                    struct mu_report *report)
{
    MU_DOC_FOREACH_IN_TREE(one, object)
    {
        const char *name = mu_doc_is(one, "expression") ? mu_doc_get(one, "attribute") : NULL;
        const char *fault = name && strncmp(name, "#load", strlen("#load")) == 0
                                ? expression_problem_find(one, name)
                                : NULL;

        if (fault) {
            mu_report_warning(report, NULL, mu_doc_get(object, "id"), "%s: \"%.40s\" %s", subject,
                              name, fault);
        }
        if (mu_doc_is(object, "cluster_property_set")) {
            balance_pause_time_check(one, mu_doc_get(object, "id"), report);
        }
    }
}
