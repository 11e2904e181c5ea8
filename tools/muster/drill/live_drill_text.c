/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live drill text: renders the JSON report, so that both formats state the same facts. */

#include "tools/common/cli/field.h"
#include "tools/common/cli/table.h"
#include "tools/muster/drill/live_drill.h"

enum { WIDTH = 200 }; /* The text is for a file, and must not depend on the terminal. */

static void
line_add(struct mu_text_buffer *text, const char *label, const char *value)
{
    if (value) {
        mu_text_buffer_add(text, "%-15s%s\n", label, value);
    }
}

static const char *
duration_format(struct mu_arena *arena, const json_t *ms, bool is_upper_bound)
{
    return json_is_integer(ms) ? mu_text_make(arena, "%s%.3f s", is_upper_bound ? "at most " : "",
                                              json_number_value(ms) / 1000)
                               : "unknown";
}

static const char *
nodes_format(const char *nodes)
{
    if (!nodes) {
        return "unknown";
    }
    return *nodes ? nodes : "(down)";
}

static const char *
destination_format(struct mu_arena *arena, const json_t *service)
{
    const char *to = mu_field_text(service, "to");
    const char *predicted = mu_field_text(service, "predicted_to");

    if (!to || !*to || !mu_field_text_equals(service, "from", to)) {
        return nodes_format(to);
    }
    return predicted && *predicted && !mu_text_equal(predicted, to)
               ? mu_text_make(arena, "(not moved to %s)", predicted)
               : "(not moved)";
}

static void
services_add(struct mu_text_buffer *text, const json_t *services, bool is_preview)
{
    static const char *const headings[] = {"RESOURCE", "FROM", "TO", "PREDICTED DOWNTIME",
                                           "MEASURED"};
    struct mu_arena *arena = text->arena;
    unsigned count = is_preview ? 4 : 5;
    struct mu_table table = {
        .arena = arena, .columns_count = count, .dispensable = count, .width = WIDTH};
    struct mu_table_row *row = mu_table_add(&table);
    const json_t *one;
    size_t i;

    row->indent = 2;
    for (i = 0; i < count; i++) {
        row->cells[i].text = headings[i];
    }
    json_array_foreach(services, i, one)
    {
        row = mu_table_add(&table);
        row->indent = 2;
        row->cells[0].text =
            mu_text_make(arena, "%s%s", mu_field_text(one, "resource"),
                         mu_field_text_equals(one, "role", "Promoted") ? " (promoted)" : "");
        row->cells[1].text = nodes_format(mu_field_text(one, "from"));
        row->cells[2].text = is_preview ? nodes_format(mu_field_text(one, "predicted_to"))
                                        : destination_format(arena, one);
        row->cells[3].text = duration_format(arena, json_object_get(one, "predicted_ms"),
                                             mu_field_is_true(one, "predicted_at_most"));
        row->cells[4].text = duration_format(arena, json_object_get(one, "measured_ms"), false);
    }
    mu_table_write(&table, text);
}

static void
phase_add(struct mu_text_buffer *text, const char *title, const json_t *phase, bool is_preview)
{
    const char *started = mu_field_text(phase, "started");
    const char *ended = mu_field_text(phase, "ended");

    if (is_preview) {
        mu_text_buffer_add(text, "\n%s\n", title);
    } else if (started) {
        mu_text_buffer_add(text, "\n%s: %s, from %s to %s\n", title,
                           mu_field_is_true(phase, "completed") ? "completed" : "NOT completed",
                           started, ended ? ended : "an unknown time");
    } else {
        mu_text_buffer_add(text, "\n%s: not recorded\n", title);
        return;
    }
    services_add(text, json_object_get(phase, "services"), is_preview);
}

static void
run_details_add(struct mu_text_buffer *text, const json_t *report)
{
    json_t *versions = json_object_get(report, "versions");
    const char *label = "Versions:";
    const char *node;
    json_t *one;
    size_t i;

    line_add(text, "Verdict:", mu_field_text(report, "verdict"));
    if (mu_field_text_equals(report, "verdict", "incomplete")) {
        line_add(text, "", "for the outcome, run \"muster history --kind procedure\"");
    }
    json_array_foreach(json_object_get(report, "findings"), i, one)
    {
        line_add(text, i == 0 ? "Findings:" : "", json_string_value(one));
    }
    line_add(text, "Cluster:", mu_field_text(report, "cluster"));
    line_add(text, "User:", mu_field_text(report, "user"));
    line_add(text, "Sudo user:", mu_field_text(report, "sudo_user"));
    line_add(text, "Run on:", mu_field_text(report, "run_on"));
    line_add(text, "Message:", mu_field_text(report, "message"));
    line_add(text, "Revision:", mu_field_text(report, "revision"));
    line_add(text, "Configuration:",
             mu_field_is_true(report, "configuration_restored") ? "restored"
                                                                : "not confirmed as restored");
    json_object_foreach(versions, node, one)
    {
        line_add(text, label,
                 mu_text_make(text->arena, "%s %s", node,
                              json_is_string(one) ? json_string_value(one) : "unknown"));
        label = "";
    }
}

const char *
mu_live_drill_format_report(struct mu_arena *arena, const json_t *report)
{
    const char *resource = mu_field_text(report, "resource");
    bool is_preview = mu_field_text_equals(report, "verdict", "planned");
    struct mu_text_buffer text;
    const json_t *event;
    size_t i;

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "Live drill of %s \"%s\"\n", resource ? "resource" : "node",
                       resource ? resource : mu_field_text(report, "node"));
    line_add(&text, "Method:",
             mu_field_text_equals(report, "method", "fence")
                 ? "fence (resets the node without a shutdown)"
                 : mu_field_text(report, "method"));
    if (!is_preview) {
        run_details_add(&text, report);
    }
    phase_add(&text, "Failover", json_object_get(report, "failover"), is_preview);
    phase_add(&text, "Failback", json_object_get(report, "failback"), is_preview);
    if (!is_preview) {
        mu_text_buffer_add(&text, "\nTimeline%s\n",
                           mu_field_is_true(report, "timeline_complete") ? "" : " (has gaps)");
    }
    json_array_foreach(json_object_get(report, "timeline"), i, event)
    {
        mu_text_buffer_add(&text, "  %s  %s\n", mu_field_text(event, "at"),
                           mu_field_text(event, "text"));
    }
    return mu_text_clean(arena, text.data, MU_TEXT_LINES);
}
