/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/alert_check.h"

#include <errno.h>
#include <string.h>

#include "doc/doc_query.h"
#include "model/names.h"

static void
options_check(struct mu_report *report, const struct mu_doc_element *set, const char *id)
{
    static const char *const known[] = {"enabled", "events", "min-severity", "timeout",
                                        "timestamp-format"};

    MU_DOC_FOREACH_NAMED(pair, set, "nvpair")
    {
        const char *name = mu_doc_get(pair, "name");
        const char *nearest = NULL;
        size_t count = sizeof(known) / sizeof(known[0]);
        bool is_known = !name;

        for (size_t i = 0; i < count && !is_known; i++) {
            is_known = strcmp(name, known[i]) == 0;
        }
        if (!is_known) {
            nearest = mu_report_nearest(name, known, count);
            mu_report_warning(report, NULL, id, "alert \"%.80s\": unknown option \"%.80s\"%s", id,
                              name,
                              nearest ? mu_report_hint(report, nearest) : "; see muster-alert(8)");
        }
    }
}

/* 'owner' is an alert or one of its recipients. */
static void
filters_check(struct mu_report *report, const struct mu_doc_element *owner, const char *id)
{
    static const struct {
        const char *name;
        const char *values[4];
        const char *expected;
    } options[] = {
        {"events", {"incidents", "all"}, "incidents or all"},
        {"min-severity", {"info", "warning", "critical"}, "info, warning or critical"},
    };

    MU_DOC_FOREACH_NAMED(set, owner, "meta_attributes")
    {
        options_check(report, set, id);
        for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
            const struct mu_doc_element *pair =
                mu_doc_first_with(set, "nvpair", "name", options[i].name);
            const char *value = pair ? mu_doc_get(pair, "value") : NULL;
            const char *const *known = options[i].values;

            while (value && *known && strcmp(*known, value) != 0) {
                known++;
            }
            if (!*known) {
                (void)mu_report_error(report, MU_CODE_VALUE, NULL,
                                      "alert \"%.80s\": invalid value \"%.80s\" for %s: expected "
                                      "%s",
                                      id, value, options[i].name, options[i].expected);
            }
        }
    }
}

int
mu_alert_check(const struct mu_doc_element *object, mu_verify_program_fn *program,
               struct mu_report *report)
{
    static const char directory[] = "/muster/alerts/";
    const char *id = mu_doc_get(object, "id");
    const char *path = mu_doc_get(object, "path");
    size_t errors_count = report->errors_count;
    const char *agent = path ? strstr(path, directory) : NULL;
    const char *fault = path && program ? program(report->arena, path) : NULL;

    if (fault) {
        mu_report_warning(report, NULL, id,
                          "alert \"%.80s\" will not be "
                          "delivered: %s",
                          id ? id : "", fault);
    }
    if (agent && mu_names_is_among(agent + strlen(directory), "mail webhook") &&
        !mu_doc_first_named(object, "recipient")) {
        mu_report_warning(report, NULL, id,
                          "alert \"%.80s\" will not be delivered: its agent requires a "
                          "recipient; add \"to RECIPIENT\"",
                          id ? id : "");
    }
    filters_check(report, object, id ? id : "");
    MU_DOC_FOREACH_NAMED(one, object, "recipient")
    {
        filters_check(report, one, id ? id : "");
    }
    return report->errors_count > errors_count ? -EBADMSG : 0;
}
