/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster balance needs": prints the configuration with measured utilization values, for
 * "muster plan" and "muster apply". The measurements go to standard error. */

#include "procedure/balance_needs.h"

#include <stdio.h>

#include "crm/crm.h"
#include "crm/edit.h"
#include "procedure/balance_trial.h"
#include "show/balance.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/balance/balance.h"

enum { DAY_MS = 24 * 3600 * 1000 };

struct proposal {
    struct mu_tool *tool;
    struct mu_doc *cib;
    struct mu_report report;
    struct mu_table table;
    json_t *nodes;
    json_t *resources;
    int64_t shortest_ms; /* Of the observations; INT64_MAX: there is none. */
    bool has_change;
};

/* Sets one value, and adds it to 'row' and to 'changes'. Returns 0 or a negative errno. */
static int
value_propose(struct proposal *proposal, const struct mu_balance_need *need,
              enum mu_balance_metric metric, json_t *row, struct mu_text_buffer *changes)
{
    const char *name = mu_balance_utilization_name(metric);
    const char *declared = mu_edit_get(proposal->cib, need->name, MU_EDIT_UTILIZATION, name);
    const struct mu_edit_value value = {
        .set = MU_EDIT_UTILIZATION,
        .name = name,
        .value = mu_text_make(&proposal->tool->arena, "%d", need->proposed[metric])};

    (void)json_object_set_new(
        row, name,
        json_pack("{s:s?, s:o, s:o}", "declared", declared,
                  metric == MU_BALANCE_CPU ? "measured_milli" : "measured_mib",
                  mu_show_balance_metric_json(need->measured[metric]), "proposed",
                  mu_show_balance_metric_json(need->proposed[metric])));
    if (need->proposed[metric] < 0 || mu_text_equal(declared ? declared : "0", value.value)) {
        return 0;
    }
    proposal->has_change = true;
    mu_text_buffer_add(changes, "%s%s=%s%s%s%s", changes->length ? " " : "", name, value.value,
                       declared ? " (was " : "", declared ? declared : "", declared ? ")" : "");
    return (need->is_node ? mu_edit_node : mu_edit_resource)(proposal->cib, need->name, &value,
                                                             &proposal->report);
}

static int
utilization_propose(struct proposal *proposal, const struct mu_balance_need *need)
{
    struct mu_arena *arena = &proposal->tool->arena;
    const int32_t cpu = need->measured[MU_BALANCE_CPU];
    const int32_t memory = need->measured[MU_BALANCE_MEMORY];
    struct mu_table_row *line = mu_table_add(&proposal->table);
    json_t *row = json_pack("{s:s}", "name", need->name);
    struct mu_text_buffer changes;
    int error;

    mu_text_buffer_init(&changes, arena);
    error = value_propose(proposal, need, MU_BALANCE_CPU, row, &changes);
    error = error ? error : value_propose(proposal, need, MU_BALANCE_MEMORY, row, &changes);
    line->cells[0].text = need->name;
    line->cells[1].text =
        cpu < 0 ? "unknown" : mu_text_make(arena, "%d.%02d", cpu / 1000, cpu % 1000 / 10);
    line->cells[2].text = memory < 0 ? "unknown" : mu_text_make(arena, "%d MiB", memory);
    line->cells[4].text = changes.length ? changes.data : "no change";
    if (!need->is_node) {
        (void)json_object_set_new(row, "observed_ms", json_integer(need->observed_ms));
    }
    if (!need->is_node && (cpu >= 0 || memory >= 0)) {
        line->cells[3].text = mu_balance_format_duration(arena, need->observed_ms);
        if (need->observed_ms < proposal->shortest_ms) {
            proposal->shortest_ms = need->observed_ms;
        }
    }
    (void)json_array_append_new(need->is_node ? proposal->nodes : proposal->resources, row);
    return error;
}

/* The scheduler takes a missing capacity for 0, so the node would be lost for failover. */
static void
missing_capacity_warn(const struct proposal *proposal, const struct mu_balance_needs *needs)
{
    for (uint32_t i = 0; i < needs->count; i++) {
        const struct mu_balance_need *need = &needs->items[i];

        for (enum mu_balance_metric metric = 0; metric < MU_BALANCE_METRICS_COUNT; metric++) {
            const char *name = mu_balance_utilization_name(metric);

            if (mu_balance_needs_lack_capacity(needs, need, metric) &&
                !mu_edit_get(proposal->cib, need->name, MU_EDIT_UTILIZATION, name)) {
                mu_tool_warn(proposal->tool,
                             "node \"%s\" reports no load and gets no capacity \"%s\", so it "
                             "cannot run resources that need any unless placement-strategy is "
                             "\"default\"; first run \"muster node utilization %s set %s AMOUNT\"",
                             need->name, name, need->name, name);
            }
        }
    }
}

static void
summary_print(const struct proposal *proposal, const struct mu_snapshot *snapshot,
              const char *revision)
{
    struct mu_tool *tool = proposal->tool;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "Capacity of nodes, and 95th percentile of the usage of resources\n");
    mu_table_write(&proposal->table, &text);
    if (proposal->shortest_ms < DAY_MS) {
        mu_text_buffer_add(&text,
                           "A resource has been observed for only %s, so daily peaks might "
                           "be missing.\n",
                           mu_balance_format_duration(&tool->arena, proposal->shortest_ms));
    }
    if (mu_text_casecmp(snapshot->config->options.placement_strategy, "default") == 0) {
        mu_text_buffer_add(&text,
                           "With placement-strategy=default, the values affect only jobs.\n");
    }
    if (proposal->has_change) {
        mu_text_buffer_add(&text,
                           "Save the configuration from standard output in FILE, then run:\n"
                           "  muster plan FILE\n  muster apply --if-revision %s FILE\n",
                           revision);
    } else {
        mu_text_buffer_add(&text, "No change is proposed.\n");
    }
    (void)fflush(stdout);
    mu_output_write(stderr, text.data);
}

static int
proposal_print(struct proposal *proposal, const struct mu_snapshot *snapshot,
               const struct mu_loads *loads, const char *revision)
{
    struct mu_tool *tool = proposal->tool;
    const struct mu_balance_needs needs = mu_balance_needs(&tool->arena, snapshot, loads);
    struct mu_text_buffer text;
    int error = 0;

    *mu_table_add(&proposal->table) = (struct mu_table_row){.is_heading = true,
                                                            .cells = {{.text = "NAME"},
                                                                      {.text = "CPUS"},
                                                                      {.text = "MEMORY"},
                                                                      {.text = "OBSERVED"},
                                                                      {.text = "PROPOSED"}}};
    for (uint32_t i = 0; i < needs.count && !error; i++) {
        error = utilization_propose(proposal, &needs.items[i]);
    }
    mu_text_buffer_init(&text, &tool->arena);
    if (error || mu_crm_print(proposal->cib, &(struct mu_crm_selection){0},
                              &(struct mu_crm_print_options){.detail = MU_CRM_BRIEF},
                              &proposal->report, &text)) {
        mu_diagnostic_report(tool, NULL, "", &proposal->report, true);
        return MU_TOOL_FAILED;
    }
    if (!mu_tool_answer(tool, json_pack("{s:s, s:O, s:O, s:s?}", "revision", revision, "nodes",
                                        proposal->nodes, "resources", proposal->resources,
                                        "configuration", text.data))) {
        mu_output_print(text.data);
        if (!tool->is_quiet) {
            summary_print(proposal, snapshot, revision);
        }
    }
    (void)fflush(stdout);
    missing_capacity_warn(proposal, &needs);
    return MU_TOOL_OK;
}

int
mu_muster_balance_needs(struct mu_tool *tool)
{
    struct proposal proposal = {.tool = tool,
                                .table = {.arena = &tool->arena,
                                          .columns_count = 5,
                                          .dispensable = 5,
                                          .width = tool->width},
                                .shortest_ms = INT64_MAX};
    const struct mu_snapshot *snapshot;
    struct mu_cib_edit edit;
    struct mu_loads loads;
    int code = mu_cib_edit_open(tool, false, &edit);

    if (code) {
        return code;
    }
    if (tool->is_partial) {
        code = mu_tool_fail(tool, "permission denied: your roles hide part of the configuration, "
                                  "so the result would be incomplete; run the command as root");
    }
    code = code ? code : mu_snapshot_get(tool, &snapshot);
    code = code ? code : mu_muster_balance_fetch_loads(tool, &loads);
    if (!code) {
        proposal.cib = edit.doc;
        proposal.nodes = json_array();
        proposal.resources = json_array();
        mu_report_init(&proposal.report, &tool->arena);
        code = proposal_print(&proposal, snapshot, &loads, edit.base);
        json_decref(proposal.nodes);
        json_decref(proposal.resources);
    }
    mu_cib_edit_close(&edit);
    return code;
}
