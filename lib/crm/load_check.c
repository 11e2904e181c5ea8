/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/load_check.h"

#include <string.h>

#include "base/text.h"
#include "load/level.h"

static bool
is_percentage(const char *value)
{
    int64_t number;

    return mu_text_parse_int64(value, &number) == 0 && number >= 0 && number <= 100;
}

/* Returns what is wrong with the use of a load attribute in 'expression', or null. */
static const char *
fault_find(const struct mu_doc_element *expression, const char *name)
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
    return NULL;
}

void
mu_load_check(const struct mu_doc_element *object, const char *subject, struct mu_report *report)
{
    for (const struct mu_doc_element *one = object; one; one = mu_doc_walk(one, object)) {
        const char *name = mu_doc_is(one, "expression") ? mu_doc_get(one, "attribute") : NULL;
        const char *fault =
            name && strncmp(name, "#load", strlen("#load")) == 0 ? fault_find(one, name) : NULL;

        if (fault) {
            mu_report_warning(report, NULL, mu_doc_get(object, "id"), "%s: \"%.40s\" %s", subject,
                              name, fault);
        }
    }
}
