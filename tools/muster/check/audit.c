/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Audit: what does the cluster survive? A table of all that may happen, the
 * weakest point first. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/steps.h"
#include "explain/why.h"
#include "show/diagnostic.h"
#include "show/hazard.h"
#include "sys/hypervisor.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/preview/audit_run.h"
#include "tools/common/preview/job_loss.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_query.h"
#include "whatif/finding_lease.h"
#include "whatif/site_loss.h"

enum { NAMES_MAX = 4, INDENT = 4, REMOTES_LISTED_MAX = 8 };

struct report {
    struct mu_tool *tool;
    const struct mu_audit_run *run;
    const struct mu_audit_outcome **order; /* Weakest first. */
    uint32_t count;
    uint32_t folded; /* Events that tell nothing new. */
    const json_t *shown[2]; /* The last rows about a remote node: its failure, its standby. */
    const struct mu_snapshot *snapshot;
    json_t *jobs; /* That run now; null: none, or a file is looked at. */
    struct mu_diagnostics warnings; /* What no single event shows. */
    struct mu_text_buffer text;
};

/* What a node runs now goes down with it. */
static void
jobs_add(struct report *report)
{
    const struct mu_audit_run *run = report->run;

    for (uint32_t i = 0; report->jobs && i < run->audit->events_count; i++) {
        const struct mu_audit_event *event = &run->audit->events[i];

        if (run->rows[i] && event->kind == MU_AUDIT_NODE) {
            (void)json_object_set_new(
                run->rows[i], "jobs",
                mu_job_loss_list_for_node(report->jobs,
                               report->snapshot->status->nodes[event->first].name));
        }
    }
}

static int
outcome_cmp(const void *a, const void *b)
{
    return mu_audit_cmp(*(const struct mu_audit_outcome *const *)a,
                        *(const struct mu_audit_outcome *const *)b);
}

static void
order_make(struct report *report)
{
    const struct mu_audit_run *run = report->run;

    report->order = mu_arena_new(&report->tool->arena,
                                 const struct mu_audit_outcome *,
                                 (size_t)run->audit->events_count + 1);
    for (uint32_t i = 0; i < run->audit->events_count; i++) {
        if (run->outcomes[i]) {
            report->order[report->count++] = run->outcomes[i];
        }
    }
    if (report->count > 1) {
        qsort(report->order, report->count, sizeof(*report->order),
              outcome_cmp);
    }
}

static uint32_t
index_of(const struct report *report, const struct mu_audit_outcome *outcome)
{
    uint32_t i = 0;

    while (report->run->outcomes[i] != outcome) {
        i++;
    }
    return i;
}

static void
print_json(const struct report *report)
{
    json_t *events = json_array();
    json_t *answer;

    for (uint32_t i = 0; i < report->count; i++) {
        (void)json_array_append(
            events, report->run->rows[index_of(report, report->order[i])]);
    }
    answer = json_pack("{s:s, s:i, s:s, s:s, s:i, s:i, s:o}", "format", "audit-1",
                       "tolerates", (int)report->run->summary.verdict->tolerates,
                       "verdict", report->run->summary.verdict->text,
                       "survives", report->run->summary.figure, "nodes",
                       (int)report->run->audit->members, "votes",
                       (int)report->run->audit->votes, "events", events);
    if (report->run->summary.verdict->is_unverified) {
        (void)json_object_set_new(answer, "tolerance_unverified", json_true());
    }
    (void)json_object_set_new(answer, "warnings",
                              mu_diagnostic_list_to_json(report->warnings.items,
                                                      report->warnings.count, MU_DIAGNOSTIC_FINDING));
    mu_tool_print_json(answer);
    json_decref(answer);
}

static bool
is_node_lost(const struct mu_audit_run *run, uint32_t node)
{
    for (uint32_t i = 0; i < run->audit->events_count; i++) {
        const struct mu_audit_event event = run->audit->events[i];

        if (event.kind == MU_AUDIT_NODE && event.first == node) {
            return run->levels[i] == MU_AUDIT_LOST;
        }
    }
    return false;
}

static bool
is_unknown(const json_t *row)
{
    return mu_text_equal(mu_field_text(row, "level"), "unknown");
}

/* What a pair loses because one of the two is lost is told there already; and
 * what breaks and goes elsewhere is what everybody expects. */
static bool
is_folded(const struct report *report, uint32_t index)
{
    const struct mu_audit_outcome *outcome = report->run->outcomes[index];

    if (report->tool->is_full || is_unknown(report->run->rows[index])) {
        return false;
    }
    if (outcome->event.kind == MU_AUDIT_PAIR) {
        return outcome->level != MU_AUDIT_LOST ||
               is_node_lost(report->run, outcome->event.first) ||
               is_node_lost(report->run, outcome->event.second);
    }
    return outcome->event.kind == MU_AUDIT_RESOURCE &&
           outcome->level == MU_AUDIT_KEPT;
}

/* Tells whether the event costs as little as the last one shown did with another of many remote
 * nodes; if not, notes it as shown. */
static bool
is_repeated(struct report *report, uint32_t index)
{
    const struct mu_audit *audit = report->run->audit;
    const struct mu_audit_outcome *outcome = report->run->outcomes[index];
    const json_t *row = report->run->rows[index];
    const json_t **shown = &report->shown[outcome->event.kind == MU_AUDIT_MAINTENANCE];

    if (report->tool->is_full || audit->remotes.online <= REMOTES_LISTED_MAX ||
        (outcome->event.kind != MU_AUDIT_NODE && outcome->event.kind != MU_AUDIT_MAINTENANCE) ||
        !audit->remotes.is_tried[outcome->event.first] || outcome->level == MU_AUDIT_LOST ||
        outcome->cause || mu_field_text(row, "advice")) {
        return false;
    }
    if (*shown && json_equal(json_object_get(*shown, "losses"), json_object_get(row, "losses"))) {
        return true;
    }
    *shown = row;
    return false;
}

/* Those with the same reason stand together. */
static void
write_losses(struct report *report, const json_t *losses)
{
    size_t count = json_array_size(losses);

    for (size_t i = 0; i < count;) {
        const json_t *loss = json_array_get(losses, i);
        const char *reason = mu_field_text(loss, "reason");
        struct mu_text_buffer line;
        size_t same = 0;

        mu_text_buffer_init(&line, &report->tool->arena);
        while (i + same < count &&
               strcmp(reason, mu_field_text(json_array_get(losses, i + same),
                                            "reason")) == 0) {
            if (same < NAMES_MAX || report->tool->is_full) {
                mu_text_buffer_add(
                    &line, "%s%s", same > 0 ? ", " : "",
                    mu_field_text(json_array_get(losses, i + same), "part"));
            }
            same++;
        }
        if (same > NAMES_MAX && !report->tool->is_full) {
            mu_text_buffer_add(&line, " and %zu more", same - NAMES_MAX);
        }
        mu_text_buffer_add(&line, ": %s", mu_why_first_line(line.arena, &reason));
        mu_text_buffer_add(&report->text, "%*s", INDENT, "");
        mu_table_wrap(line.data, INDENT, INDENT + 2, report->tool->width,
                      &report->text);
        mu_text_buffer_add(&report->text, "\n");
        while (reason) {
            mu_text_buffer_add(&report->text, "%*s", INDENT + 2, "");
            mu_table_wrap(mu_steps_split_next(line.arena, &reason), INDENT + 2, INDENT + 4,
                          report->tool->width, &report->text);
            mu_text_buffer_add(&report->text, "\n");
        }
        i += same;
    }
}

static void
write_event(struct report *report, uint32_t index)
{
    const struct mu_audit_outcome *outcome = report->run->outcomes[index];
    const json_t *row = report->run->rows[index];
    const bool is_node_event =
        outcome->event.kind != MU_AUDIT_DEVICE && outcome->event.kind != MU_AUDIT_ARBITER;
    const struct {
        uint32_t count;
        const char *effect;
    } totals[] = {{outcome->lost_count, "down"},
                  {is_node_event ? outcome->degraded_count : 0, "degraded"},
                  {outcome->moved_count, "moved"}};
    bool is_first = true;

    mu_text_buffer_add(&report->text, "  ");
    mu_table_paint(report->tool->is_color,
                   outcome->level == MU_AUDIT_LOST       ? MU_TABLE_RED
                   : outcome->level == MU_AUDIT_DEGRADED ? MU_TABLE_YELLOW
                   : is_unknown(row)                     ? MU_TABLE_YELLOW
                                                         : MU_TABLE_GREEN,
                   mu_field_text(row, "event"), &report->text);
    for (size_t i = 0; i < MU_COUNT(totals); i++) {
        if (totals[i].count > 0) {
            mu_text_buffer_add(&report->text, "%s %u %s%s", is_first ? ":" : ",", totals[i].count,
                               !is_first              ? ""
                               : totals[i].count == 1 ? "resource "
                                                      : "resources ",
                               totals[i].effect);
            is_first = false;
        }
    }
    mu_text_buffer_add(&report->text, "\n");
    write_losses(report, json_object_get(row, "losses"));
    if (outcome->level != MU_AUDIT_LOST && mu_field_text(row, "cause")) {
        mu_text_buffer_add(&report->text, "%*s%s%s\n", INDENT, "",
                           is_unknown(row) ? "" : "not tolerated: ", mu_field_text(row, "cause"));
    }
    mu_job_loss_write(json_object_get(row, "jobs"), "    ", &report->text);
    if (mu_field_text(row, "advice")) {
        mu_text_buffer_add(&report->text, "%*s", INDENT, "");
        mu_table_wrap(mu_field_text(row, "advice"), INDENT, INDENT + 2,
                      report->tool->width, &report->text);
        mu_text_buffer_add(&report->text, "\n");
    }
}

enum section {
    SECTION_LOST,
    SECTION_DEGRADED,
    SECTION_UNSURE,
    SECTION_UNKNOWN,
    SECTION_KEPT,
    SECTIONS_COUNT,
};

static enum section
section_of(const struct report *report, uint32_t index)
{
    enum mu_audit_level level = report->run->outcomes[index]->level;

    return level == MU_AUDIT_LOST                             ? SECTION_LOST
           : level == MU_AUDIT_DEGRADED                       ? SECTION_DEGRADED
           : is_unknown(report->run->rows[index])             ? SECTION_UNKNOWN
           : mu_field_text(report->run->rows[index], "cause") ? SECTION_UNSURE
                                                              : SECTION_KEPT;
}

/* A warning is printed without its subject, so the text has to name it. */
static void
guards_check(struct report *report)
{
    mu_finding_lease_check_guards(report->run->audit->leases, &report->warnings);
    mu_finding_lease_check_watchdogs(report->run->audit->leases, &report->warnings);
    for (size_t i = 0; i < report->warnings.count; i++) {
        struct mu_diagnostic *one = &report->warnings.items[i];

        one->message = mu_text_make(report->warnings.arena, "%s: %s", one->object, one->message);
    }
}

static void
write_warnings(struct report *report)
{
    for (size_t i = 0; i < report->warnings.count; i++) {
        mu_text_buffer_add(&report->text, "%s", i == 0 ? "\nLimits of self-fencing\n" : "");
        mu_diagnostic_write(&report->warnings.items[i], NULL, report->tool->width, &report->text);
    }
}

/* A site can have more nodes than any event, and "muster check" refers to this command. */
static void
write_site_loss(struct report *report)
{
    const struct mu_site_losses sites =
        mu_site_loss_simulate(&report->tool->arena, report->run->audit);
    json_auto_t *losses = json_array();

    if (!sites.site) {
        return;
    }
    mu_text_buffer_add(&report->text, "\nThe loss of site \"%s\" (%s) is not tolerated\n  ",
                       sites.site, sites.nodes);
    mu_table_wrap(sites.cause, 2, INDENT, report->tool->width, &report->text);
    mu_text_buffer_add(&report->text, "\n");
    for (uint32_t i = 0; i < sites.outcome->losses_count; i++) {
        const struct mu_audit_loss *one = &sites.outcome->losses[i];

        (void)json_array_append_new(losses,
                                    json_pack("{s:s, s:s}", "part", one->part, "reason", one->text));
    }
    write_losses(report, losses);
}

static void
write_text(struct report *report)
{
    const struct mu_verdict *verdict = report->run->summary.verdict;
    const char *const headings[] = {
        [SECTION_LOST] = "Resources go down if",
        [SECTION_DEGRADED] = "The cluster is degraded if",
        [SECTION_UNSURE] = "Recovery is not guaranteed if",
        [SECTION_UNKNOWN] = "The outcome is unknown if",
        [SECTION_KEPT] = verdict->has_fault
                             ? "These events would cause no additional resource outage:"
                             : "All resources remain available if",
    };

    mu_table_paint(report->tool->is_color, MU_TABLE_BOLD, verdict->text, &report->text);
    mu_text_buffer_add(&report->text, "\n");
    for (enum section section = SECTION_LOST; section < SECTIONS_COUNT; section++) {
        bool has_heading = false;

        for (uint32_t i = 0; i < report->count; i++) {
            uint32_t index = index_of(report, report->order[i]);

            if (section_of(report, index) != section) {
                continue;
            }
            if (is_folded(report, index) || is_repeated(report, index)) {
                report->folded++;
                continue;
            }
            if (!has_heading) {
                mu_text_buffer_add(&report->text, "\n%s\n", headings[section]);
                has_heading = true;
            }
            write_event(report, index);
        }
    }
    if (!report->run->is_verdict_unknown) {
        write_site_loss(report);
    }
    write_warnings(report);
    if (report->folded > 0) {
        mu_text_buffer_add(&report->text,
                           "\n%u more scenario%s without new findings; use -v to show %s\n",
                           report->folded, report->folded == 1 ? "" : "s",
                           report->folded == 1 ? "it" : "them");
    }
}

/* A file has no votes, fence checks or disks. Returns an exit code. */
static int
facts_get(struct mu_tool *tool, struct mu_audit_facts *facts)
{
    json_t *status = NULL;
    int code = tool->file ? MU_TOOL_OK : mu_live_status(tool, &status);

    *facts = mu_hazard_read_audit_facts(json_object_get(status, "cluster"), &tool->arena);
    json_decref(status);
    return code;
}

int
mu_muster_audit_run(struct mu_tool *tool, int argc, char **argv)
{
    const struct mu_snapshot *snapshot = NULL;
    struct mu_audit_facts facts;
    struct mu_audit_run run;
    struct report report = {.tool = tool, .run = &run};
    int code;

    if (argc > 1) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; expected only a CIB "
                             "file",
                             argv[1]);
    }
    if (argc == 1) {
        tool->file = argv[0]; /* Nearer than what the environment names. */
    }
    code = mu_snapshot_get(tool, &snapshot);
    if (code == MU_TOOL_OK) {
        code = facts_get(tool, &facts);
    }
    if (code == MU_TOOL_OK) {
        code = mu_audit_run_start(tool, snapshot, &facts, &run);
    }
    if (code != MU_TOOL_OK) {
        return code;
    }
    report.snapshot = snapshot;
    report.jobs = mu_job_query_list_active(tool);
    jobs_add(&report);
    report.warnings.arena = &tool->arena;
    if (run.audit->leases) {
        guards_check(&report);
    }
    if (run.audit->leases && !tool->file) {
        mu_finding_lease_check_environment(
            run.audit->leases,
            (struct mu_finding_site){"cluster", facts.links_count, mu_hypervisor_is_present()},
            &report.warnings);
    }
    mu_diagnostic_set_default_code(&report.warnings, MU_CODE_SELF_FENCING);
    order_make(&report);
    if (tool->is_json) {
        print_json(&report);
    } else if (tool->output && strcmp(tool->output, "oneline") == 0) {
        mu_output_line(run.summary.figure);
    } else {
        mu_text_buffer_init(&report.text, &tool->arena);
        write_text(&report);
        mu_output_print(report.text.data);
    }
    json_decref(report.jobs);
    mu_audit_run_done(&run);
    return MU_TOOL_OK;
}
