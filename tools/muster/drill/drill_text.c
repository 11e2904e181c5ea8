/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/drill/drill_text.h"

#include <stdio.h>

#include "base/text.h"
#include "drill/json.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/status/muster_status.h"

static void
check_result_print(struct mu_tool *tool, const json_t *check)
{
    const char *subject = mu_drill_get_text(check, "subject");
    const char *text = mu_drill_get_text(check, "text");
    const char *detail = mu_drill_get_text(check, "detail");

    if ((!tool->is_full && mu_drill_field_equals(check, "result", "passed")) ||
        (tool->is_quiet && mu_drill_field_equals(check, "result", "not tested"))) {
        return;
    }
    mu_output_format("  %-11s %s%s%s%s%s\n", mu_drill_get_text(check, "result"),
                     mu_drill_get_text(check, "check"), *subject ? " " : "", subject,
                     *text ? ": " : "", text);
    while (*detail && (tool->is_full || mu_drill_field_equals(check, "result", "failed") ||
                       mu_drill_field_equals(check, "result", "warning"))) {
        size_t length = strcspn(detail, "\n");

        mu_output_format("%16s%.*s\n", "", (int)length, detail);
        detail += length + strspn(detail + length, "\n");
    }
}

static void
test_result_print(struct mu_tool *tool, const char *title, const json_t *test)
{
    const json_t *checks = json_object_get(test, "checks");
    const char *text = mu_drill_get_text(test, "text");
    const char *active = mu_drill_get_text(test, "compared_with");

    if (tool->is_quiet && (mu_drill_field_equals(test, "result", "passed") ||
                           mu_drill_field_equals(test, "result", "partly tested"))) {
        return;
    }
    mu_output_format("%s %s: %s%s%s%s\n", title, mu_drill_get_text(test, "node"),
                     mu_drill_get_text(test, "result"), *text ? ": " : "", text,
                     *active && !*text ? mu_text_make(&tool->arena, " (compared with %s)", active)
                                       : "");
    for (size_t i = 0; i < json_array_size(checks); i++) {
        check_result_print(tool, json_array_get(checks, i));
    }
}

static bool
has_finding(const json_t *report, const char *names)
{
    const json_t *test;
    const json_t *check;
    size_t i;
    size_t k;

    json_array_foreach(json_object_get(report, "tests"), i, test)
    {
        json_array_foreach(json_object_get(test, "checks"), k, check)
        {
            if (mu_names_is_among(mu_drill_get_text(check, "check"), names) &&
                (mu_drill_field_equals(check, "result", "failed") ||
                 mu_drill_field_equals(check, "result", "warning"))) {
                return true;
            }
        }
    }
    return false;
}

void
mu_drill_text_print(struct mu_tool *tool, const json_t *report)
{
    const json_t *counts = json_object_get(report, "counts");
    bool has_findings = false;
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(report, "tests"), i, one)
    {
        test_result_print(
            tool, mu_text_make(&tool->arena, "%s on", mu_drill_get_text(one, "resource")), one);
        has_findings |= mu_drill_field_equals(one, "result", "failed") ||
                        mu_drill_field_equals(one, "result", "warning");
    }
    json_array_foreach(json_object_get(report, "without_standby"), i, one)
    {
        if (!tool->is_quiet) {
            mu_output_format("%s: no other node can take it over\n", json_string_value(one));
        }
    }
    if (json_array_size(json_object_get(report, "tests")) == 0) {
        mu_output_print("no resource was tested: no selected node is a standby for one\n");
    }
    json_array_foreach(json_object_get(report, "fencing"), i, one)
    {
        test_result_print(tool, "fencing of", one);
    }
    if (!tool->is_quiet) {
        mu_output_format("\nResult: %s\n", mu_muster_status_drill_counts(counts, &tool->arena));
    }
    (void)fflush(stdout);
    if (tool->is_dry_run) {
        mu_tool_say(tool, "the cluster would run these tests, and start or stop nothing");
    }
    if (has_finding(report, "data")) {
        mu_tool_say(
            tool,
            "to make data move with its service, run \"muster protect UNIT --data DIR --disk DEVICE\" while the service runs on the node with the current data");
    }
    if (has_finding(report, "certificate data file")) {
        mu_tool_say(
            tool,
            "to make configuration, certificates or static content equal, run \"muster cluster copy PATH...\" on the node with the correct files");
    }
    if (has_findings) {
        mu_tool_say(tool,
                    "fix the findings and repeat the drill; to accept an intended difference, run "
                    "\"muster resource meta RESOURCE set drill-accept PATH\"");
    }
}
